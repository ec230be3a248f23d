/* Simulates an alert storm in a large deployment (see scale_net.h). Both edges of every site
 * receive critical alerts at the same moment.
 *
 *     bench_scale [--answer] [--count] [sites [nodes [alerts [incidents [alerts.max]]]]]
 *
 * The defaults are 500 sites, 5 nodes, 200,000 alerts, 2,000 incidents, and an alerts.max that fits
 * all alerts. Each incident's alerts come from one site, or from all sites if `incidents` is
 * negative. The program fails unless each incident is paged exactly once.
 *
 * With --answer, a user then acknowledges all incidents, the paging node fails, and the user
 * resolves them at another node. With --count, steps take no time, so the numbers of bytes are
 * repeatable.
 *
 * With --idle, there are no alerts, and the program extrapolates a day's traffic from one ordinary
 * minute and the minute around midnight. With --rosters, each site has a roster with a daily
 * rotation of eight users. */
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/mirrors.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/global.h"
#include "global/core/incidents/record/incident_table.h"
#include "tests/bench/scale_net.h"

#include "common/base/buf.h"
#include "edge/core/edge.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/roster/stored_roster.h"
#include "edge/core/uplink/fast_failover.h"
#include "edge/core/uplink/uplink.h"
#include "global/core/cluster/node/node.h"

#include <malloc.h>
#include <stdio.h>

#define POST_ALERTS 64
#define US_PER_S INT64_C(1000000)
#define SETTLE_S 60 /* Time for paging duty to be granted. */
#define ANSWER_S 40 /* Longer than the wait before uncovered alerts page. */
#define FAILOVER_MAX_S 8
#define ROTATION_USERS 8
#define TIMEOUT_S 900
#define IDLE_CPU 0.05 /* Share of one CPU below which a node counts as idle. */

struct load {
    int64_t sites, nodes, alerts, incidents, alerts_max;
    bool wide, answer, count, idle, rosters;
    uint8_t *paged; /* Number of pages for each incident. */
    size_t paged_n, duplicates_n, others_n;
    int64_t begin_us, first_us, last_us;
};

static void on_page(struct net *net, struct str body, void *arg)
{
    static const char mark[] = "\"alertname\":\"Storm";
    const char *at = memmem(body.p, body.n, mark, sizeof(mark) - 1);
    struct load *l = arg;

    if (at == NULL) {
        l->others_n++;
    } else if (l->paged[strtoul(at + sizeof(mark) - 1, NULL, 10)]++ > 0) {
        l->duplicates_n++;
    } else {
        l->last_us = net->now_us - l->begin_us;
        if (l->paged_n++ == 0)
            l->first_us = l->last_us;
    }
}

/* ---- starting the nodes ---- */

static void add_globals(struct buf *b, const struct load *l)
{
    for (int64_t i = 1; i <= l->nodes; i++)
        buf_add_fmt(b, "%s{name: g%ld, url: 'https://g%ld:9195'}", i == 1 ? "[" : ", ", i, i);
    buf_add_str(b, STR("]\n"));
}

static void add_rosters(struct buf *b, const struct load *l)
{
    buf_add_str(b, STR("users:\n"));
    for (int64_t i = 0; i < l->sites * ROTATION_USERS; i++)
        buf_add_fmt(b,
                    "- {name: engineer%ld, contacts: {phone: '+49171555%04ld'}, notify: "
                    "[{receiver: sre}]}\n",
                    i, i);
    buf_add_str(b, STR("schedules:\n"));
    for (int64_t site = 0; site < l->sites; site++) {
        buf_add_fmt(b, "- {name: site%ld, time_zone: UTC, layers: [{users: [", site);
        for (int64_t i = 0; i < ROTATION_USERS; i++)
            buf_add_fmt(b, "engineer%ld, ", site * ROTATION_USERS + i);
        buf_add_str(b, STR("], start: '2025-01-06 09:00', every: 1d}]}\n"));
    }
    buf_add_str(b, STR("rosters:\n"));
    for (int64_t site = 0; site < l->sites; site++)
        buf_add_fmt(b, "- {sites: [site%ld], schedules: [site%ld], contacts: [phone]}\n", site,
                    site);
}

static void add_standby(struct buf *b, const char *site, const struct load *l)
{
    buf_add_str(b, STR("receivers: [{name: sms, webhook_configs: [{url: 'http://sms/'}]}]\n"
                       "standby:\n  steps:\n"));
    if (l->rosters)
        buf_add_fmt(b, "  - notify: [{schedule: %s, receiver: sms}]\n", site);
    buf_add_str(b, STR("  - notify: [{receiver: sms}]\n"));
}

static void start(struct net *net, size_t node, struct engine_input *config)
{
    struct engine_input in = {.kind = ENGINE_START, .start = {.fresh = true}};

    (void)snprintf(in.start.uuid, sizeof(in.start.uuid), "%08zx-1111-4111-8111-111111111111", node);
    (void)snprintf(in.start.boot, sizeof(in.start.boot), "%016zx", node + 1);
    net_step(net, node, config);
    net_step(net, node, &in);
}

static void start_global(struct net *net, size_t node, const struct load *l)
{
    char name[] = {'g', (char)('1' + node), '\0'};
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct buf text CLEARED = BUF_EMPTY;
    struct config_report report;

    buf_add_str(
        &text,
        STR("receivers: [{name: sre, webhook_configs: [{url: 'http://sre/', send_resolved: "
            "false}]}]\n"
            "teams: [{name: root, escalation_policy: sre, roles: {primary: sre}}]\n"
            "escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 2h}]}]\n"
            "cluster: {secret_file: key}\nglobals: "));
    add_globals(&text, l);
    if (l->rosters)
        add_rosters(&text, l);
    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(buf_str(&text), MATCHER_FALLBACK, &in.global_config, &report) < 0 ||
        global_config_set_secret(in.global_config, STR("0123456789abcdef0123456789abcdef"), NULL) <
            0)
        abort();
    config_report_clear(&report);
    net->nodes[node].engine =
        global_new(&(struct global_options){.node = name,
                                            .limits = global_limits_for((size_t)l->alerts_max),
                                            .cluster = {.name = str_from(name),
                                                        .at = net_address(node),
                                                        .peers_n = (size_t)l->nodes,
                                                        .settle_timeout_ms = MS_PER_MIN}});
    start(net, node, &in);
}

static void start_edge(struct net *net, size_t node, const struct load *l)
{
    struct identity *id = &net->nodes[node].identity;
    struct engine_input in = {.kind = ENGINE_CONFIG};
    struct buf text CLEARED = BUF_EMPTY;
    struct config_report report, other;
    size_t edge = node - net->globals_n;
    struct edge_options options = {.external_url = STR("http://edge:9093"), .seed = node};
    struct str federation;

    *id = (struct identity){.kind = IDENTITY_EDGE, .group = "main"};
    (void)snprintf(id->site, sizeof(id->site), "site%zu", edge / EDGES);
    (void)snprintf(id->node, sizeof(id->node), "e%zu", edge % EDGES);
    buf_add_fmt(&text,
                "version: 1\nsite: %s\nuplink:\n  trust_domain: example.org\n"
                "  tls: {cert_file: e.pem, key_file: e.key, ca_file: ca.pem}\n  globals: ",
                id->site);
    add_globals(&text, l);
    if (l->idle || l->rosters)
        add_standby(&text, id->site, l);
    federation = buf_str(&text);
    config_report_init(&report, STR("alertmanager.yml"));
    config_report_init(&other, STR("federation.yml"));
    if (edge_config_parse(STR("route: {receiver: chat}\nreceivers: [{name: chat}]\n"), &federation,
                          MATCHER_FALLBACK, &in.edge_config, &report, &other) < 0)
        abort();
    config_report_clear(&report);
    config_report_clear(&other);
    if (l->answer || l->idle) { /* Fast failover and gossip require a cluster at each site. */
        options.node = str_from(id->node);
        options.cluster = (struct cluster_options){.name = options.node,
                                                   .at = net_address(node),
                                                   .peers_n = EDGES,
                                                   .settle_timeout_ms = MS_PER_MIN};
    }
    net->nodes[node].engine = edge_new(&options);
    start(net, node, &in);
}

/* ---- alert storm ---- */

static void post_site(struct net *net, int64_t site, const struct load *l)
{
    int64_t from = l->alerts * site / l->sites, to = l->alerts * (site + 1) / l->sites;
    struct buf b CLEARED = BUF_EMPTY;

    for (int64_t i = from; i < to; i++) {
        buf_add_fmt(
            &b,
            "%c{\"labels\":{\"alertname\":\"Storm%ld\",\"severity\":\"critical\",\"job\":"
            "\"node-exporter\",\"instance\":\"host-%ld.example.org:9100\"},\"annotations\":{"
            "\"summary\":\"host-%ld has been down for more than five minutes\"},"
            "\"endsAt\":\"2100-01-01T00:00:00Z\"}",
            b.n == 0 ? '[' : ',', l->wide ? i % l->incidents : i * l->incidents / l->alerts, i, i);
        if ((i - from + 1) % POST_ALERTS != 0 && i + 1 < to)
            continue;
        buf_add_char(&b, ']');
        for (size_t e = 0; e < EDGES; e++)
            net_post(net, net->globals_n + (size_t)site * EDGES + e, STR("/api/v2/alerts"),
                     buf_str(&b));
        buf_reset(&b);
    }
}

/* Simulates one second, and returns the CPU utilization of the busiest global node. */
static double run_second(struct net *net)
{
    double before[9], most = 0;

    for (size_t i = 0; i < net->globals_n; i++)
        before[i] = net->nodes[i].cpu_s;
    net_run(net, US_PER_S);
    for (size_t i = 0; i < net->globals_n; i++) {
        double ahead_s = (double)max_i64(net->nodes[i].busy_us - net->now_us, 0) / US_PER_S;
        double busy = net->nodes[i].cpu_s - before[i] + ahead_s;

        most = busy > most ? busy : most;
    }
    return most;
}

static void report_node(const char *name, struct net_node *n, double seconds)
{
    size_t before = mallinfo2().uordblks + mallinfo2().hblkhd;

    engine_free(n->engine);
    n->engine = NULL;
    printf("%-8s %6.2f s CPU (%3.0f %%), longest step %4.0f ms, %5.0f MiB, rows %5.0f MiB, sent "
           "%5.0f MiB, %lu requests to it timed out\n",
           name, n->cpu_s, 100 * n->cpu_s / seconds, n->step_s * 1e3,
           (double)(before - mallinfo2().uordblks - mallinfo2().hblkhd) / MIB(1),
           (double)n->row_bytes / MIB(1), (double)n->sent_bytes / MIB(1), n->timeouts);
}

static void reset_usage(struct net *net)
{
    net->confirmed = 0;
    for (size_t i = 0; i < net->n; i++) {
        net->nodes[i].cpu_s = net->nodes[i].step_s = 0;
        net->nodes[i].row_bytes = net->nodes[i].sent_bytes = 0;
    }
}

/* Returns the number of seconds that it has simulated. */
static int64_t storm(struct net *net, struct load *l)
{
    int64_t s = 0;

    reset_usage(net);
    l->begin_us = net->now_us;
    for (int64_t site = 0; site < l->sites; site++)
        post_site(net, site, l);
    for (int idle_s = 0; s < TIMEOUT_S && (idle_s < 5 || l->paged_n < (size_t)l->incidents); s++)
        idle_s = run_second(net) < IDLE_CPU + 2e-4 * (double)l->sites ? idle_s + 1 : 0;
    printf("%zu of %ld incidents paged, the first after %.2f s, the last after %.1f s; %zu pages "
           "again, %zu of other things; calm after %ld s\n",
           l->paged_n, l->incidents, (double)l->first_us / 1e6, (double)l->last_us / 1e6,
           l->duplicates_n, l->others_n, s - 5);
    return s;
}

static const struct global *global_at(const struct net *net, size_t node)
{
    return (const struct global *)net->nodes[node].engine;
}

static void report_nodes(struct net *net, int64_t s)
{
    for (size_t i = 0; i < net->globals_n; i++) {
        const struct global *g = global_at(net, i);
        char name[] = {'g', (char)('1' + i), '\0'};

        printf(
            "%-8s %zu alerts, %zu mirrors; refused for want of room: %lu batches, %lu journals\n",
            name, report_count(g), mirror_count(g), rejection_count(g, REJECTED_TOO_MANY_REPORTS),
            rejection_count(g, REJECTED_TOO_MANY_MIRRORS));
        report_node(name, &net->nodes[i], (double)s);
    }
    report_node("an edge", &net->nodes[net->globals_n], (double)s);
}

/* ---- answers and failover ---- */

static uint64_t bytes_sent(const struct net *net)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < net->n; i++)
        bytes += net->nodes[i].sent_bytes;
    return bytes;
}

static void report_traffic(struct net *net, const char *phase, size_t pager)
{
    printf("%-12s %7.1f MiB sent in total; the paging node sent %.1f MiB and used %.2f s of CPU "
           "time\n",
           phase, (double)bytes_sent(net) / MIB(1), (double)net->nodes[pager].sent_bytes / MIB(1),
           net->nodes[pager].cpu_s);
    reset_usage(net);
}

/* Acts on every incident at `node`. Returns whether they are all in `state` at every live node. */
static bool act_on_all(struct net *net, size_t node, const char *action, struct str body,
                       const char *state)
{
    size_t requests = 0, wrong = 0;

    for (struct incident *i = incident_first(global_at(net, node)); i != NULL;
         i = incident_next(i)) {
        struct buf path CLEARED = BUF_EMPTY;

        if (i->system != NULL)
            continue;
        buf_add_fmt(&path, "/api/v1/incidents/%s/%s", i->id, action);
        net_post(net, node, buf_str(&path), body);
        requests++;
    }
    net_run(net, ANSWER_S * US_PER_S);
    for (size_t n = 0; n < net->globals_n; n++) {
        for (struct incident *i = incident_first(global_at(net, n)); i != NULL;
             i = incident_next(i))
            wrong += !net->nodes[n].is_down && i->system == NULL &&
                     strcmp(incident_state(i), state) != 0;
    }
    printf("%zu of %zu requests had status 200, and %zu incidents are not %s\n", net->confirmed,
           requests, wrong, state);
    report_traffic(net, state, node);
    return wrong == 0;
}

/* Edges suspend fast failover after their paging node has been overloaded. */
static void wait_for_short_leases(struct net *net, const struct load *l)
{
    int64_t s = 0;

    for (; s < TIMEOUT_S; s++) {
        int64_t ready = 0;

        for (size_t i = net->globals_n; i < net->n; i++)
            ready +=
                failover_is_ready(uplink_duty(edge_uplink((struct edge *)net->nodes[i].engine)),
                                  MS_PER_DAY + net->now_us / 1000);
        if (ready >= l->sites)
            break;
        net_run(net, US_PER_S);
    }
    printf("all sites were ready for a fast failover after %ld s\n", s);
    reset_usage(net);
}

static int64_t sites_on_duty(const struct global *g)
{
    int64_t n = 0;

    for (const struct site *s = site_first(g); s != NULL; s = site_next(s))
        n += s->duty;
    return n;
}

/* Stops g1, and returns whether g2 gets paging duty for all sites in time. */
static bool fail_over(struct net *net, const struct load *l)
{
    int64_t begin_us = net->now_us;

    net->nodes[0].is_down = true;
    while (sites_on_duty(global_at(net, 1)) < l->sites &&
           net->now_us - begin_us < TIMEOUT_S * US_PER_S)
        net_run(net, US_PER_S / 10);
    int64_t took_us = net->now_us - begin_us;

    printf("paging duty for all sites moved in %.1f s\n", (double)took_us / 1e6);
    net_run(net, ANSWER_S * US_PER_S);
    report_traffic(net, "failover", 1);
    return took_us < FAILOVER_MAX_S * US_PER_S;
}

static bool answer(struct net *net, const struct load *l)
{
    bool ok;

    net_run(net, ANSWER_S * US_PER_S);
    report_traffic(net, "triggered", 0);
    ok = act_on_all(net, 0, "ack", STR("{}"), "acknowledged");
    wait_for_short_leases(net, l);
    ok &= fail_over(net, l);
    ok &= act_on_all(net, 1, "resolve", STR("{\"force\":true}"), "resolved");
    printf("%zu pages were sent again\n", l->duplicates_n);
    return ok;
}

static bool run_storm(struct net *net, struct load *l)
{
    printf("%ld sites of %d edges, %ld global nodes, %ld critical alerts; at rest g1 takes %.1f %% "
           "of a processor\n",
           l->sites, EDGES, l->nodes, l->alerts, 100 * net->nodes[0].cpu_s / (SETTLE_S + 5));
    int64_t seconds = storm(net, l);
    bool ok = l->others_n == 0; /* A failover raises an alarm, so check this first. */

    if (l->answer)
        ok &= answer(net, l);
    else
        report_nodes(net, seconds);
    return ok && l->paged_n == (size_t)l->incidents && l->duplicates_n == 0;
}

/* ---- idle traffic ---- */

static uint64_t idle_minute(struct net *net)
{
    reset_usage(net);
    net_run(net, 60 * US_PER_S);
    return bytes_sent(net);
}

/* Returns whether every edge that needs a roster has received it and its daily extension. */
static bool run_idle(struct net *net, const struct load *l)
{
    uint64_t ordinary = idle_minute(net);
    uint64_t midnight = idle_minute(net);
    int64_t extended = 0;

    for (size_t i = net->globals_n; i < net->n; i++)
        extended += edge_modules((struct edge *)net->nodes[i].engine)->roster->updates == 2;
    printf("%lu bytes per minute, %lu around midnight, %lu bytes per day; %ld extended rosters\n",
           ordinary, midnight, ordinary * (MS_PER_DAY / MS_PER_MIN - 1) + midnight, extended);
    return extended == (l->rosters ? l->sites * EDGES : 0);
}

static bool read_load(int argc, char **argv, struct load *l)
{
    int64_t *const numbers[] = {&l->sites, &l->nodes, &l->alerts, &l->incidents, &l->alerts_max};

    *l = (struct load){.sites = 500, .nodes = 5, .alerts = 200000, .incidents = 2000};
    for (size_t i = 1, n = 0; i < (size_t)argc; i++) {
        if (strcmp(argv[i], "--answer") == 0)
            l->answer = true;
        else if (strcmp(argv[i], "--count") == 0)
            l->count = true;
        else if (strcmp(argv[i], "--idle") == 0)
            l->idle = l->count = true;
        else if (strcmp(argv[i], "--rosters") == 0)
            l->rosters = true;
        else if (n == ARRAY_SIZE(numbers) || !str_to_i64(str_from(argv[i]), numbers[n++]))
            return false;
    }
    l->wide = l->incidents < 0;
    l->incidents = llabs(l->incidents);
    if (l->alerts_max <= 0)
        l->alerts_max = max_i64(l->alerts * EDGES, GLOBAL_REPORTS_MAX);
    return l->sites > 0 && l->sites * EDGES <= GLOBAL_STREAMS_MAX &&
           l->nodes >= (l->answer ? 2 : 1) && l->nodes < 9 && l->incidents > 0 &&
           l->incidents <= l->alerts && l->alerts <= 2000000;
}

int main(int argc, char **argv)
{
    struct load l;
    struct net net;

    if (!read_load(argc, argv, &l)) {
        fprintf(stderr, "usage: bench_scale [--answer | --idle] [--count] [--rosters] "
                        "[sites [nodes [alerts [incidents [alerts.max]]]]]\n");
        return 2;
    }
    l.paged = xcalloc((size_t)l.incidents, 1);
    net_init(&net, (size_t)l.nodes, (size_t)(l.nodes + l.sites * EDGES));
    net.on_page = on_page;
    net.arg = &l;
    net.ignores_cpu = l.count;
    net.wall_offset_ms = l.idle ? 16 * MS_PER_H - (SETTLE_S + 90) * MS_PER_S : 0;
    for (size_t i = 0; i < net.globals_n; i++)
        start_global(&net, i, &l);
    for (size_t i = net.globals_n; i < net.n; i++) {
        start_edge(&net, i, &l);
        if ((i - net.globals_n + 1) % EDGES == 0)
            net_run(&net, 5 * US_PER_S * EDGES / (int64_t)net.n);
    }
    net_run(&net, SETTLE_S * US_PER_S);
    bool ok = l.idle ? run_idle(&net, &l) : run_storm(&net, &l);

    net_clear(&net);
    free(l.paged);
    return !ok;
}
