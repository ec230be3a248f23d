#include "global/core/node/node.h"

#include "common/base/vec.h"
#include "common/core/engine/deferred_replies.h"
#include "global/core/config/config.h"
#include "global/core/node/rows.h"
#include "global/core/node/state.h"

_Static_assert(offsetof(struct global, context) == offsetof(struct node_head, context),
               "node_context relies on the layout of struct global");

const struct global *node_at(const struct global *g, int64_t mono_ms, struct arena *a)
{
    struct global *view = ARENA_NEW(a, struct global);

    *view = *g;
    view->context.now.wall_ms += mono_ms - node_now(g).mono_ms;
    view->context.now.mono_ms = mono_ms;
    return view;
}

uint64_t global_txn(struct global *g, struct out *out)
{
    /* The results of all earlier transactions may have been reported already, so start a new one to
     * wait for. */
    if (g->context.failing && !out_has_rows(out))
        out_put(out, GLOBAL_ROW_META, STR("probe"), STR("{}"));
    return out_has_rows(out) ? out_txn(out) : out_txn(out) - 1;
}

void global_reply_stored(struct global *g, struct out *out, const struct engine_reply *reply)
{
    (void)out;
    *VEC_PUSH(&g->replies) = *reply;
}

void global_retire_config(struct global *g, struct global_config *c)
{
    if (c != NULL)
        *VEC_PUSH(&g->retired) = c;
}

bool node_is_committing(const struct global *g, uint64_t txn)
{
    return !g->context.failing && deferred_stored_txn(g->context.deferred) < txn;
}

uint64_t node_next_txn(const struct global *g)
{
    return g->engine.next_txn;
}

void node_note_crash(struct global *g)
{
    g->context.crashed = true;
}

/* ---- module state ---- */

struct table_limits *node_table_limits(const struct global *g)
{
    return g->table_limits;
}

struct outboxes *node_outboxes(const struct global *g)
{
    return g->outboxes;
}

struct pending_writes *node_pending_writes(const struct global *g)
{
    return g->pending_writes;
}

struct global_rejections *node_rejections(const struct global *g)
{
    return g->rejections;
}

struct streams *node_streams(const struct global *g)
{
    return g->streams;
}

struct members *node_members(const struct global *g)
{
    return g->members;
}

struct clocks *node_clocks(const struct global *g)
{
    return g->clocks;
}

struct mirrors *node_mirrors(const struct global *g)
{
    return g->mirrors;
}

struct mirror_kind_states *node_mirror_kind_states(const struct global *g)
{
    return g->mirror_kind_states;
}

struct global_cluster *node_cluster(const struct global *g)
{
    return g->cluster;
}

struct incidents *node_incidents(const struct global *g)
{
    return g->incidents;
}

struct throttle *node_throttle(const struct global *g)
{
    return g->throttle;
}

struct recovery_buffer *node_recovery_buffer(const struct global *g)
{
    return g->recovery_buffer;
}

struct global_followups *node_followups(const struct global *g)
{
    return g->followups;
}

struct escalate_state *node_escalate_state(const struct global *g)
{
    return g->escalate_state;
}

struct responders *node_responders(const struct global *g)
{
    return g->responders;
}

struct shift_changes *node_shift_changes(const struct global *g)
{
    return g->shift_changes;
}

struct unreachable_sites *node_unreachable_sites(const struct global *g)
{
    return g->unreachable_sites;
}

struct opt_outs *node_opt_outs(const struct global *g)
{
    return g->opt_outs;
}

struct ack_links *node_ack_links(const struct global *g)
{
    return g->ack_links;
}

struct inhibitions *node_inhibitions(const struct global *g)
{
    return g->inhibitions;
}

struct shift_notices *node_shift_notices(const struct global *g)
{
    return g->shift_notices;
}

struct lifecycle *node_lifecycle(const struct global *g)
{
    return g->lifecycle;
}

struct retention *node_retention(const struct global *g)
{
    return g->retention;
}

struct owners *node_owners(const struct global *g)
{
    return g->owners;
}

struct standby_timeline *node_standby_timeline(const struct global *g)
{
    return g->standby_timeline;
}

struct monitors *node_job_heartbeats(const struct global *g)
{
    return g->job_heartbeats;
}

struct snitch *node_snitch(const struct global *g)
{
    return g->snitch;
}

struct file_alarms *node_file_alarms(const struct global *g)
{
    return g->file_alarms;
}

struct self_check *node_self_check(const struct global *g)
{
    return g->self_check;
}

struct status_requests *node_status_requests(const struct global *g)
{
    return g->status_requests;
}

struct oncall_gaps *node_oncall_gaps(const struct global *g)
{
    return g->oncall_gaps;
}

struct ingest *node_ingest(const struct global *g)
{
    return g->ingest;
}

struct federation_counts *node_federation_counts(const struct global *g)
{
    return g->federation_counts;
}

struct pagerduty_lookups *node_pagerduty_lookups(const struct global *g)
{
    return g->pagerduty_lookups;
}

struct pagerduty_acks *node_pagerduty_acks(const struct global *g)
{
    return g->pagerduty_acks;
}

struct twilio_acks *node_twilio_acks(const struct global *g)
{
    return g->twilio_acks;
}

struct button_presses *node_button_presses(const struct global *g)
{
    return g->button_presses;
}

struct pushover_receipts *node_pushover_receipts(const struct global *g)
{
    return g->pushover_receipts;
}

struct oidc_exchanges *node_oidc_exchanges(const struct global *g)
{
    return g->oidc_exchanges;
}

struct bulk_actions *node_bulk_actions(const struct global *g)
{
    return g->bulk_actions;
}

struct alerts_api *node_alerts_api(const struct global *g)
{
    return g->alerts_api;
}

struct alerts_view *node_alerts_view(const struct global *g)
{
    return g->alerts_view;
}

struct simulations *node_simulations(const struct global *g)
{
    return g->simulations;
}

struct test_pages *node_test_pages(const struct global *g)
{
    return g->test_pages;
}
