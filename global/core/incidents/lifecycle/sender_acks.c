#include "global/core/incidents/lifecycle/sender_acks.h"

#include "common/base/vec.h"
#include "common/core/engine/engine.h"
#include "common/core/escalation/sender_ack.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/incident.h"

static int64_t trigger_wall_ms(const struct report *report)
{
    return max_i64(report->s.starts_wall_ms,
                   annotation_wall_ms(report->s.annotations, SENDER_UNACKED_ANNOTATION));
}

/* Returns when the alert was acknowledged according to the site's best-informed edge, or 0. */
static int64_t acked_wall_ms(const struct report *report)
{
    int64_t acked = 0, triggered = 0;

    for (const struct report *same = NULL; (same = report_next_of_alert(report, same)) != NULL;) {
        if (!same->holds_open)
            continue;
        acked = max_i64(acked, sender_ack_wall_ms(same->s.annotations));
        triggered = max_i64(triggered, trigger_wall_ms(same));
    }
    return acked > triggered ? acked : 0;
}

/* M9: a suppressed alert neither prevents nor ends the acknowledgement of the others. */
static bool is_ignored(const struct report *report)
{
    return report_is_left_out(report) && !incident_has_only_left_out(report->incident);
}

static void acknowledge_if_complete(struct global *g, struct incident *i, struct out *out)
{
    struct external_ack ack = {.comment = STR_EMPTY};
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        int64_t wall_ms = report_is_from_sender(report) ? acked_wall_ms(report) : 0;

        if (is_ignored(report))
            continue;
        if (wall_ms == 0)
            return;
        if (wall_ms > ack.at_wall_ms)
            ack.user = labels_get(report->s.labels, STR("sender"));
        ack.at_wall_ms = max_i64(ack.at_wall_ms, wall_ms);
    }
    ack.id = sender_ack_id(ack.at_wall_ms, out_arena(out));
    ack.user = arena_fmt(out_arena(out), "sender:" STR_FMT, STR_ARG(ack.user));
    if (ack_find(i, ack.id) == NULL)
        incident_acknowledge_external(g, i, &ack, out);
}

static void revoke_if_triggered(struct global *g, struct incident *i, struct out *out)
{
    const struct report *report;
    int64_t triggered = 0;
    bool any = false;

    VEC_EACH (&i->facts.shared.acks, const struct ack, a)
        any |= !a->revoked && memcmp(a->id, SENDER_ACK_PREFIX, strlen(SENDER_ACK_PREFIX)) == 0;
    if (!any)
        return;
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (!is_ignored(report))
            triggered = max_i64(triggered, trigger_wall_ms(report));
    }
    (void)incident_revoke_foreign_acks(g, i, STR(SENDER_ACK_PREFIX), triggered, STR("sender"),
                                       "the sender triggered the alert again", out);
}

void sender_acks_review(struct global *g, struct incident *i, struct out *out)
{
    if (i->facts.resolved || TAILQ_EMPTY(&i->holding))
        return;
    acknowledge_if_complete(g, i, out);
    revoke_if_triggered(g, i, out);
}
