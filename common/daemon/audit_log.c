#include "common/daemon/audit_log.h"

#include "common/base/hash.h"
#include "common/base/json/json_arena_tree.h"
#include "common/daemon/daemon_internal.h"

#define LOG_COMPONENT "audit"

#define FIELD_BYTES_MAX 300
#define RESPONSE_BYTES_MAX MIB(4)

static struct str shortened(struct str s)
{
    return str_sub(s, 0, FIELD_BYTES_MAX);
}

/* Replaces NUL characters, because PostgreSQL would reject the entry. */
static void put_text(struct json_writer *w, struct str key, struct str value)
{
    struct buf b CLEARED = BUF_EMPTY;

    for (size_t i = 0; i < value.n; i++)
        buf_add_str(&b, value.p[i] != '\0' ? str_sub(value, i, i + 1) : STR("?"));
    json_key_str(w, key);
    json_add_str(w, buf_str(&b));
}

static void put_unless_empty(struct json_writer *w, const char *key, struct str value)
{
    if (value.n > 0)
        put_text(w, str_from(key), shortened(value));
}

/* Writes the fields that describe the request, as a JSON object of strings. `req` may be NULL. */
static void describe(struct buf *b, const struct audit_entry *entry, const struct http_request *req)
{
    struct json_writer w = {.out = b};

    json_open_object(&w);
    JSON_PUT(&w, KV("action", entry->action), KV("user", shortened(entry->who.user)),
             KV("by", login_method_name(entry->who.by)));
    if (!str_eq(entry->who.login, entry->who.user))
        put_unless_empty(&w, "login", entry->who.login);
    put_unless_empty(&w, "object", entry->object);
    put_unless_empty(&w, "reason", entry->denied);
    if (req != NULL) {
        JSON_PUT(&w, KV("from", req->peer.address), KV("method", shortened(req->method)),
                 KV("path", shortened(req->path)));
        /* Any client can set this header, so it does not replace the address. */
        put_unless_empty(&w, "forwarded_for", http_request_header(req, "X-Forwarded-For"));
        if (entry->with_body && req->body.n > 0 &&
            (entry->who.kind == PRINCIPAL_USER || entry->who.by == LOGIN_NONE))
            json_put_str(&w, "request", str_sub(req->body, 0, AUDIT_BODY_BYTES_MAX));
    }
    json_close_object(&w);
}

static bool is_denial(int status)
{
    return status == 401 || status == 403 || status == 429;
}

static const char *outcome_of(const struct json_view *entry, int status)
{
    if (is_denial(status) || json_view_text(entry, "reason").n > 0)
        return "denied";
    if (status == 0)
        return "unknown";
    return status < 400 ? "ok" : "failed";
}

static bool admit_denial(struct audit_log *log, struct str address, int64_t mono_ms)
{
    struct audit_bucket *b = &log->denied[xxh64(address.p, address.n, 0) % AUDIT_DENIED_BUCKETS];

    if (b->minute != mono_ms / MS_PER_MIN)
        *b = (struct audit_bucket){.minute = mono_ms / MS_PER_MIN};
    if (b->n < AUDIT_DENIED_PER_MINUTE) {
        b->n++;
        return true;
    }
    log->left_out++;
    log->left_out_total++;
    return false;
}

/* Returns the error message in a response, which is plain text, a JSON string or a JSON object. */
static struct str error_in(struct str body, const struct json_view *response)
{
    if (response == NULL)
        return str_trim(body);
    if (response->kind == JSON_STRING)
        return response->text;
    return json_view_text(response, json_view_text(response, "error").n > 0 ? "error" : "message");
}

/* Prefers the ID in the response, because the path does not contain the ID of a new object. */
static struct str object_of(const struct json_view *entry, const struct json_view *response)
{
    if (json_view_text(response, "id").n > 0)
        return shortened(json_view_text(response, "id"));
    if (json_view_text(response, "silenceID").n > 0)
        return shortened(json_view_text(response, "silenceID"));
    return json_view_text(entry, "object");
}

/* Writes the result for each incident of a bulk action. */
static void put_incidents(struct json_writer *w, const struct json_view *response)
{
    const struct json_view *incidents = json_view_find(response, STR("incidents"));

    if (json_view_count(incidents) == 0)
        return;
    json_key_array(w, "incidents");
    JSON_VIEW_EACH (incidents, it) {
        const struct json_view *status = json_view_find(it, STR("status"));
        int64_t code;

        if (json_view_is(status, JSON_NUMBER) && json_view_i64(status, &code)) {
            json_open_object(w);
            put_unless_empty(w, "id", json_view_text(it, "id"));
            json_put_i64(w, "status", code);
            json_close_object(w);
        }
    }
    json_close_array(w);
}

struct completed_entry {
    const struct json_view *entry, *response; /* `response` may be NULL. */
    const struct audit_load *load;            /* NULL unless this is a start or a reload. */
    const char *outcome;
    struct str object, reason;
    int status;
};

static void log_entry(const struct completed_entry *c)
{
    const struct json_view *e = c->entry;

    if (c->load != NULL)
        log_info("audit", KV("action", json_view_text(e, "action")),
                 KV("user", json_view_text(e, "user")), KV("by", json_view_text(e, "by")),
                 KV("from", json_view_text(e, "from")), KV("outcome", c->outcome),
                 KV("reason", c->reason), KV("trigger", c->load->trigger),
                 KV("files", c->load->summary));
    else
        log_info("audit", KV("action", json_view_text(e, "action")),
                 KV("user", json_view_text(e, "user")), KV("by", json_view_text(e, "by")),
                 KV("from", json_view_text(e, "from")), KV("object", c->object),
                 KV("outcome", c->outcome), KV("reason", c->reason));
}

static void store_entry(struct daemon *d, const struct completed_entry *c)
{
    struct history *h = history_feed_history(d->history);
    struct json_writer *w = history_begin(h, HISTORY_AUDIT, loop_now(d->loop));

    JSON_VIEW_EACH (c->entry, it) {
        if (!str_eq_c(it->key, "reason") && !str_eq_c(it->key, "object"))
            put_text(w, it->key, it->text);
    }
    put_unless_empty(w, "object", c->object);
    JSON_PUT(w, KV("outcome", c->outcome));
    if (json_view_text(c->entry, "method").n > 0)
        json_put_i64(w, "status", c->status);
    put_unless_empty(w, "reason", c->reason);
    put_incidents(w, c->response);
    if (c->load != NULL) {
        JSON_PUT(w, KV("trigger", c->load->trigger));
        json_put_raw(w, "files", c->load->files_json);
    }
    if (d->audit.left_out > 0)
        json_put_u64(w, "left_out", d->audit.left_out);
    d->audit.left_out = 0;
    history_end(h);
}

static void write_entry(struct daemon *d, struct str described, int status, struct str body,
                        const struct audit_load *load)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct completed_entry c = {.load = load, .status = status};

    if (json_view_parse_object(described, a, &c.entry, NULL) < 0)
        return;
    c.outcome = outcome_of(c.entry, status);
    if (strcmp(c.outcome, "denied") == 0 &&
        !admit_denial(&d->audit, json_view_text(c.entry, "from"), loop_now(d->loop).mono_ms))
        return;
    if (body.n > RESPONSE_BYTES_MAX || json_view_parse(body, a, &c.response, NULL) < 0)
        c.response = NULL;
    c.object = object_of(c.entry, c.response);
    c.reason = json_view_text(c.entry, "reason");
    if (c.reason.n == 0 && status >= 400)
        c.reason = shortened(error_in(body, c.response));
    log_entry(&c);
    if (d->history != NULL)
        store_entry(d, &c);
}

void audit_log_load(struct daemon *d, struct active_request *e, const char *action,
                    const struct audit_load *load)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (e != NULL) {
        buf_add_str(&b, str_from(e->audit));
        free(e->audit);
        e->audit = NULL;
    } else {
        describe(&b, &(struct audit_entry){.action = action}, NULL);
    }
    write_entry(d, buf_str(&b), load->error.n > 0 ? 500 : 200, load->error, load);
}

static bool is_denied_in(const struct engine_output *o, uint64_t request_id)
{
    for (size_t i = 0; i < o->replies_n; i++) {
        if (o->replies[i].request_id == request_id)
            return is_denial(o->replies[i].status);
    }
    return false;
}

/* A request without any credentials that only reads is not an attempt worth recording, because
 * every browser sends one before it logs in. */
static bool is_anonymous_read(const struct http_request *req)
{
    return (str_eq_c(req->method, "GET") || str_eq_c(req->method, "HEAD")) &&
           http_request_header(req, "Authorization").n == 0;
}

static bool is_recorded(const struct audit_entry *entry, const struct engine_output *o,
                        const struct http_request *req)
{
    if (!entry->only_if_denied)
        return true;
    return is_denied_in(o, entry->request_id) &&
           (entry->who.by != LOGIN_NONE || !is_anonymous_read(req) ||
            str_contains(req->query, STR("key=")));
}

void audit_log_record(struct daemon *d, const struct engine_output *o)
{
    for (size_t i = 0; i < o->audit_n; i++) {
        const struct audit_entry *entry = &o->audit[i];
        struct active_request *e = active_request_find(&d->exchanges, entry->request_id);
        struct buf b CLEARED = BUF_EMPTY;

        if (entry->request_id == 0) {
            describe(&b, entry, NULL);
            write_entry(d, buf_str(&b), 200, STR_EMPTY, NULL);
        } else if (e != NULL && e->req != NULL && is_recorded(entry, o, e->req)) {
            describe(&b, entry, e->req);
            free(e->audit);
            e->audit = xstrdup(b.p);
        }
    }
}

void audit_log_finish(struct daemon *d, struct active_request *e, int status, struct str body)
{
    if (e->audit == NULL)
        return;
    write_entry(d, str_from(e->audit), status, body, NULL);
    free(e->audit);
    e->audit = NULL;
}

void audit_log_guard_rejection(struct daemon *d, const struct http_request *req, int status,
                               struct str user)
{
    const struct endpoint *endpoint = daemon_endpoint_of(d, req);
    bool has_password =
        str_eq_nocase(str_sub(http_request_header(req, "Authorization"), 0, 6), STR("Basic "));
    struct audit_entry entry = {
        .action = endpoint != NULL ? endpoint->action : "unknown",
        .who = {.user = user, .by = has_password ? LOGIN_PASSWORD : LOGIN_NONE}};
    struct buf b CLEARED = BUF_EMPTY;

    if (is_anonymous_read(req))
        return;
    if (status == 401)
        entry.denied = has_password ? STR("wrong user name or password") : STR("not logged in");
    else if (status == 403)
        entry.denied = STR("cross-origin request");
    else
        entry.denied = status == 429 ? STR("too many attempts") : STR("invalid proxy header");
    describe(&b, &entry, req);
    write_entry(d, buf_str(&b), status, STR_EMPTY, NULL);
}
