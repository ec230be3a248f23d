#include "global/core/node/refusals.h"

#include "common/base/json/json.h"
#include "global/core/node/node.h"
#include "global/core/node/table_limits.h"

#include <assert.h>

struct refusals {
    uint64_t counts[REFUSALS];
};

struct refusals *refusals_new(void)
{
    return xcalloc(1, sizeof(struct refusals));
}

void refusals_free(struct global *g)
{
    free(node_refusals(g));
}

const char *refusal_name(enum refusal why)
{
    static const char *const names[REFUSALS] = {
        [REFUSED_IDENTITY] = "identity",
        [REFUSED_BAD_REQUEST] = "bad_request",
        [REFUSED_NOT_FOUND] = "not_found",
        [REFUSED_FOREIGN_STREAM] = "foreign_stream",
        [REFUSED_TOO_MANY_STREAMS] = "too_many_streams",
        [REFUSED_TOO_MANY_MEMBERS] = "too_many_members",
        [REFUSED_FENCED] = "fenced",
        [REFUSED_NEED_BASE] = "need_base",
        [REFUSED_UNKNOWN_KIND] = "unknown_kind",
        [REFUSED_TOO_LARGE] = "too_large",
        [REFUSED_ECHO] = "echo",
        [REFUSED_MAC] = "mac",
        [REFUSED_LINK] = "link",
        [REFUSED_TOO_MANY_MIRRORS] = "too_many_mirrors",
    };

    assert(why < REFUSALS);
    return names[why];
}

uint64_t refusal_count(const struct global *g, enum refusal why)
{
    return node_refusals(g)->counts[why];
}

/* Returns whether the rejection also occurs in normal operation, and therefore does not deserve a
 * warning. */
static bool is_routine(enum refusal why)
{
    return why == REFUSED_NEED_BASE || why == REFUSED_ECHO || why == REFUSED_LINK;
}

void global_count_refusal(struct global *g, struct out *out, const struct engine_request *r,
                          enum refusal why)
{
    const struct identity *id = &r->who.identity;

    node_refusals(g)->counts[why]++;
    if (why == REFUSED_TOO_MANY_STREAMS || why == REFUSED_TOO_MANY_MEMBERS)
        table_limits_note_rejection(g, why == REFUSED_TOO_MANY_STREAMS ? LIMITED_STREAMS
                                                                       : LIMITED_MEMBERS);
    out_ledger(out, &(struct ledger_row){.verdict = LEDGER_REJECTED,
                                         .site = str_from(id->site),
                                         .node = str_from(id->node),
                                         .cause = str_from(refusal_name(why))});
    OUT_LOG(out, is_routine(why) ? LOG_DEBUG : LOG_WARN, "federation", "refused",
            KV("cause", refusal_name(why)), KV("site", id->site), KV("node", id->node),
            KV("path", r->path));
}

void global_refuse(struct global *g, struct out *out, const struct engine_request *r,
                   enum refusal why, int status, const char *detail)
{
    struct engine_reply reply = {
        .request_id = r->id, .status = status, .content_type = "application/json"};
    struct json_writer w;
    struct buf b;

    global_count_refusal(g, out, r, why);
    json_begin(&w, &b);
    json_put_str(&w, "error", str_from(refusal_name(why)));
    if (detail != NULL)
        json_put_str(&w, "detail", str_from(detail));
    reply.body = arena_str(out_arena(out), json_end(&w));
    buf_clear(&b);
    if (status == 503)
        reply.headers[0] = (struct engine_header){.name = "Retry-After", .value = STR("5")};
    out_reply(out, &reply);
}
