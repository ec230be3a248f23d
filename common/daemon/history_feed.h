/* What of an engine's output goes into the history: alerts as the store gets them, and verdicts of
 * the ledger; and requests for it. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/history/history.h"

#define HISTORY_PATH "/api/tocsin/v1/history"

struct daemon;
struct exchange;
struct http_request;
struct history_notes;

/* NULL: there is to be no history. */
struct history_notes *history_notes_new(struct loop *loop, const struct history_options *o);
void history_notes_free(struct history_notes *n);
void history_notes_take(struct history_notes *n, const struct engine_output *o, struct now now);
struct history *history_notes_file(struct history_notes *n); /* for other lines */
void history_notes_metrics(const struct history_notes *n, struct buf *b);
void history_notes_request(struct daemon *d, const struct http_request *req, struct exchange *e);
