#include "edge/core/config/reports_for_load.h"

#include "common/base/text/search.h"
#include "common/base/vec.h"
#include "common/core/model/cert_identity.h"
#include "common/core/model/site_label.h"

#include <errno.h>

#define PER_SITE_MONITORS_MAX 4
#define LABEL_NAME_MAX 128

static bool is_usable_label(struct str name)
{
    return label_name_valid_classic(name) && name.n <= LABEL_NAME_MAX &&
           !label_is_exported_site(name) && !STR_IS_ONE_OF(name, "alertname", "name", "severity");
}

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    struct hub_sites *h = config;

    if (!is_usable_label(h->label))
        return err_set(err, -EINVAL,
                       "reports_for.label cannot be \"" STR_FMT
                       "\"; use the external label that names the datacenter, such as site",
                       STR_ARG(str_sub(h->label, 0, 70)));
    if (h->sites_n == 0 || h->sites_n > HUB_SITES_MAX)
        return err_set(err, -EINVAL, "reports_for.sites must list 1 to %d sites", HUB_SITES_MAX);
    for (size_t i = 0; i < h->sites_n; i++) {
        if (!identity_name_valid(h->sites[i]))
            return err_set(err, -EINVAL,
                           "invalid site name \"" STR_FMT "\" in reports_for.sites; list each "
                           "site, with 1 to 63 lowercase letters, digits or hyphens",
                           STR_ARG(str_sub(h->sites[i], 0, 70)));
    }
    hub_sites_finish(h);
    return 0;
}

#define KEYS_OF struct hub_sites
static const struct config_field fields[] = {
    KEY(label, STR, "Label that names the site of an alert.", .fallback = SITE_LABEL),
    KEY_LIST(sites, sites, STR_LIST,
             "Values of `label` that are sites (maximum 1,000). An alert with any other value "
             "belongs to this site.",
             .required = true),
};
const struct config_section reports_for_section = {"reports_for", KEYS(fields), .check = check};

static void check_monitor(struct config_loader *l, const struct hub_sites *hub,
                          const struct monitor_rules *rules, const struct monitor_rule *r)
{
    size_t longest = 0;

    for (size_t i = 0; i < hub->sites_n; i++)
        longest = hub->sites[i].n > longest ? hub->sites[i].n : longest;
    if (hub->sites_n == 0)
        config_error(l, r->line,
                     "heartbeat monitor \"" STR_FMT
                     "\": per_site requires reports_for in the federation file",
                     STR_ARG(r->name));
    else if (r->name.n + 1 + longest > MONITOR_NAME_MAX)
        config_error(l, r->line,
                     "heartbeat monitor \"" STR_FMT "\": with per_site, the name and the longest "
                     "site name can have at most %d characters together",
                     STR_ARG(r->name), MONITOR_NAME_MAX - 1);
    VEC_EACH (rules, const struct monitor_rule, other) {
        struct str suffix = str_sub(other->name, r->name.n, other->name.n);

        if (str_starts(other->name, r->name) && str_starts(suffix, STR(".")) &&
            hub_sites_find(hub, str_sub(suffix, 1, suffix.n)) != NULL)
            config_error(l, other->line,
                         "heartbeat monitor \"" STR_FMT "\" has the same name as one of the "
                         "monitors that per_site creates; rename it",
                         STR_ARG(other->name));
    }
}

void reports_for_check_monitors(struct config_loader *l, const struct hub_sites *hub,
                                const struct monitor_rules *rules)
{
    size_t n = 0;

    VEC_EACH (rules, const struct monitor_rule, r) {
        if (!r->per_site)
            continue;
        check_monitor(l, hub, rules, r);
        if (++n == PER_SITE_MONITORS_MAX + 1)
            config_error(l, r->line, "too many heartbeat monitors with per_site (maximum %d)",
                         PER_SITE_MONITORS_MAX);
    }
}
