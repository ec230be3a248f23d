/* What the web page shows of alerts, however many there are: groups with their counts, the worst
 * first, and the first alerts of each. And for its filter line: names and values of labels, with
 * counts.
 *
 * An answer is made by one walk over the alerts, in slices, so that it delays no page. It is kept
 * for whoever asks the same next, and has the tag of what it was made of: as long as nothing has
 * changed, asking again costs nothing. When things change all the time, pages that ask again and
 * again get the answer of a moment ago, so that walks take a small part of one core
 * (OVERVIEW_REST). */
#pragma once

#include "common/base/queue.h"
#include "common/core/api/api_list.h"
#include "common/core/mute/silence.h"

#define OVERVIEW_GROUPS_MAX 500 /* that an answer may be asked for; alerts of each, as well */
#define OVERVIEW_ALERTS_MAX 1000
#define OVERVIEW_SPREAD 150     /* alerts in all, unless so many of each group are asked for … */
#define OVERVIEW_SPREAD_LEAST 3 /* … but so many of each */
#define OVERVIEW_SPREAD_MOST 20
#define OVERVIEW_BY_MAX 8
#define OVERVIEW_BYTES_MAX KIB(768)   /* of an answer, but for its last alert */
#define OVERVIEW_TEXT_MAX KIB(2)      /* of an annotation or comment in it; the rest is cut */
#define OVERVIEW_TEXTS_MAX KIB(16)    /* of an alert's annotations */
#define OVERVIEW_COUNTED_MAX 200000   /* groups, or values, that a walk tells apart */
#define OVERVIEW_COMPLETIONS_MAX 50   /* names or values in an answer … */
#define OVERVIEW_COMPLETION_BYTES 256 /* … and the length up to which they are of use */
#define OVERVIEW_WALKS_MAX 4          /* at the same time */
#define OVERVIEW_KEPT_MAX 32          /* questions whose answers are kept, or are under way */
#define OVERVIEW_WAITING_MAX 256      /* requests */
/* Of an alert, in units of API_SLICE_COST_MAX, of about a tenth of a microsecond. */
#define OVERVIEW_COST_SEEN 2
#define OVERVIEW_COST_READ 1 /* more, if its texts are */
#define OVERVIEW_COST_TAKEN 1
#define OVERVIEW_COST_LEARNT 8
#define OVERVIEW_REST 20 /* so many times as long as a walk took, its answer does for polls */

struct overview_query {
    struct api_filter filter; /* its arena has all texts */
    bool one;                 /* only the alert `fp` */
    uint64_t fp;
    /* groups */
    const struct str *by; /* labels that make the groups; none: they are those of notifications */
    size_t by_n;
    uint64_t groups, alerts; /* at most; of each group */
    bool spread;             /* the fewer groups, the more alerts of each */
    /* names and values */
    bool completes;
    struct str name; /* whose values; "": names */
    struct str like; /* what they contain */
};

/* How a tier finds an alert again. */
struct overview_ref {
    uint64_t v[2];
};

struct overview_item {
    struct overview_ref ref;
    int64_t starts_wall_ms;
    unsigned severity; /* by overview_rank */
    bool active;       /* somebody is notified of it */
    /* The word by which equal ones are ordered, asked for when that matters; lent for the call. */
    struct str (*word)(const void *of);
    const void *of;
};

/* In the order in which people want to see them: the worst, then the newest first. */
struct overview_pick {
    uint64_t order, word; /* both: less is better */
    struct overview_ref ref;
};

struct overview_picks { /* the best of many, in no order before overview_sort */
    struct overview_pick *v;
    uint32_t n, cap, worst;
    uint64_t worst_order;
};

struct overview_group {
    uint64_t key;
    uint32_t alerts, active;   /* counts */
    struct overview_pick best; /* of its alerts; the word is the group's own */
    uint64_t first;            /* what decides between groups that are equal in all that */
    union {
        struct overview_picks picks;
        struct str text; /* of a completion */
    };
};

struct overview_tally {
    struct arena *arena;
    struct overview_group *v;
    size_t n, cap;
    uint32_t *slots;   /* by key: index + 1, or 0 */
    size_t slots_n;    /* a power of two */
    uint64_t left_out; /* alerts of groups beyond OVERVIEW_COUNTED_MAX */
    uint64_t alerts, active;
};

void overview_tally_clear(struct overview_tally *t);
/* The best groups, in order: ref.v[1] is an index of t->v. In the tally's arena. */
struct overview_picks overview_best(struct overview_tally *t, size_t max);
void overview_sort(struct overview_picks *p);
/* Of the best alert; "" when it has none of the known ones. */
const char *overview_severity(const struct overview_pick *p);
/* Of a label's value: 0 is the worst, OVERVIEW_RANKS - 1 stands for all that are not known. */
unsigned overview_rank(struct str severity);
#define OVERVIEW_RANKS 6

#define OVERVIEW_UNFIT 2 /* best.ref.v[0] of a text that does not contain what is typed */
/* A tier's alerts. */
struct overview_source {
    void *arg;
    struct str
        by; /* without groups of its own: the label that makes them unless others are named */
    /* Another number whenever another answer may be right; lasting as long as the process. */
    uint64_t (*version)(void *arg);
    void *(*begin)(void *arg, const struct overview_query *q);
    /* Counts some more alerts; true when these were the last ones. *cost is added to. */
    bool (*look)(void *arg, void *walk, const struct overview_query *q, struct overview_tally *t,
                 struct now now, size_t *cost);
    void (*end)(void *arg, void *walk);
    /* Opens the object of a group: its labels, receiver and muted_by. False: it is gone. */
    bool (*open_group)(void *arg, const struct overview_query *q, const struct overview_group *g,
                       struct json_writer *w);
    /* An alert, as an object. False, and nothing is written: it is gone. */
    bool (*write_alert)(void *arg, struct overview_ref ref, struct now now, struct json_writer *w);
};

/* How many alerts of each are shown among so many groups: fewer, the more there are. */
size_t overview_each(const struct overview_query *q, size_t groups);
/* An alert of that group is about to be counted. */
void overview_prefetch(const struct overview_tally *t, uint64_t key);
/* For sources: an alert's group by the labels asked for; its object, opened, with "labels". */
void overview_count_by(struct overview_tally *t, const struct overview_query *q, struct labels l,
                       const struct overview_item *item);
void overview_open_by(struct json_writer *w, const struct overview_query *q, struct labels l);
/* The same for groups of any other key. NULL: there are too many. */
struct overview_group *overview_group(struct overview_tally *t, uint64_t key);
/* word: of the group, which a new one (without alerts) needs. */
void overview_begin_group(struct overview_group *g, struct str word);
void overview_count_in(struct overview_tally *t, const struct overview_query *q,
                       struct overview_group *g, const struct overview_item *item);
/* For questions that are completed: the labels' names, or the value of one. */
void overview_count_texts(struct overview_tally *t, const struct overview_query *q,
                          struct labels l);

/* Texts as an answer has them. */
void overview_add_text(struct json_writer *w, struct str text, size_t max);
void overview_put_annotations(struct json_writer *w, struct labels annotations);
void overview_add_silence(struct json_writer *w, const struct silence *s);

/* ---- requests ---- */

struct metrics;
struct overviews;

struct overviews *overviews_new(const struct overview_source *source);
void overviews_free(struct overviews *o);
/* GET of groups, or (completes) of names and values; answered now or later. boot is of the process:
 * a tag holds no longer than it. */
void overviews_request(struct overviews *o, const struct engine_request *r, bool completes,
                       enum matcher_mode mode, struct str boot, struct now now, struct out *out);
void overviews_gone(struct overviews *o, uint64_t request_id);
/* The process is about to end, which no request may hold up: those that wait are answered 503. */
void overviews_stop(struct overviews *o, struct out *out);
/* Goes on with what is asked; when to be called again (mono). */
int64_t overviews_run(struct overviews *o, struct str boot, struct now now, struct out *out);
void overviews_metrics(const struct overviews *o, struct metrics *m);
