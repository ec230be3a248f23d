/* Who may send now. An entry of a receiver has SLOTS_EACH slots, all entries together have
 * SLOTS_ALL. Who finds none waits for one, first come first served, and entries take turns: so a
 * request that leaves is on the wire at once, nothing is tried in vain, and what is said, and
 * whether it still is to be said, is decided when it leaves. What only repeats something waits
 * behind what is new: else a receiver that takes less than is repeated would never hear of the
 * rest.
 *
 * A request that has no answer for SLOTS_PATIENCE_MS makes room for the next one, until such are
 * half of all: of several servers behind a name one may hang. An entry that fails again and again
 * gets one request a second until it accepts one. */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/now.h"
#include "common/base/queue.h"
#include "common/core/integrations/integration.h"

/* The same as the HTTP client's, so that what has a slot here finds one there. */
#define SLOTS_EACH 8
#define SLOTS_ALL 1024
#define SLOTS_PATIENCE_MS (10 * MS_PER_S)

#define SLOTS_FAILURES SLOTS_EACH /* in a row, from which an entry counts as down */
#define SLOTS_PROBE_MS MS_PER_S

struct entry;

enum slot_rank { SLOT_NEW, SLOT_REPEAT, SLOT_RANKS };

/* Belongs to whoever sends. Zeroed: neither waits nor has one. */
struct slot {
    struct entry *entry; /* NULL: as zeroed */
    enum { SLOT_AWAITED, SLOT_TAKEN, SLOT_SLOW } state;
    enum slot_rank rank;
    TAILQ_ENTRY(slot) link;    /* in entry.queues, while awaited */
    struct heap_node patience; /* in slots.patience, while taken */
};

/* An entry of a receiver and what is known of it beyond one notification. Lives on while somebody
 * has a slot or waits for one; else until slots_forget. */
struct entry {
    UT_hash_handle hh;
    struct integration_memory m;
    int64_t failing_since_mono_ms; /* TIME_NEVER: it accepted what it was sent last */
    int64_t failed_mono_ms;        /* last; with the former */
    int64_t accepted_mono_ms;      /* anything; 0: never */
    struct {                       /* notified in its stead since it accepted something */
        uint64_t n;
        int64_t since_mono_ms; /* with the first */
    } fallbacks;
    struct { /* lines in the log about its failures */
        int64_t since_mono_ms;
        unsigned n;
        uint64_t left_out;
    } said;

    /* slots.c's own: */
    TAILQ_HEAD(slot_queue, slot) queues[SLOT_RANKS];
    TAILQ_ENTRY(entry) link; /* in slots.ready */
    struct heap_node probe;  /* in slots.probes: when it may be tried again */
    bool ready;
    size_t taken, slow;
    unsigned failures; /* in a row */
    int64_t tried_mono_ms;
    size_t name_n;
    char name[];
};

struct slots {
    struct entry *entries;
    TAILQ_HEAD(, entry) ready; /* somebody waits, and a slot is free */
    struct heap patience, probes;
    size_t taken, slow, awaited;
    int64_t now_mono_ms; /* when somebody asked last */
};

void slots_init(struct slots *p);
void slots_clear(struct slots *p);                           /* nobody may have or await a slot */
struct entry *slots_entry(struct slots *p, struct str name); /* made when unknown */
/* What receivers remember of answers may be wrong: of all that nobody needs, nothing is kept. */
void slots_forget(struct slots *p);

/* Takes a slot. False: there is none, and x waits until slots_next brings it. */
bool slot_take(struct slots *p, struct slot *x, struct entry *e, enum slot_rank rank,
               struct now now);
/* Whoever comes first and has a slot by now; NULL: nobody. */
struct slot *slots_next(struct slots *p, struct now now);
int64_t slots_next_ms(const struct slots *p);     /* when that may change by time alone */
void slot_leave(struct slots *p, struct slot *x); /* whatever its state */

void entry_accepted(struct slots *p, struct entry *e);
void entry_failed(struct slots *p, struct entry *e);
/* Some entry counts as down, and none has accepted what it was sent last. */
bool slots_reach_nobody(const struct slots *p);
