#include "edge/core/uplink/mirror_relay.h"

#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/previous_release.h"
#include "edge/core/uplink/uplink_internal.h"

/* Delay before the next poll, if a poll returned immediately with nothing new. */
#define POLL_PAUSE_MS MS_PER_S
/* The pause before mirrors that could not be stored are polled again. A request for a probe arrives
 * in a poll's response, so the pause must be well below the 2 s for which a node awaits a probe. */
#define UNSTORED_PAUSE_MS 500
/* After this time without a commit, polling resumes without confirming the mirrors. */
#define POLL_COMMIT_WAIT_MS (10 * MS_PER_S)
/* Each commit rewrites partly filled database pages, so in an alert storm the responses of all
 * nodes share one commit. */
#define STORM_MIRRORS 16
#define STORM_COMMIT_DELAY_MS 50

static void send_poll(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    struct str stream = spool_stream(u->spool);
    struct str path = arena_fmt(out_arena(out),
                                "/federation/v1/directives?stream=" STR_FMT
                                "&epoch=%llu&since=%llu" PREVIOUS_RELEASE_POLL_PARAMETERS,
                                STR_ARG(stream), (unsigned long long)n->poll_epoch,
                                (unsigned long long)n->poll_since);

    uplink_send(u, n, CHANNEL_POLL, "GET", path, NULL, now, out);
}

static void send_journal(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    JSON_PUT(&w, KV("v", 1), KV("stream", spool_stream(u->spool)));
    n->channels[CHANNEL_JOURNAL].rows = edge_mirrors_write_journal(
        u->mirrors, uplink_index(u, n), n->journal_max, n->bytes_max, n->invites_offers, &w);
    u->standby.write_journal(uplink_index(u, n), now, &w, u->standby.arg);
    json_close_object(&w);
    uplink_send(u, n, CHANNEL_JOURNAL, "POST", STR("/federation/v1/journal"), &b, now, out);
}

static int64_t run_channel(struct uplink *u, struct uplink_node *n, enum channel_kind kind,
                           void (*send)(struct uplink *, struct uplink_node *, struct now,
                                        struct out *),
                           struct now now, struct out *out)
{
    struct channel *c = &n->channels[kind];

    if (kind != CHANNEL_POLL && !channel_has_turn(n, now))
        return TIME_NEVER;
    if (channel_idle(c, now))
        send(u, n, now, out);
    return c->send_id != 0 ? TIME_NEVER : c->next_ms;
}

/* Returns whether polling must wait, for at most UPLINK_OWN_WAIT_MS, until the node has its own
 * mirrors back. A node with a new or restored database would otherwise publish outdated state under
 * a newer epoch, which would overwrite later acknowledgements. */
static bool waits_for_own_mirrors(const struct uplink *u, struct uplink_node *n, struct now now)
{
    if (!edge_mirrors_lacking_own(u->mirrors, uplink_index(u, n)))
        n->lacks_own_since_ms = TIME_NEVER;
    else if (n->lacks_own_since_ms == TIME_NEVER)
        n->lacks_own_since_ms = now.mono_ms;
    return n->lacks_own_since_ms != TIME_NEVER &&
           now.mono_ms < n->lacks_own_since_ms + UPLINK_OWN_WAIT_MS;
}

/* A restarted node may have been restored from a backup. Before it pages again, it is sent the
 * mirrors of all open incidents, which include its own and the acknowledgements from other
 * nodes. */
void relay_note_boot(struct uplink *u, struct uplink_node *n)
{
    size_t i = uplink_index(u, n);
    const struct edge_duty_node *d = &u->duty.nodes[i];

    if (!d->has_token || strcmp(n->boot, d->token.boot) == 0)
        return;
    if (n->boot[0] != '\0')
        edge_mirrors_forget_receipts(u->mirrors, i, true);
    u->standby.on_receipts_lost(BIT(i), u->standby.arg);
    memcpy(n->boot, d->token.boot, sizeof(n->boot));
}

int64_t relay_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    int64_t wake = TIME_NEVER;

    edge_mirrors_expire(u->mirrors, now, out);
    if (!n->known || !n->reachable)
        return TIME_NEVER;
    if (n->poll_txn != 0 && now.mono_ms >= n->poll_wait_until_ms) {
        n->poll_txn = 0;
        u->is_store_stalled = true;
    }
    if (waits_for_own_mirrors(u, n, now))
        wake = n->lacks_own_since_ms + UPLINK_OWN_WAIT_MS;
    else if (n->poll_txn != 0)
        wake = n->poll_wait_until_ms;
    else
        wake = run_channel(u, n, CHANNEL_POLL, send_poll, now, out);
    if (edge_mirrors_lacking(u->mirrors, uplink_index(u, n)) ||
        u->standby.lacks_records(uplink_index(u, n), u->standby.arg))
        wake = min_i64(wake, run_channel(u, n, CHANNEL_JOURNAL, send_journal, now, out));
    return wake;
}

/* Advances the poll position, which confirms the received mirrors to the node, once they are in the
 * database. Even mirrors that were already known may have to wait, because their copy from another
 * node may not be committed yet. */
static void confirm_when_stored(struct uplink *u, struct uplink_node *n, struct now now)
{
    if (u->mirrors_txn != 0 && !u->is_store_stalled) {
        n->poll_txn = u->mirrors_txn;
        n->poll_wait_until_ms = now.mono_ms + POLL_COMMIT_WAIT_MS;
    } else if (u->mirrors_txn != 0 || u->rows_lost) {
        /* The mirrors may not be stored, so poll again later without confirming them. */
        channel_hold(&n->channels[CHANNEL_POLL], UNSTORED_PAUSE_MS, now);
    } else {
        n->poll_epoch = n->poll_pending_epoch;
        n->poll_since = n->poll_pending_since;
    }
}

void relay_poll_answered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                         const struct engine_delivery *d, struct now now, struct out *out)
{
    struct channel *c = &n->channels[CHANNEL_POLL];
    const struct json_view *o = d->status == 200 ? uplink_answer(u, n, d->body, out) : NULL;
    const struct json_view *list = NULL;
    uint64_t epoch = 0, upto = 0, probe = 0;
    bool moved, released = false;

    if (o == NULL || JSON_GET(o, NULL, INTO("epoch", &epoch), INTO("upto", &upto),
                              INTO_ARRAY("mirrors", &list)) < 0) {
        channel_fail(u, c, now);
        return;
    }
    if (JSON_GET(o, NULL, INTO("released", &released)) == 0 && released)
        edge_duty_released(&u->duty, uplink_index(u, n), now.mono_ms);
    u->standby.on_directives(o, out, u->standby.arg);
    if (u->config->standby.needs_roster && json_view_find(o, STR("roster")) != NULL)
        u->roster.on_roster(o, out, u->roster.arg);
    channel_ok(c, now);
    moved = epoch != n->poll_epoch || upto != n->poll_since;
    if (JSON_GET(o, NULL, INTO_HEX("probe", &probe)) == 0 && probe != 0 && probe != n->probe) {
        n->probe = probe;
        free(u->probe_request);
        u->probe_request = xstrndup(d->body.p, d->body.n);
    } else if (!moved && now.mono_ms - sent->sent_ms < POLL_PAUSE_MS) {
        c->next_ms = now.mono_ms + POLL_PAUSE_MS;
    }
    /* A different epoch means that the node's database is new or was restored from a backup. */
    if (n->poll_epoch != 0 && epoch != n->poll_epoch)
        edge_mirrors_forget_receipts(u->mirrors, uplink_index(u, n), false);
    if (waits_for_own_mirrors(u, n, now)) {
        n->poll_epoch = epoch; /* discard this response and poll from the beginning later */
        n->poll_since = 0;
    } else if (moved) {
        size_t updated = edge_mirrors_merge(u->mirrors, list, uplink_index(u, n), now, out);

        if (updated > 0)
            u->mirrors_txn = out_txn(out);
        if (updated >= STORM_MIRRORS)
            out_delay_rows(out, STORM_COMMIT_DELAY_MS);
        n->poll_pending_epoch = epoch;
        n->poll_pending_since = upto;
        confirm_when_stored(u, n, now);
    }
}

void relay_stored(struct uplink_node *n, uint64_t txn, enum store_result result, struct now now)
{
    if (n->poll_txn == 0 || txn < n->poll_txn)
        return;
    n->poll_txn = 0;
    if (result == STORE_OK) {
        n->poll_epoch = n->poll_pending_epoch;
        n->poll_since = n->poll_pending_since;
    } else {
        /* The mirrors were not stored, so poll again later without confirming them. */
        channel_hold(&n->channels[CHANNEL_POLL], UNSTORED_PAUSE_MS, now);
    }
}

/* Handles a rejected journal request. One bad mirror must not block the others, so the request size
 * is halved until that mirror is found, and the mirror is then skipped. */
static void handle_rejected_journal(struct uplink *u, struct uplink_node *n,
                                    const struct engine_delivery *d, struct out *out)
{
    size_t rows = n->channels[CHANNEL_JOURNAL].rows;
    uint64_t left_out;

    n->journal_max = rows > 1 ? rows / 2 : 1;
    edge_mirrors_journal_done(u->mirrors, uplink_index(u, n), rows <= 1);
    u->standby.on_journal_done(uplink_index(u, n), rows <= 1, u->standby.arg);
    if (rows > 1)
        return;
    left_out = ++u->count.mirrors_left_out;
    if ((left_out & (left_out - 1)) == 0) /* log only when the count is a power of two */
        OUT_LOG(out, LOG_ERROR, "uplink",
                "global node rejected a replicated state record; skipping it", KV("node", n->name),
                KV("status", d->status), KV("error", d->body), KV("times", left_out));
}

/* Returns whether the response confirms the request, except for the offered mirrors that the node
 * wants. */
static bool read_receipt(struct uplink *u, struct uplink_node *n, const struct engine_delivery *d,
                         struct out *out)
{
    const struct json_view *o = NULL, *wanted = NULL;
    bool receipt = false;

    if (d->outcome == SEND_ANSWERED && d->status == 200)
        o = uplink_answer(u, n, d->body, out);
    if (o == NULL)
        return false;
    n->invites_offers = false;
    if (JSON_GET(o, NULL, INTO("receipt", &receipt), INTO_ARRAY("wanted", &wanted),
                 INTO("offer", &n->invites_offers)) < 0)
        return false;
    edge_mirrors_note_wanted(u->mirrors, uplink_index(u, n), wanted);
    return receipt;
}

void relay_journal_delivered(struct uplink *u, struct uplink_node *n,
                             const struct engine_delivery *d, struct now now, struct out *out)
{
    struct channel *c = &n->channels[CHANNEL_JOURNAL];

    if (d->outcome == SEND_ANSWERED && (d->status == 400 || d->status == 413 || d->status == 422)) {
        handle_rejected_journal(u, n, d, out);
        channel_ok(c, now);
        return;
    }
    if (read_receipt(u, n, d, out)) {
        edge_mirrors_journal_done(u->mirrors, uplink_index(u, n), true);
        u->standby.on_journal_done(uplink_index(u, n), true, u->standby.arg);
        n->journal_max = min_i64(2 * (int64_t)n->journal_max, EDGE_MIRRORS_JOURNAL_MAX);
        channel_ok(c, now);
        return;
    }
    edge_mirrors_journal_done(u->mirrors, uplink_index(u, n), false);
    u->standby.on_journal_done(uplink_index(u, n), false, u->standby.arg);
    if (d->outcome == SEND_ANSWERED)
        channel_fail(u, c, now);
}

/* ---- mirrors from other edges ---- */

const struct edge_mirrors *relay_cache(const struct uplink *u)
{
    return u->mirrors;
}

size_t relay_failing_nodes(const struct uplink *u, struct str *ret)
{
    size_t n = 0;

    for (size_t i = 0; i < u->nodes_n; i++) {
        if (!u->nodes[i]->reachable || !u->duty.nodes[i].responding)
            ret[n++] = str_from(u->nodes[i]->name);
    }
    return n;
}

size_t relay_merge_from_peer(struct uplink *u, const struct json_view *list, struct now now,
                             struct out *out)
{
    size_t updated = edge_mirrors_merge(u->mirrors, list, EDGE_MIRRORS_FROM_PEER, now, out);

    if (updated > 0)
        u->mirrors_txn = out_txn(out);
    return updated;
}
