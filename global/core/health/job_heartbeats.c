#include "global/core/health/job_heartbeats.h"

#include "common/base/json/json.h"
#include "common/core/metrics/metrics_writer.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "global/core/config/config.h"
#include "global/core/health/system_incidents.h"
#include "global/core/node/node.h"
#include "global/core/node/rows.h"
#include "global/core/replication/node_status.h"
#include "global/core/sites/clock_skew.h"

/* Bytes reserved per heartbeat in the status mirror, for its name, its timestamp and the JSON
 * syntax. */
#define BYTES_PER_HEARTBEAT (MONITOR_NAME_MAX + 64)

/* ---- setup and engine steps ---- */

struct monitors *job_heartbeats_new(void)
{
    return xcalloc(1, sizeof(struct monitors));
}

void job_heartbeats_free(struct global *g)
{
    monitors_clear(node_job_heartbeats(g));
    free(node_job_heartbeats(g));
}

void job_heartbeats_config(struct global *g)
{
    monitors_config(node_job_heartbeats(g), &node_config(g)->heartbeats, node_now(g));
}

bool job_heartbeats_restore(struct global *g, const struct row_op *row)
{
    struct err err;

    return monitors_restore(node_job_heartbeats(g), row->key, row->value, node_now(g), &err) == 0;
}

void job_heartbeats_start(struct global *g)
{
    monitors_grant_grace(node_job_heartbeats(g), node_now(g));
    for (size_t i = 0; i < node_job_heartbeats(g)->n; i++)
        node_job_heartbeats(g)->v[i].raised = node_job_heartbeats(g)->v[i].missing;
}

void job_heartbeats_restart_timers(struct global *g)
{
    monitors_grant_grace(node_job_heartbeats(g), node_now(g));
}

void job_heartbeats_metrics(const struct global *g, struct metrics *m)
{
    monitors_metrics(node_job_heartbeats(g), m);
}

int64_t job_heartbeats_run(struct global *g, struct out *out)
{
    int64_t wake = monitors_run(node_job_heartbeats(g), node_now(g));

    for (size_t i = 0; i < node_job_heartbeats(g)->n; i++) {
        struct monitor *m = &node_job_heartbeats(g)->v[i];

        if (m->missing == m->raised)
            continue;
        m->raised = m->missing;
        incident_on_heartbeat(g, m, out);
    }
    monitors_put_rows(node_job_heartbeats(g), GLOBAL_ROW_MONITOR, out);
    return wake;
}

/* ---- replication ---- */

void job_heartbeats_write(struct global *g, struct json_writer *w, size_t room)
{
    if (node_job_heartbeats(g)->n == 0)
        return;
    json_key_object(w, "heartbeats");
    for (size_t i = 0; i < node_job_heartbeats(g)->n; i++) {
        struct monitor *m = &node_job_heartbeats(g)->v[i];

        if (m->own_mono_ms == TIME_NEVER || node_now(g).mono_ms - m->own_mono_ms >= m->every_ms ||
            room < BYTES_PER_HEARTBEAT)
            continue;
        room -= BYTES_PER_HEARTBEAT;
        m->reported_mono_ms = m->own_mono_ms;
        json_put_i64(w, m->name, node_now(g).wall_ms - (node_now(g).mono_ms - m->own_mono_ms));
    }
    json_close_object(w);
}

/* Each heartbeat's age is reduced by CLOCKS_AGREE_MS, because the other node's clock may be behind
 * by that much without being detected. A late incident is better than a false alarm. */
void job_heartbeats_merge(struct global *g, struct json_object *heartbeats)
{
    for (size_t i = 0; heartbeats != NULL && i < node_job_heartbeats(g)->n; i++) {
        struct monitor *m = &node_job_heartbeats(g)->v[i];
        int64_t at_wall_ms = 0;

        (void)!json_get_i64(heartbeats, m->name, &at_wall_ms, NULL);
        if (at_wall_ms > 0)
            monitors_record_peer_heartbeat(
                node_job_heartbeats(g), m,
                max_i64(node_now(g).wall_ms - at_wall_ms - CLOCKS_AGREE_MS, 0), node_now(g));
    }
}

/* Schedules replication of a heartbeat, at most about eight times per interval unless the monitor
 * was missing. Otherwise a job that reports every second would cause constant disk writes on all
 * edges. */
static void schedule_replication(struct global *g, const struct monitor *m)
{
    if (m->missing || m->own_mono_ms - m->reported_mono_ms >= m->every_ms / 8)
        node_status_changed(g);
}

/* ---- API ---- */

void job_heartbeats_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    json_put_i64(&w, "v", 1);
    json_key(&w, "heartbeats");
    monitors_add_json(node_job_heartbeats(g), &w);
    out_reply_json(out, r->id, 200, arena_str(out_arena(out), json_end(&w)));
    buf_clear(&b);
}

/* Records a heartbeat and responds with 200 after the commit. The heartbeat takes effect
 * immediately, even if it cannot be stored. */
void job_heartbeats_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str name = str_sub(r->path, strlen("/api/v1/heartbeats/"), r->path.n);
    struct monitor *m;

    while (name.n > 0 && name.p[name.n - 1] == '/')
        name.n--;
    m = monitors_find(node_job_heartbeats(g), name);
    if (m == NULL || m->rule == NULL) {
        out_reply_error(out, r->id, 404,
                        "heartbeat monitor \"" STR_FMT "\" is not defined in global.yml",
                        STR_ARG(str_sub(name, 0, 100)));
        return;
    }
    monitors_record_heartbeat(node_job_heartbeats(g), m, node_now(g));
    schedule_replication(g, m);
    OUT_LOG(out, LOG_DEBUG, "heartbeat", "heard", KV("name", name), KV("user", r->who.user),
            KV("from", r->from));
    global_reply_stored(g, out,
                        &(struct engine_reply){.request_id = r->id,
                                               .status = 200,
                                               .content_type = "application/json",
                                               .body = STR("{\"v\":1}")});
}
