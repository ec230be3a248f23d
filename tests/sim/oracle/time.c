/* Advances the expected state of an incident by one second: shifts, reloads, suppressions and
 * timeouts. The cited rules are in docs/guarantees/rules.md. */
#include "tests/sim/oracle/watch.h"

enum {
    NOTICE_MAX_S = 30,
    OVERRIDE_RETRY_S = 30,
    PEER_ALIVE_S = 25,
    SOURCE_WAIT_S = 10,
    INHIBITION_LINGERS_S = 60,
    STANDBY_HOLD_S = 120, /* A hold lasts at most 10 minutes, so only its beginning is certain. */
};

/* ---- People ---- */

/* Returns the latest reload with this verb, user and team. A zero matches every value. */
static const struct event *reload(const struct watch *w, int verb, int user, int team)
{
    const struct event *found = NULL;

    VEC_EACH (&w->record->events, const struct event, e) {
        if (e->t > w->now)
            break;
        if (e->verb == verb && (user == 0 || e->user == user) && (team == 0 || e->team == team))
            found = e;
    }
    return found;
}

bool is_removed(const struct watch *w, int user)
{
    return reload(w, REMOVE_USER, user, 0) != NULL;
}

/* R7: An override that repeats the schedule's latest one within 30 s is a retry. */
static bool is_override_retry(const struct watch *w, const struct event *e)
{
    for (const struct event *o = e; o-- > w->record->events.v && e->t - o->t <= OVERRIDE_RETRY_S;) {
        if (o->verb == OVERRIDE && o->team == e->team && o->response == ACCEPTED)
            return o->user == e->user && abs(o->span - e->span) <= 1;
    }
    return false;
}

static int find_primary(const struct watch *w, const struct event **ret_cause)
{
    const struct event *role = reload(w, SET_PRIMARY, 0, w->team);
    int first = FIRST_MEMBER(w->team), handoff = w->record->org.handoff;
    int user = role != NULL ? role->user : first + (handoff > 0 && w->now >= handoff);

    VEC_EACH (&w->record->events, const struct event, e) {
        if (e->verb != OVERRIDE || e->team != w->team || e->response != ACCEPTED || role != NULL ||
            w->now < e->t || w->now >= e->t + e->span || is_removed(w, e->user) ||
            is_override_retry(w, e))
            continue;
        user = e->user;
        *ret_cause = e;
    }
    return is_removed(w, user) ? 2 * first + 1 - user : user;
}

static int schedule_changes(const struct watch *w)
{
    int n = w->now == w->record->org.handoff;

    VEC_EACH (&w->record->events, const struct event, e)
        n += (e->verb == OVERRIDE || e->verb == SET_PRIMARY) && e->team == w->team &&
             (e->t == w->now || e->t + e->span == w->now);
    return n;
}

unsigned people_at(const struct watch *w, unsigned levels)
{
    int people[LEVELS] = {[PRIMARY] = w->primary,
                          [SECONDARY] = w->team != TEAM_ROOT ? FIRST_MEMBER(w->team) + 2 : NOBODY,
                          [ROOT] = RITA,
                          [ASSIGNEE] = w->assignee,
                          [ACKNOWLEDGER] = w->ack != NULL ? w->ack->by : NOBODY};
    unsigned set = 0;

    /* M4: The acknowledger goes first only as the assignee or a recipient of the first step.
     * Each step has one user, so a run without an assignee simply begins with its first step. */
    if (w->assignee == NOBODY && (w->level != ACKNOWLEDGER || w->level_at <= w->acknowledged_at))
        people[ACKNOWLEDGER] = NOBODY;
    if (people[ACKNOWLEDGER] != w->assignee &&
        people[ACKNOWLEDGER] != people[w->team != TEAM_ROOT ? PRIMARY : ROOT])
        people[ACKNOWLEDGER] = NOBODY;
    EACH_IN (levels, level)
        set |= ONE(people[level]);
    return set & ~ONE(NOBODY);
}

enum level first_level(const struct watch *w)
{
    return w->assignee != NOBODY ? ASSIGNEE : w->team == TEAM_ROOT ? ROOT : PRIMARY;
}

/* ---- The passage of time ---- */

/* R6: Ends the acknowledgements of removed users. Returns whether none is left. */
static bool remove_acknowledgers(struct watch *w)
{
    const struct event *left = NULL;
    int timeout = w->record->org.ack_timeout;
    unsigned covered = 0, maybe_covered = 0;
    bool any = false;

    for (int user = ANN; user < USERS; user++) {
        const struct event *e = w->acks[user];

        if (e != NULL && is_removed(w, user)) {
            w->acks[user] = NULL;
            any = true;
        } else if (e != NULL) {
            covered |= w->covered_by[user];
            maybe_covered |= w->maybe_covered_by[user];
            left = left == NULL || e > left ? e : left;
        }
    }
    if (!any || left == NULL)
        return any;
    w->ack = left;
    w->maybe_covered |= w->covered & maybe_covered & ~covered;
    w->covered &= covered;
    snoozes_end(w, 0);
    w->is_snoozed = snoozed_alerts(w) != 0;
    if (left->t < w->reopened_at)
        w->reopened_ack_ends = w->reopened_at + REOPEN_WINDOW_S;
    w->ack_ends = timeout > 0 ? left->t + timeout : NEVER;
    return false;
}

static bool has_only_removed_acknowledgers(const struct watch *w)
{
    for (int user = ANN; user < USERS; user++) {
        if (w->acks[user] != NULL && !is_removed(w, user))
            return false;
    }
    return is_removed(w, w->aside.ack->by);
}

/* R8: An incident moves once all nodes that still count as live have the new configuration. */
static bool has_just_lost_node(const struct watch *w)
{
    return w->paths->at[max_i64(0, w->now - PEER_ALIVE_S)].up & ~w->paths->at[w->now].up & GLOBALS;
}

/* R8: Follows the holder and the people behind its steps. */
static void follow_people(struct watch *w)
{
    const struct event *cause = NULL;
    int owner = w->declared.team != TEAM_WEB ? w->declared.team
                : reload(w, MOVE_WEB, 0, 0)  ? TEAM_NET
                                             : TEAM_DB;
    bool is_new = w->team == NO_TEAM,
         moves = !w->is_reassigned && w->declared.verb != CREATE && w->team != owner;
    bool lost_assignee = w->assignee != NOBODY && is_removed(w, w->assignee);
    bool goes_to_root = w->goes_to_root;
    int primary;

    w->team = moves ? owner : w->team;
    w->moved_at = moves && !is_new ? w->now : w->moved_at;
    w->assignee = lost_assignee ? NOBODY : w->assignee;
    /* The incident is triggered while new alerts page the acknowledger. */
    if (moves && w->ack != NULL && w->step.check != NULL && w->new_alerts_at > w->acknowledged_at) {
        set_acknowledgement_aside(w);
        w->ack = NULL;
    }
    /* R6: A removed user's answer has ended, so it does not run out after the current run. */
    if (w->ack == NULL && w->aside.ack != NULL && has_only_removed_acknowledgers(w))
        w->aside.ack = NULL;
    if (w->ack != NULL && remove_acknowledgers(w)) {
        uses(w, FEATURE_RELOADS);
        restart(w, ESCALATES, "acknowledger_removed");
        w->step.senders = GLOBALS; /* R4: Standby does not know the users of the global tier. */
    } else if (((moves && !is_new) ||
                (lost_assignee &&
                 (w->level == NO_LEVEL ||
                  (w->level == ASSIGNEE && !(w->begins <= w->now && other_reading(w)))))) &&
               w->ack == NULL) {
        uses(w, FEATURE_RELOADS);
        restart(w, ESCALATES, moves ? "new_owner" : "successor");
        w->step.due += moves && has_just_lost_node(w) ? PEER_ALIVE_S : 0;
        w->goes_to_root = goes_to_root;
        w->next |= w->team != TEAM_ROOT ? ONE(PRIMARY) : 0; /* The assignee may have been paged. */
        w->step.senders = GLOBALS;                          /* R4: Standby knows no teams. */
    }
    primary = w->team != TEAM_ROOT ? find_primary(w, &cause) : NOBODY;
    /* Either user may have been on call between two changes in the same second. */
    if (w->team != TEAM_ROOT && schedule_changes(w) > 1) {
        EACH_IN (ONE(primary) | 3U << FIRST_MEMBER(w->team), user)
            promise(w, ESCALATES, "", ONE(user), w->now)->is_optional = true;
    }
    if (primary == w->primary)
        return;
    w->former_primary = w->primary;
    w->primary = primary;
    w->primary_since = w->now;
    /* The first step is skipped only while it pages the user who unacknowledged. */
    if (w->level == NO_LEVEL && w->next == ONE(SECONDARY)) {
        w->next |= ONE(PRIMARY);
        allow_page(w, ONE(PRIMARY));
    } else if (w->level == NO_LEVEL && w->cause->verb == UNACK && w->cause->by == primary) {
        w->next |= ONE(SECONDARY);
    }
    if (HAS(w->next, PRIMARY)) /* A page that was waiting for a digest now goes to the successor. */
        w->step.due = (int)max_i64(w->step.due, w->now);
    w->has_new_primary = !w->is_open || w->ack != NULL;
    if (is_new || w->reassigned_at == w->now)
        return;
    uses(w, cause != NULL                      ? FEATURE_OVERRIDES
            : w->now == w->record->org.handoff ? FEATURE_SCHEDULES
                                               : FEATURE_RELOADS);
    /* R8: A request may have left a first step behind whose page was never sent. */
    if (w->ack == NULL && (w->level != NO_LEVEL || w->has_diverged) && w->is_open) {
        struct promise *p = promise(w, ESCALATES, "successor", ONE(primary), w->now);

        p->is_optional =
            HAS(w->paged | w->called, primary) || !HAS(w->paged, w->former_primary) ||
            w->step.check == NULL || w->assignee != NOBODY || w->reopened_at == w->now ||
            (w->request != NULL && w->request->verb == ESCALATE && w->request->by == primary) ||
            (reload(w, SET_PRIMARY, 0, w->team) != NULL && w->last_page[0][primary] != NULL &&
             w->goes_to_root);
        p->cause = cause;
    }
}

static unsigned silenced_alerts(struct watch *w)
{
    unsigned alerts = 0;

    VEC_EACH (&w->record->events, const struct event, e) {
        bool matches = e->incident != 0 ? e->incident == w->declared.incident
                                        : e->team == w->declared.team && w->declared.verb != CREATE;
        unsigned hosts = e->alerts != 0 ? e->alerts : EDGES;

        if (e->t > w->now)
            break;
        if (e->verb != SILENCE || e->response != ACCEPTED || w->now >= e->t + e->span || !matches)
            continue;
        if (e->t == w->now && w->now == max_i64(w->opened_at, w->reopened_at))
            continue; /* The alert may have come first. */
        if (e->t == w->now && w->is_open && other_reading(w))
            continue; /* A page, or the end of the previous silence, may have come first. */
        if (e->nodes & EDGES)
            alerts |= w->declared.verb != CREATE ? hosts & sites_of(e->nodes) : 0;
        else if (e->team == w->team || e->team == TEAM_ROOT)
            alerts |= hosts;
        uses(w, e->nodes & EDGES ? FEATURE_EDGE_SILENCES : FEATURE_GLOBAL_SILENCES);
    }
    return alerts;
}

/* Returns whether a disconnected site, or a connected edge, still reports a resolved alert. */
static bool is_resolve_under_way(const struct watch *w)
{
    if (w->is_open || w->now >= w->resolved_at + UNCONFIRMED_MAX_S)
        return false;
    /* M5: After a missed resolve, the earlier startsAt looks like a replica, which causes doubt. */
    if (w->unseen_gap_at > 0 && w->resolved_at < w->unseen_gap_at + EXPIRES_S &&
        w->now < w->resolved_at + REOPEN_WINDOW_S)
        return true;
    EACH_IN (w->members, a) {
        unsigned site = sites_of(ONE(a));

        if (next_contact(w->paths, site, w->resolved_at) > w->now)
            return true;
        EACH_IN (site & w->paths->at[w->now].connected & (w->declared.once ? EDGES : 0), edge) {
            if (received_at(w->paths, w->posts[a], (int)edge) > w->now)
                return true;
        }
    }
    return false;
}

/* Returns whether a reload has removed all users whom the run has paged. */
static bool has_lost_recipients(const struct watch *w)
{
    EACH_IN (w->paged | w->called, user) {
        if (!is_removed(w, (int)user))
            return false;
    }
    return w->paged != 0;
}

/* R1 and R9: Records whether this incident inhibits its targets. */
static void follow_as_source(struct watch *w)
{
    uint8_t *inhibits = &w->as_source->inhibits[w->now];
    bool is_confirmed = next_contact(w->paths, w->path, w->now) == w->now;
    bool has_responder =
        w->ack != NULL || (w->reached_in_round && w->step.check != NULL && !w->begins_run);
    int first_due = (int)max_i64(w->step.made, group_wait_ends(w));
    bool is_starting = w->level == NO_LEVEL
                           ? w->now <= max_i64(first_due, w->reopened_at) + SOURCE_WAIT_S +
                                           (w->record->org.digests ? DIGEST_S : 0)
                           : w->now <= w->level_at + SOURCE_WAIT_S;
    enum answer answer = w->audible == 0 ? NO
                         : has_responder ? YES
                         : is_starting || ((w->reached || w->called != 0) && w->step.check != NULL)
                             ? MAYBE
                             : NO;

    if (w->lost_at != NEVER || w->doubtful != 0 ||
        (answer == YES && !(w->audible & ~silenced_alerts(w))) ||
        (answer == YES && (!is_confirmed || w->paging == YES) && w->ack != NULL))
        answer = MAYBE;
    /* R11: A removed user is no responder, and an inhibition requires one. */
    if (answer == YES && w->ack == NULL && has_lost_recipients(w))
        answer = MAYBE;
    /* The last step of a policy that stops may have begun without a page that was sent. */
    if (answer == YES && w->ack == NULL && HAS(w->record->org.stops, w->team) &&
        w->begins <= w->now + 1)
        answer = MAYBE;
    /* R9: A policy that stops continues until the page of its resumed step has reached someone. */
    if (answer == NO && w->audible != 0 && w->reached && w->resumed_at > 0 &&
        w->record->org.digests && w->now <= w->resumed_at + DIGEST_S)
        answer = MAYBE;
    /* A silence may have ended just before the resolve. */
    if (answer == NO && inhibits[-1] == NO && w->now == w->resolved_at &&
        w->resolved_while_suppressed && (w->members & ~silenced_alerts(w)) &&
        (w->reached || w->ack != NULL))
        answer = MAYBE;
    /* R1: A resolve or a silence that has not arrived leaves the inhibition unconfirmed. */
    if (answer == NO && inhibits[-1] != NO &&
        (is_resolve_under_way(w) ||
         (w->is_open && w->audible == 0 &&
          next_contact(w->paths, sites_of(w->firing), w->loud_at[SITES]) > w->now)))
        answer = MAYBE;
    if (next_contact(w->paths, w->path, (int)max_i64(0, w->now - UNCONFIRMED_MAX_S)) > w->now)
        answer = NO;
    if (answer == NO && inhibits[-1] == NO)
        return;
    *inhibits = (uint8_t)max_i64(*inhibits, answer);
    /* A source that has reached no one only delays its targets while its own page is under way. */
    if ((answer == NO && w->now != w->resolved_at) ||
        (!w->reached && w->called == 0 && w->ack == NULL && w->next_standby_step < w->now))
        return;
    /* A silence or a reload may have come just before the resolve. */
    bool is_certain = answer == NO && inhibits[-1] == YES && (w->members & ~silenced_alerts(w)) &&
                      !has_lost_recipients(w);

    /* An inhibition outlasts its source. It may also outlast any other reason to end. */
    for (int t = 1; t < INHIBITION_LINGERS_S + SLACK_S && w->now + t <= RUN_MAX_S; t++)
        inhibits[t] = is_certain && t < INHIBITION_LINGERS_S - EARLY_S ? YES : MAYBE;
    w->as_source->path |= w->path;
    w->as_source->features |= w->features;
}

/* M5: Returns whether the suppression has paused the run for longer than reopen_window. */
static bool was_pause_long(struct watch *w, bool is_certain)
{
    int at_most = w->now - (int)max_i64(w->paused_at, w->level_at);
    int at_least = w->now - (int)max_i64(w->paused_at, w->loud_at[SITES]);

    if (is_certain && w->step.check != NULL && !w->begins_run &&
        at_least > REOPEN_WINDOW_S + EARLY_S)
        return true;
    /* A fault can delay the news that the suppression has ended. */
    return (at_most + EARLY_S >= REOPEN_WINDOW_S || is_faulty(w->paths, w->path, w->now, w->now)) &&
           other_reading(w);
}

/* R9: When a suppression ends, the current step is paged, and its delay starts again. */
static void end_suppression(struct watch *w, bool is_certain)
{
    /* R7: A request that outranks the suppression has its own step. */
    if (w->level == NO_LEVEL || !w->is_open || w->outranks ||
        (w->ack != NULL &&
         (w->level != ACKNOWLEDGER || w->step.check == NULL || w->level_at <= w->acknowledged_at)))
        return;
    /* M2: A firing does not join a paused run. A step whose page was not sent may have included it.
     */
    if (w->ack == NULL && w->audible != 0 && !(w->audible & w->named) && w->step.check != NULL &&
        !w->begins_run &&
        ((is_certain && !(w->audible & w->maybe_named) && w->not_before > w->loud_at[SITES]) ||
         other_reading(w))) {
        restart(w, PAGED, "fires_during_pause");
        return;
    }
    if (was_pause_long(w, is_certain)) {
        if (w->ack != NULL)
            set_acknowledgement_aside(w);
        restart(w, ESCALATES, "long_pause_ends");
        return;
    }
    w->may_repeat = true;
    w->resumed_at = w->now;
    allow_page(w, ONE(w->level));
    w->step.due = (int)max_i64(
        w->step.due, w->now + w->record->org.delay[w->level == ROOT ? TEAM_ROOT : w->team]);
    if (!is_certain || w->step.check == NULL)
        return;
    w->repeat_restarts_delay = true;
    /* The next step may have begun before the suppression, without a page that was sent. */
    w->not_before = w->not_before <= w->loud_at[SITES] + 1 ? 0 : w->step.due;
    w->step.due += w->record->org.digests ? DIGEST_S : 0; /* The page itself starts the delay. */
    promise(w, ESCALATES, "suppression_ends", ANYONE, w->now);
}

/* M5: An edge's inhibition ends 60 s after its source. It is certain only if all edges of the site
 * have the source. Returns the alerts that are certainly inhibited. */
static unsigned inhibited_at_edges(const struct watch *w, unsigned *ret_possibly)
{
    unsigned certainly = 0;

    for (int t = (int)max_i64(0, w->now - INHIBITION_LINGERS_S - SLACK_S); t <= w->now; t++) {
        const struct reported *r = &w->cause_reports->at[t];

        *ret_possibly |= sites_of(lasting(w->cause_reports, t) | r->stale);
        EACH_IN (t<w->now && t> w->now - INHIBITION_LINGERS_S + EARLY_S
                     ? lasting(w->cause_reports, t)
                     : 0,
                 a) {
            unsigned site = sites_of(ONE(a));

            if (r->holders[a] == (site & w->record->org.nodes))
                certainly |= site & w->reports->at[t].firing;
        }
    }
    return is_faulty(w->paths, w->path, w->now - DIGEST_S, w->now) ? 0 : certainly;
}

unsigned suppressed_alerts(struct watch *w)
{
    unsigned possibly = 0;
    bool is_target = w->declared.kind >= KIND_SYMPTOM && w->record->org.edge_inhibition;

    return silenced_alerts(w) | (is_target ? inhibited_at_edges(w, &possibly) : 0);
}

static void follow_suppression(struct watch *w)
{
    enum kind kind = w->declared.kind;
    enum answer before = w->suppressed;
    unsigned possibly = 0, suppressed = suppressed_alerts(w);

    w->audible = w->is_open ? w->firing & ~w->dismissed & (w->outranks ? EDGES : ~suppressed) : 0;
    w->history[w->now].suppressed = (uint8_t)suppressed;
    w->history[w->now].audible = (uint8_t)w->audible;
    w->is_low = kind == KIND_LOW || kind == KIND_LOW_SYMPTOM ||
                (kind == KIND_NOISY && reload(w, LOWER_URGENCY, 0, 0));
    w->is_waiting = kind == KIND_OFFICE && w->now < w->record->org.support_begins;
    w->inhibited = kind >= KIND_SYMPTOM && !w->outranks ? w->source->inhibits[w->now] : NO;
    if (w->inhibited == YES && w->source->inhibits[w->now + 1] != YES)
        w->inhibited = MAYBE;
    if (kind >= KIND_SYMPTOM && !w->outranks && w->record->org.edge_inhibition) {
        (void)inhibited_at_edges(w, &possibly);
        w->inhibited = w->audible != 0 && !(w->audible & ~possibly) ? MAYBE : NO;
    }
    w->suppressed =
        w->is_open && (w->audible == 0 || (w->is_waiting && !w->outranks)) ? YES : w->inhibited;
    /* Suppressing a page needs agreement between nodes, and sending one does not. */
    if (w->audible != 0 && w->inhibited == YES &&
        is_faulty(w->paths, w->source->path | w->path, w->now - DIGEST_S, w->now))
        w->suppressed = MAYBE;
    w->may_repeat |= w->suppressed == MAYBE;
    if (w->suppressed != NO && before == NO &&
        !(w->reopened_at == w->now && w->resolved_while_suppressed))
        w->paused_at = w->now;
    if (w->reopened_at == w->now && (w->resolved_while_suppressed || w->repeat_restarts_delay))
        end_suppression(w, false);
    if (w->suppressed != before && before != NO)
        end_suppression(w, w->suppressed == NO &&
                               w->now - max_i64(w->loud_at[SITES], w->reopened_at) > 1 &&
                               !is_faulty(w->paths, w->path, w->loud_at[SITES], w->now));
    if (w->is_low || w->is_waiting)
        uses(w, FEATURE_URGENCY);
    if (w->inhibited == YES)
        w->features |= w->is_open ? ONE(FEATURE_INHIBITION) | w->source->features : 0;
    if (w->is_low && w->high_at == w->now - 1) /* Each contact method has its own digests. */
        w->step.due = (int)max_i64(w->step.due, w->now);
    if (!w->is_low)
        w->high_at = w->now;
    else if (w->high_at == w->now - 1 && w->level != NO_LEVEL && w->ack == NULL &&
             next_levels(w) == 0 && w->step.rule != TRUTHFUL && !w->begins_run && !w->is_retry) {
        if (w->begins <= w->now)
            allow_page(w, w->next);
        w->step.check = NULL;
        w->next = 0;
        /* R8: The announced step was under the previous configuration. */
        for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++)
            p->is_optional |= p->rule == TRUTHFUL && p->people == ANYONE;
    }
    w->inhibited_at = w->inhibited != NO ? w->now : w->inhibited_at;
}

/* M4: A leading `wait` step replaces the usual wait for new firings. M2: After an answer, that wait
 * is at least group_wait. */
int new_firing_wait(const struct watch *w)
{
    const struct organization *org = &w->record->org;

    if (org->wait[w->team] > 0)
        return org->wait[w->team];
    return (int)max_i64(NEW_ALERTS_WAIT_S, w->ack != NULL ? org->group_wait : 0);
}

void promise_spaced_run(struct watch *w, const char *check, unsigned levels)
{
    promise_step(w, PAGED, check, levels, w->now);
    w->step.wait = new_firing_wait(w);
    w->step.wait_step = 0;
    w->step.due = w->step.spaced_until = w->now + w->step.wait; /* follow_spacing() extends it. */
}

int first_start(const struct watch *w, unsigned alerts)
{
    int first = NEVER;

    EACH_IN (alerts, a)
        first = (int)min_i64(first, w->firing_began[a]);
    return first;
}

void end_answer(struct watch *w, unsigned covered)
{
    unsigned expired = expired_alerts(w, covered & w->audible);

    w->cause = w->ack != NULL ? w->ack : w->aside.ack;
    snoozes_end(w, expired);
    /* The answers that cover only other firings remain. */
    w->aside.covered = covered & ~expired_alerts(w, covered) &
                       (snoozed_alerts(w) | (w->last_answered & expired ? 0 : w->last_answered));
    w->aside.ack = w->aside.covered != 0 ? w->cause : NULL;
    w->aside.is_snoozed = snoozed_alerts(w) != 0;
    restart(w, ESCALATES, w->is_snoozed ? "snooze_ends" : "acknowledgement_ends");
}

/* M3: A snooze ends in the second in which a run pages for other firings, which may come first. */
static bool follows_page_for_others(struct watch *w)
{
    if (w->step.check == NULL || w->step.due > w->now || !has_snooze_just_ended(w))
        return false;
    VEC_EACH (&w->record->messages, const struct message, m) {
        if (m->t == w->now && m->is_page && HAS(m->incidents, w->declared.incident))
            return other_reading(w);
    }
    return false;
}

/* Returns whether the run has taken its last step, and has no call left to make. */
static bool has_run_finished(const struct watch *w)
{
    if (w->level == NO_LEVEL || (w->step.check != NULL && !w->begins_run))
        return false;
    return w->now >= w->level_at + (w->is_low ? 0 : w->record->org.call_after);
}

/* Returns whether a run since the last answer has named all unanswered firings, and has finished.
 */
static bool returns_to_finished_run(const struct watch *w)
{
    if (w->level == NO_LEVEL || w->level_at <= w->acknowledged_at)
        return false;
    return next_levels(w) == 0 && !(w->audible & ~w->covered & ~w->named);
}

/* M5: A run that has taken its last step can be paused until that step's delay has passed. */
static bool ends_long_pause_of_last_step(struct watch *w)
{
    int paused_at = w->loud_at[SITES];

    return (w->audible & w->history[w->now - 1].suppressed) &&
           paused_at <= w->level_at + w->record->org.delay[w->team] &&
           w->now + EARLY_S >= paused_at + REOPEN_WINDOW_S && other_reading(w);
}

static void follow_acknowledgement(struct watch *w)
{
    if (w->aside.ack != NULL &&
        (w->ack != NULL || (w->audible != 0 && !(w->audible & ~w->aside.covered)))) {
        /* M3: The earlier answer still covers its firings, unless a fault has hidden its end. */
        if (!(is_faulty(w->paths, w->path, w->aside.ack->t, w->now) && other_reading(w))) {
            w->ack = w->ack != NULL ? w->ack : w->aside.ack;
            w->covered |= w->aside.covered;
            w->is_snoozed |= w->aside.is_snoozed;
        }
        w->aside.ack = NULL;
    }
    /* An answer can also expire while the run for the other firings is paused. */
    if (w->aside.ack != NULL && w->audible == 0 && w->paging != NO && other_reading(w)) {
        w->ack = w->aside.ack;
    }
    EACH_IN (w->audible & w->maybe_covered & ~w->covered, a)
        w->covered |= other_reading(w) ? 0 : ONE(a);
    w->maybe_covered &= ~w->audible;
    if (w->ack != NULL && has_answer_ended(w) && !follows_page_for_others(w)) {
        /* M2: The wait counts from the start of a firing. */
        bool waited = first_start(w, w->audible & ~w->covered) + new_firing_wait(w) <= w->now;

        if (w->step.check != NULL &&
            (w->step.due <= w->now ||
             (waited && spacing_ends(w, w->audible & ~w->covered) <= w->now)))
            allow_page(w, w->next);
        count_unsent_run(w);
        end_answer(w, w->covered);
        if (w->next_standby_step - w->record->org.standby_delay > w->acknowledged_at)
            continue_on_standby(w);
    }
    /* M3: A run for other firings postpones the end of an answer only until it has finished. */
    if (w->ack == NULL && w->aside.ack != NULL && has_run_finished(w) &&
        expired_alerts(w, w->audible & w->aside.covered))
        end_answer(w, w->aside.covered);
    if (w->ack == NULL)
        return;
    if ((w->audible & ~w->covered) == 0) {
        count_unsent_run(w);
        w->step.check = NULL;
    } else if (w->step.check == NULL && returns_to_finished_run(w)) {
        set_acknowledgement_aside(w);
        w->ack = NULL;
        w->is_snoozed = false;
        w->covered = w->maybe_covered = 0;
        if (ends_long_pause_of_last_step(w))
            restart(w, ESCALATES, "long_pause_ends");
    } else if (w->step.check == NULL) {
        w->cause = w->posts[__builtin_ctz(w->audible & ~w->covered)];
        w->cause = w->cause > w->ack ? w->cause : w->ack;
        promise_spaced_run(w, "new_alerts", ONE(ACKNOWLEDGER) | ONE(first_level(w)));
        continue_on_standby(w);
        /* An unanswered run may continue or resume (R9), unless its firings have ended (M4). */
        if (w->level != NO_LEVEL && w->level_at > w->ack->t &&
            w->now <= w->unanswered_at + REOPEN_WINDOW_S + SLACK_S)
            w->next |= next_levels(w) | ONE(w->level);
        else if (!is_faulty(w->paths, w->path, w->opened_at, w->step.due) &&
                 !w->record->org.digests)
            w->not_before = first_start(w, w->members & ~w->covered) + w->step.wait;
        w->step.cause = w->ack;
    } else if (w->level == ACKNOWLEDGER && w->level_at >= w->step.made &&
               (w->now >= w->step.due || people_at(w, ONE(ACKNOWLEDGER)) == 0) &&
               w->suppressed == NO) {
        set_acknowledgement_aside(w);
        restart(w, ESCALATES, "new_alerts_unanswered");
        w->paged = ONE(w->aside.ack->by);
    }
}

/* R4: Returns whether the global tier had the time to tell the site to hold these alerts. */
static bool is_held(struct watch *w, int site)
{
    int told_at = w->now;

    if (w->outranks || !(w->is_low || w->is_waiting || (w->inhibited == YES && w->audible != 0)) ||
        !w->is_open) {
        w->held_since = w->now;
        return false;
    }
    while (told_at > w->held_since + SLACK_S &&
           is_faulty(w->paths, OF_SITE(site), told_at, told_at))
        told_at--;
    EACH_IN (w->audible &OF_SITE(site), a) {
        int received = NEVER;

        EACH_IN (OF_SITE(site) & w->record->org.nodes, edge)
            received = (int)min_i64(received, w->paths->at[w->now].connected & OF_SITE(site)
                                                  ? w->posts[a]->t
                                                  : received_at(w->paths, w->posts[a], (int)edge));
        if (received + SLACK_S >= told_at)
            return false;
    }
    return told_at > w->held_since + SLACK_S &&
           (w->inhibited != YES || w->now < told_at + STANDBY_HOLD_S);
}

void expect_second(struct watch *w)
{
    unsigned unanswered, in_doubt = w->declared.pair ? w->reports->at[w->now].in_doubt : 0;
    enum answer before = w->paging;

    follow_people(w);
    follow_doubt(w);
    follow_bystanders(w);
    if (w->team == NO_TEAM) /* A new incident has opened. */
        follow_people(w);
    follow_suppression(w);
    follow_retry(w);
    follow_acknowledgement(w);
    follow_unnamed(w);
    if (w->firing & ~w->doubtful & ~in_doubt & (w->is_open ? EDGES : ~w->bystanders))
        w->last_firing_at = w->now;
    if (w->firing & ~w->dismissed & ~w->bystanders & ~w->covered)
        w->unanswered_at = w->now;
    unanswered = w->audible & ~w->covered;
    w->paging = unanswered == 0 || w->suppressed == YES                                  ? NO
                : w->suppressed == MAYBE || (unanswered & ~w->doubtful & ~in_doubt) == 0 ? MAYBE
                                                                                         : YES;
    follow_group_wait(w);
    if (w->paging != NO)
        w->loud_at[SITES] = w->now;
    for (int site = 0; site < SITES; site++) {
        if (!is_held(w, site) && (unanswered & ~w->covered_on_standby & OF_SITE(site)))
            w->loud_at[site] = w->now;
    }
    /* M6: Standby sets the pace only until the reconnect. It never postpones the team's step. */
    if ((w->level != NO_LEVEL ||
         w->step.made == w->next_standby_step - w->record->org.standby_delay) &&
        (w->step.senders & EDGES) &&
        next_contact(w->paths, sites_of(w->audible & ~w->covered), w->now) > w->now)
        continue_on_standby(w);
    if (w->paging == NO && before != NO) {
        w->quiet = MET;
        judge(w, QUIET, "", NOBODY, MET);
    }
    if (w->as_source != NULL)
        follow_as_source(w);
    for (int user = 0; user < 2 * USERS && w->now == w->resolved_at && !w->is_open; user++) {
        const struct message *m = w->last_page[user / USERS][user % USERS];
        struct promise *p;
        bool is_flapping;

        if (m == NULL)
            continue;
        is_flapping = w->is_flapping || w->unseen_gap_at > 0 ||
                      (w->missed_end > 0 && w->missed_end + REOPEN_WINDOW_S > w->opened_at) ||
                      (m->node < G1 && w->standby_flaps[m->node / 2]);
        p = promise(w, ENDS,
                    m->t <= max_i64(w->reassigned_at, w->moved_at) ? "former_holder_not_notified"
                                                                   : "not_notified",
                    ONE(m->to),
                    w->now + (is_flapping ? REOPEN_WINDOW_S : 0) + NOTICE_MAX_S - SLACK_S);
        p->what = A_NOTICE;
        p->wait = NOTICE_DUE_S;
        /* A standby incident that spans two teams resolves with the last of their alerts. */
        p->is_optional = m->method == BY_STANDBY && w->declared.twin != 0;
        p->senders = m->node < G1 ? sites_of(ONE(m->node)) : GLOBALS;
        p->basis =
            (struct event){.t = m->t, .incident = w->declared.incident, .nodes = ONE(m->node)};
    }
}
