#include "global/core/incidents/causes/outage_alarm.h"

#include "common/base/arrays.h"
#include "common/base/hash.h"
#include "common/base/text/short_list.h"
#include "common/base/vec.h"
#include "common/core/escalation/decide/decide.h"
#include "common/core/escalation/facts/attachments.h"
#include "global/core/cluster/node/node.h"
#include "global/core/config/config.h"
#include "global/core/incidents/lifecycle/affected_sites.h"
#include "global/core/incidents/lifecycle/lifecycle.h"
#include "global/core/incidents/paging/effects.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/system_alert.h"

#define RULE_NAME "outage-across-teams"
#define SITES_LISTED 3
#define TEAMS_LISTED 12
#define RECHECK_MS MS_PER_MIN /* Time alone can end the condition. */

bool outage_alarm_is_enabled(const struct global *g)
{
    return node_config(g)->outage_alarm.enabled;
}

/* Returns the alerts behind an alarm that opens at the given time. A window counts if one of its
 * alerts paged at most OUTAGE_WINDOW_MS earlier, so that a node that learns of a page late still
 * agrees. */
static struct onsets outage_onsets(const struct global *g, int64_t opened_wall_ms, struct arena *a)
{
    return onsets_coinciding(g, INT64_MIN, opened_wall_ms - OUTAGE_WINDOW_MS, a);
}

struct onsets outage_alarm_onsets(const struct global *g, const struct incident *alarm,
                                  struct arena *a)
{
    return outage_onsets(g, alarm->opened_wall_ms, a);
}

/* ---- a further outage while the alarm is open ---- */

/* M2, M3: returns the site that joined last if no page or answer has included it, or else "". */
static struct str unanswered_site(const struct incident *alarm)
{
    size_t sites = incident_alert_sites(alarm)->n;

    if (sites <= alarm->facts.shared.sites_paged || sites == 1)
        return STR_EMPTY;
    VEC_EACH (&alarm->facts.shared.acks, const struct ack, a) {
        int64_t known_ms = a->message_wall_ms != 0 ? a->message_wall_ms : a->at_wall_ms;

        if (!a->revoked && known_ms >= alarm->outage.joined_wall_ms)
            return STR_EMPTY;
    }
    return str_from(alarm->outage.joined_site);
}

/* Returns a site where enough teams were paged after the last answer, or "". The pages within
 * OUTAGE_WINDOW_MS of the alarm's own page belong to the outage that it reported. */
static struct str site_of_later_outage(const struct global *g, const struct incident *alarm,
                                       struct arena *a)
{
    int64_t since_ms =
        max_i64(alarm->opened_wall_ms, alarm->facts.shared.step_wall_ms) + OUTAGE_WINDOW_MS;
    struct onsets onsets;

    VEC_EACH (&alarm->facts.shared.acks, const struct ack, answer)
        since_ms = max_i64(since_ms, answer->at_wall_ms);
    onsets = onsets_coinciding(g, since_ms, since_ms, a);
    VEC_EACH (&onsets, const struct onset, o) {
        /* A page from a clock that is ahead would be later than each new answer. */
        if (o->paged_wall_ms <= node_now(g).wall_ms)
            return o->site;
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
    struct short_list list = {.out = &b, .max = most};

    qsort(v, n, sizeof(*v), order_by_str);
    for (size_t k = 0; k < n; k++) {
        if (k == 0 || !str_eq(v[k - 1], v[k]))
            short_list_add(&list, v[k]);
    }
    short_list_end(&list);
    return buf_take(&b, a);
}

static struct incident *update_alarm(struct global *g, const struct system_alert *alert,
                                     struct str title, struct out *out)
{
    return incident_update_system(g, STR(OUTAGE_ALERTNAME), alert, STR(RULE_NAME), title,
                                  "too few teams are still affected", out);
}

static struct incident *raise_alarm(struct global *g, const struct onsets *onsets, struct out *out)
{
    static const struct label labels[] = {{STR_INIT("alertname"), STR_INIT(OUTAGE_ALERTNAME)},
                                          {STR_INIT("severity"), STR_INIT("critical")}};
    struct arena *a = out_arena(out);
    struct str *sites = ARENA_ARRAY(a, struct str, onsets->n);
    struct str *teams = ARENA_ARRAY(a, struct str, onsets->n);
    struct system_alert alert = {.labels = {labels, ARRAY_SIZE(labels)}};
    struct str where, who;
    struct incident *alarm;

    for (size_t n = 0; n < onsets->n; n++) {
        sites[n] = onsets->v[n].site;
        teams[n] = onsets->v[n].incident->team->name;
    }
    where = list_names(sites, onsets->n, SITES_LISTED, a);
    who = list_names(teams, onsets->n, TEAMS_LISTED, a);
    alert.summary = arena_fmt(a, "Teams paged at " STR_FMT " within 5 minutes: " STR_FMT ".",
                              STR_ARG(where), STR_ARG(who));
    alarm = update_alarm(g, &alert, STR(OUTAGE_ALERTNAME), out);
    if (alarm->facts.resolved) /* A user has resolved it. */
        return alarm;
    incident_set_system_summary(g, alarm, alert.summary);
    for (size_t n = 0; n < onsets->n; n++)
        incident_affect_site(g, alarm, onsets->v[n].reporting_site, onsets->v[n].site, out);
    return alarm;
}

static bool has_all_sites(const struct incident *alarm, const struct onsets *onsets)
{
    VEC_EACH (onsets, const struct onset, o) {
        if (!incident_has_alert_site(alarm, o->site))
            return false;
    }
    return true;
}

/* Returns the alarm's latest occurrence, even if it has resolved. */
static const struct incident *last_alarm(const struct global *g)
{
    char key[2 * SHA256_BYTES + 1];
    const struct dedup *d;

    sha256_hex(OUTAGE_ALERTNAME, strlen(OUTAGE_ALERTNAME), key);
    d = dedup_find(g, (struct str){key, DEDUP_KEY_N});
    return d != NULL && d->last != NULL && d->last->system != NULL ? d->last : NULL;
}

/* R13: an alert that flaps during the repair must not reopen an answered alarm, so only the pages
 * after the last answer can raise it again. */
static struct onsets onsets_after(const struct global *g, const struct incident *ended,
                                  struct arena *a)
{
    int64_t now_ms = node_now(g).wall_ms, recent_ms = now_ms - OUTAGE_WINDOW_MS;

    VEC_EACH (&ended->facts.shared.acks, const struct ack, answer) {
        if (!answer->revoked && answer->at_wall_ms <= now_ms)
            recent_ms = max_i64(recent_ms, answer->at_wall_ms);
    }
    return onsets_coinciding(g, INT64_MIN, recent_ms, a);
}

int64_t outage_alarm_check(struct global *g, int64_t *page_mono_ms, struct out *out)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct incident *last = last_alarm(g);
    const struct incident *alarm = last != NULL && !last->system->resolved ? last : NULL;
    /* After a manual resolve, old incidents must not keep the next outage from raising the alarm.
     */
    bool is_open = alarm != NULL && !alarm->facts.resolved;
    struct onsets onsets = {.n = 0};

    if (outage_alarm_is_enabled(g) && last != alarm)
        onsets = onsets_after(g, last, a);
    else if (outage_alarm_is_enabled(g))
        onsets = outage_onsets(g, is_open ? alarm->opened_wall_ms : node_now(g).wall_ms, a);
    /* M3: a manual resolve does not cover a new site, which opens the next occurrence. */
    if (alarm != NULL && (onsets.n == 0 || (!is_open && !has_all_sites(alarm, &onsets))))
        (void)update_alarm(g, &(struct system_alert){.resolved = true}, STR_EMPTY, out);
    if (onsets.n == 0) {
        *page_mono_ms = TIME_NEVER;
        return TIME_NEVER;
    }
    *page_mono_ms = page_further_outage(g, raise_alarm(g, &onsets, out), *page_mono_ms, out);
    return min_i64(*page_mono_ms, node_now(g).mono_ms + RECHECK_MS);
}
