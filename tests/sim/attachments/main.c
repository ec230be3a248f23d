/* Plays and checks the outage (story.h) of each seed in a range. */
#include "tests/sim/attachments/story.h"

#include <stdio.h>

struct totals {
    unsigned attached, answered, failed;
};

static void run_seed(uint64_t seed, bool trace, struct totals *totals)
{
    struct story story = {.snooze_ms = 0};
    struct sim *s = story_play(seed, trace, &story);

    story_check(s, &story);
    VEC_EACH (&s->h.violations, const struct violation, v)
        printf("seed %lu at %lds: %s: %s\n", seed, v->t / MS_PER_S, v->invariant, v->text);
    totals->failed += s->h.violations.n > 0 || s->stuck;
    sim_free(s);
    for (size_t n = 0; n < STORY_ALERTS; n++) {
        totals->attached += story.alerts[n].attached_ms != 0;
        totals->answered += story.alerts[n].confirmed_ms != 0;
        VEC_CLEAR(&story.alerts[n].pages);
    }
}

int main(int argc, char **argv)
{
    bool trace = argc == 4 && strcmp(argv[3], "--trace") == 0;
    struct totals totals = {.failed = 0};
    uint64_t first = 0, last = 0;

    if (argc != 3 + trace || !str_to_u64(str_from(argv[1]), &first) ||
        !str_to_u64(str_from(argv[2]), &last)) {
        (void)fprintf(stderr, "usage: sim_attachments FIRST_SEED LAST_SEED [--trace]\n");
        return 2;
    }
    for (uint64_t seed = first; seed <= last; seed++)
        run_seed(seed, trace, &totals);
    printf("%u attachments, %u later answers, %u failed seeds\n", totals.attached, totals.answered,
           totals.failed);
    return totals.failed > 0;
}
