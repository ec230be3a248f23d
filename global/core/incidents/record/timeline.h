/* Records the timeline of an incident, which is the ordered list of its events.
 *
 * Each node stores the events that it causes or observes, and replicates them in its mirrors
 * (timeline_mirror.c). The API merges the entries of all nodes (views/incidents/timeline_merge.c),
 * so every node shows the same timeline. */
#pragma once

#include "common/base/arena.h"
#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"

/* Maximum number of entries that each node keeps, and that are shown. Old entries are evicted
 * first. */
#define TIMELINE_MAX 400
#define TIMELINE_TEXT_MAX 1024
/* A long timeline is published in full after this many entries. The incident's mirror has twice as
 * many of the newest entries. */
#define TIMELINE_PUBLISH_EVERY 16

/* The kinds of entries from which answers are matched with messages. They are replicated codes, and
 * must not change. The words that people read are in views/incidents/event_text.c. */
#define ENTRY_PAGED "paged"
#define ENTRY_PAGE_UNCONFIRMED "page unconfirmed"
#define ENTRY_FOLLOWUP_SENT "told"
#define ENTRY_ANSWER_ENDED "unacknowledged"

struct global;
struct incident;
struct out;
struct row_op;

struct timeline_entry {
    uint64_t n; /* Sequence number, which is part of the row's key. */
    /* Sort key, based on the time of the event. An event that is recorded as it happens sorts after
     * all entries that its node knew then, even if the clocks disagree. */
    int64_t order_ms;
    int64_t at_wall_ms; /* Time of the event, by the clock of the node that observed it. */
    char *texts; /* The strings of `struct timeline_event`, concatenated and each terminated by NUL.
                  */
};

struct timeline {
    struct timeline_entry *v; /* This node's entries, sorted by order_ms. */
    size_t n, cap;
    uint64_t next;    /* Sequence number for the next entry. */
    int64_t order_ms; /* Highest order_ms known from any node. */
    /* Value of `next` when the full timeline was last published, or 0 if this process has yet to
     * publish it. */
    uint64_t published;
    bool published_resolved;
    bool omitted_from_mirror; /* The incident's mirror had no room for the newest entries. */
};

/* The contents of a timeline entry. Unused strings are empty. */
struct timeline_event {
    int64_t at_wall_ms; /* Time of the event, or 0 for the current time. */
    struct str what, who, text;
    struct str id;       /* ID by which API clients know the event, for example the ID of a note. */
    struct str shown_id; /* The incident ID that a page showed, if it differs from the real ID. */
    /* Deduplication key. Entries that several nodes record with the same key are shown as one
     * event. */
    struct str key;
    /* Set if this node keeps the entry on behalf of the named node, which has lost it. */
    struct str node;
};

void incident_add_entry(struct global *g, struct incident *i, struct out *out, const char *what,
                        struct str who, struct str text);
/* Adds an entry for an event that other nodes record too. Entries with the same `key` are shown
 * once. */
void incident_add_entry_once(struct global *g, struct incident *i, struct out *out,
                             const char *what, struct str who, struct str text, struct str key);
void incident_add_event(struct global *g, struct incident *i, struct out *out,
                        const struct timeline_event *entry);

/* The place of a message in the timeline. A message's entry needs the provider's response, but
 * belongs before any event that follows the sending, such as the recipient's answer (R12). */
struct timeline_place {
    int64_t at_wall_ms, order_ms;
};

struct timeline_place timeline_reserve(const struct global *g, struct incident *i);
void incident_add_entry_at(struct global *g, struct incident *i, struct out *out, const char *what,
                           struct str who, struct str text, struct timeline_place place);

/* Unpacks an entry. The strings in the result are borrowed from `e`. */
struct timeline_event timeline_read_entry(const struct timeline_entry *e);
/* Returns whether this node has an entry whose ID or key equals `id`. */
bool timeline_has(const struct incident *i, struct str id);
/* Returns whether entries of this type are important enough to be evicted last. These are state
 * changes, acks and notes. */
bool timeline_is_milestone(struct str what);

/* Evicts a batch of old entries to make room for new ones. */
void timeline_make_room(struct incident *i, struct out *out);
/* Inserts an entry at the position given by `order_ms`, stores it and marks the incident as
 * changed. */
void timeline_add(struct global *g, struct incident *i, const struct timeline_event *entry,
                  int64_t order_ms, struct out *out);
bool timeline_restore_row(const struct global *g, struct incident *i, const struct row_op *row,
                          struct arena *a);
/* Deletes the timeline's rows and mirrors. */
void timeline_forget(struct global *g, struct incident *i, struct out *out);
void timeline_clear(struct timeline *t);
