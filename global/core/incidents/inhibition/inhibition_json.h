/* Writes the API fields that connect inhibited incidents with their sources. */
#pragma once

#include "common/base/json/json.h"

#define INHIBITED_BY_SHOWN_MAX 10
#define INHIBITS_SHOWN_MAX 1000

struct global;
struct incident;
struct report;

/* These write `inhibited_by` if the incident or the alert is inhibited. */
void inhibition_put_sources(struct json_writer *w, const struct incident *i);
void inhibition_put_sources_of_alert(struct json_writer *w, const struct global *g,
                                     const struct report *report);
/* Writes `inhibits` and `inhibits_left_out` if the incident inhibits other incidents. */
void inhibition_put_targets(struct json_writer *w, const struct incident *i);
