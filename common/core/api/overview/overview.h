/* Computes the alert overview for the web interface, for any number of alerts. It lists groups with
 * their counts, most severe first, and the first alerts of each group. It also provides label names
 * and values with counts, for completion in the filter box.
 *
 * A response is built by one walk over the alerts, in slices so that paging is never delayed. The
 * module caches the response for later identical queries, tagged with the version of the data, so a
 * repeated query costs nothing until the data changes. If the data changes constantly, polling
 * clients get a slightly outdated response, which keeps walks to a small share of one core
 * (OVERVIEW_REUSE_FACTOR). */
#pragma once

#include "common/base/queue.h"
#include "common/core/api/api_list_common.h"
#include "common/core/mute/silence.h"

/* OVERVIEW_GROUPS_MAX limits the `groups` and `alerts` parameters of a query. OVERVIEW_ALERTS_MAX
 * limits the total number of alerts in a response. */
#define OVERVIEW_GROUPS_MAX 500
#define OVERVIEW_ALERTS_MAX 1000
#define OVERVIEW_SPREAD 150     /* total alerts shown if the query sets no number per group */
#define OVERVIEW_SPREAD_LEAST 3 /* minimum alerts per group when OVERVIEW_SPREAD is divided */
#define OVERVIEW_SPREAD_MOST 20
#define OVERVIEW_BY_MAX 8
#define OVERVIEW_WORDS_MAX 8
#define OVERVIEW_SEARCH_BYTES_MAX 200
#define OVERVIEW_BYTES_MAX KIB(768)   /* response size limit; the last alert may exceed it */
#define OVERVIEW_TEXT_MAX KIB(2)      /* longer annotation values are truncated */
#define OVERVIEW_TEXTS_MAX KIB(16)    /* limit on the total size of one alert's annotations */
#define OVERVIEW_COUNTED_MAX 200000   /* limit on distinct groups or values counted in a walk */
#define OVERVIEW_COMPLETIONS_MAX 50   /* limit on names or values in a completion response */
#define OVERVIEW_COMPLETION_BYTES 256 /* longer names and values are not offered as completions */
#define OVERVIEW_WALKS_MAX 4          /* limit on concurrent walks */
#define OVERVIEW_CACHED_MAX 32        /* limit on queries that are cached or in progress */
#define OVERVIEW_WAITING_MAX 256      /* limit on waiting requests */
/* Costs per alert, which count toward API_SLICE_COST_MAX. One unit is about 0.1 µs. */
#define OVERVIEW_COST_SEEN 2
#define OVERVIEW_COST_READ 1 /* extra cost if the alert's strings are read */
#define OVERVIEW_COST_COUNTED 1
#define OVERVIEW_COST_STATUS 8
#define OVERVIEW_COST_WORD 4 /* extra cost for each word of a search */
/* Polling clients get the cached response for this many times the duration of its walk. */
#define OVERVIEW_REUSE_FACTOR 20

struct overview_query {
    struct api_filter filter; /* filter.arena holds all strings of the query */
    bool one;                 /* select only the alert with fingerprint `fp` */
    uint64_t fp;
    struct str words[OVERVIEW_WORDS_MAX]; /* the words to search for */
    size_t words_n;
    /* Parameters that only a global node uses. */
    bool local, forwarded; /* which of the sites' alerts to include */
    struct str team;       /* select only the alerts of this team and the teams below it */
    struct str hosts_of;   /* select only the alerts for the hosts of this incident */
    /* Parameters of a query for groups. */
    const struct str *by; /* labels to group by; if empty, the notification groups are used */
    size_t by_n;
    uint64_t groups, alerts; /* maximum number of groups, and of alerts per group */
    bool spread;             /* show more alerts per group if there are fewer groups */
    bool newest_first;       /* ignore the severities, which the groups then lack */
    /* Parameters of a completion query, which returns label names or values. */
    bool is_completion;
    struct str name; /* the label whose values to complete, or "" to complete names */
    struct str like; /* substring that the results must contain */
};

/* Returns the annotation that the views show as an alert's summary, or "". */
struct str overview_summary(struct labels annotations);
/* Returns whether each word of the query is a part of a label's value or of the summary. The case
 * of ASCII letters is ignored. */
bool overview_finds(const struct overview_query *q, struct labels l, struct str summary);

/* A tier-specific reference by which an alert can be looked up again. */
struct overview_ref {
    uint64_t v[2];
};

struct overview_item {
    struct overview_ref ref;
    int64_t starts_wall_ms;
    unsigned severity; /* result of overview_rank */
    bool active;       /* the alert is not suppressed, so it causes notifications */
    bool local;        /* a site has shared the alert, but not forwarded it */
    unsigned omitted;  /* if not 0, the item stands for this many alerts that cannot be shown */
    /* Returns the string that breaks ties between otherwise equal alerts. It is only called when
     * needed, and the string is only borrowed for the call. */
    struct str (*word)(const void *of);
    const void *of;
};

/* An alert or group with its display order, which is most severe first, then newest first. */
struct overview_pick {
    uint64_t order, word; /* sort keys; lower values come first */
    struct overview_ref ref;
};

struct overview_picks { /* The top entries so far. They are unordered until overview_sort. */
    struct overview_pick *v;
    uint32_t n, cap, worst;
    uint64_t worst_order;
};

struct overview_group {
    uint64_t key;
    uint32_t alerts, active;   /* number of all alerts and of active alerts */
    uint32_t local, omitted;   /* see struct overview_item */
    struct overview_pick best; /* the group's top alert, except that `word` comes from the group */
    uint64_t first;            /* final tie-breaker between groups */
    union {
        struct overview_picks picks;
        struct str text; /* the name or value, in a completion query */
    };
};

struct overview_tally {
    struct arena *arena;
    struct overview_group *v;
    size_t n, cap;
    uint32_t *slots;   /* hash table by key; each slot is an index in `v` plus 1, or 0 if free */
    size_t slots_n;    /* a power of two */
    uint64_t left_out; /* number of alerts in groups beyond OVERVIEW_COUNTED_MAX */
    uint64_t alerts, active, local;
};

void overview_tally_clear(struct overview_tally *t);
/* Returns the top `max` groups in display order, allocated in the tally's arena. In each result,
 * ref.v[1] is an index in t->v. */
struct overview_picks overview_best(struct overview_tally *t, size_t max);
void overview_sort(struct overview_picks *p);
/* Returns the name of the pick's severity, or "" if it is not one of the known severities. */
const char *overview_severity(const struct overview_pick *p);
/* Returns the rank of a severity label value. 0 is the most severe, and all unknown values have the
 * rank OVERVIEW_RANKS - 1. */
unsigned overview_rank(struct str severity);
const char *overview_rank_name(unsigned rank); /* Returns "" for unknown severities. */
#define OVERVIEW_RANKS 6

#define OVERVIEW_NO_MATCH 2 /* best.ref.v[0] of a completion that lacks the typed substring */
/* The interface through which an overview reads the alerts of a tier. */
struct overview_source {
    void *arg;
    struct str by; /* The default label to group by, for a tier that has no notification groups. */
    /* Returns a number that changes whenever a response may have changed. It is only valid within
     * one process. */
    uint64_t (*version)(void *arg);
    void *(*begin)(void *arg, const struct overview_query *q);
    /* Counts the next slice of alerts and adds the work to *cost. Returns true if the walk is
     * complete. */
    bool (*count_slice)(void *arg, void *walk, const struct overview_query *q,
                        struct overview_tally *t, struct now now, size_t *cost);
    void (*end)(void *arg, void *walk);
    /* Opens a group's JSON object and writes its labels, receiver and muted_by. Returns false if
     * the group has been deleted. */
    bool (*open_group)(void *arg, const struct overview_query *q, const struct overview_group *g,
                       struct json_writer *w);
    /* Writes an alert as a JSON object. Returns false and writes nothing if the alert is gone. */
    bool (*write_alert)(void *arg, struct overview_ref ref, struct now now, struct json_writer *w);
};

/* Returns how many alerts to show per group. The more groups there are, the fewer alerts each one
 * shows. */
size_t overview_alerts_per_group(const struct overview_query *q, size_t groups);
/* Prefetches the group with this key before one of its alerts is counted. */
void overview_prefetch(const struct overview_tally *t, uint64_t key);
/* Helpers for sources that group by the query's `by` labels. overview_count_by counts an alert in
 * its group. overview_open_by opens the group's JSON object and writes "labels". */
void overview_count_by(struct overview_tally *t, const struct overview_query *q, struct labels l,
                       const struct overview_item *item);
void overview_open_by(struct json_writer *w, const struct overview_query *q, struct labels l);
/* Finds or creates the group with a key chosen by the source. Returns NULL if there are too many
 * groups. */
struct overview_group *overview_group(struct overview_tally *t, uint64_t key);
/* Initializes a new group, which has no alerts yet. `word` is its tie-breaker for sorting. */
void overview_begin_group(struct overview_group *g, struct str word);
void overview_count_in(struct overview_tally *t, const struct overview_query *q,
                       struct overview_group *g, const struct overview_item *item);
/* Counts an alert's label names, or the value of one label, for a completion query. */
void overview_count_texts(struct overview_tally *t, const struct overview_query *q,
                          struct labels l);

/* These functions write values to a response and truncate long strings. */
void overview_put_annotations(struct json_writer *w, struct labels annotations);
void overview_add_silence(struct json_writer *w, const struct silence *s);

/* ---- requests ---- */

struct metrics;
struct overviews;

struct overviews *overviews_new(const struct overview_source *source);
void overviews_free(struct overviews *o);
/* Handles a GET request for groups or, if `completes` is set, for label names and values. The
 * response is sent now or later. `boot` identifies this process, so that ETags are not valid across
 * restarts. */
void overviews_request(struct overviews *o, const struct engine_request *r, bool completes,
                       enum matcher_mode mode, struct str boot, struct now now, struct out *out);
void overviews_gone(struct overviews *o, uint64_t request_id);
/* Responds with 503 to all waiting requests, so that they do not delay the shutdown. */
void overviews_stop(struct overviews *o, struct out *out);
/* Runs one slice of the pending walks. Returns the monotonic time at which to call it again. */
int64_t overviews_run(struct overviews *o, struct str boot, struct now now, struct out *out);
void overviews_metrics(const struct overviews *o, struct metrics *m);
