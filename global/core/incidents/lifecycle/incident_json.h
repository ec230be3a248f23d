/* Converts an incident to and from JSON, both for its database row (docs/formats/global-store.md)
 * and for its mirror (docs/formats/federation.md). */
#pragma once

#include "common/base/json/json.h"
#include "common/base/json/json_arena_tree.h"
#include "common/core/escalation/facts/facts_json.h"

struct incident;

/* Writes the `known_as` array, unless it is empty. */
void incident_write_aliases(struct json_writer *w, const struct incident *i);
void incident_write_row(struct json_writer *w, const struct incident *i);
void incident_write_mirrored(struct json_writer *w, const struct incident *i, enum brevity brevity);

/* Parse a row or a mirror body into an empty incident. The caller must set the monotonic times.
 * Both functions return false if the JSON is invalid, and the caller must then still free the
 * partly filled incident. */
bool incident_read_row(const struct json_view *o, struct incident *i, struct now now);
bool incident_read_mirrored(const struct json_view *o, struct incident *remote);
