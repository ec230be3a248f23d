/* Derives an incident's summary from its replicated state, so that all nodes arrive at the same
 * summary. These functions only read the node, and are called between engine steps. */
#pragma once

#include "global/core/views/report/summary.h"

struct engine;
struct global;
struct incident;
struct row_op;

const struct global *global_of_engine(const struct engine *e);

/* Returns the ID of the incident whose summary may have changed with this row, or "". */
struct str incident_of_row(const struct global *g, const struct row_op *row);

/* Returns false if reports do not count the incident, because the other nodes may not know of it.
 * The summary borrows from the incident and the arena. */
bool incident_summarize(const struct global *g, const struct incident *i, struct arena *a,
                        struct incident_summary *ret);
