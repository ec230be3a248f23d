/* Counts a group's flushes since it was created or restored. Alertmanager numbers its flushes the
 * same way. */
#pragma once

#include "common/core/group/groups.h"

void group_count_flush(struct group *g);
uint64_t group_flushes(const struct group *g);
