#include "common/core/model/central_layout.h"

#include "common/base/arrays.h"
#include "common/base/buf.h"
#include "common/base/text/search.h"
#include "common/core/model/cert_identity.h"

#include <stdlib.h>

const struct str central_labels[CENTRAL_LABELS] = {STR_INIT("site"),        STR_INIT("datacenter"),
                                                   STR_INIT("data_center"), STR_INIT("dc"),
                                                   STR_INIT("colo"),        STR_INIT("location")};

void central_layout_add(struct central_layout *l, size_t label, struct str value, struct arena *a)
{
    struct central_values *values = &l->of[label];

    if (!identity_name_valid(value) || str_is_among(value, values->v, values->n))
        return;
    if (values->n == CENTRAL_SITES_NAMED) {
        values->has_more = true;
        return;
    }
    values->v[values->n++] = arena_str(a, value);
    qsort(values->v, values->n, sizeof(*values->v), order_by_str);
}

size_t central_layout_label(const struct central_layout *l)
{
    size_t label = 0;

    while (label < CENTRAL_LABELS && l->of[label].n < 2)
        label++;
    return label;
}

struct str central_layout_settings(const struct central_layout *l, struct str hub, struct arena *a)
{
    size_t label = central_layout_label(l);
    const struct central_values *values = &l->of[label];
    struct buf sites CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < values->n; i++)
        buf_add_fmt(&sites, "%s" STR_FMT, i > 0 ? ", " : "", STR_ARG(values->v[i]));
    return arena_fmt(a,
                     "add \"hubs: [{site: " STR_FMT ", reports_for: [" STR_FMT
                     "]}]\" to global.yml, and then \"reports_for: {label: " STR_FMT
                     ", sites: [" STR_FMT "]}\" to federation.yml%s.",
                     STR_ARG(hub), STR_ARG(buf_str(&sites)), STR_ARG(central_labels[label]),
                     STR_ARG(buf_str(&sites)),
                     values->has_more ? ", with the label's remaining values" : "");
}
