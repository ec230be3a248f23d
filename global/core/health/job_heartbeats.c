#include "global/core/health/job_heartbeats.h"

#include "common/base/json/json_fields.h"
#include "common/core/api/http_params.h"
#include "common/core/api/response.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/clock_skew.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/health/system_incidents.h"

/* Bytes reserved per heartbeat in the status mirror, for its name, its timestamp and the JSON
 * syntax. */
#define BYTES_PER_HEARTBEAT (MONITOR_NAME_MAX + 64)
/* Bytes reserved per failure, excluding its message. */
#define BYTES_PER_FAILURE (MONITOR_NAME_MAX + 96)
#define JSON_ESCAPE_MAX 6 /* Bytes that one byte of a string can occupy in JSON. */
/* Value of monitor.raised_failure_ms until the failure has been compared with the restored
 * incidents. */
#define RAISED_UNKNOWN (-1)

/* ---- setup and engine steps ---- */

struct monitors *job_heartbeats_new(void)
{
    return xcalloc(1, sizeof(struct monitors));
}

void job_heartbeats_free(struct global *g)
{
    monitors_clear(node_modules(g)->job_heartbeats);
    free(node_modules(g)->job_heartbeats);
}

void job_heartbeats_config(struct global *g)
{
    node_modules(g)->job_heartbeats->zones = zones_of_templates(&node_context(g)->zones);
    monitors_config(node_modules(g)->job_heartbeats, &node_config(g)->heartbeats, node_now(g));
}

bool job_heartbeats_restore(struct global *g, const struct row_op *row)
{
    struct err err;

    return monitors_restore(node_modules(g)->job_heartbeats, row->key, row->value, node_now(g),
                            &err) == 0;
}

void job_heartbeats_start(struct global *g)
{
    monitors_grant_grace(node_modules(g)->job_heartbeats, node_now(g));
    for (size_t i = 0; i < node_modules(g)->job_heartbeats->n; i++) {
        struct monitor *m = &node_modules(g)->job_heartbeats->v[i];

        m->raised = m->missing;
        m->raised_failure_ms = RAISED_UNKNOWN;
    }
}

void job_heartbeats_restart_timers(struct global *g)
{
    monitors_grant_grace(node_modules(g)->job_heartbeats, node_now(g));
}

void job_heartbeats_metrics(const struct global *g, struct metrics *m)
{
    static const char failed[] = "tocsin_heartbeat_failed";
    const struct monitors *all = node_modules(g)->job_heartbeats;

    monitors_metrics(all, m);
    if (all->n == 0)
        return;
    metrics_family(m, failed, "gauge",
                   "Whether the job has reported a failure (1) since its last success.");
    for (size_t i = 0; i < all->n; i++)
        metrics_labeled(m, failed, "name", all->v[i].name,
                        job_failure_is_active(&all->v[i].failure));
}

static void raise_failure(struct global *g, struct monitor *m, struct out *out)
{
    int64_t failed_ms =
        m->rule != NULL && job_failure_is_active(&m->failure) ? m->failure.failed_ms : 0;

    if (failed_ms == m->raised_failure_ms)
        return;
    incident_on_job_failure(g, m, m->raised_failure_ms != RAISED_UNKNOWN, out);
    m->raised_failure_ms = failed_ms;
}

int64_t job_heartbeats_run(struct global *g, struct out *out)
{
    int64_t wake = monitors_run(node_modules(g)->job_heartbeats, node_now(g));

    for (size_t i = 0; i < node_modules(g)->job_heartbeats->n; i++) {
        struct monitor *m = &node_modules(g)->job_heartbeats->v[i];

        raise_failure(g, m, out);
        if (m->missing == m->raised)
            continue;
        m->raised = m->missing;
        incident_on_heartbeat(g, m, out);
    }
    monitors_put_rows(node_modules(g)->job_heartbeats, GLOBAL_ROW_MONITOR, out);
    return wake;
}

/* ---- replication ---- */

static const struct json_field failure_fields[] = {
    JSON_FIELD(struct job_failure, "failed_ms", failed_ms),
    JSON_FIELD(struct job_failure, "cleared_ms", cleared_ms, .optional = true),
    JSON_FIELD(struct job_failure, "message", message, .optional = true),
};

/* Omits the heartbeat of a failed job. After a restart, its time may be later than the real one,
 * so it could clear the failure on another node. */
static void write_heartbeats(struct global *g, struct json_writer *w, size_t room)
{
    json_key_object(w, "heartbeats");
    for (size_t i = 0; i < node_modules(g)->job_heartbeats->n; i++) {
        struct monitor *m = &node_modules(g)->job_heartbeats->v[i];

        if (m->own_mono_ms == TIME_NEVER ||
            !monitor_is_recent(m, node_now(g).mono_ms - m->own_mono_ms) ||
            job_failure_is_active(&m->failure) || room < BYTES_PER_HEARTBEAT)
            continue;
        room -= BYTES_PER_HEARTBEAT;
        m->reported_mono_ms = m->own_mono_ms;
        json_put_i64(w, m->name, node_now(g).wall_ms - (node_now(g).mono_ms - m->own_mono_ms));
    }
    json_close_object(w);
}

/* Writes until the output has `limit` bytes. Messages get only the space that the failures
 * themselves do not need. */
static void write_failures(const struct monitors *all, struct json_writer *w, size_t limit)
{
    size_t left = 0;

    for (size_t i = 0; i < all->n; i++)
        left += all->v[i].failure.failed_ms > 0;
    if (left == 0 || w->out->n + BYTES_PER_FAILURE > limit)
        return;
    json_key_object(w, "failures");
    for (size_t i = 0; i < all->n && w->out->n + BYTES_PER_FAILURE <= limit; i++) {
        struct job_failure f = all->v[i].failure;

        if (f.failed_ms <= 0)
            continue;
        if (w->out->n + left * BYTES_PER_FAILURE + JSON_ESCAPE_MAX * strlen(f.message) > limit)
            f.message[0] = '\0';
        left--;
        json_key_object(w, all->v[i].name);
        JSON_PUT_FIELDS(w, failure_fields, &f);
        json_close_object(w);
    }
    json_close_object(w);
}

void job_heartbeats_write(struct global *g, struct json_writer *w, size_t room)
{
    size_t limit = w->out->n + room;

    if (node_modules(g)->job_heartbeats->n == 0)
        return;
    write_heartbeats(g, w, room);
    write_failures(node_modules(g)->job_heartbeats, w, limit);
}

/* With an interval, the heartbeat's age is reduced by CLOCKS_AGREE_MS, because the other node's
 * clock may be behind by that much without being detected. A late incident is better than a false
 * alarm. With a cron schedule, the exact time is used, so that all nodes expect the same run. */
static void merge_heartbeat(struct global *g, struct monitor *m, int64_t at_wall_ms)
{
    int64_t ago_ms = node_now(g).wall_ms - at_wall_ms - (m->every_ms > 0 ? CLOCKS_AGREE_MS : 0);

    monitors_record_peer_heartbeat(node_modules(g)->job_heartbeats, m, max_i64(ago_ms, 0),
                                   node_now(g));
}

static void merge_failure(struct global *g, struct monitor *m, const struct job_failure *other)
{
    bool is_new = other->failed_ms > m->failure.failed_ms;

    if (!job_failure_merge(&m->failure, other, CLOCKS_AGREE_MS))
        return;
    monitors_failure_changed(node_modules(g)->job_heartbeats, m, is_new, node_now(g));
    node_status_changed(g);
}

void job_heartbeats_merge(struct global *g, const struct json_view *status)
{
    const struct json_view *heartbeats = NULL, *failures = NULL;

    (void)!JSON_GET(status, NULL, INTO_OBJECT("heartbeats", &heartbeats),
                    INTO_OBJECT("failures", &failures));
    for (size_t i = 0; i < node_modules(g)->job_heartbeats->n; i++) {
        struct monitor *m = &node_modules(g)->job_heartbeats->v[i];
        const struct json_view *failure = NULL;
        struct job_failure other = {0};

        if (m->rule == NULL)
            continue;
        if (failures != NULL && JSON_GET(failures, NULL, INTO_OBJECT(m->name, &failure)) == 0 &&
            failure != NULL && JSON_GET_FIELDS(failure, failure_fields, &other, NULL) < 0)
            other = (struct job_failure){0};
        if (heartbeats != NULL)
            (void)!JSON_GET(heartbeats, NULL, INTO(m->name, &other.success_ms));
        if (other.success_ms > 0)
            merge_heartbeat(g, m, other.success_ms);
        merge_failure(g, m, &other);
    }
}

/* Schedules replication of a report from the job. `before` is the monitor's state before it. A job
 * that reports every second must not cause constant disk writes on all edges, so a heartbeat that
 * changes little is replicated at most about eight times per interval. */
static void schedule_replication(struct global *g, const struct monitor *m,
                                 const struct monitor *before)
{
    bool failed = job_failure_is_active(&m->failure);
    bool covers_run = m->expected_wall_ms != before->expected_wall_ms;
    bool is_due_soon = monitor_deadline_wall_ms(before, node_now(g)) <=
                       node_now(g).wall_ms + NODE_STATUS_INTERVAL_MS;

    if (failed != job_failure_is_active(&before->failure) || (covers_run && is_due_soon))
        node_status_changed_urgently(g);
    else if (failed || covers_run || m->missing ||
             m->own_mono_ms - m->reported_mono_ms >= monitor_period_ms(m) / 8)
        node_status_changed(g);
}

/* ---- API ---- */

static void add_monitor(struct json_writer *w, const struct monitor *m, struct now now)
{
    int64_t deadline_ms = monitor_deadline_wall_ms(m, now);

    json_open_object(w);
    monitor_put_json(m, w);
    json_put_finite_time(w, "deadline", deadline_ms);
    if (job_failure_is_active(&m->failure)) {
        json_key(w, "failure");
        JSON_OBJECT(w, KV_TIME("at", min_i64(m->failure.failed_ms, now.wall_ms)),
                    KV("message", m->failure.message));
    }
    json_close_object(w);
}

void job_heartbeats_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct json_writer *w = response_begin(out);

    json_key_array(w, "heartbeats");
    for (size_t i = 0; i < node_modules(g)->job_heartbeats->n; i++) {
        if (node_modules(g)->job_heartbeats->v[i].rule != NULL)
            add_monitor(w, &node_modules(g)->job_heartbeats->v[i], node_now(g));
    }
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* Returns the monitor that the path names. If there is none, responds with 404 and returns NULL. */
static struct monitor *find_requested(struct global *g, const struct engine_request *r,
                                      struct out *out)
{
    struct str name = http_path_segment(r->path, "/api/v1/heartbeats/");
    struct monitor *m = monitors_find(node_modules(g)->job_heartbeats, name);

    if (m != NULL && m->rule != NULL)
        return m;
    out_reply_error(out, r->id, 404,
                    "heartbeat monitor \"" STR_FMT "\" is not defined in global.yml",
                    STR_ARG(str_sub(name, 0, 100)));
    return NULL;
}

/* Responds with 200 after the commit. The report takes effect immediately, even if it cannot be
 * stored. */
static void reply_stored(struct global *g, const struct engine_request *r, struct out *out)
{
    struct engine_reply reply = response_json(r->id, 200, STR("{\"v\":1}"));

    global_reply_stored(g, out, &reply);
}

void job_heartbeats_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct monitor *m = find_requested(g, r, out), before;

    if (m == NULL)
        return;
    before = *m;
    monitors_record_heartbeat(node_modules(g)->job_heartbeats, m, node_now(g));
    job_failure_clear(&m->failure, node_now(g).wall_ms);
    if (job_failure_is_active(&before.failure))
        monitors_failure_changed(node_modules(g)->job_heartbeats, m, false, node_now(g));
    schedule_replication(g, m, &before);
    OUT_LOG(out, LOG_DEBUG, "heartbeat", "heard", KV("name", m->rule->name),
            KV("user", r->who.user), KV("from", r->from));
    reply_stored(g, r, out);
}

void job_heartbeats_post_failure(struct global *g, const struct engine_request *r, struct out *out)
{
    struct monitor *m = find_requested(g, r, out), before;

    if (m == NULL)
        return;
    before = *m;
    job_failure_report(&m->failure, r->body, node_now(g).wall_ms);
    monitors_failure_changed(node_modules(g)->job_heartbeats, m, true, node_now(g));
    schedule_replication(g, m, &before);
    OUT_LOG(out, LOG_INFO, "heartbeat", "job reported a failure", KV("name", m->rule->name),
            KV("user", r->who.user), KV("from", r->from));
    reply_stored(g, r, out);
}
