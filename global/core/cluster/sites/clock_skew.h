/* Detects clock skew by comparing this node's clock with the clocks that edges report in their
 * heartbeats. The module owns the node's clock correction and stores it in the database.
 *
 * The time on which the most clocks agree is considered correct, and this node's clock wins a tie.
 * A single edge always causes a tie, so its comparison with the other global nodes decides.
 * If the correct time differs from this machine's time, the node uses the correct time, because
 * schedules and silences depend on the time of day. */
#pragma once

#include "common/base/base.h"
#include "common/base/now.h"

/* Clocks that differ by less than this agree. A heartbeat is in transit for a few seconds at
 * most. */
#define CLOCKS_AGREE_MS MS_PER_MIN

struct clocks;
struct global;
struct json_view;
struct metrics;
struct out;
struct stream;

struct clocks *clocks_new(void);

/* Returns the time for this engine step, which is the machine's time plus the correction. If the
 * system clock has been set, it first updates the correction, so that no decision uses a time that
 * the majority contradicts (R21). */
struct now clocks_now(struct global *g, struct now machine, struct out *out);
/* Records the clock from an edge's heartbeat. `wall_ms` is the time on the edge's machine, and
 * `corrected_ms` is the correction that the edge applies to it. `is_outvoted` means that most
 * of the clocks that the edge knows agree with its clock, and this node's clock does not. */
void clocks_on_heartbeat(const struct global *g, struct stream *s, int64_t wall_ms,
                         int64_t corrected_ms, bool is_outvoted);
/* Converts a timestamp from the stream's edge to this node's time. Leaves it unchanged if the two
 * clocks agree, or if the edge's clock is unknown. */
int64_t clocks_translate(const struct stream *s, int64_t wall_ms);
/* Returns the correction that is added to this machine's wall clock. */
int64_t clocks_corrected_ms(const struct global *g);
/* Restores the correction from its database row. Discards the correction if this machine has
 * rebooted or its clock has been set since the row was written. */
bool clocks_restore(struct global *g, const struct json_view *row);
/* Compares the clocks if a comparison is due. Returns the monotonic time of the next comparison. */
int64_t clocks_run(struct global *g, struct out *out);
void clocks_metrics(const struct global *g, struct metrics *m);
