/* An incident of many sites changes with each alert of each of them, and looking at it or telling
 * it goes through all sites again: unpaced, a storm would cost the square of the sites, and the
 * cube in bytes. So what its alerts alone have changed is gathered. After a calm nothing waits, nor
 * ever does a step, an ack or the incident's end (incident_changed). */
#pragma once

#include "common/base/heap.h"

#define PACE_SITES_MIN 16
#define PACE_REVIEW_MAX_MS MS_PER_S
#define PACE_TELL_MAX_MS (10 * MS_PER_S)

struct global;
struct incident;
struct throttle;

struct pace {
    bool urgent;                          /* more than its alerts has changed in this step */
    int64_t review_mono_ms, tell_mono_ms; /* not before */
    struct heap_node due;                 /* in throttle.paced, while something waits */
};

struct pace_turn {
    bool review; /* pages and the next step are worked out anew */
    bool tell;   /* its mirror goes to edges and nodes */
};

struct throttle *throttle_new(void);
void throttle_free(struct global *g);

bool pace_applies(const struct incident *i);
/* What is to be done about a dirty incident now. For the rest it becomes dirty again. */
struct pace_turn pace_take_turn(struct global *g, struct incident *i);
void pace_tick(struct global *g); /* makes those dirty that have waited; at a stop all of them */

/* Returns when the next waiting change is due (mono), or TIME_NEVER if there is none. */
int64_t pace_next_ms(const struct global *g);
/* Call it before an incident is freed. */
void pace_forget(struct global *g, struct incident *i);
