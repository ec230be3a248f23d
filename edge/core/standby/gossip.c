#include "edge/core/standby/gossip.h"

#include "common/base/json/json_fields.h"
#include "common/core/gossip/wire/parts.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/gossip_parts.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/alert_set.h"
#include "edge/core/standby/deferred_alerts.h"
#include "edge/core/standby/global_state.h"
#include "edge/core/standby/notes.h"
#include "edge/core/standby/record.h"
#include "edge/core/standby/site_key.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/paging_duty.h"
#include "edge/core/uplink/uplink.h"

#include <errno.h>

#define TELL_TIMES 2
#define TELL_AGAIN_MS MS_PER_S
#define TELL_MAX 500 /* Maximum number of records per message. */

static const struct federation_config *federation(const struct edge *e)
{
    return edge_config(e) != NULL ? edge_config(e)->federation : NULL;
}

static void tell_all(struct standby *s)
{
    struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link)
        i->told = i->held_told = 0;
    s->untold = true;
}

/* Queues all records to be sent again when a peer joins, because the new peer has none of them. */
static void note_peers(const struct edge *e, struct standby *s)
{
    size_t peers_n = edge_cluster_ours(e);

    if (peers_n > s->peers_n)
        tell_all(s);
    s->peers_n = peers_n;
}

static size_t write_untold(struct standby *s, struct now now, struct json_writer *w)
{
    struct standby_incident *i;
    size_t n = 0;

    TAILQ_FOREACH (i, &s->incidents, link) {
        if (i->told >= TELL_TIMES || !standby_is_kept(i))
            continue;
        if (n++ == TELL_MAX)
            break;
        standby_write(w, i, false, now);
        i->told++;
    }
    return n;
}

static void send_sealed(struct edge *e, const struct standby *s, struct str text)
{
    char seal[STANDBY_SEAL_N + 1] = "";
    struct buf b CLEARED = BUF_EMPTY;

    if (s->key[0] != '\0')
        standby_seal(s, text, seal);
    buf_add_str(&b, str_from(seal));
    buf_add_str(&b, text);
    gossip_parts_send_to_all(e, STR(PART_STANDBY), buf_str(&b));
}

int64_t standby_gossip_send(struct edge *e, struct standby *s, struct now now)
{
    struct json_writer w;
    struct buf b;
    size_t n, held;
    struct edge_duty *d = uplink_duty(edge_uplink(e));
    bool asks, pause = d->asks_pause;

    /* A pause request is not retried, because losing it is no worse than not sending it. */
    d->asks_pause = false;
    if (!gossip_parts_can_send(e))
        return TIME_NEVER;
    note_peers(e, s);
    /* Ask the peers for their records. If this edge was down only briefly, it has missed messages
     * without the peers noticing. */
    asks = s->asked < TELL_TIMES && s->peers_n > 1;
    if (!s->untold && !pause && now.mono_ms < s->tell_mono_ms && !(asks && s->asked == 0))
        return s->tell_mono_ms;
    s->asked += asks;
    json_begin(&w, &b);
    JSON_PUT(&w, KV("site", federation(e)->site), KV("group", edge_options(e)->group),
             kv_bool("ask", asks), kv_bool("pause", pause));
    json_key_array(&w, "records");
    n = write_untold(s, now, &w);
    json_close_array(&w);
    held = standby_write_held(s, now, &w);
    if (n > 0 || held > 0 || asks || pause)
        send_sealed(e, s, json_end(&w));
    buf_clear(&b);
    s->untold = n > TELL_MAX || held > TELL_MAX;
    s->tell_mono_ms = n > 0 || held > 0 || asks ? now.mono_ms + TELL_AGAIN_MS : TIME_NEVER;
    return s->untold ? now.mono_ms : s->tell_mono_ms;
}

/* Merges a record from a peer. `is_signed` is true if the message was signed with the site key.
 * Only the steps of an unsigned record are accepted, so that edges without a key still take turns
 * paging, but a forged acknowledgement cannot stop the pages. */
static void take_record(struct edge *e, struct standby *s, struct json_object *o, bool sealed,
                        struct now now, struct out *out)
{
    struct standby_incident *i;
    struct standby_record r;
    struct str title;
    bool news, ended;

    if (standby_record_read(o, STANDBY_READER_EDGE, now, &r, &title, NULL) < 0) {
        s->count.records_bad++;
        return;
    }
    /* Ignore an acknowledgement that the global tier has revoked. A peer that is not on standby yet
     * may still send it from the previous network partition. */
    ended = s->known != NULL && standby_known_revoked(s->known, r.id, str_from(r.ack.id));
    if (!sealed)
        json_object_object_del(o, "notes");
    if (!sealed || ended) {
        r.ack = (struct standby_ack){0};
        r.covered_wall_ms = 0;
        json_object_object_del(o, "covered");
        if (r.steps == 0)
            return;
    }
    news = standby_merge(e, s, &r, title, now, out);
    i = standby_find(s, str_from(r.id));
    if (i != NULL && (news || r.generation >= i->r.generation))
        news |= standby_take_notes(i, o);
    if (i != NULL && standby_names_take(&i->covered, o, "covered", now)) {
        s->reviewed_high = 0;
        news = true;
    }
    if (i != NULL && news)
        standby_put(i, out);
}

/* Pauses escalation because a peer is about to grant paging duty. There is a minimum gap between
 * pauses, so an attacker who keeps replaying the request can delay steps but cannot prevent
 * them. */
static void take_pause(struct standby *s, struct now now)
{
    if (now.mono_ms >= s->paused_until_mono_ms + STANDBY_PAUSES_MS)
        s->paused_until_mono_ms = now.mono_ms + STANDBY_PAUSE_MS;
}

int standby_gossip_receive(struct edge *e, const struct received_part *in, struct out *out)
{
    struct standby *s = edge_standby(e);
    struct str data = in->part.data, site = STR_EMPTY, group = STR_EMPTY;
    struct json_object *o = NULL, *records = NULL, *held = NULL;
    size_t seal_n = data.n > STANDBY_SEAL_N && data.p[0] != '{' ? STANDBY_SEAL_N : 0;
    struct str text = str_sub(data, seal_n, data.n);
    bool sealed = standby_seal_holds(s, text, str_sub(data, 0, seal_n)), asks = false;
    bool pause = false;
    int r = 0;

    if (s->key[0] != '\0' && !sealed) {
        s->count.forged++;
    } else if (json_parse_object(text, &o, NULL) < 0 ||
               JSON_GET(o, NULL, INTO("site", &site), INTO("group", &group), INTO("ask", &asks),
                        INTO("pause", &pause), INTO_ARRAY("records", &records),
                        INTO_ARRAY("held", &held)) < 0) {
        r = -EINVAL;
    } else if (federation(e) != NULL && str_eq(site, federation(e)->site) &&
               str_eq(group, edge_options(e)->group) && federation(e)->standby.steps_n > 0) {
        JSON_EACH (records, it)
            take_record(e, s, it.o, sealed, in->now, out);
        if (sealed)
            standby_take_held(s, held, in->now);
        if (sealed && pause)
            take_pause(s, in->now);
        if (asks)
            tell_all(s);
        s->due_mono_ms = in->now.mono_ms;
    }
    json_object_put(o);
    return r;
}
