/* Reads the states of alerts and sites from the history, and derives when each alert fired. */
#include "common/base/arrays.h"
#include "common/base/json/json_fields.h"
#include "common/base/utf8.h"
#include "common/base/vec.h"
#include "global/core/views/postmortem/postmortem.h"
#include "global/core/views/report/summary.h"

#define LABELS_TEXT_MAX 1024
#define SITE_UNREACHABLE "site unreachable"

void postmortem_add_state(struct postmortem *p, struct postmortem_alert_state s,
                          struct labels labels)
{
    struct buf text CLEARED = BUF_EMPTY;
    struct arena *a = p->request->arena;

    p->has_more_states = p->states.n == POSTMORTEM_ALERT_STATES_MAX;
    if (p->has_more_states)
        return;
    /* The site has a field of its own. */
    for (size_t n = 0; n < labels.n && text.n <= LABELS_TEXT_MAX; n++) {
        if (!str_eq_c(labels.v[n].name, "site"))
            buf_add_fmt(&text, "%s" STR_FMT "=" STR_FMT, text.n > 0 ? ", " : "",
                        STR_ARG(labels.v[n].name), STR_ARG(labels.v[n].value));
    }
    s.text = arena_fmt(a, "%.*s%s", (int)utf8_truncated_length(buf_str(&text), LABELS_TEXT_MAX),
                       text.p, text.n > LABELS_TEXT_MAX ? "…" : "");
    s.reporting_site = arena_str(a, s.reporting_site);
    s.site = arena_str(a, labels_get(labels, STR("site")));
    if (s.site.n == 0)
        s.site = s.reporting_site;
    /* While a site moves away from its hub, the two copies of an alert resolve separately. */
    s.fp = labels_fingerprint(labels) ^
           (str_eq(s.site, s.reporting_site) ? 0 : str_hash(s.reporting_site));
    *ARENA_PUSH(a, &p->states) = s;
}

/* ---- the history ---- */

static int64_t time_field(const struct json_view *o, const char *name)
{
    const struct json_view *v = json_view_find(o, str_from(name));
    int64_t wall_ms = 0;

    return v != NULL && json_view_i64(v, &wall_ms) ? wall_ms : 0;
}

static const struct postmortem_incident *incident_of(const struct postmortem *p, struct str line)
{
    struct str id = entry_field(line, STR("\"incident\":\""));

    for (size_t n = 0; n < p->incidents_n; n++) {
        if (str_eq(p->incidents[n].id, id))
            return &p->incidents[n];
    }
    return NULL;
}

static void add_alert(struct postmortem *p, struct str line, struct arena *a)
{
    struct postmortem_alert_state s = {.incident = incident_of(p, line)};
    const struct json_view *o, *row, *labels;
    struct label *v;
    size_t n = 0;

    if (s.incident == NULL || json_view_parse_object(line, a, &o, NULL) < 0)
        return;
    row = json_view_find(o, STR("row"));
    s.reporting_site = json_view_text(o, "site");
    /* An alarm has no site, and its alert only repeats the events of its incident. */
    if (s.reporting_site.n == 0 || row == NULL ||
        JSON_GET(row, NULL, INTO("firing", &s.firing)) < 0)
        return;
    labels = json_view_find(row, STR("labels"));
    v = ARENA_ARRAY(a, struct label, json_view_count(labels));
    JSON_VIEW_EACH (labels, label) {
        if (json_view_is(label, JSON_STRING))
            v[n++] = (struct label){label->key, label->text};
    }
    s.recorded_wall_ms = time_field(o, "at_ms");
    s.starts_wall_ms = time_field(row, "starts_ms");
    s.ends_wall_ms = time_field(row, "ends_ms");
    postmortem_add_state(p, s, (struct labels){v, n});
}

static void add_site(struct postmortem *p, struct str line, struct arena *a)
{
    struct postmortem_event e = {.position = p->site_events.n};
    const struct json_view *o;
    int64_t contact_ms;

    if (json_view_parse_object(line, a, &o, NULL) < 0)
        return;
    e.what = str_eq_c(json_view_text(o, "cause"), "silent") ? STR(SITE_UNREACHABLE)
                                                            : STR("site reachable");
    e.site = arena_str(p->request->arena, json_view_text(o, "site"));
    e.noticed_wall_ms = time_field(o, "at_ms");
    contact_ms = time_field(o, "last_contact_ms");
    e.at_wall_ms = contact_ms > 0 ? contact_ms : e.noticed_wall_ms;
    *ARENA_PUSH(p->request->arena, &p->site_events) = e;
}

static void add_dropped(struct postmortem *p, struct str line, struct arena *a)
{
    const struct json_view *o;

    if (json_view_parse_object(line, a, &o, NULL) < 0 ||
        time_field(o, "until_ms") < p->incidents[0].opened_wall_ms)
        return;
    report_request_add_gap(
        p->request,
        (struct report_gap){"entries_dropped",
                            STR("This node could not write its history, so alerts may be missing."),
                            time_field(o, "from_ms"), time_field(o, "until_ms")});
}

void postmortem_add_history(struct postmortem *p, struct str block)
{
    struct arena *scratch CLEARED_ARENA = arena_new(0);
    struct str line;

    while (block.n > 0 && str_split(&block, '\n', &line)) {
        struct str type = entry_type(line);

        if (str_eq_c(type, "alert") && !p->has_more_states)
            add_alert(p, line, scratch);
        else if (str_eq_c(type, "site"))
            add_site(p, line, scratch);
        else if (str_eq_c(type, "dropped"))
            add_dropped(p, line, scratch);
    }
}

/* ---- firings ---- */

static int by_alert_and_time(const void *left, const void *right)
{
    const struct postmortem_alert_state *a = left, *b = right;

    if (a->incident != b->incident)
        return COMPARE(a->incident, b->incident);
    if (a->fp != b->fp)
        return COMPARE(a->fp, b->fp);
    if (a->recorded_wall_ms != b->recorded_wall_ms)
        return COMPARE(a->recorded_wall_ms, b->recorded_wall_ms);
    if (a->starts_wall_ms != b->starts_wall_ms)
        return COMPARE(a->starts_wall_ms, b->starts_wall_ms);
    return COMPARE(b->firing, a->firing);
}

/* Adds an event and returns its time. The sender's time is preferred, because an alert from a
 * disconnected site is recorded late. It must lie between `earliest_wall_ms` and the recording. */
static int64_t add_change(struct postmortem *p, const struct postmortem_alert_state *s, bool fires,
                          int64_t earliest_wall_ms)
{
    int64_t at = fires ? s->starts_wall_ms : s->ends_wall_ms;

    if (at < earliest_wall_ms || at > s->recorded_wall_ms)
        at = s->recorded_wall_ms;
    postmortem_add_event(
        p, (struct postmortem_event){at, s->incident,
                                     fires ? STR("alert firing") : STR("alert resolved"), s->site,
                                     STR_EMPTY, s->text});
    return at;
}

/* Each edge of the site and the history can report the same state, so only changes count. */
static void derive_alert(struct postmortem *p, const struct postmortem_alert_state *v, size_t n)
{
    struct postmortem_firing *open = NULL;
    int64_t ended_wall_ms = 1;

    for (const struct postmortem_alert_state *s = v; s < v + n; s++) {
        bool is_new = s == v || s->firing || s->starts_wall_ms > ended_wall_ms;

        if (open == NULL && is_new) {
            open = ARENA_PUSH(p->request->arena, &p->firings);
            *open = (struct postmortem_firing){s->site, s->reporting_site,
                                               add_change(p, s, true, ended_wall_ms),
                                               s->incident->resolved_wall_ms, s != v};
        }
        if (open != NULL && !s->firing) {
            ended_wall_ms = open->until_wall_ms = add_change(p, s, false, open->from_wall_ms);
            open = NULL;
        }
    }
}

void postmortem_derive_firings(struct postmortem *p)
{
    struct postmortem_alert_state *v = p->states.v;

    if (p->states.n == 0)
        return;
    qsort(v, p->states.n, sizeof(*v), by_alert_and_time);
    for (size_t from = 0, to = 0; from < p->states.n; from = to) {
        while (to < p->states.n && v[to].incident == v[from].incident && v[to].fp == v[from].fp)
            to++;
        derive_alert(p, v + from, to - from);
    }
    if (p->has_more_states)
        postmortem_add_gap(p, "alerts_truncated",
                           STR("The incidents have too many alerts, so the timeline and the chart "
                               "omit some of them."));
}

/* ---- outages ---- */

static int by_site_and_time(const void *left, const void *right)
{
    const struct postmortem_event *a = left, *b = right;

    if (!str_eq(a->site, b->site))
        return str_cmp(a->site, b->site);
    if (a->noticed_wall_ms != b->noticed_wall_ms)
        return COMPARE(a->noticed_wall_ms, b->noticed_wall_ms);
    return COMPARE(a->position, b->position);
}

/* An alert of a disconnected site opens its incident only after the outage, so its start counts. */
static int64_t start_at_site(const struct postmortem *p, struct str site)
{
    int64_t wall_ms = p->incidents[0].opened_wall_ms;

    VEC_EACH (&p->firings, const struct postmortem_firing, f) {
        if (f->from_wall_ms < wall_ms && str_eq(f->reporting_site, site))
            wall_ms = f->from_wall_ms;
    }
    return wall_ms;
}

static void add_outages_of_site(struct postmortem *p, const struct postmortem_event *v, size_t n)
{
    int64_t start_wall_ms = start_at_site(p, v->site);
    size_t first = 0;

    while (first < n && v[first].noticed_wall_ms < start_wall_ms)
        first++;
    if (first > 0 && str_eq_c(v[first - 1].what, SITE_UNREACHABLE))
        first--;
    for (size_t i = first; i < n; i++)
        postmortem_add_event(p, v[i]);
}

void postmortem_add_outages(struct postmortem *p)
{
    struct postmortem_event *v = p->site_events.v;

    if (p->site_events.n == 0)
        return;
    qsort(v, p->site_events.n, sizeof(*v), by_site_and_time);
    for (size_t from = 0, to = 0; from < p->site_events.n; from = to) {
        while (to < p->site_events.n && str_eq(v[to].site, v[from].site))
            to++;
        add_outages_of_site(p, v + from, to - from);
    }
}
