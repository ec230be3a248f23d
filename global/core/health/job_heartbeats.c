#include "global/core/health/job_heartbeats.h"

#include "global/core/node/node.h"
#include "global/core/node/rows.h"

#define ROOM_EACH (MONITOR_NAME_MAX + 64) /* in a message: a name, a time, and the ends of it */

/* ---- life ---- */

void global_monitors_config(struct global *g)
{
    monitors_config(&g->monitors, &g->config->heartbeats, g->now);
}

bool global_monitors_restore(struct global *g, const struct row_op *row)
{
    struct err err;

    return monitors_restore(&g->monitors, row->key, row->value, g->now, &err) == 0;
}

void global_monitors_start(struct global *g)
{
    monitors_give_time(&g->monitors, g->now);
    for (size_t i = 0; i < g->monitors.n; i++)
        g->monitors.v[i].raised = g->monitors.v[i].missing;
}

int64_t global_monitors_run(struct global *g, struct out *out)
{
    int64_t wake = monitors_run(&g->monitors, g->now);

    for (size_t i = 0; i < g->monitors.n; i++) {
        struct monitor *m = &g->monitors.v[i];

        if (m->missing == m->raised)
            continue;
        m->raised = m->missing;
        incident_on_heartbeat(g, m, out);
    }
    monitors_put_rows(&g->monitors, GLOBAL_ROW_MONITOR, out);
    return wake;
}

/* ---- the other nodes ---- */

void global_monitors_tell(struct global *g, struct json_writer *w, size_t room)
{
    if (g->monitors.n == 0)
        return;
    json_key_object(w, "heartbeats");
    for (size_t i = 0; i < g->monitors.n; i++) {
        struct monitor *m = &g->monitors.v[i];

        if (m->own_mono_ms == TIME_NEVER || g->now.mono_ms - m->own_mono_ms >= m->every_ms ||
            room < ROOM_EACH)
            continue;
        room -= ROOM_EACH;
        m->said_mono_ms = m->own_mono_ms;
        json_put_i64(w, m->name, g->now.wall_ms - (g->now.mono_ms - m->own_mono_ms));
    }
    json_close_object(w);
}

/* Their clock may be behind ours without anybody's saying so: better late than a false alarm. */
void global_monitors_take(struct global *g, struct json_object *heartbeats)
{
    for (size_t i = 0; heartbeats != NULL && i < g->monitors.n; i++) {
        struct monitor *m = &g->monitors.v[i];
        int64_t at_wall_ms = 0;

        (void)!json_get_i64(heartbeats, m->name, &at_wall_ms, NULL);
        if (at_wall_ms > 0)
            monitors_heard_ago(&g->monitors, m,
                               max_i64(g->now.wall_ms - at_wall_ms - CLOCKS_AGREE_MS, 0), g->now);
    }
}

/* Not each word of a job that speaks every second is written to the disks of all edges. */
static void note(struct global *g, const struct monitor *m)
{
    if (m->missing || m->own_mono_ms - m->said_mono_ms >= m->every_ms / 8)
        g->global_peers.changed = true;
}

/* ---- the API ---- */

void global_monitors_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    json_put_i64(&w, "v", 1);
    json_key(&w, "heartbeats");
    monitors_add_json(&g->monitors, &w);
    out_reply_json(out, r->id, 200, arena_str(out_arena(out), json_end(&w)));
    buf_clear(&b);
}

/* 200 once it is on disk. It counts from now on even when the disk refuses it. */
void global_monitor_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str name = str_sub(r->path, strlen("/api/v1/heartbeats/"), r->path.n);
    struct monitor *m;

    while (name.n > 0 && name.p[name.n - 1] == '/')
        name.n--;
    m = monitors_find(&g->monitors, name);
    if (m == NULL || m->rule == NULL) {
        out_reply_error(out, r->id, 404, "no heartbeat " STR_FMT " in global.yml",
                        STR_ARG(str_sub(name, 0, 100)));
        return;
    }
    monitors_heard(&g->monitors, m, g->now);
    note(g, m);
    OUT_LOG(out, LOG_DEBUG, "heartbeat", "heard", KV("name", name), KV("user", r->who.user),
            KV("from", r->from));
    global_reply_stored(g, out,
                        &(struct engine_reply){.request_id = r->id,
                                               .status = 200,
                                               .content_type = "application/json",
                                               .body = STR("{\"v\":1}")});
}
