/* docs/formats/federation.md specifies the body of an incident's mirror and the merge rule for each
 * field. */
#include "global/core/lifecycle/incident_mirror.h"

#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/incident/ack_coverage.h"
#include "global/core/incident/acks.h"
#include "global/core/incident/forced_alerts.h"
#include "global/core/incident/incident.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/recovery_buffer.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/timeline_mirror.h"
#include "global/core/lifecycle/force_resolve.h"
#include "global/core/lifecycle/incident_json.h"
#include "global/core/lifecycle/lifecycle.h"
#include "global/core/lifecycle/lifecycle_internal.h"
#include "global/core/lifecycle/reassign.h"
#include "global/core/lifecycle/recovery.h"
#include "global/core/lifecycle/retention.h"
#include "global/core/node/node.h"
#include "global/core/paging/deliveries.h"
#include "global/core/paging/escalate.h"
#include "global/core/paging/followups.h"
#include "global/core/paging/pages.h"
#include "global/core/paging/responders.h"
#include "global/core/paging/targets.h"
#include "global/core/paging/unreachable_sites.h"
#include "global/core/replication/cluster.h"
#include "global/core/replication/mirror_kind.h"
#include "global/core/replication/mirrors.h"
#include "global/core/sites/members.h"
#include "global/core/sites/stream_cursors.h"
#include "global/core/sites/streams.h"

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

void incident_send_mirror(struct global *g, struct incident *i, struct out *out)
{
    struct site **sites;
    size_t n = mirror_sites(g, i, out_arena(out), &sites);
    struct json_writer w;
    struct buf b;
    const struct mirror *sent = mirror_find(g, str_from(node_name(g)), incident_id(i));
    /* An edge that has received the mirror once must also learn that the incident is resolved. */
    bool to_all =
        i->system != NULL || (sent != NULL && sent->all_sites) || unreachable_needs_relay(g, i);
    bool fits = false;

    i->mirrored_ack_timeout_ms = escalate_policy(g, i, i->at.phase)->ack_timeout_ms;
    /* There is nothing to replicate yet, because every node opens the incident independently. */
    if (i->at.step < 0 && i->acks.n == 0 && !i->forced && i->owner.n == 0)
        return;
    if (i->system != NULL ? system_alert_local(i->system) : n == 0)
        return;
    for (enum brevity brevity = WHOLE; !fits && brevity < BREVITIES; brevity++) {
        buf_init(&b, MIRROR_BODY_MAX);
        json_writer_init(&w, &b);
        json_open_object(&w);
        incident_write_mirrored(&w, i, brevity);
        json_close_object(&w);
        fits = !b.overflow;
        i->timeline.cut = fits && brevity > WHOLE;
        if (fits)
            mirror_touch(g, incident_id(i), sites, to_all ? 0 : n, buf_str(&b), out);
        else
            node_lifecycle(g)->counts.mirrors_cut++;
        buf_clear(&b);
    }
    assert(fits);
}

/* ---- merging ---- */

/* Merges one ack from another node's mirror. Returns whether the incident changed. */
static bool merge_ack(struct global *g, struct incident *i, const struct ack *said, struct out *out)
{
    struct str id = str_from(said->id), user = str_from(said->user);
    struct ack *a = ack_find(i, id);

    if (a != NULL)
        return new_alerts_merge_ack(a, said);
    a = ack_add(g, i, id, user, said->at_wall_ms);
    if (a == NULL)
        return false;
    comment_set(&a->comment, str_from(said->comment));
    (void)new_alerts_merge_ack(a, said);
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_ACK,
                                         .incident = incident_id(i),
                                         .generation = i->generation,
                                         .what = id,
                                         .target = user,
                                         .cause = STR("mirror")});
    return true;
}

static bool merge_acks(struct global *g, struct incident *i, const struct incident *said,
                       struct out *out)
{
    bool changed = false, was = incident_acked(i);

    VEC_EACH (&said->acks, const struct ack, a)
        changed |= merge_ack(g, i, a, out);
    VEC_EACH (&said->acks, const struct ack, revoked) {
        struct ack *a = revoked->revoked ? ack_find(i, str_from(revoked->id)) : NULL;

        if (a != NULL && !a->revoked)
            a->revoked = changed = true;
    }
    if (changed)
        new_alerts_review(g, i);
    if (!was && incident_acked(i))
        pages_drop(g, i, "acked", out);
    if (was && !incident_has_ack(i))
        marks_cancel_pending(i);
    if (said->restart.lap > i->restart.lap) {
        i->restart = said->restart;
        i->restart.mono_ms = node_now(g).mono_ms;
        changed = true;
    }
    return changed;
}

/* Merges the marks from another node's mirror, and returns whether the incident changed.
 * `responders_only` is set if that node is at an earlier escalation position. Pages for added
 * responders are still merged then, because they belong to no position and that node may be the
 * only one that has them. */
static bool merge_marks(struct incident *i, const struct incident *said, bool responders_only)
{
    bool changed = false;

    VEC_EACH (&said->marks, const struct mark, theirs) {
        struct mark *m;

        if (theirs->target[0] == '\0' ||
            (responders_only &&
             (!is_responder_reason(theirs->reason) || responder_is_done(i, theirs->reason))))
            continue;
        if (responders_only)
            changed |= mark_find(i, str_from(theirs->target), str_from(theirs->reason)) == NULL;
        else
            notified_add(&i->notified, str_from(theirs->target), theirs->done && !theirs->failed);
        m = mark_add(i, str_from(theirs->target), theirs->reason, false);
        if (m == NULL || m->done || m->failed)
            continue;
        m->unsure = m->unsure || theirs->unsure;
        if (!m->own && m->due_wall_ms != theirs->due_wall_ms) {
            m->due_wall_ms = theirs->due_wall_ms;
            m->due_mono_ms = 0;
        }
        if (!theirs->done)
            continue;
        if (theirs->failed)
            m->failed = true;
        else
            m->done = i->page_accepted = true;
        changed = true;
    }
    return changed;
}

/* Merges the owner and the escalation position, and returns whether the position or its marks
 * changed. The owner is merged first, because positions in different teams' policies are not
 * comparable. A later position cancels the pages of the current step. The other node has claimed
 * the later step, so this node sends its remaining pages only if no result is reported within
 * OWED_WAIT_MS. */
static bool merge_position(struct global *g, struct incident *i, const struct incident *said,
                           struct out *out)
{
    int order;

    incident_count_rounds(i, said->rounds);
    if (said->at.lap > i->at.lap)
        notified_clear(&i->notified);
    if (said->at.lap >= i->at.lap) {
        VEC_EACH (&said->notified, const struct notified_receiver, r)
            notified_add(&i->notified, str_from(r->name), r->accepted);
    }
    if (said->owner.n > 0 && said->team_name[0] != '\0' && owner_merge(g, i, said, out)) {
        i->at = said->at; /* Discard the position that was reached under the previous owner. */
        i->at.step = -1;
    }
    /* The position belongs to an earlier owner, or to one that lost a concurrent reassignment. */
    if (said->owner.n < i->owner.n || (said->owner.n > 0 && said->owner.n == i->owner.n &&
                                       strcmp(said->team_name, i->team_name) != 0))
        return false;
    order = position_cmp(&said->at, &i->at);
    if (said->at.step < 0)
        return false;
    if (order < 0)
        return merge_marks(i, said, true);
    if (order > 0) {
        if (responders_wait(i)) {
            marks_leave_step(g, i, false);
            pages_drop_done(g, i, out);
        } else {
            pages_drop(g, i, "superseded", out);
            marks_clear(i);
        }
        i->claim = CLAIM_OTHER;
        incident_adopt_step(g, i, said->at, said->step_wall_ms);
        i->in_vain = said->in_vain;
        i->last_silent_round = said->last_silent_round;
    }
    known_add_all(&i->notified_known, &said->notified_known);
    new_alerts_merge(g, i, said->new_alerts.rounds, said->new_alerts.wall_ms);
    if (said->severity_paged > i->severity_paged)
        i->severity_paged = said->severity_paged;
    if (said->sites_paged > i->sites_paged)
        i->sites_paged = said->sites_paged;
    return merge_marks(i, said, false) || order > 0;
}

/* Applies a forced resolve from another node. Alerts that the other node had not received were not
 * resolved by the user, so they move to the next generation. */
static void merge_forced(struct global *g, struct incident *i, const struct incident *said,
                         struct out *out)
{
    const struct known *known = said->notified_known.n > 0 ? &said->notified_known : NULL;

    known_add_all(&i->notified_known, &said->notified_known);
    forced_alerts_merge(&i->forced_alerts, &said->forced_alerts);
    incident_force(g, i, said->forced_by != NULL ? str_from(said->forced_by) : STR("another node"),
                   str_from(said->forced_comment), out);
    /* Older versions report only the time of the resolve. */
    if (known != NULL || said->resolved_wall_ms > 0)
        incident_leave_forced(g, i, known, said->resolved_wall_ms, out);
}

/* Merges another node's copy of the incident. Two nodes converge whatever each did in isolation,
 * because acks and sites are combined, the later position wins, and a forced resolve on either node
 * applies to both. */
static void merge(struct global *g, struct incident *i, const struct incident *said,
                  struct out *out)
{
    bool changed;

    i->timeline.order_ms = max_i64(i->timeline.order_ms, said->timeline.order_ms);
    changed = merge_acks(g, i, said, out);
    changed = merge_position(g, i, said, out) || changed;
    VEC_EACH (&said->sites, char *, site) {
        /* Pages must list every affected site, even one that this node cannot reach. */
        if (identity_name_valid(str_from(*site)))
            incident_affect_site(g, i, str_from(*site), out);
    }
    changed = paged_merge(i, &said->paged) || changed;
    changed = deliveries_merge(i, said) || changed;
    if (said->page_accepted && !i->page_accepted)
        changed = i->page_accepted = true;
    if (said->forced && !i->forced) {
        merge_forced(g, i, said, out);
        changed = true;
    }
    /* A larger difference means that a clock was wrong. */
    if (said->opened_wall_ms < i->opened_wall_ms &&
        said->opened_wall_ms > i->opened_wall_ms - MS_PER_DAY) {
        i->opened_wall_ms = said->opened_wall_ms;
        changed = true;
    }
    if (changed)
        incident_changed(g, i);
}

/* Returns whether the mirror describes a much older, resolved incident that only shares its ID with
 * the open incident `i`. This happens if this node has forgotten the key's generations, after a
 * purge or a database loss. The old incident's acks must not apply to the new one. */
static bool is_namesake(const struct incident *i, const struct incident *said)
{
    return !i->resolved && said->resolved && said->opened_wall_ms + MS_PER_DAY < i->opened_wall_ms;
}

/* Returns whether the mirror should replace what `d` records about the newest generation. A higher
 * generation always does. For the same generation, this node's own mirrors from before a database
 * loss rank below those of other nodes. They arrive in any order, so among them the resolved
 * version wins. An open version from a dead node does not override another node's resolved
 * version. */
static bool is_news(const struct global *g, const struct dedup *d, const struct incident *said,
                    struct str origin)
{
    if (said->generation != d->mirror_generation)
        return said->generation > d->mirror_generation;
    if (str_eq_c(origin, node_name(g)))
        return d->mirror_own && said->resolved;
    return said->resolved || d->mirror_open || d->mirror_own || global_peer_alive(g, origin);
}

static struct dedup *note_generation(struct global *g, const struct incident *said,
                                     struct str origin)
{
    struct dedup *d = dedup_get(g, str_from(said->dedup_key));

    if (is_news(g, d, said, origin)) {
        d->mirror_generation = said->generation;
        d->mirror_own = str_eq_c(origin, node_name(g));
        d->mirror_open = !said->resolved;
        d->mirror_forced = said->forced;
        d->mirror_resolved_wall_ms = said->resolved_wall_ms;
    }
    return d;
}

/* Returns when the reporting node last opened, escalated or acknowledged the incident, by that
 * node's clock. */
static int64_t last_deed(const struct incident *said)
{
    int64_t last = max_i64(said->opened_wall_ms, said->step_wall_ms);

    VEC_EACH (&said->acks, const struct ack, a)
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
static bool is_left_behind(const struct global *g, const struct incident *i,
                           const struct incident *said, struct str origin)
{
    return !said->resolved && !global_peer_alive(g, origin) &&
           node_now(g).wall_ms - last_deed(said) > node_config(g)->retention_ms &&
           (i == NULL || !fires_since(i, last_deed(said)));
}

static bool is_of(const struct incident *said, struct str incident)
{
    char id[INCIDENT_ID_N + 1];

    incident_make_id(id, str_from(said->dedup_key), said->generation);
    return str_eq_c(incident, id);
}

/* Merges an incident mirror. Any change marks the incident as changed, so incident_send_mirror
 * publishes the result at the end of the engine step. */
static enum merge_result merge_mirror(struct global *g, const struct mirror_update *u,
                                      struct out *out)
{
    struct incident *i = incident_get(g, u->id), *said;
    /* Use a temporary arena, because one engine step may merge thousands of mirrors. */
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;

    /* This node's own mirror proves that it has lost an earlier database. */
    if (node_context(g)->fresh && u->own)
        node_note_crash(g);
    said = xcalloc(1, sizeof(*said));
    if (json_view_parse_object(u->body, a, &o, NULL) < 0 || !incident_read_mirrored(o, said) ||
        !is_of(said, u->id)) {
        mirrors_note_bad_body(g);
    } else if (!is_left_behind(g, i, said, u->origin)) {
        struct dedup *d = note_generation(g, said, u->origin);
        struct incident *last = d->last;

        mirror_note_end(u, said->resolved ? said->resolved_wall_ms : 0);
        if (i == NULL) {
            incident_follow(g, d, out);
            i = recover_ended(g, d, said, out);
            if (i == NULL && u->own)
                i = incident_get(g, u->id); /* incident_follow may have opened the incident. */
            if (i == NULL && u->own) {
                recovered_note(g, u->id, said, u->body);
                former_keep(g, u->id, u->body, last_deed(said));
            }
        }
        if (i == NULL && said->resolved)
            recover_later(g, said);
        if (i != NULL && !is_namesake(i, said)) {
            merge(g, i, said, out);
            if (said->resolved && i->firsts.n == 1 && i->firsts.v[0].site->silent)
                members_review_site(g, site_find(g, str_from(i->firsts.v[0].site->name)), out);
            if (i->forced && last != NULL && last->generation < i->generation)
                incident_take_forced(g, i, last, out);
            if (u->own)
                timeline_take_back(g, i, o, out);
        }
    }
    incident_free(said);
    return MERGE_CHANGED;
}

const struct mirror_kind incident_mirror_kind = {
    .prefix = "",
    .per_incident = true,
    .has_rows = true,
    .merge = merge_mirror,
    .on_reset = timeline_keep,
    .has_subject = incident_exists,
    .recover = recover_past,
};

void incident_merge_mirrors(struct global *g, struct incident *i, struct out *out)
{
    former_tell(g, i, out);
    for (struct mirror *m = mirror_other_of(g, incident_id(i)); m != NULL;
         m = mirror_other_of_next(m))
        mirror_dispatch(g, m->origin, m->incident, m->body, out);
}
