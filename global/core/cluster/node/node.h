/* Provides what every module of a global node may use: the context of the current engine step, the
 * database transactions, and the module's own state. `struct global` is opaque to
 * the modules, and is defined in node/state.h. */
#pragma once

#include "common/base/invariant.h"
#include "common/core/engine/engine.h"
#include "common/core/template/template.h"
#include "global/core/cluster/node/limits.h"

struct global;

/* The part of the node that all modules may read. Only global.c, shutdown.c and node.c write it. */
struct node_context {
    /* Time of the current engine step. The wall time includes the correction from
     * sites/clock_skew.h. */
    struct now now;
    struct global_config *config; /* Owned. NULL before the first ENGINE_CONFIG. */
    uint64_t configs;             /* Number of configurations so far, from files or edits. */
    uint64_t reloads;             /* The same without edits. */
    struct secret_files *files;   /* NULL before the first ENGINE_FILES. */
    struct engine_health health;
    const struct global_events *events;
    const struct mirror_kind *const *mirror_kinds; /* The table defined in mirror_kinds.c. */

    /* Copied from `struct global_options`. */
    char name[IDENTITY_NAME_MAX + 1];
    char *external_url, *version, *host, *storage_path;
    struct template_zones zones;
    const struct aws_environment *aws;
    struct global_limits limits;
    /* The node is a dry run (views/simulation/dry_run.h). Nothing reads its rows, mirrors or links,
     * and producing them would take most of its time. */
    bool dry_run;

    /* Startup and shutdown state of this process. */
    char boot[17];
    int64_t configured_mono_ms; /* When the configuration was last loaded. */
    /* When the node must have received what it missed during its last stall, or 0. */
    int64_t caught_up_mono_ms;
    int64_t started_mono_ms;
    bool started, stopping;
    bool fresh;     /* The process started with an empty database. */
    bool regressed; /* The database may be out of date, for example because it is a backup. */
    bool crashed;   /* The previous process did not shut down cleanly, or its database was lost. */
    bool awaits_edits; /* See edits_are_awaited. The node takes no paging duty and sends no page. */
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

/* The state of the modules. Each type is defined by the module that owns it, so only that module
 * can use its pointer. The pointers are never NULL and do not change while the node exists. */
struct node_modules {
    /* node/ */
    struct outboxes *outboxes;
    struct pending_writes *pending_writes;
    struct global_rejections *rejections;
    struct violations *violations;

    /* sites/ */
    struct streams *streams;
    struct report_table *reports;
    struct clocks *clocks;

    /* replication/ */
    struct mirrors *mirrors;
    struct mirror_kind_states *mirror_kind_states;
    struct global_cluster *cluster;

    /* edits/ */
    struct edit_table *edit_table;
    struct edit_sync *edit_sync;
    struct overruled_notices *overruled_notices;

    /* oncall/ */
    struct served_shifts *served_shifts;

    /* incident/ */
    struct incidents *incidents;
    struct archive *archive;
    struct throttle *throttle;
    struct recovery_buffer *recovery_buffer;

    /* rosters/ */
    struct rosters *rosters;

    /* paging/ */
    struct global_followups *followups;
    struct escalation_counts *escalation_counts;
    struct reconciler *reconciler;
    struct group_waits *group_waits;
    struct split_watch *split_watch;
    struct shift_watch *shift_watch;
    struct unreachable_sites *unreachable_sites;
    struct opt_outs *opt_outs;
    struct ack_links *ack_links;

    /* inhibition/ */
    struct inhibitions *inhibitions;

    /* handover/ */
    struct shift_notices *shift_notices;
    struct absence_notices *absence_notices;

    /* lifecycle/ */
    struct lifecycle *lifecycle;
    struct retention *retention;
    struct owners *owners;

    /* causes/ */
    struct cause_watch *cause_watch;
    struct open_outages *open_outages;

    /* standby/ */
    struct standby_timeline *standby_timeline;

    /* health/ */
    struct monitors *job_heartbeats;
    struct snitch *snitch;
    struct oncall_gaps *oncall_gaps;
    struct outdated_peers *outdated_peers;
    struct file_alarms *file_alarms;
    struct edit_alarms *edit_alarms;
    struct departed_users *departed_users;
    struct safety_net *safety_net;
    struct missed_alerts *missed_alerts;
    struct self_check *self_check;
    struct status_requests *status_requests;

    /* sharing/ */
    struct snapshots *snapshots;

    /* federation/ */
    struct ingest *ingest;
    struct stream_relay *relay;
    struct federation_counts *federation_counts;

    /* webhooks/ */
    struct pagerduty_lookups *pagerduty_lookups;
    struct pagerduty_acks *pagerduty_acks;
    struct twilio_acks *twilio_acks;
    struct sms_inbox *sms_inbox;
    struct button_presses *button_presses;
    struct pushover_receipts *pushover_receipts;

    /* access/ */
    struct oidc_exchanges *oidc_exchanges;

    /* api/ */
    struct bulk_actions *bulk_actions;
    struct alerts_api *alerts_api;
    struct simulations *simulations;
    struct test_pages *test_pages;
    struct contact_codes *contact_codes;
    struct alerts_view *alerts_view;
};

/* `struct global` starts with these members, which lets the accessors below be inline. */
struct node_head {
    struct engine engine; /* Must be the first member. */
    struct node_context context;
    struct node_modules modules;
};

static inline const struct node_context *node_context(const struct global *g)
{
    return (const void *)((const char *)g + offsetof(struct node_head, context));
}

static inline const struct node_modules *node_modules(const struct global *g)
{
    return (const void *)((const char *)g + offsetof(struct node_head, modules));
}

static inline struct violations *node_violations(const struct global *g)
{
    return node_modules(g)->violations;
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
/* Returns whether writes to the database fail or hang. */
bool node_storage_is_failing(const struct global *g);
