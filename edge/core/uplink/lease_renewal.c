#include "edge/core/uplink/lease_renewal.h"

#include "edge/core/uplink/fast_failover.h"
#include "edge/core/uplink/heartbeat.h"
#include "edge/core/uplink/uplink_internal.h"

int64_t renewal_run(struct uplink *u, struct uplink_node *n, struct now now, struct out *out)
{
    size_t i = uplink_index(u, n);
    const struct edge_duty_token *token = &u->duty.nodes[i].token;
    int64_t due_ms = u->duty.last_grant_ms + FAILOVER_RENEW_MS;
    struct json_writer w;
    struct buf b;

    if (n->channels[CHANNEL_RENEWAL].send_id != 0 ||
        !failover_uses_short_lease(&u->duty, i, now.mono_ms))
        return TIME_NEVER;
    if (now.mono_ms < due_ms)
        return due_ms;
    if (!edge_duty_may_echo(&u->duty, i, now.mono_ms))
        return TIME_NEVER;
    uplink_open_body(u, &b, &w);
    JSON_PUT(&w, KV("boot", token->boot), KV("mono_ms", token->mono_ms));
    if (failover_wants_return(&u->duty, now.mono_ms))
        json_put_bool(&w, "yield", true);
    json_close_object(&w);
    edge_duty_renewal_sent(&u->duty, i, now.mono_ms);
    n->count.grants++;
    uplink_send(u, n, CHANNEL_RENEWAL, "POST", STR("/federation/v1/renewals"), &b, now, out);
    return TIME_NEVER;
}

/* A failed renewal stays unanswered, so failover_run handles it in the same way as a late one. */
void renewal_delivered(struct uplink *u, struct uplink_node *n, const struct channel *sent,
                       const struct engine_delivery *d, struct now now, struct out *out)
{
    size_t i = uplink_index(u, n);
    struct edge_duty_node *node = &u->duty.nodes[i];
    int64_t token_mono_ms = -1;
    bool yielded = false, storage_failing = false;
    const struct json_view *o;

    /* A time from before the node's restart must not be combined with its new boot ID. */
    if (d->outcome != SEND_ANSWERED || d->status != 200 || node->boot_at_ms > sent->sent_ms)
        return;
    o = uplink_answer(u, n, d->body, out);
    if (o == NULL ||
        JSON_GET(o, NULL, INTO("mono_ms", &token_mono_ms), INTO("yielded", &yielded),
                 INTO("storage_failing", &storage_failing)) < 0 ||
        token_mono_ms < 0)
        return;
    heartbeat_note_storage(node, storage_failing, out);
    failover_renewed(&u->duty, i, token_mono_ms, now.mono_ms);
    if (yielded && failover_yielded(&u->duty, i, now.mono_ms))
        OUT_LOG(out, LOG_INFO, "duty", "returning paging duty to the preferred global node",
                KV("from", node->name), KV("node", u->duty.granted));
}
