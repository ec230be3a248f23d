#include "global/core/incidents/record/urgency.h"

#include "common/base/vec.h"
#include "common/core/notify/digest.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/page_gate.h"
#include "global/core/incidents/record/system_alert.h"

#define DIGEST_WAIT_MS_MAX (DIGEST_INTERVAL_MS + 10 * MS_PER_S)

static struct interval_zones zones(const struct global *g)
{
    return zones_of_templates(&node_context(g)->zones);
}

/* A rule with a lower result wakes people more readily. */
static int quietness(const struct rule *rule)
{
    return 3 * rule->low_urgency + (rule->outside_hours != OUTSIDE_HOURS_PAGE) +
           (rule->outside_hours == OUTSIDE_HOURS_WAIT);
}

void urgency_add_alert(const struct global *g, struct incident *i, const struct report *report)
{
    const struct rule *rule;

    if (i->urgency_rule != NULL && quietness(i->urgency_rule) == 0)
        return;
    if (standing_is_suppressed(report)) /* M9 */
        return;
    rule = rule_for(node_config(g), report->s.labels);
    if (i->urgency_rule == NULL || quietness(rule) < quietness(i->urgency_rule))
        i->urgency_rule = rule;
}

void urgency_bind(const struct global *g, struct incident *i)
{
    const struct report *report;

    i->urgency_rule = NULL;
    TAILQ_FOREACH (report, &i->holding, holding_link)
        urgency_add_alert(g, i, report);
}

static bool was_raised(const struct incident *i)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (d->urgent)
            return true;
    }
    return false;
}

/* Returns the rule that sets the urgency, or NULL. Job heartbeats belong to teams, so rules apply
 * to them. No rule can lower the urgency of a manual incident or of a failure of tocsin itself. */
static const struct rule *rule_of(const struct global *g, const struct incident *i)
{
    if (was_raised(i))
        return NULL;
    if (i->system == NULL)
        return i->urgency_rule != NULL ? i->urgency_rule : i->rule;
    if (strcmp(i->rule_name, RULE_HEARTBEAT_MISSING) == 0 ||
        strcmp(i->rule_name, RULE_JOB_FAILED) == 0)
        return rule_for(node_config(g), i->system->labels);
    return NULL;
}

static const struct support_hours *team_hours(const struct team *t)
{
    while (t != NULL && t->support_hours == NULL)
        t = t->parent;
    return t != NULL ? t->support_hours : NULL;
}

/* Returns the support hours that the incident depends on, or NULL if there are none. */
static const struct support_hours *hours_of(const struct incident *i, const struct rule *rule)
{
    if (rule == NULL || rule->outside_hours == OUTSIDE_HOURS_PAGE || incident_outranks(i))
        return NULL;
    return team_hours(i->team);
}

static bool is_outside(const struct global *g, const struct support_hours *h, int64_t wall_ms)
{
    return h != NULL && support_hours_next(h, wall_ms, zones(g)) > wall_ms;
}

static bool is_always_low(const struct global *g, const struct incident *i, const struct rule *rule)
{
    if (rule != NULL && rule->low_urgency)
        return true;
    return i->system != NULL && !was_raised(i) && !system_alert_is_manual(i->system) &&
           incident_severity(g, i) < SEVERITY_CRITICAL;
}

bool incident_is_low_urgency_at(const struct global *g, const struct incident *i, int64_t wall_ms)
{
    const struct rule *rule = rule_of(g, i);

    return is_always_low(g, i, rule) || is_outside(g, hours_of(i, rule), wall_ms);
}

bool incident_is_low_urgency(const struct global *g, const struct incident *i)
{
    return incident_is_low_urgency_at(g, i, node_now(g).wall_ms);
}

struct hours_change urgency_next_change(const struct global *g, const struct incident *i,
                                        int64_t wall_ms)
{
    const struct rule *rule = rule_of(g, i);
    const struct support_hours *h = hours_of(i, rule);

    if (h == NULL || (rule->outside_hours == OUTSIDE_HOURS_LOW && is_always_low(g, i, rule)))
        return (struct hours_change){TIME_NEVER, false};
    if (is_outside(g, h, wall_ms))
        return (struct hours_change){support_hours_next(h, wall_ms, zones(g)), true};
    return (struct hours_change){support_hours_end(h, wall_ms, zones(g)), false};
}

int64_t urgency_defer_mono(const struct global *g, const struct incident *i, int64_t mono_ms)
{
    const struct rule *rule = rule_of(g, i);
    const struct support_hours *h = hours_of(i, rule);
    int64_t offset_ms = node_now(g).wall_ms - node_now(g).mono_ms, wall_ms, next_ms;

    if (h == NULL || rule->outside_hours != OUTSIDE_HOURS_WAIT || mono_ms == TIME_NEVER)
        return mono_ms;
    /* An overdue step keeps waiting outside support hours. Within them, it became due when they
     * began, so no node can have taken it earlier. */
    wall_ms = max_i64(mono_ms, node_now(g).mono_ms - SUPPORT_GAP_MAX_MS) + offset_ms;
    if (is_outside(g, h, node_now(g).wall_ms))
        wall_ms = max_i64(wall_ms, node_now(g).wall_ms);
    next_ms = support_hours_next(h, wall_ms, zones(g));
    return next_ms > wall_ms ? next_ms - offset_ms : mono_ms;
}

bool urgency_defers_span(const struct global *g, const struct team *team, const struct rule *rule,
                         int64_t from_wall_ms, int64_t to_wall_ms)
{
    const struct support_hours *h = team_hours(team);

    return h != NULL && rule->outside_hours == OUTSIDE_HOURS_WAIT &&
           support_hours_next(h, from_wall_ms, zones(g)) > to_wall_ms;
}

bool team_is_outside_hours(const struct global *g, const struct team *team)
{
    return is_outside(g, team_hours(team), node_now(g).wall_ms);
}

bool incident_is_deferred(const struct global *g, const struct incident *i)
{
    return urgency_defer_mono(g, i, node_now(g).mono_ms) > node_now(g).mono_ms;
}

bool incident_pages_are_deferred(const struct global *g, const struct incident *i)
{
    return incident_is_deferred(g, i) &&
           is_outside(g, hours_of(i, rule_of(g, i)), node_now(g).wall_ms - DIGEST_WAIT_MS_MAX);
}

int64_t urgency_restart_mono(const struct global *g, const struct incident *i, bool has_ended)
{
    const struct rule *rule = rule_of(g, i);
    const struct support_hours *h = hours_of(i, rule);
    struct now now = node_now(g);
    int64_t step_ms, end_ms, begin_ms;

    if (h == NULL || (rule->outside_hours == OUTSIDE_HOURS_LOW && is_always_low(g, i, rule)))
        return TIME_NEVER;
    step_ms =
        clamp_i64(i->facts.shared.step_wall_ms, now.wall_ms - SUPPORT_GAP_MAX_MS, now.wall_ms);
    end_ms = support_hours_end(h, step_ms, zones(g));
    /* A policy that has ended within support hours has not been affected by them. */
    if (end_ms == TIME_NEVER || (has_ended && end_ms > step_ms))
        return TIME_NEVER;
    begin_ms = support_hours_next(h, end_ms, zones(g));
    /* If no node was running during those support hours, wait for the next ones. */
    if (begin_ms <= now.wall_ms && is_outside(g, h, now.wall_ms))
        begin_ms = support_hours_next(h, now.wall_ms, zones(g));
    return now.mono_ms + (begin_ms - now.wall_ms);
}
