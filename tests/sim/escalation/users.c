/* Simulates users who acknowledge, snooze, unacknowledge, escalate, add responders and view
 * incidents. */
#include "tests/sim/escalation/escalation.h"

#include "common/base/json/json.h"
#include "common/base/text/time_text.h"

#include <stdio.h>

static const char *const verbs[] = {[ESC_ACK] = "ack",
                                    [ESC_UNACK] = "unack",
                                    [ESC_ESCALATE] = "escalate",
                                    [ESC_ADD_RESPONDER] = "responders",
                                    [ESC_SHOW] = "show"};

static int64_t read_next_step(const struct sim_call *c)
{
    struct json_object *o = NULL;
    int64_t wall_ms = SIM_WALL_START + ESC_NEVER;
    struct str state = STR_EMPTY, at = STR_EMPTY;

    if (json_parse((struct str){c->answer, c->answer_n}, (struct json_opt){0}, &o, NULL) < 0)
        abort();
    (void)!json_get_str(o, "state", &state, NULL);
    (void)!json_get_str(o, "next_step_at", &at, NULL);
    if (str_eq_c(state, "triggered") && at.n > 0 && time_parse(at, &wall_ms, NULL) < 0)
        abort();
    json_object_put(o);
    return wall_ms - SIM_WALL_START;
}

static void on_answer(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct esc_action *a = &s->escalation->actions.v[*(const size_t *)c->arg];

    a->answered_at = s->now;
    a->status = outcome == SEND_ANSWERED ? c->status : 0;
    if (a->verb == ESC_SHOW && a->status == 200)
        a->next_step_at = read_next_step(c);
    sim_trace(s, "user     %s: %s of %s at %s %s: %d", esc_user_names[a->user], verbs[a->verb],
              s->alerts.v[a->alert].aid, s->nodes[a->node].id, c->body, a->status);
}

void esc_action_track(struct sim *s, struct sim_call *c, struct esc_action action)
{
    c->on_answer = on_answer;
    c->arg = xmalloc(sizeof(size_t));
    *(size_t *)c->arg = s->escalation->actions.n;
    action.node = c->to;
    action.asked_at = s->now;
    action.answered_at = action.next_step_at = ESC_NEVER;
    *VEC_PUSH(&s->escalation->actions) = action;
}

static void act(struct sim *s, unsigned nodes, const char *incident, struct esc_action a)
{
    int node = esc_pick_node(s, nodes);
    bool show = a.verb == ESC_SHOW;
    char path[96], body[48] = "";

    if (node < 0)
        return;
    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s%s%s", incident, show ? "" : "/",
                   show              ? ""
                   : a.snooze_ms > 0 ? "snooze"
                                     : verbs[a.verb]);
    if (a.snooze_ms > 0)
        (void)snprintf(body, sizeof(body), "{\"duration\":\"%lds\"}", a.snooze_ms / MS_PER_S);
    else if (a.verb == ESC_ADD_RESPONDER && a.target.kind == ESC_TO_USER)
        (void)snprintf(body, sizeof(body), "{\"user\":\"%s\"}", esc_user_names[a.target.index]);
    else if (a.verb == ESC_ADD_RESPONDER && a.target.kind == ESC_TO_SCHEDULE)
        (void)snprintf(body, sizeof(body), "{\"schedule\":\"%s\"}",
                       esc_schedule_names[a.target.index]);
    else if (a.verb == ESC_ADD_RESPONDER)
        (void)snprintf(body, sizeof(body), "{\"team\":\"storage\"}");
    esc_action_track(
        s, net_web(s, node, show ? "GET" : "POST", path, "", body, esc_user_names[a.user]), a);
}

/* ---- Reacting to a page ---- */

static int64_t draw_snooze_ms(struct rand *r)
{
    return rand_between(r, 40, 600) * MS_PER_S;
}

/* Acknowledges or snoozes a page, usually at the node that sent it. */
static void on_ack(struct sim *s, struct sim_event *e)
{
    const struct esc_page *p = &s->escalation->pages.v[e->a];
    unsigned tier = p->user < 0 ? esc_edges(s, s->alerts.v[p->alert].site) : esc_globals(s);
    int64_t snooze_ms = rand_chance(&s->rand.human, 2500) ? draw_snooze_ms(&s->rand.human) : 0;

    act(s, rand_chance(&s->rand.human, 5000) ? BIT(p->node) : tier, p->incident,
        (struct esc_action){.verb = ESC_ACK,
                            .alert = p->alert,
                            .user = p->user < 0 ? 0 : p->user,
                            .snooze_ms = snooze_ms});
}

void esc_user_reads(struct sim *s, size_t page)
{
    struct rand *r = &s->rand.human;
    bool responder = s->escalation->pages.v[page].responder;

    if (rand_chance(r, responder ? 5000 : s->escalation->plan.acks_per_10000))
        sim_schedule(s, s->now + rand_between(r, 3 * MS_PER_S, 90 * MS_PER_S), on_ack)->a = page;
}

/* ---- Working on an incident ---- */

/* Returns the incident's ID at the global tier, or NULL before its first page. */
static const char *incident_of(const struct sim *s, int alert)
{
    VEC_EACH (&s->escalation->pages, const struct esc_page, p) {
        if (p->alert == alert && p->user >= 0)
            return p->incident;
    }
    return NULL;
}

static const struct esc_action *last_change(const struct sim *s, int alert)
{
    const struct esc_action *last = NULL;

    VEC_EACH (&s->escalation->actions, const struct esc_action, a) {
        if (a->alert == alert && a->verb <= ESC_ESCALATE)
            last = a;
    }
    return last;
}

static struct esc_target draw_responder(struct rand *r)
{
    if (rand_chance(r, 6000))
        return (struct esc_target){ESC_TO_USER, (int)rand_below(r, ESC_USERS)};
    if (rand_chance(r, 6000))
        return (struct esc_target){ESC_TO_SCHEDULE, (int)rand_below(r, ESC_SCHEDULES)};
    return (struct esc_target){ESC_TO_TEAM};
}

static void work_on(struct sim *s, int alert, const char *incident)
{
    struct rand *r = &s->rand.human;
    const struct esc_action *last = last_change(s, alert);
    struct esc_action a = {.verb = ESC_SHOW, .alert = alert, .user = (int)rand_below(r, ESC_USERS)};

    if (last != NULL && last->verb == ESC_ACK && rand_chance(r, 3000)) {
        a.verb = ESC_UNACK;
        a.user = rand_chance(r, 7000) ? last->user : a.user;
    } else if (last != NULL && last->verb == ESC_ACK && rand_chance(r, 1000)) {
        a.verb = ESC_ACK;
        a.snooze_ms = draw_snooze_ms(r);
    } else if (rand_chance(r, 1200)) {
        a.verb = ESC_ESCALATE;
    } else if (rand_chance(r, 1500)) {
        a.verb = ESC_ADD_RESPONDER;
        a.target = draw_responder(r);
    }
    act(s, esc_globals(s), incident, a);
    if (a.verb == ESC_ADD_RESPONDER && rand_chance(r, 5000)) {
        a.target = draw_responder(r);
        act(s, esc_globals(s), incident, a);
    }
}

/* Performs a random action and schedules the next one. The pause is longer than 30 s, because the
 * API merges identical requests within that time. */
static void on_work(struct sim *s, struct sim_event *e)
{
    const char *incident = incident_of(s, (int)e->a);

    if (incident != NULL)
        work_on(s, (int)e->a, incident);
    sim_schedule(s, s->now + rand_between(&s->rand.human, 40 * MS_PER_S, 5 * MS_PER_MIN), on_work)
        ->a = e->a;
}

void esc_users_start(struct sim *s)
{
    for (size_t i = 0; i < s->alerts.n; i++)
        sim_schedule(s, ESC_WARM_UP_MS, on_work)->a = i;
}
