/* Runs one site whose edges have a random routing tree, time intervals, an inhibition rule and
 * silences. Some receivers reject every notification. In every fourth seed with two edges, one edge
 * crashes, possibly in the middle of a notification. */
#include "tests/sim/workloads/verdicts.h"

#include "common/base/json/json.h"
#include "tests/sim/checks/check.h"

#include <stdio.h>

#define FIRST_MIN 3 /* Alerts start at this minute, when the cluster has settled. */
#define LAST_MIN 32 /* No alert starts to fire from this minute on. */
#define ALERTS 12

const char *const v_verdict_names[V_VERDICTS] = {
    [V_NONE] = "none",   [V_ENDED] = "ended before", [V_MUTED] = "muted",
    [V_KNOWN] = "known", [V_FAILED] = "failed",      [V_NOTIFIED] = "notified",
};

static const char *const label_names[V_LABELS] = {"alertname", "service", "severity", "team",
                                                  "instance"};
static const char *const alertnames[] = {"Up", "Disk", "Api"}, *const services[] = {"db", "web"},
                         *const severities[] = {"critical", "warning"},
                         *const teams[] = {"red", "green", "blue"};

const char *verdicts_label(const struct sim_alert *a, enum v_label label)
{
    const char *const values[V_LABELS] = {a->alertname, a->service, a->severity, a->team, a->aid};

    return values[label];
}

/* ---- Generating the configuration ---- */

static struct v_matcher random_matcher(struct rand *r)
{
    static const struct {
        const char *const *v;
        size_t n;
    } values[] = {{alertnames, ARRAY_SIZE(alertnames)},
                  {services, ARRAY_SIZE(services)},
                  {severities, ARRAY_SIZE(severities)},
                  {teams, ARRAY_SIZE(teams)}};
    struct v_matcher m = {.label = (enum v_label)rand_below(r, ARRAY_SIZE(values)),
                          .op = (enum v_op)rand_below(r, 3)};
    size_t n = values[m.label].n, first = rand_below(r, n);

    m.values[0] = values[m.label].v[first];
    m.values[1] = values[m.label].v[(first + 1) % n];
    return m;
}

static void add_matcher(struct buf *b, const struct v_matcher *m)
{
    static const char *const ops[] = {"=", "!=", "=~"};

    buf_add_fmt(b, "%s%s\"%s%s%s\"", label_names[m->label], ops[m->op], m->values[0],
                m->op == V_IS_ONE_OF ? "|" : "", m->op == V_IS_ONE_OF ? m->values[1] : "");
}

static struct v_route random_route(struct rand *r, const struct v_plan *p, bool may_fail,
                                   bool muting_changes)
{
    static const char *const hosts[] = {"well", "well", "well", "refuses", "fails"};
    int parent = p->routes_n == 0 ? -1 : (int)rand_below(r, (uint64_t)p->routes_n);
    /* A route inherits the settings that it does not override from its parent. */
    struct v_route x =
        parent < 0 ? (struct v_route){.by = BIT(V_ALERTNAME), .wait_s = 10} : p->routes[parent];

    x.parent = parent;
    x.matchers_n = parent < 0 ? 0 : 1 + rand_below(r, 2);
    for (size_t i = 0; i < x.matchers_n; i++)
        x.matchers[i] = random_matcher(r);
    x.continues = parent >= 0 && rand_chance(r, 4000);
    if (rand_chance(r, 5000))
        x.by = rand_chance(r, 2000) ? BIT(V_LABELS) - 1 : (unsigned)rand_below(r, BIT(V_INSTANCE));
    if (rand_chance(r, 5000))
        x.wait_s = (int)rand_between(r, 10, 20);
    if (parent < 0 || rand_chance(r, 5000))
        x.interval_min = muting_changes ? 1 : (int)rand_between(r, 1, 5);
    x.mute = parent >= 0 && muting_changes && rand_chance(r, 2000)
                 ? 1 + (int)rand_below(r, V_WINDOWS)
                 : 0;
    x.active = parent >= 0 && x.mute == 0 && muting_changes && rand_chance(r, 1500);
    x.hooks_n = 1 + (size_t)rand_chance(r, 3000);
    /* The host "fails" is used only if may_fail is set. Retries until the next flush would delay
     * the other edges of a cluster, and the failure is recorded only that late. */
    for (size_t i = 0; i < x.hooks_n; i++)
        x.hosts[i] = hosts[rand_below(r, ARRAY_SIZE(hosts) - !may_fail)];
    x.send_resolved = rand_chance(r, 7500);
    return x;
}

static void add_route(struct buf *b, const struct v_plan *p, int i)
{
    const struct v_route *r = &p->routes[i], *up = i > 0 ? &p->routes[r->parent] : NULL;
    bool any = false;

    buf_add_fmt(b, "{receiver: r%d", i);
    for (size_t k = 0; k < r->matchers_n; k++) {
        buf_add_str(b, k == 0 ? STR(", matchers: ['") : STR("', '"));
        add_matcher(b, &r->matchers[k]);
    }
    if (r->matchers_n > 0)
        buf_add_str(b, STR("']"));
    if (up == NULL || r->by != up->by) {
        buf_add_str(b, STR(", group_by: ["));
        for (int l = 0; l < V_LABELS && r->by != BIT(V_LABELS) - 1; l++) {
            if ((r->by & BIT(l)) != 0)
                buf_add_fmt(b, "%s,", label_names[l]);
        }
        buf_add_str(b, r->by == BIT(V_LABELS) - 1 ? STR("'...']") : STR("]"));
    }
    if (up == NULL || r->wait_s != up->wait_s)
        buf_add_fmt(b, ", group_wait: %ds", r->wait_s);
    if (up == NULL || r->interval_min != up->interval_min)
        buf_add_fmt(b, ", group_interval: %dm", r->interval_min);
    if (r->continues)
        buf_add_str(b, STR(", continue: true"));
    if (r->mute > 0)
        buf_add_fmt(b, ", mute_time_intervals: [w%d]", r->mute);
    if (r->active > 0)
        buf_add_fmt(b, ", active_time_intervals: [w%d]", r->active);
    buf_add_str(b, STR(", routes: ["));
    for (int k = i + 1; k < p->routes_n; k++) {
        if (p->routes[k].parent != i)
            continue;
        if (any)
            buf_add_str(b, STR(",\n  "));
        any = true;
        add_route(b, p, k);
    }
    buf_add_str(b, STR("]}"));
}

static void add_receivers(struct buf *b, const struct v_plan *p)
{
    buf_add_str(b, STR("receivers:\n"));
    for (int i = 0; i < p->routes_n; i++) {
        const struct v_route *r = &p->routes[i];

        buf_add_fmt(b, "- {name: r%d, webhook_configs: [", i);
        for (size_t k = 0; k < r->hooks_n; k++)
            buf_add_fmt(b, "%s{url: 'http://%s/%d', send_resolved: %s}", k > 0 ? ", " : "",
                        r->hosts[k], i, r->send_resolved ? "true" : "false");
        buf_add_str(b, STR("]}\n"));
    }
}

struct v_plan *verdicts_plan(struct sim *s)
{
    static const struct {
        const char *name;
        enum receiver_mode mode;
    } hosts[] = {{"well", RECEIVER_HEALTHY}, {"refuses", RECEIVER_4XX}, {"fails", RECEIVER_5XX}};
    struct v_plan *p = xcalloc(1, sizeof(*p));
    struct rand *r = &s->rand.topology;
    /* A change in muting can bring forward a flush that is due more than half a minute later. So
     * either the group interval is one minute and no flush is that far away, or muting never
     * changes. */
    bool muting_changes = s->o.seed % 2 == 0;
    struct buf b CLEARED = BUF_EMPTY;

    for (int n = (int)rand_between(r, 1, V_ROUTES_MAX); n > 0; n--) {
        struct v_route x = random_route(r, p, muting_changes && s->edges_n == 1, muting_changes);

        p->routes[p->routes_n++] = x;
    }
    p->silences_n = rand_below(r, V_SILENCES_MAX + 1);
    for (size_t i = 0; i < p->silences_n + V_WINDOWS; i++) {
        int from = (int)rand_between(r, FIRST_MIN, LAST_MIN);
        struct v_window w = {from, from + (int)rand_between(r, 1, 15)};

        if (!muting_changes)
            w = (struct v_window){0, 59};

        if (i < V_WINDOWS)
            p->windows[i] = w;
        else
            p->silences[i - V_WINDOWS] = (struct v_silence){w, random_matcher(r)};
    }
    buf_add_str(&b, STR("time_intervals:\n"));
    for (int i = 0; i < V_WINDOWS; i++)
        buf_add_fmt(&b,
                    "- {name: w%d, time_intervals: [{times: [{start_time: '00:%02d', end_time: "
                    "'00:%02d'}]}]}\n",
                    i + 1, p->windows[i].from, p->windows[i].to);
    buf_add_str(&b, STR("inhibit_rules: [{source_matchers: ['alertname=\"Up\"'], target_matchers: "
                        "['severity=\"warning\"'], equal: [service]}]\nroute:\n  "));
    add_route(&b, p, 0);
    buf_add_char(&b, '\n');
    add_receivers(&b, p);
    p->yml = xstrndup(b.p, b.n);
    for (size_t i = 0; i < ARRAY_SIZE(hosts); i++) {
        struct sim_receiver *to = &s->receivers[s->receivers_n++];

        (void)snprintf(to->name, sizeof(to->name), "%s", hosts[i].name);
        to->mode = hosts[i].mode;
    }
    if (s->o.trace)
        printf("%s", p->yml);
    return p;
}

void verdicts_plan_free(struct v_plan *p)
{
    if (p == NULL)
        return;
    free(p->yml);
    free(p);
}

/* ---- Workload ---- */

/* Makes the alert fire or resolve, and posts it to all edges. A resolve is sent only once, because
 * a resent resolve would create a new group at an arbitrary time. */
static void set_firing(struct sim *s, struct sim_alert *a, bool firing)
{
    work_set_firing(s, a, firing);
    a->resend_until = s->now;
    for (int k = 0; k < s->edges_n; k++)
        work_post_alert(s, a, k);
}

/* e->a is the index of the alert. */
static void on_resolve(struct sim *s, struct sim_event *e)
{
    set_firing(s, &s->alerts.v[e->a], false);
}

static void on_fire(struct sim *s, struct sim_event *e)
{
    struct rand *r = &s->rand.work;
    int64_t ms = rand_chance(r, 2500) ? 3 * MS_PER_S : rand_between(r, 1, 12) * MS_PER_MIN;
    int64_t next = s->now + (ms / MS_PER_MIN + rand_between(r, 1, 6)) * MS_PER_MIN;

    set_firing(s, &s->alerts.v[e->a], true);
    /* Some last episodes continue until the end of the run. */
    if (rand_chance(r, 9000) || next < LAST_MIN * MS_PER_MIN)
        sim_schedule(s, s->now + ms, on_resolve)->a = e->a;
    if (next < LAST_MIN * MS_PER_MIN)
        sim_schedule(s, next, on_fire)->a = e->a;
}

static void on_resend(struct sim *s, struct sim_event *e UNUSED)
{
    work_post(s, 0);
    sim_schedule(s, s->now + MS_PER_MIN, on_resend);
}

/* e->a is the index of the silence. */
static void on_silence(struct sim *s, struct sim_event *e)
{
    const struct v_silence *x = &s->plan->silences[e->a];
    struct json_writer w;
    struct buf b;

    json_begin(&w, &b);
    json_key_array(&w, "matchers");
    json_open_object(&w);
    json_put_str(&w, "name", str_from(label_names[x->matcher.label]));
    json_key(&w, "value");
    if (x->matcher.op == V_IS_ONE_OF)
        json_add_str(&w, arena_fmt(s->arena, "%s|%s", x->matcher.values[0], x->matcher.values[1]));
    else
        json_add_str(&w, str_from(x->matcher.values[0]));
    json_put_bool(&w, "isRegex", x->matcher.op == V_IS_ONE_OF);
    json_put_bool(&w, "isEqual", x->matcher.op != V_IS_NOT);
    json_close_object(&w);
    json_close_array(&w);
    json_put_time(&w, "startsAt", SIM_WALL_START);
    json_put_time(&w, "endsAt", SIM_WALL_START + x->when.to * MS_PER_MIN);
    json_put_str(&w, "createdBy", STR("ann"));
    json_put_str(&w, "comment", STR("planned"));
    (void)json_end(&w);
    for (int k = 0; k < s->edges_n; k++) /* An edge that is down gets the silence from its peer. */
        (void)net_web(s, k, "POST", "/api/v2/silences", "", b.p, "ann");
    buf_clear(&b);
}

static void on_crash(struct sim *s, struct sim_event *e)
{
    (void)fault_begin(s,
                      &(struct sim_fault){.kind = MARK_FAULT_CRASH, .node = (int)e->a, .other = -1},
                      TIME_NEVER);
}

static void plan_crash(struct sim *s)
{
    struct rand *r = &s->rand.nemesis;
    int64_t at = rand_between(r, 5 * MS_PER_MIN, 25 * MS_PER_MIN);

    sim_schedule(s, at, on_crash)->a = rand_below(r, (uint64_t)s->edges_n);
}

struct sim *verdicts_run(const struct sim_options *o)
{
    struct sim_options own = *o;
    struct rand *r;
    struct sim *s;

    own.sites = own.globals = 1;
    own.edges = o->seed % 3 == 0 ? 1 : 2;
    s = sim_new(&own);
    s->loss_per_10000 = s->dup_per_10000 = 0;
    r = &s->rand.work;
    for (size_t i = 0; i < ALERTS; i++) {
        const char *name = alertnames[rand_below(r, ARRAY_SIZE(alertnames))];

        (void)work_alert(s, 0, name, services[rand_below(r, ARRAY_SIZE(services))],
                         teams[rand_below(r, ARRAY_SIZE(teams))],
                         strcmp(name, "Up") == 0
                             ? "critical"
                             : severities[rand_below(r, ARRAY_SIZE(severities))]);
        sim_schedule(s, rand_between(r, FIRST_MIN, 15) * MS_PER_MIN, on_fire)->a = i;
    }
    for (size_t i = 0; i < s->plan->silences_n; i++)
        sim_schedule(s, max_i64(s->plan->silences[i].when.from, 1) * MS_PER_MIN, on_silence)->a = i;
    sim_schedule(s, MS_PER_MIN + 5 * MS_PER_S, on_resend);
    if (o->faults && s->edges_n > 1 && o->seed % 4 == 0)
        plan_crash(s);
    sim_run_until(s, V_MINUTES * MS_PER_MIN - MS_PER_S);
    s->h.end_at = s->now;
    for (int i = 0; i < s->nodes_n; i++) {
        if (s->nodes[i].engine != NULL)
            sim_mix(s, engine_digest(s->nodes[i].engine));
    }
    check_all(s);
    return s;
}
