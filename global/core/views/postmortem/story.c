/* Chooses the key events of a postmortem, and writes its summary. */
#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/views/postmortem/postmortem.h"

static const struct postmortem_event *first_of(const struct postmortem *p,
                                               enum postmortem_kind kind)
{
    VEC_EACH (&p->events, const struct postmortem_event, e) {
        if (e->kind == kind)
            return e;
    }
    return NULL;
}

static const struct postmortem_event *last_of(const struct postmortem *p, enum postmortem_kind kind)
{
    for (size_t n = p->events.n; n > 0; n--) {
        if (p->events.v[n - 1].kind == kind)
            return &p->events.v[n - 1];
    }
    return NULL;
}

static void add_milestone(struct postmortem *p, const struct postmortem_event *e, const char *label)
{
    const struct postmortem_event **events;
    struct postmortem_line line;

    if (e == NULL)
        return;
    events = ARENA_ARRAY(p->request->arena, const struct postmortem_event *, 1);
    events[0] = e;
    line = postmortem_line_of(p, events, 1);
    line.label = str_from(label);
    /* A routine reason such as "all alerts are resolved" would seem to describe the whole story. */
    if (e->kind == POSTMORTEM_PAGE || (e->kind == POSTMORTEM_RESOLVED && e->who.n == 0))
        line.text = STR_EMPTY;
    *ARENA_PUSH(p->request->arena, &p->story) = line;
}

/* Alarms and manual incidents have no alerts, so their opening is the first event. */
static void add_beginning(struct postmortem *p)
{
    const struct postmortem_event *alert = first_of(p, POSTMORTEM_ALERT);
    const struct postmortem_event *opened = first_of(p, POSTMORTEM_OPENED);

    if (alert == NULL || (opened != NULL && opened->at_wall_ms < alert->at_wall_ms))
        add_milestone(p, opened, "first incident");
    add_milestone(p, alert, "first alert");
}

/* The last resolve of all incidents already has a line. */
static void add_resolved_causes(struct postmortem *p)
{
    const struct postmortem_event *last = last_of(p, POSTMORTEM_RESOLVED);
    bool *is_cause = ARENA_ARRAY(p->request->arena, bool, p->incidents_n + 1);

    VEC_EACH (&p->events, const struct postmortem_event, e) {
        if (e->incident == NULL || e == last)
            continue;
        if (str_eq_c(e->what, "cause"))
            is_cause[e->incident - p->incidents] = true;
        else if (e->kind == POSTMORTEM_RESOLVED && is_cause[e->incident - p->incidents])
            add_milestone(p, e, "cause resolved");
    }
}

static bool is_paging_problem(const struct postmortem_event *e)
{
    return e->is_escalation || e->on_standby || e->kind == POSTMORTEM_FAILURE;
}

static bool is_turning_point(const struct postmortem_event *e)
{
    if (str_eq_c(e->what, "unacknowledged"))
        return str_eq_c(e->who, ATTACHMENT_ACTOR);
    return e->kind == POSTMORTEM_NOTE || e->kind == POSTMORTEM_REQUEST ||
           e->kind == POSTMORTEM_SITE;
}

static size_t count_open(const struct postmortem *p)
{
    size_t open = 0;

    for (size_t n = 0; n < p->incidents_n; n++)
        open += p->incidents[n].resolved_wall_ms >= p->request->until_wall_ms;
    return open;
}

static const char *plural(size_t n)
{
    return n == 1 ? "" : "s";
}

/* A hub can be in the chart only because of its standby pages. */
static size_t count_sites_with_alerts(const struct postmortem *p)
{
    size_t n = 0;

    VEC_EACH (&p->sites, const struct postmortem_site, s) {
        size_t at = 0;

        while (at < p->firings.n && !str_eq(p->firings.v[at].site, s->name))
            at++;
        n += at < p->firings.n;
    }
    return n;
}

static struct str summary_of(const struct postmortem *p)
{
    struct buf b CLEARED = BUF_EMPTY;
    size_t alerts = 0, open = count_open(p), sites = count_sites_with_alerts(p);

    VEC_EACH (&p->firings, const struct postmortem_firing, f)
        alerts += !f->is_repeat && f->from_wall_ms < p->request->until_wall_ms;
    buf_add_fmt(&b, "%zu incident%s", p->incidents_n, plural(p->incidents_n));
    if (alerts > 0)
        buf_add_fmt(&b, " with %zu alert%s at %zu site%s", alerts, plural(alerts), sites,
                    plural(sites));
    if (open > 0)
        buf_add_fmt(&b, ", %zu still open.", open);
    else
        buf_add_fmt(&b, ", %sresolved.", p->incidents_n == 1 ? "" : "all ");
    return arena_str(p->request->arena, buf_str(&b));
}

void postmortem_find_story(struct postmortem *p, int64_t pause_ms)
{
    add_beginning(p);
    add_milestone(p, first_of(p, POSTMORTEM_PAGE), "first page");
    add_milestone(p, first_of(p, POSTMORTEM_ANSWER), "first answer");
    add_resolved_causes(p);
    add_milestone(p, last_of(p, POSTMORTEM_RESOLVED),
                  count_open(p) == 0 ? "recovery" : "partial recovery");
    /* Paging problems recur throughout a storm, so each type gets only one line. */
    postmortem_fold(p, is_paging_problem, TIME_NEVER, &p->story);
    postmortem_fold(p, is_turning_point, pause_ms, &p->story);
    p->summary = summary_of(p);
}
