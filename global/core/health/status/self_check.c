#include "global/core/health/status/self_check.h"

#include "common/base/aead.h"
#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/json/json_output.h"
#include "common/base/vec.h"
#include "common/core/monitoring/credential_report.h"
#include "common/core/monitoring/findings.h"
#include "common/core/monitoring/post_sample.h"
#include "common/core/monitoring/receiver_report.h"
#include "common/core/monitoring/team_path.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/outboxes.h"
#include "global/core/cluster/replication/cluster.h"
#include "global/core/cluster/sites/federation_codec.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/config/logins.h"
#include "global/core/config/settings/oidc_client.h"
#include "global/core/health/edit_alarms.h"
#include "global/core/health/safety_net.h"
#include "global/core/health/status/answer.h"
#include "global/core/health/status/drill_status.h"
#include "global/core/health/status/failed_deliveries.h"
#include "global/core/health/status/requests.h"
#include "global/core/health/system_incidents.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/oncall/rosters/fixed_recipients.h"
#include "global/core/oncall/rosters/rosters.h"

/* The size of all edges' findings in one report, which must fit in a cluster message. */
#define FINDINGS_BYTES_MAX MIB(1)
/* The same for the reports on their receivers. */
#define RECEIVERS_BYTES_MAX MIB(2)
#define ALL_PATHS_BYTES_MAX KIB(512) /* The same for the teams' paths. */
#define REPORTED_RECEIVERS_MAX 1000  /* For one node. */

struct probe {
    char stream[STREAM_UUID_MAX + 1];
    uint64_t txn; /* A page would wait for this transaction. */
    int64_t asked_mono_ms, latency_ms;
    struct str details; /* A JSON object. */
    UT_hash_handle hh;
};

struct self_check {
    struct arena *arena; /* NULL if no check is running. */
    uint64_t id;
    int64_t began_mono_ms;
    size_t awaited, bytes, receivers_bytes, paths_bytes;
    struct probe *probes;
    struct probe *unstored; /* The first probe whose transaction is not committed, or NULL. */
    struct {
        struct asker {
            struct str node;
            uint64_t check;
        } * v;
        size_t n, cap;
    } askers;
};

struct self_check *self_check_new(void)
{
    return xcalloc(1, sizeof(struct self_check));
}

static void end_check(struct self_check *t)
{
    HASH_CLEAR(hh, t->probes);
    VEC_CLEAR(&t->askers);
    arena_free(t->arena);
    *t = (struct self_check){.id = t->id};
}

void self_check_free(struct global *g)
{
    end_check(node_modules(g)->self_check);
    free(node_modules(g)->self_check);
}

static void ask_edges(struct global *g, struct self_check *t)
{
    t->arena = arena_new(0);
    t->id = xxh64(node_context(g)->boot, sizeof(node_context(g)->boot), t->id) | 1;
    t->began_mono_ms = node_now(g).mono_ms;
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        if (!stream_live(s) || !stream_is_direct(s) || stream_is_replaced(s))
            continue;
        t->awaited++;
        s->probe_request = t->id;
        if (s->poll_request != 0)
            stream_poll_set_due(g, s, node_now(g).mono_ms);
    }
}

void self_check_start(struct global *g, struct str node, uint64_t check)
{
    struct self_check *t = node_modules(g)->self_check;

    if (t->arena == NULL)
        ask_edges(g, t);
    VEC_EACH (&t->askers, struct asker, it) {
        if (str_eq(it->node, node)) {
            it->check = check;
            return;
        }
    }
    *VEC_PUSH(&t->askers) = (struct asker){arena_str(t->arena, node), check};
}

/* ---- probes ---- */

static const char *own_name(const struct global *g, struct arena *a)
{
    return arena_fmt(a, "global node %s", node_name(g)).p;
}

/* The preview of an offboarding lists these. */
static void remember_users(struct stream *s, const struct json_view *report)
{
    const struct json_view *steps = json_view_find(report, STR("standby_users"));
    struct str logins = json_view_text(report, "logins");
    struct buf users CLEARED = BUF_EMPTY;

    JSON_VIEW_EACH (steps, it)
        buf_add_fmt(&users, STR_FMT "\n", STR_ARG(json_view_text(it, "user")));
    free(s->logins);
    free(s->standby_users);
    s->logins = xstrndup(logins.p, logins.n);
    s->standby_users = xstrndup(buf_str(&users).p, users.n);
}

static void check_users(const struct global *g, const struct stream *s,
                        const struct json_view *report, struct findings *f)
{
    const struct json_view *steps = NULL;
    struct str logins = STR_EMPTY, login, only_user = json_view_text(report, "standby_only_user");

    if (only_user.n > 0 && node_config(g)->users_n > 1)
        findings_add(f, CHECK_STANDBY, CHECK_OK,
                     "Add a colleague to the standby steps as a roster_user, and to the roster's "
                     "users in global.yml.",
                     "Standby at site %s would page only " STR_FMT
                     ", so a missed page would reach no one else.",
                     s->site->name, STR_ARG(only_user));
    (void)!JSON_GET(report, NULL, INTO_ARRAY("standby_users", &steps), INTO("logins", &logins));
    JSON_VIEW_EACH (steps, it) {
        struct str user = STR_EMPTY;
        uint64_t step = 0;

        fixed_recipient_check(node_config(g), s->site->name, it, f);
        if (JSON_GET(it, NULL, INTO("user", &user), INTO("step", &step)) == 0 &&
            !login_is_user(node_config(g), user))
            findings_add(f, CHECK_USERS, CHECK_WARNING,
                         "Replace the user and the address in the edge's federation file.",
                         "Standby step %lu of edge %s/%s pages %s, who is not a user of the global "
                         "tier.",
                         step, s->site->name, s->node, user.p);
    }
    while (logins.n > 0 && str_split(&logins, '\n', &login)) {
        if (login.n > 0 && login_owner(node_config(g), login, f->arena).n == 0)
            findings_add(f, CHECK_USERS, CHECK_WARNING,
                         "Remove it from the edge's web configuration. If it is not a person's, "
                         "add it to access.accounts in global.yml.",
                         "Edge %s/%s has the login " STR_FMT
                         ", which is not a user of the global tier.",
                         s->site->name, s->node, STR_ARG(login));
    }
}

/* Does the paging node's work for a critical alert from the site, up to the delivery. */
static void build_pages(const struct global *g, const struct stream *s, struct findings *f)
{
    const struct global_config *c = node_config(g);
    const struct label labels[] = {{STR_INIT("alertname"), STR_INIT("TocsinProbe")},
                                   {STR_INIT("severity"), STR_INIT("critical")},
                                   {STR_INIT("site"), str_from(s->site->name)}};
    const struct team *owner = team_owner(c, (struct labels){labels, ARRAY_SIZE(labels)});
    struct planned_pages pages = targets_plan_first(g, owner, f->arena);

    if (pages.n == 0)
        pages = targets_plan_first(g, c->root, f->arena);
    if (pages.n == 0)
        findings_add(f, CHECK_PROBE, CHECK_CRITICAL, "Add an override to the root team's schedule.",
                     "A critical alert from site %s would page no one.", s->site->name);
    for (size_t i = 0; i < pages.n; i++) {
        const struct person *p = global_config_find_user(c, pages.v[i].user);

        findings_try_page(f, CHECK_PROBE, own_name(g, f->arena), outbox_of(g, &page_kind),
                          receivers_find(&c->receivers, pages.v[i].receiver),
                          p != NULL ? &p->user : NULL, labels[2].value, node_now(g));
    }
}

static void copy_receivers(struct self_check *t, const struct json_view *report,
                           struct json_writer *w)
{
    struct receiver_reports all = {.n = 0};
    size_t before = w->out->n;

    if (t->receivers_bytes < RECEIVERS_BYTES_MAX && receiver_reports_read(&all, report))
        receiver_reports_write(w, &all, REPORTED_RECEIVERS_MAX);
    t->receivers_bytes += w->out->n - before;
    VEC_CLEAR(&all);
}

/* The passwords count toward the limit of the receivers, and leave half of it to them. */
static void copy_passwords(struct self_check *t, const struct json_view *report,
                           struct json_writer *w)
{
    size_t before = w->out->n;

    if (t->receivers_bytes < RECEIVERS_BYTES_MAX / 2)
        password_reports_copy(w, report);
    t->receivers_bytes += w->out->n - before;
}

static void copy_paths(struct self_check *t, const struct json_view *report, struct json_writer *w,
                       struct arena *scratch)
{
    const struct json_view *list = json_view_find(report, STR("paths"));

    json_put_nonempty(w, "severity", wire_str_or_empty(json_view_text(report, "severity"), 64));
    json_key_array(w, "paths");
    JSON_VIEW_EACH (list, it) {
        size_t before = w->out->n;
        struct team_path p;

        if (t->paths_bytes < ALL_PATHS_BYTES_MAX && team_path_read(it, scratch, &p))
            team_path_write(w, &p);
        t->paths_bytes += w->out->n - before;
    }
    json_close_array(w);
}

/* The samples count toward the limit of the paths, and leave at least half of it to them. */
static void copy_posts(struct self_check *t, const struct json_view *report, struct json_writer *w)
{
    size_t before = w->out->n;
    struct post_sample sample;

    if (t->paths_bytes < ALL_PATHS_BYTES_MAX / 2 && post_sample_read(report, &sample))
        post_sample_write(w, &sample);
    t->paths_bytes += w->out->n - before;
}

static struct str describe_probe(const struct global *g, const struct stream *s,
                                 const struct json_view *report, struct arena *scratch)
{
    struct self_check *t = node_modules(g)->self_check;
    const struct json_view *errors = NULL;
    struct findings f = {.arena = scratch};
    struct str version = STR_EMPTY;
    int64_t expires_ms = TIME_NEVER, repeated_ms = TIME_NEVER, unposted_ms = 0;
    uint64_t peers_missing = 0, monitors = 0;
    bool no_alerts = false;
    struct json_writer *w = json_start(t->arena);

    (void)!JSON_GET(report, NULL, INTO("version", &version), INTO("expires_ms", &expires_ms),
                    INTO("peers_missing", &peers_missing), INTO_OBJECT("errors", &errors),
                    INTO("no_alerts", &no_alerts), INTO("monitors", &monitors),
                    INTO("repeated_ms", &repeated_ms), INTO("unposted_ms", &unposted_ms));
    if (t->bytes < t->receivers_bytes + t->paths_bytes + FINDINGS_BYTES_MAX) {
        findings_read(&f, report);
        check_users(g, s, report, &f);
        rosters_check(g, s, &f);
        hubs_check_edge(g, s, &f);
    } else {
        findings_add(&f, CHECK_EDGES, CHECK_UNKNOWN, "Fix the listed problems, and check again.",
                     "The edges report too many problems to show all of them.");
    }
    if (duty_allows_send(g, s))
        build_pages(g, s, &f);
    JSON_PUT(w, KV("version", wire_str_or_empty(version, 64)), KV("expires_ms", expires_ms),
             KV("peers_missing", peers_missing), kv_bool("built", duty_allows_send(g, s)),
             kv_bool("no_alerts", no_alerts), KV("monitors", monitors),
             KV("repeated_ms", repeated_ms), KV("unposted_ms", unposted_ms));
    copy_receivers(t, report, w);
    copy_passwords(t, report, w);
    copy_paths(t, report, w, scratch);
    copy_posts(t, report, w);
    drill_status_copy(json_view_find(report, STR("drill")), w);
    json_key_object(w, "errors");
    JSON_VIEW_EACH (errors, it) {
        if (json_view_is(it, JSON_STRING) && it->text.n > 0 && it < errors->v + CONFIG_NODES_MAX)
            JSON_PUT(w, KV(it->key.p, wire_str_or_empty(it->text, 256)));
    }
    json_close_object(w);
    findings_write(w, &f);
    VEC_CLEAR(&f);
    return json_finish(w);
}

static struct probe *find_probe(const struct self_check *t, const struct stream *s)
{
    struct probe *p = NULL;

    HASH_FIND_STR(t->probes, s->uuid, p);
    return p;
}

void self_check_on_probe(struct global *g, struct stream *s, const struct json_view *report,
                         struct out *out)
{
    struct self_check *t = node_modules(g)->self_check;
    uint64_t id = 0;
    struct probe *p;

    if (t->arena == NULL || find_probe(t, s) != NULL ||
        JSON_GET(json_view_find(report, STR("probes")), NULL, INTO_HEX(node_name(g), &id)) < 0 ||
        id != t->id)
        return;
    p = ARENA_NEW(t->arena, struct probe);
    memcpy(p->stream, s->uuid, sizeof(p->stream));
    p->txn = global_txn(g, out);
    p->asked_mono_ms = s->probe_asked_mono_ms;
    p->latency_ms = -1;
    p->details = describe_probe(g, s, report, out_arena(out));
    t->bytes += p->details.n;
    HASH_ADD_STR(t->probes, stream, p);
    remember_users(s, report);
    if (t->unstored == NULL)
        t->unstored = p;
}

/* ---- the report ---- */

static void write_edge(const struct global *g, const struct stream *s, struct json_writer *w)
{
    const struct self_check *t = node_modules(g)->self_check;
    const struct probe *p = find_probe(t, s);
    bool is_heard = s->direct_mono_ms != 0;
    enum edge_contact contact = EDGE_DOWN;

    if (p != NULL)
        contact = EDGE_PROBED;
    else if (s->direct_mono_ms > t->began_mono_ms ||
             (s->direct_mono_ms == t->began_mono_ms && s->poll_request != 0))
        contact = EDGE_SLOW;
    json_open_object(w);
    JSON_PUT(w, KV("site", s->site->name), KV("group", s->group), KV("name", s->node),
             KV("contact", (unsigned)contact), kv_bool("duty", duty_allows_send(g, s)),
             KV("holder", duty_reported_lately(g, s) ? s->holder : ""));
    if (contact == EDGE_SLOW && node_context(g)->failing)
        json_put_bool(w, "rejected", true);
    json_put_nonempty(w, "standby_url", str_from(s->standby_url));
    if (is_heard)
        json_put_i64(w, "quiet_ms", node_now(g).mono_ms - s->direct_mono_ms);
    if (s->clock_known)
        json_put_i64(w, "ahead_ms", s->clock_ahead_ms);
    if (p != NULL) {
        json_put_i64(w, "latency_ms", p->latency_ms);
        json_put_raw(w, "probe", p->details);
    }
    json_close_object(w);
}

static void check_receivers(const struct global *g, struct findings *f, struct json_writer *w)
{
    const struct global_config *c = node_config(g);
    const struct outages *outages = outboxes_outages(g);
    struct receiver_reports all = {.key_id = receiver_reports_key_id(c->secret)};

    failed_deliveries_findings(g, own_name(g, f->arena), f);
    for (size_t i = 0; i < c->receivers.n; i++) {
        if (c->receivers.by_name[i]->n > 0)
            *VEC_PUSH(&all) =
                receiver_report_of(c->receivers.by_name[i], node_context(g)->files, c->secret);
    }
    for (const struct last_delivery *d = outages->deliveries; d != NULL && all.n > 0;
         d = d->hh.next) {
        const struct receiver *r = target_receiver(c, entry_recipient(d->entry), NULL);
        struct receiver_report *found =
            r != NULL ? bsearch(&r->name, all.v, all.n, sizeof(*all.v), order_by_str) : NULL;

        if (found != NULL)
            found->ago_ms = min_i64(found->ago_ms, node_now(g).mono_ms - d->mono_ms);
    }
    receiver_reports_write(w, &all, REPORTED_RECEIVERS_MAX);
    VEC_CLEAR(&all);
}

static void check_credentials(const struct global *g, struct findings *f, struct json_writer *w)
{
    const struct global_config *c = node_config(g);

    for (size_t i = 0; c->access != NULL && i < c->access->tokens.n; i++)
        credential_check_expiry(f, "at the global tier", c->access->tokens.v[i].name,
                                c->access->tokens.v[i].expires_wall_ms, node_now(g).wall_ms);
    password_reports_write(w, &node_context(g)->health.logins, c->secret);
    if (c->access != NULL && c->access->oidc != NULL)
        JSON_PUT(w, KV_HEX("client_secret",
                           oidc_secrets_fingerprint(c->access->oidc, node_context(g)->files,
                                                    c->secret, f->arena)));
}

static void check_node(const struct global *g, size_t firing, struct findings *f,
                       struct json_writer *w)
{
    const struct global_config *c = node_config(g);
    const char *node = own_name(g, f->arena);
    struct engine_health health = node_context(g)->health;

    health.store_failing |= node_context(g)->failing; /* A probe can be the first write to fail. */
    findings_add_health(f, node, &health, node_now(g).wall_ms, w);
    if (node_modules(g)->self_check->unstored != NULL && !health.store_failing)
        findings_add(f, CHECK_STORAGE, CHECK_WARNING, "Check the latency of the node's disk.",
                     "The database of %s is slow, which delays pages.", node);
    if (firing >= node_context(g)->limits.reports_max)
        findings_add(f, CHECK_STORAGE, CHECK_CRITICAL,
                     "Find the source of the alerts, or increase --alerts.max.",
                     "The limit of %zu alerts is reached on %s, so it rejects new ones.",
                     node_context(g)->limits.reports_max, node);
    for (size_t i = 0; i < c->files_n; i++) {
        if (c->files[i]->error.n > 0)
            findings_add(f, CHECK_CONFIGURATION, CHECK_WARNING,
                         "Correct the file and reload the node.",
                         "The file " STR_FMT " was rejected on %s: " STR_FMT,
                         STR_ARG(c->files[i]->name), node, STR_ARG(c->files[i]->error));
    }
    findings_add_blocked_udp(f, CHECK_NODES, node, global_cluster_gossip(g));
    node_events(g)->add_button_findings(g, f);
    safety_net_findings(g, f);
    edit_alarms_findings(g, f);
    data_loss_findings(g, f);
    check_receivers(g, f, w);
    check_credentials(g, f, w);
    findings_write(w, f);
}

static struct str write_report(const struct global *g, struct arena *a)
{
    struct findings f = {.arena = a};
    struct json_writer *w = json_start(a);
    size_t firing = 0;

    json_key_array(w, "edges");
    for (struct stream *s = stream_first(g); s != NULL; s = stream_next(s)) {
        firing += s->firing_n;
        s->probe_request = 0;
        if (!stream_is_replaced(s))
            write_edge(g, s, w);
    }
    json_close_array(w);
    check_node(g, firing, &f, w);
    VEC_CLEAR(&f);
    return json_finish(w);
}

int64_t self_check_run(struct global *g, struct out *out)
{
    struct self_check *t = node_modules(g)->self_check;
    struct buf sealed CLEARED = BUF_EMPTY;

    if (t->arena == NULL)
        return TIME_NEVER;
    for (; t->unstored != NULL && !node_is_committing(g, t->unstored->txn);
         t->unstored = t->unstored->hh.next)
        t->unstored->latency_ms = node_now(g).mono_ms - t->unstored->asked_mono_ms;
    if ((HASH_COUNT(t->probes) < t->awaited || t->unstored != NULL) &&
        node_now(g).mono_ms < t->began_mono_ms + PROBE_WAIT_MS)
        return t->began_mono_ms + PROBE_WAIT_MS;
    failed_deliveries_drop_repaired(g, out);
    /* The cluster may be unencrypted, and an error can quote a file. */
    if (aead_encrypt(&sealed, node_config(g)->secret, STATUS_REPORT_PURPOSE,
                     write_report(g, out_arena(out)))) {
        VEC_EACH (&t->askers, const struct asker, it) {
            if (str_eq_c(it->node, node_name(g)))
                status_on_report(g, it->node, it->check, buf_str(&sealed));
            else
                (void)global_cluster_send_status(g, it->node, it->check, buf_str(&sealed));
        }
    }
    end_check(t);
    return TIME_NEVER;
}
