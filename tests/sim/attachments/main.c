/* Plays and checks the outage (story.h) of each seed in a range. */
#include "tests/sim/attachments/check.h"

#include "tests/sim/bugs.h"

#include <getopt.h>
#include <stdio.h>

struct command {
    uint64_t first, last;
    bool trace, always_has_faults;
};

struct totals {
    unsigned seeds[2], counts[2][SITUATIONS_N]; /* Without and with faults. */
    unsigned failed;
};

static void check(struct sim *s, const struct story *story, struct totals *totals)
{
    struct judge *j = xmalloc(sizeof(*j));
    bool has_faults = s->h.faults.n > 0;

    j->s = s;
    j->story = story;
    j->counts = totals->counts[has_faults];
    totals->seeds[has_faults]++;
    for (int n = 0; n < INCIDENTS; n++)
        model_build(&j->models[n], s, story, n);
    check_incident_pages(j);
    if (!has_faults) {
        check_outage_alarm(j);
        check_updates(j);
        check_requests(j);
    }
    free(j);
}

static void run_seed(const struct command *c, uint64_t seed, struct totals *totals)
{
    struct story *story = story_plan(seed);
    struct sim *s = story_play(story, seed, c->always_has_faults || seed % 2 == 1, c->trace);

    check(s, story, totals);
    VEC_EACH (&s->h.violations, const struct violation, v)
        printf("seed %lu at %lds: %s: %s\n", seed, v->t / MS_PER_S, v->invariant, v->text);
    (void)fflush(stdout);
    totals->failed += s->h.violations.n > 0;
    sim_free(s);
    story_free(story);
}

static void print_totals(const struct totals *t)
{
    static const char *const texts[SITUATIONS_N] = {
#define X(name, text) [name] = (text),
        SITUATIONS(X)
#undef X
    };

    printf("no faults  faults\n%9u %7u  seeds\n", t->seeds[0], t->seeds[1]);
    for (int i = 0; i < SITUATIONS_N; i++)
        printf("%9u %7u  %s\n", t->counts[0][i], t->counts[1][i], texts[i]);
    printf("%u failed seeds\n", t->failed);
}

static bool parse_command(int argc, char **argv, struct command *ret)
{
    static const struct option options[] = {{"trace", no_argument, NULL, 't'},
                                            {"faults", no_argument, NULL, 'f'},
                                            {"bug", required_argument, NULL, 'b'},
                                            {0}};

    for (int o; (o = getopt_long(argc, argv, "", options, NULL)) != -1;) {
        if (o == 't')
            ret->trace = true;
        else if (o == 'f')
            ret->always_has_faults = true;
        else if (o == 'b' && bug_named(optarg) != BUG_none)
            bug_selected = bug_named(optarg);
        else
            return false;
    }
    return argc == optind + 2 && str_to_u64(str_from(argv[optind]), &ret->first) &&
           str_to_u64(str_from(argv[optind + 1]), &ret->last);
}

int main(int argc, char **argv)
{
    struct command c = {.trace = false};
    struct totals totals = {.failed = 0};

    if (!parse_command(argc, argv, &c)) {
        (void)fprintf(
            stderr,
            "usage: sim_attachments FIRST_SEED LAST_SEED [--faults] [--trace] [--bug NAME]\n");
        return 2;
    }
    for (uint64_t seed = c.first; seed <= c.last; seed++)
        run_seed(&c, seed, &totals);
    print_totals(&totals);
    return totals.failed > 0;
}
