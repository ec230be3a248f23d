/* The context that all modules of an edge share. struct edge is opaque: edge.c creates the modules
 * and drives them, and the modules find the context and their own state through these functions. */
#pragma once

#include "common/core/engine/engine.h"
#include "edge/core/config/config.h"
#include "edge/core/node/options.h"

struct edge;

/* Counters that edge.c maintains. */
struct edge_counts {
    size_t receivers, integrations; /* numbers of receivers and integrations that routes use */
    uint64_t nflog_sweeps;
    uint64_t rows_bad; /* database rows that could not be restored at startup */
};

/* Returns the edge that contains `engine`, which must come from edge_new. */
struct edge *edge_of(struct engine *engine);

/* ---- configuration and life cycle ---- */

/* Returns the options, with defaults filled in. */
const struct edge_options *edge_options(const struct edge *e);
/* Returns the active configuration, or NULL before the first one. It is valid until the next step
 * begins; take a reference to keep it longer. */
struct edge_config *edge_config(const struct edge *e);
/* Returns whether the active configuration includes a federation file. */
bool edge_is_federated(const struct edge *e);
/* Releases a reference to `config` at the start of the next step. The release is delayed because
 * the output of this step may still point into the configuration. `config` may be NULL. */
void edge_retire_config(struct edge *e, struct edge_config *config);
/* Returns the contents of the secret files that receivers refer to, or NULL before the first
 * ENGINE_FILES. */
struct secret_files *edge_secret_files(const struct edge *e);
/* Returns whether ENGINE_START has been handled. Before that, no timers run and only /-/healthy is
 * served. */
bool edge_is_started(const struct edge *e);
bool edge_is_stopping(const struct edge *e);
/* These functions return the ENGINE_START input and the time at which it was handled. Both are zero
 * before the start. */
const struct engine_start *edge_start_info(const struct edge *e);
struct now edge_started_at(const struct edge *e);
/* Returns the latest ENGINE_HEALTH input, or all zeros before the first one. */
const struct engine_health *edge_health(const struct edge *e);
const struct edge_counts *edge_counts(const struct edge *e);

/* ---- shared objects ---- */

/* These functions never return NULL, even without a federation. The objects live as long as the
 * edge. */
struct alerts *edge_alerts(const struct edge *e);
struct alert_limit *edge_alert_limit(const struct edge *e);
struct groups *edge_groups(const struct edge *e);
struct nflog *edge_nflog(const struct edge *e);
struct notifier *edge_notifier(const struct edge *e);
struct deferred *edge_deferred_replies(const struct edge *e);
struct api_v2 *edge_api_v2(const struct edge *e);
struct uplink *edge_uplink(const struct edge *e);
struct standby *edge_standby(const struct edge *e);
const struct alert_hooks *edge_alert_hooks(const struct edge *e);

/* ---- private state of the modules ---- */

/* Each type is defined inside its module, which is the only caller of its accessor. To give a new
 * module state, add a pointer to struct edge, an accessor here, and calls to its _new and _free
 * functions in edge.c. */
struct edge_alert_rows *edge_alert_rows_state(const struct edge *e);
struct store_backlog *edge_store_backlog_state(const struct edge *e);
struct edge_transitions *edge_transitions_state(const struct edge *e);
struct edge_senders *edge_senders_state(const struct edge *e);
struct edge_mute *edge_mute_state(const struct edge *e);
struct edge_suppress *edge_suppress_state(const struct edge *e);
struct edge_events *edge_events_state(const struct edge *e);
struct edge_import *edge_import_state(const struct edge *e);
struct edge_cluster *edge_cluster_state(const struct edge *e);
struct edge_peers *edge_peers_state(const struct edge *e);
struct edge_clocks *edge_clocks_state(const struct edge *e);
struct edge_receivers *edge_receivers_state(const struct edge *e);
struct edge_monitors *edge_monitors_state(const struct edge *e);
struct edge_snitch *edge_snitch_state(const struct edge *e);
struct sender_alerts *edge_sender_alerts_state(const struct edge *e);
struct alert_sharing *edge_alert_sharing(const struct edge *e);
struct edge_routes *edge_routes_state(const struct edge *e);
struct edge_silences *edge_silences_state(const struct edge *e);
struct edge_overview *edge_overview_state(const struct edge *e);
