/* docs/formats/federation.md specifies the body of an incident's mirror and the merge rule for each
 * field. */
#include "global/core/lifecycle/incident_mirror.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/stream_cursor_snapshot.h"
#include "global/core/config/config.h"
#include "global/core/firings/ack_coverage.h"
#include "global/core/firings/older_releases.h"
#include "global/core/incident/ack_list.h"
#include "global/core/incident/force_resolved_alerts.h"
#include "global/core/incident/gaps.h"
#include "global/core/incident/grouping.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/recovered_mirror_buffer.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline_mirror.h"
#include "global/core/lifecycle/cleared_streams.h"
#include "global/core/lifecycle/force_resolve.h"
#include "global/core/lifecycle/incident_json.h"
#include "global/core/lifecycle/incident_rows.h"
#include "global/core/lifecycle/lifecycle.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/manual_incidents.h"
#include "global/core/lifecycle/reassign.h"
#include "global/core/lifecycle/recover_from_mirrors.h"
#include "global/core/lifecycle/retention.h"
#include "global/core/lifecycle/standby_hold.h"
#include "global/core/node/node.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/paging_node_selection.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/mirror_kind.h"
#include "global/core/replication/mirrors.h"
#include "global/core/sites/reported_alerts.h"
#include "global/core/sites/stale_reports.h"
#include "global/core/sites/stream_site_tables.h"

#include <assert.h>

/* ---- sending ---- */

/* Returns the sites that receive the incident's mirror. This uses every site that has ever had a
 * member, because resolved members may already have been evicted. */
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
 * that node has already reported to the same edges. With several sites the mirror is needed anyway,
 * because the nodes may reach different sites. */
static bool only_repeats_claim(const struct incident *i)
{
    if (i->claim != CLAIM_OTHER || i->sites.n != 1 || i->system != NULL || i->resolved ||
        i->acks.n > 0 || i->owner.n > 0 || i->actions.n > 0 || i->known_as.n > 0)
        return false;
    VEC_EACH (&i->marks, const struct mark, m) {
        if (m->own || m->done || m->failed)
            return false;
    }
    return i->marks.n > 0;
}

/* Returns whether a node that has the resolved incident open can be reached only through edges,
 * which may all be at other sites. */
static bool resolve_needs_relay(const struct global *g, const struct incident *i)
{
    const struct mirror *m = i->resolved ? mirror_other_of(g, incident_id(i)) : NULL;

    for (; m != NULL; m = mirror_other_of_next(m)) {
        if (m->ended_wall_ms == 0 && global_cluster_liveness(g, m->origin) == CLUSTER_NODE_DEAD &&
            global_peer_alive(g, m->origin))
            return true;
    }
    return false;
}

bool incident_send_mirror(struct global *g, struct incident *i, struct out *out)
{
    struct site **sites;
    size_t n = mirror_sites(g, i, out_arena(out), &sites);
    const struct mirror *sent = mirror_find(g, str_from(node_name(g)), incident_id(i));
    /* An edge that has received the mirror once must also learn that the incident is resolved. */
    bool to_all = i->system != NULL || (sent != NULL && sent->all_sites) ||
                  unreachable_needs_relay(g, i) || resolve_needs_relay(g, i);
    const struct member *any =
        TAILQ_EMPTY(&i->holding) ? TAILQ_FIRST(&i->members) : TAILQ_FIRST(&i->holding);
    bool fits = false;

    i->mirrored_ack_timeout_ms = escalate_policy(g, i, i->at.phase)->ack_timeout_ms;
    i->hold = standby_hold_of(g, i);
    /* There is nothing to replicate yet if every node opens the incident independently. If an edge
     * has paged for it on standby, the nodes still exchange their timelines, to agree on them. */
    if (i->at.step < 0 && i->at.lap == 0 && i->acks.n == 0 && !i->forced && i->owner.n == 0 &&
        !system_alert_is_manual(i->system) && i->hold.for_ms == 0 && sent == NULL) {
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
        if (brevity == FULL_BODY && !to_all)
            recovery_write_alert(&w, g, i);
        if (brevity < NO_SITES)
            cleared_streams_write(&w, g, i);
        if (i->firing_sites.n > 0 && i->sites.n > 1 && i->claim != CLAIM_OTHER &&
            pager_role(g, i) == PAGER_NONE)
            json_put_bool(&w, "yields", true);
        if (i->owner.linked && any != NULL)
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

/* Makes room for the acks that this node lacks, and returns whether there were any. *ret borrows
 * the acks that the incident has room for. */
static bool admit_acks(struct global *g, struct incident *i, const struct incident *remote,
                       struct ack_list *ret, struct out *out)
{
    bool any = false;

    VEC_EACH (&remote->acks, const struct ack, a) {
        struct str id = str_from(a->id), user = str_from(a->user);

        if (ack_find(i, id) != NULL || ack_add(g, i, id, user, a->at_wall_ms) == NULL)
            continue;
        any = true;
        if (!a->lists_episodes && remote->ends.gaps == 0)
            ack_find(i, id)->gaps =
                i->system != NULL ? i->ends.gaps : older_gaps_before(i, a->at_wall_ms);
        out_ledger(out, &(struct ledger_row){.verdict = LEDGER_ACK,
                                             .incident = incident_id(i),
                                             .generation = i->generation,
                                             .what = id,
                                             .target = user,
                                             .cause = STR("mirror")});
    }
    *ret = (struct ack_list){0};
    VEC_EACH (&remote->acks, const struct ack, a) {
        if (ack_find(i, str_from(a->id)) != NULL)
            *VEC_PUSH(ret) = *a;
    }
    return any;
}

/* Cancels the pages that new acks or revocations have made obsolete. */
static void follow_acks(struct global *g, struct incident *i, bool was_acked, struct out *out)
{
    ack_coverage_review(g, i);
    if (!was_acked && incident_acked(i))
        pages_drop(g, i, "acked", out);
    if (was_acked && !incident_has_ack(i))
        marks_cancel_pending(i);
}

/* Merges the marks from another node's mirror, and returns whether the incident changed.
 * `responders_only` is set if that node is at an earlier escalation position. Pages for added
 * responders are still merged then, because they belong to no position and that node may be the
 * only one that has them. */
static bool merge_marks(struct incident *i, const struct incident *remote, bool responders_only)
{
    bool changed = false;

    VEC_EACH (&remote->marks, const struct mark, remote_mark) {
        struct mark *m;

        if (remote_mark->target[0] == '\0' ||
            (responders_only && (!is_responder_reason(remote_mark->reason) ||
                                 responder_is_done(i, remote_mark->reason))))
            continue;
        /* A review must see each new mark, because this node may have canceled it before. */
        changed |=
            mark_find(i, str_from(remote_mark->target), str_from(remote_mark->reason)) == NULL;
        if (!responders_only)
            notified_add(&i->notified, str_from(remote_mark->target),
                         remote_mark->done && !remote_mark->failed);
        m = mark_add(i, str_from(remote_mark->target), remote_mark->reason, false);
        if (m != NULL && !responders_only && remote_mark->tried_after_ms > 0 &&
            m->tried_after_ms == 0) {
            m->tried_after_ms = remote_mark->tried_after_ms;
            /* The step was to be repeated only because its pages had not been tried. */
            if (i->resumed_mono_ms == i->reopened_mono_ms && !is_responder_reason(m->reason))
                i->resumed_mono_ms = 0;
            changed = true;
        }
        if (m == NULL || m->done || m->failed)
            continue;
        m->maybe_sent = m->maybe_sent || remote_mark->maybe_sent;
        if (!m->own && m->due_wall_ms != remote_mark->due_wall_ms) {
            m->due_wall_ms = remote_mark->due_wall_ms;
            m->due_mono_ms = 0;
        }
        if (!remote_mark->done)
            continue;
        if (remote_mark->failed)
            m->failed = true;
        else
            m->done = i->page_accepted = true;
        changed = true;
    }
    return changed;
}

/* Hands the incident over if the other node has a later owner. Returns whether that node's step
 * then belongs to this incident's policy, and not to an earlier owner or one that has lost a
 * concurrent reassignment. */
static bool follow_owner(struct global *g, struct incident *i, const struct incident *remote,
                         struct out *out)
{
    if (remote->at.lap > i->at.lap)
        notified_clear(&i->notified);
    if (remote->at.lap >= i->at.lap) {
        VEC_EACH (&remote->notified, const struct notified_receiver, r)
            notified_add(&i->notified, str_from(r->name), r->accepted);
    }
    if (remote->owner.n > 0 && remote->team_name[0] != '\0' && owner_merge(g, i, remote, out)) {
        i->at = remote->at; /* Discard the position that was reached under the previous owner. */
        i->at.step = -1;
    }
    /* The policy has restarted, but its first step has not been taken yet. */
    if (remote->at.step < 0 && remote->at.lap > i->at.lap && remote->owner.n == i->owner.n) {
        escalate_reset_position(g, i, out);
        i->at = remote->at;
        incident_changed(g, i);
    }
    return remote->at.step >= 0 && remote->owner.n == i->owner.n &&
           (i->owner.n == 0 || strcmp(remote->team_name, i->team_name) == 0);
}

/* Cancels the pages of the current step. Another node has claimed a later step, so this node sends
 * that step's pages only if no result is reported within PAGE_TAKEOVER_WAIT_MS. */
static void give_up_step(struct global *g, struct incident *i, struct out *out)
{
    pages_record_interrupted(g, i, out);
    if (responders_wait(i)) {
        marks_leave_step(g, i, false);
        pages_drop_done(g, i, out);
    } else {
        pages_drop(g, i, "superseded", out);
        marks_clear(i);
    }
    i->claim = CLAIM_OTHER;
    i->suppressed_mono_ms = i->resumed_mono_ms = 0;
}

/* Surrounds the pure merge with its effects on this node's pages and timers. A new owner and a
 * forced resolve are applied separately, because they move alerts. Returns whether the incident
 * changed. */
static bool merge_shared(struct global *g, struct incident *i, const struct incident *remote,
                         struct out *out)
{
    struct shared_incident other = remote->shared;
    bool was_acked = incident_acked(i), has_step = follow_owner(g, i, remote, out);
    int order = has_step ? shared_incident_step_cmp(&other, &i->shared) : -1;
    unsigned changes, gaps = i->ends.gaps;

    /* Two nodes have taken the same step, whose delay starts with the earlier attempt. A greater
     * difference may come from a wrong clock. */
    if (order == 0 && other.step_wall_ms < i->step_wall_ms - TAKEOVER_MS &&
        other.step_wall_ms > i->step_wall_ms - MS_PER_MIN) {
        i->step_mono_ms -= i->step_wall_ms - other.step_wall_ms;
        i->step_wall_ms = other.step_wall_ms;
        incident_changed(g, i);
    }
    if (order > 0)
        give_up_step(g, i, out);
    else
        shared_incident_copy_step(&other, &i->shared);
    other.team_name = i->team_name;
    other.owner = i->owner;
    other.forced = false;
    ack_coverage_merge_laps(g, i, other.new_alerts.rounds, other.new_alerts.wall_ms);
    older_import_mirror(i, &other);
    older_import_run(i, remote, order > 0);
    changes = admit_acks(g, i, remote, &other.acks, out) ? SHARED_ACKS : 0;
    changes |= shared_incident_merge(&i->shared, &other);
    VEC_CLEAR(&other.acks);
    if (changes & SHARED_ACKS)
        follow_acks(g, i, was_acked, out);
    if (i->ends.gaps > gaps) {
        changes |= SHARED_ENDS;
        i->refired_mono_ms = past_wall_to_mono(g, i->ends.at_wall_ms);
    }
    if (changes & SHARED_RESTART)
        i->restart.mono_ms = node_now(g).mono_ms;
    if (changes & SHARED_STEP) {
        const struct dedup *d = dedup_get(g, str_from(i->dedup_key));

        incident_adopt_step(g, i, i->at, i->step_wall_ms);
        /* The step may have arrived before the alert. It is at least that old, whatever the clocks
         * say. */
        if (d->mirror_step_mono_ms != 0 && d->mirror_step_wall_ms == i->step_wall_ms)
            i->step_mono_ms = min_i64(i->step_mono_ms, d->mirror_step_mono_ms);
    }
    return (has_step && merge_marks(i, remote, order < 0)) || changes != 0;
}

/* Applies a forced resolve from another node. Alerts that the other node had not received were not
 * resolved by the user, so they move to the next generation. */
static void merge_forced(struct global *g, struct incident *i, const struct incident *remote,
                         struct out *out)
{
    const struct stream_cursors *known =
        remote->notified_known.n > 0 ? &remote->notified_known : NULL;

    forced_alerts_merge(&i->forced_alerts, &remote->forced_alerts);
    incident_force_resolve(
        g, i, remote->forced_by != NULL ? str_from(remote->forced_by) : STR("another node"),
        str_from(remote->forced_comment), out);
    i->ended_wall_ms = remote->resolved_wall_ms;
    /* Older versions report only the time of the resolve. */
    if (known != NULL || remote->resolved_wall_ms > 0)
        incident_move_unforced_alerts(g, i, known, remote->resolved_wall_ms, out);
}

/* Merges another node's copy of the incident. Two nodes converge whatever each did in isolation,
 * because acks and sites are combined, the later position wins, and a forced resolve on either node
 * applies to both. */
static void merge(struct global *g, struct incident *i, const struct incident *remote,
                  struct out *out)
{
    bool changed;

    i->timeline.order_ms = max_i64(i->timeline.order_ms, remote->timeline.order_ms);
    changed = merge_shared(g, i, remote, out);
    if (i->resolved && remote->resolved && (i->ended_site != NULL || i->recovered))
        gaps_note_remote_end(g, i, remote->ended_wall_ms);
    VEC_EACH (&remote->sites, char *, site) {
        /* Pages must list every affected site, even one that this node cannot reach. */
        if (identity_name_valid(str_from(*site)))
            incident_affect_site(g, i, str_from(*site), out);
    }
    sent_pages_keep_later(g, i, remote);
    changed = sent_pages_merge(i, &remote->paged) || changed;
    changed = message_facts_merge(&i->messages, &remote->messages) || changed;
    changed = deliveries_merge(i, remote) || changed;
    changed = digest_records_merge(&i->digests, &remote->digests) || changed;

    if (remote->forced && !i->forced) {
        merge_forced(g, i, remote, out);
        changed = true;
    }
    /* A larger difference means that a clock was wrong. */
    if (remote->opened_wall_ms < i->opened_wall_ms &&
        remote->opened_wall_ms > i->opened_wall_ms - MS_PER_DAY) {
        i->opened_wall_ms = remote->opened_wall_ms;
        /* Nodes nearly always open an incident at slightly different times. That alone needs no new
         * version of this node's mirror, because the other nodes receive `remote` too. It needs a
         * row only for the summary in the history, because a restart merges `remote` again. */
        if (!changed && !i->dirty && i->resolved)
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
    return !i->resolved && remote->resolved &&
           remote->opened_wall_ms + MS_PER_DAY < i->opened_wall_ms;
}

/* Returns whether the mirror should replace what `d` records about the newest generation. A higher
 * generation always does. For the same generation, this node's own mirrors from before a database
 * loss rank below those of other nodes. They arrive in any order, so among them the resolved
 * version wins. An open version from a dead node does not override another node's resolved
 * version. */
static bool is_newer_report(const struct global *g, const struct dedup *d,
                            const struct incident *remote, struct str origin)
{
    if (remote->generation != d->mirror_generation)
        return remote->generation > d->mirror_generation;
    if (str_eq_c(origin, node_name(g)))
        return d->mirror_own && remote->resolved;
    return remote->resolved || d->mirror_open || d->mirror_own || global_peer_alive(g, origin);
}

static struct dedup *record_generation(struct global *g, const struct incident *remote,
                                       struct str origin)
{
    struct dedup *d = dedup_get(g, str_from(remote->dedup_key));

    if (is_newer_report(g, d, remote, origin)) {
        d->mirror_generation = remote->generation;
        d->mirror_own = str_eq_c(origin, node_name(g));
        d->mirror_open = !remote->resolved;
        d->mirror_forced = remote->forced;
        d->mirror_resolved_wall_ms = remote->resolved_wall_ms;
        d->mirror_ended_wall_ms = remote->ended_wall_ms;
        if (d->mirror_step_wall_ms != remote->step_wall_ms)
            d->mirror_step_mono_ms = node_now(g).mono_ms;
        d->mirror_step_wall_ms = remote->step_wall_ms;
    }
    return d;
}

/* Returns when the reporting node last opened, escalated or acknowledged the incident, by that
 * node's clock. */
static int64_t last_activity_wall_ms(const struct incident *remote)
{
    int64_t last = max_i64(remote->opened_wall_ms, remote->step_wall_ms);

    VEC_EACH (&remote->acks, const struct ack, a)
        last = max_i64(last, a->at_wall_ms);
    return last;
}

static bool fires_since(const struct incident *i, int64_t wall_ms)
{
    const struct member *m;

    TAILQ_FOREACH (m, &i->members, incident_link) {
        if (m->holds_open && m->s.first_seen_wall_ms <= wall_ms)
            return true;
    }
    return false;
}

/* Returns whether the mirror is an abandoned one that must be ignored. Edges keep the mirror of an
 * open incident forever if its node has died or has lost its database. After the retention period,
 * the other nodes may have forgotten that incident and reused its ID. The mirror is then valid only
 * if an alert has been firing ever since. */
static bool is_abandoned(const struct global *g, const struct incident *i,
                         const struct incident *remote, struct str origin)
{
    return !remote->resolved && !global_peer_alive(g, origin) &&
           node_now(g).wall_ms - last_activity_wall_ms(remote) > node_config(g)->retention_ms &&
           (i == NULL || !fires_since(i, last_activity_wall_ms(remote)));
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
    } else if (!is_abandoned(g, i, remote, u->origin)) {
        struct dedup *d = record_generation(g, remote, u->origin);
        struct incident *last = d->last;
        struct str current_key = STR_EMPTY;

        mirror_note_end(u, remote->resolved ? remote->resolved_wall_ms : 0);
        if (i == NULL) {
            manual_incident_read_mirrored(o, a, remote);
            i = create_missing(g, u, d, remote, out);
        }
        if (i == NULL && remote->resolved)
            recovery_schedule_history(g, remote);
        if (i == NULL)
            recovery_schedule_missed(g, d);
        if (i != NULL && !is_older_with_same_id(i, remote)) {
            merge(g, i, remote, out);
            cleared_streams_apply(g, i, o, out);
            if (remote->resolved && i->firing_sites.n == 1 && i->firing_sites.v[0].site->silent)
                members_review_site(g, site_find(g, str_from(i->firing_sites.v[0].site->name)),
                                    out);
            if (i->forced && last != NULL && last != i && last->generation <= i->generation + 1)
                incident_adopt_forced_alerts(g, i, last, out);
            if (u->own)
                timeline_recover_own(g, i, o, out);
        }
        if (JSON_GET(o, NULL, INTO("current_key", &current_key)) == 0 &&
            current_key.n == DEDUP_KEY_N && remote->generation >= d->generation)
            incident_follow_key(g, d, current_key, out);
        if (i == NULL && node_context(g)->started && d->generation < remote->generation &&
            d->mirror_generation == remote->generation && d->mirror_open)
            recovery_apply_alert(g, o, out);
    }
    incident_free(remote);
    return MERGE_CHANGED;
}

const struct mirror_kind incident_mirror_kind = {
    .prefix = "",
    .per_incident = true,
    .has_rows = true,
    .merge = merge_mirror,
    .on_reset = timeline_preserve_lost,
    .has_subject = incident_exists,
    .has_many_sites = incident_has_many_sites,
    .recover = recovery_restore_history,
};

void incident_merge_mirrors(struct global *g, struct incident *i, struct out *out)
{
    recovery_buffer_replay(g, i, out);
    for (struct mirror *m = mirror_other_of(g, incident_id(i)); m != NULL;
         m = mirror_other_of_next(m))
        mirror_dispatch(g, m->origin, m->incident, m->body, out);
}
