/* Throttles the work for incidents that span many sites.
 *
 * Such an incident changes with every alert from every site, and each review or mirror update
 * processes all of its sites again. Without throttling, an alert storm would cost CPU time
 * quadratic in the number of sites, and network traffic cubic in it. Changes that affect only the
 * alerts are therefore batched. The first change after a quiet period is never delayed, and neither
 * is an escalation step, an ack or a resolution (see incident_changed). */
#pragma once

#include "common/base/heap.h"
#include "common/base/str.h"

#define THROTTLE_SITES_MIN 16
#define THROTTLE_REVIEW_MAX_MS MS_PER_S
#define THROTTLE_PUBLISH_MAX_MS (10 * MS_PER_S)

struct global;
struct incident;
struct throttle;

struct incident_throttle {
    /* Something other than the alerts has changed in this engine step, so the update must not be
     * delayed. */
    bool urgent;
    /* Earliest times for the next review and the next mirror update. */
    int64_t review_mono_ms, publish_mono_ms;
    struct heap_node due; /* Entry in the throttle's heap while an update is delayed. */
};

struct throttle_decision {
    bool review;  /* Recompute the incident's pages and its next escalation step. */
    bool publish; /* Publish the incident's mirror to the edges and the other nodes. */
};

struct throttle *throttle_new(void);
void throttle_free(struct global *g);

bool throttle_applies(const struct incident *i);
bool incident_has_many_sites(const struct global *g, struct str id);
/* Returns which work to do now for a changed incident. If any work is delayed, throttle_tick marks
 * the incident as changed again when that work is due. */
struct throttle_decision throttle_decide(struct global *g, struct incident *i);
/* Postpones an update that throttle_decide has just allowed. Returns false if the update must be
 * published now, because `until_mono_ms` has passed or the node is shutting down. */
bool throttle_postpone(struct global *g, struct incident *i, int64_t until_mono_ms);
/* Marks incidents as changed when their delay has passed. During shutdown, it marks all delayed
 * incidents. */
void throttle_tick(struct global *g);

/* Returns when the next delayed update is due on the monotonic clock, or TIME_NEVER if there is
 * none. */
int64_t throttle_next_ms(const struct global *g);
/* Cancels the incident's delayed update. Call it before the incident is freed. */
void throttle_forget(struct global *g, struct incident *i);
