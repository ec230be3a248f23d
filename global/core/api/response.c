#include "global/core/api/response.h"

#include "common/core/engine/engine.h"
#include "global/core/api/access/authorize.h"
#include "global/core/api/routes.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"

void response_put_globals(struct json_writer *w, const struct global *g)
{
    json_put_str(w, "node", str_from(node_name(g)));
    json_key_array(w, "globals");
    for (size_t n = 0; n < node_config(g)->nodes_n; n++)
        JSON_OBJECT(w, KV("name", node_config(g)->nodes[n].name),
                    KV("url", node_config(g)->nodes[n].url));
    json_close_array(w);
}

void response_put_denial(struct json_writer *w, struct global *g, const struct engine_request *r,
                         const char *key, const char *method, struct str path, struct arena *a)
{
    struct endpoint_match m = endpoint_find(&global_endpoints, str_from(method), path);

    json_put_nonempty(w, key, request_denial(g, &m, r, a));
}
