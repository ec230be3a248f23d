#include "global/core/cluster/replication/peer_positions.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/replication/cluster_internal.h"

static struct peer_position *find(const struct global *g, struct str node)
{
    VEC_EACH (&node_modules(g)->cluster->positions, struct peer_position, p) {
        if (str_eq_c(node, p->node))
            return p;
    }
    return NULL;
}

static void set(struct global *g, struct str node, uint64_t epoch, uint64_t upto)
{
    struct global_cluster *cluster = node_modules(g)->cluster;
    struct peer_position *p = find(g, node);

    if (p == NULL)
        p = VEC_PUSH(&cluster->positions);
    *p = (struct peer_position){.epoch = epoch, .upto = upto};
    str_copy(p->node, sizeof(p->node), node);
}

static struct str row_key(struct str node, struct arena *a)
{
    return arena_fmt(a, PEER_POSITION_ROW_PREFIX STR_FMT, STR_ARG(node));
}

bool peer_position_restore(struct global *g, struct str key, const struct json_view *row)
{
    struct str node = str_sub(key, strlen(PEER_POSITION_ROW_PREFIX), key.n);
    uint64_t epoch = 0, upto = 0;

    if (!identity_name_valid(node) ||
        JSON_GET(row, NULL, INTO("epoch", &epoch), INTO("upto", &upto)) < 0)
        return false;
    set(g, node, epoch, upto);
    return true;
}

void peer_positions_start(struct global *g, struct out *out)
{
    struct global_cluster *cluster = node_modules(g)->cluster;

    if (!node_context(g)->regressed && node_context(g)->rows_damaged == 0)
        return;
    VEC_EACH (&cluster->positions, const struct peer_position, p)
        out_delete(out, GLOBAL_ROW_META, row_key(str_from(p->node), out_arena(out)));
    VEC_CLEAR(&cluster->positions);
}

struct peer_position peer_position_of(const struct global *g, struct str node)
{
    const struct peer_position *p = find(g, node);

    return p != NULL ? *p : (struct peer_position){.epoch = 0};
}

void peer_position_advance(struct global *g, struct str node, uint64_t epoch, uint64_t upto,
                           struct out *out)
{
    struct peer_position stored = peer_position_of(g, node);
    struct json_writer *w;

    /* A full write queue may have rejected some of the mirrors. */
    if (node_context(g)->store_failures > 0)
        return;
    if (upto < (epoch == stored.epoch ? stored.upto : 0) + PEER_POSITION_INTERVAL)
        return;
    set(g, node, epoch, upto);
    w = json_start(out_arena(out));
    JSON_PUT(w, KV("epoch", epoch), KV("upto", upto));
    out_put(out, GLOBAL_ROW_META, row_key(node, out_arena(out)), json_finish(w));
}
