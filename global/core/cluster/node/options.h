/* Defines the options of a global node that do not come from its configuration file. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/template/template.h"
#include "global/core/cluster/node/limits.h"

struct aws_environment;
struct global;

/* Makes the engine a dry run (views/simulation/dry_run.h) if `on_tick` is set. The engine calls it
 * for each ENGINE_TICK, at the point where it handles other inputs. */
struct global_dry_run {
    void (*on_tick)(struct global *g, void *arg, struct out *out);
    void *arg;
};

struct global_options {       /* global_new copies these options. */
    const char *node;         /* The node's name, as in its certificate. */
    const char *external_url; /* Public URL of the web listener, used in links and 421 responses. */
    const char *version;
    const char *host;            /* This machine's host name, used in Message-Id headers. */
    const char *storage_path;    /* The directory of the database, for TocsinStoreFailing. */
    struct template_zones zones; /* The time zone database. Without it, every location is UTC. */
    const struct aws_environment *aws; /* May be NULL. Otherwise it must outlive the engine. */
    struct global_limits limits;
    /* Options for the cluster of global nodes. An empty name disables the cluster. The engine sets
     * seed, expected and local_state itself. */
    struct cluster_options cluster;
    struct global_dry_run dry_run;
};
