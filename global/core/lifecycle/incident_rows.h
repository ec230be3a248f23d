/* Stores incidents and restores them when the node starts. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct out;
struct row_op;

/* Its row, and its mirror for the other nodes, which leaves once that is stored. */
void incident_put(struct global *g, struct incident *i, struct out *out);
void incident_put_row(struct incident *i, struct out *out); /* the row alone */

/* ENGINE_RESTORE of kinds from GLOBAL_ROW_INCIDENT on. All streams, sites, members and mirrors are
 * there already. false: the row is damaged or unknown; it is counted and logged by the caller. */
bool incident_restore_row(struct global *g, const struct row_op *row, struct out *out);
