/* Raises an alarm when a table stays full. Edges then have to hold back their alerts until an
 * operator makes room. An affected edge also raises its own alarm. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct global;
struct out;
struct table_limits;

enum limited_table { LIMITED_STREAMS, LIMITED_MEMBERS, LIMITED_TABLES };

struct table_limits *table_limits_new(void);
void table_limits_free(struct global *g);

void table_limits_note_rejection(struct global *g, enum limited_table table);
/* Raises or clears the alarm for each table. Returns the next wake-up time on the monotonic
 * clock. */
int64_t table_limits_run(struct global *g, struct out *out);
