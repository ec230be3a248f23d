#include "global/core/api/federation/renewals.h"

#include "common/base/json/json_output.h"
#include "common/core/api/response.h"
#include "global/core/api/federation/federation_internal.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rejected_requests.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/federation_codec.h"
#include "global/core/cluster/sites/paging_duty_lease.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"

#define RENEWAL_BYTES_MAX KIB(4)

/* The next holder could not tell whether a page that is under way has been sent. */
static bool is_paging_for(const struct global *g, const struct site *site)
{
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (!TAILQ_EMPTY(&i->pages) && incident_has_reporting_site(i, str_from(site->name)))
            return true;
    }
    return false;
}

void renewal_request(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct json_view *body = NULL;
    struct stream *s = wire_request(g, r, RENEWAL_BYTES_MAX, out_arena(out), &body, out);
    struct str boot = STR_EMPTY;
    int64_t token_mono_ms = -1;
    uint64_t epoch = 0;
    bool yield = false;
    struct json_writer *w;
    struct err err;

    if (s == NULL)
        return;
    if (JSON_GET(body, &err, INTO("epoch", &epoch), INTO("yield", &yield), INTO("boot", &boot),
                 INTO("mono_ms", &token_mono_ms)) < 0) {
        wire_bad_request(g, r, &err, out);
        return;
    }
    /* A node that is shutting down responds normally without taking the lease, so that the edge
     * waits for the handover instead of treating the node as failed. */
    if (epoch >= s->at.epoch && duty_grant_short(g, s, boot, token_mono_ms, out)) {
        node_modules(g)->federation_counts->grants++;
    } else if (!node_context(g)->stopping || !str_eq_c(boot, node_context(g)->boot)) {
        global_reject(g, out, r, REJECTED_ECHO, 409, NULL);
        return;
    }
    w = response_begin(out);
    json_put_i64(w, "mono_ms", node_now(g).mono_ms);
    json_put_flag(w, "storage_failing", node_storage_is_failing(g));
    /* A node with failing storage cannot replicate its pages, so waiting for them is useless. */
    if (yield && (node_storage_is_failing(g) || !is_paging_for(g, s->site)) &&
        duty_yield(g, s, out)) {
        node_status_took_over(g);
        json_put_bool(w, "yielded", true);
    }
    out_reply_json(out, r->id, 200, json_finish(w));
}
