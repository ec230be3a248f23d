/* Remembers that a federated edge has never received an alert, for the status check. A new database
 * gets a row that the first alert clears, so a database without that row counts as having received
 * one. */
#pragma once

#include "common/core/engine/engine.h"

struct edge;

struct first_alert {
    bool is_awaited;
};

/* Returns false if the row belongs to another module. */
bool first_alert_restore(struct edge *e, const struct row_op *row);
void first_alert_start(struct edge *e, struct out *out);
/* Call it in every step, before resolved alerts are swept. */
void first_alert_run(struct edge *e, struct out *out);
