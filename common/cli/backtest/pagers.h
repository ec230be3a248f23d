/* Selects the receivers of the Alertmanager file that page a person today. */
#pragma once

#include "edge/core/config/config.h"

struct pagers {
    bool *is_pager; /* Indexed like the file's receivers. */
    size_t n;
};

/* Selects the named receivers, and those that have a route and a paging integration. */
MUST_CHECK int pagers_find(const struct am_config *am, const char *const *names, size_t names_n,
                           struct pagers *ret, struct err *err);
bool pagers_use_integration(const struct pagers *p, const struct receiver *r, size_t integration);
/* Returns the alert's first route to a pager, or NULL. */
const struct route *pagers_route(const struct pagers *p, const struct route *root,
                                 struct labels labels, struct arena *a);

bool is_paging_integration(const struct receiver_integration *to);
/* Returns whether the service keeps an incident for each group, and pages only when it opens. */
bool is_paging_service(const struct receiver_integration *to);
