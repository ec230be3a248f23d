/* The identity of a firing, and the set of firings that a message named or an answer covers.
 *
 * An episode is an alert's time without a gap, as one edge reports it. A firing consists of
 * consecutive episodes (rule M1). A set refers to episodes, and has a firing if it has any of the
 * firing's episodes. Sets only grow, and merging is their union. */
#pragma once

#include "common/core/escalation/stream_cursor_snapshot.h"

/* A set lists up to this many episodes. Stream cursors stand for a larger set. */
#define LISTED_EPISODES_MAX 64

/* Identifies an episode within its stream. */
struct episode_id {
    uint64_t epoch, episode;
};

struct listed_episode {
    char stream[STREAM_UUID_MAX + 1];
    struct episode_id id;
    uint64_t alert;         /* See firing_alert_id. */
    int64_t starts_wall_ms; /* The sender's startsAt, which is the same at the other edges. */
};

/* A firing as one edge reports it. */
struct firing {
    const char *stream;
    uint64_t alert;
    struct episode_id first, last;
    /* The startsAt of these two episodes, or 0 if an earlier firing had the same startsAt. */
    int64_t first_starts_wall_ms, last_starts_wall_ms;
    /* When its last suppression ended. It is 0 if there was none, and INT64_MAX during one. */
    int64_t suppressed_until_wall_ms;
};

struct firing_set {
    struct {
        struct listed_episode *v; /* Sorted by stream and episode. */
        size_t n, cap;
    } listed;
    struct stream_cursors rows; /* The set also has every episode that began in these rows. */
    /* M9: when the set was recorded, if it left out a suppressed firing, and otherwise 0. */
    int64_t omits_wall_ms;
};

int episode_id_cmp(struct episode_id a, struct episode_id b);
/* Identifies an alert by its site and labels. */
uint64_t firing_alert_id(struct str site, uint64_t fp);

/* Lists the last episode of `f`. A full list keeps its first episodes in sort order, so the caller
 * must use `rows` for a large set. Returns whether the set changed. */
bool firing_set_add(struct firing_set *s, const struct firing *f);
bool firing_set_merge(struct firing_set *s, const struct firing_set *other);
/* Removes the listed episodes of the alert from a set that is not recorded yet. */
void firing_set_unlist(struct firing_set *s, uint64_t alert);
void firing_set_clear(struct firing_set *s);

bool firing_set_has(const struct firing_set *s, const struct firing *f);
/* Returns whether the set's cursors can stand for the firing. Cursors cannot leave out a row, so
 * they prove nothing about a firing that may have been suppressed when they were recorded (M9). */
bool firing_set_rows_apply(const struct firing_set *s, const struct firing *f);
/* Returns whether the set lists any firing of the alert. */
bool firing_set_lists_alert(const struct firing_set *s, uint64_t alert);
bool firing_set_eq(const struct firing_set *a, const struct firing_set *b);

/* Writes and reads the listed episodes as {"<stream>":["<alert>",epoch,episode,startsAt,…]}.
 * An index in place of the alert refers to an earlier episode, from whose startsAt the time then
 * counts. Without a key, the object is an element of an array. Reading skips malformed entries. */
void firing_set_write_listed(struct json_writer *w, const char *key, const struct firing_set *s);
void firing_set_read_listed(const struct json_view *o, struct firing_set *s);
