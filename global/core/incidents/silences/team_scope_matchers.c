#include "global/core/incidents/silences/team_scope_matchers.h"

#include "common/core/model/matcher_contradictions.h"
#include "global/core/config/config.h"

#define SETS_MAX 256      /* Maximum number of sets before they are merged. */
#define TERMS_MAX 64      /* Maximum number of matchers in a set. */
#define WORK_MAX 50000    /* Maximum number of comparisons between a set and a team. */
#define JOINED_MAX KIB(4) /* Size limit for merging several values into one regular expression. */

struct term {
    struct matcher m; /* The compiled regex is borrowed. It is NULL in terms that join() created. */
    struct matcher_forms forms;
    bool joined; /* True if m.value is an alternation that join() built and already escaped. */
};

struct set {
    struct term *v; /* Has room for TERMS_MAX terms. */
    size_t n;
};

struct sets {
    struct set *v; /* Has room for SETS_MAX sets. */
    size_t n;
    bool too_many;
};

/* A team's `owns` matchers, and the negation of each one. */
struct team_terms {
    struct term *terms, *negations;
    size_t n;
    bool possible; /* True if the team could own an alert that the silence matches. */
};

struct work {
    const struct global_config *c;
    const bool *covered;
    struct team_terms *teams; /* Indexed by team index, like `covered`. */
    struct arena *a;
    size_t left;
};

/* ---- operations on one matcher set ---- */

static struct matcher negated(const struct matcher *m)
{
    static const enum matcher_op ops[] = {[MATCH_EQ] = MATCH_NE,
                                          [MATCH_NE] = MATCH_EQ,
                                          [MATCH_RE] = MATCH_NRE,
                                          [MATCH_NRE] = MATCH_RE};
    struct matcher inverse = *m;

    inverse.op = ops[m->op];
    return inverse;
}

static struct term term_of(struct arena *a, struct matcher m)
{
    return (struct term){.m = m, .forms = matcher_forms(a, &m)};
}

static bool contradicts(const struct set *s, const struct term *t)
{
    for (size_t i = 0; i < s->n; i++) {
        if (str_eq(s->v[i].m.name, t->m.name) &&
            matcher_contradicts(&s->v[i].m, &s->v[i].forms, &t->m, &t->forms))
            return true;
    }
    return false;
}

static bool has_matcher(const struct set *s, const struct matcher *m)
{
    for (size_t i = 0; i < s->n; i++) {
        if (matcher_eq(&s->v[i].m, m))
            return true;
    }
    return false;
}

enum narrow_result { NARROWED, UNCHANGED, IMPOSSIBLE, TOO_LONG };

/* Adds the term `t` to the set, unless the set already implies or contradicts it. `inverse` is the
 * negation of `t`. */
static enum narrow_result narrow(struct set *s, const struct term *t, const struct term *inverse)
{
    if (has_matcher(s, &inverse->m) || contradicts(s, t))
        return IMPOSSIBLE;
    if (has_matcher(s, &t->m) || contradicts(s, inverse))
        return UNCHANGED;
    if (s->n == TERMS_MAX)
        return TOO_LONG;
    s->v[s->n++] = *t;
    return NARROWED;
}

/* Returns true if the set cannot match any alert that the team's matchers match. */
static bool is_disjoint(const struct set *s, const struct team_terms *o)
{
    for (size_t i = 0; i < o->n; i++) {
        if (has_matcher(s, &o->negations[i].m) || contradicts(s, &o->terms[i]))
            return true;
    }
    return false;
}

static struct set copy(const struct set *s, struct arena *a)
{
    struct set to = {.v = ARENA_ARRAY(a, struct term, TERMS_MAX), .n = s->n};

    memcpy(to.v, s->v, s->n * sizeof(*s->v));
    return to;
}

/* ---- operations on lists of sets ---- */

static void add(struct sets *to, struct set s)
{
    if (to->n == SETS_MAX)
        to->too_many = true;
    else
        to->v[to->n++] = s;
}

static struct sets sets_new(struct arena *a)
{
    return (struct sets){.v = ARENA_ARRAY(a, struct set, SETS_MAX)};
}

/* Adds sets that match the same alerts as `s`, except for those that the team's matchers match.
 * Each new set negates one of the team's matchers. */
static void add_difference(struct sets *to, const struct set *s, const struct team_terms *o,
                           struct arena *a)
{
    if (is_disjoint(s, o)) {
        add(to, *s);
        return;
    }
    for (size_t i = 0; i < o->n; i++) {
        struct set part = copy(s, a);
        enum narrow_result result = narrow(&part, &o->negations[i], &o->terms[i]);

        if (result == NARROWED)
            add(to, part);
        to->too_many = to->too_many || result == TOO_LONG;
    }
}

static bool all_disjoint(const struct sets *s, const struct team_terms *o)
{
    for (size_t i = 0; i < s->n; i++) {
        if (!is_disjoint(&s->v[i], o))
            return false;
    }
    return true;
}

/* Returns whether the alerts of `other`, which takes precedence over `t`, must be subtracted. */
static bool must_subtract(const struct team *other, const struct team *t, const struct work *w)
{
    const struct team *scope = other->declared_in != NULL ? other->declared_in->team : NULL;

    if (w->covered[other->index] || !w->teams[other->index].possible)
        return false;
    if (other->declared_in == t->declared_in && other->depth == t->depth)
        return false; /* Such teams never match the same alert. */
    /* Subtracting a delegated team also removes the teams in its file. */
    return scope == NULL || scope->rank >= t->rank || w->covered[scope->index];
}

/* Removes from `now` the alerts owned by teams that take precedence over `t` and are not covered by
 * the silence. */
static void subtract_deeper_teams(struct sets *now, const struct team *t, struct work *w)
{
    const struct team *const *deeper = w->c->deepest_first;

    for (; *deeper != t && !now->too_many; deeper++) {
        const struct team_terms *o = &w->teams[(*deeper)->index];
        struct sets next;

        if (!must_subtract(*deeper, t, w))
            continue;
        now->too_many = w->left < now->n;
        w->left -= now->too_many ? 0 : now->n;
        if (now->too_many || all_disjoint(now, o))
            continue;
        next = sets_new(w->a);
        for (size_t k = 0; k < now->n; k++)
            add_difference(&next, &now->v[k], o, w->a);
        *now = next;
    }
}

/* Adds the sets for the alerts that match the silence and belong to team `t`. */
static void add_team(struct sets *to, const struct team *t, const struct set *matching,
                     struct work *w)
{
    const struct team_terms *o = &w->teams[t->index];
    struct sets now = sets_new(w->a);
    struct set s = copy(matching, w->a);

    for (size_t i = 0; i < o->n; i++) {
        enum narrow_result result = narrow(&s, &o->terms[i], &o->negations[i]);

        if (result == IMPOSSIBLE)
            return;
        to->too_many = to->too_many || result == TOO_LONG;
    }
    add(&now, s);
    subtract_deeper_teams(&now, t, w);
    to->too_many = to->too_many || now.too_many;
    for (size_t i = 0; i < now.n; i++)
        add(to, now.v[i]);
}

/* ---- reducing the number of sets ---- */

static bool has_all_matchers_of(const struct set *narrower, const struct set *wide)
{
    for (size_t i = 0; i < wide->n; i++) {
        if (!has_matcher(narrower, &wide->v[i].m))
            return false;
    }
    return true;
}

static void add_literal(struct buf *b, const struct term *t)
{
    for (size_t i = 0; i < t->m.value.n; i++) {
        char c = t->m.value.p[i];

        if (!t->joined && c != '\0' && strchr("\\.+*?()|[]{}^$", c) != NULL)
            buf_add_char(b, '\\');
        buf_add_char(b, c);
    }
}

static bool may_join(const struct term *t)
{
    return t->joined || (t->m.op == MATCH_EQ && memchr(t->m.value.p, '\0', t->m.value.n) == NULL);
}

/* Merges `s` into `to` if the two sets differ only in the value of one label. The merged set
 * matches both values with a regular expression. Returns whether the sets were merged. */
static bool join(struct set *to, const struct set *s, struct arena *a)
{
    struct term *target = NULL;
    const struct term *other = NULL;
    struct buf b = BUF_EMPTY;

    if (to->n != s->n)
        return false;
    for (size_t i = 0; i < to->n; i++) {
        if (has_matcher(s, &to->v[i].m))
            continue;
        if (target != NULL)
            return false;
        target = &to->v[i];
    }
    for (size_t i = 0; i < s->n; i++) {
        if (!has_matcher(to, &s->v[i].m))
            other = &s->v[i];
    }
    if (target == NULL || other == NULL || !str_eq(target->m.name, other->m.name) ||
        !may_join(target) || !may_join(other) || target->m.value.n + other->m.value.n > JOINED_MAX)
        return false;
    add_literal(&b, target);
    buf_add_char(&b, '|');
    add_literal(&b, other);
    *target = (struct term){.m = {.op = MATCH_RE, .name = target->m.name, .value = buf_take(&b, a)},
                            .joined = true};
    return true;
}

static void drop(struct sets *s, size_t at)
{
    s->v[at] = s->v[--s->n];
}

/* Removes the sets that are redundant because the set at index `wide` matches all of their
 * alerts. */
static void drop_contained(struct sets *s, size_t wide)
{
    for (size_t k = 0; k < s->n;) {
        if (k == wide || !has_all_matchers_of(&s->v[k], &s->v[wide])) {
            k++;
            continue;
        }
        drop(s, k);
        if (wide == s->n) /* drop() has moved the wide set from the end to index k. */
            wide = k;
    }
}

static void reduce(struct sets *s, struct arena *a)
{
    for (size_t i = 0; i < s->n; i++)
        drop_contained(s, i);
    for (size_t i = 0; i < s->n; i++) {
        for (size_t k = i + 1; k < s->n;) {
            if (join(&s->v[i], &s->v[k], a))
                drop(s, k);
            else
                k++;
        }
    }
}

/* ---- computing the scope ---- */

static struct team_terms team_terms_of(const struct team *t, const struct set *matching,
                                       struct arena *a)
{
    struct team_terms o = {.terms = ARENA_ARRAY(a, struct term, t->owns.n),
                           .negations = ARENA_ARRAY(a, struct term, t->owns.n),
                           .n = t->owns.n};

    for (size_t i = 0; i < o.n; i++) {
        o.terms[i] = term_of(a, t->owns.v[i]);
        o.negations[i] = term_of(a, negated(&t->owns.v[i]));
    }
    o.possible = !is_disjoint(matching, &o);
    return o;
}

static bool covers_all_teams(const struct work *w)
{
    for (size_t i = 0; i < w->c->teams_n; i++) {
        if (!w->covered[i])
            return false;
    }
    return true;
}

static void compute_sets(struct sets *to, const struct matchers *m, struct work *w)
{
    struct set matching = {.v = ARENA_ARRAY(w->a, struct term, TERMS_MAX)};

    to->too_many = m->n > TERMS_MAX;
    for (size_t i = 0; i < m->n && !to->too_many; i++)
        matching.v[matching.n++] = term_of(w->a, m->v[i]);
    if (covers_all_teams(w)) {
        add(to, matching);
        return;
    }
    w->teams = ARENA_ARRAY(w->a, struct team_terms, w->c->teams_n);
    for (size_t i = 0; i < w->c->teams_n; i++)
        w->teams[i] = team_terms_of(&w->c->teams[i], &matching, w->a);
    for (size_t i = 0; i < w->c->teams_n && !to->too_many; i++) {
        if (w->covered[i] && w->teams[i].possible)
            add_team(to, &w->c->teams[i], &matching, w);
    }
    if (!to->too_many)
        reduce(to, w->a);
}

static struct matchers to_matchers(const struct set *s, struct arena *a)
{
    struct matchers m = {0};

    for (size_t i = 0; i < s->n; i++)
        matchers_add(&m,
                     (struct matcher){.op = s->v[i].m.op,
                                      .name = arena_str(a, s->v[i].m.name),
                                      .value = arena_str(a, s->v[i].m.value)},
                     a);
    matchers_sort(&m);
    return m;
}

bool silence_scope(const struct global_config *c, const bool *teams, const struct matchers *m,
                   struct arena *a, struct matchers **ret, size_t *ret_n)
{
    struct work w = {.c = c, .covered = teams, .a = arena_new(KIB(64)), .left = WORK_MAX};
    struct sets s = sets_new(w.a);
    bool fits;

    compute_sets(&s, m, &w);
    fits = !s.too_many && s.n <= SILENCE_SCOPE_SETS_MAX;
    *ret_n = fits ? s.n : 0;
    *ret = ARENA_ARRAY(a, struct matchers, *ret_n);
    for (size_t i = 0; i < *ret_n; i++)
        (*ret)[i] = to_matchers(&s.v[i], a);
    arena_free(w.a);
    return fits;
}
