#include "global/core/oncall/served_shifts.h"

#include "common/base/arrays.h"
#include "common/base/json/json_fields.h"
#include "common/base/json/json_output.h"
#include "common/base/map.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/node/rows.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/oncall/rota.h"

#define LOOKUPS_PER_STEP 500 /* Keeps the recording from delaying pages. */
/* After a start, a node first receives the overrides and edits that it has missed. */
#define CATCH_UP_MS (30 * MS_PER_S)

static const struct json_field fields[] = {
    JSON_FIELD(struct served_shift, "from_ms", from_wall_ms),
    JSON_FIELD(struct served_shift, "until_ms", until_wall_ms),
    JSON_FIELD(struct served_shift, "users", users),
};

struct shift_log {
    char *name;
    struct served_shift *v; /* Sorted by time. There is always at least one. */
    size_t n, cap;
    bool changed; /* The row is out of date. */
    UT_hash_handle hh;
};

struct served_shifts {
    struct shift_log *positions;
    struct shift_log *next; /* Where the current pass continues, or NULL between passes. */
    int64_t due_wall_ms;    /* When the next pass starts. */
};

/* ---- positions ---- */

static struct shift_log *position_add(struct served_shifts *t, struct str name)
{
    struct shift_log *p = xcalloc(1, sizeof(*p));

    p->name = xstrndup(name.p, name.n);
    HASH_ADD_KEYPTR(hh, t->positions, p->name, name.n, p);
    return p;
}

static void position_remove(struct served_shifts *t, struct shift_log *p)
{
    HASH_DEL(t->positions, p);
    VEC_EACH (p, struct served_shift, shift)
        free(shift->users);
    VEC_CLEAR(p);
    free(p->name);
    free(p);
}

static struct served_shift *last_shift(const struct shift_log *p)
{
    return &p->v[p->n - 1];
}

static void drop_shift(struct shift_log *p, size_t index)
{
    free(p->v[index].users);
    VEC_REMOVE(p, index);
    p->changed = true;
}

struct served_shifts *served_shifts_new(void)
{
    return xcalloc(1, sizeof(struct served_shifts));
}

void served_shifts_free(struct global *g)
{
    struct served_shifts *t = node_modules(g)->served_shifts;
    struct shift_log *p, *next;

    HASH_ITER (hh, t->positions, p, next)
        position_remove(t, p);
    free(t);
}

struct str served_role_name(struct str team, struct str role, struct arena *a)
{
    return arena_fmt(a, STR_FMT "/" STR_FMT, STR_ARG(team), STR_ARG(role));
}

static struct rota rota_of_position(const struct global *g, const struct shift_log *p,
                                    struct arena *a)
{
    const struct global_config *c = node_config(g);
    struct str name = str_from(p->name);
    size_t slash = str_find_char(name, '/');
    const struct team *team;

    if (slash == name.n)
        return rota_of_schedule(c, global_config_find_schedule(c, name), overrides_all(g), a);
    team = global_config_find_team(c, str_sub(name, 0, slash));
    for (size_t i = 0; team != NULL && i < team->roles_n; i++) {
        if (str_eq(team->roles[i].role, str_sub(name, slash + 1, name.n)))
            return (struct rota){.person = team->roles[i].person};
    }
    return (struct rota){.person = NULL};
}

/* ---- rows ---- */

static bool read_shifts(struct shift_log *p, const struct json_view *row)
{
    const struct json_view *list = NULL;

    if (JSON_GET(row, NULL, INTO_ARRAY("shifts", &list)) < 0)
        return false;
    JSON_VIEW_EACH (list, it) {
        *VEC_PUSH(p) = (struct served_shift){0};
        if (JSON_GET_FIELDS(it, fields, last_shift(p), NULL) < 0 || last_shift(p)->users == NULL)
            return false;
    }
    return p->n > 0;
}

bool served_shifts_restore(struct global *g, struct str key, const struct json_view *row)
{
    struct served_shifts *t = node_modules(g)->served_shifts;
    struct shift_log *p = position_add(t, str_sub(key, strlen(SERVED_ROW_PREFIX), key.n));

    if (read_shifts(p, row))
        return true;
    position_remove(t, p);
    return false;
}

static struct str row_key(const struct shift_log *p, struct out *out)
{
    return arena_fmt(out_arena(out), SERVED_ROW_PREFIX "%s", p->name);
}

static void store(struct shift_log *p, struct out *out)
{
    struct json_writer *w = json_start(out_arena(out));

    JSON_PUT_STRUCTS(w, "shifts", fields, p->v, p->n);
    out_put(out, GLOBAL_ROW_META, row_key(p, out), json_finish(w));
    p->changed = false;
}

/* ---- recording ---- */

/* Records that `shift` applies from `wall_ms`, in place of any shift that was expected then. */
static void record(struct shift_log *p, int64_t wall_ms, const struct shift *shift)
{
    int64_t until_wall_ms = shift->until_wall_ms;
    struct buf users CLEARED = BUF_EMPTY;
    struct served_shift *last = last_shift(p);

    for (size_t i = 0; i < shift->people.n; i++)
        buf_add_fmt(&users, "%s" STR_FMT, i > 0 ? "," : "", STR_ARG(shift->people.v[i]->user.name));
    if (last->until_wall_ms >= wall_ms && str_eq_c(buf_str(&users), last->users)) {
        p->changed |= last->until_wall_ms != until_wall_ms;
        last->until_wall_ms = until_wall_ms;
        return;
    }
    last->until_wall_ms = min_i64(last->until_wall_ms, wall_ms);
    *VEC_PUSH(p) = (struct served_shift){wall_ms, until_wall_ms, xstrndup(users.p, users.n)};
    p->changed = true;
}

/* Brings the position up to date. Returns false if it runs out of lookups first. */
static bool update(const struct global *g, struct shift_log *p, const struct rota *rota,
                   size_t *lookups)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    int64_t now = node_now(g).wall_ms;

    while (*lookups > 0) {
        int64_t at = min_i64(max_i64(last_shift(p)->until_wall_ms, now - SERVED_KEPT_MS), now);
        struct shift shift = rota_at(rota, at, zones);

        --*lookups;
        record(p, at, &shift);
        if (at == now)
            return true;
    }
    return false;
}

static void update_next(struct global *g, size_t *lookups, struct out *out)
{
    struct served_shifts *t = node_modules(g)->served_shifts;
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct shift_log *p = t->next;
    struct rota rota = rota_of_position(g, p, a);
    bool is_removed = rota.schedule == NULL && rota.person == NULL;
    int64_t now = node_now(g).wall_ms;

    while (p->n > 1 && last_shift(p)->from_wall_ms > now) /* The clock was set back. */
        drop_shift(p, p->n - 1);
    if (!update(g, p, &rota, lookups))
        return;
    while (p->n > SERVED_SHIFTS_MAX || p->v[0].until_wall_ms < now - SERVED_KEPT_MS)
        drop_shift(p, 0);
    t->next = p->hh.next;
    t->due_wall_ms = min_i64(t->due_wall_ms, last_shift(p)->until_wall_ms);
    if (is_removed && p->n == 1) {
        out_delete(out, GLOBAL_ROW_META, row_key(p, out));
        position_remove(t, p);
    } else if (p->changed) {
        store(p, out);
    }
}

static void add_if_new(struct served_shifts *t, struct str name, struct served_shift gap)
{
    struct shift_log *p;

    HASH_FIND(hh, t->positions, name.p, name.n, p);
    if (p != NULL)
        return;
    p = position_add(t, name);
    gap.users = xstrdup("");
    *VEC_PUSH(p) = gap;
}

/* No one has served in a position before it was added. However, a node without any record, as
 * after an upgrade, computes the past for as long as it has the overrides. */
static void begin_pass(struct global *g, struct arena *a)
{
    struct served_shifts *t = node_modules(g)->served_shifts;
    const struct global_config *c = node_config(g);
    struct served_shift gap = {.until_wall_ms = node_now(g).wall_ms};

    if (t->positions == NULL) {
        gap.until_wall_ms = max_i64(gap.until_wall_ms - overrides_retention_ms(), 0);
        gap.from_wall_ms = gap.until_wall_ms;
    }
    for (size_t i = 0; i < c->schedules_n; i++)
        add_if_new(t, c->schedules[i].name, gap);
    for (const struct team *team = c->teams; team < c->teams + c->teams_n; team++) {
        for (size_t i = 0; i < team->roles_n; i++) {
            if (team->roles[i].person != NULL)
                add_if_new(t, served_role_name(team->name, team->roles[i].role, a), gap);
        }
    }
    t->next = t->positions;
    t->due_wall_ms = TIME_NEVER;
}

void served_shifts_recheck(struct global *g)
{
    node_modules(g)->served_shifts->due_wall_ms = 0;
}

int64_t served_shifts_run(struct global *g, struct out *out)
{
    int64_t caught_up_mono_ms = node_context(g)->started_mono_ms + CATCH_UP_MS;
    struct served_shifts *t = node_modules(g)->served_shifts;
    size_t lookups = LOOKUPS_PER_STEP;
    struct now now = node_now(g);

    if (node_context(g)->dry_run || node_context(g)->stopping || node_config(g)->users_n == 0)
        return TIME_NEVER;
    if (node_config(g)->nodes_n > 1 && now.mono_ms < caught_up_mono_ms)
        return caught_up_mono_ms;
    if (t->next == NULL && t->due_wall_ms <= now.wall_ms)
        begin_pass(g, out_arena(out));
    while (t->next != NULL && lookups > 0)
        update_next(g, &lookups, out);
    if (t->next != NULL || t->due_wall_ms <= now.wall_ms)
        return now.mono_ms + 1;
    return t->due_wall_ms == TIME_NEVER ? TIME_NEVER : now.mono_ms + (t->due_wall_ms - now.wall_ms);
}

/* ---- reading ---- */

struct served_position served_shifts_of(const struct global *g, struct str name)
{
    struct shift_log *p;

    HASH_FIND(hh, node_modules(g)->served_shifts->positions, name.p, name.n, p);
    if (p == NULL)
        return (struct served_position){.name = name};
    return (struct served_position){name, p->v[0].from_wall_ms, last_shift(p)->until_wall_ms, p->v,
                                    p->n};
}

struct served_positions served_shifts_copy(const struct global *g, int64_t from_wall_ms,
                                           int64_t until_wall_ms, struct arena *a)
{
    struct served_positions all = {0};

    for (struct shift_log *p = node_modules(g)->served_shifts->positions; p != NULL;
         p = p->hh.next) {
        struct served_position copy = {.name = arena_str(a, str_from(p->name)),
                                       .from_wall_ms = p->v[0].from_wall_ms,
                                       .until_wall_ms = last_shift(p)->until_wall_ms};

        VEC_EACH (p, const struct served_shift, s) {
            if (s->until_wall_ms > from_wall_ms && s->from_wall_ms < until_wall_ms)
                *ARENA_PUSH(a, &copy) =
                    (struct served_shift){s->from_wall_ms, s->until_wall_ms,
                                          arena_copy(a, s->users, strlen(s->users) + 1)};
        }
        *ARENA_PUSH(a, &all) = copy;
    }
    if (all.n > 1)
        qsort(all.v, all.n, sizeof(*all.v), order_by_str);
    return all;
}

const struct served_position *served_position_find(const struct served_positions *all,
                                                   struct str name)
{
    return all->n > 0 ? bsearch(&name, all->v, all->n, sizeof(*all->v), order_by_str) : NULL;
}
