/* Prometheus, the tools that post once, and the users. They use only the documented APIs, and
 * record each response. */
#include "tests/sim/combined/combined.h"

#include "common/base/json/json_fields.h"
#include "tests/sim/twilio.h"

#define RESEND_S 60
#define RESEND_RESOLVED_S (15 * 60)

static struct event *event_of(const struct sim *s, const struct sim_call *c)
{
    return &world_of(s)->record.events.v[c->tag];
}

static struct str response_of(const struct sim_call *c)
{
    return c->answer != NULL ? (struct str){c->answer, c->answer_n} : STR("");
}

static void add_time(struct buf *b, const char *name, int t)
{
    buf_add_fmt(b, "\"%s\":\"2026-01-01T%02d:%02d:%02dZ\"", name, t / 3600, t / 60 % 60, t % 60);
}

static void track(size_t event, struct sim_call *c,
                  void (*on_answer)(struct sim *, struct sim_call *, enum send_outcome))
{
    c->tag = event;
    c->on_answer = on_answer;
}

/* ---- Senders ---- */

static void on_posted(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct event *e = event_of(s, c);

    if (outcome != SEND_ANSWERED || c->status / 100 != 2)
        return;
    e->nodes = e->response == ACCEPTED ? e->nodes : 0;
    e->response = ACCEPTED;
    EACH_IN (world_of(s)->record.org.nodes, node)
        e->nodes |= world_of(s)->index[node] == c->to ? ONE(node) : 0;
}

/* Identifies an alert at one replica. */
struct origin {
    int incident, alert, replica;
};

static struct posted_alert *posted(const struct sim *s, struct origin o)
{
    return &world_of(s)->incidents[o.incident].alerts[o.alert][o.replica];
}

static void schedule(struct sim *s, int after, sim_event_fn fn, struct origin o, uint64_t arg)
{
    struct sim_event *e = sim_schedule(s, s->now + after * MS_PER_S, fn);

    e->a = ((uint64_t)o.incident * ALERTS + (uint64_t)o.alert) * REPLICAS + (uint64_t)o.replica;
    e->b = arg;
}

static struct origin origin_of(const struct sim_event *e)
{
    return (struct origin){(int)e->a / REPLICAS / ALERTS, (int)e->a / REPLICAS % ALERTS,
                           (int)e->a % REPLICAS};
}

static void post_alert(struct sim *s, struct origin o);

/* e->b is the time of the change that Prometheus repeats. */
static void on_resend(struct sim *s, struct sim_event *e)
{
    const struct posted_alert *a = posted(s, origin_of(e));

    if ((int)e->b == (a->firing ? a->starts : a->ends) &&
        (a->firing || second_of(s) < a->ends + RESEND_RESOLVED_S))
        post_alert(s, origin_of(e));
}

static void add_alert(struct buf *b, const struct sim *s, struct origin o)
{
    const struct event *declared = &world_of(s)->incidents[o.incident].declared;
    const struct posted_alert *a = posted(s, o);
    int incident = declared->joins != 0 ? declared->joins : o.incident;
    int kind = HAS(declared->symptoms, o.alert) ? KIND_SYMPTOM : declared->kind;

    buf_add_fmt(b,
                "%s{\"action\":\"%s\",\"labels\":{\"alertname\":\"P%d\",\"severity\":\"critical\","
                "\"team\":\"%s\",\"kind\":\"%s\",\"problem\":\"%d\",\"id\":\"P%d.%d",
                declared->once ? "" : "[", a->firing ? "trigger" : "resolve",
                declared->twin != 0 ? declared->twin : incident, team_names[declared->team],
                kind_names[kind], o.incident, o.incident, o.alert);
    if (declared->churn)
        buf_add_fmt(b, ".%d", a->starts);
    if (HAS(declared->muted | declared->inactive, o.alert))
        buf_add_fmt(b, "\",\"route\":\"%s", HAS(declared->muted, o.alert) ? "muted" : "inactive");
    buf_add_fmt(b, "\"},\"annotations\":{\"summary\":\"(%d)\"},", incident);
    if (declared->pair)
        buf_add_fmt(b, "\"generatorURL\":\"http://prometheus-%d:9090/graph\",", o.replica);
    add_time(b, "startsAt", a->starts);
    buf_add_char(b, ',');
    add_time(b, "endsAt", a->firing ? second_of(s) + EXPIRES_S : a->ends);
    buf_add_str(b, declared->once ? STR("}") : STR("}]"));
}

static void post_alert(struct sim *s, struct origin o)
{
    static const char *const addresses[REPLICAS] = {"192.0.2.1", "192.0.2.2"};
    struct world *w = world_of(s);
    const struct event *declared = &w->incidents[o.incident].declared;
    struct posted_alert *a = posted(s, o);
    unsigned site = OF_SITE(o.alert / 2) & w->record.org.nodes, edges = running(s, a->edges);
    int one = pick_node(s, a->edges, site);
    struct buf b CLEARED = BUF_EMPTY;
    size_t event;

    if (declared->once)
        edges = one >= 0 ? ONE(one) : 0;
    if (!a->firing)
        edges &= ~a->unreached;
    a->stale = a->firing ? a->edges : a->stale & ~edges;
    event = record_event(s, (struct event){.verb = a->firing ? FIRE : RESOLVE,
                                           .incident = o.incident,
                                           .alerts = ONE(o.alert),
                                           .replicas = ONE(o.replica),
                                           .nodes = edges,
                                           .others = site & ~a->edges,
                                           .starts = a->starts,
                                           .response = edges != 0 ? NO_RESPONSE : REJECTED});
    add_alert(&b, s, o);
    EACH_IN (edges, edge) {
        struct sim_call *c =
            net_web(s, w->index[edge], "POST", declared->once ? "/webhooks/json" : "/api/v2/alerts",
                    declared->once ? "apiKey=abc" : "", b.p, NULL);

        c->address = addresses[o.replica];
        track(event, c, on_posted);
    }
    if (!declared->once)
        schedule(s, RESEND_S, on_resend, o, (uint64_t)(a->firing ? a->starts : a->ends));
}

/* Posts the alert if its state at the replica has changed. `edges` selects where it is sent. */
static void evaluate(struct sim *s, struct origin o, unsigned edges)
{
    const struct world *w = world_of(s);
    struct posted_alert *a = posted(s, o);
    unsigned site = OF_SITE(o.alert / 2) & w->record.org.nodes;
    bool once = w->incidents[o.incident].declared.once;
    bool fires = HAS(w->incidents[o.incident].failing, o.alert) && second_of(s) >= a->blind_until;

    if (site == 0 || (a->firing == fires && !(once && fires)))
        return;
    a->firing = fires;
    *(fires ? &a->starts : &a->ends) = second_of(s);
    /* Prometheus keeps its edges until all of them have received its last resolve. */
    if (once || (fires && a->stale == 0 && running(s, a->edges) == a->edges))
        a->edges = site & edges ? site & edges : site;
    post_alert(s, o);
}

static void on_evaluate(struct sim *s, struct sim_event *e)
{
    evaluate(s, origin_of(e), (unsigned)e->b);
}

static void disturb(struct sim *s, struct origin o, const struct event *e)
{
    struct posted_alert *a = posted(s, o);

    if (e->verb == RESTART_REPLICA) { /* It sends no resolve, and repeats nothing. */
        a->firing = false;
        a->ends = 0;
    }
    a->blind_until = (int)max_i64(a->blind_until, e->verb == LOSE_TARGET ? NEVER : e->t + e->span);
    evaluate(s, o, a->edges);
    schedule(s, e->span, on_evaluate, o, a->edges);
}

void client_post(struct sim *s, const struct event *e)
{
    const struct event *declared = &world_of(s)->incidents[e->incident].declared;
    unsigned *failing = &world_of(s)->incidents[e->incident].failing;

    if (e->verb <= RESOLVE)
        *failing = e->verb == FIRE ? *failing | e->alerts : *failing & ~e->alerts;
    EACH_IN (declared->incident != 0 ? e->alerts : 0, alert) {
        for (int replica = 0; replica <= (int)declared->pair; replica++) {
            struct origin o = {e->incident, (int)alert, replica};

            if (e->verb == RESOLVE)
                posted(s, o)->unreached = e->others;
            if (e->verb <= RESOLVE && (replica == 0 || declared->lag == 0))
                evaluate(s, o, e->nodes);
            else if (e->verb <= RESOLVE)
                schedule(s, declared->lag, on_evaluate, o, e->nodes);
            else if (HAS(e->replicas, replica) && !declared->once)
                disturb(s, o, e);
        }
    }
}

/* ---- Users ---- */

static void on_response(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct event *e = event_of(s, c);

    /* After status 503, the manual does not promise that a request had no effect. */
    e->response = outcome != SEND_ANSWERED || c->status == 503 ? NO_RESPONSE
                  : c->status / 100 == 2                       ? ACCEPTED
                  : c->status == 409                           ? CONFLICT
                                                               : REJECTED;
    if (e->by_call && e->response == ACCEPTED &&
        !str_contains(response_of(c), STR(">Acknowledged")))
        e->response = NO_RESPONSE;
    if (e->verb == ANSWER && str_contains(response_of(c), STR("\"missing\":")) &&
        !str_contains(response_of(c), STR("\"missing\":0")))
        e->response = NO_RESPONSE;
    if (world_of(s)->shows_messages) {
        printf("#    %d status %d for ", second_of(s), outcome == SEND_ANSWERED ? c->status : 0);
        event_print(e);
    }
    sim_trace(s, "response %.300s", arena_str(s->arena, response_of(c)).p);
}

static void request(struct sim *s, const struct event *e, const char *path, const char *body)
{
    int node = world_of(s)->index[__builtin_ctz(e->nodes)];

    track(record_event(s, *e), net_web(s, node, "POST", path, "", body, user_names[e->by]),
          on_response);
}

static void act_on(struct sim *s, const struct event *e, struct str id)
{
    static const char *const paths[VERBS] = {[ACK] = "ack",
                                             [SNOOZE] = "snooze",
                                             [UNACK] = "unack",
                                             [ESCALATE] = "escalate",
                                             [REASSIGN] = "reassign",
                                             [RESPONDER] = "responders",
                                             [FORCE_RESOLVE] = "resolve"};
    char path[96], body[64] = "{}";

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/" STR_FMT "/%s", STR_ARG(id),
                   paths[e->verb]);
    if (e->verb == SNOOZE)
        (void)snprintf(body, sizeof(body), "{\"duration\":\"%ds\"}", e->span);
    else if (e->verb == FORCE_RESOLVE)
        (void)snprintf(body, sizeof(body), "{\"force\":true}");
    else if (e->verb == REASSIGN || e->verb == RESPONDER)
        (void)snprintf(body, sizeof(body), "{\"%s\":\"%s\"}", e->user != NOBODY ? "user" : "team",
                       e->user != NOBODY ? user_names[e->user] : team_names[e->team]);
    request(s, e, path, body);
}

/* The user has listed the open incidents, and may then act on one of them. c->arg is that
 * action. */
static void on_list(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    const struct event *action = c->arg;
    struct event *look = event_of(s, c);
    struct json_object *o = NULL, *list = NULL;
    char summary[16];

    if (outcome != SEND_ANSWERED || c->status != 200)
        return;
    if (json_parse(response_of(c), (struct json_opt){0}, &o, NULL) < 0 ||
        json_get_array(o, "incidents", &list, NULL) < 0)
        abort();
    look->response = ACCEPTED;
    (void)snprintf(summary, sizeof(summary), "(%d)", look->incident);
    JSON_EACH (list, it) {
        struct str id, state, text = STR_EMPTY, next = STR_EMPTY;

        if (JSON_GET(it.o, NULL, INTO("id", &id), INTO("state", &state), INTO("summary", &text),
                     INTO("next_step_at", &next)) < 0)
            abort();
        if (!str_eq_c(text, summary))
            continue;
        look->shown = str_eq_c(state, "triggered") ? SHOWN_TRIGGERED : SHOWN_ACKNOWLEDGED;
        if (str_starts(next, STR("2026-01-01T00:")))
            look->next_step = 600 * (next.p[14] - '0') + 60 * (next.p[15] - '0') +
                              10 * (next.p[17] - '0') + next.p[18] - '0';
        if (action->verb != LOOK)
            act_on(s, action, id);
        break;
    }
    json_object_put(o);
}

static void look(struct sim *s, const struct event *action)
{
    struct sim_call *c = net_web(s, world_of(s)->index[__builtin_ctz(action->nodes)], "GET",
                                 "/api/v1/incidents", "state=open", "", user_names[RITA]);

    track(record_event(s, (struct event){.verb = LOOK,
                                         .incident = action->incident,
                                         .nodes = action->nodes,
                                         .response = REJECTED}),
          c, on_list);
    c->arg = xmalloc(sizeof(*action));
    *(struct event *)c->arg = *action;
}

/* Answers the latest message about the incident, or the latest that a given user received. */
static void answer(struct sim *s, struct event e)
{
    struct world *w = world_of(s);
    const struct message *m = NULL;
    const char *url;
    char text[160], body[32] = "{}";
    int node;

    VEC_EACH (&w->record.messages, const struct message, o) {
        if (o->is_page && o->delivery == DELIVERED && HAS(o->incidents, e.incident) && o->t < e.t &&
            (e.by == NOBODY || e.by == (int)o->to) && (e.by_call || o->method != BY_CALL))
            m = o;
    }
    node = m != NULL ? pick_node(s, ONE(m->node), m->node < G1 ? OF_SITE((m->node) / 2) : GLOBALS)
                     : -1;
    if (node < 0)
        return;
    e = (struct event){.verb = ANSWER,
                       .by = m->to,
                       .span = e.span,
                       .nodes = ONE(node),
                       .by_call = m->method == BY_CALL,
                       .message = (size_t)(m - w->record.messages.v)};
    url = w->answer_urls.v[e.message];
    if (e.by_call) {
        VEC_EACH (&w->record.events, const struct event, earlier) {
            if (earlier->verb == ANSWER && earlier->message == e.message)
                return; /* The call has ended with the first key press. */
        }
        (void)snprintf(text, sizeof(text), "CallSid=CA%032zu&Digits=1&To=%%2B141555501%u",
                       e.message, 10 + m->to);
        track(record_event(s, e), twilio_post(s, w->index[node], url, text), on_response);
        return;
    }
    /* This is the request of the view that a link such as http://g1/#/digests/ID?key=KEY opens. */
    (void)snprintf(text, sizeof(text), "%s/api/v1/" STR_FMT "/%s", node < G1 ? "/act" : "",
                   STR_ARG(text_between(str_from(url), STR("#/"), STR("?"))),
                   e.span > 0 ? "snooze" : "ack");
    if (e.span > 0)
        (void)snprintf(body, sizeof(body), "{\"duration\":\"%ds\"}", e.span);
    if (strchr(url, '?') != NULL)
        track(record_event(s, e),
              net_web(s, w->index[node], "POST", text, strchr(url, '?') + 1, body, NULL),
              on_response);
}

static void silence(struct sim *s, struct event e)
{
    struct buf b CLEARED = BUF_EMPTY;

    e.by = e.team == TEAM_ROOT ? RITA : FIRST_MEMBER(e.team) + 2;
    if (e.incident != 0)
        buf_add_fmt(&b, "{\"matchers\":[{\"name\":\"problem\",\"value\":\"%d\"", e.incident);
    else
        buf_add_fmt(&b, "{\"matchers\":[{\"name\":\"team\",\"value\":\"%s\"", team_names[e.team]);
    buf_add_str(&b, STR(",\"isRegex\":false}"));
    if (e.alerts != 0) {
        buf_add_str(&b, STR(",{\"name\":\"id\",\"isRegex\":true,\"value\":\"P[0-9]+[.]["));
        EACH_IN (e.alerts, alert)
            buf_add_fmt(&b, "%u", alert);
        buf_add_str(&b, STR("].*\"}"));
    }
    buf_add_str(&b, STR("],\"createdBy\":\"a\",\"comment\":\"b\","));
    add_time(&b, "startsAt", e.t);
    buf_add_char(&b, ',');
    add_time(&b, "endsAt", e.t + e.span);
    buf_add_char(&b, '}');
    request(s, &e, "/api/v2/silences", b.p);
}

void client_act(struct sim *s, const struct event *planned)
{
    struct event e = *planned;
    int node =
        pick_node(s, e.nodes, e.nodes & EDGES ? OF_SITE((__builtin_ctz(e.nodes)) / 2) : GLOBALS);
    char path[64], body[200];

    if (e.verb == ANSWER)
        answer(s, e);
    if (e.verb == ANSWER || node < 0)
        return;
    e.nodes = ONE(node);
    e.by = e.by != NOBODY ? e.by : RITA;
    if (e.verb == SILENCE) {
        silence(s, e);
    } else if (e.verb == OVERRIDE) {
        (void)snprintf(path, sizeof(path), "/api/v1/schedules/%s-primary/overrides",
                       team_names[e.team]);
        (void)snprintf(body, sizeof(body), "{\"user\":\"%s\",\"for\":\"%ds\"}", user_names[e.user],
                       e.span);
        request(s, &e, path, body);
    } else if (e.verb == CREATE) {
        (void)snprintf(body, sizeof(body),
                       "{\"title\":\"P%d\",\"description\":\"(%d)\",\"%s\":\"%s\",\"labels\":{"
                       "\"problem\":\"%d\",\"id\":\"P%d.0\"}}",
                       e.incident, e.incident, e.user != NOBODY ? "user" : "team",
                       e.user != NOBODY ? user_names[e.user] : team_names[e.team], e.incident,
                       e.incident);
        world_of(s)->incidents[e.incident].is_manual = true;
        request(s, &e, "/api/v1/incidents", body);
    } else if (e.direct && e.verb != LOOK && world_of(s)->incidents[e.incident].id[0] != '\0') {
        act_on(s, &e, str_from(world_of(s)->incidents[e.incident].id));
    } else if (e.incident != 0) {
        look(s, &e);
    } else { /* Every running global node lists every incident. */
        EACH_IN (running(s, GLOBALS), global) {
            for (int i = 1; i < INCIDENTS; i++) {
                if (world_of(s)->incidents[i].declared.incident != 0 ||
                    world_of(s)->incidents[i].is_manual)
                    look(s, &(struct event){.verb = LOOK, .incident = i, .nodes = ONE(global)});
            }
        }
    }
}
