/* Selects the incidents of a postmortem, and copies their timelines and alerts from the node. */
#include "common/base/arrays.h"
#include "common/base/text/search.h"
#include "common/base/vec.h"
#include "common/core/api/http_params.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/incidents/lifecycle/retention.h"
#include "global/core/incidents/paging/page_remarks.h"
#include "global/core/incidents/record/grouping.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/timeline_mirror.h"
#include "global/core/views/incidents/timeline_merge.h"
#include "global/core/views/postmortem/postmortem.h"

#include <errno.h>

struct selection {
    struct selected {
        int64_t opened_wall_ms;
        const struct incident *incident;
    } v[POSTMORTEM_INCIDENTS_MAX];
    size_t n;
};

static int select_incident(struct selection *s, const struct incident *i, struct err *err)
{
    for (size_t n = 0; n < s->n; n++) {
        if (s->v[n].incident == i)
            return 0;
    }
    if (s->n == POSTMORTEM_INCIDENTS_MAX)
        return err_set(err, -EINVAL,
                       "too many incidents (maximum %d); select fewer incidents, fewer teams or a "
                       "shorter period",
                       POSTMORTEM_INCIDENTS_MAX);
    s->v[s->n++] = (struct selected){i->opened_wall_ms, i};
    return 0;
}

static int select_by_id(const struct global *g, const struct http_params *params,
                        struct selection *s, struct err *err)
{
    VEC_EACH (params, const struct http_param, param) {
        const struct incident *i;

        if (STR_IS_ONE_OF(param->name, "team", "since", "until"))
            return err_set(err, -EINVAL, "select either incidents, or a period and teams");
        if (!str_eq_c(param->name, "incident"))
            continue;
        i = incident_find(g, param->value);
        if (i == NULL)
            return err_set(err, -ENOENT, "incident \"" STR_FMT "\" not found",
                           STR_ARG(param->value));
        if (select_incident(s, i, err) < 0)
            return err->code;
    }
    return 0;
}

static bool was_attached_to_any(const struct incident *i, const struct selected *causes, size_t n)
{
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        for (size_t k = 0; k < n && action_is(d, ACTION_ATTACHED); k++) {
            if (strcmp(d->name, causes[k].incident->id) == 0)
                return true;
        }
    }
    return false;
}

/* Adds the incidents that have been attached to the selected ones, even if they were released. */
static void select_symptoms(const struct global *g, struct selection *s, struct postmortem *p)
{
    size_t causes_n = s->n, left_out = 0;
    struct err full;

    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i))
        left_out += was_attached_to_any(i, s->v, causes_n) && select_incident(s, i, &full) < 0;
    if (left_out > 0)
        postmortem_add_gap(
            p, "incidents_truncated",
            arena_fmt(
                p->request->arena,
                "A postmortem has at most %d incidents, so it omits %zu of the attached incidents.",
                POSTMORTEM_INCIDENTS_MAX, left_out));
}

/* The root team also stands for the teams that have been removed. */
static bool is_in_teams(const struct global_config *c, struct str name, const struct str *teams,
                        size_t n)
{
    const struct team *t = global_config_find_team(c, name);

    for (t = t != NULL ? t : c->root; t != NULL; t = t->parent) {
        if (str_is_among(t->name, teams, n))
            return true;
    }
    return n == 0;
}

static int select_by_period(const struct global *g, const struct http_params *params,
                            const struct report_request *r, struct selection *s, struct err *err)
{
    struct str teams[HTTP_PARAMS_MAX];
    size_t teams_n = 0;

    VEC_EACH (params, const struct http_param, param) {
        if (!str_eq_c(param->name, "team"))
            continue;
        if (global_config_find_team(r->config, param->value) == NULL)
            return err_set(err, -ENOENT, "team \"" STR_FMT "\" not found", STR_ARG(param->value));
        teams[teams_n++] = param->value;
    }
    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->opened_wall_ms >= r->until_wall_ms ||
            (i->facts.resolved && i->resolved_wall_ms < r->since_wall_ms))
            continue;
        if (is_in_teams(r->config, str_from(i->facts.shared.team_name), teams, teams_n) &&
            select_incident(s, i, err) < 0)
            return err->code;
    }
    return 0;
}

static struct str team_names(const struct http_params *params, struct arena *a)
{
    struct buf names CLEARED = BUF_EMPTY;

    VEC_EACH (params, const struct http_param, param) {
        if (str_eq_c(param->name, "team"))
            buf_add_fmt(&names, "%s" STR_FMT, names.n > 0 ? ", " : "", STR_ARG(param->value));
    }
    return arena_str(a, buf_str(&names));
}

/* ---- copying ---- */

static void copy_entry(struct postmortem *p, const struct postmortem_incident *to,
                       const struct timeline_event *entry)
{
    struct postmortem_event e = {entry->at_wall_ms, to,         entry->what,
                                 STR_EMPTY,         entry->who, entry->text};

    /* The events of the alerts show this, and with the right time after a site outage. */
    if (str_eq_c(e.what, "site affected"))
        return;
    if (str_eq_c(e.what, "opened")) /* The text only repeats the title. */
        e.text = STR_EMPTY;
    if (postmortem_kind_of(e.what) == POSTMORTEM_PAGE) {
        if (str_starts(entry->key, STR(PAGE_KEY_SITE)))
            e.site = str_sub(entry->key, strlen(PAGE_KEY_SITE), entry->key.n);
        /* Entries from earlier releases do not name the site, and have only the reason code. */
        e.on_standby = e.site.n > 0 || str_starts(e.text, STR(PAGE_REMARK_STANDBY));
    }
    postmortem_add_event(p, e);
}

static void copy_alerts(struct postmortem *p, const struct postmortem_incident *to,
                        const struct incident *i)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->reports, incident_link) {
        if (p->has_more_states)
            return;
        if (report->s.firing && !report->holds_open) /* The edge has missed the end of the alert. */
            continue;
        postmortem_add_state(
            p,
            (struct postmortem_alert_state){.incident = to,
                                            .reporting_site = report_reporting_site(report),
                                            .recorded_wall_ms = report->changed_wall_ms,
                                            .starts_wall_ms = report->s.starts_wall_ms,
                                            .ends_wall_ms = report->s.ends_wall_ms,
                                            .firing = report->s.firing},
            report->s.labels);
    }
}

static void copy_incident(const struct global *g, struct postmortem *p, const struct incident *i)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct arena *a = p->request->arena;
    struct postmortem_incident *to = &p->incidents[p->incidents_n++];
    struct gathered_entries entries = timeline_merge(g, i, scratch);
    size_t first = p->events.n;

    *to = (struct postmortem_incident){.id = arena_str(a, incident_id(i)),
                                       .title = arena_str(a, incident_full_title(i, scratch)),
                                       .team = arena_str(a, str_from(i->facts.shared.team_name)),
                                       .opened_wall_ms = i->opened_wall_ms,
                                       .resolved_wall_ms =
                                           i->facts.resolved ? i->resolved_wall_ms : TIME_NEVER};
    if (i->system != NULL)
        to->alarm_site = arena_str(a, labels_get(i->system->labels, STR("site")));
    VEC_EACH (&entries, const struct gathered_entry, e)
        copy_entry(p, to, &e->event);
    postmortem_mark_escalations(p, first);
    if (entries.left_out > 0)
        postmortem_add_gap(p, "timeline_truncated",
                           arena_fmt(a,
                                     "The timeline of incident %.8s is too long, so some of its "
                                     "older events are missing.",
                                     i->id));
    VEC_CLEAR(&entries);
    copy_alerts(p, to, i);
}

int postmortem_select(const struct global *g, struct str query, struct report_request *request,
                      struct postmortem **ret, struct err *err)
{
    struct selection s = {.n = 0};
    struct http_params params;
    struct postmortem *p;
    struct str format;
    bool by_id;

    if (report_request_begin(g, query, request, &params, err) < 0)
        return err->code;
    format = http_param_get(&params, "format");
    if (format.n > 0 && !STR_IS_ONE_OF(format, "json", "markdown"))
        return err_set(err, -EINVAL, "\"format\" must be json or markdown");
    by_id = http_param_get(&params, "incident").p != NULL;
    if ((by_id ? select_by_id(g, &params, &s, err)
               : select_by_period(g, &params, request, &s, err)) < 0)
        return err->code;
    p = *ret = ARENA_NEW(request->arena, struct postmortem);
    p->request = request;
    p->as_markdown = format.n > 0 && str_eq_c(format, "markdown");
    p->teams = team_names(&params, request->arena);
    if (by_id) {
        select_symptoms(g, &s, p);
        request->since_wall_ms = 0;
        request->until_wall_ms = TIME_NEVER;
    } else if (request->since_wall_ms < request->now_wall_ms - incidents_retention_ms(g)) {
        postmortem_add_gap(p, "before_retention",
                           STR("Incidents from the start of the period may have been deleted "
                               "because their retention has ended."));
    }
    qsort(s.v, s.n, sizeof(*s.v), order_by_i64);
    for (size_t n = 0; n < s.n; n++) {
        copy_incident(g, p, s.v[n].incident);
        if (p->events.n > POSTMORTEM_ENTRIES_MAX)
            return err_set(
                err, -EINVAL,
                "the incidents have too many events (maximum %d); select fewer incidents",
                POSTMORTEM_ENTRIES_MAX);
    }
    return 0;
}
