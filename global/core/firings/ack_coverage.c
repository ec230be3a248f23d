#include "global/core/firings/ack_coverage.h"

#include "common/base/vec.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/config/config.h"
#include "global/core/firings/ends.h"
#include "global/core/firings/older_releases.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/node/node.h"
#include "global/core/sites/reported_alerts.h"

/* Alerts from a backlog wait at least this long, because their ack may be in the same backlog. */
#define CATCH_UP_MS (10 * MS_PER_S)

bool ack_coverage_is_total(const struct incident *i, const struct ack *a)
{
    return !a->bounded || (i->rule != NULL && i->rule->ack_covers_all);
}

/* M3: a snooze also covers the later firings of its alerts. */
static bool is_snoozed(const struct ack *a, const struct member *m)
{
    const struct firing f = member_firing(m);
    bool lists_all = a->firings.listed.n > 0 && a->firings.listed.n < LISTED_EPISODES_MAX &&
                     a->firings.listed.n >= a->alerts.n;

    if (firing_set_lists_alert(&a->firings, f.alert) || ack_lists_alert(a, f.alert))
        return true;
    return !lists_all && firing_set_rows_apply(&a->firings, &f) &&
           stream_cursors_has(&a->firings.rows, m->stream->uuid, m->joined.epoch,
                              m->joined.episode);
}

static bool covers(const struct global *g, const struct incident *i, const struct ack *a,
                   const struct member *m)
{
    if (ack_coverage_is_total(i, a))
        return true;
    /* A snooze stays in the list after its end if only the alerts of other answers are firing. */
    if (a->snooze_ms > 0 && m->firing.began_mono_ms < ack_snooze_end_mono(a) && is_snoozed(a, m))
        return true;
    return !a->lapsed && (member_is_in_set(g, m, &a->firings) || older_ack_covers(g, a, m));
}

/* Without a snooze, all acks end together, so the first one that covers the alert stands for all.
 */
static uint64_t covering_acks(const struct global *g, const struct incident *i,
                              const struct member *m)
{
    bool has_snooze = ack_list_has_snooze(&i->acks);
    uint64_t ret = 0;

    VEC_EACH (&i->acks, const struct ack, a) {
        if (a->revoked || !covers(g, i, a, m))
            continue;
        if (!has_snooze)
            return ACKS_ALL;
        ret |= ack_bit(&i->acks, a);
    }
    return ret;
}

static void set_covered(struct incident *i, struct member *m, uint64_t acks)
{
    ack_list_count_firing(&i->acks, m->answers, -1);
    m->covered = acks != 0;
    m->answers = (struct firing_answers){.acks = m->holds_open ? acks : 0,
                                         .is_suppressed = member_suppressed(m)};
    ack_list_count_firing(&i->acks, m->answers, 1);
    firing_index_rehash(i, m);
}

bool member_is_in_gap(const struct global *g, const struct incident *i, const struct member *m)
{
    return !m->s.firing && m->gaps >= i->ends.notified &&
           node_now(g).mono_ms - m->firing.episode.to_mono_ms < node_config(g)->reopen_window_ms;
}

bool ack_coverage_lacks_any(const struct global *g, const struct incident *i,
                            const struct firing_set *firings, bool counts_suppressed)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (m->covered || !(m->holds_open || member_is_in_gap(g, i, m)))
            continue;
        if ((counts_suppressed || !member_is_left_out(m)) && member_is_in_set(g, m, firings))
            return true;
    }
    return false;
}

int64_t new_alert_since_mono(const struct global *g, const struct member *m)
{
    return max_i64(1, node_now(g).mono_ms -
                          min_i64(member_backlog_ms(m), NEW_ALERTS_WAIT_MS - CATCH_UP_MS));
}

void new_alert_begin_wait(const struct global *g, const struct member *m, int64_t *firing_ms,
                          int64_t *incident_ms)
{
    if (*firing_ms == 0)
        *firing_ms = new_alert_since_mono(g, m);
    *incident_ms = *incident_ms != 0 ? min_i64(*incident_ms, *firing_ms) : *firing_ms;
}

/* Counts the member among the incident's new alerts, or stops counting it. */
static void set_new(struct incident *i, struct member *m, bool is_new)
{
    i->new_alerts.n += (size_t)is_new - m->new_alerts;
    m->new_alerts = is_new;
    if (i->new_alerts.n == 0)
        i->new_alerts.since_mono_ms = 0;
}

static void update_member(struct global *g, struct incident *i, struct member *m)
{
    bool needs_page;

    set_covered(i, m, covering_acks(g, i, m));
    needs_page = !m->covered && !member_suppressed(m) && incident_has_ack(i);
    if (!needs_page)
        m->firing.uncovered_mono_ms = 0;
    else if (m->holds_open && !m->new_alerts)
        new_alert_begin_wait(g, m, &m->firing.uncovered_mono_ms, &i->new_alerts.since_mono_ms);
    set_new(i, m, needs_page && m->holds_open);
}

void ack_coverage_update_member(struct global *g, struct incident *i, struct member *m)
{
    /* An ack can arrive before the episode that it was given for. */
    VEC_EACH (&i->acks, const struct ack, a) {
        if (a->outlived && !a->revoked && member_rules_out_gap(m) &&
            member_episode_is_in_set(m, &a->firings))
            facts_age_answer(&i->facts, a, false, false);
    }
    update_member(g, i, m);
    for (struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        if (p->incident == i && !p->covered)
            update_member(g, i, p);
    }
}

void ack_coverage_leave(struct member *m)
{
    set_covered(m->incident, m, 0);
    set_new(m->incident, m, false);
}

void ack_coverage_review(struct global *g, struct incident *i)
{
    struct member *m;

    TAILQ_FOREACH (m, &i->members, incident_link)
        update_member(g, i, m);
}

void incident_on_heir(struct global *g, struct member *m, const struct stream *heir, uint64_t epoch,
                      uint64_t episode)
{
    struct incident *i = m->incident;
    struct firing_set inherited = {0};

    if (i == NULL)
        return;
    stream_cursors_add_row(&inherited.rows, str_from(heir->uuid), epoch, episode);
    VEC_EACH (&i->acks, const struct ack, a) {
        if (member_is_in_set(g, m, &a->firings))
            (void)facts_extend_answer(&i->facts, a, &inherited);
    }
    if (stream_cursors_has(&i->notified_known, m->stream->uuid, m->joined.epoch, m->joined.episode))
        facts_add_known_rows(&i->facts, &inherited.rows);
    firing_set_clear(&inherited);
    incident_changed(g, i);
}

bool ack_coverage_is_complete(const struct incident *i)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (!m->covered && !member_is_bystander(m))
            return false;
    }
    return true;
}

size_t ack_coverage_uncovered_count(const struct incident *i)
{
    const struct member *m;
    size_t n = 0;

    if (i->new_alerts.n == 0)
        return 0;
    TAILQ_FOREACH (m, &i->members, incident_link)
        n += m->new_alerts && !member_is_duplicate(m, i);
    return n;
}
