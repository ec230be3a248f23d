/* Messages to those who were paged: the sends, until somebody takes them or they are given up. */
#include "edge/core/node/node.h"
#include "edge/core/standby/followups_internal.h"
#include "edge/core/standby/pages.h"

#define COMPONENT "standby"
#define ANSWER_MS (30 * MS_PER_S) /* without a `timeout` of the receiver */
#define LAST_MS MS_PER_H          /* then a message that nobody takes is given up */

/* There is no more to be done about this, whatever came of it. */
static void done(struct edge *e, struct standby_told *t, struct told_page *p, struct out *out)
{
    if (p->event == NOTICE_REPLACED) {
        told_drop(e, t, p, out);
        return;
    }
    told_note_sent(p, out);
    t->look_mono_ms = 0;
}

static void go_on(struct edge *e, struct standby_told *t, struct told_page *p,
                  enum attempt_state state, struct now now, struct out *out)
{
    if (state == ATTEMPT_ACCEPTED) {
        t->count.told[p->event]++;
        OUT_LOG(out, LOG_INFO, COMPONENT, "those who were paged have been told",
                KV("incident", (const char *)p->r.as), KV("target", (const char *)p->r.to),
                KV("what", notice_event_name(p->event)), KV("possible_duplicate", p->cause));
        done(e, t, p, out);
    } else if (state == ATTEMPT_REFUSED ||
               (state == ATTEMPT_FAILED && now.mono_ms - p->first_mono_ms > LAST_MS)) {
        t->count.given_up++;
        attempt_say_lost(&t->attempts, &p->attempt, "message to those who were paged given up", now,
                         out);
        done(e, t, p, out);
    } else if (state == ATTEMPT_FAILED) {
        if (p->attempt.unanswered)
            p->cause = "ambiguous_send";
        heap_set(&t->next, &p->next, p->attempt.again_mono_ms);
    }
}

const struct receiver_integration *told_find_entry(const struct edge *e, const struct told_page *p,
                                                   struct arena *a)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;

    for (size_t n = 0; n < c->steps_n; n++) {
        for (size_t k = 0; k < c->steps[n].notify_n; k++) {
            const struct receiver *r = c->steps[n].notify[k];

            for (size_t x = 0; str_eq_c(r->name, p->r.to) && x < r->n; x++) {
                if (str_eq_c(arena_fmt(a, "%s[%zu]", r->v[x].integration->name, r->v[x].index),
                             p->r.entry))
                    return &r->v[x];
            }
        }
    }
    return NULL;
}

static void bind(struct edge *e, struct told_page *p, const struct receiver_integration *to)
{
    char name[sizeof(p->r.to) + sizeof(p->r.entry) + 1];

    told_unbind(e, p);
    p->config = edge_config_ref(edge_config(e));
    (void)snprintf(name, sizeof(name), "%s/%s", p->r.to, p->r.entry);
    free(p->name);
    p->name = xstrdup(name);
    p->attempt.to = to;
    p->attempt.call = &p->call;
    p->attempt.env = &p->env;
    p->attempt.entry = str_from(p->name);
    p->attempt.about = str_from(p->r.as);
    p->attempt.answer_ms = ANSWER_MS;
    p->attempt.deadline_mono_ms = TIME_NEVER;
    p->attempt.must_arrive = p->attempt.repeats = true;
}

static void send_message(struct edge *e, struct standby_told *t, struct told_page *p,
                         struct now now, struct out *out)
{
    p->first_mono_ms = min_i64(p->first_mono_ms, now.mono_ms);
    if (p->call.arena == NULL)
        p->call.arena = arena_new(0);
    arena_reset(p->call.arena);
    p->env = standby_env(e, p->config);
    p->call.env = &p->env;
    p->call.config = p->attempt.to->config;
    p->call.notice = told_notice(e, p, now, p->call.arena);
    if (p->r.begun != p->event) { /* a restart is to know */
        p->r.begun = p->event;
        told_put(p, out);
    }
    go_on(e, t, p, attempt_begin(&t->attempts, &p->attempt, now, out), now, out);
}

static void try_send(struct edge *e, struct standby_told *t, struct told_page *p, struct now now,
                     struct out *out)
{
    const struct receiver_integration *to = told_find_entry(e, p, out_arena(out));

    if (to == NULL || !notice_is_wanted(to, p->event)) {
        done(e, t, p, out);
        return;
    }
    if (p->config != edge_config(e))
        bind(e, p, to);
    if (attempt_ask(&t->attempts, &p->attempt, now))
        send_message(e, t, p, now, out);
}

int64_t standby_told_run(struct edge *e, struct standby_told *t, struct now now, struct out *out)
{
    struct standby *s = edge_standby(e);
    int64_t wake = TIME_NEVER;
    struct heap_node *n;
    struct attempt *a;

    if (t->n == 0)
        return TIME_NEVER;
    standby_note_changes(e, &t->config, &t->attempts);
    if (now.mono_ms >= t->look_mono_ms)
        told_look(e, s, t, now, out);
    attempts_tick(&t->attempts, now, out);
    while ((n = heap_first(&t->next)) != NULL && n->at_ms <= now.mono_ms) {
        heap_remove(&t->next, n);
        try_send(e, t, CONTAINER_OF(n, struct told_page, next), now, out);
    }
    while ((a = attempts_next(&t->attempts, now)) != NULL)
        send_message(e, t, CONTAINER_OF(a, struct told_page, attempt), now, out);
    if (s->on &&
        !TAILQ_EMPTY(&s->waiting)) /* told_look has made pages after standby_run_pages ran */
        wake = standby_run_pages(e, s, now, out);
    wake = min_i64(wake, t->n > 0 ? t->look_mono_ms : TIME_NEVER);
    return min_i64(wake, min_i64(heap_next_ms(&t->next), attempts_next_ms(&t->attempts)));
}

bool standby_told_delivered(struct edge *e, struct standby_told *t, const struct engine_delivery *d,
                            struct now now, struct out *out)
{
    struct attempt *a;
    enum attempt_state state;

    standby_note_changes(e, &t->config, &t->attempts);
    state = attempts_delivered(&t->attempts, d, &a, now, out);
    if (state == ATTEMPT_UNKNOWN)
        return false;
    go_on(e, t, CONTAINER_OF(a, struct told_page, attempt), state, now, out);
    return true;
}
