#include "global/core/health/status/requests.h"

#include "common/base/aead.h"
#include "common/base/json/json_arena_tree.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/api/http_params.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/config/config.h"
#include "global/core/health/status/answer.h"
#include "global/core/health/status/self_check.h"

#define REPORT_WAIT_MS (PROBE_WAIT_MS + 500)
/* Every check makes all edges write to their disks, so checks start at most this often. */
#define CHECK_INTERVAL_MS 250

struct status_requests {
    struct arena *arena; /* Holds the reports of the running or the last check. */
    struct status_reports reports;
    uint64_t check, checks_total;
    int64_t began_mono_ms;
    bool is_running;
    size_t awaited;
    struct {
        struct request {
            uint64_t id;
            char *expected;
        } * v;
        size_t n, cap;
    } waiting;
};

struct status_requests *status_requests_new(void)
{
    return xcalloc(1, sizeof(struct status_requests));
}

void status_requests_free(struct global *g)
{
    struct status_requests *t = node_modules(g)->status_requests;

    VEC_EACH (&t->waiting, struct request, r)
        free(r->expected);
    VEC_CLEAR(&t->waiting);
    arena_free(t->arena);
    free(t);
}

static void respond(struct global *g, uint64_t id, struct str expected, struct out *out)
{
    out_reply_json(
        out, id, 200,
        status_answer(g, &node_modules(g)->status_requests->reports, expected, out_arena(out)));
}

void status_get(struct global *g, const struct engine_request *r, struct out *out)
{
    struct status_requests *t = node_modules(g)->status_requests;
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct str max_age = http_param_get(&q, "max_age"), expected = http_param_get(&q, "expect");
    int64_t max_age_ms = 0;
    struct err err;

    if (max_age.n > 0 && duration_parse(max_age, &max_age_ms, &err) < 0)
        out_reply_error(out, r->id, 400, "max_age: %s", err.text);
    else if (t->arena != NULL && !t->is_running &&
             node_now(g).mono_ms - t->began_mono_ms < max_age_ms)
        respond(g, r->id, expected, out);
    else if (t->waiting.n == STATUS_REQUESTS_MAX)
        out_reply_error(out, r->id, 429,
                        "too many status requests are waiting (maximum %d); try again in a moment",
                        STATUS_REQUESTS_MAX);
    else
        *VEC_PUSH(&t->waiting) =
            (struct request){r->id, xstrndup(expected.n > 0 ? expected.p : "", expected.n)};
}

void status_on_report(struct global *g, struct str node, uint64_t check, struct str report)
{
    struct status_requests *t = node_modules(g)->status_requests;
    struct buf text CLEARED = BUF_EMPTY;

    for (size_t i = 0; t->is_running && check == t->check && i < t->reports.n; i++) {
        struct node_report *r = &t->reports.v[i];

        if (str_eq(r->name, node) && r->json == NULL &&
            aead_decrypt(&text, node_config(g)->secret, STATUS_REPORT_PURPOSE, report) &&
            json_view_parse_object(buf_str(&text), t->arena, &r->json, NULL) == 0)
            t->awaited -= t->awaited > 0;
    }
}

static void start_check(struct global *g, struct status_requests *t)
{
    const struct global_config *c = node_config(g);

    arena_free(t->arena);
    t->arena = arena_new(0);
    t->reports = (struct status_reports){.wall_ms = node_now(g).wall_ms};
    t->check = (uint64_t)node_now(g).wall_ms;
    t->began_mono_ms = node_now(g).mono_ms;
    t->is_running = true;
    t->checks_total++;
    t->awaited = 1;
    for (size_t i = 0; i < c->nodes_n; i++) {
        t->reports.v[t->reports.n++].name = arena_str(t->arena, c->nodes[i].name);
        t->awaited += global_cluster_send_status(g, c->nodes[i].name, t->check, STR_EMPTY);
    }
    if (global_config_find_node(c, str_from(node_name(g))) == NULL)
        t->reports.v[t->reports.n++].name = str_from(node_name(g));
    self_check_start(g, str_from(node_name(g)), t->check);
}

int64_t status_run(struct global *g, struct out *out)
{
    struct status_requests *t = node_modules(g)->status_requests;
    int64_t now_ms = node_now(g).mono_ms, wake;

    if (!t->is_running && t->waiting.n > 0 &&
        (t->arena == NULL || now_ms >= t->began_mono_ms + CHECK_INTERVAL_MS))
        start_check(g, t);
    wake = self_check_run(g, out);
    if (t->waiting.n == 0)
        return wake;
    if (!t->is_running)
        return min_i64(wake, t->began_mono_ms + CHECK_INTERVAL_MS);
    if (t->awaited > 0 && now_ms < t->began_mono_ms + REPORT_WAIT_MS)
        return min_i64(wake, t->began_mono_ms + REPORT_WAIT_MS);
    t->is_running = false;
    VEC_EACH (&t->waiting, struct request, r) {
        respond(g, r->id, str_from(r->expected), out);
        free(r->expected);
    }
    t->waiting.n = 0;
    return wake;
}

void status_metrics(const struct global *g, struct metrics *m)
{
    metrics_counter(m, "tocsin_global_status_checks_total",
                    "Total number of status checks that this node has started.",
                    node_modules(g)->status_requests->checks_total);
}
