/* The gossipsim command runs experiments on a simulated cluster. It prints the results next to the
 * figures that memberlist and serf publish. The same arguments always produce the same tables. */
#include "tests/sim/gossip/experiments.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

struct arguments {
    /* Cluster sizes. If there are none, each experiment uses its defaults. */
    size_t nodes[8], nodes_n;
    uint64_t first, seeds; /* If `seeds` is 0, each experiment uses its default. */
    bool quiet;
};

static struct runs runs_of(const struct arguments *a, size_t nodes, uint64_t seeds)
{
    return (struct runs){.nodes = nodes,
                         .first = a->first,
                         .seeds = a->seeds != 0 ? a->seeds : seeds,
                         .verbose = !a->quiet};
}

static size_t sizes_of(const struct arguments *a, const size_t **ret)
{
    static const size_t sizes[] = {3, 8, 32, 128};

    *ret = a->nodes_n > 0 ? a->nodes : sizes;
    return a->nodes_n > 0 ? a->nodes_n : ARRAY_SIZE(sizes);
}

static size_t size_of(const struct arguments *a)
{
    return a->nodes_n > 0 ? a->nodes[0] : 128;
}

static double s_of(int64_t ms)
{
    return (double)ms / 1000;
}

/* ---- Experiments ---- */

static void death(const struct arguments *a)
{
    const size_t *sizes;
    size_t n = sizes_of(a, &sizes);

    printf("A node is killed. Seconds since then, half of all / 99 %%; expected: by memberlist's "
           "rules alone.\n\n"
           "| nodes | kills | suspected | expected | dead to the first | expected | dead to all | "
           "expected | health score, worst | others called dead |\n"
           "|---|---|---|---|---|---|---|---|---|---|\n");
    for (size_t i = 0; i < n; i++) {
        struct runs r = runs_of(a, sizes[i], sizes[i] > 32 ? 100 : 200);
        struct expect_death e = expect_death(r.nodes);
        int64_t propagation_ms = expect_serf_ms(r.nodes, 1 - 0.5 / (double)r.nodes, 0);
        struct detection d = {0};

        detect(&r, 1, &d);
        printf("| %zu | %zu | %.1f / %.1f | %.1f / %.1f | %.1f / %.1f | %.1f / %.1f | %.1f / %.1f "
               "| %.1f / %.1f | %ld | %lu |\n",
               r.nodes, d.dead.n, s_of(samples_at(&d.suspected, 500)),
               s_of(samples_at(&d.suspected, 990)), s_of(e.suspected_ms[0]),
               s_of(e.suspected_ms[1]), s_of(samples_at(&d.dead, 500)),
               s_of(samples_at(&d.dead, 990)), s_of(e.dead_ms[0]), s_of(e.dead_ms[1]),
               s_of(samples_at(&d.all_dead, 500)), s_of(samples_at(&d.all_dead, 990)),
               s_of(e.dead_ms[0] + propagation_ms), s_of(e.dead_ms[1] + propagation_ms),
               samples_at(&d.health, 1000), d.false_deaths);
        (void)fflush(stdout);
        detection_clear(&d);
    }
}

static void deaths(const struct arguments *a)
{
    const size_t *sizes;
    size_t n = sizes_of(a, &sizes);

    printf(
        "A quarter of the nodes is killed at once. Seconds since then, half of all / 99 %%.\n\n"
        "| nodes | killed | runs | suspected | dead to the first | all dead to all | health score, "
        "half / worst | others called dead |\n"
        "|---|---|---|---|---|---|---|---|\n");
    for (size_t i = 0; i < n; i++) {
        struct runs r = runs_of(a, sizes[i], sizes[i] > 32 ? 20 : 50);
        size_t kills = r.nodes < 4 ? 1 : r.nodes / 4;
        struct detection d = {0};

        detect(&r, kills, &d);
        printf("| %zu | %zu | %lu | %.1f / %.1f | %.1f / %.1f | %.1f / %.1f | %ld / %ld | %lu |\n",
               r.nodes, kills, r.seeds, s_of(samples_at(&d.suspected, 500)),
               s_of(samples_at(&d.suspected, 990)), s_of(samples_at(&d.dead, 500)),
               s_of(samples_at(&d.dead, 990)), s_of(samples_at(&d.all_dead, 500)),
               s_of(samples_at(&d.all_dead, 990)), samples_at(&d.health, 500),
               samples_at(&d.health, 1000), d.false_deaths);
        (void)fflush(stdout);
        detection_clear(&d);
    }
}

static double ratio(uint64_t a, uint64_t b)
{
    return (double)a / (double)(b > 0 ? b : 1);
}

static void accusation_rows(const struct runs *r, const struct strain *s, const char *what)
{
    struct accusations v[VARIANTS] = {{0}};

    for (enum variant i = 0; i < VARIANTS; i++) {
        accuse(r, s, i, &v[i]);
        printf("| %s | %s | %.0f | %lu | %.2f | %lu | %lu | %lu | %.1f |\n", what, variant_name(i),
               v[i].minutes, v[i].claims, (double)v[i].claims / v[i].node_hours, v[i].at_healthy,
               v[i].declared, v[i].starved_claims, ratio(v[i].claims, v[LIFEGUARD].claims));
        (void)fflush(stdout);
    }
}

static void accusation_head(const struct runs *r, const char *what)
{
    printf("%s, %zu nodes. Claims: a healthy node is dead to a node.\n\n"
           "| strain | variant | minutes | claims | a node and hour | at healthy nodes | declared, "
           "not heard | claims about the starved | times Lifeguard's |\n"
           "|---|---|---|---|---|---|---|---|---|\n",
           what, r->nodes);
}

static void loss(const struct arguments *a)
{
    static const unsigned losses[] = {500, 1000, 2500, 4000};
    struct runs r = runs_of(a, size_of(a), 2);

    accusation_head(&r, "Datagrams are lost, both ways");
    for (size_t i = 0; i < ARRAY_SIZE(losses); i++) {
        struct strain s = {.loss_per_10000 = losses[i], .ms = 5 * MS_PER_MIN};
        char what[32];

        (void)snprintf(what, sizeof(what), "%u %%", losses[i] / 100);
        accusation_rows(&r, &s, what);
    }
}

static void starve(const struct arguments *a)
{
    struct runs r = runs_of(a, size_of(a), 3);
    struct strain s = {.starved = r.nodes / 8, .ms = 2 * MS_PER_MIN};

    accusation_head(&r, "An eighth of the nodes gets no CPU now and then; the others are healthy");
    s.how = GOSSIP_SIM_HELD;
    s.together = true;
    s.stall_ms = 16384;
    s.run_ms = 4096;
    accusation_rows(&r, &s, "messages held for 16.4 s, together, 4.1 s between");
    s.together = false;
    accusation_rows(&r, &s, "the same, each by itself, at random");
    s.how = GOSSIP_SIM_HALTED;
    s.stall_ms = 3000;
    s.run_ms = 5;
    accusation_rows(&r, &s, "halted for 3 s, 5 ms between, each by itself, at random");
    s.stall_ms = 10000;
    accusation_rows(&r, &s, "halted for 10 s, 5 ms between, each by itself, at random");
}

static void bytes(const struct arguments *a)
{
    static const double rates[] = {0, 0.1, 1, 10};
    const size_t *sizes;
    size_t n = sizes_of(a, &sizes);

    printf("Sent by each edge, a second, without the headers of IP, UDP and TCP. serf's simulator "
           "allows 21000 bytes each way.\n\n"
           "| nodes | changes of silences a second | datagrams | their bytes | bytes of "
           "streams | all |\n"
           "|---|---|---|---|---|---|\n");
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < ARRAY_SIZE(rates); k++) {
            struct runs r = runs_of(a, sizes[i], 1);
            struct traffic t;

            traffic(&r, rates[k], 5 * MS_PER_MIN, &t);
            printf("| %zu | %.1f | %.1f | %.0f | %.0f | %.0f |\n", r.nodes, rates[k], t.packets,
                   t.packet_bytes, t.conn_bytes, t.packet_bytes + t.conn_bytes);
            (void)fflush(stdout);
        }
    }
}

static void silence(const struct arguments *a)
{
    static const unsigned losses[] = {0, 1000};
    const size_t *sizes;
    size_t n = sizes_of(a, &sizes);

    printf(
        "A silence is made at one edge. Seconds until all have it, half of all / 99 %%, of those "
        "that gossip brought to all; serf's simulator: all but half a node, and 99.99 %%.\n\n"
        "| nodes | loss | silences | all have it | serf | not to all by gossip | by memberlist's "
        "limit | then "
        "by exchange after, worst |\n"
        "|---|---|---|---|---|---|---|---|\n");
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < ARRAY_SIZE(losses); k++) {
            struct runs r = runs_of(a, sizes[i], sizes[i] > 32 ? 4 : 10);
            double lost = losses[k] / 10000.0;
            struct spread s = {0};

            spread_one(&r, 50, losses[k], &s);
            printf("| %zu | %u %% | %lu | %.2f / %.2f | %.2f / %.2f | %.1f %% | %.1f %% | %.0f |\n",
                   r.nodes, losses[k] / 100, s.created, s_of(samples_at(&s.all_ms, 500)),
                   s_of(samples_at(&s.all_ms, 990)),
                   s_of(expect_serf_ms(r.nodes, 1 - 0.5 / (double)r.nodes, lost)),
                   s_of(expect_serf_ms(r.nodes, 0.9999, lost)), 100 * ratio(s.missed, s.created),
                   100 * expect_missed(r.nodes, lost),
                   s_of(s.missed > 0 ? samples_at(&s.late_ms, 1000) : 0));
            (void)fflush(stdout);
            spread_clear(&s);
        }
    }
}

static void silences(const struct arguments *a)
{
    const size_t *sizes;
    size_t n = sizes_of(a, &sizes);

    printf("A thousand silences are made at once at one edge. Seconds until all have all.\n\n"
           "| nodes | runs | half of all | worst | later than 10 s |\n|---|---|---|---|---|\n");
    for (size_t i = 0; i < n; i++) {
        struct runs r = runs_of(a, sizes[i], 5);
        struct spread s = {0};

        spread_many(&r, 1000, &s);
        printf("| %zu | %lu | %.2f | %.2f | %lu |\n", r.nodes, r.seeds,
               s_of(samples_at(&s.all_ms, 500)), s_of(samples_at(&s.all_ms, 1000)), s.missed);
        (void)fflush(stdout);
        spread_clear(&s);
    }
}

static void partition(const struct arguments *a)
{
    static const int64_t clocks[] = {0, 5 * MS_PER_MIN};
    const size_t *sizes;
    size_t n = sizes_of(a, &sizes);

    printf(
        "Halves for five minutes, in which both sides make, edit and end silences, and two nodes "
        "of each side start again, empty. Seconds from the heal until all hold the same.\n\n"
        "| nodes | clocks wrong by up to | runs | writes | silences, changed on both sides | "
        "equal after, half / worst | not equal | not the latest | resurrected | went back |\n"
        "|---|---|---|---|---|---|---|---|---|---|\n");
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < ARRAY_SIZE(clocks); k++) {
            struct runs r = runs_of(a, sizes[i], sizes[i] > 32 ? 2 : 8);
            struct split s = {
                .ms = 5 * MS_PER_MIN, .clocks_ms = clocks[k], .restarts = r.nodes >= 8};
            struct healing h = {0};

            heal(&r, &s, &h);
            printf(
                "| %zu | %.0f min | %lu | %lu | %lu, %lu | %.1f / %.1f | %lu | %lu | %lu | %lu |\n",
                r.nodes, (double)clocks[k] / MS_PER_MIN, r.seeds, h.writes, h.silences, h.conflicts,
                s_of(samples_at(&h.equal_ms, 500)), s_of(samples_at(&h.equal_ms, 1000)), h.unequal,
                h.lost, h.resurrected, h.went_back);
            (void)fflush(stdout);
            healing_clear(&h);
        }
    }
}

/* ---- Command line ---- */

static const struct {
    const char *name, *text;
    void (*run)(const struct arguments *a);
} experiments[] = {
    {"death", "how long until a killed node is suspected, and dead to all", death},
    {"deaths", "the same when a quarter of the nodes is killed at once", deaths},
    {"loss", "the living that are called dead while datagrams are lost", loss},
    {"starve", "the same while some nodes get no CPU", starve},
    {"bytes", "what each edge sends, at rest and while silences change", bytes},
    {"silence", "how long until all edges have a silence", silence},
    {"silences", "the same for a thousand at once", silences},
    {"partition", "what becomes of silences when halves meet again", partition},
};

static int usage(int status)
{
    printf("usage: gossipsim [--nodes N]… [--seeds N] [--seed N] [--quiet] EXPERIMENT… | all\n"
           "  --nodes N   instead of the experiment's own, 3 to %d; may be given often\n"
           "  --seeds N   runs of each kind, instead of the experiment's own\n"
           "  --seed N    the first one (1)\n"
           "  --quiet     no progress on stderr\n",
           GOSSIP_SIM_NODES_MAX);
    for (size_t i = 0; i < ARRAY_SIZE(experiments); i++)
        printf("  %-11s %s\n", experiments[i].name, experiments[i].text);
    return status;
}

static int run(const struct arguments *a, const char *name)
{
    bool all = strcmp(name, "all") == 0, found = all;

    for (size_t i = 0; i < ARRAY_SIZE(experiments); i++) {
        if (!all && strcmp(name, experiments[i].name) != 0)
            continue;
        found = true;
        experiments[i].run(a);
        printf("\n");
    }
    return found ? 0 : usage(2);
}

int main(int argc, char **argv)
{
    static const struct option options[] = {
        {"nodes", required_argument, NULL, 'n'}, {"seeds", required_argument, NULL, 's'},
        {"seed", required_argument, NULL, 'f'},  {"quiet", no_argument, NULL, 'q'},
        {"help", no_argument, NULL, 'h'},        {0}};
    struct arguments a = {.first = 1};
    uint64_t nodes;
    int c, status = 0;

    while ((c = getopt_long(argc, argv, "", options, NULL)) != -1) {
        if (c == 'n') {
            if (!str_to_u64(str_from(optarg), &nodes) || nodes < 3 ||
                nodes > GOSSIP_SIM_NODES_MAX || a.nodes_n == ARRAY_SIZE(a.nodes))
                return usage(2);
            a.nodes[a.nodes_n++] = (size_t)nodes;
        } else if (c == 'q') {
            a.quiet = true;
        } else if (c == 'h') {
            return usage(0);
        } else if (c == '?' || !str_to_u64(str_from(optarg), c == 's' ? &a.seeds : &a.first)) {
            return usage(2);
        }
    }
    if (optind == argc)
        return usage(2);
    for (int i = optind; i < argc && status == 0; i++)
        status = run(&a, argv[i]);
    return status;
}
