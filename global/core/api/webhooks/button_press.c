#include "global/core/api/webhooks/button_press.h"

#include "common/base/vec.h"
#include "common/core/metrics/metrics_writer.h"
#include "global/core/api/webhooks/slack_socket.h"
#include "global/core/cluster/node/node.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"

#define COMPONENT "buttons"
/* A confirmation arrives as the reply to an internal request. These IDs are above those of bulk
 * actions. */
#define FIRST_REQUEST_ID ((uint64_t)3 << 62)
#define NOT_STORED \
    "The change could not be saved to the database. Open the link to check the incident."

static const struct {
    const char *name;
    int status;
} results[PRESS_RESULTS] = {
    [PRESS_APPLIED] = {"applied", 200},   [PRESS_DENIED] = {"denied", 403},
    [PRESS_UNKNOWN] = {"unknown", 404},   [PRESS_OUTDATED] = {"outdated", 409},
    [PRESS_REJECTED] = {"rejected", 409}, [PRESS_REPEATED] = {"repeated", 200},
    [PRESS_RESOLVED] = {"resolved", 200}, [PRESS_FAILED] = {"failed", 503},
    [PRESS_FORGED] = {"forged", 401},
};

struct waiting_press {
    struct arena *arena; /* Holds the strings. */
    struct press_origin origin;
    enum press_result result;
    struct str text;
    bool is_complete;
    uint64_t internal_id;
    uint64_t txn; /* The transaction that stores the change. 0 until the end of the first step. */
    int status;   /* The reply to the internal request, or 0 if there is none yet. */
    int64_t until_mono_ms;
};

struct button_presses {
    struct {
        struct waiting_press *v; /* Oldest first. */
        size_t n, cap;
    } waiting;
    uint64_t requests_n;
    /* A ring of the latest requests that carry an answer, so that their failures can be logged. */
    uint64_t send_ids[BUTTON_PRESSES_MAX];
    size_t sends_n;
    uint64_t counts[BUTTON_SERVICES][PRESS_RESULTS];
    struct slack_socket *slack_socket;
};

struct button_presses *button_presses_new(void)
{
    struct button_presses *t = xcalloc(1, sizeof(*t));

    t->slack_socket = slack_socket_new();
    return t;
}

struct slack_socket *button_presses_slack_socket(const struct global *g)
{
    return node_modules(g)->button_presses->slack_socket;
}

void button_presses_free(struct global *g)
{
    struct button_presses *t = node_modules(g)->button_presses;

    VEC_EACH (&t->waiting, struct waiting_press, w)
        arena_free(w->arena);
    VEC_CLEAR(&t->waiting);
    free(t->slack_socket);
    free(t);
}

void button_press_count(struct global *g, enum button_service service, enum press_result result)
{
    node_modules(g)->button_presses->counts[service][result]++;
}

static void send_answer(struct global *g, const struct press_origin *o, enum press_result result,
                        const struct press_answer *a, struct out *out)
{
    struct button_presses *t = node_modules(g)->button_presses;
    uint64_t send_id = o->answer(g, o, a, out);

    button_press_count(g, o->service, result);
    if (send_id != 0)
        t->send_ids[t->sends_n++ % ARRAY_SIZE(t->send_ids)] = send_id;
}

void button_press_reject(struct global *g, const struct press_origin *o, enum press_result result,
                         struct str text, struct out *out)
{
    send_answer(g, o, result,
                &(struct press_answer){.status = results[result].status, .text = text}, out);
}

static void on_acks_settled(struct global *g UNUSED, uint64_t request_id,
                            const struct ack_counts *counts UNUSED, enum write_outcome outcome,
                            struct out *out)
{
    if (outcome == WRITE_NOT_STORED)
        out_reply_not_stored(out, request_id);
    else
        out_reply_json(out, request_id, outcome == WRITE_CONFIRMED ? 200 : 202, STR("{}"));
}

static void await_confirmation(struct global *g, const struct button_press *p,
                               const struct press_origin *o, const struct press_effect *e)
{
    struct button_presses *t = node_modules(g)->button_presses;
    struct waiting_press w = {.arena = arena_new(KIB(1)),
                              .origin = *o,
                              .result = e->result,
                              .is_complete = e->is_complete,
                              .internal_id = FIRST_REQUEST_ID + t->requests_n++,
                              .until_mono_ms = node_now(g).mono_ms + BUTTON_ANSWER_MS};

    w.text = arena_str(w.arena, e->text);
    w.origin.reply_to = arena_str(w.arena, o->reply_to);
    w.origin.message = arena_str(w.arena, o->message);
    *VEC_PUSH(&t->waiting) = w;
    if (e->escalation != NULL)
        action_answer_later(g, w.internal_id, e->incidents[0], e->escalation, STR_EMPTY);
    else
        acks_answer_later(g, w.internal_id, e->incidents, e->incidents_n, p->user,
                          &(struct ack_counts){0}, on_acks_settled);
}

void button_press_handle(struct global *g, const struct button_press *p,
                         const struct press_origin *o, struct out *out)
{
    struct press_effect effect;

    if (node_context(g)->failing) {
        (void)global_txn(g, out); /* This probes the database, so that a retry can succeed. */
        button_press_reject(g, o, PRESS_FAILED, STR(NOT_STORED), out);
        return;
    }
    if (!node_context(g)->started ||
        node_modules(g)->button_presses->waiting.n >= BUTTON_PRESSES_MAX) {
        OUT_LOG(out, LOG_WARN, COMPONENT, "rejected a button press because the node is busy",
                KV("user", p->user));
        button_press_reject(g, o, PRESS_FAILED,
                            STR("Nothing was changed, because the node is busy. Try again."), out);
        return;
    }
    effect = button_press_apply(g, p, out);
    if (effect.incidents_n > 0)
        await_confirmation(g, p, o, &effect);
    else
        button_press_reject(g, o, effect.result, effect.text, out);
}

static void finish(struct global *g, const struct waiting_press *w, struct out *out)
{
    struct press_answer a = {.status = 200,
                             .is_applied = w->result == PRESS_APPLIED && w->is_complete};
    const char *warning = "";

    if (w->status >= 400) {
        button_press_reject(g, &w->origin, PRESS_FAILED, STR(NOT_STORED), out);
        return;
    }
    if (w->status == 0 && node_is_committing(g, w->txn)) {
        a.status = 503;
        warning = "Not saved yet, so the change could be lost. ";
    } else if (w->status != 200) {
        a.status = 202;
        warning = "Not confirmed by all nodes yet, so paging may continue as before. ";
    }
    if (!w->is_complete && a.status < 400)
        a.status = 409;
    /* The warning comes first, because Telegram truncates the text. */
    a.text = arena_fmt(out_arena(out), "%s" STR_FMT, warning, STR_ARG(w->text));
    send_answer(g, &w->origin, w->result, &a, out);
}

int64_t button_presses_answer(struct global *g, struct out *out)
{
    struct button_presses *t = node_modules(g)->button_presses;
    const struct engine_reply *replies;
    size_t replies_n, kept = 0;
    int64_t wake = slack_socket_run(g, out);

    if (t->waiting.n == 0)
        return wake;
    replies_n = out_take_replies(out, FIRST_REQUEST_ID, &replies);
    VEC_EACH (&t->waiting, struct waiting_press, w) {
        for (size_t n = 0; n < replies_n; n++) {
            if (replies[n].request_id == w->internal_id)
                w->status = replies[n].status;
        }
        if (w->txn == 0)
            w->txn = global_txn(g, out);
        if (w->status == 0 && node_now(g).mono_ms < w->until_mono_ms) {
            t->waiting.v[kept++] = *w;
            continue;
        }
        pending_writes_client_gone(g, w->internal_id);
        finish(g, w, out);
        arena_free(w->arena);
    }
    t->waiting.n = kept;
    return kept > 0 ? min_i64(wake, t->waiting.v[0].until_mono_ms) : wake;
}

bool button_presses_on_delivered(struct global *g, const struct engine_delivery *d, struct out *out)
{
    const struct button_presses *t = node_modules(g)->button_presses;

    for (size_t n = 0; n < t->sends_n && n < ARRAY_SIZE(t->send_ids); n++) {
        if (t->send_ids[n] != d->send_id)
            continue;
        if (d->status != 200)
            OUT_LOG(out, LOG_WARN, COMPONENT, "failed to send the answer to a button press",
                    KV("status", d->status), KV("err", d->error));
        return true;
    }
    return slack_socket_on_delivered(g, d, out);
}

void button_presses_metrics(const struct global *g, struct metrics *m)
{
    const char *name = "tocsin_global_button_presses_total";

    metrics_family(m, name, "counter", "Total number of button presses, by service and result.");
    for (enum button_service s = 0; s < BUTTON_SERVICES; s++) {
        for (enum press_result r = 0; r < PRESS_RESULTS; r++) {
            const struct metric_label labels[] = {{"result", str_from(results[r].name)},
                                                  {"service", str_from(button_service_name(s))}};

            metrics_u64(m, name, labels, ARRAY_SIZE(labels),
                        node_modules(g)->button_presses->counts[s][r]);
        }
    }
    slack_socket_metrics(g, m);
}
