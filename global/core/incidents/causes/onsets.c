#include "global/core/incidents/causes/onsets.h"

#include "common/base/arrays.h"
#include "common/base/vec.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/causes/survivors.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/urgency.h"

static int64_t arrived_wall_ms(const struct global *g, const struct report *report)
{
    return node_now(g).wall_ms - (node_now(g).mono_ms - report->firing.began_mono_ms);
}

static bool was_old_on_arrival(const struct global *g, const struct report *report)
{
    return report_start_wall_ms(report) < arrived_wall_ms(g, report) - OUTAGE_OLD_MS;
}

int64_t report_began_wall_ms(const struct global *g, const struct report *report)
{
    return was_old_on_arrival(g, report) ? report_start_wall_ms(report)
                                         : arrived_wall_ms(g, report);
}

static int by_site_and_time(const void *left, const void *right)
{
    const struct onset *a = left, *b = right;
    int order = str_cmp(a->site, b->site);

    return order != 0 ? order : COMPARE(a->wall_ms, b->wall_ms);
}

void onsets_sort(struct onsets *onsets)
{
    if (onsets->n > 0)
        qsort(onsets->v, onsets->n, sizeof(*onsets->v), by_site_and_time);
}

bool onsets_end_with(const struct onsets *onsets, const struct onset *next)
{
    const struct onset *last = onsets->n > 0 ? &onsets->v[onsets->n - 1] : NULL;

    return last != NULL && last->incident == next->incident && str_eq(last->site, next->site) &&
           llabs(last->wall_ms - next->wall_ms) < MS_PER_S;
}

/* ---- paged alerts ---- */

static bool has_answer_between(const struct incident *i, int64_t from_wall_ms, int64_t to_wall_ms)
{
    VEC_EACH (&i->facts.shared.acks, const struct ack, a) {
        if (a->at_wall_ms >= from_wall_ms && a->at_wall_ms < to_wall_ms)
            return true;
    }
    return false;
}

/* Completes the onset, or returns false if no page has named the alert. */
static bool find_first_page(const struct global *g, const struct report *report, struct onset *o)
{
    const struct message_facts *messages = &report->incident->facts.messages;
    size_t n = 0;

    while (n < messages->n && !report_is_in_set(g, report, &messages->v[n].firings))
        n++;
    if (n == messages->n && n > 0)
        return false;
    /* The onset stands for a first message that was compacted or was not replicated. */
    bool is_known = n > 0 || (messages->n > 0 && messages->v[0].clock == 1);

    if (!is_known || report->suppression.ended_wall_ms <= messages->v[n].sent_wall_ms)
        o->wall_ms = max_i64(o->wall_ms, report->suppression.ended_wall_ms);
    o->paged_wall_ms = is_known ? messages->v[n].sent_wall_ms : o->wall_ms;
    /* R13: an alert that was answered before its first page is no news when that page is sent. */
    if (has_answer_between(report->incident, o->wall_ms, o->paged_wall_ms))
        o->paged_wall_ms = o->wall_ms;
    return true;
}

/* M9: an alert that has always been suppressed has not paged, so it does not count. */
static void add_paged(const struct global *g, struct incident *i, int64_t oldest_wall_ms,
                      struct onsets *all, struct arena *a)
{
    const struct report *report;

    TAILQ_FOREACH (report, &i->holding, holding_link) {
        struct onset o = {.site = report_site(report),
                          .wall_ms = report_began_wall_ms(g, report),
                          .incident = i,
                          .reporting_site = report_reporting_site(report)};

        if (report_was_always_left_out(report))
            continue;
        /* R13: standing alerts often share a startsAt, such as that of Prometheus' last restart. */
        if (report->suppression.ended_wall_ms == 0 &&
            (was_old_on_arrival(g, report) || onsets_end_with(all, &o)))
            continue;
        if (find_first_page(g, report, &o) && o.paged_wall_ms >= oldest_wall_ms &&
            !onsets_end_with(all, &o))
            *ARENA_PUSH(a, all) = o;
    }
}

static bool has_paged_alerts(const struct incident *i)
{
    return !i->facts.resolved && i->system == NULL && i->facts.shared.page_accepted;
}

static bool has_any_paged_since(const struct global *g, int64_t wall_ms)
{
    for (const struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (has_paged_alerts(i) && i->facts.shared.step_wall_ms >= wall_ms)
            return true;
        VEC_EACH (&i->facts.messages, const struct message_fact, m) {
            if (has_paged_alerts(i) && m->sent_wall_ms >= wall_ms)
                return true;
        }
    }
    return false;
}

static bool coincide(const struct onset *earlier, const struct onset *later)
{
    return str_eq(earlier->site, later->site) &&
           later->wall_ms - earlier->wall_ms <= OUTAGE_WINDOW_MS;
}

struct onsets onsets_coinciding(const struct global *g, int64_t oldest_wall_ms,
                                int64_t recent_wall_ms, struct arena *a)
{
    const struct global_config *c = node_config(g);
    struct onsets all = {.n = 0}, ret = {.n = 0};
    size_t teams = 0, recent = 0, first = 0, taken = 0;

    if (!has_any_paged_since(g, recent_wall_ms))
        return ret;
    size_t *onsets_of_team = ARENA_ARRAY(a, size_t, c->teams_n);

    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (has_paged_alerts(i) && !incident_is_low_urgency(g, i))
            add_paged(g, i, oldest_wall_ms, &all, a);
    }
    onsets_sort(&all);
    for (size_t last = 0; last < all.n; last++) {
        teams += onsets_of_team[all.v[last].incident->team - c->teams]++ == 0;
        recent += all.v[last].paged_wall_ms >= recent_wall_ms;
        for (; first < last && !coincide(&all.v[first], &all.v[last]); first++) {
            teams -= --onsets_of_team[all.v[first].incident->team - c->teams] == 0;
            recent -= all.v[first].paged_wall_ms >= recent_wall_ms;
        }
        if (teams < c->outage_alarm.min_teams || recent == 0)
            continue;
        for (taken = taken > first ? taken : first; taken <= last; taken++)
            *ARENA_PUSH(a, &ret) = all.v[taken];
    }
    return ret;
}
