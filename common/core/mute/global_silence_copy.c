#include "common/core/mute/global_silence_copy.h"

#include "common/base/hash.h"

void silence_copy_id(struct str silence, const struct matchers *set, char ret[37])
{
    char hex[2 * SHA256_BYTES + 1];
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_str(&b, silence);
    matchers_add_text(&b, set);
    sha256_hex(b.p, b.n, hex);
    /* Format as a version 8 UUID, which RFC 9562 reserves for custom contents. */
    (void)snprintf(ret, 37, "%.8s-%.4s-8%.3s-8%.3s-%.12s", hex, hex + 8, hex + 12, hex + 15,
                   hex + 18);
}

bool silence_is_copy_id(struct str id)
{
    return id.n == 36 && id.p[14] == '8';
}

int silence_matchers_for_site(const struct matchers *set, struct str site, struct arena *a,
                              struct matchers *ret, bool *ret_any, struct err *err)
{
    struct label here = {.name = STR_INIT(SILENCE_SITE_LABEL), .value = site};
    struct matchers left = {0};
    bool any = true, all_empty = true;

    for (size_t i = 0; i < set->n && any; i++) {
        const struct matcher *from = &set->v[i];
        struct matcher m;

        if (matcher_make(from->op, from->name, from->value, a, &m, err) < 0) {
            matchers_clear(&left);
            return -EINVAL;
        }
        if (str_eq_c(m.name, SILENCE_SITE_LABEL)) {
            any = matcher_matches(&m, (struct labels){.v = &here, .n = 1});
            matcher_clear(&m);
            continue;
        }
        all_empty = all_empty && matcher_matches(&m, (struct labels){0});
        matchers_add(&left, m, a);
    }
    if (any && all_empty) {
        struct matcher named;

        if (matcher_make(MATCH_RE, STR("alertname"), STR(".+"), a, &named, err) == 0)
            matchers_add(&left, named, a);
    }
    if (!any)
        matchers_clear(&left);
    *ret = left;
    *ret_any = any;
    return 0;
}
