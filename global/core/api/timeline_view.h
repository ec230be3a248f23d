/* Merges the timelines of all nodes for the API. */
#pragma once

#include "common/base/base.h"

struct global;
struct incident;
struct json_writer;

/* `timeline` and `timeline_left_out`, the same at all nodes once they have heard of each other. */
void timeline_view(struct json_writer *w, const struct global *g, const struct incident *i);
