#include "edge/core/alerts/forward.h"

#include "common/base/json/json_fields.h"
#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "common/core/escalation/stale_state.h"
#include "edge/core/alerts/alert_sites.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/forward_waits.h"
#include "edge/core/alerts/global_silences.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/spool/spool_query.h"
#include "edge/core/uplink/uplink.h"

static bool is_resolved(uint64_t fp, void *arg)
{
    const struct edge *e = arg;
    const struct alert *a = alerts_find(edge_alerts(e), fp);

    return a != NULL && !alert_fires_for_paging(a);
}

void forward_config(struct edge *e, struct now now, struct out *out)
{
    uplink_set_is_resolved(edge_uplink(e), is_resolved, e);
    uplink_configure(edge_uplink(e), edge_config(e)->federation, edge_options(e)->node,
                     edge_config(e)->am->global.resolve_timeout_ms, now, out);
    forward_waits_config(edge_forward_waits(e), e, now);
    if (edge_is_started(e) && edge_is_federated(e))
        uplink_start(edge_uplink(e), edge_start_info(e), now, out);
}

/* ---- alerts ---- */

/* Returns a time that is recorded in the spool row, or 0 if it is absent. */
static int64_t row_wall_ms(const struct spool_row *row, const char *key)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    int64_t wall_ms = 0;

    if (json_view_parse_object(row->json, scratch, &o, NULL) == 0)
        (void)!JSON_GET(o, NULL, INTO(key, &wall_ms));
    return wall_ms;
}

/* Returns the end time to forward for the alert, or WALL_ABSENT if it is firing. The end time can
 * lie before the forwarded start time if the two come from different clocks. In that case it is
 * replaced by the start time plus the duration that this edge has measured. */
static int64_t ended_wall_ms(struct edge *e, const struct alert *a, struct now now)
{
    struct spool_row row;
    int64_t ends_ms = paging_ends_wall_ms(e, a), lasted_ms, starts_ms;

    if (alert_fires_for_paging(a))
        return WALL_ABSENT;
    if (!spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row))
        return ends_ms;
    lasted_ms = now.mono_ms - row.first_seen_mono_ms;
    if (ends_ms >= now.wall_ms - lasted_ms)
        return ends_ms;
    starts_ms = row_wall_ms(&row, "starts_at_ms");
    return ends_ms < starts_ms ? starts_ms + lasted_ms : ends_ms;
}

static bool was_suppressed(const struct edge *e, const struct alert *a)
{
    struct spool_row row;

    return spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row) &&
           (row.firing ? row.suppressed.n > 0 : row_wall_ms(&row, "suppressed_until_ms") > 0);
}

static uint64_t append(struct edge *e, const struct alert *a, const char *reason,
                       struct str suppressed, struct now now, struct out *out)
{
    struct alert_strings words = alert_strings(a, out_arena(out));
    struct spool_change c = {.fp = a->fp,
                             .firing = alert_fires_for_paging(a),
                             .reason = reason,
                             .suppressed = suppressed,
                             .labels = words.labels,
                             .annotations = words.annotations,
                             .for_site = edge_alert_other_site(e, a),
                             .generator_url = words.generator_url,
                             .starts_wall_ms = paging_starts_wall_ms(e, a),
                             .ends_wall_ms = ended_wall_ms(e, a, now),
                             .suppressed_until_wall_ms =
                                 suppressed.n > 0 ? edge_suppress_until(e, a, now, out_arena(out))
                                                  : 0,
                             .is_copy = alert_fires_for_paging(a) && a->from_peer,
                             .delay_ms = paging_resolve_delay_ms(e, a, now),
                             .in_doubt = a->in_doubt,
                             .gap_confirmed = a->gap_confirmed,
                             .new_firing = a->new_firing};

    /* M2: the resolve replaces the episode's unsent rows, so it must show that no page was owed. */
    if (!c.firing && was_suppressed(e, a))
        c.suppressed_until_wall_ms = now.wall_ms;
    /* If the alert was kept firing, its end time is that of the ignored resolve. */
    if (a->in_doubt && a->changed_state_mono_ms < now.mono_ms)
        c.ends_wall_ms = max_i64(c.ends_wall_ms, now.wall_ms);
    return spool_append(uplink_spool(edge_uplink(e)), &c, now, out);
}

bool forward_admits(struct edge *e, size_t new_episodes, struct out *out)
{
    size_t bytes = new_episodes * SPOOL_ROW_FULL_BYTES;

    if (!edge_is_federated(e) || spool_admits(uplink_spool(edge_uplink(e)), bytes))
        return true;
    uplink_make_room(edge_uplink(e), out);
    return spool_admits(uplink_spool(edge_uplink(e)), bytes);
}

bool forward_on_alert(struct edge *e, struct alert *a, enum alert_change change, struct now now,
                      struct out *out)
{
    struct str cause = STR_EMPTY;
    bool sent;

    if (!edge_is_federated(e))
        return false;
    sent = forward_last_sent(e, a, &cause);
    /* The spool already has this state, for example after a restart. The alert's own row still has
     * to be stored. */
    if (sent == alert_fires_for_paging(a))
        return sent;
    if (alert_fires_for_paging(a)) {
        forward_waits_begin(edge_forward_waits(e), e, a, now, out_arena(out));
        (void)append(e, a, "open", edge_suppress_cause(e, a, STR_EMPTY, now, out_arena(out)), now,
                     out);
    } else {
        forward_waits_resolved(edge_forward_waits(e), e, a, cause.n == 0, now, out_arena(out));
        (void)append(e, a, change == ALERT_TIMED_OUT ? "timeout" : "explicit", STR_EMPTY, now, out);
    }
    return true;
}

void forward_repeated(struct edge *e, const struct alert *a, struct now now, struct out *out)
{
    if (edge_is_federated(e))
        spool_confirm(uplink_spool(edge_uplink(e)), a->fp, now, out);
}

bool forward_last_sent(const struct edge *e, const struct alert *a, struct str *ret_suppressed)
{
    struct spool_row row;

    if (!edge_is_federated(e) || !spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row) ||
        !row.firing)
        return false;
    *ret_suppressed = row.suppressed;
    return true;
}

int64_t forward_last_sent_until(const struct edge *e, const struct alert *a)
{
    struct spool_row row;

    return spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row)
               ? row_wall_ms(&row, "suppressed_until_ms")
               : 0;
}

void forward_no_longer_copy(struct edge *e, const struct alert *a, struct now now, struct out *out)
{
    struct spool_row row;

    if (spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row) && row.firing &&
        str_contains(row.json, STR(",\"copy\":true")))
        (void)append(e, a, "refresh", arena_str(out_arena(out), row.suppressed), now, out);
}

void forward_text_changed(struct edge *e, const struct alert *a, struct now now, struct out *out)
{
    struct str suppressed;

    if (forward_last_sent(e, a, &suppressed))
        (void)append(e, a, "refresh", arena_str(out_arena(out), suppressed), now, out);
}

/* A post that starts after the stored endsAt replaces the alert's start time, so only the spool
 * still has the old one. */
static bool has_sent_earlier_start(const struct edge *e, const struct alert *a,
                                   int64_t starts_wall_ms)
{
    struct spool_row row;

    return edge_is_federated(e) && spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row) &&
           row.starts_wall_ms < starts_wall_ms &&
           !is_same_firing(row.starts_wall_ms, starts_wall_ms);
}

void forward_restarted_firing(struct edge *e, struct alert *a, int64_t starts_wall_ms,
                              struct now now, struct out *out)
{
    bool is_default = starts_wall_ms == now.wall_ms; /* The post has no startsAt. */
    /* An evaluator keeps its startsAt for as long as the alert fires. */
    bool missed_posts = a->missed_posts || (a->lost_uplink && a->has_reports && a->began_since);

    if (!a->forwarded || !alert_is_reported_firing(a) ||
        (!a->from_peer && ((a->posted && !missed_posts) || is_default)))
        return;
    if (is_same_firing(paging_starts_wall_ms(e, a), starts_wall_ms) &&
        !has_sent_earlier_start(e, a, starts_wall_ms))
        return;
    a->starts_wall_ms = starts_wall_ms;
    forward_text_changed(e, a, now, out);
}

void forward_resolved_unseen(struct edge *e, struct alert *a, struct now now, struct out *out)
{
    if (!forward_admits(e, 1, out))
        return;
    (void)append(e, a, "explicit", STR_EMPTY, now, out);
    a->forward_txn = out_txn(out);
}

void forward_doubt_ended(struct edge *e, struct alert *a, struct now now, struct out *out)
{
    const struct spool_resolve *last =
        edge_is_federated(e) ? spool_last_resolve(uplink_spool(edge_uplink(e)), a->fp, now) : NULL;

    if (last == NULL || !last->end.in_doubt)
        return;
    (void)append(e, a, "explicit", STR_EMPTY, now, out);
    a->forward_txn = out_txn(out);
}

void forward_gap_confirmed(struct edge *e, struct alert *a, struct now now, struct out *out)
{
    struct spool_row row;

    if (!alert_fires_for_paging(a)) {
        forward_doubt_ended(e, a, now, out);
        return;
    }
    if (!edge_is_federated(e) || !spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row))
        return;
    /* A shorter gap would not have ended the firing. */
    if (!row.firing || !row.chain.gap_in_doubt || row.chain.gap_ms < RESOLVED_DELAY_MS)
        return;
    a->new_firing = true;
    (void)append(e, a, "open", arena_str(out_arena(out), row.suppressed), now, out);
    a->new_firing = false;
    a->forward_txn = out_txn(out);
}

void forward_suppressed(struct edge *e, const struct alert *a, struct str cause, struct now now,
                        struct out *out)
{
    (void)append(e, a, cause.n > 0 ? "suppressed" : "unsuppressed", cause, now, out);
}

/* ---- startup ---- */

struct orphans {
    struct edge *e;
    uint64_t *v;
    size_t n, cap;
};

static void find_orphan(const struct spool_row *row, void *arg)
{
    struct orphans *o = arg;
    const struct alert *a = alerts_find(edge_alerts(o->e), row->fp);

    if (a == NULL || !alert_fires_for_paging(a))
        *VEC_PUSH(o) = row->fp;
}

/* Resolves the episodes that are firing in the spool but not in the alert table. This runs only
 * once the edge is settled, so that senders have had time to repeat the alerts whose rows were
 * damaged. */
static void close_orphans(struct edge *e, struct now now, struct out *out)
{
    struct orphans o = {.e = e};

    spool_each_firing(uplink_spool(edge_uplink(e)), find_orphan, &o);
    VEC_EACH (&o, uint64_t, fp)
        (void)spool_close(uplink_spool(edge_uplink(e)), *fp, "timeout", now, out);
    VEC_CLEAR(&o);
}

/* Forwards the alerts that are marked as forwarded but are missing from the spool. This can happen
 * if a full disk stored the alert's row but not its spool row. */
static void forward_missing(struct edge *e, struct now now, struct out *out)
{
    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (alert_fires_for_paging(a) && a->forwarded)
            (void)forward_on_alert(e, a, ALERT_NEW, now, out);
    }
}

/* Forwards the alerts again whose site has changed with reports_for. */
static void forward_moved(struct edge *e, struct now now, struct out *out)
{
    struct spool_row row;

    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (a->forwarded && alert_fires_for_paging(a) &&
            spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row) &&
            !str_eq(spool_row_for_site(&row), edge_alert_other_site(e, a)))
            forward_text_changed(e, a, now, out);
    }
}

void forward_follow_sites(struct edge *e, struct now now, struct out *out)
{
    forward_moved(e, now, out);
    org_silences_start(e, now, out);
}

static void resume_waits(struct edge *e, struct now now)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct spool_row row;

    for (struct alert *a = alerts_from(edge_alerts(e), 0); a != NULL;
         a = a->fp == UINT64_MAX ? NULL : alerts_from(edge_alerts(e), a->fp + 1)) {
        if (!a->forwarded || !spool_newest(uplink_spool(edge_uplink(e)), a->fp, &row) ||
            !row.firing || row.suppressed.n == 0)
            continue;
        forward_waits_resume(edge_forward_waits(e), e, a, row.first_seen_mono_ms, now, scratch);
        arena_reset(scratch);
    }
}

void forward_start(struct edge *e, const struct engine_start *start, struct now now,
                   struct out *out)
{
    if (!edge_is_federated(e))
        return;
    uplink_start(edge_uplink(e), start, now, out);
    if (edge_config(e)->federation->forward_receivers.n > 0)
        resume_waits(e, now);
    forward_missing(e, now, out);
    forward_follow_sites(e, now, out);
}

/* ---- calls passed on to the uplink ---- */

void forward_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now,
                    struct out *out)
{
    if (edge_is_federated(e))
        uplink_stored(edge_uplink(e), txn, result, now, out);
}

bool forward_rewrite_rows(struct edge *e, size_t bytes_max, struct out *out)
{
    return !edge_is_federated(e) || uplink_rewrite_rows(edge_uplink(e), bytes_max, out);
}

bool forward_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                       struct out *out)
{
    if (!edge_is_federated(e) || !uplink_delivered(edge_uplink(e), d, now, out))
        return false;
    if (d->status == 200)
        org_silences_receive(e, d->body, now, out);
    return true;
}

/* An edge has such outdated alerts after a data loss or a restore from a backup. If a sender
 * repeats one of them, it fires again. */
bool forward_end_overruled(struct edge *e, struct now now)
{
    bool any = false;
    uint64_t fp;

    while (uplink_next_overruled(edge_uplink(e), &fp)) {
        struct alert *a = alerts_find(edge_alerts(e), fp);

        if (a == NULL || !alert_fires_for_paging(a))
            continue;
        doubt_overrule(e, a, now);
        if (a->firing)
            alerts_expire_now(edge_alerts(e), a, now);
        any = true;
    }
    return any;
}

int64_t forward_run(struct edge *e, struct now now, struct out *out)
{
    if (uplink_now_settled(edge_uplink(e), now, out))
        close_orphans(e, now, out);
    return uplink_run(edge_uplink(e), now, out);
}
