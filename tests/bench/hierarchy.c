#include "tests/bench/hierarchy.h"
#include "global/core/global.h"
#include "global/core/incidents/record/incident_table.h"

#include "common/base/json/json.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/state.h"
#include "global/core/cluster/replication/mirror_codec.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/oncall/overrides.h"
#include "tests/bench/virtual_node.h"

#define ROWS_MAX 50    /* Maximum rows per batch. */
#define WIDE_ALERTS 20 /* Alerts per site in the "wide" workload. */

#define CONFIG \
    "receivers: [{name: sre, webhook_configs: [{url: 'http://sre/'}]}]\n" \
    "teams: [{name: root, escalation_policy: sre, roles: {primary: sre}}]\n" \
    "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}]\n" \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n"

/* Without a wait, the cost of an alert includes that of its page. */
static const char config_text[] = CONFIG "group_wait: 0s\n";

static const char schedule_config[] =
    "receivers: [{name: sms, webhook_configs: [{url: 'http://sms/'}]}]\n"
    "users: [{name: ann, notify: [{receiver: sms}]}, {name: bob, notify: [{receiver: sms}]},\n"
    "        {name: cleo, notify: [{receiver: sms}]}]\n"
    "schedules:\n"
    "- name: day\n  time_zone: UTC\n"
    "  layers: [{users: [ann], every: 1w, start: '2025-01-06 09:00'}]\n"
    "teams: [{name: root, escalation_policy: sre, roles: {primary: day}}]\n"
    "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 5m}]}]\n"
    "cluster: {secret_file: key}\n"
    "globals: [{name: g1, url: 'https://g1:9193'}]\n";

/* ---- workloads ---- */

struct part {
    struct node *node, *other;
    struct alerts alerts;
};

static void part_alerts(void *arg)
{
    const struct part *p = arg;

    send_alerts(p->node, &p->alerts);
}

static void run_sites(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", config_text, sites),
                     .alerts = {.n = size, .batch = 1}};

    meter_run(part_alerts, &p);
    node_free(p.node, size);
}

static void run_storm(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", config_text, sites),
                     .alerts = {.n = size, .batch = ROWS_MAX}};

    meter_run(part_alerts, &p);
    node_free(p.node, size);
}

static void part_wait(void *arg)
{
    const struct part *p = arg;

    send_alerts(p->node, &p->alerts);
    node_advance(p->node, TERM_MS);
}

static void run_wait(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", CONFIG, sites),
                     .alerts = {.n = size, .batch = ROWS_MAX}};

    meter_run(part_wait, &p);
    node_free(p.node, size);
}

static void run_full(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", config_text, sites),
                     .alerts = {.n = size, .batch = 1}};

    ((struct global *)p.node->engine)->context.limits.incidents_max = size / 2;
    meter_run(part_alerts, &p);
    node_free(p.node, size);
}

/* Makes the first edge deliver the other node's mirrors, and then all alerts. */
static void part_join(void *arg)
{
    const struct part *p = arg;
    const struct global *other = (const struct global *)p->other->engine;
    const struct mirror *m = mirror_own_first(other);

    while (m != NULL) {
        struct buf b CLEARED = BUF_EMPTY;
        struct json_writer w;

        buf_add_fmt(&b, "{\"v\":1,\"stream\":\"" STREAM_FMT "\",\"mirrors\":", (size_t)0);
        json_writer_init(&w, &b);
        json_open_array(&w);
        for (size_t i = 0; i < ROWS_MAX && m != NULL; i++, m = TAILQ_NEXT(m, link)) {
            json_open_object(&w);
            mirror_write(&w, m);
            json_close_object(&w);
        }
        json_close_array(&w);
        buf_add_char(&b, '}');
        node_post(p->node, 0, "/federation/v1/journal", buf_str(&b));
    }
    send_alerts(p->node, &p->alerts);
}

static void run_join(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", config_text, sites),
                     .other = node_create("g2", config_text, sites),
                     .alerts = {.n = size, .batch = ROWS_MAX}};

    send_alerts(p.other, &p.alerts);
    meter_run(part_join, &p);
    node_free(p.node, size);
    node_free(p.other, size);
}

/* Makes both edges of the site report all alerts. */
static void part_both(void *arg)
{
    struct part *p = arg;

    p->alerts.edge = SECOND_EDGE;
    send_alerts(p->node, &p->alerts);
    p->alerts.edge = 0;
    send_alerts(p->node, &p->alerts);
}

/* Without group_wait, the first page names only the first batch. */
static void run_end(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", config_text, sites),
                     .alerts = {.n = size, .batch = ROWS_MAX, .one_incident = true}};

    part_both(&p);
    p.alerts.resolved = true;
    meter_run(part_both, &p);
    node_free(p.node, 1);
}

/* Makes each site in turn report its alerts. */
static void part_wide(void *arg)
{
    struct part *p = arg;

    for (p->alerts.edge = 0; p->alerts.edge < p->node->sites; p->alerts.edge++)
        send_alerts(p->node, &p->alerts);
    node_advance(p->node, THROTTLE_PUBLISH_MAX_MS);
}

static void run_wide(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", config_text, size / WIDE_ALERTS + 1),
                     .alerts = {.n = WIDE_ALERTS, .batch = WIDE_ALERTS / 4, .one_incident = true}};

    (void)sites;
    meter_run(part_wide, &p);
    node_free(p.node, 1);
}

/* Books three shifts a day, for two users in turn. */
static void part_overrides(void *arg)
{
    const struct part *p = arg;

    for (size_t i = 0; i < p->alerts.n; i++) {
        int64_t starts_ms = p->node->now.wall_ms + (int64_t)(i + 1) * 8 * MS_PER_H;
        struct buf b CLEARED = BUF_EMPTY;
        struct json_writer w = {.out = &b};

        JSON_OBJECT(&w, KV("user", i % 2 == 0 ? "bob" : "cleo"), KV_TIME("from", starts_ms),
                    KV("for", "4h"));
        node_step(p->node, &(struct engine_input){
                               .kind = ENGINE_REQUEST,
                               .request = {.id = ++p->node->requests,
                                           .listener = LISTENER_WEB,
                                           .who = {.kind = PRINCIPAL_USER, .user = STR("ann")},
                                           .method = STR("POST"),
                                           .path = STR("/api/v1/schedules/day/overrides"),
                                           .content_type = STR("application/json"),
                                           .body = buf_str(&b)}});
        node_settle(p->node);
    }
}

static void run_overrides(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", schedule_config, sites), .alerts.n = size};

    meter_run(part_overrides, &p);
    if (overrides_all((struct global *)p.node->engine).n != size)
        abort();
    node_free(p.node, 0);
}

static void part_start(void *arg)
{
    const struct part *p = arg;

    node_start(p->node);
}

static void run_start(size_t size, size_t sites)
{
    struct part p = {.node = node_create("g1", config_text, sites),
                     .alerts = {.n = size, .batch = ROWS_MAX}};

    send_alerts(p.node, &p.alerts);
    node_stop(p.node);
    meter_run(part_start, &p);
    node_free(p.node, size);
}

const struct hierarchy_load hierarchy_loads[] = {
    {"sites", "incidents at one site, one after the other, while the others' edges poll", run_sites,
     200, 2, 10},
    {"storm", "incidents at one site, many at once", run_storm, 300, 1, 0},
    {"wait", "incidents at one site that share the default group_wait", run_wait, 300, 1, 0},
    {"full", "incidents open beyond the bound of those that are kept", run_full, 300, 1, 0},
    {"join", "another node's mirrors and all alerts come to a node with an empty store", run_join,
     300, 1, 0},
    {"end", "the alerts of one incident end", run_end, 300, 1, 0},
    {"wide", "the alerts of one incident come from more and more sites", run_wide, 640, 1, 0},
    {"shifts", "overrides of one schedule, one after the other", run_overrides, 0, 1, 0},
    {"start", "a start with incidents in the store", run_start, 300, 1, 0},
    {.name = NULL},
};
