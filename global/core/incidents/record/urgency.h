/* Determines an incident's urgency from its rule, its team's support hours and the current time.
 *
 * Urgency is neither stored nor replicated. Every node computes it when it is needed, so it follows
 * a reload, a reassignment and the clock without any event. Only a user's request to raise the
 * urgency is recorded, as an action. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct report;
struct rule;
struct team;

/* These functions maintain `urgency_rule`, after a reload and when an alert begins to fire. */
void urgency_bind(const struct global *g, struct incident *i);
void urgency_add_alert(const struct global *g, struct incident *i, const struct report *report);

/* An incident that waits for support hours has low urgency, which applies to added responders. */
bool incident_is_low_urgency(const struct global *g, const struct incident *i);
/* Returns whether the incident's policy pages no one now, because it waits for support hours. */
bool incident_is_deferred(const struct global *g, const struct incident *i);
/* Returns whether the incident has been deferred for so long that no page from within support hours
 * can still be waiting for a digest. */
bool incident_pages_are_deferred(const struct global *g, const struct incident *i);
/* Returns whether an alert of this team and rule waits for support hours during the whole span. */
bool urgency_defers_span(const struct global *g, const struct team *team, const struct rule *rule,
                         int64_t from_wall_ms, int64_t to_wall_ms);
/* Returns when a step that is due at `mono_ms` may be taken. That is `mono_ms` itself, unless the
 * step has to wait for support hours. */
int64_t urgency_defer_mono(const struct global *g, const struct incident *i, int64_t mono_ms);
/* Returns when the policy must start again because support hours begin, or TIME_NEVER. The steps
 * before that time were sent with low urgency or were held back, so they may have reached no one.
 * `has_ended` is true if the policy has no next step. The result may be in the past. */
int64_t urgency_restart_mono(const struct global *g, const struct incident *i, bool has_ended);

bool incident_is_low_urgency_at(const struct global *g, const struct incident *i, int64_t wall_ms);

struct hours_change {
    int64_t wall_ms; /* TIME_NEVER if support hours do not affect the incident. */
    bool begins;
};
/* Returns when the incident's support hours next begin or end after `wall_ms`. */
struct hours_change urgency_next_change(const struct global *g, const struct incident *i,
                                        int64_t wall_ms);
/* Returns false if the team is NULL or has no support hours. */
bool team_is_outside_hours(const struct global *g, const struct team *team);
