#include "global/core/api/federation/routes.h"

#include "global/core/api/federation/anti_entropy.h"
#include "global/core/api/federation/heartbeats.h"
#include "global/core/api/federation/ingest.h"
#include "global/core/api/federation/mirror_exchange.h"
#include "global/core/api/federation/renewals.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/views/sharing/receive.h"

static const struct route {
    const char *method, *path;
    void (*handle)(struct global *g, const struct engine_request *r, struct out *out);
} routes[] = {
    {"POST", "/federation/v1/batches", ingest_request},
    {"POST", "/federation/v1/heartbeats", heartbeat_request},
    {"POST", "/federation/v1/renewals", renewal_request},
    {"POST", "/federation/v1/digests", digest_request},
    {"GET", "/federation/v1/directives", directives_request},
    {"POST", "/federation/v1/journal", journal_request},
    {"POST", "/federation/v1/snapshots", snapshot_request},
};

void federation_request(struct global *g, const struct engine_request *r, struct out *out)
{
    if (r->who.kind != PRINCIPAL_PEER || r->who.identity.kind != IDENTITY_EDGE) {
        global_reject(g, out, r, REJECTED_IDENTITY, r->who.kind == PRINCIPAL_NONE ? 401 : 403,
                      NULL);
        return;
    }
    for (size_t i = 0; i < ARRAY_SIZE(routes); i++) {
        if (!str_eq_c(r->path, routes[i].path))
            continue;
        if (str_eq_c(r->method, routes[i].method))
            routes[i].handle(g, r, out);
        else
            out_reply_error(out, r->id, 405, "method_not_allowed");
        return;
    }
    global_reject(g, out, r, REJECTED_NOT_FOUND, 404, NULL);
}
