/* Removes duplicate alert reports from the history. Every edge of a site reports the same alerts,
 * so this table remembers the last history line of each alert, and the same report from another
 * edge is not written again. */
#pragma once

#include "common/core/engine/engine.h"

struct history_repeats;

enum history_change { HISTORY_STATE, HISTORY_MUTE };

struct history_repeats *history_repeats_new(void);
void history_repeats_free(struct history_repeats *t);

/* Returns whether the alert's last line of this kind had the same text and incident, and came from
 * another edge. Otherwise this report becomes the last line. The table is bounded in size and age,
 * and an alert that is not in it is never a repeat. */
bool history_is_repeat(struct history_repeats *t, const struct ledger_row *report,
                       enum history_change kind, struct str text, struct now now);
