/* Defines `struct global`, which owns the state of all modules. Only global.c, shutdown.c and
 * node/node.c include this header. All other files use node/node.h. */
#pragma once

#include "global/core/node/node.h"
#include "global/core/node/options.h"

struct ack_links;
struct alerts_api;
struct alerts_view;
struct clocks;
struct escalate_state;
struct federation_counts;
struct global_cluster;
struct global_config;
struct incidents;
struct ingest;
struct inhibitions;
struct lifecycle;
struct bulk_actions;
struct members;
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

struct global {
    struct engine engine;        /* Must be the first member. */
    struct node_context context; /* Must be the second member, as in `struct node_head`. */

    char uuid[37];               /* Identifies this node's database. */
    int64_t wake_mono_ms;        /* The wake-up time that the previous engine step requested. */
    int64_t contact_due_mono_ms; /* See health/contact_alarms.h. */
    /* When the shutdown began, and the deadline for sending the final mirrors. The deadline is 0
     * while the node still waits for responses from receivers. */
    int64_t stop_mono_ms, send_until_mono_ms;
    struct {
        struct global_config **v;
        size_t n, cap;
    } retired; /* Configurations to release when the next engine step begins, because this step's
                  output may borrow from them. */
    struct {
        struct engine_reply *v;
        size_t n, cap;
    } replies; /* Replies that wait for the transaction of this engine step. Their strings are
                  borrowed until the step ends. */
    struct global_dry_run dry_run;

    /* node/ */
    struct table_limits *table_limits;
    struct outboxes *outboxes;
    struct pending_writes *pending_writes;
    struct global_rejections *rejections;

    /* sites/ */
    struct streams *streams;
    struct members *members;
    struct clocks *clocks;

    /* replication/ */
    struct mirrors *mirrors;
    struct mirror_kind_states *mirror_kind_states;
    struct global_cluster *cluster;

    /* incident/ */
    struct incidents *incidents;
    struct throttle *throttle;
    struct recovery_buffer *recovery_buffer;

    /* paging/ */
    struct global_followups *followups;
    struct escalate_state *escalate_state;
    struct responders *responders;
    struct shift_changes *shift_changes;
    struct unreachable_sites *unreachable_sites;
    struct opt_outs *opt_outs;
    struct ack_links *ack_links;

    /* inhibition/ */
    struct inhibitions *inhibitions;

    /* handover/ */
    struct shift_notices *shift_notices;

    /* lifecycle/ */
    struct lifecycle *lifecycle;
    struct retention *retention;
    struct owners *owners;

    /* standby/ */
    struct standby_timeline *standby_timeline;

    /* health/ */
    struct monitors *job_heartbeats;
    struct snitch *snitch;
    struct oncall_gaps *oncall_gaps;
    struct file_alarms *file_alarms;
    struct self_check *self_check;
    struct status_requests *status_requests;

    /* federation/ */
    struct ingest *ingest;
    struct federation_counts *federation_counts;

    /* webhooks/ */
    struct pagerduty_lookups *pagerduty_lookups;
    struct pagerduty_acks *pagerduty_acks;
    struct twilio_acks *twilio_acks;
    struct button_presses *button_presses;
    struct pushover_receipts *pushover_receipts;

    /* access/ */
    struct oidc_exchanges *oidc_exchanges;

    /* api/ */
    struct bulk_actions *bulk_actions;
    struct alerts_api *alerts_api;
    struct simulations *simulations;
    struct test_pages *test_pages;
    struct alerts_view *alerts_view;
};
