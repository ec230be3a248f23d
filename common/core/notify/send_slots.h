/* Limits the number of concurrent requests to receivers, and owns the per-integration state that
 * outlives a notification.
 *
 * Each integration has SLOTS_EACH slots, and there are SLOTS_ALL slots in total. If no slot is
 * free, a sender waits in the integration's FIFO queue, and the integrations are served
 * round-robin. As a result, a request with a slot is sent immediately and no try is wasted. The
 * message's content, and whether it is still needed, are decided only at that time. Retries and
 * repeats wait behind new messages, because otherwise a slow receiver could be kept busy with
 * repeats and never get the new ones.
 *
 * A request without a response after SLOTS_SLOW_MS stops counting against its integration's
 * limit, because only one of several servers behind a name may be hanging. Such slow requests may
 * use up to half of all slots. An integration that fails repeatedly is limited to one request per
 * second until it accepts one. */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/now.h"
#include "common/base/queue.h"
#include "common/core/integrations/integration.h"

/* These limits match the HTTP client's, so a request that has a slot here is not queued again
 * there. */
#define SLOTS_EACH 8
#define SLOTS_ALL 1024
#define SLOTS_SLOW_MS (10 * MS_PER_S)

#define SLOTS_FAILURES SLOTS_EACH /* consecutive failures after which an integration is down */
#define SLOTS_PROBE_MS MS_PER_S

struct entry;

enum slot_rank { SLOT_NEW, SLOT_RETRY, SLOT_REPEAT, SLOT_RANKS };

/* A sender's claim on a slot, owned by the sender. A zeroed struct neither holds a slot nor waits
 * for one. */
struct slot {
    struct entry *entry; /* NULL if the sender neither holds a slot nor waits for one */
    enum { SLOT_WAITING, SLOT_TAKEN, SLOT_SLOW } state;
    enum slot_rank rank;
    TAILQ_ENTRY(slot) link;      /* in entry.queues while waiting */
    struct heap_node slow_timer; /* in slots.slow_timer while the state is SLOT_TAKEN */
};

/* The state of one integration that outlives a single notification. It exists until slots_forget
 * finds it idle and not failing. */
struct entry {
    UT_hash_handle hh;
    struct integration_memory m;
    int64_t failing_since_mono_ms; /* TIME_NEVER if the last message was accepted */
    /* time of the last failure; only valid while the integration is failing */
    int64_t failed_mono_ms;
    int64_t accepted_mono_ms; /* when a message was last accepted; 0 if never */
    struct { /* Uses of the fallback receiver since this integration last accepted a message. */
        uint64_t n;
        int64_t since_mono_ms; /* time of the first use */
    } fallbacks;
    struct { /* Rate limit for log lines about this integration's failures. */
        int64_t since_mono_ms;
        unsigned n;
        uint64_t left_out;
    } log_limit;

    /* Private to send_slots.c. */
    TAILQ_HEAD(slot_queue, slot) queues[SLOT_RANKS];
    TAILQ_ENTRY(entry) link; /* in slots.ready */
    struct heap_node probe;  /* in slots.probes, keyed by when the integration may be tried again */
    bool ready;
    size_t taken, slow;
    unsigned failures; /* number of consecutive failures */
    int64_t tried_mono_ms;
    size_t name_n;
    char name[];
};

struct slots {
    struct entry *entries;
    TAILQ_HEAD(, entry) ready; /* integrations with a waiting sender and a free slot */
    struct heap slow_timer, probes;
    size_t taken, slow, awaited;
    int64_t now_mono_ms; /* time of the last slot_acquire or slots_next call */
};

void slots_init(struct slots *p);
void slots_clear(struct slots *p); /* Frees all state. No sender may hold or wait for a slot. */
/* Returns the state of the named integration, and creates it if necessary. */
struct entry *slots_entry(struct slots *p, struct str name);
/* Discards the state that integrations have cached from responses, because it may be invalid. Also
 * frees integrations that are idle and not failing. */
void slots_forget(struct slots *p);

/* Acquires a slot. Returns false if none is free, in which case `x` is queued until slots_next
 * returns it. */
bool slot_acquire(struct slots *p, struct slot *x, struct entry *e, enum slot_rank rank,
                  struct now now);
/* Gives a slot to the next waiting sender and returns that sender, or returns NULL if none can get
 * a slot. */
struct slot *slots_next(struct slots *p, struct now now);
/* Returns the next time at which a timer may make a slot available. */
int64_t slots_next_ms(const struct slots *p);
/* Releases the slot or leaves the queue. It is safe to call in any state. */
void slot_release(struct slots *p, struct slot *x);

void entry_accepted(struct slots *p, struct entry *e);
void entry_failed(struct slots *p, struct entry *e);
/* Returns true if at least one integration is down and no integration accepted its last message. */
bool slots_all_down(const struct slots *p);
