#include "global/core/oncall/reload_notices.h"

#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/config/schedule.h"
#include "global/core/oncall/moved_shift_notices.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/user_notices.h"

/* Who fills an on-call position under one configuration: a schedule, a fixed person, or neither. */
struct rota {
    const struct schedule *schedule;
    struct schedule_overrides overrides;
    const struct person *person;
};

/* A schedule or a team's role, before and after the reload. */
struct comparison {
    struct global_config *old;
    struct str duty; /* Name of the schedule or role, as shown in messages. */
    struct rota before, after;
};

struct handover {
    /* The people who are on call only under the old, and only under the new configuration. */
    struct people_set from, to;
    int64_t starts_wall_ms;
};

static struct rota rota_of(const struct global *g, const struct global_config *c,
                           const struct schedule *s, const struct person *person, struct arena *a)
{
    struct rota ret = {.schedule = s, .person = person};

    if (s != NULL)
        ret.overrides = overrides_select(overrides_all(g), c, s, a);
    return ret;
}

static struct shift shift_at(const struct global *g, const struct rota *r, int64_t wall_ms)
{
    if (r->schedule == NULL)
        return (struct shift){
            .people = {.v = {r->person}, .n = r->person != NULL && !r->person->is_missing},
            .until_wall_ms = TIME_NEVER};
    return schedule_at(r->schedule, r->overrides, wall_ms,
                       zones_of_templates(&node_context(g)->zones));
}

static struct str names_of(const struct people_set *people, struct arena *a)
{
    return people->n > 0 ? people_set_names(people, a) : STR("nobody");
}

/* Finds the first time in [from_wall_ms, until_wall_ms) at which the two configurations have
 * different people on call. Returns false if there is none. */
static bool find_handover(const struct global *g, const struct comparison *c, int64_t from_wall_ms,
                          int64_t until_wall_ms, struct handover *ret)
{
    for (int64_t at = from_wall_ms; at < until_wall_ms;) {
        struct shift was = shift_at(g, &c->before, at), is = shift_at(g, &c->after, at);

        if (!people_set_equal(&was.people, &is.people)) {
            *ret = (struct handover){.from = people_set_minus(&was.people, &is.people),
                                     .to = people_set_minus(&is.people, &was.people),
                                     .starts_wall_ms = at};
            return true;
        }
        at = min_i64(was.until_wall_ms, is.until_wall_ms);
    }
    return false;
}

static struct str format_start(const struct global *g, const struct comparison *c,
                               const struct handover *h, const struct person *recipient,
                               struct arena *a)
{
    struct str zone = recipient->user.time_zone;

    if (h->starts_wall_ms <= node_now(g).wall_ms)
        return STR("now");
    if (zone.n == 0 && c->after.schedule != NULL)
        zone = c->after.schedule->time_zone;
    return zone_format_readable(a, zone, h->starts_wall_ms, &node_context(g)->zones);
}

static struct str format_summary(const struct handover *h, struct arena *a)
{
    struct str from = people_set_names(&h->from, a), to = people_set_names(&h->to, a);

    if (to.n == 0)
        return arena_fmt(a,
                         "A configuration change took " STR_FMT " off call without a replacement.",
                         STR_ARG(from));
    if (from.n == 0)
        return arena_fmt(a, "A configuration change put " STR_FMT " on call.", STR_ARG(to));
    return arena_fmt(a, "A configuration change put " STR_FMT " on call instead of " STR_FMT ".",
                     STR_ARG(to), STR_ARG(from));
}

/* Sends `recipient` a notice about the handover. If the reload removed that user, their contact
 * details from the old configuration are used. */
static void notify(struct global *g, const struct comparison *c, const struct handover *h,
                   const struct person *recipient, struct out *out)
{
    struct arena *a = out_arena(out);
    const struct person *current = global_config_find_user(node_config(g), recipient->user.name);
    struct user_notice_content text = {
        .about = c->duty,
        .reason = USER_NOTICE_ON_CALL,
        .title = arena_fmt(a, "You are %son call: " STR_FMT ", starting " STR_FMT,
                           people_set_has(&h->to, recipient) ? "" : "not ", STR_ARG(c->duty),
                           STR_ARG(format_start(g, c, h, recipient, a))),
        .summary = format_summary(h, a),
        .schedule = c->after.schedule != NULL ? c->after.schedule->name : STR_EMPTY,
        .config = current == NULL ? c->old : NULL};

    user_notice_send(g, &text, current != NULL ? current : recipient, out);
}

static void announce(struct global *g, const struct comparison *c, const struct handover *h,
                     struct out *out)
{
    OUT_LOG(out, LOG_WARN, "schedule", "configuration change affects who is on call",
            KV("schedule", c->duty), KV("before", names_of(&h->from, out_arena(out))),
            KV("now", names_of(&h->to, out_arena(out))), KV_TIME("from", h->starts_wall_ms));
    if (!node_context(g)->started || !user_notice_is_sender(g, c->duty))
        return;
    for (size_t i = 0; i < h->from.n; i++)
        notify(g, c, h, h->from.v[i], out);
    for (size_t i = 0; i < h->to.n; i++)
        notify(g, c, h, h->to.v[i], out);
}

static void compare_now(struct global *g, const struct comparison *c, struct out *out)
{
    struct handover h;

    if (find_handover(g, c, node_now(g).wall_ms, node_now(g).wall_ms + 1, &h))
        announce(g, c, &h, out);
}

static bool was_removed(const struct global *g, const struct person *p)
{
    return p != NULL && global_config_find_user(node_config(g), p->user.name) == NULL;
}

/* Reports future overrides that no longer apply because the reload removed one of their users. The
 * person who arranged a substitute relies on the override, so they need to know in advance. */
static void compare_overrides(struct global *g, const struct comparison *c, struct out *out)
{
    for (size_t i = 0; i < c->before.overrides.n; i++) {
        const struct schedule_override *o = &c->before.overrides.v[i];
        struct handover h;

        if ((was_removed(g, o->person) || was_removed(g, o->instead_of)) &&
            find_handover(g, c, max_i64(o->starts_wall_ms, node_now(g).wall_ms), o->ends_wall_ms,
                          &h) &&
            h.starts_wall_ms > node_now(g).wall_ms)
            announce(g, c, &h, out);
    }
}

static void compare_schedule(struct global *g, struct global_config *old, const struct schedule *s,
                             struct arena *a, struct out *out)
{
    const struct schedule *before = global_config_find_schedule(old, s->name);
    struct comparison c = {.old = old, .duty = s->name};

    if (before == NULL)
        return; /* A new schedule matters only if a role uses it, which compare_role checks. */
    c.before = rota_of(g, old, before, NULL, a);
    c.after = rota_of(g, node_config(g), s, NULL, a);
    compare_now(g, &c, out);
    compare_overrides(g, &c, out);
    if (config_of_files(old) == config_of_files(node_config(g)) &&
        !str_eq(before->written_layers, s->written_layers))
        moved_shift_notices_send(g, old, s, out);
}

/* Reports a change of the person who fills a team's role. If the role uses the same schedule as
 * before, compare_schedule reports the change instead. */
static void compare_role(struct global *g, struct global_config *old, const struct team *t,
                         const struct team_role *role, struct arena *a, struct out *out)
{
    const struct team *team_before = global_config_find_team(old, t->name);
    const struct team_role *before =
        team_before != NULL ? team_role(team_before, role->role) : NULL;
    struct comparison c = {.old = old};

    if (before == NULL || (before->schedule != NULL && role->schedule != NULL &&
                           str_eq(before->schedule->name, role->schedule->name)))
        return;
    c.duty =
        arena_fmt(out_arena(out), STR_FMT " of " STR_FMT, STR_ARG(role->role), STR_ARG(t->name));
    c.before = rota_of(g, old, before->schedule, before->person, a);
    c.after = rota_of(g, node_config(g), role->schedule, role->person, a);
    compare_now(g, &c, out);
}

void reload_notices_send(struct global *g, struct global_config *old, struct out *out)
{
    const struct global_config *c = node_config(g);
    struct arena *a CLEARED_ARENA = arena_new(0);

    overrides_log_unknown_names(g, out);
    for (size_t i = 0; old != NULL && i < c->schedules_n; i++) {
        compare_schedule(g, old, &c->schedules[i], a, out);
        arena_reset(a);
    }
    for (size_t i = 0; old != NULL && i < c->teams_n; i++) {
        for (size_t k = 0; k < c->teams[i].roles_n; k++)
            compare_role(g, old, &c->teams[i], &c->teams[i].roles[k], a, out);
        arena_reset(a);
    }
}
