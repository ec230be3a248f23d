/* The simulator's command line. It runs seeds, reports violations and coverage, and tests the
 * planted bugs. Use tests/sim/run, which builds the simulator first. */
#include "tests/sim/checks/check.h"

#include "tests/sim/bugs.h"
#include "tests/sim/combined/combined.h"
#include "tests/sim/known_failures/known_failures.h"
#include "tests/sim/parallel.h"
#include "tests/sim/twins/twins.h"

#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define SHOWN_MAX 12 /* Maximum number of violations printed for each seed. */

/* Reduces the overhead of AddressSanitizer, because the simulator makes a very large number of
 * allocations. */
/* NOLINTBEGIN(*-reserved-identifier,cert-dcl*,*-identifier-naming): named by the sanitizer */
const char *__asan_default_options(void);
/* NOLINTEND(*-reserved-identifier,cert-dcl*,*-identifier-naming) */
const char *__asan_default_options(void)
{
    return "malloc_context_size=4:quarantine_size_mb=32";
}

static const char *mode_flag(const struct sim_options *o)
{
    return o->cuts ? " --cuts" : o->verdicts ? " --verdicts" : "";
}

/* Formatted before each run, because a signal handler must not call snprintf. */
static char abort_message[160];
static size_t abort_message_n;

static void prepare_abort_message(const struct sim_options *o)
{
    (void)snprintf(abort_message, sizeof(abort_message),
                   "seed %lu: aborted; replay: tests/sim/run --seed %lu%s%s\n", o->seed, o->seed,
                   mode_flag(o), o->faults ? "" : " --no-faults");
    abort_message_n = strlen(abort_message);
}

static void on_abort(int signo)
{
    (void)!write(STDERR_FILENO, abort_message, abort_message_n);
    (void)signal(signo, SIG_DFL);
    (void)raise(signo);
}

struct totals {
    uint64_t seeds, failed, events, requests, episodes, faults, pages, flagged, excused;
    uint64_t packets, notes, notifications_repeated, notifications_concurrent;
    int64_t virtual_ms;
    uint64_t marks[MARKS];
    uint64_t min_faults, min_episodes;
};

static int64_t real_ms(void)
{
    struct timespec t;

    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * MS_PER_S + t.tv_nsec / 1000000;
}

static struct totals totals_of_run(const struct sim *s)
{
    struct totals t = {.seeds = 1,
                       .failed = s->h.violations.n > 0,
                       .events = s->events,
                       .requests = s->h.requests,
                       .episodes = s->h.episodes,
                       .faults = s->h.faults.n,
                       .pages = s->h.pages_accepted,
                       .flagged = s->h.duplicates_flagged,
                       .excused = s->h.duplicates_excused,
                       .packets = s->h.cluster_packets,
                       .notes = s->h.notifications_accepted,
                       .notifications_repeated = s->h.notifications_repeated,
                       .notifications_concurrent = s->h.notifications_concurrent,
                       .virtual_ms = s->now,
                       .min_faults = s->h.faults.n,
                       .min_episodes = s->h.episodes};

    memcpy(t.marks, s->h.marks, sizeof(t.marks));
    return t;
}

static void add_totals(struct totals *t, const struct totals *one)
{
    if (t->seeds == 0 || one->min_faults < t->min_faults)
        t->min_faults = one->min_faults;
    if (t->seeds == 0 || one->min_episodes < t->min_episodes)
        t->min_episodes = one->min_episodes;
    t->seeds += one->seeds;
    t->failed += one->failed;
    t->events += one->events;
    t->requests += one->requests;
    t->episodes += one->episodes;
    t->faults += one->faults;
    t->pages += one->pages;
    t->flagged += one->flagged;
    t->excused += one->excused;
    t->packets += one->packets;
    t->notes += one->notes;
    t->notifications_repeated += one->notifications_repeated;
    t->notifications_concurrent += one->notifications_concurrent;
    t->virtual_ms += one->virtual_ms;
    for (int i = 0; i < MARKS; i++)
        t->marks[i] += one->marks[i];
}

static void report(const struct sim *s)
{
    size_t shown = 0;
    uint64_t seed = s->o.seed;

    VEC_EACH (&s->h.violations, const struct violation, v) {
        if (shown++ < SHOWN_MAX)
            printf("seed %lu: %s at %.3f s: %s\n", seed, v->invariant, (double)v->t / 1000,
                   v->text);
    }
    if (shown > SHOWN_MAX)
        printf("seed %lu: … and %zu more\n", seed, shown - SHOWN_MAX);
    if (shown > 0)
        printf("seed %lu: replay: tests/sim/run --seed %lu%s%s --trace\n", seed, seed,
               mode_flag(&s->o), s->o.faults ? "" : " --no-faults");
}

/* ---- Planted bugs ---- */

enum mode { MODE_DEFAULT, MODE_NO_FAULTS, MODE_CUTS, MODE_VERDICTS, MODES };

/* The number of seeds that a search for a bug tries. */
static const uint64_t search_seeds[MODES] = {
    [MODE_DEFAULT] = 30, [MODE_NO_FAULTS] = 120, [MODE_CUTS] = 300, [MODE_VERDICTS] = 30};

static const struct {
    const char *name, *checker;
    enum mode mode;
    uint64_t seed;
} bugs[BUGS] = {
#define PLANTED(name, ...) [BUG_##name] = {#name, __VA_ARGS__},
#include "tests/sim/bugs.def"
#undef PLANTED
};

/* Runs one seed with the bug enabled, and returns whether the bug's checker fails. */
static bool is_detected(enum bug bug, uint64_t seed, bool trace)
{
    enum mode mode = bugs[bug].mode;
    struct sim_options o = {.seed = seed,
                            .trace = trace,
                            .faults = mode != MODE_NO_FAULTS,
                            .cuts = mode == MODE_CUTS,
                            .verdicts = mode == MODE_VERDICTS};
    bool detected = false;
    struct sim *s;

    prepare_abort_message(&o);
    bug_selected = bug;
    s = sim_run(&o);
    bug_selected = BUG_none;
    VEC_EACH (&s->h.violations, const struct violation, v)
        detected |= strcmp(v->invariant, bugs[bug].checker) == 0;
    sim_free(s);
    return detected;
}

struct bug_search {
    enum bug bug;  /* The bug to test, or BUG_none for all bugs. */
    uint64_t seed; /* The only seed to try, or 0. */
    bool trace;
};

/* Returns a seed in which the bug's checker detects it, or 0. A change to the engines can make the
 * seed in bugs.def miss the bug, so the other seeds are tried next. */
static uint64_t find_seed(enum bug bug, const struct bug_search *h)
{
    uint64_t first = h->seed != 0 ? h->seed : bugs[bug].seed;

    if (is_detected(bug, first, h->trace))
        return first;
    for (uint64_t seed = 1; h->seed == 0 && seed <= search_seeds[bugs[bug].mode]; seed++) {
        if (seed == first || (bug == BUG_old_end && !resolving_alerts_in_seed(seed)))
            continue;
        if (is_detected(bug, seed, h->trace))
            return seed;
    }
    return 0;
}

/* Such a bug has no seed, and its checker is the name of the mode that tests it. */
static bool has_own_mode(enum bug bug)
{
    return bugs[bug].seed == 0;
}

static void detect_bug_task(size_t i, void *row, const void *arg)
{
    const struct bug_search *h = arg;
    enum bug bug = (enum bug)(BUG_none + 1 + i);
    bool *missed = row;
    uint64_t seed;

    if (has_own_mode(bug) || (h->bug != BUG_none && h->bug != bug))
        return;
    seed = find_seed(bug, h);
    *missed = seed == 0;
    if (*missed)
        printf("%-22s NOT CAUGHT by %s\n", bugs[bug].name, bugs[bug].checker);
    else
        printf("%-22s seed %-4lu by %s%s\n", bugs[bug].name, seed, bugs[bug].checker,
               seed != bugs[bug].seed && h->seed == 0 ? " (update the seed in bugs.def)" : "");
    (void)fflush(stdout);
}

static int detect_bugs(const struct bug_search *h, size_t jobs)
{
    size_t n = BUGS - BUG_none - 1;
    bool *missed, ok;

    if (h->bug != BUG_none && has_own_mode(h->bug)) {
        printf("only --%s detects %s: see tests/sim/%s/README.md\n", bugs[h->bug].checker,
               bugs[h->bug].name, bugs[h->bug].checker);
        return 2;
    }
    missed = parallel_rows(n, sizeof(*missed));
    ok = parallel_run(jobs, n, detect_bug_task, missed, sizeof(*missed), h);
    for (size_t i = 0; i < n; i++)
        ok &= !missed[i];
    parallel_rows_free(missed, n, sizeof(*missed));
    return !ok;
}

/* ---- Running seeds ---- */

static void summary(const struct totals *t, int64_t took_ms)
{
    printf("%lu seeds, %lu failed; %.1f virtual hours in %.1f s: %.0f x real time\n", t->seeds,
           t->failed, (double)t->virtual_ms / 3600000, (double)took_ms / 1000,
           (double)t->virtual_ms / (double)(took_ms > 0 ? took_ms : 1));
    printf("%lu events, %lu requests, %lu episodes (a seed >= %lu), %lu faults (a seed >= %lu), "
           "%lu pages, %lu flagged again, %lu unmarked again after a fault\n",
           t->events, t->requests, t->episodes, t->min_episodes, t->faults, t->min_faults, t->pages,
           t->flagged, t->excused);
    printf("meshes: %lu packets; the sites' own receivers took %lu notifications, %lu of them "
           "again, %lu by two edges within a packet's way\n",
           t->packets, t->notes, t->notifications_repeated, t->notifications_concurrent);
}

/* Sets the range of the marks that the mode must reach. */
static void marks_of_mode(const struct sim_options *o, int *ret_from, int *ret_to)
{
    const struct {
        bool selected;
        int first;
    } modes[] = {
        {true, 0}, {o->cuts, MARK_STANDBY}, {o->verdicts, MARK_VERDICT_MUTED}, {false, MARKS}};
    size_t i = ARRAY_SIZE(modes) - 1;

    while (!modes[i].selected)
        i--;
    *ret_from = modes[i].first;
    *ret_to = modes[i + 1].first;
}

static int report_marks(const struct totals *t, const struct sim_options *o, bool required)
{
    int missing = 0, from, to;

    marks_of_mode(o, &from, &to);
    printf("marks:\n");
    for (int i = from; i < to; i++) {
        printf("  %8lu %s%s\n", t->marks[i], mark_names[i], t->marks[i] == 0 ? "  <- never" : "");
        missing += t->marks[i] == 0;
    }
    if (missing > 0 && required)
        printf("%d marks were never reached: the simulator does not see what they stand for\n",
               missing);
    return missing > 0 && required;
}

struct arguments {
    struct sim_options o;
    uint64_t seeds, first, jobs;
    bool marks_required, bugs;
};

struct seed_row {
    struct totals of;
    bool differs, is_as_listed;
};

static struct known_failures known;

static bool is_as_listed(const struct sim *s)
{
    struct failed_checks failed = {0};
    char arguments[96];
    bool matches;

    (void)snprintf(arguments, sizeof(arguments), "--seed %lu%s%s", s->o.seed, mode_flag(&s->o),
                   s->o.faults ? "" : " --no-faults");
    VEC_EACH (&s->h.violations, const struct violation, v)
        (void)failed_checks_add(&failed, v->invariant);
    matches = known_failures_match(&known, arguments, &failed);
    failed_checks_clear(&failed);
    return matches;
}

static void run_seed(size_t i, void *ret, const void *arg)
{
    const struct arguments *a = arg;
    struct seed_row *row = ret;
    struct sim_options o = a->o;
    struct sim *s;
    uint64_t digest;

    o.seed = a->first + i;
    prepare_abort_message(&o);
    s = sim_run(&o);
    digest = s->digest;
    report(s);
    if (a->seeds <= 4 || s->h.violations.n > 0)
        printf("seed %lu: digest %016lx, %lu events, %zu faults, %lu episodes, %lu pages\n", o.seed,
               digest, s->events, s->h.faults.n, s->h.episodes, s->h.pages_accepted);
    row->of = totals_of_run(s);
    row->is_as_listed = is_as_listed(s);
    sim_free(s);
    if (o.twice) {
        s = sim_run(&o);
        row->differs = s->digest != digest;
        if (row->differs)
            printf("seed %lu: digest %016lx the second time\n", o.seed, s->digest);
        sim_free(s);
    }
    if (a->seeds > 4 && (i + 1) % 10 == 0)
        printf("%zu of %lu seeds begun\n", i + 1, a->seeds);
    (void)fflush(stdout);
}

static int run_seeds(const struct arguments *a)
{
    struct seed_row *rows = parallel_rows(a->seeds, sizeof(*rows));
    struct totals t = {0};
    int64_t began = real_ms();
    bool ok = parallel_run(a->jobs, a->seeds, run_seed, rows, sizeof(*rows), a);

    for (uint64_t i = 0; i < a->seeds; i++) {
        add_totals(&t, &rows[i].of);
        ok &= rows[i].is_as_listed && !rows[i].differs;
    }
    parallel_rows_free(rows, a->seeds, sizeof(*rows));
    summary(&t, real_ms() - began);
    ok &= t.seeds == a->seeds;
    if (a->seeds >= 20)
        ok &= !report_marks(&t, &a->o, a->marks_required);
    return !ok;
}

static int usage(void)
{
    printf("usage: sim [--seeds N] [--first N] [--seed N] [--trace] [--twice] [--no-faults]\n"
           "           [--cuts | --verdicts] [--marks] [--jobs N] [--bugs | --bug NAME]\n"
           "           [--known FILE]\n"
           "       sim --oracle --help\n"
           "       sim --twins --help\n");
    return 2;
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"seeds", required_argument, NULL, 'n'}, {"first", required_argument, NULL, 'f'},
        {"seed", required_argument, NULL, 's'},  {"trace", no_argument, NULL, 't'},
        {"twice", no_argument, NULL, '2'},       {"no-faults", no_argument, NULL, 'c'},
        {"cuts", no_argument, NULL, 'u'},        {"marks", no_argument, NULL, 'm'},
        {"bugs", no_argument, NULL, 'b'},        {"bug", required_argument, NULL, 'B'},
        {"jobs", required_argument, NULL, 'j'},  {"verdicts", no_argument, NULL, 'v'},
        {"known", required_argument, NULL, 'k'}, {0}};
    struct arguments a = {.o = {.faults = true}, .seeds = 10, .first = 1, .jobs = 1};
    struct bug_search search = {0};
    int c;

    if (argc > 1 && strcmp(argv[1], "--oracle") == 0)
        return oracle_command(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "--twins") == 0)
        return twins_command(argc - 1, argv + 1);
    while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
        if ((c == 'n' && !str_to_u64(str_from(optarg), &a.seeds)) ||
            ((c == 'f' || c == 's') && !str_to_u64(str_from(optarg), &a.first)) ||
            (c == 'j' && !str_to_u64(str_from(optarg), &a.jobs)) || c == '?' || a.seeds == 0 ||
            a.jobs == 0)
            return usage();
        if (c == 'k' && !known_failures_read(optarg, &known))
            return 2;
        if (c == 's') {
            a.seeds = 1;
            search.seed = a.first;
        }
        a.o.trace |= c == 't';
        a.o.twice |= c == '2';
        a.o.faults &= c != 'c';
        a.o.cuts |= c == 'u';
        a.o.verdicts |= c == 'v';
        a.marks_required |= c == 'm';
        a.bugs |= c == 'b' || c == 'B';
        if (c == 'B' && (search.bug = bug_named(optarg)) == BUG_none) {
            printf("no planted bug is called %s: see tests/sim/bugs.def\n", optarg);
            return 2;
        }
    }
    search.trace = a.o.trace;
    (void)signal(SIGABRT, on_abort);
#ifndef TOCSIN_BUGS
    if (a.bugs) {
        printf("planted bugs need the preset `release`\n");
        return 2;
    }
#endif
    if (a.bugs)
        return detect_bugs(&search, a.jobs);
    return run_seeds(&a);
}
