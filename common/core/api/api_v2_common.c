#include "common/core/api/api_list_common.h"

#include "common/base/json/json.h"
#include "common/core/api/response.h"

#include <errno.h>

/* ---- requests ---- */

int api_check_media(const struct engine_request *r, struct arena *a, struct api_error *ret_error)
{
    struct str type = http_media_type(r->content_type);

    if (r->body.n == 0 && !http_accepts_json(r->accept)) {
        *ret_error = (struct api_error){
            406, 406,
            STR("unsupported media type requested, only [application/json] are available")};
        return -EINVAL;
    }
    if (type.n == 0)
        type = STR("application/octet-stream");
    if (r->body.n == 0 || str_eq_nocase(type, STR("application/json")))
        return 0;
    *ret_error = (struct api_error){
        415, 415,
        arena_fmt(a, "unsupported media type \"" STR_FMT "\", only [application/json] are allowed",
                  STR_ARG(type))};
    return -EINVAL;
}

bool api_require_json(const struct engine_request *r, struct out *out)
{
    struct api_error e;

    if (api_check_media(r, out_arena(out), &e) == 0)
        return true;
    api_reply_error(out, r, &e);
    return false;
}

/* ---- responses ---- */

struct engine_reply api_make_reply(struct arena *a, const struct engine_request *r, int status,
                                   struct str json)
{
    struct engine_reply reply = {.request_id = r->id,
                                 .status = status,
                                 .content_type = json.n > 0 ? "application/json" : NULL,
                                 .body = STR_EMPTY};

    if (json.n > 0) /* Go's encoder ends with a newline. */
        reply.body = arena_fmt(a, STR_FMT "\n", STR_ARG(json));
    reply.headers[0] = (struct engine_header){.name = "Cache-Control", .value = STR("no-store")};
    reply.headers[1] = (struct engine_header){.name = "Vary", .value = STR("Origin")};
    /* DELETE is not among Alertmanager's allowed methods. */
    if (r->origin.n > 0 && !r->origin_excluded && !str_eq_c(r->method, "DELETE"))
        reply.headers[2] =
            (struct engine_header){.name = "Access-Control-Allow-Origin", .value = STR("*")};
    return reply;
}

void api_reply(struct out *out, const struct engine_request *r, int status, struct str json)
{
    struct engine_reply reply = api_make_reply(out_arena(out), r, status, json);

    out_reply(out, &reply);
}

void api_reply_empty(struct out *out, const struct engine_request *r, int status)
{
    api_reply(out, r, status, STR_EMPTY);
}

struct str api_json_string(struct out *out, struct str text)
{
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    json_add_str(&w, text);
    return buf_take(&b, out_arena(out));
}

void api_reply_string(struct out *out, const struct engine_request *r, int status, struct str text)
{
    api_reply(out, r, status, api_json_string(out, text));
}

struct engine_reply api_make_error(struct arena *a, const struct engine_request *r,
                                   const struct api_error *e)
{
    struct json_writer *w = json_start(a);

    JSON_PUT(w, KV("code", e->code), KV("message", e->message));
    return api_make_reply(a, r, e->status, json_finish(w));
}

void api_reply_error(struct out *out, const struct engine_request *r, const struct api_error *e)
{
    struct engine_reply reply = api_make_error(out_arena(out), r, e);

    out_reply(out, &reply);
}

void api_reply_not_found(struct out *out, const struct engine_request *r)
{
    struct api_error e = {
        .status = 404,
        .code = 404,
        .message = arena_fmt(out_arena(out), "path " STR_FMT " was not found", STR_ARG(r->path))};

    api_reply_error(out, r, &e);
}

void api_reply_not_allowed(struct out *out, const struct engine_request *r, const char *allow)
{
    struct arena *a = out_arena(out);
    struct api_error e = {.status = 405,
                          .code = 405,
                          .message = arena_fmt(a, "method " STR_FMT " is not allowed, but [%s] are",
                                               STR_ARG(r->method), allow)};
    struct engine_reply reply = api_make_error(a, r, &e);

    response_add_header(&reply, "Allow", str_from(allow));
    out_reply(out, &reply);
}

static void write_cluster(struct json_writer *w, const struct api_status *s)
{
    bool enabled = s->cluster_name.n > 0;

    if (enabled)
        json_put_str(w, "name", s->cluster_name);
    json_key_array(w, "peers");
    for (size_t i = 0; i < s->peers_n; i++) {
        json_open_object(w);
        JSON_PUT(w, KV("address", s->peers[i].address), KV("name", s->peers[i].name));
        json_put_nonempty(w, "url", s->peers[i].url);
        json_close_object(w);
    }
    json_close_array(w);
    if (s->peers_expected > 0)
        JSON_PUT(w, KV("peersExpected", s->peers_expected), KV("peersMissing", s->peers_missing));
    json_put_str(w, "status",
                 !enabled     ? STR("disabled")
                 : s->settled ? STR("ready")
                              : STR("settling"));
}

static void write_uplinks(struct json_writer *w, const struct api_status *s)
{
    if (s->uplinks_n == 0)
        return;
    json_key_array(w, "globalNodes");
    for (size_t i = 0; i < s->uplinks_n; i++)
        JSON_OBJECT(w, KV("name", s->uplinks[i].name), KV("url", s->uplinks[i].url),
                    KV("answers", s->uplinks[i].reachable), KV("error", s->uplinks[i].error));
    json_close_array(w);
}

void api_v2_get_status(const struct engine_request *r, const struct api_status *s, struct out *out)
{
    static const char *const unknown[] = {"branch", "buildDate", "buildUser", "goVersion",
                                          "revision"};
    struct json_writer *w = json_start(out_arena(out));

    json_key_object(w, "cluster");
    write_cluster(w, s);
    write_uplinks(w, s);
    json_close_object(w);
    json_key(w, "config");
    JSON_OBJECT(w, KV("original", s->config));
    json_put_time(w, "uptime", s->started_wall_ms);
    json_key_object(w, "versionInfo");
    for (size_t i = 0; i < ARRAY_SIZE(unknown); i++)
        json_put_str(w, unknown[i], STR_EMPTY);
    json_put_str(w, "version", s->version);
    json_close_object(w);
    api_reply(out, r, 200, json_finish(w));
}

struct labels api_receiver_labels(const struct receiver *r, struct label *room)
{
    if (r->labels.n > 0)
        return r->labels;
    *room = (struct label){.name = STR("name"), .value = r->name};
    return (struct labels){.v = room, .n = 1};
}

void api_v2_get_receivers(const struct engine_request *r, const struct receivers *receivers,
                          enum matcher_mode mode, struct out *out)
{
    struct arena *a = out_arena(out);
    struct http_params q = http_query_parse(r->query, a);
    struct matchers m;
    struct err err;
    struct buf b = BUF_EMPTY;
    struct json_writer w = {.out = &b};

    if (api_params_matchers(&q, "receiver_matchers", mode, a, &m, &err) < 0) {
        api_reply_string(out, r, 400,
                         arena_fmt(a, "failed to parse receiver_matchers param: %s", err.text));
        return;
    }
    json_open_array(&w);
    for (size_t i = 0; i < receivers->n; i++) {
        struct label room;
        struct labels labels = api_receiver_labels(&receivers->v[i], &room);

        if (!api_filter_labels(&m, labels))
            continue;
        json_open_object(&w);
        labels_put_json(&w, "labels", labels);
        json_put_str(&w, "name", receivers->v[i].name);
        json_close_object(&w);
    }
    json_close_array(&w);
    api_reply(out, r, 200, buf_take(&b, a));
    matchers_clear(&m);
}

int api_params_matchers(const struct http_params *q, const char *name, enum matcher_mode mode,
                        struct arena *a, struct matchers *ret, struct err *err)
{
    struct matchers m = {0};

    for (size_t i = 0; i < q->n; i++) {
        int r;

        if (!str_eq_c(q->v[i].name, name))
            continue;
        r = matchers_parse_filter(q->v[i].value, mode, a, &m, err);
        if (r < 0) {
            matchers_clear(&m);
            return r;
        }
    }
    *ret = m;
    return 0;
}
