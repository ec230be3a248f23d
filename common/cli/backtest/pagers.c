#include "common/cli/backtest/pagers.h"

#include "common/cli/lib/command_framework.h"
#include "common/core/integrations/integration.h"

#include <errno.h>

bool is_paging_service(const struct receiver_integration *to)
{
    const struct integration *kind = to->integration;

    return kind->keeps_pages || (kind->tracks_incidents && !kind->is_quiet);
}

/* Text messages through SNS or a gateway are recognized by their default for digests. */
bool is_paging_integration(const struct receiver_integration *to)
{
    return is_paging_service(to) || to->integration->is_phone ||
           (to->limits.digest == DIGEST_ALWAYS && !to->integration->is_quiet);
}

static bool has_paging_integration(const struct receiver *r)
{
    for (size_t i = 0; i < r->n; i++) {
        if (is_paging_integration(&r->v[i]))
            return true;
    }
    return false;
}

int pagers_find(const struct am_config *am, const char *const *names, size_t names_n,
                struct pagers *ret, struct err *err)
{
    bool *is_routed = ARENA_ARRAY(cli_arena(), bool, am->receivers.n);

    *ret = (struct pagers){.is_pager = ARENA_ARRAY(cli_arena(), bool, am->receivers.n)};
    route_mark_receivers(am->root, is_routed);
    for (size_t i = 0; i < names_n; i++) {
        const struct receiver *r = receivers_find(&am->receivers, str_from(names[i]));

        if (r == NULL || !is_routed[r->index])
            return err_set(
                err, -EINVAL,
                "--pager: no route in the Alertmanager file leads to a receiver named \"%s\"",
                names[i]);
        if (r->n == 0)
            return err_set(
                err, -EINVAL,
                "--pager: the receiver \"%s\" has no integrations, so it pages no one today",
                names[i]);
        ret->is_pager[r->index] = true;
    }
    for (size_t i = 0; i < am->receivers.n; i++) {
        ret->is_pager[i] |= is_routed[i] && has_paging_integration(&am->receivers.v[i]);
        ret->n += ret->is_pager[i];
    }
    return 0;
}

bool pagers_use_integration(const struct pagers *p, const struct receiver *r, size_t integration)
{
    if (!p->is_pager[r->index])
        return false;
    /* It is unknown which integration of a named receiver pages, so one represents all. */
    return has_paging_integration(r) ? is_paging_integration(&r->v[integration]) : integration == 0;
}

const struct route *pagers_route(const struct pagers *p, const struct route *root,
                                 struct labels labels, struct arena *a)
{
    struct route_list routes = route_match(root, labels, a);

    for (size_t i = 0; i < routes.n; i++) {
        if (p->is_pager[routes.v[i]->receiver->index])
            return routes.v[i];
    }
    return NULL;
}
