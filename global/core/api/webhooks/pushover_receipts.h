/* Polls Pushover for the receipts of emergency pages, and treats an acknowledged receipt as a press
 * of the Acknowledge button.
 *
 * This module stores nothing. It finds the receipts in the incidents' sent pages, which are stored
 * and replicated, so polling continues after a restart or a failover. */
#pragma once

#include "common/core/engine/engine.h"

#define PUSHOVER_POLL_MS (5 * MS_PER_S) /* Pushover's minimum interval for one receipt. */
#define PUSHOVER_RECEIPTS_MAX 1000      /* Further receipts wait until there is room. */

struct global;
struct metrics;
struct pushover_receipts;

struct pushover_receipts *pushover_receipts_new(void);
void pushover_receipts_free(struct global *g);

/* Sends the requests that are due, and returns the next wake-up time (mono). */
int64_t pushover_receipts_run(struct global *g, struct out *out);
/* Returns false if the result is not for a receipt. */
bool pushover_receipts_on_delivered(struct global *g, const struct engine_delivery *d,
                                    struct out *out);
void pushover_receipts_metrics(const struct global *g, struct metrics *m);
