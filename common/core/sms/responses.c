#include "common/core/sms/responses.h"

#define COMMIT_POLL_MS 50

struct response {
    struct outbox_message outgoing;
    struct outbox *outbox;
    struct arena *arena; /* Owns the response. */
    uint64_t request_id, txn;
    struct notice notice;
    struct user user;
};

static struct response *response_of(struct outbox_message *m)
{
    return CONTAINER_OF(m, struct response, outgoing);
}

static void discard(void *engine UNUSED, struct outbox_message *m)
{
    outbox_remove(response_of(m)->outbox, m, NULL);
    arena_free(response_of(m)->arena);
}

void sms_response_reserve(struct outbox *o, uint64_t request_id, const struct sms_phone *phone,
                          struct str external_url, struct now now)
{
    struct str target = phone->receiver->name;
    struct response *r;
    struct arena *a;

    if (o->n >= SMS_RESPONSES_MAX)
        return;
    a = arena_new(0);
    r = ARENA_NEW(a, struct response);
    *r = (struct response){
        .outbox = o,
        .arena = a,
        .request_id = request_id,
        .notice = {.receiver = target, .external_url = external_url, .reason = STR("reply")}};
    if (phone->user != NULL) {
        r->user.name = arena_str(a, phone->user->name);
        r->user.contacts = labels_copy(a, phone->user->contacts);
        r->notice.user = &r->user;
        target = arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(r->user.name), STR_ARG(target));
    }
    outbox_add(o, &r->outgoing, arena_str(a, phone->name));
    outbox_bind(o, &r->outgoing, unconst(o->host->current_config(o->engine)), target, phone->to, a);
    r->outgoing.attempt.deadline_mono_ms = now.mono_ms + SMS_RESPONSE_GIVE_UP_MS;
    outbox_schedule(o, &r->outgoing, r->outgoing.attempt.deadline_mono_ms);
}

static struct response *find(const struct outbox *o, uint64_t request_id)
{
    struct outbox_message *m;

    TAILQ_FOREACH (m, &o->messages, link) {
        if (response_of(m)->request_id == request_id)
            return response_of(m);
    }
    return NULL;
}

void sms_response_send(struct outbox *o, uint64_t request_id, struct str text, uint64_t txn,
                       struct now now)
{
    struct response *r = find(o, request_id);

    if (r == NULL)
        return;
    r->notice.reply.response = arena_str(r->arena, text);
    r->txn = txn;
    outbox_schedule(o, &r->outgoing, now.mono_ms);
}

void sms_response_cancel(struct outbox *o, uint64_t request_id)
{
    struct response *r = find(o, request_id);

    if (r != NULL)
        discard(NULL, &r->outgoing);
}

static int64_t prepare(void *engine, struct outbox_message *m, struct now now,
                       struct out *out UNUSED)
{
    const struct response *r = response_of(m);

    /* The outcome is never reported if the gateway has disconnected. */
    if (now.mono_ms >= m->attempt.deadline_mono_ms) {
        discard(engine, m);
        return TIME_NEVER;
    }
    if (r->txn != 0 && r->outbox->host->is_committing(engine, r->txn))
        return now.mono_ms + COMMIT_POLL_MS;
    return now.mono_ms;
}

static const struct notice *build(void *engine UNUSED, struct outbox_message *m,
                                  struct now now UNUSED, struct out *out UNUSED)
{
    return &response_of(m)->notice;
}

static void finished(void *engine, struct outbox_message *m, enum attempt_state result,
                     struct now now, struct out *out)
{
    if (result != ATTEMPT_ACCEPTED)
        attempt_log_lost(&response_of(m)->outbox->attempts, &m->attempt,
                         "failed to send the response to a text reply; giving up", now, out);
    discard(engine, m);
}

const struct outbox_kind sms_response_kind = {.component = "sms",
                                              .about_key = "user",
                                              .best_effort = true,
                                              .prepare = prepare,
                                              .build = build,
                                              .finished = finished,
                                              .discard = discard};
