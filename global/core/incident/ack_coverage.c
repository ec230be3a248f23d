#include "global/core/incident/ack_coverage.h"

#include "common/base/vec.h"
#include "common/core/escalation/standby_id.h"
#include "common/core/escalation/standby_record.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/config/schedule.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/node/node.h"
#include "global/core/oncall/overrides.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/reported_alerts.h"

#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/refire_gap.h"
#include "global/core/sites/site_liveness.h"

/* Alerts from a backlog wait at least this long, because their ack may be in the same backlog. */
#define CATCH_UP_MS (10 * MS_PER_S)
#define IN_TRANSIT_MS (3 * MS_PER_S) /* The limit for an alert that had begun before the page. */

/* ---- coverage ---- */

bool ack_coverage_is_total(const struct incident *i, const struct ack *a)
{
    return !a->bounded || (i->rule != NULL && i->rule->ack_covers_all);
}

static uint64_t alert_hash(const struct member *m)
{
    return standby_site_firing_id(str_from(m->stream->site->name), m->fp, 0);
}

static bool is_listed_by_ack(const struct incident *i, uint64_t hash)
{
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked && ack_lists_alert(a, hash))
            return true;
    }
    return false;
}

/* Lists the incident's alerts in `a`, unless another active ack already lists them. With
 * `only_known`, it also skips the alerts that the cursors of `a` do not cover. */
static void list_alerts(const struct incident *i, struct ack *a, bool only_known)
{
    const struct member *m;
    size_t listed = 0;

    VEC_EACH (&i->acks, const struct ack, other)
        listed += other->revoked ? 0 : other->alerts.n;
    TAILQ_FOREACH (m, &i->members, incident_link) {
        /* A resolved alert may have fired again at an edge that this node lags behind. */
        if (only_known &&
            (m->refired_elsewhere ||
             (!m->s.firing &&
              !(stream_connected(m->stream) && stream_is_fully_received(m->stream))) ||
             !stream_cursors_has(&a->known, m->stream->uuid, m->joined.epoch, m->joined.episode)))
            continue;
        if (listed < ACK_ALERTS_MAX && !is_listed_by_ack(i, alert_hash(m))) {
            *VEC_PUSH(&a->alerts) = alert_hash(m);
            listed++;
        }
    }
}

/* In an ack's list of alerts, this hash stands for all alerts that a site had at the time. */
static uint64_t site_hash(const char *site)
{
    return standby_site_firing_id(str_from(site), 0, 0);
}

void ack_coverage_add_remote_sites(const struct global *g, const struct incident *i, struct ack *a)
{
    VEC_EACH (&i->sites, char *const, name) {
        const struct site *site = site_find(g, str_from(*name));

        if ((site == NULL || (!site->duty && firing_index_first(i, site) == NULL)) &&
            a->alerts.n < ACK_ALERTS_MAX &&
            node_status_next_on_duty(g, str_from(*name), NULL) != NULL)
            *VEC_PUSH(&a->alerts) = site_hash(*name);
    }
}

static bool is_covered_by_ack(const struct incident *i, const struct member *m)
{
    VEC_EACH (&i->acks, const struct ack, a) {
        if (!a->revoked &&
            (ack_coverage_is_total(i, a) ||
             stream_cursors_has(&a->known, m->stream->uuid, m->joined.epoch, m->joined.episode) ||
             (m->s.first_seen_wall_ms <= a->at_wall_ms &&
              ack_lists_alert(a, site_hash(m->stream->site->name)))))
            return true;
    }
    return incident_has_ack(i) && is_listed_by_ack(i, alert_hash(m));
}

void ack_coverage_update_member(struct global *g, struct incident *i, struct member *m)
{
    bool new_alerts =
        !m->covered && member_holds_open(g, m) && !member_suppressed(m) && incident_has_ack(i);

    if (new_alerts == m->new_alerts)
        return;
    m->new_alerts = new_alerts;
    if (new_alerts)
        i->new_alerts.n++;
    else
        i->new_alerts.n--;
    if (i->new_alerts.n == 0)
        i->new_alerts.since_mono_ms = 0;
    else if (i->new_alerts.since_mono_ms == 0)
        i->new_alerts.since_mono_ms =
            max_i64(1, node_now(g).mono_ms -
                           min_i64(member_backlog_ms(g, m), NEW_ALERTS_WAIT_MS - CATCH_UP_MS));
}

/* Extends the coverage of `m` to the members that represent the same alert at the site's other
 * edges. */
static void cover_at_other_edges(struct global *g, struct incident *i, const struct member *m)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &m->stream->site->streams, site_link) {
        struct member *same = s == m->stream ? NULL : member_find(g, s, m->fp);

        if (same != NULL && same->incident == i && !same->covered) {
            same->covered = true;
            ack_coverage_update_member(g, i, same);
        }
    }
}

static bool is_covered_at_other_edge(const struct global *g, const struct incident *i,
                                     const struct member *m)
{
    const struct stream *s;

    TAILQ_FOREACH (s, &m->stream->site->streams, site_link) {
        const struct member *same = s == m->stream ? NULL : member_find(g, s, m->fp);

        if (same != NULL && same->incident == i && same->covered)
            return true;
    }
    return false;
}

void ack_coverage_join(struct global *g, struct incident *i, struct member *m)
{
    m->covered = is_covered_by_ack(i, m);
    if (m->covered)
        cover_at_other_edges(g, i, m);
    else
        m->covered = is_covered_at_other_edge(g, i, m);
    ack_coverage_update_member(g, i, m);
}

void ack_coverage_note_firing(const struct global *g, struct member *m)
{
    const struct stream *s;

    m->refired_elsewhere = false;
    /* An ack can arrive before a firing that preceded it. */
    VEC_EACH (&m->incident->acks, const struct ack, a) {
        if (!a->revoked && (m->joined.episode == m->s.episode || member_backlog_ms(g, m) == 0 ||
                            a->at_wall_ms <= m->s.first_seen_wall_ms))
            return;
    }
    m->joined.epoch = m->s.epoch;
    m->joined.episode = m->s.episode;
    m->covered = is_covered_by_ack(m->incident, m);
    TAILQ_FOREACH (s, &m->stream->site->streams, site_link) {
        struct member *same = s == m->stream ? NULL : member_find(g, s, m->fp);

        if (same != NULL && !same->s.firing && same->s.ends_wall_ms < member_start_wall_ms(m))
            same->refired_elsewhere = true;
    }
}

void ack_coverage_leave(struct member *m)
{
    struct incident *i = m->incident;

    m->covered = m->refired_elsewhere = false;
    if (!m->new_alerts)
        return;
    m->new_alerts = false;
    if (--i->new_alerts.n == 0)
        i->new_alerts.since_mono_ms = 0;
}

void ack_coverage_review(struct global *g, struct incident *i)
{
    bool acks = incident_has_ack(i);
    struct member *m;

    TAILQ_FOREACH (m, &i->members, incident_link)
        m->covered = acks && !m->refired_elsewhere && is_covered_by_ack(i, m);
    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (m->covered)
            cover_at_other_edges(g, i, m);
        ack_coverage_update_member(g, i, m);
    }
}

void ack_coverage_set_paged(const struct incident *i, struct ack *a)
{
    a->bounded = i->system == NULL;
    a->lap = i->at.lap;
    stream_cursors_add_all(&a->known, &i->notified_known);
    if (a->known.n >= CURSORS_MAX)
        a->bounded = false;
}

void ack_coverage_set_received(const struct incident *i, struct ack *a)
{
    incident_snapshot_cursors(i, &a->known);
    list_alerts(i, a, false);
    ack_coverage_set_paged(i, a);
}

static bool joined_after(const struct global *g, const struct incident *i, const struct member *m,
                         int64_t wall_ms)
{
    bool is_first_page =
        node_now(g).mono_ms - i->begun_mono_ms < node_now(g).wall_ms - wall_ms + CATCH_UP_MS;

    if (i->step_wall_ms <= wall_ms &&
        stream_cursors_has(&i->notified_known, m->stream->uuid, m->joined.epoch, m->joined.episode))
        return false;
    /* The arrival here says nothing about a page that another node had sent before. */
    if (m->opened_mono_ms == 0 ||
        (i->sites.n == 1 && i->reopened_mono_ms == 0 &&
         node_now(g).mono_ms - i->begun_mono_ms + IN_TRANSIT_MS < node_now(g).wall_ms - wall_ms))
        return m->s.first_seen_wall_ms > wall_ms + SAME_BURST_MS;
    return node_now(g).mono_ms - m->opened_mono_ms < node_now(g).wall_ms - wall_ms -
                                                         (m->s.starts_wall_ms <= wall_ms
                                                              ? IN_TRANSIT_MS
                                                          : is_first_page ? SAME_BURST_MS
                                                                          : 0);
}

bool ack_coverage_set_seen(const struct global *g, const struct incident *i, struct ack *a,
                           int64_t wall_ms)
{
    const struct member *m;
    bool any = false;

    TAILQ_FOREACH (m, &i->members, incident_link)
        any |= wall_ms != 0 && joined_after(g, i, m, wall_ms);
    if (!any)
        return false;
    /* An earlier message does not answer the current page about new alerts. */
    a->lap = i->at.lap - (i->at.lap > 0 && i->new_alerts.n > 0 && i->new_alerts.wall_ms > wall_ms);
    a->bounded = true;
    if (i->step_wall_ms <= wall_ms)
        stream_cursors_add_all(&a->known, &i->notified_known);
    TAILQ_FOREACH (m, &i->members, incident_link) {
        /* An edge compares times if the ack does not list its stream at all. */
        stream_cursors_add(&a->known, str_from(m->stream->uuid),
                           &(struct stream_position){.epoch = m->joined.epoch});
        if (joined_after(g, i, m, wall_ms))
            continue;
        stream_cursors_add_row(&a->known, str_from(m->stream->uuid), m->joined.epoch,
                               m->joined.episode);
        if (m->s.episode != m->joined.episode)
            stream_cursors_add_row(&a->known, str_from(m->stream->uuid), m->s.epoch, m->s.episode);
    }
    list_alerts(i, a, true);
    return true;
}

void incident_on_heir(struct global *g, struct member *m, const struct stream *heir, uint64_t epoch,
                      uint64_t episode)
{
    struct incident *i = m->incident;
    struct str uuid = str_from(heir->uuid);

    if (i == NULL)
        return;
    VEC_EACH (&i->acks, struct ack, a) {
        if (stream_cursors_has(&a->known, m->stream->uuid, m->joined.epoch, m->joined.episode))
            stream_cursors_add_row(&a->known, uuid, epoch, episode);
    }
    if (stream_cursors_has(&i->notified_known, m->stream->uuid, m->joined.epoch, m->joined.episode))
        stream_cursors_add_row(&i->notified_known, uuid, epoch, episode);
    incident_changed(g, i);
}

void ack_coverage_complete_list(const struct incident *i, struct ack *a)
{
    if (a->alerts.n > 0)
        list_alerts(i, a, true);
}

/* ---- laps for new alerts ---- */

static int64_t lap_interval_ms(unsigned rounds)
{
    int64_t ms = NEW_ALERTS_INTERVAL_MS;

    for (unsigned n = 1; n < rounds && ms < NEW_ALERTS_INTERVAL_MAX_MS; n++)
        ms *= 2;
    return min_i64(ms, NEW_ALERTS_INTERVAL_MAX_MS);
}

/* The minimum interval between laps does not apply if the incident has become more severe than in
 * any earlier page. */
int64_t ack_coverage_lap_due_mono(const struct global *g, const struct incident *i)
{
    int64_t due = i->new_alerts.since_mono_ms + NEW_ALERTS_WAIT_MS;

    if (i->new_alerts.n == 0)
        return TIME_NEVER;
    if (i->new_alerts.rounds > 0 && incident_severity(g, i) <= i->severity_paged)
        due = max_i64(due, i->new_alerts.mono_ms + lap_interval_ms(i->new_alerts.rounds));
    return due;
}

void ack_coverage_begin_lap(struct global *g, struct incident *i)
{
    i->new_alerts.rounds++;
    i->new_alerts.wall_ms = node_now(g).wall_ms;
    i->new_alerts.mono_ms = node_now(g).mono_ms;
}

void ack_coverage_merge_laps(const struct global *g, struct incident *i, uint64_t rounds,
                             int64_t wall_ms)
{
    if (rounds <= i->new_alerts.rounds || rounds > UINT32_MAX)
        return;
    i->new_alerts.rounds = (unsigned)rounds;
    i->new_alerts.wall_ms = wall_ms;
    i->new_alerts.mono_ms = node_now(g).mono_ms - clamp_i64(node_now(g).wall_ms - wall_ms, 0,
                                                            lap_interval_ms(i->new_alerts.rounds));
}

/* Returns the most recent ack, using an order that is the same on every node. A revoked ack is
 * returned only if no active ack is left, because its user may still be receiving pages. */
static const struct ack *last_ack(const struct incident *i)
{
    const struct ack *last = NULL;

    VEC_EACH (&i->acks, const struct ack, a) {
        if (last == NULL ||
            (a->revoked != last->revoked ? last->revoked
                                         : ack_cmp(a->at_wall_ms, str_from(a->id), last) > 0))
            last = a;
    }
    return last;
}

const struct person *ack_coverage_last_user(const struct global *g, const struct incident *i)
{
    const struct ack *last = last_ack(i);

    return last != NULL ? global_config_find_user(node_config(g), str_from(last->user)) : NULL;
}

/* Returns whether any of the schedules in `by` has the person on call at `wall_ms`. */
static bool was_on_call(const struct global *g, const struct reach *by, const struct person *p,
                        int64_t wall_ms, struct arena *a)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);

    VEC_EACH (&by->schedules, const struct schedule *, s) {
        struct shift shift = schedule_at(*s, overrides_of(g, *s, a), wall_ms, zones);

        if (people_set_has(&shift.people, p))
            return true;
    }
    return false;
}

const struct person *ack_coverage_user_to_page(const struct global *g, const struct incident *i)
{
    const struct person *p = ack_coverage_last_user(g, i);
    struct reach by = {0};
    struct arena *a CLEARED_ARENA = NULL;
    bool shift_ended;

    if (p == NULL)
        return NULL;
    a = arena_new(0);
    reach_add_policy(&by, i->team);
    reach_add_policy(&by, node_config(g)->root); /* Root's policy runs after the team's policy. */
    shift_ended = was_on_call(g, &by, p, last_ack(i)->at_wall_ms, a) &&
                  !was_on_call(g, &by, p, node_now(g).wall_ms, a);
    reach_clear(&by);
    return shift_ended ? NULL : p;
}

size_t ack_coverage_uncovered_count(const struct global *g, const struct incident *i)
{
    const struct member *m;
    size_t n = 0;

    if (i->new_alerts.n == 0)
        return 0;
    TAILQ_FOREACH (m, &i->members, incident_link)
        n += m->new_alerts && !member_is_duplicate(g, m, i);
    return n;
}
