/* Combines the reports of the global nodes into the answer to "does paging work right now?". */
#pragma once

#include "common/core/schema/node_list_load.h"

struct global;
struct json_view;

/* How an edge responded to a global node, from worst to best. Reports contain these numbers. */
enum edge_contact {
    EDGE_DOWN,
    EDGE_SLOW, /* The edge is in contact, but its probe did not arrive in time. */
    EDGE_PROBED = 3
};

struct status_reports {
    int64_t wall_ms; /* When the check began. */
    struct node_report {
        struct str name;              /* NUL-terminated. */
        const struct json_view *json; /* NULL if the node has not reported. */
    } v[CONFIG_NODES_MAX + 1];
    size_t n;
};

/* Returns the body of the API response. `expected` is a comma-separated list of SITE/EDGE. */
struct str status_answer(const struct global *g, const struct status_reports *reports,
                         struct str expected, struct arena *a);
