/* Derives the expected state of an incident from what senders and users did. R1 to R9 are the rules
 * in README.md. */
#include "tests/sim/oracle/watch.h"

enum {

    RETRY_S = 10,
    ENDED_FIRING = ONE(ALERTS), /* In a set of answered alerts, it stands for no current firing. */
};

void uses(struct watch *w, enum feature f)
{
    w->features |= w->is_open ? ONE(f) : 0;
}

/* ---- Acknowledgements and requests ---- */

/* Allows a page to the users at these levels, because it may already be waiting for a digest. */
void allow_page(struct watch *w, unsigned levels)
{
    EACH_IN (people_at(w, levels), user)
        promise(w, ESCALATES, "", ONE(user), w->now)->is_optional = true;
}

void set_acknowledgement_aside(struct watch *w)
{
    w->aside.ack = w->ack;
    w->aside.covered = w->covered | w->maybe_covered;
    w->aside.is_snoozed = w->is_snoozed;
}

void restart(struct watch *w, enum rule rule, const char *check)
{
    w->ack = NULL;
    w->is_snoozed = w->reached_in_round = w->goes_to_root = false;
    w->covered = w->maybe_covered = w->covered_on_standby = w->paged = w->called = 0;
    w->level = w->policy_level = w->retried = NO_LEVEL;
    w->reached_users = 0;
    w->round = 0;
    for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++)
        p->is_optional |= p->what == A_CALL && !p->is_requested; /* The rules start again. */
    promise_step(w, rule, check, ONE(first_level(w)), w->now);
}

/* An escalation on standby keeps its pace, because it cannot know that the global tier has
 * restarted the policy. */
void continue_on_standby(struct watch *w)
{
    unsigned alerts =
        w->audible != 0 && w->opened_at < w->now ? w->audible : w->firing & ~w->dismissed;
    int contact = next_contact(w->paths, sites_of(alerts), w->now);

    w->step.due = (int)max_i64(w->step.due, min_i64(contact, w->next_standby_step));
}

/* M3: A link or a digest answers its own message. Any other call answers the latest page. */
static const struct message *answered_message(const struct watch *w, const struct event *e)
{
    const struct message *m = w->record->messages.v + e->message, *latest = m;

    VEC_EACH (&w->record->messages, const struct message, o) {
        if (o > m && o->t <= e->t && o->to == m->to && o->delivery == DELIVERED &&
            (o->node < G1) == (m->node < G1) &&
            HAS(o->subjects & (m->incidents | m->earlier), w->declared.incident) &&
            (o->is_page || o->incidents == 0))
            latest = o;
    }
    return e->by_call && !m->is_digest ? latest : m;
}

unsigned named_by_request(const struct watch *w, int t)
{
    unsigned alerts = w->history[t].audible;

    return alerts & ~w->history[t].suppressed ? 0 : alerts;
}

/* R5: Returns the alerts that an answer covers in this incident. */
static unsigned answered_alerts(struct watch *w, const struct message *m)
{
    int changed_at = (int)max_i64(w->first_firing_at - 1, w->reassigned_at);
    unsigned alerts;

    if (!HAS(m->subjects | m->earlier, w->declared.incident))
        return 0;
    m = page_behind(w->record, m, w->declared.incident);
    alerts = m->alerts[w->declared.incident];
    if (changed_at > m->t + 1 || (w->renewed_at > m->t && !is_unaware(w, m->node)) ||
        (changed_at >= m->t && changed_at > w->opened_at && other_reading(w)))
        return 0;
    EACH_IN (m->is_digest || !m->is_page || w->declared.verb == CREATE ? w->members : 0, a) {
        if (w->posts[a]->verb == RESOLVE && received_at(w->paths, w->posts[a], m->node) < m->t)
            continue; /* A digest counts only the firing alerts. */
        if ((w->posts[a]->t > m->t &&
             HAS(lasting(w->reports, m->t - 1) | lasting(w->reports, m->t), a)) ||
            received_at(w->paths, w->posts[a], m->node) < m->t ||
            (w->posts[a]->t <= m->t && !other_reading(w)) || w->declared.verb == CREATE)
            alerts |= ONE(a);
    }
    /* M3: The edges report the end of a silence one after another, so a digest of that second may
     * not count all of its alerts. */
    EACH_IN (m->is_digest ? alerts & w->history[m->t - 1].suppressed & ~w->history[m->t].suppressed
                          : 0,
             a)
        alerts &= other_reading(w) ? ~ONE(a) : EDGES;
    /* M9: Only a requested page stands for the suppressed firings. */
    EACH_IN (w->history[m->t].suppressed, a) {
        if (HAS(named_by_request(w, m->t), a))
            alerts |= m->node >= G1 ? ONE(a) : 0;
        else if (HAS(alerts & ~m->alerts[w->declared.incident], a) &&
                 !(is_faulty(w->paths, w->path, m->t, m->t) && other_reading(w)))
            alerts &= ~ONE(a);
    }
    /* M4: An answer for an earlier firing of the alert covers nothing, but ends its run. */
    EACH_IN (alerts, a) {
        if (w->firing_began[a] > m->t)
            alerts = (alerts & ~ONE(a)) | (m->node >= G1 && !m->is_digest ? ENDED_FIRING : 0);
    }
    uses(w, FEATURE_REPLIES);
    return alerts;
}

/* R4: Returns whether an acknowledgement on standby also stops the team's escalation. */
static bool counts_for_team(struct watch *w, const struct event *e, const struct message *m)
{
    bool is_shared = !m->is_digest && __builtin_popcount(m->incidents) > 1;
    bool has_changed = false;

    /* A resolve or a reassignment may have left the standby incident to a single team. */
    VEC_EACH (&w->paths->record->events, const struct event, o)
        has_changed |=
            o->t <= e->t && HAS(m->incidents, o->incident) &&
            (o->verb == REASSIGN ? o->team != NO_TEAM
                                 : (o->verb == RESOLVE || o->verb == FORCE_RESOLVE) &&
                                       o->incident != w->declared.incident && o->t >= m->t);
    is_shared = is_shared && !(has_changed && other_reading(w));

    return !is_removed(w, e->by) && (!is_shared || (e->by - ANN) / 3 == w->team - TEAM_DB);
}

/* Returns whether a concurrent change at another node takes precedence over the action. */
static bool is_overtaken(struct watch *w, const struct event *e)
{
    if (!is_unaware(w, __builtin_ctz(e->nodes)) || !other_reading(w))
        return false;
    judge(w, TRUTHFUL, "", e->by, PAGER_UNAWARE);
    return true;
}

/* M2: A run counts for the spacing even if its page was still waiting for a digest. */
void count_unsent_run(struct watch *w)
{
    if (w->step.check != NULL && w->step.wait > 0 && w->step.due <= w->now &&
        w->record->org.digests && other_reading(w))
        count_spaced_run(w);
}

static bool lacks_alert(const struct watch *w, int node)
{
    EACH_IN (w->audible, a) {
        if (received_at(w->paths, w->posts[a], node) > w->now)
            return true;
    }
    return false;
}

/* M9: Returns the alerts that have always been suppressed in an incident that is about others. */
static unsigned spared_alerts(struct watch *w)
{
    unsigned alerts = w->members & ~w->dismissed, spared = alerts & w->bystanders;

    if (spared == 0 || spared == alerts)
        return 0;
    bool is_certain =
        w->named_at >= w->opened_at && !is_faulty(w->paths, w->path, w->opened_at, w->now);

    return is_certain || !other_reading(w) ? spared : 0;
}

/* M9: A rule may have inhibited the unnamed alerts of a paged incident since they began. */
static unsigned spared_symptoms(struct watch *w)
{
    unsigned unnamed = w->members & ~w->dismissed & ~w->named & ~w->covered;
    bool is_possible = w->inhibited != NO && unnamed != 0 && w->named_at >= w->opened_at;

    return is_possible && other_reading(w) ? unnamed : 0;
}

/* M9: An answer by ID covers suppressed firings only if the incident has no others. */
static unsigned listed_alerts(struct watch *w)
{
    unsigned alerts = w->members & ~w->dismissed, left_out = w->firing & suppressed_alerts(w);

    EACH_IN (alerts & ~w->firing, a)
        left_out |= w->history[w->posts[a]->t].suppressed & ONE(a);
    if (!w->is_open)
        return (alerts & ~left_out) | ENDED_FIRING;
    if (!(alerts & w->firing & ~left_out))
        return alerts & ~spared_alerts(w);
    /* The node may not know of the suppression, or of the other firings. */
    if (is_faulty(w->paths, w->path, w->now, w->now))
        w->maybe_covered |= alerts & left_out;
    return alerts & ~left_out & ~spared_symptoms(w);
}

/* R4: A site reports one acknowledgement for a standby incident. If a later answer adds another
 * team's alerts before that, the earlier one does not count for the team either. */
static void void_unreported_answer(struct watch *w)
{
    unsigned on_standby = w->covered_on_standby;

    if (w->ack == NULL || w->ack->verb != ANSWER || !(w->ack->nodes & EDGES) ||
        next_contact(w->paths, sites_of(w->ack->nodes), w->ack->t) <= w->now || !other_reading(w))
        return;
    restart(w, PAGED, "first_page");
    w->step.senders = GLOBALS;
    w->covered_on_standby = on_standby;
}

static void acknowledge(struct watch *w, const struct event *e)
{
    const struct message *m = e->verb == ANSWER ? answered_message(w, e) : NULL;
    unsigned alerts = m != NULL ? answered_alerts(w, m) : listed_alerts(w);
    int timeout = w->record->org.ack_timeout, node = __builtin_ctz(e->nodes);

    if (w->responder != NULL && e->by == w->responder->user)
        w->responder = NULL;
    if (alerts == 0 || (e->response == NO_RESPONSE && other_reading(w)))
        return;
    alerts &= ~ENDED_FIRING;

    /* The node still shows the previous occurrence. */
    if (w->is_open && w->resolved_at > 0 && w->resolved_at < w->opened_at &&
        known_at(w->paths, w->end, node) > w->now && is_overtaken(w, e))
        return;
    /* An answer need not be recorded if it adds nothing to an acknowledgement. */
    if (e->verb == ANSWER && w->ack != NULL && !(alerts & ~w->covered) && other_reading(w))
        return;
    /* An escalation that is already about new alerts continues if the answer leaves them out. */
    if ((m != NULL ? w->new_alerts_at > m->t && (w->audible & ~alerts)
                   : w->new_alerts_at > w->opened_at && lacks_alert(w, node)) &&
        other_reading(w))
        return;
    if (m != NULL && node < G1) {
        alerts &= sites_of(e->nodes);
        w->covered_on_standby |= alerts;
        /* M6: Standby ends the firings of its own site, whatever the other site does. */
        if (w->standby_notified_at[node / 2] > m->t && !(alerts & w->firing))
            return;
        if (!counts_for_team(w, e, m)) {
            void_unreported_answer(w);
            return;
        }
    }
    /* M3: A snooze may have been given after the firing of a resolved alert had ended. */
    EACH_IN (alerts & ~w->firing, a) {
        if (w->now + EARLY_S >= w->firing_ends[a] || is_unaware(w, node)) {
            w->covered &= w->now < w->firing_ends[a] ? EDGES : ~ONE(a);
            w->maybe_covered |= ONE(a);
            alerts &= ~ONE(a);
        }
    }
    EACH_IN (alerts & w->firing, a) {
        if ((w->declared.verb == CREATE ? known_at : received_at)(w->paths, w->posts[a], node) +
                EARLY_S >
            w->now) {
            w->maybe_covered |= ONE(a);
            alerts &= ~ONE(a);
        }
    }
    if (w->ack == NULL || e->span > 0 || (alerts & ~w->covered) ||
        (timeout > 0 && other_reading(w) == (e->verb == ANSWER)))
        w->ack_ends = timeout > 0 ? w->now + timeout : NEVER;
    snoozes_note_answer(w, e, alerts | w->maybe_covered);
    w->is_snoozed = e->span > 0 || snoozed_alerts(w) != 0;
    w->features |= e->verb == SNOOZE ? ONE(FEATURE_SNOOZES) : 0;
    if (w->ack == NULL) {
        memset(w->acks, 0, sizeof(w->acks));
        memset(w->covered_by, 0, sizeof(w->covered_by));
        memset(w->maybe_covered_by, 0, sizeof(w->maybe_covered_by));
    }
    if (e->verb == SNOOZE || w->acks[e->by] == NULL || (alerts & ~w->covered))
        w->changing_ack = e;
    w->covered_by[e->by] |= alerts;
    w->maybe_covered_by[e->by] |= w->maybe_covered;
    w->ack = w->acks[e->by] = w->cause = e;
    w->acknowledged_at = w->now;
    w->covered |= alerts;
    /* The node may still have shown the firing from before a flap. */
    w->reopened_ack_ends =
        alerts == 0 && !w->is_snoozed && w->reopened_at > w->opened_at && other_reading(w)
            ? w->reopened_at + REOPEN_WINDOW_S
            : NEVER;
    count_unsent_run(w);
    w->outranks = false;
    w->step.check = NULL;
    w->paged = 0;
    for (size_t i = 0; i < ARRAY_SIZE(w->promises); i++) {
        const struct promise *p = &w->promises[i];

        if (p->is_requested ? HAS(p->people, e->by) || e->verb == ANSWER
                            : p->what != A_NOTICE && (p->senders & GLOBALS))
            w->promises[i].is_optional = true;
    }
}

/* M4: Replaces each level that pages only the user who escalates with the next one. */
static unsigned skip_requester(const struct watch *w, unsigned levels)
{
    unsigned requester = ONE(w->request->by);

    if (HAS(levels, PRIMARY) && people_at(w, ONE(PRIMARY)) == requester)
        return (levels & ~ONE(PRIMARY)) | ONE(SECONDARY);
    if (HAS(levels, SECONDARY) && people_at(w, ONE(SECONDARY)) == requester)
        return (levels & ~ONE(SECONDARY)) |
               ONE(w->round < (int)HAS(w->record->org.repeats, w->team) ? PRIMARY : ROOT);
    return levels;
}

static void escalate(struct watch *w)
{
    bool was_acknowledged = w->ack != NULL;
    bool is_at_start = w->level == NO_LEVEL || w->moved_at > w->level_at; /* M4: A new holder. */
    /* A step may have begun without a page that the provider has seen. */
    unsigned levels =
        is_at_start || w->level >= ASSIGNEE
            ? ONE(PRIMARY) | ONE(SECONDARY) | ONE(ROOT)
            : w->next |
                  (w->begins <= w->now + EARLY_S || w->next == 0 || w->begins_run || w->is_retry ||
                           (was_acknowledged &&
                            (w->goes_to_root || ((w->is_low || w->is_waiting) && w->level == ROOT)))
                       ? ONE(PRIMARY) | ONE(SECONDARY) | ONE(ROOT)
                       : 0);

    /* M4: The first step would page the same person again. */
    bool skips_primary = w->level == ACKNOWLEDGER && w->level_at > w->acknowledged_at &&
                         w->begins > w->now + EARLY_S &&
                         people_at(w, ONE(ACKNOWLEDGER)) == ONE(w->primary);

    if (w->step.check != NULL && w->begins <= w->now + EARLY_S)
        allow_page(w, w->next);
    w->ack = NULL;
    w->is_snoozed = false;
    w->covered = w->maybe_covered = w->covered_on_standby = 0;
    /* New alerts may have started this escalation without ending the acknowledgement. */
    w->goes_to_root |= was_acknowledged || (w->acknowledged_at >= w->opened_at && other_reading(w));
    if (w->has_new_primary)
        allow_page(w, ONE(PRIMARY));
    for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++)
        p->is_optional |= (p->what == A_CALL || p->people == ONE(w->request->by)) &&
                          !p->is_requested; /* The user may have been paged. */
    /* A policy that has ended starts again. */
    if (w->level == NO_LEVEL || (was_acknowledged && (levels != w->next || w->level == ASSIGNEE)))
        levels |= ONE(first_level(w));
    levels = skip_requester(w, skips_primary ? ONE(SECONDARY) : levels);
    w->has_diverged |= levels != w->next;
    w->reached_users |= ONE(w->request->by);
    promise_step(w, TRUTHFUL, "escalate", levels, w->now);
}

/* R7: A request pages someone, or fails and changes nothing. */
static void request(struct watch *w, const struct event *e)
{
    const struct event *last =
        w->request == NULL && w->declared.verb == CREATE ? w->posts[0] : w->request;
    int retry = e->verb == RESPONDER ? 3 * RETRY_S : RETRY_S;
    bool is_retry =
        last != NULL && (last->verb == CREATE ? REASSIGN : last->verb) == e->verb &&
        last->by == e->by && last->user == e->user && last->team == e->team &&
        (w->ack == NULL || w->changing_ack < last) && e->t - last->t <= retry &&
        !((e->t - last->t == retry || w->acknowledged_at >= last->t) && other_reading(w));

    if (e->response == CONFLICT && w->suppressed == YES &&
        (e->verb != ESCALATE || (people_at(w, w->next) & ~ONE(e->by))))
        judge(w, TRUTHFUL, "request_rejected", e->by,
              is_unaware(w, __builtin_ctz(e->nodes)) ? SENDER_UNAWARE : FAILED);
    if (e->response > ACCEPTED || is_retry || (e->response == NO_RESPONSE && other_reading(w)))
        return;
    if (e->verb == ESCALATE && is_overtaken(w, e))
        return;
    w->request = w->cause = e;
    if (!(w->firing & ~w->dismissed & ~w->bystanders)) /* M9: The request is about them. */
        w->bystanders = 0;
    if (e->verb == RESPONDER) {
        struct promise *p = promise(w, TRUTHFUL, "responder", ONE(e->user), w->now);

        p->is_requested = true;
        w->responder = e;
        uses(w, FEATURE_RESPONDERS);
        return;
    }
    for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++)
        p->is_optional |=
            p->people == ANYONE && (p->senders & GLOBALS); /* The request replaces it. */
    count_unsent_run(w);
    w->outranks = true;
    w->aside.ack = NULL;
    if (e->verb == ESCALATE) {
        escalate(w);
        return;
    }
    w->team = e->team != NO_TEAM ? e->team : w->team;
    w->is_reassigned |= e->team != NO_TEAM;
    w->assignee = e->user;
    w->reassigned_at = w->now;
    w->reassignment = e;
    uses(w, FEATURE_REASSIGNMENT);
    restart(w, TRUTHFUL, "reassign");
}

/* ---- Firings ---- */

static void resolve(struct watch *w, const struct event *e)
{
    w->resolved_while_suppressed = w->suppressed != NO;
    w->is_open = false;
    w->responder = NULL;
    w->resolved_at = w->now;
    w->notified_by = 0;
    w->reopened_ack_ends = NEVER;
    w->cause = w->end = e;
}

static void open_incident(struct watch *w, const struct event *e)
{
    w->is_open = true;
    w->is_flapping = w->is_reassigned = w->reached = w->has_diverged = false;
    w->outranks = e->verb == CREATE;
    w->opened_at = w->first_firing_at = w->now;
    w->group_wait = (struct expected_wait){0};
    w->bystanders = w->firing;
    w->named = 0;
    w->members = w->path = w->new_alerts_interval = w->unseen_gap_at = 0;
    w->assignee = e->user;
    w->team = e->verb == CREATE && e->team != NO_TEAM ? e->team
              : e->verb == CREATE                     ? TEAM_ROOT
                                                      : NO_TEAM;
    w->request = w->reassignment = w->aside.ack = NULL;
    memset(w->last_page, 0, sizeof(w->last_page));
    memset(w->promises, 0, sizeof(w->promises));
    restart(w, e->verb == CREATE ? TRUTHFUL : PAGED, e->verb == CREATE ? "create" : "first_page");
}

/* R6: The length of the gap decides what remains of the previous firing. */
static void fire_again(struct watch *w, const struct event *e)
{
    int gap = w->now - w->resolved_at, notice_due = w->is_flapping ? REOPEN_WINDOW_S : NOTICE_DUE_S;
    bool is_hidden = false;
    struct promise *p;

    EACH_IN (w->record->org.nodes &GLOBALS, node)
        is_hidden |= resolve_known_at(w, (int)node) > w->resolved_at + EARLY_S;
    /* M1: After a missed resolve, the earlier startsAt looks like a replica, which causes doubt. */
    is_hidden |= w->unseen_gap_at > 0 && w->resolved_at < w->unseen_gap_at + EXPIRES_S;
    is_hidden &= is_faulty(w->paths, EDGES, 0, w->now + EARLY_S);
    if (is_hidden && gap >= notice_due && other_reading(w)) {
        judge(w, PAGED, "", NOBODY, HIDDEN_GAP);
        w->unseen_gap_at = w->now;
        gap = gap > REOPEN_WINDOW_S && other_reading(w) ? notice_due : 0;
    } else if ((abs(gap - notice_due) <= EARLY_S || abs(gap - REOPEN_WINDOW_S) <= EARLY_S) &&
               other_reading(w)) {
        gap += gap < notice_due || (gap > notice_due + EARLY_S && gap <= REOPEN_WINDOW_S) ? 5 : -5;
    }
    /* The gap is longer if the resolve was accepted late, or an outage hid the whole last firing.
     */
    if (gap <= REOPEN_WINDOW_S &&
        (w->now - w->last_firing_at > REOPEN_WINDOW_S ||
         (is_hidden && w->reopened_at > w->opened_at)) &&
        other_reading(w))
        gap = REOPEN_WINDOW_S + 1;
    else if (gap < notice_due && w->now - w->last_firing_at > notice_due + EARLY_S &&
             other_reading(w))
        gap = notice_due;
    if (gap > REOPEN_WINDOW_S || w->end->verb == FORCE_RESOLVE) {
        w->cause = e;
        open_incident(w, e);
        if (w->end->verb == FORCE_RESOLVE)
            continue_on_standby(w);
        return;
    }
    w->is_open = true;
    w->reopened_at = w->now;
    restart_group_wait(w);
    if (gap >= notice_due) {
        w->renewed_at = w->now;
        w->named = 0;
        w->new_alerts_interval = 0; /* M2: The spacing starts again. */
    }
    w->is_flapping |=
        gap >= notice_due || (w->notified_at >= w->resolved_at && (w->notified_by & GLOBALS));
    /* M1: The resolved notification has not become due, so the other gaps keep their full length.
     */
    EACH_IN (gap < notice_due ? EDGES : 0, a)
        w->firing_ends[a] = w->gap_ends[a];
    w->covered_on_standby = gap >= notice_due && w->ack == NULL ? 0 : w->covered_on_standby;
    w->cause = e;
    if (w->has_new_primary && w->level != NO_LEVEL)
        allow_page(w, ONE(PRIMARY));
    w->has_new_primary = false;
    if (w->ack != NULL && (w->is_snoozed || gap < notice_due)) {
        w->covered &= gap < notice_due ? EDGES : snoozed_alerts(w);
        w->reopened_ack_ends = w->now + REOPEN_WINDOW_S;
    } else if (w->ack != NULL) {
        restart(w, PAGED, "fires_after_acknowledgement");
    } else if (gap >= notice_due) {
        /* M4: The run has ended with its firings. */
        w->aside.ack = w->aside.is_snoozed ? w->aside.ack : NULL;
        restart(w, PAGED, "fires_again");
    } else if (w->notified_at >= w->resolved_at && w->level != NO_LEVEL) {
        w->covered_on_standby = 0;
        w->may_repeat = true;
        allow_page(w, ONE(w->level));
        p = promise(w, PAGED, "fires_again", ANYONE, w->now);
        p->basis = (struct event){.t = w->notified_at,
                                  .incident = w->declared.incident,
                                  .nodes = w->notified_by & GLOBALS};
        p->is_optional = !(w->notified_by & (GLOBALS | sites_of(e->alerts)));
    }
}

/* Returns whether a global node has received none of the alerts that have reopened the incident. */
static bool is_reopening_hidden(const struct watch *w, unsigned alerts)
{
    EACH_IN (w->reopened_at > w->opened_at ? w->record->org.nodes & GLOBALS : 0, node) {
        int first = NEVER;

        EACH_IN (alerts, a)
            first = (int)min_i64(first, received_at(w->paths, w->posts[a], (int)node));
        if (first > w->now)
            return true;
    }
    return false;
}

/* M1: A gap ends a firing after reopen_window, or when the resolved notification is due. */
static void begin_gap(struct watch *w, int alert)
{
    unsigned peers = EDGES & (HAS(w->dismissed, alert) ? w->dismissed : ~w->dismissed);
    bool is_flapping = HAS(w->dismissed, alert) ? w->dismissed_while_flapping : w->is_flapping;
    bool has_timed_out = w->declared.pair && w->now > REOPEN_WINDOW_S;

    for (int t = w->now - REOPEN_WINDOW_S; t < w->now && has_timed_out; t++)
        has_timed_out = HAS(w->reports->at[t].in_doubt, alert);
    EACH_IN (peers, a)
        w->gap_ends[a] = w->firing_ends[a];
    w->gap_ends[alert] = w->firing_ends[alert] = w->now + (has_timed_out ? 0 : REOPEN_WINDOW_S);
    EACH_IN ((w->firing & peers & ~w->bystanders) == 0 && !is_flapping ? peers : 0, a)
        w->firing_ends[a] = (int)min_i64(w->firing_ends[a], w->now + NOTICE_DUE_S);
}

/* M1: A new firing inherits no answer, except for a snooze of the same alert (M3). */
static void end_gap(struct watch *w, int alert)
{
    int ends = w->firing_ends[alert];
    bool is_new = w->now >= ends;

    /* An edge that is down receives a post late, so it measures a different gap. */
    if (w->posts[alert] != NULL &&
        (abs(w->now - ends) <= EARLY_S ||
         is_faulty(w->paths, w->path, w->posts[alert]->t - 1, w->now)) &&
        other_reading(w))
        is_new = !is_new;
    EACH_IN (!is_new && HAS(w->dismissed, alert) ? w->dismissed : 0, a)
        w->firing_ends[a] = w->gap_ends[a];
    w->returned_at[alert] = is_new ? 0 : w->now;
    if (!is_new && !w->declared.churn)
        return;
    w->firing_began[alert] = w->now;
    w->named &= ~ONE(alert);
    w->maybe_named &= ~ONE(alert);
    w->dismissed &= ~ONE(alert);
    if ((w->ack != NULL || w->aside.ack != NULL) && HAS(snoozed_alerts(w), alert) &&
        !w->declared.churn)
        return;
    snoozes_forget(w, ONE(alert));
    w->aside.covered &= ~ONE(alert);
    w->covered &= ~ONE(alert);
    w->maybe_covered &= ~ONE(alert);
    w->covered_on_standby &= ~ONE(alert);
}

/* M1: A recurrence counts as new once the other replica has failed to prove the gap false. */
void follow_doubt(struct watch *w)
{
    EACH_IN (w->reports->at[w->now].renewed & w->firing & ~w->dismissed, a) {
        w->firing_ends[a] = 0;
        end_gap(w, (int)a);
        w->unseen_gap_at = w->now;
    }
}

/* M1: A later startsAt shows a gap whose resolve no edge has accepted. Its length is unknown, and
 * an episode that may be new counts as new. */
static void note_missed_resolve(struct watch *w, const struct event *e)
{
    int alert = __builtin_ctz(e->alerts);

    if (w->declared.pair)
        return;
    /* A sender that posts once has no startsAt, but the edge that accepted its resolve may have
     * passed that on since. */
    if (w->declared.once ? !(w->doubtful & e->alerts) : w->posts[alert]->starts == e->starts)
        return;
    w->posts[alert] = e;
    w->unseen_gap_at = w->now;
    w->maybe_covered |= w->covered & e->alerts;
    w->covered &= ~e->alerts;
}

/* M1: An episode that no edge has accepted still ends a gap, because its resolve is repeated. */
static void note_missed_episode(struct watch *w, const struct event *e, bool is_accepted)
{
    bool has_ended = e->verb == RESOLVE && (w->missed & e->alerts) && !w->declared.once;

    w->missed = e->verb == FIRE && !is_accepted ? w->missed | (e->alerts & ~w->firing)
                                                : w->missed & ~e->alerts;
    if (!has_ended)
        return;
    w->missed_end = w->now;
    for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++)
        p->due = p->what == A_NOTICE ? w->now + REOPEN_WINDOW_S : p->due;
}

/* M9: Returns whether the incident resolves with this alert, although suppressed ones remain. */
static bool leaves_only_suppressed(struct watch *w, unsigned alert)
{
    unsigned rest = w->firing & ~w->dismissed, suppressed;

    if (!w->is_open || rest == 0 || (alert & (w->bystanders | w->dismissed)))
        return false;
    suppressed = suppressed_alerts(w);
    if (rest & ~suppressed)
        return false;
    if ((rest & ~w->bystanders) && (w->outranks || (alert & suppressed)))
        return false;
    /* The node with paging duty may not know of the suppression. */
    return !(is_faulty(w->paths, w->path, w->now, w->now) && other_reading(w));
}

/* M9: Returns whether the alert leaves a resolved incident as it is. */
static bool joins_as_bystander(struct watch *w, unsigned alert)
{
    if (w->is_open || w->opened_at == 0 || w->end->verb == FORCE_RESOLVE)
        return false;
    if (w->now - w->resolved_at > REOPEN_WINDOW_S || !(alert & suppressed_alerts(w)))
        return false;
    if (!(alert & w->bystanders))
        return false; /* Its firing has outlasted the gap. */
    if (is_faulty(w->paths, w->path, w->resolved_at, w->now) && other_reading(w))
        return false; /* The node may not know of the suppression, or of the resolve. */
    /* An incident without a step or an answer has nothing to protect. A step may lack its page. */
    return max_i64(w->named_at, w->acknowledged_at) >= w->opened_at || other_reading(w);
}

/* M9: The end of a suppression reopens the incident. After reopen_window, the suppressed alerts
 * open the next one. */
void follow_bystanders(struct watch *w)
{
    unsigned alerts = w->bystanders & w->firing & ~w->dismissed;
    unsigned released = alerts != 0 ? alerts & ~suppressed_alerts(w) : 0;

    w->bystanders &= ~released;
    EACH_IN (released, a)
        w->released_at[a] = w->now;
    if (w->is_open || alerts == 0)
        return;
    if (released != 0) {
        fire_again(w, w->posts[__builtin_ctz(released)]);
        continue_on_standby(w);
    } else if (w->now - w->resolved_at > REOPEN_WINDOW_S + EARLY_S) {
        w->cause = w->posts[__builtin_ctz(alerts)];
        open_incident(w, w->cause);
    }
    w->members |= alerts;
    w->path |= sites_of(alerts);
}

static void post(struct watch *w, const struct event *e)
{
    unsigned changed = e->alerts & (e->verb == FIRE ? ~w->firing : w->firing);
    bool is_accepted = e->response == ACCEPTED, leaves_suppressed, opens;

    if (e->response == NO_RESPONSE && changed != 0 && other_reading(w))
        is_accepted = true;
    /* R1: An edge that is cut off from its peer misses a resolve that is posted only once. */
    if (w->declared.once && e->verb == RESOLVE && is_accepted && changed != 0) {
        const struct second *s = &w->paths->at[w->now];

        is_accepted =
            !(sites_of(e->nodes) & s->up & ~e->nodes & ~s->steady[__builtin_ctz(e->nodes)]) ||
            !other_reading(w);
    }
    note_missed_episode(w, e, is_accepted);
    if (is_accepted && e->verb == FIRE && changed == 0)
        note_missed_resolve(w, e);
    w->doubtful = (w->doubtful & ~e->alerts) | (e->verb == RESOLVE && !is_accepted ? changed : 0);
    if (!is_accepted || changed == 0)
        return;
    if (e->verb == FIRE && w->firing != 0 && !(w->firing & ~w->doubtful) &&
        w->now - w->last_firing_at >= NOTICE_DUE_S)
        w->unseen_gap_at = w->now;
    w->firing ^= changed;
    leaves_suppressed = e->verb == RESOLVE && leaves_only_suppressed(w, changed);
    if (leaves_suppressed)
        w->bystanders |= w->firing;
    else if (e->verb == FIRE && w->now >= w->firing_ends[__builtin_ctz(changed)])
        w->bystanders |= changed;
    (e->verb == FIRE ? end_gap : begin_gap)(w, __builtin_ctz(changed));
    if (e->verb == FIRE && (w->dismissed & changed))
        return;
    opens = e->verb == FIRE && !joins_as_bystander(w, changed);
    if (opens && w->opened_at > 0 &&
        (!w->is_open || (is_reopening_hidden(w, w->firing & ~changed) && other_reading(w)))) {
        fire_again(w, e);
    } else if (opens && !w->is_open) {
        w->cause = e;
        open_incident(w, e);
    } else if (leaves_suppressed || (w->is_open && (w->firing & ~w->dismissed) == 0)) {
        resolve(w, e);
    } else if (opens && w->ack != NULL && !w->is_snoozed &&
               !(w->paths->at[w->now].connected &
                 w->paths->at[min_i64(w->now + 2 * SLACK_S, RUN_MAX_S)].connected &
                 sites_of(w->firing & ~changed)) &&
               other_reading(w)) {
        w->reopened_ack_ends = w->now + REOPEN_WINDOW_S;
    }
    w->posts[__builtin_ctz(changed)] = e;
    w->members |= changed | (w->firing & ~w->dismissed);
    w->path |= sites_of(w->members);
    w->features |= w->declared.once ? ONE(FEATURE_SENDERS) : 0;
    w->features |= !w->declared.once && e->others != 0 ? ONE(FEATURE_ONE_EDGE) : 0;
}

/* A forced resolve applies to the alerts that its node knew and M9 does not spare. Any other alert
 * is a new incident. */
static void force_resolve(struct watch *w, const struct event *e)
{
    unsigned spared = spared_alerts(w), unknown;

    spared |= spared_symptoms(w);
    unknown = spared & w->firing;
    EACH_IN (w->declared.verb != CREATE ? w->firing & ~w->dismissed : 0, a) {
        if (received_at(w->paths, w->posts[a], __builtin_ctz(e->nodes)) + EARLY_S > w->now &&
            other_reading(w))
            unknown |= ONE(a);
    }
    w->dismissed_while_flapping = w->is_flapping;
    /* M3: It also covers the firings that are in a gap. */
    w->dismissed = (w->dismissed | w->firing | w->members) & ~unknown & ~spared;
    EACH_IN (w->declared.once ? w->members & ~unknown : 0, a)
        w->firing_ends[a] = 0;
    w->dismissed = w->declared.once ? 0 : w->dismissed;
    w->firing = w->declared.once || w->declared.verb == CREATE ? unknown : w->firing;
    resolve(w, e);
    if (unknown == 0)
        return;
    w->cause = w->posts[__builtin_ctz(unknown)];
    open_incident(w, w->cause);
    w->members = unknown;
    w->first_firing_at = w->cause->t;
    w->path = sites_of(unknown);
    continue_on_standby(w);
}

/* Compares what a node shows with the expected state. */
static void look(struct watch *w, const struct event *e)
{
    int node = __builtin_ctz(e->nodes);
    bool pages_for_them = w->step.check != NULL && w->new_alerts_at > w->acknowledged_at;
    enum shown_state expected = !w->is_open                         ? SHOWN_CLOSED
                                : w->ack != NULL && !pages_for_them ? SHOWN_ACKNOWLEDGED
                                                                    : SHOWN_TRIGGERED;

    if (e->t + SLACK_S >= w->record->end && w->doubtful == 0 &&
        !(w->declared.pair && w->reports->at[w->now].in_doubt) && w->cause != NULL &&
        w->step.made + SLACK_S < w->now)
        judge(w, TRUTHFUL,
              expected == SHOWN_ACKNOWLEDGED && e->shown == SHOWN_TRIGGERED ? "acknowledgement_lost"
                                                                            : "nodes_disagree",
              NOBODY,
              e->shown == expected  ? MET
              : is_unaware(w, node) ? SENDER_UNAWARE
                                    : FAILED);
    if (e->next_step > w->now && w->paging == YES && !is_unaware(w, node) &&
        w->cause->t + SLACK_S < w->now && !is_faulty(w->paths, w->path, w->level_at, e->next_step))
        promise(w, TRUTHFUL, "announced_step", ANYONE, e->next_step);
}

/* M3: An answer must be accepted while a firing that it is about lasts, also during a gap. */
static void judge_rejection(struct watch *w, const struct event *e)
{
    const struct message *m = e->verb == ANSWER ? &w->record->messages.v[e->message] : NULL;
    int shown_at = m != NULL ? m->t : w->now;

    if (w->reassigned_at >= shown_at || max_i64(w->opened_at, w->renewed_at) > shown_at ||
        (!w->is_open && w->end->verb == FORCE_RESOLVE) ||
        is_faulty(w->paths, w->path, w->opened_at, w->now))
        return;
    EACH_IN ((m != NULL ? m->alerts[w->declared.incident] : w->members) & ~w->dismissed &
                 ~w->bystanders,
             a) {
        if (w->firing_began[a] <= shown_at &&
            (HAS(w->firing, a) || w->now + EARLY_S < w->firing_ends[a])) {
            judge(w, TRUTHFUL, "answer_rejected", e->by, FAILED);
            return;
        }
    }
}

void expect_event(struct watch *w, const struct event *e)
{
    bool is_effective = e->response == ACCEPTED || e->response == NO_RESPONSE;

    if (e->verb >= ACK && w->ack != NULL && has_answer_ended(w) && other_reading(w))
        end_answer(w, w->covered);
    if (e->verb >= ACK && e->verb <= SNOOZE && e->response == CONFLICT && w->opened_at > 0)
        judge_rejection(w, e);
    if (e->verb == ANSWER && is_effective && w->opened_at > 0)
        acknowledge(w, e);
    if (e->incident != w->declared.incident || (e->verb == LOOK && e->response != ACCEPTED))
        return;
    if (e->verb == FIRE || e->verb == RESOLVE) {
        post(w, e);
    } else if (e->verb == LOOK) {
        look(w, e);
    } else if (e->verb == CREATE && is_effective &&
               (e->response == ACCEPTED || !other_reading(w))) {
        w->declared = *e;
        w->cause = w->posts[0] = e;
        open_incident(w, e);
        w->firing = w->members = 1;
        uses(w, FEATURE_MANUAL);
    } else if ((e->verb == ACK || e->verb == SNOOZE) && is_effective && w->opened_at > 0) {
        acknowledge(w, e);
    } else if (w->is_open && (e->verb == ESCALATE || e->verb == REASSIGN || e->verb == RESPONDER)) {
        request(w, e);
    } else if (!w->is_open || (e->verb != UNACK && e->verb != FORCE_RESOLVE) || !is_effective ||
               (e->response == NO_RESPONSE && other_reading(w))) {
        return;
    } else if (e->verb == FORCE_RESOLVE) {
        force_resolve(w, e);
    } else if (!is_overtaken(w, e)) {
        w->cause = e;
        w->aside.ack = NULL;
        count_unsent_run(w);
        restart(w, TRUTHFUL, "unacknowledge");
        w->paged = w->reached_users = ONE(e->by);
        if (people_at(w, w->next) == ONE(e->by) && w->team != TEAM_ROOT)
            w->next = w->assignee != NOBODY ? w->next | ONE(PRIMARY) : ONE(SECONDARY);
    }
}
