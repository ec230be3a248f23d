#include "edge/core/standby/gossip.h"

#include "common/base/json/json_fields.h"
#include "common/core/gossip/wire/state_parts.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/page_deferrals.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/site_key_and_settings.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

#include <errno.h>

#define SEND_TIMES 2
#define RESEND_MS MS_PER_S
#define RECORDS_PER_MESSAGE_MAX 500 /* Maximum number of records per message. */
#define MESSAGE_BYTES MIB(1)        /* Size at which no more records are added to a message. */

static const struct federation_config *federation(const struct edge *e)
{
    return edge_config(e) != NULL ? edge_config(e)->federation : NULL;
}

static void resend_all(struct standby *s)
{
    struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link)
        i->record_sends = i->deferral_sends = 0;
    s->gossip_pending = true;
}

/* Queues all records to be sent again when a peer joins or has lost its database. */
static void check_new_peers(const struct edge *e, struct standby *s)
{
    size_t peers_n = edge_cluster_edge_count(e);
    int64_t replaced_ms = alert_sharing_peer_replaced_mono(e);

    if (peers_n > s->peers_n || replaced_ms != s->peer_replaced_mono_ms) {
        s->peer_replaced_mono_ms = replaced_ms;
        resend_all(s);
        s->sync_requests = 0;
    }
    s->peer_has_key &= peers_n >= s->peers_n;
    s->peers_n = peers_n;
    s->had_peers |= peers_n > 1;
}

static size_t write_pending_records(struct standby *s, struct now now, struct json_writer *w)
{
    struct standby_incident *i;
    size_t n = 0;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (i->record_sends >= SEND_TIMES || !standby_has_record(i))
            continue;
        if (n++ == RECORDS_PER_MESSAGE_MAX || w->out->n > MESSAGE_BYTES)
            return RECORDS_PER_MESSAGE_MAX + 1;
        standby_write_incident(w, i, false, now);
        i->record_sends++;
    }
    return n;
}

static bool is_message_due(const struct standby *s, bool asks, struct now now)
{
    if (s->gossip_pending)
        return true;
    if (now.mono_ms >= s->resend_mono_ms)
        return true;

    /* The first request for the peers' records does not wait for the resend timer. */
    return asks && s->sync_requests == 0;
}

int64_t standby_gossip_send(struct edge *e, struct standby *s, struct now now)
{
    struct json_writer w;
    struct buf b CLEARED = BUF_EMPTY;
    struct buf message CLEARED = BUF_EMPTY;
    size_t n, deferrals;
    struct edge_duty *d = uplink_duty(edge_uplink(e));
    bool asks, pause = d->asks_pause;

    /* A pause request is not retried, because losing it is no worse than not sending it. */
    d->asks_pause = false;
    if (!gossip_parts_can_send(e))
        return TIME_NEVER;
    check_new_peers(e, s);
    /* Ask the peers for their records. If this edge was down only briefly, it has missed messages
     * without the peers noticing. */
    asks = s->sync_requests < SEND_TIMES && s->peers_n > 1;
    if (!pause && !is_message_due(s, asks, now))
        return s->resend_mono_ms;
    s->sync_requests += asks;
    /* Stop waiting for the peers' records when the last signed request is sent. */
    s->lacks_answers &= s->key[0] == '\0' || (asks && s->sync_requests < SEND_TIMES);
    json_begin(&w, &b);
    JSON_PUT(&w, KV("site", federation(e)->site), KV("group", edge_options(e)->group),
             kv_bool("ask", asks), kv_bool("pause", pause));
    json_key_array(&w, "records");
    n = write_pending_records(s, now, &w);
    json_close_array(&w);
    deferrals = standby_write_deferrals(s, now, &w);
    if (n > 0 || deferrals > 0 || asks || pause)
        gossip_parts_send_to_all(e, STR(PART_STANDBY),
                                 standby_signed_message(s, json_end(&w), &message));
    s->gossip_pending = n > RECORDS_PER_MESSAGE_MAX || deferrals > RECORDS_PER_MESSAGE_MAX;
    s->resend_mono_ms = n > 0 || deferrals > 0 || asks ? now.mono_ms + RESEND_MS : TIME_NEVER;
    return s->gossip_pending ? now.mono_ms : s->resend_mono_ms;
}

/* Pauses escalation because a peer is about to grant paging duty. There is a minimum gap between
 * pauses, so an attacker who keeps replaying the request can delay steps but cannot prevent
 * them. */
static void handle_pause(struct standby *s, struct now now)
{
    if (now.mono_ms >= s->paused_until_mono_ms + STANDBY_PAUSE_GAP_MS)
        s->paused_until_mono_ms = now.mono_ms + STANDBY_PAUSE_MS;
}

int standby_gossip_receive(struct edge *e, const struct received_part *in, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct standby *s = edge_standby(e);
    struct str data = in->part.data, site = STR_EMPTY, group = STR_EMPTY;
    const struct json_view *o = NULL, *records = NULL, *deferrals = NULL;
    size_t signature_n = data.n > STANDBY_SIGNATURE_N && data.p[0] != '{' ? STANDBY_SIGNATURE_N : 0;
    struct str text = str_sub(data, signature_n, data.n);
    bool is_signed = standby_signature_is_valid(s, text, str_sub(data, 0, signature_n)),
         asks = false;
    bool pause = false;
    int r = 0;

    if (s->key[0] != '\0' && !is_signed) {
        s->count.forged++;
    } else if (json_view_parse_object(text, scratch, &o, NULL) < 0 ||
               JSON_GET(o, NULL, INTO("site", &site), INTO("group", &group), INTO("ask", &asks),
                        INTO("pause", &pause), INTO_ARRAY("records", &records),
                        INTO_ARRAY("held", &deferrals)) < 0) {
        r = -EINVAL;
    } else if (federation(e) != NULL && str_eq(site, federation(e)->site) &&
               str_eq(group, edge_options(e)->group) && federation(e)->standby.steps_n > 0) {
        s->peer_has_key = signature_n > 0;
        JSON_VIEW_EACH (records, it)
            (void)standby_merge(e, it, is_signed, in->now, out);
        deferrals = is_signed ? deferrals : NULL;
        JSON_VIEW_EACH (deferrals, it)
            standby_merge_deferral(s, it, in->now);
        if (is_signed && pause)
            handle_pause(s, in->now);
        if (asks)
            resend_all(s);
    }
    return r;
}
