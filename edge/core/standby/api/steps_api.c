#include "edge/core/standby/api/steps_api.h"

#include "common/base/vec.h"
#include "common/core/api/response.h"
#include "edge/core/node/node.h"
#include "edge/core/standby/drill/drill.h"
#include "edge/core/standby/roster/recipients.h"
#include "edge/core/standby/roster/stored_roster.h"
#include "edge/core/standby/standby.h"

static void write_roster(const struct edge *e, struct now now, struct json_writer *w)
{
    static const char *const names[] = {[ROSTER_UNUSED] = "unused",
                                        [ROSTER_MISSING] = "missing",
                                        [ROSTER_CURRENT] = "current",
                                        [ROSTER_OUTDATED] = "outdated",
                                        [ROSTER_EXPIRED] = "expired"};
    enum roster_state state = edge_roster_state(e, now);

    json_key_object(w, "roster");
    json_put_str(w, "state", str_from(names[state]));
    if (state != ROSTER_UNUSED && state != ROSTER_MISSING) {
        JSON_PUT(w, KV_TIME("updated_at", edge_modules(e)->roster->sent_wall_ms),
                 KV("age_ms", edge_roster_age_ms(e, now)),
                 KV_TIME("expires_at", edge_roster(e)->until_wall_ms));
        json_key_array(w, "users");
        VEC_EACH (&edge_roster(e)->users, const struct roster_user, u)
            json_add_str(w, u->user.name);
        json_close_array(w);
    }
    json_close_object(w);
}

/* Returns why the target does not page the user, or "". The user is "" if it has no users now. */
static struct str skip_reason(const struct roster *r, const struct roster_target *t,
                              struct str user, struct arena *a)
{
    const struct roster_user *u = roster_find_user(r, user);
    struct str key;

    if (r == NULL)
        return STR("the edge has no roster");
    if (user.n == 0)
        return roster_find_schedule(r, t->schedule) != NULL
                   ? STR("no one is on call")
                   : STR("the schedule is not in the roster");
    if (u == NULL)
        return STR("the user is not in the roster");
    key = roster_target_missing_contact(t, &u->user);
    return key.n > 0 ? arena_fmt(a, "the contact \"%s\" is missing", key.p) : STR_EMPTY;
}

static void write_target(const struct roster *r, const struct roster_target *t, struct str user,
                         struct json_writer *w, struct arena *a)
{
    json_open_object(w);
    JSON_PUT(w, KV("receiver", t->receiver->name), kv_bool("fixed", false));
    json_put_nonempty(w, "schedule", t->schedule);
    json_put_nonempty(w, "user", user);
    json_put_nonempty(w, "skipped", skip_reason(r, t, user, a));
    json_close_object(w);
}

static void write_step(const struct edge *e, size_t index, struct now now, struct json_writer *w,
                       struct arena *a)
{
    const struct standby_config *c = &edge_config(e)->federation->standby;
    const struct standby_step *step = &c->steps[index];

    json_key_array(w, "recipients");
    VEC_EACH (&step->roster, const struct roster_target, t) {
        const struct roster_shift shift = roster_target_users(edge_roster(e), t, now.wall_ms);

        if (shift.users_n == 0)
            write_target(edge_roster(e), t, STR_EMPTY, w, a);
        for (size_t n = 0; n < shift.users_n; n++)
            write_target(edge_roster(e), t, shift.users[n], w, a);
    }
    for (size_t n = 0; n < step->notify_n; n++) {
        json_open_object(w);
        JSON_PUT(w, KV("receiver", step->notify[n]->name), kv_bool("fixed", true));
        json_put_nonempty(w, "user", standby_receiver_user(c, step->notify[n]->name));
        json_close_object(w);
    }
    json_close_array(w);
}

void standby_steps_get(struct edge *e, const struct engine_request *r, struct now now,
                       struct out *out)
{
    const struct federation_config *c = edge_config(e)->federation;
    struct json_writer *w;
    int64_t after_ms = 0;

    if (c == NULL) {
        out_reply_error(out, r->id, 404, "this edge has no federation file, so it has no standby");
        return;
    }
    if (!str_eq_c(r->method, "GET")) {
        out_reply_error(out, r->id, 405, "method_not_allowed");
        return;
    }
    w = response_begin(out);
    JSON_PUT(w, KV("site", c->site), kv_bool("active", standby_is_on(edge_standby(e))));
    write_roster(e, now, w);
    drill_write_status(e, w);
    json_key_array(w, "steps");
    for (size_t n = 0; n < c->standby.steps_n; n++) {
        json_open_object(w);
        json_put_u64(w, "step", n + 1);
        if (standby_recipients_of(e, n, now.wall_ms, out_arena(out)).n > 0) {
            json_put_i64(w, "after_ms", after_ms);
            after_ms += c->standby.delays_ms[n];
        }
        write_step(e, n, now, w, out_arena(out));
        json_close_object(w);
    }
    json_close_array(w);
    out_reply_json(out, r->id, 200, json_finish(w));
}
