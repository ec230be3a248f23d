/* Simulates Twilio, which records each message and reports its delivery. */
#include "tests/sim/digests/digests.h"

#include "common/core/api/http_params.h"
#include "tests/sim/twilio.h"

#include <assert.h>
#include <stdio.h>

enum field { ID, LINK, URGENCY, REASON, CODE, TITLES, FIELDS };

static uint64_t alerts_of(const struct sim *s, struct str titles)
{
    uint64_t alerts = 0;
    struct str title;

    while (str_split(&titles, ' ', &title)) {
        if (dig_alert_named(s, title) >= 0)
            alerts |= DIG_ALERT(dig_alert_named(s, title));
    }
    return alerts;
}

static enum dig_class class_of(struct str reason, struct str urgency)
{
    bool is_low = str_eq_c(urgency, "low");

    if (str_eq_c(reason, "acknowledged") || str_eq_c(reason, "resolved") ||
        str_eq_c(reason, "fires_again"))
        return is_low ? DIG_LOW_URGENCY_NOTICE : DIG_NOTICE;
    return is_low ? DIG_LOW_URGENCY_PAGE : DIG_PAGE;
}

static void parse_message(struct sim *s, const struct http_params *form, struct dig_message *m)
{
    struct str twiml = http_param_get(form, "Twiml"), to = http_param_get(form, "To"), v[FIELDS];
    struct str text = twiml.n > 0 ? twiml : http_param_get(form, "Body");
    struct str rest = text_between(text, STR("BEGIN,"), STR("(END)"));
    char *key_press_url = twilio_key_press_url(twiml);

    for (int i = 0; i < FIELDS; i++) {
        if (!str_split(&rest, ',', &v[i]))
            abort();
    }
    m->user = (enum dig_user)(to.p[to.n - 1] - '0');
    assert(m->user < DIG_USERS);
    m->method = twiml.n > 0 ? DIG_CALL : DIG_SMS;
    m->class = class_of(v[REASON], v[URGENCY]);
    m->alerts = alerts_of(s, v[TITLES]);
    m->id = history_text(&s->h, v[ID]);
    m->code = history_text(&s->h, v[CODE]);
    m->link = history_text(&s->h, v[LINK]);
    m->report_url = history_text(&s->h, http_param_get(form, "StatusCallback"));
    m->key_press_url = key_press_url != NULL ? history_text(&s->h, str_from(key_press_url)) : "";
    free(key_press_url);
    sim_trace(s, "message  #%zu from %s to %s/%s%s: " STR_FMT " %s code=%s " STR_FMT,
              digests_of(s)->messages.n, s->nodes[m->node].id, dig_user_names[m->user],
              m->method == DIG_CALL ? "call" : "sms", m->refused ? " (refused)" : "",
              STR_ARG(v[REASON]), m->id, m->code, STR_ARG(v[TITLES]));
}

static void on_undelivered(struct sim *s, struct sim_event *e)
{
    struct dig_message *m = &digests_of(s)->messages.v[e->a];
    int node = dig_pick_global(s);
    char form[160];

    if (node < 0)
        return;
    (void)snprintf(form, sizeof(form),
                   m->method == DIG_CALL
                       ? "CallSid=CA%032lu&CallStatus=no-answer&To=%%2B1415555011%u"
                       : "MessageSid=SM%032lu&MessageStatus=undelivered&To=%%2B1415555011%u",
                   e->a, m->user);
    sim_trace(s, "twilio   reports #%lu to %s as undelivered", e->a, s->nodes[node].id);
    if (dig_is_digest(m))
        history_mark(s, MARK_DIGEST_UNDELIVERED);
    m->reported_at = s->now;
    (void)twilio_post(s, node, m->report_url, form);
}

static void mark_digest(struct sim *s, const struct dig_message *m)
{
    if (m->refused)
        history_mark(s, MARK_DIGEST_REFUSED);
    else if (m->class == DIG_NOTICE)
        history_mark(s, MARK_DIGEST_NOTICES);
    else if (m->class == DIG_PAGE)
        history_mark(s, s->nodes[m->node].edge ? MARK_DIGEST_STANDBY
                                               : MARK_DIGEST_SMS + (int)m->method);
}

static void deliver_page(struct sim *s, size_t index)
{
    const struct digests *x = digests_of(s);

    s->h.pages_accepted++;
    dig_aim_fault(s, index);
    if (x->messages.v[index].report_url[0] != '\0' &&
        rand_chance(&s->rand.human, x->plan.undelivered_per_10000))
        sim_schedule(s, s->now + rand_between(&s->rand.human, 4 * MS_PER_S, 40 * MS_PER_S),
                     on_undelivered)
            ->a = index;
    else
        dig_user_reads(s, index);
}

static void on_response(struct sim *s, struct sim_event *e)
{
    provider_respond(s, e->node, e->a, (int)e->b);
}

void dig_provider_receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    struct digests *x = digests_of(s);
    struct dig_message m = {
        .t = s->now, .node = from->index, .life = from->life, .reported_at = DIG_NEVER};
    struct http_params form;
    struct sim_event *response;

    m.answered_at = s->now + rand_between(&s->rand.net, 20, x->plan.response_ms);
    response = sim_schedule_for(s, m.answered_at, on_response, from);
    response->a = send->id;
    response->b = 201;
    if (!str_starts(send->url, STR("http://twilio/")))
        return;
    m.refused = rand_chance(&s->rand.net, x->plan.refusals_per_10000);
    if (m.refused)
        response->b = 503;
    form = http_query_parse(send->body, s->arena);
    parse_message(s, &form, &m);
    *VEC_PUSH(&x->messages) = m;
    if (dig_is_digest(&m))
        mark_digest(s, &m);
    if (!m.refused && m.class == DIG_PAGE && m.alerts != 0)
        deliver_page(s, x->messages.n - 1);
}
