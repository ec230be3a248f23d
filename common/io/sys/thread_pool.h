/* A small thread pool for blocking or CPU-intensive work, such as bcrypt and writing the history.
 * The caller hands a job over to the pool and gets it back on the event loop. The `done` callback
 * of each accepted job runs exactly once, on the loop's thread. */
#pragma once

#include "common/io/sys/loop.h"

struct worker_pool;

MUST_CHECK int worker_pool_new(struct loop *loop, unsigned threads, size_t queue_max,
                               struct worker_pool **ret);
/* Finishes all accepted jobs, calls their `done` callbacks and stops the threads. It runs the event
 * loop for this, so other callbacks may run too. Must be called on the loop's thread, and not from
 * a `done` callback. */
void worker_pool_free(struct worker_pool *pool);

/* Queues a job. `work` runs on a worker thread and may access only the job. `done` then runs on the
 * loop and takes ownership of the job. If queue_max jobs are already waiting, returns -EAGAIN and
 * the caller keeps the job. */
MUST_CHECK int worker_submit(struct worker_pool *pool, loop_fn work, loop_fn done, void *job);
