#include "common/cli/plan/live_state.h"

#include "common/base/arrays.h"
#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/cli/lib/am_client.h"
#include "common/cli/lib/json_labels.h"
#include "common/cli/lib/time_args.h"
#include "common/core/model/matcher_contradictions.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/silences/silence_teams.h"

/* Sends a request and returns the list under `key`, which is borrowed from the response. */
static int get_list(const struct cli_http *h, const char *path, const char *key,
                    struct cli_response *response, struct json_object **ret, struct err *err)
{
    *ret = NULL;
    if (cli_http_get(h, path, response, err) < 0 ||
        json_get_array(response->json, key, ret, err) < 0)
        return err->code;
    return *ret != NULL ? 0 : err_set(err, -EIO, "the response has no \"%s\" field", key);
}

/* ---- overrides ---- */

static int read_schedule(const struct cli_http *h, struct json_object *schedule,
                         int64_t from_wall_ms, struct override_vec *ret, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE;
    struct json_object *list;

    if (get_list(h,
                 cli_text("/api/v1/schedules/%s?from=%s", cli_escape(am_text_of(schedule, "name")),
                          cli_timestamp(from_wall_ms)),
                 "overrides", &response, &list, err) < 0)
        return err->code;
    JSON_EACH (list, it) {
        struct str from = STR_EMPTY, until = STR_EMPTY;
        struct override o = {.swap = false};

        if (JSON_GET(schedule, err, INTO("name", &o.schedule)) < 0 ||
            JSON_GET(it.o, err, INTO("id", &o.id), INTO("user", &o.user),
                     INTO("instead_of", &o.instead_of), INTO("swap", &o.swap), INTO("from", &from),
                     INTO("until", &until), INTO("cancelled", &o.cancelled)) < 0 ||
            time_parse(from, &o.starts_wall_ms, err) < 0 ||
            time_parse(until, &o.ends_wall_ms, err) < 0)
            return err->code;
        *VEC_PUSH(ret) = o;
    }
    return 0;
}

int live_read_overrides(const struct cli_http *h, int64_t from_wall_ms, struct override_vec *ret,
                        struct err *err)
{
    struct cli_response response CLEARED_RESPONSE;
    struct json_object *list;

    if (get_list(h, "/api/v1/schedules", "schedules", &response, &list, err) < 0)
        return err_wrap(err, "cannot read the schedules");
    JSON_EACH (list, it) {
        if (read_schedule(h, it.o, from_wall_ms, ret, err) < 0)
            return err_wrap(err, "cannot read the overrides");
    }
    return 0;
}

/* ---- absences ---- */

int live_compare_absences(const struct cli_http *h, const struct comparison *c, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE = {0};
    struct absences all = {0};
    struct json_object *list;

    if (get_list(h, "/api/v1/overrides?absences=true", "absences", &response, &list, err) < 0)
        return err_wrap(err, "cannot read the absences");
    JSON_EACH (list, it) {
        struct absence *a = ARENA_PUSH(h->arena, &all);

        *a = (struct absence){0};
        if (JSON_GET(it.o, err, INTO("id", &a->id), INTO("user", &a->user)) < 0 ||
            time_parse(am_text_of(it.o, "from"), &a->from_wall_ms, err) < 0 ||
            time_parse(am_text_of(it.o, "until"), &a->until_wall_ms, err) < 0)
            return err_wrap(err, "cannot read the absences");
    }
    compare_absences(c, &all);
    return 0;
}

/* ---- open incidents ---- */

static bool read_labels(struct json_object *o, const char *key, struct arena *a, struct labels *ret)
{
    return am_object_of(o, key) != NULL && labels_read_json(am_object_of(o, key), a, ret);
}

/* Returns the team that owns the incident after a reload, by the rules of incident_expected_owner.
 * Returns NULL if the response does not list any of its alerts. */
static const struct team *expected_owner(const struct global_config *c, struct str team,
                                         struct json_object *incident)
{
    const struct team *current = global_config_find_team(c, team), *all = NULL;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct labels labels;

    if (am_flag_of(incident, "reassigned", false) && current != NULL)
        return current;
    if (read_labels(incident, "alarm_labels", a, &labels) ||
        read_labels(incident, "labels", a, &labels))
        return system_alert_team(c, labels);
    JSON_EACH (am_list_of(incident, "members"), it) {
        const struct team *t;

        if (!am_flag_of(it.o, "holds_open", false) || !read_labels(it.o, "labels", a, &labels))
            continue;
        t = team_owner(c, labels);
        if (t == current)
            return current;
        all = all == NULL ? t : team_common_ancestor(all, t);
    }
    return all;
}

/* Increments *unchecked if the node does not provide enough details. */
static int compare_incident(const struct cli_http *h, const struct comparison *c,
                            struct json_object *listed, uint64_t *unchecked, struct err *err)
{
    struct str id = STR_EMPTY, title = STR_EMPTY, team = STR_EMPTY, state = STR_EMPTY;
    struct cli_response response CLEARED_RESPONSE;
    struct plan_report *r = c->report;
    const struct team *owner;
    uint64_t left_out = 0;

    if (cli_http_get(h, cli_text("/api/v1/incidents/%s", cli_escape(am_text_of(listed, "id"))),
                     &response, err) < 0 ||
        JSON_GET(response.json, err, INTO("id", &id), INTO("title", &title), INTO("team", &team),
                 INTO("state", &state), INTO("alerts_left_out", &left_out)) < 0)
        return err->code;
    owner = expected_owner(c->configs[SIDE_NEW], team, response.json);
    if (str_eq_c(state, "resolved") || (owner != NULL && str_eq(owner->name, team)))
        return 0;
    *unchecked += owner == NULL || left_out > 0;
    if (owner != NULL)
        JSON_PUT(plan_report_add(r, PART_INCIDENTS, "%s\t%s\t%s\t%s",
                                 plan_report_quote(r, str_sub(id, 0, 8)),
                                 plan_report_quote(r, title), plan_report_quote(r, team),
                                 plan_report_quote(r, owner->name)),
                 KV("id", id), KV("title", title), KV("old", team), KV("new", owner->name));
    return 0;
}

int live_compare_incidents(const struct cli_http *h, const struct comparison *c, struct err *err)
{
    uint64_t matching = 0, unchecked;
    struct json_object *list;

    plan_report_checked(c->report, PART_INCIDENTS);
    if (c->configs[SIDE_OLD]->ownership_hash == c->configs[SIDE_NEW]->ownership_hash)
        return 0;

    struct cli_response response CLEARED_RESPONSE;

    if (get_list(h, "/api/v1/incidents?state=open&limit=10000", "incidents", &response, &list,
                 err) < 0 ||
        json_get_u64(response.json, "matching", &matching, err) < 0)
        return err_wrap(err, "cannot read the open incidents");
    unchecked = (uint64_t)max_i64(0, (int64_t)(matching - json_object_array_length(list)));
    JSON_EACH (list, it) {
        if (compare_incident(h, c, it.o, &unchecked, err) < 0)
            return err_wrap(err, "cannot read an open incident");
    }
    if (unchecked > 0)
        (void)plan_report_add(
            c->report, PART_NOTES,
            "The node did not list all alerts of %lu open incident%s, so the list of "
            "owner changes may be inaccurate.",
            unchecked, unchecked == 1 ? "" : "s");
    return 0;
}

/* ---- silences ---- */

static struct str declarer(const struct team *t)
{
    return t->declared_in != NULL ? t->declared_in->team->name : STR_EMPTY;
}

/* Returns whether the other configuration gives the team the same alerts to own. */
static bool keeps_scope(const struct team *t, const struct global_config *other)
{
    const struct team *same = global_config_find_team(other, t->name);
    bool equal = same != NULL && same->depth == t->depth && same->owns.n == t->owns.n &&
                 str_eq(declarer(same), declarer(t));

    for (size_t i = 0; equal && i < t->owns.n; i++)
        equal = matcher_eq(&t->owns.v[i], &same->owns.v[i]);
    return equal;
}

/* Returns false only if it is certain that no alert matches all three lists. */
static bool may_overlap(const struct matchers *x, const struct matchers *y,
                        const struct matchers *z)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct matchers *lists[] = {x, y, z};
    struct matchers all = {.v = ARENA_ARRAY(a, struct matcher, x->n + y->n + z->n)};

    for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
        for (size_t k = 0; k < lists[i]->n; k++)
            all.v[all.n++] = lists[i]->v[k];
    }
    return matchers_contradiction(&all, a).n == 0;
}

struct scopes {
    bool *changed[SIDES]; /* By team index. */
};

/* Returns whether team `t` of the new configuration can own an alert that the silence covered. */
static bool gets_covered_alerts(const struct comparison *c, const struct scopes *scopes,
                                const bool *covered, const struct matchers *silence,
                                const struct team *t)
{
    const struct global_config *old = c->configs[SIDE_OLD];

    for (const struct team *was = old->teams; was < old->teams + old->teams_n; was++) {
        /* An alert moves only away from a team whose scope changes, or to a team whose scope
         * changes and that takes precedence. */
        bool may_move = str_eq(was->name, t->name) || scopes->changed[SIDE_OLD][was->index] ||
                        (scopes->changed[SIDE_NEW][t->index] &&
                         t->rank < global_config_find_team(c->configs[SIDE_NEW], was->name)->rank);

        if (covered[was->index] && may_move && may_overlap(silence, &was->owns, &t->owns))
            return true;
    }
    return false;
}

/* The node lists the teams that a silence covers, unless it covers all of them. */
static struct labels team_record(struct json_object *teams, struct arena *a)
{
    struct buf names = BUF_EMPTY;

    if (teams == NULL)
        return (struct labels){0};
    buf_add_str(&names, STR(SILENCE_TEAMS_NONE));
    JSON_EACH (teams, it) {
        if (json_object_is_type(it.o, json_type_string))
            buf_add_fmt(&names, "," STR_FMT, STR_ARG(json_str(it.o)));
    }
    return labels_with(a, (struct labels){0}, STR(SILENCE_TEAMS), buf_take(&names, a));
}

static void report_silence(const struct comparison *c, const struct silence *s, struct str matchers,
                           const bool *lost)
{
    const struct global_config *new = c->configs[SIDE_NEW];
    struct buf names CLEARED = BUF_EMPTY;
    struct plan_report *r = c->report;
    struct json_writer *w;

    for (size_t i = 0; i < new->teams_n; i++) {
        if (lost[i])
            buf_add_fmt(&names, "%s%s", names.n > 0 ? ", " : "",
                        plan_report_quote(r, new->teams[i].name));
    }
    if (names.n == 0)
        return;
    w = plan_report_add(r, PART_SILENCES,
                        "Silence %s by %s for %s stops suppressing any alerts that belong to these "
                        "teams: %s.",
                        plan_report_quote(r, s->id), plan_report_quote(r, s->created_by),
                        plan_report_quote(r, matchers), names.p);
    JSON_PUT(w, KV("id", s->id), KV("created_by", s->created_by), KV("matchers", matchers));
    json_key_array(w, "teams");
    for (size_t i = 0; i < new->teams_n; i++) {
        if (lost[i])
            json_add_str(w, new->teams[i].name);
    }
    json_close_array(w);
}

static int compare_silence(const struct comparison *c, const struct scopes *scopes,
                           struct json_object *o, struct err *err)
{
    const struct global_config *new = c->configs[SIDE_NEW];
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str state = STR_EMPTY, text = STR_EMPTY, site = STR_EMPTY;
    struct silence s = {.id = STR_EMPTY};
    struct json_object *teams = NULL;
    struct matchers matchers = {0};
    const bool *was_covered, *is_covered;
    bool *lost = ARENA_ARRAY(a, bool, new->teams_n);

    if (JSON_GET(o, err, INTO("id", &s.id), INTO("created_by", &s.created_by),
                 INTO("state", &state), INTO("matchers", &text), INTO_ARRAY("teams", &teams),
                 INTO("granted_site", &site)) < 0)
        return err->code;
    if (str_eq_c(state, "expired"))
        return 0;
    /* Without its matchers, the silence is assumed to match every alert. */
    if (matchers_parse(text, MATCHER_UTF8, a, &matchers, NULL) < 0)
        matchers_clear(&matchers);
    s.annotations = team_record(teams, a);
    s.sets = &matchers;
    s.sets_n = 1;
    if (site.n > 0)
        silence_record_site(&s, NULL, c->configs[SIDE_OLD], a);
    was_covered = silence_teams(c->configs[SIDE_OLD], &s, a);
    is_covered = silence_teams(new, &s, a);
    for (size_t i = 0; i < new->teams_n; i++)
        lost[i] = !is_covered[i] &&
                  gets_covered_alerts(c, scopes, was_covered, &matchers, &new->teams[i]);
    report_silence(c, &s, text, lost);
    matchers_clear(&matchers);
    return 0;
}

int live_compare_silences(const struct cli_http *h, const struct comparison *c, struct err *err)
{
    struct cli_response response CLEARED_RESPONSE;
    struct json_object *list;
    struct scopes scopes;

    plan_report_checked(c->report, PART_SILENCES);
    for (enum side side = 0; side < SIDES; side++) {
        const struct global_config *config = c->configs[side];

        scopes.changed[side] = ARENA_ARRAY(h->arena, bool, config->teams_n);
        for (size_t i = 0; i < config->teams_n; i++)
            scopes.changed[side][i] = !keeps_scope(&config->teams[i], c->configs[1 - side]);
    }
    if (get_list(h, "/api/v1/silences", "silences", &response, &list, err) < 0)
        return err_wrap(err, "cannot read the silences");
    JSON_EACH (list, it) {
        if (compare_silence(c, &scopes, it.o, err) < 0)
            return err_wrap(err, "cannot read the silences");
    }
    return 0;
}
