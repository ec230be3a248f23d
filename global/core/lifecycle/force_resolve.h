/* Resolves an incident by hand, even if its alerts are still firing. */
#pragma once

#include "common/base/str.h"

struct global;
struct incident;
struct known;
struct out;

void incident_force(struct global *g, struct incident *i, struct str user, struct str comment,
                    struct out *out);
/* What fires and was not known to the node that closed it goes over to the next generation; known
 * NULL: what began after since_wall_ms. */
void incident_leave_forced(struct global *g, struct incident *i, const struct known *known,
                           int64_t since_wall_ms, struct out *out);
/* Moves the alerts that i was resolved for out of an earlier generation that is still open. */
void incident_take_forced(struct global *g, struct incident *i, struct incident *earlier,
                          struct out *out);
/* The store did not take that: what fires is open again. */
void incident_unforce(struct global *g, struct incident *i, struct out *out);
