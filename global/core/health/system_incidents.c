#include "global/core/health/system_incidents.h"

#include "common/base/text/time_text.h"
#include "common/core/monitoring/expiry_bands.h"
#include "common/core/monitoring/findings.h"
#include "common/core/monitoring/heartbeat_monitors.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/paging/phone_opt_outs.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/standby/resume_after_standby.h"

#include <stdlib.h>

#define OPT_OUT_ALERTNAME "TocsinContactUnreachable"
#define STORE_ALERTNAME "TocsinStoreFailing"
#define DATA_LOST_ALERTNAME "TocsinDataLost"
#define DATA_LOST_RULE "data-lost"
/* The edges move paging duty away from a node with failing storage within this time. */
#define DUTY_MOVE_MS (3 * DUTY_LEASE_MS)
#define MONITOR_REMOVED "the heartbeat monitor was removed from the configuration"

static const struct dedup *find_key(const struct global *g, struct str key)
{
    char hex[2 * SHA256_BYTES + 1];

    sha256_hex(key.p, key.n, hex);
    return dedup_find(g, (struct str){hex, DEDUP_KEY_N});
}

static bool was_reported(const struct global *g, struct str key)
{
    return find_key(g, key) != NULL;
}

/* ---- sites and edges ---- */

void incident_on_site(struct global *g, struct site *site, bool silent, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT("TocsinSiteSilent")},
                        {STR_INIT("severity"), STR_INIT("critical")},
                        {STR_INIT("site"), str_from(site->name)}};
    struct str open = silent ? standby_describe_open_incidents(g, site, a) : STR_EMPTY;
    /* The warning comes early, because a text message may be truncated. */
    struct str warning = silent ? node_events(g)->newest_warning_text(g, site, a) : STR_EMPTY;
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary = arena_fmt(
            a,
            "Site %s is unreachable. " STR_FMT
            "%sNone of the site's edges is in contact with global node %s or its peers.%s" STR_FMT,
            site->name, STR_ARG(warning), warning.n > 0 ? " " : "", node_name(g),
            open.n > 0 ? " Open incidents at the site: " : "", STR_ARG(open)),
        .resolved = !silent};
    struct str key = arena_fmt(a, "TocsinSiteSilent\xff%s", site->name);
    struct incident *i;

    if (!silent && !was_reported(g, key))
        return;
    i = incident_update_system(
        g, key, &alert, STR("site-silent"), arena_fmt(a, "TocsinSiteSilent %s", site->name),
        TAILQ_EMPTY(&site->streams) ? "the site was retired" : "the site is reachable again", out);

    if (silent && i != NULL && !i->facts.resolved)
        (void)incident_add_site(i, str_from(site->name));
}

void incident_on_missing_edge(struct global *g, const struct stream *s, bool missing,
                              struct out *out)
{
    struct arena *a = out_arena(out);
    struct str edge = arena_fmt(a, "%s/%s", s->site->name, s->node);
    struct str key = arena_fmt(a, "TocsinEdgeMissing\xff%s\xff%s", edge.p, s->group);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT("TocsinEdgeMissing")},
                        {STR_INIT("edge"), str_from(s->node)},
                        {STR_INIT("severity"), STR_INIT("warning")},
                        {STR_INIT("site"), str_from(s->site->name)}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary =
            arena_fmt(a,
                      "Edge %s has had no contact with the global tier for 10 minutes. Restart it "
                      "or repair its network. If it was removed, run: tocsinctl sites retire %s",
                      edge.p, edge.p),
        .resolved = !missing};

    if (missing || was_reported(g, key))
        (void)incident_update_system(g, key, &alert, STR("edge-missing"),
                                     arena_fmt(a, "TocsinEdgeMissing %s", edge.p),
                                     "the edge is reachable again or was retired", out);
}

/* ---- global nodes ---- */

void incident_on_silent_node(struct global *g, struct str node, bool silent, struct out *out)
{
    struct arena *a = out_arena(out);
    struct str key = arena_fmt(a, "TocsinNodeSilent\xff" STR_FMT, STR_ARG(node));
    /* The label is not called `node`, because that label names the reporting node. */
    struct label v[] = {{STR_INIT("alertname"), STR_INIT("TocsinNodeSilent")},
                        {STR_INIT("global"), node},
                        {STR_INIT("severity"), STR_INIT("warning")}};
    struct system_alert alert = {.labels = {v, ARRAY_SIZE(v)},
                                 .summary = arena_fmt(a,
                                                      "Global node " STR_FMT
                                                      " is unreachable from %s and from all edges.",
                                                      STR_ARG(node), node_name(g)),
                                 .resolved = !silent};

    if (silent || was_reported(g, key))
        (void)incident_update_system(
            g, key, &alert, STR("node-silent"),
            arena_fmt(a, "TocsinNodeSilent " STR_FMT, STR_ARG(node)),
            "the node is reachable again or was removed from the configuration", out);
}

void incident_on_outdated_peers(struct global *g, struct str names, struct out *out)
{
    const struct str alertname = STR("TocsinUpgradeIncomplete");
    struct label v[] = {{STR_INIT("alertname"), alertname},
                        {STR_INIT("severity"), STR_INIT("warning")}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary = arena_fmt(out_arena(out),
                             "An upgrade has been incomplete for over an hour. Alerts still page, "
                             "but new features may not work until you upgrade " STR_FMT ".",
                             STR_ARG(names)),
        .resolved = names.n == 0};
    struct incident *i;

    if (alert.resolved && !was_reported(g, alertname))
        return;
    i = incident_update_system(g, alertname, &alert, STR("upgrade-incomplete"), alertname,
                               "all reachable nodes are upgraded", out);
    if (!alert.resolved)
        incident_set_system_summary(g, i, alert.summary);
}

/* ---- clocks ---- */

static struct str clock_summary(struct arena *a, struct str clock, int64_t ahead_ms)
{
    int64_t s = llabs(ahead_ms) / MS_PER_S;

    return arena_fmt(a, "The clock on " STR_FMT " is %ldh %ldm %lds %s.", STR_ARG(clock), s / 3600,
                     s / 60 % 60, s % 60, ahead_ms > 0 ? "ahead" : "behind");
}

void incident_on_clock(struct global *g, struct str site, struct str node, bool wrong,
                       int64_t ahead_ms, struct out *out)
{
    struct arena *a = out_arena(out);
    bool is_local = site.n == 0;
    struct str clock =
        is_local ? node : arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(site), STR_ARG(node));
    struct str key = arena_fmt(a, "TocsinClockWrong\xff" STR_FMT, STR_ARG(clock));
    struct label v[] = {
        {STR_INIT("alertname"), STR_INIT("TocsinClockWrong")},
        {STR_INIT("clock"), clock},
        {is_local ? STR("node") : STR("severity"), is_local ? node : STR("warning")},
        {is_local ? STR("severity") : STR("site"), is_local ? STR("warning") : site}};
    struct system_alert alert = {.labels = {v, ARRAY_SIZE(v)},
                                 .summary = clock_summary(a, clock, ahead_ms),
                                 .resolved = !wrong};

    if (!wrong && !was_reported(g, key))
        return; /* The clock was never reported as wrong, so there is nothing to resolve. */
    (void)incident_update_system(g, key, &alert, STR("clock-wrong"),
                                 arena_fmt(a, "TocsinClockWrong " STR_FMT, STR_ARG(clock)),
                                 "the clock is correct again", out);
}

/* ---- heartbeats ---- */

static struct labels heartbeat_labels(const struct monitor *m, struct str alertname,
                                      struct arena *a)
{
    return monitor_job_labels(m->rule, str_from(m->name), alertname, a);
}

static struct str heartbeat_summary(const struct global *g, const struct monitor *m,
                                    struct arena *a)
{
    struct buf period CLEARED = BUF_EMPTY;

    duration_add(&period, monitor_period_ms(m));
    if (m->missing && m->rule->cron.n > 0) {
        struct str start = zone_format_readable(a, m->rule->time_zone, m->expected_wall_ms,
                                                &node_context(g)->zones);

        return arena_fmt(a,
                         "No heartbeat has been received from %s within " STR_FMT
                         " of its scheduled start on " STR_FMT
                         ". The job may have failed or not run.",
                         m->name, STR_ARG(buf_str(&period)), STR_ARG(start));
    }
    return arena_fmt(a,
                     "No heartbeat has been received from %s for " STR_FMT
                     ". The job may have failed or not run.",
                     m->name, STR_ARG(buf_str(&period)));
}

void incident_on_heartbeat(struct global *g, const struct monitor *m, struct out *out)
{
    struct arena *a = out_arena(out);
    struct system_alert alert = {.labels = heartbeat_labels(m, STR(MONITOR_ALERTNAME), a),
                                 .summary = heartbeat_summary(g, m, a),
                                 .resolved = !m->missing};

    (void)incident_update_system(
        g, arena_fmt(a, MONITOR_ALERTNAME "\xff%s", m->name), &alert, STR(RULE_HEARTBEAT_MISSING),
        arena_fmt(a, MONITOR_ALERTNAME " %s", m->name),
        m->rule == NULL                      ? MONITOR_REMOVED
        : job_failure_is_active(&m->failure) ? "the job reported a failure"
                                             : "the heartbeat is no longer overdue",
        out);
}

static void update_job_failure(struct global *g, const struct monitor *m, struct str key,
                               bool failed, struct out *out)
{
    struct arena *a = out_arena(out);
    const char *message = m->failure.message;
    struct system_alert alert = {.labels = heartbeat_labels(m, STR(JOB_FAILED_ALERTNAME), a),
                                 .summary = arena_fmt(a, "Job %s reported a failure%s%s", m->name,
                                                      message[0] != '\0' ? ": " : ".", message),
                                 .resolved = !failed};
    struct incident *i = incident_update_system(
        g, key, &alert, STR(RULE_JOB_FAILED), arena_fmt(a, JOB_FAILED_ALERTNAME " %s", m->name),
        m->rule != NULL ? "the job reported a success" : MONITOR_REMOVED, out);

    /* Later pages show the message of the latest failure. */
    if (failed)
        incident_set_system_summary(g, i, alert.summary);
}

void incident_on_job_failure(struct global *g, const struct monitor *m, bool is_new,
                             struct out *out)
{
    struct str key = arena_fmt(out_arena(out), JOB_FAILED_ALERTNAME "\xff%s", m->name);
    bool failed = m->rule != NULL && job_failure_is_active(&m->failure);
    const struct dedup *d = find_key(g, key);

    /* A manual resolve applies only to earlier failures, so end its alert before a new one. */
    if (d != NULL && (!failed || (is_new && d->last != NULL && d->last->facts.resolved)))
        update_job_failure(g, m, key, false, out);
    if (failed)
        update_job_failure(g, m, key, true, out);
}

/* ---- schedules ---- */

void incident_on_oncall_gap(struct global *g, struct str team, const char *day, const char *date,
                            struct str summary, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(ONCALL_GAP_ALERTNAME)},
                        {STR_INIT("day"), str_from(day)},
                        {STR_INIT("severity"), STR_INIT("warning")},
                        {STR_INIT("team"), team}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)}, .summary = summary, .resolved = summary.n == 0};

    (void)incident_update_system(
        g, arena_fmt(a, ONCALL_GAP_ALERTNAME "\xff" STR_FMT "\xff%s", STR_ARG(team), day), &alert,
        STR("nobody-on-call"),
        arena_fmt(a, ONCALL_GAP_ALERTNAME " " STR_FMT " %s", STR_ARG(team), date),
        "the gap in on-call coverage was filled or has passed", out);
}

/* ---- phones ---- */

void incident_on_opt_out(struct global *g, const struct opt_out *o, bool active, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(OPT_OUT_ALERTNAME)},
                        {STR_INIT("name"), str_from(o->name)},
                        {STR_INIT("severity"), STR_INIT("warning")}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary = arena_fmt(a,
                             "%s replied STOP, so Twilio will not deliver pages or other text "
                             "messages to that phone. Reply START from the phone to opt back in.",
                             o->name),
        .resolved = !active};

    (void)incident_update_system(
        g, arena_fmt(a, OPT_OUT_ALERTNAME "\xff%s\xff%u", o->name, o->checksum), &alert,
        STR("contact-unreachable"), arena_fmt(a, OPT_OUT_ALERTNAME " %s", o->name),
        "the recipient opted back in, or the phone number was removed", out);
}

/* ---- full tables ---- */

void incident_on_table_full(struct global *g, const char *what, bool full, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT("TocsinTableFull")},
                        {STR_INIT("node"), str_from(node_name(g))},
                        {STR_INIT("severity"), STR_INIT("critical")},
                        {STR_INIT("what"), str_from(what)}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary = arena_fmt(a,
                             "Global node %s is rejecting alert updates because its %s table is "
                             "full. The edges keep the updates in their spools and retry.",
                             node_name(g), what),
        .resolved = !full};

    (void)incident_update_system(g, arena_fmt(a, "TocsinTableFull\xff%s\xff%s", node_name(g), what),
                                 &alert, STR("table-full"),
                                 arena_fmt(a, "TocsinTableFull %s %s", node_name(g), what),
                                 "the node is accepting alert updates again", out);
}

/* ---- storage ---- */

/* The node cannot store an acknowledgement of its own alarm, so a critical alarm pages every step
 * of the policy. That is justified only if no other node takes over. */
static bool is_storage_critical(const struct global *g, const struct incident *alarm)
{
    if (node_config(g)->nodes_n <= 1)
        return true;
    if (alarm == NULL || alarm->system == NULL || alarm->system->resolved)
        return false;
    return incident_severity(g, alarm) == SEVERITY_CRITICAL ||
           (duty_count(g) > 0 && node_now(g).mono_ms >= alarm->begun_mono_ms + DUTY_MOVE_MS);
}

static void check_storage(struct global *g, struct out *out)
{
    const struct node_context *c = node_context(g);
    struct arena *a = out_arena(out);
    struct str key = arena_fmt(a, STORE_ALERTNAME "\xff%s", node_name(g));
    const struct dedup *d = find_key(g, key);
    bool critical = is_storage_critical(g, d != NULL ? d->last : NULL);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(STORE_ALERTNAME)},
                        {STR_INIT("node"), str_from(node_name(g))},
                        {STR_INIT("severity"), critical ? STR("critical") : STR("warning")}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary =
            arena_fmt(a,
                      "Global node %s cannot write to the disk of %s on host %s (%lu MiB free). "
                      "Free up space or repair the disk, but do not restart the node. %s",
                      node_name(g), c->storage_path, c->host, c->health.free_bytes / MIB(1),
                      critical ? "Until then, its pages cannot be acknowledged."
                               : "Until then, use another global node."),
        .resolved = !c->health.store_failing};

    if (!alert.resolved || d != NULL)
        (void)incident_update_system(g, key, &alert, STR("store-failing"),
                                     arena_fmt(a, STORE_ALERTNAME " %s", node_name(g)),
                                     "the node can write to its disk again", out);
}

void incident_on_data_loss(struct global *g, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT(DATA_LOST_ALERTNAME)},
                        {STR_INIT("node"), str_from(node_name(g))},
                        {STR_INIT("severity"), STR_INIT("warning")}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary = arena_fmt(
            a,
            "The database of the only global node, %s, has lost data. Edits, overrides and "
            "silences may be missing, so the wrong people may be paged. Restore the latest "
            "backup with \"tocsinctl restore\", or enter them again and resolve this incident.",
            node_name(g))};

    if (node_config(g)->nodes_n <= 1)
        (void)incident_update_system(
            g, arena_fmt(a, DATA_LOST_ALERTNAME "\xff%s", node_context(g)->boot), &alert,
            STR(DATA_LOST_RULE), arena_fmt(a, DATA_LOST_ALERTNAME " %s", node_name(g)), "", out);
}

void incident_on_earlier_database(struct global *g, struct out *out)
{
    if (editing_is_on(&node_config(g)->editing))
        incident_on_data_loss(g, out);
}

void data_loss_findings(const struct global *g, struct findings *f)
{
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (!i->facts.resolved && i->system != NULL && strcmp(i->rule_name, DATA_LOST_RULE) == 0)
            findings_add(f, CHECK_STORAGE, CHECK_WARNING,
                         arena_fmt(f->arena,
                                   "Restore the latest backup, or enter the changes again and "
                                   "resolve incident %.8s.",
                                   i->id)
                             .p,
                         "Global node %s has lost data, so the wrong people may be paged.",
                         node_name(g));
    }
}

/* ---- certificates ---- */

/* Returns the summary for an expiring certificate, CA or CRL. It names the command-line flag
 * instead of the file, because the core does not know the path. */
static struct str certificate_summary(const struct global *g, const char *what, int64_t left_ms,
                                      struct arena *a)
{
    bool is_cert = strcmp(what, "certificate") == 0, is_crl = strcmp(what, "crl") == 0;
    const char *name = is_cert ? "certificate" : is_crl ? "revocation list" : "CA certificate";
    struct str at =
        left_ms == TIME_NEVER ? STR_EMPTY : time_rfc3339_ms(a, node_now(g).wall_ms + left_ms);

    if (expiry_kind_of(str_from(what)) == EXPIRY_WEB)
        return arena_fmt(a,
                         "The web certificate of global node %s %s on " STR_FMT " at " STR_FMT
                         " UTC. Renew it, because the links in pages, callbacks and heartbeats of "
                         "jobs need it.",
                         node_name(g), left_ms <= 0 ? "expired" : "expires",
                         STR_ARG(str_sub(at, 0, 10)), STR_ARG(str_sub(at, 11, 16)));
    return arena_fmt(a,
                     "The %s of global node %s (--federation.%s-file) %s on " STR_FMT " at " STR_FMT
                     " UTC. Renew it, because edges cannot connect once it has %s.%s",
                     name, node_name(g), is_cert ? "cert" : what,
                     left_ms <= 0 ? "expired" : "expires", STR_ARG(str_sub(at, 0, 10)),
                     STR_ARG(str_sub(at, 11, 16)), is_crl ? "been expired for a week" : "expired",
                     is_cert || is_crl ? "" : " " EXPIRY_CA_ADVICE);
}

/* Each warning period has its own incident, which resolves when the next period begins. A person
 * who acknowledged the first incident weeks ago is therefore paged again in time. */
static void update_band_incident(struct global *g, const char *what, const struct expiry_band *band,
                                 int64_t left_ms, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT("TocsinCertificateExpiring")},
                        {STR_INIT("node"), str_from(node_name(g))},
                        {STR_INIT("severity"), band->severity},
                        {STR_INIT("what"), str_from(what)},
                        {STR_INIT("within"), band->within}};
    const struct expiry_band *now = expiry_band_of(left_ms, expiry_kind_of(str_from(what)));
    /* The key for 30 days has no suffix. Stored incidents have these keys. */
    const char *suffix =
        str_eq_c(band->within, "30d") ? "" : arena_fmt(a, "/" STR_FMT, STR_ARG(band->within)).p;
    struct system_alert alert = {.labels = {v, ARRAY_SIZE(v)},
                                 .summary = certificate_summary(g, what, left_ms, a),
                                 .resolved = now != band};

    (void)incident_update_system(
        g, arena_fmt(a, "TocsinCertificateExpiring\xff%s\xff%s%s", node_name(g), what, suffix),
        &alert, STR("certificate-expiring"),
        arena_fmt(a, "TocsinCertificateExpiring %s %s " STR_FMT, node_name(g), what,
                  STR_ARG(band->within)),
        now == NULL ? "the file was renewed"
                    : "replaced by another incident because the time until expiry has changed",
        out);
}

static void check_certificate(struct global *g, const char *what, int64_t ends_wall_ms,
                              struct out *out)
{
    int64_t left_ms = ends_wall_ms == TIME_NEVER ? TIME_NEVER : ends_wall_ms - node_now(g).wall_ms;

    for (size_t n = 0; n < EXPIRY_BANDS_N; n++)
        update_band_incident(g, what, &expiry_bands[n], left_ms, out);
}

static void check_web_config(struct global *g, struct out *out)
{
    struct arena *a = out_arena(out);
    struct label v[] = {{STR_INIT("alertname"), STR_INIT("TocsinWebConfigRejected")},
                        {STR_INIT("node"), str_from(node_name(g))},
                        {STR_INIT("severity"), STR_INIT("warning")}};
    struct system_alert alert = {
        .labels = {v, ARRAY_SIZE(v)},
        .summary = STR("The new --web.config.file was rejected because it would disable "
                       "authentication. The previous file is still in effect. Keep at least one "
                       "user, or restart the node to apply the change."),
        .resolved = !node_context(g)->health.authentication_removed};

    (void)incident_update_system(g, arena_fmt(a, "TocsinWebConfigRejected\xff%s", node_name(g)),
                                 &alert, STR("web-config-rejected"),
                                 arena_fmt(a, "TocsinWebConfigRejected %s", node_name(g)),
                                 "the file was reloaded", out);
}

void incident_on_health(struct global *g, struct out *out)
{
    check_storage(g, out);
    check_web_config(g, out);
    check_certificate(g, "certificate", node_context(g)->health.cert_ends_wall_ms, out);
    check_certificate(g, "ca", node_context(g)->health.ca_ends_wall_ms, out);
    check_certificate(g, "crl", node_context(g)->health.crl_ends_wall_ms, out);
    check_certificate(g, "web", expiry_of_web_certificate(&node_context(g)->health), out);
}
