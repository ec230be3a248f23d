#include "common/core/sms/inbox.h"

#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/sms_code.h"
#include "common/core/metrics/metrics_writer.h"

#define COMPONENT "sms"
#define LISTED_MAX 3 /* This many codes and titles fit in one SMS. */
#define LISTED_TITLE_MAX 23

static const struct sms_gateway *gateway_of(const struct receiver_integration *to)
{
    return sms_gateway_of(to->integration, to->config);
}

static struct str secret_of(const struct sms_request *q, const struct sms_gateway *gw)
{
    return sms_gateway_secret(gw, q->inbox->responses->host->secret_files(q->engine));
}

static struct sms_code_key key_of(const struct sms_request *q, const struct sms_phone *phone)
{
    const struct sms_gateway *gw = gateway_of(phone->to);

    return (struct sms_code_key){gw->code_prefix, secret_of(q, gw), q->callback.number};
}

/* ---- responses ---- */

/* The body is empty, because some gateways would text it to the sender. */
static void complete(uint64_t request_id, struct out *out)
{
    out_reply(out, &(struct engine_reply){.request_id = request_id, .status = 200});
}

static enum sms_result without_response(const struct sms_request *q, enum sms_result result)
{
    sms_response_cancel(q->inbox->responses, q->http->id);
    complete(q->http->id, q->out);
    return result;
}

void sms_inbox_respond(struct sms_inbox *in, uint64_t request_id, struct str text, struct now now,
                       struct out *out)
{
    sms_response_send(in->responses, request_id, text, 0, now);
    complete(request_id, out);
}

void sms_respond(const struct sms_request *q, struct str text)
{
    sms_respond_when_stored(q, text, 0);
}

void sms_respond_when_stored(const struct sms_request *q, struct str text, uint64_t txn)
{
    sms_response_send(q->inbox->responses, q->http->id, text, txn, q->now);
    complete(q->http->id, q->out);
}

static enum sms_result with_response(const struct sms_request *q, enum sms_result result,
                                     struct str text)
{
    sms_respond(q, text);
    return result;
}

/* ---- matching ---- */

void sms_add_phone(struct sms_request *q, struct sms_phone phone)
{
    struct arena *a = out_arena(q->out);
    struct str number = sms_gateway_number(gateway_of(phone.to), phone.user, a);

    if (phone_numbers_match(number, q->callback.number, a))
        *VEC_PUSH(&q->phones) = phone;
}

void sms_add_message(struct sms_request *q, struct sms_message m)
{
    if (m.sent_wall_ms > q->now.wall_ms - SMS_CODE_LIFETIME_MS)
        *VEC_PUSH(&q->messages) = m;
}

bool sms_quoted_value(const struct sms_request *q, const struct sms_phone *phone, uint32_t *ret)
{
    const struct sms_code_key key = key_of(q, phone);

    return sms_code_decode(&key, q->callback.reply.digits, ret);
}

bool sms_is_same_message(const struct sms_message *x, const struct sms_message *y)
{
    return x->sent_wall_ms == y->sent_wall_ms && str_eq(x->subject, y->subject);
}

static bool share_code(const struct sms_message *x, const struct sms_message *y)
{
    return sms_code_value(x->subject, x->sent_wall_ms) ==
           sms_code_value(y->subject, y->sent_wall_ms);
}

/* Returns the value that names only this message. */
static uint32_t distinct_value(const struct sms_request *q, const struct sms_message *m)
{
    VEC_EACH (&q->messages, const struct sms_message, other) {
        if (!sms_is_same_message(m, other) && share_code(m, other))
            return sms_code_spare_value(m->subject, m->sent_wall_ms);
    }
    return sms_code_value(m->subject, m->sent_wall_ms);
}

static bool has_value(const struct sms_request *q, const struct sms_message *m, uint32_t value)
{
    return sms_code_value(m->subject, m->sent_wall_ms) == value ||
           (sms_code_spare_value(m->subject, m->sent_wall_ms) == value &&
            distinct_value(q, m) == value);
}

struct match {
    const struct sms_message *message; /* NULL unless the code names exactly one message. */
    const struct sms_message *shared;  /* One of the messages, if the code names several. */
};

static struct match find_message(const struct sms_request *q)
{
    const struct sms_message *found = NULL;

    VEC_EACH (&q->phones, const struct sms_phone, phone) {
        uint32_t value;

        if (!sms_quoted_value(q, phone, &value))
            break;
        VEC_EACH (&q->messages, const struct sms_message, m) {
            if (m->phone != phone || !has_value(q, m, value))
                continue;
            if (found == NULL)
                found = m;
            else if (!sms_is_same_message(found, m))
                return (struct match){.shared = m};
        }
    }
    return (struct match){.message = found};
}

static void list_messages(struct sms_request *q)
{
    VEC_EACH (&q->phones, const struct sms_phone, phone)
        q->inbox->tier->list_messages(q, phone);
}

/* ---- replies ---- */

static bool is_listed(const struct sms_message *m, const struct sms_message *const *v, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (sms_is_same_message(m, v[i]))
            return true;
    }
    return false;
}

static void add_line(const struct sms_request *q, const struct sms_message *m, struct str title,
                     struct buf *text)
{
    const struct sms_code_key key = key_of(q, m->phone);
    struct str code = sms_code_encode(&key, distinct_value(q, m), out_arena(q->out));

    title.n = utf8_truncated_length(title, LISTED_TITLE_MAX);
    buf_add_fmt(text, " " STR_FMT " " STR_FMT ".", STR_ARG(code), STR_ARG(title));
}

/* If `shared` is set, lists only the messages that were sent with its code.
 * An issuer without open codes is silent, because the reply is probably for another issuer. */
static enum sms_result offer_open_codes(const struct sms_request *q,
                                        const struct sms_message *shared)
{
    const struct sms_message *listed[LISTED_MAX] = {0};
    struct buf text CLEARED = BUF_EMPTY;
    const void *last_object = NULL;
    size_t n = 0;

    buf_add_str(&text, STR(SMS_CODE_LIST));
    for (size_t k = q->messages.n; k-- > 0;) {
        const struct sms_message *m = &q->messages.v[k];
        struct str title = m->object != last_object ? m->kind->open_title(q, m) : STR_EMPTY;

        if (title.n == 0 || (shared != NULL && !share_code(m, shared)))
            continue;
        last_object = m->object;
        if (is_listed(m, listed, n))
            continue;
        if (n == LISTED_MAX) {
            buf_add_str(&text, STR(" More are open."));
            break;
        }
        listed[n++] = m;
        add_line(q, m, title, &text);
    }
    return n > 0 ? with_response(q, SMS_UNCLEAR, buf_str(&text)) : without_response(q, SMS_UNCLEAR);
}

static bool confirm_test(const struct sms_request *q)
{
    if (q->inbox->tier->confirm_test == NULL)
        return false;
    VEC_EACH (&q->phones, const struct sms_phone, phone) {
        if (q->inbox->tier->confirm_test(q, phone))
            return true;
    }
    return false;
}

static enum sms_result reject_code(const struct sms_request *q, struct sms_limit *limit)
{
    sms_limit_add_guess(limit, q->callback.reply.digits);
    if (!sms_limit_is_reached(limit))
        return with_response(q, SMS_WRONG_CODE,
                             STR(SMS_NOT_ACKNOWLEDGED " because this code is wrong or has "
                                                      "expired. Reply 1 for the open codes."));
    OUT_LOG(q->out, LOG_WARN, COMPONENT, "ignoring a phone's replies after too many wrong codes",
            KV("recipient", q->phones.v[0].name));
    return with_response(q, SMS_WRONG_CODE,
                         STR(SMS_NOT_ACKNOWLEDGED ". After too many wrong codes, your replies "
                                                  "are ignored for up to 10 minutes."));
}

static enum sms_result apply_reply(const struct sms_request *q, struct sms_limit *limit)
{
    const struct sms_coded_reply *reply = &q->callback.reply;
    const struct match match = find_message(q);
    const struct sms_message *m = match.message;

    if (reply->digits.n == 0 || match.shared != NULL)
        return offer_open_codes(q, match.shared);
    if (reply->verb == SMS_VERB_UNCLEAR)
        return with_response(q, SMS_UNCLEAR,
                             STR(SMS_NOT_ACKNOWLEDGED ". Reply with only the code, or with the "
                                                      "code and a snooze, such as \"snooze 2h\"."));
    if (m == NULL && confirm_test(q))
        return with_response(q, SMS_ACCEPTED, STR("Your test page is confirmed."));
    if (m == NULL)
        return reject_code(q, limit);
    if (reply->verb == SMS_VERB_SNOOZE && !m->kind->can_snooze)
        return with_response(q, SMS_UNCLEAR,
                             STR("Only a page for one incident can be snoozed. Reply with only the "
                                 "code to acknowledge."));
    return m->kind->answer(q, m) ? SMS_ACCEPTED : SMS_NO_CHANGE;
}

static enum sms_result handle_reply(struct sms_request *q)
{
    struct sms_limit *limit;
    enum sms_result result;

    if (q->phones.n == 0)
        return without_response(q, SMS_UNKNOWN_NUMBER);
    limit = sms_limit_of(&q->inbox->limits, q->callback.number, q->now);
    if (sms_limit_is_reached(limit))
        return without_response(q, SMS_THROTTLED);
    list_messages(q);
    sms_response_reserve(q->inbox->responses, q->http->id, q->phones.v, q->external_url, q->now);
    result = apply_reply(q, limit);
    if (result != SMS_ACCEPTED && ++limit->hints > SMS_HINTS_MAX)
        sms_response_cancel(q->inbox->responses, q->http->id);
    return result;
}

struct str sms_reply_comment(const struct sms_request *q)
{
    const struct sms_coded_reply *reply = &q->callback.reply;
    int64_t minute = reply->snooze.time_of_day_ms / MS_PER_MIN;
    struct buf b = BUF_EMPTY;

    /* Half of the code identifies the reply, and does not let a reader reuse it. */
    buf_add_fmt(&b, "via text message " STR_FMT,
                STR_ARG(str_sub(reply->digits, SMS_CODE_DIGITS / 2, SMS_CODE_DIGITS)));
    if (reply->verb == SMS_VERB_SNOOZE && reply->snooze.time_of_day_ms >= 0)
        buf_add_fmt(&b, ", until %02ld:%02ld", minute / 60, minute % 60);
    else if (reply->verb == SMS_VERB_SNOOZE)
        buf_add_fmt(&b, ", for %ld min", reply->snooze.duration_ms / MS_PER_MIN);
    return buf_take(&b, out_arena(q->out));
}

/* ---- callbacks ---- */

static enum sms_result handle_report(struct sms_request *q)
{
    bool delivered = q->callback.kind == SMS_CALLBACK_DELIVERED;
    const struct sms_message *m;

    if (q->callback.kind == SMS_CALLBACK_OTHER_STATUS)
        return SMS_IGNORED_REPORT;
    list_messages(q);
    m = find_message(q).message;
    if (m == NULL)
        return SMS_IGNORED_REPORT;
    m->kind->report(q, m, delivered);
    if (delivered)
        return SMS_DELIVERED;
    OUT_LOG(q->out, LOG_WARN, COMPONENT, "the SMS gateway could not deliver a page",
            KV("recipient", m->phone->name), KV("receiver", m->phone->receiver->name));
    return SMS_UNDELIVERED;
}

/* The integrations that are gateways, that also have the callback's secret, and that also have the
 * prefix of its code. */
struct gateway_counts {
    size_t all, with_secret, with_prefix;
};

static void try_gateway(struct sms_request *q, const struct sms_fields *fields,
                        const struct receiver *r, const struct receiver_integration *to,
                        struct gateway_counts *counts)
{
    const struct sms_gateway *gw = gateway_of(to);
    const struct sms_coded_reply *reply = &q->callback.reply;

    if (gw == NULL)
        return;
    counts->all++;
    if (!sms_fields_have_secret(fields, gw, secret_of(q, gw)))
        return;
    counts->with_secret++;
    /* Receivers can share a secret although their fields or statuses differ. */
    if (q->callback.kind == SMS_CALLBACK_INVALID || q->callback.kind == SMS_CALLBACK_OTHER_STATUS) {
        struct sms_callback read = sms_callback_read(fields, gw, out_arena(q->out));

        if (read.kind == SMS_CALLBACK_INVALID)
            return;
        q->callback = read;
        q->phones.n = 0;
    }
    if (reply->prefix.n > 0 && !str_eq_nocase(reply->prefix, gw->code_prefix))
        return;
    counts->with_prefix++;
    q->inbox->tier->list_phones(q, r, to);
}

static enum sms_result reject(const struct sms_request *q, int status, const char *why)
{
    out_reply_error(q->out, q->http->id, status, "%s", why);
    return status == 403 ? SMS_WRONG_SECRET : SMS_INVALID;
}

static enum sms_result handle(struct sms_request *q)
{
    struct gateway_counts counts = {0};
    struct sms_fields fields;

    if (q->http->query.n + q->http->body.n > SMS_CALLBACK_BYTES_MAX)
        return reject(q, 413, "the callback is too large (maximum 16 KiB)");
    fields = sms_fields_parse(q->http, out_arena(q->out));
    VEC_EACH (q->receivers, const struct receiver, r) {
        for (size_t n = 0; n < r->n; n++)
            try_gateway(q, &fields, r, &r->v[n], &counts);
    }
    if (counts.all == 0)
        return reject(q, 404, "SMS callbacks are disabled because no receiver has an sms block");
    if (counts.with_secret == 0)
        return reject(q, 403,
                      "the secret is missing or wrong; send the receiver's sms.callback_secret, "
                      "which must have at least 16 characters");
    if (q->callback.kind == SMS_CALLBACK_INVALID)
        return reject(q, 400, "the callback has neither a sender nor a status; check sms.fields");
    if (counts.with_prefix == 0)
        return without_response(q, SMS_OTHER_PREFIX);
    if (q->callback.kind == SMS_CALLBACK_REPLY)
        return handle_reply(q);
    return without_response(q, handle_report(q));
}

void sms_inbox_handle(struct sms_request *q)
{
    enum sms_result result = handle(q);

    q->inbox->counts[result]++;
    VEC_CLEAR(&q->phones);
    VEC_CLEAR(&q->messages);
}

void sms_inbox_metrics(const struct sms_inbox *in, struct metrics *m)
{
    static const char *const names[SMS_RESULTS] = {
        [SMS_ACCEPTED] = "accepted",         [SMS_NO_CHANGE] = "no_change",
        [SMS_UNCLEAR] = "unclear",           [SMS_WRONG_CODE] = "wrong_code",
        [SMS_THROTTLED] = "throttled",       [SMS_UNKNOWN_NUMBER] = "unknown_number",
        [SMS_OTHER_PREFIX] = "other_prefix", [SMS_DELIVERED] = "delivered",
        [SMS_UNDELIVERED] = "undelivered",   [SMS_IGNORED_REPORT] = "ignored_report",
        [SMS_WRONG_SECRET] = "wrong_secret", [SMS_INVALID] = "invalid"};

    metrics_family(m, "tocsin_sms_callbacks_total", "counter",
                   "Total number of replies and delivery reports from SMS gateways, by result.");
    for (size_t i = 0; i < SMS_RESULTS; i++) {
        struct metric_label label = {"result", str_from(names[i])};

        metrics_u64(m, "tocsin_sms_callbacks_total", &label, 1, in->counts[i]);
    }
    metrics_counter(m, "tocsin_sms_responses_total",
                    "Total number of responses to text replies that an SMS gateway accepted.",
                    in->responses->counts.accepted);
}

void sms_inbox_clear(struct sms_inbox *in)
{
    VEC_CLEAR(&in->limits);
}
