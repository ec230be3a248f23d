#include "global/core/incidents/lifecycle/generations.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/lifecycle/incident_rows.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/record/force_resolved_alerts.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident_table.h"

/* Returns whether an incident that resolved at `resolved_wall_ms` would reopen if its alert fired
 * now. */
static bool reopens(const struct global *g, int64_t resolved_wall_ms, bool forced)
{
    int64_t age = node_now(g).wall_ms - resolved_wall_ms;

    return !forced && age >= 0 && age < node_config(g)->reopen_window_ms;
}

/* If another node is at a later generation that is open or can still reopen, use that generation.
 * Otherwise use the number after the highest one that this node or any other has used. */
uint64_t generation_next(const struct global *g, const struct dedup *d)
{
    if (d->mirror_generation <= d->generation)
        return d->generation + 1;
    if (d->mirror_open || reopens(g, d->mirror_resolved_wall_ms, d->mirror_forced))
        return d->mirror_generation;
    return d->mirror_generation + 1;
}

bool generation_is_open_elsewhere(const struct dedup *d, uint64_t generation)
{
    return d->generation < generation && d->mirror_generation == generation && d->mirror_open;
}

bool incident_ended_since(const struct global *g, const struct report *report, struct arena *a)
{
    const struct dedup *d = dedup_find(g, incident_key_of(g, report, a));

    /* A node that is catching up resolves the incident long after its alerts resolved, and may not
     * have received a later firing yet. */
    if (d == NULL ||
        (d->mirror_ended_wall_ms > 0 && report_start_wall_ms(report) > d->mirror_ended_wall_ms))
        return false;
    /* M9: that resolve says nothing about an alert that may have been suppressed. */
    if (d->mirror_left_suppressed &&
        (report->incident == NULL || report_firing(report).suppressed_until_wall_ms != 0))
        return false;
    if (d->mirror_generation == 0 || d->mirror_generation < d->generation)
        return false;
    if (d->mirror_open)
        return false;
    /* The alerts may still be firing after a forced resolve. */
    if (d->mirror_forced)
        return false;
    return d->mirror_resolved_wall_ms > report->s.first_seen_wall_ms;
}

/* This applies only to incidents with a single site. With several sites, the other node may have
 * resolved the incident without ever receiving this site's alerts. */
bool incident_resolved_elsewhere(const struct global *g, const struct report *report,
                                 struct arena *a)
{
    return report->incident != NULL && report->incident->sites.n == 1 &&
           incident_ended_since(g, report, a);
}

bool generation_is_untouched(const struct global *g, const struct incident *i)
{
    const struct shared_incident *shared = &i->facts.shared;

    /* A single node does not have to agree with others on the number. */
    if (node_config(g)->nodes_n <= 1)
        return false;
    if (i->system != NULL)
        return false;
    /* A run has begun. */
    if (shared->at.step >= 0 || shared->at.run > 0)
        return false;
    /* The incident has been answered or has changed its owner, or a user has acted on it. */
    if (shared->acks.n > 0 || shared->owner.n > 0 || i->facts.actions.n > 0)
        return false;
    if (i->facts.paged.n > 0)
        return false;
    if (shared->forced)
        return false;
    /* An edge on standby has paged for it. */
    if (i->known_as.n > 0)
        return false;
    /* A recovered incident comes from a mirror, so its number has been published. */
    return !i->recovered;
}

bool generation_is_unused(const struct global *g, const struct incident *i)
{
    const struct dedup *d = dedup_find(g, str_from(i->dedup_key));

    if (!generation_is_untouched(g, i))
        return false;
    if (d == NULL || d->last != i)
        return false;
    /* This node has received a mirror with this number or a later one. */
    if (d->mirror_generation >= i->generation)
        return false;
    /* Other nodes may know the number once this node has published it. */
    return mirror_find(g, str_from(node_name(g)), incident_id(i)) == NULL;
}

void generation_reuse(struct global *g, struct incident *i)
{
    REQUIRE(node_violations(g), i->facts.resolved);
    REQUIRE(node_violations(g), i->facts.shared.acks.n == 0);

    incident_clear_sites(i);
    i->ended_site = NULL;
    i->flapping = false;
    i->activity.n = 0;
    facts_forget_gaps(&i->facts);
    group_wait_forget(g, i);
    i->opened_wall_ms = node_now(g).wall_ms;
    incident_move_last(g, i);
}

/* A released report that counts again joins now, unless it has begun a new episode since. */
static int64_t report_joins_mono(const struct global *g, const struct incident *last,
                                 const struct report *report)
{
    int64_t began_ms = report->firing.episode.from_mono_ms;

    return report->opened_mono_ms == node_now(g).mono_ms ||
                   began_ms > incident_idle_since_mono(last)
               ? began_ms
               : node_now(g).mono_ms;
}

int64_t generation_gap_ms(const struct global *g, const struct incident *last,
                          const struct report *report)
{
    REQUIRE(node_violations(g), last->facts.resolved);

    if (report == NULL)
        return node_now(g).mono_ms - last->resolved_mono_ms;
    /* M9: the alert has been firing all along, but has not kept the incident open. */
    if (report->suppression.spans_gap && !ends_include(last, report))
        return node_now(g).mono_ms - incident_idle_since_mono(last);
    if (incident_has_paged_or_acked(last, report) || unrelayed_firing_peer(g, last).n > 0 ||
        ends_include(last, report))
        return 0;
    /* This node's clock has gone back, so a restart has lost the age of the resolve. */
    if (last->resolved_wall_ms > node_now(g).wall_ms &&
        report->s.starts_wall_ms >= last->resolved_wall_ms + node_config(g)->reopen_window_ms)
        return node_config(g)->reopen_window_ms;
    /* An episode that a forced resolve has covered did not keep a later incident open. */
    if (report->incident != NULL && report->incident != last &&
        report->incident->facts.shared.forced)
        return max_i64(0, report_joins_mono(g, last, report) - incident_idle_since_mono(last));
    /* The time that the alert has spent in a backlog is not part of the gap. */
    return max_i64(0, report_gap_ms(report, last->ended_wall_ms,
                                    report_joins_mono(g, last, report) -
                                        max_i64(incident_idle_since_mono(last),
                                                report->firing.previous.to_mono_ms)));
}

bool generation_continues(const struct global *g, const struct dedup *d,
                          const struct report *report)
{
    const struct incident *i = d->last;

    if (d->mirror_generation > d->generation)
        return d->mirror_open || reopens(g, d->mirror_resolved_wall_ms, d->mirror_forced);
    if (i == NULL || !i->facts.resolved)
        return i != NULL;
    if (!report->s.firing && report->s.first_seen_wall_ms <= i->resolved_wall_ms)
        return true;
    return i->facts.shared.forced
               ? forced_alerts_contain(i, report)
               : generation_gap_ms(g, i, report) < node_config(g)->reopen_window_ms;
}

/* Returns whether the key's last incident is resolved, and no mirror shows a later one. */
static bool newest_is_resolved(const struct dedup *d)
{
    return d->last != NULL && d->last->facts.resolved && d->mirror_generation <= d->generation;
}

struct dedup *generation_key_for(struct global *g, struct str key, const struct report *report)
{
    struct dedup *d = dedup_get(g, key), *to = dedup_linked(g, d);

    if (to == NULL)
        return d;
    /* The alert has been in a later incident than the linked key's newest one. */
    if (newest_is_resolved(to) && report->incident != NULL && report->incident == d->last)
        return d;
    /* An open incident under the alert's own key takes precedence. */
    if (d->last != NULL && !d->last->facts.resolved)
        return d;
    return generation_continues(g, to, report) ? to : d;
}

/* ---- keys whose incidents are past their retention ---- */

bool generation_absorb_expired(struct global *g, const struct incident *remote)
{
    if (!remote->facts.resolved ||
        node_now(g).wall_ms - remote->resolved_wall_ms <= node_config(g)->retention_ms)
        return false;
    /* A forced resolve lasts as long as its firings, and a manual incident has no alerts that would
     * show that an older, open mirror is outdated. */
    if (remote->facts.shared.forced)
        return false;
    dedup_note_deleted(dedup_get(g, str_from(remote->dedup_key)), remote->resolved_wall_ms);
    return true;
}

static bool restarts_numbering(const struct global *g, const struct dedup *d,
                               const struct incident *remote)
{
    int64_t ended_ms = max_i64(d->deleted_resolved_wall_ms, d->mirror_resolved_wall_ms);

    if (remote->generation > d->generation && remote->generation >= d->mirror_generation)
        return false;
    /* An outdated mirror has a low number too, but no node had forgotten the key when it opened. */
    if (ended_ms == 0 || remote->opened_wall_ms - ended_ms <= node_config(g)->retention_ms)
        return false;
    if (d->last == NULL) /* A higher number that another node uses takes precedence. */
        return d->incidents_n == 0 && !(d->mirror_open && d->mirror_generation > d->generation);
    return d->incidents_n == 1 && !d->last->facts.resolved && generation_is_unused(g, d->last);
}

struct incident *generation_follow_numbering(struct global *g, const struct incident *remote,
                                             struct out *out)
{
    struct dedup *d = dedup_get(g, str_from(remote->dedup_key));
    struct incident *unused = d->last;
    struct report *report, *next;

    if (remote->facts.resolved || !restarts_numbering(g, d, remote))
        return NULL;
    d->last = NULL;
    d->generation = remote->generation - 1;
    d->mirror_generation = remote->generation;
    d->mirror_open = true;
    d->mirror_resolved_wall_ms = 0;
    if (unused != NULL) {
        lifecycle_resolve(g, unused, "superseded", "another node has the incident under another ID",
                          STR_EMPTY, out);
        TAILQ_FOREACH_SAFE (report, &unused->holding, holding_link, next) {
            incident_remove_report(report);
            lifecycle_join(g, report, out);
            report_put(g, report, out);
        }
        incident_put_row(unused, out); /* The history takes the resolve from this row. */
        incident_forget(g, unused, out);
    }
    d->deleted_resolved_wall_ms = 0;
    return d->last;
}
