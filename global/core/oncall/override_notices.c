#include "global/core/oncall/override_notices.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/display_name.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/config/schedule.h"
#include "global/core/oncall/overrides.h"
#include "global/core/oncall/user_notices.h"

#define OTHERS_MAX 32
#define CHANGES_LISTED_MAX 10

/* A period in which a person gains or loses a shift. */
struct change {
    const struct person *person;
    bool gains;
    int64_t starts_wall_ms, ends_wall_ms;
    const struct override *override;
    struct str title;
};

struct override_notices {
    struct change *v;
    size_t n, cap;
    struct str by;
    bool canceled;
    struct arena *arena;
};

struct override_notices *override_notices_new(struct str by, bool canceled, struct arena *a)
{
    struct override_notices *n = ARENA_NEW(a, struct override_notices);

    *n = (struct override_notices){.by = by, .canceled = canceled, .arena = a};
    return n;
}

/* ---- people who are named in the override ---- */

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

static void add_named(struct override_notices *n, const struct global *g, const struct override *o,
                      bool gains)
{
    const struct person *p =
        global_config_find_user(node_config(g), str_from(gains ? o->user : o->instead_of));

    if (p != NULL)
        *ARENA_PUSH(n->arena, n) = (struct change){p,
                                                   gains,
                                                   o->starts_wall_ms,
                                                   o->ends_wall_ms,
                                                   o,
                                                   title_of(o, gains, n->canceled, n->arena)};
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
        v[(*n)++] = (struct change){
            p,        gains, from_ms,
            until_ms, o,     gains ? STR("You are on call") : STR("You are not on call")};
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
    after = overrides_overlapping(g, o, a);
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

void override_notices_add(struct override_notices *n, const struct global *g,
                          const struct override *o, struct schedule_overrides before)
{
    struct change others[OTHERS_MAX];
    size_t others_n = find_others(g, o, before, others, n->arena);

    if (override_is_absence_record(o))
        return;
    add_named(n, g, o, true);
    add_named(n, g, o, false);
    for (size_t i = 0; i < others_n; i++)
        *ARENA_PUSH(n->arena, n) = others[i];
}

/* ---- sending ---- */

/* Formats the change in the reader's time zone, or in the schedule's zone if the reader has none.
 */
static struct str format_change(const struct global *g, const struct change *c, struct str schedule,
                                struct arena *a)
{
    const struct schedule *s =
        global_config_find_schedule(node_config(g), str_from(c->override->schedule));
    struct str zone = c->person->user.time_zone;

    if (zone.n == 0 && s != NULL)
        zone = s->time_zone;
    return arena_fmt(
        a, STR_FMT ": " STR_FMT ", from " STR_FMT " to " STR_FMT, STR_ARG(c->title),
        STR_ARG(schedule.n > 0 ? schedule : STR("several schedules")),
        STR_ARG(zone_format_readable(a, zone, c->starts_wall_ms, &node_context(g)->zones)),
        STR_ARG(zone_format_readable(a, zone, c->ends_wall_ms, &node_context(g)->zones)));
}

/* Sends one notice about `first` and all later changes of the same person. */
static void notify(const struct override_notices *n, struct global *g, const struct change *first,
                   struct out *out)
{
    const char *comment = n->canceled ? "" : first->override->comment;
    struct str schedule = str_from(first->override->schedule);
    struct buf lines CLEARED = BUF_EMPTY;
    struct change all = *first;
    size_t count = 0;

    for (const struct change *c = first; c < n->v + n->n; c++) {
        if (c->person != first->person)
            continue;
        all.starts_wall_ms = min_i64(all.starts_wall_ms, c->starts_wall_ms);
        all.ends_wall_ms = max_i64(all.ends_wall_ms, c->ends_wall_ms);
        all.title = str_eq(c->title, all.title) ? all.title : STR("Your shifts have changed");
        schedule = str_eq_c(schedule, c->override->schedule) ? schedule : STR_EMPTY;
        if (count++ < CHANGES_LISTED_MAX)
            buf_add_fmt(&lines, STR_FMT "\n",
                        STR_ARG(format_change(g, c, str_from(c->override->schedule), n->arena)));
    }
    if (count > CHANGES_LISTED_MAX)
        buf_add_fmt(&lines, "and %zu more\n", count - CHANGES_LISTED_MAX);
    user_notice_send(
        g,
        &(struct user_notice_content){
            .about = str_from(first->override->id),
            .reason = USER_NOTICE_ON_CALL,
            .title = format_change(g, &all, schedule, n->arena),
            .schedule = schedule,
            .summary =
                arena_fmt(n->arena, STR_FMT " %s %s.%s%s\n%s" STR_FMT,
                          STR_ARG(user_display_name(node_config(g), n->by)),
                          n->canceled ? "canceled" : "created",
                          count > 1 ? "several schedule overrides" : "a schedule override",
                          comment[0] != '\0' ? " Comment: " : "", comment, count > 1 ? lines.p : "",
                          STR_ARG(user_notice_schedule_url(g, schedule, n->arena)))},
        first->person, out);
}

void override_notices_send(const struct override_notices *n, struct global *g, struct out *out)
{
    bool *notified = ARENA_ARRAY(n->arena, bool, node_config(g)->users_n);

    VEC_EACH (n, const struct change, c) {
        bool *done = &notified[c->person - node_config(g)->users];

        if (!*done && !str_eq(c->person->user.name, n->by))
            notify(n, g, c, out);
        *done = true;
    }
}
