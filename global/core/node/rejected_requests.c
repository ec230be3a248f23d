#include "global/core/node/rejected_requests.h"

#include "common/base/json/json.h"
#include "global/core/node/node.h"
#include "global/core/node/table_full_alarm.h"

#include <assert.h>

struct global_rejections {
    uint64_t counts[REJECTION_CAUSES];
};

struct global_rejections *rejections_new(void)
{
    return xcalloc(1, sizeof(struct global_rejections));
}

void rejections_free(struct global *g)
{
    free(node_rejections(g));
}

const char *rejection_name(enum rejection_cause why)
{
    static const char *const names[REJECTION_CAUSES] = {
        [REJECTED_IDENTITY] = "identity",
        [REJECTED_BAD_REQUEST] = "bad_request",
        [REJECTED_NOT_FOUND] = "not_found",
        [REJECTED_FOREIGN_STREAM] = "foreign_stream",
        [REJECTED_TOO_MANY_STREAMS] = "too_many_streams",
        [REJECTED_TOO_MANY_MEMBERS] = "too_many_members",
        [REJECTED_FENCED] = "fenced",
        [REJECTED_NEED_BASE] = "need_base",
        [REJECTED_UNKNOWN_KIND] = "unknown_kind",
        [REJECTED_TOO_LARGE] = "too_large",
        [REJECTED_ECHO] = "echo",
        [REJECTED_MAC] = "mac",
        [REJECTED_LINK] = "link",
        [REJECTED_TOO_MANY_MIRRORS] = "too_many_mirrors",
    };

    assert(why < REJECTION_CAUSES);
    return names[why];
}

uint64_t rejection_count(const struct global *g, enum rejection_cause why)
{
    return node_rejections(g)->counts[why];
}

/* Returns whether the rejection also occurs in normal operation, and therefore does not deserve a
 * warning. */
static bool is_routine(enum rejection_cause why)
{
    return why == REJECTED_NEED_BASE || why == REJECTED_ECHO || why == REJECTED_LINK;
}

void global_count_rejection(struct global *g, struct out *out, const struct engine_request *r,
                            enum rejection_cause why)
{
    const struct identity *id = &r->who.identity;

    node_rejections(g)->counts[why]++;
    if (why == REJECTED_TOO_MANY_STREAMS || why == REJECTED_TOO_MANY_MEMBERS)
        table_limits_note_rejection(g, why == REJECTED_TOO_MANY_STREAMS ? LIMITED_STREAMS
                                                                        : LIMITED_MEMBERS);
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_REJECTED,
                                         .site = str_from(id->site),
                                         .node = str_from(id->node),
                                         .cause = str_from(rejection_name(why))});
    OUT_LOG(out, is_routine(why) ? LOG_DEBUG : LOG_WARN, "federation",
            "rejected all or part of a request", KV("cause", rejection_name(why)),
            KV("site", id->site), KV("node", id->node), KV("path", r->path));
}

void global_reject(struct global *g, struct out *out, const struct engine_request *r,
                   enum rejection_cause why, int status, const char *detail)
{
    struct engine_reply reply = {
        .request_id = r->id, .status = status, .content_type = "application/json"};
    struct json_writer w;
    struct buf b;

    global_count_rejection(g, out, r, why);
    json_begin(&w, &b);
    json_put_str(&w, "error", str_from(rejection_name(why)));
    if (detail != NULL)
        json_put_str(&w, "detail", str_from(detail));
    reply.body = arena_str(out_arena(out), json_end(&w));
    buf_clear(&b);
    if (status == 503)
        reply.headers[0] = (struct engine_header){.name = "Retry-After", .value = STR("5")};
    out_reply(out, &reply);
}
