/* Tables that have been full for a while: an edge waits with its alerts, and somebody has to make
 * room. The edge raises an alarm of its own. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct global;
struct out;

enum full_table { FULL_STREAMS, FULL_MEMBERS, FULL_TABLES };

struct full {
    int64_t since_mono_ms, last_mono_ms; /* of refusals; 0: there are none */
    bool logged;
};

void full_refused(struct global *g, enum full_table table);
int64_t full_run(struct global *g, struct out *out); /* the next time (mono) */
