/* Stores incidents and restores them when the node starts. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct out;
struct row_op;

/* Writes the incident's row and updates its mirrors. The mirrors are sent once the transaction is
 * committed. */
void incident_put(struct global *g, struct incident *i, struct out *out);
/* Writes only the incident's row, and only if it has changed. */
void incident_put_row(struct incident *i, struct out *out);

/* Restores a row of kind GLOBAL_ROW_INCIDENT or higher. All streams, sites, reports and mirrors
 * must have been restored already. Returns false if the row is damaged or of an unknown kind, and
 * the caller then counts and logs it. */
bool incident_restore_row(struct global *g, const struct row_op *row, struct out *out);
