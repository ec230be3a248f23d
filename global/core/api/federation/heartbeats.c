#include "global/core/api/federation/heartbeats.h"

#include "common/core/api/response.h"
#include "common/core/model/reported_clock.h"
#include "global/core/api/federation/federation_internal.h"
#include "global/core/api/federation/ingest.h"
#include "global/core/api/federation/orphaned_alerts.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/previous_release.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/cluster/sites/federation_codec.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/standby/resume_after_standby.h"
#include "global/core/incidents/standby/team_notices.h"
#include "global/core/oncall/rosters/rosters.h"
#include "global/core/views/sharing/receive.h"

#include <errno.h>

#define HEARTBEAT_BYTES_MAX KIB(160) /* The sites of a hub can take 66 kB. */

/* An edge's contact with another global node is ignored if it is older than this. */
#define HEARD_MAX_MS MS_PER_H

struct heartbeat {
    uint64_t epoch, high, firing;
    /* Both are 0 if they are out of range. */
    int64_t wall_ms, corrected_ms;
    bool settled, failover, standby, clock_outvoted;
    int64_t up_ms; /* -1 if the edge does not report it. */
    struct edge_report reported;
    struct str boot, holder, granter, config, standby_url;
    struct {
        bool present;
        struct str node, boot;
        int64_t mono_ms;
    } echo;
    struct stream_peer peers[STREAM_PEERS_MAX];
    size_t peers_n;
};

static int read_echo(const struct json_view *o, struct heartbeat *h, struct err *err)
{
    const struct json_view *echo = NULL;

    if (JSON_GET(o, err, INTO_OBJECT("echo", &echo)) < 0)
        return -EINVAL;
    h->echo.present = echo != NULL;
    h->echo.mono_ms = -1;
    h->echo.node = h->echo.boot = STR_EMPTY;
    if (echo == NULL)
        return 0;
    return JSON_GET(echo, err, INTO("node", &h->echo.node), INTO("boot", &h->echo.boot),
                    INTO("mono_ms", &h->echo.mono_ms));
}

/* Parses the list of other global nodes that have responded to the edge. Skips entries that are
 * older than HEARD_MAX_MS or exceed STREAM_PEERS_MAX. */
static int read_peers(const struct json_view *o, struct now now, struct heartbeat *h,
                      struct err *err)
{
    const struct json_view *peers = NULL;

    if (JSON_GET(o, err, INTO_ARRAY("globals", &peers)) < 0)
        return -EINVAL;
    JSON_VIEW_EACH (peers, it) {
        struct stream_peer *p = &h->peers[h->peers_n];
        struct str name = STR_EMPTY;
        int64_t heard = -1;

        if (h->peers_n == STREAM_PEERS_MAX)
            break;
        if (!json_view_is(it, JSON_OBJECT))
            return err_set(err, -EINVAL, "globals: must be an array of objects");
        if (JSON_GET(it, err, INTO("name", &name), INTO("heard_ms", &heard)) < 0)
            return -EINVAL;
        if (!identity_name_valid(name) || heard < 0 || heard > HEARD_MAX_MS)
            continue;
        str_copy(p->name, sizeof(p->name), name);
        p->heard_mono_ms = now.mono_ms - heard;
        h->peers_n++;
    }
    return 0;
}

static int read_heartbeat(const struct json_view *o, struct now now, struct heartbeat *h,
                          struct err *err)
{
    *h = (struct heartbeat){.boot = STR_EMPTY,
                            .up_ms = -1,
                            .holder = STR_EMPTY,
                            .granter = STR_EMPTY,
                            .standby = true,
                            .standby_url = STR_EMPTY,
                            .reported = edge_report_read(o, PROTOCOL_UNREPORTED)};
    if (JSON_GET(o, err, INTO("epoch", &h->epoch), INTO("high", &h->high),
                 INTO("firing", &h->firing), INTO("wall_ms", &h->wall_ms),
                 INTO("corrected_ms", &h->corrected_ms), INTO("settled", &h->settled),
                 INTO("boot", &h->boot), INTO("holder", &h->holder), INTO("granter", &h->granter),
                 INTO("config", &h->config), INTO("failover", &h->failover),
                 INTO("standby", &h->standby), INTO("standby_url", &h->standby_url),
                 INTO("up_ms", &h->up_ms), INTO("clock_outvoted", &h->clock_outvoted)) < 0 ||
        read_echo(o, h, err) < 0 || read_peers(o, now, h, err) < 0)
        return -EINVAL;
    if (!reported_clock_is_valid(h->wall_ms, h->corrected_ms))
        h->wall_ms = h->corrected_ms = 0;
    h->boot = wire_str_or_empty(h->boot, STREAM_BOOT_MAX);
    h->holder = identity_name_valid(h->holder) ? h->holder : STR_EMPTY;
    h->granter = identity_name_valid(h->granter) ? h->granter : STR_EMPTY;
    return 0;
}

/* Remembers the previous duty holder if the edge has restarted and reports no holder. The edge may
 * have lost the holder's name from its database, but the term that it granted is still running. */
static void remember_former_holder(const struct global *g, struct stream *s,
                                   const struct heartbeat *h)
{
    if (h->holder.n > 0 || s->holder[0] == '\0' || str_eq_c(h->boot, s->boot))
        return;
    memcpy(s->former_holder, s->holder, sizeof(s->former_holder));
    s->former_until_mono_ms = node_now(g).mono_ms + DUTY_LEASE_MS;
}

static void apply_heartbeat(const struct global *g, struct stream *s, const struct heartbeat *h)
{
    remember_former_holder(g, s, h);
    memset(s->boot, 0, sizeof(s->boot));
    memcpy(s->boot, h->boot.p, h->boot.n);
    duty_note_holder(g, s, h->holder, h->granter);
    clocks_on_heartbeat(g, s, h->wall_ms, h->corrected_ms, h->clock_outvoted);
    s->settled = h->settled;
    s->site->had_holder |= h->failover;
    s->high_epoch = h->epoch;
    s->high = h->high;
    s->firing = h->firing;
    memcpy(s->peers, h->peers, sizeof(s->peers));
    s->peers_n = h->peers_n;
    s->config = config_hashes_parse(h->config);
}

/* Returns whether the edge has just replaced another node as the holder. This node may be waiting
 * for that node to page an incident. */
static bool replaces_other_holder(const struct global *g, const struct stream *s,
                                  const struct heartbeat *h)
{
    return s->holder[0] != '\0' && strcmp(s->holder, node_name(g)) != 0 && h->holder.n > 0 &&
           !str_eq_c(h->holder, s->holder);
}

static void put_streams(struct json_writer *w, const struct global *g, const struct stream *self)
{
    const struct stream *s;

    json_key_array(w, "streams");
    TAILQ_FOREACH (s, &self->site->streams, site_link) {
        if (s == self || strcmp(s->group, self->group) != 0)
            continue;
        JSON_OBJECT(w, KV("node", s->node), KV("stream", s->uuid),
                    kv_bool("live", stream_is_direct(s) && s->last_heard_mono_ms >= 0),
                    KV("holder", s->holder),
                    kv_bool("grants", s->duty_until_mono_ms > node_now(g).mono_ms));
    }
    json_close_array(w);
}

static void send_response(struct global *g, const struct engine_request *r, const struct stream *s,
                          uint64_t epoch, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_key(w, "token");
    JSON_OBJECT(w, KV("node", node_name(g)), KV("boot", node_context(g)->boot),
                KV("mono_ms", node_now(g).mono_ms));
    json_put_i64(w, "wall_ms", node_now(g).wall_ms - clocks_corrected_ms(g));
    json_put_i64(w, "corrected_ms", clocks_corrected_ms(g));
    wire_put_position(w, &s->stored);
    JSON_PUT(w, KV("taken", s->at.epoch == epoch ? s->at.cursor : 0),
             kv_bool("released", node_context(g)->handed_over || node_context(g)->awaits_edits),
             KV("edges", (uint64_t)stream_count(g)));
    json_put_flag(w, "vacant", duty_is_vacant(g, s));
    json_put_flag(w, "short_lease", duty_offers_short_lease(s));
    json_put_flag(w, "storage_failing", node_storage_is_failing(g));
    json_put_flag(w, "wants_reports_for", hubs_want_list(s));
    json_put_flag(w, "snapshots", s->reported.snapshots);
    ingest_put_kinds(w);
    put_streams(w, g, s);
    orphans_ask(g, s, w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

void heartbeat_request(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct json_view *body = NULL;
    struct stream *s = wire_request(g, r, HEARTBEAT_BYTES_MAX, out_arena(out), &body, out);
    struct heartbeat h;
    struct err err;

    if (s == NULL)
        return;
    if (read_heartbeat(body, node_now(g), &h, &err) < 0) {
        wire_bad_request(g, r, &err, out);
    } else {
        node_modules(g)->federation_counts->heartbeats++;
        /* Ignore a heartbeat with an older epoch, because it comes from a copy or backup of the
         * edge's database. The edge detects this from the epoch in the response. */
        if (h.epoch >= s->at.epoch) {
            bool moved = replaces_other_holder(g, s, &h), had_duty = s->site->duty;

            if (s->boot[0] == '\0') /* This is the first heartbeat since the node started. */
                reports_note_uptime(g, s, h.up_ms, out);
            apply_heartbeat(g, s, &h);
            bool changed = stream_set_report(s, h.reported);

            if (stream_set_standby(s, h.standby, h.standby_url) || changed)
                stream_put(s, out);
            if (h.echo.present && duty_grant(g, s, h.echo.node, h.echo.boot, h.echo.mono_ms, out))
                node_modules(g)->federation_counts->grants++;
            else if (h.echo.present && !node_context(g)->stopping)
                global_count_rejection(g, out, r, REJECTED_ECHO);
            hubs_on_heartbeat(s, body);
            rosters_on_heartbeat(g, s, body);
            snapshots_on_heartbeat(g, s);
            orphans_read_answers(g, s, body, out);
            reports_review_site(g, s->site, out);
            standby_on_progress(g, s, out);
            if (!had_duty && s->site->duty) {
                standby_apply_acks(g, s->site,
                                   out); /* Their alerts may have followed the journal. */
                node_status_took_over(g);
            }
            standby_notify_teams(g, s, out);
            /* If this node is the new holder, the incidents are reviewed when its lease arrives. */
            if (moved && (had_duty || !str_eq_c(h.holder, node_name(g))))
                node_events(g)->on_duty_change(g, s->site, out);
        }
        send_response(g, r, s, h.epoch, out);
    }
}
