#include "common/core/integrations/services/sms_gateway.h"

#include "common/base/ascii_and_encodings.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/sms_code.h"
#include "common/core/integrations/services/sms_length.h"
#include "common/core/template/data.h"

#include <errno.h>

#define USER_FIELD ".User."

/* ---- settings ---- */

#define KEYS_OF struct sms_field_names
static const struct config_field name_fields[] = {
    KEY(secret, STR,
        "Field with the callback secret. The secret is also accepted as a bearer token or as the "
        "password of basic authentication.",
        .fallback = "secret"),
    KEY(from, STR, "Field with the phone number that sent a reply.", .fallback = "from"),
    KEY(text, STR, "Field with the text of a reply.", .fallback = "text"),
    KEY(id, STR, "Field of a delivery report that returns `.SMS.ID`.", .fallback = "id"),
    KEY(status, STR, "Field with the status of a delivery report.", .fallback = "status"),
};
static const struct config_section names_section = {"SMS callback fields", KEYS(name_fields)};
#undef KEYS_OF

#define KEYS_OF struct sms_gateway
static const struct config_field fields[] = {
    KEY(to, TEMPLATE,
        "Recipient's phone number with its country code, or one contact, such as `{{ .User.phone "
        "}}`. Only this number can reply.",
        .required = true),
    KEY(text, TEMPLATE, "Text that follows the reply code. It is shortened to one SMS.",
        .fallback = TEMPLATE_CALL("sms.default.text")),
    KEY(code_prefix, STR,
        "1 to 8 capital letters that start each reply code. Use a different prefix for the global "
        "tier and for each edge group that shares the gateway.",
        .required = true),
    KEY(callback_secret, SECRET,
        "Secret of at least 16 characters that the gateway sends to `/api/v1/sms`. Use one secret "
        "for each prefix. Changing it invalidates the codes of earlier pages."),
    KEY_FILE(callback_secret, .required_or_previous = true),
    KEY(fields, SECTION,
        "Names of the fields in a callback's query, form or JSON body. For nested JSON, use a path "
        "such as `messages.0.text`.",
        .section = &names_section),
    KEY(delivered, STR_LIST, "Statuses that report a delivered text."),
    KEY(undelivered, STR_LIST, "Statuses that report a failed text."),
    KEY_AT(report_timeout, report_timeout_ms, DURATION,
           "If `delivered` is set and no report arrives within this time, the user's next contact "
           "method follows. On standby, the next step follows, unless this was the last step.",
           .fallback = "2m", .min = MS_PER_S, .max = MS_PER_H),
};

/* Returns NAME if the template is `{{ .User.NAME }}`, and otherwise "". */
static struct str contact_of(struct str template)
{
    struct str name = str_trim(template);

    if (!str_starts(name, STR("{{")) || !str_ends(name, STR("}}")))
        return STR_EMPTY;
    name = str_trim(str_sub(name, 2, name.n - 2));
    if (!str_starts(name, STR(USER_FIELD)))
        return STR_EMPTY;
    name = str_sub(name, strlen(USER_FIELD), name.n);
    for (size_t i = 0; i < name.n; i++) {
        if (!ascii_is_alnum(name.p[i]) && name.p[i] != '_')
            return STR_EMPTY;
    }
    return name;
}

static bool is_prefix(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < 'A' || s.p[i] > 'Z')
            return false;
    }
    return s.n > 0 && s.n <= SMS_PREFIX_MAX;
}

static int check(void *config, struct arena *a, struct err *err)
{
    struct sms_gateway *gw = config;
    const char *number_error = phone_number_error(gw->to, a);

    gw->contact = contact_of(gw->to);
    if (gw->contact.n == 0 && number_error != NULL)
        return err_set(err, -EINVAL,
                       "sms.to %s; use a fixed number or one contact, such as {{ .User.phone }}",
                       number_error);
    if (!is_prefix(gw->code_prefix))
        return err_set(err, -EINVAL, "sms.code_prefix must be 1 to %d capital letters",
                       SMS_PREFIX_MAX);
    if (gw->callback_secret_file.n == 0 && gw->callback_secret.n < SMS_SECRET_MIN)
        return err_set(err, -EINVAL, "sms.callback_secret must have at least %d characters",
                       SMS_SECRET_MIN);
    if (gw->fields.from.n == 0 || gw->fields.text.n == 0)
        return err_set(err, -EINVAL, "sms.fields.from and sms.fields.text must not be empty");
    return 0;
}

const struct config_section sms_gateway_section = {"SMS gateway", KEYS(fields), .check = check};

struct str sms_gateway_number(const struct sms_gateway *gw, const struct user *user,
                              struct arena *a)
{
    if (gw->contact.n == 0)
        return phone_number(gw->to, a);
    return user != NULL ? phone_number(labels_get(user->contacts, gw->contact), a) : STR_EMPTY;
}

const char *sms_gateway_contact_error(const struct sms_gateway *gw, const struct user *user,
                                      struct arena *a)
{
    struct str number = gw != NULL ? sms_gateway_number(gw, user, a) : STR_EMPTY;

    if (number.n == 0)
        return NULL;
    /* A country code also matches without its "+". */
    if (ascii_is_digit(number.p[0]))
        number = arena_fmt(a, "+" STR_FMT, STR_ARG(number));
    return phone_number_error(number, a);
}

struct str sms_gateway_secret(const struct sms_gateway *gw, const struct secret_files *files)
{
    const struct integration_env env = {.files = files};
    const struct integration_call call = {.env = &env};
    struct str secret;
    struct err err;

    if (message_secret(&call, gw->callback_secret, gw->callback_secret_file, &secret, &err) < 0)
        return STR_EMPTY;
    return secret.n >= SMS_SECRET_MIN ? secret : STR_EMPTY;
}

bool sms_gateway_reports_delivery(const struct sms_gateway *gw)
{
    return gw != NULL && gw->delivered.n + gw->undelivered.n > 0;
}

int64_t sms_gateway_report_timeout_ms(const struct sms_gateway *gw)
{
    return gw != NULL && gw->delivered.n > 0 ? gw->report_timeout_ms : 0;
}

/* ---- template data ---- */

/* Returns "" if the message cannot be answered. A missing secret must not stop the page. */
static struct str code_of(const struct sms_code_key *key, const struct integration_call *call)
{
    const struct notice_reply *reply = &call->notice->reply;
    const struct notice_page *page = call->notice->page;
    struct arena *a = call->arena;

    if (key->secret.n == 0)
        return STR_EMPTY;
    if (reply->test_code.n > 0)
        return arena_fmt(a, STR_FMT STR_FMT, STR_ARG(key->prefix), STR_ARG(reply->test_code));
    if (reply->subject.n > 0)
        return sms_code_encode(key, sms_code_value(reply->subject, reply->sent_wall_ms), a);
    if (page == NULL || page->event != NOTICE_PAGE)
        return STR_EMPTY;
    return sms_code_encode(key, sms_code_value(page->incident, call->env->now.wall_ms), a);
}

static void set_data(struct message *m, const struct sms_code_key *key, struct str number,
                     struct str code, struct sms_text text)
{
    struct arena *a = m->call->arena;
    struct str id =
        arena_fmt(a, STR_FMT "%c" STR_FMT, STR_ARG(code), SMS_ID_SEPARATOR, STR_ARG(key->number));
    const struct label sorted[] = {
        {STR("Code"), code},          {STR("ID"), code.n > 0 ? id : STR_EMPTY},
        {STR("Secret"), key->secret}, {STR("Text"), text.text},
        {STR("To"), number},          {STR("Unicode"), text.is_unicode ? STR("true") : STR_EMPTY}};

    m->data = data_with_sms(a, m->data, (struct labels){sorted, ARRAY_SIZE(sorted)});
}

static struct str render_text(const struct sms_gateway *gw, struct message *m, struct str code)
{
    const struct notice_reply *reply = &m->call->notice->reply;
    struct str text = reply->response;

    if (reply->test_code.n > 0 && code.n > 0)
        text = arena_fmt(m->call->arena,
                         "Test page. To confirm it, reply " STR_FMT ", or enter " STR_FMT
                         " where you requested it.",
                         STR_ARG(code), STR_ARG(reply->test_code));
    if (text.n == 0)
        text = unicode_trim(message_text(m, gw->text));
    if (code.n == 0)
        return text;
    return arena_fmt(m->call->arena, STR_FMT " " STR_FMT, STR_ARG(code), STR_ARG(text));
}

int sms_gateway_prepare(const struct sms_gateway *gw, struct message *m, struct err *err)
{
    struct arena *a = m->call->arena;
    struct str number = sms_gateway_number(gw, m->call->notice->user, a);
    const struct sms_code_key key = {gw->code_prefix, sms_gateway_secret(gw, m->call->env->files),
                                     phone_number_digits(number, a)};
    struct str code = code_of(&key, m->call);
    struct sms_text text;

    if (number.n == 0)
        return err_set(err, -ENXIO, "the recipient has no contact \"" STR_FMT "\"",
                       STR_ARG(gw->contact));
    set_data(m, &key, number, code, (struct sms_text){.text = STR_EMPTY});
    text = sms_fit(render_text(gw, m, code), a);
    if (text.is_cut) {
        struct sms_text brief;

        /* With .SMS.Unicode, the template can omit words to make room for another script. */
        set_data(m, &key, number, code, (struct sms_text){.text = STR_EMPTY, .is_unicode = true});
        brief = sms_fit(render_text(gw, m, code), a);
        text = brief.is_unicode ? brief : text;
    }
    set_data(m, &key, number, code, text);
    return 0;
}
