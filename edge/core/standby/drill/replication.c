/* Stores the drill record and shares it with the group. It is encrypted because it has the codes.
 */
#include "common/base/aead.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/node/rows.h"
#include "edge/core/standby/drill/drill_internal.h"

#include <errno.h>

#define ANNOUNCEMENTS 3 /* Some messages may be lost. */

void drill_save(struct edge *e, struct out *out)
{
    struct drill *d = drill_of(e);

    if (d->record.sent.id == 0)
        return;
    out_put(out, EDGE_ROW_DRILL, STR("drill"), drill_record_encode(&d->record, out_arena(out)));
    d->announcements = ANNOUNCEMENTS;
    d->announced_mono_ms = STANDBY_LONG_AGO;
}

int drill_restore(struct edge *e, struct str row, struct err *err)
{
    struct drill_record stored;

    if (drill_record_decode(row, &stored, err) < 0)
        return -EINVAL;
    drill_of(e)->record = stored;
    return 0;
}

static bool can_share(const struct edge *e)
{
    return edge_is_started(e) && edge_is_federated(e) && edge_standby(e)->key[0] != '\0';
}

static struct str key_purpose(const struct edge *e, struct out *out)
{
    return arena_fmt(out_arena(out), "drill " STR_FMT, STR_ARG(edge_options(e)->group));
}

static int64_t due_mono(const struct drill *d)
{
    return d->announced_mono_ms + (d->announcements > 0 ? MS_PER_S : MS_PER_MIN);
}

int64_t drill_gossip_send(struct edge *e, struct now now, struct out *out)
{
    struct drill *d = drill_of(e);
    struct buf sealed CLEARED = BUF_EMPTY;

    if (d->record.sent.id == 0 || !can_share(e) || !gossip_parts_can_send(e))
        return TIME_NEVER;
    if (edge_cluster_edge_count(e) > d->edges)
        d->announcements = ANNOUNCEMENTS;
    d->edges = edge_cluster_edge_count(e);
    if (d->edges <= 1)
        return TIME_NEVER;
    if (now.mono_ms < due_mono(d))
        return due_mono(d);
    if (aead_encrypt(&sealed, str_from(edge_standby(e)->key), key_purpose(e, out),
                     drill_record_encode(&d->record, out_arena(out))))
        gossip_parts_send_to_all(e, STR(PART_DRILL), buf_str(&sealed));
    d->announcements -= d->announcements > 0;
    d->announced_mono_ms = now.mono_ms;
    return due_mono(d);
}

int drill_gossip_receive(struct edge *e, const struct received_part *in, struct out *out)
{
    struct drill *d = drill_of(e);
    struct buf text CLEARED = BUF_EMPTY;
    struct drill_record peer;

    /* One cluster may contain other groups and sites, whose messages this edge cannot decrypt. */
    if (!can_share(e) ||
        !aead_decrypt(&text, str_from(edge_standby(e)->key), key_purpose(e, out), in->part.data))
        return 0;
    if (drill_record_decode(buf_str(&text), &peer, NULL) < 0)
        return -EINVAL;
    if (drill_record_merge(&d->record, &peer))
        drill_save(e, out);
    else if (drill_record_merge(&peer, &d->record)) /* The peer is behind. */
        d->announcements = ANNOUNCEMENTS;
    return 0;
}
