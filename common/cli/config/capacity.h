/* What a hierarchy needs for a load. Pure. What one alert, group, … costs is measured, not set:
 * tests/bench/capacity writes capacity_costs.c, and compares what is said here with what daemons
 * take.
 *
 * All sites are alike. Numbers are doubles: none can overflow, and none has to be exact. */
#pragma once

#include "common/cli/lib/cli.h"

#define CAPACITY_SPOOL_MAX (1024.0 * 1024 * 1024)   /* spool.max_bytes, unless it is set */
#define CAPACITY_HISTORY_MAX (1024.0 * 1024 * 1024) /* --history.max-bytes, the same */
#define CAPACITY_MEMBERS_MAX 200000.0               /* --alerts.max of a global node */
#define CAPACITY_INCIDENTS_MAX 100000.0

struct capacity_load {
    double alerts;    /* that fire at a time in a site */
    double groups;    /* in which their receivers are notified */
    double critical;  /* of the alerts: also known to the global tier */
    double incidents; /* that these make there */
    double begun;     /* alerts that begin in an hour; as many end */
    double silences;
    double text_bytes;            /* of an alert: its labels and annotations */
    double sites, edges, globals; /* edges: of a site */
    double resend_s;              /* between two POSTs of an alert */
    double interval_s;            /* group_interval */
    double cut_h;                 /* for so long no global node is reached */
    double retention_h;           /* of the history, and of what has ended at a global node */
};

/* Bytes, or microseconds of CPU. `text`: for each byte of an alert's text. `incident`, of what is
 * done: one that begins or ends; `joined`: another site joins or leaves it. */
struct capacity_costs {
    struct capacity_edge_kept {
        double node, alert, text, group, silence;
        double row, incident; /* of the spool; that it carries from one global node to the others */
    } edge_memory, edge_store;
    struct capacity_edge_done {
        double second, repeat, change, report; /* report: a change that goes up */
        double commit, batch;                  /* of changes; of reports */
        double flush, look;                    /* of a group that is due; at each of its alerts */
        double message, told;                  /* told: an alert in a message */
        double incident, joined;               /* what a global node says of it */
    } edge_cpu, edge_history;
    struct capacity_global_kept {
        double node, edge, alert, text, incident;
    } global_memory, global_store;
    struct capacity_global_done {
        double second, edge, report, batch, incident; /* edge: its second */
    } global_cpu, global_history;
    struct capacity_way {                   /* between an edge and a global node */
        double second, report, batch, text; /* batch: of reports */
        double waited;                      /* a report after a cut */
        double incident, carried, joined;   /* carried: to each other node */
    } way;
};

extern const struct capacity_costs capacity_costs;

struct capacity_needs {
    struct capacity_node {
        double memory, store, history; /* bytes; the latter two: on disk */
        double history_hour;           /* by so much it grows */
        double cpu;                    /* of a core */
    } edge, global;
    double messages_hour;    /* that a site's receivers get */
    double way_hour;         /* bytes between an edge and a global node */
    double spool_rows;       /* of an edge, at the end of the cut */
    double spool, way_after; /* bytes: what these take, and what then goes to each node */
    double members;          /* alerts that a global node would keep for the whole retention */
    double members_max;      /* the --alerts.max that it needs; the default at least */
    double retention_h;      /* of resolved incidents, shortened by CAPACITY_INCIDENTS_MAX */
};

/* Refuses what is beyond the programs' own limits. */
MUST_CHECK int capacity_read(const struct cli_args *a, struct capacity_load *ret, struct err *err);
void capacity_estimate(const struct capacity_load *l, const struct capacity_costs *c,
                       struct capacity_needs *ret);
