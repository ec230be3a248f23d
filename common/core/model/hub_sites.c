#include "common/core/model/hub_sites.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"

#include <stdlib.h>

void hub_sites_finish(struct hub_sites *h)
{
    size_t n = 0;

    if (h->sites_n == 0)
        return;
    qsort(h->sites, h->sites_n, sizeof(*h->sites), order_by_str);
    h->hash = xxh64(h->label.p, h->label.n, 0);
    for (size_t i = 0; i < h->sites_n; i++) {
        if (n > 0 && str_eq(h->sites[n - 1], h->sites[i]))
            continue;
        h->hash = xxh64(h->sites[i].p, h->sites[i].n, h->hash);
        h->sites[n++] = h->sites[i];
    }
    h->sites_n = n;
    h->hash |= 1;
}

const struct str *hub_sites_find(const struct hub_sites *h, struct str value)
{
    return h->sites_n > 0 ? bsearch(&value, h->sites, h->sites_n, sizeof(value), order_by_str)
                          : NULL;
}

struct str hub_sites_of_alert(const struct hub_sites *h, struct labels l)
{
    const struct str *site = h->sites_n > 0 ? hub_sites_find(h, labels_get(l, h->label)) : NULL;

    return site != NULL ? *site : STR_EMPTY;
}
