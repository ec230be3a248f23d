/* Keeps the events of a postmortem in order, and counts the alerts of each site over time. */
#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "global/core/views/postmortem/postmortem.h"

#define PAUSE_MIN_MS (90 * MS_PER_S) /* Digests are a minute apart, and should share a line. */

void postmortem_add_event(struct postmortem *p, struct postmortem_event e)
{
    struct arena *a = p->request->arena;

    e.what = arena_str(a, e.what);
    e.site = arena_str(a, e.site);
    e.who = arena_str(a, e.who);
    e.text = arena_str(a, e.text);
    e.kind = postmortem_kind_of(e.what);
    e.position = p->events.n;
    *ARENA_PUSH(a, &p->events) = e;
}

void postmortem_add_gap(struct postmortem *p, const char *kind, struct str text)
{
    report_request_add_gap(p->request, (struct report_gap){kind, text, 0, TIME_NEVER});
}

static struct postmortem_site *find_site(const struct postmortem *p, struct str name)
{
    VEC_EACH (&p->sites, struct postmortem_site, s) {
        if (str_eq(s->name, name))
            return s;
    }
    return NULL;
}

static void collect_sites(struct postmortem *p)
{
    VEC_EACH (&p->events, const struct postmortem_event, e) {
        if (e->incident != NULL && e->site.n > 0 && find_site(p, e->site) == NULL)
            *ARENA_PUSH(p->request->arena, &p->sites) = (struct postmortem_site){.name = e->site};
    }
    if (p->sites.n > 0)
        qsort(p->sites.v, p->sites.n, sizeof(*p->sites.v), order_by_str);
}

/* Returns when the last incident was resolved, or TIME_NEVER. */
static int64_t last_resolve(const struct postmortem *p)
{
    int64_t wall_ms = 0;

    for (size_t n = 0; n < p->incidents_n; n++)
        wall_ms = max_i64(wall_ms, p->incidents[n].resolved_wall_ms);
    return wall_ms;
}

static bool involves_site(const struct postmortem *p, struct str name)
{
    for (size_t n = 0; n < p->incidents_n; n++) {
        if (p->incidents[n].alarm_site.n > 0 && str_eq(p->incidents[n].alarm_site, name))
            return true;
    }
    VEC_EACH (&p->firings, const struct postmortem_firing, f) {
        if (str_eq(f->reporting_site, name))
            return true;
    }
    return find_site(p, name) != NULL;
}

static bool is_relevant(const struct postmortem *p, const struct postmortem_event *e)
{
    if (max_i64(e->at_wall_ms, e->noticed_wall_ms) < p->request->since_wall_ms ||
        e->at_wall_ms >= p->request->until_wall_ms)
        return false;
    if (e->incident != NULL)
        return true;
    return involves_site(p, e->site) && e->at_wall_ms <= last_resolve(p);
}

static int by_time(const void *left, const void *right)
{
    const struct postmortem_event *a = left, *b = right;

    if (a->at_wall_ms != b->at_wall_ms)
        return COMPARE(a->at_wall_ms, b->at_wall_ms);
    /* An alert precedes the incident that it opens. */
    if ((a->kind == POSTMORTEM_ALERT) != (b->kind == POSTMORTEM_ALERT))
        return a->kind == POSTMORTEM_ALERT ? -1 : 1;
    return COMPARE(a->position, b->position);
}

/* Returns the next longer interval that divides a minute, an hour or a day, or has whole days. */
static int64_t next_round_interval(int64_t ms)
{
    static const int64_t seconds[] = {2,   5,    10,   15,   30,    60,    120,   300,  600,
                                      900, 1800, 3600, 7200, 10800, 21600, 43200, 86400};

    for (size_t n = 0; n < ARRAY_SIZE(seconds); n++) {
        if (seconds[n] * MS_PER_S > ms)
            return seconds[n] * MS_PER_S;
    }
    return 2 * ms;
}

/* The axis covers all events, and starts and ends at round local times. */
static void choose_axis(struct postmortem *p, struct interval_zones zones)
{
    int64_t first = p->events.v[0].at_wall_ms, last = p->events.v[p->events.n - 1].at_wall_ms;
    int64_t local_ms = first + interval_offset_ms(p->request->time_zone, first, zones);

    do {
        int64_t unit_ms;

        p->interval_ms = next_round_interval(p->interval_ms);
        unit_ms = max_i64(p->interval_ms, MS_PER_MIN);
        p->from_wall_ms = first - (local_ms % unit_ms + unit_ms) % unit_ms;
        p->intervals_n =
            (size_t)(((last - p->from_wall_ms) / unit_ms + 1) * (unit_ms / p->interval_ms));
    } while (p->intervals_n > POSTMORTEM_INTERVALS);
}

/* Returns -1 for a time before the chart. */
static int64_t interval_of(const struct postmortem *p, int64_t wall_ms)
{
    return wall_ms < p->from_wall_ms ? -1 : (wall_ms - p->from_wall_ms) / p->interval_ms;
}

static void count(struct postmortem *p)
{
    int64_t n = 0;

    VEC_EACH (&p->firings, const struct postmortem_firing, f) {
        struct postmortem_site *s = find_site(p, f->site);
        int64_t until_wall_ms = min_i64(f->until_wall_ms, p->request->now_wall_ms);
        int64_t last = min_i64(interval_of(p, until_wall_ms), (int64_t)p->intervals_n - 1);

        /* An alert counts once in an interval, however often it fires. */
        for (n = max_i64(interval_of(p, f->from_wall_ms), f->is_repeat ? n : 0);
             s != NULL && n <= last; n++)
            s->firing[n]++;
    }
    VEC_EACH (&p->events, const struct postmortem_event, e) {
        struct postmortem_site *s = e->on_standby ? find_site(p, e->site) : NULL;

        if (s != NULL)
            s->standby_pages[interval_of(p, e->at_wall_ms)]++;
    }
}

void postmortem_arrange(struct postmortem *p, struct interval_zones zones)
{
    size_t kept = 0;
    int64_t pause_ms;

    postmortem_derive_firings(p);
    postmortem_add_outages(p);
    collect_sites(p);
    VEC_EACH (&p->events, const struct postmortem_event, e) {
        if (is_relevant(p, e))
            p->events.v[kept++] = *e;
    }
    p->events.n = kept;
    if (kept == 0) {
        p->sites.n = 0;
        return;
    }
    qsort(p->events.v, kept, sizeof(*p->events.v), by_time);
    choose_axis(p, zones);
    count(p);
    /* The pause grows with the period, which limits the number of lines for each type of event. */
    pause_ms = max_i64(PAUSE_MIN_MS, 2 * p->interval_ms);
    postmortem_fold(p, NULL, pause_ms, &p->folded);
    postmortem_find_story(p, pause_ms);
}
