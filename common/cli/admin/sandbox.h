/* A daemon's program on a copy of its data, aside: nobody hears it, and it reaches nobody. It has a
 * configuration of its own with no receiver, peer or other tier, may send to no network, and stands
 * in a network of its own where the system allows that. */
#pragma once

#include "common/base/err.h"
#include "common/cli/lib/http.h"

#include <sys/types.h>

struct aside {
    pid_t pid;
    struct cli_http http; /* asks it, with credentials */
};

/* program: tocsin-edge or tocsin-global, beside tocsinctl or in PATH; -ENOENT when it is not there.
 * folder: for its files; its data are in folder/data. Returns when it serves. It ends with us. */
MUST_CHECK int aside_start(struct aside *ret, const char *program, const char *folder,
                           struct err *err);
void aside_stop(struct aside *a);

/* The sum of a metric over its labels; 0 when there is none. */
MUST_CHECK int aside_metric(const struct aside *a, const char *name, uint64_t *ret,
                            struct err *err);
