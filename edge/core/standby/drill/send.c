/* Sends the pages of a drill, and responds with their results. */
#include "common/base/text/time_text.h"
#include "common/core/api/response.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/sms_gateway.h"
#include "common/core/integrations/services/twilio.h"
#include "common/core/model/notice_topic.h"
#include "edge/core/standby/drill/drill_internal.h"

#define COMPONENT "standby"
#define INTERVAL_MS MS_PER_MIN
#define WAIT_MS (20 * MS_PER_S)
#define RESOLVE_GIVE_UP_MS MS_PER_H
#define CODES 1000000

struct drill_page {
    struct outbox_message outgoing;
    struct arena *arena; /* Owns the page. */
    struct standby_recipient to;
    struct str summary;
    int64_t sent_wall_ms;
    bool is_resolve; /* It closes the alert that the page opened in a service like PagerDuty. */
};

static struct drill_page *page_of(struct outbox_message *m)
{
    return CONTAINER_OF(m, struct drill_page, outgoing);
}

static void add_page(struct edge *e, const struct drill_page *like, void *config,
                     const struct receiver_integration *to, int64_t at_mono_ms)
{
    struct outbox *o = &drill_of(e)->outbox;
    struct arena *a = arena_new(0);
    struct drill_page *p = ARENA_NEW(a, struct drill_page);

    *p = *like;
    p->arena = a;
    p->to = standby_recipient_copy(&like->to, a);
    p->summary = arena_str(a, like->summary);
    outbox_add(o, &p->outgoing, p->to.target);
    outbox_bind(o, &p->outgoing, config, p->to.target, to, a);
    p->outgoing.attempt.deadline_mono_ms =
        at_mono_ms + (p->is_resolve ? RESOLVE_GIVE_UP_MS : WAIT_MS);
    outbox_schedule(o, &p->outgoing, at_mono_ms);
}

static void remove_page(struct edge *e, struct drill_page *p, struct out *out)
{
    outbox_remove(&drill_of(e)->outbox, &p->outgoing, out);
    arena_free(p->arena);
}

/* ---- content ---- */

static struct str instructions(struct str site, const struct receiver_integration *to,
                               const char *code, struct arena *a)
{
    const struct twilio_config *twilio = to->integration == &integration_twilio ? to->config : NULL;
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, "This is a standby drill for " STR_FMT ".", STR_ARG(site));
    if (twilio != NULL && twilio->way == TWILIO_CALL) {
        buf_add_str(&b, STR(" The confirmation code is"));
        for (size_t n = 0; n < DRILL_CODE_DIGITS; n++)
            buf_add_fmt(&b, " %c", code[n]);
    } else if (sms_gateway_of(to->integration, to->config) == NULL) {
        /* A gateway's text has only its reply code, because the drill must test replies too. */
        buf_add_fmt(&b, " Confirm it at an edge: tocsinctl standby drill --confirm %s", code);
    }
    return buf_take(&b, a);
}

static const struct notice *build(void *e, struct outbox_message *m, struct now now,
                                  struct out *out UNUSED)
{
    static const struct label names[] = {{STR_INIT("alertname"), STR_INIT("TocsinDrill")},
                                         {STR_INIT("severity"), STR_INIT("critical")}};
    const struct federation_config *f = edge_config(e)->federation;
    const struct drill_page *p = page_of(m);
    struct arena *a = m->call.arena;
    struct label *summary = ARENA_NEW(a, struct label);
    struct notice_alert *alert = ARENA_NEW(a, struct notice_alert);
    struct notice *n = ARENA_NEW(a, struct notice);

    *summary = (struct label){STR("summary"), p->summary};
    *alert =
        (struct notice_alert){.labels = {names, ARRAY_SIZE(names)},
                              .annotations = {summary, 1},
                              .starts_wall_ms = p->sent_wall_ms,
                              .ends_wall_ms = p->is_resolve ? now.wall_ms : WALL_ABSENT,
                              .resolved = p->is_resolve,
                              .generator_url = f != NULL ? arena_str(a, f->web_url) : STR_EMPTY};
    alert->fp = labels_fingerprint(alert->labels);
    *n = (struct notice){
        .receiver = p->to.receiver->name,
        .user = p->to.person,
        .group_key = arena_fmt(a, "drill/" STR_FMT "/%ld", STR_ARG(p->to.target), p->sent_wall_ms),
        .group_labels = {names, 1},
        .common_labels = alert->labels,
        .common_annotations = alert->annotations,
        .alerts = alert,
        .alerts_n = 1,
        .resolved = p->is_resolve,
        .external_url = edge_options(e)->external_url,
        .reason = notice_topic_reason(NOTICE_TEST),
        .reply = {.subject = STR(DRILL_SUBJECT), .sent_wall_ms = p->sent_wall_ms}};
    return n;
}

/* ---- results ---- */

static void respond_if_done(struct drill *d, struct out *out)
{
    if (d->pending > 0)
        return;
    json_close_array(d->response);
    out_reply_json(out, d->request_id, 200, arena_str(out_arena(out), json_finish(d->response)));
}

static void end_page(struct edge *e, struct drill_page *p, bool accepted, struct now now,
                     struct out *out)
{
    const struct attempt *a = &p->outgoing.attempt;
    struct drill *d = drill_of(e);
    struct str error = accepted ? STR_EMPTY : str_trim(str_from(a->error));

    if (!accepted && error.n == 0)
        error = STR("the receiver did not respond in time");
    JSON_OBJECT(d->response, KV("user", p->to.user), KV("receiver", p->to.receiver->name),
                KV("integration", a->to->integration->name), kv_bool("accepted", accepted),
                KV("error", error));
    OUT_LOG(out, accepted ? LOG_INFO : LOG_WARN, COMPONENT,
            accepted ? "drill sent" : "failed to send a drill", KV("target", a->entry));
    if (a->to->integration->keeps_pages && (accepted || attempt_may_have_arrived(a)))
        add_page(e,
                 &(struct drill_page){.to = p->to,
                                      .summary = p->summary,
                                      .sent_wall_ms = p->sent_wall_ms,
                                      .is_resolve = true},
                 p->outgoing.config, a->to, now.mono_ms + INTERVAL_MS);
    remove_page(e, p, out);
    d->pending--;
    respond_if_done(d, out);
}

static void finished(void *e, struct outbox_message *m, enum attempt_state result, struct now now,
                     struct out *out)
{
    if (!page_of(m)->is_resolve) {
        end_page(e, page_of(m), result == ATTEMPT_ACCEPTED, now, out);
        return;
    }
    if (result != ATTEMPT_ACCEPTED)
        attempt_log_lost(&drill_of(e)->outbox.attempts, &m->attempt,
                         "failed to resolve a drill; giving up", now, out);
    remove_page(e, page_of(m), out);
}

/* A page is not retried, because the user is waiting for its result. */
static bool is_expired(void *e UNUSED, const struct outbox_message *m, struct now now UNUSED)
{
    return !page_of(unconst(m))->is_resolve;
}

static int64_t end_slow_pages(void *e, struct now now, struct out *out)
{
    struct drill *d = drill_of(e);
    struct outbox_message *m, *next;

    if (now.mono_ms < d->began_mono_ms + WAIT_MS)
        return d->began_mono_ms + WAIT_MS;
    TAILQ_FOREACH_SAFE (m, &d->outbox.messages, link, next) {
        if (!page_of(m)->is_resolve)
            end_page(e, page_of(m), false, now, out);
    }
    return TIME_NEVER;
}

static void discard(void *e, struct outbox_message *m)
{
    remove_page(e, page_of(m), NULL);
}

static const struct outbox_kind drill_kind = {.component = COMPONENT,
                                              .about_key = "recipient",
                                              .best_effort = true,
                                              .review = end_slow_pages,
                                              .build = build,
                                              .is_expired = is_expired,
                                              .finished = finished,
                                              .discard = discard};

/* ---- the request ---- */

static void add_recipient(struct edge *e, const struct standby_recipient *who, struct now now)
{
    struct drill *d = drill_of(e);
    struct drill_recipient *entry = &d->record.sent.v[d->record.sent.n++];
    struct drill_page page = {.to = *who, .sent_wall_ms = now.wall_ms};

    entry->target_hash = drill_target_hash(who->target);
    str_copy(entry->name, sizeof(entry->name), who->user.n > 0 ? who->user : who->target);
    (void)snprintf(entry->code, sizeof(entry->code), "%06lu", rand_u64(&d->rand) % CODES);
    VEC_EACH (who->receiver, const struct receiver_integration, to) {
        if (!standby_recipient_suits(who, to))
            continue;
        page.summary = instructions(edge_config(e)->federation->site, to, entry->code, d->arena);
        add_page(e, &page, edge_config(e), to, now.mono_ms);
        d->pending++;
    }
}

static void start(struct edge *e, uint64_t request_id, struct now now, struct out *out)
{
    struct standby_recipients all = standby_recipients_from(e, 0, now.wall_ms, out_arena(out));
    struct drill *d = drill_of(e);

    if (all.n > DRILL_RECIPIENTS_MAX) {
        out_reply_error(out, request_id, 409,
                        "standby step %zu has too many recipients for a drill (maximum %d)",
                        all.step + 1, DRILL_RECIPIENTS_MAX);
        return;
    }
    d->record.sent = (struct sent_drill){.id = max_i64(d->record.sent.id + 1, now.wall_ms),
                                         .wall_ms = now.wall_ms};
    d->began_mono_ms = now.mono_ms;
    d->request_id = request_id;
    arena_free(d->arena);
    d->arena = arena_new(0);
    d->response = json_start(d->arena);
    JSON_PUT(d->response, KV("v", 1), KV("step", all.step + 1));
    json_key_array(d->response, "results");
    VEC_EACH (&all, const struct standby_recipient, who)
        add_recipient(e, who, now);
    drill_save(e, out);
    respond_if_done(d, out);
}

void drill_post(struct edge *e, const struct engine_request *r, struct now now, struct out *out)
{
    const struct drill *d = drill_of(e);

    if (!str_eq_c(r->method, "POST"))
        out_reply_error(out, r->id, 405, "method_not_allowed");
    else if (!edge_is_federated(e) || edge_config(e)->federation->standby.steps_n == 0)
        out_reply_error(out, r->id, 409,
                        "this edge has no standby steps; add standby.steps to its federation file");
    else if (d->pending > 0 || now.mono_ms < d->began_mono_ms + INTERVAL_MS)
        out_reply_error(out, r->id, 429, "an edge sends one drill per minute; try again later");
    else
        start(e, r->id, now, out);
}

/* ---- the module ---- */

void drill_init(struct edge *e)
{
    struct drill *d = xcalloc(1, sizeof(*d));

    d->began_mono_ms = d->announced_mono_ms = STANDBY_LONG_AGO;
    /* Other modules publish IDs from the plain seed, which would reveal the codes. */
    rand_seed(&d->rand, xxh64(DRILL_SUBJECT, strlen(DRILL_SUBJECT), edge_options(e)->seed));
    outbox_init(&d->outbox, &drill_kind, edge_standby(e)->pages.host, e, &d->rand);
    edge_standby(e)->drill = d;
}

void drill_free(struct edge *e)
{
    if (drill_of(e)->pending > 0)
        buf_clear(drill_of(e)->response->out);
    outbox_clear(&drill_of(e)->outbox);
    arena_free(drill_of(e)->arena);
    free(drill_of(e));
}

int64_t drill_run(struct edge *e, struct now now, struct out *out)
{
    struct outbox *o = &drill_of(e)->outbox;

    if (o->n == 0)
        return TIME_NEVER;
    outbox_run(o, now, out);
    return outbox_next_ms(o);
}

bool drill_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                     struct out *out)
{
    return drill_of(e)->outbox.n > 0 && outbox_delivered(&drill_of(e)->outbox, d, now, out);
}
