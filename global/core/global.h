/* tocsin-global's deciding part. Daemon and simulator use it through common/core/engine/engine.h.
 *
 * Inputs it expects, in order: ENGINE_CONFIG, ENGINE_RESTORE for each row, ENGINE_START, then
 * anything. LISTENER_FEDERATION speaks docs/formats/federation.md, LISTENER_WEB the API. After
 * ENGINE_STOP it starts no page, answers heartbeats with `released` and ends long polls; the daemon
 * may go once the edges had a heartbeat's time to hear it. */
#pragma once

#include "common/core/engine/cluster_driver.h"
#include "common/core/template/template.h"
#include "global/core/node/limits.h"

struct aws_environment;

struct global_options {       /* copied */
    const char *node;         /* as in this node's certificate */
    const char *external_url; /* of the web listener, for links and 421 answers */
    const char *version;
    const char *host;                  /* this machine's name, for Message-Id */
    struct template_zones zones;       /* the tz database; without it every location is UTC */
    const struct aws_environment *aws; /* NULL: none; outlives the engine */
    struct global_limits limits;
    struct cluster_options cluster; /* of the global nodes; name "": none. The engine sets seed,
                                 expected, local_state */
};

/* Released by engine_free. */
struct engine *global_new(const struct global_options *options);
