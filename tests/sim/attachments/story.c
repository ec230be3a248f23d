/* Plays a planned story through the public APIs, and records the responses and messages. */
#include "tests/sim/attachments/story.h"

#include "common/base/json/json_fields.h"
#include "tests/sim/twilio.h"

#include <stdio.h>

static int second_of(const struct sim *s)
{
    return (int)(s->now / MS_PER_S);
}

static struct sim_alert *alert_of(struct sim *s, int incident, int host)
{
    return &s->alerts.v[incident * HOSTS + host];
}

/* ---- Configuration ---- */

/* The users of team t1 are t1u0 and t1u1, and each has a receiver with the same name. */
static void add_people(struct buf *b, const struct story *story)
{
    buf_add_str(b, STR("receivers:\n- {name: root, webhook_configs: [{url: 'http://root/'}]}\n"));
    for (int n = 0; n < 2 * INCIDENTS; n++)
        buf_add_fmt(b,
                    "- {name: t%du%d, digest: false, webhook_configs: [{url: 'http://hook/'}]}\n",
                    n / 2, n % 2);
    buf_add_str(b, STR("users:\n- {name: olga, notify: [{receiver: root}]}\n"));
    for (int n = 0; n < 2 * INCIDENTS; n++)
        buf_add_fmt(b, "- {name: t%du%d, notify: [{receiver: t%du%d}]}\n", n / 2, n % 2, n / 2,
                    n % 2);
    buf_add_str(b, STR("schedules:\n"));
    for (int n = 0; n < INCIDENTS; n++) {
        int minute = story->incidents[n].handoff / 60;

        buf_add_fmt(b,
                    "- {name: s%d, time_zone: UTC, layers: [{users: [t%du0, t%du1],\n"
                    "   start: '2025-12-31 %02d:%02d', every: 1d}]}\n",
                    n, n, n, minute / 60, minute % 60);
    }
}

static void add_global_yml(struct buf *b, const struct sim *s)
{
    add_people(b, s->o.state);
    buf_add_str(b, STR("outage_alarm: {enabled: true}\n"
                       "escalation_policies:\n"
                       "- {name: p, steps: [{notify: [{role: primary}], delay: 2m}], repeat: 9}\n"
                       "teams:\n"
                       "- {name: root, escalation_policy: p, members: [olga],\n"
                       "   roles: {primary: root}}\n"));
    for (int n = 0; n < INCIDENTS; n++)
        buf_add_fmt(b,
                    "- {name: t%d, owns: ['team=\"t%d\"'], members: [t%du0, t%du1],\n"
                    "   roles: {primary: s%d}}\n",
                    n, n, n, n, n);
}

static void add_standby_yml(struct buf *b, const struct sim *s UNUSED)
{
    buf_add_str(b, STR("receivers:\n"
                       "- {name: local, digest: false, webhook_configs: [{url: 'http://local/'}]}\n"
                       "standby: {steps: [{notify: [{receiver: local}], delay: 2m}]}\n"));
}

/* ---- Receivers ---- */

static struct str field(struct str json, const char *name)
{
    char open[32];

    (void)snprintf(open, sizeof(open), "\"%s\":\"", name);
    return text_between(json, str_from(open), STR("\""));
}

static unsigned listed_hosts(struct sim *s, struct str body, int incident)
{
    struct json_object *o = NULL, *alerts = NULL;
    unsigned hosts = 0;

    if (json_parse(body, (struct json_opt){0}, &o, NULL) < 0 ||
        json_get_array(o, "alerts", &alerts, NULL) < 0)
        abort();
    JSON_EACH (alerts, it) {
        struct str alert = str_from(json_object_to_json_string_ext(it.o, JSON_C_TO_STRING_PLAIN));

        if (!str_eq_c(field(alert, "status"), "firing") ||
            str_contains(alert, STR("\"suppressed\":true")))
            continue;
        for (int host = 0; host < HOSTS; host++)
            hosts |= str_eq_c(field(alert, "instance"), alert_of(s, incident, host)->aid) << host;
    }
    json_object_put(o);
    return hosts;
}

static void record_page(struct sim *s, const struct sim_node *from, struct str body)
{
    struct story *story = s->o.state;
    struct str name = field(body, "alertname"), reason = field(body, "reason");
    struct page *p = VEC_PUSH(&story->pages);

    *p = (struct page){.t = second_of(s),
                       .subject = ABOUT_OTHER_ALARM,
                       .from_edge = from->edge,
                       .is_for_new_alerts = str_starts(reason, STR("new_alerts")),
                       .is_for_ended_answer = str_starts(reason, STR("ack_ended"))};
    str_copy(p->link, sizeof(p->link), field(body, "url"));
    if (str_eq_c(name, "TocsinOutageAcrossTeams")) {
        p->subject = ABOUT_OUTAGE_ALARM;
        str_copy(story->alarm_id, sizeof(story->alarm_id), field(body, "incident"));
    } else if (name.n == 2 && name.p[0] == 'A') {
        struct story_incident *in = &story->incidents[name.p[1] - '0'];

        p->subject = name.p[1] - '0';
        p->hosts = listed_hosts(s, body, p->subject);
        if (!from->edge)
            str_copy(in->id, sizeof(in->id), field(body, "incident"));
    }
    sim_trace(s, "story    %s pages " STR_FMT " for " STR_FMT ", hosts %#x (" STR_FMT ")", from->id,
              STR_ARG(field(body, "receiver")), STR_ARG(name), p->hosts, STR_ARG(reason));
}

static void record_update(struct sim *s, struct str body)
{
    struct story *story = s->o.state;
    struct str to = field(body, "receiver");

    for (size_t i = 0; i < story->actions.n && !str_eq_c(to, "root"); i++) {
        if (!str_contains(body, arena_fmt(s->arena, "comment %zu.", i)))
            continue;
        sim_trace(s, "story    " STR_FMT " receives comment %zu", STR_ARG(to), i);
        *VEC_PUSH(&story->updates) = (struct update){
            .t = second_of(s), .team = to.p[1] - '0', .shift = to.p[3] - '0', .action = i};
    }
}

static void on_delivered(struct sim *s, struct sim_event *e)
{
    provider_respond(s, e->node, e->a, 200);
}

static void receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    sim_schedule_for(s, s->now + 50, on_delivered, from)->a = send->id;
    if (str_eq_c(field(send->body, "notification_reason"), "update"))
        record_update(s, send->body);
    else if (str_eq_c(field(send->body, "event"), "page"))
        record_page(s, from, send->body);
}

/* ---- Responders ---- */

static void send_request(struct sim *s, size_t action, const char *path, const char *query,
                         const char *body, const char *user);

static void on_response(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct story *story = s->o.state;
    struct action *a = &story->actions.v[c->tag];
    struct str answer = {c->answer, c->answer_n};
    struct str skipped = text_between(answer, STR("\"skipped\":["), STR("]"));

    a->status = outcome == SEND_ANSWERED ? c->status : 0;
    if (a->status == 421 && !a->is_redirected) { /* Without a cluster, it names the paging node. */
        a->is_redirected = true;
        a->node = sim_node_by_name(s, arena_str(s->arena, field(answer, "node")).p);
        send_request(s, c->tag, c->path, c->query, c->body, c->user[0] != '\0' ? c->user : NULL);
        return;
    }
    a->done = (int)(max_i64(s->now, s->nodes[c->to].paused_until) / MS_PER_S) + 1;
    if (a->status == 200 || a->status == 202)
        a->response = a->status == 200 ? CONFIRMED : STORED;
    else if (outcome == SEND_NOT_SENT || a->status / 100 == 4)
        a->response = NOT_APPLIED;
    for (int n = 0; n < INCIDENTS; n++) {
        if (str_contains(skipped, str_from(story->incidents[n].id)))
            a->targets &= ~ONE(n);
    }
    a->lists_alarm &= !str_contains(skipped, str_from(story->alarm_id));
    sim_trace(s, "story    action %zu for A%d gets status %d " STR_FMT, c->tag, a->incident,
              a->status, STR_ARG(a->status / 100 == 2 ? skipped : str_sub(answer, 0, 200)));
}

static void send_request(struct sim *s, size_t action, const char *path, const char *query,
                         const char *body, const char *user)
{
    const struct story *story = s->o.state;
    struct sim_call *c = net_web(s, story->actions.v[action].node, "POST", path, query, body, user);

    c->tag = action;
    c->on_answer = on_response;
}

/* Lists the incidents that have paged and still fire, and the outage alarm. */
static void add_targets(struct buf *body, const struct story *story, struct action *a)
{
    const char *separator = "";

    buf_add_str(body, STR(",\"incidents\":["));
    for (int n = 0; n < INCIDENTS; n++) {
        if (story->incidents[n].id[0] == '\0' || story->incidents[n].firing[a->t] == 0)
            a->targets &= ~ONE(n);
        if ((a->targets & ONE(n)) == 0)
            continue;
        buf_add_fmt(body, "%s\"%s\"", separator, story->incidents[n].id);
        separator = ",";
    }
    a->lists_alarm = story->alarm_id[0] != '\0' && story->fate != CAUSE_IS_ATTACHED;
    if (a->lists_alarm)
        buf_add_fmt(body, "%s\"%s\"", separator, story->alarm_id);
    buf_add_char(body, ']');
}

/* Returns the query of the link in the latest personal page, or NULL if there is none. */
static const char *choose_link(const struct story *story, struct action *a)
{
    for (a->page = story->pages.n; a->page-- > 0;) {
        const struct page *p = &story->pages.v[a->page];

        if (p->subject == a->incident && !p->from_edge && strchr(p->link, '?') != NULL)
            return strchr(p->link, '?') + 1;
    }
    return NULL;
}

static void on_action(struct sim *s, struct sim_event *e)
{
    static const char *const verbs[] = {[ACK] = "ack",
                                        [SNOOZE] = "snooze",
                                        [TAKE_BACK] = "takeback",
                                        [ATTACH] = "attach",
                                        [UPDATE] = "update"};
    struct story *story = s->o.state;
    struct action *a = &story->actions.v[e->a];
    const struct story_incident *in = &story->incidents[a->incident];
    const char *query = a->by_link ? choose_link(story, a) : "";
    struct buf body CLEARED = BUF_EMPTY;
    char path[96], user[16] = "olga";

    if (in->id[0] == '\0' || unsuppressed_at(in, a->t) == 0 || query == NULL)
        return;
    buf_add_char(&body, '{');
    if (a->verb == ATTACH || a->verb == UPDATE)
        buf_add_fmt(&body, "\"comment\":\"comment %lu.\"%s", e->a, a->verb == ATTACH ? "," : "");
    if (a->verb == ATTACH || a->verb == SNOOZE)
        buf_add_fmt(&body, "\"duration\":\"%ds\"", a->duration);
    if (a->verb == ATTACH)
        add_targets(&body, story, a);
    buf_add_char(&body, '}');
    if (a->verb == ATTACH && a->targets == 0)
        return;
    if (a->by_team)
        (void)snprintf(user, sizeof(user), "t%du%d", a->incident, a->t >= in->handoff);
    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/%s", in->id, verbs[a->verb]);
    a->node = sim_global(s, a->node % s->globals_n);
    a->response = UNKNOWN;
    a->done = story->end;
    sim_trace(s, "story    action %lu: %s for A%d at %s by %s: %s", e->a, verbs[a->verb],
              a->incident, s->nodes[a->node].id, a->by_link ? "link" : user, body.p);
    send_request(s, e->a, path, query, body.p, a->by_link ? NULL : user);
}

/* ---- Alerts and silences ---- */

static void add_time(struct buf *b, const char *name, int t)
{
    buf_add_fmt(b, "\"%s\":\"2026-01-01T%02d:%02d:%02dZ\"", name, t / 3600, t / 60 % 60, t % 60);
}

static void silence(struct sim *s, const struct sim_alert *a, int until)
{
    struct buf b CLEARED = BUF_EMPTY;

    sim_trace(s, "story    %s (%s) is silenced until %d", a->aid, a->alertname, until);
    buf_add_fmt(&b,
                "{\"matchers\":[{\"name\":\"instance\",\"value\":\"%s\",\"isRegex\":false}],"
                "\"createdBy\":\"olga\",\"comment\":\"repair\",",
                a->aid);
    add_time(&b, "startsAt", second_of(s));
    buf_add_char(&b, ',');
    add_time(&b, "endsAt", until);
    buf_add_char(&b, '}');
    (void)net_web(s, sim_site_edge(s, a->site, 0), "POST", "/api/v2/silences", "", b.p, "olga");
}

static void play_host(struct sim *s, const struct story_incident *in, struct sim_alert *a, int host)
{
    int t = second_of(s), until = t;

    if ((in->firing[t] & ~in->firing[t - 1] & ONE(host)) != 0)
        work_fire(s, a, 0);
    if ((in->firing[t - 1] & ~in->firing[t] & ONE(host)) != 0)
        work_resolve(s, a);
    if ((in->silenced[t] & ~in->silenced[t - 1] & ONE(host)) == 0)
        return;
    while (until < STORY_MAX_S && (in->silenced[until] & ONE(host)) != 0)
        until++;
    silence(s, a, until);
}

/* Posts the alert with an end after the lull, so that it does not expire in the stopped edge. */
static void prolong(struct sim *s, const struct sim_alert *a, int until)
{
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_fmt(&b,
                "[{\"labels\":{\"alertname\":\"%s\",\"instance\":\"%s\",\"service\":\"%s\","
                "\"severity\":\"%s\",\"team\":\"%s\"},",
                a->alertname, a->aid, a->service, a->severity, a->team);
    add_time(&b, "startsAt", (int)(a->starts_at / MS_PER_S));
    buf_add_char(&b, ',');
    add_time(&b, "endsAt", until);
    buf_add_str(&b, STR("}]"));
    (void)net_web(s, sim_site_edge(s, a->site, 0), "POST", "/api/v2/alerts", "", b.p, NULL);
}

static void play_lull(struct sim *s, const struct story *story)
{
    int t = second_of(s);

    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        if (t == story->lull_from - 5 && a->firing)
            prolong(s, a, story->lull_to + 120);
    }
    for (int i = 0; i < s->nodes_n; i++) {
        if (t == story->lull_from)
            node_stop(s, &s->nodes[i]);
        if (t == story->lull_to)
            node_start(s, &s->nodes[i]);
    }
}

static void on_second(struct sim *s, struct sim_event *e UNUSED)
{
    const struct story *story = s->o.state;
    int t = second_of(s);

    play_lull(s, story);
    for (int n = 0; n < INCIDENTS; n++) {
        for (int host = 0; host < HOSTS; host++)
            play_host(s, &story->incidents[n], alert_of(s, n, host), host);
    }
    /* The resend comes last, so that an outdated state cannot overtake a change. */
    for (int site = 0; site < SITES && t % 60 == 30; site++)
        work_post(s, site);
    t = t == story->lull_from ? story->lull_to : t + 1;
    sim_schedule(s, t * MS_PER_S, on_second);
}

/* ---- Faults ---- */

static void on_fault(struct sim *s, struct sim_event *e UNUSED)
{
    static const enum mark_kind kinds[] = {
        MARK_FAULT_CRASH,   MARK_FAULT_STOP,     MARK_FAULT_PAUSE,       MARK_FAULT_WIPE,
        MARK_FAULT_ISOLATE, MARK_FAULT_CUT_SITE, MARK_FAULT_GLOBALS_CUT, MARK_FAULT_DISK_FULL};
    struct story *story = s->o.state;
    struct rand *r = &s->rand.nemesis;
    int global = (int)rand_below(r, (uint64_t)s->globals_n);
    int64_t until_ms = s->now + rand_between(r, 20 * MS_PER_S, 420 * MS_PER_S);
    struct sim_fault f = {.kind = kinds[rand_below(r, ARRAY_SIZE(kinds))],
                          .node = sim_global(s, global)};

    if (f.kind == MARK_FAULT_GLOBALS_CUT)
        f.other = sim_global(s, (global + 1) % s->globals_n);
    if (f.kind == MARK_FAULT_CUT_SITE)
        f.other = rand_chance(r, 3000);
    if (fault_begin(s, &f, until_ms))
        story->end = (int)max_i64(story->end, until_ms / MS_PER_S + RELEASE_S + REPEAT_S);
}

static void schedule_faults(struct sim *s, const struct story *story)
{
    struct rand *r = &s->rand.nemesis;

    for (int64_t n = rand_between(r, 1, 4); n > 0; n--)
        sim_schedule(
            s, rand_between(r, story->outage * MS_PER_S, (story->planned_release + 60) * MS_PER_S),
            on_fault);
}

struct sim *story_play(struct story *story, uint64_t seed, bool has_faults, bool trace)
{
    static const struct sim_setup setup = {
        .add_global_yml = add_global_yml, .add_standby_yml = add_standby_yml, .receive = receive};
    struct sim *s = sim_new(&(struct sim_options){.seed = seed,
                                                  .trace = trace,
                                                  .exact = true,
                                                  .sites = SITES,
                                                  .edges = 1,
                                                  .setup = &setup,
                                                  .state = story});

    for (int n = 0; n < INCIDENTS; n++) {
        for (int host = 0; host < HOSTS; host++)
            (void)work_alert(s, story->incidents[n].sites[host], arena_fmt(s->arena, "A%d", n).p,
                             "db", arena_fmt(s->arena, "t%d", n).p, "critical");
    }
    sim_schedule(s, MS_PER_S, on_second);
    for (size_t i = 0; i < story->actions.n; i++)
        sim_schedule(s, story->actions.v[i].t * MS_PER_S + 500, on_action)->a = i;
    if (has_faults)
        schedule_faults(s, story);
    while (!s->stuck && second_of(s) < story->end) /* A fault can postpone the end. */
        sim_run_until(s, story->end * MS_PER_S);
    return s;
}
