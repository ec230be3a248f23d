#include "common/cli/backtest/input/options.h"

struct labels input_add_defaults(struct arena *a, struct labels l, struct labels defaults)
{
    struct label *v = ARENA_ARRAY(a, struct label, l.n + defaults.n);
    size_t n = 0;

    LABELS_EACH (&defaults, label)
        v[n++] = *label;
    LABELS_EACH (&l, label)
        v[n++] = *label;
    return (struct labels){v, labels_sort(v, n)};
}

struct labels input_apply_options(const struct input_options *o, struct arena *a, struct labels l,
                                  struct str *ret_site)
{
    l = input_add_defaults(a, l, o->default_labels);
    if (o->site_label != NULL)
        *ret_site = labels_get(l, str_from(o->site_label));
    else
        *ret_site = o->is_hub ? STR_EMPTY : labels_get(l, STR("site"));
    for (size_t i = 0; i < o->dropped_labels_n; i++)
        l = labels_with(a, l, str_from(o->dropped_labels[i]), STR_EMPTY);
    return l;
}
