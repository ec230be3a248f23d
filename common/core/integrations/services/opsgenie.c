/* The Opsgenie integration. It maintains one Opsgenie alert per group or per page, identified by an
 * alias. For a group, the alias is the hash of the group key. Creating an alert again only
 * increases its count, so update_alerts sends separate requests to update the message and
 * description.
 *
 * An alias is shared across an Opsgenie account. Only the first creation notifies anyone, and
 * acknowledging or closing the alert affects all senders. So if another route or integration has
 * the same group key, the alert gets a distinct alias. That alias is stored until the incident is
 * resolved, so that the alert is closed even if the configuration changes in the meantime. */
#include "common/base/arrays.h"
#include "common/core/integrations/field_sanitizers.h"
#include "common/core/integrations/message_url.h"
#include "common/core/integrations/page_details.h"
#include "common/core/integrations/pinned_destination.h"
#include "common/core/integrations/services/opsgenie_settings.h"

#include <errno.h>
#include <stdlib.h>

#define DETAILS_RUNES_MAX 8000 /* Limit for all names and values together. */
#define USER_RUNES_MAX 100
#define TAGS_MAX 20
#define ACTIONS_MAX 10
#define RESPONDERS_MAX 50
#define KEPT_ALIAS "alias"

/* ---- rendering ---- */

/* A list of rendered responders. */
struct responder_list {
    struct opsgenie_responder *v;
    size_t n, cap;
};

/* Gets the next non-empty item of a comma-separated list, or returns false at the end. Items are
 * not trimmed. */
static bool next_item(struct str *rest, struct str *ret)
{
    while (str_split(rest, ',', ret)) {
        if (ret->n > 0)
            return true;
    }
    return false;
}

static struct responder_list render_responders(struct message *m, const struct config_list *list)
{
    const struct opsgenie_responder *from = list->v;
    struct responder_list to = {0};

    for (size_t i = 0; i < list->n; i++) {
        struct opsgenie_responder r = {.id = message_text_all_alerts(m, from[i].id),
                                       .name = message_text_all_alerts(m, from[i].name),
                                       .username = message_text_all_alerts(m, from[i].username),
                                       .type = message_text_all_alerts(m, from[i].type)};
        struct str rest = str_trim(r.name), team;

        /* Skip an empty responder, because Opsgenie would reject it. */
        if (r.id.n + r.name.n + r.username.n == 0)
            continue;
        r.type = service_value(m->call, "responder type", r.type);
        if (r.type.n == 0)
            r.type = r.username.n > 0 ? STR("user") : STR("team");
        if (!str_eq_c(r.type, "teams")) {
            *ARENA_PUSH(m->call->arena, &to) = r;
            continue;
        }
        /* Team names are not rendered again, because they may come from a label. */
        while (next_item(&rest, &team))
            *ARENA_PUSH(m->call->arena, &to) =
                (struct opsgenie_responder){.name = team, .type = STR("team")};
    }
    return to;
}

/* Truncates the long values if the details together exceed Opsgenie's limit, so that the short ones
 * still fit. */
static void truncate_details(struct message *m, struct label *v, size_t n)
{
    size_t all = 0, limit = DETAILS_RUNES_MAX / (n + 1);

    for (size_t i = 0; i < n; i++)
        all += v[i].name.n + v[i].value.n;
    for (size_t i = 0; i < n && all > DETAILS_RUNES_MAX; i++) {
        if (v[i].name.n + v[i].value.n > limit)
            v[i].value =
                message_runes(m, v[i].value, v[i].name.n < limit ? limit - v[i].name.n : 0);
    }
}

static bool has_name(const struct label *v, size_t n, struct str name)
{
    for (size_t i = 0; i < n; i++) {
        if (str_eq(v[i].name, name))
            return true;
    }
    return false;
}

/* Returns the alert's details, sorted by name. The configured details take precedence over the
 * common labels, which take precedence over a page's incident fields. */
static struct labels render_details(struct message *m, const struct opsgenie_config *c)
{
    struct labels common = m->call->notice->common_labels;
    struct page_field incident_fields[PAGE_FIELDS_MAX];
    size_t incident_fields_n = page_fields(m->call->notice, incident_fields), n = 0;
    struct label *v =
        ARENA_ARRAY(m->call->arena, struct label, common.n + c->details.n + incident_fields_n);

    LABELS_EACH (&c->details, it)
        v[n++] = (struct label){it->name, message_text_all_alerts(m, it->value)};
    LABELS_EACH (&common, it) {
        if (!has_name(v, c->details.n, it->name))
            v[n++] = *it;
    }
    for (size_t i = 0; i < incident_fields_n; i++) {
        if (!has_name(v, n, str_from(incident_fields[i].name)))
            v[n++] = (struct label){str_from(incident_fields[i].name),
                                    message_text_all_alerts(m, str_from(incident_fields[i].value))};
    }
    qsort(v, n, sizeof(*v), order_by_str);
    truncate_details(m, v, n);
    return (struct labels){.v = v, .n = n};
}

/* The rendered fields of an alert. They are all rendered before any JSON is written. */
struct texts {
    struct labels details;
    struct str message, description, source, tags, note, priority, entity, actions;
    struct responder_list responders;
};

static struct texts render_texts(struct message *m, const struct opsgenie_config *c)
{
    struct texts t = {.details = render_details(m, c)};

    if (m->call->notice->resolved || notice_is_ack(m->call->notice)) {
        t.source = service_text(m, "source", c->source);
        return t;
    }
    t.message = required_text(m, "message", c->message);
    t.responders = render_responders(m, &c->responders);
    t.description = service_text(m, "description", c->description);
    t.source = service_text(m, "source", c->source);
    t.tags = message_text_all_alerts(m, c->tags);
    t.note = service_text(m, "note", c->note);
    t.priority = page_text(m, c->priority, "", "{{ .Incident.Severity }}");
    t.priority =
        service_value(m->call, "priority", str_trim(message_text_all_alerts(m, t.priority)));
    t.entity = service_text(m, "entity", c->entity);
    t.actions = message_text_all_alerts(m, c->actions);
    return t;
}

static int render_key(struct message *m, const struct opsgenie_config *c, struct str *ret,
                      struct err *err)
{
    struct str key = c->api_key;

    if (key.n == 0 && message_secret(m->call, STR_EMPTY, c->api_key_file, &key, err) < 0)
        return err_wrap(err, "read key_file error");
    *ret = message_service_key(m, "api_key", key);
    if (c->api_key.n == 0)
        *ret = str_trim(*ret);
    if (message_check(m, err) < 0)
        return err_wrap(err, "templating error");
    return 0;
}

/* Returns true if the alert needs a distinct alias because another route or integration uses the
 * same group key. For a receiver's first integration ("[0]"), notice.key_suffix is set only if
 * another route has the same key. */
static bool needs_distinct_alias(const struct integration_call *call)
{
    const struct opsgenie_config *c = call->config;
    struct str apart = call->notice->key_suffix;

    return apart.n > 0 && (c->shared || str_ends(apart, STR("[0]")));
}

static struct str alias(struct integration_call *call)
{
    const struct notice *n = call->notice;
    struct str kept = labels_get(call->receiver_data, STR(KEPT_ALIAS)), whole;
    struct label *l;

    if (n->page != NULL)
        return message_key(call);
    if (kept.n > 0)
        return kept;
    if (!needs_distinct_alias(call))
        return message_group_hash(call);
    whole =
        arena_fmt(call->arena, STR_FMT "\n" STR_FMT, STR_ARG(n->group_key), STR_ARG(n->key_suffix));
    l = ARENA_NEW(call->arena, struct label);
    *l = (struct label){STR(KEPT_ALIAS), message_hash(call, whole)};
    call->receiver_data = (struct labels){.v = l, .n = 1};
    return l->value;
}

/* ---- request bodies ---- */

static void put_items(struct json_writer *w, struct message *m, const char *key, const char *one,
                      struct str list, size_t limit)
{
    struct str rest = str_trim(list), item;
    size_t n = 0;

    while (n < limit && next_item(&rest, &item)) {
        if (n++ == 0)
            json_key_array(w, key);
        json_add_str(w, service_fit(m, one, item));
    }
    if (n > 0)
        json_close_array(w);
}

static void put_responders(struct json_writer *w, const struct responder_list *responders)
{
    if (responders->n == 0)
        return;
    json_key_array(w, "responders");
    for (size_t i = 0; i < responders->n && i < RESPONDERS_MAX; i++) {
        json_open_object(w);
        json_put_nonempty(w, "id", responders->v[i].id);
        json_put_nonempty(w, "name", responders->v[i].name);
        json_put_nonempty(w, "username", responders->v[i].username);
        json_put_str(w, "type", responders->v[i].type);
        json_close_object(w);
    }
    json_close_array(w);
}

static void put_creation(struct json_writer *w, struct message *m, const struct texts *t)
{
    json_open_object(w);
    json_put_str(w, "alias", alias(m->call));
    json_put_str(w, "message", t->message);
    json_put_nonempty(w, "description", t->description);
    labels_put_json(w, "details", t->details);
    json_put_str(w, "source", t->source);
    put_responders(w, &t->responders);
    put_items(w, m, "tags", "tag", t->tags, TAGS_MAX);
    json_put_nonempty(w, "note", t->note);
    json_put_nonempty(w, "priority", t->priority);
    json_put_nonempty(w, "entity", t->entity);
    put_items(w, m, "actions", "action", t->actions, ACTIONS_MAX);
    json_close_object(w);
}

/* ---- requests ---- */

/* The requests of one attempt in sending order. There are at most three: one creation and two
 * updates. */
struct flow {
    struct engine_send sends[3];
    size_t n;
    size_t at; /* Index of the request in flight. */
};

struct request {
    const char *method;
    const char *path; /* Suffix after v2/alerts and the alias. */
    /* If true, the path includes the alias and the query has identifierType=alias. */
    bool by_alias;
};

static const struct request creation = {"POST", "", false};
static const struct request closing = {"POST", "/close", true};
static const struct request acknowledging = {"POST", "/acknowledge", true};
static const struct request new_message = {"PUT", "/message", true};
static const struct request new_description = {"PUT", "/description", true};

static int add_request(struct integration_call *call, struct flow *f, const struct request *what,
                       struct str key, struct buf *body, struct err *err)
{
    const struct opsgenie_config *c = call->config;
    struct str by = what->by_alias ? alias(call) : STR_EMPTY;
    struct str path = arena_fmt(call->arena, "v2/alerts%s" STR_FMT "%s", what->by_alias ? "/" : "",
                                STR_ARG(by), what->path);
    struct str url = url_append(call->arena, c->api_url, path), text = STR_EMPTY;
    int r = message_body(body, call->arena, &text, err);

    if (what->by_alias)
        url = url_with_parameter(call->arena, url, "identifierType", STR("alias"));
    f->sends[f->n] = message_post_json(url, text, c->http_config);
    f->sends[f->n].method = what->method;
    message_add_header(&f->sends[f->n], "Authorization",
                       arena_fmt(call->arena, "GenieKey " STR_FMT, STR_ARG(key)));
    f->n++;
    return r;
}

/* Writes the body of an acknowledge or close request, including the user and their comment if a
 * person performed the action. */
static void put_action(struct json_writer *w, struct message *m, struct str source)
{
    const struct notice_page *p = m->call->notice->page;

    json_open_object(w);
    json_put_str(w, "source", source);
    if (p != NULL && p->by.n > 0) {
        json_put_str(w, "user", message_runes(m, p->by, USER_RUNES_MAX));
        json_put_nonempty(w, "note", service_fit(m, "note", p->comment));
    }
    json_close_object(w);
}

static int add_requests(struct message *m, struct flow *f, const struct texts *t, struct str key,
                        struct err *err)
{
    struct integration_call *call = m->call;
    const struct opsgenie_config *c = call->config;
    struct buf b = BUF_UP_TO(MESSAGE_BYTES_MAX);
    struct json_writer w = {.out = &b};
    int r;

    if (call->notice->resolved || notice_is_ack(call->notice)) {
        put_action(&w, m, t->source);
        return add_request(call, f, call->notice->resolved ? &closing : &acknowledging, key, &b,
                           err);
    }
    put_creation(&w, m, t);
    r = add_request(call, f, &creation, key, &b, err);
    if (r < 0 || !c->update_alerts)
        return r;
    json_writer_init(&w, &b);
    json_open_object(&w);
    json_put_nonempty(&w, "message", t->message);
    json_close_object(&w);
    r = add_request(call, f, &new_message, key, &b, err);
    if (r < 0 || t->description.n == 0) /* Opsgenie rejects an empty description. */
        return r;
    json_writer_init(&w, &b);
    JSON_OBJECT(&w, KV("description", t->description));
    return add_request(call, f, &new_description, key, &b, err);
}

int opsgenie_build(struct integration_call *call, struct engine_send *ret, struct err *err)
{
    const struct opsgenie_config *c = call->config;
    struct flow *f = ARENA_NEW(call->arena, struct flow);
    struct str key = STR_EMPTY;
    struct message m;
    struct texts t;
    int r;

    message_init(&m, call);
    t = render_texts(&m, c);
    r = render_key(&m, c, &key, err);
    if (r == 0)
        r = add_requests(&m, f, &t, key, err);
    call->flow = f;
    *ret = f->sends[0];
    return r;
}

/* Reports success although an update request was rejected. The alert has been created and must be
 * closed later, so the notification must not count as failed. Jira Service Management, the
 * successor of Opsgenie, does not support these updates. */
static struct integration_result ignore_update_failure(const struct integration_call *call,
                                                       struct integration_result j)
{
    return (struct integration_result){
        .verdict = VERDICT_SENT,
        .config_warning = arena_fmt(
            call->arena,
            "update_alerts has no effect because the service rejected the update request: " STR_FMT,
            STR_ARG(j.error))};
}

struct integration_result opsgenie_handle_response(struct integration_call *call,
                                                   const struct engine_delivery *d,
                                                   struct engine_send *next)
{
    struct integration_result j = message_classify_response(call, d, NULL, d->body);
    struct flow *f = call->flow;

    if (j.verdict == VERDICT_GIVE_UP && f->at > 0)
        return ignore_update_failure(call, j);
    if (j.verdict != VERDICT_SENT || f->at + 1 == f->n)
        return j;
    *next = f->sends[++f->at];
    return (struct integration_result){.verdict = VERDICT_NEXT};
}
