#include "common/core/group/group_flush_count.h"

#include "common/core/group/groups_internal.h"

void group_count_flush(struct group *g)
{
    g->flushes++;
}

uint64_t group_flushes(const struct group *g)
{
    return g->flushes;
}
