/* Converts the output of the global engine into lines of the node's history. The lines record
 * alerts as the edges report them, and the events of incidents. Only the node where an event
 * originates writes a line for it. docs/formats/history-events.md describes the fields. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/history/history.h"
#include "global/io/history_dedup.h"

void history_facts_record(struct history *h, struct history_repeats *repeats, const char *node,
                          const struct engine_output *o, struct now now);
