#include "common/core/sms/callback.h"

#include "common/base/ascii_and_encodings.h"
#include "common/base/hash.h"
#include "common/base/json/json_arena_tree.h"
#include "common/core/integrations/phone_number.h"
#include "common/core/integrations/services/sms_length.h"
#include "common/core/sms/reply_cleanup.h"

/* The content type is ignored, because many gateways cannot set it. */
struct sms_fields sms_fields_parse(const struct engine_request *r, struct arena *a)
{
    struct sms_fields ret = {.query = http_query_parse(r->query, a), .bearer = r->bearer};

    if (r->body.n > 0 && json_view_parse(r->body, a, &ret.json, NULL) < 0) {
        ret.json = NULL;
        ret.form = http_query_parse(r->body, a);
    }
    return ret;
}

static struct str json_field(const struct json_view *v, struct str path)
{
    struct str name;
    uint64_t index;

    while (v != NULL && str_split(&path, '.', &name)) {
        if (v->kind == JSON_ARRAY && str_to_u64(name, &index))
            v = index < v->n ? &v->v[index] : NULL;
        else
            v = json_view_find(v, name);
    }
    return json_view_is(v, JSON_STRING) || json_view_is(v, JSON_NUMBER) ? v->text : STR_EMPTY;
}

static struct str field(const struct sms_fields *f, struct str name)
{
    struct str value;

    if (name.n == 0)
        return STR_EMPTY;
    value = http_param_get(&f->query, name.p);
    if (value.n == 0)
        value = http_param_get(&f->form, name.p);
    return value.n > 0 ? value : json_field(f->json, name);
}

static bool is_secret(struct str given, struct str secret)
{
    return secret.n > 0 && given.n == secret.n && bytes_eq_const_time(given.p, secret.p, secret.n);
}

bool sms_fields_have_secret(const struct sms_fields *f, const struct sms_gateway *gw,
                            struct str secret)
{
    return is_secret(field(f, gw->fields.secret), secret) || is_secret(f->bearer, secret);
}

/* A report that repeats the number and the sent text looks like a reply, and a response to it would
 * cause the next report. Other copies get at most one response, because its own copy matches. */
static bool is_own_text(struct str text)
{
    static const char *const marks[] = {SMS_INSTRUCTION, SMS_SHORT_INSTRUCTION, SMS_OMISSION,
                                        SMS_CODE_LIST, SMS_NOT_ACKNOWLEDGED};

    for (size_t n = 0; n < ARRAY_SIZE(marks); n++) {
        if (str_contains(text, str_from(marks[n])))
            return true;
    }
    return false;
}

static struct sms_callback read_reply(struct str from, struct str text, struct arena *a)
{
    struct sms_callback ret = {SMS_CALLBACK_REPLY, phone_number_digits(from, a),
                               sms_reply_parse_coded(text, a)};

    if (ret.reply.verb == SMS_VERB_UNCLEAR && is_own_text(text))
        ret.kind = SMS_CALLBACK_OTHER_STATUS;
    return ret;
}

struct sms_callback sms_callback_read(const struct sms_fields *f, const struct sms_gateway *gw,
                                      struct arena *a)
{
    struct str status = field(f, gw->fields.status), id = field(f, gw->fields.id);
    struct str from = field(f, gw->fields.from), text = field(f, gw->fields.text);
    size_t separator = str_find_char(id, SMS_ID_SEPARATOR);
    struct sms_callback ret = {.number = str_sub(id, separator + 1, id.n),
                               .reply = sms_reply_parse_coded(str_sub(id, 0, separator), a)};

    text = sms_join_code(text, gw->code_prefix, a);
    /* Some gateways give replies a status too, and some repeat the sent text in their reports. */
    if (str_is_among(status, gw->delivered.v, gw->delivered.n))
        ret.kind = SMS_CALLBACK_DELIVERED;
    else if (str_is_among(status, gw->undelivered.v, gw->undelivered.n))
        ret.kind = SMS_CALLBACK_UNDELIVERED;
    else if (status.n > 0 && (text.n == 0 || ret.reply.digits.n > 0))
        ret.kind = SMS_CALLBACK_OTHER_STATUS;
    else if (from.n > 0)
        ret = read_reply(from, text, a);
    return ret;
}
