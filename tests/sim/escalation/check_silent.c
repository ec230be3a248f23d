/* Checks the limits on paging for an unreachable site ("silent"). The pages are flagged as possible
 * duplicates, they end after one round of root's policy, and `on_site_silent: hold` pauses the
 * policy. */
#include "tests/sim/escalation/checks.h"

static bool is_flagged_silent(const struct esc_page *p)
{
    return strcmp(p->duplicate, "site_silent") == 0;
}

/* Returns whether every term of paging duty for the site has expired by time t. */
static bool has_no_duty(const struct esc_incident *i, int64_t t)
{
    return esc_last_connected(i, t) + ESC_DUTY_MS < t;
}

static void fail(const struct esc_incident *i, const struct esc_page *p, const char *why)
{
    history_violation(i->s, p->t, "silent", "%s pages %s for %s %s", i->s->nodes[p->node].id,
                      esc_user_names[p->user], i->name, why);
}

/* Counts the rounds of root's policy that the node of `last` has started in a row since paging duty
 * expired. Returns 0 if a user may have requested an escalation. */
static int root_rounds(const struct esc_incident *i, const struct esc_page *last)
{
    int64_t from = esc_last_connected(i, last->t) + ESC_DUTY_MS;
    int rounds = 0, round = -1;

    if (esc_may_have_acted(i, ESC_ESCALATE, ~0U, from, last->t))
        return 0;
    for (const struct esc_page *p = i->pages.v; p <= last; p++) {
        if (!esc_is_step(p) || p->node != last->node || p->t < from)
            continue;
        if (p->phase == ESC_OWNER)
            rounds = 0;
        else if (p->step == 0 && p->round != round)
            rounds++;
        round = p->phase == ESC_ROOT ? p->round : -1;
    }
    return rounds;
}

static bool may_be_requested(const struct esc_incident *i, int64_t from, int64_t to)
{
    return esc_may_have_acted(i, ESC_ESCALATE, ~0U, from, to) ||
           esc_may_have_acted(i, ESC_UNACK, ~0U, from, to);
}

static void check_step(const struct esc_incident *i, const struct esc_page *p)
{
    const struct esc_page *previous = esc_last_step(i, p->t - ESC_SLACK_MS);

    if (previous != NULL && esc_same_step(previous, p))
        return;
    if (i->plan->hold && !may_be_requested(i, previous != NULL ? previous->t : 0, p->t))
        fail(i, p, "although the rule holds the incident while its site is silent");
    if (root_rounds(i, p) > 1)
        fail(i, p, "in a second round of root's policy while the site is silent");
}

void esc_check_silent(const struct esc_incident *i)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user < 0)
            continue;
        if (is_flagged_silent(p) && esc_last_change(i, p->t) == 0)
            fail(i, p, "as site_silent, although the site has always been connected");
        if (!has_no_duty(i, p->t))
            continue;
        if (p->duplicate[0] == '\0')
            fail(i, p, "without paging duty, and does not say that it may be a duplicate");
        if (!esc_is_step(p))
            continue;
        check_step(i, p);
        if (is_flagged_silent(p))
            history_mark(i->s, esc_running(i, i->edges, p->t) != 0 ? MARK_ESC_STEP_PARTITIONED
                                                                   : MARK_ESC_STEP_POWERED_OFF);
    }
    if (esc_silent_round_ended(i, i->ended_at))
        history_mark(i->s, MARK_ESC_SILENT_ROUND_ENDED);
    if (i->plan->hold && has_no_duty(i, i->ended_at) && esc_last_step(i, i->ended_at) != NULL)
        history_mark(i->s, MARK_ESC_HELD);
}
