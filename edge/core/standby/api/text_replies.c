#include "edge/core/standby/api/text_replies.h"

#include "common/base/arrays.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/escalation/decide/decide.h"
#include "common/core/escalation/snooze.h"
#include "common/core/sms/inbox.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/answers.h"
#include "edge/core/standby/api/actions.h"
#include "edge/core/standby/drill/drill.h"
#include "edge/core/standby/messages.h"
#include "edge/core/standby/reconcile.h"
#include "edge/core/standby/record_store_merge.h"
#include "edge/core/standby/standby_internal.h"

struct text_replies {
    struct sms_inbox inbox;
    struct outbox responses;
    struct rand rand;
};

/* ---- replies: a message's `object` is its incident ---- */

static struct standby_action action_of(const struct sms_message *m)
{
    const struct standby_incident *i = m->object;
    struct str digest = str_eq_c(m->subject, i->r.id) ? STR_EMPTY : m->subject;

    return (struct standby_action){.verb = standby_verb_find(STR("ack")),
                                   .user = m->phone->name,
                                   .has_message = true,
                                   .message = {m->phone->name, digest, m->sent_wall_ms}};
}

/* Returns whether the same firings have needed a new answer since the message. A late callback
 * would otherwise acknowledge a page that its sender has never seen. */
static bool is_superseded(const struct sms_message *m, struct now now)
{
    const struct standby_incident *i = m->object;
    int64_t sent_ms = mono_of(m->sent_wall_ms, now);

    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (a->revoked && a->at_mono_ms >= sent_ms)
            return true;
    }
    /* A later standby period forgets the answers that have ended. */
    if (i->ack_mono_ms >= sent_ms && !answers_exist(&i->facts.shared))
        return true;
    return sent_ms < i->cutoff_mono_ms &&
           i->facts.messages.v[i->facts.messages.n - 1].sent_wall_ms > m->sent_wall_ms;
}

/* Returns the response to a reply that does not apply, and otherwise "". */
static struct str obstacle(const struct sms_request *q, const struct sms_message *m,
                           const struct standby_action *a)
{
    const struct standby_incident *i = m->object;

    if (standby_action_check(q->engine, i, a, q->now) != STANDBY_ANSWER_OK)
        return STR("Nothing was acknowledged because the alerts in this page have resolved. Reply "
                   "1 for the open codes.");
    if (is_superseded(m, q->now))
        return STR(SMS_OUTDATED);
    VEC_EACH (&i->facts.shared.acks, const struct ack, earlier) {
        if (a->comment.n > 0 && earlier->comment != NULL && str_eq_c(a->comment, earlier->comment))
            return STR(SMS_ALREADY_PROCESSED);
    }
    if (a->snooze_ms == 0 && standby_action_is_redundant(q->engine, i, a))
        return arena_fmt(out_arena(q->out), "%s was already acknowledged.", i->title);
    return STR_EMPTY;
}

static struct str open_incident_title(const struct sms_request *q, const struct sms_message *m)
{
    const struct standby_incident *i = m->object;
    const struct standby_action action = action_of(m);

    return obstacle(q, m, &action).n == 0 ? str_from(i->title) : STR_EMPTY;
}

static struct str open_digest_title(const struct sms_request *q, const struct sms_message *m)
{
    return open_incident_title(q, m).n > 0 ? STR("Several incidents") : STR_EMPTY;
}

/* Returns the response if this edge cannot accept the reply for any incident, and otherwise "". */
static struct str edge_obstacle(const struct sms_request *q)
{
    const struct sms_coded_reply *reply = &q->callback.reply;
    struct err err;

    if (edge_store_is_failing(q->engine))
        return STR("Nothing was acknowledged because your reply could not be saved. Try again.");
    if (reply->verb != SMS_VERB_SNOOZE)
        return STR_EMPTY;
    if (reply->snooze.time_of_day_ms >= 0)
        return STR("Nothing was snoozed because this site does not know your time zone. Use a "
                   "duration, such as \"snooze 2h\".");
    if (snooze_check_duration(reply->snooze.duration_ms, &err) < 0)
        return arena_fmt(out_arena(q->out), "Nothing was snoozed: %s.", err.text);
    return STR_EMPTY;
}

static int64_t snooze_ms_of(const struct sms_request *q)
{
    return q->callback.reply.verb == SMS_VERB_SNOOZE ? q->callback.reply.snooze.duration_ms : 0;
}

static void confirm(const struct sms_request *q, const struct standby_incident *last, size_t count,
                    bool is_partial)
{
    struct buf text CLEARED = BUF_EMPTY;

    if (count == 1)
        buf_add_fmt(&text, "Acknowledged: %s.", last->title);
    else
        buf_add_fmt(&text, "Acknowledged %zu incidents.", count);
    if (snooze_ms_of(q) > 0) {
        buf_add_str(&text, STR(" Snoozed for "));
        duration_add(&text, snooze_ms_of(q));
        buf_add_str(&text, STR(". " SNOOZE_CAVEAT));
    }
    if (is_partial)
        buf_add_str(&text, STR(" Newer alerts are still unacknowledged. Reply to their page too."));
    else if (!standby_actions_are_effective(q->engine))
        buf_add_str(&text,
                    STR(" This is still being synchronized, so you may receive one more page."));
    sms_respond_when_stored(q, buf_str(&text), last->txn);
}

static bool answer(const struct sms_request *q, const struct sms_message *named)
{
    const struct standby_incident *last = NULL;
    struct str why = edge_obstacle(q);
    bool is_partial = false;
    size_t count = 0;

    if (why.n > 0) {
        sms_respond(q, why);
        return false;
    }
    VEC_EACH (&q->messages, const struct sms_message, m) {
        struct standby_action action = action_of(m);

        if (m->phone != named->phone || !sms_is_same_message(m, named))
            continue;
        action.comment = sms_reply_comment(q);
        action.snooze_ms = snooze_ms_of(q);
        why = obstacle(q, m, &action);
        if (why.n > 0)
            continue;
        standby_action_apply(q->engine, m->object, &action, q->now, q->out);
        last = m->object;
        is_partial |= standby_unanswered_alerts(last).n > 0;
        count++;
    }
    if (last != NULL)
        confirm(q, last, count, is_partial);
    else
        sms_respond(q, why);
    return last != NULL;
}

static void log_undelivered(const struct sms_request *q, const struct sms_message *m)
{
    struct standby_incident *i = m->object;
    struct standby_sent_page page = {
        .at_wall_ms = q->now.wall_ms, .step = i->r.steps, .rejected = true};

    (void)snprintf(page.id, sizeof(page.id), "%016lx", rand_u64(&edge_standby(q->engine)->rand));
    str_copy(page.receiver, sizeof(page.receiver), m->phone->recipient);
    str_copy(page.shown_id, sizeof(page.shown_id), str_from(standby_display_id(i)));
    standby_page_log_add(i, &page);
}

static void report(const struct sms_request *q, const struct sms_message *named, bool delivered)
{
    VEC_EACH (&q->messages, const struct sms_message, m) {
        struct standby_incident *i = m->object;
        const struct standby_text text = {
            .destination = standby_text_destination(m->phone->recipient, m->phone->to),
            .sent_wall_ms = m->sent_wall_ms,
            .delivered = delivered,
            .undelivered = !delivered};

        if (!sms_is_same_message(m, named) || !standby_texts_report(&i->texts, &text))
            continue;
        if (!delivered)
            log_undelivered(q, m);
        standby_incident_changed(edge_standby(q->engine), i, q->out);
        standby_reconcile_soon(edge_standby(q->engine), i, q->now);
    }
}

static const struct sms_subject_kind incident_kind = {open_incident_title, answer, report,
                                                      .can_snooze = true};
static const struct sms_subject_kind digest_kind = {open_digest_title, answer, report};

/* ---- recipients and their messages ---- */

static void list_phones(struct sms_request *q, const struct receiver *r,
                        const struct receiver_integration *to)
{
    struct standby_recipients all = standby_recipients_all(q->engine, out_arena(q->out));

    VEC_EACH (&all, const struct standby_recipient, who) {
        struct str name = who->user.n > 0 ? who->user : who->target;

        if (str_eq(who->receiver->name, r->name))
            sms_add_phone(q, (struct sms_phone){who->receiver, to, who->person, name, who->target});
    }
}

static void list_messages(struct sms_request *q, const struct sms_phone *phone)
{
    struct standby_incident *i;

    drill_list_message(q, phone);
    TAILQ_FOREACH (i, &edge_standby(q->engine)->incidents, link) {
        VEC_EACH (&i->facts.messages, const struct message_fact, fact) {
            struct sms_message m = {&incident_kind, phone, str_from(i->r.id), fact->sent_wall_ms,
                                    i};

            if (!str_eq_c(phone->name, fact->recipient))
                continue;
            if (fact->key[0] != '\0') {
                m.kind = &digest_kind;
                m.subject = str_from(fact->key);
            }
            sms_add_message(q, m);
        }
    }
}

static const struct sms_tier tier = {list_phones, list_messages};

struct receiver_list {
    struct receiver *v;
    size_t n, cap;
};

static void add_receiver(struct receiver_list *l, const struct receiver *r, struct arena *a)
{
    VEC_EACH (l, const struct receiver, known) {
        if (str_eq(known->name, r->name))
            return;
    }
    *ARENA_PUSH(a, l) = *r;
}

/* Returns the receivers of the standby steps, without an index by name. */
static struct receivers standby_receivers(const struct edge *e, struct arena *a)
{
    const struct federation_config *f = edge_config(e)->federation;
    struct receiver_list all = {0};

    for (size_t n = 0; f != NULL && n < f->standby.steps_n; n++) {
        const struct standby_step *step = &f->standby.steps[n];

        for (size_t k = 0; k < step->notify_n; k++)
            add_receiver(&all, step->notify[k], a);
        VEC_EACH (&step->roster, const struct roster_target, t)
            add_receiver(&all, t->receiver, a);
    }
    return (struct receivers){.v = all.v, .n = all.n};
}

/* ---- the module ---- */

struct text_replies *text_replies_new(struct edge *e)
{
    struct text_replies *t = xcalloc(1, sizeof(*t));

    rand_seed(&t->rand, edge_options(e)->seed);
    outbox_init(&t->responses, &sms_response_kind, edge_standby(e)->pages.host, e, &t->rand);
    t->inbox = (struct sms_inbox){.tier = &tier, .responses = &t->responses};
    return t;
}

void text_replies_free(struct text_replies *t)
{
    outbox_clear(&t->responses);
    sms_inbox_clear(&t->inbox);
    free(t);
}

void text_replies_callback(struct edge *e, const struct engine_request *r, struct now now,
                           struct out *out)
{
    const struct receivers receivers = standby_receivers(e, out_arena(out));

    if (receivers.n > 0)
        standby_update(e, edge_standby(e), now, out);
    sms_inbox_handle(&(struct sms_request){.inbox = &edge_modules(e)->text_replies->inbox,
                                           .engine = e,
                                           .http = r,
                                           .receivers = &receivers,
                                           .external_url = edge_options(e)->external_url,
                                           .now = now,
                                           .out = out});
}

int64_t text_replies_run(struct edge *e, struct now now, struct out *out)
{
    struct outbox *o = &edge_modules(e)->text_replies->responses;

    if (o->n == 0)
        return TIME_NEVER;
    outbox_run(o, now, out);
    return outbox_next_ms(o);
}

bool text_replies_delivered(struct edge *e, const struct engine_delivery *d, struct now now,
                            struct out *out)
{
    struct outbox *o = &edge_modules(e)->text_replies->responses;

    return o->n > 0 && outbox_delivered(o, d, now, out);
}

void text_replies_metrics(const struct edge *e, struct metrics *m)
{
    sms_inbox_metrics(&edge_modules(e)->text_replies->inbox, m);
}
