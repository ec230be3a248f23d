/* docs/formats/federation.md specifies the body of an incident's mirror and the merge rule for each
 * field. */
#include "global/core/incidents/lifecycle/incident_mirror.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/ends.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/lifecycle/affected_sites.h"
#include "global/core/incidents/lifecycle/force_resolve.h"
#include "global/core/incidents/lifecycle/generations.h"
#include "global/core/incidents/lifecycle/incident_json.h"
#include "global/core/incidents/lifecycle/incident_rows.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/manual_incidents.h"
#include "global/core/incidents/lifecycle/reassign.h"
#include "global/core/incidents/lifecycle/recover_from_mirrors.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/lifecycle/standby_hold.h"
#include "global/core/incidents/lifecycle/suppressed_alerts.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/paging_node_selection.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/paging/unreachable_sites.h"
#include "global/core/incidents/record/ack_list.h"
#include "global/core/incidents/record/force_resolved_alerts.h"
#include "global/core/incidents/record/gaps.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/recovered_mirror_buffer.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline_mirror.h"

#include <assert.h>

/* ---- sending ---- */

/* Returns the sites that receive the incident's mirror. This uses every site that has ever had an
 * alert in it, because resolved reports may already have been evicted. */
static size_t mirror_sites(const struct global *g, const struct incident *i, struct arena *a,
                           struct site ***ret)
{
    struct site **v = ARENA_ARRAY(a, struct site *, i->sites.n + 1);
    size_t n = 0;

    VEC_EACH (&i->sites, char *, name) {
        struct site *s = site_find(g, str_from(*name));

        if (s != NULL)
            v[n++] = s;
    }
    *ret = v;
    return n;
}

/* Returns whether the incident's mirror would only repeat that another node is sending pages, which
 * that node has already reported to the same edges. */
static bool only_repeats_claim(const struct incident *i)
{
    if (i->claim != CLAIM_OTHER)
        return false;
    /* With several sites, the nodes may reach different edges. */
    if (i->sites.n != 1)
        return false;
    if (i->system != NULL || i->facts.resolved)
        return false;
    /* The other node may lack an answer, a change of the owner or an action. */
    if (i->facts.shared.acks.n > 0 || i->facts.shared.owner.n > 0 || i->facts.actions.n > 0)
        return false;
    /* An edge on standby has paged for the incident. */
    if (i->known_as.n > 0)
        return false;
    VEC_EACH (&i->facts.step_pages, const struct step_page, page) {
        if (page->own || page->done || page->failed)
            return false;
    }
    return i->facts.step_pages.n > 0;
}

/* Returns whether a node that has the resolved incident open can be reached only through edges,
 * which may all be at other sites. */
static bool resolve_needs_relay(const struct global *g, const struct incident *i)
{
    const struct mirror *m = i->facts.resolved ? mirror_other_of(g, incident_id(i)) : NULL;

    for (; m != NULL; m = mirror_other_of_next(m)) {
        if (m->ended_wall_ms == 0 && global_cluster_liveness(g, m->origin) == CLUSTER_NODE_DEAD &&
            global_peer_alive(g, m->origin))
            return true;
    }
    return false;
}

/* `sent` is this node's previous mirror of the incident, or NULL. */
static bool goes_to_all_sites(const struct global *g, const struct incident *i,
                              const struct mirror *sent)
{
    if (i->system != NULL)
        return true;
    /* An edge that has received the mirror once must also learn that the incident is resolved. */
    if (sent != NULL && sent->all_sites)
        return true;
    return unreachable_needs_relay(g, i) || resolve_needs_relay(g, i);
}

/* Every node opens an incident independently, so the opening alone needs no mirror. */
static bool has_state_to_replicate(const struct incident *i)
{
    const struct shared_incident *shared = &i->facts.shared;

    /* A run has begun. */
    if (shared->at.step >= 0 || shared->at.run > 0)
        return true;
    if (shared->acks.n > 0 || shared->forced || shared->owner.n > 0)
        return true;
    /* Other nodes cannot observe the cause of a manual incident. */
    if (system_alert_is_manual(i->system))
        return true;
    /* M6: the edges learn from the mirror which alerts to hold on standby. */
    return i->hold.for_ms != 0;
}

/* Returns whether the mirror must state that this node took the step but can no longer page. */
static bool yields_step(const struct global *g, const struct incident *i)
{
    if (i->firing_sites.n == 0 || i->sites.n <= 1)
        return false;
    if (i->claim == CLAIM_OTHER)
        return false;
    /* M7: the flag is only for peers that the relay does not serve. */
    if (!unrelayed_peer_exists(g))
        return false;
    return pager_role(g, i) == PAGER_NONE;
}

bool incident_send_mirror(struct global *g, struct incident *i, struct out *out)
{
    struct site **sites;
    size_t n = mirror_sites(g, i, out_arena(out), &sites);
    const struct mirror *sent = mirror_find(g, str_from(node_name(g)), incident_id(i));
    bool to_all = goes_to_all_sites(g, i, sent);
    const struct report *any =
        TAILQ_EMPTY(&i->holding) ? TAILQ_FIRST(&i->reports) : TAILQ_FIRST(&i->holding);
    bool fits = false;

    i->mirrored_ack_timeout_ms = phase_policy(g, i, i->facts.shared.at.phase)->ack_timeout_ms;
    i->hold = standby_hold_of(g, i);
    if (!has_state_to_replicate(i) && sent == NULL) {
        /* If an edge has paged on standby, the nodes still exchange their timelines. */
        i->timeline.omitted_from_mirror = i->known_as.n > 0;
        return true;
    }
    if (i->system != NULL ? system_alert_local(i->system) : n == 0)
        return true;
    /* Wait for the result of the pages, because every node and edge processes each version. */
    if (sent == NULL && !to_all && only_repeats_claim(i) &&
        throttle_postpone(g, i, i->step_received_mono_ms + THROTTLE_PUBLISH_MAX_MS))
        return false;
    for (enum brevity brevity = FULL_BODY; !fits && brevity < BREVITY_LEVELS; brevity++) {
        struct buf b CLEARED = BUF_UP_TO(MIRROR_BODY_MAX);
        struct json_writer w = {.out = &b};

        json_open_object(&w);
        incident_write_mirrored(&w, i, brevity);
        i->has_relayed = brevity == FULL_BODY && !to_all && unrelayed_write_alert(&w, g, i);
        if (brevity < NO_SITES)
            unrelayed_write_cleared(&w, g, i);
        if (yields_step(g, i))
            json_put_bool(&w, "yields", true);
        if (i->facts.shared.owner.linked && any != NULL)
            json_put_str(&w, "current_key", incident_key_of(g, any, out_arena(out)));
        if (brevity < NO_KNOWN && system_alert_is_manual(i->system))
            manual_incident_write_mirrored(&w, i);
        json_close_object(&w);
        fits = !b.overflow;
        i->timeline.omitted_from_mirror = fits && brevity > FULL_BODY;
        if (fits)
            mirror_publish_to_sites(g, incident_id(i), sites, to_all ? 0 : n, buf_str(&b), out);
        else
            node_modules(g)->lifecycle->counts.mirrors_cut++;
    }
    assert(fits);
    return true;
}

/* ---- merging ---- */

/* Returns the acks that only the other node has. Bit n stands for its ack n. */
static uint64_t missing_acks(const struct incident *i, const struct incident *remote)
{
    uint64_t ret = 0;

    for (size_t n = 0; n < remote->facts.shared.acks.n && n < INCIDENT_ACKS_MAX; n++)
        ret |= (uint64_t)(ack_find(i, str_from(remote->facts.shared.acks.v[n].id)) == NULL) << n;
    return ret;
}

static void note_new_acks(struct incident *i, const struct incident *remote, uint64_t missing,
                          struct out *out)
{
    for (size_t n = 0; missing != 0; n++, missing >>= 1) {
        const struct ack *a = ack_find(i, str_from(remote->facts.shared.acks.v[n].id));

        if ((missing & 1) == 0 || a == NULL)
            continue;
        /* A shortened mirror lists no episodes, so the time of the ack decides. */
        if (!a->lists_episodes && remote->facts.shared.ends.gaps == 0)
            (void)facts_answer_follows(&i->facts, a,
                                       i->system != NULL
                                           ? i->facts.shared.ends.gaps
                                           : facts_gaps_before(&i->facts, a->at_wall_ms));
        ack_log(i, a, "mirror", out);
    }
}

/* Another node has claimed a later step, so this node sends its pages only if no result is reported
 * within PAGE_TAKEOVER_WAIT_MS. */
static void follow_step(struct global *g, struct incident *i)
{
    const struct dedup *d = dedup_get(g, str_from(i->dedup_key));

    incident_adopt_step(g, i);
    if (i->facts.shared.at.step < 0)
        return;
    i->claim = CLAIM_OTHER;
    /* The step may have arrived before the alert. It is at least that old on any clock. */
    if (d->mirror_step_mono_ms != 0 && d->mirror_step_wall_ms == i->facts.shared.step_wall_ms)
        i->step_mono_ms = min_i64(i->step_mono_ms, d->mirror_step_mono_ms);
}

/* Another node has the same step, which it may have taken `earlier_ms` before this node. */
static void share_step(struct global *g, struct incident *i, int64_t earlier_ms, bool was_untried)
{
    /* The delay starts with the earlier attempt. A larger difference may be a clock error. */
    if (earlier_ms > TAKEOVER_MS && earlier_ms < MS_PER_MIN) {
        i->step_mono_ms -= earlier_ms;
        incident_changed(g, i);
    }
    /* The step was to be repeated only because its pages had not been tried. */
    if (was_untried && !run_step_is_untried(&i->facts) && i->resumed_mono_ms == i->reopened_mono_ms)
        i->resumed_mono_ms = 0;
}

/* Applies new acks and revocations. The pages that a revoked ack had stopped do not resume. */
static void follow_acks(struct global *g, struct incident *i, bool was_acked, bool is_same_step)
{
    acks_note_users(g, i);
    ack_coverage_review(g, i);
    if (was_acked && !incident_has_ack(i) && is_same_step)
        facts_cancel_pending_pages(&i->facts);
}

/* Merges the facts, and then updates this node's pages and timers. Returns the SHARED_* changes. */
static unsigned merge_facts(struct global *g, struct incident *i, const struct incident *remote,
                            struct out *out)
{
    const struct shared_incident *shared = &i->facts.shared;
    struct str team = remote->facts.shared.owner.n > 0
                          ? arena_str(out_arena(out), str_from(shared->team_name))
                          : STR_EMPTY;
    bool was_acked = incident_acked(i), was_untried = run_step_is_untried(&i->facts);
    int order = facts_step_cmp(&remote->facts, &i->facts);
    uint64_t missing = missing_acks(i, remote);
    int64_t step_wall_ms = shared->step_wall_ms;
    unsigned changes, gaps = shared->ends.gaps;

    if (order > 0)
        pages_leave_step(g, i, NULL, out);
    sent_pages_keep_later(g, i, remote);
    changes = facts_merge(&i->facts, &remote->facts, node_now(g));
    note_new_acks(i, remote, missing, out);
    if (changes & SHARED_OWNER)
        owner_changed(g, i, team, out);
    if (changes & SHARED_ACKS)
        follow_acks(g, i, was_acked, order <= 0);
    /* Without a new answer, the other node has ended a run whose firings had ended (M4). */
    if (!was_acked && incident_acked(i) && missing == 0)
        incident_log(i, out, "covered");
    /* M4: the answer also ends a run that its node did not know yet. */
    if (!was_acked && incident_acked(i) && remote->facts.shared.at.run < shared->at.run)
        facts_answers_end_run(&i->facts);
    if (shared->ends.gaps > gaps) {
        i->refired_mono_ms = past_wall_to_mono(g, shared->ends.at_wall_ms);
        ends_apply_to_reports(g, i, out);
    }
    if (order > 0)
        follow_step(g, i);
    else if (order == 0 && shared->at.step >= 0)
        share_step(g, i, step_wall_ms - shared->step_wall_ms, was_untried);
    return changes;
}

/* Applies a forced resolve from another node. Alerts that the other node had not received were not
 * resolved by the user, so they move to the next generation. */
static void merge_forced(struct global *g, struct incident *i, const struct incident *remote,
                         struct out *out)
{
    const struct stream_cursors *known =
        remote->facts.shared.notified_known.n > 0 ? &remote->facts.shared.notified_known : NULL;

    forced_alerts_merge(&i->forced_alerts, &remote->forced_alerts);
    incident_force_resolve(
        g, i, remote->forced_by != NULL ? str_from(remote->forced_by) : STR("another node"),
        str_from(remote->forced_comment), out);
    i->ended_wall_ms = remote->resolved_wall_ms;
    /* A shortened mirror has only the time of the resolve. */
    if (known != NULL || remote->resolved_wall_ms > 0)
        incident_move_unforced_alerts(g, i, known, remote->resolved_wall_ms, out);
}

/* Merges another node's copy of the incident. Two nodes converge whatever each did in isolation,
 * because acks and sites are combined, the later position wins, and a forced resolve on either node
 * applies to both. */
static void merge(struct global *g, struct incident *i, const struct incident *remote,
                  struct out *out)
{
    unsigned changes;
    bool changed;

    archive_activate(g, i); /* A later end extends the reopen window without a change. */
    i->timeline.order_ms = max_i64(i->timeline.order_ms, remote->timeline.order_ms);
    changes = merge_facts(g, i, remote, out);
    if (i->facts.resolved && remote->facts.resolved && (i->ended_site != NULL || i->recovered))
        gaps_note_remote_end(g, i, remote->ended_wall_ms);
    incident_merge_sites(g, i, remote, out);
    changed = digest_records_merge(&i->digests, &remote->digests) || changes != 0;
    if (i->activity.may_lack_beginning && remote->facts.resolved && !remote->facts.shared.forced &&
        remote->ended_wall_ms > i->ended_wall_ms) {
        i->ended_wall_ms = remote->ended_wall_ms;
        i->activity.mirror_ended_mono_ms = past_wall_to_mono(g, remote->ended_wall_ms);
        changed = true;
    }
    if (changes & SHARED_FORCED)
        merge_forced(g, i, remote, out);
    if (remote->facts.resolved && remote->standings.has_left_out)
        suppressed_follow_resolve(g, i, remote, out);
    /* A larger difference means that a clock was wrong. */
    if (remote->opened_wall_ms < i->opened_wall_ms &&
        remote->opened_wall_ms > i->opened_wall_ms - MS_PER_DAY) {
        i->opened_wall_ms = remote->opened_wall_ms;
        /* Nodes nearly always open an incident at slightly different times. That alone needs no new
         * version of this node's mirror, because the other nodes receive `remote` too. It needs a
         * row only for the summary in the history, because a restart merges `remote` again. */
        if (!changed && !i->dirty && i->facts.resolved)
            incident_put_row(i, out);
    }
    if (changed)
        incident_changed(g, i);
}

/* Returns whether the mirror describes a much older, resolved incident that only shares its ID with
 * the open incident `i`. This happens if this node has forgotten the key's generations, after a
 * purge or a database loss. The old incident's acks must not apply to the new one. */
static bool is_older_with_same_id(const struct incident *i, const struct incident *remote)
{
    return !i->facts.resolved && remote->facts.resolved &&
           remote->opened_wall_ms + MS_PER_DAY < i->opened_wall_ms;
}

/* Returns whether the mirror should replace what `d` records about the newest generation. A higher
 * generation always does. For the same generation, this node's own mirrors from before a database
 * loss rank below those of other nodes. They arrive in any order, so among them the resolved
 * version wins. An open version from a dead node does not override another node's resolved
 * version. */
static bool is_newer_mirror(const struct global *g, const struct dedup *d,
                            const struct incident *remote, struct str origin)
{
    if (remote->generation != d->mirror_generation)
        return remote->generation > d->mirror_generation;
    if (str_eq_c(origin, node_name(g)))
        return d->mirror_own && remote->facts.resolved;
    return remote->facts.resolved || d->mirror_open || d->mirror_own ||
           global_peer_alive(g, origin);
}

static struct dedup *record_generation(struct global *g, const struct incident *remote,
                                       struct str origin)
{
    struct dedup *d = dedup_get(g, str_from(remote->dedup_key));

    if (is_newer_mirror(g, d, remote, origin)) {
        d->mirror_generation = remote->generation;
        d->mirror_own = str_eq_c(origin, node_name(g));
        d->mirror_open = !remote->facts.resolved;
        d->mirror_forced = remote->facts.shared.forced;
        d->mirror_left_suppressed = remote->standings.has_left_out;
        d->mirror_resolved_wall_ms = remote->resolved_wall_ms;
        d->mirror_ended_wall_ms = remote->ended_wall_ms;
        if (d->mirror_step_wall_ms != remote->facts.shared.step_wall_ms)
            d->mirror_step_mono_ms = node_now(g).mono_ms;
        d->mirror_step_wall_ms = remote->facts.shared.step_wall_ms;
    }
    return d;
}

/* Returns when the reporting node last opened, escalated or acknowledged the incident, by that
 * node's clock. */
static int64_t last_activity_wall_ms(const struct incident *remote)
{
    int64_t last = max_i64(remote->opened_wall_ms, remote->facts.shared.step_wall_ms);

    VEC_EACH (&remote->facts.shared.acks, const struct ack, a)
        last = max_i64(last, a->at_wall_ms);
    return last;
}

static bool fires_since(const struct incident *i, int64_t wall_ms)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (report->holds_open && report->s.first_seen_wall_ms <= wall_ms)
            return true;
    }
    return false;
}

/* Returns whether the mirror is an abandoned one that must be ignored. Edges keep the mirror of an
 * open incident forever if its node has died or has lost its database. */
static bool is_abandoned(const struct global *g, const struct incident *i,
                         const struct incident *remote, struct str origin)
{
    if (remote->facts.resolved || global_peer_alive(g, origin))
        return false;
    /* After the retention period, the nodes may have forgotten the incident and reused its ID. */
    if (node_now(g).wall_ms - last_activity_wall_ms(remote) <= node_config(g)->retention_ms)
        return false;
    /* The mirror is still valid if an alert has been firing ever since. */
    return i == NULL || !fires_since(i, last_activity_wall_ms(remote));
}

static bool matches_id(const struct incident *remote, struct str incident)
{
    char id[INCIDENT_ID_N + 1];

    incident_make_id(id, str_from(remote->dedup_key), remote->generation);
    return str_eq_c(incident, id);
}

/* Handles the mirror of an incident that this node does not have. Returns the incident if it was
 * created and the mirror must be merged into it, and otherwise NULL. */
static struct incident *create_missing(struct global *g, const struct mirror_update *u,
                                       struct dedup *d, const struct incident *remote,
                                       struct out *out)
{
    struct incident *i;

    incident_follow_generation(g, d, out);
    incident_follow_paged_firings(g, d, remote, out);
    i = manual_incident_adopt(g, d, remote, out);
    if (i != NULL)
        incident_merge_mirrors(g, i, out);
    else
        i = recovery_restore_resolved(g, d, remote, out);
    if (i == NULL && u->own)
        i = incident_get(g, u->id); /* incident_follow_generation may have opened the incident. */
    if (i == NULL && u->own) {
        recovery_track_lost(g, u->id, remote, u->body, out);
        recovery_buffer_add(g, u->id, u->body, last_activity_wall_ms(remote));
    }
    return i;
}

/* Keeps what the choice of the paging node needs to know about another node's mirror. */
static void note_paging_flags(const struct mirror_update *u, const struct json_view *o)
{
    const struct json_view *cleared = NULL;
    bool yields = false;

    if (u->stored == NULL ||
        JSON_GET(o, NULL, INTO("yields", &yields), INTO_OBJECT("cleared", &cleared)) < 0)
        return;
    u->stored->yields = yields;
    u->stored->has_cleared = cleared != NULL;
}

/* Moves the alerts that a user has resolved in `i` out of `last`, which was the key's last incident
 * on this node before the mirror arrived. */
static void reclaim_forced_alerts(struct global *g, struct incident *i, struct incident *last,
                                  const struct incident *remote, struct out *out)
{
    if (!i->facts.shared.forced)
        return;
    if (last == NULL || last == i || last->generation > i->generation + 1)
        return;
    /* M1: the other node has seen a forced firing outlast a gap. */
    if (!last->facts.resolved && generation_is_untouched(g, last))
        forced_alerts_merge(&i->forced_alerts, &remote->forced_alerts);
    incident_adopt_forced_alerts(g, i, last, out);
}

/* Applies a valid mirror, whose body `o` has been read into `remote`. `i` is NULL if this node does
 * not have the incident. */
static void apply_mirror(struct global *g, struct incident *i, const struct mirror_update *u,
                         const struct json_view *o, struct incident *remote, struct arena *a,
                         struct out *out)
{
    if (i == NULL && !u->own)
        i = generation_follow_numbering(g, remote, out);
    else if (i != NULL)
        suppressed_undo_move(g, i, remote, out);
    struct dedup *d = record_generation(g, remote, u->origin);
    struct incident *last = d->last;
    struct str current_key = STR_EMPTY;

    note_paging_flags(u, o);
    mirror_note_end(u, remote->facts.resolved ? remote->resolved_wall_ms : 0);
    if (i == NULL) {
        manual_incident_read_mirrored(o, a, remote);
        i = create_missing(g, u, d, remote, out);
    }
    if (i == NULL && remote->facts.resolved)
        recovery_schedule_history(g, remote);
    if (i == NULL)
        recovery_schedule_missed(g, d);
    if (i != NULL && !is_older_with_same_id(i, remote)) {
        merge(g, i, remote, out);
        unrelayed_apply_cleared(g, i, o, out);
        if (remote->facts.resolved && i->firing_sites.n == 1 && i->firing_sites.v[0].site->silent)
            reports_review_site(g, site_find(g, str_from(i->firing_sites.v[0].site->name)), out);
        reclaim_forced_alerts(g, i, last, remote, out);
        if (u->own)
            timeline_recover_own(g, i, o, out);
    }
    if (JSON_GET(o, NULL, INTO("current_key", &current_key)) == 0 && current_key.n == DEDUP_KEY_N &&
        remote->generation >= d->generation)
        incident_follow_key(g, d, current_key, out);
    if (i == NULL && node_context(g)->started &&
        generation_is_open_elsewhere(d, remote->generation))
        unrelayed_apply_alert(g, o, out);
}

/* Merges an incident mirror. Any change marks the incident as changed, so incident_send_mirror
 * publishes the result at the end of the engine step. */
static enum merge_result merge_mirror(struct global *g, const struct mirror_update *u,
                                      struct out *out)
{
    struct incident *i = incident_get(g, u->id), *remote;
    /* Use a temporary arena, because one engine step may merge thousands of mirrors. */
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;

    /* This node's own mirror proves that it has lost an earlier database. */
    if (node_context(g)->fresh && u->own)
        node_note_crash(g);
    remote = xcalloc(1, sizeof(*remote));
    if (json_view_parse_object(u->body, a, &o, NULL) < 0 || !incident_read_mirrored(o, remote) ||
        !matches_id(remote, u->id)) {
        mirrors_note_bad_body(g);
    } else if (i == NULL && generation_absorb_expired(g, remote)) {
        mirror_note_end(u, remote->resolved_wall_ms);
    } else if (!is_abandoned(g, i, remote, u->origin)) {
        apply_mirror(g, i, u, o, remote, a, out);
    }
    incident_free(remote);
    return MERGE_CHANGED;
}

const struct mirror_kind incident_mirror_kind = {
    .prefix = "",
    .per_incident = true,
    .has_rows = true,
    .compresses_resolved = true,
    .merge = merge_mirror,
    .on_reset = timeline_preserve_lost,
    .start = retention_restore_tombstones,
    .has_subject = incident_exists,
    .has_many_sites = incident_has_many_sites,
    .recover = recovery_restore_history,
};

void incident_merge_mirrors(struct global *g, struct incident *i, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);

    recovery_buffer_replay(g, i, out);
    for (struct mirror *m = mirror_other_of(g, incident_id(i)); m != NULL;
         m = mirror_other_of_next(m))
        mirror_dispatch(g, m->origin, m->incident, mirror_body(m, a), out);
}
