#include "global/core/config/settings/hubs_config.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "common/core/model/cert_identity.h"
#include "common/core/model/hub_sites.h"

#include <errno.h>
#include <stdlib.h>

#define ALL_SITES "*"

static void parse_permission(struct config_loader *l, const struct yaml_node *n, void *ret)
{
    struct hub_permission *p = ret;

    if (n->kind == YAML_SCALAR && str_eq_c(n->text, ALL_SITES)) {
        p->is_all = true;
        return;
    }
    if (n->kind != YAML_LIST || n->n == 0 || n->n > HUB_SITES_MAX) {
        config_error(l, n->line, "reports_for must be \"*\" or a list of 1 to %d sites",
                     HUB_SITES_MAX);
        return;
    }
    p->sites = config_str_list(l, n, "reports_for");
    p->is_all = str_is_among(STR(ALL_SITES), p->sites.v, p->sites.n);
    if (p->is_all)
        p->sites.n = 0;
    if (p->sites.n > 0)
        qsort(p->sites.v, p->sites.n, sizeof(*p->sites.v), order_by_str);
}

static int check_name(struct str site, struct err *err)
{
    if (identity_name_valid(site))
        return 0;
    return err_set(err, -EINVAL,
                   "invalid site name \"" STR_FMT
                   "\"; use 1 to 63 lowercase letters, digits or hyphens",
                   STR_ARG(str_sub(site, 0, 70)));
}

static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    const struct hub_entry *e = config;

    VEC_EACH (&e->reports_for.sites, const struct str, site) {
        if (check_name(*site, err) < 0)
            return -EINVAL;
    }
    return check_name(e->site, err);
}

#define KEYS_OF struct hub_entry
static const struct config_field fields[] = {
    KEY(site, STR, "Site in the certificates of the hub's edges.", .required = true),
    KEY(reports_for, CUSTOM,
        "Sites (maximum 1,000) whose alerts the hub may report, or `\"*\"` for all sites. Its "
        "alerts for any other site belong to the hub.",
        .type = "list of site names", .has_short_form = true, .parse = parse_permission,
        .required = true),
};
const struct config_section hub_section = {
    "hub", KEYS(fields), .line = offsetof(struct hub_entry, line), .check = check};

bool hub_entry_permits(const struct hub_entry *e, struct str site)
{
    const struct str_list *l = &e->reports_for.sites;

    if (e->reports_for.is_all)
        return identity_name_valid(site);
    return l->n > 0 && bsearch(&site, l->v, l->n, sizeof(site), order_by_str) != NULL;
}
