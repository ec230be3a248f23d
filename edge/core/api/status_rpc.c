#include "edge/core/api/status_rpc.h"

#include "common/core/api/http_params.h"
#include "common/core/gossip/wire/protobuf_time.h"

/* Field numbers and enum values from Alertmanager's proto/api/status/v3/status.proto. */
enum { RESPONSE_STATUS = 1 };
enum { STATUS_VERSION_INFO = 1, STATUS_CONFIG, STATUS_CLUSTER, STATUS_START_TIME };
enum { VERSION_INFO_VERSION = 1 };
enum { CONFIG_ORIGINAL = 1 };
enum { CLUSTER_NAME = 1, CLUSTER_STATE, CLUSTER_PEERS };
enum { PEER_NAME = 1, PEER_ADDRESS };
enum cluster_state { STATE_DISABLED = 1, STATE_SETTLING, STATE_READY };

static enum cluster_state state_of(const struct api_status *s)
{
    return s->cluster_name.n == 0 ? STATE_DISABLED : s->settled ? STATE_READY : STATE_SETTLING;
}

static void add_json(struct buf *b, const struct api_status *s)
{
    static const char *const states[] = {[STATE_DISABLED] = "STATE_DISABLED",
                                         [STATE_SETTLING] = "STATE_SETTLING",
                                         [STATE_READY] = "STATE_READY"};
    struct json_writer w = {.out = b};

    json_open_object(&w);
    json_key_object(&w, "status");
    json_key(&w, "versionInfo");
    JSON_OBJECT(&w, KV("version", s->version));
    json_key(&w, "config");
    JSON_OBJECT(&w, KV("original", s->config));
    json_key_object(&w, "cluster");
    if (s->cluster_name.n > 0)
        json_put_str(&w, "name", s->cluster_name);
    json_put_str(&w, "state", str_from(states[state_of(s)]));
    if (s->peers_n > 0) {
        json_key_array(&w, "peers");
        for (size_t i = 0; i < s->peers_n; i++)
            JSON_OBJECT(&w, KV("name", s->peers[i].name), KV("address", s->peers[i].address));
        json_close_array(&w);
    }
    json_close_object(&w);
    json_put_time(&w, "startTime", s->started_wall_ms);
    json_close_object(&w);
    json_close_object(&w);
}

static void add_proto(struct buf *b, const struct api_status *s)
{
    size_t status = pb_open(b, RESPONSE_STATUS), part = pb_open(b, STATUS_VERSION_INFO);

    pb_put_bytes(b, VERSION_INFO_VERSION, s->version);
    pb_close(b, part);
    part = pb_open(b, STATUS_CONFIG);
    pb_put_bytes(b, CONFIG_ORIGINAL, s->config);
    pb_close(b, part);
    part = pb_open(b, STATUS_CLUSTER);
    pb_put_bytes(b, CLUSTER_NAME, s->cluster_name);
    pb_put_u64(b, CLUSTER_STATE, state_of(s));
    for (size_t i = 0; i < s->peers_n; i++) {
        size_t peer = pb_open(b, CLUSTER_PEERS);

        pb_put_bytes(b, PEER_NAME, s->peers[i].name);
        pb_put_bytes(b, PEER_ADDRESS, s->peers[i].address);
        pb_close(b, peer);
    }
    pb_close(b, part);
    pb_add_time(b, STATUS_START_TIME, pb_time_of_ms(s->started_wall_ms));
    pb_close(b, status);
}

/* Returns whether the request uses the encoding `name`. A GET specifies the encoding in its query,
 * and a POST in its Content-Type. */
static bool has_encoding(const struct engine_request *r, const char *name, struct arena *a)
{
    struct http_params q = http_query_parse(r->query, a);

    if (str_eq_c(r->method, "GET"))
        return str_eq_c(http_param_get(&q, "encoding"), name);
    return str_eq_nocase(http_media_type(r->content_type), arena_fmt(a, "application/%s", name));
}

/* The request message has no fields, so it is not read. */
void connect_status_reply(const struct engine_request *r, const struct api_status *s,
                          struct out *out)
{
    struct arena *a = out_arena(out);
    struct engine_reply reply = {
        .request_id = r->id, .status = 200, .headers = {{"Cache-Control", STR("no-store")}}};
    struct buf b = BUF_EMPTY;

    if (!str_eq_c(r->method, "GET") && !str_eq_c(r->method, "POST")) {
        reply.status = 405;
        reply.headers[1] = (struct engine_header){"Allow", STR("GET, POST")};
    } else if (has_encoding(r, "json", a)) {
        reply.content_type = "application/json";
        add_json(&b, s);
    } else if (has_encoding(r, "proto", a)) {
        reply.content_type = "application/proto";
        add_proto(&b, s);
    } else {
        reply.status = 415;
        reply.headers[1] =
            (struct engine_header){"Accept-Post", STR("application/json, application/proto")};
    }
    reply.body = buf_take(&b, a);
    out_reply(out, &reply);
}
