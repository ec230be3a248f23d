/* Defines the size limits of a global node's tables. */
#pragma once

#include "common/base/base.h"

#define GLOBAL_REPORTS_MAX 200000
#define GLOBAL_INCIDENTS_MAX 100000
#define GLOBAL_INCIDENTS_MIN 1000 /* The lowest value of --incidents.max. */
#define GLOBAL_STREAMS_MAX 4096
#define GLOBAL_MIRRORS_MAX 100000

struct global_limits {  /* A field that is 0 selects the corresponding GLOBAL_*_MAX default. */
    size_t reports_max; /* Maximum number of reports, summed over all sites. */
    /* Above this number, resolved incidents are deleted before their retention ends. */
    size_t incidents_max;
    size_t streams_max;
    size_t mirrors_max;
};

/* Returns the limits for a value of --alerts.max. The mirror limit grows by as much as that value
 * exceeds the default. */
static inline struct global_limits global_limits_for(size_t reports_max)
{
    size_t more = reports_max > GLOBAL_REPORTS_MAX ? reports_max - GLOBAL_REPORTS_MAX : 0;

    return (struct global_limits){.reports_max = reports_max,
                                  .mirrors_max = GLOBAL_MIRRORS_MAX + more};
}
