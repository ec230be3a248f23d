#include "edge/core/standby/relay/peer_roster.h"

#include "common/base/aead.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/roster/stored_roster.h"
#include "edge/core/standby/standby_internal.h"

#include <errno.h>

#define ANNOUNCEMENTS 3 /* The number of messages after a change, because some may be lost. */
#define IDLE_INTERVAL_MS MS_PER_MIN
/* The minimum interval also bounds the traffic if someone replays an announcement. */
#define MIN_INTERVAL_MS MS_PER_S

struct peer_roster {
    int64_t version; /* The last version that was announced. */
    size_t edges;
    unsigned announcements; /* The number of messages that are still due. */
    bool peer_is_behind;
    int64_t sent_mono_ms;
};

struct peer_roster *peer_roster_new(void)
{
    struct peer_roster *p = xcalloc(1, sizeof(*p));

    p->sent_mono_ms = STANDBY_LONG_AGO;
    return p;
}

static bool takes_part(const struct edge *e)
{
    if (!edge_is_started(e) || !edge_is_federated(e))
        return false;
    return edge_config(e)->federation->standby.needs_roster && edge_standby(e)->key[0] != '\0';
}

static struct str key_purpose(const struct edge *e, struct arena *a)
{
    return arena_fmt(a, "roster " STR_FMT, STR_ARG(edge_options(e)->group));
}

static void send_message(struct edge *e, bool with_roster, struct arena *a)
{
    struct buf sealed CLEARED = BUF_EMPTY;
    struct json_writer *w = json_start(a);

    if (with_roster)
        stored_roster_write(e, w);
    else
        json_put_i64(w, "version", edge_roster_version(e));
    if (aead_encrypt(&sealed, str_from(edge_standby(e)->key), key_purpose(e, a), json_finish(w)))
        gossip_parts_send_to_all(e, STR(PART_ROSTER), buf_str(&sealed));
}

static int64_t due_mono(const struct peer_roster *p)
{
    return p->sent_mono_ms + (p->announcements > 0 ? MIN_INTERVAL_MS : IDLE_INTERVAL_MS);
}

int64_t peer_roster_send(struct edge *e, struct now now, struct out *out)
{
    struct peer_roster *p = edge_modules(e)->peer_roster;

    if (!takes_part(e) || !gossip_parts_can_send(e))
        return TIME_NEVER;
    if (edge_roster_version(e) != p->version || edge_cluster_edge_count(e) > p->edges)
        p->announcements = ANNOUNCEMENTS;
    p->version = edge_roster_version(e);
    p->edges = edge_cluster_edge_count(e);
    if (p->edges <= 1)
        return TIME_NEVER;
    if (now.mono_ms < due_mono(p))
        return due_mono(p);
    send_message(e, p->peer_is_behind && edge_roster(e) != NULL, out_arena(out));
    p->peer_is_behind = false;
    p->announcements -= p->announcements > 0;
    p->sent_mono_ms = now.mono_ms;
    return due_mono(p);
}

int peer_roster_receive(struct edge *e, const struct received_part *in, struct out *out)
{
    struct peer_roster *p = edge_modules(e)->peer_roster;
    struct buf text CLEARED = BUF_EMPTY;
    const struct json_view *o;
    int64_t version = 0;

    /* One cluster may contain other groups and sites, whose messages this edge cannot decrypt. */
    if (!takes_part(e) || !aead_decrypt(&text, str_from(edge_standby(e)->key),
                                        key_purpose(e, out_arena(out)), in->part.data))
        return 0;
    if (json_view_parse_object(buf_str(&text), out_arena(out), &o, NULL) < 0 ||
        JSON_GET(o, NULL, INTO("version", &version)) < 0)
        return -EINVAL;
    if (json_view_find(o, STR("roster")) != NULL && stored_roster_merge(e, o, out, NULL) < 0)
        return -EINVAL;
    p->peer_is_behind |= version < edge_roster_version(e);
    if (version != edge_roster_version(e))
        p->announcements = ANNOUNCEMENTS;
    return 0;
}
