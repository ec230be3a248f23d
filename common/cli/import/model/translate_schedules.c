/* Translates an imported schedule to tocsin schedules (parts) in three passes:
 *
 * 1. The repeating rotations are distributed over as few parts as possible.
 * 2. Wherever overrides and single shifts put other users on call than the parts do, the parts get
 *    an exception. A layer cannot take everyone off call, so such a period becomes a pause.
 * 3. The rotations are cut into layers around the pauses. */
#include "common/cli/import/model/rotations.h"
#include "common/cli/import/model/translate.h"
#include "global/core/config/people_set.h"

#include <assert.h>

struct translation {
    struct account *a;
    struct import_schedule *s;
    struct arena *scratch; /* Holds the groups for one instant. */
    struct import_exception pauses;
};

/* ---- distributing rotations ---- */

static bool is_staffed(const struct account *a, const struct import_rotation *r, int64_t wall_ms,
                       int64_t *until)
{
    const struct import_group *turn = import_rotation_at(a, r, wall_ms, until);

    return turn != NULL && turn->n > 0;
}

static bool overlap(const struct account *a, const struct import_rotation *x,
                    const struct import_rotation *y)
{
    int64_t at = max_i64(a->from_wall_ms, max_i64(x->period.from_wall_ms, y->period.from_wall_ms));

    for (int64_t end = at + IMPORT_HORIZON_DAYS * MS_PER_DAY, until; at < end; at = until) {
        until = end;
        if (is_staffed(a, x, at, &until) && is_staffed(a, y, at, &until))
            return true;
    }
    return false;
}

static struct import_part *add_part(struct translation *t, struct str zone)
{
    LIST_ADD(t->a->arena, &t->s->parts, (struct import_part){.zone = zone});
    return &t->s->parts.v[t->s->parts.n - 1];
}

static struct import_part *part_for(struct translation *t, const struct import_rotation *r)
{
    VEC_EACH (&t->s->parts, struct import_part, part) {
        bool fits = str_eq(part->zone, r->zone);

        VEC_EACH (&part->rotations, const struct import_rotation *, other)
            fits = fits && ((*other)->level != r->level || !overlap(t->a, *other, r));
        if (fits)
            return part;
    }
    return add_part(t, r->zone);
}

/* Inserts the rotation below the part's other rotations of the same level. */
static void insert(struct arena *a, struct import_part *part, const struct import_rotation *r)
{
    size_t at = part->rotations.n;

    LIST_ADD(a, &part->rotations, r);
    for (; at > 0 && part->rotations.v[at - 1]->level >= r->level; at--)
        part->rotations.v[at] = part->rotations.v[at - 1];
    part->rotations.v[at] = r;
}

/* A rotation must also take precedence over the lower levels of the other parts. */
static void cover_lower_levels(struct translation *t, struct import_part *part,
                               const struct import_rotation *r)
{
    bool needed = false;

    VEC_EACH (&part->rotations, const struct import_rotation *, other) {
        if (*other == r)
            return;
        needed = needed || ((*other)->level < r->level && overlap(t->a, *other, r));
    }
    if (needed && str_eq(part->zone, r->zone))
        insert(t->a->arena, part, r);
    else if (needed)
        account_note(t->a, &t->s->o,
                     "The rotation %s takes precedence over a rotation in another time zone for "
                     "only %d days. After that, both are on call.",
                     r->title, IMPORT_HORIZON_DAYS);
}

static void distribute(struct translation *t)
{
    VEC_EACH (&t->s->rotations, const struct import_rotation, r) {
        if (import_rotation_repeats(r))
            insert(t->a->arena, part_for(t, r), r);
    }
    VEC_EACH (&t->s->rotations, const struct import_rotation, r) {
        for (size_t i = 0; i < t->s->parts.n && import_rotation_repeats(r); i++)
            cover_lower_levels(t, &t->s->parts.v[i], r);
    }
    if (t->s->parts.n == 0)
        (void)add_part(t, t->s->zone);
}

/* ---- exceptions ---- */

static struct import_group substitute(struct translation *t, const struct import_rotation *r,
                                      struct import_group users, int64_t wall_ms, int64_t *until)
{
    VEC_EACH (&t->s->substitutions, const struct import_substitution, sub) {
        struct import_group changed = {0};
        bool matches =
            sub->replaces_everyone ||
            (sub->replaced != NULL ? import_group_has(users, sub->replaced) : users.n == 0);

        if (!matches || (sub->rotation_id.n > 0 && !str_eq(sub->rotation_id, r->id)) ||
            !import_period_contains(sub->period, wall_ms, until))
            continue;
        for (size_t i = 0; i < users.n && !sub->replaces_everyone; i++) {
            if (users.v[i] != sub->replaced)
                import_group_add(t->scratch, &changed, users.v[i]);
        }
        import_group_merge(t->scratch, &changed, sub->users);
        users = changed;
    }
    return users;
}

/* Returns the users who are on call according to the schedule's definition. */
static struct import_group wanted_at(struct translation *t, int64_t wall_ms, int64_t *until)
{
    struct import_group wanted = {0};
    int64_t level = INT64_MIN;

    VEC_EACH (&t->s->rotations, const struct import_rotation, r) {
        const struct import_group *turn = import_rotation_at(t->a, r, wall_ms, until);
        struct import_group users;

        if (turn == NULL || turn->is_padding || r->level < level)
            continue;
        users = substitute(t, r, *turn, wall_ms, until);
        if (users.n > 0 && r->level > level) {
            wanted.n = 0;
            level = r->level;
        }
        import_group_merge(t->scratch, &wanted, users);
    }
    return wanted;
}

static struct import_group planned_at(const struct account *a, const struct import_part *part,
                                      int64_t wall_ms)
{
    int64_t until = INT64_MAX;

    for (size_t i = part->rotations.n; i-- > 0;) {
        const struct import_group *turn =
            import_rotation_at(a, part->rotations.v[i], wall_ms, &until);

        if (turn != NULL && turn->n > 0)
            return *turn;
    }
    return (struct import_group){0};
}

static void add_period(struct arena *a, struct import_exception *e, struct import_period p)
{
    if (e->periods.n > 0 && e->periods.v[e->periods.n - 1].until_wall_ms == p.from_wall_ms)
        e->periods.v[e->periods.n - 1].until_wall_ms = p.until_wall_ms;
    else
        LIST_ADD(a, &e->periods, p);
}

static void add_exception(struct translation *t, struct import_part *part,
                          struct import_group users, struct import_period p)
{
    struct import_exception added = {0};

    if (users.n > PEOPLE_SET_MAX) {
        account_note(t->a, &t->s->o, "Only the first %d users of an override were kept.",
                     PEOPLE_SET_MAX);
        users.n = PEOPLE_SET_MAX;
    }
    VEC_EACH (&part->exceptions, struct import_exception, e) {
        if (e->users.n == users.n && import_group_within(users, e->users)) {
            add_period(t->a->arena, e, p);
            return;
        }
    }
    import_group_merge(t->a->arena, &added.users, users);
    add_period(t->a->arena, &added, p);
    LIST_ADD(t->a->arena, &part->exceptions, added);
}

/* Adds exceptions so that the parts together have exactly the wanted users on call. */
static void reconcile(struct translation *t, struct import_group wanted, struct import_period p)
{
    struct import_group covered = {0}, missing = {0};
    LIST_OF(struct import_part *) wrong = {0};

    assert(t->s->parts.v != NULL);

    VEC_EACH (&t->s->parts, struct import_part, part) {
        struct import_group planned = planned_at(t->a, part, p.from_wall_ms);

        if (import_group_within(planned, wanted))
            import_group_merge(t->scratch, &covered, planned);
        else
            LIST_ADD(t->scratch, &wrong, part);
    }
    for (size_t i = 0; i < wanted.n; i++) {
        if (!import_group_has(covered, wanted.v[i]))
            import_group_add(t->scratch, &missing, wanted.v[i]);
    }
    if (wanted.n == 0) {
        size_t n = t->pauses.periods.n;

        /* A pause continues through ordinary gaps, so that it cuts the rotations only once. */
        if (wrong.n > 0 || (n > 0 && t->pauses.periods.v[n - 1].until_wall_ms == p.from_wall_ms))
            add_period(t->a->arena, &t->pauses, p);
        return;
    }
    for (size_t i = 0; i < wrong.n; i++)
        add_exception(t, wrong.v[i], missing.n > 0 ? missing : wanted, p);
    if (wrong.n == 0 && missing.n > 0) {
        import_group_merge(t->scratch, &missing, planned_at(t->a, t->s->parts.v, p.from_wall_ms));
        add_exception(t, t->s->parts.v, missing, p);
    }
}

static void find_exceptions(struct translation *t)
{
    int64_t end = account_horizon(t->a);
    bool beyond = false;

    for (int64_t at = t->a->from_wall_ms, until; at < end; at = until) {
        struct import_group wanted;

        until = end;
        wanted = wanted_at(t, at, &until);
        reconcile(t, wanted, (struct import_period){at, until});
        arena_reset(t->scratch);
    }
    VEC_EACH (&t->s->rotations, const struct import_rotation, r)
        beyond |= !import_rotation_repeats(r) && r->period.until_wall_ms > end;
    VEC_EACH (&t->s->substitutions, const struct import_substitution, sub)
        beyond |= sub->period.until_wall_ms > end;
    if (beyond)
        account_note(t->a, &t->s->o,
                     "Overrides and single shifts after the next %d days were left out.",
                     IMPORT_HORIZON_DAYS);
}

/* ---- layers ---- */

static void cut_layers(struct translation *t, struct import_part *part, size_t pauses_n)
{
    part->layers.n = 0;
    VEC_EACH (&part->rotations, const struct import_rotation *, r) {
        int64_t from = t->a->from_wall_ms;

        for (size_t i = 0; i < pauses_n; i++) {
            struct import_period pause = t->pauses.periods.v[i];

            import_rotation_cut(t->a, *r, (struct import_period){from, pause.from_wall_ms}, part);
            from = pause.until_wall_ms;
        }
        import_rotation_cut(t->a, *r, (struct import_period){from, INT64_MAX}, part);
    }
}

/* If there are too many layers, the pauses are given up first, because that causes no gap. */
static void make_layers(struct translation *t, struct import_part *part)
{
    cut_layers(t, part, t->pauses.periods.n);
    if (part->layers.n + part->exceptions.n > SCHEDULE_LAYERS_MAX && t->pauses.periods.n > 0) {
        account_note(t->a, &t->s->o,
                     "The overrides that leave no one on call were left out, because a schedule "
                     "can have only %d layers.",
                     SCHEDULE_LAYERS_MAX);
        cut_layers(t, part, 0);
    }
    if (part->layers.n + part->exceptions.n > SCHEDULE_LAYERS_MAX) {
        account_note(t->a, &t->s->o,
                     "Some overrides or rotations were left out, because a schedule can have only "
                     "%d layers.",
                     SCHEDULE_LAYERS_MAX);
        if (part->layers.n > SCHEDULE_LAYERS_MAX)
            part->layers.n = SCHEDULE_LAYERS_MAX;
        part->exceptions.n = SCHEDULE_LAYERS_MAX - part->layers.n;
    }
}

void translate_schedule(struct account *a, struct import_schedule *s)
{
    struct translation t = {.a = a, .s = s, .scratch = arena_new(0)};
    size_t kept = 0;

    distribute(&t);
    find_exceptions(&t);
    VEC_EACH (&s->parts, struct import_part, part) {
        make_layers(&t, part);
        if (part->layers.n + part->exceptions.n == 0)
            continue;
        part->name = kept == 0
                         ? s->o.name
                         : account_new_name(a, IMPORT_SCHEDULE,
                                            arena_fmt(a->arena, "%s-part%zu", s->o.name, kept + 1));
        s->parts.v[kept++] = *part;
    }
    s->parts.n = kept;
    if (kept == 0)
        account_note(a, &s->o, "The schedule was left out, because it has no shifts to import.");
    arena_free(t.scratch);
}
