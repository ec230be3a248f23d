/* Revokes acknowledgements, so that paging resumes. A revoked acknowledgement stays in the
 * incident's list, and the revocation is recorded in the timeline. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;

/* Revokes the acknowledgements whose ID starts with `prefix` and that were given before
 * `before_wall_ms`. Returns false if no active acknowledgement matches. */
bool incident_revoke_foreign_acks(struct global *g, struct incident *i, struct str prefix,
                                  int64_t before_wall_ms, struct str who, const char *why,
                                  struct out *out);
/* Revokes an acknowledgement that could not be written to the database. The incident continues as
 * if the acknowledgement had never been given. */
void incident_drop_ack(struct global *g, struct incident *i, struct str id, struct out *out);
void incident_revoke_acks(struct global *g, struct incident *i, struct str who, const char *why,
                          struct out *out);

/* Revokes the acknowledgements of users who have been removed from the configuration. */
void incident_revoke_removed_users(struct global *g, struct incident *i, struct out *out);
/* Revokes the acknowledgements that a reassignment or escalation has missed because of a network
 * partition. */
void incident_revoke_outdated_acks(struct global *g, struct incident *i, struct out *out);
