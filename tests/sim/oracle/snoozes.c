/* M3: A snooze belongs to its firings, so the answers of one incident can end at different times.
 */
#include "tests/sim/oracle/watch.h"

/* Returns 0 if the alert is not snoozed. */
static int snooze_end(const struct watch *w, int alert)
{
    int ends = 0;

    for (const struct snooze *s = w->snoozes; s < w->snoozes + w->snoozes_n; s++) {
        if (HAS(s->alerts, alert))
            ends = (int)max_i64(s->ends, s->only_extends ? ends : 0);
    }
    return ends;
}

static unsigned snoozed_at(const struct watch *w, int t)
{
    unsigned alerts = 0;

    EACH_IN (EDGES, a)
        alerts |= snooze_end(w, (int)a) > t ? ONE(a) : 0;
    return alerts;
}

unsigned snoozed_alerts(const struct watch *w)
{
    return snoozed_at(w, w->now);
}

bool has_snooze_just_ended(const struct watch *w)
{
    return (snoozed_at(w, w->now - 1) & ~snoozed_alerts(w)) != 0;
}

/* An answer replaces only the snoozes that had ended when a global node sent its message. */
static unsigned kept_snoozed(struct watch *w, const struct event *e)
{
    const struct message *m = e->verb == ANSWER ? &w->record->messages.v[e->message] : NULL;

    if (m == NULL || m->node < G1)
        return snoozed_alerts(w);
    /* The message may have come first if a snooze ended in the same second. */
    if (snoozed_at(w, m->t - 1) & ~snoozed_at(w, m->t) && other_reading(w))
        return snoozed_at(w, m->t - 1);
    return snoozed_at(w, m->t);
}

void snoozes_note_answer(struct watch *w, const struct event *e, unsigned alerts)
{
    unsigned answered = w->covered | (w->aside.ack != NULL ? w->aside.covered : 0);
    unsigned unanswered = 0;

    w->last_answered = alerts;
    if (w->ack == NULL && w->aside.ack == NULL)
        w->snoozes_n = 0;
    snoozes_forget(w, alerts & ~kept_snoozed(w, e));
    if (e->span == 0 || w->snoozes_n == ARRAY_SIZE(w->snoozes))
        return;
    EACH_IN (alerts & ~answered, a)
        unanswered |= HAS(w->firing, a) || w->now < w->firing_ends[a] ? ONE(a) : 0;
    w->snoozes[w->snoozes_n++] = (struct snooze){
        .by = e->by, .alerts = alerts, .ends = w->now + e->span, .only_extends = unanswered != 0};
}

void snoozes_forget(struct watch *w, unsigned alerts)
{
    for (struct snooze *s = w->snoozes; s < w->snoozes + w->snoozes_n; s++)
        s->alerts &= ~alerts;
}

void snoozes_end(struct watch *w, unsigned alerts)
{
    for (struct snooze *s = w->snoozes; s < w->snoozes + w->snoozes_n; s++)
        s->alerts = (s->alerts & alerts) || is_removed(w, s->by) ? 0 : s->alerts;
}

unsigned expired_alerts(const struct watch *w, unsigned alerts)
{
    bool is_paused = w->suppressed == YES && !w->is_waiting;
    int timeout = (int)min_i64(w->ack_ends, is_paused ? NEVER : w->reopened_ack_ends);
    unsigned expired = 0;

    EACH_IN (alerts, a) {
        int ends = snooze_end(w, (int)a);

        expired |= w->now >= (ends != 0 ? ends : timeout) ? ONE(a) : 0;
    }
    return expired;
}

bool has_answer_ended(const struct watch *w)
{
    unsigned alerts = w->audible & w->covered;

    if (alerts != 0)
        return expired_alerts(w, alerts) != 0;
    /* Without a firing to page for, the answers end together. */
    if (w->is_snoozed)
        return snoozed_alerts(w) == 0 && expired_alerts(w, w->covered) == w->covered;
    return expired_alerts(w, EDGES) == EDGES;
}
