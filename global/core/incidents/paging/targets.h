/* Resolves steps and requests to their recipients, using the current configuration and on-call
 * schedules. A target is either a receiver name or USER/RECEIVER. */
#pragma once

#include "common/core/escalation/decide/input.h"

struct global;
struct global_config;
struct incident;
struct person;
struct policy;
struct receiver;
struct receiver_integration;
struct team;

/* Return the team or the policy of a phase. That is the owning team in phase 0 and the root team in
 * phase 1. */
const struct team *phase_team(const struct global *g, const struct incident *i, unsigned phase);
const struct policy *phase_policy(const struct global *g, const struct incident *i, unsigned phase);

void targets_add(const struct global *g, const struct incident *i, struct addressee who,
                 struct contacts *ret);
/* `target_kind` is "user", "schedule" or "team". */
bool targets_exist(const struct global_config *c, const char *target_kind, struct str name);
/* Returns whether the user belongs to the requested team or schedule. */
bool targets_group_has(const struct global_config *c, const struct incident_action *d,
                       struct str user);

/* Returns the receiver of a target, or NULL if it is not in the configuration. Unless `ret_person`
 * is NULL, it is set to the target's user or to NULL. */
const struct receiver *target_receiver(const struct global_config *c, struct str target,
                                       const struct person **ret_person);
/* Returns the integration with a name such as "webhook[0]", or NULL. */
const struct receiver_integration *target_integration(const struct global *g, const char *target,
                                                      const char *name);
bool target_has_trait(const struct global_config *c, struct str target, enum target_trait trait);
/* Returns whether pages to the target may have to wait for a digest. */
bool target_gets_digests(const struct global_config *c, struct str target);
bool target_is_called(const struct global_config *c, struct str target);
/* Returns false if the target is a contact method that its user reserves for high urgency. */
bool target_suits_low_urgency(const struct global_config *c, struct str target);
bool target_is_only_for_low_urgency(const struct global_config *c, struct str target);

struct planned_pages {
    struct planned_page {
        struct str user, receiver; /* `user` is "" for a shared receiver. */
    } * v;
    size_t n;
};
/* Converts the contacts, and clears them. */
struct planned_pages targets_plan(struct contacts targets, struct arena *a);
/* Returns the first pages that a high-urgency incident of the team would cause now. They come from
 * the first step that has someone to page. */
struct planned_pages targets_plan_first(const struct global *g, const struct team *team,
                                        struct arena *a);
