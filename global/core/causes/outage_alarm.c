#include "global/core/causes/outage_alarm.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "global/core/config/config.h"
#include "global/core/incident/firing_by_site.h"
#include "global/core/incident/incident_table.h"
#include "global/core/incident/system_alert.h"
#include "global/core/incident/urgency.h"
#include "global/core/lifecycle/lifecycle.h"
#include "global/core/node/node.h"
#include "global/core/sites/stream_site_tables.h"

#define RULE_NAME "outage-across-teams"
#define SITES_LISTED 3
#define TEAMS_LISTED 12

/* The first page of an open incident, once for each of its sites. */
struct first_pages {
    struct first_page {
        const char *site;
        int64_t wall_ms;
        struct incident *incident;
    } * v;
    size_t n, cap;
};

bool outage_alarm_is_enabled(const struct global *g)
{
    return node_config(g)->outage_alarm.enabled;
}

/* ---- finding the pages that coincide ---- */

/* The opening stands for a first message that was compacted or was not replicated. */
static int64_t first_page_wall_ms(const struct incident *i)
{
    const struct message_facts *messages = &i->facts.messages;

    return messages->n > 0 && messages->v[0].clock == 1 ? messages->v[0].sent_wall_ms
                                                        : i->opened_wall_ms;
}

/* M9: an alert that has always been suppressed has not paged. */
static bool has_paged_at(const struct global *g, const struct incident *i, const char *name)
{
    const struct site *site = site_find(g, str_from(name));
    const struct report *report = site != NULL ? firing_index_first(i, site) : NULL;

    if (report == NULL)
        return true;
    while (report != NULL && report_was_always_left_out(report))
        report = firing_index_next(report);
    return report != NULL;
}

static int by_site_and_time(const void *left, const void *right)
{
    const struct first_page *a = left, *b = right;
    int order = strcmp(a->site, b->site);

    return order != 0 ? order : COMPARE(a->wall_ms, b->wall_ms);
}

static struct first_pages pages_since(const struct global *g, int64_t wall_ms, struct arena *a)
{
    struct first_pages pages = {.n = 0};

    for (struct incident *i = active_first(g); i != NULL; i = active_next(i)) {
        if (i->facts.resolved || i->system != NULL || !i->facts.shared.page_accepted)
            continue;
        if (first_page_wall_ms(i) < wall_ms || incident_is_low_urgency(g, i))
            continue;
        VEC_EACH (&i->sites, char *const, site) {
            if (has_paged_at(g, i, *site))
                *ARENA_PUSH(a, &pages) = (struct first_page){*site, first_page_wall_ms(i), i};
        }
    }
    if (pages.n > 0)
        qsort(pages.v, pages.n, sizeof(*pages.v), by_site_and_time);
    return pages;
}

static bool coincide(const struct first_page *earlier, const struct first_page *later)
{
    return strcmp(earlier->site, later->site) == 0 &&
           later->wall_ms - earlier->wall_ms <= OUTAGE_WINDOW_MS;
}

/* Returns the pages of all windows that have enough teams, for an alarm that opens at the given
 * time. A window counts if it ended at most OUTAGE_WINDOW_MS earlier, so that a node that learns of
 * a page late still agrees. */
static struct first_pages outage_pages(const struct global *g, int64_t opened_wall_ms,
                                       struct arena *a)
{
    const struct global_config *c = node_config(g);
    struct first_pages all = pages_since(g, opened_wall_ms - 2 * OUTAGE_WINDOW_MS, a);
    struct first_pages ret = {.n = 0};
    size_t *pages_of_team = ARENA_ARRAY(a, size_t, c->teams_n);
    size_t teams = 0, first = 0, taken = 0;

    for (size_t last = 0; last < all.n; last++) {
        teams += pages_of_team[all.v[last].incident->team - c->teams]++ == 0;
        for (; first < last && !coincide(&all.v[first], &all.v[last]); first++)
            teams -= --pages_of_team[all.v[first].incident->team - c->teams] == 0;
        if (teams < c->outage_alarm.min_teams ||
            all.v[last].wall_ms < opened_wall_ms - OUTAGE_WINDOW_MS)
            continue;
        for (taken = taken > first ? taken : first; taken <= last; taken++)
            *ARENA_PUSH(a, &ret) = all.v[taken];
    }
    return ret;
}

void outage_alarm_add_incidents(const struct global *g, const struct incident *alarm,
                                struct incident_set *set)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct first_pages pages = outage_pages(g, alarm->opened_wall_ms, a);

    VEC_EACH (&pages, const struct first_page, page)
        *VEC_PUSH(set) = page->incident;
}

/* ---- the alarm ---- */

/* Sorts the names, and lists the first distinct ones, as in "db, net and 2 more". */
static struct str list_names(struct str *v, size_t n, size_t most, struct arena *a)
{
    struct buf b = BUF_EMPTY;
    size_t distinct = 0;

    qsort(v, n, sizeof(*v), order_by_str);
    for (size_t k = 0; k < n; k++) {
        if (k > 0 && str_eq(v[k - 1], v[k]))
            continue;
        if (distinct++ < most)
            buf_add_fmt(&b, "%s" STR_FMT, k > 0 ? ", " : "", STR_ARG(v[k]));
    }
    if (distinct > most)
        buf_add_fmt(&b, " and %zu more", distinct - most);
    return buf_take(&b, a);
}

static struct incident *update_alarm(struct global *g, const struct system_alert *alert,
                                     struct str title, struct out *out)
{
    return incident_update_system(g, STR(OUTAGE_ALERTNAME), alert, STR(RULE_NAME), title,
                                  "too few teams are still affected", out);
}

static void raise_alarm(struct global *g, const struct first_pages *pages, struct out *out)
{
    static const struct label labels[] = {{STR_INIT("alertname"), STR_INIT(OUTAGE_ALERTNAME)},
                                          {STR_INIT("severity"), STR_INIT("critical")}};
    struct arena *a = out_arena(out);
    struct str *sites = ARENA_ARRAY(a, struct str, pages->n);
    struct str *teams = ARENA_ARRAY(a, struct str, pages->n);
    struct system_alert alert = {.labels = {labels, ARRAY_SIZE(labels)}};
    struct str where, who;
    struct incident *alarm;

    for (size_t n = 0; n < pages->n; n++) {
        sites[n] = str_from(pages->v[n].site);
        teams[n] = pages->v[n].incident->team->name;
    }
    where = list_names(sites, pages->n, SITES_LISTED, a);
    who = list_names(teams, pages->n, TEAMS_LISTED, a);
    alert.summary = arena_fmt(a, "Teams paged at " STR_FMT " within 5 minutes: " STR_FMT ".",
                              STR_ARG(where), STR_ARG(who));
    alarm = update_alarm(g, &alert, STR(OUTAGE_ALERTNAME), out);
    if (alarm->facts.resolved) /* A user has resolved it. */
        return;
    incident_set_system_summary(g, alarm, alert.summary);
    for (size_t n = 0; n < pages->n; n++) {
        if (incident_add_site(alarm, sites[n]))
            incident_changed(g, alarm);
    }
}

static const struct incident *raised_alarm(const struct global *g)
{
    char key[2 * SHA256_BYTES + 1];
    const struct dedup *d;

    sha256_hex(OUTAGE_ALERTNAME, strlen(OUTAGE_ALERTNAME), key);
    d = dedup_find(g, (struct str){key, DEDUP_KEY_N});
    if (d == NULL || d->last == NULL || d->last->system == NULL)
        return NULL;
    return d->last->system->resolved ? NULL : d->last;
}

bool outage_alarm_check(struct global *g, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct incident *alarm = raised_alarm(g);
    /* After a manual resolve, old incidents must not keep the next outage from raising the alarm.
     */
    bool is_open = alarm != NULL && !alarm->facts.resolved;
    struct first_pages pages = {.n = 0};

    if (outage_alarm_is_enabled(g))
        pages = outage_pages(g, is_open ? alarm->opened_wall_ms : node_now(g).wall_ms, a);
    if (pages.n > 0)
        raise_alarm(g, &pages, out);
    else if (alarm != NULL)
        (void)update_alarm(g, &(struct system_alert){.resolved = true}, STR_EMPTY, out);
    return pages.n > 0;
}
