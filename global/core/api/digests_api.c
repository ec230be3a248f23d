#include "global/core/api/digests_api.h"

#include "common/core/notify/digest.h"
#include "global/core/access/authorize.h"
#include "global/core/api/incident_response.h"
#include "global/core/api/incidents_api.h"
#include "global/core/api/response.h"
#include "global/core/api/routes.h"
#include "global/core/incident/digest_members.h"
#include "global/core/incident/incident.h"
#include "global/core/lifecycle/acknowledge.h"
#include "global/core/listing/incident_list.h"
#include "global/core/node/node.h"
#include "global/core/paging/ack_links.h"
#include "global/core/status/site_contact.h"

#define PREFIX "/api/v1/digests/"

/* Finds the incidents of the digest in the path. Responds with 404 if there are none. */
static bool find_members(const struct global *g, const struct engine_request *r, uint64_t *ret_id,
                         struct digest_members *ret, struct out *out)
{
    struct str rest = str_sub(r->path, strlen(PREFIX), r->path.n);

    *ret = (struct digest_members){.n = 0};
    if (digest_id_parse(str_sub(rest, 0, str_find_char(rest, '/')), ret_id))
        *ret = digest_members_find(g, *ret_id, out_arena(out));
    if (ret->n == 0)
        out_reply_error(
            out, r->id, 404,
            "digest not found; it may have been sent only seconds ago, or by an edge on "
            "standby");
    return ret->n > 0;
}

/* A request with a link key is never denied, because the key takes the place of a missing role. */
static void put_denied(struct json_writer *w, struct global *g, const struct engine_request *r,
                       uint64_t id, struct arena *a)
{
    struct endpoint_match m =
        endpoint_find(&global_endpoints, STR("POST"), arena_fmt(a, PREFIX "%016lx/ack", id));
    struct str reason = link_key(r).n > 0 ? STR_EMPTY : request_denial(g, &m, r, a);

    json_key_object(w, "denied");
    if (reason.n > 0)
        json_put_str(w, "ack", reason);
    json_close_object(w);
}

void digest_show(struct global *g, const struct engine_request *r, struct out *out)
{
    struct digest_members members;
    struct body b;
    uint64_t id;

    if (!find_members(g, r, &id, &members, out))
        return;
    body_begin(&b);
    JSON_PUT(&b.w, KV_HEX("id", id), KV("code", digest_code(id)),
             KV_TIME("sent_at", members.sent_wall_ms), KV("missing", (uint64_t)members.missing),
             KV("you", r->who.user), kv_bool("by_link", link_authenticated_request(g)));
    put_denied(&b.w, g, r, id, out_arena(out));
    site_contact_put_unreachable(&b.w, g, (const struct incident *const *)members.v, members.n);
    json_key_array(&b.w, "incidents");
    for (size_t n = 0; n < members.n; n++) {
        json_open_object(&b.w);
        incident_view_fields(&b.w, g, members.v[n]);
        incident_list_put_fields(&b.w, members.v[n]);
        json_close_object(&b.w);
    }
    json_close_array(&b.w);
    body_reply(&b, out, r->id, 200);
}

static void answer(struct global *g UNUSED, uint64_t request_id, const struct ack_counts *counts,
                   enum write_outcome outcome, struct out *out)
{
    bool effective = outcome == WRITE_CONFIRMED && counts->missing == 0;
    struct body b;

    if (outcome == WRITE_NOT_STORED) {
        pending_write_reject(request_id, out);
        return;
    }
    body_begin(&b);
    JSON_PUT(&b.w, KV("effective", effective), KV("acknowledged", counts->acknowledged),
             KV("already_acknowledged", counts->already_acknowledged),
             KV("resolved", counts->resolved), KV("missing", counts->missing));
    if (counts->skipped > 0)
        JSON_PUT(&b.w, KV("skipped", counts->skipped), KV("skipped_because", counts->skipped_text));
    body_reply(&b, out, request_id, effective ? 200 : 202);
}

void digest_post_ack(struct global *g, const struct engine_request *r, struct out *out)
{
    struct incident_request request;
    struct digest_members members;
    uint64_t id;

    if (find_members(g, r, &id, &members, out) && incident_request_parse(r, &request, out) &&
        pending_write_may_begin(g, r, out))
        digest_acknowledge(g, &members, r->who.user, link_comment(g, request.comment, out), r->id,
                           answer, out);
}
