/* Holds the part of a history that a replay needs: changes to alerts, the actions of users, and the
 * pages that were sent. It does no I/O. docs/formats/history.md describes the entries. */
#pragma once

#include "common/base/id_map.h"
#include "common/base/json/json_arena_tree.h"
#include "common/core/model/labels.h"

/* The entry types to request. Every node records all alerts, but only its own actions and pages. */
#define RECORDING_TYPES_OF_EACH_NODE \
    "acknowledged,unacknowledged,resolved,escalated,responder,reassigned,paged," \
    "page_unconfirmed,dropped"
#define RECORDING_TYPES "alert,muted,unmuted,site,configuration," RECORDING_TYPES_OF_EACH_NODE

enum event_kind {
    EVENT_FIRES,
    EVENT_ENDS,
    EVENT_SUPPRESSED,
    EVENT_UNSUPPRESSED,
    EVENT_ACKNOWLEDGED,
    EVENT_UNACKNOWLEDGED,
    EVENT_RESOLVED, /* By a user. */
    EVENT_OTHER_ACTION,
    EVENT_PAGED_USER,
    EVENT_PAGED_RECEIVER,
    EVENT_ALARM, /* An alarm or a manual incident was opened. */
    EVENT_NODE_STARTED,
    EVENT_SITE_UNREACHABLE,
    EVENT_ENTRIES_DROPPED
};

struct event {
    int64_t wall_ms;
    uint32_t order;
    enum event_kind kind;
    union {
        struct {
            uint32_t alert, incident; /* Indexes that are dense, but in no particular order. */
        };
        int64_t until_wall_ms; /* For EVENT_ENTRIES_DROPPED. */
    };
    /* Indexes in recording.names. `name` is the user, receiver, site or cause of a suppression. */
    uint32_t name, team;
};

struct recorded_alert {
    struct str site; /* Empty if the history lacks the alert's labels. */
    struct labels labels;
    uint64_t fp;
};

struct recording {
    struct {
        struct event *v; /* Oldest first, after recording_finish. */
        size_t n, cap;
    } events;
    struct {
        struct recorded_alert *v;
        size_t n, cap;
    } alerts;
    struct {
        struct str *v;
        size_t n, cap;
    } names;
    struct id_map alert_ids, incident_ids, name_ids; /* Each value is an index plus one. */
    size_t unreadable;                               /* Number of invalid entries. */
    struct arena *arena;
};

void recording_init(struct recording *r);
void recording_clear(struct recording *r);
/* Adds the entries of one export from the history API. Add the responses of a node in the order in
 * which it returns them, which is newest first. Alerts and sites are ignored unless `with_alerts`
 * is set. */
void recording_add(struct recording *r, const struct json_view *response, bool with_alerts);
void recording_finish(struct recording *r);
