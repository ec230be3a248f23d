/* Remembers the runs of one seed, so that the relations share the plain run and the search for
 * ties. */
#include "tests/sim/twins/twins.h"

#include "tests/sim/bugs.h"

struct run {
    struct record timeline, record;
    enum bug bug;
    struct run *next;
};

static struct run *runs;

const struct record *runs_get(const struct record *timeline)
{
    struct run *run;

    for (run = runs; run != NULL; run = run->next) {
        if (run->bug == bug_selected && timeline_equals(&run->timeline, timeline))
            return &run->record;
    }
    run = xmalloc(sizeof(*run));
    *run = (struct run){.timeline = timeline_copy(timeline),
                        .record = timeline_play(timeline, SHOW_NOTHING),
                        .bug = bug_selected,
                        .next = runs};
    runs = run;
    return &run->record;
}

void runs_clear(void)
{
    while (runs != NULL) {
        struct run *run = runs;

        runs = run->next;
        timeline_release(&run->timeline);
        timeline_release(&run->record);
        free(run);
    }
}
