/* Records the alerts that were firing when a user resolved an incident by force. The incident stays
 * resolved for these alerts, even if a node that was restored from a backup reports them as new.
 *
 * Positions in the edges' streams (escalation/stream_cursor_snapshot.h) do not survive a restore,
 * so these alerts are also identified by their site, labels and startsAt. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"
#include "common/core/escalation/spared_alerts.h"

/* Limit per incident. Alerts beyond it page again after a restore. */
#define FORCED_ALERTS_MAX 500

struct global;
struct incident;
struct report;

struct forced_alerts {
    uint64_t *v;
    size_t n, cap;
    struct spared_alerts spared;
};

void forced_alerts_clear(struct forced_alerts *t);
/* Returns whether the forced resolve leaves the alert out, because it was always suppressed (M9).
 */
bool forced_alerts_spare(const struct incident *i, const struct report *report);
/* Records the alerts that currently hold the incident open, and the spared ones. */
void forced_alerts_record(const struct global *g, struct incident *i);
/* Records a further episode of a firing that was resolved by force. */
void forced_alerts_add(struct incident *i, const struct report *report);
void forced_alerts_merge(struct forced_alerts *t, const struct forced_alerts *other);
/* Removes the report's alert from the list if it has really resolved, so that it pages when it
 * fires again. */
void forced_alerts_remove_resolved(struct incident *i, const struct report *report);
/* Returns whether the report's current firing is one for which the incident was resolved by
 * force. */
bool forced_alerts_contain(const struct incident *i, const struct report *report);
/* Returns whether both its start time and its episode show that. `i` may be NULL. */
bool forced_alerts_match_exactly(const struct incident *i, const struct report *report);

void forced_alerts_write(struct json_writer *w, const struct forced_alerts *t);
void forced_alerts_read(const struct json_view *o, struct forced_alerts *t);
