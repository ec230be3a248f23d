#include "edge/core/api/node_info.h"

#include "common/core/api/response.h"
#include "edge/core/api/routes.h"
#include "edge/core/api/silences.h"
#include "edge/core/cluster/other_sites.h"
#include "edge/core/node/node.h"
#include "edge/core/node/request_role.h"
#include "edge/core/standby/standby.h"

static void put_denial(struct json_writer *w, const struct engine_request *r, struct str method,
                       struct str path, struct arena *a)
{
    const struct endpoint *row = endpoint_find(&edge_endpoints, method, path).exact;
    enum role needed = permission_role(row->permission);

    if (request_role(r) < needed)
        json_put_str(w, row->action, request_role_error(r, needed, a));
}

void edge_node_info_request(struct edge *e, const struct engine_request *r, struct now now,
                            struct out *out)
{
    struct arena *a = out_arena(out);
    struct json_writer *w;

    if (!str_eq_c(r->method, "GET")) {
        out_reply_error(out, r->id, 405, "method_not_allowed");
        return;
    }
    w = response_begin(out);
    JSON_PUT(w, KV("tier", STR("edge")), KV("node", edge_options(e)->node));
    if (edge_is_federated(e))
        JSON_PUT(w, KV("site", edge_config(e)->federation->site),
                 kv_bool("standby", standby_is_on(edge_standby(e))));
    json_put_nonempty(w, "other_sites", other_sites_text(e, out_arena(out)));
    json_put_flag(w, "login_is_creator", request_login_is_creator(r));
    json_key_object(w, "denied");
    put_denial(w, r, STR("POST"), STR("/api/v2/silences"), a);
    put_denial(w, r, STR("DELETE"), STR("/api/v2/silence/id"), a);
    put_denial(w, r, STR("POST"), STR("/-/reload"), a);
    json_put_nonempty(w, "silence.change_copy", edge_silence_copy_error(e, STR_EMPTY, now, a));
    json_close_object(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}
