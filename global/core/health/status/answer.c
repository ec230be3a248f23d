#include "global/core/health/status/answer.h"

#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/health/file_alarms.h"
#include "global/core/health/status/answer_absences.h"
#include "global/core/health/status/answer_internal.h"

void answer_note_node(struct answer *t, const char *title, const char *site, struct str name,
                      const struct json_view *report)
{
    struct str version = STR_EMPTY;
    int64_t expires_ms = TIME_NEVER;

    (void)!JSON_GET(report, NULL, INTO("version", &version), INTO("expires_ms", &expires_ms));
    json_put_str(&t->w, "version", version);
    t->expires_ms = min_i64(t->expires_ms, expires_ms);
    if (report != NULL)
        answer_note_receivers(t, site, name, report);
    answer_note_passwords(t, site, name, report);
    if (report == NULL) {
        t->unchecked_name = t->unchecked++ == 0 ? title : t->unchecked_name;
    } else if (t->version_name == NULL) {
        t->version = version;
        t->version_name = title;
    } else if (!str_eq(version, t->version)) {
        findings_add(&t->f, CHECK_VERSIONS, CHECK_WARNING, "Finish the upgrade.",
                     "The version of %s is %s, but that of %s is %s.", title, version.p,
                     t->version_name, t->version.p);
    }
}

/* Adds the finding for a node that has not reported, and returns the node's state. */
static const char *explain_missing_node(struct answer *t, struct str node)
{
    const struct global *g = t->g;
    struct str error = answer_edges_error(t, node);

    if (error.n > 0 || !global_peer_alive(g, node)) {
        findings_add(&t->f, CHECK_NODES, CHECK_WARNING,
                     "Start tocsin-global there, or repair its network. If the node was removed, "
                     "remove it from \"globals\" in global.yml.",
                     "Global node %s is down or unreachable.%s%s", node.p,
                     error.n > 0 ? " The edges report: " : "", error.p);
        return "down";
    }
    if (!global_cluster_enabled(g))
        findings_add(
            &t->f, CHECK_NODES, CHECK_UNKNOWN,
            "Set --cluster.peer on the global nodes, or check each node with --global.url.",
            "Global node %s cannot be checked, because clustering is disabled on %s.", node.p,
            node_name(g));
    else
        findings_add(&t->f, CHECK_NODES, CHECK_WARNING,
                     "Check that the node is running, that its cluster port is open, and that the "
                     "nodes have the same cluster key.",
                     "Global node %s did not respond to %s over the cluster.", node.p,
                     node_name(g));
    return "unknown";
}

static void check_nodes(struct answer *t)
{
    size_t up = 0;

    json_key_array(&t->w, "nodes");
    for (size_t i = 0; i < t->reports->n; i++) {
        const struct node_report *r = &t->reports->v[i];

        t->node_states[i] = r->json != NULL ? "up" : explain_missing_node(t, r->name);
        up += r->json != NULL;
        findings_read(&t->f, r->json);
        json_open_object(&t->w);
        JSON_PUT(&t->w, KV("name", r->name), KV("state", t->node_states[i]));
        answer_note_node(t, arena_fmt(t->a, "global node %s", r->name.p).p, "", r->name, r->json);
        json_close_object(&t->w);
    }
    json_close_array(&t->w);
    t->summaries[CHECK_NODES] = arena_fmt(t->a, "%zu of %zu up", up, t->reports->n);
}

static void check_agreement(struct answer *t)
{
    struct config_differences all = config_differences(t->g, t->a);

    for (const struct config_difference *d = all.v; d < all.v + all.n; d++)
        findings_add(&t->f, CHECK_CONFIGURATION, CHECK_WARNING,
                     "Copy the current file to every node and reload them, or run a rollout.",
                     "The nodes have different versions of " STR_FMT ": " STR_FMT ".",
                     STR_ARG(config_place_text(&d->place, t->a)), STR_ARG(d->text));
    if (all.uncompared_n > 0 && t->unchecked == 0)
        findings_add(&t->f, CHECK_CONFIGURATION, CHECK_UNKNOWN,
                     "Check again in 10 seconds, or finish the upgrade.",
                     "The configuration of " STR_FMT "%s" STR_FMT " has not been compared.",
                     STR_ARG(all.uncompared->site), all.uncompared->site.n > 0 ? "/" : "",
                     STR_ARG(all.uncompared->node));
}

/* Returns whether the check needs a report from every node and edge. */
static bool needs_all(enum check c)
{
    return c != CHECK_NODES && c != CHECK_EDGES && c != CHECK_DUTY && c != CHECK_ONCALL &&
           c != CHECK_PATHS && c != CHECK_PROBE;
}

static enum check_state write_checks(struct answer *t)
{
    static const char *const titles[CHECKS] = {
        "Global nodes",  "Edges",        "Senders",      "Versions",  "Paging duty", "Standby",
        "Configuration", "Secret files", "Certificates", "Storage",   "Clocks",      "Silences",
        "On call",       "Team paths",   "Edge users",   "Receivers", "Probe"};
    enum check_state worst = CHECK_OK;

    json_key_array(&t->w, "checks");
    for (enum check c = 0; c < CHECKS; c++) {
        enum check_state state = findings_state(&t->f, c);
        const size_t *counts = t->f.counts[c];
        size_t n = counts[CHECK_UNKNOWN] + counts[CHECK_WARNING] + counts[CHECK_CRITICAL];
        struct str summary = t->summaries[c];

        if (needs_all(c) && n > 0) {
            summary = arena_fmt(t->a, "%zu problem%s", n, n == 1 ? "" : "s");
        } else if (needs_all(c) && t->unchecked > 0) {
            state = CHECK_UNKNOWN;
            summary = arena_fmt(t->a, "not checked on %s%s", t->unchecked_name,
                                short_list_suffix(t->a, t->unchecked, 1));
        }
        worst = state > worst ? state : worst;
        JSON_OBJECT(&t->w, KV("name", check_name(c)), KV("title", titles[c]),
                    KV("state", check_state_name(state)), KV("summary", summary));
    }
    json_close_array(&t->w);
    return worst;
}

struct str status_answer(const struct global *g, const struct status_reports *reports,
                         struct str expected, struct arena *a)
{
    static const char *const verdicts[CHECK_STATES] = {
        "Paging works up to the receivers, which this check does not contact.",
        "Not everything could be checked.", "Paging needs attention.", "Pages may be missed."};
    struct answer t = {.g = g,
                       .a = a,
                       .reports = reports,
                       .f.arena = a,
                       .expires_ms = TIME_NEVER,
                       .summaries = {[CHECK_STANDBY] = STR("ready on all edges"),
                                     [CHECK_CONFIGURATION] = STR("the same on all nodes"),
                                     [CHECK_STORAGE] = STR("writable, with enough free space"),
                                     [CHECK_CLOCKS] = STR("all agree"),
                                     [CHECK_USERS] = STR("all known to the global tier"),
                                     [CHECK_RECEIVERS] = STR("no failed deliveries")}};
    enum check_state state;
    struct buf b;

    json_begin(&t.w, &b);
    JSON_PUT(&t.w, KV("v", 1), KV("node", node_name(g)), KV_TIME("checked_at", reports->wall_ms));
    answer_note_severity(&t, STR("critical"));
    answer_read_edges(&t, expected);
    check_nodes(&t);
    answer_check_sites(&t);
    check_agreement(&t);
    answer_check_passwords(&t);
    answer_check_receivers(&t);
    answer_check_silences(&t);
    answer_check_paths(&t);
    monitors_findings(node_modules(g)->job_heartbeats, "at the global tier", &t.f);
    answer_check_on_call(&t);
    answer_check_absences(&t);
    t.summaries[CHECK_VERSIONS] = t.version;
    if (t.f.counts[CHECK_CLOCKS][CHECK_OK] > 0)
        t.summaries[CHECK_CLOCKS] = STR("some differ; see the notes");
    t.summaries[CHECK_CERTIFICATES] =
        t.expires_ms == TIME_NEVER
            ? STR("none")
            : arena_fmt(a, "the first expires in %s",
                        findings_duration(a, t.expires_ms - reports->wall_ms));
    state = write_checks(&t);
    JSON_PUT(&t.w, KV("state", check_state_name(state)), KV("summary", verdicts[state]));
    findings_write(&t.w, &t.f);
    VEC_CLEAR(&t.f);
    VEC_CLEAR(&t.edges);
    json_close_object(&t.w);
    return buf_take(&b, a);
}
