#include "global/core/paging/reopen_pages.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/firings/ends.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/page_gate.h"
#include "global/core/incident/pagerduty_ack_id.h"
#include "global/core/node/node.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

/* How long NOTICE_REOPENED is delayed, so that the paging node can page the current step
 * instead. */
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

/* Returns whether any of the first `marks_n` marks has a pending page for the target that is due by
 * `by_mono_ms`. The retry of an unconfirmed page does not count, because its receiver may drop it
 * as a duplicate. */
static bool has_pending_page(const struct incident *i, size_t marks_n, const char *target,
                             int64_t by_mono_ms)
{
    for (size_t n = 0; n < marks_n; n++) {
        const struct mark *m = &i->marks.v[n];

        if (!m->done && !m->failed && !m->maybe_sent && m->due_mono_ms <= by_mono_ms &&
            strcmp(m->target, target) == 0)
            return true;
    }
    return false;
}

/* Returns whether the target's latest message is a page for the current firing. */
static bool was_paged_since_reopen(const struct global *g, const struct incident *i,
                                   const char *target)
{
    int64_t since_wall_ms = node_now(g).wall_ms - (node_now(g).mono_ms - i->reopened_mono_ms);
    bool any = false;

    VEC_EACH (&i->paged, struct sent_page *, p) {
        if (strcmp((*p)->target, target) != 0)
            continue;
        if (believes_resolved(g, i, *p))
            return false;
        any |= (*p)->page_count > (*p)->before_reopen_n && (*p)->sent_wall_ms >= since_wall_ms;
    }
    return any && i->reopened_mono_ms != 0;
}

/* Pages the targets of the current step again. A target that is about to be paged anyway, for
 * example by the next step, does not get a second page. */
static void page_step_again(struct global *g, struct incident *i, uint64_t serial, struct out *out)
{
    size_t before = i->marks.n;

    targets_page_again(g, i, REASON_FIRING_AGAIN,
                       arena_fmt(out_arena(out), REASON_FIRING_AGAIN ":%lu", serial).p);
    for (size_t n = i->marks.n; n-- > before;) {
        struct mark *m = &i->marks.v[n];

        if (has_pending_page(i, before, m->target, node_now(g).mono_ms) ||
            was_paged_since_reopen(g, i, m->target))
            mark_remove(i, n);
    }
}

bool reopen_page_is_owed(const struct global *g, const struct incident *i)
{
    if (i->resolved || i->at.step < 0 || incident_acked(i))
        return false;
    VEC_EACH (&i->paged, struct sent_page *, p) {
        if (!is_handled(*p) && believes_resolved(g, i, *p))
            return true;
    }
    return false;
}

void reopen_pages_review(struct global *g, struct incident *i, struct out *out)
{
    /* Total number of pages so far, which gives each reopening a distinct page reason. */
    uint64_t serial = 0;

    if (!reopen_page_is_owed(g, i) || escalate_is_restarting(i) || i->resumed_mono_ms != 0 ||
        !is_known_to_fire(g, i) || pager_role(g, i) != PAGER_SELF)
        return;
    if (pager_first_step_mono(g, i) > node_now(g).mono_ms) {
        responders_review_by(g, i, pager_first_step_mono(g, i));
        return;
    }
    VEC_EACH (&i->paged, struct sent_page *, p) {
        serial += (*p)->page_count;
        if (believes_resolved(g, i, *p))
            (*p)->reopened_n = (*p)->page_count;
    }
    deliveries_outdate(i);
    page_step_again(g, i, serial, out);
    incident_changed(g, i);
}

int64_t reopen_notice_due_mono(const struct global *g, const struct incident *i,
                               const struct sent_page *p)
{
    if (i->resolved || !believes_resolved(g, i, p) || incident_suppressed(g, i) ||
        acks_have_lapsed(i))
        return TIME_NEVER;
    if (incident_acked(i))
        return i->reopened_mono_ms;
    if (has_pending_page(i, i->marks.n, p->target, TIME_NEVER))
        return TIME_NEVER;
    return is_handled(p) ? i->reopened_mono_ms : node_now(g).mono_ms + PAGER_WAIT_MS;
}

bool reopen_notice_may_send(struct global *g, struct incident *i, const struct sent_page *p,
                            struct out *out)
{
    reopen_pages_review(g, i, out);
    return is_known_to_fire(g, i) && reopen_notice_due_mono(g, i, p) != TIME_NEVER;
}

bool incident_is_flapping(const struct incident *i)
{
    VEC_EACH (&i->paged, struct sent_page *, p) {
        if ((*p)->reopened_n > 0)
            return true;
    }
    return i->flapping;
}
