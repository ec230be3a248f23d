#include "edge/core/edge.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/alerts/alertname_limit.h"
#include "common/core/api/api_v2_common.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/group/group_flush_count.h"
#include "common/core/integrations/secret_file_table.h"
#include "common/core/notify/notifier.h"
#include "edge/core/alerts/alert_persistence.h"
#include "edge/core/alerts/am_import.h"
#include "edge/core/alerts/doubt.h"
#include "edge/core/alerts/forward.h"
#include "edge/core/alerts/global_silences.h"
#include "edge/core/alerts/hooks.h"
#include "edge/core/alerts/lingering_sources.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/recorder_events.h"
#include "edge/core/alerts/sender_clocks.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/alerts/suppression_changes.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/api/metrics.h"
#include "edge/core/api/overview.h"
#include "edge/core/api/routes.h"
#include "edge/core/api/silences.h"
#include "edge/core/cluster/alert_sharing.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/gossip_dispatch.h"
#include "edge/core/cluster/inhibit_receive.h"
#include "edge/core/cluster/inhibit_send.h"
#include "edge/core/cluster/paging_duty_gossip.h"
#include "edge/core/cluster/peer_turns_gossip.h"
#include "edge/core/cluster/silence_nflog_sync.h"
#include "edge/core/health/alarms.h"
#include "edge/core/health/clock_skew.h"
#include "edge/core/health/first_alert.h"
#include "edge/core/health/heartbeat_monitors.h"
#include "edge/core/health/missing_peers.h"
#include "edge/core/health/missing_receivers.h"
#include "edge/core/health/probe.h"
#include "edge/core/health/receiver_outages.h"
#include "edge/core/health/retest.h"
#include "edge/core/health/snitch.h"
#include "edge/core/node/node.h"
#include "edge/core/node/node_internal.h"
#include "edge/core/node/rows.h"
#include "edge/core/senders/peer_sync.h"
#include "edge/core/senders/replies.h"
#include "edge/core/senders/sender_alerts.h"
#include "edge/core/sharing/sharing.h"
#include "edge/core/standby/api/text_replies.h"
#include "edge/core/standby/drill/drill.h"
#include "edge/core/standby/gossip.h"
#include "edge/core/standby/journal_upload.h"
#include "edge/core/standby/relay/peer_mirrors.h"
#include "edge/core/standby/relay/peer_roster.h"
#include "edge/core/standby/roster/stored_roster.h"
#include "edge/core/standby/spool_rejected_alerts.h"
#include "edge/core/standby/standby.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

#include <stdlib.h>

/* Maximum number of groups flushed in one step. If more are due, the next step runs immediately. */
#define FLUSHES_PER_STEP 256
/* If a step runs this long after the requested wake-up time, the edge assumes that the process or
 * machine was suspended. */
#define SUSPENDED_MS MS_PER_MIN

static uint64_t config_settings(void *config, const struct receiver *r)
{
    const struct edge_config *c = config;
    const struct fallback *f = edge_config_fallback(c, r);
    uint64_t h = hash_mix(r->settings_hash, template_set_hash(c->templates));

    /* Setting bit 1 keeps the hash different from the reserved values 0 and SETTINGS_GONE. */
    return hash_mix(h, f != NULL ? f->to->settings_hash : 0) | 2;
}

static uint64_t settings_of(const struct group *group, void *arg)
{
    const struct edge *e = arg;

    return config_settings(e->config, group_route(group)->receiver);
}

/* Retries a group whose notification failed with receiver settings that have changed since. In a
 * cluster, the retry starts after half of TURNS_SPREAD_MS, so that peers that have just learned of
 * the failure see the new attempt before they take over. */
static void retry_with_new_settings(struct edge *e, struct group *group, struct now now)
{
    struct turns *turns = edge_cluster_turns(e);
    bool has_peers = turns != NULL && turns_has_tocsin_peers(turns);

    if (has_peers)
        turns_clear_failure(turns,
                            turns_group(group_key(group), group_route(group)->receiver->name));
    group_reschedule(e->groups, group, has_peers ? TURNS_SPREAD_MS / 2 : 0, now);
}

static void on_flushed(struct flush *f, bool success, struct now now, void *arg)
{
    struct edge *e = arg;

    if (!success && f->refused_by != 0 && f->refused_by != settings_of(f->group, e))
        retry_with_new_settings(e, f->group, now);
    if (success)
        edge_events_flushed(e, f);
    groups_flushed(e->groups, f, success, now);
}

static void config_ref(void *config)
{
    (void)edge_config_ref(config);
}

static void release_retired(struct edge *e)
{
    VEC_EACH (&e->retired, struct edge_config *, c)
        edge_config_unref(*c);
    e->retired.n = 0;
}

static void config_unref(void *config, void *arg)
{
    edge_retire_config(arg, config);
}

static const struct template_set *config_templates(void *config)
{
    return ((const struct edge_config *)config)->templates;
}

static struct notifier_fallback config_fallback(void *config, const struct receiver *r)
{
    const struct fallback *f = edge_config_fallback(config, r);

    return f != NULL ? (struct notifier_fallback){.to = f->to, .after_ms = f->after_ms}
                     : (struct notifier_fallback){0};
}

/* ---- connections between modules ---- */

static void on_spool_full(struct edge *e, const struct alert *a, struct now now)
{
    standby_overflow_add(e, e->standby, a, now);
}

static void on_rows_lost(struct edge *e, struct out *out)
{
    edge_cluster_put_rows(e, out);
    sender_alerts_rewrite_rows(e);
    stored_roster_put_row(e, out);
    drill_save(e, out);
}

static int64_t reopen_window_ms(const struct edge *e)
{
    return standby_reopen_window_ms(e->standby);
}

static const struct alert_hooks alert_hooks = {
    .on_source_begun = edge_cluster_source_begun,
    .on_source_ended = edge_cluster_source_ended,
    .on_org_silence = edge_cluster_send_silence,
    .on_rows_lost = on_rows_lost,
    .on_spool_full = on_spool_full,
    .on_delayed_resolve = alert_sharing_on_post,
    .cluster_position = edge_cluster_position,
    .reopen_window_ms = reopen_window_ms,
};

/* The kinds of data that edges gossip, each with its receive and send callback. They are sent in
 * this order at the end of a step, except that standby sends from standby_run. */
static const struct gossip_part_type gossip_parts[] = {
    {PART_TURNS, edge_cluster_receive_turns, edge_cluster_send_turns},
    {PART_DUTY, edge_cluster_receive_duty, edge_cluster_send_duty},
    {PART_SILENCES, edge_cluster_receive_silences, edge_cluster_send_bulk_silences},
    {PART_NFLOG, edge_cluster_receive_nflog, edge_cluster_send_bulk_nflog},
    {PART_HEARTBEATS, edge_monitors_receive, edge_monitors_send},
    {PART_SOURCES, edge_cluster_receive_sources, edge_cluster_send_sources},
    {PART_SENDERS, sender_sync_receive, sender_sync_send},
    {PART_ALERTS, alert_sharing_receive, alert_sharing_send},
    {PART_PEER_MIRRORS, peer_mirrors_receive, peer_mirrors_send},
    {PART_ROSTER, peer_roster_receive, peer_roster_send},
    {PART_DRILL, drill_gossip_receive, drill_gossip_send},
    {PART_STANDBY, standby_gossip_receive, NULL},
};

/* ---- input handlers ---- */

static void record_config(const struct edge *e, const char *cause, struct out *out)
{
    char hash[17];

    (void)snprintf(hash, sizeof(hash), "%016lx", e->config->hash);
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_CONFIG,
                                         .what = str_from(hash),
                                         .cause = str_from(cause)});
}

static void record_removals(const struct edge_config *old, const struct edge_config *c,
                            struct out *out)
{
    size_t before = old->federation != NULL ? old->federation->standby.steps_n : 0;
    size_t after = c->federation != NULL ? c->federation->standby.steps_n : 0;

    if (after < before)
        out_config_removal(
            out, arena_fmt(out_arena(out), "standby steps (%zu of %zu left)", after, before));
    VEC_EACH (&old->watch.senders, const struct sender_config, s) {
        if (sender_find(&c->watch.senders, s->name) == NULL)
            out_config_removal(out, arena_fmt(out_arena(out), "sender " STR_FMT, STR_ARG(s->name)));
    }
}

static void check_orphan(struct orphaned_alert *a, struct now now, struct out *out, void *e)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    a->silenced_until_wall_ms = edge_silenced_until(e, a->labels, now, scratch);
    a->resolved_mono_ms = sender_alerts_exchange_resolve(e, a->labels, a->ended_mono_ms, now, out);
}

static bool has_other_hub_sites(const struct edge_config *old, const struct edge_config *config)
{
    return old != NULL && old->federation != NULL && config->federation != NULL &&
           old->federation->reports_for.hash != config->federation->reports_for.hash;
}

static void apply_config(struct edge *e, struct edge_config *config, struct now now,
                         struct out *out)
{
    struct edge_config *old = e->config;

    if (e->started)
        edge_alarms_resolve_renamed(e, config->federation, now, out);
    e->config = config;
    edge_overview_config(e);
    edge_metrics_config(e, &e->count);
    edge_mute_config(e, now);
    edge_cluster_sources_config(e);
    edge_suppress_config(e);
    forward_config(e, now, out);
    edge_sharing_config(e);
    if (e->started && edge_is_federated(e))
        standby_start(e, e->standby, now);
    edge_peers_config(e, out);
    if (old != NULL)
        edge_regroup(e, now, out);
    if (e->started && has_other_hub_sites(old, config))
        forward_follow_sites(e, now, out);
    edge_monitors_config(e, now, out);
    sender_alerts_config(e, out);
    uplink_set_orphan_check(edge_uplink(e), check_orphan, e);
    notifier_set_config(e->notifier, config, now);
    if (old != NULL) {
        edge_flush_owed(e, old, now);
        record_removals(old, config, out);
    }
    groups_retry_failed(e->groups, settings_of, e, now);
    api_v2_set_templates(e->api, config->templates, e->options.template_zones);
    api_v2_set_interval_zones(e->api, e->options.zones);
    if (e->started) {
        missing_receivers_update(e, now, out);
        record_config(e, "reload", out);
    }
    edge_retire_config(e, old);
}

static void apply_secret_files(struct edge *e, struct secret_files *files)
{
    notifier_set_files(e->notifier, files);
    secret_files_free(e->files);
    e->files = files;
}

static void restore_row(struct edge *e, const struct row_op *row, struct now now, struct out *out)
{
    struct err err = {0};
    int r = 0;

    if (first_alert_restore(e, row))
        return;
    if (row->kind == EDGE_ROW_NFLOG)
        r = nflog_restore(e->nflog, row->value, now, &err);
    else if (row->kind == EDGE_ROW_IMPORT)
        edge_import_restore(e, row->key, row->value);
    else if (row->kind == EDGE_ROW_CLUSTER)
        edge_cluster_restore(e);
    else if (row->kind == EDGE_ROW_MONITOR)
        r = edge_monitors_restore(e, row->key, row->value, now, &err);
    else if (row->kind == EDGE_ROW_SENDER_ALERT)
        r = sender_alerts_restore(e, row->value, now, &err);
    else if (row->kind == EDGE_ROW_ALERT)
        r = edge_restore_alert(e, row->key, row->value, now, &err);
    else if (row->kind == EDGE_ROW_ALERT_LOG)
        r = edge_restore_alert_log(e, row->key, row->value, now, &err);
    else if (row->kind == EDGE_ROW_SILENCE)
        r = edge_mute_restore(e, row->key, row->value, now, &err);
    else if (row->kind == EDGE_ROW_GROUP)
        r = groups_restore(e->groups, row->key, row->value, &err);
    else if (row->kind == EDGE_ROW_ROSTER)
        r = stored_roster_restore(e, row->value, &err);
    else if (row->kind == EDGE_ROW_DRILL)
        r = drill_restore(e, row->value, &err);
    else if (row->kind == EDGE_ROW_STANDBY || row->kind == EDGE_ROW_FOLLOWUP ||
             row->kind == EDGE_ROW_OUTAGE)
        standby_restore(e, e->standby, row, now);
    else if (row->kind >= EDGE_ROW_NODE)
        uplink_restore(e->uplink, row, now); /* The uplink ignores kinds that it does not know. */
    else
        r = err_set(&err, -1, "unknown record type");
    if (r == 0)
        return;
    e->count.rows_bad++;
    OUT_LOG(out, LOG_ERROR, "edge", "failed to load a database record; skipping it",
            KV("kind", row->kind), KV("err", (const char *)err.text));
}

/* Gives senders time to repeat their alerts after the edge was stopped or suspended. */
static void begin_grace_period(struct edge *e, struct now now)
{
    edge_unrefreshed_begin(e, now);
    edge_monitors_grant_grace(e, now);
}

static void start(struct edge *e, const struct engine_start *s, struct now now, struct out *out)
{
    e->start = *s;
    e->started_at = now;
    edge_alert_rows_start(e);
    edge_events_started(e);
    e->sweep_nflog_mono_ms = now.mono_ms + e->options.maintenance_ms;
    e->sweep_alerts_mono_ms = now.mono_ms + e->options.alerts_gc_ms;
    edge_cluster_start(e, now, out);
    edge_mute_start(e, out);
    edge_mute_tick(e, now, out);
    edge_regroup(e, now, out);
    groups_restored(e->groups);
    groups_retry_failed(e->groups, settings_of, e, now);
    begin_grace_period(e, now);
    forward_start(e, s, now, out);
    if (edge_is_federated(e))
        standby_start(e, e->standby, now);
    e->started = true;
    edge_alarms_resolve_renamed(e, e->config->federation, now, out);
    edge_monitors_start(e, now, out);
    first_alert_start(e, out);
    sender_alerts_start(e, now, out);
    missing_receivers_update(e, now, out);
    record_config(e, "start", out);
}

static void handle_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now,
                          struct out *out)
{
    store_backlog_stored(e, txn, result, now);
    deferred_stored(e->deferred, out, txn, result);
    edge_silences_stored(e, txn, result, now, out);
    sender_replies_stored(e, txn, result, out);
    /* Transactions before the start come from the Alertmanager import and do not concern the
     * uplink. */
    if (e->started)
        forward_stored(e, txn, result, now, out);
}

/* Passes the result of an outgoing request to the module that sent it. If no module recognizes the
 * request, it was canceled. */
static void handle_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                             struct out *out)
{
    if (edge_snitch_delivered(e, d, now, out) || edge_retest_delivered(e, d, now, out) ||
        text_replies_delivered(e, d, now, out) || notifier_delivered(e->notifier, d, now, out))
        return;
    if (drill_delivered(e, d, now, out) || edge_sharing_delivered(e, d, now, out))
        return;
    if (edge_is_federated(e) && !forward_delivered(e, d, now, out))
        (void)standby_delivered(e->standby, d, now, out);
}

/* ---- timers ---- */

static void sweep(struct edge *e, struct now now, struct out *out)
{
    if (now.mono_ms >= e->sweep_nflog_mono_ms) {
        if (store_backlog_is_behind(e)) {
            /* Postpone the sweep, because its deletions can make a large transaction. */
            e->sweep_nflog_mono_ms = now.mono_ms + MS_PER_S;
        } else {
            nflog_sweep(e->nflog, now, out);
            e->count.nflog_sweeps++;
            e->sweep_nflog_mono_ms = now.mono_ms + e->options.maintenance_ms;
        }
    }
    if (now.mono_ms >= e->sweep_alerts_mono_ms) {
        edge_sweep_alerts(e, standby_reopen_window_ms(e->standby), now, out);
        e->sweep_alerts_mono_ms = now.mono_ms + e->options.alerts_gc_ms;
    }
}

/* M10: a disconnected site continues the recurring global silences itself. This needs no wake-up
 * time, because the end of a copy and each attempt to reconnect cause a step. */
static void repeat_silences(struct edge *e, struct now now, struct out *out)
{
    if (edge_is_federated(e) && now.mono_ms >= e->repeat_silences_mono_ms &&
        (standby_is_on(e->standby) ||
         (!uplink_is_reachable(e->uplink) && uplink_holder(e->uplink, now).n == 0)))
        e->repeat_silences_mono_ms = org_silences_repeat(e, now, out);
}

/* Returns the time (monotonic) from which notifications may be sent, or TIME_NEVER while the
 * cluster has not settled. Until then, each edge would assume that it is alone and they would all
 * notify. The cluster triggers a step when it has settled. */
static int64_t notifies_from_ms(const struct edge *e)
{
    return edge_cluster_ready(e) ? e->started_at.mono_ms + e->options.start_delay_ms : TIME_NEVER;
}

static void notify_due(struct edge *e, struct now now, struct out *out)
{
    int64_t from;

    /* Expire alerts before flushing, so that an alert that has timed out is not notified as
     * firing. */
    edge_expire_alerts(e, now, out);
    /* Update the cluster before flushing, because the live peers determine which edge notifies a
     * group. */
    edge_cluster_run(e, now, out);
    if (edge_is_federated(e))
        standby_update_duty(e, e->standby);
    from = notifies_from_ms(e);
    /* Notifications in flight may finish, but no new ones start. */
    if (e->stopping || from == TIME_NEVER)
        return;
    notifier_tick(e->notifier, now, out);
    for (unsigned n = 0; n < FLUSHES_PER_STEP && now.mono_ms >= from; n++) {
        struct flush *f = groups_next_due(e->groups, now, out_arena(out));
        bool has_alerts;

        if (f == NULL)
            break;
        /* After a clean shutdown the notification log is complete, so the flush cannot have been
         * sent unrecorded. */
        f->resumed &= !e->start.clean;
        group_count_flush(f->group);
        has_alerts = edge_mute_flush(e, f, now, out);
        edge_events_muted(e, f);
        if (has_alerts)
            notifier_flush(e->notifier, f, e->config, now, out);
        /* Nothing is left to send. This counts as a success, so resolved alerts leave the group. */
        else
            on_flushed(f, true, now, e);
    }
}

static void detect_suspension(struct edge *e, struct now now, struct out *out)
{
    if (!e->started || now.mono_ms < e->wake_mono_ms ||
        now.mono_ms - e->wake_mono_ms < SUSPENDED_MS)
        return;
    OUT_LOG(out, LOG_WARN, "edge",
            "process was paused; giving senders time to resend their alerts before they expire",
            KV("late_ms", now.mono_ms - e->wake_mono_ms));
    doubt_grant_grace(e, now);
    begin_grace_period(e, now);
}

/* Cleans up after the previous step and brings the modules up to the current time. */
static void begin_step(struct edge *e, struct now now, struct out *out)
{
    /* The previous step's output has been executed, so nothing points into these configurations
     * anymore. */
    release_retired(e);
    edge_events_begin(e, now, out);
    store_backlog_begin(e, out);
    edge_cluster_begin(e, now, out);
    /* After a suspension, every alert looks overdue. Detect this before running any timer, or all
     * alerts would be resolved. */
    detect_suspension(e, now, out);
    if (e->started)
        edge_mute_tick(e, now, out);
}

static int64_t next_ms(const struct edge *e, struct now now)
{
    int64_t from = notifies_from_ms(e), wake = alerts_next_ms(e->alerts);

    wake = min_i64(wake, edge_unrefreshed_next_ms(e));
    wake = min_i64(wake, doubt_next_ms(e));
    wake = min_i64(wake, lingering_next_ms(e));
    wake = min_i64(wake, max_i64(groups_next_ms(e->groups), from));
    if (from != TIME_NEVER)
        wake = min_i64(wake, notifier_next_ms(e->notifier));
    wake = min_i64(wake, edge_mute_next_ms(e, now));
    return min_i64(wake, min_i64(e->sweep_nflog_mono_ms, e->sweep_alerts_mono_ms));
}

/* Runs the periodic work other than group flushes: sweeps, suppression tracking and health checks.
 * This can append spool rows, which the uplink sends later in the same step. Returns the next
 * wake-up time. */
static int64_t run_periodic(struct edge *e, struct now now, struct out *out)
{
    int64_t wake;

    first_alert_run(e, out);
    sweep(e, now, out);
    lingering_expire(e, now);
    /* Sharing runs before suppression, because it restores each alert's copy flag after a restart.
     * A suppression change would otherwise be forwarded without that flag. */
    wake = alert_sharing_run(e, now, out);
    wake = min_i64(wake, edge_suppress_run(e, now, out));
    if (e->dry_run) /* The remaining work is about failures, which a dry run does not have. */
        return wake;
    wake = min_i64(wake, edge_peers_run(e, now, out));
    wake = min_i64(wake, edge_clocks_run(e, now, out));
    wake = min_i64(wake, edge_receivers_run(e, now, out));
    wake = min_i64(wake, edge_retest_run(e, now, out));
    wake = min_i64(wake, text_replies_run(e, now, out));
    wake = min_i64(wake, drill_run(e, now, out));
    wake = min_i64(wake, edge_monitors_run(e, now, out));
    wake = min_i64(wake, sender_alerts_run(e, now, out));
    return min_i64(wake, edge_snitch_run(e, now, out));
}

/* Runs the uplink and then standby, which pages while no global node is reachable. Returns the next
 * wake-up time. */
static int64_t run_federation(struct edge *e, struct now now, struct out *out)
{
    int64_t wake = sender_sync_startup_wait_ms(e);

    if (now.mono_ms < wake && !e->stopping)
        return wake;
    wake = edge_probe_run(e, now, out);
    wake = min_i64(wake, forward_run(e, now, out));
    edge_alarm_uplink(e, now, out);
    /* Standby runs after the uplink, because a paging duty grant sent in this step ends standby. */
    wake = min_i64(wake, standby_run(e, e->standby, now, out));
    wake = min_i64(wake, edge_sharing_run(e, now, out));
    return forward_end_overruled(e, now) ? now.mono_ms : wake;
}

/* Writes the step's remaining rows, sends its gossip, and returns the next wake-up time. Runs last,
 * because everything earlier in the step can change that time. */
static int64_t finish_output(struct edge *e, struct now now, struct out *out)
{
    int64_t wake = e->started && !e->stopping ? next_ms(e, now) : TIME_NEVER;

    /* Rows that can be postponed are written last, into the space that is left in the database's
     * write queue. */
    if (e->started && !store_backlog_write(e, now, out))
        wake = now.mono_ms;
    sender_alerts_write_rows(e, now, out);
    if (alerts_index_more(e->alerts))
        wake = now.mono_ms;
    /* Send all changes of this step to the peers together, at the end. */
    wake = min_i64(wake, edge_cluster_end(e, out));
    wake = min_i64(wake, sender_replies_run(e, now, out));
    edge_alert_rows_end_step(e, out);
    store_backlog_count(e, now, out);
    return wake;
}

/* Runs the part of a step that follows the group flushes. Returns when the next step is due. */
static int64_t end_step(struct edge *e, struct now now, struct out *out)
{
    int64_t wake = e->started && !e->stopping ? run_periodic(e, now, out) : TIME_NEVER;

    if (e->started && edge_is_federated(e) && !e->dry_run)
        wake = min_i64(wake, run_federation(e, now, out));
    if (e->started)
        wake = min_i64(wake, edge_overview_run(e, now, out));
    wake = min_i64(wake, finish_output(e, now, out));
    /* a time in the past means that work is left for another step */
    return max_i64(wake, now.mono_ms);
}

/* Runs one step of the edge: handles one input, then runs everything that is due. Returns when the
 * next step is due. */
static int64_t edge_step(struct engine *engine, const struct engine_input *input, struct out *out)
{
    struct edge *e = edge_of(engine);
    /* a copy, so that its time can be corrected if the local clock is wrong */
    struct engine_input in = *input;

    in.now = edge_clock_now(e, input->now);
    begin_step(e, in.now, out);
    /* Handle the input before running timers. A resolved alert, a silence or a peer's notification
     * that has just arrived can make a notification unnecessary, and a sent notification cannot be
     * recalled. */
    switch (in.kind) {
    case ENGINE_CONFIG:
        apply_config(e, in.edge_config, in.now, out);
        break;
    case ENGINE_RESTORE:
        restore_row(e, &in.row, in.now, out);
        break;
    case ENGINE_IMPORT:
        edge_import(e, &in.import, in.now, out);
        break;
    case ENGINE_START:
        start(e, &in.start, in.now, out);
        break;
    case ENGINE_REQUEST:
        edge_request(e, &in.request, in.now, out);
        break;
    case ENGINE_MORE:
        if (!api_v2_more(e->api, in.request_id, in.now, out))
            edge_silences_more(e, in.request_id, in.now, out);
        break;
    case ENGINE_CLIENT_GONE:
        api_v2_gone(e->api, in.request_id);
        edge_silences_gone(e, in.request_id);
        edge_overview_gone(e, in.request_id);
        sender_replies_gone(e, in.request_id);
        deferred_gone(e->deferred, in.request_id);
        break;
    case ENGINE_STORED:
        handle_stored(e, in.stored.txn, in.stored.result, in.now, out);
        break;
    case ENGINE_DELIVERED:
        handle_delivered(e, &in.delivery, in.now, out);
        break;
    case ENGINE_FILES:
        apply_secret_files(e, in.files);
        break;
    case ENGINE_HEALTH:
        e->health = in.health;
        edge_alarm_health(e, &e->load_alarm, in.now, out);
        break;
    case ENGINE_CLUSTER:
        edge_cluster_input(e, &in.cluster, out);
        break;
    case ENGINE_STOP:
        e->stopping = true;
        edge_events_stopping(e);
        edge_overview_stop(e, out);
        break;
    case ENGINE_TICK:
        break;
    }
    if (e->started) {
        repeat_silences(e, in.now, out);
        notify_due(e, in.now, out);
    }
    e->wake_mono_ms = end_step(e, in.now, out);
    return e->wake_mono_ms;
}

/* ---- life cycle ---- */

static void free_modules(struct edge *e)
{
    edge_silences_free(e->modules.silences);
    edge_routes_free(e->modules.routes);
    sender_alerts_free(e->modules.sender_alerts);
    edge_sharing_free(e->modules.sharing);
    free(e->modules.peer_roster);
    stored_roster_free(e->modules.roster);
    peer_mirrors_free(e->modules.peer_mirrors);
    alert_sharing_free(e->modules.alert_sharing);
    edge_probe_free(e->modules.probe);
    free(e->modules.snitch);
    free(e->modules.first_alert);
    edge_monitors_free(e->modules.monitors);
    free(e->modules.receivers);
    free(e->modules.clocks);
    free(e->modules.peers);
    edge_cluster_free(e->modules.cluster);
    edge_import_free(e->modules.import);
    free(e->modules.events);
    edge_suppress_free(e->modules.suppress);
    edge_doubts_free(e->modules.doubts);
    lingering_sources_free(e->modules.lingering);
    edge_mute_free(e->modules.mute);
    free(e->modules.senders);
    edge_transitions_free(e->modules.transitions);
    store_backlog_free(e->modules.backlog);
    edge_alert_rows_free(e->modules.alert_rows);
}

static void edge_free(struct engine *engine)
{
    struct edge *e = edge_of(engine);

    edge_retest_free(e->modules.retest);
    text_replies_free(e->modules.text_replies);
    drill_free(e);
    standby_free(e, e->standby);
    uplink_free(e->uplink);
    notifier_free(e->notifier);
    groups_free(e->groups);
    edge_overview_free(e->modules.overview);
    api_v2_free(e->api);
    alerts_free(e->alerts);
    alert_limit_free(e->limit);
    nflog_free(e->nflog);
    deferred_free(e->deferred);
    free_modules(e);
    release_retired(e);
    VEC_CLEAR(&e->retired);
    edge_config_unref(e->config);
    secret_files_free(e->files);
    arena_free(e->arena);
    free(e);
}

static uint64_t edge_digest(const struct engine *engine)
{
    const struct edge *e = (const struct edge *)engine; /* `engine` is the first member */
    uint64_t h = alerts_digest(e->alerts);

    h = hash_mix(h, groups_digest(e->groups));
    h = hash_mix(h, nflog_digest(e->nflog));
    h = hash_mix(h, edge_mute_digest(e));
    h = hash_mix(h, notifier_digest(e->notifier));
    return hash_mix(h, hash_mix(uplink_digest(e->uplink), standby_digest(e->standby)));
}

static const struct engine_ops edge_ops = {
    .step = edge_step, .free = edge_free, .digest = edge_digest};

static int utc_offset(struct str location, int64_t wall_ms, void *arg)
{
    (void)location, (void)wall_ms, (void)arg;
    return 0;
}

static int64_t or_default(int64_t value, int64_t fallback)
{
    return value > 0 ? value : fallback;
}

static struct edge_options options_with_defaults(const struct edge_options *o, struct arena *a)
{
    struct edge_options f = *o;

    f.external_url = arena_str(a, o->external_url);
    f.version = arena_str(a, o->version);
    f.program_version = arena_str(a, o->program_version);
    f.node = arena_str(a, o->node);
    f.group = arena_str(a, o->group.n > 0 ? o->group : STR(IDENTITY_GROUP_DEFAULT));
    f.host = arena_str(a, o->host);
    f.cluster.name = arena_str(a, o->cluster.name);
    f.cluster.label = arena_str(a, o->cluster.label);
    if (f.cluster.timing.gossip_interval_ms == 0)
        f.cluster.timing.gossip_interval_ms = EDGE_GOSSIP_MS_DEFAULT;
    f.retention_ms = or_default(o->retention_ms, EDGE_RETENTION_MS_DEFAULT);
    f.maintenance_ms = or_default(o->maintenance_ms, EDGE_MAINTENANCE_MS_DEFAULT);
    f.alerts_gc_ms = or_default(o->alerts_gc_ms, EDGE_ALERTS_GC_MS_DEFAULT);
    f.alerts_max = o->alerts_max > 0 ? o->alerts_max : EDGE_ALERTS_MAX_DEFAULT;
    f.store_queue_bytes =
        o->store_queue_bytes > 0 ? o->store_queue_bytes : EDGE_STORE_QUEUE_BYTES_DEFAULT;
    f.groups_max = o->groups_max > 0 ? o->groups_max : EDGE_GROUPS_MAX_DEFAULT;
    if (f.zones.offset_s == NULL)
        f.zones.offset_s = utc_offset;
    return f;
}

/* Creates the state of the modules that depend only on the options. */
static void new_modules(struct edge *e)
{
    e->modules.alert_rows = edge_alert_rows_new();
    e->modules.backlog = store_backlog_new();
    e->modules.transitions = edge_transitions_new();
    e->modules.senders = edge_senders_new();
    e->modules.mute = edge_mute_new(&e->options);
    e->modules.lingering = lingering_sources_new();
    e->modules.doubts = edge_doubts_new();
    e->modules.suppress = edge_suppress_new(edge_silence_set(e));
    e->modules.events = edge_events_new();
    e->modules.import = edge_import_new();
    e->modules.cluster = edge_cluster_new(&e->options, gossip_parts, ARRAY_SIZE(gossip_parts));
    e->modules.peers = edge_peers_new();
    e->modules.clocks = edge_clocks_new();
    e->modules.receivers = edge_receivers_new();
    e->modules.monitors = edge_monitors_new();
    e->modules.snitch = edge_snitch_new();
    e->modules.probe = edge_probe_new();
    e->modules.first_alert = xcalloc(1, sizeof(struct first_alert));
    e->modules.sender_alerts = sender_alerts_new();
    e->modules.alert_sharing = alert_sharing_new();
    e->modules.peer_mirrors = peer_mirrors_new();
    e->modules.roster = stored_roster_new();
    e->modules.peer_roster = peer_roster_new();
    e->modules.routes = edge_routes_new();
    e->modules.silences = edge_silences_new(e->options.seed);
}

struct engine *edge_new(const struct edge_options *options)
{
    struct edge *e = xcalloc(1, sizeof(*e));
    struct notifier_options notify;

    e->engine =
        (struct engine){.ops = &edge_ops, .next_txn = 1, .any_order_kinds = EDGE_ROWS_IN_ANY_ORDER};
    e->arena = arena_new(1024);
    e->options = options_with_defaults(options, e->arena);
    e->limit = alert_limit_new(e->options.alertname_limit, e->options.alert_names_in_metrics);
    e->alerts = alerts_new(e->options.alerts_max);
    alerts_set_limit(e->alerts, e->limit);
    e->groups = groups_new(e->options.groups_max);
    e->nflog = nflog_new(EDGE_ROW_NFLOG, e->options.retention_ms, 0);
    e->standby = standby_new(e);
    e->modules.retest = edge_retest_new(e);
    e->modules.text_replies = text_replies_new(e);
    drill_init(e);
    /* The uplink exists even without a federation file, so that its rows are preserved while
     * federation is turned off. */
    e->uplink = uplink_new(standby_uplink_hooks(e->standby), e->options.external_url);
    uplink_set_roster_hooks(e->uplink, stored_roster_hooks(e));
    e->hooks = &alert_hooks;
    new_modules(e);
    groups_set_late(e->groups, edge_cluster_flush_delay_ms, e);
    notify = (struct notifier_options){.external_url = e->options.external_url,
                                       .version = e->options.version,
                                       .seed = e->options.seed,
                                       .keep_muted_resolved = e->options.keep_muted_resolved,
                                       .on_done = on_flushed,
                                       .on_accepted = edge_events_accepted,
                                       .config_ref = config_ref,
                                       .config_unref = config_unref,
                                       .config_templates = config_templates,
                                       .config_fallback = config_fallback,
                                       .config_settings = config_settings,
                                       .turns = edge_cluster_turns(e),
                                       .announce = edge_cluster_announce,
                                       .ask = edge_cluster_request_state,
                                       .host = e->options.host,
                                       .aws = e->options.aws,
                                       .zones = e->options.template_zones,
                                       .arg = e};
    e->notifier = notifier_new(&notify, e->nflog);
    e->deferred = deferred_new();
    e->api = api_v2_new(e->alerts, e->groups, e->options.external_url, edge_alert_status, e);
    e->modules.sharing = edge_sharing_new();
    e->modules.overview = edge_overview_new(e);
    return &e->engine;
}

bool edge_wants_import(const struct engine *engine, enum import_file file)
{
    const struct edge *e = (const struct edge *)engine; /* `engine` is the first member */

    return !edge_import_is_done(e, file);
}

bool edge_wants_reimport(const struct engine *engine, enum import_file file, struct str content)
{
    return !edge_import_is_current((const struct edge *)engine, file, content);
}
