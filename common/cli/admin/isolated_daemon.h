/* Runs a daemon on a copy of its data in a sandbox, so that it cannot contact other systems. The
 * daemon gets a generated configuration without real receivers, peers or another tier, and all
 * receiver networks are denied. If the system allows it, the daemon also runs in a separate network
 * namespace. */
#pragma once

#include "common/base/err.h"
#include "common/cli/lib/http_client.h"

#include <sys/types.h>

struct sandbox {
    pid_t pid;
    struct cli_http http; /* Client for the daemon's API, including credentials. */
};

/* Starts `program` (tocsin-edge or tocsin-global) and returns once it is listening. The binary is
 * looked up next to tocsinctl and then in PATH, and -ENOENT is returned if it is not found.
 * Generated files are written to `directory`, whose "data" subdirectory must contain the data. The
 * daemon is killed when this process exits. */
MUST_CHECK int sandbox_start(struct sandbox *ret, const char *program, const char *directory,
                             struct err *err);
void sandbox_stop(struct sandbox *a);

/* Returns the sum of a metric over all its label sets, or 0 if the metric is absent. */
MUST_CHECK int sandbox_metric(const struct sandbox *a, const char *name, uint64_t *ret,
                              struct err *err);
