/* The command line of `sim --oracle`. */
#include "tests/sim/combined/combined.h"

#include "tests/sim/bugs.h"
#include "tests/sim/known_failures/known_failures.h"
#include "tests/sim/parallel.h"

#include <getopt.h>

static const char usage[] =
    "usage: sim --oracle [--seed N | --seeds N [--first N] | --timeline FILE] [OPTION...]\n"
    "  --no-faults      Generate no faults.\n"
    "  --small          Use one global node and one edge per site, which is much faster.\n"
    "  --realistic      Also generate replicas, changing labels, wait steps and wrong clocks.\n"
    "  --rosters        Use rosters on standby, disconnect a site, and check whom it pages.\n"
    "  --promise        Run only the promise checker, whose rule is Named.\n"
    "  --trace, --logs  Print the timeline with all messages, or also with the nodes' logs.\n"
    "  --shrink TEXT    Reduce each failure whose name starts with TEXT, and print its timeline.\n"
    "  --coverage       Also check the excuses' shares and the pairs of features.\n"
    "  --choices        Count the uses of each place where the oracle accepts two results.\n"
    "  --known FILE     Require exactly the failures that FILE lists for these seeds.\n"
    "  --bug NAME       Enable a planted bug, and require a failure that only the bug causes.\n"
    "  --jobs N         Use N processes.\n";

static struct known_failures known;

struct command {
    uint64_t first, seeds, jobs;
    bool faults, coverage, counts_choices, skips_oracle, is_realistic, is_small, has_rosters;
    enum detail detail;
    const char *timeline, *shrink;
    enum bug bug;
};

struct row {
    struct tally tally;
    unsigned failures;
    bool is_wrong;
};

static bool is_same(const struct failure *a, const struct failure *b)
{
    return a->rule == b->rule && strcmp(a->check, b->check) == 0 && a->incident == b->incident;
}

static const struct failure *find(const struct verdict *v, const struct failure *f)
{
    for (size_t i = 0; i < v->failures_n; i++) {
        if (is_same(&v->failures[i], f))
            return &v->failures[i];
    }
    return NULL;
}

static void judge_with(const struct record *timeline, enum bug bug, enum detail detail,
                       struct verdict *ret)
{
    bug_selected = bug;
    timeline_judge(timeline, detail, ret);
    bug_selected = BUG_none;
}

struct target {
    struct failure failure;
    enum bug bug;
};

static int still_fails(const struct record *timeline, void *arg)
{
    const struct target *target = arg;
    const struct failure *f;
    struct verdict v;
    int t;

    judge_with(timeline, target->bug, SHOW_NOTHING, &v);
    f = find(&v, &target->failure);
    t = f != NULL ? f->t : 0;
    if (t == 0 || target->bug == BUG_none)
        return t;
    judge_with(timeline, BUG_none, SHOW_NOTHING, &v);
    return find(&v, &target->failure) == NULL ? t : 0;
}

static void print_failure(const char *prefix, const struct failure *f)
{
    printf("%s %s.%s at %d s", prefix, rule_names[f->rule], f->check, f->t);
    if (f->incident != 0)
        printf(", incident %d", f->incident);
    printf("%s%s%s\n", f->user != NOBODY ? ", " : "", user_names[f->user],
           f->is_missed_page ? ", never sent" : "");
}

/* The output is a timeline again, with the messages and the failures as comments. */
static void show(const struct record *timeline, enum bug bug, enum detail detail,
                 struct verdict *ret)
{
    organization_print(&timeline->org);
    judge_with(timeline, bug, detail, ret);
    printf("%d end\n", timeline->end);
    for (size_t i = 0; i < ret->failures_n; i++)
        print_failure("# fails", &ret->failures[i]);
}

static void shrink(const struct record *timeline, struct target target)
{
    struct record small = timeline_copy(timeline);
    struct verdict v;

    timeline_shrink(&small, &target.failure, still_fails, &target);
    show(&small, target.bug, SHOW_MESSAGES, &v);
    timeline_release(&small);
}

static bool is_as_listed(const struct command *c, uint64_t seed, const struct failed_checks *failed)
{
    char arguments[96];

    if (c->timeline != NULL)
        return failed->n == 0;
    (void)snprintf(arguments, sizeof(arguments), "--oracle%s%s%s%s%s --seed %lu",
                   c->faults ? "" : " --no-faults", c->is_small ? " --small" : "",
                   c->is_realistic ? " --realistic" : "", c->has_rosters ? " --rosters" : "",
                   c->skips_oracle ? " --promise" : "", seed);
    return known_failures_match(&known, arguments, failed);
}

static void run_one(size_t index, void *ret, const void *arg)
{
    const struct command *c = arg;
    struct row *row = ret;
    struct record timeline;
    struct verdict v, without_bug = {0};
    struct failed_checks failed = {0};
    char prefix[32], check[64];
    bool has_faults = false;

    if (c->timeline == NULL)
        timeline = timeline_generate(c->first + index, c->faults, c->is_realistic, c->has_rosters);
    else if (!timeline_read(c->timeline, &timeline))
        exit(2);
    if (c->is_small)
        timeline.org.nodes &= ONE(AMS_E1) | ONE(FRA_E1) | ONE(G1);
    timeline.skips_oracle = c->skips_oracle;
    (void)snprintf(prefix, sizeof(prefix), c->timeline == NULL ? "# seed %lu:" : "#",
                   c->first + index);
    if (c->detail != SHOW_NOTHING)
        show(&timeline, c->bug, c->detail, &v);
    else
        judge_with(&timeline, c->bug, SHOW_NOTHING, &v);
    if (c->bug != BUG_none && v.failures_n > 0)
        judge_with(&timeline, BUG_none, SHOW_NOTHING, &without_bug);
    for (const struct failure *f = v.failures; f < v.failures + v.failures_n; f++) {
        (void)snprintf(check, sizeof(check), "%s.%s%s", rule_names[f->rule], f->check,
                       f->is_missed_page ? NEVER_SENT : "");
        if (find(&without_bug, f) != NULL || !failed_checks_add(&failed, check))
            continue;
        row->failures++;
        print_failure(prefix, f);
        if (c->shrink != NULL && str_starts(str_from(check), str_from(c->shrink)))
            shrink(&timeline, (struct target){*f, c->bug});
    }
    row->is_wrong = c->bug == BUG_none && !is_as_listed(c, c->first + index, &failed);
    failed_checks_clear(&failed);
    VEC_EACH (&timeline.events, const struct event, e)
        has_faults |= e->verb >= KILL;
    row->tally = v.tally;
    if (!has_faults && tally_has_excuses(&v.tally)) {
        printf("%s an excuse was used without a fault\n", prefix);
        row->is_wrong = true;
    }
    timeline_release(&timeline);
    (void)fflush(stdout);
}

static uint64_t violations(const struct tally *t)
{
    return t->obligations[NAMED][0][FAILED] + t->obligations[NAMED][1][FAILED];
}

static int run_all(const struct command *c)
{
    struct row *rows = parallel_rows(c->seeds, sizeof(*rows));
    bool ok = parallel_run(c->jobs, c->seeds, run_one, rows, sizeof(*rows), c), within_shares;
    struct tally total = {0};
    unsigned failures = 0, broken_runs = 0, failed_runs = 0, wrong_runs = 0;

    for (size_t i = 0; i < c->seeds; i++) {
        tally_add(&total, &rows[i].tally);
        failures += rows[i].failures;
        broken_runs += violations(&rows[i].tally) > 0;
        failed_runs += rows[i].failures > 0;
        wrong_runs += rows[i].is_wrong;
    }
    ok &= wrong_runs == 0;
    parallel_rows_free(rows, c->seeds, sizeof(*rows));
    within_shares = tally_report(&total);
    if (c->counts_choices)
        tally_report_choices(&total);
    if (c->coverage)
        ok &= tally_has_all_pairs(&total) && within_shares;
    printf("the promise checker found %lu violations in %u of %lu runs\n", violations(&total),
           broken_runs, c->seeds);
    printf("failed runs: %u, unexpected results: %u\n", failed_runs, wrong_runs);
    printf("%u %s\n", failures,
           c->bug != BUG_none ? "failures are caused by the planted bug" : "failures");
    if (c->bug != BUG_none)
        return !ok || failures == 0;
    return !ok || broken_runs > 0;
}

static bool parse_option(struct command *c, int option)
{
    c->faults &= option != 'c';
    c->coverage |= option == 'C';
    c->counts_choices |= option == 'h';
    c->has_rosters |= option == 'R';
    c->is_small |= option == 'm';
    c->is_realistic |= option == 'r';
    c->skips_oracle |= option == 'p';
    c->detail = option == 't' ? SHOW_MESSAGES : option == 'l' ? SHOW_LOGS : c->detail;
    c->timeline = option == 'T' ? optarg : c->timeline;
    c->shrink = option == 'S' ? optarg : c->shrink;
    if (option == 'k')
        return known_failures_read(optarg, &known);
    if (option == 'b')
        return (c->bug = bug_named(optarg)) != BUG_none;
    if (option == 'f' || option == 'n' || option == 'j')
        return str_to_u64(str_from(optarg), option == 'f'   ? &c->first
                                            : option == 'n' ? &c->seeds
                                                            : &c->jobs);
    return option != '?';
}

int oracle_command(int argc, char **argv)
{
    static const struct option options[] = {{"seed", required_argument, NULL, 'f'},
                                            {"first", required_argument, NULL, 'f'},
                                            {"seeds", required_argument, NULL, 'n'},
                                            {"jobs", required_argument, NULL, 'j'},
                                            {"no-faults", no_argument, NULL, 'c'},
                                            {"promise", no_argument, NULL, 'p'},
                                            {"small", no_argument, NULL, 'm'},
                                            {"realistic", no_argument, NULL, 'r'},
                                            {"trace", no_argument, NULL, 't'},
                                            {"logs", no_argument, NULL, 'l'},
                                            {"timeline", required_argument, NULL, 'T'},
                                            {"shrink", required_argument, NULL, 'S'},
                                            {"bug", required_argument, NULL, 'b'},
                                            {"coverage", no_argument, NULL, 'C'},
                                            {"choices", no_argument, NULL, 'h'},
                                            {"known", required_argument, NULL, 'k'},
                                            {"rosters", no_argument, NULL, 'R'},
                                            {"help", no_argument, NULL, '?'},
                                            {0}};
    struct command c = {.first = 1, .seeds = 1, .jobs = 1, .faults = true};
    static char output[KIB(256)];
    int option;

    while ((option = getopt_long(argc, argv, "", options, NULL)) != -1 && parse_option(&c, option))
        continue;
    if (option != -1 || optind < argc || c.seeds == 0 || c.jobs == 0) {
        fputs(usage, stderr);
        return 2;
    }
    (void)setvbuf(stdout, output, _IOFBF, sizeof(output)); /* Each process writes whole seeds. */
    return run_all(&c);
}
