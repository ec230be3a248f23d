/* POST /federation/v1/batches. The whole batch is checked before anything is applied. A large one
 * is applied in slices, a transaction each, and the stream's position moves with them; the receipt
 * follows the last commit. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"

#define BATCH_BYTES_MAX MIB(4)
#define BATCH_ROWS_MAX 2000
#define BATCH_VOIDS_MAX \
    4001 /* between, before and after the rows, and neighbours left unmerged \
          */

struct global;
struct ingest;

struct ingest *ingest_new(void);
void ingest_free(struct global *g);

int64_t ingest_run(struct global *g, struct out *out);   /* in each step; the next wake-up, mono */
void ingest_gone(struct global *g, uint64_t request_id); /* its client has left */
/* Returns the number of batches that are being applied in slices. */
size_t ingest_job_count(const struct global *g);

/* "kinds": the kinds of rows that this node knows. */
void ingest_put_kinds(struct json_writer *w);

void ingest_request(struct global *g, const struct engine_request *r, struct out *out);
