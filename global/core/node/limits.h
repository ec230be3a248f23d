/* The bounds of a global node's tables. */
#pragma once

#include "common/base/base.h"

#define GLOBAL_MEMBERS_MAX 200000
#define GLOBAL_INCIDENTS_MAX 100000
#define GLOBAL_STREAMS_MAX 4096
#define GLOBAL_MIRRORS_MAX 100000

struct global_limits {    /* 0: the default above */
    size_t members_max;   /* registers of all sites together */
    size_t incidents_max; /* beyond, those that are over go early */
    size_t streams_max;
    size_t mirrors_max;
};

/* For --alerts.max. */
static inline struct global_limits global_limits_for(size_t members_max)
{
    size_t more = members_max > GLOBAL_MEMBERS_MAX ? members_max - GLOBAL_MEMBERS_MAX : 0;

    return (struct global_limits){.members_max = members_max,
                                  .mirrors_max = GLOBAL_MIRRORS_MAX + more};
}
