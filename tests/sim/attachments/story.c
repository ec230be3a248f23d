#include "tests/sim/attachments/story.h"

#include "tests/sim/twilio.h"

#include <stdio.h>

#define FIRE_MS (40 * MS_PER_S)
#define LAST_FAULT_MS (14 * MS_PER_MIN)

/* ---- configuration and receivers ---- */

static void add_global_yml(struct buf *b, const struct sim *s UNUSED)
{
    buf_add_str(b, STR("receivers:\n"));
    for (int n = 0; n <= STORY_ALERTS; n++)
        buf_add_fmt(b, "- {name: r%d, webhook_configs: [{url: 'http://r%d/'}]}\n", n, n);
    buf_add_fmt(b,
                "escalation_policies:\n"
                "- {name: p, steps: [{notify: [{role: primary}], delay: 2m}], repeat: 9}\n"
                "teams:\n"
                "- {name: root, escalation_policy: p, roles: {primary: r%d}}\n",
                STORY_ALERTS);
    for (int n = 0; n < STORY_ALERTS; n++)
        buf_add_fmt(b, "- {name: t%d, owns: ['team=\"t%d\"'], roles: {primary: r%d}}\n", n, n, n);
}

static void add_standby_yml(struct buf *b, const struct sim *s UNUSED)
{
    buf_add_str(b, STR("receivers:\n"
                       "- {name: local, digest: false, webhook_configs: [{url: 'http://local/'}]}\n"
                       "standby: {steps: [{notify: [{receiver: local}], delay: 2m}]}\n"));
}

static void on_response(struct sim *s, struct sim_event *e)
{
    provider_respond(s, e->node, e->a, 200);
}

static void receive(struct sim *s, struct sim_node *from, const struct engine_send *send)
{
    struct story *story = s->o.state;

    sim_schedule_for(s, s->now + 50, on_response, from)->a = send->id;
    for (int n = 0; n < STORY_ALERTS; n++) {
        struct story_alert *a = &story->alerts[n];

        if (str_contains(send->body, STR("\"notification_reason\":\"update\"")))
            a->updates += str_contains(send->body, arena_fmt(s->arena, "\"receiver\":\"r%d\"", n));
        if (!str_contains(send->body, STR("\"event\":\"page\"")) ||
            !str_contains(send->body, arena_fmt(s->arena, "\"alertname\":\"A%d\"", n)))
            continue;
        sim_trace(s, "story    %s pages for A%d", from->id, n);
        *VEC_PUSH(&a->pages) = s->now;
        if (!from->edge)
            str_copy(a->incident, sizeof(a->incident),
                     text_between(send->body, STR("\"incident\":\""), STR("\"")));
    }
}

/* ---- responders ---- */

static int64_t seconds_between(struct sim *s, int low, int high)
{
    return rand_between(&s->rand.human, low * MS_PER_S, high * MS_PER_S);
}

static int any_global(struct sim *s)
{
    return sim_global(s, (int)rand_below(&s->rand.human, (uint64_t)s->globals_n));
}

static struct sim_call *post(struct sim *s, int node, size_t alert, const char *verb,
                             const char *body)
{
    const struct story *story = s->o.state;
    char path[96];
    struct sim_call *c;

    (void)snprintf(path, sizeof(path), "/api/v1/incidents/%s/%s", story->alerts[alert].incident,
                   verb);
    sim_trace(s, "story    %s for A%zu at %s: %s", verb, alert, s->nodes[node].id, body);
    c = net_web(s, node, "POST", path, "", body, "olga");
    c->tag = alert;
    return c;
}

static void on_answered(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct story *story = s->o.state;

    if (outcome == SEND_ANSWERED && c->status == 200)
        story->alerts[c->tag].confirmed_ms = s->now;
}

static void on_answer(struct sim *s, struct sim_event *e)
{
    struct story *story = s->o.state;

    story->alerts[e->a].answered_ms = s->now;
    post(s, any_global(s), e->a, "ack", "{}")->on_answer = on_answered;
}

static void on_attached(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct story *story = s->o.state;

    sim_trace(s, "story    attaching to A%zu gets status %d", c->tag, c->status);
    for (size_t n = 0; n < STORY_ALERTS && outcome == SEND_ANSWERED && c->status < 300; n++) {
        struct story_alert *a = &story->alerts[n];

        if (strstr(c->body, a->incident) == NULL)
            continue;
        a->attached_ms = c->sent_at;
        a->accepted_ms = s->now;
        if (n > 1 && rand_chance(&s->rand.human, 3000))
            sim_schedule(s, s->now + seconds_between(s, 0, 720), on_answer)->a = n;
    }
}

/* Attaches the incidents from `first` to `last`. */
static void attach(struct sim *s, int node, size_t cause, size_t first, size_t last)
{
    const struct story *story = s->o.state;
    struct buf body CLEARED = BUF_EMPTY;

    buf_add_fmt(&body, "{\"duration\":\"%lds\",\"incidents\":[", story->snooze_ms / MS_PER_S);
    for (size_t n = first; n <= last; n++)
        buf_add_fmt(&body, "\"%s\"%s", story->alerts[n].incident, n < last ? "," : "]}");
    post(s, node, cause, "attach", body.p)->on_answer = on_attached;
}

static void on_attach(struct sim *s, struct sim_event *e UNUSED)
{
    struct story *story = s->o.state;

    if (story->fate != CAUSE_IS_ATTACHED) {
        attach(s, any_global(s), 0, 1, STORY_ALERTS - 1);
        return;
    }
    story->cause_gone_ms = s->now;
    attach(s, sim_global(s, 0), 0, 1, 1);
    attach(s, sim_global(s, 1), 1, 0, 0);
}

/* ---- alerts and faults ---- */

static void on_fire(struct sim *s, struct sim_event *e)
{
    work_fire(s, &s->alerts.v[e->a], 0);
}

static void on_resend(struct sim *s, struct sim_event *e UNUSED)
{
    work_post(s, 0);
    sim_schedule(s, s->now + MS_PER_MIN, on_resend);
}

static void on_cause_gone(struct sim *s, struct sim_event *e UNUSED)
{
    struct story *story = s->o.state;

    story->cause_gone_ms = s->now;
    if (story->fate != CAUSE_IS_SILENCED) {
        work_resolve(s, &s->alerts.v[0]);
        return;
    }
    (void)net_web(s, sim_site_edge(s, 0, 0), "POST", "/api/v2/silences", "",
                  "{\"matchers\":[{\"name\":\"alertname\",\"value\":\"A0\",\"isRegex\":false}],"
                  "\"startsAt\":\"2000-01-01T00:00:00Z\",\"endsAt\":\"2100-01-01T00:00:00Z\","
                  "\"createdBy\":\"olga\",\"comment\":\"repair\"}",
                  "olga");
}

static void on_fault(struct sim *s, struct sim_event *e UNUSED)
{
    static const enum mark_kind kinds[] = {
        MARK_FAULT_CRASH,   MARK_FAULT_STOP,     MARK_FAULT_PAUSE,       MARK_FAULT_WIPE,
        MARK_FAULT_ISOLATE, MARK_FAULT_CUT_SITE, MARK_FAULT_GLOBALS_CUT, MARK_FAULT_DISK_FULL};
    struct sim_fault f = {.kind = kinds[rand_below(&s->rand.nemesis, ARRAY_SIZE(kinds))],
                          .node = any_global(s)};

    if (f.kind == MARK_FAULT_GLOBALS_CUT)
        f.other = sim_global(s, (f.node - sim_global(s, 0) + 1) % s->globals_n);
    (void)fault_begin(s, &f, s->now + seconds_between(s, 20, 420));
}

static void plan(struct sim *s, struct story *story)
{
    int64_t at_ms = FIRE_MS + seconds_between(s, 20, 100);

    story->fate = (enum fate)(s->o.seed % FATES);
    story->snooze_ms = rand_between(&s->rand.human, 6, 18) * MS_PER_MIN;
    sim_schedule(s, at_ms, on_attach);
    at_ms += seconds_between(s, 5, 180);
    if (story->fate != CAUSE_LASTS && story->fate != CAUSE_IS_ATTACHED)
        sim_schedule(s, at_ms, on_cause_gone);
    if (story->fate == CAUSE_REOPENS) {
        at_ms += seconds_between(s, 5, 280);
        sim_schedule(s, at_ms, on_fire)->a = 0;
        sim_schedule(s, at_ms + seconds_between(s, 10, 120), on_cause_gone);
    }
    for (int64_t n = s->o.seed % 2 == 1 ? rand_between(&s->rand.nemesis, 1, 4) : 0; n > 0; n--)
        sim_schedule(s, rand_between(&s->rand.nemesis, MS_PER_MIN, LAST_FAULT_MS), on_fault);
}

struct sim *story_play(uint64_t seed, bool trace, struct story *ret)
{
    static const struct sim_setup setup = {
        .add_global_yml = add_global_yml, .add_standby_yml = add_standby_yml, .receive = receive};
    struct sim *s = sim_new(&(struct sim_options){.seed = seed,
                                                  .trace = trace,
                                                  .exact = true,
                                                  .sites = 1,
                                                  .edges = 1,
                                                  .setup = &setup,
                                                  .state = ret});

    for (size_t n = 0; n < STORY_ALERTS; n++) {
        (void)work_alert(s, 0, arena_fmt(s->arena, "A%zu", n).p, "db",
                         arena_fmt(s->arena, "t%zu", n).p, "critical");
        sim_schedule(s, FIRE_MS, on_fire)->a = n;
    }
    sim_schedule(s, FIRE_MS, on_resend);
    plan(s, ret);
    sim_run_until(s, STORY_END_MS);
    return s;
}
