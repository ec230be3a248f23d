/* Generates the configuration files of the nodes as YAML text, so that the production loaders parse
 * them. */
#include "tests/sim/workloads/verdicts.h"

#include "common/base/hash.h"
#include "edge/core/config/config.h"
#include "global/core/config/config.h"

#include <stdio.h>
#include <stdlib.h>

static const char alertmanager_yml[] =
    "global: {resolve_timeout: 5m}\n"
    "route: {receiver: team, group_by: [alertname], group_wait: 10s, group_interval: %s,\n"
    "        repeat_interval: 1h" STR_FMT "}\n"
    "receivers:\n"
    "- {name: team, webhook_configs: [{url: 'http://dc-%s/hook'}]}\n"
    "- {name: sms, webhook_configs: [{url: 'http://sms-%s/page'}]}\n";

static const char standby_yml[] = "standby: {steps: [{notify: [{receiver: sms}], delay: 4m}]}\n";

static const char heartbeats_yml[] =
    "heartbeats: [{name: watchdog, matchers: ['alertname=\"Watchdog\"'], every: 5m,\n"
    "              labels: {team: platform}}]\n";

static const char global_head[] =
    "cluster: {secret_file: cluster.key}\n"
    "reopen_window: 2m\n"
    "teams:\n"
    "- {name: root, escalation_policy: sre, roles: {primary: sre-pager}}\n"
    "- {name: platform, parent: root, owns: ['team=~\"platform|storage\"'],\n"
    "   escalation_policy: default, roles: {primary: plat-pager, secondary: plat-lead}}\n"
    "- {name: storage, parent: platform, owns: ['team=\"storage\"'],\n"
    "   members: [olga], roles: {primary: stor-pager}}\n"
    "- {name: quiet, parent: root, owns: ['team=\"quiet\"'], escalation_policy: ends,\n"
    "   roles: {primary: quiet-pager}}\n"
    "escalation_policies:\n"
    "- {name: sre, steps: [{notify: [{role: primary}], delay: 3m}], repeat: 1}\n"
    "- name: default\n"
    "  steps:\n"
    "  - {notify: [{role: primary}], delay: 2m}\n"
    "  - {notify: [{role: secondary}, {receiver: plat-chat}], delay: 3m}\n"
    "  - {notify: [{team: parent}], delay: 2m}\n"
    "  repeat: 1\n"
    "  ack_timeout: 20m\n"
    "- {name: ends, steps: [{notify: [{role: primary}], delay: 2m}], repeat: 1,\n"
    "   on_exhausted: stop}\n"
    "rules:\n"
    "- {name: wide, matchers: ['alertname=~\"Wide.*\"'], by: [alertname], on_sites: [2, 3]}\n"
    "- {name: local, matchers: ['alertname=~\"Local.*\"'], mode: per-site}\n"
    "- {name: single, matchers: ['alertname=~\"Single.*\"'], dedup: false}\n"
    "globals:\n";

static const char global_head_cuts[] =
    "cluster: {secret_file: cluster.key}\n"
    "reopen_window: 2m\n"
    "teams:\n"
    "- {name: root, escalation_policy: sre, roles: {primary: sre-pager}}\n"
    "- {name: platform, parent: root, owns: ['team=\"platform\"'],\n"
    "   escalation_policy: default, roles: {primary: plat-pager, secondary: plat-lead}}\n"
    "escalation_policies:\n"
    "- {name: sre, steps: [{notify: [{role: primary}], delay: 3m}]}\n"
    "- name: default\n"
    "  steps:\n"
    "  - {notify: [{role: primary}], delay: 2m}\n"
    "  - {notify: [{role: secondary}], delay: 5m}\n"
    "globals:\n";

static const char global_head_people[] =
    "cluster: {secret_file: cluster.key}\n"
    "reopen_window: 2m\n"
    "users:\n"
    "- {name: alice, notify: [{receiver: push}, {receiver: call, after: 1m}]}\n"
    "- {name: cleo, notify: [{receiver: push}]}\n"
    "- {name: dan, notify: [{receiver: push}, {receiver: call, after: 1m}]}\n"
    "- {name: eve, notify: [{receiver: push}]}\n"
    "schedules:\n"
    "- name: front\n"
    "  time_zone: UTC\n"
    "  layers: [{users: [cleo]}, {users: [dan], start: '2026-01-01 00:05'}]\n"
    "teams:\n"
    "- {name: root, escalation_policy: sre, roles: {primary: eve}}\n"
    "- {name: platform, parent: root, owns: ['team=\"platform\"'], members: [alice],\n"
    "   escalation_policy: default, roles: {primary: front, secondary: eve}}\n"
    "escalation_policies:\n"
    "- {name: sre, steps: [{notify: [{role: primary}], delay: 3m}]}\n"
    "- name: default\n"
    "  steps:\n"
    "  - {notify: [{role: primary}], delay: 2m}\n"
    "  - {notify: [{role: secondary}], delay: 5m}\n"
    "globals:\n";

int64_t config_delay_ms(const struct sim *s, const struct h_page *p)
{
    if (s->nodes[p->node].edge)
        return 4 * MS_PER_MIN; /* The delay in standby_yml. */
    if (strcmp(p->receiver, "sre-pager") == 0)
        return 3 * MS_PER_MIN;
    return (p->step == 0 ? 2 : 5) * MS_PER_MIN;
}

static void add_globals(struct buf *b, const struct sim *s)
{
    for (int i = 1; i <= s->globals_n; i++)
        buf_add_fmt(b, "- {name: g%d, url: 'https://g%d:9193'}\n", i, i);
}

static void add_setup_yml(struct buf *b, const struct sim *s)
{
    s->o.setup->add_global_yml(b, s);
    buf_add_str(b, STR("cluster: {secret_file: cluster.key}\nglobals:\n"));
    add_globals(b, s);
}

void config_make(struct sim *s)
{
    static const char *const team_receivers[] = {"sre-pager",  "plat-pager",  "plat-lead",
                                                 "stor-pager", "quiet-pager", "plat-chat"};
    static const char *const user_receivers[] = {"push", "call"};
    const char *const *names = s->o.people ? user_receivers : team_receivers;
    size_t names_n = s->o.people ? ARRAY_SIZE(user_receivers) : ARRAY_SIZE(team_receivers);
    struct buf b;

    buf_init(&b, 0);
    if (s->o.setup != NULL) {
        add_setup_yml(&b, s);
        free(s->global_yml);
        s->global_yml = xstrndup(b.p, b.n);
        buf_clear(&b);
        return;
    }
    buf_add_str(&b, STR("receivers:\n"));
    for (size_t i = 0; i < names_n; i++) /* These receivers get no resolved notifications. */
        buf_add_fmt(&b,
                    "- {name: %s, webhook_configs: [{url: 'http://%s/page', send_resolved: "
                    "false}]}\n",
                    names[i], names[i]);
    buf_add_str(&b, str_from(s->o.people ? global_head_people
                             : s->o.cuts ? global_head_cuts
                                         : global_head));
    add_globals(&b, s);
    s->global_yml = xstrndup(b.p, b.n);
    buf_clear(&b);
    if (s->o.verdicts)
        s->plan = verdicts_plan(s);
    for (size_t i = 0; i < names_n; i++) {
        struct sim_receiver *r = &s->receivers[s->receivers_n++];

        (void)snprintf(r->name, sizeof(r->name), "%s", names[i]);
        r->pager = strcmp(names[i], "plat-chat") != 0;
    }
    for (int i = 0; i < s->sites_n; i++)
        (void)snprintf(s->receivers[s->receivers_n++].name, 24, "dc-%s", s->site_names[i]);
    for (int i = 0; i < s->sites_n; i++) {
        s->receivers[s->receivers_n].pager = s->o.cuts;
        (void)snprintf(s->receivers[s->receivers_n++].name, 24, "sms-%s", s->site_names[i]);
    }
}

static void fail(const struct config_report *r)
{
    struct buf b;

    buf_init(&b, 0);
    config_report_add_errors(&b, r);
    fprintf(stderr, "%s", b.p);
    abort();
}

/* Returns the configuration for --verdicts, where the edge has no global tier. */
static struct edge_config *config_routes(const struct sim *s)
{
    struct edge_config *c = NULL;
    struct config_report am;

    config_report_init(&am, STR("alertmanager.yml"));
    if (edge_config_parse(str_from(s->plan->yml), NULL, MATCHER_FALLBACK, &c, &am, NULL) < 0)
        fail(&am);
    config_report_clear(&am);
    return c;
}

/* Parsing takes much of a short run, so a run begins with the snapshots of the previous run if its
 * files are the same. A restart or a reload always gets a new snapshot. */
static bool reuses_snapshots(const struct sim *s)
{
    return s->o.exact && s->events == 0;
}

static struct edge_config *parse_edge(struct str alertmanager, struct str federation)
{
    struct config_report am, fed;
    struct edge_config *c = NULL;

    config_report_init(&am, STR("alertmanager.yml"));
    config_report_init(&fed, STR("federation.yml"));
    if (edge_config_parse(alertmanager, &federation, MATCHER_FALLBACK, &c, &am, &fed) < 0) {
        fail(&am);
        fail(&fed);
    }
    config_report_clear(&am);
    config_report_clear(&fed);
    return c;
}

static struct edge_config *reuse_edge(int site, struct str alertmanager, struct str federation)
{
    static struct edge_config *snapshots[SIM_SITES_MAX];
    static uint64_t hashes[SIM_SITES_MAX];
    uint64_t hash = xxh64(alertmanager.p, alertmanager.n, xxh64(federation.p, federation.n, 0));

    if (snapshots[site] == NULL || hashes[site] != hash) {
        edge_config_unref(snapshots[site]);
        snapshots[site] = parse_edge(alertmanager, federation);
        hashes[site] = hash;
    }
    return edge_config_ref(snapshots[site]);
}

struct edge_config *config_edge(const struct sim *s, const struct sim_node *n)
{
    struct edge_config *c;
    struct buf a, f, routes CLEARED = BUF_EMPTY;

    if (s->o.verdicts)
        return config_routes(s);
    buf_init(&a, 0);
    buf_init(&f, 0);
    if (s->o.setup != NULL && s->o.setup->add_routes_yml != NULL)
        s->o.setup->add_routes_yml(&routes, s);
    buf_add_fmt(&a, alertmanager_yml,
                s->o.setup != NULL && s->o.setup->group_interval != NULL
                    ? s->o.setup->group_interval
                    : "1m",
                STR_ARG(buf_str(&routes)), n->site, n->site);
    if (s->o.setup != NULL && s->o.setup->add_alertmanager_yml != NULL)
        s->o.setup->add_alertmanager_yml(&a, s);
    if (inhibitions_enabled(s))
        buf_add_str(&a, str_from(inhibitions_yml));
    buf_add_fmt(&f,
                "version: 1\nsite: %s\nuplink:\n  trust_domain: sim\n"
                "  tls: {cert_file: a, key_file: b, ca_file: c}\n  globals:\n",
                n->site);
    for (int i = 0; i < s->globals_n; i++)
        buf_add_fmt(&f, "  - {name: g%d, url: 'https://g%d:9195'}\n", i + 1, i + 1);
    buf_add_fmt(&f, "forward: {matchers: ['severity=~\"critical|error\"']}\n");
    if (s->o.standby)
        buf_add_str(&f, str_from(standby_yml));
    if (s->o.setup != NULL && s->o.setup->add_standby_yml != NULL)
        s->o.setup->add_standby_yml(&f, s);
    if (s->o.heartbeats)
        buf_add_str(&f, str_from(heartbeats_yml));
    c = reuses_snapshots(s) ? reuse_edge(n->index / s->edges_n, buf_str(&a), buf_str(&f))
                            : parse_edge(buf_str(&a), buf_str(&f));
    buf_clear(&a);
    buf_clear(&f);
    return c;
}

static struct global_config *parse_global(const struct sim *s)
{
    struct config_report report;
    struct global_config *c = NULL;
    struct err err;

    config_report_init(&report, STR("global.yml"));
    if (global_config_parse(str_from(s->global_yml), MATCHER_FALLBACK, &c, &report) < 0)
        fail(&report);
    /* The deadlines of the checkers and scenarios assume no wait, unless their file sets one. */
    if (!c->has_group_wait)
        c->group_wait_ms = 0;
    if (global_config_set_secret(c, STR("0123456789abcdef0123456789abcdef"), &err) < 0)
        abort();
    config_report_clear(&report);
    return c;
}

struct global_config *config_global(const struct sim *s)
{
    static struct global_config *snapshot;
    static uint64_t snapshot_hash;
    uint64_t hash = xxh64(s->global_yml, strlen(s->global_yml), 0);

    if (!reuses_snapshots(s))
        return parse_global(s);
    if (snapshot == NULL || snapshot_hash != hash) {
        global_config_unref(snapshot);
        snapshot = parse_global(s);
        snapshot_hash = hash;
    }
    return global_config_ref(snapshot);
}
