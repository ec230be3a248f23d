#include "global/core/incidents/causes/outage_alarm.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/vec.h"
#include "common/core/escalation/decide/decide.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/cluster/sites/stream_site_tables.h"
#include "global/core/config/config.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/record/firing_by_site.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"
#include "global/core/incidents/record/urgency.h"

#define RULE_NAME "outage-across-teams"
#define SITES_LISTED 3
#define TEAMS_LISTED 12
#define RECHECK_MS MS_PER_MIN /* Time alone can end the condition. */
#define NOT_PAGED INT64_MIN

/* The first page of an open incident for each of its sites. */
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

/* M9: an alert that has always been suppressed has not paged, so it does not count. */
static const struct report *oldest_firing(const struct incident *i, const struct site *site)
{
    const struct report *oldest = NULL;

    for (const struct report *r = firing_index_first(i, site); r != NULL;
         r = firing_index_next(r)) {
        if (oldest != NULL && r->firing.began_mono_ms >= oldest->firing.began_mono_ms)
            continue;
        if (!report_was_always_left_out(r))
            oldest = r;
    }
    return oldest;
}

/* Returns when the incident first paged for the alerts that are firing at a site, or NOT_PAGED. */
static int64_t site_page_wall_ms(const struct global *g, const struct incident *i,
                                 const struct site *site)
{
    const struct message_facts *messages = &i->facts.messages;
    const struct report *report;

    if (i->sites.n == 1 || messages->n == 0)
        return first_page_wall_ms(i);
    report = oldest_firing(i, site);
    for (size_t n = 0; report != NULL && n < messages->n; n++) {
        if (report_is_in_set(g, report, &messages->v[n].firings))
            return n == 0 ? first_page_wall_ms(i) : messages->v[n].sent_wall_ms;
    }
    return NOT_PAGED;
}

static bool has_paged_since(const struct incident *i, int64_t wall_ms)
{
    VEC_EACH (&i->facts.messages, const struct message_fact, m) {
        if (m->sent_wall_ms >= wall_ms)
            return true;
    }
    return first_page_wall_ms(i) >= wall_ms;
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
        if (!has_paged_since(i, wall_ms) || incident_is_low_urgency(g, i))
            continue;
        VEC_EACH (&i->firing_sites, const struct firing_site, at) {
            int64_t paged_ms = site_page_wall_ms(g, i, at->site);

            if (paged_ms >= wall_ms)
                *ARENA_PUSH(a, &pages) = (struct first_page){at->site->name, paged_ms, i};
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

/* Returns the pages of all windows that have enough teams, and that neither begin before
 * `begins_wall_ms` nor end before `ends_wall_ms`. */
static struct first_pages coinciding_pages(const struct global *g, int64_t begins_wall_ms,
                                           int64_t ends_wall_ms, struct arena *a)
{
    const struct global_config *c = node_config(g);
    struct first_pages all = pages_since(g, begins_wall_ms, a);
    struct first_pages ret = {.n = 0};
    size_t *pages_of_team = ARENA_ARRAY(a, size_t, c->teams_n);
    size_t teams = 0, first = 0, taken = 0;

    for (size_t last = 0; last < all.n; last++) {
        teams += pages_of_team[all.v[last].incident->team - c->teams]++ == 0;
        for (; first < last && !coincide(&all.v[first], &all.v[last]); first++)
            teams -= --pages_of_team[all.v[first].incident->team - c->teams] == 0;
        if (teams < c->outage_alarm.min_teams || all.v[last].wall_ms < ends_wall_ms)
            continue;
        for (taken = taken > first ? taken : first; taken <= last; taken++)
            *ARENA_PUSH(a, &ret) = all.v[taken];
    }
    return ret;
}

/* Returns the pages behind an alarm that opens at the given time. A window counts if it ended at
 * most OUTAGE_WINDOW_MS earlier, so that a node that learns of a page late still agrees. */
static struct first_pages outage_pages(const struct global *g, int64_t opened_wall_ms,
                                       struct arena *a)
{
    return coinciding_pages(g, opened_wall_ms - 2 * OUTAGE_WINDOW_MS,
                            opened_wall_ms - OUTAGE_WINDOW_MS, a);
}

void outage_alarm_add_incidents(const struct global *g, const struct incident *alarm,
                                struct incident_set *set)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct first_pages pages = outage_pages(g, alarm->opened_wall_ms, a);

    VEC_EACH (&pages, const struct first_page, page)
        *VEC_PUSH(set) = page->incident;
}

/* ---- a further outage while the alarm is open ---- */

/* M2, M3: returns the site that joined last if no page or answer has included it, or else "". */
static struct str unanswered_site(const struct incident *alarm)
{
    struct timeline_event joined = {.who = STR_EMPTY};

    if (alarm->sites.n <= alarm->facts.shared.sites_paged || alarm->sites.n == 1)
        return STR_EMPTY;
    VEC_EACH (&alarm->timeline, const struct timeline_entry, entry) {
        struct timeline_event e = timeline_read_entry(entry);

        if (str_eq_c(e.what, "site affected"))
            joined = e;
    }
    VEC_EACH (&alarm->facts.shared.acks, const struct ack, a) {
        int64_t known_ms = a->message_wall_ms != 0 ? a->message_wall_ms : a->at_wall_ms;

        if (!a->revoked && known_ms >= joined.at_wall_ms)
            return STR_EMPTY;
    }
    return joined.who;
}

/* Returns a site where enough teams were paged after the last answer, or "". The pages within
 * OUTAGE_WINDOW_MS of the alarm's own page belong to the outage that it reported. */
static struct str site_of_later_outage(const struct global *g, const struct incident *alarm,
                                       struct arena *a)
{
    int64_t since_ms =
        max_i64(alarm->opened_wall_ms, alarm->facts.shared.step_wall_ms) + OUTAGE_WINDOW_MS;
    struct first_pages pages;

    VEC_EACH (&alarm->facts.shared.acks, const struct ack, answer)
        since_ms = max_i64(since_ms, answer->at_wall_ms);
    pages = coinciding_pages(g, since_ms, since_ms, a);
    VEC_EACH (&pages, const struct first_page, page) {
        /* A page from a clock that is ahead would be later than each new answer. */
        if (page->wall_ms <= node_now(g).wall_ms)
            return str_from(page->site);
    }
    return STR_EMPTY;
}

/* Returns the site of an outage that needs a new run, or "". */
static struct str site_to_page(const struct global *g, const struct incident *alarm,
                               struct arena *a)
{
    bool has_finished = alarm->terminal != NULL && !restart_is_pending(&alarm->facts.shared);
    struct str site;

    if (alarm->facts.resolved || !(incident_acked(alarm) || has_finished))
        return STR_EMPTY;
    site = unanswered_site(alarm);
    return site.n > 0 ? site : site_of_later_outage(g, alarm, a);
}

/* M2: a further outage waits and pages like a new firing. An answer to an alarm covers all of it,
 * so the answers must end. Returns the new value of `page_mono_ms`. */
static int64_t page_further_outage(struct global *g, struct incident *alarm, int64_t page_mono_ms,
                                   struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct str site = site_to_page(g, alarm, a), why;

    if (site.n == 0)
        return TIME_NEVER;
    if (node_now(g).mono_ms < page_mono_ms)
        return min_i64(page_mono_ms, node_now(g).mono_ms + NEW_ALERTS_WAIT_MS);
    why = arena_fmt(out_arena(out), "several teams have now been paged at " STR_FMT, STR_ARG(site));
    incident_revoke_acks(g, alarm, STR(OUTAGE_ALARM_ACTOR), why.p, out);
    incident_restart_run(g, alarm, STR_EMPTY);
    return TIME_NEVER;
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

static struct incident *raise_alarm(struct global *g, const struct first_pages *pages,
                                    struct out *out)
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
        return alarm;
    incident_set_system_summary(g, alarm, alert.summary);
    for (size_t n = 0; n < pages->n; n++)
        incident_affect_site(g, alarm, sites[n], out);
    return alarm;
}

static bool has_all_sites(const struct incident *alarm, const struct first_pages *pages)
{
    VEC_EACH (pages, const struct first_page, page) {
        if (!incident_has_site(alarm, str_from(page->site)))
            return false;
    }
    return true;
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

int64_t outage_alarm_check(struct global *g, int64_t *page_mono_ms, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct incident *alarm = raised_alarm(g);
    /* After a manual resolve, old incidents must not keep the next outage from raising the alarm.
     */
    bool is_open = alarm != NULL && !alarm->facts.resolved;
    struct first_pages pages = {.n = 0};

    if (outage_alarm_is_enabled(g))
        pages = outage_pages(g, is_open ? alarm->opened_wall_ms : node_now(g).wall_ms, a);
    /* M3: a manual resolve does not cover a new site, which opens the next occurrence. */
    if (alarm != NULL && (pages.n == 0 || (!is_open && !has_all_sites(alarm, &pages))))
        (void)update_alarm(g, &(struct system_alert){.resolved = true}, STR_EMPTY, out);
    if (pages.n == 0) {
        *page_mono_ms = TIME_NEVER;
        return TIME_NEVER;
    }
    *page_mono_ms = page_further_outage(g, raise_alarm(g, &pages, out), *page_mono_ms, out);
    return min_i64(*page_mono_ms, node_now(g).mono_ms + RECHECK_MS);
}
