#include "edge/core/uplink/anti_entropy.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink_internal.h"

#define DIGEST_AFTER_LOSS_MS (5 * MS_PER_S)

/* Returns whether the node has all rows and no batch is in flight. Only then does a digest mismatch
 * indicate a real difference. */
static bool is_comparable(const struct uplink *u, const struct uplink_node *n)
{
    return n->known && n->reachable && n->cursor == spool_high(u->spool) &&
           n->channels[CHANNEL_BACKLOG].send_id == 0 && n->channels[CHANNEL_LIVE].send_id == 0;
}

static void add_to_bucket(const struct spool_row *row, void *arg)
{
    uint64_t *buckets = arg;

    buckets[row->fp % DIGEST_BUCKETS] += hash_mix(row->fp, row->seq);
}

static void write_total(struct json_writer *w, const uint64_t buckets[DIGEST_BUCKETS])
{
    uint64_t total = 0;

    for (size_t i = 0; i < DIGEST_BUCKETS; i++)
        total += buckets[i];
    JSON_PUT(w, KV_HEX("total", total));
}

static void write_buckets(struct json_writer *w, const uint64_t buckets[DIGEST_BUCKETS])
{
    json_key_array(w, "buckets");
    for (size_t i = 0; i < DIGEST_BUCKETS; i++)
        json_add_hex(w, buckets[i]);
    json_close_array(w);
}

static void send_digest(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    uint64_t buckets[DIGEST_BUCKETS] = {0};
    struct json_writer w;
    struct buf b;

    spool_each_firing(u->spool, add_to_bucket, buckets);
    uplink_open_body(u, &b, &w);
    JSON_PUT(&w, KV("high", spool_high(u->spool)), kv_bool("settled", uplink_settled(u, now)));
    if (n->digest_as_total)
        write_total(&w, buckets);
    else
        write_buckets(&w, buckets);
    json_close_object(&w);
    n->channels[CHANNEL_DIGEST].high = spool_high(u->spool);
    n->count.digests++;
    uplink_send(u, n, CHANNEL_DIGEST, "POST", STR("/federation/v1/digests"), &b, now, out);
}

int64_t digest_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    struct channel *c = &n->channels[CHANNEL_DIGEST];

    if (c->send_id != 0 || !is_comparable(u, n) || !channel_has_turn(n, now))
        return TIME_NEVER;
    if (now.mono_ms < c->next_ms)
        return c->next_ms;
    send_digest(u, n, now, out);
    return TIME_NEVER;
}

/* ---- repair ---- */

/* An alert that the global node considers firing, with the version of the row that it has. */
struct have {
    uint64_t fp, epoch, seq;
};

struct repair {
    struct uplink *u;
    bool differs[DIGEST_BUCKETS]; /* the buckets that the response lists as different */
    struct {
        struct have *v;
        size_t n, cap;
    } have;        /* the node's firing alerts in those buckets, sorted by fingerprint */
    uint64_t high; /* the spool's highest sequence number when the digest was sent */
    struct uplink_fps refresh;
    struct uplink_fps suspects;
    size_t overruled;
};

static bool parse_entry(const struct json_view *o, struct have *ret)
{
    const struct json_view *fp, *epoch, *seq;

    if (!json_view_is(o, JSON_ARRAY) || json_view_count(o) != 3)
        return false;
    fp = &o->v[0];
    epoch = &o->v[1];
    seq = &o->v[2];
    if (!json_view_is(fp, JSON_STRING) || !json_view_is_integer(epoch) ||
        !json_view_is_integer(seq) || !str_to_hex_u64(fp->text, &ret->fp))
        return false;
    ret->epoch = json_view_clamped_u64(epoch);
    ret->seq = json_view_clamped_u64(seq);
    return true;
}

static bool parse_remote_alerts(struct repair *r, const struct json_view *have)
{
    JSON_VIEW_EACH (have, list) {
        uint64_t bucket;

        if (!str_to_u64(list->key, &bucket) || bucket >= DIGEST_BUCKETS ||
            !json_view_is(list, JSON_ARRAY))
            return false;
        r->differs[bucket] = true;
        JSON_VIEW_EACH (list, it) {
            struct have h;

            if (!parse_entry(it, &h) || h.fp % DIGEST_BUCKETS != bucket)
                return false;
            *VEC_PUSH(&r->have) = h;
        }
    }
    /* order_by_u64 works here because `fp` is the first member */
    if (r->have.n > 0)
        qsort(r->have.v, r->have.n, sizeof(*r->have.v), order_by_u64);
    return true;
}

/* Checks an alert that is firing at this edge, and marks it for resending if the node lacks its
 * newest row. The exception is an unconfirmed row from a database that had lost rows. If the node
 * received that row and still does not list the alert, it knows of a later resolution, so the alert
 * is marked to be resolved here. */
static void check_local_alert(const struct spool_row *row, void *arg)
{
    struct repair *r = arg;
    const struct have *h;

    if (!r->differs[row->fp % DIGEST_BUCKETS] || row->seq > r->high ||
        r->refresh.n >= DIGEST_REPAIR_MAX)
        return;
    h = r->have.n > 0 ? bsearch(&row->fp, r->have.v, r->have.n, sizeof(*r->have.v), order_by_u64)
                      : NULL;
    if (h == NULL && row->maybe_outdated) {
        *VEC_PUSH(&r->u->overruled) = row->fp;
        r->overruled++;
        return;
    }
    if (h == NULL || h->epoch < spool_epoch(r->u->spool) ||
        (h->epoch == spool_epoch(r->u->spool) && h->seq < row->seq))
        *VEC_PUSH(&r->refresh) = row->fp;
}

/* Collects as suspects the alerts that the node considers firing but that have no row in the
 * spool. */
static void collect_suspects(struct repair *r)
{
    for (size_t i = 0; i < r->have.n && r->suspects.n < DIGEST_REPAIR_MAX; i++) {
        struct spool_row row;

        if (!spool_newest(r->u->spool, r->have.v[i].fp, &row))
            *VEC_PUSH(&r->suspects) = r->have.v[i].fp;
    }
}

/* Returns whether to send a resolution for an alert that is firing only at the node. This happens
 * if the resolution was lost because the node or this edge was restored from a backup. The answer
 * is yes if the alert is known to be resolved, or if the edge is settled and the previous digest
 * found the same difference. */
static bool should_resolve(const struct uplink *u, const struct uplink_node *n, uint64_t fp,
                           struct now now)
{
    if (u->is_resolved != NULL && u->is_resolved(fp, u->is_resolved_arg))
        return true;
    return uplink_settled(u, now) && n->suspects.n > 0 &&
           bsearch(&fp, n->suspects.v, n->suspects.n, sizeof(fp), order_by_u64) != NULL;
}

/* Repairs the differences, treating this edge as the authority for its stream. Resends the alerts
 * that the node lacks, and resolves the alerts that are resolved here or have been unknown here for
 * two digests in a row. */
static void apply_repair(struct uplink *u, struct uplink_node *n, struct repair *r, struct now now,
                         struct out *out)
{
    size_t denied = 0;

    VEC_EACH (&r->refresh, uint64_t, fp)
        n->resent_seq = spool_refresh(u->spool, *fp, now, out);
    VEC_EACH (&r->suspects, uint64_t, fp) {
        if (!should_resolve(u, n, *fp, now))
            continue;
        (void)spool_resolve_unknown(u->spool, *fp, now, out);
        denied++;
    }
    VEC_CLEAR(&n->suspects);
    n->suspects = r->suspects;
    r->suspects = (struct uplink_fps){0};
    u->count.refreshed += r->refresh.n;
    u->count.denied += denied;
    OUT_LOG(out, LOG_WARN, "uplink",
            "firing alerts differ between this edge and a global node; resynchronizing",
            KV("node", n->name), KV("said_again", (uint64_t)r->refresh.n),
            KV("denied", (uint64_t)denied), KV("suspects", (uint64_t)n->suspects.n),
            KV("over", (uint64_t)r->overruled));
}

static void handle_mismatch(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                            const struct json_view *o, struct now now, struct out *out)
{
    struct repair r = {.u = u, .high = sent->high};
    const struct json_view *have = NULL;

    n->count.mismatches++;
    if (JSON_GET(o, NULL, INTO_OBJECT("have", &have)) == 0 && have != NULL &&
        parse_remote_alerts(&r, have)) {
        spool_each_firing(u->spool, check_local_alert, &r);
        collect_suspects(&r);
        apply_repair(u, n, &r, now, out);
    } else {
        u->count.bad_answers++;
    }
    VEC_CLEAR(&r.have);
    VEC_CLEAR(&r.refresh);
    VEC_CLEAR(&r.suspects);
}

void digest_answered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                     const struct engine_delivery *d, struct now now, struct out *out)
{
    struct channel *c = &n->channels[CHANNEL_DIGEST];
    const struct json_view *o = d->status == 200 ? uplink_answer(u, n, d->body, out) : NULL;
    bool match = false, was_total = n->digest_as_total;

    n->digest_as_total = false;
    channel_ok(c, now);
    c->next_ms = now.mono_ms + DIGEST_INTERVAL_MS - rand_between(&u->rand, 0, 3 * MS_PER_S);
    /* After a data loss, compare more often, because the senders are still repeating the forgotten
     * alerts. */
    if (u->lost && !uplink_settled(u, now))
        c->next_ms = now.mono_ms + DIGEST_AFTER_LOSS_MS;
    if (o == NULL || sent->epoch != spool_epoch(u->spool)) {
        c->fails = d->status == 200 ? 0 : c->fails + 1;
    } else if (json_view_find(o, STR("match")) == NULL) {
        /* The node could not compare because rows were in flight, so retry soon. */
        c->next_ms = now.mono_ms + 5 * MS_PER_S;
    } else if (JSON_GET(o, NULL, INTO("match", &match)) == 0 && !match) {
        handle_mismatch(u, n, sent, o, now, out);
        n->lost = n->lost == UINT64_MAX ? spool_high(u->spool) : n->lost;
    } else {
        VEC_CLEAR(&n->suspects);
        n->lost = 0;
        (void)!JSON_GET(o, NULL, INTO("totals", &n->digest_as_total));
    }
    if (was_total && !match)
        c->next_ms = now.mono_ms; /* Only the buckets can show which alerts differ. */
}
