#include "edge/core/cluster/inhibit_receive.h"

#include "common/core/escalation/stale_state.h"
#include "edge/core/alerts/lingering_sources.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/cluster/cluster_internal.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/cluster/inhibit_codec.h"
#include "edge/core/cluster/inhibit_internal.h"
#include "edge/core/cluster/inhibit_send.h"
#include "edge/core/node/node.h"

/* ---- stored sources ---- */

static struct held_source *held_new(uint64_t fp, struct labels l)
{
    size_t bytes = sizeof(struct held_source) + l.n * sizeof(struct label);
    struct held_source *h;
    struct label *v;
    char *text;

    LABELS_EACH (&l, it)
        bytes += it->name.n + it->value.n;
    h = xmalloc(bytes);
    v = (struct label *)(h + 1);
    text = (char *)(v + l.n);
    *h = (struct held_source){.fp = fp, .bytes = bytes, .labels = {.v = v, .n = l.n}};
    for (size_t i = 0; i < l.n; i++) {
        memcpy(text, l.v[i].name.p, l.v[i].name.n);
        v[i].name = (struct str){.p = text, .n = l.v[i].name.n};
        text += l.v[i].name.n;
        memcpy(text, l.v[i].value.p, l.v[i].value.n);
        v[i].value = (struct str){.p = text, .n = l.v[i].value.n};
        text += l.v[i].value.n;
    }
    return h;
}

static struct held_source *held_find(const struct source_origin *o, uint64_t fp)
{
    struct held_source *h;

    HASH_FIND(hh, o->held, &fp, sizeof(fp), h);
    return h;
}

static void held_forget(struct edge_sources *s, struct source_origin *o, struct held_source *h)
{
    s->held_n--;
    s->held_bytes -= h->bytes;
    o->digest -= source_digest(h->fp);
    HASH_DELETE(hh, o->held, h);
    free(h);
}

static void held_drop(struct edge *e, struct source_origin *o, struct held_source *h)
{
    edge_mute_drop_remote_source(e, o->id, h->fp, h->labels);
    held_forget(edge_modules(e)->cluster->sources, o, h);
}

/* Removes a source that has resolved at the peer. */
static void held_end(struct edge *e, struct source_origin *o, struct held_source *h)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;

    cluster->sources->count.ended_in++;
    lingering_put(e, o->id, h->fp, h->labels, cluster->base.now.mono_ms + INHIBITION_LINGER_MS);
    held_drop(e, o, h);
}

/* Adds or refreshes a source of the peer. Returns false if that would exceed a limit. */
static bool held_put(struct edge *e, struct source_origin *o, struct labels l, uint64_t seq)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;
    uint64_t fp = labels_fingerprint(l);
    struct held_source *h = held_find(o, fp);

    if (h == NULL) {
        h = held_new(fp, l);
        if (HASH_CNT(hh, o->held) >= SOURCES_MAX || s->held_bytes + h->bytes > s->held_bytes_max) {
            free(h);
            return false;
        }
        HASH_ADD(hh, o->held, fp, sizeof(h->fp), h);
        s->held_n++;
        s->held_bytes += h->bytes;
        o->digest += source_digest(fp);
        s->count.begun_in++;
        edge_mute_put_remote_source(e, o->id, fp, h->labels);
    }
    h->seq = seq;
    h->mark = s->mark;
    return true;
}

/* Drops all sources of the peer, and ignores its diffs until it has sent a full set again. Returns
 * the number of sources dropped. */
static size_t drop_all(struct edge *e, struct source_origin *o)
{
    size_t n = HASH_CNT(hh, o->held);
    struct held_source *h, *next;

    HASH_ITER (hh, o->held, h, next)
        held_drop(e, o, h);
    o->known = false;
    o->question = 0;
    return n;
}

static void drop_with_reason(struct edge *e, struct source_origin *o, enum sources_dropped why,
                             struct out *out)
{
    size_t n = drop_all(e, o);

    edge_modules(e)->cluster->sources->count.dropped[why] += n;
    if (n > 0)
        OUT_LOG(
            out, LOG_WARN, "cluster",
            "removed the inhibiting alerts shared by a peer that has left or stopped responding",
            KV("peer", str_from(o->name)), KV("sources", (uint64_t)n),
            KV("reason", why == SOURCES_GONE ? "gone" : "lease"));
}

/* Rejects all sources of a peer that exceeds a limit. Keeping an arbitrary subset would make
 * inhibition unpredictable. */
static void reject_peer(struct edge *e, struct source_origin *o, size_t n, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;

    s->count.rejected += n + drop_all(e, o);
    o->ask_ms = cluster->base.now.mono_ms + SOURCES_REJECT_MS;
    OUT_LOG(out, LOG_ERROR, "cluster",
            "too many inhibiting alerts; ignoring all inhibiting alerts shared by this peer",
            KV("peer", str_from(o->name)), KV("held_of_others", (uint64_t)s->held_n));
}

/* ---- peers ---- */

static struct source_origin *origin_find(const struct edge_sources *s, struct str name)
{
    struct source_origin *o;

    HASH_FIND(hh, s->origins, name.p, name.n, o);
    return o;
}

/* Returns the state of the named peer, creating it if necessary. Returns NULL unless the peer is
 * another tocsin edge that is currently in the cluster. */
static struct source_origin *origin_of(struct edge *e, struct str name)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;
    const struct gossip_peer *m = gossip_find(cluster->base.gossip, name);
    struct source_origin *o = origin_find(s, name);

    if (m == NULL || m->self || !m->is_tocsin ||
        (m->state != GOSSIP_ALIVE && m->state != GOSSIP_SUSPECT))
        return NULL;
    if (o != NULL)
        return o;
    o = xcalloc(1, sizeof(*o));
    o->name = xstrndup(name.p, name.n);
    o->id = ++s->last_id;
    o->ask_ms = o->answer_ms = cluster->base.now.mono_ms;
    HASH_ADD_KEYPTR(hh, s->origins, o->name, name.n, o);
    return o;
}

static void origin_free(struct edge_sources *s, struct source_origin *o)
{
    HASH_DELETE(hh, s->origins, o);
    free(o->name);
    free(o);
}

static void request_full_set(struct edge *e, struct source_origin *o)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;
    int64_t now = cluster->base.now.mono_ms;
    struct sources_message m = {.peer = gossip_self(cluster->base.gossip)->name,
                                .kind = SOURCES_REQUEST,
                                .ended = STR_EMPTY};
    struct buf data CLEARED = BUF_EMPTY;

    if (now < o->ask_ms || !edge_has_inhibit_rules(e))
        return;
    o->ask_ms = now + SOURCES_REQUEST_MS;
    o->question = m.request_id = ++s->questions;
    sources_message_add(&data, &m);
    edge_sources_send(e, str_from(o->name), buf_str(&data));
}

void edge_cluster_sources_joined(struct edge *e, struct str peer)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct source_origin *o = cluster->sources != NULL ? origin_of(e, peer) : NULL;

    if (o == NULL || !edge_has_inhibit_rules(e))
        return;
    request_full_set(e, o);
    /* Send a diff now, because the peer may still hold sources from an earlier run of this edge. */
    cluster->sources->renew_ms = cluster->base.now.mono_ms;
}

void edge_cluster_sources_gone(struct edge *e, struct str peer, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct source_origin *o = cluster->sources != NULL ? origin_find(cluster->sources, peer) : NULL;

    if (o == NULL)
        return;
    drop_with_reason(e, o, SOURCES_GONE, out);
    origin_free(cluster->sources, o);
}

/* ---- receiving ---- */

/* Returns whether the stored sources of the peer match the count and digest in its message. If they
 * do, the lease is renewed. */
static bool renew_if_matching(struct edge *e, struct source_origin *o,
                              const struct sources_message *m)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;

    if (m->count != HASH_CNT(hh, o->held) || m->digest != o->digest)
        return false;
    o->until_ms = cluster->base.now.mono_ms + SOURCES_LEASE_MS;
    s->lease_ms = min_i64(s->lease_ms, o->until_ms);
    return true;
}

static bool apply_added(struct edge *e, struct source_origin *o, const struct sources_message *m,
                        struct out *out)
{
    for (size_t i = 0; i < m->begun_n; i++) {
        if (!held_put(e, o, m->begun[i], m->seq)) {
            reject_peer(e, o, m->begun_n - i, out);
            return false;
        }
    }
    return true;
}

static void apply_removed(struct edge *e, struct source_origin *o, const struct sources_message *m)
{
    for (size_t i = 0; i < m->ended.n / SOURCE_FP_BYTES; i++) {
        struct held_source *h = held_find(o, source_fp_at(m->ended, i));

        if (h == NULL || h->seq >= m->seq)
            continue; /* the source is unknown, or a later message has added it again */
        held_end(e, o, h);
    }
}

/* Only the peer knows whether a resolve is in doubt. It must keep confirming a long doubt. */
static void apply_lingering(struct edge *e, const struct source_origin *o,
                            const struct sources_message *m)
{
    int64_t now = edge_modules(e)->cluster->base.now.mono_ms;

    for (size_t i = 0; i < m->lingering.n / SOURCE_LINGER_BYTES; i++) {
        struct source_linger l = source_linger_at(m->lingering, i);

        (void)lingering_set_end(e, o->id, l.fp, now + min_i64(l.left_ms, SOURCES_LEASE_MS));
    }
}

static void receive_diff(struct edge *e, struct source_origin *o, const struct sources_message *m,
                         struct out *out)
{
    if (!o->known || o->boot != m->boot) {
        if (o->pending_boot != m->boot || o->pending_seq < m->seq)
            o->pending_seq = m->seq;
        o->pending_boot = m->boot;
        request_full_set(e, o);
        return;
    }
    apply_removed(e, o, m);
    if (m->seq <= o->seq) {
        edge_modules(e)->cluster->sources->count.ignored++;
        return;
    }
    o->seq = m->seq;
    apply_lingering(e, o, m);
    if (apply_added(e, o, m, out) && !renew_if_matching(e, o, m))
        request_full_set(e, o);
}

/* Returns whether a newer message has already arrived from the same process. */
static bool is_outdated(const struct source_origin *o, const struct sources_message *m)
{
    if (o->known && o->boot == m->boot)
        return m->seq < o->seq;
    return o->pending_boot == m->boot && m->seq < o->pending_seq;
}

static void receive_full_set(struct edge *e, struct source_origin *o,
                             const struct sources_message *m, struct out *out)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;
    struct held_source *h, *next;

    if (o->question == 0 || m->request_id != o->question || is_outdated(o, m)) {
        s->count.ignored++;
        return;
    }
    o->question = 0;
    o->known = true;
    o->boot = m->boot;
    o->seq = m->seq;
    s->count.full_sets_in++;
    s->mark++;
    if (!apply_added(e, o, m, out))
        return;
    HASH_ITER (hh, o->held, h, next) {
        if (h->mark == s->mark)
            continue;
        held_end(e, o, h);
    }
    if (!renew_if_matching(e, o, m)) /* the full set does not match its own count and digest */
        (void)drop_all(e, o);
}

static void receive_request(struct edge *e, struct source_origin *o,
                            const struct sources_message *m)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    int64_t now = cluster->base.now.mono_ms;

    if (now < o->answer_ms || (!edge_has_inhibit_rules(e) && cluster->sources->sent == NULL))
        return;
    o->answer_ms = now + SOURCES_ANSWER_MS;
    edge_sources_answer(e, str_from(o->name), m->request_id);
}

static void receive_message(struct edge *e, struct source_origin *o,
                            const struct sources_message *m, struct out *out)
{
    if (m->kind == SOURCES_REQUEST)
        receive_request(e, o, m);
    else if (other_sites_note(e, m->site)) /* Its sources would hide this site's alerts. */
        (void)drop_all(e, o);
    else if (!edge_has_inhibit_rules(e))
        return;
    else if (m->kind == SOURCES_DIFF)
        receive_diff(e, o, m, out);
    else if (m->kind == SOURCES_FULL_SET)
        receive_full_set(e, o, m, out);
}

int edge_cluster_receive_sources(struct edge *e, const struct received_part *in, struct out *out)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;
    struct source_origin *o;
    struct sources_message m;
    struct arena *a CLEARED_ARENA = NULL;
    struct err err;
    int r;

    if (s == NULL)
        return 0;
    a = arena_new(0);
    r = sources_message_read(in->part.data, a, &m, &err);
    if (r >= 0) {
        o = origin_of(e, m.peer);
        if (o == NULL)
            s->count.ignored++;
        else
            receive_message(e, o, &m, out);
    }
    return r;
}

/* ---- timers and reloads ---- */

void edge_cluster_run_sources(struct edge *e, struct out *out)
{
    struct edge_cluster *cluster = edge_modules(e)->cluster;
    struct edge_sources *s = cluster->sources;
    int64_t now = cluster->base.now.mono_ms;

    if (s == NULL || now < s->lease_ms)
        return;
    s->lease_ms = TIME_NEVER;
    for (struct source_origin *o = s->origins; o != NULL; o = o->hh.next) {
        if (o->known && now >= o->until_ms)
            drop_with_reason(e, o, SOURCES_LEASE, out);
        else if (o->known)
            s->lease_ms = min_i64(s->lease_ms, o->until_ms);
    }
}

void edge_remote_sources_config(struct edge *e)
{
    struct edge_sources *s = edge_modules(e)->cluster->sources;

    for (struct source_origin *o = s->origins; o != NULL; o = o->hh.next) {
        if (!edge_has_inhibit_rules(e))
            (void)drop_all(e, o);
        for (const struct held_source *h = o->held; h != NULL; h = h->hh.next)
            edge_mute_put_remote_source(e, o->id, h->fp, h->labels);
    }
}

void edge_remote_sources_free(struct edge_sources *s)
{
    struct source_origin *o, *next;

    HASH_ITER (hh, s->origins, o, next) {
        struct held_source *h, *after;

        HASH_ITER (hh, o->held, h, after)
            held_forget(s, o, h);
        origin_free(s, o);
    }
}
