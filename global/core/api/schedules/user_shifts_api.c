#include "global/core/api/schedules/user_shifts_api.h"

#include "common/base/vec.h"
#include "common/core/api/http_params.h"
#include "common/core/api/response.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/user_shifts.h"

#define UPCOMING_MAX 20
/* Limits the schedule lookups of one request, so that it does not delay pages. */
#define LOOKUPS_MAX 5000
#define LOOKUPS_PER_SCHEDULE_MIN 4

struct user_shift {
    const struct schedule *schedule;
    int64_t from_wall_ms;  /* The current time, if the shift has already started. */
    int64_t until_wall_ms; /* TIME_NEVER if the search did not find the end. */
};

struct user_shifts {
    struct user_shift *v;
    size_t n, cap;
    int64_t complete_wall_ms; /* The list has all the shifts that start before this time. */
};

/* ---- finding the shifts ---- */

static void add_schedule(const struct global *g, const struct schedule *s, const struct person *p,
                         size_t lookups, struct user_shifts *shifts)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct schedule_view v = {s, overrides_of(g, s, a),
                              zones_of_templates(&node_context(g)->zones)};
    struct shift_search search = {node_now(g).wall_ms, node_now(g).wall_ms + SHIFT_LOOKAHEAD_MS,
                                  lookups};

    for (size_t n = 0; n <= UPCOMING_MAX && user_shift_seek(&v, p, true, &search); n++) {
        struct user_shift shift = {s, search.at_wall_ms, TIME_NEVER};

        if (user_shift_seek_end(&v, p, &search))
            shift.until_wall_ms = search.at_wall_ms;
        else /* Even without lookups left, the search has covered the start of this shift. */
            search.at_wall_ms = max_i64(search.at_wall_ms, shift.from_wall_ms + 1);
        *VEC_PUSH(shifts) = shift;
    }
    shifts->complete_wall_ms = min_i64(shifts->complete_wall_ms, search.at_wall_ms);
}

static int compare_shifts(const void *a, const void *b)
{
    const struct user_shift *x = a, *y = b;

    if (x->from_wall_ms != y->from_wall_ms)
        return x->from_wall_ms < y->from_wall_ms ? -1 : 1;
    return str_cmp(x->schedule->name, y->schedule->name);
}

/* Keeps the current shifts and up to UPCOMING_MAX upcoming ones, and only as long as no shift is
 * missing between them. */
static void truncate_shifts(struct user_shifts *shifts, int64_t now_wall_ms)
{
    size_t n = 0, upcoming = 0;

    for (; n < shifts->n && shifts->v[n].from_wall_ms < shifts->complete_wall_ms; n++) {
        if (shifts->v[n].from_wall_ms > now_wall_ms && ++upcoming > UPCOMING_MAX) {
            shifts->complete_wall_ms = shifts->v[n].from_wall_ms;
            break;
        }
    }
    shifts->n = n;
}

static struct user_shifts find_shifts(const struct global *g, const struct person *p,
                                      struct arena *a)
{
    const struct global_config *c = node_config(g);
    struct user_shifts shifts = {.complete_wall_ms = node_now(g).wall_ms + SHIFT_LOOKAHEAD_MS};
    const bool *selected = schedules_of_user(c, overrides_all(g), p, a);
    int64_t n = 0, lookups;

    for (size_t i = 0; i < c->schedules_n; i++)
        n += selected[i];
    lookups = max_i64(LOOKUPS_MAX / max_i64(n, 1), LOOKUPS_PER_SCHEDULE_MIN);
    for (size_t i = 0; i < c->schedules_n; i++) {
        if (selected[i])
            add_schedule(g, &c->schedules[i], p, (size_t)lookups, &shifts);
    }
    if (shifts.n > 1)
        qsort(shifts.v, shifts.n, sizeof(*shifts.v), compare_shifts);
    truncate_shifts(&shifts, node_now(g).wall_ms);
    return shifts;
}

/* ---- writing the response ---- */

static void put_shift(const struct global *g, struct json_writer *w, const struct user_shift *s,
                      struct arena *a)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    struct str zone = s->schedule->time_zone;

    json_open_object(w);
    json_put_str(w, "schedule", s->schedule->name);
    json_put_str(w, "from", zone_rfc3339(a, zone, s->from_wall_ms, zones));
    if (s->until_wall_ms != TIME_NEVER)
        json_put_str(w, "until", zone_rfc3339(a, zone, s->until_wall_ms, zones));
    json_put_bool(w, "current", s->from_wall_ms == node_now(g).wall_ms);
    json_close_object(w);
}

/* Writes the team's roles and policy steps that name the user directly, as GET /api/v1/oncall lists
 * them. Returns whether there are any. */
static bool put_roles(struct json_writer *w, const struct team *t, const struct person *p,
                      struct arena *a)
{
    bool inherits_policy = t->parent != NULL && t->policy == t->parent->policy, found = false;

    for (size_t i = 0; i < t->roles_n; i++) {
        if (t->roles[i].person != p)
            continue;
        JSON_OBJECT(w, KV("team", t->name), KV("role", t->roles[i].role));
        found = true;
    }
    for (size_t i = 0; i < t->policy->steps_n && !inherits_policy; i++) {
        for (size_t k = 0; k < t->policy->steps[i].targets_n; k++) {
            if (t->policy->steps[i].targets[k].person != p)
                continue;
            JSON_OBJECT(w, KV("team", t->name), KV("role", arena_fmt(a, "step %zu", i + 1)));
            found = true;
        }
    }
    return found;
}

static void reply(const struct global *g, const struct engine_request *r, const struct person *p,
                  struct out *out)
{
    struct arena *a = out_arena(out);
    struct user_shifts shifts = find_shifts(g, p, a);
    bool is_on_call = shifts.n > 0 && shifts.v[0].from_wall_ms == node_now(g).wall_ms;
    struct json_writer *w = response_begin(out);

    JSON_PUT(w, KV("user", p->user.name));
    json_key_array(w, "shifts");
    VEC_EACH (&shifts, const struct user_shift, s)
        put_shift(g, w, s, a);
    json_close_array(w);
    json_put_time(w, "complete_until", shifts.complete_wall_ms);
    json_key_array(w, "roles");
    for (size_t i = 0; i < node_config(g)->teams_n; i++)
        is_on_call |= put_roles(w, &node_config(g)->teams[i], p, a);
    json_close_array(w);
    json_put_bool(w, "on_call", is_on_call);
    out_reply_json(out, r->id, 200, json_finish(w));
    VEC_CLEAR(&shifts);
}

void user_shifts_list(struct global *g, const struct engine_request *r, struct out *out)
{
    struct http_params q = http_query_parse(r->query, out_arena(out));
    struct str name = http_param_get(&q, "user");
    const struct person *p =
        global_config_find_user(node_config(g), name.n > 0 ? name : r->who.user);

    if (p != NULL)
        reply(g, r, p, out);
    else if (name.n > 0)
        out_reply_error(out, r->id, 404, "user \"" STR_FMT "\" is not defined in global.yml",
                        STR_ARG(str_sub(name, 0, 100)));
    else
        out_reply_error(out, r->id, 404,
                        "your login \"" STR_FMT
                        "\" has no shifts, because global.yml has no user with that name",
                        STR_ARG(r->who.user));
}
