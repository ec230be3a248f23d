/* Writes the targets of escalation steps as JSON, with the people who would be paged now. */
#pragma once

#include "common/base/json/json.h"
#include "global/core/config/config.h"

struct global;
struct people_set;

/* The state of one response. Each schedule is evaluated once, and the total work is limited so that
 * the response does not delay pages. At the limit, the ends of shifts are left out. */
struct target_writer {
    const struct global *g;
    const struct global_config *config; /* The active configuration, or a copy with other edits. */
    struct json_writer *w;
    struct arena *arena;
    const struct shift **shifts; /* By schedule index. NULL until the schedule is evaluated. */
    size_t lookups_left;
};

struct target_writer target_writer_new(const struct global *g, struct json_writer *w,
                                       struct arena *a);
/* Writes an array with the targets that the step has when it runs for the team. */
void step_targets_put(struct target_writer *t, const char *key, const struct team *team,
                      const struct policy_step *step);
/* Writes the member "policy" with the targets of all steps. */
void team_policy_put(struct target_writer *targets, const struct team *t);
/* Writes an array with the team's own and inherited on-call roles. */
void team_roles_put(struct target_writer *t, const char *key, const struct team *team);
/* Writes the names of the people as an array. */
void people_put_names(struct json_writer *w, const char *key, const struct people_set *people);
