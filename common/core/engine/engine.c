#include "common/core/engine/engine.h"

#include "common/base/json/json.h"

#include <assert.h>

/* The output being built. Its arrays are allocated in the arena and grow by doubling. Old copies
 * are released when the arena is reset. */
struct out {
    struct engine *engine;
    struct arena *arena;
    struct engine_output o;
    uint64_t row_bytes;
    size_t soon_n; /* Number of rows added with out_put_delayed. */
    size_t replies_cap, sends_cap, rows_cap, logs_cap, ledger_cap, events_cap, audit_cap;
};

static void *grow_array(struct arena *a, void *v, size_t n, size_t *cap, size_t size)
{
    void *grown;

    if (n < *cap)
        return v;
    *cap = *cap == 0 ? 8 : *cap * 2;
    grown = arena_alloc_raw(a, *cap * size);
    if (n > 0)
        memcpy(grown, v, n * size);
    return grown;
}

/* Appends an uninitialized element to one of the output's arrays and returns a pointer to it. */
#define APPEND(out, type, field) \
    (((out)->o.field = grow_array((out)->arena, unconst((out)->o.field), (out)->o.field##_n, \
                                  &(out)->field##_cap, sizeof(type))), \
     (type *)unconst(&(out)->o.field[(out)->o.field##_n++]))

const char *login_method_name(enum login_method m)
{
    static const char *const names[] = {
        [LOGIN_NONE] = "",       [LOGIN_PASSWORD] = "password", [LOGIN_CERTIFICATE] = "certificate",
        [LOGIN_PROXY] = "proxy", [LOGIN_SESSION] = "session",   [LOGIN_SSO] = "sso",
        [LOGIN_TOKEN] = "token", [LOGIN_LINK] = "link",         [LOGIN_SERVICE] = "service"};

    return names[m];
}

void *engine_logins_copy(struct engine_logins *logins)
{
    size_t bytes = logins->credentials_n * sizeof(*logins->credentials);
    char *data = xcalloc(bytes + logins->names.n + 1, 1);

    if (bytes > 0)
        logins->credentials = memcpy(data, logins->credentials, bytes);
    if (logins->names.n > 0)
        memcpy(data + bytes, logins->names.p, logins->names.n);
    logins->names.p = data + bytes;
    return data;
}

struct engine_output engine_step(struct engine *e, const struct engine_input *in,
                                 struct arena *arena)
{
    struct out out = {.engine = e, .arena = arena};
    void *old_logins = NULL;
    struct engine_input copy;

    if (in->kind == ENGINE_HEALTH) {
        old_logins = e->logins_data;
        copy = *in;
        e->logins_data = engine_logins_copy(&copy.health.logins);
        e->logins = copy.health.logins;
        in = &copy;
    }
    out.o.wake_mono_ms = e->ops->step(e, in, &out);
    free(old_logins);
    if (out.o.rows_n > 0) {
        out.o.txn = e->next_txn++;
        if (out.soon_n == out.o.rows_n)
            out.o.rows_wait_ms = ENGINE_ROW_DELAY_MS;
    }
    return out.o;
}

void engine_free(struct engine *e)
{
    if (e == NULL)
        return;
    free(e->logins_data);
    e->ops->free(e);
}

uint64_t engine_digest(const struct engine *e)
{
    return e->ops->digest(e);
}

struct arena *out_arena(struct out *out)
{
    return out->arena;
}

const struct engine_logins *out_logins(const struct out *out)
{
    return &out->engine->logins;
}

void out_reply(struct out *out, const struct engine_reply *reply)
{
    *APPEND(out, struct engine_reply, replies) = *reply;
}

/* Adds a JSON reply with caching disabled. A shared cache does not know that the key of a page link
 * is a credential, so it could serve one user's response to another. */
void out_reply_json(struct out *out, uint64_t request_id, int status, struct str body)
{
    out_reply(out, &(struct engine_reply){.request_id = request_id,
                                          .status = status,
                                          .content_type = "application/json",
                                          .headers = {{"Cache-Control", STR("no-store")}},
                                          .body = body});
}

void out_reply_error(struct out *out, uint64_t request_id, int status, const char *fmt, ...)
{
    char text[1024];
    struct buf b;
    struct json_writer w;
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    json_begin(&w, &b);
    json_put_str(&w, "error", str_from(text));
    out_reply_json(out, request_id, status, arena_str(out->arena, json_end(&w)));
    buf_clear(&b);
}

void out_reply_not_stored(struct out *out, uint64_t request_id)
{
    out_reply_json(out, request_id, 503,
                   STR("{\"error\":\"not_stored\",\"detail\":\"the change was not saved because "
                       "the node's disk is full or failing; "
                       "use another node, or free up disk space\"}"));
}

size_t out_take_replies(struct out *out, uint64_t first_id, const struct engine_reply **ret)
{
    struct engine_reply *removed =
        ARENA_ARRAY(out->arena, struct engine_reply, out->o.replies_n + 1);
    struct engine_reply *v = unconst(out->o.replies);
    size_t n = 0, kept = 0;

    for (size_t i = 0; i < out->o.replies_n; i++) {
        if (v[i].request_id >= first_id)
            removed[n++] = v[i];
        else
            v[kept++] = v[i];
    }
    out->o.replies_n = kept;
    *ret = removed;
    return n;
}

uint64_t out_next_send_id(struct out *out)
{
    return ++out->engine->next_send_id;
}

uint64_t out_send(struct out *out, const struct engine_send *send)
{
    struct engine_send *s = APPEND(out, struct engine_send, sends);

    *s = *send;
    if (s->id == 0)
        s->id = out_next_send_id(out);
    return s->id;
}

void out_put(struct out *out, uint32_t kind, struct str key, struct str value)
{
    *APPEND(out, struct row_op, rows) = (struct row_op){
        .kind = kind, .key = arena_str(out->arena, key), .value = arena_str(out->arena, value)};
    out->row_bytes += sizeof(struct row_op) + key.n + value.n;
}

void out_put_delayed(struct out *out, uint32_t kind, struct str key, struct str value)
{
    out_put(out, kind, key, value);
    out->soon_n++;
}

void out_delay_rows(struct out *out, int64_t ms)
{
    out->o.rows_wait_ms = ms;
}

void out_delete(struct out *out, uint32_t kind, struct str key)
{
    *APPEND(out, struct row_op, rows) =
        (struct row_op){.kind = kind, .key = arena_str(out->arena, key), .remove = true};
    out->row_bytes += sizeof(struct row_op) + key.n;
}

uint64_t out_txn(const struct out *out)
{
    return out->engine->next_txn;
}

bool out_has_rows(const struct out *out)
{
    return out->o.rows_n > 0;
}

uint64_t out_row_bytes(const struct out *out)
{
    return out->o.rows_n > 0 ? ENGINE_TXN_BYTES + out->row_bytes : 0;
}

void out_log(struct out *out, enum log_level level, const char *component, const char *msg,
             const struct kv *kv, size_t kv_n)
{
    struct kv *copy = ARENA_ARRAY(out->arena, struct kv, kv_n);

    for (size_t i = 0; i < kv_n; i++) {
        copy[i] = kv[i];
        if (kv[i].kind == KV_STR)
            copy[i].s = arena_str(out->arena, kv[i].s);
    }
    *APPEND(out, struct log_record, logs) = (struct log_record){
        .level = level, .component = component, .msg = msg, .kv = copy, .kv_n = kv_n};
}

void out_ledger(struct out *out, const struct ledger_row *row)
{
    struct ledger_row *r = APPEND(out, struct ledger_row, ledger);
    struct str *strings[] = {&r->site,   &r->stream, &r->node,  &r->incident,
                             &r->target, &r->reason, &r->cause, &r->what};

    assert(row->verdict < LEDGER_VERDICTS);
    *r = *row;
    for (size_t i = 0; i < ARRAY_SIZE(strings); i++) {
        if (strings[i]->n > 0)
            *strings[i] = arena_str(out->arena, *strings[i]);
    }
}

void out_add_event(struct out *out, const char *type, bool v2, struct str json)
{
    *APPEND(out, struct engine_event, events) =
        (struct engine_event){.type = type, .v2 = v2, .json = arena_str(out->arena, json)};
}

void out_config_removal(struct out *out, struct str what)
{
    OUT_LOG(out, LOG_WARN, "config", "the reload removed part of the configuration",
            KV("removed", what));
    out_audit(out, &(struct audit_entry){.action = "reload.remove", .object = what});
}

void out_audit(struct out *out, const struct audit_entry *entry)
{
    /* An entry is large, and nearly every request adds exactly one. */
    if (out->audit_cap == 0) {
        out->o.audit = arena_alloc_raw(out->arena, sizeof(*entry));
        out->audit_cap = 1;
    }
    *APPEND(out, struct audit_entry, audit) = *entry;
}

void out_audit_set_user(struct out *out, uint64_t request_id, const struct principal *who)
{
    struct audit_entry *v = unconst(out->o.audit);

    for (size_t i = 0; i < out->o.audit_n; i++) {
        if (v[i].request_id == request_id)
            v[i].who = *who;
    }
}

void out_keep_http(struct out *out)
{
    out->o.keep_http = true;
}

void out_cluster(struct out *out, const struct engine_cluster *cluster)
{
    out->o.cluster = *cluster;
}
