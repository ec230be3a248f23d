#include "global/core/lifecycle/lifecycle.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/config/config.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/firings/ends.h"
#include "global/core/firings/named_firings.h"
#include "global/core/firings/unrelayed_peers.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/force_resolved_alerts.h"
#include "global/core/incident/gaps.h"
#include "global/core/incident/grouping.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline.h"
#include "global/core/incident/urgency.h"
#include "global/core/lifecycle/generations.h"
#include "global/core/lifecycle/incident_mirror.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/recover_from_mirrors.h"
#include "global/core/lifecycle/suppressed_alerts.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/silences/silences.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

#include <assert.h>

struct lifecycle *lifecycle_new(void)
{
    return xcalloc(1, sizeof(struct lifecycle));
}

void lifecycle_bind(struct global *g, struct incident *i)
{
    incident_bind(g, i);
    ack_coverage_review(g, i);
}

/* ---- opening and resolving ---- */

/* Records a state change in the timeline, the ledger and the log, and marks the incident as
 * changed. */
static void record_change(struct global *g, struct incident *i, const char *change, struct str who,
                          struct str text, struct out *out)
{
    incident_add_entry(g, i, out, change, who, text);
    incident_log(i, out, change);
    incident_changed(g, i);
}

void lifecycle_open(struct global *g, struct incident *i, const struct subject *subject)
{
    facts_set_owner(&i->facts, (struct owner_change){subject->team->name, STR_EMPTY, STR_EMPTY});
    i->rule_name = xstrndup(subject->rule.p, subject->rule.n);
    i->title = xstrndup(subject->title.p, subject->title.n);
    i->owner.config_hash = node_config(g)->ownership_hash;
    i->step_mono_ms = i->step_received_mono_ms = node_now(g).mono_ms;
    lifecycle_bind(g, i);
    node_modules(g)->lifecycle->open_n++;
    node_modules(g)->lifecycle->counts.opened++;
}

static struct incident *open_incident(struct global *g, struct dedup *d,
                                      const struct subject *subject, struct out *out)
{
    struct incident *i = incident_new(g, d, generation_next(g, d));

    i->opened_wall_ms = node_now(g).wall_ms;
    i->begun_mono_ms = node_now(g).mono_ms;
    lifecycle_open(g, i, subject);
    record_change(g, i, "opened", STR_EMPTY, subject->title, out);
    actions_merge_mirrors(g, i, out);
    return i;
}

void lifecycle_reopen(struct global *g, struct incident *i, struct out *out)
{
    facts_set_resolved(&i->facts, false);
    i->history_only = false;
    i->standings.moved = 0;
    i->resolved_wall_ms = 0;
    i->begun_mono_ms = i->reopened_mono_ms = node_now(g).mono_ms;
    node_modules(g)->lifecycle->open_n++;
    node_modules(g)->lifecycle->counts.reopened++;
    if (run_step_is_untried(&i->facts))
        i->resumed_mono_ms = node_now(g).mono_ms;
    record_change(g, i, "reopened", STR_EMPTY, STR_EMPTY, out);
}

/* Opens a new incident for a key whose last incident cannot reopen. Reuses the last generation
 * number if it is unused. */
static struct incident *next_incident(struct global *g, struct dedup *d,
                                      const struct subject *subject, struct out *out)
{
    struct incident *i = d->last;

    if (i == NULL || !i->resolved || !generation_is_unused(g, i))
        return open_incident(g, d, subject, out);
    generation_reuse(g, i);
    /* This is not added to the timeline, because the earlier incident is not part of the new one's
     * history. */
    incident_log(i, out, "begun anew");
    lifecycle_reopen(g, i, out);
    return i;
}

/* Reopens the incident for `m`, which is NULL for an alarm. incident_review_gaps records the gap
 * once the alert has joined, unless the episodes cannot show that it has ended the firings. */
static void fire_again(struct global *g, struct incident *i, const struct member *m,
                       struct out *out)
{
    int64_t gap_ms = generation_gap_ms(g, i, m);
    bool notified =
        sent_pages_show_resolved(&i->paged) && (m == NULL || !incident_has_paged_or_acked(i, m));
    /* Only this node's part of the incident was resolved. */
    bool continues = unrelayed_firing_peer(g, i).n > 0 && !notified;
    const struct incident_gap gap = {.ended_by = m,
                                     .to_mono_ms = m != NULL ? m->firing.episode.from_mono_ms
                                                             : node_now(g).mono_ms};

    if (notified || m == NULL)
        ends_record(g, i, &gap, notified || gap_ends_firings(g, i, gap_ms));
    continues |= !notified && m != NULL && m->firing.previous.to_mono_ms == gap.to_mono_ms &&
                 m->s.gap_in_doubt;
    /* M9: suppressed alerts do not make the incident flap. */
    continues |= suppressed_were_alone(i);
    if (notified || continues)
        gaps_close(i, gap.to_mono_ms);
    else if (i->activity.n == 0)
        gaps_close(i, gap.to_mono_ms - gap_ms);
    lifecycle_reopen(g, i, out);
}

/* Returns the next generation for `m`, which may be NULL. */
static struct incident *begin_generation(struct global *g, struct dedup *d,
                                         const struct subject *subject, const struct member *m,
                                         struct out *out)
{
    struct incident *i = next_incident(g, d, subject, out);

    if (m != NULL)
        gaps_begin(i, m);
    /* Another node may already have paged for this generation or accepted an ack for it. */
    if (d->mirror_generation >= i->generation)
        incident_merge_mirrors(g, i, out);
    return i;
}

/* Returns the incident that a firing member with this key joins. That is the open incident, a
 * recently resolved one that reopens, or a new one. */
static struct incident *incident_for(struct global *g, struct dedup *d,
                                     const struct subject *subject, const struct member *m,
                                     struct out *out)
{
    struct incident *i = d->last;

    if (i != NULL && !i->resolved)
        return i;
    /* Do not reopen if another node has a later generation open, because all nodes must use the
     * same incident. */
    if (i != NULL && !i->forced && generation_gap_ms(g, i, m) < node_config(g)->reopen_window_ms &&
        !(d->mirror_open && d->mirror_generation > i->generation)) {
        if (i->rule_name[0] == '\0') { /* The incident was recovered, and mirrors name no rule. */
            free(i->rule_name);
            i->rule_name = xstrndup(subject->rule.p, subject->rule.n);
            lifecycle_bind(g, i);
        }
        if (m == NULL || !suppressed_stays_aside(g, i, m))
            fire_again(g, i, m, out);
        return i;
    }
    return begin_generation(g, d, subject, m, out);
}

void lifecycle_resolve(struct global *g, struct incident *i, const char *change, const char *cause,
                       struct str who, struct out *out)
{
    facts_set_resolved(&i->facts, true);
    i->standings.had_only_bystanders = false;
    i->resolved_wall_ms = node_now(g).wall_ms;
    i->resolved_mono_ms = node_now(g).mono_ms;
    node_modules(g)->lifecycle->open_n--;
    node_modules(g)->lifecycle->counts.resolved++;
    record_change(g, i, change, who, str_from(cause), out);
    pages_drop_waiting(g, i, "resolved", out);
}

/* ---- members ---- */

void lifecycle_link_member(struct incident *i, struct member *m)
{
    assert(m->incident == NULL);
    m->incident = i;
    m->incident_id = i->id;
    TAILQ_INSERT_TAIL(&i->members, m, incident_link);
    i->members_n++;
    m->was_audible = m->holds_open && !member_suppressed(m);
    firing_index_set(i, m, m->holds_open);
}

void incident_remove_member(struct member *m)
{
    struct incident *i = m->incident;

    ack_coverage_leave(m);
    firing_index_set(i, m, false);
    TAILQ_REMOVE(&i->members, m, incident_link);
    i->members_n--;
    m->incident = NULL;
    m->carried_over = false;
}

/* Updates the ack coverage for `m` in an incident that has an ack. This can change the incident's
 * state, because an uncovered alert may resolve or fire again after it has been paged. */
static void review_coverage(struct global *g, struct member *m, struct out *out)
{
    struct incident *i = m->incident;
    bool was_acked = incident_acked(i);

    ack_coverage_update_member(g, i, m);
    if (was_acked != incident_acked(i) && !i->resolved) {
        incident_log(i, out, was_acked ? "uncovered" : "covered");
        incident_changed(g, i);
    }
}

void incident_affect_site(struct global *g, struct incident *i, struct str site, struct out *out)
{
    bool urgent = i->throttle.urgent;

    if (incident_add_site(i, site)) {
        incident_add_entry(g, i, out, "site affected", site, STR_EMPTY);
        /* Unlike other timeline entries, a new site does not bypass the throttle. */
        i->throttle.urgent = urgent;
        incident_log(i, out, "joined");
    }
}

/* Adds `m` to the incident, and updates the title, the ack coverage and the affected sites. `m`
 * must not be in an incident. */
static void add_member(struct global *g, struct incident *i, struct member *m, struct out *out)
{
    struct str title = title_with(str_from(i->title), m, out_arena(out));

    if (!str_eq_c(title, i->title)) {
        free(i->title);
        i->title = xstrndup(title.p, title.n);
    }
    m->joined.epoch = m->s.epoch;
    m->joined.episode = m->s.episode;
    m->gaps = i->ends.gaps;
    /* The previous episode belongs to an earlier incident, unless this one was already paging. */
    if (i->at.step < 0 || m->firing.episode.from_mono_ms - m->firing.previous.to_mono_ms >=
                              node_config(g)->reopen_window_ms)
        m->firing.previous.from_mono_ms = m->firing.previous.to_mono_ms = LONG_AGO_MS;
    lifecycle_link_member(i, m);
    /* Which silences apply depends on the holder of the incident. */
    (void)global_silences_apply(g, m);
    m->was_audible = m->holds_open && !member_suppressed(m);
    if (m->holds_open)
        standing_begin(g, m);
    urgency_add_alert(g, i, m);
    if (incident_has_ack(i))
        review_coverage(g, m, out);
    incident_affect_site(g, i, member_site(m), out);
}

void lifecycle_add_resolved(struct global *g, struct incident *i, struct member *m, struct out *out)
{
    if (m->incident == i)
        return;
    if (m->incident != NULL)
        incident_remove_member(m);
    add_member(g, i, m, out);
    gaps_note_member(g, i, m);
    member_put(g, m, out);
}

/* Moves the members that hold `old` open to its successor `i`. */
static void move_firing_members(struct global *g, struct incident *i, struct incident *old,
                                struct out *out)
{
    struct member *m, *next;

    TAILQ_FOREACH_SAFE (m, &old->members, incident_link, next) {
        if (!m->holds_open)
            continue;
        incident_remove_member(m);
        add_member(g, i, m, out);
        m->carried_over = member_resolved_elsewhere(m) != NULL;
        member_put(g, m, out);
    }
}

/* R8: the next generation belongs to the owner of the alerts, even if this one was reassigned. */
static struct subject subject_of_successor(const struct global *g, const struct incident *i)
{
    const struct team *owner = incident_expected_owner(g, i);

    return (struct subject){.key = str_from(i->dedup_key),
                            .team = owner != NULL ? owner : i->team,
                            .rule = str_from(i->rule_name),
                            .title = str_from(i->title)};
}

/* Replaces the incident with the next generation, because a late report shows that it was resolved
 * for longer than reopen_window. */
static void replace_with_next_generation(struct global *g, struct incident *old,
                                         const struct incident_gap *gap, struct out *out)
{
    struct subject subject = subject_of_successor(g, old);
    struct incident *i;

    if (generation_is_untouched(g, old))
        return; /* `old` can serve as the new incident. */
    lifecycle_resolve(
        g, old, "superseded",
        "the alerts had been resolved for longer than reopen_window when they fired again",
        STR_EMPTY, out);
    old->resolved_mono_ms = gap->to_mono_ms - gap->longest_ms;
    i = begin_generation(g, dedup_get(g, subject.key), &subject, NULL, out);
    gaps_close(i, gap->to_mono_ms);
    move_firing_members(g, i, old, out);
    incident_changed(g, i);
}

/* A node without paging duty may have received only part of a backlog, but a resolved notification
 * confirms the gap. */
static bool may_record_gap(const struct global *g, const struct incident *i, const struct member *m)
{
    VEC_EACH (&i->paged, struct sent_page *, p) {
        if ((*p)->last_sent == NOTICE_RESOLVED && (*p)->reopened_n < (*p)->page_count)
            return true;
    }
    return node_config(g)->nodes_n <= 1 || m->stream->site->duty || ends_include(i, m) ||
           pager_role(g, i) == PAGER_SELF;
}

static void judge_gap(struct global *g, struct incident *i, const struct incident_gap *gap,
                      struct out *out)
{
    const struct member *m = gap->ended_by;
    bool is_long = gap->longest_ms >= node_config(g)->reopen_window_ms && !gap->is_partial;

    /* M3: a gap in doubt does not count. Neither does a gap of this node's sites alone. */
    if (incident_doubt_until_mono(g, i) > gap->to_mono_ms || unrelayed_firing_peer(g, i).n > 0) {
        gaps_close(i, gap->to_mono_ms);
    } else if (is_long) {
        gaps_close(i, gap->to_mono_ms);
        if (!incident_has_paged_or_acked(i, m) && !ends_include(i, m))
            replace_with_next_generation(g, i, gap, out);
    } else if (may_record_gap(g, i, m)) {
        gaps_close(i, gap->to_mono_ms);
        if (!ends_include(i, m))
            ends_record(g, i, gap, !gap->is_partial && gap_ends_firings(g, i, gap->longest_ms));
        if (i->reopened_mono_ms < gap->to_mono_ms)
            i->reopened_mono_ms = node_now(g).mono_ms;
    } else {
        i->activity.has_unrecorded_end = !gap->is_partial &&
                                         gap_ends_firings(g, i, gap->longest_ms) &&
                                         !incident_has_paged_or_acked(i, m);
    }
}

void incident_review_gaps(struct global *g, struct incident *i, struct out *out)
{
    struct incident_gap gap = {.ended_by = NULL};

    gaps_note_standings(g, i);
    if (!i->resolved) {
        ends_find_earlier(i);
        gap = gaps_find(g, i);
    }
    i->activity.has_unrecorded_end = false;
    if (gap.longest_ms > 0)
        judge_gap(g, i, &gap, out);
    if (ends_apply_to_acks(i))
        ack_coverage_review(g, i);
}

/* Returns whether a forced resolve has covered the member's last firing. A firing that had ended
 * with an earlier resolved notification is not covered (M3). */
static bool was_forced(const struct global *g, const struct member *m)
{
    const struct incident *i = m->incident;

    return i != NULL && i->forced && m->gaps >= i->ends.notified &&
           member_is_in_set(g, m, &(struct firing_set){.rows = i->notified_known});
}

/* M1: a forced resolve lasts as long as the firing, except for a sender that posts once. */
static bool continues_forced_firing(const struct global *g, const struct member *m)
{
    struct incident *i = m->incident;
    struct incident_gap gap;

    if (!was_forced(g, m) || member_is_from_sender(m) ||
        episode_id_cmp(m->firing.first, m->firing.last) == 0)
        return false;
    if (member_is_bystander(m)) /* M9: the gaps of the other alerts do not concern it. */
        return !gap_ends_firings(g, i,
                                 m->firing.episode.from_mono_ms - m->firing.previous.to_mono_ms);
    gaps_note_member(g, i, m);
    gap = gaps_find(g, i);
    return gap.longest_ms == 0 ||
           !gap_ends_firings(g, i, member_gap_ms(m, m->previous_ends_wall_ms, gap.longest_ms)) ||
           incident_doubt_until_mono(g, i) > gap.to_mono_ms;
}

/* Returns the incident that was resolved by force if its alert has returned at another edge. */
static struct incident *forced_at_peer(const struct global *g, const struct member *m)
{
    int64_t began_ms = m->firing.episode.from_mono_ms;

    if (member_is_from_sender(m))
        return NULL;
    for (const struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        struct incident *i = p->incident;
        int64_t gap_ms =
            member_gap_ms(m, p->s.ends_wall_ms, began_ms - p->firing.episode.to_mono_ms);

        if (was_forced(g, p) && !p->s.firing && member_continues_peer(g, m, p) &&
            (!gap_ends_firings(g, i, gap_ms) || member_doubt_until_mono(g, p) > began_ms))
            return i;
    }
    return NULL;
}

/* Returns the incident in which a user has resolved this firing, as any edge reported it, or
 * NULL. */
static struct incident *forced_original(const struct global *g, const struct dedup *d,
                                        const struct member *m)
{
    /* A sender may use the same start time again. */
    bool is_first_report = m->incident == NULL ||
                           (m->joined.episode != m->s.episode && m->previous_ends_wall_ms != 0 &&
                            m->previous_ends_wall_ms < m->s.starts_wall_ms);
    uint64_t newest = d->generation > d->mirror_generation ? d->generation : d->mirror_generation;
    struct incident *previous = incident_before(g, d->key, newest);
    struct incident *continued = continues_forced_firing(g, m) ? m->incident : forced_at_peer(g, m);

    if (continued != NULL) {
        forced_alerts_add(continued, m);
        if (!member_is_bystander(m))
            gaps_close(continued, m->firing.episode.from_mono_ms);
        return continued;
    }
    if (forced_alerts_match_exactly(previous, m))
        return previous;
    for (const struct member *same = NULL; (same = member_next_report(m, same)) != NULL;) {
        if (same != m && is_first_report &&
            (m->s.is_copy || stream_connected(same->stream) ||
             stream_same_edge(same->stream, m->stream)) &&
            same->holds_open && same->incident != NULL && same->incident->forced &&
            is_same_firing(same->s.starts_wall_ms, m->s.starts_wall_ms)) {
            /* M7: a peer may have received this report first, and opened an incident for it. */
            forced_alerts_add(same->incident, m);
            return same->incident;
        }
    }
    return NULL;
}

void lifecycle_join(struct global *g, struct member *m, struct out *out)
{
    struct subject subject = subject_of(g, m, out_arena(out));
    struct dedup *d = generation_key_for(g, subject.key, m);
    struct incident *forced = forced_original(g, d, m), *last = forced != NULL ? forced : d->last,
                    *old, *i;
    bool over = last != NULL && last->resolved;
    bool stays_resolved = forced != NULL || (over && d->mirror_generation <= last->generation &&
                                             forced_alerts_contain(last, m));

    i = stays_resolved ? last : incident_for(g, d, &subject, m, out);
    ANALYZER_ASSUME(i != NULL);
    i->owner.linked |= !str_eq_c(subject.key, i->dedup_key);
    /* Remove and re-add the member if it stays resolved by force, or if the incident has restarted
     * since the member joined, either under a reused generation number or without this alert. */
    if (m->incident == i &&
        (stays_resolved || !incident_has_site(i, member_site(m)) || m->carried_over))
        incident_remove_member(m);
    old = m->incident;
    /* M1: a firing does not outlast its incident. */
    if (old != NULL && old != i && old->resolved && !stays_resolved)
        episodes_begin_firing(m);
    if (old != i) {
        if (old != NULL) {
            incident_remove_member(m);
            incident_changed(g, old);
            incident_resolve_if_idle(g, old, "all alerts moved to another incident", out);
        }
        add_member(g, i, m, out);
    }
    episodes_follow_end(g, m, i->ends.notified);
    if (over && i == last)
        suppressed_note_return(g, m);
    if (!incident_has_ack(i))
        m->joined = (struct episode_id){m->s.epoch, m->s.episode};
    incident_alerts_changed(g, i);
}

struct incident *incident_for_resolved_member(struct global *g, struct member *m, struct out *out)
{
    struct subject subject = subject_of(g, m, out_arena(out));
    struct dedup *d = generation_key_for(g, subject.key, m);
    struct incident *i = d->last;

    if (i == NULL || (i->resolved && m->s.first_seen_wall_ms >
                                         i->resolved_wall_ms + node_config(g)->reopen_window_ms)) {
        i = next_incident(g, d, &subject, out);
        i->opened_wall_ms = clamp_i64(m->s.first_seen_wall_ms, 0, node_now(g).wall_ms);
    }
    lifecycle_add_resolved(g, i, m, out);
    incident_changed(g, i);
    incident_resolve_if_idle(g, i, "the alerts resolved before the site reconnected", out);
    return i;
}

static bool may_end_doubt(const struct member *m)
{
    if (m->s.firing || member_is_bystander(m))
        return false;
    return m->incident->activity.has_doubts && m->incident->resolved && !m->incident->forced;
}

/* Checks, after a member has changed, whether the incident is now resolved. */
static void review_end(struct global *g, struct member *m, enum member_change change,
                       struct out *out)
{
    gaps_note_member(g, m->incident, m);
    if (!m->holds_open)
        m->gaps = m->incident->ends.gaps;
    /* The last replica has resolved the alert, so the resolve counts from now. */
    if (change == MEMBER_REFRESHED && may_end_doubt(m))
        m->incident->resolved_mono_ms =
            max_i64(m->incident->resolved_mono_ms, m->firing.episode.to_mono_ms);
    if (change == MEMBER_RESOLVED)
        forced_alerts_remove_resolved(m->incident, m);
    incident_resolve_if_idle(g, m->incident,
                             change == MEMBER_RELEASED
                                 ? "no reachable edge reports the alerts as firing"
                                 : "all alerts are resolved",
                             out);
}

/* Handles a firing that began and ended during an outage, so that its edge reports only the end. It
 * pages no one, but it is part of the incident that other nodes have seen. */
static void note_missed_firing(struct global *g, struct member *m, struct out *out)
{
    struct dedup *d = generation_key_for(g, incident_key_of(g, m, out_arena(out)), m);
    struct incident *i = d->last;
    int64_t pause_ms = i != NULL ? m->firing.episode.from_mono_ms - incident_idle_since_mono(i) : 0;

    d->missed_fp = m->fp;
    recovery_schedule_missed(g, d);
    if (i == NULL || !i->resolved || i->forced || i->ended_site == NULL ||
        d->mirror_generation > i->generation || !str_eq_c(m->s.reason, "explicit") ||
        m->s.ends_wall_ms <= i->ended_wall_ms || pause_ms >= node_config(g)->reopen_window_ms)
        return;
    if (pause_ms > 0 && !m->s.gap_in_doubt && !incident_has_paged_or_acked(i, m) &&
        may_record_gap(g, i, m))
        ends_record(
            g, i,
            &(struct incident_gap){.ended_by = m, .to_mono_ms = m->firing.episode.from_mono_ms},
            gap_ends_firings(g, i, pause_ms));
    gaps_add_episode(i, m->firing.episode);
    if (ends_include(i, m))
        gaps_close(i, m->firing.episode.to_mono_ms);
    i->ended_wall_ms = m->s.ends_wall_ms;
    i->resolved_mono_ms = max_i64(i->resolved_mono_ms, m->firing.episode.to_mono_ms);
    if (d->mirror_open)
        lifecycle_add_resolved(g, i, m, out);
    incident_changed(g, i);
}

void incident_on_past_episode(struct global *g, struct member *m, const struct member_state *row,
                              struct out *out UNUSED)
{
    struct time_span episode = episode_of_row(g, m, row);

    if (m->incident == NULL || m->incident->resolved || !m->firing.overtook_resolve)
        return;
    if (member_is_bystander(m))
        return;
    if (row->gap_in_doubt)
        episode.from_mono_ms -= row->gap_ms;
    gaps_add_episode(m->incident, episode);
    incident_alerts_changed(g, m->incident);
}

/* M5: a resolve in doubt counts once the doubt or the firing ends. An alert that returns under a
 * suppression keeps the time of its resolve, and so does one that a person has resolved. */
static void note_stop(const struct global *g, struct member *m)
{
    int64_t now_ms = node_now(g).mono_ms;

    if (m->incident != NULL && m->incident->forced && m->was_audible)
        m->stopped_mono_ms = m->incident->resolved_mono_ms;
    else if (m->holds_open ? !member_suppressed(m) : m->was_audible || m->stopped_mono_ms > now_ms)
        m->stopped_mono_ms = m->holds_open ? 0 : max_i64(now_ms, member_doubt_until_mono(g, m));
    for (struct member *p = NULL; (p = member_next_peer(m, p)) != NULL;) {
        if (p->stopped_mono_ms > now_ms)
            p->stopped_mono_ms = max_i64(now_ms, member_doubt_until_mono(g, p));
    }
}

static bool needs_incident(const struct member *m)
{
    if (!m->holds_open)
        return false;
    return m->incident == NULL ||
           (incident_holds_bystanders(m->incident) && !member_is_left_out(m));
}

void incident_on_member(struct global *g, struct member *m, enum member_change change,
                        struct out *out)
{
    bool has_stopped = m->held && !m->holds_open, has_new_standing;

    (void)global_silences_apply(g, m);
    if (change == MEMBER_OPENED)
        m->suppression.spans_gap = false;
    has_new_standing = m->holds_open && standing_update(g, m);
    if (m->incident != NULL && m->holds_open)
        urgency_add_alert(g, m->incident, m);
    note_stop(g, m);
    m->was_audible = m->holds_open && !member_suppressed(m);
    if (m->incident != NULL)
        firing_index_set(m->incident, m, m->holds_open);
    switch (change) {
    case MEMBER_OPENED:
        lifecycle_join(g, m, out);
        break;
    case MEMBER_HELD:
        if (m->incident == NULL || (m->incident->resolved && !m->incident->forced))
            lifecycle_join(g, m, out);
        break;
    case MEMBER_UNSUPPRESSED:
    case MEMBER_REFRESHED:
    case MEMBER_SUPPRESSED:
        if (needs_incident(m))
            lifecycle_join(g, m, out);
        break;
    case MEMBER_RESOLVED:
        if (has_stopped && member_is_bystander(m))
            break;
        if (m->incident == NULL || (m->incident->resolved && !was_forced(g, m)))
            note_missed_firing(g, m, out);
        break;
    case MEMBER_RELEASED:
        break;
    }
    if (m->incident == NULL)
        return;
    if (incident_has_ack(m->incident))
        review_coverage(g, m, out);
    if (m->holds_open)
        named_note_member(g, m->incident, m);
    incident_alerts_changed(g, m->incident);
    review_end(g, m, change, out);
    if (has_stopped)
        suppressed_resolve_after(g, m, out);
    gaps_note_standings(g, m->incident);
    if (has_new_standing) /* A global silence changes it without a row from the edge. */
        member_put(g, m, out);
    /* A restart would lose a gap that waits for a throttled review. */
    if (throttle_applies(m->incident) && m->incident->firing_sites.n == 1 &&
        incident_has_ack(m->incident))
        incident_review_gaps(g, m->incident, out);
    /* Remove a carried-over member once it resolves, so that a later firing counts as a new alert
     * that no existing ack covers. */
    if (change == MEMBER_RESOLVED && m->carried_over)
        incident_remove_member(m);
}

void incident_resolve_if_idle(struct global *g, struct incident *i, const char *cause,
                              struct out *out)
{
    if (i->resolved || (i->system != NULL && !i->system->resolved))
        return;
    /* This is always true for a system incident, which has no members. */
    if (TAILQ_EMPTY(&i->holding))
        lifecycle_resolve(g, i, "resolved", cause, STR_EMPTY, out);
}

void incident_follow_generation(struct global *g, struct dedup *d, struct out *out)
{
    struct incident *old = d->last, *i;
    struct subject subject;

    if (!node_context(g)->started || old == NULL || old->resolved || !d->mirror_open ||
        d->mirror_generation <= old->generation)
        return;
    node_modules(g)->lifecycle->counts.superseded++;
    lifecycle_resolve(g, old, "superseded", "a later occurrence of the incident is open", STR_EMPTY,
                      out);
    subject = subject_of_successor(g, old);
    i = open_incident(g, d, &subject, out);
    if (old->system != NULL) {
        i->system = system_alert_new(old->system->labels, old->system->summary);
        old->system->resolved = true;
    }
    /* Keep every site that people have already been notified of. */
    for (size_t n = 0; n < old->sites.n; n++)
        (void)incident_add_site(i, str_from(old->sites.v[n]));
    gaps_close(i, node_now(g).mono_ms);
    move_firing_members(g, i, old, out);
    incident_merge_mirrors(g, i, out);
    incident_changed(g, i);
}

void incident_follow_key(struct global *g, struct dedup *d, struct str current_key, struct out *out)
{
    struct incident *own = dedup_get(g, current_key)->last;
    struct member *m, *next;

    if (!dedup_link(g, current_key, (struct str){d->key, DEDUP_KEY_N}) ||
        !node_context(g)->started || own == NULL || own->resolved ||
        !generation_is_untouched(g, own) || TAILQ_EMPTY(&own->holding) ||
        !generation_continues(g, d, TAILQ_FIRST(&own->holding)))
        return;
    lifecycle_resolve(g, own, "superseded",
                      "the alerts are part of an incident from before a configuration change",
                      STR_EMPTY, out);
    TAILQ_FOREACH_SAFE (m, &own->holding, holding_link, next) {
        lifecycle_join(g, m, out);
        member_put(g, m, out);
    }
}

/* ---- system incidents ---- */

static bool same_severity(const struct system_alert *a, const struct system_alert *b)
{
    return str_eq(labels_get(a->labels, STR("severity")), labels_get(b->labels, STR("severity")));
}

struct incident *incident_update_system(struct global *g, struct str key_text,
                                        const struct system_alert *alert, struct str rule,
                                        struct str title, const char *resolve_cause,
                                        struct out *out)
{
    char hex[2 * SHA256_BYTES + 1];
    struct system_alert *now;
    struct subject subject;
    struct incident *i;
    struct dedup *d;

    sha256_hex(key_text.p, key_text.n, hex);
    d = dedup_get(g, (struct str){hex, DEDUP_KEY_N});
    i = d->last;
    now = i != NULL ? i->system : NULL;
    if (now != NULL && !now->resolved && alert->resolved) {
        now->resolved = true;
        incident_changed(g, i);
        incident_resolve_if_idle(g, i, resolve_cause, out);
        return i;
    }
    if (alert->resolved || (now != NULL && !now->resolved && same_severity(now, alert)))
        return i;
    subject = (struct subject){
        .team = system_alert_team(node_config(g), alert->labels), .rule = rule, .title = title};
    i = incident_for(g, d, &subject, NULL, out);
    system_alert_free(i->system);
    i->system = system_alert_new(alert->labels, alert->summary);
    incident_changed(g, i);
    return i;
}

void incident_set_system_summary(struct global *g, struct incident *i, struct str summary)
{
    struct system_alert *updated;

    if (i->resolved || str_eq(i->system->summary, summary))
        return;
    updated = system_alert_new(i->system->labels, summary);
    system_alert_free(i->system);
    i->system = updated;
    incident_changed(g, i);
}
