#include "edge/core/health/missing_peers.h"

#include "common/core/metrics/metrics_writer.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/other_sites.h"
#include "edge/core/health/alarms.h"
#include "edge/core/node/node.h"

/* The number of missing peers is logged once it has been stable for this long. */
#define PEERS_HOLD_MS (30 * MS_PER_S)
/* The alarm fires when peers have been missing this long. */
#define PEERS_ALARM_MS (2 * MS_PER_MIN)

struct edge_peers {
    size_t missing;          /* number of missing peers in the last step */
    int64_t changed_mono_ms; /* when `missing` last changed */
    int64_t since_mono_ms;   /* since when `missing` has been above 0 */
    size_t logged;           /* the value of `missing` that was logged last */
    /* Whether the alarm about other sites was last raised or resolved. */
    enum { SITES_UNCHECKED, SITES_SEPARATE, SITES_MIXED } sites;
};

struct edge_peers *edge_peers_new(void)
{
    return xcalloc(1, sizeof(struct edge_peers));
}

void edge_peers_config(struct edge *e, struct out *out)
{
    size_t expected = edge_peers_expected(e);

    edge_cluster_expect(e, expected);
    if (expected > 1 && edge_options(e)->cluster.name.n == 0)
        OUT_LOG(out, LOG_WARN, "cluster",
                "peers.expected is set but clustering is disabled; set --cluster.listen-address to "
                "enable it",
                KV("expected", expected));
}

static void log_missing(struct edge *e, struct out *out)
{
    struct edge_peers *p = edge_modules(e)->peers;
    size_t expected = edge_peers_expected(e);

    p->logged = p->missing;
    if (p->missing > 0)
        OUT_LOG(out, LOG_WARN, "cluster", "some expected edges are missing from the cluster",
                KV("missing", p->missing), KV("expected", expected));
    else
        OUT_LOG(out, LOG_INFO, "cluster", "all expected edges are in the cluster",
                KV("expected", expected));
}

/* Returns when to check again. */
static int64_t check_sites(struct edge *e, struct now now, struct out *out)
{
    struct edge_peers *p = edge_modules(e)->peers;
    int64_t next_ms = other_sites_next_ms(e);
    int64_t heard_ms = edge_started_at(e).mono_ms + PEERS_HOLD_MS;
    bool is_mixed = next_ms != TIME_NEVER;

    /* A restored alarm keeps firing until the peers have had time to name their sites. */
    if (!is_mixed && now.mono_ms < heard_ms)
        return heard_ms;
    if (p->sites != (is_mixed ? SITES_MIXED : SITES_SEPARATE))
        edge_alarm_other_sites(e, is_mixed, now, out);
    p->sites = is_mixed ? SITES_MIXED : SITES_SEPARATE;
    return next_ms;
}

int64_t edge_peers_run(struct edge *e, struct now now, struct out *out)
{
    struct edge_peers *p = edge_modules(e)->peers;
    size_t missing = edge_peers_missing(e);
    bool changed = missing != p->missing, renew, due;
    int64_t wake = TIME_NEVER;

    if (edge_config(e)->federation == NULL)
        return TIME_NEVER;
    if (changed && p->missing == 0)
        p->since_mono_ms = now.mono_ms;
    if (changed)
        p->changed_mono_ms = now.mono_ms;
    p->missing = missing;
    renew = missing != p->logged && now.mono_ms - p->changed_mono_ms >= PEERS_HOLD_MS;
    if (renew)
        log_missing(e, out);
    due = missing > 0 && now.mono_ms - p->since_mono_ms >= PEERS_ALARM_MS;
    edge_alarm_peers(e, missing, due, renew, now, out);
    if (missing != p->logged)
        wake = p->changed_mono_ms + PEERS_HOLD_MS;
    if (missing > 0 && !due)
        wake = min_i64(wake, p->since_mono_ms + PEERS_ALARM_MS);
    return min_i64(wake, check_sites(e, now, out));
}

void edge_peers_metrics(const struct edge *e, struct metrics *m)
{
    size_t expected = edge_peers_expected(e);

    if (expected == 0)
        return;
    metrics_gauge(m, "tocsin_cluster_peers_expected",
                  "Number of edges expected at this site (peers.expected in the federation file).",
                  (int64_t)expected);
    metrics_gauge(m, "tocsin_cluster_peers_missing",
                  "Number of expected edges that are missing from the cluster.",
                  (int64_t)edge_peers_missing(e));
}
