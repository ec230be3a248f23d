/* Collects the known facts about one firing of an alert, from which "tocsinctl explain" builds its
 * explanation of why notifications and pages were or were not sent. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/history/history_nodes.h"
#include "common/core/model/labels.h"

struct explain_context {
    struct history_sources *history_sources;
    const struct merged_history *history;
    struct arena *arena;
    /* Values of --receiver and --user, which restrict the explanation. NULL if not given. */
    const char *receiver, *user;
    bool now;      /* True if the query is about the present, that is, without --at. */
    int64_t at_ms; /* The point in time being explained. */
};

/* The current or most recent firing of an alert. It can have several fingerprints, because global
 * nodes add the `site` label and edges may not. */
struct firing {
    struct str reporting_site; /* Empty if no global node has recorded the alert. */
    struct labels labels;
    struct {
        struct str *v;
        size_t n, cap;
    } fps;
    struct {
        struct json_object **v;
        size_t n, cap;
    } lines;             /* History lines about this firing, newest first. */
    struct str incident; /* Incident ID, or "" if the global tier has no incident for the alert. */
    /* Time when the first node received the alert, or 0 if no node recorded the start. */
    int64_t begun_ms;
    int64_t starts_ms; /* startsAt as reported by the sender. */
    int64_t
        resolved_ms; /* Time when the alert was recorded as resolved, or 0 if it is still firing. */
    int64_t ends_ms; /* endsAt as reported by the sender. */
    bool timed_out;
};

struct firings {
    struct firing *v;
    size_t n, cap;
};

/* Groups the history lines into one firing per alert, with the most recently changed alert
 * first. */
void explain_read_firings(const struct explain_context *s, struct firings *ret);
void firings_clear(struct firings *f);

bool line_is(struct json_object *line, const char *what);
/* Looks up the labels of an alert in the history. Returns false if they are not there. */
bool explain_labels_of(const struct explain_context *s, struct str fp, struct labels *ret);
/* Fetches a silence from the edge. Returns NULL on failure. */
struct json_object *explain_get_silence(const struct explain_context *s, struct str id,
                                        struct cli_response *response);
/* Returns whether the notification line lists this alert under `key`, which is "alerts" for firing
 * alerts or "ended" for resolved ones. */
bool line_lists_alert(const struct firing *f, struct json_object *line, const char *key);
/* Returns the firing's newest line of type `what`, or NULL. */
struct json_object *firing_last(const struct firing *f, const char *what);

bool firing_has(const struct firing *f, struct str fp);
/* Returns whether any line of the firing came from an edge. There is none if the alert belongs to
 * another site or no edge responded. */
bool firing_has_edge_line(const struct firing *f);

/* Adds history lines to *history for the matching alerts that are firing at the edge. This finds
 * alerts that are in no node's history because they started too long ago or the history was lost.
 * Lines with an unknown time get the time 0. Returns false if there are no such alerts, if there is
 * no edge to ask, or if --at is given. */
bool explain_add_current_alerts(const struct explain_context *s, const struct history_request *q,
                                struct merged_history *history);

/* Adds the labels of the alerts that inhibited the firing to s->history->alerts if they are missing
 * and can be found (explain_inhibitors.c). */
void explain_find_inhibitors(const struct explain_context *s, const struct firing *f);

/* Returns whether the edge currently mutes the alert. Returns true if that cannot be determined, so
 * that the last "muted" line in the history still applies. */
bool explain_is_muted(const struct explain_context *s, const struct firing *f);

/* Returns whether the edge's configuration has a receiver with this name. Global nodes have
 * separate receivers. */
bool explain_edge_has_receiver(const struct explain_context *s, const char *receiver);

/* Returns one equality matcher per label, such as instance="db1". */
const char *const *filters_of(struct labels l, struct arena *a);
const char *filter_of(const struct matcher *m, struct arena *a);
/* Appends a phrase such as: silence 3e5d… (created by bob: "new disks"). */
void add_silence_name(struct buf *b, struct str id, struct str author, struct str comment);

/* ---- Explanations, appended as complete sentences on one line ---- */

/* Explains which receivers the site's edges notified, or why they did not (explain_notified.c). May
 * append advice on how to change the outcome to `hint`. Returns false if there is nothing to
 * report. */
bool explain_notified(const struct explain_context *s, const struct firing *f, struct buf *b,
                      struct buf *hint);
/* Explains a "muted" history line, for example: The alert has been suppressed since 03:01 by
 * silence 3e5d. */
void explain_mute(const struct explain_context *s, const struct firing *f, struct json_object *line,
                  struct buf *b, struct buf *hint);
/* Explains who was paged by the global tier, or why no page was sent (explain_paged.c). Returns
 * false if there is nothing to report. */
bool explain_paged(const struct explain_context *s, const struct firing *f, struct buf *b,
                   struct buf *hint);

/* ---- Current state of the global tier (explain_global.c) ---- */

/* Fetches `path` from the first global node that responds with 200 and JSON. Returns false if none
 * does. The caller must zero *ret beforehand and clear it afterwards. */
bool explain_get_from_global(const struct explain_context *s, const char *path,
                             struct cli_response *ret);
/* Appends a clause that names the global silences that suppress the incident to `b`, and the
 * command that expires them to `hint`. Returns false if there are none or `incident` is NULL. */
bool explain_global_silences(struct json_object *incident, struct buf *b, struct buf *hint);
/* Appends advice on how to expire an edge's silence. If it is a copy of a global silence, the
 * advice refers to the original. */
void explain_silence_end(const struct explain_context *s, struct str id, struct buf *hint);
/* Returns whether the global nodes that respond all report that no node has paging duty for the
 * site. Returns false if none of them knows the site. */
bool explain_is_duty_vacant(const struct explain_context *s, struct str site);
/* Returns whether the global nodes that respond all report that the user is not defined. Returns
 * false if none responds. */
bool explain_is_unknown_user(const struct explain_context *s, const char *user);
/* Prints the state of the global heartbeat monitors that the query names. Returns false if it names
 * none. */
bool explain_heartbeats(const struct explain_context *s, const struct history_request *q);
