/* R13: decides which alerts of a cause and of its attached incidents belong to the outage. Either
 * kind of incident can also hold an alert that has been firing for days. */
#pragma once

#include "global/core/incidents/record/incident.h"

/* An alert or an answer is old if it precedes the outage by more than this. */
#define OUTAGE_OLD_MS MS_PER_H

/* Returns the cause of an attached incident, or NULL if this node does not know it. */
struct incident *attachment_cause(const struct global *g, const struct incident *i);

struct outage_start {
    int64_t wall_ms;
    bool only_old_alerts_fire; /* The cause is open, but its alerts of this outage have ended. */
};

/* Describes the outage to which incidents were attached at the given time. It starts when the cause
 * opens, or with the cause's newer alerts if the cause also had old ones. */
struct outage_start outage_start_of(const struct global *g, const struct incident *cause,
                                    int64_t attached_mono_ms);

/* Returns the start of the outage to which incidents were attached last, or 0 if there is none. */
int64_t outage_start_wall_ms(const struct global *g, const struct incident *cause);

struct site_names {
    struct str *v;
    size_t n, cap;
};

/* Sets of an incident's active answers (see ack_bit). */
struct attachment_answers {
    uint64_t snoozes, old;
};

/* Without a `cause`, no answer is old. */
struct attachment_answers attachment_answers_of(const struct global *g, const struct incident *i,
                                                const struct incident *cause);
/* A survivor is an attached firing that has not ended and that no old answer covers. Returns the
 * answers that cover the report if it is a survivor, and otherwise 0. */
uint64_t survivor_answers(const struct global *g, const struct report *report,
                          struct attachment_answers answers);
/* Adds the names of the sites at which survivors of an attached incident are firing. The list stays
 * sorted and has no duplicates. */
void survivors_add_sites(const struct global *g, const struct incident *i, struct site_names *sites,
                         struct arena *a);
