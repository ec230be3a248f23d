/* Measures the gossip traffic of a cluster of edges, both when idle and while users create and edit
 * silences. */
#include "common/base/text/time_text.h"
#include "tests/sim/gossip/experiments.h"
#include "tests/sim/gossip/silences.h"

#include <assert.h>

#define SILENCES 32 /* Number of silences that are edited in rotation. */

static struct gossip_sim_traffic between(struct gossip_sim_traffic a, struct gossip_sim_traffic b)
{
    return (struct gossip_sim_traffic){.packets = b.packets - a.packets,
                                       .packet_bytes = b.packet_bytes - a.packet_bytes,
                                       .conns = b.conns - a.conns,
                                       .conn_bytes = b.conn_bytes - a.conn_bytes};
}

static void change(struct gossip_sim *m, size_t nodes, char ids[SILENCES][40], size_t i)
{
    size_t node = (size_t)rand_below(gossip_sim_rand(m), nodes);
    struct silence_version old = {.starts_wall_ms = WALL_ABSENT};
    char *id = ids[i % SILENCES];
    int status;

    if (id[0] != '\0' && !silences_find(m, node, id, &old))
        id[0] = '\0'; /* The silence has not reached this node yet, so create a new one. */
    status = silences_put(m, node, id, "for maintenance", old.starts_wall_ms, MS_PER_H);
    assert(status == 200);
}

static struct gossip_sim_traffic traffic_once(const struct runs *r, uint64_t seed,
                                              double changes_per_s, int64_t ms)
{
    struct gossip_sim *m = gossip_sim_new(
        &(struct gossip_sim_options){.seed = seed, .nodes = r->nodes, .edges = true});
    size_t changes = (size_t)(changes_per_s * (double)ms / (double)MS_PER_S);
    char ids[SILENCES][40] = {""};
    struct gossip_sim_traffic before, after;

    gossip_sim_warm_up(m);
    before = gossip_sim_traffic(m);
    for (size_t i = 0; i < changes; i++) {
        change(m, r->nodes, ids, i);
        gossip_sim_run(m, ms / (int64_t)changes);
    }
    if (changes == 0)
        gossip_sim_run(m, ms);
    after = gossip_sim_traffic(m);
    gossip_sim_free(m);
    return between(before, after);
}

void traffic(const struct runs *r, double changes_per_s, int64_t ms, struct traffic *ret)
{
    struct gossip_sim_traffic all = {0};
    double per = (double)(r->nodes * r->seeds) * (double)ms / (double)MS_PER_S;

    for (uint64_t i = 0; i < r->seeds; i++) {
        struct gossip_sim_traffic t = traffic_once(r, r->first + i, changes_per_s, ms);

        all.packets += t.packets;
        all.packet_bytes += t.packet_bytes;
        all.conn_bytes += t.conn_bytes;
        runs_print_progress(r, "traffic", i + 1);
    }
    *ret = (struct traffic){.packets = (double)all.packets / per,
                            .packet_bytes = (double)all.packet_bytes / per,
                            .conn_bytes = (double)all.conn_bytes / per};
}
