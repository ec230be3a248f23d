#include "common/core/escalation/standby_id.h"

#include "common/base/buf.h"
#include "common/base/hash.h"

#include <stdio.h>

void standby_make_id(char ret[STANDBY_ID_N + 1], struct str site, struct str alertname,
                     struct str service)
{
    const struct str parts[] = {site, alertname, service};
    char hex[2 * SHA256_BYTES + 1];
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        buf_add_str(&b, parts[i]);
        buf_add_char(&b, '\0');
    }
    sha256_hex(b.p, b.n, hex);
    memcpy(ret, hex, STANDBY_ID_N);
    ret[STANDBY_ID_N] = '\0';
}

uint64_t standby_firing_id(uint64_t fp, int64_t starts_wall_ms)
{
    char text[64];
    int n = snprintf(text, sizeof(text), "%016lx %ld", fp, starts_wall_ms);

    return fnv1a_64(FNV1A_64_BASIS, text, (size_t)n);
}

uint64_t standby_site_firing_id(struct str site, uint64_t fp, int64_t starts_wall_ms)
{
    return fnv1a_64(standby_firing_id(fp, starts_wall_ms), site.p, site.n);
}

bool standby_id_valid(struct str id)
{
    for (size_t i = 0; i < id.n; i++) {
        if (!((id.p[i] >= '0' && id.p[i] <= '9') || (id.p[i] >= 'a' && id.p[i] <= 'z')))
            return false;
    }
    return id.n > 0 && id.n <= STANDBY_ID_N;
}
