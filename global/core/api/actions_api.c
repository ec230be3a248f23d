/* Validates requests for incident actions and applies them. The response is 200 once the paging
 * node has also received the action, or 202 if the action is still in transit. */
#include "global/core/api/actions_api.h"
#include "global/core/api/access/sessions.h"

#include "common/base/json/json_fields.h"
#include "common/core/model/incident_actions.h"
#include "global/core/api/access/authorize.h"
#include "global/core/api/reassign_warning.h"
#include "global/core/api/response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/config/permissions.h"
#include "global/core/incidents/lifecycle/requests.h"
#include "global/core/incidents/lifecycle/write_confirmation.h"
#include "global/core/incidents/paging/ack_links.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/record/action_log.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident.h"

/* Parses the comment in the request body into ret->text. See request_read_comment. */
static bool read_comment(const struct global *g, const struct engine_request *r, size_t min,
                         struct incident_action *ret, struct out *out)
{
    struct str comment;

    if (!request_read_comment(r->id, r->body, min, ACTION_TEXT_MAX, &comment, out))
        return false;
    str_copy(ret->text, sizeof(ret->text), link_comment(g, comment, out));
    return true;
}

static struct incident_action init_action(const struct engine_request *r,
                                          enum incident_action_kind kind)
{
    struct incident_action d = {.at_wall_ms = 0};

    str_copy(d.what, sizeof(d.what), str_from(action_kind_name(kind)));
    str_copy(d.by, sizeof(d.by), r->who.user);
    return d;
}

/* Sends a request through the gate, and responds to it. */
static void submit(struct global *g, const struct engine_request *r, struct incident *i,
                   struct incident_action *d, struct out *out)
{
    const struct json_view *o = NULL;
    struct str urgency = STR_EMPTY;
    struct err err;

    if (r->body.n > 0 && json_view_parse_object(r->body, out_arena(out), &o, NULL) == 0 &&
        (JSON_GET(o, NULL, INTO("urgency", &urgency)) < 0 ||
         (urgency.n > 0 && !str_eq_c(urgency, "high")))) {
        out_reply_error(
            out, r->id, 400,
            "\"urgency\" must be \"high\", because a request can only raise the urgency");
        return;
    }
    d->urgent = urgency.n > 0;
    if (request_check(g, i, d, &err) < 0) {
        out_reply_error(out, r->id, 409, "%s", err.text);
    } else if (pending_write_may_begin(g, r, out)) {
        struct str warning = reassign_warning(g, i, d, out_arena(out));

        request_apply(g, i, d, out);
        action_answer_later(g, r->id, i, d, warning);
    }
}

void incident_post_note(struct global *g, const struct engine_request *r, struct incident *i,
                        struct out *out)
{
    struct incident_action d = init_action(r, ACTION_NOTE);

    if (read_comment(g, r, 1, &d, out) && pending_write_may_begin(g, r, out)) {
        (void)action_record(g, i, &d, out);
        action_answer_later(g, r->id, i, &d, STR_EMPTY);
    }
}

void incident_post_escalate(struct global *g, const struct engine_request *r, struct incident *i,
                            struct out *out)
{
    struct incident_action d = init_action(r, ACTION_ESCALATED);

    if (read_comment(g, r, 0, &d, out))
        submit(g, r, i, &d, out);
}

/* Parses the action's target, which must be exactly one configured user, schedule or team. Responds
 * with 400 and returns false otherwise. */
static bool read_target(const struct global *g, const struct engine_request *r,
                        struct incident_action *ret, struct out *out)
{
    const struct json_view *o = NULL;
    struct str names[3] = {STR_EMPTY, STR_EMPTY, STR_EMPTY};
    static const char *const kinds[] = {"user", "schedule", "team"};
    size_t given = 0;
    bool ok = json_view_parse_object(r->body, out_arena(out), &o, NULL) == 0 &&
              JSON_GET(o, NULL, INTO("user", &names[0]), INTO("schedule", &names[1]),
                       INTO("team", &names[2])) == 0;

    for (size_t n = 0; ok && n < ARRAY_SIZE(names); n++) {
        if (names[n].n == 0)
            continue;
        given++;
        str_copy(ret->target_kind, sizeof(ret->target_kind), str_from(kinds[n]));
        str_copy(ret->name, sizeof(ret->name), names[n]);
        ok = names[n].n < sizeof(ret->name);
    }
    if (!ok || given != 1) {
        out_reply_error(
            out, r->id, 400,
            "the request body must specify exactly one of \"user\", \"schedule\" or \"team\"");
        return false;
    }
    if (targets_exist(node_config(g), ret->target_kind, str_from(ret->name)))
        return true;
    out_reply_error(out, r->id, 400, "%s \"%s\" is not defined in global.yml", ret->target_kind,
                    ret->name);
    return false;
}

void incident_post_responders(struct global *g, const struct engine_request *r, struct incident *i,
                              struct out *out)
{
    struct incident_action d = init_action(r, ACTION_RESPONDER);

    if (read_comment(g, r, 0, &d, out) && read_target(g, r, &d, out))
        submit(g, r, i, &d, out);
}

/* Returns whether the requesting user may reassign the incident, and responds with 403 if not. The
 * user must be authorized for the current team or for the new team, or must be assigning the
 * incident to themselves. With an `access` section, the router has already required the first. */
static bool may_reassign(const struct global *g, const struct engine_request *r,
                         const struct incident *i, const struct incident_action *d, struct out *out)
{
    const struct team *to = strcmp(d->target_kind, "team") == 0
                                ? global_config_find_team(node_config(g), str_from(d->name))
                                : NULL;

    if (login_is_authorized(node_config(g), request_subject(r), i->team) ||
        (to != NULL ? login_is_authorized(node_config(g), request_subject(r), to)
                    : str_eq_c(r->who.user, d->name)))
        return true;
    out_reply_error(out, r->id, 403,
                    "permission denied: " STR_FMT
                    " is not a member of team %s or any of its parent teams",
                    STR_ARG(r->who.user), i->facts.shared.team_name);
    return false;
}

void incident_post_reassign(struct global *g, const struct engine_request *r, struct incident *i,
                            struct out *out)
{
    struct incident_action d = init_action(r, ACTION_REASSIGNED);

    if (!read_comment(g, r, 0, &d, out) || !read_target(g, r, &d, out))
        return;
    if (strcmp(d.target_kind, "schedule") == 0)
        out_reply_error(out, r->id, 400,
                        "an incident can be reassigned to a team or a user, but not to a schedule");
    else if (i->facts.resolved || may_reassign(g, r, i, &d, out))
        submit(g, r, i, &d, out);
}

/* ---- the choices that a user has ---- */

void action_targets_list(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct global_config *c = node_config(g);
    struct json_writer *w = response_begin(out);

    json_key_array(w, "users");
    for (size_t n = 0; n < c->users_n; n++)
        json_add_str(w, c->users[n].user.name);
    json_close_array(w);
    json_key_array(w, "schedules");
    for (size_t n = 0; n < c->schedules_n; n++)
        json_add_str(w, c->schedules[n].name);
    json_close_array(w);
    json_key_array(w, "teams");
    for (size_t n = 0; n < c->teams_n; n++)
        json_add_str(w, c->teams[n].name);
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}

/* Returns the first site with firing alerts for which the user has a grant, or "". */
static struct str granted_site(const struct global *g, struct subject user,
                               const struct incident *i, struct arena *a)
{
    struct str_list granted = subject_sites(node_config(g), user, a);

    for (const struct report *r = NULL;
         granted.n > 0 && (r = firing_index_next_alert_site(i, r)) != NULL;) {
        struct str site = report_site(r);

        if (str_is_among(site, granted.v, granted.n))
            return site;
    }
    return STR_EMPTY;
}

void actions_put_denied(struct json_writer *w, struct global *g, const struct engine_request *r,
                        const struct incident *i, struct arena *a)
{
    bool is_responder = login_is_authorized(node_config(g), request_subject(r), i->team);
    struct str site = is_responder ? STR_EMPTY : granted_site(g, request_subject(r), i, a);

    json_put_nonempty(w, "silence_site", site);
    json_key_object(w, "denied");
    for (const struct incident_verb *v = incident_verbs; v->name != NULL; v++) {
        /* The key of a page link takes the place of a missing role. */
        if (!v->by_link || link_key(r).n == 0)
            response_put_denial(w, g, r, v->name, "POST",
                                arena_fmt(a, "/api/v1/incidents/%s/%s", i->id, v->name), a);
    }
    response_put_denial(w, g, r, "attach", "POST",
                        arena_fmt(a, "/api/v1/incidents/%s/attach", i->id), a);
    response_put_denial(w, g, r, "update", "POST",
                        arena_fmt(a, "/api/v1/incidents/%s/update", i->id), a);
    /* A silence applies only to the alerts of its author's teams and sites. */
    if (!is_responder && site.n == 0)
        json_put_str(w, "silence",
                     missing_role_error(node_config(g), r->who.user, ROLE_RESPONDER, i->team, a));
    json_close_object(w);
}
