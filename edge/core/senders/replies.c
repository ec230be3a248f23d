#include "edge/core/senders/replies.h"

#include "common/core/engine/deferred_replies.h"
#include "edge/core/senders/peer_sync.h"
#include "edge/core/senders/sender_alerts_internal.h"

struct held_reply {
    TAILQ_ENTRY(held_reply) link;
    const struct sender_protocol *protocol;
    uint64_t request_id, txn, change;
    int64_t deadline_mono_ms;
    int status;
    char body[];
};

/* The queue needs no limit, because the HTTP server limits the number of concurrent requests. */
struct sender_replies {
    TAILQ_HEAD(, held_reply) queue;
};

struct sender_replies *sender_replies_new(void)
{
    struct sender_replies *replies = xmalloc(sizeof(*replies));

    TAILQ_INIT(&replies->queue);
    return replies;
}

static void drop(struct sender_replies *replies, struct held_reply *r)
{
    TAILQ_REMOVE(&replies->queue, r, link);
    free(r);
}

void sender_replies_free(struct sender_replies *replies)
{
    struct held_reply *r, *next;

    TAILQ_FOREACH_SAFE (r, &replies->queue, link, next)
        free(r);
    free(replies);
}

void sender_reply_when_safe(struct edge *e, const struct sender_protocol *protocol,
                            const struct engine_reply *reply, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    struct held_reply *r;

    if (!out_has_rows(out)) {
        out_reply(out, reply);
        return;
    }
    r = xcalloc(1, sizeof(*r) + reply->body.n + 1);
    *r = (struct held_reply){.protocol = protocol,
                             .request_id = reply->request_id,
                             .txn = out_txn(out),
                             .change = s->table.last_change,
                             .deadline_mono_ms = now.mono_ms + SENDER_PEER_WAIT_MS,
                             .status = reply->status};
    memcpy(r->body, reply->body.p, reply->body.n);
    TAILQ_INSERT_TAIL(&s->replies->queue, r, link);
}

static bool is_committed(const struct edge *e, const struct held_reply *r)
{
    return r->txn <= deferred_stored_txn(edge_deferred_replies(e));
}

void sender_replies_stored(struct edge *e, uint64_t txn, enum store_result result, struct out *out)
{
    struct sender_replies *replies = edge_modules(e)->sender_alerts->replies;
    struct held_reply *r, *next;

    if (result == STORE_OK)
        return;
    TAILQ_FOREACH_SAFE (r, &replies->queue, link, next) {
        struct engine_reply reply;

        if (r->txn > txn || is_committed(e, r))
            continue;
        reply = sender_error_reply(r->protocol, r->request_id, SENDER_UNAVAILABLE,
                                   "the event was processed but not saved because database writes "
                                   "are failing; retry the request",
                                   out_arena(out));
        out_reply(out, &reply);
        drop(replies, r);
    }
}

void sender_replies_gone(struct edge *e, uint64_t request_id)
{
    struct sender_replies *replies = edge_modules(e)->sender_alerts->replies;
    struct held_reply *r, *next;

    TAILQ_FOREACH_SAFE (r, &replies->queue, link, next) {
        if (r->request_id == request_id)
            drop(replies, r);
    }
}

int64_t sender_replies_run(struct edge *e, struct now now, struct out *out)
{
    struct sender_alerts *s = edge_modules(e)->sender_alerts;
    struct held_reply *r, *next;

    TAILQ_FOREACH_SAFE (r, &s->replies->queue, link, next) {
        enum sender_sync_state peers = sender_sync_state(e, r->change, now);

        if (!is_committed(e, r))
            break;
        if (peers == SYNC_PENDING && now.mono_ms < r->deadline_mono_ms)
            return r->deadline_mono_ms;
        s->unconfirmed += peers != SYNC_CONFIRMED;
        out_reply_json(out, r->request_id, r->status, arena_str(out_arena(out), str_from(r->body)));
        drop(s->replies, r);
    }
    return TIME_NEVER;
}
