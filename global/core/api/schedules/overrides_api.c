#include "global/core/api/schedules/overrides_api.h"

#include "common/base/json/json_fields.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/api/http_params.h"
#include "common/core/api/misnamed_fields.h"
#include "common/core/api/response.h"
#include "global/core/api/access/schedule_owners.h"
#include "global/core/api/access/sessions.h"
#include "global/core/api/schedules/schedules_api.h"
#include "global/core/api/schedules/substitutes.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/pending_writes.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/permissions.h"
#include "global/core/oncall/absences.h"
#include "global/core/oncall/override_notices.h"

#include <errno.h>

#define GROUPS_LISTED_MAX 50

/* ---- Reading an override ---- */

static bool check_permission(const struct global *g, const struct engine_request *r,
                             const struct schedule *s, struct out *out)
{
    struct str error = override_denial(g, r, s, out_arena(out));

    if (error.n > 0)
        out_reply_error(out, r->id, 403, STR_FMT, STR_ARG(error));
    return error.n == 0;
}

static bool is_member(const struct team *t, struct str user)
{
    for (size_t i = 0; i < t->members.n; i++) {
        if (str_eq(t->members.v[i], user))
            return true;
    }
    return false;
}

/* Returns why the requester may not book or cancel an absence without overrides, or "". */
static struct str absence_denial(const struct global *g, const struct engine_request *r,
                                 const char *user, struct arena *a)
{
    const struct global_config *c = node_config(g);
    const struct person *p = global_config_find_user(c, str_from(user));
    const bool *teams = login_authorized_teams(c, request_subject(r), a), *schedules;

    if (p == NULL || str_eq_c(r->who.user, user))
        return STR_EMPTY;
    for (const struct team *t = c->teams; t < c->teams + c->teams_n; t++) {
        if (teams[t->index] && (t == c->root || is_member(t, p->user.name)))
            return STR_EMPTY;
    }
    schedules = schedules_of_user(c, overrides_all(g), p, a);
    for (size_t i = 0; i < c->schedules_n; i++) {
        if (schedules[i] && override_denial(g, r, &c->schedules[i], a).n == 0)
            return STR_EMPTY;
    }
    return arena_fmt(a,
                     "permission denied: to change the absences of %s, you must be a responder for "
                     "one of their teams or schedules",
                     user);
}

struct override_params { /* The fields of the request body. Strings are borrowed from the parsed
                            JSON. */
    struct str user, instead_of, from, until, duration, comment;
    bool swap;
};

static const struct json_field override_param_fields[] = {
    JSON_FIELD(struct override_params, "user", user),
    JSON_FIELD(struct override_params, "instead_of", instead_of),
    JSON_FIELD(struct override_params, "swap", swap),
    JSON_FIELD(struct override_params, "from", from),
    JSON_FIELD(struct override_params, "until", until),
    JSON_FIELD(struct override_params, "for", duration),
    JSON_FIELD(struct override_params, "comment", comment),
};

static const struct restricting_field restricting[] = {
    {"from", JSON_STRING,
     "start starts start_at starts_at start_time start_date begin begins since at date from_time "
     "from_date"},
    {"instead_of", JSON_STRING, "instead replace replaces replacing for_user original_user"},
};

/* Returns whether the override would change who is on call at any time in its range. An override
 * without `instead_of` always counts as a change. */
static bool has_effect(const struct global *g, const struct schedule *s, const struct override *o,
                       struct arena *a)
{
    struct schedule_overrides before = overrides_overlapping(g, o, a);
    struct schedule_override *v = ARENA_ARRAY(a, struct schedule_override, before.n + 1);
    int64_t at = o->starts_wall_ms;

    if (before.n > 0)
        memcpy(v, before.v, before.n * sizeof(*v));
    v[before.n] = (struct schedule_override){
        .person = global_config_find_user(node_config(g), str_from(o->user)),
        .instead_of = global_config_find_user(node_config(g), str_from(o->instead_of)),
        .swap = o->swap,
        .starts_wall_ms = o->starts_wall_ms,
        .ends_wall_ms = o->ends_wall_ms};
    while (at < o->ends_wall_ms && o->instead_of[0] != '\0') {
        struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
        struct shift old_shift = schedule_at(s, before, at, zones);
        struct shift new_shift =
            schedule_at(s, (struct schedule_overrides){v, before.n + 1}, at, zones);

        if (!people_set_equal(&old_shift.people, &new_shift.people))
            return true;
        at = min_i64(old_shift.until_wall_ms, new_shift.until_wall_ms);
    }
    return o->instead_of[0] == '\0';
}

/* Sets an error that explains why the override would have no effect. */
static int set_no_effect_error(const struct override *o, struct err *err)
{
    if (o->swap)
        return err_set(err, -EINVAL,
                       "the override would have no effect because %s and %s have already swapped "
                       "shifts, or neither is on call without the other during that period",
                       o->instead_of, o->user);
    return err_set(err, -EINVAL,
                   "the override would have no effect because %s is not on call during that period",
                   o->instead_of);
}

static int check_users(const struct global *g, const struct override_params *w, struct err *err)
{
    const struct str *names[] = {&w->user, &w->instead_of};

    if (w->user.n == 0)
        return err_set(err, -EINVAL,
                       "\"user\" is required; set it to the user who will be on call");
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        const struct person *p = global_config_find_user(node_config(g), *names[i]);

        if (p != NULL && p->is_unconfirmed)
            return err_set(err, -EINVAL, "user \"" STR_FMT "\" " NOT_CONFIRMED, STR_ARG(*names[i]));
        if (names[i]->n > 0 && p == NULL)
            return err_set(err, -EINVAL, "user \"" STR_FMT "\" is not defined in global.yml",
                           STR_ARG(str_sub(*names[i], 0, 100)));
    }
    if (str_eq(w->user, w->instead_of))
        return err_set(err, -EINVAL, "\"user\" and \"instead_of\" must be different users");
    if (w->swap && w->instead_of.n == 0)
        return err_set(err, -EINVAL,
                       "a swap requires \"instead_of\"; set it to the user to swap shifts with");
    return 0;
}

static int read_times(const struct global *g, const struct schedule *s,
                      const struct override_params *w, struct override *o, struct err *err)
{
    int64_t now = node_now(g).wall_ms, duration_ms = 0;

    o->starts_wall_ms = now;
    if (schedule_time_parse(g, s, "from", w->from, now, &o->starts_wall_ms, err) < 0 ||
        schedule_time_parse(g, s, "until", w->until, o->starts_wall_ms, &o->ends_wall_ms, err) <
            0 ||
        (w->duration.n > 0 && duration_parse(w->duration, &duration_ms, err) < 0))
        return err->code;
    if ((w->until.n > 0) == (w->duration.n > 0))
        return err_set(err, -EINVAL,
                       "specify the end of the override with exactly one of \"until\" or \"for\"");
    if (w->duration.n > 0)
        o->ends_wall_ms = o->starts_wall_ms + min_i64(duration_ms, 2 * OVERRIDE_MS_MAX);
    if (o->ends_wall_ms <= o->starts_wall_ms)
        return err_set(err, -EINVAL, "the override must end after it starts");
    if (o->ends_wall_ms <= now)
        return err_set(err, -EINVAL, "the override must end in the future");
    o->starts_wall_ms = max_i64(o->starts_wall_ms, now);
    if (o->ends_wall_ms - now > OVERRIDE_MS_MAX)
        return err_set(err, -EINVAL,
                       "the override must end within a year; for a longer change, edit the "
                       "schedule in global.yml");
    return 0;
}

static int set_comment(struct override *o, struct str comment, struct err *err)
{
    if (comment.n >= sizeof(o->comment))
        return err_set(err, -EINVAL, "the comment is too long (maximum %zu bytes)",
                       sizeof(o->comment) - 1);
    str_copy(o->comment, sizeof(o->comment), comment);
    return 0;
}

/* If an equivalent override exists, `o` becomes a copy of it, with a nonzero `n`. */
static int read_override(const struct global *g, const struct engine_request *r,
                         const struct schedule *s, const struct json_view *json, struct override *o,
                         struct arena *a, struct err *err)
{
    struct override_params w = {.swap = false};
    int rc = JSON_GET_FIELDS(json, override_param_fields, &w, err);

    if (rc == 0)
        rc = misnamed_check(json, restricting, ARRAY_SIZE(restricting), err);
    if (rc == 0)
        rc = check_users(g, &w, err);
    if (rc == 0)
        rc = read_times(g, s, &w, o, err);
    if (rc == 0)
        rc = set_comment(o, w.comment, err);
    if (rc == 0) {
        str_copy(o->schedule, sizeof(o->schedule), s->name);
        str_copy(o->user, sizeof(o->user), w.user);
        str_copy(o->instead_of, sizeof(o->instead_of), w.instead_of);
        str_copy(o->by, sizeof(o->by), r->who.user);
        o->swap = w.swap;
        if (override_find_equivalent(g, o) != NULL)
            *o = *override_find_equivalent(g, o);
        else if (!has_effect(g, s, o, a))
            rc = set_no_effect_error(o, err);
    }
    return rc;
}

/* Returns a warning if a contact method of the substitute cannot work, or an empty string. In a
 * swap, both people are substitutes. */
static struct str substitute_warning(const struct global *g, const struct override *o,
                                     struct arena *a)
{
    const char *names[] = {o->user, o->swap ? o->instead_of : ""};
    struct people_set people = {.n = 0};

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        const struct person *p = global_config_find_user(node_config(g), str_from(names[i]));

        if (p != NULL)
            people_set_add(&people, p);
    }
    return contact_warnings(g, &people, a);
}

/* ---- Writing responses ---- */

static const struct schedule *schedule_of(const struct global *g, const struct override *o)
{
    return global_config_find_schedule(node_config(g), str_from(o->schedule));
}

static void put_override(const struct global *g, struct json_writer *w, const struct override *o,
                         struct arena *a)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    const struct schedule *s = schedule_of(g, o);
    struct str zone = s != NULL ? s->time_zone : STR_EMPTY;

    JSON_PUT(w, KV("schedule", o->schedule), KV("user", o->user),
             KV("from", zone_rfc3339(a, zone, o->starts_wall_ms, zones)),
             KV("until", zone_rfc3339(a, zone, o->ends_wall_ms, zones)));
}

static void put_absence(struct json_writer *w, const struct override *o)
{
    json_key(w, "absence");
    JSON_OBJECT(w, KV("user", o->instead_of), KV_TIME("from", o->away_from_wall_ms),
                KV_TIME("until", o->away_until_wall_ms));
}

/* Finishes the response. If `stored` is set, it is sent only after the commit. */
static void reply(struct global *g, const struct engine_request *r, struct json_writer *w,
                  bool stored, struct out *out)
{
    struct engine_reply response = response_json(r->id, 200, json_finish(w));

    if (stored)
        global_reply_stored(g, out, &response);
    else
        out_reply(out, &response);
}

/* `canceled` is the number of overrides that the request has canceled, or -1 if it creates one. */
static void reply_override(struct global *g, const struct engine_request *r,
                           const struct override *o, int64_t canceled, struct out *out)
{
    struct str warning = canceled < 0 ? substitute_warning(g, o, out_arena(out)) : STR_EMPTY;
    struct json_writer *w = response_begin(out);

    JSON_PUT(w, KV("id", o->id));
    if (override_is_absence_record(o))
        JSON_PUT(w, KV("user", o->instead_of), KV_TIME("from", o->starts_wall_ms),
                 KV_TIME("until", o->ends_wall_ms));
    else
        put_override(g, w, o, out_arena(out));
    json_put_nonempty(w, "warning", warning);
    if (canceled >= 0 && o->group[0] != '\0')
        json_put_i64(w, "overrides_canceled", canceled);
    reply(g, r, w, true, out);
}

/* ---- Creating and canceling overrides ---- */

/* Creates all of the overrides in one transaction. If that is not possible, creates none, responds
 * with an error and returns false. `first` is as in override_add. */
static bool create(struct global *g, const struct engine_request *r, struct override *v, size_t n,
                   const struct override *first, struct out *out)
{
    struct override_notices *notices = override_notices_new(r->who.user, false, out_arena(out));

    if (!pending_write_may_begin(g, r, out))
        return false;
    if (n > 0 && !overrides_have_room(g, n)) {
        out_reply_error(out, r->id, 409, "too many schedule overrides (maximum %d)", OVERRIDES_MAX);
        return false;
    }
    for (struct override *o = v; o < v + n; o++) {
        struct schedule_overrides before = overrides_overlapping(g, o, out_arena(out));

        override_add(g, o, first, out);
        override_notices_add(notices, g, o, before);
    }
    override_notices_send(notices, g, out);
    return true;
}

void override_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct schedule *s = schedule_of_request(g, r, out);
    const struct json_view *json = NULL;
    struct override o = {.n = 0};
    struct err err;

    if (s == NULL || !check_permission(g, r, s, out))
        return;
    if (json_view_parse_unique(r->body, scratch, &json, &err) < 0 ||
        read_override(g, r, s, json, &o, out_arena(out), &err) < 0)
        out_reply_error(out, r->id, 400, "%s", err.text);
    else if (create(g, r, &o, o.n == 0 ? 1 : 0, NULL, out))
        reply_override(g, r, &o, -1, out);
}

/* Returns why the user may not cancel the override and the rest of its group, or "". */
static struct str cancel_denial(const struct global *g, const struct engine_request *r,
                                const struct override *named, struct arena *a)
{
    struct override_list all = overrides_all(g);
    struct str denial = STR_EMPTY;
    bool has_shifts = false;

    VEC_EACH (&all, const struct override, o) {
        if (denial.n > 0 || !override_is_live_member(o, named) || schedule_of(g, o) == NULL)
            continue;
        denial = override_denial(g, r, schedule_of(g, o), a);
        has_shifts = true;
    }
    if (has_shifts || named->away_until_wall_ms == 0)
        return denial;
    return absence_denial(g, r, named->instead_of, a);
}

/* Returns the first override that canceling `named` would cancel, or NULL. */
static const struct override *first_live_member(const struct global *g,
                                                const struct override *named)
{
    struct override_list all = overrides_all(g);

    VEC_EACH (&all, const struct override, o) {
        if (override_is_live_member(o, named))
            return o;
    }
    return NULL;
}

/* A group keeps its ID after its first override has been deleted. */
static const struct override *find_override_or_group(const struct global *g, struct str id)
{
    struct override_list all = overrides_all(g);
    const struct override *ret = override_find(g, id);

    VEC_EACH (&all, const struct override, o) {
        if (ret == NULL && id.n > 0 && str_eq_c(id, o->group))
            ret = o;
    }
    return ret;
}

void override_delete(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str id = http_path_segment(r->path, "/api/v1/overrides/"), denial;
    const struct override *named = find_override_or_group(g, id), *o;
    struct override_notices *notices = override_notices_new(r->who.user, true, out_arena(out));
    int64_t n = 0;

    if (named == NULL || first_live_member(g, named) == NULL) {
        out_reply_error(out, r->id, 404, "no active or upcoming override has the ID " STR_FMT,
                        STR_ARG(str_sub(id, 0, 100)));
        return;
    }
    denial = cancel_denial(g, r, named, out_arena(out));
    if (denial.n > 0)
        out_reply_error(out, r->id, 403, STR_FMT, STR_ARG(denial));
    if (denial.n > 0 || !pending_write_may_begin(g, r, out))
        return;
    while ((o = first_live_member(g, named)) != NULL) {
        struct schedule_overrides before = overrides_overlapping(g, o, out_arena(out));

        override_cancel(g, str_from(o->id), out);
        override_notices_add(notices, g, o, before);
        n += !override_is_absence_record(o);
    }
    override_notices_send(notices, g, out);
    reply_override(g, r, named, n, out);
}

/* ---- Groups ---- */

struct group {
    struct override *v; /* Has room for the record of the absence. */
    size_t n;
    struct override absence; /* The record, or all zeros if the group is not an absence. */
};

/* If the absence is already booked, `ret` becomes a copy of its record, with a nonzero `n`. */
static int read_absence(const struct global *g, const struct engine_request *r,
                        const struct json_view *json, struct override *ret, struct err *err)
{
    struct str user = STR_EMPTY, from = STR_EMPTY, until = STR_EMPTY, comment = STR_EMPTY;
    int64_t now = node_now(g).wall_ms;

    if (JSON_GET(json, err, INTO("user", &user), INTO("from", &from), INTO("until", &until),
                 INTO("comment", &comment)) < 0 ||
        schedule_time_parse(g, NULL, "from", from, now, &ret->away_from_wall_ms, err) < 0 ||
        schedule_time_parse(g, NULL, "until", until, now, &ret->away_until_wall_ms, err) < 0)
        return err->code;
    if (global_config_find_user(node_config(g), user) == NULL || from.n == 0 ||
        ret->away_until_wall_ms <= ret->away_from_wall_ms ||
        ret->away_until_wall_ms - now > OVERRIDE_MS_MAX)
        return err_set(err, -EINVAL,
                       "\"absence\" requires an existing \"user\", a \"from\" and a later "
                       "\"until\" within a year");
    if (ret->away_until_wall_ms <= now)
        return err_set(err, -EINVAL, "the absence must end in the future");
    str_copy(ret->instead_of, sizeof(ret->instead_of), user);
    str_copy(ret->by, sizeof(ret->by), r->who.user);
    ret->starts_wall_ms = ret->away_from_wall_ms;
    ret->ends_wall_ms = ret->away_until_wall_ms;
    if (set_comment(ret, comment, err) < 0)
        return err->code;
    if (override_find_equivalent(g, ret) != NULL)
        *ret = *override_find_equivalent(g, ret);
    return 0;
}

/* Returns -EACCES if the user may not change the schedule. */
static int read_member(const struct global *g, const struct engine_request *r,
                       const struct json_view *json, struct group *group, struct arena *a,
                       struct err *err)
{
    struct override *o = &group->v[group->n++];
    struct str name = STR_EMPTY, denial;
    const struct schedule *s;

    *o = (struct override){.n = 0};
    if (JSON_GET(json, err, INTO("schedule", &name)) < 0)
        return err->code;
    s = global_config_find_schedule(node_config(g), name);
    if (s == NULL)
        return err_set(err, -EINVAL, "schedule \"" STR_FMT "\" is not defined in global.yml",
                       STR_ARG(str_sub(name, 0, 100)));
    denial = override_denial(g, r, s, a);
    if (denial.n > 0)
        return err_set(err, -EACCES, STR_FMT, STR_ARG(denial));
    if (read_override(g, r, s, json, o, a, err) < 0)
        return err_wrap(err, "schedule " STR_FMT, STR_ARG(name));
    o->away_from_wall_ms = group->absence.away_from_wall_ms;
    o->away_until_wall_ms = group->absence.away_until_wall_ms;
    if (o->away_until_wall_ms != 0 &&
        (o->swap || strcmp(o->instead_of, group->absence.instead_of) != 0))
        return err_set(err, -EINVAL, "each override of an absence must replace the absent user");
    return 0;
}

/* Responds with an error and returns false if the request is invalid or not allowed. */
static bool read_group(const struct global *g, const struct engine_request *r, struct group *ret,
                       struct out *out)
{
    static const struct restricting_field dry_run = {"dry_run", JSON_BOOL, "preview"};
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    const struct json_view *json = NULL, *list = NULL, *absence = NULL;
    struct err err;
    int rc = json_view_parse_unique(r->body, scratch, &json, &err);

    *ret =
        (struct group){.v = ARENA_ARRAY(out_arena(out), struct override, OVERRIDE_GROUP_MAX + 1)};
    if (rc == 0)
        rc = JSON_GET(json, &err, INTO_ARRAY("overrides", &list), INTO_OBJECT("absence", &absence));
    if (rc == 0 && (json_view_member(json, STR("dry_run")) != NULL ||
                    misnamed_check(json, &dry_run, 1, &err) < 0))
        rc = err_set(&err, -EINVAL,
                     "for a dry run, send the overrides to /api/v1/overrides/preview");
    if (rc == 0 && json_view_count(list) > OVERRIDE_GROUP_MAX)
        rc = err_set(&err, -EINVAL, "too many overrides in one request (maximum %d)",
                     OVERRIDE_GROUP_MAX);
    if (rc == 0 && absence != NULL)
        rc = read_absence(g, r, absence, &ret->absence, &err);
    JSON_VIEW_EACH (list, it) {
        if (rc == 0)
            rc = read_member(g, r, it, ret, out_arena(out), &err);
    }
    if (rc < 0)
        out_reply_error(out, r->id, rc == -EACCES ? 403 : 400, "%s", err.text);
    return rc == 0;
}

void override_group_preview(struct global *g, const struct engine_request *r, struct out *out)
{
    struct draft *d = draft_new(g, out_arena(out));
    struct json_writer *w;
    struct group group;

    if (!read_group(g, r, &group, out))
        return;
    VEC_EACH (&group, const struct override, o)
        draft_add(d, o);
    VEC_EACH (&group, const struct override, o) {
        draft_check_override(d, o);
        draft_warn(d, substitute_warning(g, o, out_arena(out)));
    }
    if (group.absence.away_until_wall_ms != 0)
        draft_check_absence(d, &group.absence);
    w = response_begin(out);
    draft_put_warnings(d, w);
    reply(g, r, w, false, out);
}

/* Saves the overrides from index `first`, and the record of the absence if it is new. New overrides
 * for an absence that is already booked join its group. */
static void save_group(struct global *g, const struct engine_request *r, struct group *group,
                       size_t first, struct out *out)
{
    const struct override *member = &group->v[first];
    bool is_absence = group->absence.away_until_wall_ms != 0;
    struct json_writer *w;

    if (group->absence.n > 0)
        member = &group->absence;
    else if (is_absence)
        group->v[group->n++] = group->absence;
    else if (group->n == 1)
        member = NULL;
    if (!create(g, r, &group->v[first], group->n - first, member, out))
        return;
    w = response_begin(out);
    json_put_str(w, "id", str_from(is_absence ? member->group : group->v->id));
    reply(g, r, w, true, out);
}

void override_group_post(struct global *g, const struct engine_request *r, struct out *out)
{
    struct str denial = STR_EMPTY;
    struct group group;
    size_t existing = 0;

    if (!read_group(g, r, &group, out))
        return;
    VEC_EACH (&group, const struct override, o)
        existing += o->n > 0;
    if (group.n == 0)
        denial = absence_denial(g, r, group.absence.instead_of, out_arena(out));
    if (group.n == 0 && group.absence.away_until_wall_ms == 0)
        out_reply_error(out, r->id, 400,
                        "there is nothing to save; set \"overrides\", \"absence\" or both");
    else if (denial.n > 0)
        out_reply_error(out, r->id, 403, STR_FMT, STR_ARG(denial));
    else if (existing > 0 && existing < group.n)
        out_reply_error(out, r->id, 409,
                        "some of these overrides already exist; cancel them or leave them out");
    else
        save_group(g, r, &group, existing, out);
}

static void put_group(const struct global *g, const struct engine_request *r, struct json_writer *w,
                      const struct override *first, struct arena *a)
{
    struct override_list all = overrides_all(g);

    json_open_object(w);
    JSON_PUT(w, KV("id", first->group), KV("by", first->by), KV("comment", first->comment),
             KV("denied", cancel_denial(g, r, first, a)));
    if (first->away_until_wall_ms != 0)
        put_absence(w, first);
    json_key_array(w, "overrides");
    VEC_EACH (&all, const struct override, o) {
        if (!override_is_live_member(o, first) || override_is_absence_record(o))
            continue;
        json_open_object(w);
        put_override(g, w, o, a);
        json_put_str(w, "instead_of", str_from(o->instead_of));
        json_put_flag(w, "user_removed", override_user(node_config(g), o) == NULL);
        json_close_object(w);
    }
    json_close_array(w);
    json_close_object(w);
}

static void put_all_absences(const struct global *g, struct json_writer *w, struct arena *a)
{
    struct absences all = absences_select(overrides_all(g), node_now(g).wall_ms, a);

    json_key_array(w, "absences");
    VEC_EACH (&all, const struct absence, absence)
        JSON_OBJECT(w, KV("id", absence->id), KV("user", absence->user),
                    KV_TIME("from", absence->from_wall_ms),
                    KV_TIME("until", absence->until_wall_ms));
    json_close_array(w);
}

void override_groups_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct str id = http_param_get(&q, "group"), user = http_param_get(&q, "user");
    struct override_list all = overrides_all(g);
    struct json_writer *w = response_begin(out);
    size_t n = 0;

    user = user.n > 0 ? user : r->who.user;
    if (http_param_bool(&q, "absences", false))
        put_all_absences(g, w, out_arena(out));
    json_key_array(w, "groups");
    VEC_EACH (&all, const struct override, o) {
        bool matches = id.n > 0 ? str_eq_c(id, o->group)
                                : o->away_until_wall_ms != 0 && str_eq_c(user, o->instead_of);

        if (matches && !o->cancelled && !o->ended && n < GROUPS_LISTED_MAX &&
            first_live_member(g, o) == o) {
            put_group(g, r, w, o, out_arena(out));
            n++;
        }
    }
    json_close_array(w);
    reply(g, r, w, false, out);
}

/* ---- Suggesting substitutes ---- */

static void put_suggestion(struct draft *d, const struct global *g, const struct engine_request *r,
                           struct json_writer *w, struct override *shift, struct arena *a)
{
    struct str denial = override_denial(g, r, schedule_of(g, shift), a);
    struct candidates candidates = draft_candidates(d, shift);

    if (denial.n == 0)
        draft_suggest(d, shift, &candidates);
    json_open_object(w);
    put_override(g, w, shift, a);
    JSON_PUT(w, KV("instead_of", shift->instead_of), KV("denied", denial));
    json_key_array(w, "candidates");
    for (size_t i = 0; i < candidates.n; i++)
        json_add_str(w, candidates.v[i]->user.name);
    json_close_array(w);
    json_close_object(w);
}

void substitutes_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct str user = http_param_get(&q, "user");
    struct draft *d = draft_new(g, out_arena(out));
    struct override absence = {.n = 0}, *shifts;
    struct json_writer *w;
    struct period p;
    size_t n;

    user = user.n > 0 ? user : r->who.user;
    if (!schedule_period_read(g, r, NULL, &p, out))
        return;
    if (global_config_find_user(node_config(g), user) == NULL) {
        out_reply_error(out, r->id, 404, "user \"" STR_FMT "\" is not defined in global.yml",
                        STR_ARG(str_sub(user, 0, 100)));
        return;
    }
    str_copy(absence.instead_of, sizeof(absence.instead_of), user);
    absence.away_from_wall_ms = p.from;
    absence.away_until_wall_ms = p.until - p.until % MS_PER_S; /* Shifts are shown in seconds. */
    if (!draft_find_shifts(d, &absence, &shifts, &n)) {
        out_reply_error(out, r->id, 422,
                        "the period has too many shifts; split it into shorter periods");
        return;
    }
    w = response_begin(out);
    put_absence(w, &absence);
    json_put_finite_time(w, "handoff", draft_handoff_after(d, shifts, n));
    json_key_array(w, "overrides");
    for (size_t i = 0; i < n; i++)
        put_suggestion(d, g, r, w, &shifts[i], out_arena(out));
    json_close_array(w);
    reply(g, r, w, false, out);
}
