/* The node's incidents, indexed by ID and by dedup key, and the queues of incidents that need
 * work. */
#pragma once

#include "global/core/incident/incident.h"

struct global;
struct incidents;

/* What is known of a dedup key beyond its present incident. */
struct dedup {
    char key[DEDUP_KEY_N + 1];
    size_t incidents_n;         /* that are kept here */
    int64_t idle_mono_ms;       /* since when it is none */
    struct incident *last;      /* the newest generation here; NULL: none yet */
    uint64_t generation;        /* of that */
    uint64_t mirror_generation; /* the newest that another node reported */
    bool mirror_open, mirror_forced;
    char leads_to[DEDUP_KEY_N + 1];  /* the key under which its alerts have an incident open; "" */
    bool mirror_own;                 /* only this node reported it, before it lost its store */
    int64_t mirror_resolved_wall_ms; /* by its node's clock */
    UT_hash_handle hh;
};

TAILQ_HEAD(incident_list, incident);

struct incidents *incidents_new(void);
void incidents_free(struct global *g); /* The table must be empty (incident_free_all). */

struct incident *incident_find(const struct global *g,
                               struct str id); /* or an unambiguous prefix of ≥ 6, or the newest of
                                                  another name; NULL */
struct incident *incident_get(const struct global *g, struct str id); /* exact; NULL */
bool incident_exists(const struct global *g, struct str id);

struct incident *incident_new(struct global *g, struct dedup *d, uint64_t generation);
/* Removes the incident from the indexes and the queues. The caller frees it. */
void incident_unlink(struct global *g, struct incident *i);
/* Sorts the incidents by age, because their rows are restored in order of ID. */
void incidents_sort(struct global *g);
/* Makes the incident the newest one. */
void incident_move_last(struct global *g, struct incident *i);
size_t incident_count(const struct global *g);
/* Iterates over the incidents by age, starting with the oldest or the newest. */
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

void incident_changed(
    struct global *g,
    struct incident *i); /* row, mirror and due are brought up to date at the step's end */
/* The same, when no more than its alerts and their sites are otherwise: it may wait (pace.h). */
void incident_alerts_changed(struct global *g, struct incident *i);

void incident_due(struct global *g, struct incident *i,
                  int64_t at_mono_ms); /* TIME_NEVER: not at all */
/* Removes and returns an incident whose time (incident_due) has come, or returns NULL. */
struct incident *incident_pop_due(struct global *g);
int64_t incidents_next_due_ms(const struct global *g);
/* Removes and returns the first incident in the queue of changed incidents, or returns NULL. */
struct incident *incident_pop_dirty(struct global *g);
bool incidents_have_dirty(const struct global *g);
/* Queues an incident with `as_restored` set, to be written later. Any change removes it again. */
void incident_queue_restored(struct global *g, struct incident *i);
struct incident *incident_first_restored(const struct global *g);

struct dedup *dedup_find(const struct global *g, struct str key); /* NULL when unknown */
struct dedup *dedup_get(struct global *g, struct str key);        /* made when unknown */
/* Alerts of `key` belong to the incident of `to` while that is open, or may reopen. False: it is
 * the same key. */
bool dedup_link(struct global *g, struct str key, struct str to);
struct dedup *dedup_lead(struct global *g, struct str key); /* there, else the key's own */
void dedups_purge(struct global *g); /* those of which nothing is left to be known */
size_t dedup_count(const struct global *g);
