#include "global/core/health/oncall_gaps.h"

#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/template/gotime.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/config/local_time.h"
#include "global/core/config/people.h"
#include "global/core/config/policy_reach.h"
#include "global/core/config/schedule.h"
#include "global/core/health/system_incidents.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/oncall/overrides.h"

#include <stdio.h>

/* Delay before the first scan after startup, so that the other nodes' overrides can arrive. */
#define STARTUP_DELAY_MS (2 * MS_PER_MIN)
/* How far back a scan starts. An ongoing gap is identified by the day on which it began, so this
 * must cover a long weekend. */
#define LOOKBACK_MS (3 * MS_PER_DAY)
/* How far ahead a scan looks. This covers two days, one of which may have 25 hours, plus the hour
 * until the next scan. */
#define LOOKAHEAD_MS (50 * MS_PER_H)
#define RESCAN_MS MS_PER_H /* Maximum interval between scans. */
/* Shorter gaps are ignored, so that a shift that ends at 23:59 does not open an incident. */
#define GAP_MS_MIN (5 * MS_PER_MIN)
#define DAY_BEGINS_MS (10 * MS_PER_H)
#define SHIFTS_PER_STEP 50
#define TEAMS_PER_STEP 50
#define INCIDENTS_PER_STEP 50
/* Maximum number of days with gaps to report, across all teams. Any excess is only logged. */
#define DAYS_MAX 1000

/* A day for which a team has an open incident about a gap. Days begin at 10:00. */
struct reported_day {
    char *team;
    char day[11]; /* For example, "2026-12-24". */
};

struct oncall_gaps {
    int64_t scan_mono_ms;  /* When the next scan starts. */
    struct gap_scan *scan; /* The scan in progress, or NULL. */
    struct {
        struct reported_day *v;
        size_t n, cap;
    } reported;
};

/* The state of a scan, which first finds the gaps in each schedule and then checks each team. */
struct gap_scan {
    int64_t from_ms, until_ms;
    size_t schedules_n, schedule;
    int64_t at_ms;     /* How far the current schedule has been scanned. */
    struct gaps *gaps; /* The gaps of each schedule, by schedule index. */
    size_t team;       /* Number of teams checked so far, starting at the top of the team tree. */
    int64_t rescan_ms; /* When to scan again, because the result may change at that time. */
    size_t dropped;    /* Number of results that were dropped because of DAYS_MAX. */
    struct {
        struct found {
            const struct team *team;
            uint64_t schedules; /* Hash of the set of schedules that the team's policy uses. */
            char day[11];
            struct gap first;
            size_t more;             /* Number of further gaps on the same day. */
            const struct team *also; /* Another team with the same schedules, or NULL. */
            /* Number of further teams with the same schedules, not counting `also`. */
            size_t others;
            const struct schedule *s; /* The schedule whose time zone is used. */
        } * v;
        size_t n, cap;
    } found;
};

static void end_scan(struct global *g)
{
    struct gap_scan *l = node_modules(g)->oncall_gaps->scan;

    if (l == NULL)
        return;
    for (size_t i = 0; i < l->schedules_n; i++)
        VEC_CLEAR(&l->gaps[i]);
    free(l->gaps);
    VEC_CLEAR(&l->found);
    free(l);
    node_modules(g)->oncall_gaps->scan = NULL;
}

static struct gap_scan *begin_scan(struct global *g)
{
    struct gap_scan *l = xcalloc(1, sizeof(*l));

    l->from_ms = l->at_ms = node_now(g).wall_ms - LOOKBACK_MS;
    l->until_ms = node_now(g).wall_ms + LOOKAHEAD_MS;
    l->rescan_ms = node_now(g).wall_ms + RESCAN_MS;
    l->schedules_n = node_config(g)->schedules_n;
    l->gaps = xcalloc(l->schedules_n + 1, sizeof(*l->gaps));
    node_modules(g)->oncall_gaps->scan = l;
    return l;
}

/* ---- schedules ---- */

static bool is_short(const struct gap *gap)
{
    return gap->until_ms - gap->from_ms < GAP_MS_MIN;
}

/* Scans up to SHIFTS_PER_STEP shifts of the current schedule for gaps. */
static void scan_schedule(struct global *g, struct gap_scan *l, struct arena *a)
{
    const struct schedule *s = &node_config(g)->schedules[l->schedule];
    struct schedule_overrides overrides = overrides_of(g, s, a);
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    struct gaps *gaps = &l->gaps[l->schedule];

    for (size_t n = 0; n < SHIFTS_PER_STEP && l->at_ms < l->until_ms; n++) {
        struct shift shift = schedule_at(s, overrides, l->at_ms, zones);
        int64_t end_ms = min_i64(shift.until_wall_ms, l->until_ms);

        if (shift.people.n == 0)
            gaps_add(gaps, (struct gap){l->at_ms, end_ms, shift.intended_gap});
        else if (gaps->n > 0 && is_short(&gaps->v[gaps->n - 1]))
            gaps->n--;
        l->at_ms = end_ms;
    }
    if (l->at_ms < l->until_ms)
        return;
    l->at_ms = l->from_ms;
    l->schedule++;
}

/* ---- teams ---- */

static void day_text(char ret[11], int64_t local_ms)
{
    struct go_civil day = go_time_civil(go_time_from_ms(local_ms));

    (void)snprintf(ret, 11, "%04d-%02d-%02d", (int)(day.year % 10000), day.month, day.day);
}

/* Returns midnight, in local time, of the day that `wall_ms` belongs to. Times before 10:00 belong
 * to the previous day. */
static int64_t day_of(const struct schedule *s, int64_t wall_ms, struct interval_zones zones)
{
    int64_t local_ms = wall_ms + interval_offset_ms(s->time_zone, wall_ms, zones) - DAY_BEGINS_MS;

    return local_ms - local_ms % MS_PER_DAY;
}

static struct found *find_result(struct gap_scan *l, uint64_t schedules, const char *day)
{
    VEC_EACH (&l->found, struct found, f) {
        if (f->schedules == schedules && strcmp(f->day, day) == 0)
            return f;
    }
    return NULL;
}

static void add_result(struct gap_scan *l, const struct found *new)
{
    struct found *f = find_result(l, new->schedules, new->day);

    if (f == NULL && l->found.n >= DAYS_MAX)
        l->dropped++;
    else if (f == NULL)
        *VEC_PUSH(&l->found) = *new;
    else if (f->team == new->team)
        f->more++;
    else if (f->also == NULL)
        f->also = new->team;
    else
        f->others += f->also != new->team;
}

static void scan_team(struct global *g, struct gap_scan *l, const struct team *t)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    /* `wakes` is not needed here, and setting it in advance skips its computation. */
    struct reach r = {.wakes = true};
    struct found found = {.team = t};
    struct gaps gaps;

    reach_add_policy(&r, t);
    gaps = reach_gaps(&r, t, node_config(g), l->gaps);
    VEC_EACH (&r.schedules, const struct schedule *, s)
        found.schedules += hash_mix(0, (uint64_t)(*s - node_config(g)->schedules) + 1);
    VEC_EACH (&gaps, const struct gap, gap) {
        int64_t day_ms, report_ms;

        if (is_short(gap) || gap->until_ms <= node_now(g).wall_ms)
            continue;
        found.s = r.schedules.v[0];
        found.first = *gap;
        day_ms = day_of(found.s, gap->from_ms, zones);
        report_ms =
            zone_instant_of_local(found.s->time_zone, day_ms - MS_PER_DAY + DAY_BEGINS_MS, zones);
        l->rescan_ms =
            min_i64(l->rescan_ms, report_ms > node_now(g).wall_ms ? report_ms : gap->until_ms);
        day_text(found.day, day_ms);
        if (report_ms <= node_now(g).wall_ms)
            add_result(l, &found);
    }
    VEC_CLEAR(&gaps);
    reach_clear(&r);
}

/* ---- incidents ---- */

static struct str summary_of(const struct global *g, const struct gap_scan *l,
                             const struct found *f, struct arena *a)
{
    struct str zone = f->s->time_zone;
    struct str from =
        f->first.from_ms <= node_now(g).wall_ms
            ? STR("now")
            : zone_format_readable(a, zone, f->first.from_ms, &node_context(g)->zones);
    struct str until = STR("onward"), more = STR_EMPTY, also = STR_EMPTY;

    if (f->first.until_ms < l->until_ms)
        until = arena_fmt(
            a, "until " STR_FMT,
            STR_ARG(zone_format_readable(a, zone, f->first.until_ms, &node_context(g)->zones)));
    if (f->more > 0)
        more = arena_fmt(a, ", and during %zu more period%s that day", f->more,
                         f->more == 1 ? "" : "s");
    if (f->others > 0)
        also = arena_fmt(a, " This also affects team " STR_FMT " and %zu other team%s.",
                         STR_ARG(f->also->name), f->others, f->others == 1 ? "" : "s");
    else if (f->also != NULL)
        also = arena_fmt(a, " This also affects team " STR_FMT ".", STR_ARG(f->also->name));
    return arena_fmt(a,
                     "No one is on call for team " STR_FMT " from " STR_FMT " " STR_FMT STR_FMT
                     ". Add an override to schedule " STR_FMT " to fill the gap." STR_FMT,
                     STR_ARG(f->team->name), STR_ARG(from), STR_ARG(until), STR_ARG(more),
                     STR_ARG(f->s->name), STR_ARG(also));
}

/* The title has the first calendar date on which the gap can still be filled. */
static void open_incident(struct global *g, const struct gap_scan *l, const struct found *f,
                          struct out *out)
{
    struct interval_zones zones = zones_of_templates(&node_context(g)->zones);
    int64_t from_ms = max_i64(f->first.from_ms, node_now(g).wall_ms);
    char date[sizeof(f->day)];

    day_text(date, from_ms + interval_offset_ms(f->s->time_zone, from_ms, zones));
    incident_on_oncall_gap(g, f->team->name, f->day, date, summary_of(g, l, f, out_arena(out)),
                           out);
}

static bool is_in_results(const struct gap_scan *l, const struct reported_day *d)
{
    VEC_EACH (&l->found, const struct found, f) {
        if (str_eq_c(f->team->name, d->team) && strcmp(f->day, d->day) == 0)
            return true;
    }
    return false;
}

static bool is_reported(const struct oncall_gaps *u, const struct found *f)
{
    VEC_EACH (&u->reported, const struct reported_day, d) {
        if (str_eq_c(f->team->name, d->team) && strcmp(f->day, d->day) == 0)
            return true;
    }
    return false;
}

static void add_reported(struct oncall_gaps *u, struct str team, struct str day)
{
    struct reported_day *d = VEC_PUSH(&u->reported);

    d->team = xstrndup(team.p, team.n);
    str_copy(d->day, sizeof(d->day), day);
}

/* Resolves the incidents for gaps that have disappeared and opens incidents for new gaps, up to
 * INCIDENTS_PER_STEP in total. Returns false if more remain. */
static bool update_incidents(struct global *g, const struct gap_scan *l, struct out *out)
{
    struct oncall_gaps *u = node_modules(g)->oncall_gaps;
    size_t n = 0;

    for (size_t i = u->reported.n; i-- > 0;) {
        struct reported_day *d = &u->reported.v[i];

        if (is_in_results(l, d))
            continue;
        if (n++ >= INCIDENTS_PER_STEP)
            return false;
        incident_on_oncall_gap(g, str_from(d->team), d->day, d->day, STR_EMPTY, out);
        free(d->team);
        VEC_REMOVE(&u->reported, i);
    }
    VEC_EACH (&l->found, const struct found, f) {
        if (is_reported(u, f))
            continue;
        if (n++ >= INCIDENTS_PER_STEP)
            return false;
        add_reported(u, f->team->name, str_from(f->day));
        open_incident(g, l, f, out);
    }
    return true;
}

/* ---- setup and engine steps ---- */

void oncall_gaps_start(struct global *g)
{
    node_modules(g)->oncall_gaps->scan_mono_ms = node_now(g).mono_ms + STARTUP_DELAY_MS;
    for (const struct incident *i = incident_first(g); i != NULL; i = incident_next(i)) {
        if (i->system != NULL && !i->system->resolved &&
            str_eq(labels_get(i->system->labels, STR("alertname")), STR(ONCALL_GAP_ALERTNAME)))
            add_reported(node_modules(g)->oncall_gaps, labels_get(i->system->labels, STR("team")),
                         labels_get(i->system->labels, STR("day")));
    }
}

struct oncall_gaps *oncall_gaps_new(void)
{
    return xcalloc(1, sizeof(struct oncall_gaps));
}

void oncall_gaps_free(struct global *g)
{
    end_scan(g);
    VEC_EACH (&node_modules(g)->oncall_gaps->reported, struct reported_day, d)
        free(d->team);
    VEC_CLEAR(&node_modules(g)->oncall_gaps->reported);
    free(node_modules(g)->oncall_gaps);
}

void oncall_gaps_rescan(struct global *g)
{
    end_scan(g);
    if (node_context(g)->started)
        node_modules(g)->oncall_gaps->scan_mono_ms =
            max_i64(node_now(g).mono_ms, node_context(g)->started_mono_ms + STARTUP_DELAY_MS);
}

int64_t oncall_gaps_run(struct global *g, struct out *out)
{
    struct oncall_gaps *u = node_modules(g)->oncall_gaps;
    struct gap_scan *l;

    if (node_config(g)->schedules_n == 0 && u->reported.n == 0)
        return TIME_NEVER;
    if (node_now(g).mono_ms < u->scan_mono_ms)
        return u->scan_mono_ms;
    l = u->scan != NULL ? u->scan : begin_scan(g);
    if (l->schedule < l->schedules_n) {
        scan_schedule(g, l, out_arena(out));
        return node_now(g).mono_ms;
    }
    for (size_t n = 0; n < TEAMS_PER_STEP && l->team < node_config(g)->teams_n; n++)
        scan_team(g, l, node_config(g)->deepest_first[node_config(g)->teams_n - ++l->team]);
    if (l->team < node_config(g)->teams_n || !update_incidents(g, l, out))
        return node_now(g).mono_ms;
    if (l->dropped > 0)
        OUT_LOG(out, LOG_ERROR, "schedule",
                "too many gaps in on-call coverage; some will not be reported",
                KV("told", l->found.n), KV("left_out", l->dropped));
    u->scan_mono_ms = node_now(g).mono_ms + max_i64(MS_PER_S, l->rescan_ms - node_now(g).wall_ms);
    end_scan(g);
    return u->scan_mono_ms;
}

void oncall_gaps_metrics(const struct global *g, struct metrics *m)
{
    metrics_gauge(
        m, "tocsin_global_nobody_on_call",
        "Number of days with a current or upcoming gap in on-call coverage, summed over all teams.",
        (int64_t)node_modules(g)->oncall_gaps->reported.n);
}
