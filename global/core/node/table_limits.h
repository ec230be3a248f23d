/* Tables that have been full for a while: an edge waits with its alerts, and somebody has to make
 * room. The edge raises an alarm of its own. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct global;
struct out;
struct table_limits;

enum full_table { FULL_STREAMS, FULL_MEMBERS, FULL_TABLES };

struct table_limits *table_limits_new(void);
void table_limits_free(struct global *g);

void full_refused(struct global *g, enum full_table table);
int64_t full_run(struct global *g, struct out *out); /* the next time (mono) */
