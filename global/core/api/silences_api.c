/* Requests and responses follow Alertmanager's format, so clients such as amtool, karma and Grafana
 * work unchanged. */
#include "global/core/api/silences_api.h"
#include "global/core/api/access/authorize.h"
#include "global/core/api/access/sessions.h"

#include "common/core/api/silence_json.h"
#include "common/core/calendar/recurring.h"
#include "common/core/model/matcher_contradictions.h"
#include "common/core/model/tombstone.h"
#include "common/core/mute/silence_check.h"
#include "common/core/sharing/snapshot.h"
#include "global/core/api/silence_warnings.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/permissions.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/incidents/silences/silences.h"
#include "global/core/incidents/silences/team_scope_matchers.h"
#include "global/core/views/sharing/local_alerts.h"

#define COMPONENT "silence"

/* Returns the silence ID, which is the last segment of the request path. */
static struct str id_from_path(const struct engine_request *r)
{
    struct str path = r->path;

    while (path.n > 0 && path.p[path.n - 1] == '/')
        path.n--;
    for (size_t n = path.n; n > 0; n--) {
        if (path.p[n - 1] == '/')
            return str_sub(path, n, path.n);
    }
    return path;
}

void global_silences_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *a = out_arena(out);
    struct http_params q = http_query_parse(r->query, a);
    const struct silence *const *v;
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w = {.out = &b};
    struct matchers filter;
    struct err err;
    size_t n;

    if (api_params_matchers(&q, "filter", MATCHER_FALLBACK, a, &filter, &err) < 0) {
        api_reply_string(out, r, 400, arena_str(a, str_from(err.text)));
        return;
    }
    n = silence_set_query(
        global_silences_set(g),
        &(struct silence_query){.states = api_silence_states(&q), .filter = &filter}, node_now(g),
        a, &v);
    json_open_array(&w);
    for (size_t i = 0; i < n; i++)
        api_silence_write(&w, v[i], node_now(g));
    json_close_array(&w);
    api_reply(out, r, 200, buf_str(&b));
    matchers_clear(&filter);
}

void global_silence_show(struct global *g, const struct engine_request *r, struct out *out)
{
    api_silence_reply(silence_set_find(global_silences_set(g), id_from_path(r)), r, node_now(g),
                      out);
}

static void log_change(const struct silence_change *c, struct out *out)
{
    struct buf b CLEARED = BUF_UP_TO(KIB(1));

    matchers_add_text(&b, &c->silence->sets[0]);
    OUT_LOG(out, LOG_INFO, COMPONENT, c->created ? "silence created" : "silence updated",
            KV("id", c->silence->id), KV("created_by", c->silence->created_by),
            KV("matchers", buf_str(&b)),
            KV("replaces", c->expired != NULL ? c->expired->id : STR_EMPTY));
}

static void reply_stored(struct global *g, const struct engine_request *r, struct str json,
                         struct out *out)
{
    struct engine_reply reply = api_make_reply(out_arena(out), r, 200, json);

    global_reply_stored(g, out, &reply);
}

/* Validates the silence. Returns the error message, or an empty string if the silence is valid. */
static struct str validation_error(const struct global *g, const struct silence *s, struct arena *a)
{
    const char *message;
    struct err err;

    if (global_silence_too_large(s))
        return STR("the silence is too large; shorten the comment or use fewer matchers");
    if (silence_is_too_complex(s, FILTER_REGEX_SIZE_MAX))
        return STR(MATCHERS_TOO_COMPLEX);
    message = api_silence_validate(s, node_now(g));
    if (message != NULL)
        return str_from(message);
    if (silence_repeat_check(s, &node_context(g)->zones, &err) < 0)
        return arena_str(a, str_from(err.text));
    return STR_EMPTY;
}

static bool has_any_team(const struct global *g, struct subject login, struct arena *a)
{
    const bool *authorized = login_authorized_teams(node_config(g), login, a);

    for (size_t i = 0; i < node_config(g)->teams_n; i++) {
        if (authorized[i])
            return true;
    }
    return false;
}

struct str global_silence_edit_error(const struct global *g, const struct silence *s,
                                     struct str_list sites, const bool *authorized, struct arena *a)
{
    if (silence_is_within(node_config(g), s, authorized) ||
        str_is_among(silence_granted_site(s), sites.v, sites.n))
        return STR_EMPTY;
    return arena_fmt(
        a,
        "you cannot edit this silence by " STR_FMT
        " because it covers teams that you are not a member of; create a new silence instead",
        STR_ARG(s->created_by));
}

struct str site_grant_hint(const struct global *g, const struct silence *s, struct arena *a)
{
    struct str_list sites = subject_sites(node_config(g), silence_author(node_config(g), s), a);

    if (sites.n == 0 || silence_granted_site(s).n > 0)
        return STR_EMPTY;
    return arena_fmt(a,
                     "to silence the alerts of any team at one of your sites, create a silence "
                     "with a matcher such as site=\"" STR_FMT "\"",
                     STR_ARG(sites.v[0]));
}

static struct str other_teams_error(const struct global *g, const struct silence *s,
                                    struct arena *a)
{
    const struct global_config *c = node_config(g);

    if (c->access != NULL)
        return arena_fmt(
            a,
            "you can only silence your own teams' alerts, and these matchers select "
            "only alerts of other teams; " STR_FMT,
            STR_ARG(missing_role_error(c, s->created_by, ROLE_RESPONDER,
                                       team_owner(c, snapshot_fixed_labels(&s->sets[0], a)), a)));
    return arena_fmt(a,
                     "you can only silence your own teams' alerts, and these matchers select "
                     "only alerts of teams that " STR_FMT " is not a member of",
                     STR_ARG(s->created_by));
}

static bool matches_reassigned_incident(const struct global *g, const struct silence *s)
{
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        const struct team *team = i->facts.resolved ? NULL : incident_assigned_team(g, i);
        const struct report *report;

        if (team == NULL || !silence_covers_team(node_config(g), s, team))
            continue;
        if (i->system != NULL && matchers_match(&s->sets[0], i->system->labels))
            return true;
        TAILQ_FOREACH (report, &i->holding, holding_link) {
            if (matchers_match(&s->sets[0], report->s.labels))
                return true;
        }
    }
    return false;
}

/* Returns the reason why the author may not create or edit the silence, or an empty string if it is
 * allowed. */
static struct str permission_error(const struct global *g, const struct silence *s, struct arena *a)
{
    const struct silence *old = silence_set_find(global_silences_set(g), s->id);
    struct subject author = silence_author(node_config(g), s);
    struct str_list sites = subject_sites(node_config(g), author, a);
    struct str error = STR_EMPTY;
    struct matchers *sets;
    size_t n;

    if (!has_any_team(g, author, a) && sites.n == 0)
        return arena_fmt(
            a,
            "permission denied: " STR_FMT
            " is not a member of any team; add the user to a team's \"members\" in global.yml",
            STR_ARG(s->created_by));
    if (!has_any_team(g, author, a) && silence_granted_site(s).n == 0)
        return arena_fmt(a, "permission denied: " STR_FMT, STR_ARG(site_grant_hint(g, s, a)));
    if (old != NULL)
        error = global_silence_edit_error(g, old, sites,
                                          login_authorized_teams(node_config(g), author, a), a);
    if (error.n > 0)
        return error;
    if (!silence_scope(node_config(g), silence_teams(node_config(g), s, a), &s->sets[0], a, &sets,
                       &n) ||
        n > 0 || matches_reassigned_incident(g, s))
        return STR_EMPTY;
    if (silence_scope(node_config(g), login_authorized_teams(node_config(g), author, a),
                      &s->sets[0], a, &sets, &n) &&
        n == 0)
        return join_warnings(other_teams_error(g, s, a), site_grant_hint(g, s, a), a);
    return STR("this silence was created for other teams and cannot be extended to more teams; "
               "create a new silence");
}

/* Returns the existing silence that posting `s` would edit, or NULL. Posting the ID of an expired
 * silence creates a new silence. */
static const struct silence *find_edited_silence(const struct global *g, const struct silence *s)
{
    const struct silence *old = silence_set_find(global_silences_set(g), s->id);

    return old != NULL && silence_state(old, node_now(g)) != SILENCE_EXPIRED ? old : NULL;
}

bool global_silence_read(struct global *g, const struct engine_request *r, struct silence *ret,
                         struct out *out)
{
    struct arena *a = out_arena(out);
    struct api_error error;
    struct silence s;
    struct str reason;
    struct err err;
    int status = 400;

    if (api_silence_parse(r, a, &s, &error) < 0) {
        api_reply_error(out, r, &error);
        return false;
    }
    /* Ignore createdBy in the body, because permissions depend on the login. */
    silence_set_author(&s, request_subject(r), a);
    silence_record_site(&s, find_edited_silence(g, &s), node_config(g), a);
    silence_record_teams(&s, find_edited_silence(g, &s), node_config(g), a);
    reason = validation_error(g, &s, a);
    if (reason.n == 0 && silence_copy_checked(&s, false, a, ret, &err) < 0)
        reason = arena_str(a, str_from(err.text));
    if (reason.n > 0) {
        api_reply_string(out, r, 400, reason);
        return false;
    }
    reason = matchers_contradiction(&ret->sets[0], a);
    if (reason.n == 0) {
        reason = permission_error(g, ret, a);
        status = 403;
    }
    if (reason.n == 0)
        return true;
    api_reply_string(out, r, status, reason);
    silence_clear(ret);
    return false;
}

static struct str other_teams_warning(const struct global *g, const struct silence *s,
                                      size_t local_others, struct arena *a)
{
    struct str teams =
        labels_get(s->annotations,
                   silence_granted_site(s).n > 0 ? STR(SILENCE_SITE_TEAMS) : STR(SILENCE_TEAMS));
    size_t others = 0;

    if (silence_has_team_record(s))
        (void)global_silences_count(g, s, &others);
    others += local_others;
    if (others == 0)
        return STR_EMPTY;
    return join_warnings(
        arena_fmt(
            a,
            "%zu matching %s not silenced, because this silence covers only these teams: " STR_FMT,
            others, others == 1 ? "alert is" : "alerts are", STR_ARG(teams)),
        site_grant_hint(g, s, a), a);
}

/* Returns all warnings for the author of the silence as one string, which may be empty. */
static struct str collect_warnings(const struct global *g, const struct silence *s, struct arena *a)
{
    struct local_matches local = local_alerts_match(g, s);
    struct str warning = join_warnings(other_teams_warning(g, s, local.others, a),
                                       silence_match_warning(g, s, &local, a), a);

    if (global_silence_applies_at_edges(g, s))
        return warning;
    return join_warnings(warning,
                         STR("this silence stops pages from the global tier but not notifications "
                             "from the edges, because it is too complex to convert into matchers "
                             "for the edges; use more specific matchers"),
                         a);
}

/* Handles an edit that removes the recurrence annotations from a silence, which happens with
 * clients that do not know them, such as amtool. Such an edit changes only the current occurrence,
 * so this function prepares a separate silence for the next occurrence in *ret. Returns false if no
 * separate silence is needed or it cannot be built. */
static bool prepare_next_occurrence(struct global *g, const struct silence *s, struct arena *a,
                                    struct silence *ret)
{
    const struct silence *old = find_edited_silence(g, s);
    struct silence next;

    if (old == NULL || !silence_repeats(old) || silence_repeats(s))
        return false;
    next = silence_repeat_next(old, &node_context(g)->zones,
                               (struct now){.wall_ms = old->ends_wall_ms}, a);
    next.id = STR_EMPTY;
    return silence_copy_checked(&next, false, a, ret, NULL) == 0;
}

/* Stores and then clears `next`, the silence for the next occurrence of a recurring silence. Call
 * it after the current occurrence has been edited. Returns a warning for the user who made the
 * edit. */
static struct str store_next_occurrence(struct global *g, struct silence *next, struct out *out)
{
    struct arena *a = out_arena(out);
    struct silence_change change;
    struct err err;
    int rc = silence_set_put(global_silences_set(g), next, node_now(g), global_silences_rand(g),
                             &change, &err);

    silence_clear(next);
    if (rc < 0)
        return arena_fmt(a, "the next occurrence of the silence could not be scheduled: %s",
                         err.text);
    log_change(&change, out);
    global_silences_changed(g, change.silence, true, out);
    return arena_fmt(
        a,
        "only the current occurrence was changed; the silence repeats with its original settings "
        "at " STR_FMT,
        STR_ARG(zone_rfc3339(a, labels_get(change.silence->annotations, STR(REPEAT_ZONE)),
                             change.silence->starts_wall_ms,
                             zones_of_templates(&node_context(g)->zones))));
}

void global_silences_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *a = out_arena(out);
    struct silence_change change;
    const struct silence *stored;
    struct silence s, next;
    struct str id, warning;
    struct err err;
    bool recurs;
    int rc;

    if (!pending_write_may_begin(g, r, out) || !global_silence_read(g, r, &s, out))
        return;
    recurs = prepare_next_occurrence(g, &s, a, &next);
    if (recurs) /* M10: the previous version had no end. */
        s.latest_end_wall_ms = node_now(g).wall_ms + TOMBSTONE_KEPT_MS;
    rc = silence_set_put(global_silences_set(g), &s, node_now(g), global_silences_rand(g), &change,
                         &err);
    silence_clear(&s);
    if (rc < 0) {
        if (recurs)
            silence_clear(&next);
        api_reply_string(out, r, api_silence_error_status(rc), arena_str(a, str_from(err.text)));
        return;
    }
    id = arena_str(a, change.silence->id);
    log_change(&change, out);
    if (change.expired != NULL)
        global_silences_changed(g, change.expired, false, out);
    global_silences_changed(g, change.silence, change.created && change.expired == NULL, out);
    if (change.expired != NULL) /* Make sure that the replaced silence does not recur. */
        (void)global_silences_expire(g, arena_str(a, change.expired->id), out);
    stored = silence_set_find(global_silences_set(g), id);
    warning = collect_warnings(g, stored, a);
    if (recurs)
        warning = join_warnings(warning, store_next_occurrence(g, &next, out), a);
    reply_stored(g, r, api_silence_created_json(id, warning, a), out);
}

bool global_silence_may_expire(const struct global *g, const struct engine_request *r,
                               const struct silence *s)
{
    const struct global_config *c = node_config(g);
    struct subject user = request_subject(r);

    return c->access == NULL || subject_role(c, user, NULL) >= ROLE_RESPONDER ||
           subject_has_site(c, user, silence_granted_site(s));
}

void global_silence_delete(struct global *g, const struct engine_request *r, struct out *out)
{
    const struct silence *s;

    if (!pending_write_may_begin(g, r, out))
        return;
    s = silence_set_find(global_silences_set(g), id_from_path(r));
    if (s == NULL) {
        api_reply_empty(out, r, 404);
        return;
    }
    if (!global_silence_may_expire(g, r, s)) {
        api_reply_string(
            out, r, 403,
            missing_role_error(node_config(g), r->who.user, ROLE_RESPONDER, NULL, out_arena(out)));
        return;
    }
    s = global_silences_expire(g, id_from_path(r), out);
    if (s != NULL) {
        OUT_LOG(out, LOG_INFO, COMPONENT, "silence expired", KV("id", s->id),
                KV("created_by", s->created_by), KV("by", r->who.user));
    }
    reply_stored(g, r, STR_EMPTY, out);
}

void global_silences_put_matching(struct json_writer *w, const struct global *g, struct labels l,
                                  enum alert_origin origin, const struct team *assigned)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct silence *const *v;
    size_t n = global_silences_match(g, l, origin, assigned, a, &v);

    json_key_array(w, "silenced_by");
    for (size_t i = 0; i < n; i++)
        JSON_OBJECT(w, KV("id", v[i]->id), KV("created_by", v[i]->created_by),
                    KV("comment", v[i]->comment), KV_TIME("ends_at", v[i]->ends_wall_ms));
    json_close_array(w);
}
