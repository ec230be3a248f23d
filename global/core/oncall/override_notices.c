#include "global/core/oncall/override_notices.h"

#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/config/schedule.h"
#include "global/core/node/node.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/user_notices.h"

#define OTHERS_MAX 32

struct override_event {
    const struct override *override;
    struct str by;
    bool canceled;
};

/* A period in which a person gains or loses a shift. */
struct change {
    const struct person *person;
    bool gains;
    int64_t starts_wall_ms, ends_wall_ms;
};

/* Formats the period in the reader's time zone, or in the schedule's zone if the reader has
 * none. */
static struct str format_period(const struct global *g, const struct override_event *n,
                                const struct person *recipient, int64_t starts_wall_ms,
                                int64_t ends_wall_ms, struct arena *a)
{
    const struct schedule *s =
        global_config_find_schedule(node_config(g), str_from(n->override->schedule));
    struct str zone = recipient->user.time_zone;

    if (zone.n == 0 && s != NULL)
        zone = s->time_zone;
    return arena_fmt(
        a, "from " STR_FMT " to " STR_FMT,
        STR_ARG(zone_format_readable(a, zone, starts_wall_ms, &node_context(g)->zones)),
        STR_ARG(zone_format_readable(a, zone, ends_wall_ms, &node_context(g)->zones)));
}

/* Returns the title of the notice for one of the two users that the override names. `gains` is true
 * for the user who takes over the shifts. */
static struct str title_of(const struct override *o, bool gains, bool canceled, struct arena *a)
{
    const char *other = gains ? o->instead_of : o->user;

    if (o->swap)
        return arena_fmt(a,
                         canceled ? "Your shift swap with %s was canceled"
                                  : "You are swapping shifts with %s",
                         other);
    if (!gains)
        return arena_fmt(
            a, canceled ? "%s is no longer covering your shifts" : "%s is covering your shifts",
            other);
    if (other[0] == '\0')
        return canceled ? STR("Your on-call override was canceled") : STR("You are on call");
    return arena_fmt(
        a, canceled ? "You are no longer covering %s's shifts" : "You are covering %s's shifts",
        other);
}

static void notify(struct global *g, const struct override_event *n, const struct change *c,
                   struct str title, struct out *out)
{
    const struct override *o = n->override;
    const char *comment = n->canceled ? "" : o->comment;
    struct arena *a = out_arena(out);

    if (str_eq(c->person->user.name, n->by))
        return;
    user_notice_send(
        g,
        &(struct user_notice_content){
            .about = str_from(o->id),
            .reason = USER_NOTICE_ON_CALL,
            .title = arena_fmt(
                a, STR_FMT ": %s, " STR_FMT, STR_ARG(title), o->schedule,
                STR_ARG(format_period(g, n, c->person, c->starts_wall_ms, c->ends_wall_ms, a))),
            .summary = arena_fmt(a, STR_FMT " %s a schedule override.%s%s", STR_ARG(n->by),
                                 n->canceled ? "canceled" : "created",
                                 comment[0] != '\0' ? " Comment: " : "", comment)},
        c->person, out);
}

static void notify_named(struct global *g, const struct override_event *n, const char *name,
                         bool gains, struct out *out)
{
    const struct override *o = n->override;
    struct change c = {.person = global_config_find_user(node_config(g), str_from(name)),
                       .starts_wall_ms = o->starts_wall_ms,
                       .ends_wall_ms = o->ends_wall_ms};

    if (c.person != NULL)
        notify(g, n, &c, title_of(o, gains, n->canceled, out_arena(out)), out);
}

/* ---- affected people who are not named in the override ---- */

static bool is_named(const struct override *o, const struct person *p)
{
    return str_eq_c(p->user.name, o->user) || str_eq_c(p->user.name, o->instead_of);
}

/* Records that `p` gains or loses a shift. Only the first continuous period is kept for each
 * person, because one notice is enough to make them check the schedule. */
static void record_change(const struct override *o, struct change v[OTHERS_MAX], size_t *n,
                          const struct person *p, bool gains, int64_t from_ms, int64_t until_ms)
{
    if (is_named(o, p))
        return;
    for (size_t i = 0; i < *n; i++) {
        if (v[i].person != p)
            continue;
        if (v[i].gains == gains && v[i].ends_wall_ms == from_ms)
            v[i].ends_wall_ms = until_ms;
        return;
    }
    if (*n < OTHERS_MAX)
        v[(*n)++] = (struct change){p, gains, from_ms, until_ms};
}

static size_t find_others(const struct global *g, const struct override *o,
                          struct schedule_overrides before, struct change v[OTHERS_MAX],
                          struct arena *a)
{
    const struct schedule *s = global_config_find_schedule(node_config(g), str_from(o->schedule));
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    struct schedule_overrides after;
    size_t n = 0;

    if (s == NULL)
        return 0;
    after = overrides_of(g, s, a);
    for (int64_t at = max_i64(o->starts_wall_ms, node_now(g).wall_ms); at < o->ends_wall_ms;) {
        struct shift was = schedule_at(s, before, at, zones), is = schedule_at(s, after, at, zones);
        int64_t until = min_i64(min_i64(was.until_wall_ms, is.until_wall_ms), o->ends_wall_ms);
        struct people_set lose = people_set_minus(&was.people, &is.people);
        struct people_set gain = people_set_minus(&is.people, &was.people);

        for (size_t i = 0; i < lose.n; i++)
            record_change(o, v, &n, lose.v[i], false, at, until);
        for (size_t i = 0; i < gain.n; i++)
            record_change(o, v, &n, gain.v[i], true, at, until);
        at = until;
    }
    return n;
}

void shift_notices_send(struct global *g, const struct override *o,
                        struct schedule_overrides before, struct str by, bool canceled,
                        struct out *out)
{
    struct override_event event = {.override = o, .by = by, .canceled = canceled};
    struct change others[OTHERS_MAX];
    size_t n = find_others(g, o, before, others, out_arena(out));

    notify_named(g, &event, o->user, true, out);
    if (o->instead_of[0] != '\0')
        notify_named(g, &event, o->instead_of, false, out);
    for (size_t i = 0; i < n; i++)
        notify(g, &event, &others[i],
               others[i].gains ? STR("You are on call") : STR("You are not on call"), out);
}
