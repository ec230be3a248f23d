/* Checks the outage alarm, the updates and the responses of a run without faults (R13). */
#include "tests/sim/attachments/check.h"

#define WINDOW_S 300 /* The alerts of an outage begin within this time of each other. */
#define UPDATE_SPACING_S 60

/* ---- The outage alarm ---- */

/* Returns the hosts of the site that began to fire, or stopped being suppressed, in the span. */
static unsigned onsets_between(const struct story_incident *in, int site, int from, int to)
{
    unsigned hosts = 0, at_site = 0;

    for (int host = 0; host < HOSTS; host++)
        at_site |= in->sites[host] == site ? ONE(host) : 0;
    for (int t = later(from, 1); t <= to; t++)
        hosts |= unsuppressed_at(in, t) & ~unsuppressed_at(in, t - 1);
    return hosts & at_site;
}

/* Returns whether enough teams have alerts at one site that began within WINDOW_S and still fire at
 * about time t. The last of those alerts must have begun at `since` or later. */
static bool may_be_outage(const struct story *story, int since, int t)
{
    for (int i = 0; i < SITES * (t - since + 1); i++) {
        int site = i % SITES, last = since + i / SITES, teams = 0;
        unsigned begins = 0;

        for (int n = 0; n < INCIDENTS; n++)
            begins |= onsets_between(&story->incidents[n], site, last, last);
        for (int n = 0; n < INCIDENTS && begins != 0; n++) {
            const struct story_incident *in = &story->incidents[n];

            teams += (onsets_between(in, site, last - WINDOW_S - TRANSIT_S, last) &
                      hosts_between(in->firing, t - IN_FLIGHT_S, t)) != 0;
        }
        if (teams >= MIN_TEAMS)
            return true;
    }
    return false;
}

/* Returns the teams whose alerts of the outage have paged by time t, and fire for long enough. */
static unsigned paged_teams(const struct story *story, int t)
{
    unsigned teams = 0;

    VEC_EACH (&story->pages, const struct page, p) {
        unsigned hosts = p->hosts & (ONE(HOST_FIRST) | ONE(HOST_SECOND));

        for (int u = p->t; hosts != 0 && u <= t + IN_FLIGHT_S; u++)
            hosts &= unsuppressed_at(&story->incidents[p->subject], u);
        if (hosts != 0 && p->t <= t)
            teams |= ONE(p->subject);
    }
    return teams;
}

static void check_alarm_opens(struct judge *j)
{
    const struct story *story = j->story;
    int t = story->outage, new_incidents = 0;

    while (__builtin_popcount(paged_teams(story, t)) < MIN_TEAMS) {
        if (++t == story->outage + WINDOW_S) {
            j->counts[SMALL_OUTAGES] += !may_be_outage(story, 0, story->outage + 60);
            return;
        }
    }
    for (int n = 0; n < INCIDENTS; n++) {
        const uint8_t *firing = story->incidents[n].firing;

        new_incidents += firing[t] != 0 && (firing[t] & ONE(HOST_OLD)) == 0;
    }
    j->counts[ALARMS]++;
    j->counts[ALARMS_WITH_OLD_INCIDENTS] += new_incidents < MIN_TEAMS;
    VEC_EACH (&story->pages, const struct page, p) {
        if (p->subject == ABOUT_OUTAGE_ALARM && p->t <= t + IN_FLIGHT_S)
            return;
    }
    history_violation(j->s, t * MS_PER_S, "alarm", "%d teams are paged, but the alarm is not",
                      MIN_TEAMS);
}

/* Returns when the alarm was last acknowledged before time t, or NEVER. */
static int alarm_answered_at(const struct story *story, int t)
{
    int last = 0;

    VEC_EACH (&story->actions, const struct action, a) {
        if (a->lists_alarm && a->response == CONFIRMED && a->done + IN_FLIGHT_S < t)
            last = later(last, a->t);
    }
    return last != 0 ? last : NEVER;
}

static void check_alarm_page(struct judge *j, const struct page *p)
{
    int answered = alarm_answered_at(j->story, p->t);

    if (p->subject == ABOUT_OTHER_ALARM)
        history_violation(j->s, p->t * MS_PER_S, "other_alarm", "an unexpected alarm pages");
    else if (!may_be_outage(j->story, 0, p->t))
        history_violation(j->s, p->t * MS_PER_S, "false_alarm",
                          "the alarm pages without an outage");
    else if (answered != NEVER && !may_be_outage(j->story, answered, p->t))
        history_violation(j->s, p->t * MS_PER_S, "alarm_again",
                          "the alarm pages without a further outage since its answer at %ds",
                          answered);
}

void check_outage_alarm(struct judge *j)
{
    const struct story *story = j->story;
    int release = story->planned_release, answered = alarm_answered_at(story, release);
    size_t violations = j->s->h.violations.n;

    VEC_EACH (&story->pages, const struct page, p) {
        if (p->subject >= INCIDENTS && j->s->h.violations.n == violations)
            check_alarm_page(j, p);
    }
    check_alarm_opens(j);
    j->counts[ALARMS_AT_RELEASE] += answered != NEVER && !may_be_outage(story, answered, release);
}

/* ---- Updates and responses ---- */

/* Returns whether the incident is open and attached from just after the action until time `to`. */
static bool stays_attached(const struct judge *j, int n, const struct action *action, int to)
{
    VEC_EACH (&j->models[n].answers, const struct answer, a) {
        bool is_concerned = action->verb == ATTACH ? a->action == action : a->sure_from < action->t;

        if (a->verb != ATTACH || !is_concerned || a->sure_hosts == 0 || a->sure_until[0] < to)
            continue;
        for (int t = action->t - TRANSIT_S; t < to; t++) {
            if (unsuppressed_at(&j->story->incidents[n], t) == 0)
                return false;
        }
        return true;
    }
    return false;
}

static void check_update(struct judge *j, size_t i, int n)
{
    const struct action *a = &j->story->actions.v[i];
    int deadline = a->done + UPDATE_SPACING_S + IN_FLIGHT_S;
    int handoff = j->story->incidents[n].handoff, copies[2] = {0, 0};

    VEC_EACH (&j->story->updates, const struct update, u)
        copies[u->shift] += u->action == i && u->team == n && u->t <= deadline;
    if (copies[0] > 1 || copies[1] > 1)
        history_violation(j->s, a->t * MS_PER_S, "update_twice",
                          "a user of t%d receives comment %zu twice", n, i);
    if (!stays_attached(j, n, a, deadline))
        return;
    j->counts[UPDATES]++;
    j->counts[UPDATES_AFTER_HANDOFF] += handoff <= a->t;
    if ((handoff <= a->t || copies[0] == 0) && (handoff > deadline || copies[1] == 0))
        history_violation(j->s, a->t * MS_PER_S, "update",
                          "the user on call for t%d does not receive comment %zu", n, i);
}

void check_updates(struct judge *j)
{
    for (size_t i = 0; i < j->story->actions.n && j->story->fate != CAUSE_IS_ATTACHED; i++) {
        const struct action *a = &j->story->actions.v[i];

        for (int n = 0; n < INCIDENTS; n++) {
            if ((a->verb == ATTACH || a->verb == UPDATE) && a->response == CONFIRMED)
                check_update(j, i, n);
        }
    }
}

/* A request can conflict with the incident's state, for example if it is snoozed. */
static bool may_conflict(const struct judge *j, const struct action *a)
{
    if (a->verb == TAKE_BACK)
        return !stays_attached(j, a->incident, a, a->done);
    for (int n = 0; n < INCIDENTS && a->verb == ATTACH; n++) {
        bool is_attachable = (a->targets & ONE(n)) != 0;

        for (int t = a->t - TRANSIT_S; t <= a->done; t++)
            is_attachable &=
                unsuppressed_at(&j->story->incidents[n], t) != 0 &&
                (unsuppressed_at(&j->story->incidents[a->incident], t) & ONE(HOST_FIRST)) != 0;
        VEC_EACH (&j->models[n].answers, const struct answer, other)
            is_attachable &= other->verb != SNOOZE || other->action->t > a->t;
        if (is_attachable)
            return false;
    }
    return true;
}

void check_requests(struct judge *j)
{
    VEC_EACH (&j->story->actions, const struct action, a) {
        if (a->done != 0 && a->status != 200 && (a->status != 409 || !may_conflict(j, a)))
            history_violation(j->s, a->t * MS_PER_S, "request", "action %td for A%d gets status %d",
                              a - j->story->actions.v, a->incident, a->status);
    }
}
