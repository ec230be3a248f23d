/* The promise checker. A firing that lasts must be named by a delivered page within its configured
 * and documented waits plus two minutes (M2), unless an answer covers it (M3) or it is suppressed.
 * Time without a working path or provider does not count.
 *
 * It follows no policy and shares no state with the oracle, so it judges every firing of a run. */
#include "tests/sim/oracle/reports.h"

enum {
    GRACE_S = 120,
    SETTLE_S = 60, /* A path must have worked for this long, which covers every failover. */
    MARGIN_S = 3,  /* For rounding and transit. */
    DIGEST_S = 60,
    NOTICE_DUE_S = 15,
    NEW_ALERTS_WAIT_S = 30,
    NEW_ALERTS_INTERVAL_S = 300,
    NEW_ALERTS_INTERVAL_MAX_S = 3600,
    LASTING_S = 240,
    INHIBITION_LINGERS_S = 60,
    UNCONFIRMED_MAX_S = 600,
};

enum tier { NO_TIER, GLOBAL_TIER, STANDBY_TIER };

struct firing {
    int began;        /* 0 if the alert has no firing. */
    int seen_at;      /* The last second before its gap. */
    int forwarded_at; /* When it could first reach the global tier, or 0. */
    int starts;       /* The startsAt of its latest post. */
    int returned_at;  /* The end of its last gap that was not in doubt. */
    int absent_at;    /* The last second of any gap. */
    int covered_until;
    int waited; /* The seconds in which it could have been named. */
    enum tier tier;
    int tier_since;
    bool is_waiting; /* The current second counts. */
    bool is_named, is_forced, has_failed;
};

/* What an incident remembers until it has been resolved for reopen_window. */
struct occurrence {
    unsigned sites;
    int snoozed_until[ALERTS];
    int spacing, spaced_at; /* The least time between pages about new alerts, and its start. */
    int paged_at, answered_at;
    int stranded_at; /* The last second after a page at which no named firing was left. */
    bool is_flapping, was_paged, was_answered, was_requested;
};

struct checker {
    const struct record *record;
    const struct paths *paths;
    const struct event *declared;
    const struct reports *reports, *cause;
    struct verdict *verdict;
    int now, margin;
    struct firing firings[ALERTS];
    struct occurrence is;
    int firing_at, open_at; /* The last seconds with a firing alert, and with a possible one. */
    int silenced_until[ALERTS], inhibited_until[SITES], held_until[SITES], cause_at[SITES];
    unsigned witnesses[SITES]; /* The edges that can report the end of the source. */
    int left_out_from[ALERTS], left_out_until[ALERTS]; /* A silence applies for every holder. */
    bool is_resolved;                                  /* Silenced alerts may still be firing. */
    unsigned teams;                                    /* The teams that have held the incident. */
    unsigned sent_to[ALERTS]; /* The edges to which a sender posts the alert, while it fires. */
    unsigned keyless; /* The edges that have not connected since they lost their databases. */
    bool is_low;
};

/* ---- Suppressed alerts (M9) ---- */

/* Returns the alerts that a silence or an inhibition may suppress. */
static unsigned maybe_suppressed(const struct checker *c)
{
    unsigned alerts = 0;

    for (int a = 0; a < ALERTS; a++) {
        bool is_symptom = c->declared->kind >= KIND_SYMPTOM || HAS(c->declared->symptoms, a);

        if (c->now < c->silenced_until[a] || (is_symptom && c->now < c->inhibited_until[a / 2]))
            alerts |= ONE(a);
    }
    return alerts;
}

/* Returns the alerts that all nodes know to be silenced, and that no request can concern. */
static unsigned left_out(const struct checker *c)
{
    unsigned alerts = 0;

    for (int a = 0; a < ALERTS; a++)
        alerts |= c->now >= c->left_out_from[a] && c->now < c->left_out_until[a] ? ONE(a) : 0;
    if (alerts == 0 || c->is.was_requested)
        return 0;
    return is_faulty(c->paths, EDGES, c->now - EXPIRES_S, c->now) ? 0 : alerts;
}

static void silence(struct checker *c, const struct event *e)
{
    unsigned alerts =
        (e->nodes & EDGES ? sites_of(e->nodes) : EDGES) & (e->alerts != 0 ? e->alerts : EDGES);
    bool is_certain = e->response == ACCEPTED && ((e->nodes & EDGES) || e->team == TEAM_ROOT);

    EACH_IN (alerts, a) {
        c->silenced_until[a] = (int)max_i64(c->silenced_until[a], e->t + e->span);
        if (!is_certain || c->declared->verb == CREATE)
            continue;
        if (c->now >= c->left_out_until[a])
            c->left_out_from[a] = c->now + c->margin;
        c->left_out_until[a] = (int)max_i64(c->left_out_until[a], e->t + e->span - c->margin);
    }
}

/* The incident resolves with its last unsuppressed alert. Returns whether it may be open. */
static bool follow_state(struct checker *c)
{
    unsigned alerts = lasting(c->reports, c->now) | c->reports->at[c->now].stale;
    unsigned ended = c->reports->at[c->now - 1].firing & ~alerts;

    if (alerts & ~left_out(c))
        c->is_resolved = false;
    else if (ended & ~maybe_suppressed(c))
        c->is_resolved = true;
    EACH_IN (alerts, a)
        c->is_resolved &= !c->firings[a].is_forced;
    return alerts != 0 && !c->is_resolved;
}

/* ---- Firings (M1) ---- */

/* Returns whether the resolved notification is certainly due. A fault can hide a resolve. */
static bool is_notice_due(const struct checker *c)
{
    return !c->is.is_flapping && c->now - c->open_at > NOTICE_DUE_S + c->margin &&
           !is_faulty(c->paths, c->is.sites, c->open_at - EXPIRES_S, c->now);
}

/* A global node still accepts alerts for up to this long after it is told to stop. */
#define SHUTDOWN_S 12

static bool may_forward(const struct checker *c, int alert)
{
    const struct second *now = &c->paths->at[c->now];
    unsigned edges = now->connected | now->congested;

    VEC_EACH (&c->record->events, const struct event, e) {
        if (e->verb != STOP || (e->nodes & GLOBALS) == 0 || e->t == 0)
            continue;
        if (e->t <= c->now && c->now <= e->t + SHUTDOWN_S)
            edges |= c->paths->at[e->t - 1].connected;
    }
    return (edges & sites_of(ONE(alert))) != 0;
}

static void follow_firings(struct checker *c)
{
    const struct reported *r = &c->reports->at[c->now];
    bool is_open = follow_state(c);

    if (c->now - c->open_at > REOPEN_WINDOW_S + c->margin &&
        !is_faulty(c->paths, c->is.sites, c->now - REOPEN_WINDOW_S, c->now)) {
        c->is = (struct occurrence){0};
        memset(c->firings, 0, sizeof(c->firings));
        c->is_resolved = false; /* M9: The suppressed alerts open the next incident. */
    }
    c->is.is_flapping |= is_open && r->firing != 0 && c->is.sites != 0 &&
                         c->now - c->firing_at >= NOTICE_DUE_S - c->margin;
    if (is_notice_due(c))
        c->is.spacing = 0; /* M2 */
    for (int a = 0; a < ALERTS; a++) {
        struct firing *f = &c->firings[a];

        if (c->now - f->seen_at > REOPEN_WINDOW_S + c->margin || is_notice_due(c) ||
            (HAS(r->started, a) && (c->declared->churn || (c->declared->once && f->is_forced))))
            *f = (struct firing){0};
        /* M1: A recurrence is new once the doubt has ended, unless a page or an answer followed it.
         */
        if (HAS(r->renewed, a) && max_i64(c->is.paged_at, c->is.answered_at) <= f->absent_at &&
            !is_faulty(c->paths, c->is.sites, c->now - EXPIRES_S, c->now))
            *f = (struct firing){0};
        if (f->began == 0 && HAS(r->firing, a))
            *f = (struct firing){.began = c->now, .covered_until = c->is.snoozed_until[a]};
        f->absent_at = HAS(r->firing, a) ? f->absent_at : c->now;
        /* M1: An alert does not resolve because the edges that receive it are down. */
        if (HAS(r->firing | r->stale, a) ||
            (c->sent_to[a] != 0 && !(c->paths->at[c->now].up & c->sent_to[a])))
            f->seen_at = c->now;
        if (f->forwarded_at == 0 && (r->holders[a] & GLOBALS || may_forward(c, a)))
            f->forwarded_at = c->now;
    }
    c->is.sites |= sites_of(r->firing);
    c->firing_at = r->firing & ~maybe_suppressed(c) ? c->now : c->firing_at;
    c->open_at = is_open ? c->now : c->open_at;
}

/* ---- Answers (M3) ---- */

/* A digest lists no alerts. It counts those of the sites that it names, and a call names no sites.
 */
static bool contains(const struct checker *c, const struct message *m, int alert)
{
    int i = c->declared->incident;

    if (c->declared->churn && !m->is_digest)
        return m->starts[i][alert] == c->firings[alert].starts;
    return HAS(m->alerts[i], alert) || c->declared->verb == CREATE ||
           (m->is_digest && (m->method == BY_CALL || HAS(m->sites[i], alert / 2)));
}

static bool covers(const struct checker *c, const struct event *e, int alert)
{
    const struct firing *f = &c->firings[alert];
    const struct message *m;
    unsigned unsuppressed =
        c->reports->at[c->now - 1].firing & c->reports->at[c->now].firing & ~maybe_suppressed(c);

    if (f->began == 0 || f->forwarded_at == 0)
        return false;
    EACH_IN (HAS(left_out(c), alert) && e->verb != FORCE_RESOLVE && e->verb != ANSWER ? unsuppressed
                                                                                      : 0,
             a) {
        if (!c->firings[a].is_forced)
            return false; /* M9 */
    }
    if (e->verb != ANSWER)
        return true;
    m = page_behind(c->record, &c->record->messages.v[e->message], c->declared->incident);
    return m->node >= G1 && m->is_page && f->began <= m->t && contains(c, m, alert);
}

static void answer(struct checker *c, const struct event *e)
{
    int span = e->span > 0 ? e->span : e->verb == FORCE_RESOLVE ? 0 : c->record->org.ack_timeout;

    c->is.was_answered = true;
    c->is.answered_at = c->now;
    for (int a = 0; a < ALERTS; a++) {
        struct firing *f = &c->firings[a];

        f->waited = 0; /* The answer ends the run, so an uncovered firing waits for a new one. */
                       /* R6: ack_timeout counts from the newest answer. */
        if (!covers(c, e, a) && f->covered_until <= c->now)
            continue;
        f->covered_until = (int)max_i64(f->covered_until, span > 0 ? c->now + span : NEVER);
        f->is_forced |= e->verb == FORCE_RESOLVE;
        if (e->span > 0 && !c->declared->churn) /* M3: A later snooze may only extend it. */
            c->is.snoozed_until[a] = (int)max_i64(c->is.snoozed_until[a], c->now + span);
    }
}

/* A request ends all acknowledgements and snoozes, unless a fault may have hidden it. */
static void restart(struct checker *c, const struct event *e)
{
    c->teams |= ONE(e->team);
    for (int a = 0; a < ALERTS; a++) {
        c->firings[a].waited = 0;
        if (e->response == ACCEPTED && !c->firings[a].is_forced &&
            !is_faulty(c->paths, c->is.sites, c->now, c->now))
            c->firings[a].covered_until = c->is.snoozed_until[a] = 0;
    }
}

static void on_event(struct checker *c, const struct event *e)
{
    const struct message *m = e->verb == ANSWER ? &c->record->messages.v[e->message] : NULL;
    bool is_own = m != NULL ? HAS(m->subjects | m->earlier, c->declared->incident)
                            : e->incident == c->declared->incident;

    EACH_IN (is_own && (e->verb == FIRE || e->verb == RESOLVE) ? e->alerts : 0, a)
        c->sent_to[a] = e->verb == FIRE ? c->sent_to[a] | (e->nodes & sites_of(ONE(a))) : 0;
    if (e->response > ACCEPTED)
        return;
    if (is_own && e->verb == FIRE)
        c->firings[__builtin_ctz(e->alerts)].starts = e->starts;
    c->is.was_requested |= is_own && e->verb >= ESCALATE && e->verb <= RESPONDER;
    c->is_low |= e->verb == LOWER_URGENCY && c->declared->kind == KIND_NOISY;
    if (e->verb == SILENCE && (is_own || (e->incident == 0 && e->team == c->declared->team))) {
        silence(c, e);
    } else if (is_own && ((e->verb >= ACK && e->verb <= SNOOZE) || e->verb == FORCE_RESOLVE)) {
        answer(c, e);
    } else if (is_own ? e->verb >= UNACK && e->verb <= REASSIGN
                      : e->verb == MOVE_WEB && c->declared->team == TEAM_WEB) {
        restart(c, e);
    }
}

/* ---- Pages (M2) ---- */

static bool names(const struct checker *c, const struct message *m, int alert)
{
    return !HAS(left_out(c), alert) && contains(c, m, alert); /* M9 */
}

/* Returns whether a new firing may follow an answer or a finished run. */
static bool is_spaced(const struct checker *c)
{
    return c->is.was_answered ||
           (c->is.was_paged && (c->is_low || (c->teams & c->record->org.stops)));
}

static void on_message(struct checker *c, const struct message *m)
{
    /* M2: A page also counts for the spacing if no named firing was left. */
    bool has_news = false, is_extra = c->is.was_paged && c->now <= c->is.stranded_at + DIGEST_S;

    for (int a = 0; a < ALERTS; a++) {
        struct firing *f = &c->firings[a];

        if (!m->is_page) { /* The resolved notification ends the firings. */
            c->is.is_flapping |= c->open_at == c->now;
            if (m->node >= G1 && !f->is_forced && c->now - c->open_at >= NOTICE_DUE_S)
                *f = (struct firing){0};
        } else if (f->began != 0 && !f->is_named && names(c, m, a) && m->delivery == DELIVERED) {
            f->is_named = has_news = true;
            if (!f->has_failed)
                count(c->verdict, NAMED, is_faulty(c->paths, c->is.sites, f->began, c->now), MET);
        } else if (!f->is_waiting || names(c, m, a)) {
            f->waited = 0; /* This page could not tell anyone of it, so it waits for the next. */
        }
    }
    if (has_news && (is_spaced(c) || is_extra)) {
        c->is.spacing = (int)min_i64(NEW_ALERTS_INTERVAL_MAX_S,
                                     max_i64(NEW_ALERTS_INTERVAL_S, 2L * c->is.spacing));
        c->is.spaced_at = c->now;
    }
    c->is.was_paged |= m->is_page;
    c->is.paged_at = m->is_page ? c->now : c->is.paged_at;
}

/* M2: A firing counts as new if it returns from a gap and lasts for reopen_window without a page.
 */
static void follow_named(struct checker *c)
{
    const struct reported *r = &c->reports->at[c->now];
    unsigned returned = r->firing & ~(r[-1].firing | r[-1].in_doubt | r[-1].stale), named = 0;

    EACH_IN (r->firing, a) {
        struct firing *f = &c->firings[a];

        f->returned_at = HAS(returned, a) ? c->now : f->returned_at;
        named |= f->is_named ? ONE(a) : 0;
        if (!f->is_named || c->is.was_answered || c->now != f->returned_at + REOPEN_WINDOW_S)
            continue;
        if (c->is.paged_at < f->returned_at && !is_faulty(c->paths, c->is.sites, f->began, c->now))
            f->is_named = false;
        f->waited = 0;
    }
    if (c->is.was_paged && !(named & ~maybe_suppressed(c)))
        c->is.stranded_at = c->now;
}

/* ---- Waiting ---- */

/* M5 and R1: An inhibition outlasts its source, and for longer if it cannot be confirmed. */
static void follow_inhibition(struct checker *c)
{
    const struct reported *r = &c->cause->at[c->now];
    unsigned connected = c->paths->at[c->now].connected,
             sources = sites_of(r->firing | r->stale | r->in_doubt);

    for (int site = 0; site < SITES; site++) {
        /* If no edge has accepted the resolve, only an edge that had the source can end it. */
        EACH_IN ((r->firing | r->stale | r->in_doubt) & OF_SITE(site), a)
            c->witnesses[site] = r->reporters[a] != 0 ? r->reporters[a] : OF_SITE(site);
        if (sources & OF_SITE(site))
            c->cause_at[site] = c->now;
        else if (connected & c->witnesses[site])
            c->cause_at[site] = 0;
        else if (c->cause_at[site] != 0 && c->now < c->cause_at[site] + UNCONFIRMED_MAX_S)
            sources |= OF_SITE(site);
    }
    for (int site = 0; site < SITES; site++) {
        if (sources & (c->record->org.edge_inhibition ? OF_SITE(site) : EDGES))
            c->inhibited_until[site] = c->now + INHIBITION_LINGERS_S;
        if ((connected & OF_SITE(site)) == (c->record->org.nodes & OF_SITE(site)))
            c->held_until[site] = 0;
        if (c->now < c->inhibited_until[site] && (connected & OF_SITE(site)) &&
            !c->record->org.edge_inhibition)
            c->held_until[site] = c->now + UNCONFIRMED_MAX_S;
    }
}

static bool is_suppressed(const struct checker *c, int alert)
{
    return HAS(maybe_suppressed(c), alert) ||
           (c->declared->kind == KIND_OFFICE && c->now < c->record->org.support_begins);
}

/* Returns the tier that has a working path from the alert to a provider. */
static enum tier tier_of(const struct checker *c, int alert)
{
    const struct second *s = &c->paths->at[c->now];
    unsigned holders = c->reports->at[c->now].holders[alert] & s->up;

    if (s->no_provider)
        return NO_TIER;
    if (holders & (s->connected | GLOBALS))
        return GLOBAL_TIER;
    if (c->record->org.standby_user == NOBODY || c->is_low || c->now < c->held_until[alert / 2])
        return NO_TIER; /* R4 */
    return holders & ~c->keyless & ~s->congested ? STANDBY_TIER : NO_TIER;
}

/* M2: Only an incident's first page waits, at the same time as a leading `wait` step. */
static bool has_group_wait(const struct checker *c)
{
    if (c->declared->once || c->declared->verb == CREATE)
        return false;
    return !c->is.was_paged && !c->is.was_answered && !c->is.was_requested;
}

/* Returns the sum of the configured and documented waits. */
static int allowed_wait(const struct checker *c, enum tier tier)
{
    const struct organization *org = &c->record->org;
    int step = 0, wait = 0;

    EACH_IN (c->teams, team)
        wait = (int)max_i64(wait, org->wait[team]);
    if (tier == GLOBAL_TIER && has_group_wait(c))
        wait = (int)max_i64(wait, org->group_wait);
    EACH_IN (c->is.was_paged ? c->teams : 0, team)
        step = (int)max_i64(step, max_i64(org->delay[team], org->standby_delay));
    /* On standby, twins share their steps and the spacing of their pages. */
    if (tier == STANDBY_TIER && c->declared->twin != 0)
        step = (int)max_i64(org->standby_delay, NEW_ALERTS_INTERVAL_S);
    /* M4: A leading `wait` step replaces the wait for new firings. */
    return (int)max_i64(wait, is_spaced(c) ? NEW_ALERTS_WAIT_S : 0) + step +
           (org->digests ? DIGEST_S : 0);
}

/* M2: A firing waits for the spacing only until it has lasted for 4 minutes without a gap. */
static bool waits_for_spacing(const struct checker *c, const struct firing *f)
{
    return is_spaced(c) && c->now < c->is.spaced_at + c->is.spacing &&
           c->now < max_i64(f->began, f->returned_at) + LASTING_S;
}

static void judge_firing(struct checker *c, int alert)
{
    struct firing *f = &c->firings[alert];
    enum tier tier = tier_of(c, alert);
    bool is_owed = c->now >= f->covered_until && !is_suppressed(c, alert);

    if (f->began == 0 || f->is_named || f->has_failed)
        return;
    f->tier_since = tier == f->tier ? f->tier_since : c->now;
    f->tier = tier;
    f->is_waiting = is_owed && tier != NO_TIER && HAS(c->reports->at[c->now].firing, alert);
    f->waited = is_owed && !waits_for_spacing(c, f) ? f->waited + f->is_waiting : 0;
    f->has_failed = f->is_waiting && f->waited > allowed_wait(c, tier) + GRACE_S &&
                    c->now - f->tier_since > SETTLE_S;
    if (f->has_failed)
        fail(c->verdict,
             (struct failure){NAMED,
                              c->is.was_answered ? "after_answer"
                              : c->is.was_paged  ? "after_page"
                                                 : "first_page",
                              c->now, c->declared->incident, NOBODY},
             is_faulty(c->paths, c->is.sites, f->began, c->now));
}

static void judge_incident(struct checker *c)
{
    const struct record *r = c->record;
    size_t event = 0, message = 0;

    c->teams = ONE(TEAM_ROOT) | (c->declared->team == TEAM_WEB ? ONE(TEAM_DB) | ONE(TEAM_NET)
                                                               : ONE(c->declared->team));
    c->is_low = c->declared->kind == KIND_LOW || c->declared->kind == KIND_LOW_SYMPTOM;
    c->margin = MARGIN_S + 2 * r->org.skew;
    for (c->now = 1; c->now <= r->end; c->now++) {
        c->keyless = (c->keyless | c->paths->at[c->now].wiped) & ~c->paths->at[c->now].connected;
        follow_firings(c);
        if (c->declared->kind >= KIND_SYMPTOM || c->declared->symptoms != 0)
            follow_inhibition(c);
        follow_named(c);
        for (; event < r->events.n && r->events.v[event].t <= c->now; event++)
            on_event(c, &r->events.v[event]);
        for (; message < r->messages.n && r->messages.v[message].t <= c->now; message++) {
            if (HAS(r->messages.v[message].incidents, c->declared->incident))
                on_message(c, &r->messages.v[message]);
        }
        for (int alert = 0; alert < ALERTS; alert++)
            judge_firing(c, alert);
    }
}

void named_judge(const struct record *r, struct verdict *v)
{
    struct paths *paths = paths_new(r);
    struct reports *cause = reports_of_cause(paths);

    VEC_EACH (&r->events, const struct event, e) {
        if (e->verb == DECLARE || e->verb == CREATE) {
            struct reports *reports = reports_new(paths, e);

            judge_incident(&(struct checker){.record = r,
                                             .paths = paths,
                                             .declared = e,
                                             .reports = reports,
                                             .cause = cause,
                                             .verdict = v});
            free(reports);
        }
    }
    free(cause);
    free(paths);
}
