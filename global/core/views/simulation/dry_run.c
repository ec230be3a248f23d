#include "global/core/views/simulation/dry_run.h"

#include "common/base/json/json_fields.h"
#include "common/base/mono_origin.h"
#include "common/base/vec.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/model/site_label.h"
#include "common/core/mute/silence.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/options.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/reported_alert_row.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stale_reports.h"
#include "global/core/config/config.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "global/core/incidents/lifecycle/force_resolve.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/paging/pages.h"
#include "global/core/incidents/paging/reconcile.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/incidents/silences/silences.h"

#include <assert.h>
#include <errno.h>

#define NODE_NAME "dry-run"
#define TABLE_SIZE_MAX 10000000

/* An input that is applied within an engine step. */
typedef void (*action_fn)(struct global *g, void *arg, struct out *out);

struct dry_run {
    struct dry_run_options options;
    /* A shallow copy of options.config without the disabled features. Its last reference is never
     * released, because it owns nothing. */
    struct global_config config;
    struct engine *engine;
    struct global *node;
    struct arena *arena;
    struct now now;
    int64_t wake_mono_ms;
    action_fn action;
    void *action_arg;
    uint64_t uncommitted_txn; /* 0 if every transaction is committed. */
    struct {
        uint64_t *v;
        size_t n, cap;
    } sends; /* The requests that have not been answered yet. */
};

/* ---- reporting pages ---- */

static struct dry_run_position position_of(const struct global *g, const struct incident *i,
                                           const struct position *at)
{
    return (struct dry_run_position){.team = phase_team(g, i, at->phase),
                                     .policy = phase_policy(g, i, at->phase),
                                     .round = at->round - at->first_round + 1,
                                     .step = (unsigned)at->step + 1};
}

struct dry_run_position dry_run_position_of(const struct global *g, const struct incident *i)
{
    return position_of(g, i, &i->facts.shared.at);
}

static const struct page *find_sent_page(const struct global *g, const struct ledger_row *row)
{
    const struct incident *i = incident_get(g, row->incident);
    const struct page *p;

    if (i == NULL)
        return NULL;
    TAILQ_FOREACH (p, &i->pages, link) {
        if (outbox_is_in_flight(&p->outgoing) && str_eq(p->outgoing.attempt.entry, row->what) &&
            str_eq_c(row->reason, p->reason.text))
            return p;
    }
    return NULL;
}

static const char *method_of(const struct receiver_integration *to)
{
    if (to->is_call)
        return "call";
    if (sms_gateway_of(to->integration, to->config) != NULL)
        return "sms";
    return strcmp(to->integration->name, "twilio") == 0 ? "sms" : to->integration->name;
}

static void report_page(const struct dry_run *d, const struct ledger_row *row)
{
    const struct page *p = find_sent_page(d->node, row);
    struct dry_run_page page;

    if (p == NULL)
        return;
    page = (struct dry_run_page){.wall_ms = d->now.wall_ms,
                                 .node = d->node,
                                 .incident = p->incident,
                                 .incident_id = row->incident,
                                 .team = p->incident->team,
                                 .at = position_of(d->node, p->incident, &p->at),
                                 .position = &p->at,
                                 .integration = p->outgoing.attempt.to,
                                 .method = method_of(p->outgoing.attempt.to),
                                 .reason = row->reason,
                                 .low_urgency = incident_is_low_urgency(d->node, p->incident),
                                 .continues_open_page = p->outgoing.call.continues_open_page,
                                 .digest = p->outgoing.digest_id};
    page.receiver = target_receiver(&d->config, row->target, &page.user);
    d->options.on_page(&page, d->options.arg);
}

/* ---- driving the engine ---- */

static void on_tick(struct global *g, void *arg, struct out *out)
{
    struct dry_run *d = arg;
    action_fn action = d->action;

    d->node = g;
    d->action = NULL;
    if (action != NULL)
        action(g, d->action_arg, out);
}

static void feed(struct dry_run *d, struct engine_input in)
{
    struct engine_output o;

    in.now = d->now;
    arena_reset(d->arena);
    o = engine_step(d->engine, &in, d->arena);
    d->wake_mono_ms = o.wake_mono_ms;
    if (o.rows_n > 0)
        d->uncommitted_txn = o.txn;
    for (size_t n = 0; n < o.sends_n; n++) {
        if (!o.sends[n].cancel)
            *VEC_PUSH(&d->sends) = o.sends[n].id;
    }
    for (size_t n = 0; d->node != NULL && n < o.ledger_n; n++) {
        if (d->options.on_decision != NULL)
            d->options.on_decision(d->node, &o.ledger[n], d->options.arg);
        if (d->options.on_page != NULL && o.ledger[n].verdict == LEDGER_PAGE_SENT)
            report_page(d, &o.ledger[n]);
    }
}

/* Answers all requests and commits all transactions, including those that result from doing so. */
static void settle(struct dry_run *d)
{
    while (d->sends.n > 0 || d->uncommitted_txn != 0) {
        uint64_t txn;

        for (size_t n = 0; n < d->sends.n; n++)
            feed(d, (struct engine_input){.kind = ENGINE_DELIVERED,
                                          .delivery = {.send_id = d->sends.v[n], .status = 200}});
        d->sends.n = 0;
        txn = d->uncommitted_txn;
        d->uncommitted_txn = 0;
        if (txn != 0)
            feed(d, (struct engine_input){.kind = ENGINE_STORED, .stored = {txn, STORE_OK}});
    }
}

static void tick(struct dry_run *d, action_fn action, void *arg)
{
    d->action = action;
    d->action_arg = arg;
    feed(d, (struct engine_input){.kind = ENGINE_TICK});
    d->action_arg = NULL;
    /* The input can make a step due, which must run before the next input at the same time. */
    if (action != NULL && d->wake_mono_ms <= d->now.mono_ms)
        feed(d, (struct engine_input){.kind = ENGINE_TICK});
    settle(d);
}

static void add_time(struct dry_run *d, int64_t ms)
{
    d->now.mono_ms += max_i64(ms, 0);
    d->now.wall_ms += max_i64(ms, 0);
}

bool dry_run_step(struct dry_run *d, int64_t until_wall_ms)
{
    int64_t left_ms = until_wall_ms - d->now.wall_ms, wait_ms = d->wake_mono_ms - d->now.mono_ms;

    if (d->wake_mono_ms == TIME_NEVER || wait_ms > max_i64(left_ms, 0)) {
        add_time(d, left_ms);
        return false;
    }
    add_time(d, wait_ms);
    tick(d, NULL, NULL);
    return true;
}

void dry_run_advance(struct dry_run *d, int64_t until_wall_ms)
{
    while (dry_run_step(d, until_wall_ms))
        continue;
}

int64_t dry_run_now(const struct dry_run *d)
{
    return d->now.wall_ms;
}

const struct global *dry_run_node(const struct dry_run *d)
{
    return d->node;
}

/* ---- construction ---- */

static void load_state(struct global *g, void *arg, struct out *out)
{
    const struct dry_run_options *o = arg;

    for (size_t n = 0; n < o->overrides.n; n++) {
        struct override copy = o->overrides.v[n];

        if (!copy.cancelled && copy.ends_wall_ms > o->start_wall_ms)
            (void)override_create(g, &copy, out);
    }
    for (size_t n = 0; n < o->silences_n; n++) {
        struct err err;

        (void)silence_set_merge(global_silences_set(g), o->silences[n], node_now(g), &err);
    }
}

static void copy_config(struct global_config *to, const struct global_config *from)
{
    *to = *from;
    to->refs = 1;
    to->nodes_n = 0;
    to->secret = STR("the key of a node without peers");
    to->heartbeats = (struct monitor_rules){0};
    to->snitch = (struct snitch_config){0};
    to->pagerduty = (struct pagerduty_acks_config){0};
    to->shift_notices = (struct shift_notices_config){.skips_announcements = true};
    /* An incident that can no longer reopen affects no page, so it would only use memory. */
    to->retention_ms = min_i64(from->retention_ms, 2 * from->reopen_window_ms + MS_PER_H);
}

struct dry_run *dry_run_new(const struct dry_run_options *options)
{
    struct dry_run *d = xcalloc(1, sizeof(*d));

    d->options = *options;
    copy_config(&d->config, global_config_ref(options->config));
    if (options->skips_group_wait)
        d->config.group_wait_ms = 0;
    d->arena = arena_new(KIB(64));
    d->now = (struct now){.mono_ms = MONO_ORIGIN_MS, .wall_ms = options->start_wall_ms};
    d->engine =
        options->new_engine(&(struct global_options){.node = NODE_NAME,
                                                     .zones = options->zones,
                                                     .limits = {.reports_max = TABLE_SIZE_MAX,
                                                                .incidents_max = TABLE_SIZE_MAX,
                                                                .mirrors_max = TABLE_SIZE_MAX},
                                                     .dry_run = {.on_tick = on_tick, .arg = d}});
    feed(d, (struct engine_input){.kind = ENGINE_CONFIG,
                                  .global_config = global_config_ref(&d->config)});
    feed(d, (struct engine_input){.kind = ENGINE_START,
                                  .start = {.fresh = true,
                                            .uuid = "00000000-0000-4000-8000-000000000000",
                                            .boot = "0000000000000000"}});
    tick(d, load_state, &d->options);
    return d;
}

void dry_run_free(struct dry_run *d)
{
    if (d == NULL)
        return;
    engine_free(d->engine);
    global_config_unref(d->options.config);
    arena_free(d->arena);
    VEC_CLEAR(&d->sends);
    free(d);
}

/* ---- alerts ---- */

/* Returns the site's only stream, or NULL if there are too many sites. The stream has no timers, so
 * it stays live and keeps its paging duty without any heartbeat. */
static struct stream *connect_site(struct global *g, struct str name, struct out *out)
{
    const struct site *site = site_find(g, name);
    struct engine_request r = {.who.identity = {.group = IDENTITY_GROUP_DEFAULT, .node = "edge"}};
    struct stream *s;

    if (site != NULL)
        return TAILQ_FIRST(&site->streams);
    if (stream_count(g) >= GLOBAL_STREAMS_MAX)
        return NULL;
    memcpy(r.who.identity.site, name.p, name.n);
    s = stream_open(g, &r, arena_fmt(out_arena(out), "%zu", stream_count(g)), out);
    assert(s != NULL);
    s->settled = true;
    s->at.epoch = s->high_epoch = 1;
    (void)duty_grant(g, s, STR(NODE_NAME), str_from(node_context(g)->boot), node_now(g).mono_ms,
                     out);
    duty_make_permanent(g, s);
    return s;
}

static void receive_up_to(const struct global *g, struct stream *s, uint64_t seq)
{
    s->last_heard_mono_ms = s->site->last_heard_mono_ms = node_now(g).mono_ms;
    s->high = s->at.cursor = seq;
    s->stored = s->at;
}

struct alert_input {
    const struct dry_run_alert *alert;
    uint64_t fp;
    const struct stream *stream;
};

static void apply_alert(struct global *g, void *arg, struct out *out)
{
    struct alert_input *in = arg;
    const struct dry_run_alert *a = in->alert;
    struct stream *s = connect_site(g, a->site, out);
    const struct report *report = s != NULL ? report_find(s, in->fp) : NULL;
    bool was_firing = report != NULL && report->s.firing;
    struct now now = node_now(g);
    struct report_state row;

    in->stream = s;
    if (s == NULL || (a->resolved && !was_firing))
        return;
    receive_up_to(g, s, s->at.cursor + 1);
    row = (struct report_state){
        .gap_ms = -1,
        .epoch = s->at.epoch,
        .seq = s->at.cursor,
        .episode = was_firing ? report->s.episode : s->at.cursor,
        .firing = !a->resolved,
        .suppressed = a->suppressed,
        .labels = labels_at_site(out_arena(out), a->labels, a->site),
        .starts_wall_ms = was_firing ? report->s.starts_wall_ms : now.wall_ms,
        .ends_wall_ms = a->resolved ? now.wall_ms : 0,
        .first_seen_wall_ms = was_firing ? report->s.first_seen_wall_ms : now.wall_ms,
        .transitions = was_firing ? report->s.transitions + 1 : 1};
    (void)report_apply(g, s, in->fp, &row, out);
}

const struct incident *dry_run_alert(struct dry_run *d, const struct dry_run_alert *alert)
{
    struct alert_input in = {.alert = alert,
                             .fp = alert->fp != 0 ? alert->fp : labels_fingerprint(alert->labels)};
    const struct report *report;

    assert(identity_name_valid(alert->site));
    tick(d, apply_alert, &in);
    report = in.stream != NULL ? report_find(in.stream, in.fp) : NULL;
    return report != NULL ? report->incident : NULL;
}

struct batch_input {
    struct str site, text;
    struct err *err;
    int result;
};

static int apply_rows(struct global *g, const struct batch_input *in, struct out *out)
{
    struct stream *s = connect_site(g, in->site, out);
    const struct json_view *batch = NULL, *rows = NULL;
    uint64_t last = 0;

    if (s == NULL)
        return err_set(in->err, -E2BIG, "too many sites (maximum %d)", GLOBAL_STREAMS_MAX);
    if (json_view_parse_object(in->text, out_arena(out), &batch, in->err) < 0 ||
        JSON_GET(batch, in->err, INTO("to", &last), INTO_ARRAY("rows", &rows)) < 0)
        return -EINVAL;
    receive_up_to(g, s, last);
    JSON_VIEW_EACH (rows, row) {
        struct report_row_limits limits = {0};
        struct report_state state;
        uint64_t fp = 0;

        if (JSON_GET(row, in->err, INTO_HEX("fp", &fp)) < 0 ||
            report_row_read(row, in->site, out_arena(out), &state, &limits, in->err) < 0)
            return -EINVAL;
        hub_place_row(g, s, &state, out_arena(out));
        state.epoch = s->at.epoch;
        (void)report_apply(g, s, fp, &state, out);
    }
    reports_review_site(g, s->site, out);
    return 0;
}

static void apply_batch(struct global *g, void *arg, struct out *out)
{
    struct batch_input *in = arg;

    in->result = apply_rows(g, in, out);
}

int dry_run_batch(struct dry_run *d, struct str site, struct str batch, struct err *err)
{
    struct batch_input in = {.site = site, .text = batch, .err = err};

    assert(identity_name_valid(site));
    tick(d, apply_batch, &in);
    return in.result;
}

const struct report *dry_run_report(const struct dry_run *d, struct str site, uint64_t fp)
{
    const struct site *found = site_find(d->node, site);

    return found != NULL ? report_find(TAILQ_FIRST(&found->streams), fp) : NULL;
}

/* ---- user actions ---- */

struct answer_input {
    struct str incident_id;
    struct message_ref message;
};

static void apply_answer(struct global *g, void *arg, struct out *out)
{
    const struct answer_input *in = arg;
    struct incident *i = incident_get(g, in->incident_id);
    struct answer_scope scope;

    if (i == NULL || !incident_accepts_answers(g, i))
        return;
    scope = answer_scope(g, i, in->message);
    if (scope.outdated == NULL)
        incident_answer(g, i, in->message.user, STR_EMPTY, 0, scope, out);
}

void dry_run_answer(struct dry_run *d, struct str incident_id, struct str user,
                    int64_t sent_wall_ms)
{
    struct answer_input in = {incident_id, {.user = user, .sent_wall_ms = sent_wall_ms}};

    tick(d, apply_answer, &in);
}

struct user_input {
    void (*apply)(struct global *g, struct incident *i, struct str user, struct str comment,
                  struct out *out);
    struct str user;
    struct incident *incident;
};

static void apply_user_input(struct global *g, void *arg, struct out *out)
{
    const struct user_input *in = arg;

    in->apply(g, in->incident, arena_str(out_arena(out), in->user), STR_EMPTY, out);
}

static bool act(struct dry_run *d, struct str incident_id, struct user_input in)
{
    in.incident = incident_get(d->node, incident_id);
    if (in.incident == NULL || in.incident->facts.resolved)
        return false;
    tick(d, apply_user_input, &in);
    return true;
}

bool dry_run_acknowledge(struct dry_run *d, struct str incident_id, struct str user)
{
    return act(d, incident_id, (struct user_input){.apply = incident_acknowledge, .user = user});
}

static void unacknowledge(struct global *g, struct incident *i, struct str user, struct str comment,
                          struct out *out)
{
    if (!incident_acked(i))
        return;
    incident_revoke_acks(g, i, user, comment.p, out);
    incident_restart_run(g, i, user);
}

bool dry_run_unacknowledge(struct dry_run *d, struct str incident_id, struct str user)
{
    return act(d, incident_id, (struct user_input){.apply = unacknowledge, .user = user});
}

bool dry_run_resolve(struct dry_run *d, struct str incident_id, struct str user)
{
    return act(d, incident_id, (struct user_input){.apply = incident_force_resolve, .user = user});
}
