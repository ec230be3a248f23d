/* Builds one timeline from several incidents, for GET /api/v1/postmortem.
 *
 * Pages, answers and notes come from the incidents' replicated timelines, so they include those of
 * other nodes and of edges on standby. An incident keeps only the latest state of each alert, so
 * earlier firings and site outages come from this node's history.
 *
 * postmortem_select copies what it needs from the node. The other functions can then run on
 * another thread, in the order in which they are declared. All memory is in the request's arena. */
#pragma once

#include "global/core/views/report/request.h"

#define POSTMORTEM_INCIDENTS_MAX 200
#define POSTMORTEM_ENTRIES_MAX 20000 /* Limit on the entries of the incidents' timelines. */
#define POSTMORTEM_ALERT_STATES_MAX 20000
#define POSTMORTEM_INTERVALS 48 /* Maximum number of columns in the chart. */

struct postmortem_incident {
    struct str id, title, team;
    int64_t opened_wall_ms, resolved_wall_ms; /* The latter is TIME_NEVER if it is open. */
    struct str alarm_site; /* The `site` label of an incident that has no alerts from edges. */
};

enum postmortem_kind {
    POSTMORTEM_OTHER, /* Includes the types of newer releases. */
    POSTMORTEM_ALERT,
    POSTMORTEM_OPENED,
    POSTMORTEM_STEP,
    POSTMORTEM_PAGE,
    POSTMORTEM_FAILURE, /* A page failed, or there was no one to page. */
    POSTMORTEM_FOLLOWUP,
    POSTMORTEM_ANSWER,
    POSTMORTEM_NOTE,
    POSTMORTEM_REQUEST, /* A user involved other people. */
    POSTMORTEM_SITE,
    POSTMORTEM_RESOLVED,
};

struct postmortem_event {
    int64_t at_wall_ms;
    const struct postmortem_incident *incident; /* NULL for an event of a whole site. */
    struct str what, site, who, text;
    enum postmortem_kind kind;
    bool is_escalation; /* A later step paged a further recipient, because no one had answered. */
    bool on_standby;    /* An edge of `site` sent the page. */
    size_t position;    /* Keeps simultaneous events in the order in which they were added. */
    int64_t noticed_wall_ms; /* When the node noticed the event of a whole site. */
};

/* One or more similar events. */
struct postmortem_line {
    const struct postmortem_event *const *events; /* Oldest first. */
    size_t n;
    const struct postmortem_incident *incident; /* NULL unless all events share it. */
    struct str label, title, site, who;
    struct str text; /* Empty unless all events share it. */
};

struct postmortem_lines {
    struct postmortem_line *v;
    size_t n, cap;
};

struct postmortem_alert_state {
    const struct postmortem_incident *incident;
    struct str reporting_site;
    struct str site, text; /* Set from the labels by postmortem_add_state, as is `fp`. */
    uint64_t fp;
    int64_t recorded_wall_ms, starts_wall_ms, ends_wall_ms;
    bool firing;
};

struct postmortem_firing {
    struct str site, reporting_site;
    int64_t from_wall_ms, until_wall_ms;
    bool is_repeat; /* The previous element of the list is a firing of the same alert. */
};

struct postmortem_site {
    struct str name;
    uint64_t firing[POSTMORTEM_INTERVALS], standby_pages[POSTMORTEM_INTERVALS];
};

struct postmortem {
    struct report_request *request;
    bool as_markdown;
    struct str teams; /* The names of the selected teams, or empty for all teams. */
    struct postmortem_incident incidents[POSTMORTEM_INCIDENTS_MAX]; /* Oldest first. */
    size_t incidents_n;
    struct {
        struct postmortem_event *v;
        size_t n, cap;
    } events, site_events; /* The latter has the outages and reconnects in the history. */
    struct {
        struct postmortem_alert_state *v;
        size_t n, cap;
    } states;
    bool has_more_states;
    struct {
        struct postmortem_firing *v;
        size_t n, cap;
    } firings;
    struct {
        struct postmortem_site *v;
        size_t n, cap;
    } sites;
    int64_t from_wall_ms, interval_ms; /* The time axis of the chart. */
    size_t intervals_n;
    struct str summary;
    struct postmortem_lines story, folded; /* The key events, and all events. */
};

/* select.c. It initializes `request`, and fails in the same ways as report_request_read. */
MUST_CHECK int postmortem_select(const struct global *g, struct str query,
                                 struct report_request *request, struct postmortem **ret,
                                 struct err *err);
/* alerts.c. The blocks of the history can be added in any order. */
void postmortem_add_history(struct postmortem *p, struct str block);
/* arrange.c. It sorts and folds the events, and computes the story and the chart. */
void postmortem_arrange(struct postmortem *p, struct interval_zones zones);
/* write.c */
void postmortem_write(struct buf *b, const struct postmortem *p, struct interval_zones zones);

/* ---- building blocks ---- */

/* These two functions copy the strings. */
void postmortem_add_event(struct postmortem *p, struct postmortem_event e);
void postmortem_add_state(struct postmortem *p, struct postmortem_alert_state s,
                          struct labels labels);
void postmortem_add_gap(struct postmortem *p, const char *kind, struct str text);
/* Turns the alerts' states into events and firings. */
void postmortem_derive_firings(struct postmortem *p);
/* Adds each site's outages, unless they ended before both the first incident and the first firing
 * that the site has reported. Call it after postmortem_derive_firings. */
void postmortem_add_outages(struct postmortem *p);

/* kinds.c */
enum postmortem_kind postmortem_kind_of(struct str what);
/* Returns the user who acted, or the recipient without the contact method. */
struct str postmortem_person(const struct postmortem_event *e);
/* The events from the index `from` onward must be the timeline of one incident. */
void postmortem_mark_escalations(struct postmortem *p, size_t from);

/* fold.c. The line borrows `events`, which must not be empty. */
struct postmortem_line postmortem_line_of(const struct postmortem *p,
                                          const struct postmortem_event *const *events, size_t n);
/* Adds lines for the included events, or for all events if `includes` is NULL, and sorts `lines`. A
 * pause of more than `pause_ms` between similar events starts a new line. */
void postmortem_fold(const struct postmortem *p, bool (*includes)(const struct postmortem_event *),
                     int64_t pause_ms, struct postmortem_lines *lines);

/* story.c */
void postmortem_find_story(struct postmortem *p, int64_t pause_ms);
