/* Read-ahead for startup. A background thread reads and checks the rows while the calling thread
 * processes them. */
#include "common/base/arena.h"
#include "common/base/vec.h"
#include "common/io/store/db.h"
#include "common/io/sys/thread.h"

#define BATCHES 8
#define BATCH_BYTES KIB(64)

struct batch {
    struct store_db_row *v;
    size_t n, cap;
    struct arena *strings;
};

struct prefetch {
    struct store_db *d;
    uint64_t any_order;
    struct err *err;
    int rc;
    struct batch batches[BATCHES]; /* Ring buffer. */
    pthread_mutex_t mutex;
    pthread_cond_t progress;
    size_t filled, consumed; /* Batches produced and consumed so far. Protected by the mutex. */
    bool finished;
};

static void publish_batch(struct prefetch *a, bool finished)
{
    pthread_mutex_lock(&a->mutex);
    a->filled++;
    a->finished = finished;
    pthread_cond_signal(&a->progress);
    while (!finished && a->filled - a->consumed == BATCHES)
        pthread_cond_wait(&a->progress, &a->mutex);
    pthread_mutex_unlock(&a->mutex);
}

static void buffer_row(const struct store_db_row *row, void *arg)
{
    struct prefetch *a = arg;
    struct batch *b = &a->batches[a->filled % BATCHES];
    struct store_db_row *copy = VEC_PUSH(b);

    *copy = *row;
    copy->key = arena_str(b->strings, row->key);
    copy->value = arena_str(b->strings, row->value);
    if (arena_bytes(b->strings) >= BATCH_BYTES)
        publish_batch(a, false);
}

static void *read_rows(void *arg)
{
    struct prefetch *a = arg;

    a->rc = store_db_scan(a->d, a->any_order, buffer_row, a, a->err);
    publish_batch(a, true);
    return NULL;
}

/* Releases the batch `last`, unless it is NULL, and waits for the next one. Returns NULL at the end
 * of the scan. */
static struct batch *next_batch(struct prefetch *a, struct batch *last)
{
    bool more;

    if (last != NULL) {
        last->n = 0;
        arena_reset(last->strings);
    }
    pthread_mutex_lock(&a->mutex);
    a->consumed += last != NULL;
    /* Wake the reader only when at least half of the ring is free, because a wakeup costs as much
     * as reading a batch. */
    if (a->filled - a->consumed <= BATCHES / 2)
        pthread_cond_signal(&a->progress);
    while (!a->finished && a->filled == a->consumed)
        pthread_cond_wait(&a->progress, &a->mutex);
    more = a->consumed < a->filled;
    pthread_mutex_unlock(&a->mutex);
    return more ? &a->batches[a->consumed % BATCHES] : NULL;
}

int store_db_scan_prefetched(struct store_db *d, uint64_t any_order,
                             void (*on_row)(const struct store_db_row *row, void *arg), void *arg,
                             struct err *err)
{
    struct prefetch a = {.d = d,
                         .any_order = any_order,
                         .err = err,
                         .mutex = PTHREAD_MUTEX_INITIALIZER,
                         .progress = PTHREAD_COND_INITIALIZER};
    pthread_t thread;

    for (size_t i = 0; i < BATCHES; i++)
        a.batches[i].strings = arena_new(BATCH_BYTES + KIB(16));
    if (thread_start(&thread, read_rows, &a) < 0) {
        a.rc = store_db_scan(d, any_order, on_row, arg, err);
    } else {
        for (struct batch *b = NULL; (b = next_batch(&a, b)) != NULL;) {
            VEC_EACH (b, const struct store_db_row, row)
                on_row(row, arg);
        }
        pthread_join(thread, NULL);
    }
    for (size_t i = 0; i < BATCHES; i++) {
        VEC_CLEAR(&a.batches[i]);
        arena_free(a.batches[i].strings);
    }
    return a.rc;
}
