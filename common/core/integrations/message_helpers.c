#include "common/core/integrations/message_helpers.h"

#include "common/base/hash.h"
#include "common/base/text/search.h"
#include "common/base/text/time_text.h"
#include "common/base/utf8.h"
#include "common/core/template/data.h"
#include "common/core/template/truncate.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>

/* ---- rendering templates ---- */

void message_init(struct message *m, struct integration_call *c)
{
    *m = (struct message){.call = c};
    m->data = data_from_notice(c->arena, c->notice, c->env->route_labels);
}

/* Once a message with a shared limit has used MESSAGE_STEPS, each further template gets only enough
 * steps for an address, or for a fallback text. */
#define MESSAGE_STEPS 1000000
#define ADDRESS_STEPS 1000
#define FALLBACK_STEPS 50000

static int execute(const struct message *m, enum template_mode mode, struct tv data,
                   struct str text, int64_t steps_min, struct str *ret, struct err *err)
{
    const struct integration_env *e = m->call->env;
    struct template_env env = {
        .now = e->now,
        .zones = e->zones,
        .route_labels = data_kv(m->call->arena, e->route_labels),
        .counted = &m->call->counted,
        .brevity = &m->call->brevity,
        .work = e->template_work,
    };
    int r;

    if (env.work != NULL)
        env.limits.steps = (uint64_t)max_i64(MESSAGE_STEPS - (int64_t)*env.work, steps_min);
    r = template_execute(e->templates, mode, text, data, &env, m->call->arena, ret, err);
    /* There are no steps left to try again with fewer alerts, so the fallback text is sent. */
    return r == -E2BIG && env.work != NULL && *env.work >= MESSAGE_STEPS ? (err->code = -EINVAL)
                                                                         : r;
}

/* Returns the setting whose value is `text`, compared by pointer. Returns NULL if `text` is not a
 * top-level setting, for example if it is part of a nested one. */
static const struct config_field *find_field(const struct integration_call *c, struct str text)
{
    for (size_t i = 0; i < c->integration->section.fields_n; i++) {
        const struct config_field *f = &c->integration->section.fields[i];
        struct str value;

        if (f->kind > CONFIG_PATH || f->rendering == CONFIG_LITERAL)
            continue;
        memcpy(&value, (const char *)c->config + f->offset, sizeof(value));
        if (value.p == text.p && value.n == text.n)
            return f;
    }
    return NULL;
}

/* Returns true if the setting `f` is the main text of the message. `f` is NULL for a nested string,
 * which counts as main text if the user defines the payload. */
static bool is_main_text(const struct integration_call *c, const struct config_field *f)
{
    if (f == NULL)
        return c->integration != NULL && c->integration->has_free_form_body;
    return STR_IS_ONE_OF(str_from(f->name), "text", "message", "description", "state_message",
                         "html");
}

#define PLAIN_ALERTS \
    "{{ range .Alerts }}[{{ .Status }}]{{ range .Labels.SortedPairs }} {{ .Name }}={{ .Value }}" \
    "{{ end }}{{ range .Annotations.SortedPairs }}\n  {{ .Name }}: {{ .Value }}{{ end }}\n{{ end " \
    "}}"

/* Renders the template `before`, followed by a note that shows the recorded template error. */
static struct str render_with_error(const struct message *m, enum template_mode mode,
                                    struct tv data, struct str before)
{
    const char *open = mode == TEMPLATE_HTML ? "<pre>" : "\n";
    const char *close = mode == TEMPLATE_HTML ? "</pre>" : "";
    struct str ret = STR_EMPTY;
    struct err ignored;
    struct buf b CLEARED = BUF_EMPTY;

    buf_add_str(&b, before);
    buf_add_fmt(&b, "%s{{ \"Template error in this receiver: \" }}{{ ", open);
    go_quote(&b, m->call->template_error);
    buf_add_fmt(&b, " }}%s", close);
    (void)!execute(m, mode, data, buf_str(&b), FALLBACK_STEPS, &ret, &ignored);
    return ret;
}

/* Returns true if the template `text` may select the destination of the message. Such a template
 * must not get fallback text if the user lacks the contact it refers to, because the message could
 * reach the wrong person. */
static bool is_destination(const struct integration_call *c, struct str text)
{
    const struct config_field *f = find_field(c, text);

    return f == NULL || (f->fallback == NULL && !is_main_text(c, f));
}

/* Returns the fallback text for the failed template `text`. `partial_output` is the output that the
 * template produced before it failed. */
static struct str fallback_text(const struct message *m, enum template_mode mode, struct tv data,
                                struct str text, struct str partial_output)
{
    const struct config_field *f = find_field(m->call, text);
    struct str ret = STR_EMPTY;
    struct err ignored;

    if (is_main_text(m->call, f))
        return render_with_error(m, mode, data,
                                 mode == TEMPLATE_HTML ? STR("<pre>" PLAIN_ALERTS "</pre>")
                                                       : STR(PLAIN_ALERTS));
    if (f == NULL || f->fallback == NULL ||
        execute(m, mode, data, str_from(f->fallback), FALLBACK_STEPS, &ret, &ignored) < 0)
        return partial_output;
    return ret;
}

static struct str render(struct message *m, enum template_mode mode, struct tv data,
                         struct str text)
{
    struct integration_call *c = m->call;
    struct str ret = STR_EMPTY;
    struct err err;
    int r;

    if (m->failed < 0)
        return STR_EMPTY;
    r = execute(m, mode, data, text, ADDRESS_STEPS, &ret, &err);
    if (r == -ENXIO && is_destination(c, text))
        c->address_error = arena_str(c->arena, str_from(err.text));
    m->replaced = r < 0 && r != -E2BIG && c->use_fallbacks;
    if (r == 0 && c->use_fallbacks && text.n > 0 && find_field(c, text) != NULL &&
        is_main_text(c, find_field(c, text)))
        return render_with_error(m, mode, data, text);
    if (r < 0 && r != -E2BIG && c->template_error.n == 0)
        c->template_error = arena_str(c->arena, str_from(err.text));
    if (m->replaced)
        return fallback_text(m, mode, data, text, ret);
    m->failed = r;
    if (r < 0)
        m->err = err;
    return ret;
}

struct str message_text(struct message *m, struct str text)
{
    return render(m, TEMPLATE_TEXT, m->data, text);
}

struct str message_text_all_alerts(struct message *m, struct str text)
{
    const struct integration_call *c = m->call;
    struct str ret;

    if (c->whole == NULL || c->notice->alerts_n >= c->whole->alerts_n || m->failed < 0)
        return message_text(m, text);
    if (m->whole.type == 0)
        m->whole = data_from_notice(
            c->arena, notice_abridged(c->whole, c->whole->alerts_n, c->text_max, c->arena),
            c->env->route_labels);
    ret = render(m, TEMPLATE_TEXT, m->whole, text);
    if (m->failed != -E2BIG)
        return ret;
    m->failed = 0;
    return message_text(m, text);
}

struct str message_html(struct message *m, struct str text)
{
    return render(m, TEMPLATE_HTML, m->data, text);
}

int message_check(const struct message *m, struct err *err)
{
    if (m->failed < 0)
        *err = m->err;
    return m->failed;
}

void message_ignore(const struct message *m)
{
    if (m->failed < 0)
        m->call->ignored_error = arena_str(m->call->arena, str_from(m->err.text));
}

struct str message_runes(struct message *m, struct str text, size_t n)
{
    bool cut;
    struct str ret = truncate_runes(text, n, m->call->arena, &cut);

    m->call->truncated = m->call->truncated || cut;
    return ret;
}

void message_render(struct message *m, struct str *const *texts)
{
    for (; *texts != NULL; texts++)
        **texts = message_text(m, **texts);
}

struct str message_hash(const struct integration_call *c, struct str text)
{
    char hex[2 * SHA256_BYTES + 1];

    sha256_hex(text.p, text.n, hex);
    return arena_str(c->arena, str_from(hex));
}

struct str message_group_hash(const struct integration_call *c)
{
    return message_hash(c, c->notice->group_key);
}

struct str message_key(const struct integration_call *c)
{
    const struct notice_page *p = c->notice->page;

    if (p == NULL)
        return message_group_hash(c);
    return p->key.n > 0 ? p->key : p->dedup_key;
}

int message_secret(const struct integration_call *c, struct str inline_text, struct str file,
                   struct str *ret, struct err *err)
{
    struct str content = STR_EMPTY;
    int r;

    *ret = inline_text;
    if (file.n == 0)
        return 0;
    r = secret_files_get(c->env->files, file, &content, err);
    if (r == 0)
        *ret = str_trim(content);
    return r;
}

/* ---- Alertmanager's webhook payload ---- */

/* Writes a timestamp as Go does, without trailing zeros in the fractional seconds. WALL_ABSENT is
 * written as the year 1. */
static void put_time(struct json_writer *w, const char *key, int64_t wall_ms)
{
    enum { SECONDS_END = sizeof("2006-01-02T15:04:05") - 1 };
    struct buf b CLEARED = BUF_EMPTY;

    time_add_rfc3339_ms(&b, wall_ms);
    b.n--; /* Remove the trailing "Z". */
    while (b.n > SECONDS_END + 1 && b.p[b.n - 1] == '0')
        b.n--;
    b.n -= b.p[b.n - 1] == '.';
    buf_add_char(&b, 'Z');
    json_put_str(w, key, buf_str(&b));
}

static void put_alert(struct json_writer *w, const struct notice_alert *a)
{
    json_open_object(w);
    json_put_str(w, "status", a->resolved ? STR("resolved") : STR("firing"));
    labels_put_json(w, "labels", a->labels);
    labels_put_json(w, "annotations", a->annotations);
    put_time(w, "startsAt", a->starts_wall_ms);
    put_time(w, "endsAt", a->ends_wall_ms);
    JSON_PUT(w, KV("generatorURL", a->generator_url), KV_HEX("fingerprint", a->fp));
    json_put_flag(w, "suppressed", a->suppressed);
    json_put_flag(w, "expired", a->expired);
    json_close_object(w);
}

static void put_sites(struct json_writer *w, const struct notice_page *p)
{
    json_key_array(w, "affected_sites");
    for (size_t i = 0; i < p->affected_sites_n; i++)
        json_add_str(w, p->affected_sites[i]);
    json_close_array(w);
}

static void put_alert_counts(struct json_writer *w, const struct notice_page *p)
{
    if (p->suppressed_alerts > 0)
        JSON_PUT(w, KV("suppressed_alerts", p->suppressed_alerts));
    if (p->expired_alerts > 0)
        JSON_PUT(w, KV("expired_alerts", p->expired_alerts));
    if (p->unanswered_alerts > 0)
        JSON_PUT(w, KV("unacknowledged_alerts", p->unanswered_alerts));
}

static void put_digest(struct json_writer *w, const struct notice_digest *d)
{
    json_key_object(w, "digest");
    JSON_PUT(w, KV("count", (uint64_t)d->count));
    if (d->opener != NULL) {
        json_key_object(w, "earlier");
        JSON_PUT(w, KV("incident", d->opener->incident), KV("title", d->opener->title));
        json_put_nonempty(w, "detail", d->opener->detail);
        json_close_object(w);
    }
    json_key_array(w, "incidents");
    for (size_t i = 0; i < d->listed_n; i++) {
        const struct notice_page *p = d->listed[i];

        json_open_object(w);
        JSON_PUT(w, KV("incident", p->incident), KV("event", notice_event_name(p->event)),
                 KV("title", p->title), KV("severity", p->severity), KV("team", p->team),
                 KV("dedup_key", p->dedup_key));
        json_put_nonempty(w, "detail", p->detail);
        json_put_nonempty(w, "explanation", p->cause);
        json_put_nonempty(w, "also_open", p->also_open);
        put_sites(w, p);
        put_alert_counts(w, p);
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
}

static void put_page(struct json_writer *w, const struct notice_page *p)
{
    json_key_object(w, "tocsin");
    JSON_PUT(w, KV("incident", p->incident), KV("generation", p->generation));
    put_sites(w, p);
    JSON_PUT(w, KV("team", p->team), KV("phase", p->phase), KV("round", p->round),
             KV("step", p->step), KV("target", p->target), KV("reason", p->reason),
             KV("dedup_key", p->dedup_key), KV("possible_duplicate", p->possible_duplicate),
             KV("severity", p->severity), KV("ack_url", p->ack_url),
             KV("event", notice_event_name(p->event)), KV("title", p->title), KV("url", p->url));
    put_time(w, "opened_at", p->opened_wall_ms);
    if (p->ended_wall_ms != 0)
        put_time(w, "ended_at", p->ended_wall_ms);
    json_put_nonempty(w, "by", p->by);
    json_put_nonempty(w, "comment", p->comment);
    json_put_nonempty(w, "key", p->key);
    json_put_nonempty(w, "detail", p->detail);
    json_put_nonempty(w, "explanation", p->cause);
    json_put_nonempty(w, "also_open", p->also_open);
    put_alert_counts(w, p);
    if (p->low_urgency)
        json_put_str(w, "urgency", STR("low"));
    if (p->digest != NULL)
        put_digest(w, p->digest);
    json_close_object(w);
}

static bool all_resolved(const struct notice *n)
{
    for (size_t i = 0; i < n->alerts_n; i++) {
        if (!n->alerts[i].resolved)
            return false;
    }
    return n->alerts_n > 0 || n->resolved;
}

void message_put_data(struct json_writer *w, const struct notice *n, size_t alerts_n,
                      struct labels route_labels, const char *version)
{
    json_open_object(w);
    json_put_str(w, "receiver", n->receiver);
    json_put_str(w, "status", data_status(n));
    json_key_array(w, "alerts");
    for (size_t i = 0; i < alerts_n; i++)
        put_alert(w, &n->alerts[i]);
    json_close_array(w);
    json_put_str(w, "notification_reason", n->reason);
    labels_put_json(w, "groupLabels", n->group_labels);
    labels_put_json(w, "commonLabels", n->common_labels);
    labels_put_json(w, "commonAnnotations", n->common_annotations);
    labels_put_json(w, "routeLabels", route_labels);
    JSON_PUT(w, KV("externalURL", n->external_url), KV("version", version),
             KV("groupKey", n->group_key), KV("truncatedAlerts", n->truncated_alerts));
    if (n->page != NULL)
        put_page(w, n->page);
    json_close_object(w);
}

struct notice message_limit_alerts(const struct notice *n, int64_t max_alerts, struct arena *a)
{
    struct notice cut = *n;

    if (max_alerts <= 0 || (uint64_t)max_alerts >= n->alerts_n)
        return cut;
    cut.alerts_n = (size_t)max_alerts;
    cut.truncated_alerts += n->alerts_n - cut.alerts_n;
    cut.common_labels = notice_common_labels(cut.alerts, cut.alerts_n, a);
    cut.common_annotations = notice_common_annotations(cut.alerts, cut.alerts_n, a);
    cut.resolved = all_resolved(&cut);
    return cut;
}

/* ---- requests ---- */

int message_body(struct buf *b, struct arena *a, struct str *ret, struct err *err)
{
    int r = 0;

    buf_add_char(b, '\n');
    if (b->overflow)
        r = err_set(err, -E2BIG, "the message is too large (maximum %zu bytes)", MESSAGE_BYTES_MAX);
    else
        *ret = arena_str(a, buf_str(b));
    buf_clear(b);
    return r;
}

struct engine_send message_post_json(struct str url, struct str body,
                                     const struct http_config *http)
{
    return (struct engine_send){.method = "POST",
                                .url = url,
                                .content_type = "application/json",
                                .body = body,
                                .http = http};
}

void message_json_init(struct message_json *j)
{
    buf_init(&j->b, MESSAGE_BYTES_MAX);
    json_writer_init(&j->w, &j->b);
}

int message_json_post(struct message_json *j, const struct integration_call *c, struct str url,
                      const struct http_config *http, struct engine_send *ret, struct err *err)
{
    struct str body = STR_EMPTY;
    int r = message_body(&j->b, c->arena, &body, err);

    if (r == 0)
        *ret = message_post_json(url, body, http);
    return r;
}

void message_add_header(struct engine_send *s, const char *name, struct str value)
{
    size_t i = 0;

    while (i < ENGINE_SEND_HEADERS_MAX && s->headers[i].name != NULL)
        i++;
    assert(i < ENGINE_SEND_HEADERS_MAX);
    s->headers[i] = (struct engine_header){.name = name, .value = value};
}

/* ---- per-integration cache ---- */

void message_cache_set(const struct integration_call *c, struct str text, int64_t ms)
{
    struct integration_memory *m = c->env->memory;

    if (m == NULL)
        return;
    free(m->text);
    m->text = text.n > 0 ? xstrndup(text.p, text.n) : NULL;
    m->until_mono_ms = c->env->now.mono_ms + ms;
}

struct str message_cache_get(const struct integration_call *c)
{
    const struct integration_memory *m = c->env->memory;

    return m != NULL && m->text != NULL && c->env->now.mono_ms < m->until_mono_ms
               ? str_from(m->text)
               : STR_EMPTY;
}
