/* The Twilio integration. It sends an SMS or makes a phone call. A call speaks its text twice, and
 * is made only when the recipient has to act, so never for a resolution or an acknowledgement. See
 * https://www.twilio.com/docs/messaging/api/message-resource and
 * https://www.twilio.com/docs/voice/api/call-resource */
#include "common/core/integrations/services/twilio.h"
#include "common/base/ascii_and_encodings.h"
#include "common/base/text/search.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/integrations/services/twiml.h"

#include <errno.h>

#define TIMES_SPOKEN 2
#define ESCAPED_SPEECH_MAX \
    3000                      /* Leaves 1,000 bytes of the TwiML for the prompts and the markup. */
#define LAST_LINE_MAX 400     /* Enough for a link with its access key. */
#define SERVICE_SID_LENGTH 34 /* Length of a messaging service SID. */
/* Seconds that a page or follow-up may wait in Twilio's queue. */
#define VALIDITY_PERIOD_S "3600"

#define KEYS_OF struct twilio_config
static const struct config_field fields[] = {
    SEND_RESOLVED("true"),
    HTTP_CONFIG,
    KEY(api_url, URL, "Base URL of the Twilio API. Change it to use another Twilio region.",
        .fallback = "https://api.twilio.com"),
    KEY(account_sid, STR, "Twilio account SID, which starts with `AC`.", .required = true),
    KEY(api_key, STR,
        "SID of a Twilio API key, which starts with `SK`. If unset, `account_sid` is used for "
        "authentication."),
    KEY(secret, SECRET,
        "Secret of the API key, or the account's auth token if `api_key` is not set."),
    KEY_FILE(secret, .required_or_previous = true),
    KEY(way, WORD,
        "How to contact the recipient: `sms` sends a text message, and `call` makes a voice call.",
        .fallback = "sms", .words = {"sms", "call"}),
    KEY(to, TEMPLATE,
        "Recipient's phone number, including the country code. Use `{{ .User.phone }}` for the "
        "number of the user who is paged.",
        .required = true),
    KEY(from, TEMPLATE,
        "Your Twilio phone number. For text messages, you can also use an alphanumeric sender ID "
        "or a messaging service SID, which starts with `MG`.",
        .required = true),
    KEY(text, TEMPLATE, "Body of the text message.",
        .fallback = TEMPLATE_CALL("twilio.default.text")),
    KEY(speech, TEMPLATE, "Text to speak during a call. It is spoken twice.",
        .fallback = TEMPLATE_CALL("twilio.default.speech")),
    KEY(language, STR,
        "Text-to-speech language for calls, such as `de-DE`. Twilio's default is `en-US`."),
    KEY(voice, STR, "Text-to-speech voice for calls, such as `Polly.Amy`."),
    KEY(answer_url, URL,
        "Public URL of `/api/v1/twilio` on a global node, where Twilio posts replies and delivery "
        "reports. Required for acknowledging incidents by phone."),
    KEY(auth_token, SECRET,
        "Auth token of the Twilio account, used to verify requests to `answer_url`. Defaults to "
        "`secret` if `api_key` is not set."),
    KEY_FILE(auth_token),
    KEY(send_acknowledged, BOOL,
        "Whether to send a text message when a page is acknowledged. Has no effect on calls.",
        .fallback = "true"),
    KEY_AT(send_interval, send_interval_ms, DURATION,
           "Average time between two calls from the account, or between two text messages from "
           "the same number. Lower it if your Twilio account allows more than one per second. If "
           "`0`, requests are not paced.",
           .fallback = "1s", .max = MS_PER_MIN, .omit_default = true),
};

/* Validates the settings. For calls, it also turns off resolved and acknowledged notifications,
 * because they do not justify a phone call. */
static int check(void *config, struct arena *a UNUSED, struct err *err)
{
    struct twilio_config *c = config;

    if (c->answer_url.n > 0 && c->api_key.n > 0 && c->auth_token.n + c->auth_token_file.n == 0)
        return err_set(err, -EINVAL,
                       "answer_url requires auth_token or auth_token_file when api_key is set, "
                       "because Twilio signs its requests with the account's auth token");
    if (str_contains(c->answer_url, STR("?")))
        return err_set(err, -EINVAL, "answer_url must not contain a query string");
    if (c->way == TWILIO_CALL)
        c->send_resolved = c->send_acknowledged = false;
    return 0;
}

/* ---- requests ---- */

static bool can_acknowledge(const struct message *m, const struct twilio_config *c)
{
    const struct notice_page *p = m->call->notice->page;

    return c->answer_url.n > 0 && p != NULL && p->event == NOTICE_PAGE;
}

/* Returns the offset of the last line, or text.n if that line is too long or is the only line. */
static size_t last_line(struct str text)
{
    size_t at = text.n;

    while (at > 0 && text.p[at - 1] != '\n')
        at--;
    return at == 0 || text.n - at > LAST_LINE_MAX ? text.n : at;
}

/* Assembles the SMS text and inserts the reply instructions `hint` above the last line. If the
 * result is too long, only the part before the hint and the last line is truncated, because the
 * last line has the link to the details. */
static struct str assemble_sms(struct message *m, struct str text, struct str hint)
{
    struct arena *a = m->call->arena;
    size_t at = last_line(text);
    struct str last = str_sub(text, at, text.n);
    struct str begin = at < text.n ? str_sub(text, 0, at - 1) : text;
    struct str end = arena_fmt(a, "%s" STR_FMT "%s" STR_FMT, hint.n > 0 ? "\n" : "", STR_ARG(hint),
                               last.n > 0 ? "\n" : "", STR_ARG(last));
    struct str all = arena_fmt(a, STR_FMT STR_FMT, STR_ARG(begin), STR_ARG(end));
    struct str fit = service_fit(m, "text", all);

    if (fit.p == all.p || end.n == 0)
        return fit;
    begin = service_fit(m, "text before its last line", begin);
    return arena_fmt(a, STR_FMT STR_FMT, STR_ARG(begin), STR_ARG(end));
}

/* Returns true if `from` is a messaging service SID, which is "MG" and 32 hex digits. The prefix
 * alone is not enough, because a sender name may also start with "MG". */
static bool is_messaging_service(struct str from)
{
    bool ret = from.n == SERVICE_SID_LENGTH && str_starts(from, STR("MG"));

    for (size_t i = 2; ret && i < from.n; i++)
        ret = hex_digit(from.p[i]) >= 0;
    return ret;
}

static bool is_number(struct str from)
{
    size_t first = str_starts(from, STR("+"));
    bool ret = from.n > first;

    for (size_t i = first; ret && i < from.n; i++)
        ret = ascii_is_digit(from.p[i]);
    return ret;
}

/* Returns true if the sender can receive replies. Phone numbers and messaging services can, but
 * alphanumeric sender names cannot. See
 * https://www.twilio.com/docs/glossary/what-alphanumeric-sender-id */
static bool accepts_replies(struct message *m, const struct twilio_config *c)
{
    struct str from = phone_number(message_text_all_alerts(m, c->from), m->call->arena);

    return is_number(from) || is_messaging_service(from);
}

static void add_message(struct buf *form, struct message *m, const struct twilio_config *c)
{
    struct str text = unicode_trim(message_text_all_alerts(m, c->text)), hint = STR_EMPTY;

    if (text.n == 0)
        text = message_text_all_alerts(m, STR(TEMPLATE_CALL("__subject")));
    if (can_acknowledge(m, c) && accepts_replies(m, c))
        hint = message_text_all_alerts(m, STR(TEMPLATE_CALL("twilio.default.answer")));
    query_add(form, "Body", assemble_sms(m, text, hint));
    /* Without this limit, the SMS could arrive ten hours late and wake the user for nothing. */
    if (m->call->notice->page != NULL)
        query_add(form, "ValidityPeriod", STR(VALIDITY_PERIOD_S));
}

/* Opens a <Gather> element, so that the user can press a key at any time while the text is
 * spoken. */
static void open_gather(struct buf *b, struct message *m, const struct twilio_config *c)
{
    const struct notice *n = m->call->notice;
    struct str user = n->user != NULL ? n->user->name : n->receiver;

    buf_add_str(b, STR("<Gather numDigits=\"1\" timeout=\"10\" action=\""));
    twiml_add_text(b, twilio_answer_url(c, n->page->incident, user, m->call->arena));
    buf_add_str(b, STR("\">"));
}

/* The prompt also follows the first paragraph, so that no one has to wait for the details. */
static struct str with_prompts(struct message *m, struct str speech)
{
    struct str prompt = message_text_all_alerts(m, STR(TEMPLATE_CALL("twilio.default.key")));
    size_t at = str_find(speech, STR("\n\n"));
    struct buf b = BUF_EMPTY;

    buf_add_fmt(&b, STR_FMT " " STR_FMT, STR_ARG(str_sub(speech, 0, at)), STR_ARG(prompt));
    if (at < speech.n)
        buf_add_fmt(&b, STR_FMT " " STR_FMT, STR_ARG(str_sub(speech, at, speech.n)),
                    STR_ARG(prompt));
    return buf_take(&b, m->call->arena);
}

static void add_call(struct buf *form, struct message *m, const struct twilio_config *c)
{
    const struct twiml_voice voice = {.language = c->language, .name = c->voice};
    struct str speech = twiml_truncate(required_text(m, "speech", c->speech), ESCAPED_SPEECH_MAX);
    struct buf b CLEARED = BUF_EMPTY;

    /* Pause first to give the user time to put the phone to their ear. */
    buf_add_str(&b, STR("<Response><Pause length=\"1\"/>"));
    if (can_acknowledge(m, c)) {
        open_gather(&b, m, c);
        speech = with_prompts(m, str_trim(speech));
    }
    twiml_add_say(&b, &voice, TIMES_SPOKEN, speech);
    buf_add_str(&b, can_acknowledge(m, c) ? STR("</Gather></Response>") : STR("</Response>"));
    query_add(form, "Twiml", buf_str(&b));
}

static int add_numbers(struct buf *form, struct message *m, const struct twilio_config *c,
                       struct err *err)
{
    struct str to = phone_number(message_text_all_alerts(m, c->to), m->call->arena);
    struct str from = phone_number(message_text_all_alerts(m, c->from), m->call->arena);
    int r = message_check(m, err);

    if (r == 0 && (to.n == 0 || from.n == 0))
        r = err_set(err, -EINVAL, "the \"%s\" phone number is empty", to.n == 0 ? "to" : "from");
    query_add(form, "To", to);
    query_add(form, is_messaging_service(from) ? "MessagingServiceSid" : "From", from);
    return r;
}

/* State for a page that requests a delivery status callback (see twilio_report_url). If Twilio
 * rejects the callback URL, the page is sent again without it. */
struct flow {
    struct engine_send without_callback;
    bool callback_rejected;
};

static void add_status_callback(struct integration_call *call, struct buf *form,
                                struct engine_send *send)
{
    const struct twilio_config *c = call->config;
    struct flow *f = ARENA_NEW(call->arena, struct flow);

    f->without_callback = *send;
    call->flow = f;
    query_add(form, "StatusCallback", twilio_report_url(c, call->notice->page, call->arena));
    send->body = arena_str(call->arena, buf_str(form));
}

static int twilio_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct twilio_config *c = call->config;
    struct buf form CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct str secret = STR_EMPTY, path;
    struct message m;
    int r = message_secret(call, c->secret, c->secret_file, &secret, err);

    if (r < 0)
        return err_wrap(err, "secret_file");
    message_init(&m, call);
    r = add_numbers(&form, &m, c, err);
    if (r < 0)
        return r;
    if (c->way == TWILIO_CALL)
        add_call(&form, &m, c);
    else
        add_message(&form, &m, c);
    path = arena_fmt(call->arena, "2010-04-01/Accounts/" STR_FMT "/%s.json",
                     STR_ARG(url_segment(call->arena, c->account_sid)),
                     c->way == TWILIO_CALL ? "Calls" : "Messages");
    *ret = (struct engine_send){.method = "POST",
                                .url = url_join(call->arena, c->api_url, path),
                                .content_type = "application/x-www-form-urlencoded",
                                .body = arena_str(call->arena, buf_str(&form)),
                                .http = c->http_config};
    message_add_header(
        ret, "Authorization",
        basic_auth_value(c->api_key.n > 0 ? c->api_key : c->account_sid, secret, call->arena));
    if (can_acknowledge(&m, c))
        add_status_callback(call, &form, ret);
    return message_check(&m, err);
}

/* ---- response ---- */

/* Invalid StatusCallback URL. See https://www.twilio.com/docs/api/errors/21609 */
#define INVALID_CALLBACK_URL 21609

static struct integration_result twilio_handle_response(struct integration_call *call,
                                                        const struct engine_delivery *d,
                                                        struct engine_send *next)
{
    struct str description = STR_EMPTY, details = d->body;
    struct flow *f = call->flow;
    int64_t code = 0;
    const struct message_member members[] = {{"message", MESSAGE_TEXT, &description},
                                             {"code", MESSAGE_NUMBER, &code}};
    struct integration_result j;
    struct err err;

    if (d->status / 100 != 2 &&
        message_read_response(call, d->body, members, ARRAY_SIZE(members), &err) == 0 && code > 0)
        details = arena_fmt(call->arena, STR_FMT " (Twilio error %lld)", STR_ARG(description),
                            (long long)code);
    if (code == INVALID_CALLBACK_URL && f != NULL && !f->callback_rejected) {
        f->callback_rejected = true;
        *next = f->without_callback;
        return (struct integration_result){.verdict = VERDICT_NEXT};
    }
    j = message_classify_response(call, d, NULL, details);
    j.opted_out = str_eq_c(arena_fmt(call->arena, "%lld", (long long)code), TWILIO_OPTED_OUT);
    if (j.verdict == VERDICT_SENT && f != NULL && f->callback_rejected)
        j.config_warning = STR("Twilio cannot reach answer_url (error 21609), so acknowledgements "
                               "by phone and delivery reports do not work");
    return j;
}

const struct integration integration_twilio = {
    .name = "twilio",
    .is_phone = true,
    .section = {"twilio_configs", KEYS(fields), .check = check},
    .is_extension = true,
    .build = twilio_build,
    .handle_response = twilio_handle_response,
};
