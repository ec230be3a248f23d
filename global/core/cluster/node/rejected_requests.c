#include "global/core/cluster/node/rejected_requests.h"

#include "common/core/api/response.h"
#include "global/core/cluster/node/events.h"
#include "global/core/cluster/node/node.h"

#include <assert.h>

/* How long rejections must continue before the alarm is raised, because room often frees up within
 * seconds. */
#define ALARM_AFTER_MS MS_PER_MIN
/* How long without rejections before the alarm is cleared. Edges retry every minute. */
#define CLEAR_AFTER_MS (5 * MS_PER_MIN)

enum limited_table { LIMITED_STREAMS, LIMITED_REPORTS, LIMITED_TABLES };

struct table_state {
    /* Times of the first and the latest rejection. since_mono_ms is 0 if the table is not full. */
    int64_t since_mono_ms, last_mono_ms;
    bool alarm_raised;
};

struct global_rejections {
    uint64_t counts[REJECTION_CAUSES];
    struct table_state tables[LIMITED_TABLES];
};

struct global_rejections *rejections_new(void)
{
    return xcalloc(1, sizeof(struct global_rejections));
}

void rejections_free(struct global *g)
{
    free(node_modules(g)->rejections);
}

const char *rejection_name(enum rejection_cause why)
{
    static const char *const names[REJECTION_CAUSES] = {
        [REJECTED_IDENTITY] = "identity",
        [REJECTED_BAD_REQUEST] = "bad_request",
        [REJECTED_NOT_FOUND] = "not_found",
        [REJECTED_FOREIGN_STREAM] = "foreign_stream",
        [REJECTED_TOO_MANY_STREAMS] = "too_many_streams",
        [REJECTED_TOO_MANY_REPORTS] = "too_many_members",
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
    return node_modules(g)->rejections->counts[why];
}

/* Returns whether the rejection also occurs in normal operation, and therefore does not deserve a
 * warning. */
static bool is_routine(enum rejection_cause why)
{
    return why == REJECTED_NEED_BASE || why == REJECTED_ECHO || why == REJECTED_LINK;
}

static void note_full_table(struct global *g, enum limited_table table)
{
    struct table_state *f = &node_modules(g)->rejections->tables[table];

    f->last_mono_ms = node_now(g).mono_ms;
    if (f->since_mono_ms == 0)
        f->since_mono_ms = node_now(g).mono_ms;
}

void global_count_rejection(struct global *g, struct out *out, const struct engine_request *r,
                            enum rejection_cause why)
{
    const struct identity *id = &r->who.identity;

    node_modules(g)->rejections->counts[why]++;
    if (why == REJECTED_TOO_MANY_STREAMS || why == REJECTED_TOO_MANY_REPORTS)
        note_full_table(g, why == REJECTED_TOO_MANY_STREAMS ? LIMITED_STREAMS : LIMITED_REPORTS);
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
    struct json_writer *w = json_start(out_arena(out));
    struct engine_reply reply;

    global_count_rejection(g, out, r, why);
    json_put_str(w, "error", str_from(rejection_name(why)));
    if (detail != NULL)
        json_put_str(w, "detail", str_from(detail));
    reply = response_json(r->id, status, json_finish(w));
    if (status == 503)
        response_add_header(&reply, "Retry-After", STR("5"));
    out_reply(out, &reply);
}

int64_t rejections_run_alarms(struct global *g, struct out *out)
{
    static const char *const names[] = {
        [LIMITED_STREAMS] = "streams", [LIMITED_REPORTS] = "alerts"};
    int64_t next = TIME_NEVER;

    for (size_t i = 0; i < LIMITED_TABLES; i++) {
        struct table_state *f = &node_modules(g)->rejections->tables[i];
        bool cleared = node_now(g).mono_ms - f->last_mono_ms >= CLEAR_AFTER_MS;

        if (f->since_mono_ms == 0)
            continue;
        if (cleared ? f->alarm_raised
                    : !f->alarm_raised && f->last_mono_ms - f->since_mono_ms >= ALARM_AFTER_MS) {
            node_events(g)->on_table_full(g, names[i], !cleared, out);
            f->alarm_raised = !cleared;
        }
        if (cleared)
            f->since_mono_ms = 0;
        else
            next = min_i64(next, f->last_mono_ms + CLEAR_AFTER_MS);
    }
    return next;
}
