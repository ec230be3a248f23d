/* Finds the incidents of a digest from their records (common/core/notify/digest_records.h). */
#pragma once

#include "common/base/arena.h"

struct global;
struct incident;

struct digest_members {
    struct incident **v; /* The incidents that this node knows, oldest first. */
    size_t n;
    size_t missing; /* Number of further incidents, whose records have not reached this node. */
    int64_t sent_wall_ms;
};

struct digest_members digest_members_find(const struct global *g, uint64_t id, struct arena *a);
