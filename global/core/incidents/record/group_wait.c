#include "global/core/incidents/record/group_wait.h"

#include "common/base/vec.h"
#include "common/core/route/route.h"
#include "global/core/cluster/node/node.h"
#include "global/core/cluster/sites/reported_alerts.h"
#include "global/core/config/config.h"
#include "global/core/incidents/record/incident_table.h"
#include "global/core/incidents/record/page_gate.h"

struct group_waits {
    TAILQ_HEAD(recent_waits, incident) recent; /* Includes all running waits, oldest first. */
};

struct group_waits *group_waits_new(void)
{
    struct group_waits *t = xcalloc(1, sizeof(*t));

    TAILQ_INIT(&t->recent);
    return t;
}

/* ---- queries ---- */

static bool precedes_first_page(const struct incident *i)
{
    if (i->facts.shared.at.step >= 0 && !incident_is_at_wait_step(i))
        return false;
    if (i->facts.paged.n > 0 || i->facts.shared.acks.n > 0)
        return false;
    /* R7: a request does not wait. */
    VEC_EACH (&i->facts.actions, const struct incident_action, d) {
        if (!action_is(d, ACTION_NOTE) && !action_is(d, ACTION_UPDATE))
            return false;
    }
    return true;
}

int64_t group_wait_until_mono(const struct global *g, const struct incident *i)
{
    if (i->group_wait.began_wall_ms == 0 || !precedes_first_page(i))
        return 0;
    return i->group_wait.began_mono_ms + node_config(g)->group_wait_ms;
}

bool group_wait_is_running(const struct global *g, const struct incident *i)
{
    return group_wait_until_mono(g, i) > node_now(g).mono_ms;
}

/* No other site will report an edge's alarm or the event of a sender that posts once. */
static bool skips_wait(const struct report *report)
{
    return report_is_from_sender(report) ||
           str_starts(labels_get(report->s.labels, STR("alertname")), STR(ROUTE_ALARM_PREFIX));
}

int64_t group_wait_of_episode_ms(const struct global *g, const struct report *report)
{
    if (!report->held)
        return skips_wait(report) ? 0 : node_config(g)->group_wait_ms;
    return clamp_i64(group_wait_until_mono(g, report->incident) -
                         report->firing.episode.from_mono_ms,
                     0, node_config(g)->group_wait_ms);
}

/* ---- the list of recent waits ---- */

static void unlist(struct group_waits *t, struct incident *i)
{
    if (i->group_wait.is_listed)
        TAILQ_REMOVE(&t->recent, i, group_wait.link);
    i->group_wait.is_listed = false;
}

static void list_if_running(struct global *g, struct incident *i)
{
    i->group_wait.is_listed = group_wait_is_running(g, i);
    if (i->group_wait.is_listed)
        TAILQ_INSERT_TAIL(&node_modules(g)->group_waits->recent, i, group_wait.link);
}

/* Also removes the ended waits that it passes. */
static const struct incident *waiting_in_team(struct global *g, const struct team *team)
{
    struct group_waits *t = node_modules(g)->group_waits;

    for (struct incident *i = TAILQ_LAST(&t->recent, recent_waits), *older; i != NULL; i = older) {
        older = TAILQ_PREV(i, recent_waits, group_wait.link);
        if (!group_wait_is_running(g, i))
            unlist(t, i);
        else if (i->team == team && incident_gate(g, i) == GATE_OPEN)
            return i;
    }
    return NULL;
}

void group_wait_forget(struct global *g, struct incident *i)
{
    unlist(node_modules(g)->group_waits, i);
    i->group_wait = (struct group_wait){.began_wall_ms = 0};
}

/* ---- beginning and ending ---- */

/* Moves the beginning of the wait back to `mono_ms`. It never moves forward. */
static void count_from(struct global *g, struct incident *i, int64_t mono_ms)
{
    if (i->group_wait.began_wall_ms != 0 && i->group_wait.began_mono_ms <= mono_ms)
        return;
    i->group_wait.began_mono_ms = mono_ms;
    i->group_wait.began_wall_ms = node_now(g).wall_ms - (node_now(g).mono_ms - mono_ms);
    incident_alerts_changed(g, i);
}

/* The wait is then over for any value that a reload may set. */
void group_wait_end(struct global *g, struct incident *i)
{
    count_from(g, i, node_now(g).mono_ms - GROUP_WAIT_MAX_MS);
    incident_changed(g, i);
}

static void count_from_report(struct global *g, struct incident *i, const struct report *report)
{
    if (report_is_left_out(report))
        return;
    if (skips_wait(report))
        group_wait_end(g, i);
    else
        count_from(g, i, report->firing.episode.from_mono_ms);
}

/* The incidents of one team end their waits together, so that a storm begins with one digest. */
static void begin(struct global *g, struct incident *i)
{
    const struct incident *earlier = waiting_in_team(g, i->team);
    const struct report *report;

    count_from(g, i, earlier != NULL ? earlier->group_wait.began_mono_ms : node_now(g).mono_ms);
    TAILQ_FOREACH (report, &i->holding, holding_link)
        count_from_report(g, i, report);
    list_if_running(g, i);
}

void group_wait_note_report(struct global *g, struct incident *i, const struct report *report)
{
    /* M9: a suppressed alert does not use up the wait of the other alerts. */
    if (i->facts.resolved || report_is_left_out(report) || !precedes_first_page(i))
        return;
    if (i->group_wait.began_wall_ms == 0)
        begin(g, i);
    else if (group_wait_is_running(g, i))
        count_from_report(g, i, report);
}

/* M2: a blip must not use up the wait of a later failure. The wait starts again only once, so that
 * a flapping alert still pages. */
void group_wait_note_reopen(struct global *g, struct incident *i)
{
    if (i->group_wait.has_restarted || group_wait_until_mono(g, i) == 0)
        return;
    group_wait_forget(g, i);
    i->group_wait.has_restarted = true;
}

/* If the clock was set back, the time that has passed is unknown, so the wait ends. */
void group_wait_restore(struct global *g, struct incident *i)
{
    i->group_wait.began_mono_ms = i->group_wait.began_wall_ms <= node_now(g).wall_ms
                                      ? past_wall_to_mono(g, i->group_wait.began_wall_ms)
                                      : node_now(g).mono_ms - GROUP_WAIT_MAX_MS;
    list_if_running(g, i);
}
