#include "global/core/cluster/node/node.h"

#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/node/state.h"
#include "global/core/config/config.h"

_Static_assert(offsetof(struct global, context) == offsetof(struct node_head, context) &&
                   offsetof(struct global, modules) == offsetof(struct node_head, modules),
               "node.h relies on the layout of struct global");

const struct global *node_at(const struct global *g, int64_t mono_ms, struct arena *a)
{
    struct global *view = ARENA_NEW(a, struct global);

    *view = *g;
    view->context.now.wall_ms += mono_ms - node_now(g).mono_ms;
    view->context.now.mono_ms = mono_ms;
    return view;
}

uint64_t global_txn(struct global *g, struct out *out)
{
    /* The results of all earlier transactions may have been reported already, so start a new one to
     * wait for. */
    if (g->context.failing && !out_has_rows(out))
        out_put(out, GLOBAL_ROW_META, STR("probe"), STR("{}"));
    return out_has_rows(out) ? out_txn(out) : out_txn(out) - 1;
}

void global_reply_stored(struct global *g, struct out *out, const struct engine_reply *reply)
{
    (void)out;
    *VEC_PUSH(&g->replies) = *reply;
}

void global_retire_config(struct global *g, struct global_config *c)
{
    if (c != NULL)
        *VEC_PUSH(&g->retired) = c;
}

bool node_storage_is_failing(const struct global *g)
{
    return g->context.failing || g->context.health.store_failing;
}

bool node_is_committing(const struct global *g, uint64_t txn)
{
    return !g->context.failing && deferred_stored_txn(g->context.deferred) < txn;
}

uint64_t node_next_txn(const struct global *g)
{
    return g->engine.next_txn;
}

void node_note_crash(struct global *g)
{
    g->context.crashed = true;
}
