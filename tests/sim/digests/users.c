/* Simulates users who reply to pages with a code, a key press or a link, and then look at the list
 * of incidents. */
#include "tests/sim/digests/digests.h"

#include "common/base/json/json_fields.h"
#include "common/core/model/ack_link_key.h"
#include "tests/sim/twilio.h"

#include <stdio.h>

/* No reply is sent after this time, so that all nodes know of each reply at the end. */
#define LAST_REPLY_MS (DIG_END_MS - MS_PER_MIN)

/* ---- Listing incidents ---- */

static struct str text_of(struct json_object *o, const char *key)
{
    struct str text = STR_EMPTY;

    (void)!json_get_str(o, key, &text, NULL);
    return text;
}

static void read_list(struct sim *s, const struct sim_call *c, uint64_t *ret_triggered,
                      uint64_t *ret_acknowledged)
{
    struct json_object *o = NULL, *list = NULL;

    if (json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &o, NULL) < 0 ||
        json_get_array(o, "incidents", &list, NULL) < 0)
        abort();
    JSON_EACH (list, it) {
        int alert = dig_alert_named(s, text_of(it.o, "title"));

        if (alert < 0)
            continue;
        if (!s->nodes[c->to].edge)
            digests_of(s)->incidents[alert] = history_text(&s->h, text_of(it.o, "id"));
        if (str_eq_c(text_of(it.o, "state"), "triggered"))
            *ret_triggered |= DIG_ALERT(alert);
        if (str_eq_c(text_of(it.o, "state"), "acknowledged"))
            *ret_acknowledged |= DIG_ALERT(alert);
    }
    json_object_put(o);
    sim_trace(s, "user     lists at %s: triggered %#lx, acknowledged %#lx", s->nodes[c->to].id,
              *ret_triggered, *ret_acknowledged);
}

static struct sim_call *list_incidents(struct sim *s, int node)
{
    return net_web(s, node, "GET", "/api/v1/incidents", "", "", dig_user_names[0]);
}

static void on_final_list(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    if (outcome != SEND_ANSWERED || c->status != 200)
        history_violation(s, s->now, "reply", "%s does not list its incidents", s->nodes[c->to].id);
    else
        read_list(s, c, &digests_of(s)->triggered[c->to], &digests_of(s)->acknowledged[c->to]);
}

void dig_list_incidents(struct sim *s)
{
    for (int i = 0; i < s->globals_n; i++)
        list_incidents(s, sim_global(s, i))->on_answer = on_final_list;
}

/* ---- Responses to a reply ---- */

static struct dig_reply *reply_of(const struct sim *s, const struct sim_call *c)
{
    return &digests_of(s)->replies.v[*(const size_t *)c->arg];
}

static void attach_reply(struct sim_call *c, size_t reply)
{
    c->arg = xmalloc(sizeof(reply));
    *(size_t *)c->arg = reply;
}

static void on_list(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct dig_reply *r = reply_of(s, c);

    if (outcome != SEND_ANSWERED || c->status != 200)
        return;
    r->listed_at = s->now;
    read_list(s, c, &r->triggered, &r->acknowledged);
}

static bool is_confirmation(const struct dig_reply *r, struct str text)
{
    if (r->status / 100 != 2)
        return false;
    if (r->kind == DIG_BY_LINK)
        return !str_contains(text, STR("\"missing\":")) || str_contains(text, STR("\"missing\":0"));
    return str_contains(text, STR(">Acknowledged")) && !str_contains(text, STR("not be found"));
}

static void send_reply(struct sim *s, size_t message, enum dig_reply_kind kind, int node);

/* Returns the node that a response with status 421 refers to. */
static int referred_node(struct sim *s, struct str text)
{
    struct str name = text_between(text, STR("\"node\":\""), STR("\""));

    return sim_node_by_name(s, arena_str(s->arena, name).p);
}

static void on_response(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct dig_reply *r = reply_of(s, c);
    struct str text = outcome == SEND_ANSWERED ? (struct str){c->answer, c->answer_n} : STR("");
    struct str twiml = text_between(text, STR("<Response>"), STR("</Response>"));
    struct sim_call *list;

    r->answered_at = s->now;
    r->status = outcome == SEND_ANSWERED ? c->status : 0;
    r->confirmed = is_confirmation(r, text);
    sim_trace(s, "user     reply to #%zu at %s: %d %.200s", r->message, s->nodes[r->node].id,
              r->status, arena_str(s->arena, twiml.n > 0 ? twiml : text).p);
    if (r->status == 421)
        send_reply(s, r->message, r->kind, referred_node(s, text));
    if (outcome != SEND_ANSWERED || c->status == 421)
        return;
    list = list_incidents(s, r->node);
    list->on_answer = on_list;
    attach_reply(list, *(const size_t *)c->arg);
}

/* ---- Replying ---- */

/* A page for a single incident has no code, so the user replies with the start of its ID. */
static struct sim_call *send_code(struct sim *s, int node, const struct dig_message *m)
{
    char form[160];

    (void)snprintf(form, sizeof(form), "Body=%.8s&From=%%2B1415555011%u&MessageSid=SM1%031zu",
                   dig_is_digest(m) ? m->code : m->id, m->user, digests_of(s)->replies.n);
    return twilio_post(s, node, TWILIO_ANSWER_URL, form);
}

static struct sim_call *press_key(struct sim *s, int node, const struct dig_message *m)
{
    char form[160];

    (void)snprintf(form, sizeof(form), "CallSid=CA%032zu&Digits=1&To=%%2B1415555011%u",
                   (size_t)(m - digests_of(s)->messages.v), m->user);
    return twilio_post(s, node, m->key_press_url, form);
}

/* Sends the request of the button behind a link such as http://g1:9193/?d=ID.KEY. */
static struct sim_call *use_link(struct sim *s, int node, const struct dig_message *m)
{
    struct ack_link link;
    char path[96], query[256];

    if (!ack_link_parse(STR("/"), str_from(strchr(m->link, '?') + 1), &link))
        abort();
    (void)snprintf(path, sizeof(path), "%s/api/v1/%s/" STR_FMT "/ack",
                   s->nodes[node].edge ? "/act" : "", link.view, STR_ARG(link.id));
    (void)snprintf(query, sizeof(query), ACK_LINK_QUERY STR_FMT, STR_ARG(link.key));
    return net_web(s, node, "POST", path, query, "{}", NULL);
}

/* Returns a random node of the tier that sent the message, as a load balancer would. */
static int pick_node(struct sim *s, const struct dig_message *m)
{
    if (!s->nodes[m->node].edge)
        return dig_pick_global(s);
    return sim_site_edge(s, m->node / s->edges_n,
                         (int)rand_below(&s->rand.human, (uint64_t)s->edges_n));
}

static void send_reply(struct sim *s, size_t message, enum dig_reply_kind kind, int node)
{
    struct digests *x = digests_of(s);
    const struct dig_message *m = &x->messages.v[message];
    struct sim_call *c;

    if (node < 0 || s->now > LAST_REPLY_MS)
        return;
    sim_trace(s, "user     %s replies to #%zu at %s", dig_user_names[m->user], message,
              s->nodes[node].id);
    c = (kind == DIG_BY_CODE ? send_code : kind == DIG_BY_KEY ? press_key : use_link)(s, node, m);
    c->on_answer = on_response;
    attach_reply(c, x->replies.n);
    *VEC_PUSH(&x->replies) = (struct dig_reply){.message = message,
                                                .kind = kind,
                                                .node = node,
                                                .life = s->nodes[node].life,
                                                .asked_at = s->now,
                                                .answered_at = DIG_NEVER,
                                                .listed_at = DIG_NEVER};
}

static void on_reply(struct sim *s, struct sim_event *e)
{
    send_reply(s, e->a, (enum dig_reply_kind)e->b, pick_node(s, &digests_of(s)->messages.v[e->a]));
}

void dig_user_reads(struct sim *s, size_t message)
{
    const struct digests *x = digests_of(s);
    const struct dig_message *m = &x->messages.v[message];
    struct rand *r = &s->rand.human;
    int64_t max_ms = m->method == DIG_CALL ? 40 * MS_PER_S : 3 * MS_PER_MIN;
    bool from_edge = s->nodes[m->node].edge;
    struct sim_event *e;

    if (!rand_chance(r, x->plan.replies_per_10000) || (from_edge && m->method == DIG_CALL))
        return;
    e = sim_schedule(s, s->now + rand_between(r, 3 * MS_PER_S, max_ms), on_reply);
    e->a = message;
    if (m->method == DIG_CALL)
        e->b = DIG_BY_KEY;
    else
        e->b = from_edge || rand_chance(r, 5000) ? DIG_BY_LINK : DIG_BY_CODE;
}
