/* Workloads for one global node (virtual_node.h). In each workload, the cost of an alert must not
 * grow with the amount of existing data. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct hierarchy_load {
    const char *name, *what;
    /* Runs the workload with `size` alerts and `sites` sites, each with an edge. In most workloads,
     * each alert opens a separate incident. */
    void (*run)(size_t size, size_t sites);
    size_t growth_size, growth_sites; /* Of the growth test's smaller run, or 0 for no test. */
    /* Factor by which the larger run multiplies the sites. If 0, it multiplies the size instead. */
    size_t sites_times;
};

extern const struct hierarchy_load hierarchy_loads[]; /* Terminated by a NULL name. */
