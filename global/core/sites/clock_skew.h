/* The clocks of the edges and of this node, compared by heartbeats.
 *
 * What most agree on is taken for the time: of two, our own. When that is another time than this
 * machine's, the node goes by it, as schedules and silences name hours. */
#pragma once

#include "common/base/base.h"

#define CLOCKS_AGREE_MS MS_PER_MIN /* heartbeats are under way for seconds at most */

struct clocks;
struct global;
struct json_object;
struct metrics;
struct out;
struct stream;

struct clocks *clocks_new(void);
void clocks_free(struct global *g);

/* A heartbeat tells the clock of its machine, and by how much the edge has corrected it. */
void clocks_heard(const struct global *g, struct stream *s, int64_t wall_ms, int64_t corrected_ms);
/* A time that this stream's edge has told, by our clock. */
int64_t clocks_translate(const struct stream *s, int64_t wall_ms);
/* Returns the correction that is added to this machine's wall clock. */
int64_t clocks_corrected_ms(const struct global *g);
/* The row of the correction. It holds as long as nobody has set this machine's clock. */
bool clocks_restore(struct global *g, struct json_object *row);
/* Compares them now and then; the next time (mono). */
int64_t clocks_run(struct global *g, struct out *out);
void clocks_metrics(const struct global *g, struct metrics *m);
