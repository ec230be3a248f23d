/* Checks that two teams of one file at the same depth can never own the same alert. This must be
 * provable from their matchers, so for at least one label no value may match both teams. Also
 * checks that the matchers of a team file overlap with the alerts that were delegated to it. */
#include "common/core/model/matcher_contradictions.h"
#include "global/core/config/sections.h"

static bool teams_are_disjoint(const struct team *a, const struct matcher_forms *fa,
                               const struct team *b, const struct matcher_forms *fb)
{
    for (size_t i = 0; i < a->owns.n; i++) {
        for (size_t k = 0; k < b->owns.n; k++) {
            if (str_eq(a->owns.v[i].name, b->owns.v[k].name) &&
                matcher_contradicts(&a->owns.v[i], &fa[i], &b->owns.v[k], &fb[k]))
                return true;
        }
    }
    return false;
}

void teams_check_overlap(struct global_loader *l)
{
    const struct team *const *teams = l->c->deepest_first;
    size_t n = l->c->teams_n;
    struct arena *scratch = arena_new(0);
    struct matcher_forms **forms = ARENA_ARRAY(scratch, struct matcher_forms *, n);

    for (size_t i = 0; i < n; i++) {
        forms[i] = ARENA_ARRAY(scratch, struct matcher_forms, teams[i]->owns.n);
        for (size_t k = 0; k < teams[i]->owns.n; k++)
            forms[i][k] = matcher_forms(scratch, &teams[i]->owns.v[k]);
    }
    for (size_t i = 0; i < n && l->base.errors->left_out == 0; i++) {
        for (size_t k = i + 1; k < n && teams[k]->depth == teams[i]->depth; k++) {
            if (!l->misplaced[teams[i]->index] && !l->misplaced[teams[k]->index] &&
                teams[i]->owns.n > 0 && teams[k]->owns.n > 0 &&
                !teams_are_disjoint(teams[i], forms[i], teams[k], forms[k]))
                config_error(&l->base, teams[k]->line,
                             "teams \"" STR_FMT "\" and \"" STR_FMT
                             "\" are at the same level and could both own the same alert; make "
                             "their \"owns\" matchers require different values for the same label",
                             STR_ARG(teams[i]->name), STR_ARG(teams[k]->name));
        }
    }
    arena_free(scratch);
}

struct matchers scope_restrict(struct global_loader *l, const struct matchers *m, const char *what,
                               struct str name, int line)
{
    const struct team *scope = l->c->root;
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct buf text CLEARED = BUF_EMPTY;
    struct matchers ret = {0};

    for (size_t i = 0; i < scope->owns.n; i++)
        matchers_add(&ret, scope->owns.v[i], l->base.arena);
    for (size_t i = 0; i < m->n; i++)
        matchers_add(&ret, m->v[i], l->base.arena);
    if (matchers_contradiction(&ret, scratch).n == 0 || matchers_contradiction(m, scratch).n > 0 ||
        matchers_contradiction(&scope->owns, scratch).n > 0)
        return ret;
    matchers_add_text(&text, &scope->owns);
    config_error(&l->base, line,
                 "%s \"" STR_FMT "\" matches only alerts outside this file's scope, which is "
                 "limited to " STR_FMT,
                 what, STR_ARG(str_sub(name, 0, 70)), STR_ARG(str_sub(buf_str(&text), 0, 200)));
    return ret;
}
