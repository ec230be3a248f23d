/* The responses match those of Alertmanager. A POST or DELETE is answered only after its change has
 * been committed to the database. */
#include "edge/core/api/silences.h"

#include "common/base/map.h"
#include "common/base/vec.h"
#include "common/core/access/local_logins.h"
#include "common/core/api/silence_json.h"
#include "common/core/engine/deferred_replies.h"
#include "common/core/model/matcher_contradictions.h"
#include "common/core/mute/silence_check.h"
#include "edge/core/alerts/global_silences.h"
#include "edge/core/alerts/mute.h"
#include "edge/core/alerts/recorder_events.h"
#include "edge/core/alerts/store_backlog.h"
#include "edge/core/api/routes.h"
#include "edge/core/cluster/silence_nflog_sync.h"
#include "edge/core/health/probe_silences.h"
#include "edge/core/node/node.h"
#include "edge/core/node/request_role.h"
#include "edge/core/standby/standby.h"
#include "edge/core/uplink/status.h"

/* Estimates the write queue space for one change, which writes the silence and possibly the silence
 * that it replaces. */
#define SILENCE_ROW_BYTES(body_bytes) (2 * (size_t)(body_bytes) + KIB(16))
/* Makes the silence IDs independent of the backoff's random numbers, which use the same seed. */
#define RAND_SALT UINT64_C(0x73696c656e636573)

/* A new silence whose response is waiting for the database commit. */
struct unanswered_silence {
    uint64_t txn;
    char *id;
};

struct edge_silences {
    struct rand rand;                 /* generates silence IDs */
    struct silence_listing *listings; /* responses that are still being streamed, by request ID */
    struct {
        struct unanswered_silence *v;
        size_t n, cap;
    } unanswered;
};

/* Responds with 200 once all silence changes so far are committed, or with 503 if they could not be
 * stored. A request that changed nothing waits too, because it may have seen another request's
 * uncommitted change. */
static void reply_when_stored(struct edge *e, const struct engine_request *r, struct str json,
                              struct out *out)
{
    struct engine_reply reply = api_make_reply(out_arena(out), r, 200, json);
    uint64_t wait = edge_mute_silences_txn(e);
    /* If the database is failing, an uncommitted earlier transaction has already failed. */
    bool due = wait > deferred_stored_txn(edge_deferred_replies(e));
    bool lost = store_backlog_has_lost_rows(e) ||
                edge_mute_unwritten(e) > 0; /* Rejected silences have not all been rewritten yet. */

    if (wait != out_txn(out) && (lost || (edge_store_is_failing(e) && due))) {
        edge_reply_busy(out, r,
                        "\"the change could not be saved because database writes are failing; "
                        "retry the request\"");
        return;
    }
    deferred_reply(edge_deferred_replies(e), out, wait, &reply);
}

/* ---- lists ---- */

struct silence_listing {
    UT_hash_handle hh;
    uint64_t request_id;
    struct arena *arena;
    /* In response order. Silences that have been deleted in the meantime are skipped. */
    struct str *ids;
    size_t n, next;
    bool needs_comma;
};

static struct silence_listing *listing_find(const struct edge *e, uint64_t request_id)
{
    struct silence_listing *l;

    HASH_FIND(hh, edge_modules(e)->silences->listings, &request_id, sizeof(request_id), l);
    return l;
}

static void listing_drop(struct edge_silences *silences, struct silence_listing *l)
{
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): uthash unlinks l before it is freed */
    HASH_DELETE(hh, silences->listings, l);
    arena_free(l->arena);
    free(l);
}

/* Sends the next slice of the list in `reply`, and drops the listing after its last slice. */
static void reply_slice(struct edge *e, struct silence_listing *l, struct engine_reply reply,
                        struct now now, struct out *out)
{
    struct buf b = BUF_EMPTY;

    if (reply.status != 0)
        buf_add_char(&b, '[');
    while (l->next < l->n && b.n < API_SLICE_BYTES) {
        const struct silence *s = silence_set_find(edge_silence_set(e), l->ids[l->next++]);

        if (s == NULL)
            continue;
        if (l->needs_comma)
            buf_add_char(&b, ',');
        l->needs_comma = true;
        api_silence_write(&(struct json_writer){.out = &b}, s, now);
    }
    reply.more = l->next < l->n;
    if (!reply.more)
        buf_add_str(&b, STR("]\n"));
    reply.body = buf_take(&b, out_arena(out));
    out_reply(out, &reply);
    if (!reply.more)
        listing_drop(edge_modules(e)->silences, l);
}

static void begin_list(struct edge *e, const struct engine_request *r,
                       const struct silence *const *v, size_t n, struct now now, struct out *out)
{
    struct engine_reply reply = api_make_reply(out_arena(out), r, 200, STR_EMPTY);
    struct silence_listing *l = xcalloc(1, sizeof(*l));

    l->request_id = r->id;
    l->arena = arena_new(0);
    l->n = n;
    l->ids = ARENA_ARRAY(l->arena, struct str, n);
    for (size_t i = 0; i < n; i++)
        l->ids[i] = arena_str(l->arena, v[i]->id);
    HASH_ADD(hh, edge_modules(e)->silences->listings, request_id, sizeof(l->request_id), l);
    reply.content_type = "application/json";
    reply_slice(e, l, reply, now, out);
}

void edge_silences_more(struct edge *e, uint64_t request_id, struct now now, struct out *out)
{
    struct silence_listing *l = listing_find(e, request_id);

    if (l != NULL)
        reply_slice(e, l, (struct engine_reply){.request_id = request_id}, now, out);
}

void edge_silences_gone(struct edge *e, uint64_t request_id)
{
    struct silence_listing *l = listing_find(e, request_id);

    if (l != NULL)
        listing_drop(edge_modules(e)->silences, l);
}

static void get_silences(struct edge *e, const struct engine_request *r, enum matcher_mode mode,
                         struct now now, struct out *out)
{
    struct arena *a = out_arena(out);
    struct http_params q = http_query_parse(r->query, a);
    const struct silence *const *v;
    struct matchers filter;
    struct err err;
    size_t n;

    if (HASH_COUNT(edge_modules(e)->silences->listings) >= API_LISTINGS_MAX) {
        edge_reply_busy(out, r, "\"too many concurrent list requests; retry later\"");
        return;
    }
    if (api_params_matchers(&q, "filter", mode, a, &filter, &err) < 0) {
        api_reply_string(out, r, 400, arena_str(a, str_from(err.text)));
        return;
    }
    edge_mute_count_query(e);
    n = silence_set_query(
        edge_silence_set(e),
        &(struct silence_query){.states = api_silence_states(&q), .filter = &filter}, now, a, &v);
    begin_list(e, r, v, n, now, out);
    matchers_clear(&filter);
}

/* ---- copies of global silences ---- */

/* Returns the global node that pages for this site or else any that responds, or "" if the site is
 * disconnected. */
static struct str connected_node(const struct edge *e, struct now now, struct arena *a)
{
    struct api_status status = {0};
    struct str node;

    if (!edge_is_federated(e) || standby_is_on(edge_standby(e)))
        return STR_EMPTY;
    node = uplink_holder(edge_uplink(e), now);
    uplink_status(edge_uplink(e), a, &status);
    for (size_t i = 0; i < status.uplinks_n && node.n == 0; i++) {
        if (status.uplinks[i].reachable)
            node = status.uplinks[i].name;
    }
    return node;
}

struct str edge_silence_copy_error(const struct edge *e, struct str original, struct now now,
                                   struct arena *a)
{
    struct str node = connected_node(e, now, a);

    if (node.n == 0)
        return STR_EMPTY;
    return arena_fmt(a,
                     "this is a copy of a global silence, so changing it here would not affect "
                     "pages; edit or expire the original%s" STR_FMT " on the global node " STR_FMT,
                     original.n > 0 ? " " : "", STR_ARG(original), STR_ARG(node));
}

/* Responds with an error and returns false if the silence must be changed on a global node. A copy
 * without an original stays editable, because nothing else could end it. */
static bool may_change(struct edge *e, const struct engine_request *r, struct str id,
                       struct now now, struct out *out)
{
    const struct silence *s = silence_set_find(edge_silence_set(e), id);
    struct str original, error;

    if (s == NULL || silence_state(s, now) == SILENCE_EXPIRED)
        return true;
    original = org_silence_of_copy(e, id, out_arena(out));
    error = original.n > 0 ? edge_silence_copy_error(e, original, now, out_arena(out)) : STR_EMPTY;
    if (error.n > 0)
        api_reply_string(out, r, 400, error);
    return error.n == 0;
}

/* ---- changes ---- */

static enum log_level log_level_of(const struct edge *e)
{
    return edge_options(e)->log_silences ? LOG_INFO : LOG_DEBUG;
}

static void log_change(const struct edge *e, const struct silence_change *c, struct out *out)
{
    struct buf b CLEARED = BUF_UP_TO(KIB(1));

    for (size_t i = 0; i < c->silence->sets_n; i++)
        matchers_add_text(&b, &c->silence->sets[i]);
    OUT_LOG(out, log_level_of(e), "silence", c->created ? "silence created" : "silence updated",
            KV("id", c->silence->id), KV("created_by", c->silence->created_by),
            KV("matchers", buf_str(&b)),
            KV("replaces", c->expired != NULL ? c->expired->id : STR_EMPTY));
}

static void silence_changed(struct edge *e, const struct silence *s, const char *change,
                            struct str by, struct out *out)
{
    edge_mute_put_silence(e, s, out);
    edge_mute_record_silence(s, change, by, out);
    edge_cluster_send_silence(e, s);
}

static void await_store(struct edge *e, struct str id, const struct out *out)
{
    *VEC_PUSH(&edge_modules(e)->silences->unanswered) =
        (struct unanswered_silence){.txn = out_txn(out), .id = xstrndup(id.p, id.n)};
}

/* Expires a new silence that could not be stored. Its client received a 503 without the silence's
 * ID and will retry, so this copy would otherwise keep muting alerts unnoticed. */
static void withdraw(struct edge *e, struct str id, struct now now, struct out *out)
{
    const struct silence *s;

    if (silence_set_expire(edge_silence_set(e), id, now, &s) < 0 || s == NULL)
        return;
    silence_changed(e, s, "expired", STR_EMPTY, out);
    OUT_LOG(out, LOG_WARN, "silence",
            "expired a new silence because it could not be saved to the database", KV("id", id));
}

void edge_silences_stored(struct edge *e, uint64_t txn, enum store_result result, struct now now,
                          struct out *out)
{
    struct edge_silences *silences = edge_modules(e)->silences;
    size_t waiting = 0;

    VEC_EACH (&silences->unanswered, struct unanswered_silence, u) {
        if (u->txn > txn) {
            silences->unanswered.v[waiting++] = *u;
            continue;
        }
        if (result != STORE_OK)
            withdraw(e, str_from(u->id), now, out);
        free(u->id);
    }
    silences->unanswered.n = waiting;
}

static void post_silence(struct edge *e, const struct engine_request *r, struct now now,
                         struct out *out)
{
    struct arena *a = out_arena(out);
    struct silence_change change;
    struct api_error error;
    struct silence s;
    struct str by, warning;
    const char *problem;
    struct err err;
    int rc;

    if (api_silence_parse(r, a, &s, &error) < 0) {
        api_reply_error(out, r, &error);
        return;
    }
    if (!may_change(e, r, s.id, now, out))
        return;
    if (request_login_is_creator(r))
        s.created_by = r->who.user;
    problem = silence_is_too_complex(&s, SILENCE_REGEX_SIZE_MAX) ? MATCHERS_TOO_COMPLEX
                                                                 : api_silence_validate(&s, now);
    if (problem != NULL) {
        api_reply_string(out, r, 400, str_from(problem));
        return;
    }
    if (edge_store_is_failing(e) ||
        edge_store_queue_is_full(e, SILENCE_ROW_BYTES(r->body.n), now)) {
        edge_reply_busy(
            out, r,
            "\"cannot save the silence because the disk is full, failing or overloaded; "
            "retry later\"");
        return;
    }
    s.annotations = org_silence_keep_origin(e, s.id, s.annotations, now, a);
    rc = silence_set_put(edge_silence_set(e), &s, now, &edge_modules(e)->silences->rand, &change,
                         &err);
    if (rc < 0) {
        api_reply_string(out, r, api_silence_error_status(rc), arena_str(a, str_from(err.text)));
        return;
    }
    by = r->who.user.n > 0 ? r->who.user : s.created_by;
    if (change.expired != NULL)
        silence_changed(e, change.expired, "expired", by, out);
    silence_changed(e, change.silence, change.created ? "made" : "changed", by, out);
    /* A silence that replaces another one is kept even if it cannot be stored, because the old one
     * has already expired. */
    if (change.created && change.expired == NULL)
        await_store(e, change.silence->id, out);
    log_change(e, &change, out);
    edge_events_silence(e, &change);
    warning = matchers_contradiction(&change.silence->sets[0], a);
    if (warning.n == 0)
        warning = probe_silence_warning(e, change.silence, a);
    reply_when_stored(e, r, api_silence_created_json(change.silence->id, warning, a), out);
}

static void delete_silence(struct edge *e, const struct engine_request *r, struct str id,
                           struct now now, struct out *out)
{
    const struct silence *s;

    if (!may_change(e, r, id, now, out))
        return;
    if (edge_store_queue_is_full(e, SILENCE_ROW_BYTES(0), now)) {
        edge_reply_busy(
            out, r,
            "\"cannot expire the silence because the database write queue is full; retry later\"");
        return;
    }
    (void)org_silence_keep_origin(e, id, (struct labels){0}, now, out_arena(out));
    if (silence_set_expire(edge_silence_set(e), id, now, &s) < 0) {
        api_reply_empty(out, r, 404);
        return;
    }
    if (s != NULL) {
        silence_changed(e, s, "expired", r->who.user, out);
        OUT_LOG(out, log_level_of(e), "silence", "silence expired", KV("id", s->id));
    }
    reply_when_stored(e, r, STR_EMPTY, out);
}

/* ---- routing ---- */

static void request_silence_by_id(struct edge *e, const struct engine_request *r, struct str id,
                                  struct now now, struct out *out)
{
    bool get = str_eq_c(r->method, "GET");
    struct arena *a = out_arena(out);

    if (!get && !str_eq_c(r->method, "DELETE")) {
        api_reply_not_allowed(out, r, "DELETE,GET");
    } else if (!api_silence_id_valid(id)) {
        struct buf b = BUF_UP_TO(KIB(4));
        struct api_error error = {.status = 422, .code = 601};

        buf_add_fmt(&b, "silenceID in path must be of type uuid: \"" STR_FMT "\"", STR_ARG(id));
        error.message = buf_take(&b, a);
        api_reply_error(out, r, &error);
    } else if (get) {
        edge_mute_count_query(e);
        api_silence_reply(silence_set_find(edge_silence_set(e), id), r, now, out);
    } else {
        delete_silence(e, r, id, now, out);
    }
}

bool edge_silences_request(struct edge *e, const struct engine_request *r, struct str path,
                           enum matcher_mode mode, struct now now, struct out *out)
{
    static const struct str one = STR_INIT("/silence/");

    if (str_eq_c(path, "/silences")) {
        if (str_eq_c(r->method, "GET"))
            get_silences(e, r, mode, now, out);
        else if (str_eq_c(r->method, "POST"))
            post_silence(e, r, now, out);
        else
            api_reply_not_allowed(out, r, "GET,POST");
        return true;
    }
    if (!str_starts(path, one) || path.n == one.n || memchr(path.p + one.n, '/', path.n - one.n))
        return false;
    request_silence_by_id(e, r, str_sub(path, one.n, path.n), now, out);
    return true;
}

/* ---- life cycle ---- */

struct edge_silences *edge_silences_new(uint64_t seed)
{
    struct edge_silences *silences = xcalloc(1, sizeof(*silences));

    rand_seed(&silences->rand, hash_mix(seed, RAND_SALT));
    return silences;
}

void edge_silences_free(struct edge_silences *silences)
{
    struct silence_listing *l, *next;

    if (silences == NULL)
        return;
    HASH_ITER (hh, silences->listings, l, next)
        listing_drop(silences, l);
    VEC_EACH (&silences->unanswered, struct unanswered_silence, u)
        free(u->id);
    VEC_CLEAR(&silences->unanswered);
    free(silences);
}
