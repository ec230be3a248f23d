#include "global/core/lifecycle/lifecycle.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "global/core/config/config.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/incident/acks_before_reopen.h"
#include "global/core/incident/action_log.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/force_resolved_alerts.h"
#include "global/core/incident/grouping.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/refire_gap.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline.h"
#include "global/core/incident/urgency.h"
#include "global/core/lifecycle/generations.h"
#include "global/core/lifecycle/incident_mirror.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/recover_from_mirrors.h"
#include "global/core/node/events.h"
#include "global/core/node/node.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/targets.h"
#include "global/core/silences/silences.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/site_liveness.h"

#include <assert.h>

struct lifecycle *lifecycle_new(void)
{
    return xcalloc(1, sizeof(struct lifecycle));
}

/* ---- opening and resolving ---- */

/* Records a state change in the timeline, the ledger and the log, and marks the incident as
 * changed. */
static void record_change(struct global *g, struct incident *i, const char *change, struct str who,
                          struct str text, struct out *out)
{
    incident_add_entry(g, i, out, change, who, text);
    incident_log(g, i, out, change);
    incident_changed(g, i);
}

static struct incident *open_incident(struct global *g, struct dedup *d,
                                      const struct subject *subject, struct out *out)
{
    struct incident *i = incident_new(g, d, generation_next(g, d));

    i->team = subject->team;
    i->team_name = xstrndup(subject->team->name.p, subject->team->name.n);
    i->rule_name = xstrndup(subject->rule.p, subject->rule.n);
    i->title = xstrndup(subject->title.p, subject->title.n);
    i->owner.config_hash = node_config(g)->ownership_hash;
    i->opened_wall_ms = node_now(g).wall_ms;
    i->begun_mono_ms = i->step_mono_ms = i->step_received_mono_ms = node_now(g).mono_ms;
    incident_bind(g, i);
    node_modules(g)->lifecycle->open_n++;
    node_modules(g)->lifecycle->counts.opened++;
    record_change(g, i, "opened", STR_EMPTY, subject->title, out);
    actions_merge_mirrors(g, i, out);
    return i;
}

/* Restarts the policy if its last delay had passed when the alert fired again. Otherwise no one
 * would be paged for the reopened incident. */
static void restart_ended_policy(struct global *g, struct incident *i, struct out *out)
{
    struct next_step next = escalate_after(g, i);
    /* The monotonic age of a restored or adopted step is limited to its delay. */
    int64_t age_ms = max_i64(node_now(g).mono_ms - i->step_mono_ms,
                             i->claim < CLAIM_TAKEN_OVER && i->reopen_backlog_ms > 0
                                 ? node_now(g).wall_ms - i->step_wall_ms
                                 : 0);

    /* An acknowledgement from an earlier lap has not answered this escalation. */
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && a->lap >= i->at.lap)
            return;
    }
    if (!next.exists && age_ms - i->reopen_backlog_ms >= next.delay_ms)
        escalate_begin_lap(g, i, out);
}

void lifecycle_reopen(struct global *g, struct incident *i, struct out *out)
{
    i->resolved = i->history_only = false;
    i->resolved_wall_ms = i->reopen_backlog_ms = 0;
    i->begun_mono_ms = i->reopened_mono_ms = node_now(g).mono_ms;
    node_modules(g)->lifecycle->open_n++;
    node_modules(g)->lifecycle->counts.reopened++;
    if (marks_step_is_untried(i))
        i->resumed_mono_ms = node_now(g).mono_ms;
    VEC_EACH (&i->paged, struct sent_page *, p)
        (*p)->before_reopen_n = (*p)->page_count;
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
    incident_log(g, i, out, "begun anew");
    lifecycle_reopen(g, i, out);
    return i;
}

/* Returns for how long the resolved incident had no firing alert before `m`, which may be NULL. */
static int64_t gap_before(const struct global *g, const struct incident *i, const struct member *m)
{
    int64_t gap_ms = node_now(g).mono_ms - i->resolved_mono_ms;

    if (sent_pages_show_resolved(i))
        return TIME_NEVER;
    if (m == NULL || i->ended_site != m->stream->site ||
        member_start_wall_ms(m) <= i->ended_wall_ms)
        return gap_ms;
    /* The alert may have been delayed on its way, and its sender may have backdated its start. */
    return min_i64(gap_ms,
                   max_i64(member_start_wall_ms(m), m->s.first_seen_wall_ms) - i->ended_wall_ms);
}

static void fire_again(struct global *g, struct incident *i, const struct member *m,
                       struct out *out)
{
    /* Only this node's part of the incident was resolved. */
    bool continues = pager_fires_at_remote_site(g, i) && !sent_pages_show_resolved(i);

    if (!continues &&
        (m == NULL || !incident_end_is_overlapped(g, i, m) || sent_pages_show_resolved(i)))
        (void)ack_reopen_after(g, i, m, gap_before(g, i, m));
    lifecycle_reopen(g, i, out);
    i->reopen_backlog_ms = m != NULL ? member_backlog_ms(g, m) : 0;
    if (!continues)
        restart_ended_policy(g, i, out);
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
    if (i != NULL && !i->forced &&
        reopen_within_window(i->resolved_mono_ms, node_config(g)->reopen_window_ms, node_now(g)) &&
        !(d->mirror_open && d->mirror_generation > i->generation)) {
        if (i->rule_name[0] == '\0') { /* The incident was recovered, and mirrors name no rule. */
            free(i->rule_name);
            i->rule_name = xstrndup(subject->rule.p, subject->rule.n);
            incident_bind(g, i);
        }
        fire_again(g, i, m, out);
        return i;
    }
    i = next_incident(g, d, subject, out);
    /* Another node may already have paged for this generation or accepted an ack for it. */
    if (d->mirror_generation >= i->generation)
        incident_merge_mirrors(g, i, out);
    /* The other node has seen the incident resolve, so this alert reopens it. */
    if (m != NULL && d->mirror_generation == i->generation && !d->mirror_open &&
        d->mirror_ended_wall_ms > 0 && member_start_wall_ms(m) > d->mirror_ended_wall_ms) {
        i->ended_wall_ms = d->mirror_ended_wall_ms;
        i->reopen_backlog_ms = member_backlog_ms(g, m);
        i->reopened_mono_ms = node_now(g).mono_ms;
        (void)ack_reopen_after(g, i, m, member_start_wall_ms(m) - i->ended_wall_ms);
    }
    return i;
}

void lifecycle_resolve(struct global *g, struct incident *i, const char *change, const char *cause,
                       struct str who, struct out *out)
{
    i->resolved = true;
    i->resolved_wall_ms = node_now(g).wall_ms;
    i->resolved_mono_ms = node_now(g).mono_ms;
    node_modules(g)->lifecycle->open_n--;
    node_modules(g)->lifecycle->counts.resolved++;
    record_change(g, i, change, who, str_from(cause), out);
    pages_drop_waiting(g, i, "resolved", out);
}

/* ---- members ---- */

/* Updates the incident's firing index and latest start time after the member has changed. */
static void index_member(struct incident *i, struct member *m)
{
    firing_index_set(i, m, m->holds_open);
    i->started_wall_ms = max_i64(i->started_wall_ms, member_start_wall_ms(m));
}

void lifecycle_link_member(struct incident *i, struct member *m)
{
    assert(m->incident == NULL);
    m->incident = i;
    m->incident_id = i->id;
    TAILQ_INSERT_TAIL(&i->members, m, incident_link);
    i->members_n++;
    m->was_audible = m->holds_open && !member_suppressed(m);
    index_member(i, m);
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
static void review_coverage(struct global *g, struct member *m, bool joined, struct out *out)
{
    struct incident *i = m->incident;
    bool was_acked = incident_acked(i);

    if (joined)
        ack_coverage_join(g, i, m);
    else
        ack_coverage_update_member(g, i, m);
    if (was_acked != incident_acked(i) && !i->resolved) {
        incident_log(g, i, out, was_acked ? "uncovered" : "covered");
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
        incident_log(g, i, out, "joined");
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
    lifecycle_link_member(i, m);
    (void)global_silences_apply(g, m);
    urgency_add_alert(g, i, m);
    if (incident_has_ack(i))
        review_coverage(g, m, true, out);
    incident_affect_site(g, i, member_site(m), out);
}

void lifecycle_add_resolved(struct global *g, struct incident *i, struct member *m, struct out *out)
{
    if (m->incident == i)
        return;
    if (m->incident != NULL)
        incident_remove_member(m);
    add_member(g, i, m, out);
    incident_record_end(g, i, m);
    member_put(g, m, out);
}

/* Moves the members that hold `old` open to its successor `i`. */
static void move_firing_members(struct global *g, struct incident *i, struct incident *old,
                                struct out *out)
{
    struct member *m, *next;

    TAILQ_FOREACH_SAFE (m, &old->members, incident_link, next) {
        if (!member_holds_open(g, m))
            continue;
        incident_remove_member(m);
        add_member(g, i, m, out);
        m->carried_over = member_resolved_elsewhere(g, m) != NULL;
        member_put(g, m, out);
    }
}

static struct subject subject_of_incident(const struct incident *i)
{
    return (struct subject){.key = str_from(i->dedup_key),
                            .team = i->team,
                            .rule = str_from(i->rule_name),
                            .title = str_from(i->title)};
}

/* Replaces the incident with the next generation, because a late report shows that it was resolved
 * for longer than reopen_window. */
static void replace_with_next_generation(struct global *g, struct incident *old, struct out *out)
{
    struct subject subject = subject_of_incident(old);
    struct incident *i;

    if (generation_is_untouched(g, old))
        return; /* `old` can serve as the new incident. */
    lifecycle_resolve(
        g, old, "superseded",
        "the alerts had been resolved for longer than reopen_window when they fired again",
        STR_EMPTY, out);
    old->resolved_mono_ms -= node_config(g)->reopen_window_ms;
    i = incident_for(g, dedup_get(g, subject.key), &subject, NULL, out);
    move_firing_members(g, i, old, out);
    incident_changed(g, i);
}

/* Applies the rules for a reopened incident to one that never appeared to be resolved. */
static void continue_after_pause(struct global *g, struct incident *i, const struct member *m,
                                 struct out *out)
{
    if (incident_pause_ms(g, i, m) >= node_config(g)->reopen_window_ms) {
        replace_with_next_generation(g, i, out);
        return;
    }
    (void)ack_reopen_after(g, i, m, incident_pause_ms(g, i, m));
    i->reopened_mono_ms = node_now(g).mono_ms;
    i->reopen_backlog_ms = member_backlog_ms(g, m);
    incident_changed(g, i);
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
    char id[INCIDENT_ID_N + 1] = "";
    const struct stream *s;

    if (newest > 1)
        incident_make_id(id, str_from(d->key), newest - 1);
    if (forced_alerts_match_exactly(incident_get(g, str_from(id)), m))
        return incident_get(g, str_from(id));
    TAILQ_FOREACH (s, &m->stream->site->streams, site_link) {
        const struct member *same =
            s != m->stream && is_first_report && (m->s.is_copy || stream_connected(s))
                ? member_find(g, s, m->fp)
                : NULL;

        if (same != NULL && same->holds_open && same->incident != NULL && same->incident->forced &&
            same->s.starts_wall_ms == m->s.starts_wall_ms)
            return same->incident;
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

    if (last != NULL && incident_has_hidden_pause(g, last, m))
        continue_after_pause(g, last, m, out);
    else if (last != NULL && last->resolved)
        last->resolved_mono_ms = generation_resolved_mono(g, last, m);
    i = stays_resolved ? last : incident_for(g, d, &subject, m, out);
    ANALYZER_ASSUME(i != NULL);
    i->owner.linked |= !str_eq_c(subject.key, i->dedup_key);
    /* Remove and re-add the member if it stays resolved by force, or if the incident has restarted
     * since the member joined, either under a reused generation number or without this alert. */
    if (m->incident == i &&
        (stays_resolved || !incident_has_site(i, member_site(m)) || m->carried_over))
        incident_remove_member(m);
    old = m->incident;
    if (old != i) {
        if (old != NULL) {
            incident_remove_member(m);
            incident_changed(g, old);
            incident_resolve_if_idle(g, old, "all alerts moved to another incident", out);
        }
        add_member(g, i, m, out);
    }
    ack_coverage_note_firing(g, m);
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

/* Checks for a pause before the firing alerts began. A long pause starts a new incident, and a
 * short one marks the earlier acks as outlived. */
static void review_pause(struct global *g, struct incident *i, struct out *out)
{
    if (incident_is_new_after_late_end(g, i))
        replace_with_next_generation(g, i, out);
    else
        ack_reopen_review(g, i);
}

/* Checks, after a member has changed, whether the incident is now resolved or had already been
 * resolved for a while. */
static void review_end(struct global *g, struct member *m, enum member_change change,
                       struct out *out)
{
    if (!m->incident->resolved)
        incident_record_end(g, m->incident, m);
    if (change == MEMBER_RESOLVED)
        forced_alerts_remove_resolved(m->incident, m);
    if (change == MEMBER_RESOLVED || change == MEMBER_RELEASED)
        review_pause(g, m->incident, out);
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
    int64_t pause_ms = i != NULL ? incident_pause_ms(g, i, m) : 0;

    d->missed_fp = m->fp;
    recovery_schedule_missed(g, d);
    if (i == NULL || !i->resolved || i->forced || i->ended_site == NULL ||
        d->mirror_generation > i->generation || !str_eq_c(m->s.reason, "explicit") ||
        m->s.ends_wall_ms <= i->ended_wall_ms || pause_ms >= node_config(g)->reopen_window_ms)
        return;
    if (pause_ms > 0)
        (void)ack_reopen_after(g, i, m, pause_ms);
    incident_extend_end(g, i, m->s.ends_wall_ms);
    if (d->mirror_open)
        lifecycle_add_resolved(g, i, m, out);
    incident_changed(g, i);
}

void incident_on_past_end(struct global *g, struct member *m, int64_t ended_wall_ms,
                          struct out *out)
{
    struct incident *i = m->incident;

    if (i == NULL || i->resolved)
        return;
    if (ended_wall_ms > 0)
        incident_record_end_at(g, i, m->stream->site, ended_wall_ms);
    review_pause(g, i, out);
}

void incident_on_member(struct global *g, struct member *m, enum member_change change,
                        struct out *out)
{
    (void)global_silences_apply(g, m);
    if (m->incident != NULL && m->holds_open)
        urgency_add_alert(g, m->incident, m);
    if (m->holds_open || m->was_audible)
        m->stopped_mono_ms = m->holds_open ? 0 : node_now(g).mono_ms;
    m->was_audible = m->holds_open && !member_suppressed(m);
    if (m->incident != NULL)
        index_member(m->incident, m);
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
        if (m->incident == NULL && member_holds_open(g, m))
            lifecycle_join(g, m, out);
        break;
    case MEMBER_RESOLVED:
        if (m->incident == NULL || m->incident->resolved)
            note_missed_firing(g, m, out);
        break;
    case MEMBER_RELEASED:
        break;
    }
    if (m->incident == NULL)
        return;
    if (incident_has_ack(m->incident))
        review_coverage(g, m, false, out);
    incident_alerts_changed(g, m->incident);
    review_end(g, m, change, out);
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
    subject = subject_of_incident(old);
    i = open_incident(g, d, &subject, out);
    if (old->system != NULL) {
        i->system = system_alert_new(old->system->labels, old->system->summary);
        old->system->resolved = true;
    }
    /* Keep every site that people have already been notified of. */
    for (size_t n = 0; n < old->sites.n; n++)
        (void)incident_add_site(i, str_from(old->sites.v[n]));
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
