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

/* Each type is defined by the module that owns it, so only that module can use its pointer. edge.c
 * creates and frees the state. */
struct edge_modules {
    struct edge_alert_rows *alert_rows;
    struct store_backlog *backlog;
    struct edge_transitions *transitions;
    struct edge_senders *senders;
    struct edge_mute *mute;
    struct lingering_sources *lingering;
    struct edge_doubts *doubts;
    struct edge_suppress *suppress;
    struct edge_events *events;
    struct edge_import *import;
    struct edge_cluster *cluster;
    struct edge_peers *peers;
    struct edge_clocks *clocks;
    struct edge_receivers *receivers;
    struct edge_monitors *monitors;
    struct edge_snitch *snitch;
    struct edge_probe *probe;
    struct edge_retest *retest;
    struct text_replies *text_replies;
    struct first_alert *first_alert;
    struct sender_alerts *sender_alerts;
    struct alert_sharing *alert_sharing;
    struct peer_mirrors *peer_mirrors;
    struct stored_roster *roster;
    struct peer_roster *peer_roster;
    struct edge_sharing *sharing;
    struct edge_routes *routes;
    struct edge_silences *silences;
    struct edge_overview *overview;
};

const struct edge_modules *edge_modules(const struct edge *e);
