#include "global/core/api/manual_incidents_api.h"

#include "common/core/api/response.h"
#include "global/core/api/incident_response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/causes/attach.h"
#include "global/core/incidents/lifecycle/manual_incidents.h"
#include "global/core/incidents/lifecycle/requests.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/manual_request.h"

/* ---- Responses ---- */

static void answer(struct global *g, uint64_t request_id, const struct incident *i,
                   enum write_outcome outcome, bool created, struct out *out)
{
    struct incident_action d;
    struct err err;
    struct json_writer *w;

    if (outcome == WRITE_NOT_STORED || i == NULL) {
        out_reply_not_stored(out, request_id);
        return;
    }
    w = response_begin(out);
    JSON_PUT(w, KV("created", created), kv_bool("replicated", outcome == WRITE_CONFIRMED));
    incident_view_fields(w, g, i);
    if (created && !incident_acked(i) && request_check_creation(g, i->system, &d, &err) == 0)
        JSON_PUT(w, KV("paging", d.recipients));
    out_reply_json(out, request_id, outcome == WRITE_CONFIRMED ? 200 : 202, json_finish(w));
}

static void answer_created(struct global *g, uint64_t request_id, const struct incident *i,
                           enum write_outcome outcome, struct out *out)
{
    answer(g, request_id, i, outcome, true, out);
}

static void answer_repeated(struct global *g, uint64_t request_id, const struct incident *i,
                            enum write_outcome outcome, struct out *out)
{
    answer(g, request_id, i, outcome, false, out);
}

/* ---- Checks, each of which responds with an error and returns false if it fails ---- */

static bool check_recipient(struct global *g, const struct engine_request *r,
                            const struct system_alert *alert, struct out *out)
{
    struct manual_recipient to = manual_recipient_of(alert->labels);
    struct incident_action d;
    struct err err;

    if (!targets_exist(node_config(g), to.kind, to.name)) {
        out_reply_error(out, r->id, 400, "%s \"" STR_FMT "\" is not defined in global.yml", to.kind,
                        STR_ARG(to.name));
        return false;
    }
    if (request_check_creation(g, alert, &d, &err) < 0) {
        out_reply_error(out, r->id, 409, "%s", err.text);
        return false;
    }
    return true;
}

static bool check_limit(const struct global *g, const struct engine_request *r, struct out *out)
{
    if (manual_incidents_open_count(g) < MANUAL_OPEN_MAX)
        return true;
    OUT_LOG(out, LOG_WARN, "api", "manual incident rejected because too many are open",
            KV("user", r->who.user), KV("limit", MANUAL_OPEN_MAX));
    out_reply_error(out, r->id, 429,
                    "too many manual incidents are open (maximum %d); resolve some of them first",
                    MANUAL_OPEN_MAX);
    return false;
}

/* ---- The endpoint ---- */

void manual_incident_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str unique = arena_fmt(out_arena(out), "%s\n%s\n%lu", node_name(g),
                                  node_context(g)->boot, actions_next_number(g));
    struct manual_request request;
    struct incident *i;
    struct err err;

    if (manual_request_parse(r->body, r->who.user, unique, out_arena(out), &request, &err) < 0) {
        out_reply_error(out, r->id, 400, "%s", err.text);
        return;
    }
    if (!pending_write_may_begin(g, r, out))
        return;
    i = manual_incident_find(g, &request);
    if (i != NULL) {
        creation_answer_later(g, r->id, i, answer_repeated, out);
    } else if (check_recipient(g, r, &request.alert, out) && check_limit(g, r, out)) {
        i = manual_incident_create(g, &request, out);
        if (request.is_cause)
            cause_acknowledge(g, i, r->who.user, out);
        creation_answer_later(g, r->id, i, answer_created, out);
    }
}
