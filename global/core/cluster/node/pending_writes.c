#include "global/core/cluster/node/pending_writes.h"

#include "common/core/engine/deferred_replies.h"
#include "global/core/cluster/node/node.h"

struct pending_writes {
    TAILQ_HEAD(pending_write_list, pending_write) list; /* Oldest entry first. */
    size_t n;
};

struct pending_writes *pending_writes_new(void)
{
    struct pending_writes *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->list);
    return t;
}

static void drop(struct global *g, struct pending_write *w)
{
    TAILQ_REMOVE(&node_modules(g)->pending_writes->list, w, link);
    node_modules(g)->pending_writes->n--;
    free(w);
}

void pending_writes_free(struct global *g)
{
    struct pending_write *w, *next;

    TAILQ_FOREACH_SAFE (w, &node_modules(g)->pending_writes->list, link, next)
        drop(g, w);
    free(node_modules(g)->pending_writes);
}

bool pending_write_may_begin(struct global *g, const struct engine_request *r, struct out *out)
{
    if (!node_context(g)->failing)
        return true;
    (void)global_txn(g, out); /* This probes the database, so that a retry can succeed. */
    out_reply_not_stored(out, r->id);
    return false;
}

void pending_write_add(struct global *g, struct pending_write *w)
{
    TAILQ_INSERT_TAIL(&node_modules(g)->pending_writes->list, w, link);
    node_modules(g)->pending_writes->n++;
}

struct pending_write *pending_write_next(const struct global *g,
                                         const struct pending_write_ops *ops,
                                         const struct pending_write *after)
{
    struct pending_write *w = after != NULL ? TAILQ_NEXT(after, link)
                                            : TAILQ_FIRST(&node_modules(g)->pending_writes->list);

    while (w != NULL && w->ops != ops)
        w = TAILQ_NEXT(w, link);
    return w;
}

size_t pending_writes_count(const struct global *g)
{
    return node_modules(g)->pending_writes->n;
}

static void finish(struct global *g, struct pending_write *w, enum write_outcome outcome,
                   struct out *out)
{
    if (w->request_id != 0)
        w->ops->answer(g, w, outcome, out);
    if (outcome == WRITE_NOT_STORED && w->ops->undo != NULL)
        w->ops->undo(g, w, out);
    drop(g, w);
}

static void fail_uncommitted(struct global *g, struct out *out)
{
    struct pending_write *w =
                             TAILQ_LAST(&node_modules(g)->pending_writes->list, pending_write_list),
                         *older;

    for (; w != NULL; w = older) {
        older = TAILQ_PREV(w, pending_write_list, link);
        if (w->txn != 0)
            finish(g, w, WRITE_NOT_STORED, out);
    }
}

void pending_writes_settle(struct global *g, struct out *out)
{
    uint64_t stored_txn = deferred_stored_txn(node_context(g)->deferred);
    struct pending_write *w, *next;

    TAILQ_FOREACH_SAFE (w, &node_modules(g)->pending_writes->list, link, next) {
        if (w->txn > stored_txn)
            continue;
        w->txn = 0;
        if (w->ops->confirmed == NULL)
            finish(g, w, WRITE_CONFIRMED, out);
    }
    if (node_context(g)->failing)
        fail_uncommitted(g, out);
}

int64_t pending_writes_confirm(struct global *g, struct out *out)
{
    struct pending_write *w, *next;
    int64_t wake = TIME_NEVER;

    TAILQ_FOREACH_SAFE (w, &node_modules(g)->pending_writes->list, link, next) {
        bool late = w->until_mono_ms <= node_now(g).mono_ms;
        enum write_outcome outcome = WRITE_WAITING;

        if (w->txn == 0 && w->ops->confirmed != NULL)
            outcome = w->ops->confirmed(g, w, late, out);
        if (outcome != WRITE_WAITING)
            finish(g, w, outcome, out);
        else if (!late)
            wake = min_i64(wake, w->until_mono_ms);
    }
    return wake;
}

void pending_writes_client_gone(struct global *g, uint64_t request_id)
{
    struct pending_write *w, *next;

    TAILQ_FOREACH_SAFE (w, &node_modules(g)->pending_writes->list, link, next) {
        if (w->request_id != request_id)
            continue;
        if (w->ops->undo != NULL)
            w->request_id = 0;
        else
            drop(g, w);
    }
}
