/* Keeps the incident summaries in the history up to date. It learns of changes from the rows that
 * the engine writes, and summarizes the changed incidents in small batches between engine steps.
 *
 * At startup, it compares every incident with its latest summary in the history. That adds whatever
 * a crash, a full disk or a lost history file has left out. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/history/history.h"

struct global;
struct summary_feed;

/* `on_progress` is called whenever summary_feed_has_written may have become true. */
struct summary_feed *summary_feed_new(struct loop *loop, struct history *h, const struct global *g,
                                      loop_fn on_progress, void *arg);
/* Stops all work. Call it before the history is freed, and summary_feed_free after that. */
void summary_feed_stop(struct summary_feed *f);
void summary_feed_free(struct summary_feed *f); /* Accepts NULL. */

void summary_feed_record(struct summary_feed *f, const struct engine_output *o, struct now now);
/* Writes the summaries for all changes so far without the usual delay. Returns a number for
 * summary_feed_has_written. */
uint64_t summary_feed_flush(struct summary_feed *f);
bool summary_feed_has_written(const struct summary_feed *f, uint64_t flush);
