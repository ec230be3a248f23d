/* Writes an edge's alert changes and ledger verdicts to the history, and serves HTTP queries of the
 * history. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/io/history/history.h"

#define HISTORY_PATH "/api/tocsin/v1/history"

struct daemon;
struct exchange;
struct http_request;
struct history_notes;

/* Opens the history. Returns NULL if it is disabled or cannot be created. */
struct history_notes *history_notes_new(struct loop *loop, const struct history_options *o);
void history_notes_free(struct history_notes *n);
void history_notes_take(struct history_notes *n, const struct engine_output *o, struct now now);
/* Returns the underlying history, so that the caller can write other entries. */
struct history *history_notes_file(struct history_notes *n);
void history_notes_metrics(const struct history_notes *n, struct buf *b);
void history_notes_request(struct daemon *d, const struct http_request *req, struct exchange *e);
