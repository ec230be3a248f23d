#include "common/core/integrations/services/chat_common.h"
#include "common/core/integrations/page_details.h"

#include "common/base/utf8.h"
#include "common/core/model/notice_topic.h"

#include <errno.h>

/* ---- fields ---- */

#define KEYS_OF struct chat_field
static const struct config_field field_fields[] = {
    KEY(title, TEMPLATE, "Title of the field.", .required_by_check = true),
    KEY(value, TEMPLATE, "Value of the field.", .required_by_check = true),
    KEY_AT(short, is_short, MAYBE,
           "Whether the field is short enough to be shown next to other fields."),
};

static int check_field(const struct chat_field *f, const char *service, struct err *err)
{
    if (f->title.n == 0)
        return err_set(err, -EINVAL, "missing title in %s field configuration", service);
    if (f->value.n == 0)
        return err_set(err, -EINVAL, "missing value in %s field configuration", service);
    return 0;
}

static int check_slack_field(void *config, struct arena *a UNUSED, struct err *err)
{
    return check_field(config, "Slack", err);
}

static int check_mattermost_field(void *config, struct arena *a UNUSED, struct err *err)
{
    return check_field(config, "Mattermost", err);
}

const struct config_section slack_field_section = {"Slack field", KEYS(field_fields),
                                                   .check = check_slack_field};
const struct config_section mattermost_field_section = {"Mattermost field", KEYS(field_fields),
                                                        .check = check_mattermost_field};

struct config_list chat_render_fields(struct message *m, struct config_list fields,
                                      enum config_maybe otherwise)
{
    const struct chat_field *from = fields.v;
    struct chat_field *v = ARENA_ARRAY(m->call->arena, struct chat_field, fields.n);

    for (size_t i = 0; i < fields.n; i++) {
        v[i].title = message_text(m, from[i].title);
        v[i].value = message_text(m, from[i].value);
        v[i].is_short = from[i].is_short == CONFIG_UNSET ? otherwise : from[i].is_short;
    }
    return (struct config_list){.v = v, .n = fields.n};
}

/* Wraps a template so that its output is escaped. On standby, the severity is any label value. */
static struct str escaped(const struct integration_call *c, const char *template)
{
    return arena_fmt(c->arena,
                     "{{ define `field` }}%s{{ end }}"
                     "{{ __tocsin_include `field` . | __tocsin_escape `%s` }}",
                     template, c->integration->name);
}

struct config_list chat_page_fields(const struct message *m, struct config_list configured,
                                    struct str text, const char *default_text)
{
    struct page_field incident_fields[PAGE_FIELDS_MAX];
    size_t n = str_eq_c(text, default_text) ? page_fields(m->call->notice, incident_fields) : 0,
           kept = configured.n;
    struct chat_field *v;

    if (n == 0)
        return configured;
    v = ARENA_ARRAY(m->call->arena, struct chat_field, configured.n + n);
    if (configured.n > 0)
        memcpy(v, configured.v, configured.n * sizeof(*v));
    for (size_t i = 0; i < n; i++) {
        if (incident_fields[i].brief)
            v[kept++] = (struct chat_field){str_from(incident_fields[i].title),
                                            escaped(m->call, incident_fields[i].value), CONFIG_YES};
    }
    return (struct config_list){.v = v, .n = kept};
}

static void put_short(struct json_writer *w, const struct chat_field *f)
{
    if (f->is_short != CONFIG_UNSET)
        json_put_bool(w, "short", f->is_short == CONFIG_YES);
}

void chat_put_fields(struct json_writer *w, struct config_list fields, enum chat_short where)
{
    const struct chat_field *v = fields.v;

    if (fields.n == 0)
        return;
    json_key_array(w, "fields");
    for (size_t i = 0; i < fields.n; i++) {
        json_open_object(w);
        if (where == CHAT_SHORT_FIRST)
            put_short(w, &v[i]);
        json_put_nonempty(w, "title", v[i].title);
        json_put_nonempty(w, "value", v[i].value);
        if (where == CHAT_SHORT_LAST)
            put_short(w, &v[i]);
        json_close_object(w);
    }
    json_close_array(w);
}

/* ---- incoming webhooks ---- */

int chat_webhook_url(const struct integration_call *c, struct str url, struct str file,
                     struct str *ret, struct err *err)
{
    int r = message_secret(c, url, file, ret, err);

    return r < 0 ? err_wrap(err, "read webhook_url_file") : r;
}

enum chat_state chat_state(const struct notice *n)
{
    if (n->page == NULL && notice_reason_is_topic(n->reason))
        return CHAT_NEUTRAL;
    if (n->page != NULL && n->page->event != NOTICE_PAGE && n->page->event != NOTICE_RESOLVED)
        return CHAT_HANDLED;
    return n->resolved ? CHAT_RESOLVED : CHAT_FIRING;
}

int chat_post(struct message *m, const struct chat_post *p, struct engine_send *ret,
              struct err *err)
{
    struct message_json body;
    struct str url = STR_EMPTY;
    int r = message_check(m, err);

    if (r == 0)
        r = chat_webhook_url(m->call, p->url, p->file, &url, err);
    if (r < 0)
        return r;
    message_json_init(&body);
    p->put(&body.w, p->config, chat_state(m->call->notice));
    return message_json_post(&body, m->call, url, p->http, ret, err);
}

/* ---- responses ---- */

void chat_remember_channel(struct integration_call *c, struct str channel)
{
    struct str *flow = ARENA_NEW(c->arena, struct str);

    *flow = channel;
    c->flow = flow;
}

struct integration_result chat_prefix_channel(const struct integration_call *c,
                                              struct integration_result j)
{
    const struct str *flow = c->flow;
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_str(&b, STR("channel "));
    go_quote(&b, *flow);
    buf_add_str(&b, STR(": "));
    return message_wrap(j, c->arena, buf_str(&b));
}

struct integration_result chat_invalid_response(const struct integration_call *c,
                                                const struct engine_delivery *d,
                                                const struct err *err)
{
    struct integration_result j = {.verdict = VERDICT_RETRY, .reason = "clientError"};
    struct buf b = BUF_EMPTY;

    buf_add_str(&b, STR("could not unmarshal JSON response "));
    go_quote(&b, d->body);
    buf_add_fmt(&b, ": %s", err->text);
    j.error = buf_take(&b, c->arena);
    return j;
}
