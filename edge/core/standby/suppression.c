#include "edge/core/standby/suppression.h"

#include "common/core/model/forward_wait.h"
#include "edge/core/standby/standby_internal.h"

bool standby_row_is_suppressed(const struct spool_row *row)
{
    return row->suppressed.n > 0 && !str_eq_c(row->suppressed, FORWARD_WAIT_CAUSE);
}

enum standby_standing standby_suppressed_standing(const struct standby_incident *i,
                                                  const struct standby_firing *f,
                                                  const struct spool_row *row,
                                                  bool has_global_answer)
{
    /* The answer shows that the incident was about this alert before standby began. */
    if (f == NULL)
        return has_global_answer ? STANDBY_SUPPRESSED : STANDBY_BYSTANDER;
    /* A user has answered an incident that has only suppressed alerts. */
    if (f->covered && i->shows_bystanders)
        return STANDBY_SUPPRESSED;
    if (f->ended || f->bystander)
        return STANDBY_BYSTANDER;
    /* M1: the firing continues unless the resolved notification was due in its gap. */
    if (i->resolved_mono_ms != 0 && row->first_seen_mono_ms >= i->ends_mono_ms)
        return STANDBY_BYSTANDER;
    return STANDBY_SUPPRESSED;
}

void standby_set_standing(struct standby_incident *i, struct standby_firing *f,
                          enum standby_standing standing, struct now now)
{
    bool suppressed = standing != STANDBY_UNSUPPRESSED, bystander = standing == STANDBY_BYSTANDER;

    if (f->suppressed && !suppressed)
        f->unsuppressed_wall_ms = now.wall_ms;
    if (f->bystander && !bystander)
        f->joined_mono_ms = now.mono_ms;
    i->firings_changed |= f->suppressed != suppressed || f->bystander != bystander;
    f->suppressed = suppressed;
    f->bystander = bystander;
}

static bool has_lost_unsuppressed(const struct standby_incident *i)
{
    /* Gaps are not stored, so after a restart a resolve may be older than the suppression. */
    if (i->restored)
        return false;
    STANDBY_EACH_FIRING (i, f) {
        if (!f->suppressed && !f->ended && f->resolved_mono_ms == 0)
            return true;
    }
    return false;
}

void standby_leave_suppressed(struct standby_incident *i, struct now now)
{
    const struct standby_observation before = i->seen;

    if (i->firing.n > 0 || i->seen.involved == 0 || !has_lost_unsuppressed(i))
        return;
    STANDBY_EACH_FIRING (i, f) {
        if (!f->seen)
            continue;
        standby_set_standing(i, f, STANDBY_BYSTANDER, now);
        f->returned = true;
    }
    i->seen = STANDBY_NOTHING_SEEN;
    i->seen.coverage_grew = before.coverage_grew;
    i->seen.forced_wall_ms = before.forced_wall_ms;
}

void standby_show_bystanders(struct standby *s, struct standby_incident *i, struct now now)
{
    int64_t from_ms = i->has_fired ? i->resolved_mono_ms + s->reopen_ms : now.mono_ms;

    i->shows_bystanders = false;
    if (i->seen.involved > 0 || i->suppressed.n == 0)
        return;
    if (from_ms > now.mono_ms) {
        s->acks_end_mono_ms = min_i64(s->acks_end_mono_ms, from_ms);
        return;
    }
    i->shows_bystanders = true;
    i->global_id[0] = '\0'; /* That ID belongs to the resolved incident. */
}

static bool is_run_suppressed(const struct standby_incident *i)
{
    if (i->r.steps == 0 || i->seen.pageable > 0)
        return false;
    STANDBY_EACH_FIRING (i, f) {
        if (f->seen && f->suppressed && !f->bystander && standby_firing_is_unanswered(f))
            return true;
    }
    return false;
}

int64_t standby_pause_ms(const struct standby_incident *i, struct now now)
{
    if (i->pause.since.wall_ms == 0)
        return i->pause.longest_ms;
    return max_i64(i->pause.longest_ms, now.mono_ms - i->pause.since.mono_ms);
}

void standby_review_pause(struct standby_incident *i, struct now now)
{
    bool is_suppressed = is_run_suppressed(i);

    if (is_suppressed == (i->pause.since.wall_ms != 0))
        return;
    i->pause.longest_ms = standby_pause_ms(i, now);
    i->pause.since = is_suppressed ? now : (struct now){0};
    i->firings_changed = true;
}
