#include "common/core/notify/outbox.h"

#include "common/core/integrations/services/sms_code.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/notify/outbox_queues.h"

#include <assert.h>
#include <errno.h>

#define UPDATE_HOLD_MAX_MS (10 * MS_PER_MIN)

void outbox_init(struct outbox *o, const struct outbox_kind *kind, const struct outbox_host *host,
                 void *engine, struct rand *rand)
{
    *o =
        (struct outbox){.kind = kind, .host = host, .engine = engine, .review_mono_ms = TIME_NEVER};
    heap_init(&o->timers);
    heap_init(&o->queue_timers);
    TAILQ_INIT(&o->messages);
    TAILQ_INIT(&o->awaiting_commit);
    attempts_init(&o->attempts, kind->component, kind->about_key, rand);
}

void outbox_clear(struct outbox *o)
{
    while (o->n > 0) {
        assert(o->kind->discard != NULL);
        o->kind->discard(o->engine, TAILQ_FIRST(&o->messages));
    }
    outbox_queues_clear(o);
    heap_clear(&o->timers);
    attempts_clear(&o->attempts);
    free(o->used_codes);
    o->used_codes = NULL;
}

/* ---- messages ---- */

void outbox_add(struct outbox *o, struct outbox_message *m, struct str about)
{
    *m = (struct outbox_message){.attempt = {.call = &m->call,
                                             .env = &m->env,
                                             .about = about,
                                             .answer_ms = OUTBOX_RESPONSE_TIMEOUT_MS,
                                             .deadline_mono_ms = TIME_NEVER,
                                             .must_arrive = !o->kind->best_effort},
                                 .call.env = &m->env,
                                 .duplicate_cause = "",
                                 .first_try_mono_ms = TIME_NEVER};
    TAILQ_INSERT_TAIL(&o->messages, m, link);
    o->n++;
}

void outbox_bind(struct outbox *o, struct outbox_message *m, void *config, struct str recipient,
                 const struct receiver_integration *to, struct arena *scratch)
{
    if (m->config != config) {
        o->host->retire_config(o->engine, m->config);
        o->host->ref_config(config);
        m->config = config;
    }
    if (to == NULL || to == m->attempt.to)
        return;
    free(m->integration_name);
    m->integration_name = xstrdup(
        arena_fmt(scratch, STR_FMT "/%s[%zu]", STR_ARG(recipient), to->integration->name, to->index)
            .p);
    m->attempt.entry = str_from(m->integration_name);
    m->attempt.to = to;
}

void outbox_schedule(struct outbox *o, struct outbox_message *m, int64_t at_mono_ms)
{
    heap_set(&o->timers, &m->timer, at_mono_ms);
}

int64_t outbox_await_commit(struct outbox *o, struct outbox_message *m, uint64_t txn,
                            struct now now)
{
    assert(!m->awaits_commit);
    m->awaits_commit = true;
    m->awaited_txn = txn;
    TAILQ_INSERT_TAIL(&o->awaiting_commit, m, commit_link);
    return now.mono_ms + OUTBOX_COMMIT_WAIT_MS;
}

static void stop_awaiting_commit(struct outbox *o, struct outbox_message *m)
{
    if (m->awaits_commit)
        TAILQ_REMOVE(&o->awaiting_commit, m, commit_link);
    m->awaits_commit = false;
}

void outbox_cancel(struct outbox *o, struct outbox_message *m, struct out *out)
{
    outbox_dequeue(o, m, out);
    (void)attempt_stop(&o->attempts, &m->attempt, out);
    m->is_paced = false;
    heap_remove(&o->timers, &m->timer);
    stop_awaiting_commit(o, m);
}

void outbox_remove(struct outbox *o, struct outbox_message *m, struct out *out)
{
    outbox_cancel(o, m, out);
    TAILQ_REMOVE(&o->messages, m, link);
    o->n--;
    o->host->retire_config(o->engine, m->config);
    arena_free(m->call.arena);
    free(m->integration_name);
}

/* ---- sending ---- */

static bool should_retry(const struct outbox *o, const struct outbox_message *m, struct now now)
{
    return m->attempt.retry_mono_ms < m->attempt.deadline_mono_ms &&
           (o->kind->is_expired == NULL || !o->kind->is_expired(o->engine, m, now));
}

void outbox_report_result(struct outbox *o, struct outbox_message *m, enum attempt_state state,
                          struct now now, struct out *out)
{
    if (state == ATTEMPT_IN_FLIGHT)
        return;
    if (state == ATTEMPT_FAILED && should_retry(o, m, now)) {
        o->counts.retried++;
        if (m->attempt.unanswered) {
            m->duplicate_cause = "ambiguous_send";
            o->counts.possible_duplicates++;
        }
        outbox_schedule(o, m, m->attempt.retry_mono_ms);
        if (o->kind->retrying != NULL)
            o->kind->retrying(o->engine, m, out);
        return;
    }
    if (state == ATTEMPT_ACCEPTED)
        o->counts.accepted++;
    else
        o->counts.given_up++;
    o->kind->finished(o->engine, m, state, now, out);
}

void outbox_report_sent(struct outbox *o, struct outbox_message *m, struct out *out)
{
    o->counts.sent++;
    o->counts.possible_duplicates += m->attempt.tries == 1 && m->duplicate_cause[0] != '\0';
    if (o->kind->sent != NULL)
        o->kind->sent(o->engine, m, out);
}

void outbox_begin_try(struct outbox *o, struct outbox_message *m, struct now now)
{
    m->first_try_mono_ms = min_i64(m->first_try_mono_ms, now.mono_ms);
    m->is_paced = false;
    m->digest_id = 0;
    if (m->call.arena == NULL)
        m->call.arena = arena_new(0);
    arena_reset(m->call.arena);
    m->env = o->host->env(o->engine, m->config);
    if (m->attempt.to->templates != NULL)
        m->env.templates = m->attempt.to->templates;
    m->template_work = 0;
    if (m->attempt.to->templates_ready_mono_us != NULL)
        m->env.template_work = &m->template_work;
    m->call.config = m->attempt.to->config;
    m->call.is_informational = o->kind->is_informational;
    m->call.handle = STR_EMPTY;
    m->call.buttons = (struct message_buttons){.token = STR_EMPTY};
}

int outbox_try_build(const struct outbox *o, const struct receiver_integration *to,
                     const struct notice *notice, struct now now, struct err *err)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct integration_env env = o->host->env(o->engine, o->host->current_config(o->engine));
    struct integration_call call = {
        .config = to->config, .notice = notice, .env = &env, .arena = a};
    struct integration_memory memory = {.text = NULL};
    struct engine_send request;
    uint64_t template_work = 0;
    int r;

    env.templates = to->templates != NULL ? to->templates : env.templates;
    env.template_work = to->templates_ready_mono_us != NULL ? &template_work : NULL;
    env.files = o->host->secret_files(o->engine);
    env.memory = &memory;
    env.now = now;
    r = integration_build(to->integration, &call, &request, err);
    if (r == 0 && request.mail == NULL &&
        !str_eq_nocase(str_sub(request.url, 0, 7), STR("http://")) &&
        !str_eq_nocase(str_sub(request.url, 0, 8), STR("https://")))
        return err_set(err, -EINVAL, "the URL does not start with http:// or https://");
    return r;
}

void outbox_add_buttons(struct outbox *o, struct outbox_message *m, struct integration_call *call)
{
    if (o->kind->buttons != NULL && m->attempt.to->has_buttons)
        call->buttons = o->kind->buttons(o->engine, m, call);
}

/* The content is built for each try, because the incident or the configuration may have changed. */
void outbox_send(struct outbox *o, struct outbox_message *m, struct now now, struct out *out)
{
    enum attempt_state state;

    outbox_begin_try(o, m, now);
    m->call.notice = o->kind->build(o->engine, m, now, out);
    outbox_add_buttons(o, m, &m->call);
    state = attempt_begin(&o->attempts, &m->attempt, now, out);
    if (state == ATTEMPT_IN_FLIGHT || state == ATTEMPT_ACCEPTED)
        outbox_report_sent(o, m, out);
    outbox_report_result(o, m, state, now, out);
}

bool outbox_prepare(struct outbox *o, struct outbox_message *m, struct now now, struct out *out)
{
    int64_t at = o->kind->prepare != NULL ? o->kind->prepare(o->engine, m, now, out) : now.mono_ms;

    if (at <= now.mono_ms)
        return true;
    if (at != TIME_NEVER) {
        outbox_dequeue(o, m, out);
        (void)attempt_stop(&o->attempts, &m->attempt, out); /* Releases the slot, if it has one. */
        outbox_schedule(o, m, at);
    }
    return false;
}

static bool waits_for_templates(struct outbox *o, struct outbox_message *m, struct now now,
                                struct out *out)
{
    const int64_t *ready_us = m->attempt.to->templates_ready_mono_us;

    if (ready_us == NULL || o->attempts.dry_run || *ready_us / 1000 <= now.mono_ms)
        return false;
    (void)attempt_stop(&o->attempts, &m->attempt, out);
    outbox_schedule(o, m, *ready_us / 1000);
    return true;
}

/* Delays a page by a millisecond if another page has its reply code. The page keeps its slot. */
static bool waits_for_reply_code(struct outbox *o, struct outbox_message *m, struct now now)
{
    const struct receiver_integration *to = m->attempt.to;

    if (!o->kind->is_page || o->attempts.dry_run ||
        sms_gateway_of(to->integration, to->config) == NULL)
        return false;
    if (o->used_codes == NULL)
        o->used_codes = xcalloc(1, sizeof(*o->used_codes));
    if (sms_code_reserve(o->used_codes, m->attempt.about, now.wall_ms))
        return false;
    outbox_schedule(o, m, now.mono_ms + 1);
    return true;
}

/* A message that became due again while it was in flight waits for the result of that attempt. */
static void try_to_send(struct outbox *o, struct outbox_message *m, struct now now, struct out *out)
{
    if (outbox_is_queue_request(m))
        outbox_queue_resume(o, m, now, out);
    else if (m->queue == NULL && !outbox_is_in_flight(m) && outbox_prepare(o, m, now, out) &&
             !waits_for_templates(o, m, now, out) && !outbox_enqueue(o, m, now, out) &&
             attempt_request_slot(&o->attempts, &m->attempt, now) &&
             !waits_for_reply_code(o, m, now))
        outbox_send(o, m, now, out);
}

/* Discards what is cached about receivers, such as tokens, if the configuration or a secret has
 * changed. */
static void check_for_reload(struct outbox *o)
{
    const void *config = o->host->current_config(o->engine);
    const struct secret_files *files = o->host->secret_files(o->engine);

    if (o->config != config || o->attempts.files != files)
        slots_forget(&o->attempts.slots);
    o->config = config;
    o->attempts.files = files;
}

void outbox_run(struct outbox *o, struct now now, struct out *out)
{
    struct outbox_message *m;
    struct heap_node *timer;
    struct attempt *a;

    check_for_reload(o);
    if (o->kind->review != NULL)
        o->review_mono_ms = o->kind->review(o->engine, now, out);
    attempts_tick(&o->attempts, now, out);
    while ((m = TAILQ_FIRST(&o->awaiting_commit)) != NULL &&
           !o->host->is_committing(o->engine, m->awaited_txn)) {
        stop_awaiting_commit(o, m);
        outbox_schedule(o, m, now.mono_ms);
    }
    while ((timer = heap_first(&o->timers)) != NULL && timer->at_ms <= now.mono_ms) {
        m = CONTAINER_OF(timer, struct outbox_message, timer);
        heap_remove(&o->timers, timer);
        stop_awaiting_commit(o, m);
        try_to_send(o, m, now, out);
    }
    outbox_queues_run(o, now, out);
    while ((a = attempts_next(&o->attempts, now)) != NULL)
        try_to_send(o, CONTAINER_OF(a, struct outbox_message, attempt), now, out);
}

int64_t outbox_next_ms(const struct outbox *o)
{
    return min_i64(min_i64(o->review_mono_ms, attempts_next_ms(&o->attempts)),
                   min_i64(heap_next_ms(&o->timers), heap_next_ms(&o->queue_timers)));
}

bool outbox_delivered(struct outbox *o, const struct engine_delivery *d, struct now now,
                      struct out *out)
{
    struct outbox_message *m;
    struct attempt *a;
    enum attempt_state state;

    check_for_reload(o);
    state = attempts_delivered(&o->attempts, d, &a, now, out);
    if (state == ATTEMPT_UNKNOWN)
        return false;
    m = CONTAINER_OF(a, struct outbox_message, attempt);
    /* Retry-After applies to all updates of the account, and not only to the rejected one. */
    if (m->updates > 0 && state == ATTEMPT_FAILED && d->status == 429)
        pacer_hold(o->host->pacer(o->engine), &a->to->limits.update_rate, a->entry,
                   clamp_i64(d->retry_after_ms, 0, UPDATE_HOLD_MAX_MS), now);
    if (outbox_is_queue_request(m))
        outbox_queue_result(o, m, state, now, out);
    else
        outbox_report_result(o, m, state, now, out);
    return true;
}
