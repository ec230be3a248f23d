/* Judges the pages of an outage by the rules for attachments in docs/guarantees/rules.md. */
#include "tests/sim/attachments/story.h"

#define RELEASE_MS (5 * MS_PER_MIN)
#define IN_FLIGHT_MS (8 * MS_PER_S)  /* I4 */
#define FAILOVER_MS (45 * MS_PER_S)  /* For each fault, as in checks/page_delay.c. */
#define CATCH_UP_MS (100 * MS_PER_S) /* As in checks/standby_acks.c. */

static bool is_paged_between(const struct story_alert *a, int64_t from_ms, int64_t to_ms)
{
    VEC_EACH (&a->pages, const int64_t, ms) {
        if (*ms >= from_ms && *ms <= to_ms)
            return true;
    }
    return false;
}

/* Counts the faults that are active at some time in the span. */
static int64_t faults_between(const struct sim *s, int64_t from_ms, int64_t to_ms)
{
    int64_t n = 0;

    VEC_EACH (&s->h.faults, const struct h_fault, f)
        n += f->from <= to_ms && f->to >= from_ms;
    return n;
}

/* After an earlier release, the alert must still be in its series of repeated pages. */
static void check_snooze_end(struct sim *s, const struct story_alert *a, int64_t end_ms, int n)
{
    int64_t faults = faults_between(s, end_ms - REPEAT_MS, end_ms + FAILOVER_MS);
    int64_t deadline_ms = end_ms + IN_FLIGHT_MS + faults * FAILOVER_MS;

    if (a->answered_ms != 0 && a->answered_ms <= deadline_ms)
        return;
    if (!is_paged_between(a, end_ms - REPEAT_MS, deadline_ms))
        history_violation(s, end_ms, "snooze", "A%d stays quiet past its snooze", n);
}

static void check_without_faults(struct sim *s, const struct story *story, int n)
{
    const struct story_alert *a = &story->alerts[n];
    int64_t due_ms = a->attached_ms + story->snooze_ms;

    if (story->cause_gone_ms != 0)
        due_ms = min_i64(due_ms, story->cause_gone_ms + RELEASE_MS);
    if (is_paged_between(a, a->attached_ms + IN_FLIGHT_MS, due_ms - 1))
        history_violation(s, due_ms, "early", "A%d pages while it is attached", n);
    if (story->fate != CAUSE_IS_ATTACHED && a->answered_ms == 0 && a->updates != 1)
        history_violation(s, a->attached_ms, "update", "team t%d gets %zu updates", n, a->updates);
    if (a->answered_ms != 0 && a->answered_ms <= due_ms + MS_PER_MIN)
        return;
    if (!is_paged_between(a, due_ms, due_ms + MS_PER_MIN))
        history_violation(s, due_ms, "release", "A%d stays quiet after its cause", n);
}

static void check_later_answer(struct sim *s, const struct story_alert *a, int n)
{
    VEC_EACH (&a->pages, const int64_t, ms) {
        if (*ms > a->confirmed_ms + IN_FLIGHT_MS && faults_between(s, *ms - CATCH_UP_MS, *ms) == 0)
            history_violation(s, *ms, "answer", "A%d pages after its acknowledgement", n);
    }
}

void story_check(struct sim *s, const struct story *story)
{
    if (s->h.faults.n == 0 && story->alerts[1].attached_ms == 0)
        history_violation(s, s->now, "attach", "attaching fails without a fault");
    for (int n = 0; n < STORY_ALERTS; n++) {
        const struct story_alert *a = &story->alerts[n];

        if (a->attached_ms == 0)
            continue;
        check_snooze_end(s, a, a->accepted_ms + story->snooze_ms, n);
        if (s->h.faults.n == 0)
            check_without_faults(s, story, n);
        if (a->confirmed_ms != 0)
            check_later_answer(s, a, n);
    }
}
