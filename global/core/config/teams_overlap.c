/* Checks that two teams at the same depth can never own the same alert. This must be provable from
 * their matchers, so for at least one label no value may match both teams. */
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
