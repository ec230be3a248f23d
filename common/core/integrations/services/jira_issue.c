#include "common/core/integrations/services/jira_issue.h"

#include "common/base/arrays.h"
#include "common/base/json/json_compact.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/page_details.h"
#include "common/core/integrations/services/jira_settings.h"
#include "common/core/template/truncate.h"

#include <errno.h>
#include <stdlib.h>

#define DOCUMENT_RUNES_MAX 32767

struct str jira_alert_label(const struct integration_call *call)
{
    return arena_fmt(call->arena, "ALERT{" STR_FMT "}", STR_ARG(message_group_hash(call)));
}

struct field {
    struct str key;
    struct str json;
    /* True for a built-in field. A field of the same name in the `fields` setting overrides it. */
    bool builtin;
    bool not_updated; /* True if the field is omitted from updates. */
    bool priority;
};

struct issue {
    struct field *v;
    size_t n;
};

static struct str json_text(struct arena *a, struct str text)
{
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};

    json_add_str(&w, text);
    return buf_take(&b, a);
}

/* Returns the JSON object {"KEY":"TEXT"}, or {} if `text` is empty and `always` is false. */
static struct str json_named(struct arena *a, const char *key, struct str text, bool always)
{
    return text.n > 0 || always
               ? arena_fmt(a, "{\"%s\":" STR_FMT "}", key, STR_ARG(json_text(a, text)))
               : STR("{}");
}

static void add_field(struct issue *issue, const char *key, struct str json, bool not_updated)
{
    issue->v[issue->n++] = (struct field){
        .key = str_from(key), .json = json, .builtin = true, .not_updated = not_updated};
}

/* Renders a template. On failure, the error message is prefixed with the setting's name. */
static int render(struct message *m, struct str template, const char *name, struct str *ret,
                  struct err *err)
{
    *ret = message_text(m, template);
    return message_check(m, err) < 0 ? err_wrap(err, "%s template", name) : 0;
}

static int add_custom_fields(struct message *m, const struct yaml_node *fields, struct issue *issue,
                             struct err *err)
{
    for (size_t i = 0; fields != NULL && i < fields->n; i++) {
        struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
        struct json_writer w = {.out = &b};
        int r = message_render_nested(m, fields->items[i], MESSAGE_KEYS_RENDERED, &w, err);

        if (r == 0 && b.overflow)
            r = err_set(err, -E2BIG, "the rendered field is too large (maximum %zu bytes)",
                        MESSAGE_BYTES_MAX);
        issue->v[issue->n++] =
            (struct field){.key = fields->keys[i], .json = buf_take(&b, m->call->arena)};
        if (r == -EDOM)
            return r;
        if (r < 0)
            return err_wrap(err, "fields template");
    }
    return 0;
}

/* Returns -E2BIG if a JSON description is too long. Truncating it would produce invalid JSON, so
 * the message is rebuilt with fewer alerts, and then with shorter strings. */
static int check_document(struct message *m, struct str text, struct err *err)
{
    const struct notice *n = m->call->notice;
    bool cut;

    (void)truncate_runes(text, DOCUMENT_RUNES_MAX, m->call->arena, &cut);
    return cut && (n->alerts_n > 1 || m->call->text_max == 0)
               ? err_set(err, -E2BIG, "the description is too long (maximum %d characters)",
                         DOCUMENT_RUNES_MAX)
               : 0;
}

/* Adds the description, which is a JSON document in version 3 of the API and a plain string in
 * version 2. */
static int add_description(struct message *m, const struct jira_config *c, struct issue *issue,
                           struct err *err)
{
    struct str text, path = url_path(c->api_url);
    struct buf b CLEARED = BUF_UP_TO(MESSAGE_BYTES_MAX);
    int r;

    while (str_ends(path, STR("/")))
        path.n--;
    if (!str_ends(path, STR("/3"))) {
        text = service_text(m, "description", c->description.template);
        if (message_check(m, err) < 0)
            return err_wrap(err, "description template");
        if (text.n > 0)
            add_field(issue, "description", json_text(m->call->arena, text),
                      !c->description.enable_update);
        return 0;
    }
    r = render(m, c->description.template, "description", &text, err);
    if (r == 0 && rendered_own_text(m->call, c->description.template,
                                    TEMPLATE_CALL("jira.default.description")))
        r = render(m, STR(TEMPLATE_CALL("__tocsin_jira_document")), "description", &text, err);
    text = unicode_trim(text);
    if (r == 0)
        r = check_document(m, text, err);
    if (r < 0 || text.n == 0)
        return r;
    if (json_compact(text, &b))
        add_field(issue, "description", buf_take(&b, m->call->arena),
                  !c->description.enable_update);
    else
        r = err_set(err, -EINVAL, "description template: invalid JSON for API v3");
    return r;
}

/* Renders a label and replaces white space with underscores, because Jira labels cannot contain
 * spaces. */
static struct str render_label(struct message *m, struct str text)
{
    struct str s = service_text(m, "label", text);
    char *p = arena_alloc(m->call->arena, s.n + 1);

    for (size_t i = 0; i < s.n; i++)
        p[i] = (char)(s.p[i] == ' ' || (s.p[i] >= '\t' && s.p[i] <= '\r') ? '_' : s.p[i]);
    return (struct str){p, s.n};
}

static int add_labels(struct message *m, const struct jira_config *c, struct issue *issue,
                      struct err *err)
{
    struct str *v = ARENA_ARRAY(m->call->arena, struct str, c->labels.n + 1);
    size_t n = 0;
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};

    for (size_t i = 0; i < c->labels.n; i++) {
        v[n] = render_label(m, c->labels.v[i]);
        if (message_check(m, err) < 0)
            return err_wrap(err, "labels[%zu] template", i);
        n += v[n].n > 0;
    }
    v[n++] = jira_alert_label(m->call);
    qsort(v, n, sizeof(*v), order_by_str);
    json_open_array(&w);
    for (size_t i = 0; i < n; i++)
        json_add_str(&w, v[i]);
    json_close_array(&w);
    add_field(issue, "labels", buf_take(&b, m->call->arena), false);
    return 0;
}

/* Renders the fields in the same order as Alertmanager, so that the same error is reported if
 * several templates fail. */
static int render_issue(struct message *m, const struct jira_config *c, struct issue *issue,
                        struct err *err)
{
    struct arena *a = m->call->arena;
    struct str summary, project, issue_type, priority;
    int r;

    summary = required_line(required_text(m, "summary", c->summary.template), a);
    r = message_check(m, err) < 0 ? err_wrap(err, "summary template") : 0;
    if (r == 0)
        r = render(m, c->project, "project", &project, err);
    if (r == 0)
        r = render(m, c->issue_type, "issue_type", &issue_type, err);
    if (r == 0)
        r = add_custom_fields(m, c->fields, issue, err);
    if (r == 0)
        r = add_description(m, c, issue, err);
    if (r == 0)
        r = add_labels(m, c, issue, err);
    if (r == 0)
        r = render(m, c->priority, "priority", &priority, err);
    if (r != 0)
        return r;
    add_field(issue, "summary", json_text(a, summary), !c->summary.enable_update);
    add_field(issue, "project", json_named(a, "key", project, true), false);
    add_field(issue, "issuetype", json_named(a, "name", issue_type, false), false);
    if (priority.n > 0) {
        add_field(issue, "priority", json_named(a, "name", priority, true), false);
        issue->v[issue->n - 1].priority = true;
    }
    return 0;
}

/* Sorts fields by name. For equal names, a field from the `fields` setting comes before the
 * built-in one. */
static int compare_fields(const void *x, const void *y)
{
    const struct field *a = x, *b = y;
    int order = str_cmp(a->key, b->key);

    return order != 0 ? order : (int)a->builtin - (int)b->builtin;
}

static int write_issue(struct arena *a, const struct issue *issue, bool update, bool plain,
                       struct str *ret, struct err *err)
{
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};

    json_open_object(&w);
    json_key_object(&w, "fields");
    for (size_t i = 0; i < issue->n; i++) {
        const struct field *f = &issue->v[i];

        if ((i > 0 && str_eq(f->key, issue->v[i - 1].key)) || (update && f->not_updated) ||
            (plain && f->priority))
            continue;
        json_key_str(&w, f->key);
        json_add_raw(&w, f->json);
    }
    json_close_object(&w);
    json_close_object(&w);
    return message_body(&b, a, ret, err);
}

#define BUILTIN_FIELDS 6

int jira_make_issue(struct message *m, struct jira_issue *ret, struct err *err)
{
    const struct jira_config *c = m->call->config;
    struct arena *a = m->call->arena;
    size_t custom = c->fields != NULL ? c->fields->n : 0;
    struct issue issue = {.v = ARENA_ARRAY(a, struct field, custom + BUILTIN_FIELDS)};
    int r = render_issue(m, c, &issue, err);

    if (r < 0)
        return r;
    qsort(issue.v, issue.n, sizeof(*issue.v), compare_fields);
    r = write_issue(a, &issue, false, false, &ret->whole.created, err);
    if (r == 0)
        r = write_issue(a, &issue, true, false, &ret->whole.updated, err);
    if (r == 0)
        r = write_issue(a, &issue, false, true, &ret->plain.created, err);
    return r == 0 ? write_issue(a, &issue, true, true, &ret->plain.updated, err) : r;
}
