#include "global/core/health/contact_alarms.h"

#include "common/core/escalation/lease_times.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/health/system_incidents.h"

#define EDGE_MISSING_MS (10 * MS_PER_MIN)
/* While an edge is disconnected, the other nodes' liveness is checked at this interval. */
#define RECHECK_MS MS_PER_S

/* Records another node's contact with the edge, or with the site. Returns whether there is any. */
static bool peer_has_contact(const struct global *g, struct site *site, struct stream *edge)
{
    struct contact_alarm *alarm = edge != NULL ? &edge->alarm : &site->alarm;
    int64_t ago_ms = node_status_peer_contact_ago(g, site, edge);

    if (ago_ms != TIME_NEVER)
        alarm->since_mono_ms = max_i64(alarm->since_mono_ms, node_now(g).mono_ms - ago_ms);
    return ago_ms != TIME_NEVER;
}

/* Returns whether the alarm has changed. It keeps its state while there is no contact and the time
 * is not up, so an incident from before a restart stays open. */
static bool update(struct contact_alarm *alarm, bool has_contact, bool is_overdue)
{
    unsigned before = alarm->state;

    if (has_contact || is_overdue)
        alarm->state = has_contact ? CONTACT_ALARM_OFF : CONTACT_ALARM_ON;
    return alarm->state != before;
}

/* Returns whether any global node is in contact with the site. */
static bool check_site(struct global *g, struct site *site, struct out *out)
{
    int64_t now_ms = node_now(g).mono_ms, since_ms = site->alarm.since_mono_ms;
    bool has_contact = site_connected(g, site) || peer_has_contact(g, site, NULL);
    bool has_asked_peers = node_config(g)->nodes_n <= 1 || site->last_heard_mono_ms >= 0 ||
                           now_ms - node_context(g)->started_mono_ms >= DUTY_LEASE_MS;

    /* The contact ended with that node, and not a heartbeat timeout earlier. */
    if (!has_contact && since_ms != 0 && node_status_lost_with_peer(g, site))
        since_ms += disconnected_after_ms(g);
    if (update(&site->alarm, has_contact,
               site->silent && has_asked_peers &&
                   (since_ms == 0 || now_ms - since_ms >= silent_after_ms(g))))
        incident_on_site(g, site, !has_contact, out);
    return has_contact;
}

static void check_edge(struct global *g, struct stream *s, bool site_has_contact, struct out *out)
{
    bool has_contact =
        stream_connected(s) ? s->last_heard_mono_ms >= 0 : peer_has_contact(g, s->site, s);
    int64_t since_ms = max_i64(s->last_heard_mono_ms, node_context(g)->started_mono_ms);

    /* The edges of a site return one by one after an outage, so the outage does not count. */
    if (s->site->alarm.state == CONTACT_ALARM_ON)
        s->alarm.since_mono_ms = node_now(g).mono_ms;
    since_ms = max_i64(since_ms, s->alarm.since_mono_ms);
    if (update(&s->alarm, has_contact,
               site_has_contact && node_now(g).mono_ms - since_ms >= EDGE_MISSING_MS))
        incident_on_missing_edge(g, s, !has_contact, out);
}

int64_t contact_alarms_run(struct global *g, int64_t due_mono_ms, struct out *out)
{
    if (!node_status_review_contact(g) && node_now(g).mono_ms < due_mono_ms)
        return due_mono_ms;
    due_mono_ms = TIME_NEVER;
    for (struct site *site = site_first(g); site != NULL; site = site_next(site)) {
        bool has_contact = check_site(g, site, out);
        struct stream *s;

        TAILQ_FOREACH (s, &site->streams, site_link) {
            if (stream_is_replaced(s))
                continue;
            check_edge(g, s, has_contact, out);
            if (!stream_connected(s))
                due_mono_ms = node_now(g).mono_ms + RECHECK_MS;
        }
    }
    return due_mono_ms;
}
