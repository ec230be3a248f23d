/* Merges the histories of a cluster's edges and of the global nodes into one list of events, for
 * the duplicates, latency and compare-paging commands. */
#pragma once

#include "common/cli/lib/am_client.h"

struct history_sources;

struct history_event {
    /* Whether the event is about an incident, which is then treated like a single alert. */
    bool page;
    enum history_event_kind {
        HISTORY_STARTED, /* The edge process started. */
        HISTORY_FIRES,
        HISTORY_ENDED,
        HISTORY_MUTED,
        HISTORY_NOTIFIED, /* This kind and the following kinds have a list of alerts. */
        HISTORY_NOTIFIED_BY_PEER,
        HISTORY_NOT_NOTIFIED, /* A notification failed. */
        HISTORY_FORWARDED
    } kind;
    int64_t at_ms;
    unsigned edge; /* Index of the reporting node in history_events.edges. */
    size_t order;  /* Tie-breaker for events with the same time. */
    struct str to, group, cause;
    /* Only global nodes record these. `site` is the reporting site. */
    struct str incident, site, team;
    int64_t happened_at_ms; /* Set if a global node recorded the event late, as after standby. */
    /* For HISTORY_NOTIFIED, the reason why the notification may be a duplicate, or "". */
    struct str duplicate_cause;
    int64_t starts_at_ms; /* For HISTORY_FIRES, the alert's startsAt. */
    /* For HISTORY_NOTIFIED, when the group was flushed and when sending began. Both are 0 if the
     * entry does not have them, as for a page. */
    int64_t flushed_at_ms, begun_at_ms;
    int64_t tries;
    /* Fingerprints of the firing alerts for a notification or HISTORY_FORWARDED, and otherwise of
     * the event's single alert. */
    uint64_t *alerts;
    size_t alerts_n;
    size_t suppressed_n; /* For HISTORY_FORWARDED, the last alerts were suppressed. */
};

struct history_events {
    struct json_object *page_ids; /* The standby pages so far, as the keys of an object. */
    struct history_event *v;      /* Oldest first. */
    size_t n, cap;
    struct history_edge {
        struct str name;  /* Display name, such as "edge e1" or "global node g1". */
        struct str error; /* Reason why the query to this node failed, or "". */
        /* If the node's history was too long to read fully, the time of the oldest event read.
         * Otherwise 0. */
        int64_t from_ms;
    } * edges;
    size_t edges_n;
    const struct history_sources *sources; /* The first `edges_n` of them were queried. */
    struct json_object *labels;            /* Alert labels, keyed by fingerprint. */
    struct arena *arena;                   /* Borrowed from the API client (struct am). */
};

/* Prints a command's result, and returns its exit status. */
typedef int (*history_report_fn)(const struct history_events *e, const struct cli_args *a,
                                 bool json, size_t limit);

/* Runs a command that analyzes the history. Collects the events selected by --since, --cluster and
 * the matchers, and passes them to `print_report`, which lists at most --limit items individually.
 * Fails if no node responds, and warns about nodes that failed or were only partly read. */
int history_events_run(const struct cli_args *a, history_report_fn print_report);
/* Adds the alert labels to a JSON object that was started with json_begin, then closes and prints
 * it. */
void history_events_end_json(const struct history_events *e, struct json_writer *w, struct buf *b);
/* Appends the alert's name and labels, such as DiskFull{instance="db1"}. */
void history_events_add_alert(const struct history_events *e, uint64_t fp, struct buf *b);
