#include "edge/core/cluster/inhibit_send.h"

#include "common/base/vec.h"
#include "common/core/alerts/alert_table.h"
#include "common/core/gossip/wire/state_parts.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/alerts/lingering_sources.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/cluster/inhibit_codec.h"
#include "edge/core/cluster/inhibit_internal.h"
#include "edge/core/cluster/inhibit_receive.h"
#include "edge/core/node/node.h"

#define BOOT_SALT UINT64_C(0x626f6f74)

/* ---- the set of shared sources ---- */

enum add_result { ADD_OK, ADD_TOO_LONG, ADD_NO_ROOM };

static bool is_sent(const struct edge_sources *s, uint64_t fp)
{
    const struct sent_source *t;

    HASH_FIND(hh, s->sent, &fp, sizeof(fp), t);
    return t != NULL;
}

static enum add_result add_source(struct edge_sources *s, uint64_t fp, struct labels l)
{
    struct sent_source *t;
    size_t bytes;

    buf_reset(&s->buf);
    sources_message_add_begun(&s->buf, l);
    bytes = s->buf.n;
    if (bytes > SOURCE_BYTES_MAX)
        return ADD_TOO_LONG;
    if (HASH_CNT(hh, s->sent) >= SOURCES_MAX || s->sent_bytes + bytes > SOURCES_BYTES_MAX) {
        s->full = true;
        return ADD_NO_ROOM;
    }
    t = xcalloc(1, sizeof(*t));
    *t = (struct sent_source){.fp = fp, .bytes = bytes, .fresh = true};
    HASH_ADD(hh, s->sent, fp, sizeof(t->fp), t);
    s->sent_bytes += bytes;
    s->sent_digest += source_digest(fp);
    *VEC_PUSH(&s->begun) = fp;
    return ADD_OK;
}

static void remove_source(struct edge_sources *s, struct sent_source *t)
{
    if (!t->fresh)
        *VEC_PUSH(&s->ended) = t->fp;
    s->sent_bytes -= t->bytes;
    s->sent_digest -= source_digest(t->fp);
    HASH_DELETE(hh, s->sent, t);
    free(t);
}

void edge_cluster_source_begun(struct edge *e, const struct alert *a, struct arena *scratch)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;

    if (s == NULL || a->overdue || is_sent(s, a->fp))
        return;
    s->count.unsent += add_source(s, a->fp, alert_labels(a, scratch)) != ADD_OK;
}

void edge_cluster_source_ended(struct edge *e, uint64_t fp)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;
    struct sent_source *t;

    if (s == NULL)
        return;
    HASH_FIND(hh, s->sent, &fp, sizeof(fp), t);
    if (t != NULL)
        remove_source(s, t);
}

struct sync_context {
    struct edge *e;
    struct arena *scratch;
};

static bool on_source(uint64_t origin, uint64_t fp, void *arg)
{
    struct sync_context *l = arg;
    struct edge_sources *s = edge_modules(l->e)->cluster->sources;
    const struct alert *a;
    enum add_result r;

    if (origin != INHIBIT_ORIGIN_LOCAL || is_sent(s, fp))
        return true;
    a = alerts_find(edge_alerts(l->e), fp);
    r = a != NULL && !a->overdue ? add_source(s, fp, alert_labels(a, l->scratch)) : ADD_OK;
    arena_reset(l->scratch);
    return r != ADD_NO_ROOM;
}

/* Synchronizes the set of shared sources with the inhibition state. If not all sources fit, the
 * oldest ones are shared. */
static void sync_sources(struct edge *e)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;
    struct sync_context l = {.e = e, .scratch = arena_new(0)};
    struct sent_source *t, *next;
    bool was_full = s->full;

    HASH_ITER (hh, s->sent, t, next) {
        if (!inhibit_has(edge_inhibit(e), INHIBIT_ORIGIN_LOCAL, t->fp))
            remove_source(s, t);
    }
    s->full = false;
    inhibit_each(edge_inhibit(e), on_source, &l);
    s->count.unsent += s->full && !was_full; /* the exact number is unknown, so count one */
    arena_free(l.scratch);
}

/* ---- messages ---- */

static struct sources_message message_header(const struct edge *e, enum sources_kind kind)
{
    const struct edge_cluster *cluster = edge_modules(e)->cluster;
    const struct edge_sources *s = cluster->sources;

    return (struct sources_message){.peer = gossip_self(cluster->base.gossip)->name,
                                    .site = other_sites_own(e),
                                    .kind = kind,
                                    .boot = s->boot,
                                    .seq = s->seq,
                                    .count = HASH_CNT(hh, s->sent),
                                    .digest = s->sent_digest,
                                    .ended = STR_EMPTY};
}

static void add_labels(struct edge *e, struct buf *b, uint64_t fp, struct arena *scratch)
{
    sources_message_add_begun(b, alert_labels(alerts_find(edge_alerts(e), fp), scratch));
    arena_reset(scratch);
}

static void add_begun(struct edge *e, struct buf *b)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    VEC_EACH (&s->begun, uint64_t, fp) {
        struct sent_source *t;

        HASH_FIND(hh, s->sent, fp, sizeof(*fp), t);
        if (t == NULL || !t->fresh)
            continue; /* the source has been removed again, or is listed twice */
        t->fresh = false;
        add_labels(e, b, t->fp, scratch);
        s->count.begun_out++;
    }
}

static bool has_changes(const struct edge_sources *s)
{
    return s->begun.n + s->ended.n > 0;
}

static void schedule_next_diff(struct edge *e, bool change)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;
    int64_t now = cluster->base.now.mono_ms;

    if (change)
        s->next_diff_ms = now + SOURCES_PACE_MS;
    if (change || edge_has_inhibit_rules(e))
        s->quiet_ms = now + SOURCES_LEASE_MS;
    if (change)
        s->renew_ms = now + SOURCES_CONFIRM_MS;
    else
        s->renew_ms = now < s->quiet_ms ? now + SOURCES_RENEW_MS : TIME_NEVER;
}

static void add_lingering(uint64_t fp, int64_t left_ms, void *b)
{
    source_linger_add(b, (struct source_linger){.fp = fp, .left_ms = left_ms});
}

/* Sends a diff to all peers, even if nothing has changed. */
static void send_diff(struct edge *e)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;
    struct sources_message m = message_header(e, SOURCES_DIFF);
    struct buf ended CLEARED = BUF_EMPTY, lingering CLEARED = BUF_EMPTY, data CLEARED = BUF_EMPTY;

    m.seq = ++s->seq;
    VEC_EACH (&s->ended, uint64_t, fp)
        source_fp_add(&ended, *fp);
    m.ended = buf_str(&ended);
    lingering_each_local(e, SOURCES_MAX, add_lingering, &lingering, cluster->base.now);
    m.lingering = buf_str(&lingering);
    sources_message_add(&data, &m);
    add_begun(e, &data);
    (void)cluster_send_all(&cluster->base, STR(PART_SOURCES), buf_str(&data));
    s->count.ended_out += s->ended.n;
    schedule_next_diff(e, has_changes(s));
    s->begun.n = s->ended.n = 0;
}

static void log_unsent(struct edge_sources *s, struct out *out)
{
    if (s->count.unsent < 2 * s->count.unsent_logged || s->count.unsent == 0)
        return;
    s->count.unsent_logged = s->count.unsent;
    OUT_LOG(out, LOG_ERROR, "cluster",
            "too many inhibiting alerts; the newest ones are not shared with peers",
            KV("told", (uint64_t)HASH_CNT(hh, s->sent)), KV("untold_so_far", s->count.unsent));
}

static int64_t next_send_ms(const struct edge_sources *s)
{
    return has_changes(s) ? min_i64(s->renew_ms, s->next_diff_ms) : s->renew_ms;
}

int64_t edge_cluster_send_sources(struct edge *e, struct now now, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;

    if (s == NULL || cluster->base.leaving)
        return TIME_NEVER;
    if (now.mono_ms >= s->renew_ms && s->full)
        sync_sources(e);
    log_unsent(s, out);
    if (now.mono_ms >= next_send_ms(s))
        send_diff(e);
    return min_i64(next_send_ms(s), s->lease_ms);
}

/* ---- messages to one peer ---- */

void edge_sources_send(struct edge *e, struct str peer, struct str data)
{
    (void)cluster_send(&edge_modules(e)->cluster->base, peer, STR(PART_SOURCES),
                       data); /* A failure is harmless, because the request will be repeated. */
}

void edge_sources_answer(struct edge *e, struct str peer, uint64_t question)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct sources_message m;
    struct buf data CLEARED = BUF_EMPTY;

    if (has_changes(s))
        send_diff(e); /* send pending changes first, so that the full set matches the last diff */
    m = message_header(e, SOURCES_FULL_SET);
    m.request_id = question;
    sources_message_add(&data, &m);
    for (const struct sent_source *t = s->sent; t != NULL; t = t->hh.next)
        add_labels(e, &data, t->fp, scratch);
    edge_sources_send(e, peer, buf_str(&data));
    s->count.full_sets_out++;
}

/* ---- life cycle ---- */

void edge_cluster_sources_config(struct edge *e)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;

    if (cluster->sources == NULL)
        return;
    edge_remote_sources_config(e);
    sync_sources(e);
    if (edge_has_inhibit_rules(e))
        cluster->sources->renew_ms = cluster->base.now.mono_ms;
}

void edge_cluster_sources_start(struct edge *e)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    int64_t now = cluster->base.now.mono_ms;
    struct edge_sources *s;

    if (edge_options(e)->no_shared_inhibition)
        return;
    s = xcalloc(1, sizeof(*s));
    s->boot =
        hash_mix(hash_mix(edge_options(e)->seed, BOOT_SALT), (uint64_t)cluster->base.now.wall_ms) |
        1;
    s->questions = s->boot;
    s->last_id = INHIBIT_ORIGIN_LOCAL;
    s->held_bytes_max = SOURCES_HELD_BYTES_MAX;
    s->next_diff_ms = now;
    s->lease_ms = TIME_NEVER;
    /* Peers may still hold sources from the previous run, so announce the new process
     * immediately. */
    s->renew_ms = edge_has_inhibit_rules(e) ? now : TIME_NEVER;
    s->quiet_ms = now + SOURCES_LEASE_MS;
    buf_init(&s->buf, 0);
    cluster->sources = s;
    if (edge_inhibit(e) != NULL)
        sync_sources(e);
}

void edge_cluster_sources_free(struct edge_sources *s)
{
    struct sent_source *t, *next;

    if (s == NULL)
        return;
    HASH_ITER (hh, s->sent, t, next) {
        HASH_DELETE(hh, s->sent, t);
        free(t);
    }
    edge_remote_sources_free(s);
    VEC_CLEAR(&s->begun);
    VEC_CLEAR(&s->ended);
    buf_clear(&s->buf);
    free(s);
}

/* ---- metrics ---- */

static void by_change_and_direction(struct metrics *m, const char *name, const char *change,
                                    const char *direction, uint64_t v)
{
    struct metric_label labels[] = {{"news", str_from(change)}, {"direction", str_from(direction)}};

    metrics_u64(m, name, labels, 2, v);
}

static void by_direction(struct metrics *m, const char *name, uint64_t out, uint64_t in)
{
    metrics_labeled(m, name, "direction", "out", out);
    metrics_labeled(m, name, "direction", "in", in);
}

void edge_cluster_sources_metrics(const struct edge_cluster *cluster, struct metrics *m)
{
    const struct edge_sources *s = cluster->sources;
    const char *name = "tocsin_gossip_sources";

    if (s == NULL)
        return;
    metrics_family(m, name, "gauge",
                   "Number of inhibiting alerts currently shared with peers (out) or received from "
                   "peers (in).");
    by_direction(m, name, HASH_CNT(hh, s->sent), s->held_n);
    name = "tocsin_gossip_sources_total";
    metrics_family(m, name, "counter",
                   "Total number of updates about inhibiting alerts exchanged with peers, by type "
                   "of change and direction.");
    by_change_and_direction(m, name, "begun", "out", s->count.begun_out);
    by_change_and_direction(m, name, "begun", "in", s->count.begun_in);
    by_change_and_direction(m, name, "ended", "out", s->count.ended_out);
    by_change_and_direction(m, name, "ended", "in", s->count.ended_in);
    name = "tocsin_gossip_sources_exchanges_total";
    metrics_family(m, name, "counter",
                   "Total number of times the complete set of inhibiting alerts was sent to (out) "
                   "or received from (in) a peer.");
    by_direction(m, name, s->count.full_sets_out, s->count.full_sets_in);
    name = "tocsin_gossip_sources_refused_total";
    metrics_family(m, name, "counter",
                   "Total number of inhibiting alerts that were not shared (out) or not accepted "
                   "(in) because a limit was exceeded.");
    by_direction(m, name, s->count.unsent, s->count.rejected);
    name = "tocsin_gossip_sources_dropped_total";
    metrics_family(m, name, "counter",
                   "Total number of inhibiting alerts from peers that were removed because the "
                   "peer left or stopped renewing them.");
    metrics_labeled(m, name, "reason", "gone", s->count.dropped[SOURCES_GONE]);
    metrics_labeled(m, name, "reason", "lease", s->count.dropped[SOURCES_LEASE]);
    metrics_counter(m, "tocsin_gossip_sources_ignored_total",
                    "Total number of inhibition messages ignored because they were unsolicited, "
                    "outdated or not from a cluster member.",
                    s->count.ignored);
}
