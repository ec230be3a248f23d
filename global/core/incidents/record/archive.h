/* Keeps the cost of a message independent of the number of resolved incidents.
 *
 * An incident is active while it is open, can reopen, or has pages or updates to send. After that
 * it is archived: it leaves the list of active incidents, and is indexed by everything that a late
 * message can quote (archive_keys.h). Any change makes it active again, so the keys of an archived
 * incident are never stale. A search checks the active incidents and the matches for its keys. */
#pragma once

#include "common/base/heap.h"
#include "common/base/skip_list.h"

struct archive_entry;
struct global;
struct incident;

struct archive {
    struct skip active;  /* Oldest first. */
    struct skip entries; /* By key, and then the most recently resolved first. */
    struct heap reviews; /* When each active incident can be archived at the earliest. */
    uint64_t last_position;
};

struct archive_links {
    uint64_t position; /* Follows the order of the list of all incidents. */
    struct skip_node active;
    struct heap_node review;
    struct archive_entry *entries;
    size_t entries_n;
};

/* The incidents that a search must check. */
struct incident_set {
    struct incident **v;
    size_t n, cap;
};

struct archive *archive_new(void);
void archive_free(struct archive *t);

/* Makes the incident the newest active one. */
void archive_append(struct global *g, struct incident *i);
/* Makes the incident active, at least until the engine step ends. incident_changed does this. */
void archive_activate(struct global *g, struct incident *i);
void archive_remove(struct global *g, struct incident *i);
/* Archives a batch of incidents, and returns the next wake-up time. */
int64_t archive_run(struct global *g);

bool incident_is_active(const struct incident *i);
/* Iterates over the active incidents, oldest first. The loop may change and add incidents. */
struct incident *active_first(const struct global *g);
struct incident *active_next(const struct incident *i);

struct incident_set incident_set_of_active(const struct global *g);
/* Adds the archived incidents that have the key and resolved at or after `since_wall_ms`. Of more
 * than `max`, it adds the most recently resolved. */
void incident_set_add_recent(const struct global *g, struct incident_set *s, uint64_t key,
                             int64_t since_wall_ms, size_t max);
/* Sorts the set, oldest first, and removes duplicates. */
void incident_set_sort(struct incident_set *s);
/* Returns the active incidents and the archived ones that have the key, oldest first. */
struct incident_set incident_set_for_key(const struct global *g, uint64_t key);
void incident_set_clear(struct incident_set *s);

#define CLEARED_SET __attribute__((cleanup(incident_set_clear)))
