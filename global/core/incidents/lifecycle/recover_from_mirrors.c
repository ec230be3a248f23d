#include "global/core/incidents/lifecycle/recover_from_mirrors.h"

#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/mirror_body.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/firings/unrelayed_peers.h"
#include "global/core/incidents/lifecycle/incident_json.h"
#include "global/core/incidents/lifecycle/incident_mirror.h"
#include "global/core/incidents/lifecycle/lifecycle_internal.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/recovered_mirror_buffer.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline.h"

/* How long after reopen_window a resolved notification is still worth sending. */
#define NOTIFY_WITHIN_MS MS_PER_H
/* Extra wait after reopen_window, so that late updates from the edges have arrived. */
#define HISTORY_DELAY_MS (10 * MS_PER_S)
/* The first check also waits this long, so that the edges can resend their firing alerts. */
#define CHECK_INTERVAL_MS MS_PER_MIN
#define LOST_MAX 1000
#define LOST_PREFIX "lost/" /* Marks the entries in the recovery buffer that are to be checked. */

static struct incident *recover(struct global *g, struct dedup *d, const struct incident *remote,
                                int64_t resolved_wall_ms, struct out *out)
{
    struct incident *i = incident_new(g, d, remote->generation);
    const char *title =
        remote->title != NULL && remote->title[0] != '\0' ? remote->title : "Untitled incident";

    facts_adopt_owner(&i->facts, &remote->facts);
    i->rule_name = xstrdup("");
    i->title = xstrdup(title);
    if (remote->system != NULL)
        i->system = system_alert_new(remote->system->labels, remote->system->summary);
    i->opened_wall_ms = remote->opened_wall_ms;
    i->step_mono_ms = i->step_received_mono_ms = node_now(g).mono_ms;
    facts_set_resolved(&i->facts, true);
    i->recovered = true;
    i->resolved_wall_ms = resolved_wall_ms;
    /* Without this time, this node's mirror could resolve a later firing at another node. */
    i->ended_wall_ms = remote->ended_wall_ms;
    if (remote->ended_wall_ms > 0)
        gaps_close(i, past_wall_to_mono(g, remote->ended_wall_ms));
    i->resolved_mono_ms = node_now(g).mono_ms - clamp_i64(node_now(g).wall_ms - resolved_wall_ms, 0,
                                                          node_config(g)->reopen_window_ms);
    lifecycle_bind(g, i);
    incident_add_entry(
        g, i, out, "resolved", STR_EMPTY,
        STR("this node had lost the incident and recovered it from the other nodes"));
    incident_log(i, out, "recovered");
    actions_merge_mirrors(g, i, out);
    incident_changed(g, i);
    return i;
}

struct incident *recovery_restore_resolved(struct global *g, struct dedup *d,
                                           const struct incident *remote, struct out *out)
{
    int64_t age_ms = node_now(g).wall_ms - remote->resolved_wall_ms;
    bool is_recent = age_ms <= node_config(g)->reopen_window_ms + NOTIFY_WITHIN_MS;
    bool may_still_fire = remote->facts.shared.forced && remote->forced_alerts.n > 0;
    /* An outdated mirror or a repeated request would otherwise open a manual incident again. */
    bool is_manual =
        system_alert_is_manual(remote->system) && age_ms <= node_config(g)->retention_ms;
    /* The next generation has arrived first, and must not take over the resolved alerts. */
    bool was_skipped = may_still_fire && d->generation == remote->generation + 1 &&
                       d->last != NULL && !d->last->facts.resolved;
    struct incident *i;

    if (!remote->facts.resolved)
        return NULL;
    if (d->generation >= remote->generation && !was_skipped)
        return NULL;
    /* Any other incident is needed now only if its resolved notification is still owed. */
    if (!may_still_fire && !is_manual &&
        !(is_recent && sent_pages_await_resolved(g, &remote->facts.paged)))
        return NULL;
    i = recover(g, d, remote, remote->resolved_wall_ms, out);
    i->history_only = is_manual && !is_recent;
    return i;
}

static int64_t wait_ms(const struct global *g, int64_t over_wall_ms)
{
    return node_config(g)->reopen_window_ms + HISTORY_DELAY_MS -
           (node_now(g).wall_ms - over_wall_ms);
}

void recovery_schedule_history(struct global *g, const struct incident *remote)
{
    int64_t at = node_now(g).mono_ms + max_i64(wait_ms(g, remote->resolved_wall_ms), MS_PER_S);

    incidents_purge_by(g, at);
}

/* ---- incidents that resolved while this node was down ---- */

/* Returns whether each site has a live edge, and this node has received all alerts from each of its
 * live edges. */
static bool sites_are_caught_up(const struct global *g, const struct incident *remote)
{
    VEC_EACH (&remote->sites, char *, name) {
        const struct site *site = site_find(g, str_from(*name));
        const struct stream *s = site != NULL ? TAILQ_FIRST(&site->streams) : NULL;
        bool any = false;

        for (; s != NULL; s = TAILQ_NEXT(s, site_link)) {
            if (stream_live(s) && (!s->settled || !stream_is_fully_received(s)))
                return false;
            any |= stream_live(s);
        }
        if (!any)
            return false;
    }
    return remote->sites.n > 0;
}

void recovery_schedule_missed(struct global *g, const struct dedup *d)
{
    char id[INCIDENT_ID_N + 1];

    if (d->missed_fp == 0 || !d->mirror_open || d->mirror_generation <= d->generation)
        return;
    incident_make_id(id, str_from(d->key), d->mirror_generation);
    for (struct mirror *m = mirror_other_of(g, str_from(id)); m != NULL;
         m = mirror_other_of_next(m))
        m->may_have_ended = true;
    incidents_purge_by(g, node_now(g).mono_ms + TAKEOVER_MS);
}

/* Recreates another node's open incident as resolved if this node has received a resolve that the
 * other node has not reported. */
static void recover_missed(struct global *g, struct dedup *d, const struct incident *remote,
                           struct out *out)
{
    struct incident *i = NULL;
    const struct stream *s;

    VEC_EACH (&remote->sites, char *, site) {
        TAILQ_FOREACH (s, &site_find(g, str_from(*site))->streams, site_link) {
            struct report *report = report_find(s, d->missed_fp);

            if (report == NULL || report->s.firing ||
                report->s.ends_wall_ms < remote->opened_wall_ms ||
                stream_cursors_has(&remote->facts.shared.notified_known, s->uuid, report->s.epoch,
                                   report->s.seq))
                continue;
            if (i == NULL)
                i = recover(g, d, remote, node_now(g).wall_ms, out);
            lifecycle_add_resolved(g, i, report, out);
        }
    }
}

int64_t recovery_restore_history(struct global *g, struct mirror *m, struct out *out)
{
    int64_t wait = m->ended_wall_ms != 0 ? max_i64(0, wait_ms(g, m->ended_wall_ms)) : 0;
    const struct json_view *o = NULL;
    struct incident *remote;

    if (wait > 0)
        return wait;
    remote = xcalloc(1, sizeof(*remote));
    if (json_view_parse_object(mirror_body(m, out_arena(out)), out_arena(out), &o, NULL) == 0 &&
        incident_read_mirrored(o, remote)) {
        struct dedup *d = dedup_get(g, str_from(remote->dedup_key));

        if (d->generation < remote->generation) {
            if (remote->facts.resolved)
                recover(g, d, remote, remote->resolved_wall_ms, out)->history_only = true;
            else if (sites_are_caught_up(g, remote))
                recover_missed(g, d, remote, out);
            else
                wait = CHECK_INTERVAL_MS;
        }
        if (incident_exists(g, m->incident))
            incident_merge_mirrors(g, incident_get(g, m->incident), out);
    }
    m->recovery_done = m->ended_wall_ms != 0;
    m->may_have_ended = wait > 0;
    incident_free(remote);
    return wait;
}

/* Checks whether a lost incident has returned or has resolved, and recreates it if it has resolved.
 * Returns false if it must be checked again later. */
static bool check_lost(struct global *g, struct str id, struct str body, struct out *out)
{
    struct incident *remote = xcalloc(1, sizeof(*remote));
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    bool done = incident_get(g, id) != NULL || json_view_parse_object(body, a, &o, NULL) < 0 ||
                !incident_read_mirrored(o, remote);

    if (!done && sites_are_caught_up(g, remote)) {
        struct dedup *d = dedup_get(g, str_from(remote->dedup_key));

        if (d->generation < remote->generation)
            (void)recover(g, d, remote, node_now(g).wall_ms, out);
        done = true;
    }
    /* Merge the mirror, which records who was paged. */
    if (incident_get(g, id) != NULL)
        mirror_dispatch(g, str_from(node_name(g)), id, body, out);
    incident_free(remote);
    return done;
}

void recovery_track_lost(struct global *g, struct str incident, const struct incident *remote,
                         struct str body, struct out *out)
{
    struct lifecycle *t = node_modules(g)->lifecycle;

    if (remote->facts.resolved ||
        node_now(g).wall_ms - remote->opened_wall_ms > node_config(g)->retention_ms ||
        !sent_pages_await_resolved(g, &remote->facts.paged) || t->lost_n >= LOST_MAX)
        return;
    recovery_buffer_add(g, arena_fmt(out_arena(out), LOST_PREFIX STR_FMT, STR_ARG(incident)), body,
                        (int64_t)remote->facts.paged.n);
    t->lost_n++;
    t->lost_check_mono_ms = node_now(g).mono_ms + CHECK_INTERVAL_MS;
}

int64_t recovery_step(struct global *g, struct out *out)
{
    struct lifecycle *t = node_modules(g)->lifecycle;

    if (node_now(g).mono_ms >= t->relay_review_mono_ms) {
        t->relay_review_mono_ms = node_now(g).mono_ms + 2 * MS_PER_S;
        unrelayed_review(g);
    }
    if (t->lost_n > 0 && node_now(g).mono_ms >= t->lost_check_mono_ms) {
        t->lost_n = recovery_buffer_sweep(g, STR(LOST_PREFIX), check_lost, out);
        t->lost_check_mono_ms = node_now(g).mono_ms + CHECK_INTERVAL_MS;
    }
    return t->lost_n > 0 ? t->lost_check_mono_ms : TIME_NEVER;
}
