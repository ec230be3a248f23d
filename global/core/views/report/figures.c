#include "global/core/views/report/figures.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/config/local_time.h"
#include "global/core/incidents/paging/targets.h"
#include "global/core/views/report/on_call_hours.h"
#include "global/core/views/report/wake_ups.h"

#define HOURLY_MS_MAX (2 * MS_PER_DAY)
#define DAILY_MS_MAX (93 * MS_PER_DAY)
#define FIRST_MONDAY_MS (-3 * MS_PER_DAY)

struct sample {
    int64_t seconds; /* The sort key, so it must be the first member. */
    size_t interval, team;
};

struct samples {
    struct sample *v;
    size_t n, cap;
};

struct page_effect {
    struct str user; /* Empty for a shared receiver. */
    bool at_night, wakes_up;
};

struct incident_page {
    const struct summary_page *page;
    const struct incident_summary *incident;
    bool covered; /* The report covers the incident's team. */
    struct page_effect effect;
};

struct calculation {
    const struct report_request *request;
    struct interval_zones zones;
    struct report_figures figures;
    struct samples samples[REPORT_DURATIONS];
    struct {
        struct incident_page *v;
        size_t n, cap;
    } pages;
    struct id_map messages;       /* The digests that each row has counted. */
    struct id_map awake_until_ms; /* By the hash of the user's name. */
    struct id_map covered_teams;  /* 1 plus whether the team is covered, by the hash of its name. */
};

/* ---- rows ---- */

static struct report_row *row_named(struct report_rows *rows, struct str name, struct str team)
{
    uint64_t key = xxh64(name.p, name.n, team.n > 0 ? xxh64(team.p, team.n, 0) : 0);
    uint64_t value = id_map_find(&rows->by_name, key);

    if (value == 0) {
        *VEC_PUSH(rows) = (struct report_row){.name = name, .team = team};
        value = rows->n;
        id_map_add(&rows->by_name, key, value);
    }
    ANALYZER_ASSUME(rows->v != NULL);
    return &rows->v[value - 1];
}

static struct report_row *interval_at(const struct report_rows *series, int64_t wall_ms)
{
    size_t from = 0, to = series->n;

    while (from + 1 < to) {
        size_t middle = from + (to - from) / 2;

        if (series->v[middle].start_wall_ms <= wall_ms)
            from = middle;
        else
            to = middle;
    }
    ANALYZER_ASSUME(series->v != NULL);
    return &series->v[from];
}

/* Days and weeks follow the local calendar, so a day can have 23 or 25 hours. */
static void make_series(struct calculation *c)
{
    const struct report_request *r = c->request;
    int64_t period_ms = r->until_wall_ms - r->since_wall_ms;
    int64_t step_ms = period_ms <= HOURLY_MS_MAX  ? MS_PER_H
                      : period_ms <= DAILY_MS_MAX ? MS_PER_DAY
                                                  : 7 * MS_PER_DAY;
    int64_t offset_ms = interval_offset_ms(r->time_zone, r->since_wall_ms, c->zones);
    int64_t local_ms = r->since_wall_ms + offset_ms;

    c->figures.bucket = step_ms == MS_PER_H ? "hour" : step_ms == MS_PER_DAY ? "day" : "week";
    for (local_ms -= (local_ms - FIRST_MONDAY_MS) % step_ms;; local_ms += step_ms) {
        int64_t start_wall_ms = step_ms == MS_PER_H
                                    ? local_ms - offset_ms
                                    : zone_instant_of_local(r->time_zone, local_ms, c->zones);

        if (start_wall_ms >= r->until_wall_ms)
            break;
        *VEC_PUSH(&c->figures.series) = (struct report_row){.start_wall_ms = start_wall_ms};
    }
}

static bool in_period(const struct calculation *c, int64_t wall_ms)
{
    return wall_ms >= c->request->since_wall_ms && wall_ms < c->request->until_wall_ms;
}

static bool is_covered(struct calculation *c, struct str team)
{
    uint64_t key = xxh64(team.p, team.n, 0), value = id_map_find(&c->covered_teams, key);

    if (value == 0) {
        value = 1 + report_request_covers(c->request,
                                          global_config_find_team(c->request->config, team));
        id_map_add(&c->covered_teams, key, value);
    }
    return value == 2;
}

/* ---- incidents ---- */

static void count_incident(struct calculation *c, const struct incident_summary *s)
{
    struct report_figures *f = &c->figures;
    struct report_row *interval = interval_at(&f->series, s->opened_wall_ms);
    struct report_row *team = row_named(&f->teams, s->team, STR_EMPTY);
    struct report_row *rows[] = {&f->summary, interval, team,
                                 row_named(&f->alerts, s->title, s->team)};
    const int64_t ends_wall_ms[REPORT_DURATIONS] = {s->acknowledged_wall_ms, s->resolved_wall_ms};

    for (size_t n = 0; n < ARRAY_SIZE(rows); n++) {
        rows[n]->incidents++;
        rows[n]->low_urgency += s->low_urgency;
        rows[n]->escalated += s->escalated;
        rows[n]->attached += s->attached;
        for (size_t d = 0; d < REPORT_DURATIONS; d++)
            rows[n]->durations[d].count += ends_wall_ms[d] != 0;
    }
    for (size_t d = 0; d < REPORT_DURATIONS; d++) {
        if (ends_wall_ms[d] != 0)
            *VEC_PUSH(&c->samples[d]) = (struct sample){
                .seconds = max_i64(ends_wall_ms[d] - s->opened_wall_ms, 0) / MS_PER_S,
                .interval = (size_t)(interval - f->series.v),
                .team = (size_t)(team - f->teams.v)};
    }
    if (s->acknowledged_by.n > 0)
        row_named(&f->people, s->acknowledged_by, STR_EMPTY)->acknowledged++;
}

static void count_flaps(struct calculation *c, const struct incident_summary *s)
{
    for (size_t n = 0; n < s->reopened_n; n++) {
        if (in_period(c, s->reopened_wall_ms[n]))
            row_named(&c->figures.alerts, s->title, s->team)->flaps++;
    }
}

/* Applies the nearest-rank method. The samples must arrive in ascending order. */
static void rank(struct percentiles *p, int64_t seconds)
{
    p->ranked++;
    if (p->ranked == (p->count + 1) / 2)
        p->median_s = seconds;
    if (p->ranked == (p->count * 9 + 9) / 10)
        p->p90_s = seconds;
}

static void find_percentiles(struct calculation *c, size_t duration)
{
    struct samples *samples = &c->samples[duration];

    if (samples->n > 0)
        qsort(samples->v, samples->n, sizeof(*samples->v), order_by_i64);
    VEC_EACH (samples, const struct sample, s) {
        rank(&c->figures.summary.durations[duration], s->seconds);
        rank(&c->figures.series.v[s->interval].durations[duration], s->seconds);
        rank(&c->figures.teams.v[s->team].durations[duration], s->seconds);
    }
    VEC_CLEAR(samples);
}

/* ---- pages ---- */

/* Returns the name of the user who received the page, or "" for a shared receiver. The global tier
 * does not know the receivers of the edges. */
static struct str recipient_of(const struct global_config *config, const struct summary_page *p,
                               const struct receiver **ret_receiver)
{
    size_t slash = str_find_char(p->target, '/');
    const struct person *person = NULL;

    *ret_receiver =
        (p->flags & SUMMARY_PAGE_STANDBY) != 0 ? NULL : target_receiver(config, p->target, &person);
    if (slash == p->target.n || (person == NULL && *ret_receiver != NULL))
        return STR_EMPTY;
    return str_sub(p->target, 0, slash);
}

static struct page_effect effect_of(struct calculation *c, const struct summary_page *p)
{
    const struct global_config *config = c->request->config;
    struct personal_page page = {.wall_ms = p->wall_ms,
                                 .low_urgency = (p->flags & SUMMARY_PAGE_LOW_URGENCY) != 0,
                                 .continues_open_page = (p->flags & SUMMARY_PAGE_CONTINUES) != 0};
    struct str user = recipient_of(config, p, &page.receiver);
    struct str zone = person_time_zone(config, global_config_find_user(config, user));
    uint64_t key = xxh64(user.p, user.n, 0), before = id_map_find(&c->awake_until_ms, key);
    int64_t awake_until_ms = (int64_t)before;

    if (user.n == 0)
        return (struct page_effect){.user = STR_EMPTY};
    if (!page_wakes_up(&page, zone, c->zones, &awake_until_ms))
        return (struct page_effect){.user = user, .at_night = is_night(zone, p->wall_ms, c->zones)};
    if (before != 0)
        id_map_drop(&c->awake_until_ms, key, before);
    id_map_add(&c->awake_until_ms, key, (uint64_t)awake_until_ms);
    return (struct page_effect){.user = user, .at_night = true, .wakes_up = true};
}

/* Identifies the message that contained a page in a digest. A digest keeps its ID if it is sent
 * again or through several integrations, so the key includes the number of earlier copies. */
static uint64_t message_key(const struct incident_page *p)
{
    uint64_t copies = 0;

    for (const struct summary_page *earlier = p->incident->pages; earlier < p->page; earlier++)
        copies +=
            earlier->digest_id == p->page->digest_id && str_eq(earlier->target, p->page->target);
    return xxh64(p->page->target.p, p->page->target.n, p->page->digest_id + copies);
}

/* Returns true the first time that it is called for a message and a row. */
static bool is_new_message(struct calculation *c, uint64_t message, size_t table,
                           const struct report_row *row)
{
    const uint64_t parts[] = {message, table, (uint64_t)row->start_wall_ms,
                              xxh64(row->name.p, row->name.n, 0),
                              xxh64(row->team.p, row->team.n, 0)};
    uint64_t key = xxh64(parts, sizeof(parts), 0);

    if (id_map_find(&c->messages, key) != 0)
        return false;
    id_map_add(&c->messages, key, 1);
    return true;
}

/* Call it for all pages of one incident before those of the next. */
static void count_page(struct calculation *c, const struct incident_page *p)
{
    struct report_figures *f = &c->figures;
    struct page_effect e = p->effect;
    struct report_row *rows[] = {&f->summary, interval_at(&f->series, p->page->wall_ms),
                                 row_named(&f->teams, p->incident->team, STR_EMPTY),
                                 row_named(&f->alerts, p->incident->title, p->incident->team),
                                 e.user.n > 0 ? row_named(&f->people, e.user, STR_EMPTY) : NULL};
    uint64_t message = p->page->digest_id != 0 ? message_key(p) : 0;

    for (size_t n = 0; n < ARRAY_SIZE(rows) && rows[n] != NULL; n++) {
        struct report_row *row = rows[n];
        bool is_message = message == 0 || is_new_message(c, message, n, row);

        row->pages++;
        row->night_pages += e.at_night;
        row->wake_ups += e.wakes_up;
        row->messages += is_message;
        row->night_messages += is_message && e.at_night;
        row->paged_incidents += row->last_paged != p->incident;
        row->last_paged = p->incident;
        if (e.at_night) {
            row->night_incidents += row->last_at_night != p->incident;
            row->last_at_night = p->incident;
        }
    }
}

static int by_time(const void *pa, const void *pb)
{
    const struct incident_page *a = *(struct incident_page *const *)pa;
    const struct incident_page *b = *(struct incident_page *const *)pb;

    if (a->page->wall_ms != b->page->wall_ms)
        return a->page->wall_ms < b->page->wall_ms ? -1 : 1;
    return str_cmp(a->incident->id, b->incident->id);
}

/* Pages for other teams and from before the period are not counted, but they can wake a user. */
static void count_pages(struct calculation *c)
{
    struct incident_page **in_time_order = xcalloc(c->pages.n + 1, sizeof(void *));

    for (size_t n = 0; n < c->pages.n; n++)
        in_time_order[n] = &c->pages.v[n];
    qsort(in_time_order, c->pages.n, sizeof(void *), by_time);
    for (size_t n = 0; n < c->pages.n; n++)
        in_time_order[n]->effect = effect_of(c, in_time_order[n]->page);
    VEC_EACH (&c->pages, const struct incident_page, p) {
        if (p->covered && in_period(c, p->page->wall_ms))
            count_page(c, p);
    }
    free(in_time_order);
    id_map_clear(&c->messages);
    VEC_CLEAR(&c->pages);
}

/* ---- the whole report ---- */

static void complete_people(struct report_rows *people, struct report_request *r,
                            struct interval_zones zones)
{
    const struct global_config *config = r->config;
    struct on_call_times times = report_on_call_times(r, zones);

    VEC_EACH (&times, const struct on_call_time, t)
        row_named(people, t->user, STR_EMPTY)->on_call_ms = t->ms;
    VEC_EACH (people, struct report_row, row)
        row->time_zone = person_time_zone(config, global_config_find_user(config, row->name));
}

static int busiest_first(const void *pa, const void *pb)
{
    const struct report_row *a = pa, *b = pb;
    int c = str_cmp(a->name, b->name);

    if (a->incidents + a->flaps != b->incidents + b->flaps)
        return a->incidents + a->flaps > b->incidents + b->flaps ? -1 : 1;
    if (a->pages != b->pages)
        return a->pages > b->pages ? -1 : 1;
    return c != 0 ? c : str_cmp(a->team, b->team);
}

static void sort_rows(struct report_rows *rows)
{
    id_map_clear(&rows->by_name);
    if (rows->n > 0)
        qsort(rows->v, rows->n, sizeof(*rows->v), busiest_first);
}

struct report_figures report_figures_compute(struct report_request *r,
                                             const struct incident_summary *incidents, size_t n,
                                             struct interval_zones zones)
{
    struct calculation c = {.request = r, .zones = zones};

    make_series(&c);
    for (size_t i = 0; i < n; i++) {
        const struct incident_summary *s = &incidents[i];
        bool covered = is_covered(&c, s->team);

        if (covered && in_period(&c, s->opened_wall_ms))
            count_incident(&c, s);
        if (covered)
            count_flaps(&c, s);
        for (size_t k = 0; k < s->pages_n; k++)
            *VEC_PUSH(&c.pages) =
                (struct incident_page){.page = &s->pages[k], .incident = s, .covered = covered};
    }
    count_pages(&c);
    for (size_t d = 0; d < REPORT_DURATIONS; d++)
        find_percentiles(&c, d);
    complete_people(&c.figures.people, r, zones);
    sort_rows(&c.figures.teams);
    sort_rows(&c.figures.people);
    sort_rows(&c.figures.alerts);
    id_map_clear(&c.awake_until_ms);
    id_map_clear(&c.covered_teams);
    return c.figures;
}

void report_figures_clear(struct report_figures *f)
{
    VEC_CLEAR(&f->series);
    VEC_CLEAR(&f->teams);
    VEC_CLEAR(&f->people);
    VEC_CLEAR(&f->alerts);
}
