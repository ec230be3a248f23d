#include "common/core/mute/global_silence_copy.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/model/site_label.h"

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

void silence_exported_copy_id(struct str copy, char ret[37])
{
    silence_copy_id(copy, &(struct matchers){0}, ret);
}

bool silence_is_copy_id(struct str id)
{
    return id.n == 36 && id.p[14] == '8';
}

int silence_matchers_for_site(const struct matchers *set, struct str site, struct arena *a,
                              struct matchers *ret, bool *ret_any, struct err *err)
{
    struct label here = {.name = STR_INIT(SITE_LABEL), .value = site};
    struct matchers left = {0};
    bool any = true, all_empty = true;

    for (size_t i = 0; i < set->n && any; i++) {
        const struct matcher *from = &set->v[i];
        struct matcher m;

        if (matcher_make(from->op, from->name, from->value, a, &m, err) < 0) {
            matchers_clear(&left);
            return -EINVAL;
        }
        if (str_eq_c(m.name, SITE_LABEL)) {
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

static int add_matcher(struct matchers *to, enum matcher_op op, struct str name, struct str value,
                       struct arena *a, struct err *err)
{
    struct matcher m;

    if (matcher_make(op, name, value, a, &m, err) < 0)
        return -EINVAL;
    matchers_add(to, m, a);
    return 0;
}

int silence_matchers_for_exported(struct matchers *here, struct str site, struct arena *a,
                                  struct matchers *ret_second, struct err *err)
{
    struct str own_site = arena_fmt(a, "|" STR_FMT, STR_ARG(site));
    bool uses_label = false, accepts_absence = false;
    int rc = 0;

    VEC_EACH (here, const struct matcher, m) {
        uses_label |= str_eq_c(m->name, EXPORTED_SITE_LABEL);
        accepts_absence |=
            label_is_exported_site(m->name) && matcher_matches(m, (struct labels){0});
    }
    if (!uses_label && !accepts_absence)
        return 0;
    for (size_t i = 0; i < here->n && rc == 0; i++) {
        const struct matcher *m = &here->v[i];

        rc = add_matcher(ret_second, m->op,
                         str_eq_c(m->name, EXPORTED_SITE_LABEL) ? STR(SITE_LABEL) : m->name,
                         m->value, a, err);
    }
    if (rc == 0)
        rc = add_matcher(ret_second, MATCH_NRE, STR(SITE_LABEL), own_site, a, err);
    if (rc == 0)
        rc = add_matcher(ret_second, MATCH_EQ, STR(EXPORTED_SITE_LABEL), STR_EMPTY, a, err);
    /* At the edge, the label is also absent from the alerts that will get it. */
    if (rc == 0 && accepts_absence)
        rc = add_matcher(here, MATCH_RE, STR(SITE_LABEL), own_site, a, err);
    return rc;
}
