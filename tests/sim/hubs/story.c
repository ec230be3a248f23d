#include "tests/sim/hubs/story.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "edge/core/node/node.h"
#include "edge/core/uplink/uplink_internal.h"
#include "tests/sim/twilio.h"

#include <stdio.h>

#define INCIDENTS 3
#define BEGIN_S 60
#define LAST_EVENT_S 900
#define END_S 1500

/* The values of the alerts' label. The hub is the simulator's first site, ams1, and only the last
 * place sends to the second site. */
static const char *const places[] = {"ams1", "oslo", "riga", "forbidden", "typo", "", "fra1"};

#define PLACES ((int)ARRAY_SIZE(places))

struct host {
    bool is_firing;
    int64_t starts_ms, ends_ms;
};

struct story {
    bool has_mapping;
    const char *label;
    int64_t events;
    struct host hosts[INCIDENTS][PLACES];
    /* The link in the latest page from each tier. */
    struct link {
        char url[256];
        int node;
    } links[INCIDENTS][2];
    struct outcome outcome;
};

/* ---- Configuration ---- */

static void add_global_yml(struct buf *b, const struct sim *s)
{
    const struct story *story = s->o.state;

    buf_add_fmt(b, "group_wait: %s\n", s->o.seed % 3 == 0 ? "0s" : "20s");
    buf_add_str(b, STR("receivers:\n"
                       "- {name: push, digest: false,\n"
                       "   webhook_configs: [{url: 'http://push/{{ .User.name }}'}]}\n"
                       "users:\n"
                       "- {name: olga, notify: [{receiver: push}]}\n"
                       "- {name: max, notify: [{receiver: push}]}\n"
                       "- {name: ann, notify: [{receiver: push}]}\n"
                       "- {name: bob, notify: [{receiver: push}]}\n"
                       "escalation_policies:\n"
                       "- name: p\n"
                       "  steps: [{notify: [{role: primary}], delay: 2m},\n"
                       "          {notify: [{user: max}], delay: 3m}]\n"
                       "  repeat: 1\n"
                       "  ack_timeout: 7m\n"
                       "teams:\n"
                       "- {name: root, escalation_policy: p, members: [olga],\n"
                       "   roles: {primary: olga}}\n"
                       "- {name: t0, owns: [team=t0], members: [ann], roles: {primary: ann}}\n"
                       "- {name: t1, owns: [team=t1], members: [bob], roles: {primary: bob}}\n"));
    if (story->has_mapping)
        buf_add_str(b, STR("hubs: [{site: ams1, reports_for: [oslo, riga]}]\n"));
}

static void add_standby_yml(struct buf *b, const struct sim *s)
{
    const struct story *story = s->o.state;

    buf_add_str(b,
                STR("receivers:\n"
                    "- {name: local, digest: false, webhook_configs: [{url: 'http://local/'}]}\n"
                    "standby: {steps: [{notify: [{receiver: local, user: ann}], delay: 2m}]}\n"));
    if (story->has_mapping && str_contains(buf_str(b), STR("site: ams1\n")))
        buf_add_fmt(b, "reports_for: {label: %s, sites: [oslo, riga, forbidden]}\n", story->label);
}

/* ---- Receivers ---- */

static struct str field(struct str json, const char *name)
{
    char open[32];

    (void)snprintf(open, sizeof(open), "\"%s\":\"", name);
    return text_between(json, str_from(open), STR("\""));
}

static unsigned listed_hosts(struct str body)
{
    struct json_object *o = NULL, *alerts = NULL;
    unsigned hosts = 0;

    if (json_parse(body, (struct json_opt){0}, &o, NULL) < 0 ||
        json_get_array(o, "alerts", &alerts, NULL) < 0)
        abort();
    JSON_EACH (alerts, it) {
        struct str alert = str_from(json_object_to_json_string_ext(it.o, JSON_C_TO_STRING_PLAIN));
        uint64_t place;

        if (str_eq_c(field(alert, "status"), "firing") &&
            !str_contains(alert, STR("\"suppressed\":true")) &&
            str_to_u64(field(alert, "instance"), &place))
            hosts |= 1U << place;
    }
    json_object_put(o);
    return hosts;
}

static void record_message(struct sim *s, const struct sim_node *from,
                           const struct engine_send *send)
{
    struct story *story = s->o.state;
    struct message *m = VEC_PUSH(&story->outcome.messages);
    struct str name = field(send->body, "alertname"), event = field(send->body, "event");
    struct str sites = text_between(send->body, STR("\"affected_sites\":["), STR("]"));

    m->at_ms = s->now;
    m->is_after_fault = story->outcome.faults > 0;
    (void)snprintf(m->text, sizeof(m->text), STR_FMT " " STR_FMT " for " STR_FMT ", hosts %#x",
                   STR_ARG(send->url), STR_ARG(event), STR_ARG(name), listed_hosts(send->body));
    sim_trace(s, "story    %s sends %s (" STR_FMT ") at " STR_FMT, from->id, m->text,
              STR_ARG(field(send->body, "reason")), STR_ARG(sites));
    story->outcome.mapped += str_contains(sites, STR("oslo")) || str_contains(sites, STR("riga"));
    if (str_eq_c(event, "page") && name.n == 2) {
        struct link *link = &story->links[name.p[1] - '0'][from->edge];

        str_copy(link->url, sizeof(link->url), field(send->body, "url"));
        link->node = from->index;
        story->outcome.standby_pages += from->edge;
    }
}

static void on_delivered(struct sim *s, struct sim_event *e)
{
    provider_respond(s, e->node, e->a, 200);
}

static void receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    sim_schedule_for(s, s->now + 50, on_delivered, from)->a = send->id;
    if (field(send->body, "event").n > 0)
        record_message(s, from, send);
}

/* ---- Prometheus ---- */

static void post_alert(struct sim *s, int incident, int place)
{
    const struct story *story = s->o.state;
    const struct host *h = &story->hosts[incident][place];
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    json_writer_init(&w, &b);
    json_open_array(&w);
    json_open_object(&w);
    json_key_object(&w, "labels");
    json_put_str(&w, "alertname", arena_fmt(s->arena, "A%d", incident));
    json_put_str(&w, "instance", arena_fmt(s->arena, "%d", place));
    json_put_str(&w, "severity", STR("critical"));
    /* The last incident is one for standby, and one for each team at the global tier. */
    json_put_str(&w, "team",
                 arena_fmt(s->arena, "t%d", incident == INCIDENTS - 1 ? place % 2 : incident));
    json_put_nonempty(&w, story->label, str_from(places[place]));
    json_close_object(&w);
    json_put_time(&w, "startsAt", SIM_WALL_START + h->starts_ms);
    json_put_time(&w, "endsAt",
                  SIM_WALL_START + (h->is_firing ? s->now + 4 * MS_PER_MIN : h->ends_ms));
    json_close_object(&w);
    json_close_array(&w);
    for (int edge = 0; edge < s->edges_n; edge++)
        (void)net_web(s, sim_site_edge(s, place == PLACES - 1, edge), "POST", "/api/v2/alerts", "",
                      b.p, NULL);
}

static void on_resend(struct sim *s, struct sim_event *e UNUSED)
{
    const struct story *story = s->o.state;

    for (int n = 0; n < INCIDENTS * PLACES; n++) {
        const struct host *h = &story->hosts[n / PLACES][n % PLACES];

        if (h->is_firing || (h->ends_ms > 0 && s->now - h->ends_ms < 5 * MS_PER_MIN))
            post_alert(s, n / PLACES, n % PLACES);
    }
    sim_schedule(s, s->now + MS_PER_MIN, on_resend);
}

static void on_change(struct sim *s, struct sim_event *e)
{
    struct story *story = s->o.state;
    struct host *h = &story->hosts[e->a][e->b];

    h->is_firing = !h->is_firing;
    *(h->is_firing ? &h->starts_ms : &h->ends_ms) = s->now;
    sim_trace(s, "story    host %lu of A%lu %s", e->b, e->a, h->is_firing ? "fails" : "recovers");
    post_alert(s, (int)e->a, (int)e->b);
}

/* ---- Responders ---- */

static void on_response(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct story *story = s->o.state;

    sim_trace(s, "story    %s gets status %d", c->path, c->status);
    story->outcome.answers += outcome == SEND_ANSWERED && c->status / 100 == 2;
}

/* Acknowledges or snoozes through the latest link from each tier. */
static void on_answer(struct sim *s, struct sim_event *e)
{
    const struct story *story = s->o.state;

    for (int from_edge = 0; from_edge < 2; from_edge++) {
        const struct link *link = &story->links[e->a][from_edge];
        struct str id = text_between(str_from(link->url), STR("#/incidents/"), STR("?"));
        struct str path = arena_fmt(s->arena, "%s/api/v1/incidents/" STR_FMT "/%s",
                                    from_edge ? "/act" : "", STR_ARG(id), e->b ? "snooze" : "ack");

        if (id.n > 0)
            net_web(s, link->node, "POST", path.p, strchr(link->url, '?') + 1,
                    e->b ? "{\"duration\":\"200s\"}" : "{}", NULL)
                ->on_answer = on_response;
    }
}

static void on_silenced(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct story *story = s->o.state;

    story->outcome.silences += outcome == SEND_ANSWERED && c->status / 100 == 2;
}

/* Silences one host, or all hosts of one incident, at a global node or at the hub. */
static void on_silence(struct sim *s, struct sim_event *e)
{
    struct rand *r = &s->rand.human;
    int node = rand_chance(r, 7000) ? sim_global(s, 0) : sim_site_edge(s, 0, 0);
    bool is_host = rand_chance(r, 7000);
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    json_writer_init(&w, &b);
    json_open_object(&w);
    json_key_array(&w, "matchers");
    json_open_object(&w);
    JSON_PUT(&w, KV("name", is_host ? STR("instance") : STR("alertname")),
             KV("value", arena_fmt(s->arena, "%s%lu", is_host ? "" : "A", is_host ? e->b : e->a)));
    json_put_bool(&w, "isRegex", false);
    json_close_object(&w);
    json_close_array(&w);
    JSON_PUT(&w, KV("createdBy", STR("olga")), KV("comment", STR("repair")));
    json_put_time(&w, "startsAt", SIM_WALL_START + s->now);
    json_put_time(&w, "endsAt", SIM_WALL_START + s->now + rand_between(r, 60, 400) * MS_PER_S);
    json_close_object(&w);
    sim_trace(s, "story    silence at %s: %s", s->nodes[node].id, b.p);
    net_web(s, node, "POST", "/api/v2/silences", "", b.p, "olga")->on_answer = on_silenced;
}

/* ---- Faults ---- */

static void on_fault(struct sim *s, struct sim_event *e UNUSED)
{
    static const enum mark_kind kinds[] = {
        MARK_FAULT_CRASH,    MARK_FAULT_STOP, MARK_FAULT_PAUSE,    MARK_FAULT_WIPE,
        MARK_FAULT_CUT_SITE, MARK_FAULT_CUT,  MARK_FAULT_CUT_SITE, MARK_FAULT_DISK_FULL};
    struct story *story = s->o.state;
    struct rand *r = &s->rand.nemesis;
    int global = sim_global(s, (int)rand_below(r, (uint64_t)s->globals_n));
    int edge = sim_site_edge(s, 0, (int)rand_below(r, (uint64_t)s->edges_n));
    struct sim_fault f = {.kind = kinds[rand_below(r, ARRAY_SIZE(kinds))]};

    f.node = rand_chance(r, 5000) || f.kind == MARK_FAULT_CUT ? edge : global;
    f.other = f.kind == MARK_FAULT_CUT ? global : 0;
    story->outcome.faults += fault_begin(s, &f, s->now + rand_between(r, 20, 400) * MS_PER_S);
}

/* ---- The plan ---- */

/* The mapping causes more traffic, which must not change the random delays of other traffic or
 * the jitter of heartbeats. */
static void reseed(struct sim *s, const struct sim_node *n, const struct engine_input *in UNUSED,
                   const struct engine_output *o UNUSED)
{
    rand_seed(&s->rand.net, s->o.seed);
    rand_seed(&s->rand.cluster, s->o.seed);
    if (n->edge)
        rand_seed(&edge_uplink(edge_of(n->engine))->rand, s->o.seed + (uint64_t)n->index);
}

static void remove_delays(struct sim *s)
{
    s->latency_ms = 0;
    for (int n = 0; n < s->nodes_n; n++)
        s->nodes[n].disk_min_ms = s->nodes[n].disk_max_ms = 0;
}

/* Each event has its own fraction of a second, so that it cannot tie with another event's timer. */
static void schedule(struct sim *s, sim_event_fn fn, int64_t count, uint64_t choices)
{
    struct story *story = s->o.state;
    struct rand *r = &s->rand.work;

    while (count-- > 0) {
        int64_t second = rand_between(r, BEGIN_S, LAST_EVENT_S);
        struct sim_event *e = sim_schedule(s, second * MS_PER_S + 16 * ++story->events, fn);

        e->a = rand_below(r, INCIDENTS);
        e->b = rand_below(r, choices);
    }
}

struct outcome story_play(uint64_t seed, bool has_mapping, bool has_faults, bool trace)
{
    static const struct sim_setup setup = {.add_global_yml = add_global_yml,
                                           .add_standby_yml = add_standby_yml,
                                           .receive = receive,
                                           .observe = reseed};
    struct story story = {.has_mapping = has_mapping, .label = seed % 2 ? "site" : "datacenter"};
    struct sim *s = sim_new(&(struct sim_options){.seed = seed,
                                                  .trace = trace,
                                                  .exact = true,
                                                  .sites = 2,
                                                  .edges = seed % 5 == 0 ? 1 : 2,
                                                  .setup = &setup,
                                                  .state = &story});
    struct rand *r = &s->rand.work;

    remove_delays(s);
    schedule(s, on_change, rand_between(r, 8, 40), PLACES);
    schedule(s, on_answer, rand_between(r, 2, 12), 2);
    schedule(s, on_silence, rand_between(r, 0, 2), PLACES);
    schedule(s, on_fault, has_faults ? rand_between(r, 0, 4) : 0, 1);
    sim_schedule(s, 30 * MS_PER_S, on_resend);
    sim_run_until(s, END_S * MS_PER_S);
    story.outcome.is_stuck = s->stuck;
    sim_free(s);
    return story.outcome;
}
