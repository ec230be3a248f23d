#include "edge/core/health/probe.h"

#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/monitoring/credential_report.h"
#include "common/core/monitoring/findings.h"
#include "common/core/monitoring/receiver_report.h"
#include "common/core/roster/address_hashes.h"
#include "edge/core/alerts/sender_clocks.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/alerts/transitions.h"
#include "edge/core/cluster/cluster.h"
#include "edge/core/cluster/other_sites.h"
#include "edge/core/health/alarms.h"
#include "edge/core/health/first_alert.h"
#include "edge/core/health/heartbeat_monitors.h"
#include "edge/core/health/missing_receivers.h"
#include "edge/core/health/probe_paths.h"
#include "edge/core/health/probe_roster.h"
#include "edge/core/health/probe_senders.h"
#include "edge/core/health/probe_silences.h"
#include "edge/core/health/route_typos.h"
#include "edge/core/node/node.h"
#include "edge/core/spool/spool.h"
#include "edge/core/standby/drill/drill.h"
#include "edge/core/standby/roster/recipients.h"
#include "edge/core/standby/standby_internal.h"
#include "edge/core/uplink/status.h"
#include "edge/core/uplink/uplink.h"

#define PROBE_LIFETIME_MS (5 * MS_PER_S)
#define LOGINS_BYTES_MAX KIB(64)
#define REPORTED_RECEIVERS_MAX 100

struct edge_probe {
    int64_t ends_mono_ms; /* When the latest probe is withdrawn. */
    /* The request of a probe that reports a working database, or NULL. The probe's own write can be
     * the first one to fail, and the probe is then replaced. */
    char *request;
};

static void check_outages(const struct edge *e, const char *node, const struct outages *all,
                          bool pages, struct now now, struct findings *f)
{
    const char *option = arena_fmt(f->arena, "--alertmanager.url=%s",
                                   findings_shell_word(f->arena, edge_options(e)->external_url))
                             .p;

    for (const struct outage *o = all->all; o != NULL; o = o->hh.next) {
        if (entry_integration(o->entry, edge_entry_recipient(e, o->entry).receiver) != NULL)
            findings_add_outage(f, node, option, o, 0, pages, now.mono_ms);
    }
}

static void add_receivers(const struct edge *e, const struct receivers *from,
                          struct receiver_reports *all)
{
    VEC_EACH (from, const struct receiver, r) {
        if (r->n > 0)
            *VEC_PUSH(all) =
                receiver_report_of(r, edge_secret_files(e), str_from(edge_standby(e)->key));
    }
}

static void add_deliveries(const struct edge *e, const struct outages *from, struct now now,
                           struct receiver_reports *all)
{
    for (const struct last_delivery *d = from->deliveries; d != NULL; d = d->hh.next) {
        const struct receiver *to = edge_entry_recipient(e, d->entry).receiver;

        VEC_EACH (all, struct receiver_report, r) {
            if (to != NULL && str_eq(r->name, to->name))
                r->ago_ms = min_i64(r->ago_ms, now.mono_ms - d->mono_ms);
        }
    }
}

/* The hashes of the secret files need the site key, which the global nodes send. */
static void write_receivers(const struct edge *e, struct now now, struct json_writer *w)
{
    const struct standby *s = edge_standby(e);
    struct receiver_reports all = {.key_id = receiver_reports_key_id(str_from(s->key))};

    if (s->key[0] == '\0')
        return;
    add_receivers(e, &edge_config(e)->federation->receivers, &all);
    add_receivers(e, &edge_config(e)->am->receivers, &all);
    add_deliveries(e, s->pages.attempts.outages, now, &all);
    add_deliveries(e, notifier_outages(edge_notifier(e)), now, &all);
    receiver_reports_write(w, &all, REPORTED_RECEIVERS_MAX);
    VEC_CLEAR(&all);
}

static void check_credentials(const struct edge *e, struct now now, struct findings *f,
                              struct json_writer *w)
{
    const struct engine_logins *logins = &edge_health(e)->logins;
    struct str place =
        arena_fmt(f->arena, "at site " STR_FMT, STR_ARG(edge_config(e)->federation->site));

    for (size_t i = 0; i < logins->credentials_n; i++)
        credential_check_expiry(f, place.p, str_from(logins->credentials[i].name),
                                logins->credentials[i].expires_wall_ms, now.wall_ms);
    if (edge_standby(e)->key[0] != '\0')
        password_reports_write(w, logins, str_from(edge_standby(e)->key));
}

/* Returns the user if all steps would page the same one now, and otherwise "". A recipient without
 * a user may reach several people. */
static struct str only_standby_user(const struct edge *e, struct now now, struct arena *a)
{
    struct str user = STR_EMPTY;

    for (size_t n = 0; n < edge_config(e)->federation->standby.steps_n; n++) {
        const struct standby_recipients all = standby_recipients_of(e, n, now.wall_ms, a);

        VEC_EACH (&all, const struct standby_recipient, to) {
            if (to->user.n == 0 || (user.n > 0 && !str_eq(user, to->user)))
                return STR_EMPTY;
            user = to->user;
        }
    }
    return user;
}

/* Also writes the users of the standby steps, because only the global tier can check them. */
static void check_standby(const struct edge *e, const char *node, struct now now,
                          struct findings *f, struct json_writer *w)
{
    const struct federation_config *c = edge_config(e)->federation;
    const struct standby *s = edge_standby(e);

    if (c->standby.steps_n == 0)
        findings_add(f, CHECK_STANDBY, CHECK_WARNING, "Add standby.steps to its federation file.",
                     "There are no standby steps on %s, so it pages no one while it is "
                     "disconnected from the global tier.",
                     node);
    else if (s->on)
        findings_add(f, CHECK_STANDBY, CHECK_WARNING,
                     "Wait a minute. If standby continues, see the edge's log.",
                     "Standby is active on %s, so its pages bypass the teams' policies.", node);
    json_key_array(w, "standby_users");
    for (size_t i = 0; i < c->standby.steps_n; i++) {
        const struct standby_step *step = &c->standby.steps[i];

        for (size_t k = 0; k < step->notify_n; k++) {
            findings_try_page(f, CHECK_STANDBY, node, &s->pages, step->notify[k], NULL, c->site,
                              now);
            if (step->users[k].n == 0)
                continue;
            json_open_object(w);
            JSON_PUT(w, KV("step", i + 1), KV("user", step->users[k]));
            address_hashes_write(w, step->notify[k]);
            json_close_object(w);
        }
    }
    json_close_array(w);
    json_put_nonempty(w, "standby_only_user", only_standby_user(e, now, f->arena));
    probe_check_roster(e, node, now, f);
    drill_write_status(e, w);
    check_outages(e, node, s->pages.attempts.outages, true, now, f);
}

/* Checks that an alert with the probe's labels would be forwarded and not silenced. */
static void check_labels(struct edge *e, const char *node, struct now now, struct findings *f)
{
    const struct federation_config *c = edge_config(e)->federation;
    bool tests_routes = c->forward_receivers.n > 0;
    struct labels labels = probe_labels(e, f->arena);
    bool is_forwarded = edge_forwards(e, labels);

    if (!is_forwarded && tests_routes && c->probe_labels.n == 0)
        findings_add(f, CHECK_PROBE, CHECK_UNKNOWN,
                     "Set forward.probe_labels in its federation file to the labels of a typical "
                     "alert that must page.",
                     "The setting forward.receivers on %s was not checked, because its routes do "
                     "not match the probe's default labels.",
                     node);
    else if (!is_forwarded)
        findings_add(
            f, CHECK_CONFIGURATION, CHECK_CRITICAL,
            "Correct forward.matchers or forward.receivers. If your alerts page with other "
            "labels than severity=\"critical\", set forward.probe_labels to them.",
            "The setting forward.%s on %s does not match the probe, so such an "
            "alert would page no one.",
            tests_routes ? "receivers" : "matchers", node);
    probe_check_silences(e, node, labels, now, f);
}

static void check_other_sites(const struct edge *e, struct findings *f)
{
    struct str others = other_sites_text(e, f->arena);

    if (others.n > 0)
        findings_add(f, CHECK_EDGES, CHECK_WARNING, OTHER_SITES_ACTION, OTHER_SITES_PROBLEM,
                     other_sites_own(e).p, others.p);
}

static void check_spelling(const struct edge_config *c, struct findings *f)
{
    struct error_list typos = {0};

    route_typos_find(c->federation, c->am->root, &typos);
    VEC_EACH (&typos, const struct error_entry, it)
        findings_add(f, CHECK_PATHS, CHECK_WARNING,
                     "Correct the route. If the spelling is intended, route the usual one too.",
                     "At site " STR_FMT ", %s (line %d of alertmanager.yml).",
                     STR_ARG(c->federation->site), it->text, it->line);
    error_list_clear(&typos);
}

static struct str report(struct edge *e, struct str request, struct now now, struct arena *a)
{
    const char *node =
        arena_fmt(a, "edge " STR_FMT "/" STR_FMT, STR_ARG(edge_config(e)->federation->site),
                  STR_ARG(edge_options(e)->node))
            .p;
    struct str logins = edge_health(e)->logins.names;
    struct engine_health health = *edge_health(e);
    struct findings f = {.arena = a};
    struct json_writer *w = json_start(a);

    uplink_write_probes(edge_uplink(e), w);
    JSON_PUT(w, KV("peers_missing", edge_peers_missing(e)),
             kv_bool("no_alerts", edge_modules(e)->first_alert->is_awaited),
             KV("monitors", edge_config(e)->watch.heartbeats.n));
    write_receivers(e, now, w);
    if (logins.n <= LOGINS_BYTES_MAX)
        json_put_str(w, "logins", logins);
    else
        findings_add(&f, CHECK_USERS, CHECK_UNKNOWN, "Use \"tocsinctl check-config\" instead.",
                     "There are too many logins on %s to compare them.", node);
    if (uplink_spool_full(edge_uplink(e)))
        findings_add(&f, CHECK_STORAGE, CHECK_CRITICAL,
                     "Reconnect the edge to all global nodes, or increase the size of its spool.",
                     "The spool of %s is full, so it rejects new critical alerts.", node);
    health.store_failing |= edge_store_is_failing(e);
    findings_add_health(&f, node, &health, now.wall_ms, w);
    check_credentials(e, now, &f, w);
    check_standby(e, node, now, &f, w);
    check_outages(e, node, notifier_outages(edge_notifier(e)), false, now, &f);
    check_labels(e, node, now, &f);
    check_other_sites(e, &f);
    findings_add_blocked_udp(&f, CHECK_EDGES, node, edge_cluster_gossip(e));
    missing_receivers_findings(e, &f);
    check_spelling(edge_config(e), &f);
    probe_write_paths(e, request, now, w);
    probe_check_senders(e, now, &f, w);
    edge_senders_findings(e, node, now, &f);
    edge_monitors_findings(e, &f);
    findings_write(w, &f);
    VEC_CLEAR(&f);
    return json_finish(w);
}

struct edge_probe *edge_probe_new(void)
{
    return xcalloc(1, sizeof(struct edge_probe));
}

void edge_probe_free(struct edge_probe *p)
{
    if (p != NULL)
        free(p->request);
    free(p);
}

int64_t edge_probe_run(struct edge *e, struct now now, struct out *out)
{
    struct edge_probe *p = edge_modules(e)->probe;
    struct spool *spool = uplink_spool(edge_uplink(e));
    struct str request = uplink_take_probe_request(edge_uplink(e), out_arena(out));

    if (request.n == 0 && p->request != NULL && edge_store_is_failing(e))
        request = arena_str(out_arena(out), str_from(p->request));
    if (request.n == 0 && now.mono_ms < p->ends_mono_ms)
        return p->ends_mono_ms;
    spool_withdraw_probe(spool, PROBE_FP, out);
    free(p->request);
    *p = (struct edge_probe){.ends_mono_ms = TIME_NEVER};
    if (request.n == 0)
        return TIME_NEVER;
    (void)spool_append(spool,
                       &(struct spool_change){.kind = SPOOL_PROBE,
                                              .fp = PROBE_FP,
                                              .reason = "probe",
                                              .report = report(e, request, now, out_arena(out))},
                       now, out);
    p->request = edge_store_is_failing(e) ? NULL : xstrndup(request.p, request.n);
    p->ends_mono_ms = now.mono_ms + PROBE_LIFETIME_MS;
    return p->ends_mono_ms;
}
