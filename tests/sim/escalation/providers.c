/* Simulates the providers that deliver pages: a push service, a modem at each site, and Twilio with
 * its delivery reports. */
#include "tests/sim/escalation/escalation.h"

#include "common/core/api/http_params.h"
#include "tests/sim/twilio.h"

#include <assert.h>
#include <stdio.h>

enum field { STATUS, ALERT, USER, INCIDENT, PHASE, ROUND, STEP, REASON, DUPLICATE, FIELDS };

static const char *const outcome_names[] = {
    [ESC_DELIVERED] = "delivered", [ESC_REJECTED] = "rejected", [ESC_UNDELIVERED] = "undelivered",
    [ESC_BUSY] = "busy",           [ESC_BUSY_AGAIN] = "busy",   [ESC_NO_ANSWER] = "no-answer",
    [ESC_VOICEMAIL] = "voicemail"};

/* ---- Parsing a request ---- */

static int index_of(struct str name, const char *const *names, int n)
{
    while (--n >= 0 && !str_eq_c(name, names[n]))
        continue;
    return n;
}

static int number_of(struct str text)
{
    int64_t v = -1;

    (void)!str_to_i64(text, &v);
    return (int)v;
}

/* Parses a page into p. Returns false for notices and for pages of incidents about tocsin
 * itself. */
static bool parse_page(struct sim *s, struct str text, int method, struct esc_page *p)
{
    struct str rest = text_between(text, STR("BEGIN,"), STR("END")), v[FIELDS];

    for (int i = 0; i < FIELDS; i++) {
        if (!str_split(&rest, ',', &v[i]))
            return false;
    }
    p->alert = (int)s->alerts.n - 1;
    while (p->alert >= 0 && !str_eq_c(v[ALERT], s->alerts.v[p->alert].aid))
        p->alert--;
    if (p->alert < 0 || !str_eq_c(v[STATUS], "firing"))
        return false;
    p->user = index_of(v[USER], esc_user_names, ESC_USERS);
    p->rule = p->user >= 0 ? esc_rule_of(&s->escalation->plan.users[p->user], method) : 0;
    assert(p->rule >= 0 && (p->user < 0) == s->nodes[p->node].edge);
    p->phase = number_of(v[PHASE]);
    p->round = number_of(v[ROUND]) - 1; /* Templates count rounds and steps from 1. */
    p->step = number_of(v[STEP]) - 1;
    p->incident = history_text(&s->h, v[INCIDENT]);
    p->reason = history_text(&s->h, v[REASON]);
    p->duplicate = history_text(&s->h, v[DUPLICATE]);
    p->responder = str_starts(v[REASON], STR("responder"));
    p->shift_change = str_starts(v[REASON], STR("shift_change"));
    p->redial = str_contains(v[REASON], STR(":redial"));
    return true;
}

/* ---- Twilio's callbacks ---- */

static enum esc_method method_of(const struct sim *s, const struct esc_page *p)
{
    return s->escalation->plan.users[p->user].rules[p->rule].method;
}

static void on_reported(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct esc_page *p = &s->escalation->pages.v[*(const size_t *)c->arg];

    if (outcome != SEND_ANSWERED || p->outcome == ESC_DELIVERED)
        return;
    assert(c->status != 403); /* 403 would mean that the signature is wrong. */
    if (c->status / 100 != 2)
        return;
    p->reported_at = s->now;
    p->reported_to = c->to;
}

/* Sends a delivery report to a random running global node. Twilio does not retry it. */
static void on_report(struct sim *s, struct sim_event *e)
{
    const struct esc_page *p = &s->escalation->pages.v[e->a];
    int node = esc_pick_node(s, esc_globals(s));
    bool answered = p->outcome == ESC_DELIVERED || p->outcome == ESC_VOICEMAIL;
    char form[160];
    struct sim_call *c;

    if (node < 0)
        return;
    if (method_of(s, p) == ESC_CALL)
        (void)snprintf(form, sizeof(form), "CallSid=CA%032lu&CallStatus=%s&To=%%2B1415555011%d",
                       e->a, answered ? "completed" : outcome_names[p->outcome], p->user);
    else
        (void)snprintf(form, sizeof(form),
                       "MessageSid=SM%032lu&MessageStatus=%s&To=%%2B1415555011%d", e->a,
                       outcome_names[p->outcome], p->user);
    sim_trace(s, "twilio   reports #%lu of %s to %s: %s", e->a, s->alerts.v[p->alert].aid,
              s->nodes[node].id, outcome_names[p->outcome]);
    c = twilio_post(s, node, e->text, form);
    c->on_answer = on_reported;
    c->arg = xmalloc(sizeof(size_t));
    *(size_t *)c->arg = e->a;
}

static void on_key_press(struct sim *s, struct sim_event *e)
{
    const struct esc_page *p = &s->escalation->pages.v[e->a];
    char form[128];

    if (s->nodes[p->node].engine == NULL)
        return;
    (void)snprintf(form, sizeof(form), "CallSid=CA%032lu&Digits=1&To=%%2B1415555011%d", e->a,
                   p->user);
    history_mark(s, MARK_ESC_KEY_PRESS);
    esc_action_track(s, twilio_post(s, p->node, e->text, form),
                     (struct esc_action){.verb = ESC_ACK, .alert = p->alert, .user = p->user});
}

static void plan_callback(struct sim *s, int64_t at, sim_event_fn fn, size_t page, char *url)
{
    struct sim_event *e = sim_schedule(s, at, fn);

    e->a = page;
    e->text = url;
}

static void plan_callbacks(struct sim *s, size_t page, const struct http_params *form)
{
    struct rand *r = &s->rand.human;
    struct str report = http_param_get(form, "StatusCallback");
    char *key = twilio_key_press_url(http_param_get(form, "Twiml"));
    int64_t at = s->now + rand_between(r, 3 * MS_PER_S, 40 * MS_PER_S);

    if (key != NULL && s->escalation->pages.v[page].outcome == ESC_DELIVERED) {
        plan_callback(s, at, on_key_press, page, xstrdup(key));
        at += rand_between(r, 5 * MS_PER_S, 10 * MS_PER_S);
    } else if (key == NULL && rand_chance(r, 1500)) {
        /* A carrier can take minutes to report the result. */
        at += rand_between(r, 0, 5 * MS_PER_MIN);
    }
    if (report.n > 0)
        plan_callback(s, at, on_report, page, xstrndup(report.p, report.n));
    free(key);
}

/* ---- Receiving a page ---- */

static enum esc_outcome draw_outcome(struct sim *s, const struct esc_page *p)
{
    const struct esc_plan *plan = &s->escalation->plan;
    struct rand *r = &s->rand.human;
    bool fails = rand_chance(r, plan->users[p->user].failures_per_10000);

    if (method_of(s, p) == ESC_PUSH || !plan->reports)
        return fails ? ESC_REJECTED : ESC_DELIVERED;
    if (method_of(s, p) == ESC_SMS)
        return fails ? ESC_UNDELIVERED : ESC_DELIVERED;
    /* A person who answers a call presses the key, which acknowledges the incident. */
    if (!fails && rand_chance(r, 2 * plan->acks_per_10000))
        return ESC_DELIVERED;
    if (p->redial && rand_chance(r, 7000))
        return ESC_BUSY_AGAIN;
    if (!p->redial && rand_chance(r, 3000))
        return ESC_BUSY;
    return rand_chance(r, 6000) ? ESC_VOICEMAIL : ESC_NO_ANSWER;
}

static void on_answer(struct sim *s, struct sim_event *e)
{
    if (e->b > 0) {
        s->escalation->pages.v[e->b - 1].reported_at = s->now;
        s->escalation->pages.v[e->b - 1].reported_to = e->node;
    }
    provider_respond(s, e->node, e->a, e->b > 0 ? 400 : 201);
}

void esc_provider_receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    struct http_params form = http_query_parse(send->body, s->arena);
    int method =
        index_of(text_between(send->url, STR("//"), STR("/")), esc_method_names, ESC_METHODS);
    struct esc_page p = {.t = s->now, .node = from->index, .reported_at = ESC_NEVER};
    size_t index = s->escalation->pages.n;
    struct sim_event *answer =
        sim_schedule_for(s, s->now + rand_between(&s->rand.net, 20, 300), on_answer, from);

    answer->a = send->id;
    if (!parse_page(s, http_param_get(&form, method == ESC_CALL ? "Twiml" : "Body"), method, &p))
        return;
    if (!from->edge)
        p.outcome = draw_outcome(s, &p);
    *VEC_PUSH(&s->escalation->pages) = p;
    s->h.pages_accepted++;
    sim_trace(s, "page     #%zu of %s (%.8s) from %s to %s/%s at=%d.%d.%d %s duplicate=%s: %s",
              index, s->alerts.v[p.alert].aid, p.incident, from->id,
              from->edge ? from->site : esc_user_names[p.user],
              from->edge ? "modem" : esc_method_names[method], p.phase, p.round, p.step, p.reason,
              p.duplicate, outcome_names[p.outcome]);
    if (p.outcome == ESC_REJECTED)
        answer->b = index + 1;
    else
        plan_callbacks(s, index, &form);
    if (p.outcome == ESC_DELIVERED && (method != ESC_CALL || !s->escalation->plan.reports))
        esc_user_reads(s, index);
}
