/* Revokes acknowledgements, so that paging resumes. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct out;

/* Those whose id begins so, given before that time. False: there is none that holds. */
bool incident_revoke_foreign_acks(struct global *g, struct incident *i, struct str prefix,
                                  int64_t before_wall_ms, struct str who, const char *why,
                                  struct out *out);
/* The store did not take it: it has never held. */
void incident_drop_ack(struct global *g, struct incident *i, struct str id, struct out *out);
void incident_revoke_acks(struct global *g, struct incident *i, struct str who, const char *why,
                          struct out *out);
