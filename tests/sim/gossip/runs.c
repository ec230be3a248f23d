/* Prints the progress of an experiment. */
#include "tests/sim/gossip/experiments.h"

#include <stdio.h>

void runs_print_progress(const struct runs *r, const char *what, uint64_t done)
{
    if (r->verbose)
        (void)fprintf(stderr, "%s, %zu nodes: %lu of %lu\n", what, r->nodes, done, r->seeds);
}
