/* Handles POST /federation/v1/batches, in which edges send changes to their alerts. This module
 * owns the queue of batches that are being applied.
 *
 * A batch is validated completely before any row is applied. A large batch is applied in slices,
 * each in its own transaction, and the stream's position advances with each slice. The receipt is
 * sent only after the last slice is committed. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"

#define BATCH_BYTES_MAX MIB(4)
#define BATCH_ROWS_MAX 2000
/* Maximum number of voids (skipped sequence ranges) in a batch. It allows for a void before,
 * between and after the rows, and for adjacent voids that the edge did not merge. */
#define BATCH_VOIDS_MAX 4001

struct global;
struct ingest;
struct relay_stream;
struct stream;

struct ingest *ingest_new(void);
void ingest_free(struct global *g);

/* Applies the next slice of a queued batch. Call it in every step. Returns the next wake-up time
 * (monotonic). */
int64_t ingest_run(struct global *g, struct out *out);
/* Drops the queued batch of a client that has disconnected. */
void ingest_on_client_gone(struct global *g, uint64_t request_id);
/* Returns the number of batches that are being applied in slices. */
size_t ingest_job_count(const struct global *g);

/* Writes the "kinds" array, which lists the kinds of rows that this node supports. */
void ingest_put_kinds(struct json_writer *w);

/* Applies the rows that a peer has relayed, and advances only the stream's `relayed` position.
 * Returns false if there is no room for some of them. */
bool ingest_relayed(struct global *g, struct stream *s, const struct relay_stream *from,
                    struct out *out);
void ingest_request(struct global *g, const struct engine_request *r, struct out *out);
