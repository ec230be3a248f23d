/* Checks that acknowledgements survive a network partition and the reconnect. Once an edge or a
 * global node has returned 200, neither tier pages the alert until it resolves and fires again. An
 * acknowledgement that returned 202 applies once it has been replicated to all nodes. */
#include "tests/sim/checks/check.h"

#define SLACK_MS (8 * MS_PER_S)    /* Allows for a page that was already being sent. */
#define REOPEN_MS (2 * MS_PER_MIN) /* reopen_window in ../config.c. */

/* Returns whether the node that accepted the acknowledgement knew of this episode. At a global node
 * that has not received it yet, the acknowledgement applies to the previous episode. */
static bool knew_episode(const struct sim *s, const struct h_action *act, const struct sim_alert *a,
                         int64_t from)
{
    if (s->nodes[act->node].edge)
        return true;
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict == LEDGER_APPLIED && l->node == act->node && l->fp == a->fp &&
            l->t >= from && l->t <= act->asked_at)
            return true;
    }
    return false;
}

/* Returns when the node that accepted the acknowledgement last received the alert before it. The
 * acknowledgement covers the alert as of that time. */
static int64_t last_received_at(const struct sim *s, const struct h_action *act,
                                const struct sim_alert *a)
{
    int64_t last = 0;

    if (s->nodes[act->node].edge)
        return act->t;
    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict == LEDGER_APPLIED && l->node == act->node && l->fp == a->fp &&
            l->t <= act->asked_at)
            last = max_i64(last, l->t);
    }
    return last;
}

/* Returns whether the acknowledgement has ended because an edge treated the firing alert as
 * resolved, for example because of a wrong clock. If the alert then fires for a whole
 * reopen_window, it needs a new acknowledgement. */
static bool outlived_ack(const struct sim *s, const struct h_action *act, const struct sim_alert *a,
                         int64_t at)
{
    int64_t since = at, heard = last_received_at(s, act, a);
    bool ended = false;

    VEC_EACH (&s->h.ledger, const struct h_ledger, l) {
        if (l->verdict != LEDGER_ACCEPTED || l->fp != a->fp || l->t < heard || l->t > at)
            continue;
        if (strcmp(l->cause, "open") == 0)
            since = l->t;
        else
            ended = true;
    }
    return ended && at - since >= REOPEN_MS;
}

static void check_episode(struct sim *s, const struct h_action *act, size_t transition)
{
    const struct h_transition *t = &s->h.transitions.v[transition];
    const struct sim_alert *a = &s->alerts.v[t->alert];
    const struct h_page *read = &s->h.pages.v[act->page];
    int64_t episode_end = check_episode_end(s, transition);
    int64_t from = act->status == 200 ? act->t + SLACK_MS : check_replicated_at(s, act->t);

    if (read->got_at < t->t || read->got_at >= episode_end || act->asked_at >= episode_end ||
        !check_reports_firing(read, a) || !knew_episode(s, act, a, t->t))
        return;
    VEC_EACH (&s->h.pages, const struct h_page, p) {
        if (!p->page || p->sent_at <= from || p->sent_at >= episode_end ||
            !check_reports_firing(p, a) || check_is_site_silent(p))
            continue;
        if (check_skewed_restart_at(s, a->site, act->t, p->sent_at) > 0 ||
            outlived_ack(s, act, a, p->sent_at))
            return;
        history_violation(s, p->sent_at, "kept", "%s pages %s, acknowledged at %s at %.1f s (%d)",
                          s->nodes[p->node].id, a->aid, s->nodes[act->node].id,
                          (double)act->t / 1000, act->status);
        return;
    }
    if (episode_end > check_replicated_at(s, act->t))
        history_mark(s, MARK_STANDBY_ACK_KEPT);
}

void check_standby_acks(struct sim *s)
{
    VEC_EACH (&s->h.user_actions, const struct h_action, act) {
        for (size_t i = 0; (act->status == 200 || act->status == 202) && i < s->h.transitions.n;
             i++) {
            if (s->h.transitions.v[i].firing)
                check_episode(s, act, i);
        }
    }
}
