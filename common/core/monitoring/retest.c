#include "common/core/monitoring/retest.h"

#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/text/time_text.h"
#include "common/core/model/notice_topic.h"
#include "common/core/model/user_copy.h"

#define COMPONENT "retest"
#define RESOLVE_GIVE_UP_MS MS_PER_H

struct message {
    struct outbox_message outgoing;
    struct outbox *outbox;
    struct retest test;
    uint64_t request_id; /* 0 for the resolved notification. */
    int64_t began_wall_ms;
    struct arena *arena; /* Holds the user, because a roster can be replaced during the test. */
    char entry[];
};

static void add_message(struct outbox *o, const struct retest *t, uint64_t request_id,
                        int64_t began_wall_ms, struct now now, struct out *out)
{
    struct message *m = xcalloc(1, sizeof(*m) + t->entry.n + 1);

    m->outbox = o;
    m->test = *t;
    m->arena = arena_new(256);
    m->test.web_url = arena_str(m->arena, t->web_url);
    m->test.user = user_copy(m->arena, t->user);
    m->test.entry.p = memcpy(m->entry, t->entry.p, t->entry.n);
    m->request_id = request_id;
    m->began_wall_ms = began_wall_ms;
    outbox_add(o, &m->outgoing, t->receiver->name);
    outbox_bind(o, &m->outgoing, t->config, entry_recipient(t->entry),
                entry_integration(t->entry, t->receiver), out_arena(out));
    m->outgoing.attempt.deadline_mono_ms =
        now.mono_ms + (request_id != 0 ? RETEST_WAIT_MS : RESOLVE_GIVE_UP_MS);
    /* A service may ignore a resolve that it receives before it has processed the trigger. */
    outbox_schedule(o, &m->outgoing, now.mono_ms + (request_id != 0 ? 0 : RETEST_WAIT_MS));
}

static const struct notice *build(void *engine UNUSED, struct outbox_message *outgoing,
                                  struct now now, struct out *out UNUSED)
{
    static const struct label names[] = {{STR_INIT("alertname"), STR_INIT("TocsinReceiverTest")},
                                         {STR_INIT("severity"), STR_INIT("info")}};
    static const struct label summary = {
        STR_INIT("summary"),
        STR_INIT("An earlier delivery to this receiver failed, so an admin is testing it. No "
                 "action is needed.")};
    const struct message *m = CONTAINER_OF(outgoing, struct message, outgoing);
    struct arena *a = outgoing->call.arena;
    struct notice_alert *alert = ARENA_NEW(a, struct notice_alert);
    struct notice *n = ARENA_NEW(a, struct notice);

    *alert = (struct notice_alert){.labels = {names, ARRAY_SIZE(names)},
                                   .annotations = {&summary, 1},
                                   .starts_wall_ms = m->began_wall_ms,
                                   .ends_wall_ms = m->request_id == 0 ? now.wall_ms : WALL_ABSENT,
                                   .resolved = m->request_id == 0,
                                   .generator_url = m->test.web_url};
    alert->fp = labels_fingerprint(alert->labels);
    *n = (struct notice){.receiver = m->test.receiver->name,
                         .user = m->test.user,
                         .group_key = arena_fmt(a, "retest/%s/%ld", m->entry, m->began_wall_ms),
                         .group_labels = {names, 1},
                         .common_labels = alert->labels,
                         .common_annotations = alert->annotations,
                         .alerts = alert,
                         .alerts_n = 1,
                         .resolved = alert->resolved,
                         .external_url = m->test.external_url,
                         .reason = notice_topic_reason(NOTICE_TEST)};
    return n;
}

static void remove_message(struct message *m, struct out *out)
{
    outbox_remove(m->outbox, &m->outgoing, out);
    arena_free(m->arena);
    free(m);
}

static void discard(void *engine UNUSED, struct outbox_message *outgoing)
{
    remove_message(CONTAINER_OF(outgoing, struct message, outgoing), NULL);
}

static bool has_failed(const struct outages *o, struct str entry)
{
    return o != NULL && outages_find(o, entry) != NULL;
}

static void end_test(struct message *m, bool accepted, struct now now, struct out *out)
{
    const struct attempt *a = &m->outgoing.attempt;
    const char *error = accepted              ? ""
                        : a->error[0] != '\0' ? a->error
                                              : "the receiver did not respond in time";
    struct json_writer *w = json_start(out_arena(out));

    for (size_t i = 0; accepted && i < ARRAY_SIZE(m->test.outages); i++) {
        if (has_failed(m->test.outages[i], a->entry))
            outages_delivered(m->test.outages[i], a->entry, now, out);
    }
    JSON_PUT(w, kv_bool("accepted", accepted), KV("error", error));
    out_reply_json(out, m->request_id, 200, json_finish(w));
    if ((accepted || attempt_may_have_arrived(a)) && a->to->integration->keeps_pages)
        add_message(m->outbox, &m->test, 0, m->began_wall_ms, now, out);
    remove_message(m, out);
}

static void finished(void *engine UNUSED, struct outbox_message *outgoing,
                     enum attempt_state result, struct now now, struct out *out)
{
    struct message *m = CONTAINER_OF(outgoing, struct message, outgoing);

    if (m->request_id != 0) {
        end_test(m, result == ATTEMPT_ACCEPTED, now, out);
        return;
    }
    if (result != ATTEMPT_ACCEPTED)
        attempt_log_lost(&m->outbox->attempts, &outgoing->attempt,
                         "failed to resolve a test notification; giving up", now, out);
    remove_message(m, out);
}

/* A test is not retried, because the user is waiting for its result. */
static bool is_expired(void *engine UNUSED, const struct outbox_message *outgoing,
                       struct now now UNUSED)
{
    return ((const struct message *)outgoing)->request_id != 0; /* It is the first member. */
}

const struct outbox_kind retest_kind = {.component = COMPONENT,
                                        .about_key = "receiver",
                                        .best_effort = true,
                                        .build = build,
                                        .is_expired = is_expired,
                                        .finished = finished,
                                        .discard = discard};

struct str retest_entry(const struct engine_request *r, struct arena *a)
{
    const struct json_view *body = NULL;

    return json_view_parse_object(r->body, a, &body, NULL) == 0
               ? json_view_text(body, "integration")
               : STR_EMPTY;
}

void retest_start(struct outbox *o, const struct retest *t, const struct engine_request *r,
                  struct now now, struct out *out)
{
    if (t->entry.n == 0)
        out_reply_error(out, r->id, 400,
                        "the body must be a JSON object whose \"integration\" is a name such as "
                        "team/webhook[0]");
    else if (entry_integration(t->entry, t->receiver) == NULL ||
             !(has_failed(t->outages[0], t->entry) || has_failed(t->outages[1], t->entry)))
        out_reply_error(out, r->id, 404,
                        "this node has no failed delivery to that integration; use the name and "
                        "the URL that \"tocsinctl status\" prints");
    else if (o->n >= RETESTS_MAX)
        out_reply_error(out, r->id, 429,
                        "too many tests are in progress (maximum %d); try again in a minute",
                        RETESTS_MAX);
    else
        add_message(o, t, r->id, now.wall_ms, now, out);
}
