/* POST /federation/v1/batches. The whole batch is checked before anything is applied. A large one
 * is applied in slices, a transaction each, and the stream's position moves with them; the receipt
 * follows the last commit. */
#pragma once

#include "common/base/json/json.h"
#include "common/base/queue.h"
#include "common/core/engine/engine.h"

struct global;

#define BATCH_BYTES_MAX MIB(4)
#define BATCH_ROWS_MAX 2000
#define BATCH_VOIDS_MAX \
    4001 /* between, before and after the rows, and neighbours left unmerged \
          */

struct ingest_job;

struct ingest {
    TAILQ_HEAD(ingest_jobs, ingest_job) jobs; /* batches that are taken in slices */
    size_t jobs_n;
    size_t rows;         /* of a slice: more where they are stored quickly */
    uint64_t txn;        /* of the last one */
    int64_t put_mono_ms; /* when it was taken */
};

void ingest_init(struct ingest *t);
void ingest_clear(struct global *g);
int64_t ingest_run(struct global *g, struct out *out);   /* in each step; the next wake-up, mono */
void ingest_gone(struct global *g, uint64_t request_id); /* its client has left */

/* "kinds": the kinds of rows that this node knows. */
void ingest_put_kinds(struct json_writer *w);

void ingest_request(struct global *g, const struct engine_request *r, struct out *out);
