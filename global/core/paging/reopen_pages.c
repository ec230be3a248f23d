#include "global/core/paging/reopen_pages.h"

#include "common/base/vec.h"
#include "global/core/firings/ends.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/page_gate.h"
#include "global/core/incident/pagerduty_ack_id.h"
#include "global/core/node/node.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/responders.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

/* How long NOTICE_REOPENED is delayed, so that the paging node can send a page instead. */
#define PAGER_WAIT_MS (30 * MS_PER_S)

/* Returns whether current information from a site shows that the incident is firing. An open
 * incident is not enough, because a node that is catching up or is partitioned from the site may
 * have missed the resolve. */
static bool is_known_to_fire(const struct global *g, const struct incident *i)
{
    const struct member *m;

    if (i->resolved)
        return false;
    if (i->system != NULL)
        return !incident_suppressed(g, i);
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (member_may_page(m) && stream_live(m->stream) && stream_is_fully_received(m->stream) &&
            member_resolved_elsewhere(g, m) == NULL)
            return true;
    }
    return false;
}

static bool believes_resolved(const struct global *g, const struct incident *i,
                              const struct sent_page *p)
{
    return (p->last_sent == NOTICE_RESOLVED || p->maybe_resolved_n == p->page_count) &&
           !sent_page_is_replaced(i, p) && sent_page_wants_resolved(g, p) &&
           !pagerduty_page_was_resolved(i, str_from(p->key));
}

static bool is_handled(const struct sent_page *p)
{
    return p->reopened_n >= p->page_count;
}

/* The retry of an unconfirmed page does not count, because its receiver may drop it as a duplicate.
 */
static bool has_pending_page(const struct incident *i, const char *target)
{
    VEC_EACH (&i->marks, const struct mark, m) {
        if (!m->done && !m->failed && !m->maybe_sent && strcmp(m->target, target) == 0)
            return true;
    }
    return false;
}

/* Returns whether a recipient of the current step believes that the incident is resolved. */
static bool has_misinformed_recipient(const struct global *g, const struct incident *i)
{
    VEC_EACH (&i->paged, struct sent_page *, p) {
        if (is_handled(*p) || !believes_resolved(g, i, *p))
            continue;
        VEC_EACH (&i->marks, const struct mark, m) {
            if ((m->done || m->maybe_sent) && strcmp(m->target, (*p)->target) == 0 &&
                (i->at.to_assignee || !is_responder_reason(m->reason)))
                return true;
        }
    }
    return false;
}

bool reopen_page_is_owed(const struct global *g, const struct incident *i)
{
    return !i->resolved && i->at.step >= 0 && !incident_acked(i) &&
           (run_has_lost_firings(&i->shared) || has_misinformed_recipient(g, i));
}

bool reopen_step_is_misinformed(const struct global *g, const struct incident *i)
{
    return !i->resolved && has_misinformed_recipient(g, i) && is_known_to_fire(g, i);
}

void reopen_note_step(const struct global *g, struct incident *i)
{
    VEC_EACH (&i->paged, struct sent_page *, p) {
        if (believes_resolved(g, i, *p) && is_known_to_fire(g, i))
            (*p)->reopened_n = (*p)->page_count;
    }
}

/* A notification during the `wait` step would reopen the alert at a service that wakes people. */
static bool is_waiting(const struct incident *i)
{
    return incident_is_at_wait_step(i) && i->notified.n == 0;
}

int64_t reopen_notice_due_mono(const struct global *g, const struct incident *i,
                               const struct sent_page *p)
{
    if (i->resolved || !believes_resolved(g, i, p) || incident_suppressed(g, i) ||
        acks_have_lapsed(i))
        return TIME_NEVER;
    if (incident_acked(i))
        return i->reopened_mono_ms;
    if (is_waiting(i) || has_pending_page(i, p->target))
        return TIME_NEVER;
    return is_handled(p) ? i->reopened_mono_ms : node_now(g).mono_ms + PAGER_WAIT_MS;
}

bool reopen_notice_may_send(struct global *g, struct incident *i, const struct sent_page *p)
{
    if (!is_known_to_fire(g, i))
        return false;
    if (pager_role(g, i) == PAGER_SELF && cause_interrupts(escalate_next(g, i).cause) &&
        reopen_page_is_owed(g, i)) {
        escalate_schedule(g, i);
        return false;
    }
    return reopen_notice_due_mono(g, i, p) != TIME_NEVER;
}

bool incident_is_flapping(const struct incident *i)
{
    VEC_EACH (&i->paged, struct sent_page *, p) {
        if ((*p)->reopened_n > 0)
            return true;
    }
    return i->flapping;
}
