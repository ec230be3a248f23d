/* Prints the progress of an experiment. */
#include "tests/sim/gossip/experiments.h"

#include <stdio.h>

void runs_tell(const struct runs *r, const char *what, uint64_t done)
{
    if (r->tell)
        (void)fprintf(stderr, "%s, %zu nodes: %lu of %lu\n", what, r->nodes, done, r->seeds);
}
