/* Measures the cost per alert of the global node's core, without HTTP, disk or network.
 *
 *     bench_global LOAD [alerts [sites]]      the defaults are 10000 alerts and 1 site
 *     bench_global --growth                   fails if the cost per alert grows with the load
 *     bench_global --past                     compares 1,000 and 100,000 resolved incidents
 *
 * To count instructions:
 *     valgrind --tool=callgrind --toggle-collect=meter_run bench_global LOAD … */
#include "tests/bench/hierarchy.h"

#include "common/base/str.h"
#include "tests/bench/past.h"
#include "tests/bench/virtual_node.h"

#include <stdio.h>

#define SIZE_TIMES 8
#define GROWTH_MAX 1.25     /* Allows for some growth in hash tables and heaps. */
#define PAST_GROWTH_MAX 1.5 /* CPU time also includes cache misses. */

static double blocks_each(const struct hierarchy_load *l, size_t size, size_t sites)
{
    l->run(size, sites);
    return (double)hierarchy_cost().blocks / (double)size;
}

/* Returns whether the cost per alert grows with the load. It counts basic blocks instead of
 * measuring time. */
static bool grows(const struct hierarchy_load *l)
{
    size_t size = l->growth_size, sites = l->growth_sites;
    double small = blocks_each(l, size, sites), large;

    large = l->sites_times > 0 ? blocks_each(l, size, sites * l->sites_times)
                               : blocks_each(l, size * SIZE_TIMES, sites);
    printf("%-6s %8.0f blocks an alert, %8.0f with %s times the %s: %s\n", l->name, small, large,
           l->sites_times > 0 ? "10" : "8", l->sites_times > 0 ? "sites" : "alerts",
           small > 0 && large <= small * GROWTH_MAX ? "ok" : "GROWS");
    return !(small > 0 && large <= small * GROWTH_MAX);
}

static int usage(void)
{
    (void)fprintf(stderr, "usage: bench_global LOAD [alerts [sites]] | --growth | --past\n");
    for (const struct hierarchy_load *l = hierarchy_loads; l->name != NULL; l++)
        (void)fprintf(stderr, "  %-6s %s\n", l->name, l->what);
    return 2;
}

int main(int argc, char **argv)
{
    uint64_t size = 10000, sites = 1;
    struct hierarchy_cost cost;
    int failed = 0;

    if (argc == 2 && strcmp(argv[1], "--growth") == 0) {
        for (const struct hierarchy_load *l = hierarchy_loads; l->name != NULL; l++)
            failed |= l->growth_size > 0 && grows(l);
        return failed | past_compare(200, (size_t)200 * SIZE_TIMES, 3, GROWTH_MAX);
    }
    if (argc == 2 && strcmp(argv[1], "--past") == 0)
        return past_compare(1000, 100000, 100, PAST_GROWTH_MAX);
    if (argc < 2 || argc > 4 || (argc > 2 && !str_to_u64(str_from(argv[2]), &size)) ||
        (argc > 3 && !str_to_u64(str_from(argv[3]), &sites)) || size == 0 || sites == 0)
        return usage();
    for (const struct hierarchy_load *l = hierarchy_loads; l->name != NULL; l++) {
        if (strcmp(l->name, argv[1]) != 0)
            continue;
        l->run(size, sites);
        cost = hierarchy_cost();
        printf("%s, %lu alerts, %lu sites: %.1f us CPU an alert, %.2f s in all, longest step %.1f "
               "ms\n",
               l->name, size, sites, cost.cpu_s * 1e6 / (double)size, cost.cpu_s,
               cost.step_s * 1e3);
        return 0;
    }
    return usage();
}
