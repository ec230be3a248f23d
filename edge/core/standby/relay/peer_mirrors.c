#include "edge/core/standby/relay/peer_mirrors.h"

#include "common/base/json/json_fields.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/config/config.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/standby/site_key_and_settings.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/mirror_cache.h"
#include "edge/core/uplink/mirror_relay.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

#include <errno.h>

#define CONNECTION_EVERY 10 /* Some requests use a connection, in case packets are blocked. */

struct peer_mirrors {
    int64_t ask_mono_ms;
    uint64_t requests;
    int64_t second; /* The second on the monotonic clock to which `responses` applies. */
    unsigned responses;
    uint64_t sent, applied, unsigned_messages;
};

struct peer_mirrors *peer_mirrors_new(void)
{
    return xcalloc(1, sizeof(struct peer_mirrors));
}

void peer_mirrors_free(struct peer_mirrors *p)
{
    free(p);
}

static bool is_enabled(const struct edge *e)
{
    return edge_is_federated(e) && gossip_parts_can_send(e) && edge_standby(e)->key[0] != '\0';
}

static void begin_message(const struct edge *e, struct json_writer *w, struct buf *b)
{
    json_begin(w, b);
    JSON_PUT(w, KV("group", edge_options(e)->group), KV("from", edge_options(e)->cluster.name));
}

static void send_signed(struct edge *e, struct str peer, struct str text, bool allow_packet)
{
    struct buf b CLEARED = BUF_EMPTY;

    text = standby_signed_message(edge_standby(e), text, &b);
    (void)gossip_parts_send_to(e, peer, STR(PART_PEER_MIRRORS), text, allow_packet);
}

/* ---- requests ---- */

int64_t peer_mirrors_send(struct edge *e, struct now now, struct out *out)
{
    struct peer_mirrors *p = edge_modules(e)->peer_mirrors;
    struct str nodes[UPLINK_GLOBALS_MAX], text;
    size_t nodes_n = is_enabled(e) ? relay_failing_nodes(edge_uplink(e), nodes) : 0;
    struct buf b CLEARED = BUF_EMPTY;
    const struct str *peers;
    struct json_writer w;

    if (nodes_n == 0)
        return TIME_NEVER;
    if (now.mono_ms < p->ask_mono_ms)
        return p->ask_mono_ms;
    size_t peers_n = gossip_parts_peers(e, out_arena(out), &peers);

    if (peers_n == 0)
        return TIME_NEVER;
    begin_message(e, &w, &b);
    json_key_array(&w, "after");
    for (size_t n = 0; n < nodes_n; n++) {
        struct mirror_version newest = edge_mirrors_newest(relay_cache(edge_uplink(e)), nodes[n]);

        JSON_OBJECT(&w, KV("origin", nodes[n]), KV("epoch", newest.epoch), KV("ver", newest.ver));
    }
    json_close_array(&w);
    text = json_end(&w);
    p->requests++;
    for (size_t n = 0; n < peers_n; n++)
        send_signed(e, peers[n], text, p->requests % CONNECTION_EVERY != 0);
    return p->ask_mono_ms = now.mono_ms + PEER_MIRRORS_ASK_MS;
}

/* ---- hints ---- */

static bool lists_firing(const struct json_view *firings, struct str fp)
{
    JSON_VIEW_EACH (firings, it) {
        struct str listed = STR_EMPTY;

        if (JSON_GET(it, NULL, INTO("fp", &listed)) == 0 && str_eq(listed, fp))
            return true;
    }
    return false;
}

static void write_firings(const struct edge *e, const struct json_view *firings,
                          const struct json_view *alerts, struct json_writer *w)
{
    json_key_array(w, "firings");
    JSON_VIEW_EACH (firings, it) {
        struct str fp = STR_EMPTY, id = STR_EMPTY;
        bool covered = false;

        if (JSON_GET(it, NULL, INTO("fp", &fp), INTO("id", &id), INTO("covered", &covered)) == 0)
            JSON_OBJECT(w, KV("fp", fp), KV("id", id), kv_bool("peer", true),
                        kv_bool("covered", covered));
    }
    JSON_VIEW_EACH (alerts, it) {
        struct spool_row row;
        uint64_t fp;

        if (json_view_is(it, JSON_STRING) && str_to_hex_u64(it->text, &fp) &&
            !lists_firing(firings, it->text) &&
            spool_newest(uplink_spool(edge_uplink(e)), fp, &row) && row.firing &&
            uplink_row_is_delivered(edge_uplink(e), row.episode))
            JSON_OBJECT(w, KV_HEX("fp", fp),
                        KV_HEX("id", standby_firing_id(fp, row.starts_wall_ms)),
                        kv_bool("peer", true));
    }
    json_close_array(w);
}

/* A hint is written for the edge that fetched it. To the disconnected edge, this edge's alerts are
 * firings that a peer has reported. */
static void write_hint_for_peer(struct str hint, struct json_writer *mirror, void *e)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL, *firings = NULL, *alerts = NULL;
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    if (json_view_parse_unique(hint, scratch, &o, NULL) == 0 &&
        JSON_GET(o, NULL, INTO_ARRAY("firings", &firings), INTO_ARRAY("alerts", &alerts)) == 0) {
        json_begin(&w, &b);
        JSON_VIEW_EACH (o, it) {
            if (it->kind == JSON_NULL || it == firings)
                continue;
            json_key_str(&w, it->key);
            json_add_raw(&w, json_view_format(it, scratch));
        }
        write_firings(e, firings, alerts, &w);
        json_put_str(mirror, "hint", json_end(&w));
    }
}

/* ---- responses ---- */

static void respond(struct edge *e, struct str peer, const struct json_view *request,
                    struct now now)
{
    struct peer_mirrors *p = edge_modules(e)->peer_mirrors;
    struct mirror_query q = {
        .bytes_max = PEER_MIRRORS_RESPONSE_BYTES, .write_hint = write_hint_for_peer, .arg = e};
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;
    size_t n;

    if (p->second != now.mono_ms / MS_PER_S)
        p->responses = 0;
    p->second = now.mono_ms / MS_PER_S;
    if (p->responses == PEER_MIRRORS_RESPONSES_PER_S ||
        JSON_GET(request, NULL, INTO("origin", &q.origin), INTO("epoch", &q.after.epoch),
                 INTO("ver", &q.after.ver)) < 0)
        return;
    begin_message(e, &w, &b);
    n = edge_mirrors_write_for_peer(relay_cache(edge_uplink(e)), &q, now, &w);
    if (n == 0)
        return;
    send_signed(e, peer, json_end(&w), false);
    p->responses++;
    p->sent += n;
}

int peer_mirrors_receive(struct edge *e, const struct received_part *in, struct out *out)
{
    struct peer_mirrors *p = edge_modules(e)->peer_mirrors;
    struct str data = in->part.data, text = str_sub(data, STANDBY_SIGNATURE_N, data.n);
    struct str group = STR_EMPTY, from = STR_EMPTY;
    const struct json_view *o = NULL, *requests = NULL, *mirrors = NULL;

    if (!is_enabled(e))
        return 0;
    if (!standby_signature_is_valid(edge_standby(e), text, str_sub(data, 0, STANDBY_SIGNATURE_N))) {
        p->unsigned_messages++;
        return 0;
    }
    if (json_view_parse_object(text, out_arena(out), &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("group", &group), INTO("from", &from),
                 INTO_ARRAY("after", &requests), INTO_ARRAY("mirrors", &mirrors)) < 0 ||
        json_view_count(requests) > UPLINK_GLOBALS_MAX)
        return -EINVAL;
    if (!str_eq(group, edge_options(e)->group)) /* The key already identifies the site. */
        return 0;
    JSON_VIEW_EACH (requests, it)
        respond(e, from, it, in->now);
    p->applied += relay_merge_from_peer(edge_uplink(e), mirrors, in->now, out);
    return 0;
}

void peer_mirrors_metrics(const struct edge *e, struct metrics *m)
{
    const struct peer_mirrors *p = edge_modules(e)->peer_mirrors;

    metrics_counter(
        m, "tocsin_peer_mirrors_sent_total",
        "Total number of replicated state records sent to peers that cannot reach a global node.",
        p->sent);
    metrics_counter(
        m, "tocsin_peer_mirrors_applied_total",
        "Total number of replicated state records from peers that this edge did not have yet.",
        p->applied);
    metrics_counter(m, "tocsin_peer_mirrors_unsigned_total",
                    "Total number of peer messages about replicated state that were ignored "
                    "because they were not signed with the site key.",
                    p->unsigned_messages);
}
