#include "common/core/config/lint.h"

#include "common/base/map.h"
#include "common/base/text/time_text.h"
#include "common/base/vec.h"
#include "common/core/config/lint_receivers.h"
#include "common/core/model/label_warnings.h"
#include "common/core/model/matcher_contradictions.h"
#include "common/core/model/matcher_warnings.h"
#include "common/core/route/route_equivalence.h"

#include <stdlib.h>

#define SHOWN(s) STR_ARG(str_sub((s), 0, 120))
#define SHOWN_LONG(s) STR_ARG(str_sub((s), 0, 300))

/* ---- matchers ---- */

static void lint_contradiction(const struct matchers *m, int line, struct error_list *ret)
{
    struct arena *a = arena_new(0);
    struct str text = matchers_contradiction(m, a);

    if (text.n > 0)
        error_list_add(ret, line, STR_FMT "; to match any of several values, use =~\"a|b\"",
                       SHOWN_LONG(text));
    arena_free(a);
}

static void lint_matchers(const struct matchers *m, int line, struct error_list *ret)
{
    struct buf b CLEARED = BUF_EMPTY;

    if (m->n > 1)
        lint_contradiction(m, line, ret);

    for (size_t i = 0; i < m->n; i++) {
        buf_reset(&b);
        if (matcher_add_warning(&b, &m->v[i]))
            error_list_add(ret, line, STR_FMT, STR_ARG(buf_str(&b)));
    }
}

/* ---- label names ---- */

static bool lint_names(const struct str *v, size_t n, const char *what, int line,
                       struct error_list *ret)
{
    struct buf suggestion CLEARED = BUF_EMPTY;
    bool odd = false;

    for (size_t i = 0; i < n; i++) {
        if (!label_name_is_suspicious(v[i]))
            continue;
        odd = true;
        buf_reset(&suggestion);
        if (str_eq(v[i], STR("*")) && strcmp(what, "group_by") == 0)
            buf_add_str(&suggestion, STR("'...'"));
        if (suggestion.n > 0 || label_name_add_suggestion(&suggestion, v[i]))
            error_list_add(ret, line,
                           "%s: \"" STR_FMT "\" is treated as a single label name, which alerts "
                           "are unlikely to have; did you mean [" STR_FMT "]?",
                           what, SHOWN(v[i]), STR_ARG(buf_str(&suggestion)));
        else
            error_list_add_note(
                ret, line,
                "%s: \"" STR_FMT
                "\" is an unusual label name; check that your alerts have this label",
                what, SHOWN(v[i]));
    }
    return !odd;
}

/* ---- inhibition rules ---- */

/* Returns whether every alert that satisfies `m` must have the label. */
static bool requires_label(const struct matchers *m, struct str label)
{
    struct labels none = {0};

    for (size_t i = 0; i < m->n; i++) {
        if (str_eq(m->v[i].name, label) && !matcher_matches(&m->v[i], none))
            return true;
    }
    return false;
}

/* Returns whether the rule is safe from matching a source and a target merely because both lack all
 * the `equal` labels. That is the case if one side requires such a label, or if `equal` contains
 * alertname, which every alert has. A rule that matches on alertname also passes, because its
 * author presumably knows those alerts' labels. */
static bool has_effective_equal(const struct inhibit_rule *r)
{
    const struct str alertname = STR("alertname");
    bool effective = requires_label(&r->source, alertname) || requires_label(&r->target, alertname);

    for (size_t i = 0; i < r->equal_n && !effective; i++)
        effective = str_eq(r->equal[i], alertname) || requires_label(&r->source, r->equal[i]) ||
                    requires_label(&r->target, r->equal[i]);
    return effective;
}

static void lint_inhibitions(const struct am_config *c, struct error_list *ret)
{
    for (size_t i = 0; i < c->inhibit.n; i++) {
        const struct inhibit_rule *r = &c->inhibit.v[i];

        lint_matchers(&r->source, c->inhibit.lines[i], ret);
        lint_matchers(&r->target, c->inhibit.lines[i], ret);
        if (!lint_names(r->equal, r->equal_n, "equal", c->inhibit.lines[i], ret) || r->never ||
            r->equal_n == 0 || has_effective_equal(r))
            continue;
        error_list_add(ret, c->inhibit.lines[i],
                       "missing labels count as equal, so a source alert without the labels in "
                       "\"equal\" inhibits every target alert that also lacks them; add " STR_FMT
                       "!=\"\" to source_matchers or target_matchers",
                       SHOWN(r->equal[0]));
    }
}

/* ---- durations ---- */

static void lint_repeat(const struct route *r, struct error_list *ret)
{
    const struct route *p = r->parent;
    int64_t every = r->group_interval_ms, wanted = r->repeat_interval_ms, times;
    struct buf text CLEARED = BUF_EMPTY;

    if (wanted % every == 0 ||
        (p != NULL && p->group_interval_ms == every && p->repeat_interval_ms == wanted))
        return;
    times = wanted / every + 1; /* Both durations are at most 292 years, so this cannot overflow. */
    buf_add_str(&text, STR("repeat_interval "));
    duration_add(&text, wanted);
    buf_add_str(&text, STR(" is not a multiple of group_interval "));
    duration_add(&text, every);
    buf_add_str(&text, STR(", so notifications are actually repeated every "));
    duration_add(&text, every <= INT64_MAX / times ? every * times : INT64_MAX);
    error_list_add(ret, r->line, STR_FMT, STR_ARG(buf_str(&text)));
}

/* ---- sibling routes ---- */

/* Index entry for one equality matcher, used to find shadowed routes. Each earlier sibling without
 * `continue` is indexed under its least common equality matcher, because any later route that it
 * shadows must have that matcher too. */
struct entry {
    struct str key; /* The matcher formatted as a string. */
    size_t count;   /* Number of siblings that have this matcher. */
    struct {
        const struct route **v;
        size_t n, cap;
    } earlier;
    UT_hash_handle hh;
};

struct siblings {
    struct arena *arena;
    struct entry *entries;
    struct {
        const struct route **v;
        size_t n, cap;
    } unindexed; /* Earlier siblings that have no equality matcher. */
    size_t comparisons;
};

static struct entry *get_entry(struct siblings *s, const struct matcher *m)
{
    struct entry *e;
    struct buf b CLEARED = BUF_EMPTY;

    matcher_add_text(&b, m);
    HASH_FIND(hh, s->entries, b.p, b.n, e);
    if (e == NULL) {
        e = ARENA_NEW(s->arena, struct entry);
        e->key = arena_str(s->arena, buf_str(&b));
        HASH_ADD_KEYPTR(hh, s->entries, e->key.p, e->key.n, e);
    }
    return e;
}

static bool is_implied(const struct matcher *m, const struct matchers *by)
{
    for (size_t i = 0; i < by->n; i++) {
        const struct matcher *other = &by->v[i];
        struct label pair = {.name = other->name, .value = other->value};
        struct labels one = {.v = &pair, .n = other->value.n > 0};

        if (matcher_eq(m, other) ||
            (other->op == MATCH_EQ && str_eq(m->name, other->name) && matcher_matches(m, one)))
            return true;
    }
    return false;
}

static bool shadows(const struct route *earlier, const struct route *later)
{
    for (size_t i = 0; i < earlier->matchers.n; i++) {
        if (!is_implied(&earlier->matchers.v[i], &later->matchers))
            return false;
    }
    return true;
}

static const struct route *find_shadow(struct siblings *s, const struct route *r)
{
    for (size_t i = 0; i < s->unindexed.n && s->comparisons < LINT_COMPARISONS_MAX; i++) {
        s->comparisons++;
        if (shadows(s->unindexed.v[i], r))
            return s->unindexed.v[i];
    }
    for (size_t m = 0; m < r->matchers.n; m++) {
        const struct entry *e =
            r->matchers.v[m].op == MATCH_EQ ? get_entry(s, &r->matchers.v[m]) : NULL;

        for (size_t i = 0; e != NULL && i < e->earlier.n && s->comparisons < LINT_COMPARISONS_MAX;
             i++) {
            s->comparisons++;
            if (shadows(e->earlier.v[i], r))
                return e->earlier.v[i];
        }
    }
    return NULL;
}

static void index_sibling(struct siblings *s, const struct route *r)
{
    struct entry *rarest = NULL;

    for (size_t m = 0; m < r->matchers.n; m++) {
        struct entry *e = r->matchers.v[m].op == MATCH_EQ ? get_entry(s, &r->matchers.v[m]) : NULL;

        if (e != NULL && (rarest == NULL || e->count < rarest->count))
            rarest = e;
    }
    if (rarest != NULL)
        *VEC_PUSH(&rarest->earlier) = r;
    else
        *VEC_PUSH(&s->unindexed) = r;
}

/* Reports each child that is unreachable because an earlier sibling matches all its alerts, and
 * sets shadowed[i] for that child. */
static void lint_shadows(const struct route *parent, bool *shadowed, struct error_list *ret)
{
    struct siblings s = {.arena = arena_new(0)};
    struct entry *e, *next;

    for (size_t i = 0; i < parent->children_n; i++) {
        const struct matchers *m = &parent->children[i]->matchers;

        for (size_t k = 0; k < m->n; k++) {
            if (m->v[k].op == MATCH_EQ)
                get_entry(&s, &m->v[k])->count++;
        }
    }
    for (size_t i = 0; i < parent->children_n; i++) {
        const struct route *r = parent->children[i], *by = find_shadow(&s, r);

        shadowed[i] = by != NULL;
        if (by != NULL)
            error_list_add(ret, r->line,
                           "this route is unreachable, because the route on line %d matches all of "
                           "its alerts first and does not set \"continue: true\"",
                           by->line);
        if (!r->continue_matching)
            index_sibling(&s, r);
    }
    HASH_ITER (hh, s.entries, e, next) {
        VEC_CLEAR(&e->earlier);
        HASH_DEL(s.entries, e);
    }
    VEC_CLEAR(&s.unindexed);
    arena_free(s.arena);
}

#define COLLIDING_ROUTES \
    "this route has the same matchers and receiver as the route on line %d, but other settings, " \
    "so one can suppress the other's notifications; merge the routes or use different receivers"

/* Reports routes whose separate groups share entries in the notification log. For routes with
 * different parents this is only a note, so that `--strict` keeps accepting such files. */
static void lint_keys(const struct route *root, struct error_list *ret)
{
    size_t n;
    const struct route **v = routes_sorted_by_key(root, &n);

    for (size_t i = 1; i < n; i++) {
        if (!routes_collide(v[i - 1], v[i]) || routes_are_equivalent(v[i - 1], v[i]))
            continue;
        if (v[i - 1]->parent == v[i]->parent)
            error_list_add(ret, v[i]->line, COLLIDING_ROUTES, v[i - 1]->line);
        else
            error_list_add_note(ret, v[i]->line, COLLIDING_ROUTES, v[i - 1]->line);
    }
    free(v);
}

/* ---- receivers and intervals ---- */

/* Lints each receiver and reports unreachable receivers, unless `elsewhere` indicates that another
 * file may use them. */
static void lint_receivers(const struct am_config *c, const bool *reached, bool elsewhere,
                           struct error_list *ret)
{
    for (size_t i = 0; i < c->receivers.n; i++) {
        const struct receiver *r = &c->receivers.v[i];

        lint_receiver(r, ret);
        if (!reached[i] && !elsewhere)
            error_list_add(ret, r->line,
                           "receiver \"" STR_FMT "\" is not used by any reachable route",
                           SHOWN(r->name));
    }
}

static void lint_intervals(const struct am_config *c, struct error_list *ret)
{
    for (size_t i = 0; i < c->intervals.n; i++) {
        const struct named_interval *named = &c->intervals.v[i];
        bool possible = false;

        for (size_t k = 0; k < named->n; k++)
            possible = possible || interval_possible(&named->v[k]);
        if (!possible)
            error_list_add(ret, named->line,
                           "time interval \"" STR_FMT "\" never matches, so a route that is active "
                           "only during this interval is always muted",
                           SHOWN(named->name));
    }
}

static void lint_active(const struct route *r, int64_t wall_ms, struct error_list *ret)
{
    const struct interval_use *use = &r->intervals;
    bool ended = use->active_n > 0;

    for (size_t i = 0; i < use->active_n && ended; i++)
        ended = named_interval_has_ended(use->active[i], wall_ms);
    if (ended)
        error_list_add(ret, r->line,
                       "this route is always muted, because all of its active_time_intervals are "
                       "limited to past years");
}

/* ---- whole configuration ---- */

/* Lints a route and its descendants. `reached` is true if alerts can reach the route. The recursion
 * is limited by ROUTE_DEPTH_MAX. */
static void lint_route(const struct route *r, bool reached, int64_t wall_ms, bool *receivers,
                       struct error_list *ret)
{
    bool *shadowed = xcalloc(r->children_n + 1, sizeof(*shadowed));

    receivers[r->receiver->index] = receivers[r->receiver->index] || reached;
    lint_matchers(&r->matchers, r->line, ret);
    if (r->parent == NULL || r->group_by != r->parent->group_by)
        (void)lint_names(r->group_by, r->group_by_n, "group_by", r->line, ret);
    lint_repeat(r, ret);
    lint_active(r, wall_ms, ret);
    lint_shadows(r, shadowed, ret);
    for (size_t i = 0; i < r->children_n; i++)
        lint_route(r->children[i], reached && !shadowed[i], wall_ms, receivers, ret);
    free(shadowed);
}

void config_lint(const struct am_config *c, struct lint_options options, struct error_list *ret)
{
    /* receivers[i] is true if alerts can reach receiver i. */
    bool *receivers = xcalloc(c->receivers.n + 1, sizeof(*receivers));
    struct config_report report = {0};

    lint_inhibitions(c, ret);
    lint_route(c->root, true, options.wall_ms, receivers, ret);
    lint_keys(c->root, ret);
    lint_receivers(c, receivers, options.receivers_elsewhere, ret);
    lint_intervals(c, ret);
    free(receivers);
    report.errors = *ret; /* A shallow copy is enough because the list is sorted in place. */
    config_report_sort(&report);
}
