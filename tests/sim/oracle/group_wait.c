#include "tests/sim/oracle/group_wait.h"

#include "tests/sim/oracle/watch.h"

static enum answer both(enum answer a, enum answer b)
{
    return a < b ? a : b;
}

static void shorten(struct expected_wait *wait, enum answer applies, int earliest, int latest)
{
    if (applies != NO)
        wait->earliest = (int)min_i64(wait->earliest, earliest);
    if (applies == YES)
        wait->latest = (int)min_i64(wait->latest, latest);
}

/* ---- Other incidents ---- */

/* A fault can hide an incident or its resolve from a node, and so change which waits it sees. */
static bool is_view_certain(const struct paths *p, int from, int to)
{
    return !is_faulty(p, EDGES, from - p->record->org.group_wait, to);
}

static enum answer waits_in_team(const struct expected_wait *wait, int team, int t)
{
    if (wait->began_at == 0 || wait->team != team || t > wait->latest)
        return NO;
    return both(wait->paging, t < wait->earliest ? YES : MAYBE);
}

/* A wait ends with that of a waiting incident of the same team, or when one of its targets fires.
 * Events of one second have no order, so a state is certain only if it also preceded that second.
 */
static void follow_others(struct expected_wait *wait, const struct wait_survey *s,
                          const struct paths *p, int incident, int t)
{
    if (wait->began_at == 0 || t >= wait->latest)
        return;
    enum answer known = is_view_certain(p, t, t + p->record->org.group_wait) ? YES : MAYBE;

    EACH_IN (~ONE(incident), i) {
        const struct expected_wait *before = &s->at[t - 1][i], *other = &s->at[t][i];
        enum answer waited = both(wait->begins, waits_in_team(before, wait->team, t)),
                    waits = both(wait->begins, waits_in_team(other, wait->team, t));

        shorten(wait, both(waited, waits == YES ? known : MAYBE), before->earliest, before->latest);
        shorten(wait, both(waits, MAYBE), other->earliest, NEVER);
        if (wait->is_source)
            shorten(wait, both(other->is_target, wait->paging == YES ? known : MAYBE), t, t);
        if (wait->is_source)
            shorten(wait, both(before->is_target, MAYBE), t, NEVER);
    }
}

void wait_survey_complete(struct wait_survey *s, const struct paths *p)
{
    for (int t = 1; t <= p->record->end; t++) {
        for (int i = 1; i < INCIDENTS; i++) {
            const struct expected_wait *before = &s->at[t - 1][i];

            if (before->began_at == s->at[t][i].began_at)
                shorten(&s->at[t][i], before->is_received ? YES : MAYBE, before->earliest,
                        before->latest);
            follow_others(&s->at[t][i], s, p, i, t);
        }
    }
    s->is_complete = true;
}

/* ---- One incident ---- */

static bool reaches_all_nodes(const struct watch *w, int alert)
{
    EACH_IN (w->record->org.nodes &GLOBALS, node) {
        if (!(w->paths->at[w->now].steady[node] & w->posts[alert]->nodes))
            return false;
    }
    return true;
}

/* The wait counts from the post of the first alert that is unsuppressed, or becomes so. */
static void follow_alerts(struct watch *w)
{
    struct expected_wait *wait = &w->group_wait;
    enum answer counts = w->inhibited == NO ? YES : MAYBE;

    /* A node that has missed the whole firing counts from the next one. */
    if (!wait->is_received && (w->history[w->now - 1].audible & ~w->audible))
        wait->latest = NEVER;
    wait->begins = w->audible != 0 && wait->latest == NEVER ? MAYBE : NO;
    if (w->audible != 0 && wait->began_at == 0)
        *wait = (struct expected_wait){.began_at = w->now,
                                       .earliest = NEVER,
                                       .latest = NEVER,
                                       .begins = counts,
                                       .has_restarted = wait->has_restarted};
    EACH_IN (w->audible, a) {
        int ends = w->posts[a]->t + w->record->org.group_wait;

        /* M2: the global tier cannot count from an alert that it has no way to receive. */
        shorten(wait, w->paths->at[w->now].connected & w->posts[a]->nodes ? counts : MAYBE, ends,
                ends);
        wait->is_received |= counts == YES && reaches_all_nodes(w, (int)a);
    }
}

static bool skips_wait(const struct watch *w)
{
    if (w->declared.once || w->declared.verb == CREATE)
        return true;
    return w->level != NO_LEVEL || w->request != NULL || w->acknowledged_at >= w->opened_at;
}

/* M2: The first reopening before a page starts the wait again. A node may not have seen a gap that
 * was brief or near a fault, and may have begun to page if the wait had ended before the gap. */
void restart_group_wait(struct watch *w)
{
    struct expected_wait *wait = &w->group_wait;

    if (wait->began_at == 0 || wait->has_restarted == YES || skips_wait(w))
        return;
    if (wait->has_restarted == NO && w->now - w->resolved_at > 1 &&
        w->resolved_at + 1 < wait->earliest &&
        is_view_certain(w->paths, w->opened_at - REOPEN_WINDOW_S, w->now))
        *wait = (struct expected_wait){.has_restarted = YES};
    else
        *wait = (struct expected_wait){.began_at = w->now,
                                       .earliest = wait->earliest,
                                       .latest = NEVER,
                                       .has_restarted = MAYBE};
}

static enum answer is_target(const struct watch *w)
{
    if (w->declared.kind < KIND_SYMPTOM || !w->is_open)
        return NO;
    return w->audible != 0 && w->ack == NULL && w->request == NULL ? YES : MAYBE;
}

void follow_group_wait(struct watch *w)
{
    struct expected_wait *wait = &w->group_wait;

    if (w->survey == NULL)
        return;
    follow_alerts(w);
    if (skips_wait(w))
        shorten(wait, YES, w->now - 1, w->now - 1);
    wait->team = w->team;
    wait->paging = w->paging;
    wait->is_source = w->as_source != NULL && (w->audible | w->history[w->now - 1].audible) != 0;
    wait->is_target = is_target(w);
    if (w->records_wait)
        w->survey->at[w->now][w->declared.incident] = *wait;
    if (!w->survey->is_complete)
        return;
    follow_others(wait, w->survey, w->paths, w->declared.incident, w->now);
    if (w->now <= wait->earliest && is_view_certain(w->paths, wait->began_at, w->now))
        w->begins = (int)max_i64(w->begins, w->now);
}

int group_wait_ends(const struct watch *w)
{
    return w->group_wait.latest != NEVER ? w->group_wait.latest : w->group_wait.earliest;
}

void judge_group_wait(struct watch *w, const struct message *m)
{
    /* Rounding to seconds can make the page look one second early. */
    if (m->node < G1 || w->now + 1 >= w->group_wait.earliest || !w->survey->is_complete)
        return;
    if (is_view_certain(w->paths, w->opened_at - REOPEN_WINDOW_S, w->now))
        judge(w, QUIET, "during_group_wait", m->to, FAILED);
}
