#include "global/core/health/outdated_peers.h"

#include "common/base/text/short_list.h"
#include "common/core/model/protocol.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/health/system_incidents.h"

#define OUTDATED_MS MS_PER_H
#define CHECK_MS MS_PER_MIN
#define NAMED_MAX 5

struct outdated_peers {
    int64_t check_mono_ms;
    int64_t since_mono_ms; /* Since when there has been such a peer, or 0. */
};

struct outdated_peers *outdated_peers_new(void)
{
    return xcalloc(1, sizeof(struct outdated_peers));
}

static bool is_outdated(unsigned protocol)
{
    return protocol != 0 && protocol < PROTOCOL;
}

/* Unreachable peers are left out, because they have their own alarms. */
static void list_outdated(const struct global *g, struct short_list *list)
{
    for (size_t n = 0; n < node_config(g)->nodes_n; n++) {
        struct str name = node_config(g)->nodes[n].name;

        if (is_outdated(node_status_protocol(g, name)) && global_peer_alive(g, name))
            short_list_add(list, name);
    }
    for (const struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (is_outdated(s->reported.protocol) && stream_live(s) && !stream_is_replaced(s) &&
            short_list_next(list))
            buf_add_fmt(list->out, "%s/%s", s->site->name, s->node);
    }
    short_list_end(list);
}

int64_t outdated_peers_run(struct global *g, struct out *out)
{
    struct outdated_peers *t = node_modules(g)->outdated_peers;
    int64_t now_ms = node_now(g).mono_ms;

    /* The first check waits for the peers, so that a restart does not resolve the alarm. */
    if (t->check_mono_ms == 0)
        t->check_mono_ms = now_ms + CHECK_MS;
    if (now_ms >= t->check_mono_ms) {
        struct buf names CLEARED = BUF_EMPTY;
        struct short_list list = {.out = &names, .max = NAMED_MAX};

        t->check_mono_ms = now_ms + CHECK_MS;
        list_outdated(g, &list);
        if (list.n == 0)
            t->since_mono_ms = 0;
        else if (t->since_mono_ms == 0)
            t->since_mono_ms = now_ms;
        if (list.n == 0 || now_ms - t->since_mono_ms >= OUTDATED_MS)
            incident_on_outdated_peers(g, buf_str(&names), out);
    }
    /* A new outdated peer needs no timer, because live peers cause steps regularly. */
    return t->since_mono_ms != 0 ? t->check_mono_ms : TIME_NEVER;
}
