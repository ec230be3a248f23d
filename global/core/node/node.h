/* Provides what every module of a global node may use: the context of the current engine step, the
 * database transactions, and an accessor for the module's own state. `struct global` is opaque to
 * the modules, and is defined in node/state.h. */
#pragma once

#include "common/core/engine/engine.h"
#include "common/core/template/template.h"
#include "global/core/node/limits.h"

struct ack_links;
struct alerts_api;
struct alerts_view;
struct aws_environment;
struct clocks;
struct deferred;
struct escalate_state;
struct federation_counts;
struct global;
struct global_cluster;
struct global_config;
struct global_events;
struct incidents;
struct ingest;
struct inhibitions;
struct lifecycle;
struct bulk_actions;
struct members;
struct mirror_kind;
struct mirror_kind_states;
struct mirrors;
struct monitors;
struct oidc_exchanges;
struct opt_outs;
struct outboxes;
struct owners;
struct global_followups;
struct pagerduty_acks;
struct pagerduty_lookups;
struct pending_writes;
struct twilio_acks;
struct button_presses;
struct pushover_receipts;
struct recovery_buffer;
struct global_rejections;
struct responders;
struct retention;
struct shift_changes;
struct shift_notices;
struct simulations;
struct snitch;
struct standby_timeline;
struct streams;
struct table_limits;
struct test_pages;
struct throttle;
struct oncall_gaps;
struct unreachable_sites;

/* The part of the node that all modules may read. Only global.c, shutdown.c and node.c write it. */
struct node_context {
    /* Time of the current engine step. The wall time includes the correction from
     * sites/clock_skew.h. */
    struct now now;
    struct global_config *config; /* Owned. NULL before the first ENGINE_CONFIG. */
    uint64_t configs;             /* Number of configurations loaded so far. */
    struct secret_files *files;   /* NULL before the first ENGINE_FILES. */
    struct engine_health health;
    const struct global_events *events;
    const struct mirror_kind *const *mirror_kinds; /* The table defined in mirror_kinds.c. */

    /* Copied from `struct global_options`. */
    char name[IDENTITY_NAME_MAX + 1];
    char *external_url, *version, *host;
    struct template_zones zones;
    const struct aws_environment *aws;
    struct global_limits limits;
    /* The node is a dry run (preview/dry_run.h). Nothing reads its rows, mirrors or links, and
     * producing them would take most of its time. */
    bool dry_run;

    /* Startup and shutdown state of this process. */
    char boot[17];
    int64_t configured_mono_ms; /* When the configuration was last loaded. */
    /* When the node must have received what it missed during its last stall, or 0. */
    int64_t caught_up_mono_ms;
    int64_t started_mono_ms;
    bool started, stopping;
    bool fresh;   /* The process started with an empty database. */
    bool crashed; /* The previous process did not shut down cleanly, or its database was lost. */
    /* The node is shutting down and has stopped waiting for responses from receivers. */
    bool drain_expired;
    /* The node is shutting down and has released paging duty to the next node (shutdown.h). */
    bool handed_over;

    /* State of the database. */
    /* Replies and outgoing requests that wait for a transaction to commit. */
    struct deferred *deferred;
    /* A transaction has failed and none has committed since, so the state in memory is ahead of the
     * disk. The store retries automatically. Until it succeeds, replies wait for a later
     * transaction. */
    bool failing;
    uint64_t store_failures;
    uint64_t rows_damaged; /* Number of rows that could not be restored at startup. */
};

/* `struct global` starts with these members, which lets the accessors below be inline. */
struct node_head {
    struct engine engine; /* Must be the first member. */
    struct node_context context;
};

static inline const struct node_context *node_context(const struct global *g)
{
    return (const void *)((const char *)g + offsetof(struct node_head, context));
}

static inline struct now node_now(const struct global *g)
{
    return node_context(g)->now;
}

static inline struct global_config *node_config(const struct global *g)
{
    return node_context(g)->config;
}

static inline const char *node_name(const struct global *g)
{
    return node_context(g)->name;
}

static inline const struct global_events *node_events(const struct global *g)
{
    return node_context(g)->events;
}

/* Returns a view of the node whose clocks show a later time, for predictions. It shares the state
 * of all modules with `g`, so it must be used only for queries, and only in this engine step. */
const struct global *node_at(const struct global *g, int64_t mono_ms, struct arena *a);

/* Returns the transaction that a reply or an outgoing request must wait for. That is the
 * transaction of this engine step if it has written rows, and otherwise the most recent one. While
 * the database is failing, writes a probe row if necessary, so that there is a transaction whose
 * result is still to be reported. */
uint64_t global_txn(struct global *g, struct out *out);
/* Sends the reply once all changes of this engine step are committed, or sends 503 if the commit
 * fails. The reply's strings must stay valid until the end of the step. */
void global_reply_stored(struct global *g, struct out *out, const struct engine_reply *reply);

/* Releases a reference to a configuration after the output of this engine step has been processed,
 * because the output may borrow from it. */
void global_retire_config(struct global *g, struct global_config *c);

/* Returns true if the transaction is not committed yet and the database is not failing. */
bool node_is_committing(const struct global *g, uint64_t txn);
/* Returns the number of the next transaction. It changes whenever an engine step has written
 * rows. */
uint64_t node_next_txn(const struct global *g);
/* Sets `crashed`. Call it when a mirror shows that this node has lost an earlier database. */
void node_note_crash(struct global *g);

/* ---- module state ---- */

/* Each type is defined by the module that owns it, so only that module can use the result. The
 * pointers are never NULL and do not change while the node exists. */
#define NODE_STATE __attribute__((pure, returns_nonnull))

/* node/ */
NODE_STATE struct table_limits *node_table_limits(const struct global *g);
NODE_STATE struct outboxes *node_outboxes(const struct global *g);
NODE_STATE struct pending_writes *node_pending_writes(const struct global *g);
NODE_STATE struct global_rejections *node_rejections(const struct global *g);

/* sites/ */
NODE_STATE struct streams *node_streams(const struct global *g);
NODE_STATE struct members *node_members(const struct global *g);
NODE_STATE struct clocks *node_clocks(const struct global *g);

/* replication/ */
NODE_STATE struct mirrors *node_mirrors(const struct global *g);
NODE_STATE struct mirror_kind_states *node_mirror_kind_states(const struct global *g);
NODE_STATE struct global_cluster *node_cluster(const struct global *g);

/* incident/ */
NODE_STATE struct incidents *node_incidents(const struct global *g);
NODE_STATE struct throttle *node_throttle(const struct global *g);
NODE_STATE struct recovery_buffer *node_recovery_buffer(const struct global *g);

/* paging/ */
NODE_STATE struct global_followups *node_followups(const struct global *g);
NODE_STATE struct escalate_state *node_escalate_state(const struct global *g);
NODE_STATE struct responders *node_responders(const struct global *g);
NODE_STATE struct shift_changes *node_shift_changes(const struct global *g);
NODE_STATE struct unreachable_sites *node_unreachable_sites(const struct global *g);
NODE_STATE struct opt_outs *node_opt_outs(const struct global *g);
NODE_STATE struct ack_links *node_ack_links(const struct global *g);

/* inhibition/ */
NODE_STATE struct inhibitions *node_inhibitions(const struct global *g);

/* handover/ */
NODE_STATE struct shift_notices *node_shift_notices(const struct global *g);

/* lifecycle/ */
NODE_STATE struct lifecycle *node_lifecycle(const struct global *g);
NODE_STATE struct retention *node_retention(const struct global *g);
NODE_STATE struct owners *node_owners(const struct global *g);

/* standby/ */
NODE_STATE struct standby_timeline *node_standby_timeline(const struct global *g);

/* health/ */
NODE_STATE struct monitors *node_job_heartbeats(const struct global *g);
NODE_STATE struct snitch *node_snitch(const struct global *g);
NODE_STATE struct file_alarms *node_file_alarms(const struct global *g);
NODE_STATE struct oncall_gaps *node_oncall_gaps(const struct global *g);

/* status/ */
NODE_STATE struct self_check *node_self_check(const struct global *g);
NODE_STATE struct status_requests *node_status_requests(const struct global *g);

/* federation/ */
NODE_STATE struct ingest *node_ingest(const struct global *g);
NODE_STATE struct federation_counts *node_federation_counts(const struct global *g);

/* webhooks/ */
NODE_STATE struct pagerduty_lookups *node_pagerduty_lookups(const struct global *g);
NODE_STATE struct pagerduty_acks *node_pagerduty_acks(const struct global *g);
NODE_STATE struct twilio_acks *node_twilio_acks(const struct global *g);
NODE_STATE struct button_presses *node_button_presses(const struct global *g);
NODE_STATE struct pushover_receipts *node_pushover_receipts(const struct global *g);

/* access/ */
NODE_STATE struct oidc_exchanges *node_oidc_exchanges(const struct global *g);

/* api/ */
NODE_STATE struct bulk_actions *node_bulk_actions(const struct global *g);
NODE_STATE struct alerts_api *node_alerts_api(const struct global *g);
NODE_STATE struct simulations *node_simulations(const struct global *g);
NODE_STATE struct test_pages *node_test_pages(const struct global *g);
NODE_STATE struct alerts_view *node_alerts_view(const struct global *g);
