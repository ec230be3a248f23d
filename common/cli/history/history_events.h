/* What the edges of a cluster and the global nodes remember, as one list: for what counts and
 * compares. */
#pragma once

#include "common/cli/lib/am_client.h"

struct json_writer; /* common/base/json/json.h */

struct history_event {
    bool page; /* of an incident, which stands for its alerts */
    enum history_event_kind {
        HISTORY_STARTED, /* the edge */
        HISTORY_FIRES,
        HISTORY_ENDED,
        HISTORY_MUTED,
        HISTORY_TOLD
    } kind;
    int64_t at_ms;
    unsigned edge; /* in history_events.edges */
    size_t order;  /* of those at the same time */
    struct str to, group, cause;
    struct str twice;     /* HISTORY_TOLD: why it may be a second one; "": it is not known to be */
    int64_t starts_at_ms; /* HISTORY_FIRES */
    int64_t flushed_at_ms, begun_at_ms; /* HISTORY_TOLD; 0: an older edge does not say */
    int64_t tries;
    uint64_t *alerts; /* HISTORY_TOLD: those that fire; else one */
    size_t alerts_n;
};

struct history_events {
    struct history_event *v; /* the oldest first */
    size_t n, cap;
    struct history_edge {
        struct str name;  /* "edge e1", "global node g1" */
        struct str error; /* why it could not be asked */
        int64_t from_ms;  /* there was more than is read; 0: this is all */
    } * edges;
    size_t edges_n;
    struct json_object *labels; /* by fingerprint */
    struct arena *arena;        /* lent: am's */
};

/* A command: has `tell` print what it makes of the events that --since, --cluster and the matchers
 * choose, with at most --limit of them one by one. Fails when not one node answers, and warns of
 * those that could not be asked, or not for all. */
int history_events_run(const struct cli_args *a,
                       void (*tell)(const struct history_events *e, bool json, size_t limit));
/* Ends what tell has begun by json_begin, with the labels of the alerts, and prints it. */
void history_events_end_json(const struct history_events *e, struct json_writer *w, struct buf *b);
/* "DiskFull{instance="db1"}" */
void history_events_add_alert(const struct history_events *e, uint64_t fp, struct buf *b);
