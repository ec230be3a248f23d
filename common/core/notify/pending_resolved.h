/* Persists resolved notifications that are still needed after a restart although the notification
 * log's rows do not show it. This happens if an alert resolves while its firing notification is in
 * flight, or before that notification's log entry is on disk.
 *
 * Each such alert gets a separate row, in the same transaction as its resolution. The row is
 * deleted the next time the log entry is written, because the entry then carries the same
 * information. */
#pragma once

#include "common/core/engine/engine.h"

struct pending_resolved;

/* Creates the set. row_kind is the notification log's row kind. Each row key starts with the row
 * key of its log entry. */
struct pending_resolved *pending_resolved_new(uint32_t row_kind);
void pending_resolved_free(struct pending_resolved *o);

void pending_resolved_add(struct pending_resolved *o, struct str key, uint64_t alert_hash,
                          struct out *out);
/* Deletes all pending-resolved rows of a log entry, once they add nothing to the entry's own
 * row. */
void pending_resolved_delete(struct pending_resolved *o, struct str key, struct out *out);

/* Adds an alert whose row already exists in the database. */
void pending_resolved_restore(struct pending_resolved *o, struct str key, uint64_t alert_hash);
/* Writes all rows again. Call it after the database has lost rows. */
void pending_resolved_rewrite(struct pending_resolved *o, struct out *out);
