#include "common/cli/history/alert_identity.h"

#include "common/core/model/site_label.h"

bool alert_is_global_form(struct labels global, struct str reporting_site, struct labels sent)
{
    struct arena *a CLEARED_ARENA = arena_new(KIB(1));
    struct str site = labels_get(global, STR(SITE_LABEL));
    bool is_possible = str_eq(site, reporting_site);

    /* A hub takes another site's name from one of the labels. */
    LABELS_EACH (&sent, it)
        is_possible |= str_eq(it->value, site);
    return site.n > 0 && is_possible && labels_eq(global, labels_at_site(a, sent, site));
}
