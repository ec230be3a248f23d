#include "edge/core/uplink/heartbeat.h"

#include "common/base/json/json_output.h"
#include "common/core/model/protocol.h"
#include "common/core/model/reported_clock.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/batches.h"
#include "edge/core/uplink/clock_samples.h"
#include "edge/core/uplink/fast_failover.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/previous_release.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink_internal.h"

static void write_echo(const struct uplink *u, size_t i, struct json_writer *w)
{
    const struct edge_duty_node *d = &u->duty.nodes[i];

    json_key_object(w, "echo");
    JSON_PUT(w, KV("node", d->name), KV("boot", d->token.boot), KV("mono_ms", d->token.mono_ms));
    json_close_object(w);
}

static void write_globals(const struct uplink *u, size_t i, struct now now, struct json_writer *w)
{
    json_key_array(w, "globals");
    for (size_t j = 0; j < u->nodes_n; j++) {
        if (j == i || !u->duty.nodes[j].has_token)
            continue;
        JSON_OBJECT(w, KV("name", u->nodes[j]->name),
                    KV("heard_ms", now.mono_ms - u->nodes[j]->last_answer_ms));
    }
    json_close_array(w);
}

/* The list can be large, so it is sent only to a node that does not know its hash. */
static void write_hub_sites(const struct hub_sites *hub, bool with_list, struct json_writer *w)
{
    json_key_object(w, "reports_for");
    JSON_PUT(w, KV_HEX("hash", hub->hash));
    if (with_list) {
        json_put_str(w, "label", hub->label);
        json_key_array(w, "sites");
        for (size_t i = 0; i < hub->sites_n; i++)
            json_add_str(w, hub->sites[i]);
        json_close_array(w);
    }
    json_close_object(w);
}

static void send_heartbeat(struct uplink *u, struct uplink_node *n, size_t i, struct now now,
                           struct out *out)
{
    struct config_hashes hashes = u->config->hashes;
    struct json_writer w;
    struct buf b;

    hashes.of[CONFIG_PART_LOGINS] = (uint32_t)out_logins(out)->hash;
    uplink_open_body(u, &b, &w);
    JSON_PUT(&w, KV("boot", u->boot), KV("high", spool_high(u->spool)),
             kv_bool("settled", uplink_settled(u, now)), KV("up_ms", now.mono_ms - u->started_ms),
             KV("firing", spool_stats(u->spool).firing), KV("protocol", PROTOCOL));
    json_put_flag(&w, "snapshots", u->config->share.enabled);
    json_put_flag(&w, "short_lease", u->duty.fast.enabled);
    previous_release_put_heartbeat_flags(&w);
    u->duty.nodes[i].needs_heartbeat = false;
    n->echoed = edge_duty_may_echo(&u->duty, i, now.mono_ms) &&
                !failover_uses_short_lease(&u->duty, i, now.mono_ms);
    if (n->echoed) {
        write_echo(u, i, &w);
        edge_duty_echo_sent(&u->duty, i, now.mono_ms);
        n->count.grants++;
        out_ledger(out, &(struct ledger_row){.verdict = LEDGER_GRANT_SENT,
                                             .site = u->config->site,
                                             .node = str_from(n->name),
                                             .stream = spool_stream(u->spool),
                                             .until_mono_ms = u->duty.until_ms});
    }
    if (failover_is_recent(&u->duty, now.mono_ms))
        json_put_bool(&w, "failover", true);
    /* With each heartbeat, also gossip the state of the grant to the site's other edges. */
    u->duty.must_announce = true;
    JSON_PUT(&w, KV("holder", uplink_holder(u, now)),
             KV("granter", edge_duty_granter(&u->duty, now.mono_ms)));
    json_put_bool(&w, "standby", u->config->standby.steps_n > 0);
    if (u->config->standby.steps_n > 0)
        json_put_str(&w, "standby_url",
                     u->config->web_url.n > 0 ? u->config->web_url : u->external_url);
    if (u->config->standby.needs_roster)
        JSON_PUT(&w, KV_HEX("roster", u->roster.hash(u->roster.arg)));
    if (u->config->reports_for.sites_n > 0)
        write_hub_sites(&u->config->reports_for, n->wants_hub_sites, &w);
    write_globals(u, i, now, &w);
    config_hashes_put(&w, &hashes);
    orphaned_alerts_write(&n->orphaned, now, &w);
    JSON_PUT(&w, KV("wall_ms", now.wall_ms - u->clock_corrected_ms),
             KV("corrected_ms", u->clock_corrected_ms));
    if (uplink_clock_is_outvoted(u, str_from(n->name), now))
        json_put_bool(&w, "clock_outvoted", true);
    json_close_object(&w);
    uplink_send(u, n, CHANNEL_HEARTBEAT, "POST", STR("/federation/v1/heartbeats"), &b, now, out);
}

int64_t heartbeat_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    struct channel *c = &n->channels[CHANNEL_HEARTBEAT];
    size_t i = uplink_index(u, n);
    bool urgent = edge_duty_grant_is_urgent(&u->duty, now.mono_ms) ||
                  failover_needs_full_lease(&u->duty, i, now.mono_ms);

    if (c->send_id != 0)
        return TIME_NEVER;
    u->duty.nodes[i].needs_heartbeat |=
        orphaned_alerts_check(&n->orphaned, u->check_orphan, u->check_orphan_arg, now, out);
    /* If this edge has no running grant, it is possible that no other edge has one either. Send the
     * grant immediately instead of waiting for the heartbeat interval. */
    if (channel_idle(c, now) || u->duty.nodes[i].needs_heartbeat ||
        (urgent && edge_duty_may_echo(&u->duty, i, now.mono_ms)))
        send_heartbeat(u, n, i, now, out);
    return c->send_id != 0 ? TIME_NEVER
                           : min_i64(c->next_ms, orphaned_alerts_next_ms(&n->orphaned));
}

static bool parse_token(const struct json_view *o, const struct uplink_node *n,
                        struct edge_duty_token *ret)
{
    const struct json_view *token = NULL;
    struct str node = STR_EMPTY, boot = STR_EMPTY;

    if (JSON_GET(o, NULL, INTO_OBJECT("token", &token)) < 0 || token == NULL ||
        JSON_GET(token, NULL, INTO("node", &node), INTO("boot", &boot),
                 INTO("mono_ms", &ret->mono_ms)) < 0)
        return false;
    if (!str_eq_c(node, n->name) || boot.n == 0 || boot.n > DUTY_BOOT_CHARS)
        return false;
    memcpy(ret->boot, boot.p, boot.n);
    ret->boot[boot.n] = '\0';
    return true;
}

/* Parses one entry of "streams". Returns false if it is malformed or the stream is not live. */
static bool parse_other(const struct json_view *o, struct edge_duty_other *ret, bool *ret_grants)
{
    struct str node = STR_EMPTY, holder = STR_EMPTY;
    bool live = false, grants = false;

    if (!json_view_is(o, JSON_OBJECT) ||
        JSON_GET(o, NULL, INTO("node", &node), INTO("holder", &holder), INTO("live", &live),
                 INTO("grants", &grants)) < 0)
        return false;
    if (!live || !identity_name_valid(node) || holder.n > IDENTITY_NAME_MAX)
        return false;
    *ret = (struct edge_duty_other){0};
    memcpy(ret->node, node.p, node.n);
    if (holder.n > 0)
        memcpy(ret->holder, holder.p, holder.n);
    *ret_grants = grants;
    return true;
}

/* Reads the node's view of the site's other edges. Records the live edge with the lowest name,
 * whether any edge grants paging duty to the node, and whether such an edge sorts before this
 * one. */
static void read_streams(struct uplink *u, struct uplink_node *n, const struct json_view *o,
                         struct now now)
{
    size_t at = uplink_index(u, n);
    struct edge_duty_node *node = &u->duty.nodes[at];
    const struct json_view *list = NULL;

    n->lowest = (struct edge_duty_other){0};
    node->granted_by_earlier_edge = node->granted_by_other_edge = false;
    if (JSON_GET(o, NULL, INTO_ARRAY("streams", &list)) < 0)
        return;
    JSON_VIEW_EACH (list, it) {
        struct edge_duty_other other;
        bool grants;

        if (!parse_other(it, &other, &grants) || strcmp(other.node, u->node) == 0)
            continue;
        node->granted_by_other_edge |= grants;
        node->granted_by_earlier_edge |= grants && strcmp(other.node, u->node) < 0;
        if (grants)
            edge_duty_confirmed(&u->duty, at, now.mono_ms);
        if (n->lowest.node[0] == '\0' || strcmp(other.node, n->lowest.node) < 0)
            n->lowest = other;
    }
}

/* Picks the lowest-named other edge among the reports of all responding nodes, and passes it to the
 * paging duty state. If several nodes report the same edge, the report of `newest` wins. */
static void update_lowest_edge(struct uplink *u, const struct uplink_node *newest)
{
    const struct edge_duty_other *lowest = NULL;

    if (newest->lowest.node[0] != '\0')
        lowest = &newest->lowest;
    for (size_t i = 0; i < u->nodes_n; i++) {
        const struct edge_duty_other *o = &u->nodes[i]->lowest;

        if (!u->duty.nodes[i].responding || o->node[0] == '\0')
            continue;
        if (lowest == NULL || strcmp(o->node, lowest->node) < 0)
            lowest = o;
    }
    edge_duty_set_others(&u->duty, lowest);
}

/* Measures the node's clock offset from a heartbeat response. */
static void measure_clock(const struct uplink *u, struct uplink_node *n, const struct channel *sent,
                          const struct json_view *o, struct now now)
{
    int64_t wall_ms = 0, corrected_ms = 0, one_way_ms = (now.mono_ms - sent->sent_ms) / 2;

    if (JSON_GET(o, NULL, INTO("wall_ms", &wall_ms), INTO("corrected_ms", &corrected_ms)) < 0 ||
        wall_ms == 0 || !reported_clock_is_valid(wall_ms, corrected_ms))
        return;
    n->clock_corrected_ms = corrected_ms;
    n->clock_ahead_ms = wall_ms + one_way_ms - (now.wall_ms - u->clock_corrected_ms);
    n->clock_mono_ms = now.mono_ms;
}

void heartbeat_note_storage(struct edge_duty_node *node, bool failing, struct out *out)
{
    if (failing && !node->storage_failing)
        OUT_LOG(out, LOG_WARN, "duty",
                "global node cannot write to its disk; preferring other nodes for paging duty",
                KV("node", node->name));
    node->storage_failing = failing;
}

static bool handle_response(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                            const struct json_view *o, struct now now, struct out *out)
{
    struct edge_duty_token token;
    bool released = false, vacant = false, short_lease = false, connected = !n->known;
    bool storage_failing = false, wants_hub_sites = false, accepts_snapshots = false;

    if (!parse_token(o, n, &token) ||
        JSON_GET(o, NULL, INTO("released", &released), INTO("vacant", &vacant),
                 INTO("short_lease", &short_lease), INTO("storage_failing", &storage_failing),
                 INTO("wants_reports_for", &wants_hub_sites),
                 INTO("snapshots", &accepts_snapshots)) < 0)
        return false;
    if (!lanes_position(u, n, sent, o, now, out))
        return false;
    if (n->echoed)
        edge_duty_confirmed(&u->duty, uplink_index(u, n), now.mono_ms);
    heartbeat_note_storage(&u->duty.nodes[uplink_index(u, n)], storage_failing, out);
    edge_duty_answered(&u->duty, uplink_index(u, n), &token, released, now.mono_ms);
    edge_duty_set_vacant(&u->duty, uplink_index(u, n), vacant, now.mono_ms);
    u->duty.nodes[uplink_index(u, n)].offers_short_lease = short_lease;
    read_streams(u, n, o, now);
    if (u->check_orphan != NULL)
        orphaned_alerts_read(&n->orphaned, o, sent->sent_ms);
    if (JSON_GET(o, NULL, INTO("edges", &n->edges)) < 0)
        n->edges = 0;
    n->accepts_snapshots = accepts_snapshots;
    u->duty.nodes[uplink_index(u, n)].needs_heartbeat |= wants_hub_sites && !n->wants_hub_sites;
    n->wants_hub_sites = wants_hub_sites;
    measure_clock(u, n, sent, o, now);
    update_lowest_edge(u, n);
    if (connected)
        n->channels[CHANNEL_DIGEST].next_ms = now.mono_ms;
    return true;
}

void heartbeat_delivered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                         const struct engine_delivery *d, struct now now, struct out *out)
{
    struct channel *c = &n->channels[CHANNEL_HEARTBEAT];
    int64_t interval = u->config->heartbeat_ms;
    const struct json_view *o = NULL;

    if (d->outcome == SEND_NOT_SENT && n->echoed)
        edge_duty_echo_not_sent(&u->duty);
    if (d->outcome == SEND_ANSWERED && d->status == 200)
        o = uplink_answer(u, n, d->body, out);
    if (o != NULL && handle_response(u, n, sent, o, now, out)) {
        channel_ok(c, now);
        c->next_ms = sent->sent_ms + interval - rand_between(&u->rand, 0, interval / 10);
    } else {
        if (d->outcome == SEND_ANSWERED && c->fails == 0)
            OUT_LOG(out, LOG_WARN, "uplink",
                    "global node rejected a heartbeat or sent an invalid response",
                    KV("node", n->name), KV("status", d->status), KV("error", d->body));
        c->fails++;
        c->next_ms = now.mono_ms + UPLINK_RETRY_HEARTBEAT_MS + rand_between(&u->rand, 0, 200);
        n->count.heartbeats_failed++;
        edge_duty_failed(&u->duty, uplink_index(u, n));
        u->duty.must_announce = true;
        update_lowest_edge(u, n);
    }
    n->echoed = false;
}
