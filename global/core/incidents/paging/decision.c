#include "global/core/incidents/paging/decision.h"

#include "common/base/vec.h"
#include "common/core/escalation/reopen.h"
#include "common/core/notify/digest.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/replication/node_status.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/config/config.h"
#include "global/core/config/people.h"
#include "global/core/incidents/firings/ack_coverage.h"
#include "global/core/incidents/firings/named_firings.h"
#include "global/core/incidents/paging/followups.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/incidents/paging/unreachable_sites.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/pagerduty_ack_id.h"
#include "global/core/incidents/record/severity_level.h"
#include "global/core/incidents/record/urgency.h"
#include "global/core/oncall/absences.h"

_Static_assert(NOT_DUE - TIME_NEVER == 0, "decide and the timers must agree");
_Static_assert(FIRST_TRY_MAX_MS > DIGEST_INTERVAL_MS, "a step must wait for its digest");
/* NOLINTNEXTLINE(misc-redundant-expression): the two modules define their limits separately. */
_Static_assert(PAGE_DELAY_MAX_MS - USER_AFTER_MS_MAX == 0, "a restart must keep every delay");

/* ---- observations ---- */

bool incident_step_is_interrupted(const struct incident *i)
{
    return i->resumed_mono_ms != 0 || run_has_lost_firings(&i->facts.shared);
}

bool incident_is_known_to_fire(const struct global *g, const struct incident *i)
{
    const struct report *report;

    if (i->facts.resolved)
        return false;
    if (i->system != NULL)
        return !incident_suppressed(g, i);
    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report_may_page(report) && stream_live(report->stream) &&
            stream_is_fully_received(report->stream) && report_resolved_elsewhere(report) == NULL)
            return true;
    }
    return false;
}

int64_t incident_request_offset_ms(const struct global *g, const struct incident *i)
{
    return node_now(g).wall_ms - i->facts.shared.step_wall_ms -
           (node_now(g).mono_ms - i->step_mono_ms);
}

/* ---- lookups ---- */

static void add_contacts(const void *context, struct addressee who, struct contacts *ret)
{
    const struct gathered *of = context;

    targets_add(of->g, of->i, who, ret);
}

static bool target_is(const void *context, const char *target, enum target_trait trait)
{
    const struct gathered *of = context;

    return target_has_trait(node_config(of->g), str_from(target), trait);
}

static bool is_absent(const struct global *g, const struct person *p)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct absences all = absences_select(overrides_all(g), node_now(g).wall_ms, a);
    int64_t until_ms = TIME_NEVER;

    return absences_include(&all, p, node_now(g).wall_ms, &until_ms);
}

static bool user_is(const void *context, struct str user, enum user_trait trait)
{
    const struct gathered *of = context;
    const struct person *p = trait == USER_HAS_ACCESS
                                 ? global_config_user_with_access(node_config(of->g), user)
                                 : global_config_find_user(node_config(of->g), user);

    if (trait == USER_IS_ABSENT)
        return p != NULL && is_absent(of->g, p);
    if (p == NULL || trait != USER_HAS_LOW_URGENCY_RULE)
        return p != NULL;
    for (size_t n = 0; n < p->rules_n; n++) {
        if (p->rules[n].low_urgency)
            return true;
    }
    return false;
}

static bool sent_page_is(const void *context, const struct sent_page *p, enum sent_page_trait trait)
{
    const struct gathered *of = context;
    const struct receiver_integration *to;

    if (trait == SENT_PAGE_WANTS_RESOLVED)
        return sent_page_wants_resolved(of->g, p);
    if (trait == SENT_PAGE_WAS_CLOSED)
        return pagerduty_page_was_resolved(of->i, str_from(p->key));
    to = p->self_repeating ? sent_page_integration(of->g, p) : NULL;
    return to != NULL && to->has_buttons;
}

static bool is_in_group(const void *context, const struct incident_action *request, struct str user)
{
    const struct gathered *of = context;

    return targets_group_has(node_config(of->g), request, user);
}

static unsigned severity(const void *context, unsigned at_least)
{
    const struct gathered *of = context;

    return incident_severity_level(of->g, of->i, at_least);
}

static bool is_confirmed(const void *context)
{
    const struct gathered *of = context;

    return incident_is_known_to_fire(of->g, of->i);
}

static int64_t defer(const void *calendar, int64_t mono_ms)
{
    const struct gathered *of = calendar;

    return urgency_defer_mono(of->g, of->i, mono_ms);
}

static const struct decide_lookups lookups = {
    .add_contacts = add_contacts,
    .target_is = target_is,
    .user_is = user_is,
    .sent_page_is = sent_page_is,
    .is_in_group = is_in_group,
    .severity = severity,
    .severity_name = severity_name,
    .is_confirmed = is_confirmed,
};

/* ---- the input ---- */

static bool pages_only_backups(const struct policy_step *step)
{
    for (size_t n = 0; n < step->targets_n; n++) {
        if (step->targets[n].kind != TARGET_PARENT && step->targets[n].kind != TARGET_MEMBERS)
            return false;
    }
    return true;
}

static struct decide_policy policy_of(const struct global *g, const struct incident *i,
                                      unsigned phase, int64_t delays_ms[POLICY_STEPS_MAX])
{
    const struct policy *p = phase_policy(g, i, phase);
    struct decide_policy ret = {.steps_n = (int)p->steps_n,
                                .delays_ms = delays_ms,
                                .repeat = p->repeat,
                                .ack_timeout_ms = p->ack_timeout_ms,
                                .waits = p->steps[0].wait,
                                .stops = p->on_exhausted == EXHAUSTED_STOP,
                                .is_root = phase_team(g, i, phase) == node_config(g)->root};

    for (size_t n = 0; n < p->steps_n; n++) {
        delays_ms[n] = p->steps[n].delay_ms;
        ret.backup_steps |= (uint64_t)pages_only_backups(&p->steps[n]) << n;
    }
    return ret;
}

/* M2: the wait only delays the first page, which the sites would otherwise have caused. */
static bool lost_sites_during_wait(const struct global *g, const struct incident *i)
{
    int64_t until_ms = group_wait_until_mono(g, i);

    return until_ms != 0 && until_ms > unreachable_silent_mono(i) - node_config(g)->silent_after_ms;
}

static void add_wake_up_input(const struct global *g, const struct incident *i,
                              struct decide_input *in)
{
    in->firings.are_all_new = i->resumed_mono_ms != 0 && named_all_are_new(g, i);
    in->firings.only_unnamed = i->only_unnamed;
    in->firings.relapse = i->relapse;
    in->firings.steady = i->steady;
    in->firings.inhibited_until_ms = incident_outranks(i) ? 0 : i->inhibition.wait_until_mono_ms;
    in->firings.group_wait_ends_ms = group_wait_until_mono(g, i);
    in->firings.group_wait_ms = i->system == NULL ? node_config(g)->group_wait_ms : 0;
    in->urgency.hours_begin_ms = urgency_restart_mono(g, i, false);
    in->urgency.finished_hours_begin_ms = urgency_restart_mono(g, i, true);
    in->sites.are_unreachable =
        !i->facts.resolved && !in->firings.is_suppressed && incident_is_unreachable(g, i);
    if (!in->sites.are_unreachable)
        return;
    in->sites.hold = i->rule != NULL && i->rule->hold_on_site_silent &&
                     !(i->facts.shared.at.step < 0 && lost_sites_during_wait(g, i));
    in->sites.silent_ms = lost_sites_during_wait(g, i) ? 0 : unreachable_silent_mono(i);
    VEC_EACH (&i->firing_sites, const struct firing_site, first)
        in->sites.were_heard |= first->site->last_heard_mono_ms > i->step_received_mono_ms &&
                                report_may_page(first->report) && !first->site->has_groups;
}

static struct decide_resolve resolve_of(const struct global *g, const struct incident *i)
{
    REQUIRE(node_violations(g), i->facts.resolved);
    return (struct decide_resolve){
        .at_ms = i->resolved_mono_ms,
        .backlog_ms = min_i64(incident_end_backlog_ms(i),
                              max_i64(0, node_config(g)->reopen_window_ms - RESOLVED_DELAY_MS)),
        .doubt_until_ms = incident_doubt_until_mono(g, i),
        .is_flapping = i->flapping,
        .is_recent = node_now(g).wall_ms - i->resolved_wall_ms < FOLLOWUP_RETRY_MS};
}

const struct decide_input *decision_input(struct gathered *ret, const struct global *g,
                                          const struct incident *i, enum input_scope scope)
{
    ret->g = g;
    ret->i = i;
    ret->in = (struct decide_input){
        .facts = &i->facts,
        .step_began_ms = i->step_mono_ms,
        .step_known_ms = i->step_received_mono_ms,
        .request_offset_ms = incident_request_offset_ms(g, i),
        .run_has_finished = i->terminal != NULL,
        .firings = {.is_resolved = i->facts.resolved,
                    .is_suppressed =
                        scope != INPUT_POLICY && !i->facts.resolved && incident_suppressed(g, i),
                    .is_one_problem = i->rule != NULL && i->rule->ack_covers_all,
                    /* It is kept up to date only once the run has finished. */
                    .unnamed_since_ms = i->terminal != NULL ? i->unnamed_since_mono_ms : 0,
                    .resumed_ms = i->resumed_mono_ms,
                    .pause_ms = i->pause_ms,
                    .gap_ended_ms = i->refired_mono_ms,
                    .reopened_ms = i->reopened_mono_ms},
        .sites.affected = incident_alert_sites(i)->n,
        .is_alarm = i->system != NULL,
        .policies = {policy_of(g, i, 0, ret->delays_ms[0]), policy_of(g, i, 1, ret->delays_ms[1])},
        .urgency = {.is_low = incident_is_low_urgency(g, i), .defer = defer, .calendar = ret},
        .has_assignee = incident_has_assignee(g, i),
        .lacks_team = !str_eq(i->team->name, str_from(i->facts.shared.team_name)),
        .reopen_window_ms = node_config(g)->reopen_window_ms,
        .configured_ms = node_context(g)->configured_mono_ms,
        .lookups = &lookups,
        .of = ret,
        .violations = node_violations(g),
        .now_ms = node_now(g).mono_ms};
    if (i->rule != NULL) {
        ret->in.sites.thresholds = i->rule->on_sites;
        ret->in.sites.thresholds_n = i->rule->on_sites_n;
    }
    if (ret->in.sites.thresholds_n > 0)
        ret->in.sites.affected = incident_unsuppressed_site_count(i);
    if (scope == INPUT_WAKE_UP)
        add_wake_up_input(g, i, &ret->in);
    if (scope == INPUT_FOLLOWUPS && i->facts.resolved)
        ret->in.resolve = resolve_of(g, i);
    return &ret->in;
}

/* ---- decisions ---- */

struct decision decision_of(const struct global *g, const struct incident *i)
{
    return decide(DECISION_INPUT(g, i, INPUT_WAKE_UP));
}

struct next_step decision_successor(const struct global *g, const struct incident *i)
{
    return decide_successor(DECISION_INPUT(g, i, INPUT_POLICY));
}

bool decision_owes_page(const struct global *g, const struct incident *i,
                        const struct reason *reason)
{
    return decide_owes_page(&i->facts, reason,
                            incident_step_is_interrupted(i) || incident_suppressed(g, i) ||
                                incident_pages_are_deferred(g, i));
}

bool step_begins_repetition(const struct global *g, const struct incident *i,
                            const struct position *from, const struct position *to)
{
    const struct team *team = phase_team(g, i, to->phase);
    bool may_end = team->policy->on_exhausted == EXHAUSTED_STOP || incident_is_low_urgency(g, i);
    bool is_later_round =
        to->phase == from->phase && to->first_round == from->first_round && to->round > from->round;

    if (team != node_config(g)->root || !is_later_round)
        return false;
    /* M4: a run that may end takes its configured repeats first. */
    return !may_end || to->round - to->first_round > team->policy->repeat;
}

const char *run_end_text(enum run_end end)
{
    static const char *const texts[] = {
        [RUN_STOPS] = "the escalation policy has ended and on_exhausted is set to stop",
        [RUN_STOPS_AT_LOW_URGENCY] =
            "the escalation policy has ended and the incident has low urgency"};

    return texts[end];
}

const char *run_pause_text(enum run_pause pause)
{
    static const char *const texts[] = {
        [PAUSED_BY_RULE] = "escalation is paused because the site is unreachable and "
                           "on_site_silent is set to hold",
        [PAUSED_AFTER_ROOT_ROUND] = "escalation is paused because the site is unreachable and the "
                                    "root team's policy has already run once"};

    return texts[pause];
}
