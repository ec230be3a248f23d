#include "common/core/notify/outbox_queues.h"

#include "common/core/notify/digest.h"

/* A digest that begins this soon after the interval still belongs to the same series. */
#define SERIES_GAP_MS (10 * MS_PER_S)

struct outbox_queue {
    char *name; /* The integration's name, as in attempt.entry, and then the digest group or "u". */
    enum digest_group group;
    /* `sending` holds the messages of the request. It is empty unless the queue combines them. */
    TAILQ_HEAD(, outbox_message) waiting, sending;
    struct outbox_message request;
    struct heap_node timer;
    int64_t retry_mono_ms;       /* End of the backoff after a failed request. */
    int64_t next_digest_mono_ms; /* DIGEST_INTERVAL_MS after the last request that got through. */
    char *last_subject;          /* Subject of the last request, or NULL if it was a digest. */
    char *opener;                /* Subject of the last single message that got through, or NULL. */
    UT_hash_handle hh;
};

/* ---- queues ---- */

static struct outbox_queue *find_queue(const struct outbox *o, struct str name)
{
    struct outbox_queue *q;

    HASH_FIND(hh, o->queues, name.p, name.n, q);
    return q;
}

static struct outbox_queue *add_queue(struct outbox *o, struct str name, enum digest_group group)
{
    struct outbox_queue *q = xcalloc(1, sizeof(*q));

    q->name = xstrndup(name.p, name.n);
    q->group = group;
    q->retry_mono_ms = q->next_digest_mono_ms = INT64_MIN;
    q->request.queue = q;
    q->request.attempt.entry = (struct str){q->name, name.n - 1};
    TAILQ_INIT(&q->waiting);
    TAILQ_INIT(&q->sending);
    HASH_ADD_KEYPTR(hh, o->queues, q->name, name.n, q);
    return q;
}

static void free_queue(struct outbox *o, struct outbox_queue *q)
{
    (void)attempt_stop(&o->attempts, &q->request.attempt, NULL);
    heap_remove(&o->queue_timers, &q->timer);
    HASH_DEL(o->queues, q);
    free(q->opener);
    free(q->last_subject);
    free(q->name);
    free(q);
}

void outbox_queues_clear(struct outbox *o)
{
    while (o->queues != NULL)
        free_queue(o, o->queues);
    heap_clear(&o->queue_timers);
}

bool outbox_is_queue_request(const struct outbox_message *m)
{
    return m->queue != NULL && m == &m->queue->request;
}

struct str outbox_series_opener(const struct outbox_message *m)
{
    return str_from(m->queue->opener);
}

static void unlink_message(struct outbox *o, struct outbox_message *m)
{
    if (m->is_sending)
        TAILQ_REMOVE(&m->queue->sending, m, queue_link);
    else
        TAILQ_REMOVE(&m->queue->waiting, m, queue_link);
    m->queue = NULL;
    m->is_sending = m->attempt.is_carried = false;
    o->queued_n--;
}

/* ---- when a queue may send ---- */

static int64_t paced_until(const struct outbox *o, const struct outbox_message *m)
{
    const struct pacer *pacer = o->host->pacer(o->engine);
    const struct message_limits *limits = &m->attempt.to->limits;
    int64_t at = pacer_next_ms(pacer, &limits->rate, m->attempt.entry, o->kind->is_page);

    if (m->updates == 0)
        return at;
    return max_i64(at, pacer_next_ms(pacer, &limits->update_rate, m->attempt.entry, false));
}

static void count_request(struct outbox *o, const struct outbox_message *m, struct now now)
{
    struct pacer *pacer = o->host->pacer(o->engine);

    pacer_count_request(pacer, &m->attempt.to->limits.rate, m->attempt.entry, now);
    for (unsigned i = 0; i < m->updates; i++)
        pacer_count_request(pacer, &m->attempt.to->limits.update_rate, m->attempt.entry, now);
}

static bool all_are_about(const struct outbox_message *first, struct str subject)
{
    while (first != NULL && str_eq(first->attempt.about, subject))
        first = TAILQ_NEXT(first, queue_link);
    return first == NULL;
}

/* Returns whether the waiting messages only continue the escalation of the incident that the
 * recipient was last notified of. Its policy sets the pace for them, so they need not wait for a
 * digest. A call does wait, because the previous call may still be in progress. */
static bool only_continues(const struct outbox_queue *q)
{
    const struct outbox_message *first = TAILQ_FIRST(&q->waiting);

    return q->last_subject != NULL && all_are_about(first, str_from(q->last_subject)) &&
           (!first->attempt.to->is_call || first->line_is_free);
}

/* Returns when the queue may send next. It must have a waiting message. */
static int64_t due_mono_ms(const struct outbox *o, const struct outbox_queue *q)
{
    int64_t at = max_i64(q->retry_mono_ms, paced_until(o, TAILQ_FIRST(&q->waiting)));

    return only_continues(q) ? at : max_i64(at, q->next_digest_mono_ms);
}

int64_t outbox_held_until(const struct outbox_message *m)
{
    return m->queue != NULL && heap_has(&m->queue->timer) ? m->queue->timer.at_ms : 0;
}

bool outbox_enqueue(struct outbox *o, struct outbox_message *m, struct now now, struct out *out)
{
    struct outbox_queue *q;
    struct str name;

    if (m->digest == DIGEST_GROUP_NONE &&
        (m->is_paced || (m->attempt.to->limits.rate.interval_ms == 0 && m->updates == 0)))
        return false;
    /* Updates have their own queue, so that a new message never waits for their limit. */
    if (m->updates > 0 && m->digest == DIGEST_GROUP_NONE)
        name = arena_fmt(out_arena(out), STR_FMT "u", STR_ARG(m->attempt.entry));
    else
        name = arena_fmt(out_arena(out), STR_FMT "%u", STR_ARG(m->attempt.entry), m->digest);
    q = find_queue(o, name);
    if (q == NULL && m->digest == DIGEST_GROUP_NONE && paced_until(o, m) <= now.mono_ms) {
        count_request(o, m, now);
        m->is_paced = true;
        return false;
    }
    q = q != NULL ? q : add_queue(o, name, m->digest);
    /* A queue that is already waiting keeps its timer, and with it its place among the queues. */
    if (TAILQ_EMPTY(&q->waiting))
        heap_set(&o->queue_timers, &q->timer, now.mono_ms);
    (void)attempt_stop(&o->attempts, &m->attempt, out);
    TAILQ_INSERT_TAIL(&q->waiting, m, queue_link);
    m->queue = q;
    o->queued_n++;
    if (o->kind->held != NULL && (!TAILQ_EMPTY(&q->sending) || due_mono_ms(o, q) > now.mono_ms))
        o->kind->held(o->engine, m, out);
    return true;
}

/* ---- requests that carry a queue's messages ---- */

/* Releases what the request has used. If it may have reached the recipient, the wait for the next
 * digest begins. */
static void end_request(struct outbox *o, struct outbox_queue *q, bool got_through)
{
    struct outbox_message *r = &q->request;

    if (got_through && q->last_subject != NULL) {
        free(q->opener);
        q->opener = xstrdup(q->last_subject);
    }
    if (got_through)
        q->next_digest_mono_ms = r->attempt.began_mono_ms + DIGEST_INTERVAL_MS;
    o->host->retire_config(o->engine, r->config);
    arena_free(r->call.arena);
    r->config = NULL;
    r->call = (struct integration_call){.arena = NULL};
    heap_set(&o->queue_timers, &q->timer, r->attempt.began_mono_ms);
}

static void forget_failures(struct outbox_queue *q)
{
    q->request.attempt = (struct attempt){.entry = q->request.attempt.entry};
    q->retry_mono_ms = INT64_MIN;
}

void outbox_dequeue(struct outbox *o, struct outbox_message *m, struct out *out)
{
    struct outbox_queue *q = m->queue;

    if (q == NULL)
        return;
    unlink_message(o, m);
    if (!TAILQ_EMPTY(&q->sending) || !outbox_is_in_flight(&q->request))
        return;
    (void)attempt_stop(&o->attempts, &q->request.attempt, out);
    end_request(o, q, true);
    forget_failures(q);
}

static void copy_result(struct attempt *to, const struct attempt *from)
{
    to->retry_mono_ms = from->retry_mono_ms;
    to->failure = from->failure;
    to->unanswered = from->unanswered;
    to->maybe_delivered |= from->unanswered;
    to->opted_out = from->opted_out;
    memcpy(to->error, from->error, sizeof(to->error));
}

static void finish_request(struct outbox *o, struct outbox_queue *q, enum attempt_state state,
                           bool was_sent, struct now now, struct out *out)
{
    struct attempt result = q->request.attempt;
    struct str digest_handle = arena_str(out_arena(out), q->request.call.handle);
    struct outbox_message *m;

    o->counts.digests += state == ATTEMPT_ACCEPTED && q->last_subject == NULL;
    end_request(o, q, state == ATTEMPT_ACCEPTED && was_sent);
    if (state == ATTEMPT_FAILED)
        q->retry_mono_ms = result.retry_mono_ms;
    else
        forget_failures(q);
    while ((m = TAILQ_FIRST(&q->sending)) != NULL) {
        unlink_message(o, m);
        copy_result(&m->attempt, &result);
        if (state == ATTEMPT_ACCEPTED && digest_handle.n > 0)
            m->call.handle = digest_handle; /* It is valid only during the callback. */
        outbox_report_result(o, m, state, now, out);
    }
}

void outbox_queue_result(struct outbox *o, struct outbox_message *request, enum attempt_state state,
                         struct now now, struct out *out)
{
    if (state != ATTEMPT_IN_FLIGHT)
        finish_request(o, request->queue, state, true, now, out);
}

/* Moves the messages that are still wanted from `waiting` to `sending`. If they all have the same
 * subject, only the first is moved, because a digest of one incident would be pointless. */
static void collect(struct outbox *o, struct outbox_queue *q, struct now now, struct out *out)
{
    struct outbox_message *m, *first;

    while ((m = TAILQ_FIRST(&q->waiting)) != NULL) {
        TAILQ_REMOVE(&q->waiting, m, queue_link);
        TAILQ_INSERT_TAIL(&q->sending, m, queue_link);
        m->is_sending = true;
        if (outbox_prepare(o, m, now, out) && m->digest != q->group) {
            unlink_message(o, m);
            outbox_schedule(o, m, now.mono_ms);
        }
    }
    first = TAILQ_FIRST(&q->sending);
    if (first == NULL || !all_are_about(first, first->attempt.about))
        return;
    while ((m = TAILQ_NEXT(first, queue_link)) != NULL) {
        TAILQ_REMOVE(&q->sending, m, queue_link);
        TAILQ_INSERT_TAIL(&q->waiting, m, queue_link);
        m->is_sending = false;
    }
}

/* The request uses the message's own call, so the sender sees what the integration leaves there. */
static void build_single(struct outbox *o, struct outbox_queue *q, struct outbox_message *m,
                         struct now now, struct out *out)
{
    outbox_begin_try(o, m, now);
    m->call.notice = o->kind->build(o->engine, m, now, out);
    q->request.attempt.call = &m->call;
    q->request.attempt.env = &m->env;
    q->last_subject = xstrndup(m->attempt.about.p, m->attempt.about.n);
    q->request.attempt.about = str_from(q->last_subject);
}

static void build_digest(struct outbox *o, struct outbox_queue *q, struct now now, struct out *out)
{
    struct outbox_message *r = &q->request, *m, **v;
    size_t n = 0;

    r->call.env = r->attempt.env = &r->env;
    r->attempt.call = &r->call;
    outbox_begin_try(o, r, now);
    TAILQ_FOREACH (m, &q->sending, queue_link)
        n++;
    v = ARENA_ARRAY(out_arena(out), struct outbox_message *, n);
    n = 0;
    TAILQ_FOREACH (m, &q->sending, queue_link)
        v[n++] = m;
    r->call.notice = o->kind->build_digest(o->engine, v, n, r->call.arena, now, out);
    r->attempt.about = r->call.notice->page->incident;
    TAILQ_FOREACH (m, &q->sending, queue_link) {
        m->first_try_mono_ms = min_i64(m->first_try_mono_ms, now.mono_ms);
        m->call = (struct integration_call){.arena = m->call.arena, .env = &m->env};
        m->digest_id = r->call.notice->page->digest->id;
    }
}

static void send_request(struct outbox *o, struct outbox_queue *q, struct now now, struct out *out)
{
    struct outbox_message *r = &q->request, *first = TAILQ_FIRST(&q->sending), *m;
    enum attempt_state state;

    r->config = first->config;
    o->host->ref_config(r->config);
    r->attempt.to = first->attempt.to;
    r->attempt.answer_ms = first->attempt.answer_ms;
    r->attempt.must_arrive = first->attempt.must_arrive;
    r->attempt.deadline_mono_ms = TIME_NEVER;
    free(q->last_subject);
    q->last_subject = NULL;
    if (TAILQ_NEXT(first, queue_link) == NULL)
        build_single(o, q, first, now, out);
    else
        build_digest(o, q, now, out);
    outbox_add_buttons(o, first, r->attempt.call);
    state = attempt_begin(&o->attempts, &r->attempt, now, out);
    TAILQ_FOREACH (m, &q->sending, queue_link) {
        m->attempt.tries++;
        m->attempt.began_mono_ms = now.mono_ms;
        m->attempt.is_carried = state == ATTEMPT_IN_FLIGHT;
        if (state == ATTEMPT_IN_FLIGHT || state == ATTEMPT_ACCEPTED)
            outbox_report_sent(o, m, out);
    }
    if (state == ATTEMPT_IN_FLIGHT)
        count_request(o, first, now);
    else
        finish_request(o, q, state, false, now, out);
}

/* ---- running a queue ---- */

static void send_combined(struct outbox *o, struct outbox_queue *q, struct now now, struct out *out)
{
    if (!attempt_request_slot(&o->attempts, &q->request.attempt, now))
        return;
    collect(o, q, now, out);
    if (!TAILQ_EMPTY(&q->sending)) {
        send_request(o, q, now, out);
        return;
    }
    (void)attempt_stop(&o->attempts, &q->request.attempt, out);
    heap_set(&o->queue_timers, &q->timer, now.mono_ms);
}

/* The queue's timer is set again, which moves it behind the other queues that are due. */
static void release_first(struct outbox *o, struct outbox_queue *q, struct now now, struct out *out)
{
    struct outbox_message *m = TAILQ_FIRST(&q->waiting);

    heap_set(&o->queue_timers, &q->timer, now.mono_ms);
    unlink_message(o, m);
    if (!outbox_prepare(o, m, now, out))
        return;
    count_request(o, m, now);
    m->is_paced = true;
    if (!outbox_enqueue(o, m, now, out) && attempt_request_slot(&o->attempts, &m->attempt, now))
        outbox_send(o, m, now, out);
}

static void run_queue(struct outbox *o, struct outbox_queue *q, struct now now, struct out *out)
{
    bool is_empty = TAILQ_EMPTY(&q->waiting);
    int64_t at;

    if (outbox_is_in_flight(&q->request))
        return;
    at = is_empty ? max_i64(q->next_digest_mono_ms + SERIES_GAP_MS, q->retry_mono_ms)
                  : due_mono_ms(o, q);
    if (at > now.mono_ms) {
        (void)attempt_stop(&o->attempts, &q->request.attempt, out);
        heap_set(&o->queue_timers, &q->timer, at);
    } else if (is_empty) {
        free_queue(o, q);
    } else if (q->group == DIGEST_GROUP_NONE) {
        release_first(o, q, now, out);
    } else {
        send_combined(o, q, now, out);
    }
}

void outbox_queue_resume(struct outbox *o, struct outbox_message *request, struct now now,
                         struct out *out)
{
    run_queue(o, request->queue, now, out);
}

void outbox_queues_run(struct outbox *o, struct now now, struct out *out)
{
    struct heap_node *timer;

    while ((timer = heap_first(&o->queue_timers)) != NULL && timer->at_ms <= now.mono_ms) {
        heap_remove(&o->queue_timers, timer);
        run_queue(o, CONTAINER_OF(timer, struct outbox_queue, timer), now, out);
    }
}
