/* The providers of text messages, mail and calls, and the sites' gateways for standby pages. They
 * record every message that they receive. */
#include "tests/sim/combined/combined.h"

#include "common/base/hash.h"
#include "common/base/json/json_fields.h"
#include "common/core/api/http_params.h"
#include "tests/sim/twilio.h"

#include <assert.h>

#define NOT_PAGED "TocsinAlertNotPaged"

static struct str text_at(struct json_object *o, const char *key)
{
    struct str text = STR_EMPTY;

    (void)!json_get_str(o, key, &text, NULL);
    return text;
}

static enum mark mark_named(struct str name)
{
    return name.n == 0                        ? UNMARKED
           : str_eq_c(name, "ambiguous_send") ? MARKED_AMBIGUOUS_SEND
           : str_eq_c(name, "restart")        ? MARKED_RESTART
           : str_eq_c(name, "site_silent")    ? MARKED_SITE_SILENT
                                              : MARKED_OTHER;
}

/* Parses a title such as "P3" or an alert's ID such as "P3.1". If the alert's labels keep changing,
 * its ID ends with its start, as in "P3.1.420". Returns the incident, or 0. */
static int add_incident(struct message *m, struct str name, bool is_firing)
{
    struct str number;
    uint64_t incident, starts;

    if (!str_starts(name, STR("P")) || !str_split(&name, '.', &number) ||
        !str_to_u64(str_sub(number, 1, number.n), &incident))
        return 0;
    m->incidents |= ONE(incident);
    m->subjects |= ONE(incident);
    if (name.n > 0 && is_firing)
        m->alerts[incident] |= (uint8_t)ONE(name.p[0] - '0');
    if (name.n > 2 && is_firing && str_to_u64(str_sub(name, 2, name.n), &starts)) {
        uint16_t *latest = &m->starts[incident][name.p[0] - '0'];

        *latest = (uint16_t)max_i64(*latest, (int64_t)starts);
    }
    return (int)incident;
}

static void add_earlier(struct message *m, struct str title)
{
    m->earlier = ONE(add_incident(&(struct message){0}, title, false)) & ~ONE(0);
}

static void add_alarm(struct message *m, struct str title)
{
    unsigned nodes = str_eq_c(title, "TocsinSiteSilent ams1")   ? ONE(AMS_E1)
                     : str_eq_c(title, "TocsinSiteSilent fra1") ? ONE(FRA_E1)
                     : str_starts(title, STR("TocsinNodeSilent g"))
                         ? ONE(G1 + title.p[title.n - 1] - '1')
                         : 0;

    if (str_starts(title, STR(NOT_PAGED " "))) {
        m->not_paged |= ONE(
            add_incident(&(struct message){0}, str_sub(title, sizeof(NOT_PAGED), title.n), false));
        return;
    }
    if (str_starts(title, STR("TocsinAlertsMissed "))) {
        m->has_missed_alarm = true;
        return;
    }
    EACH_IN (str_starts(title, STR("TocsinEdgeMissing ")) ? EDGES : 0, edge) {
        if (str_ends(title, str_from(node_names[edge]))) {
            m->missing_edges |= ONE(edge);
            return;
        }
    }
    m->alarms |= nodes;
    m->has_other_alarm |= nodes == 0;
}

/* A page lists its suppressed alerts, but names them only if it does not count them separately. */
static bool is_named(struct json_object *item, struct json_object *alert)
{
    if (json_object_get_boolean(json_object_object_get(alert, "suppressed")) &&
        json_object_get_int(json_object_object_get(item, "suppressed_alerts")) > 0)
        return false;
    return str_eq_c(text_at(alert, "status"), "firing");
}

/* Reads the member `tocsin` of a webhook, or one incident of its digest. */
static void parse_item(struct message *m, struct json_object *item, struct json_object *alerts)
{
    struct json_object *sites = NULL;
    struct str event = text_at(item, "event"), key = text_at(item, "dedup_key");
    unsigned incidents = 0;

    m->is_page = str_eq_c(event, "page");
    if (m->is_page && str_starts(text_at(item, "title"), STR("Tocsin")))
        add_alarm(m, text_at(item, "title"));
    if (!m->is_page && !str_eq_c(event, "resolved")) {
        struct message other = {0};

        m->subjects |= ONE(add_incident(&other, text_at(item, "title"), false)) & ~ONE(0);
        return;
    }
    if (alerts != NULL) {
        JSON_EACH (alerts, it)
            incidents |= ONE(add_incident(m, text_at(json_object_object_get(it.o, "labels"), "id"),
                                          is_named(item, it.o)));
    }
    if (incidents <= ONE(0))
        incidents = ONE(add_incident(m, text_at(item, "title"), false));
    (void)!json_get_array(item, "affected_sites", &sites, NULL);
    EACH_IN (incidents & ~ONE(0), i) {
        m->keys[i] = xxh64(key.p, key.n, 0);
        JSON_EACH (sites, it)
            m->sites[i] |= (uint8_t)ONE(strcmp(json_object_get_string(it.o), "fra1") == 0);
    }
}

static char *parse_webhook(struct world *w, struct message *m, const struct engine_send *send)
{
    struct json_object *o = NULL, *tocsin, *digest;
    struct str link;
    char *answer_url;

    if (json_parse(send->body, (struct json_opt){0}, &o, NULL) < 0)
        abort();
    m->method = str_contains(send->url, STR("/standby/")) ? BY_STANDBY
                : str_contains(send->url, STR("/mail/"))  ? BY_MAIL
                                                          : BY_TEXT;
    for (int user = ANN; user < USERS; user++)
        m->to = str_ends(send->url, str_from(user_names[user])) ? (enum user)user : m->to;
    tocsin = json_object_object_get(o, "tocsin");
    digest = json_object_object_get(tocsin, "digest");
    m->mark = mark_named(text_at(tocsin, "possible_duplicate"));
    m->reports_no_answer = str_eq_c(text_at(o, "notification_reason"), "no answer");
    m->is_digest = digest != NULL;
    if (digest == NULL) {
        parse_item(m, tocsin, json_object_object_get(o, "alerts"));
        EACH_IN (m->node >= G1 ? m->incidents : 0, i)
            (void)snprintf(w->incidents[i].id, sizeof(w->incidents[i].id), STR_FMT,
                           STR_ARG(text_at(tocsin, "incident")));
    } else {
        JSON_EACH (json_object_object_get(digest, "incidents"), it)
            parse_item(m, it.o, NULL);
        add_earlier(m, text_at(json_object_object_get(digest, "earlier"), "title"));
    }
    link = text_at(tocsin, "url");
    answer_url = xstrndup(link.n > 0 ? link.p : "", link.n);
    json_object_put(o);
    return answer_url;
}

static void on_report(struct sim *s, struct sim_event *e)
{
    const struct message *m = &world_of(s)->record.messages.v[e->a];
    int node = pick_node(s, ONE(m->node), GLOBALS);
    char form[160];

    (void)snprintf(form, sizeof(form), "CallSid=CA%032lu&CallStatus=no-answer&To=%%2B141555501%u",
                   e->a, 10 + m->to);
    if (node >= 0)
        (void)twilio_post(s, world_of(s)->index[node], e->text, form);
}

static char *parse_call(struct message *m, const struct http_params *form)
{
    struct str twiml = http_param_get(form, "Twiml"), to = http_param_get(form, "To");
    struct str rest = text_between(twiml, STR("BEGIN,"), STR("(END)")), mark, kind, names, name;

    if (!str_split(&rest, ',', &mark) || !str_split(&rest, ',', &kind) ||
        !str_split(&rest, ',', &names))
        abort();
    m->method = BY_CALL;
    m->to = (enum user)(10 * (to.p[to.n - 2] - '1') + to.p[to.n - 1] - '0');
    m->mark = mark_named(mark);
    m->is_page = true;
    m->is_digest = kind.n > 0;
    add_earlier(m, rest);
    while (str_split(&names, ' ', &name)) {
        if (str_eq_c(name, NOT_PAGED) && str_split(&names, ' ', &name))
            m->not_paged |= ONE(add_incident(&(struct message){0}, name, false));
        else
            (void)add_incident(m, name, true);
    }
    return twilio_key_press_url(twiml);
}

/* e->a is the ID of the send, and e->b is the status, or 0 if the response is lost. */
static void on_response(struct sim *s, struct sim_event *e)
{
    struct engine_input lost = {
        .kind = ENGINE_DELIVERED,
        .delivery = {.send_id = e->a, .outcome = SEND_AMBIGUOUS, .retry_after_ms = -1}};

    if (e->b == 0)
        node_step(s, &s->nodes[e->node], &lost);
    else
        provider_respond(s, e->node, e->a, (int)e->b);
}

static void trace(const struct sim *s, const struct message *m)
{
    static const char *const methods[] = {"text", "call", "mail", "standby"};
    static const char *const deliveries[] = {"", ", undelivered", ", status 503"};

    if (!world_of(s)->shows_messages ||
        (m->incidents == 0 && m->alarms == 0 && m->missing_edges == 0 && m->not_paged == 0 &&
         !m->has_missed_alarm && !m->has_other_alarm))
        return;
    printf("#    %d %s sends %s a %s%s %s", m->t, node_names[m->node], user_names[m->to],
           methods[m->method], m->is_digest ? " digest" : "", m->is_page ? "for" : "that resolves");
    EACH_IN (m->incidents, i) {
        printf(" %u", i);
        EACH_IN (world_of(s)->record.org.show_alerts ? m->alerts[i] : 0, alert)
            printf(" %s", alert_names[alert]);
    }
    EACH_IN (m->alarms, node)
        printf(" alarm:%.*s", node < G1 ? 4 : 2, node_names[node]);
    EACH_IN (m->missing_edges, edge)
        printf(" alarm:%s", node_names[edge]);
    EACH_IN (m->not_paged, i)
        printf(" alarm:not_paged:%u", i);
    if (m->has_missed_alarm)
        printf(" alarm:missed");
    printf("%s%s%s\n", m->has_other_alarm ? " alarm:other" : "",
           m->mark != UNMARKED ? ", marked" : "", deliveries[m->delivery]);
}

void provider_receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    struct world *w = world_of(s);
    struct message m = {.t = second_of(s)};
    bool is_call = str_starts(send->url, STR("http://twilio/"));
    bool is_ours = is_call || str_starts(send->url, STR("http://provider/"));
    bool is_lost = is_ours && m.t < w->mute_until;
    int64_t wait_ms = is_lost ? 10 * MS_PER_S : is_ours && m.t < w->slow_until ? 4 * MS_PER_S : 50;
    struct sim_event *response = sim_schedule_for(s, s->now + wait_ms, on_response, from);
    struct http_params form = http_query_parse(is_call ? send->body : STR(""), s->arena);

    response->a = send->id;
    response->b = is_lost ? 0 : is_call ? 201 : 200;
    if (!is_ours) /* The request goes to a site's own receiver. */
        return;
    while (strcmp(node_names[m.node], from->id) != 0)
        m.node++;
    *VEC_PUSH(&w->answer_urls) = is_call ? parse_call(&m, &form) : parse_webhook(w, &m, send);
    assert(m.to != NOBODY && m.to < USERS);
    m.delivery = m.t < w->down_until                ? TO_BE_RETRIED
                 : m.t < w->unreachable_until[m.to] ? UNDELIVERED
                                                    : DELIVERED;
    if (m.delivery == TO_BE_RETRIED || (m.delivery == UNDELIVERED && !is_call)) {
        response->b = m.delivery == TO_BE_RETRIED ? 503 : 400;
    } else if (m.delivery == UNDELIVERED) {
        struct sim_event *report = sim_schedule(s, s->now + wait_ms + MS_PER_S, on_report);
        struct str url = http_param_get(&form, "StatusCallback");

        report->a = w->record.messages.n;
        report->text = xstrndup(url.p, url.n);
    }
    m.is_unconfirmed = is_lost;
    rosters_annotate(w, &m);
    *VEC_PUSH(&w->record.messages) = m;
    trace(s, &m);
}
