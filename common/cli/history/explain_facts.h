/* What is known of one alert's firing, for the sentences that tell why somebody was notified of it,
 * or nobody was. */
#pragma once

#include "common/base/buf.h"
#include "common/cli/history/history_sources.h"
#include "common/core/model/labels.h"

struct story {
    struct witnesses *witnesses;
    const struct testimony *told;
    struct arena *arena;
    const char *receiver, *user; /* only about these; NULL: about whoever it was */
    bool now;                    /* not about a time that is over */
    int64_t at_ms;               /* the time that it is about */
};

/* The present firing of an alert, or its last one. Edges and global nodes know it by other
 * fingerprints, as these give it the label `site`. */
struct firing {
    struct labels labels;
    struct {
        struct str *v;
        size_t n, cap;
    } fps;
    struct {
        struct json_object **v;
        size_t n, cap;
    } lines;             /* about it, newest first */
    struct str incident; /* id; "": the global tier has none */
    int64_t begun_ms;    /* when the first of them heard of it; 0: none has seen it begin */
    int64_t starts_ms;   /* as its source says */
    int64_t over_ms;     /* 0: it fires */
    int64_t ends_ms;     /* as its source says */
    bool timed_out;
};

struct firings {
    struct firing *v;
    size_t n, cap;
};

/* In the order of what happened last. */
void story_read(const struct story *s, struct firings *ret);
void firings_clear(struct firings *f);

bool line_is(struct json_object *line, const char *what);
int64_t line_time(struct json_object *line, const char *key); /* 0: it has none */
/* The alert is among those of a notification that fired then (key "alerts") or had ended. */
bool line_names(const struct firing *f, struct json_object *line, const char *key);
/* The newest such line; NULL. */
struct json_object *firing_last(const struct firing *f, const char *what);

bool firing_has(const struct firing *f, struct str fp);
/* An edge remembers something of it: those of another site do not, and none may have answered. */
bool firing_edge_knows(const struct firing *f);

/* Alerts that fire now, though nobody who was asked remembers them: they began before that, or the
 * history was lost. Their edge still has them: they are added to *told, as lines that have no time
 * where that is not known. False: there are none. */
bool story_add_present(const struct story *s, const struct history_wanted *q,
                       struct testimony *told);

/* Whether its edge mutes it at present. True when nobody can say: then what it has said last
 * counts.
 */
bool story_is_muted(const struct story *s, const struct firing *f);

/* Whether the edges know a receiver of that name; global nodes have others. */
bool story_edge_has(const struct story *s, const char *receiver);

/* `instance="db1"` for each of them. */
const char *const *filters_of(struct labels l, struct arena *a);
/* ", 30s after it fired": b gets nothing when that is not known. */
void add_delay(struct buf *b, const struct firing *f, int64_t at_ms, const char *after);

/* ---- sentences, without a line's end ---- */

enum verdict { VERDICT_NONE, VERDICT_NO, VERDICT_YES }; /* nothing to say; nobody was told; … */

/* Who was notified by the site's own edges; explain_notified.c. hint: what would have to be
 * different, or nothing. */
enum verdict explain_notified(const struct story *s, const struct firing *f, struct buf *b,
                              struct buf *hint);
/* "silence 3e5d… of bob ("new disks") silences it, since 03:01", by a line that says `muted`. */
void explain_mute(const struct story *s, const struct firing *f, struct json_object *line,
                  struct buf *b, struct buf *hint);
/* Whom the global tier has paged; explain_paged.c. */
enum verdict explain_paged(const struct story *s, const struct firing *f, struct buf *b,
                           struct buf *hint);

/* ---- explain_global.c ---- */

/* Gets the path from the first global node that has it. *ret must be zeroed, and cleared later. */
bool story_ask_global(const struct story *s, const char *path, struct cli_answer *ret);
/* Names the global silences that suppress the incident, which may be NULL, and how to end them.
 * Returns false if there are none. */
bool explain_global_silences(struct json_object *incident, struct buf *b, struct buf *hint);
/* How to end a silence at an edge, which may be the copy of a global one. */
void explain_silence_end(const struct story *s, struct str id, struct buf *hint);
/* Prints the state of the global heartbeats that the query names. Returns false if it names none.
 */
bool explain_heartbeats(const struct story *s, const struct history_wanted *q);
