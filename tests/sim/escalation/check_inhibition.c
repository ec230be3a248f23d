/* Checks that an inhibited incident always has a source that is acknowledged or still escalating
 * after it reached a person (`source`), and that it is paged once it has none (`released`).
 *
 * The API only tells which incidents a node has open and which of them it inhibits. Whether an
 * incident qualifies as a source follows from the pages, delivery reports and acknowledgements. */
#include "tests/sim/escalation/checks.h"

/* Limits from docs/internals/teams.md. */
#define WAIT_MS (10 * MS_PER_S)    /* An incident waits this long for a source's first page. */
#define OVERDUE_MS (35 * MS_PER_S) /* A source's next step can be this late. */
#define SAMPLE_EVERY_MS (4 * MS_PER_S)

/* ---- What a node may believe about a source ---- */

static bool may_have_reached(const struct esc_incident *i, int node, int64_t t)
{
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->user >= 0 && p->t <= t && p->outcome != ESC_REJECTED &&
            (p->reported_at > t ||
             esc_known_at(i, p->reported_to, p->reported_at + ESC_SLACK_MS, BIT(node)) > t))
            return true;
    }
    return false;
}

/* Returns whether the node must know that `on_exhausted: stop` has ended the escalation. */
static bool has_stopped(const struct esc_incident *i, int node, int64_t t)
{
    const struct esc_page *final = esc_final_step(i, t);

    if (final == NULL || esc_may_be_acked(i, 0, t, NULL) ||
        esc_known_at(i, final->node, final->t + ESC_SLACK_MS, BIT(node)) > t)
        return false;
    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (p->t >= final->t && p->t <= t && p->outcome != ESC_DELIVERED)
            return false;
    }
    return true;
}

static bool may_be_escalating(const struct esc_incident *i, int node, int64_t t)
{
    /* After a fault, a node may learn of a step late, or wait for the site to count as silent. */
    int64_t due = esc_last_change(i, t) + max_i64(i->plan->silent_after_ms, ESC_DUTY_MS);

    VEC_EACH (&i->pages, const struct esc_page, p) {
        if (esc_is_step(p) && p->t <= t)
            due = max_i64(due, esc_step_ends_at(i, p, t));
    }
    return t <= due + OVERDUE_MS + ESC_SLACK_MS && !has_stopped(i, node, t);
}

static bool may_be_source(const struct esc_incident *i, int node, int64_t from, int64_t to)
{
    return esc_may_be_acked(i, from - OVERDUE_MS, to, NULL) ||
           ((may_have_reached(i, node, from) || may_have_reached(i, node, to)) &&
            (may_be_escalating(i, node, from) || may_be_escalating(i, node, to)));
}

/* ---- Every inhibited incident has a source ---- */

/* An inhibition lasts for a minute after the node has resolved its source. */
static bool resolved_lately(const struct sim *s, int source, const struct esc_view *v)
{
    const struct sim_alert *a = &s->alerts.v[source];

    VEC_EACH (&s->escalation->views, const struct esc_view, earlier) {
        if (earlier->node == v->node && earlier->asked_at > a->ends_at &&
            (earlier->open & BIT(source)) == 0 &&
            earlier->answered_at + MS_PER_MIN + ESC_SLACK_MS < v->asked_at)
            return false;
    }
    return !a->firing && a->ends_at <= v->answered_at;
}

/* Returns why the source cannot inhibit the target, or NULL if it can. */
static const char *source_error(const struct esc_incident *all, const struct esc_view *v,
                                int source, int target)
{
    if (!esc_inhibits(all->s, source, target))
        return "matches no rule";
    if ((v->open & BIT(source)) == 0 && resolved_lately(all->s, source, v))
        return NULL;
    if ((v->open & ~v->inhibited & BIT(source)) == 0)
        return "is resolved or suppressed";
    if (!may_be_source(&all[source], v->node, v->asked_at, v->answered_at))
        return "is neither acknowledged nor escalating after it reached a person";
    return NULL;
}

static void mark_coverage(const struct esc_incident *source, const struct esc_incident *target,
                          int64_t t)
{
    history_mark(source->s, esc_may_be_acked(source, t, t, NULL) ? MARK_INHIBIT_ACKED
                                                                 : MARK_INHIBIT_ESCALATING);
    if (source->site != target->site)
        history_mark(source->s, MARK_INHIBIT_OTHER_SITE);
    if (esc_connected(source, t) == 0)
        history_mark(source->s, MARK_INHIBIT_NO_SITE);
    if (esc_running(source, source->globals, t) != source->globals)
        history_mark(source->s, MARK_INHIBIT_NODE_DOWN);
    if (target->pages.n > 0)
        history_mark(source->s, target->pages.v[0].t > t ? MARK_INHIBIT_PAGED_LATER
                                                         : MARK_INHIBIT_PAGED_BEFORE);
}

static bool check_view(const struct esc_incident *all, const struct esc_view *v, int target)
{
    struct sim *s = all->s;

    if ((v->inhibited & BIT(target)) != 0 && v->sources[target] == 0) {
        history_violation(s, v->answered_at, "source", "%s shows %s as suppressed without a source",
                          s->nodes[v->node].id, all[target].name);
        return false;
    }
    for (int source = 0; source < (int)s->alerts.n; source++) {
        const char *error;

        if ((v->sources[target] & BIT(source)) == 0)
            continue;
        error = source_error(all, v, source, target);
        if (error != NULL) {
            history_violation(s, v->answered_at, "source", "%s inhibits %s by %s, which %s",
                              s->nodes[v->node].id, all[target].name, all[source].name, error);
            return false;
        }
        mark_coverage(&all[source], &all[target], v->answered_at);
    }
    return true;
}

/* ---- An incident without a source is paged ---- */

/* Returns whether any node had an incident in [from, to] that may inhibit the target. */
static bool may_have_source(const struct esc_incident *all, int target, int64_t from, int64_t to)
{
    VEC_EACH (&all->s->escalation->views, const struct esc_view, v) {
        if (v->answered_at < from || v->asked_at > to)
            continue;
        for (int source = 0; source < (int)all->s->alerts.n; source++) {
            if (source_error(all, v, source, target) == NULL)
                return true;
        }
    }
    return false;
}

static void check_released(const struct esc_incident *all, const struct esc_incident *i, int alert)
{
    for (int64_t t = i->fired_at; t < i->ended_at; t += SAMPLE_EVERY_MS) {
        int64_t from = t - WAIT_MS - ESC_SLACK_MS;
        int64_t due = from >= i->fired_at ? esc_global_overdue(i, from) : ESC_NEVER;

        if (due == ESC_NEVER || may_have_source(all, alert, from, t) ||
            esc_global_overdue(i, t) != due)
            continue;
        history_violation(i->s, t, "released",
                          "%s has no source, and its next step is overdue since %.1f s", i->name,
                          esc_seconds(due));
        return;
    }
}

void esc_check_inhibition(const struct esc_incident *incidents, size_t n)
{
    /* A node can use a source until it learns of the resolve, which may be much later. */
    struct esc_incident sources[ESC_ALERTS_MAX];

    for (size_t i = 0; i < n; i++) {
        sources[i] = incidents[i];
        sources[i].ended_at = incidents->s->h.end_at;
    }
    for (int alert = 0; alert < (int)n; alert++) {
        VEC_EACH (&incidents->s->escalation->views, const struct esc_view, v) {
            if (!check_view(sources, v, alert))
                break;
        }
        check_released(sources, &incidents[alert], alert);
    }
}
