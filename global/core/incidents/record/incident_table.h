/* Owns the table of the node's incidents, which is indexed by ID and by dedup key, and the queues
 * of incidents that need work. */
#pragma once

#include "global/core/incidents/record/incident.h"

#define EVICTED_ROW_PREFIX "evicted/"

struct global;
struct incidents;

/* The state of one dedup key across its generations. It outlives the incidents themselves. */
struct dedup {
    char key[DEDUP_KEY_N + 1];
    size_t incidents_n; /* Number of incidents with this key on this node. */
    /* When the entry was created or an incident with this key was last deleted. */
    int64_t idle_mono_ms;
    /* When the newest incident that is deleted or past its retention resolved, or 0. */
    int64_t deleted_resolved_wall_ms;
    int64_t kept_until_wall_ms; /* The end of the key's last tombstone, or 0. */
    struct incident *last;      /* The newest generation on this node, or NULL if there is none. */
    /* Generation number of `last`. It is kept after that incident is deleted. */
    uint64_t generation;
    /* The newest generation that a mirror has reported. The other mirror_* fields describe that
     * generation. */
    uint64_t mirror_generation;
    bool mirror_open, mirror_forced;
    bool mirror_left_suppressed; /* It has resolved while suppressed alerts were firing (M9). */
    bool has_evicted_row;
    /* Another key whose open incident receives the alerts of this key, or "". */
    char linked_key[DEDUP_KEY_N + 1];
    bool mirror_own; /* The only report is this node's own mirror from before a database loss. */
    /* When the reported generation resolved, by the reporting node's clock. */
    int64_t mirror_resolved_wall_ms;
    /* When its last alert resolved, by the sender's clock, or 0 if that is unknown. */
    int64_t mirror_ended_wall_ms;
    /* The time of that generation's latest step, and when this node first heard of the step. */
    int64_t mirror_step_wall_ms, mirror_step_mono_ms;
    /* The fingerprint of the last alert that had already resolved when this node received it. */
    uint64_t missed_fp;
    UT_hash_handle hh;
};

TAILQ_HEAD(incident_list, incident);

struct incidents *incidents_new(void);
/* Frees the table, which must be empty (see incident_free_all). */
void incidents_free(struct global *g);

/* Finds an incident by its ID or by an unambiguous prefix of at least 6 characters. Falls back to
 * the newest incident with a matching ID in `known_as`. Returns NULL if there is no match. */
struct incident *incident_find(const struct global *g, struct str id);
/* Returns the incident with exactly this ID, or NULL. */
struct incident *incident_get(const struct global *g, struct str id);
bool incident_exists(const struct global *g, struct str id);
/* Returns the key's incident that directly precedes `generation`, or NULL. */
struct incident *incident_before(const struct global *g, const char *key, uint64_t generation);

struct incident *incident_new(struct global *g, struct dedup *d, uint64_t generation);
/* Removes the incident from the indexes and the queues. The caller frees it. */
void incident_unlink(struct global *g, struct incident *i);
/* Sorts the incidents by age. This is needed at startup, because their rows are not restored in
 * that order. */
void incidents_sort(struct global *g);
/* Moves the incident to the end of the list, as the newest one. */
void incident_move_last(struct global *g, struct incident *i);
size_t incident_count(const struct global *g);
/* Iterates over all incidents by age, starting with the oldest or the newest. Code that runs for
 * each message must use archive.h instead. */
struct incident *incident_first(const struct global *g);
struct incident *incident_last(const struct global *g);

static inline struct incident *incident_next(const struct incident *i)
{
    return TAILQ_NEXT(i, list_link);
}

static inline struct incident *incident_prev(const struct incident *i)
{
    return TAILQ_PREV(i, incident_list, list_link);
}

/* Marks the incident as changed. Its row, its mirror and its next due time are updated at the end
 * of the engine step. */
void incident_changed(struct global *g, struct incident *i);
/* Marks the incident as changed when only its alerts or their sites have changed. Unlike with
 * incident_changed, the update may be delayed (multisite_throttle.h). */
void incident_alerts_changed(struct global *g, struct incident *i);

/* Schedules the incident's next wake-up. TIME_NEVER cancels it. */
void incident_due(struct global *g, struct incident *i, int64_t at_mono_ms);
/* Removes and returns an incident whose wake-up (see incident_due) is due, or returns NULL. */
struct incident *incident_pop_due(struct global *g);
int64_t incidents_next_due_ms(const struct global *g);
/* Removes and returns the first incident in the queue of changed incidents, or returns NULL. */
struct incident *incident_pop_dirty(struct global *g);
bool incidents_have_dirty(const struct global *g);
/* Queues an incident that has `as_restored` set, so that it is written later. Any change to the
 * incident removes it from this queue. */
void incident_queue_restored(struct global *g, struct incident *i);
struct incident *incident_first_restored(const struct global *g);

/* Returns the entry for the key, or NULL if the key is unknown. */
struct dedup *dedup_find(const struct global *g, struct str key);
/* Returns the entry for the key, and creates it if necessary. */
struct dedup *dedup_get(struct global *g, struct str key);
/* Sends alerts with dedup key `key` to the incident of key `to`, for as long as that incident is
 * open or can reopen. Returns false if both keys are the same. */
bool dedup_link(struct global *g, struct str key, struct str to);
/* Returns the entry that `d` is linked to, or NULL. */
struct dedup *dedup_linked(const struct global *g, const struct dedup *d);

static inline void dedup_note_deleted(struct dedup *d, int64_t resolved_wall_ms)
{
    d->deleted_resolved_wall_ms = max_i64(d->deleted_resolved_wall_ms, resolved_wall_ms);
}

/* Stores the generation number of an incident that is deleted early. If a restart let this node
 * reuse the ID, the acknowledgements at other nodes would apply to the next incident. */
void dedup_put_evicted(struct global *g, const struct incident *i, struct out *out);
bool dedup_restore_evicted(struct global *g, struct str row_key, const struct json_view *row);
/* Deletes the entries that have no incident and whose generation number is not needed anymore. */
void dedups_purge(struct global *g, struct out *out);
size_t dedup_count(const struct global *g);
