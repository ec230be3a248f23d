#include "global/core/api/silence_warnings.h"

#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "common/core/monitoring/silence_reach.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/site_liveness.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/config/manual_labels.h"
#include "global/core/incidents/causes/onsets.h"
#include "global/core/incidents/causes/open_outages.h"
#include "global/core/incidents/inhibition/inhibition.h"
#include "global/core/incidents/record/holder.h"
#include "global/core/incidents/record/incident.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/silences/silence_teams.h"
#include "global/core/views/sharing/local_alerts.h"
#include "global/core/views/sharing/site_union.h"

#define SITES_NAMED_MAX 20
/* The current inhibitions say little about a silence that starts later than this. */
#define STARTS_SOON_MS MS_PER_H

/* ---- Site matchers ---- */

static struct str format_sites(struct str_list sites, struct arena *a)
{
    struct buf b = BUF_EMPTY;

    for (size_t n = 0; n < sites.n && n < SITES_NAMED_MAX; n++)
        buf_add_fmt(&b, "%s" STR_FMT, n > 0 ? ", " : "", STR_ARG(sites.v[n]));
    if (sites.n > SITES_NAMED_MAX)
        buf_add_str(&b, STR(" …"));
    return buf_take(&b, a);
}

static struct str unknown_site_warning(const struct global *g, const struct matchers *m,
                                       struct arena *a)
{
    const struct str_list known = known_site_names(g, a);

    VEC_EACH (&known, const struct str, site) {
        if (site_name_may_match(*site, m))
            return STR_EMPTY;
    }
    if (site_first(g) == NULL)
        return STR("no site has connected to this global node yet");
    return arena_fmt(a, "the silence does not match any known site (known sites: " STR_FMT ")",
                     STR_ARG(format_sites(known, a)));
}

/* ---- Other label matchers ---- */

static bool is_known_label(const struct global *g, struct str name)
{
    for (const struct report *report = report_first(g); report != NULL;
         report = report_next(report)) {
        if (labels_get(report->s.labels, name).n > 0)
            return true;
    }
    return false;
}

/* Warns if the alertname is the name of a site. For example, `tocsinctl maintenance add ams1`
 * matches alertname="ams1", but the user probably meant site="ams1". */
static struct str alertname_warning(const struct global *g, const struct matcher *m,
                                    struct arena *a)
{
    const struct str_list known = known_site_names(g, a);

    if (m->op != MATCH_EQ || !str_is_among(m->value, known.v, known.n))
        return STR_EMPTY;
    return arena_fmt(
        a, STR_FMT " is the name of a site, not an alert; did you mean site=\"" STR_FMT "\"?",
        STR_ARG(m->value), STR_ARG(m->value));
}

static struct str unknown_label_warning(const struct global *g, const struct matcher *m,
                                        struct arena *a)
{
    if (str_eq_c(m->name, "alertname"))
        return alertname_warning(g, m, a);
    if (report_count(g) == 0 || is_known_label(g, m->name))
        return STR_EMPTY;
    /* The matcher also matches alerts that lack the label. */
    if (matcher_matches(m, (struct labels){0}))
        return arena_fmt(
            a, "no known alert has the label " STR_FMT ", so " STR_FMT " matches every alert",
            STR_ARG(m->name), STR_ARG(matcher_text(m, a)));
    return arena_fmt(a, "no known alert has the label " STR_FMT, STR_ARG(m->name));
}

/* Returns whether the matchers select tocsin's own alerts or manual incidents. The site and label
 * checks skip such silences, because these alerts have labels that alerts from edges lack. */
static bool selects_system_alerts(const struct matchers *m)
{
    for (size_t i = 0; i < m->n; i++) {
        if (str_eq_c(m->v[i].name, "alertname") &&
            (str_starts(m->v[i].value, STR("Tocsin")) || str_eq_c(m->v[i].value, MANUAL_ALERTNAME)))
            return true;
    }
    return false;
}

/* Warns if the silence matches an alert of a silent site or edge group. Its edges may keep paging
 * until they reconnect and receive the silence. */
static struct str unreachable_site_warning(const struct global *g, const struct matchers *m,
                                           struct arena *a)
{
    for (const struct report *x = report_first(g); x != NULL; x = report_next(x)) {
        if (report_stale(x) && group_silent(x->stream) && matchers_match(m, x->s.labels))
            return arena_fmt(a,
                             "site " STR_FMT " is unreachable, so its edges may continue to page "
                             "until they reconnect and receive this silence",
                             STR_ARG(report_reporting_site(x)));
    }
    return STR_EMPTY;
}

static struct str matcher_warning(const struct global *g, const struct silence *s,
                                  bool matches_local, struct arena *a)
{
    const struct matchers *m = &s->sets[0];

    for (size_t i = 0; i < m->n && !selects_system_alerts(m); i++) {
        if (matches_local && !matcher_matches(&m->v[i], (struct labels){0}))
            continue; /* A local alert has the label. */
        struct str warning = str_eq_c(m->v[i].name, "site") ? unknown_site_warning(g, m, a)
                                                            : unknown_label_warning(g, &m->v[i], a);

        if (warning.n > 0)
            return warning;
    }
    return unreachable_site_warning(g, m, a);
}

/* ---- Broad silences ---- */

static struct str breadth_warning(const struct global *g, const struct silence *s,
                                  struct str severity, struct arena *a)
{
    const struct label pair = {STR_INIT("severity"), severity};
    struct labels any = labels_of_any_alert((struct labels){&pair, 1}, a);

    if (silence_matches(s, any) && silence_covers_team(node_config(g), s, node_config(g)->root))
        return arena_fmt(
            a, "this silence stops the pages for all alerts with severity=\"" STR_FMT "\"",
            STR_ARG(severity));
    if (silence_outlasts(s, LONG_SILENCE_MS) && silence_may_match(s, any))
        return STR(LONG_SILENCE_WARNING);
    return STR_EMPTY;
}

/* ---- Sources of inhibitions ---- */

static struct str inhibition_warning(const struct global *g, const struct silence *s,
                                     struct arena *a)
{
    const struct incident *example = NULL;

    if (s->starts_wall_ms > node_now(g).wall_ms + STARTS_SOON_MS)
        return STR_EMPTY;
    size_t n = inhibitions_ended_by(g, s, &example);

    if (n == 0)
        return STR_EMPTY;
    return arena_fmt(a,
                     "this silence lets the inhibited incident %.8s%s page, because a silenced "
                     "alert does not inhibit other incidents; acknowledge or snooze the source "
                     "instead, or also silence the inhibited alerts",
                     example->id, short_list_suffix(a, n, 1));
}

/* ---- Causes of outages ---- */

static bool is_silenced_by(const struct global *g, const struct silence *s,
                           const struct incident *i, struct labels labels)
{
    return silence_matches(s, labels) &&
           silence_covers_team(node_config(g), s, incident_team_for(g, i, labels));
}

/* Returns whether the silence matches all unsuppressed alerts that began since the given time. */
static bool silences_all(const struct global *g, const struct silence *s, const struct incident *i,
                         int64_t since_wall_ms)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        if (report_is_pageable(report) && report_began_wall_ms(g, report) >= since_wall_ms &&
            !is_silenced_by(g, s, i, report->s.labels))
            return false;
    }
    return i->system == NULL || is_silenced_by(g, s, i, i->system->labels);
}

static struct str cause_warning(const struct global *g, const struct silence *s, struct arena *a)
{
    if (s->starts_wall_ms > node_now(g).wall_ms + STARTS_SOON_MS)
        return STR_EMPTY;
    VEC_EACH (open_outages_of(g), const struct open_outage, o) {
        const struct incident *cause = open_outage_cause(g, o);
        int64_t since_wall_ms;
        size_t paging = 0;

        if (cause == NULL)
            continue;
        since_wall_ms = outage_start_wall_ms(g, cause) - OUTAGE_OLD_MS;
        if (!silences_all(g, s, cause, since_wall_ms))
            continue;
        for (const struct incident *i = active_first(g); i != NULL; i = active_next(i))
            paging += !i->facts.resolved && is_attached_to(&i->facts, cause->id) &&
                      !silences_all(g, s, i, since_wall_ms);
        if (paging > 0)
            return arena_fmt(a,
                             "this silence suppresses the cause %.8s, so %zu attached incident%s "
                             "will page after 5 minutes; "
                             "snooze the cause instead, or also silence the attached alerts",
                             cause->id, paging, paging == 1 ? "" : "s");
    }
    return STR_EMPTY;
}

/* ---- All warnings ---- */

struct str join_warnings(struct str first, struct str second, struct arena *a)
{
    return arena_fmt(a, STR_FMT "%s" STR_FMT, STR_ARG(first),
                     first.n > 0 && second.n > 0 ? "; " : "", STR_ARG(second));
}

struct str silence_match_warning(const struct global *g, const struct silence *s,
                                 const struct local_matches *local, struct arena *a)
{
    struct str warning = matcher_warning(g, s, local->covered + local->others > 0, a);
    /* Only the edges know which severities page, so the two usual ones are assumed. */
    struct str breadth = breadth_warning(g, s, STR("critical"), a);

    if (breadth.n == 0)
        breadth = breadth_warning(g, s, STR("page"), a);
    warning = join_warnings(join_warnings(warning, breadth, a), inhibition_warning(g, s, a), a);
    return join_warnings(warning, cause_warning(g, s, a), a);
}
