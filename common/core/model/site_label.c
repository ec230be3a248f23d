#include "common/core/model/site_label.h"

bool label_is_exported_site(struct str name)
{
    size_t at = 0;

    while (str_starts(str_sub(name, at, name.n), STR(EXPORTED_PREFIX)))
        at += strlen(EXPORTED_PREFIX);
    return at > 0 && str_eq_c(str_sub(name, at, name.n), SITE_LABEL);
}

bool labels_name_other_site(struct labels l, struct str site)
{
    struct str own = labels_get(l, STR(SITE_LABEL));

    return own.n > 0 && !str_eq(own, site);
}

struct labels labels_at_site(struct arena *a, struct labels l, struct str site)
{
    struct str name = STR(EXPORTED_SITE_LABEL);

    if (labels_name_other_site(l, site)) {
        while (labels_get(l, name).n > 0)
            name = arena_fmt(a, EXPORTED_PREFIX STR_FMT, STR_ARG(name));
        l = labels_with(a, l, name, labels_get(l, STR(SITE_LABEL)));
    }
    return labels_with(a, l, STR(SITE_LABEL), site);
}

struct labels labels_without_sites(struct arena *a, struct labels l)
{
    struct label *v = ARENA_ARRAY(a, struct label, l.n);
    size_t n = 0;

    LABELS_EACH (&l, it) {
        if (!str_eq_c(it->name, SITE_LABEL) && !label_is_exported_site(it->name))
            v[n++] = *it;
    }
    return (struct labels){.v = v, .n = n};
}

uint64_t labels_fingerprint_at_site(struct labels l, uint64_t sent_fp)
{
    struct arena *a CLEARED_ARENA = NULL;

    if (labels_get(l, STR(EXPORTED_SITE_LABEL)).n == 0)
        return labels_fingerprint(l);
    a = arena_new(KIB(1));
    LABELS_EACH (&l, it) {
        if (!label_is_exported_site(it->name))
            continue;
        struct labels without = labels_with(a, l, it->name, STR_EMPTY);

        if (labels_fingerprint(labels_with(a, without, STR(SITE_LABEL), it->value)) == sent_fp)
            return labels_fingerprint(without);
    }
    return labels_fingerprint(l);
}
