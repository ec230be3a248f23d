/* Writes the API fields that connect inhibited incidents with their sources. */
#pragma once

#include "common/base/json/json.h"

#define INHIBITED_BY_SHOWN_MAX 10
#define INHIBITS_SHOWN_MAX 1000

struct incident;

/* Writes `inhibited_by` if the incident is inhibited. */
void inhibition_put_sources(struct json_writer *w, const struct incident *i);
/* Writes `inhibits` and `inhibits_left_out` if the incident inhibits other incidents. */
void inhibition_put_targets(struct json_writer *w, const struct incident *i);
