/* Estimates the resources that a deployment needs for a given load. The unit costs (per alert, per
 * group and so on) are measured by tests/bench/capacity, which generates capacity_costs.c and
 * compares the estimates with the usage of real daemons.
 *
 * The model assumes that all sites are identical. It uses doubles because they cannot overflow here
 * and the results need not be exact. */
#pragma once

#include "common/cli/lib/command_framework.h"

#define CAPACITY_SPOOL_MAX (1024.0 * 1024 * 1024)   /* Default of spool.max_bytes. */
#define CAPACITY_HISTORY_MAX (1024.0 * 1024 * 1024) /* Default of --history.max-bytes. */
#define CAPACITY_REPORTS_MAX 200000.0               /* Default of --alerts.max on a global node. */
#define CAPACITY_INCIDENTS_MAX 100000.0             /* Default of --incidents.max. */
#define CAPACITY_MIRRORS_MAX 100000.0 /* Of other nodes, with the default --alerts.max. */
/* Fill level of a global node's alert table above which it evicts resolved alerts. */
#define CAPACITY_EVICTION_SHARE 0.75

struct capacity_load {
    double alerts;    /* Number of alerts firing at the same time in one site. */
    double groups;    /* Number of notification groups per site. */
    double critical;  /* Number of a site's alerts that are forwarded to the global tier. */
    double incidents; /* Number of open incidents that the critical alerts create. */
    double begun;     /* Alerts per site that start each hour. The same number resolve. */
    double silences;
    double text_bytes;            /* Size of one alert's labels and annotations. */
    double sites, edges, globals; /* `edges` is the number of edges per site. */
    double resend_s;              /* Interval at which Prometheus resends an alert. */
    double interval_s;            /* The group_interval of the routes. */
    double cut_h;       /* Longest time during which a site cannot reach any global node. */
    double retention_h; /* Retention of the history and of resolved incidents on global nodes. */
    double incidents_max;
};

/* Measured unit costs, in bytes or in microseconds of CPU time. The `text` fields are costs per
 * byte of an alert's labels and annotations. In the CPU, history and network costs, `incident` is
 * the cost of an incident opening or resolving, and `joined` is the cost of another site joining or
 * leaving an incident. */
struct capacity_costs {
    struct capacity_edge_size_costs {
        double node, alert, text, group, silence;
        /* Cost per spool row, and per incident that the edge relays between global nodes. */
        double row, incident;
    } edge_memory, edge_store;
    struct capacity_edge_work_costs {
        /* `report` is the cost of a change that is forwarded to the global tier. */
        double second, repeat, change, report;
        double commit, batch; /* Cost per commit of changes, and per batch of reports. */
        double flush, look;   /* Cost per group flush, and per alert examined in a flush. */
        double message, told; /* Cost per notification, and per alert included in a notification. */
        double incident, joined; /* Cost of receiving an incident update from a global node. */
    } edge_cpu, edge_history;
    struct capacity_global_size_costs {
        double node, edge, alert, text, incident;
    } global_memory, global_store;
    /* The costs of resolved alerts and incidents, which tests/bench/resolved checks. */
    struct capacity_resolved_costs {
        double alert, text;         /* Once for all edges of a site. */
        double report, report_text; /* For each edge. */
        double incident, mirror; /* `mirror` is the cost of another node's copy of an incident. */
    } resolved_memory, resolved_store;
    struct capacity_global_work_costs {
        /* `edge` is the cost per connected edge per second. */
        double second, edge, report, batch, incident;
    } global_cpu, global_history;
    struct capacity_link_costs { /* Network traffic between one edge and one global node. */
        double second, report, batch, text; /* `batch` is the overhead per batch of reports. */
        double waited; /* Cost per backlog report sent after a network partition. */
        /* `carried` is the cost of relaying an update to each other global node. */
        double incident, carried, joined;
    } way;
};

extern const struct capacity_costs capacity_costs;

struct capacity_needs {
    struct capacity_node {
        double memory, store, history; /* In bytes. `store` and `history` are disk space. */
        double history_hour;           /* Growth of the history in bytes per hour. */
        double cpu;                    /* Fraction of one CPU core. */
    } edge, global;
    double messages_hour;   /* Notifications per hour sent to one site's receivers. */
    double link_bytes_hour; /* Bytes per hour between one edge and one global node. */
    double spool_rows;      /* Rows in an edge's spool at the end of the network partition. */
    /* Size of the spool in bytes, and bytes sent to each global node after the partition. */
    double spool, link_bytes_after_cut;
    /* Number of alerts that a global node would store over the full retention period. */
    double reports;
    double reports_max; /* Required --alerts.max on global nodes, but at least the default. */
    double incidents;   /* Number of incidents over the full retention period. */
    /* Effective retention of resolved incidents, which --incidents.max can shorten. */
    double retention_h;
};

/* Parses the load from the command's options. Rejects values that exceed the daemons' limits. */
MUST_CHECK int capacity_read(const struct cli_args *a, struct capacity_load *ret, struct err *err);
void capacity_estimate(const struct capacity_load *l, const struct capacity_costs *c,
                       struct capacity_needs *ret);
