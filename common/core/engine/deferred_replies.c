#include "common/core/engine/deferred_replies.h"

#include "common/base/queue.h"

#include <stdlib.h>

/* One queued reply. Giving each reply a separate arena is cheap, because few replies wait at a time
 * and each waits for only one commit. */
struct waiting {
    TAILQ_ENTRY(waiting) link;
    uint64_t txn;
    struct engine_reply reply;
    struct arena *arena;
};

struct deferred {
    TAILQ_HEAD(waiting_queue, waiting) queue; /* Sorted by txn. */
    size_t n;
    uint64_t stored_txn;
};

struct deferred *deferred_new(void)
{
    struct deferred *d = xcalloc(1, sizeof(*d));

    TAILQ_INIT(&d->queue);
    return d;
}

static void drop(struct deferred *d, struct waiting *w)
{
    TAILQ_REMOVE(&d->queue, w, link);
    d->n--;
    arena_free(w->arena);
    free(w);
}

void deferred_free(struct deferred *d)
{
    struct waiting *w;

    if (d == NULL)
        return;
    while ((w = TAILQ_FIRST(&d->queue)) != NULL)
        drop(d, w);
    free(d);
}

size_t deferred_count(const struct deferred *d)
{
    return d->n;
}

uint64_t deferred_stored_txn(const struct deferred *d)
{
    return d->stored_txn;
}

static struct waiting *enqueue(struct deferred *d, uint64_t txn)
{
    struct waiting *w = xcalloc(1, sizeof(*w)), *before = TAILQ_LAST(&d->queue, waiting_queue);

    w->txn = txn;
    w->arena = arena_new(1024);
    while (before != NULL && before->txn > txn)
        before = TAILQ_PREV(before, waiting_queue, link);
    if (before != NULL)
        TAILQ_INSERT_AFTER(&d->queue, before, w, link);
    else
        TAILQ_INSERT_HEAD(&d->queue, w, link);
    d->n++;
    return w;
}

static void copy_headers(struct arena *a, struct engine_header *h, size_t n)
{
    for (size_t i = 0; i < n && h[i].name != NULL; i++)
        h[i].value = arena_str(a, h[i].value);
}

static struct engine_reply copy_reply(struct arena *a, const struct engine_reply *reply)
{
    struct engine_reply r = *reply;

    r.body = arena_str(a, r.body);
    copy_headers(a, r.headers, ARRAY_SIZE(r.headers));
    return r;
}

void deferred_reply(struct deferred *d, struct out *out, uint64_t txn,
                    const struct engine_reply *reply)
{
    struct waiting *w;

    if (txn <= d->stored_txn) {
        out_reply(out, reply);
        return;
    }
    w = enqueue(d, txn);
    w->reply = copy_reply(w->arena, reply);
}

void deferred_gone(struct deferred *d, uint64_t request_id)
{
    struct waiting *w, *next;

    TAILQ_FOREACH_SAFE (w, &d->queue, link, next) {
        if (w->reply.request_id == request_id)
            drop(d, w);
    }
}

static void reply_not_stored(struct out *out, uint64_t request_id)
{
    struct engine_reply r = {
        .request_id = request_id,
        .status = 503,
        .content_type = "application/json",
        .headers = {{.name = "Retry-After", .value = STR_INIT("5")}},
        .body = STR("{\"error\":\"not_stored\",\"detail\":\"the request was processed but not "
                    "saved because the node's disk is full or failing\"}"),
    };

    out_reply(out, &r);
}

/* Handles a transaction result. Results are cumulative, so both success and failure also apply to
 * replies waiting for older transactions. A transaction rejected by a full queue is reported before
 * the queued ones, which may still be stored. Their replies then get a 503 too, which is
 * harmless. */
void deferred_stored(struct deferred *d, struct out *out, uint64_t txn, enum store_result result)
{
    struct waiting *w, *next;
    struct arena *a = out_arena(out);

    if (result == STORE_OK && txn > d->stored_txn)
        d->stored_txn = txn;
    TAILQ_FOREACH_SAFE (w, &d->queue, link, next) {
        if (w->txn > txn)
            break;
        if (result == STORE_OK) {
            struct engine_reply r = copy_reply(a, &w->reply);

            out_reply(out, &r);
        } else {
            reply_not_stored(out, w->reply.request_id);
        }
        drop(d, w);
    }
}
