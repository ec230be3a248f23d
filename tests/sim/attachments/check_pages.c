/* Compares the pages of each incident with the model. */
#include "tests/sim/attachments/check.h"

#define NEW_ALERT_WAIT_S 30 /* M2 */
#define SPACING_MAX_S 240   /* M2 */

static const char *const host_names[HOSTS] = {"old", "first", "second", "later"};

/* The hosts that must page at time t. */
static unsigned owed_at(const struct judge *j, int n, int t)
{
    return unsuppressed_at(&j->story->incidents[n], t) & ~j->models[n].possibly_answered[t];
}

/* The hosts that may page for a node whose news is from any times from `from` to `to`. */
static unsigned allowed_between(const struct judge *j, int n, int from, int to)
{
    const struct story_incident *in = &j->story->incidents[n];
    unsigned firing = 0, unsilenced = 0, hosts = 0;

    for (int t = later(from, 0); t <= earlier(to, j->story->end); t++) {
        firing |= in->firing[t];
        unsilenced |= ~(unsigned)in->silenced[t];
        hosts |= firing & unsilenced & ~(unsigned)j->models[n].surely_answered[t];
    }
    return hosts;
}

/* Returns the latest attachment that may have covered one of the hosts by time t, or NULL. */
static const struct answer *attachment_of(const struct model *m, unsigned hosts, int t)
{
    const struct answer *found = NULL;

    VEC_EACH (&m->answers, const struct answer, a) {
        if (a->verb == ATTACH && a->action->t <= t && (a->possible_hosts & hosts) != 0)
            found = a;
    }
    return found;
}

/* ---- Missed pages ---- */

static bool is_named_between(const struct judge *j, int n, unsigned hosts, int from, int to)
{
    VEC_EACH (&j->story->pages, const struct page, p) {
        if (p->subject == n && (p->hosts & hosts) != 0 && p->t >= from && p->t <= to)
            return true;
    }
    return false;
}

/* A page for new firings starts the spacing, and so does a page for only unnamed firings (M2). */
static bool is_spaced(const struct judge *j, int n, int t)
{
    unsigned named = ~0U;

    VEC_EACH (&j->story->pages, const struct page, p) {
        if (p->subject != n || p->from_edge || p->t > t)
            continue;
        if (p->is_for_new_alerts || (p->hosts & named) == 0)
            return true;
        named = p->hosts;
    }
    return false;
}

/* Returns when the page is due for an alert that is unanswered from time t (M2). A release begins
 * a run, and an alert that joins a run is named in its next page. */
static int due_at(const struct judge *j, int n, int host, int t, bool is_released)
{
    int due = t + (is_released ? 0 : NEW_ALERT_WAIT_S);
    bool may_have_run =
        allowed_between(j, n, earlier(t - NEW_ALERT_WAIT_S, known_until(j->s, t)), t - 1) != 0 ||
        (!is_released && (allowed_between(j, n, t, t) & ~ONE(host)) != 0);

    if (may_have_run && is_named_between(j, n, ~0U, t - REPEAT_S - IN_FLIGHT_S, t + TRANSIT_S))
        due = t + REPEAT_S;
    VEC_EACH (&j->models[n].answers, const struct answer, a) {
        if (a->action->done >= t && a->action->t <= due + IN_FLIGHT_S) {
            due = later(due, a->action->done + NEW_ALERT_WAIT_S);
            is_released = false;
        }
    }
    return !is_released && is_spaced(j, n, due) ? later(due, t + SPACING_MAX_S) : due;
}

static void count_survivor(struct judge *j, int n, unsigned host, const struct answer *attachment)
{
    const struct story_incident *in = &j->story->incidents[n];
    const struct story_incident *cause = &j->story->incidents[attachment->action->incident];
    bool seen[SITUATIONS_N] = {[SURVIVORS] = true};
    int t = attachment->release_by;

    seen[SURVIVORS_OF_EXPIRY] = attachment->expires;
    seen[SURVIVORS_SUPPRESSED] = (in->firing[t] & in->silenced[t] & host) != 0;
    seen[SURVIVORS_IN_GAP] = (in->firing[t] & host) == 0;
    seen[SURVIVORS_OF_OLD_CAUSE] = !attachment->expires && (cause->firing[t] & ONE(HOST_OLD)) != 0;
    VEC_EACH (&j->models[n].answers, const struct answer, a) {
        if (!a->is_ended_by_release || (a->sure_hosts & host) == 0)
            continue;
        if (a < attachment) {
            seen[SURVIVORS_ANSWERED_BEFORE] = true;
            continue;
        }
        seen[a->action->by_link ? SURVIVORS_ANSWERED_BY_LINK : SURVIVORS_ANSWERED_BY_LOGIN] = true;
        seen[SURVIVORS_SNOOZED] |= a->verb == SNOOZE;
    }
    for (int i = 0; i < SITUATIONS_N; i++)
        j->counts[i] += seen[i];
}

/* Returns whether the host is a survivor that surely fires unsuppressed at a release by time t. */
static bool fires_at_release(const struct story_incident *in, int host,
                             const struct answer *attachment, int t)
{
    if (attachment == NULL || attachment->release_by != t)
        return false;
    for (int u = attachment->release_from - TRANSIT_S; u < t; u++) {
        if ((unsuppressed_at(in, u) & ONE(host)) == 0)
            return false;
    }
    return true;
}

/* Returns the deadline of the next page for a host that is unanswered since `from`. */
static int repeat_deadline(const struct judge *j, int n, int host, int from, int previous)
{
    int site = j->story->incidents[n].sites[host];
    int due = due_at(j, n, host, previous + REPEAT_S, true);
    int restart = release_restarts_at(j->s, site, from - TRANSIT_S, due);

    if (attachment_of(&j->models[n], ONE(host), from) == NULL)
        return page_deadline(j->s, site, due);
    return release_page_deadline(j->s, site, later(due, restart + RELEASE_S));
}

/* Checks a host that must page from `from` until `to`. Returns whether that was long enough. */
static bool check_owed(struct judge *j, int n, int host, int from, int to)
{
    const struct model *m = &j->models[n];
    const struct answer *attachment = attachment_of(m, ONE(host), from);
    int site = j->story->incidents[n].sites[host], since = from;
    bool is_released = fires_at_release(&j->story->incidents[n], host, attachment, from);
    int due = due_at(j, n, host, from, is_released);
    int deadline = attachment != NULL ? release_page_deadline(j->s, site, due)
                                      : page_deadline(j->s, site, due);
    const char *check = attachment == NULL    ? "unanswered"
                        : attachment->expires ? "expiry"
                                              : "survivor";

    if (deadline >= to)
        return false;
    /* If the alert has been paging since an earlier release, its pages repeat. */
    while (since > from - REPEAT_S - IN_FLIGHT_S && since > 0 &&
           (m->surely_answered[since - 1] & ONE(host)) == 0)
        since--;
    while (deadline < to) {
        if (!is_named_between(j, n, ONE(host), since, deadline)) {
            history_violation(j->s, deadline * MS_PER_S, check,
                              "the %s host of A%d is unanswered from %ds, but does not page",
                              host_names[host], n, from);
            break;
        }
        check = "repeat";
        since = deadline + 1;
        deadline = repeat_deadline(j, n, host, from, deadline);
    }
    return true;
}

static void check_host(struct judge *j, int n, int host)
{
    const struct model *m = &j->models[n];
    bool is_counted = false;

    for (int t = 0; t < j->story->end; t++) {
        const struct answer *attachment;
        int from = t;

        while (t < j->story->end && (owed_at(j, n, t) & ONE(host)) != 0)
            t++;
        if (t == from || !check_owed(j, n, host, from, t) || is_counted)
            continue;
        attachment = attachment_of(m, ~0U, from);
        if (attachment != NULL && from < attachment->possible_until)
            j->counts[NEW_ALERTS] += (attachment->possible_hosts & ONE(host)) == 0;
        is_counted = attachment != NULL && (attachment->survivors & ONE(host)) != 0;
        if (is_counted)
            count_survivor(j, n, ONE(host), attachment);
    }
}

/* ---- False pages ---- */

/* Returns the name of the check that forbids a page for which no alert is unanswered. */
static const char *forbidding_check(const struct model *m, const struct page *p)
{
    const struct answer *attachment = attachment_of(m, ~0U, p->t);

    VEC_EACH (&m->answers, const struct answer, a) {
        if (a->verb == TAKE_BACK && a->sure_from <= p->t)
            return "takeback";
    }
    if (attachment == NULL)
        return "answer";
    if (p->t < attachment->release_from)
        return "early";
    if ((p->hosts & attachment->old_hosts) != 0 && (p->hosts & ~attachment->old_hosts) == 0)
        return "old_answer";
    return attachment->survivors == 0 ? "repair" : "answer";
}

/* R13: standby sees an ordinary snooze, at whose end all its alerts page despite old answers. */
static bool is_expiry_on_standby(const struct model *m, const struct page *p, int known)
{
    VEC_EACH (&m->answers, const struct answer, a) {
        int expiry = a->action->t + a->action->duration;

        if (p->from_edge && a->verb == ATTACH && (a->possible_hosts & p->hosts) != 0 &&
            expiry <= p->t && known <= a->possible_until)
            return true;
    }
    return false;
}

static void check_false_pages(struct judge *j, int n)
{
    VEC_EACH (&j->story->pages, const struct page, p) {
        int from = earlier(known_until(j->s, p->t), p->t - IN_FLIGHT_S);

        if (p->subject != n || allowed_between(j, n, from, p->t) != 0)
            continue;
        if (is_expiry_on_standby(&j->models[n], p, from)) {
            j->counts[STANDBY_PAGES_AT_EXPIRY]++;
            continue;
        }
        history_violation(j->s, p->t * MS_PER_S, forbidding_check(&j->models[n], p),
                          "A%d pages for hosts %#x, although no alert is unanswered", n, p->hosts);
        return;
    }
}

/* Counts the situations in which a page was forbidden. Returns whether the release was one. */
static bool count_quiet(struct judge *j, int n, const struct answer *attachment)
{
    const struct story_incident *in = &j->story->incidents[n];
    int by = attachment->release_by, end = j->story->end;
    bool ends_quietly = allowed_between(j, n, known_until(j->s, end - REPEAT_S), end) == 0;
    bool is_quiet = allowed_between(j, n, attachment->release_from, end) == 0;

    VEC_EACH (&j->models[n].answers, const struct answer, a) {
        if (!ends_quietly || (a->sure_hosts & unsuppressed_at(in, end) & ~ONE(HOST_OLD)) == 0)
            continue;
        j->counts[TAKE_BACKS] += a->verb == TAKE_BACK;
        j->counts[ANSWERS_AFTER_RELEASE] += a->verb != TAKE_BACK && a->action->t > by;
    }
    if (!attachment->is_surely_released || by > end - REPEAT_S)
        return false;
    if (ends_quietly && attachment->old_hosts != 0) {
        j->counts[OLD_ANSWERS]++;
        j->counts[OLD_ANSWERS_BESIDE_SURVIVOR] +=
            attachment->survivors != 0 && (attachment->survivors & in->firing[end]) == 0;
    }
    j->counts[QUIET_RELEASES] += is_quiet;
    j->counts[QUIET_RELEASES_WITH_ALERTS] += is_quiet && unsuppressed_at(in, by) != 0;
    return is_quiet;
}

void check_incident_pages(struct judge *j)
{
    unsigned attached = 0, quiet = 0;

    for (int n = 0; n < INCIDENTS; n++) {
        const struct answer *attachment = attachment_of(&j->models[n], ~0U, NEVER);

        for (int host = 0; host < HOSTS; host++)
            check_host(j, n, host);
        check_false_pages(j, n);
        if (attachment == NULL)
            continue;
        j->counts[ATTACHMENTS] += attachment->sure_hosts != 0;
        attached++;
        quiet += count_quiet(j, n, attachment) && !attachment->expires;
    }
    j->counts[QUIET_REPAIRS] += attached > 0 && quiet == attached;
}
