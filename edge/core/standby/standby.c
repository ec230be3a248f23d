#include "edge/core/standby/standby.h"

#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/engine/violation_log.h"
#include "common/core/metrics/metrics_writer.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/config/config.h"
#include "edge/core/node/node.h"
#include "edge/core/node/rows.h"
#include "edge/core/standby/alert_grouping.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/firings.h"
#include "edge/core/standby/followups.h"
#include "edge/core/standby/global_incident_snapshot.h"
#include "edge/core/standby/gossip.h"
#include "edge/core/standby/page_records.h"
#include "edge/core/standby/pages.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/spool_rejected_alerts.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/paging_duty_grant.h"
#include "edge/core/uplink/uplink.h"

#define COMPONENT "standby"
/* ID of the overflow incident, which collects all further alerts once there are
 * STANDBY_INCIDENTS_MAX incidents. */
#define OVERFLOW_ID "more"

/* ---- the outboxes, whose `engine` is the struct edge and whose `config` is its edge_config ----
 */

static const void *current_config(const void *e)
{
    return edge_config(e);
}

static const struct secret_files *secret_files(const void *e)
{
    return edge_secret_files(e);
}

static void ref_config(void *config)
{
    (void)edge_config_ref(config);
}

static void retire_config(void *e, void *config)
{
    edge_retire_config(e, config);
}

static struct integration_env env(const void *e, const void *config)
{
    return (struct integration_env){.templates = ((const struct edge_config *)config)->templates,
                                    .zones = edge_options(e)->template_zones,
                                    .version = edge_options(e)->version,
                                    .host = edge_options(e)->host,
                                    .aws = edge_options(e)->aws};
}

static bool is_committing(const void *e, uint64_t txn)
{
    return !edge_store_is_failing(e) && deferred_stored_txn(edge_deferred_replies(e)) < txn;
}

static struct pacer *pacer(const void *e)
{
    return &edge_standby(e)->pacer;
}

static const struct outbox_host edge_outbox_host = {.current_config = current_config,
                                                    .secret_files = secret_files,
                                                    .ref_config = ref_config,
                                                    .retire_config = retire_config,
                                                    .env = env,
                                                    .is_committing = is_committing,
                                                    .pacer = pacer};

struct standby *standby_new(struct edge *e)
{
    struct standby *s = xcalloc(1, sizeof(*s));

    s->reopen_ms = STANDBY_REOPEN_MS;
    TAILQ_INIT(&s->incidents);
    outbox_init(&s->pages, &standby_page_kind, &edge_outbox_host, e, &s->rand);
    s->pages.attempts.outages->row_kind = EDGE_ROW_OUTAGE;
    outbox_init(&s->followups.outbox, &standby_followup_kind, &edge_outbox_host, e, &s->rand);
    return s;
}

/* ---- incidents ---- */

struct standby_incident *standby_find(const struct standby *s, struct str id)
{
    struct standby_incident *i;

    HASH_FIND(hh, s->by_id, id.p, id.n, i);
    return i;
}

struct standby_incident *standby_find_by_global_id(const struct standby *s, struct str id,
                                                   struct now now)
{
    struct standby_incident *i;

    TAILQ_FOREACH (i, &s->incidents, link) {
        /* On standby, an incident without a global ID is newer than the snapshot. */
        if (standby_is_answerable(i, now) && (!s->on || i->global_id[0] != '\0') &&
            standby_global_has_incident(s, i->r.id, id))
            return i;
    }
    return NULL;
}

struct standby_incident *standby_add_incident(struct standby *s, struct str id, struct str title)
{
    struct standby_incident *i = standby_find(s, id);

    if (i != NULL)
        return i;
    if (HASH_COUNT(s->by_id) >= STANDBY_INCIDENTS_MAX && !str_eq_c(id, OVERFLOW_ID))
        return standby_add_incident(s, STR(OVERFLOW_ID),
                                    STR("Additional alerts (standby incident limit reached)"));
    i = xcalloc(1, sizeof(*i));
    memcpy(i->r.id, id.p, id.n);
    i->title = xstrndup(title.p, title.n);
    shared_incident_init(&i->facts.shared);
    /* Runs count from 1, so that an answer with run 0 precedes them all. */
    (void)facts_add(&i->facts, &(struct new_fact){.kind = FACT_RESET, .reset.begins_run = true},
                    (struct now){0});
    i->seen = STANDBY_NOTHING_SEEN;
    i->ready_mono_ms = TIME_NEVER;
    i->restart_mono_ms = i->reopened_mono_ms = STANDBY_LONG_AGO;
    i->ack_mono_ms = i->covered_mono_ms = i->cutoff_mono_ms = STANDBY_LONG_AGO;
    TAILQ_INIT(&i->pages);
    TAILQ_INIT(&i->page_records);
    TAILQ_INSERT_TAIL(&s->incidents, i, link);
    HASH_ADD(hh, s->by_id, r.id, id.n, i);
    return i;
}

static void drop_incident(struct edge *e, struct standby *s, struct standby_incident *i,
                          struct out *out)
{
    standby_drop_pages(e, i, PAGES_ALL, out);
    standby_page_records_clear(i);
    if (out != NULL)
        out_delete(out, EDGE_ROW_STANDBY, str_from(i->r.id));
    HASH_DELETE(hh, s->by_id, i);
    TAILQ_REMOVE(&s->incidents, i, link);
    VEC_CLEAR(&i->firing);
    VEC_CLEAR(&i->suppressed);
    standby_firings_clear(i);
    facts_clear(&i->facts);
    firing_set_clear(&i->answered);
    VEC_CLEAR(&i->covered_at_peers);
    standby_snoozes_drop(i, TIME_NEVER);
    VEC_CLEAR(&i->snoozes);
    VEC_CLEAR(&i->notes);
    VEC_CLEAR(&i->covered);
    VEC_CLEAR(&i->refired);
    VEC_CLEAR(&i->deferred);
    VEC_CLEAR(&i->page_log);
    VEC_CLEAR(&i->texts);
    digest_records_clear(&i->digests);
    free(i->title);
    free(i);
}

void standby_free(struct edge *e, struct standby *s)
{
    if (s == NULL)
        return;
    outbox_clear(&s->followups.outbox);
    while (!TAILQ_EMPTY(&s->incidents))
        drop_incident(e, s, TAILQ_FIRST(&s->incidents), NULL);
    standby_global_state_free(s->global_state);
    standby_overflow_clear(s);
    outbox_clear(&s->pages);
    pacer_clear(&s->pacer);
    free(s);
}

/* ---- entering and leaving standby ---- */

static void update_global_responds(const struct edge *e, struct standby *s, struct now now)
{
    bool responds = edge_duty_has_usable_node(uplink_duty(edge_uplink(e)));

    if (responds == s->global_responds)
        return;
    s->global_responds = responds;
    s->responds_changed_mono_ms = now.mono_ms;
}

/* A global node that responds normally gets paging duty within seconds and then pages alone, so the
 * edges wait longer in that case. They still enter standby eventually, because the node may fail to
 * get the duty. */
int64_t standby_begins_mono(const struct edge *e, const struct standby *s)
{
    int64_t lapses_ms = edge_duty_lapses_ms(uplink_duty(edge_uplink(e)));

    return s->global_responds
               ? max_i64(lapses_ms + STANDBY_GRANT_WAIT_MS,
                         s->responds_changed_mono_ms + STANDBY_DUTY_WAIT_MS)
               : max_i64(lapses_ms, s->responds_changed_mono_ms + STANDBY_NO_RESPONSE_MS);
}

static void forget_global_state(struct standby *s)
{
    standby_global_state_free(s->global_state);
    s->global_state = NULL;
    standby_overflow_clear(s);
}

/* An incident from an earlier standby period continues its run, unless a global node has taken a
 * step since. The global tier also knows better which of its answers have ended. */
static void resume(const struct edge *e, struct standby_incident *i, struct now now)
{
    int64_t stepped_ms = standby_global_summary(e, i->r.id).step_mono_ms;

    if (standby_global_summary(e, i->r.id).is_shared)
        standby_answers_separate(i);
    if (standby_global_has_ack(edge_standby(e), i->r.id, str_from(i->r.ack.id)))
        standby_snoozes_drop(i, TIME_NEVER);
    if (i->r.steps > 0 && stepped_ms > i->step_mono_ms)
        standby_begin_generation(i, stepped_ms, now);
    facts_forget_ended_answers(&i->facts);
    STANDBY_EACH_FIRING (i, f)
        f->deferred = false;
    if (i->receipts != 0) /* A global node has received the page log, so it can be cleared. */
        i->page_log.n = 0;
}

static void enter_standby(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    const struct edge_duty *d = uplink_duty(edge_uplink(e));
    struct standby_incident *i;

    forget_global_state(s);
    (void)standby_global_state_rebuild(e, now);
    s->begun_mono_ms = now.mono_ms;
    s->sync_requests = 0;
    s->had_peers = false;
    s->lapsed_mono_ms = edge_duty_lapses_ms(d);
    standby_overflow_find_all(e, s, now);
    s->acks_end_mono_ms = s->review_mono_ms = now.mono_ms;
    s->count.begun++;
    TAILQ_FOREACH (i, &s->incidents, link)
        resume(e, i, now);
    s->handback_mono_ms = 0;
    OUT_LOG(out, LOG_WARN, COMPONENT,
            "entering standby because no global node can page for this site; escalating according "
            "to standby.steps",
            KV("site", edge_config(e)->federation->site));
}

/* Leaves standby and cancels all unsent pages. Pages in flight may still be delivered, and the
 * journal reports their results to the global nodes. */
static void leave_standby(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct standby_incident *i;

    s->ended_mono_ms = now.mono_ms;
    TAILQ_FOREACH (i, &s->incidents, link)
        standby_drop_pages(e, i, PAGES_UNSENT, out);
    OUT_LOG(out, LOG_INFO, COMPONENT, "leaving standby; this edge has stopped escalating incidents",
            KV("site", edge_config(e)->federation->site),
            KV("incidents", (uint64_t)HASH_COUNT(s->by_id)));
}

/* Runs while the edge is not on standby. Keeps the incidents for STANDBY_RETENTION_MS after a
 * global node has regained paging duty, so that a global node that restarts can be sent their
 * records again, and for as long as their pages need follow-ups. Returns the next wake-up time. */
static int64_t run_inactive(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    struct standby_incident *i, *next;

    if (TAILQ_EMPTY(&s->incidents)) {
        forget_global_state(s);
        return TIME_NEVER;
    }
    if (s->handback_mono_ms == 0 && s->global_responds &&
        edge_duty_lapses_ms(uplink_duty(edge_uplink(e))) > now.mono_ms)
        s->handback_mono_ms = now.mono_ms;
    if (s->handback_mono_ms == 0)
        return TIME_NEVER; /* The uplink wakes the engine when paging duty is granted. */
    if (now.mono_ms < s->handback_mono_ms + STANDBY_RETENTION_MS)
        return s->handback_mono_ms + STANDBY_RETENTION_MS;
    TAILQ_FOREACH_SAFE (i, &s->incidents, link, next) {
        if (i->facts.paged.n == 0 && TAILQ_EMPTY(&i->pages))
            drop_incident(e, s, i, out);
    }
    s->handback_mono_ms = now.mono_ms; /* The remaining incidents get another period. */
    return now.mono_ms + STANDBY_RETENTION_MS;
}

void standby_update_duty(struct edge *e, const struct standby *s)
{
    uplink_duty(edge_uplink(e))->peers_may_page = edge_config(e)->federation->standby.steps_n > 0 &&
                                                  s->key[0] != '\0' &&
                                                  edge_cluster_edge_count(e) > 1;
}

void standby_restore(struct edge *e, struct standby *s, const struct row_op *row, struct now now)
{
    if (row->kind == EDGE_ROW_FOLLOWUP)
        standby_followups_restore(s, row, now);
    else if (row->kind == EDGE_ROW_OUTAGE)
        (void)outages_restore(s->pages.attempts.outages, row, now);
    else if (!standby_restore_key(s, row))
        standby_restore_record(e, row, now);
    spool_set_reopen_window(uplink_spool(edge_uplink(e)), s->reopen_ms);
}

void standby_start(struct edge *e, struct standby *s, struct now now)
{
    struct standby_incident *i;

    if (s->started) /* A configuration reload must not restart the wait for the global nodes. */
        return;
    s->started = true;
    rand_seed(&s->rand, edge_options(e)->seed);
    s->responds_changed_mono_ms = now.mono_ms;
    TAILQ_FOREACH (i, &s->incidents, link)
        standby_import_step(e, i, now);
    if (!TAILQ_EMPTY(&s->incidents))
        standby_overflow_find_all(e, s, now);
}

int64_t standby_run(struct edge *e, struct standby *s, struct now now, struct out *out)
{
    int64_t begins_ms, wake = TIME_NEVER;
    bool on;

    spool_set_reopen_window(uplink_spool(edge_uplink(e)), s->reopen_ms);
    if (edge_config(e)->federation->standby.steps_n == 0 && !s->on && TAILQ_EMPTY(&s->incidents))
        return TIME_NEVER;
    update_global_responds(e, s, now);
    begins_ms = standby_begins_mono(e, s);
    on = now.mono_ms >= begins_ms && edge_cluster_ready(e) &&
         edge_config(e)->federation->standby.steps_n > 0;
    if (on != s->on) {
        s->on = on;
        if (on)
            enter_standby(e, s, now, out);
        else
            leave_standby(e, s, now, out);
    }
    if (!on) {
        /* If standby is overdue, the cluster wakes the engine when it becomes ready. */
        wake = begins_ms > now.mono_ms ? begins_ms : TIME_NEVER;
        if (standby_is_sending(s, now))
            wake = min_i64(wake, s->ended_mono_ms + STANDBY_HAND_OVER_MS);
        wake = min_i64(wake, run_inactive(e, s, now, out));
    }
    if (on || !TAILQ_EMPTY(&s->incidents))
        wake = min_i64(wake, standby_reconcile(e, s, now, out));
    violations_log(&s->violations, STR_EMPTY, now.mono_ms, out);
    return min_i64(wake, standby_gossip_send(e, s, now));
}

bool standby_delivered(struct standby *s, const struct engine_delivery *d, struct now now,
                       struct out *out)
{
    return outbox_delivered(&s->pages, d, now, out) ||
           outbox_delivered(&s->followups.outbox, d, now, out);
}

/* ---- metrics and state digest ---- */

int64_t standby_reopen_window_ms(const struct standby *s)
{
    return s->reopen_ms;
}

bool standby_is_on(const struct standby *s)
{
    return s->on;
}

void standby_metrics(const struct standby *s, struct metrics *m)
{
    metrics_gauge(m, "tocsin_standby_active",
                  "Whether the site is on standby, which means that its edges send pages because "
                  "no global node can.",
                  s->on);
    metrics_gauge(m, "tocsin_standby_incidents",
                  "Number of standby incidents tracked by this edge.",
                  (int64_t)HASH_COUNT(s->by_id));
    metrics_counter(m, "tocsin_standby_acks_total",
                    "Total number of acknowledgements accepted by this edge while on standby.",
                    s->count.acks);
    metrics_counter(m, "tocsin_standby_snoozes_total",
                    "Total number of snoozes accepted by this edge while on standby.",
                    s->count.snoozes);
    metrics_counter(m, "tocsin_standby_notes_total",
                    "Total number of incident notes accepted by this edge while on standby.",
                    s->count.notes);
    metrics_counter(m, "tocsin_standby_unsigned_total",
                    "Total number of standby messages from other edges that were ignored because "
                    "they were not signed with the site key.",
                    s->count.forged);
    metrics_counter(m, "tocsin_standby_links_refused_total",
                    "Total number of rejected requests made through acknowledgement links, for "
                    "example because the link was invalid or expired.",
                    s->count.links_rejected);
    metrics_counter(m, "tocsin_standby_begun_total",
                    "Total number of times this edge entered standby.", s->count.begun);
    metrics_counter(m, "tocsin_standby_steps_total",
                    "Total number of escalation steps started by this edge while on standby.",
                    s->count.steps);
    metrics_counter(
        m, "tocsin_standby_takeovers_total",
        "Total number of standby escalation steps that this edge took over from another edge.",
        s->count.takeovers);
    metrics_counter(m, "tocsin_standby_pages_total",
                    "Total number of standby pages accepted by a receiver.",
                    s->pages.counts.accepted);
    metrics_counter(m, "tocsin_standby_digests_total",
                    "Total number of digests of standby pages accepted by a receiver.",
                    s->pages.counts.digests);
    metrics_counter(m, "tocsin_standby_pages_refused_total",
                    "Total number of standby pages permanently rejected by a receiver.",
                    s->pages.counts.given_up);
    metrics_counter(m, "tocsin_standby_invariant_violations_total",
                    "Total number of times that a standby incident was found in an inconsistent "
                    "state.",
                    s->violations.total);
    standby_followups_metrics(&s->followups, m);
}

uint64_t standby_digest(const struct standby *s)
{
    const struct standby_incident *i;
    uint64_t h = s->on;

    TAILQ_FOREACH (i, &s->incidents, link)
        h = hash_mix(h, hash_mix(str_hash(str_from(i->r.id)), hash_mix(i->r.steps, i->r.paged)));
    return h;
}
