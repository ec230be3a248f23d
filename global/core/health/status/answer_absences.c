#include "global/core/health/status/answer_absences.h"

#include "common/base/vec.h"
#include "global/core/health/status/answer_internal.h"
#include "global/core/oncall/absences.h"

/* Limits the schedule lookups for all absences together, so that the check does not delay pages. */
#define LOOKUPS_MAX 50000

void answer_check_absences(struct answer *t)
{
    struct conflict_search search = conflict_search_new(t->g, LOOKUPS_MAX, t->a);
    struct absences all = absences_select(search.overrides, search.now_wall_ms, t->a);
    size_t n = 0;

    for (size_t i = 0; i < all.n && search.lookups > 0; i++) {
        struct absence_conflicts conflicts = absence_conflicts(&search, &all.v[i]);

        VEC_EACH (&conflicts, const struct absence_conflict, c)
            findings_add(&t->f, CHECK_ONCALL, CHECK_WARNING, absence_conflict_fix(&search, c).p,
                         STR_FMT, STR_ARG(absence_conflict_text(&search, c)));
        n += conflicts.n > 0;
    }
    if (search.lookups == 0)
        findings_add(&t->f, CHECK_ONCALL, CHECK_UNKNOWN,
                     "Check each schedule with \"tocsinctl schedule show\".",
                     "The absences contain too many shifts to check them all.");
    if (n > 0 && findings_state(&t->f, CHECK_ONCALL) != CHECK_CRITICAL)
        t->summaries[CHECK_ONCALL] =
            arena_fmt(t->a, "%zu absence%s not covered", n, n == 1 ? " is" : "s are");
}
