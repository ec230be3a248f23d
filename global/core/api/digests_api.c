#include "global/core/api/digests_api.h"

#include "common/core/api/http_params.h"
#include "common/core/notify/digest.h"
#include "common/core/page_text/answer_caveats.h"
#include "global/core/api/incident_response.h"
#include "global/core/api/incidents_api.h"
#include "global/core/api/response.h"
#include "global/core/health/status/site_contact.h"
#include "global/core/incidents/lifecycle/acknowledge.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/record/digest_members.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/views/incidents/incident_list.h"

#define PREFIX "/api/v1/digests/"

/* Finds the incidents of the digest in the path. Responds with 404 if there are none. */
static bool find_members(const struct global *g, const struct engine_request *r, uint64_t *ret_id,
                         struct digest_members *ret, struct out *out)
{
    *ret = (struct digest_members){.n = 0};
    if (digest_id_parse(http_path_segment(r->path, PREFIX), ret_id))
        *ret = digest_members_find(g, *ret_id, out_arena(out));
    if (ret->n == 0)
        out_reply_error(
            out, r->id, 404,
            "digest not found; it may have been sent only seconds ago, or by an edge on "
            "standby");
    return ret->n > 0;
}

void digest_show(struct global *g, const struct engine_request *r, struct out *out)
{
    struct digest_members members;
    struct json_writer *w;
    uint64_t id;

    if (!find_members(g, r, &id, &members, out))
        return;
    w = response_begin(out);
    JSON_PUT(w, KV_HEX("id", id), KV("code", digest_code(id)),
             KV_TIME("sent_at", members.sent_wall_ms), KV("missing", (uint64_t)members.missing),
             KV("you", r->who.user), kv_bool("by_link", link_authenticated_request(g)));
    json_key_object(w, "denied");
    if (link_key(r).n == 0) /* The key of a link takes the place of a missing role. */
        response_put_denial(w, g, r, "ack", "POST",
                            arena_fmt(out_arena(out), PREFIX "%016lx/ack", id), out_arena(out));
    json_close_object(w);
    site_contact_put_unreachable(w, g, (const struct incident *const *)members.v, members.n);
    json_key_array(w, "incidents");
    for (size_t n = 0; n < members.n; n++) {
        json_open_object(w);
        incident_view_fields(w, g, members.v[n]);
        incident_list_put_fields(w, members.v[n]);
        json_close_object(w);
    }
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

static void answer(struct global *g UNUSED, uint64_t request_id, const struct ack_counts *counts,
                   enum write_outcome outcome, struct out *out)
{
    bool effective = outcome == WRITE_CONFIRMED && counts->missing == 0;
    struct json_writer *w;

    if (outcome == WRITE_NOT_STORED) {
        out_reply_not_stored(out, request_id);
        return;
    }
    w = response_begin(out);
    JSON_PUT(w, KV("effective", effective), KV("acknowledged", counts->acknowledged),
             KV("already_acknowledged", counts->already_acknowledged),
             KV("resolved", counts->resolved), KV("missing", counts->missing));
    if (counts->skipped > 0)
        JSON_PUT(w, KV("skipped", counts->skipped), KV("skipped_because", counts->skipped_text));
    json_put_nonempty(w, "warning",
                      unanswered_text((struct unanswered_alerts){.n = counts->unanswered_alerts},
                                      out_arena(out)));
    out_reply_json(out, request_id, effective ? 200 : 202, json_finish(w));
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
