/* The clocks of the edges and of this node, compared by heartbeats.
 *
 * What most agree on is taken for the time: of two, our own. When that is another time than this
 * machine's, the node goes by it, as schedules and silences name hours. */
#pragma once

#include "global/core/sites/streams.h"

#define CLOCKS_AGREE_MS MS_PER_MIN /* heartbeats are under way for seconds at most */

struct json_object;
struct metrics;

struct clocks {
    int64_t corrected_ms; /* most clocks are so far ahead of this machine's: `now` is corrected */
    int64_t compare_mono_ms;
    enum clock_verdict verdict; /* of this node's */
};

/* A heartbeat tells the clock of its machine, and by how much the edge has corrected it. */
void clocks_heard(const struct global *g, struct stream *s, int64_t wall_ms, int64_t corrected_ms);
/* A time that this stream's edge has told, by our clock. */
int64_t clocks_translate(const struct stream *s, int64_t wall_ms);
/* The row of the correction. It holds as long as nobody has set this machine's clock. */
bool clocks_restore(struct global *g, struct json_object *row);
/* Compares them now and then; the next time (mono). */
int64_t clocks_run(struct global *g, struct out *out);
void clocks_metrics(const struct global *g, struct metrics *m);
