#include "global/core/incident/acks_before_reopen.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/config/config.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/refire_gap.h"
#include "global/core/node/node.h"
#include "global/core/sites/reported_alerts.h"

/* Returns whether the ack was given during the current firing of `m`. */
static bool is_for_current_firing(const struct ack *a, const struct member *m)
{
    return a->bounded && stream_cursors_has(&a->known, m->stream->uuid, m->s.epoch, m->s.episode);
}

/* Returns whether the ack was given during the current firing of `m`, but knows only the reports of
 * the site's other edges. */
static bool is_from_other_edge(const struct ack *a, const struct member *m)
{
    const struct stream *s;
    bool has_site = false;

    VEC_EACH (&a->known, const struct stream_cursor, c) {
        if (strcmp(c->uuid, m->stream->uuid) == 0)
            return false;
        TAILQ_FOREACH (s, &m->stream->site->streams, site_link)
            has_site |= strcmp(c->uuid, s->uuid) == 0;
    }
    return has_site && a->at_wall_ms > m->s.first_seen_wall_ms;
}

static bool are_all_outlived(const struct incident *i)
{
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && !a->outlived)
            return false;
    }
    return true;
}

bool ack_reopen_needs_renewal(const struct incident *i)
{
    return are_all_outlived(i) && !i->resolved && incident_has_ack(i) &&
           ack_current_snooze(i) == NULL && (i->rule == NULL || !i->rule->ack_covers_all);
}

bool ack_reopen_has_lapsed(const struct incident *i)
{
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && !a->lapsed)
            return false;
    }
    return ack_reopen_needs_renewal(i);
}

/* Another node's report of a flap can arrive before its alert, and applies only to later gaps. */
static bool was_flapping_at_end(const struct incident *i)
{
    return i->flapping || (i->reopenings.first_flap_wall_ms > 0 &&
                           i->reopenings.first_flap_wall_ms <= incident_end_wall_ms(i));
}

bool ack_reopen_after(const struct global *g, struct incident *i, const struct member *m,
                      int64_t gap_ms)
{
    bool lapses =
        gap_ms > 0 && gap_ms >= reopen_resolved_delay_ms(was_flapping_at_end(i),
                                                         node_config(g)->reopen_window_ms);
    bool changed = false;

    /* A node that is catching up sees gaps that another site's backlog may still fill. */
    if (m != NULL && !incident_has_paged_or_acked(i, m) &&
        (m->stream->site->duty || member_backlog_ms(g, m) < RESOLVED_DELAY_MS) &&
        member_start_wall_ms(m) > incident_end_wall_ms(i)) {
        int64_t flap_ms = lapses ? member_start_wall_ms(m) : 0;

        (void)reopenings_merge(&i->reopenings, (struct incident_reopenings){member_start_wall_ms(m),
                                                                            flap_ms, flap_ms});
    }
    i->flapping |= lapses;
    VEC_EACH (&i->acks, struct ack, a) {
        bool outlived = m == NULL || !(is_for_current_firing(a, m) || is_from_other_edge(a, m));

        changed |= outlived && !a->outlived && !a->revoked;
        a->outlived = outlived;
        a->lapsed = outlived && (a->lapsed || lapses);
    }
    return changed;
}

/* Returns the member that began to fire first if all firing members began after a pause, and NULL
 * otherwise. */
static const struct member *first_after_pause(const struct global *g, const struct incident *i)
{
    const struct member *m, *first = NULL;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (member_resolved_elsewhere(g, m) != NULL)
            continue;
        if (incident_pause_ms(g, i, m) <= 0)
            return NULL;
        if (first == NULL || member_start_wall_ms(m) < member_start_wall_ms(first))
            first = m;
    }
    return first;
}

static bool predates_all_firings(const struct incident *i, const struct ack *a)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (is_for_current_firing(a, m) || a->at_wall_ms > m->s.first_seen_wall_ms)
            return false;
    }
    return a->bounded && !i->resolved;
}

void ack_reopen_apply_reopenings(const struct global *g, struct incident *i)
{
    i->flapping |= i->resolved && was_flapping_at_end(i);
    VEC_EACH (&i->acks, struct ack, a) {
        bool lapses = a->at_wall_ms < i->reopenings.last_flap_wall_ms;

        if (a->revoked || (lapses ? a->lapsed : a->outlived) ||
            a->at_wall_ms >= i->reopenings.last_wall_ms || !predates_all_firings(i, a))
            continue;
        a->outlived = true;
        a->lapsed = lapses;
        if (i->reopened_mono_ms == 0)
            i->reopened_mono_ms = node_now(g).mono_ms;
    }
}

/* Each gap is judged once, because a second edge's earlier resolves would make it look longer. */
void ack_reopen_review(struct global *g, struct incident *i)
{
    const struct member *first = !i->resolved && !are_all_outlived(i) && incident_may_pause(i, 1)
                                     ? first_after_pause(g, i)
                                     : NULL;

    if (first == NULL || !ack_reopen_after(g, i, first, incident_pause_ms(g, i, first)))
        return;
    i->reopened_mono_ms = node_now(g).mono_ms;
    i->reopen_backlog_ms = member_backlog_ms(g, first);
    incident_changed(g, i);
}

void ack_reopen_review_stale(struct global *g, struct incident *i)
{
    int64_t heard_ms = INT64_MIN, refired_ms = TIME_NEVER;
    const struct member *m;

    if (!incident_has_ack(i) || i->firing_sites.n < 2 || ack_reopen_needs_renewal(i))
        return;
    TAILQ_FOREACH (m, &i->holding, holding_link) {
        if (m->stream->unreachable_pager[0] != '\0')
            heard_ms = max_i64(heard_ms, m->stream->last_heard_mono_ms);
        else if (m->covered && m->previous_ends_wall_ms != 0 && !incident_has_paged_or_acked(i, m))
            refired_ms = min_i64(refired_ms, m->opened_mono_ms);
        else
            return;
    }
    if (heard_ms == INT64_MIN || refired_ms == TIME_NEVER ||
        refired_ms <= max_i64(heard_ms, i->reopened_mono_ms))
        return;
    VEC_EACH (&i->acks, struct ack, a)
        a->outlived = true;
    i->reopened_mono_ms = refired_ms;
    i->reopen_backlog_ms = 0;
    incident_changed(g, i);
}
