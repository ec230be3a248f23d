#include "common/core/escalation/standby_id.h"

#include "common/base/buf.h"
#include "common/base/hash.h"

#include <stdio.h>

void standby_make_id(char ret[STANDBY_ID_N + 1], struct str site, struct str alertname,
                     struct str service)
{
    const struct str parts[] = {site, alertname, service};
    char hex[2 * SHA256_BYTES + 1];
    struct buf b;

    buf_init(&b, 0);
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++) {
        buf_add_str(&b, parts[i]);
        buf_add_char(&b, '\0');
    }
    sha256_hex(b.p, b.n, hex);
    buf_clear(&b);
    memcpy(ret, hex, STANDBY_ID_N);
    ret[STANDBY_ID_N] = '\0';
}

uint64_t standby_name_of(uint64_t fp, int64_t starts_wall_ms)
{
    char text[64];
    int n = snprintf(text, sizeof(text), "%016lx %ld", fp, starts_wall_ms);

    return fnv1a_64(FNV1A_64_BASIS, text, (size_t)n);
}

uint64_t standby_site_name_of(struct str site, uint64_t fp, int64_t starts_wall_ms)
{
    return fnv1a_64(standby_name_of(fp, starts_wall_ms), site.p, site.n);
}

int standby_read_age(struct json_object *o, const char *key, struct now now, int64_t *wall_ms,
                     struct err *err)
{
    int64_t ago_ms = -1;
    int r = json_get_i64(o, key, &ago_ms, err);

    if (r == 0 && ago_ms >= 0)
        *wall_ms = now.wall_ms - ago_ms;
    *wall_ms = standby_time(*wall_ms);
    return r;
}
