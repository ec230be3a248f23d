#include "global/core/global.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/engine/violation_log.h"
#include "common/core/integrations/secret_file_table.h"
#include "global/core/api/access/oidc_exchange.h"
#include "global/core/api/alerts_overview_api.h"
#include "global/core/api/alerts_v2_api.h"
#include "global/core/api/bulk_actions.h"
#include "global/core/api/federation/federation_metrics.h"
#include "global/core/api/federation/ingest.h"
#include "global/core/api/federation/mirror_exchange.h"
#include "global/core/api/federation/relay.h"
#include "global/core/api/federation/routes.h"
#include "global/core/api/profiles/contact_codes.h"
#include "global/core/api/routes.h"
#include "global/core/api/webhooks/button_press.h"
#include "global/core/api/webhooks/gateway_replies.h"
#include "global/core/api/webhooks/pagerduty_acks.h"
#include "global/core/api/webhooks/pagerduty_lookups.h"
#include "global/core/api/webhooks/pushover_receipts.h"
#include "global/core/api/webhooks/slack_socket.h"
#include "global/core/api/webhooks/sms_candidates.h"
#include "global/core/api/webhooks/twilio_acks.h"
#include "global/core/cluster/node/limits.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/node/state.h"
#include "global/core/cluster/node/stored_versions.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/mirror_kind.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/replication/peer_positions.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/config/edit_overlay/overlay.h"
#include "global/core/config/logins.h"
#include "global/core/health/contact_alarms.h"
#include "global/core/health/departed_users.h"
#include "global/core/health/edit_alarms.h"
#include "global/core/health/file_alarms.h"
#include "global/core/health/job_heartbeats.h"
#include "global/core/health/missed_alerts.h"
#include "global/core/health/missing_users.h"
#include "global/core/health/oncall_gaps.h"
#include "global/core/health/outdated_peers.h"
#include "global/core/health/reload_removals.h"
#include "global/core/health/safety_net.h"
#include "global/core/health/snitch.h"
#include "global/core/health/status/requests.h"
#include "global/core/health/status/self_check.h"
#include "global/core/health/status/test_page.h"
#include "global/core/health/system_incidents.h"
#include "global/core/incidents/causes/open_outages.h"
#include "global/core/incidents/causes/release.h"
#include "global/core/incidents/causes/watch.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/handover/shift_notices.h"
#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/lifecycle/generations.h"
#include "global/core/incidents/lifecycle/incident_rows.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/lifecycle/link_restored_state.h"
#include "global/core/incidents/lifecycle/reassign.h"
#include "global/core/incidents/lifecycle/recompute_incidents.h"
#include "global/core/incidents/lifecycle/recover_from_mirrors.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/duplicate_mark.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/phone_opt_outs.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/shift_watch.h"
#include "global/core/incidents/paging/unreachable_sites.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/multisite_throttle.h"
#include "global/core/incidents/record/recovered_mirror_buffer.h"
#include "global/core/incidents/standby/journal.h"
#include "global/core/incidents/standby/journal_timeline.h"
#include "global/core/incidents/standby/resume_after_standby.h"
#include "global/core/message_kinds.h"
#include "global/core/mirror_kinds.h"
#include "global/core/oncall/absence_notices.h"
#include "global/core/oncall/edit_store/edit_sync.h"
#include "global/core/oncall/edit_store/edit_table.h"
#include "global/core/oncall/edit_store/overruled.h"
#include "global/core/oncall/edit_store/password_records.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/reload_notices.h"
#include "global/core/oncall/rosters/rosters.h"
#include "global/core/oncall/served_shifts.h"
#include "global/core/oncall/user_notices.h"
#include "global/core/shutdown.h"
#include "global/core/state_digest.h"
#include "global/core/views/sharing/newest_warning.h"
#include "global/core/views/sharing/receive.h"
#include "global/core/views/simulation/simulate_api.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

/* If an engine step runs this much later than the requested wake-up, the process was stalled. */
#define STALL_MS (10 * MS_PER_S)
#define CATCH_UP_MS (3 * MS_PER_S)

/* ---- inputs ---- */

static void on_edits_changed(struct global *g, bool is_recent, struct out *out);

static bool restore_meta(struct global *g, const struct row_op *row)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *o = NULL;
    struct str uuid = STR_EMPTY;
    bool ok = true;

    if (str_starts(row->key, STR(EDIT_ROW_PREFIX)))
        return edit_table_restore(g, row->value);
    if (json_view_parse_object(row->value, scratch, &o, NULL) < 0)
        return false;
    if (str_eq_c(row->key, "directives")) {
        ok = mirrors_restore_counters(g, o);
    } else if (str_eq_c(row->key, "node")) {
        ok = JSON_GET(o, NULL, INTO("uuid", &uuid)) == 0 && uuid.n == sizeof(g->uuid) - 1;
        if (ok)
            memcpy(g->uuid, uuid.p, uuid.n);
    } else if (str_eq_c(row->key, "clock")) {
        ok = clocks_restore(g, o);
    } else if (str_eq_c(row->key, RETENTION_ROW)) {
        ok = retention_restore(g, o);
    } else if (str_eq_c(row->key, EDIT_SYNC_ROW)) {
        edit_sync_restore(g);
    } else if (str_eq_c(row->key, SHIFT_NOTICES_ROW)) {
        ok = shift_notices_restore(g, o);
    } else if (str_eq_c(row->key, ABSENCE_NOTICES_ROW)) {
        ok = absence_notices_restore(g, o);
    } else if (str_starts(row->key, STR(SERVED_ROW_PREFIX))) {
        ok = served_shifts_restore(g, row->key, o);
    } else if (str_starts(row->key, STR(PAGERDUTY_ROW_PREFIX))) {
        ok = pagerduty_lookup_restore(g, row->key, o);
    } else if (str_starts(row->key, STR(DELETED_STREAM_ROW_PREFIX))) {
        ok = deleted_stream_restore(g, row->key);
    } else if (str_starts(row->key, STR(PEER_POSITION_ROW_PREFIX))) {
        ok = peer_position_restore(g, row->key, o);
    } else if (str_starts(row->key, STR(EVICTED_ROW_PREFIX))) {
        ok = dedup_restore_evicted(g, row->key, o);
    } else if (str_starts(row->key, STR(MISSED_ROW_PREFIX))) {
        ok = missed_alerts_restore(g, row->key, o);
    } else if (str_starts(row->key, STR(KNOWN_USER_ROW_PREFIX))) {
        ok = departed_users_restore(g, row->key, o);
    } else if (str_starts(row->key, STR(OUTAGE_ROW_PREFIX))) {
        ok = outages_restore(outboxes_outages(g), row, node_now(g));
    }
    return ok;
}

static void on_restore(struct global *g, const struct row_op *row, struct out *out)
{
    bool ok;

    /* The edits come first, so that incidents are restored with the policies that they had. */
    if (row->kind != GLOBAL_ROW_META && edit_table_has_changed(g))
        on_edits_changed(g, false, out);
    switch (row->kind) {
    case GLOBAL_ROW_META:
        ok = restore_meta(g, row);
        break;
    case GLOBAL_ROW_SITE:
        ok = site_restore(g, row);
        break;
    case GLOBAL_ROW_STREAM:
        ok = stream_restore(g, row);
        break;
    case GLOBAL_ROW_REPORT:
        ok = report_restore(g, row, out_arena(out));
        break;
    case GLOBAL_ROW_MIRROR:
        ok = mirror_restore(g, row, out_arena(out));
        break;
    case GLOBAL_ROW_MONITOR:
        ok = job_heartbeats_restore(g, row);
        break;
    default:
        ok = incident_restore_row(g, row, out);
        break;
    }
    if (ok)
        return;
    g->context.rows_damaged++;
    OUT_LOG(out, LOG_ERROR, "restore", "failed to load a database record; skipping it",
            KV("kind", row->kind), KV("key", row->key));
}

static void put_node(struct global *g, const struct engine_start *start, struct out *out)
{
    struct json_writer *w;

    if (g->uuid[0] != '\0')
        return;
    memcpy(g->uuid, start->uuid, sizeof(g->uuid));
    w = json_start(out_arena(out));
    json_put_str(w, "uuid", str_from(g->uuid));
    out_put(out, GLOBAL_ROW_META, STR("node"), json_finish(w));
}

static void record_config(const struct global *g, const char *cause, struct out *out)
{
    char hash[17];

    (void)snprintf(hash, sizeof(hash), "%016lx", g->context.config->hash);
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_CONFIG,
                                         .what = str_from(hash),
                                         .cause = str_from(cause)});
}

static void on_start(struct global *g, const struct engine_start *start, struct out *out)
{
    if (edit_table_has_changed(g))
        on_edits_changed(g, false, out);
    g->context.started = true;
    g->context.started_mono_ms = g->context.now.mono_ms;
    g->context.fresh = start->fresh;
    g->context.regressed = start->regressed;
    g->context.crashed = !start->clean && !start->fresh;
    memcpy(g->context.boot, start->boot, sizeof(g->context.boot));
    put_node(g, start, out);
    edit_sync_start(g, out);
    user_notices_start(g);
    streams_start(g);
    report_table_start(g);
    mirrors_start(g, start, out);
    mirror_kinds_start(g, out);
    incident_start(g, out);

    oncall_gaps_start(g);
    safety_net_start(g);
    if (!g->context.dry_run) {
        file_alarms_on_config(g, NULL, out);
        stored_versions_put(STR_EMPTY, g->context.config->stored_versions, out);
    }
    if (start->lost_data)
        incident_on_data_loss(g, out);
    job_heartbeats_start(g);
    global_cluster_start(g, start, out);
    record_config(g, "start", out);
    OUT_LOG(out, LOG_INFO, "global", "global node started", KV("node", g->context.name),
            KV("members", report_count(g)), KV("streams", stream_count(g)),
            KV("mirrors", mirror_count(g)));
}

static void release_retired(struct global *g)
{
    VEC_EACH (&g->retired, struct global_config *, c)
        global_config_unref(*c);
    g->retired.n = 0;
}

static void on_schedules_changed(struct global *g)
{
    oncall_gaps_rescan(g);
    rosters_invalidate(g);
    served_shifts_recheck(g);
    shift_watch_recheck(g);
    shift_notices_recheck(g);
    absence_notices_recheck(g);
}

/* Activates the files of `config` with the current edits. The previous configuration stays valid
 * until the engine step ends. */
static void activate(struct global *g, struct global_config *config, bool notifies, struct out *out)
{
    struct global_config *old = g->context.config;

    g->context.config = edit_table_apply(g, config);
    overrides_resolve(g);
    g->context.configs++;
    if (notifies)
        reload_notices_send(g, old, out);
    incident_on_config(g, old, out);
    inhibitions_on_config(g);
    on_schedules_changed(g);
    global_retire_config(g, old);
}

static void on_edits_changed(struct global *g, bool is_recent, struct out *out)
{
    const struct global_config *old = g->context.config;

    activate(g, g->context.config, is_recent, out);
    if (g->context.started)
        missing_users_on_config(g, old, out);
}

static void on_config(struct global *g, struct global_config *config, struct out *out)
{
    const struct global_config *old = g->context.config;

    g->context.reloads++;
    g->context.configured_mono_ms = g->context.now.mono_ms;
    activate(g, config, true, out);
    job_heartbeats_config(g);
    if (g->context.started) {
        file_alarms_on_config(g, old, out);
        reload_removals_record(config_of_files(old), config, out);
        stored_versions_put(old->stored_versions, config->stored_versions, out);
    }
    global_config_unref(config);
    if (g->context.started)
        record_config(g, "reload", out);
}

static void on_stored(struct global *g, uint64_t txn, enum store_result result, struct out *out)
{
    g->context.failing = result != STORE_OK;
    if (g->context.failing)
        g->context.store_failures++;
    deferred_stored(g->context.deferred, out, txn, result);
    if (g->context.failing)
        return;
    streams_on_stored(g);
    mirrors_on_stored(g, out);
}

/* Passes a delivery result to each module that sends requests, until one of them recognizes it. */
static void on_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    if (!global_snitch_delivered(g, d, out) && !pagerduty_lookup_on_response(g, d, out) &&
        !oidc_on_delivered(g, d, out) && !button_presses_on_delivered(g, d, out) &&
        !pushover_receipts_on_delivered(g, d, out))
        outboxes_delivered(g, d, out);
}

static void on_client_gone(struct global *g, uint64_t request_id)
{
    deferred_gone(g->context.deferred, request_id);
    ingest_on_client_gone(g, request_id);
    mirrors_on_client_gone(g, request_id);
    alerts_list_client_gone(g, request_id);
    pending_writes_client_gone(g, request_id);
    bulk_actions_client_gone(g, request_id);
    alerts_view_client_gone(g, request_id);
    simulations_client_gone(g, request_id);
}

/* ---- the engine step ---- */

/* Cleans up after the previous engine step and runs expired timers. This comes before the input is
 * handled, so that the input is never processed under an expired term of paging duty. */
static void begin_step(struct global *g, struct now now, struct out *out)
{
    g->context.now = clocks_now(g, now, out);
    release_retired(g); /* The previous step's output has been processed by now. */
    global_cluster_begin(g, out);
    if (!g->context.started)
        return;
    if (!g->context.dry_run)
        config_follow_lock_outs(g->context.config);
    /* This process was stalled, so restart the silence timers instead of blaming the senders. */
    if (g->context.now.mono_ms - g->wake_mono_ms > STALL_MS) {
        g->context.caught_up_mono_ms = now.mono_ms + CATCH_UP_MS;
        sites_watch_all(g);
        job_heartbeats_restart_timers(g);
        node_status_restart_timers(g);
    }
    sites_tick(g, out);
    duty_tick(g, out);
    mirrors_tick(g, out);
}

/* Runs the background work, which includes the remaining slices of large batches, cluster messages
 * and health checks. Acks and claims from other nodes are received here, before this node could
 * claim the same escalation step. */
static int64_t run_background(struct global *g, struct out *out)
{
    int64_t wake = ingest_run(g, out);

    /* This must run before the outboxes, because it may stop the wait for responses to pages. */
    if (g->context.stopping && !g->context.handed_over)
        wake = min_i64(wake, shutdown_run(g, out));
    global_cluster_run(g, out);
    wake = min_i64(wake, report_table_tick(g, out));
    if (g->context
            .dry_run) /* The remaining checks look for failures, which a dry run does not have. */
        return wake;
    edit_sync_activate(g, out);
    wake = min_i64(wake, departed_users_run(g, out));
    wake = min_i64(wake, edit_sync_run(g, out));
    g->context.awaits_edits = edits_are_awaited(g);
    wake = min_i64(wake, overruled_notices_run(g, out));
    split_watch_run(g);
    wake = min_i64(wake, stream_relay_run(g));
    wake = min_i64(wake, unreachable_run(g, out));
    wake = min_i64(wake, pushover_receipts_run(g, out));
    /* These checks can open system incidents. */
    g->contact_due_mono_ms = contact_alarms_run(g, g->contact_due_mono_ms, out);
    wake = min_i64(wake, g->contact_due_mono_ms);
    wake = min_i64(wake, job_heartbeats_run(g, out));
    wake = min_i64(wake, node_status_check_silent(g, out));
    wake = min_i64(wake, outdated_peers_run(g, out));
    wake = min_i64(wake, clocks_run(g, out));
    wake = min_i64(wake, file_alarms_run(g, out));
    wake = min_i64(wake, edit_alarms_run(g, out));
    wake = min_i64(wake, safety_net_run(g, out));
    wake = min_i64(wake, missed_alerts_run(g, out));
    wake = min_i64(wake, status_run(g, out));
    wake = min_i64(wake, alerts_view_run(g, out));
    return min_i64(wake, rejections_run_alarms(g, out));
}

/* Applies user changes, silences, owner changes and retention. These must take effect before any
 * escalation step is claimed. */
static int64_t run_decisions(struct global *g, struct out *out)
{
    int64_t wake;

    pending_writes_settle(g, out);
    wake = mirror_kinds_step(g, out);
    wake = min_i64(wake, standby_timeline_run(g, out));
    wake = min_i64(wake, owners_step(g, out));
    wake = min_i64(wake, incidents_purge(g, out));
    wake = min_i64(wake, recovery_step(g, out));
    if (!g->context.awaits_edits) {
        if (!g->context.dry_run)
            wake = min_i64(wake, oncall_gaps_run(g, out));
        wake = min_i64(wake, served_shifts_run(g, out));
        wake = min_i64(wake, shift_watch_run(g));
        wake = min_i64(wake, shift_notices_run(g, out));
        wake = min_i64(wake, absence_notices_run(g, out));
    }
    wake = min_i64(wake, rosters_run(g));
    opt_outs_step(g, out);
    return min_i64(wake, node_status_publish(g, out));
}

/* Claims escalation steps, sends pages and answers the requests that wait for them. */
static int64_t run_incidents(struct global *g, struct out *out)
{
    int64_t wake = run_decisions(g, out);

    cause_watch_run(g, out);
    reconciler_tick(g);
    throttle_tick(g);
    incidents_escalate(g, out);
    /* Flush before sending pages. Pages wait for this engine step's transaction, so it must contain
     * the row that records their claim. */
    incidents_flush(g, out);
    outboxes_run(g, out);
    wake = min_i64(wake, incidents_review_restored(g));
    incidents_flush(g, out); /* Write the changes caused by pages that have just finished. */
    wake = min_i64(wake, pending_writes_confirm(g, out));
    wake = min_i64(wake, reconciler_next_ms(g));
    wake = min_i64(wake, cause_watch_next_ms(g));
    wake = min_i64(wake, pagerduty_lookups_step(g, out));
    wake = min_i64(wake, throttle_next_ms(g));
    wake = min_i64(wake, inhibitions_next_ms(g));
    wake = min_i64(wake, incidents_next_due_ms(g));
    return min_i64(wake, outboxes_next_ms(g));
}

/* Reports the results of the engine step to the external snitch, the other nodes and waiting
 * clients. */
static int64_t end_step(struct global *g, struct out *out)
{
    int64_t wake = global_snitch_run(g, out);

    wake = min_i64(wake, global_cluster_end(g, out));
    mirrors_end_step(g, out);
    violations_log(node_violations(g), STR_EMPTY, node_now(g).mono_ms, out);
    /* Replies come last because they wait for this step's transaction, and only at this point is it
     * known whether there is one. */
    for (size_t i = 0; i < g->replies.n; i++)
        deferred_reply(g->context.deferred, out, global_txn(g, out), &g->replies.v[i]);
    g->replies.n = 0;
    wake = min_i64(wake, button_presses_answer(g, out));
    bulk_actions_collect(g, out);
    /* Wake up in time for the timers that begin_step runs. */
    return min_i64(wake, streams_next_ms(g));
}

/* Processes one input. Everything that can resolve or change an incident runs before run_incidents,
 * which claims escalation steps and sends pages, because a page cannot be recalled. */
static int64_t step(struct engine *e, const struct engine_input *in, struct out *out)
{
    struct global *g = CONTAINER_OF(e, struct global, engine);
    int64_t wake;

    begin_step(g, in->now, out);
    switch (in->kind) {
    case ENGINE_CONFIG:
        on_config(g, in->global_config, out);
        break;
    case ENGINE_RESTORE:
        on_restore(g, &in->row, out);
        break;
    case ENGINE_START:
        on_start(g, &in->start, out);
        break;
    case ENGINE_REQUEST:
        if (in->request.listener == LISTENER_FEDERATION)
            federation_request(g, &in->request, out);
        else
            global_api_request(g, &in->request, out);
        break;
    case ENGINE_MORE:
        alerts_list_more(g, in->request_id, out);
        break;
    case ENGINE_CLIENT_GONE:
        on_client_gone(g, in->request_id);
        break;
    case ENGINE_STORED:
        on_stored(g, in->stored.txn, in->stored.result, out);
        break;
    case ENGINE_DELIVERED:
        on_delivered(g, &in->delivery, out);
        break;
    case ENGINE_FILES:
        secret_files_free(g->context.files);
        g->context.files = in->files;
        break;
    case ENGINE_HEALTH:
        g->context.health = in->health;
        if (g->context.started) {
            incident_on_health(g, out);
            file_alarms_on_health(g, out);
        }
        break;
    case ENGINE_STOP:
        g->context.stopping = true;
        alerts_view_stop(g, out);
        g->stop_mono_ms = g->context.now.mono_ms;
        break;
    case ENGINE_CLUSTER:
        global_cluster_input(g, &in->cluster);
        break;
    case ENGINE_TICK:
        if (g->context.dry_run)
            g->dry_run.on_tick(g, g->dry_run.arg, out);
        break;
    case ENGINE_IMPORT: /* Only edges handle this input. */
        break;
    }
    if (!g->context.started)
        return TIME_NEVER;
    wake = run_background(g, out);
    wake = min_i64(wake, run_incidents(g, out));
    wake = min_i64(wake, end_step(g, out));
    wake = min_i64(wake, archive_run(g));
    wake = min_i64(wake, simulations_run(g, in->kind != ENGINE_TICK || out_has_rows(out), out));
    g->wake_mono_ms = max_i64(wake, g->context.now.mono_ms);
    return wake;
}

/* ---- construction and destruction ---- */

static void on_duty_change(struct global *g, struct site *site, struct out *out)
{
    incident_on_duty_change(g, site, out);
    rosters_review(g, site);
}

static void on_report(struct global *g, struct report *report, enum report_change change,
                      struct out *out)
{
    if (change == REPORT_RESOLVED && !g->context.dry_run)
        missed_alerts_note(g, report, out);
    incident_on_report(g, report, change, out);
}

static const struct global_events events = {
    .on_table_full = incident_on_table_full,
    .on_earlier_database = incident_on_earlier_database,
    .on_report = on_report,
    .on_past_episode = incident_on_past_episode,
    .on_heir = incident_on_heir,
    .drop_report = incident_drop_report,
    .resolved_elsewhere = incident_resolved_elsewhere,
    .on_contact_change = node_status_contact_changed,
    .on_site_heard = unreachable_on_contact,
    .on_duty_change = on_duty_change,
    .on_clock = incident_on_clock,
    .on_node_gone = incident_on_node_gone,
    .on_silent_node = incident_on_silent_node,
    .on_ack_asked = incident_on_ack_asked,
    .on_ack_holds = incident_on_ack_confirmed,
    .on_test_page = test_page_record,
    .on_status_asked = self_check_start,
    .on_status_report = status_on_report,
    .add_button_findings = slack_socket_findings,
    .on_relay_request = stream_relay_on_request,
    .on_relay_response = stream_relay_on_response,
    .on_edits_message = edit_sync_on_message,
    .on_edits_changed = on_edits_changed,
    .write_job_heartbeats = job_heartbeats_write,
    .on_job_heartbeats = job_heartbeats_merge,
    .on_overrides_changed = on_schedules_changed,
    .assigned_team = incident_assigned_team,
    .on_silences_changed = incident_on_silences_changed,
    .on_incident_unlink = inhibition_forget,
    .on_opt_out = incident_on_opt_out,
    .needs_reply_id = page_needs_reply_id,
    .standby_acknowledge = standby_acknowledge,
    .on_incident_review = cause_watch_on_incident,
    .release_expired_attachment = attachment_release_expired,
    .other_outages_text = open_outages_text,
    .newest_warning_text = newest_warning_text,
    .new_engine = global_new,
};

static void new_modules(struct global *g, const struct global_options *options)
{
    struct node_modules *m = &g->modules;
    uint64_t seed = str_hash(str_from(g->context.name));

    m->outboxes = outboxes_new(g, global_message_kinds, seed);
    m->pending_writes = pending_writes_new();
    m->rejections = rejections_new();
    m->violations = xcalloc(1, sizeof(*m->violations));
    m->streams = streams_new();
    m->reports = report_table_new();
    m->clocks = clocks_new();
    m->mirrors = mirrors_new();
    m->mirror_kind_states = mirror_kind_states_new(g);
    m->cluster = global_cluster_new(&options->cluster);
    m->edit_table = edit_table_new();
    m->edit_sync = edit_sync_new();
    m->overruled_notices = overruled_notices_new();
    m->served_shifts = served_shifts_new();
    m->incidents = incidents_new();
    m->archive = archive_new();
    m->throttle = throttle_new();
    m->recovery_buffer = recovery_buffer_new();
    m->followups = global_followups_new();
    m->escalation_counts = xcalloc(1, sizeof(*m->escalation_counts));
    m->reconciler = reconciler_new();
    m->group_waits = group_waits_new();
    m->split_watch = split_watch_new();
    m->shift_watch = shift_watch_new();
    m->unreachable_sites = unreachable_sites_new();
    m->opt_outs = opt_outs_new();
    m->ack_links = ack_links_new();
    m->inhibitions = inhibitions_new();
    m->shift_notices = shift_notices_new();
    m->absence_notices = absence_notices_new();
    m->lifecycle = lifecycle_new();
    m->retention = retention_new();
    m->owners = owners_new();
    m->cause_watch = cause_watch_new();
    m->open_outages = open_outages_new();
    m->rosters = rosters_new();
    m->standby_timeline = standby_timeline_new();
    m->job_heartbeats = job_heartbeats_new();
    m->snitch = global_snitch_new();
    m->oncall_gaps = oncall_gaps_new();
    m->outdated_peers = outdated_peers_new();
    m->file_alarms = file_alarms_new();
    m->edit_alarms = edit_alarms_new();
    m->departed_users = departed_users_new();
    m->safety_net = safety_net_new();
    m->missed_alerts = missed_alerts_new();
    m->self_check = self_check_new();
    m->status_requests = status_requests_new();
    m->ingest = ingest_new();
    m->relay = stream_relay_new();
    m->federation_counts = federation_counts_new();
    m->pagerduty_lookups = pagerduty_lookups_new();
    m->pagerduty_acks = pagerduty_acks_new();
    m->twilio_acks = twilio_acks_new();
    m->sms_inbox = gateway_replies_new(g);
    m->button_presses = button_presses_new();
    m->pushover_receipts = pushover_receipts_new();
    m->oidc_exchanges = oidc_exchanges_new();
    m->bulk_actions = bulk_actions_new();
    m->alerts_api = alerts_api_new();
    m->simulations = simulations_new();
    m->test_pages = test_pages_new();
    m->contact_codes = contact_codes_new();
    m->alerts_view = alerts_view_new();
    m->snapshots = snapshots_new();
}

/* Frees the modules. The order matters, because a module's cleanup may use the modules that are
 * freed after it. A state that owns no other memory needs only free(). */
static void free_modules(struct global *g)
{
    incident_free_all(g);
    for (struct site *s = site_first(g); s != NULL; s = site_next(s))
        standby_reports_clear(s);
    alerts_view_free(g);
    free(g->modules.snapshots);
    alerts_api_free(g);
    test_pages_free(g);
    contact_codes_free(node_modules(g)->contact_codes);
    simulations_free(g);
    bulk_actions_free(g);
    oidc_exchanges_free(g);
    pushover_receipts_free(g);
    button_presses_free(g);
    gateway_replies_free(g);
    twilio_acks_free(g);
    pagerduty_acks_free(g);
    pagerduty_lookups_free(g);
    free(node_modules(g)->federation_counts);
    stream_relay_free(g);
    ingest_free(g);
    status_requests_free(g);
    self_check_free(g);
    oncall_gaps_free(g);
    free(node_modules(g)->outdated_peers);
    file_alarms_free(g);
    edit_alarms_free(g);
    departed_users_free(g);
    safety_net_free(g);
    missed_alerts_free(g);
    global_snitch_free(g);
    job_heartbeats_free(g);
    free(node_modules(g)->standby_timeline);
    free(node_modules(g)->rosters);
    free(node_modules(g)->cause_watch);
    open_outages_free(node_modules(g)->open_outages);
    free(node_modules(g)->owners);
    free(node_modules(g)->retention);
    free(node_modules(g)->lifecycle);
    shift_notices_free(g);
    absence_notices_free(g);
    inhibitions_free(g);
    free(node_modules(g)->ack_links);
    free(node_modules(g)->opt_outs);
    free(node_modules(g)->unreachable_sites);
    shift_watch_free(g);
    free(node_modules(g)->split_watch);
    free(node_modules(g)->group_waits);
    free(node_modules(g)->reconciler);
    free(node_modules(g)->escalation_counts);
    free(node_modules(g)->followups);
    recovery_buffer_free(g);
    throttle_free(g);
    archive_free(node_modules(g)->archive);
    incidents_free(g);
    free(node_modules(g)->overruled_notices);
    edit_sync_free(g);
    edit_table_free(g);
    served_shifts_free(g);
    global_cluster_free(g);
    mirror_kind_states_free(g);
    mirrors_free(g);
    free(node_modules(g)->clocks);
    report_table_free(g);
    streams_free(g);
    rejections_free(g);
    pending_writes_free(g);
    outboxes_free(g);
    free(g->modules.violations);
}

static void free_global(struct engine *e)
{
    struct global *g = CONTAINER_OF(e, struct global, engine);

    free_modules(g);
    deferred_free(g->context.deferred);
    release_retired(g);
    VEC_CLEAR(&g->retired);
    global_config_unref(g->context.config);
    secret_files_free(g->context.files);
    free(g->context.host);
    free(g->context.storage_path);
    VEC_CLEAR(&g->replies);
    free(g->context.external_url);
    free(g->context.version);
    free(g);
}

static uint64_t digest(const struct engine *e)
{
    /* The engine is the first member of struct global. */
    return global_digest((const struct global *)(const void *)e);
}

static const struct engine_ops ops = {.step = step, .free = free_global, .digest = digest};

struct engine *global_new(const struct global_options *options)
{
    struct global *g = xcalloc(1, sizeof(*g));
    struct str node = str_from(options->node);

    assert(identity_name_valid(node));
    g->engine =
        (struct engine){.ops = &ops, .next_txn = 1, .any_order_kinds = GLOBAL_ROWS_IN_ANY_ORDER};
    memcpy(g->context.name, node.p, node.n);
    g->context.external_url = xstrdup(options->external_url != NULL ? options->external_url : "");
    g->context.host = xstrdup(options->host != NULL ? options->host : "");
    g->context.storage_path = xstrdup(options->storage_path != NULL ? options->storage_path : "");
    g->context.zones = options->zones;
    g->context.aws = options->aws;
    g->context.version = xstrdup(options->version != NULL ? options->version : "");
    g->context.limits = options->limits;
    if (g->context.limits.reports_max == 0)
        g->context.limits.reports_max = GLOBAL_REPORTS_MAX;
    if (g->context.limits.incidents_max == 0)
        g->context.limits.incidents_max = GLOBAL_INCIDENTS_MAX;
    if (g->context.limits.streams_max == 0)
        g->context.limits.streams_max = GLOBAL_STREAMS_MAX;
    if (g->context.limits.mirrors_max == 0)
        g->context.limits.mirrors_max = GLOBAL_MIRRORS_MAX;
    g->context.deferred = deferred_new();
    g->context.events = &events;
    g->context.mirror_kinds = mirror_kinds;
    g->dry_run = options->dry_run;
    g->context.dry_run = options->dry_run.on_tick != NULL;
    new_modules(g, options);
    if (g->context.dry_run)
        outboxes_set_dry_run(g);
    return &g->engine;
}

uint64_t global_logins_revision(const struct engine *e)
{
    const struct global *g = (const struct global *)e;

    return g->context.started ? 1 + g->context.configs + edit_table_sequence(g) : 0;
}

struct recorded_logins global_recorded_logins(const struct engine *e, struct arena *a)
{
    const struct global *g = (const struct global *)e;
    const struct recorded_people *people = &g->context.config->recorded;
    struct buf names = BUF_EMPTY;

    for (size_t i = 0; i < people->n; i++) {
        struct str implied = login_implied_name(g->context.config, people->v[i].login);

        buf_add_fmt(&names, STR_FMT "\n", STR_ARG(people->v[i].name));
        if (implied.n > 0) /* A file's user of this name would get the person's login. */
            buf_add_fmt(&names, STR_FMT "\n", STR_ARG(implied));
    }
    return (struct recorded_logins){passwords_list(g, a), buf_take(&names, a)};
}
