/* The engine of tocsin-global, which makes all decisions and performs no I/O. The daemon and the
 * simulator drive it through common/core/engine/engine.h.
 *
 * It expects ENGINE_CONFIG first, then ENGINE_RESTORE for each row, then ENGINE_START, and then any
 * other input. LISTENER_FEDERATION serves the protocol in docs/formats/federation.md, and
 * LISTENER_WEB serves the API.
 *
 * After ENGINE_STOP, it sends no new pages and waits for those in flight (shutdown.h). It then
 * answers heartbeats with `released` and completes the long polls. The daemon must keep serving
 * HTTP while the engine's output has `keep_http` set. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/template/template.h"
#include "global/core/node/limits.h"

struct aws_environment;

struct global_options {       /* global_new copies these options. */
    const char *node;         /* The node's name, as in its certificate. */
    const char *external_url; /* Public URL of the web listener, used in links and 421 responses. */
    const char *version;
    const char *host;            /* This machine's host name, used in Message-Id headers. */
    struct template_zones zones; /* The time zone database. Without it, every location is UTC. */
    const struct aws_environment *aws; /* May be NULL. Otherwise it must outlive the engine. */
    struct global_limits limits;
    /* Options for the cluster of global nodes. An empty name disables the cluster. The engine sets
     * seed, expected and local_state itself. */
    struct cluster_options cluster;
};

/* Creates the engine. Free it with engine_free. */
struct engine *global_new(const struct global_options *options);
