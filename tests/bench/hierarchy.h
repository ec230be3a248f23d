/* Workloads for one global node in virtual time, with a simulated disk, the edges of many sites,
 * and receivers that respond immediately. In each workload, the cost of an alert must not grow with
 * the amount of existing data. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct hierarchy_load {
    const char *name, *what;
    /* Runs the workload with `size` alerts and `sites` sites, each with an edge. In most workloads,
     * each alert opens a separate incident. */
    void (*run)(size_t size, size_t sites);
    size_t growth_size, growth_sites; /* Parameters of the smaller run in the growth test. */
    /* Factor by which the larger run multiplies the sites. If 0, it multiplies the size instead. */
    size_t sites_times;
};

extern const struct hierarchy_load hierarchy_loads[]; /* Terminated by a NULL name. */

struct hierarchy_cost {
    uint64_t blocks; /* Basic blocks executed in the global core, or 0 if it is not instrumented. */
    double cpu_s, step_s; /* Total CPU time, and CPU time of the longest step. */
};

/* Returns the cost of the measured part of the last workload. */
struct hierarchy_cost hierarchy_cost(void);
