/* Judges each message that names an incident, and follows the escalation that the pages show. The
 * recipient tells the level of a page, because no user is in two steps. */
#include "tests/sim/oracle/watch.h"

enum {
    UNDELIVERED_NEXT_S = 30,
    REPORT_S = 5, /* The provider reports an undelivered call within this time. */
    NEW_ALERTS_INTERVAL_S = 300,

    STANDBY_ENDS_S = 60,
    SEND_TIMEOUT_S = 10,
};

static void take_step(struct watch *w, const struct message *m, enum level level, bool is_repeat);
static unsigned levels_of(const struct watch *w, const struct message *m);

/* M8: Separated nodes continue their own runs, and either may remain after the reconnect. The next
 * page may therefore be for any level, and is due one delay after this page. */
static void follow_separate_run(struct watch *w, const struct message *m)
{
    /* The sender may not know of an override. */
    bool is_primary = w->team != TEAM_ROOT && HAS(3U << FIRST_MEMBER(w->team), m->to);
    unsigned levels = w->next & (levels_of(w, m) | (is_primary ? ONE(PRIMARY) : 0));

    if (w->ack != NULL)
        return;
    if (m->method != BY_CALL && w->step.check != NULL && levels != 0 && other_reading(w))
        take_step(w, m, __builtin_ctz(levels), false);
    w->next |= ONE(PRIMARY) | ONE(SECONDARY) | ONE(ROOT);
    w->paged |= ONE(m->to);
    w->not_before = w->begins = 0;
    w->has_diverged = true;
    w->reached |= m->delivery == DELIVERED;
    w->step.due = (int)max_i64(w->step.due,
                               w->now + w->record->org.delay[m->to == RITA ? TEAM_ROOT : w->team]);
    w->level = m->to == RITA ? ROOT : w->level;
}

/* Records a failure, unless the sender could not know better. */
static void object(struct watch *w, const struct message *m, enum rule rule, const char *check)
{
    bool is_excused = is_unaware(w, m->node);

    if (rule != QUIET || w->quiet == MET || !is_excused)
        judge(w, rule, check, m->to, is_excused ? SENDER_UNAWARE : FAILED);
    if (rule == QUIET)
        w->quiet = SENDER_UNAWARE;
    if (!is_excused && rule != ENDS && m->method != BY_CALL)
        w->lost_at = w->now;
    if (is_excused && m->is_page && m->method != BY_STANDBY)
        follow_separate_run(w, m);
}

/* Marks the promises that the message keeps. Returns whether one of them names its recipient. */
static bool keep_promises(struct watch *w, const struct message *m)
{
    unsigned what = !m->is_page ? A_NOTICE : m->method == BY_CALL ? A_CALL : A_PAGE;
    bool is_named = false;

    for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++) {
        /* R8: After a drop in urgency, an email takes the place of a pending call. */
        is_named |= p->check != NULL && p->what == A_CALL && m->is_page && m->method == BY_MAIL &&
                    HAS(p->people, m->to) && w->high_at < p->due && w->now <= p->due + DIGEST_S;
        if (p->check == NULL || p->what != what || !HAS(p->people, m->to) ||
            !HAS(p->senders, m->node))
            continue;
        if (m->delivery == TO_BE_RETRIED && p->people == ANYONE)
            continue;
        promise_kept(w, p);
        is_named |= p->people != ANYONE;
        if (p->people == ANYONE || (what != A_CALL && m->delivery != TO_BE_RETRIED &&
                                    !m->is_unconfirmed && !HAS(people_at(w, w->next), m->to)))
            p->check = NULL;
    }
    return is_named;
}

static bool is_unsettled(const struct message *m)
{
    return m->delivery == TO_BE_RETRIED || m->is_unconfirmed;
}

/* Returns whether the message replaces a text that was being retried when the urgency dropped. */
static bool replaces_text(const struct watch *w, const struct message *m)
{
    for (const struct message *o = m; m->method == BY_MAIL && o-- > w->record->messages.v;) {
        if (o->to == m->to && o->is_page && o->method != BY_CALL &&
            HAS(o->incidents, w->declared.incident))
            return o->method == BY_TEXT && is_unsettled(o);
    }
    return false;
}

/* Returns the latest earlier attempt to send the same page, preferring one that was delivered. */
static const struct message *earlier_copy(const struct watch *w, const struct message *m)
{
    const struct message *found = NULL;
    int i = w->declared.incident;

    for (const struct message *o = w->record->messages.v; o < m && m->keys[i] != 0; o++) {
        if (o->is_page && o->keys[i] == m->keys[i] &&
            sites_of(ONE(o->node)) == sites_of(ONE(m->node)) &&
            (found == NULL || found->delivery != DELIVERED || o->delivery == DELIVERED))
            found = o;
    }
    return found;
}

static enum outcome judge_copy(const struct watch *w, const struct message *first,
                               const struct message *m)
{
    struct event sent = {
        .t = first->t, .incident = w->declared.incident, .nodes = ONE(first->node)};

    if (m->mark != UNMARKED || first->delivery != DELIVERED || m->delivery != DELIVERED)
        return MET;
    if (first->mark != UNMARKED && known_at(w->paths, &sent, m->node) > m->t)
        return SENDER_UNAWARE;
    return FAILED;
}

/* M8: A marked copy from another global node needs a race or a failure that explains it. At a
 * single site, the first sender keeps its paging duty while it reaches all edges, and edges that
 * reach each other never let two nodes page at the same time (I5). */
static bool is_needless_copy(const struct watch *w, const struct message *first,
                             const struct message *m)
{
    unsigned edges = w->path & w->record->org.nodes;
    bool overlaps = w->path != EDGES && m->t == first->t;

    if (m->node < G1 || first->node == m->node || (m->t - first->t <= 1 && !overlaps) ||
        edges == 0 || first->delivery != DELIVERED || first->is_unconfirmed ||
        first->mark == MARKED_SITE_SILENT || m->mark == MARKED_SITE_SILENT)
        return false;
    for (int t = (int)max_i64(0, first->t - DIGEST_S); t <= m->t; t++) {
        const struct second *s = &w->paths->at[t];

        EACH_IN (edges, edge) {
            if ((!overlaps && !HAS(s->links[edge], first->node)) ||
                (edges & sites_of(ONE(edge)) & ~(s->links[edge] | ONE(edge))))
                return false;
        }
    }
    return w->path != EDGES || !is_faulty(w->paths, w->path, first->t, m->t);
}

/* Returns whether any of the user's contact methods delivers the page. */
static bool reaches(const struct watch *w, const struct message *m)
{
    const struct message *end = w->record->messages.v + w->record->messages.n;

    for (const struct message *o = m; o < end && o->t <= m->t + DIGEST_S + SLACK_S; o++) {
        if (o->to == m->to && o->is_page && HAS(o->incidents, w->declared.incident) &&
            o->delivery != UNDELIVERED && (o == m || o->method == BY_CALL))
            return true;
    }
    return false;
}

/* Returns the levels that may follow the current one. */
unsigned next_levels(const struct watch *w)
{
    const struct organization *org = &w->record->org;
    bool stops = !w->goes_to_root &&
                 ((HAS(org->stops, w->team) && w->reached_in_round) || (w->is_low && w->reached));

    if (w->level == ACKNOWLEDGER)
        return ONE(first_level(w));
    if (w->level == ASSIGNEE) /* M4 */
        return ONE(w->team != TEAM_ROOT ? PRIMARY : ROOT);
    if (w->retried != NO_LEVEL)
        return 0;
    if (w->level == PRIMARY)
        return ONE(SECONDARY);
    if (w->level == SECONDARY && w->round < (int)HAS(org->repeats, w->team))
        return ONE(PRIMARY);
    return stops && (w->level == SECONDARY || w->is_low) ? 0 : ONE(ROOT);
}

/* M4: Before a policy stops, it retries each step that has reached no one, once. */
static unsigned level_to_retry(const struct watch *w)
{
    for (int level = (int)w->retried + 1; level <= SECONDARY && HAS(w->record->org.stops, w->team);
         level++) {
        if (!(people_at(w, ONE(level)) & w->reached_users))
            return ONE(level);
    }
    return 0;
}

void follow_retry(struct watch *w)
{
    if (!w->is_retry || w->step.check == NULL || w->now >= w->begins)
        return;
    w->next = level_to_retry(w);
    w->step.check = w->next != 0 ? w->step.check : NULL;
}

void count_spaced_run(struct watch *w)
{
    w->new_alerts_at = w->now;
    w->new_alerts_interval = (int)max_i64(NEW_ALERTS_INTERVAL_S, 2L * w->new_alerts_interval);
}

/* M1 and M4: Returns whether the run that an answer left to the other firings has outlasted a gap
 * or a suppression. */
static bool resumes_run(const struct watch *w)
{
    if (w->ack == NULL || w->level == NO_LEVEL || w->level == ACKNOWLEDGER ||
        w->level_at <= w->acknowledged_at)
        return false;
    EACH_IN (w->audible & ~w->covered, a) {
        if (w->firing_began[a] <= w->level_at)
            return true;
    }
    return false;
}

/* R9: The delay of a step starts at the first attempt to send its page, and at most 65 s after the
 * step begins. */
static void take_step(struct watch *w, const struct message *m, enum level level, bool is_repeat)
{
    int delay = w->record->org.delay[level == ROOT ? TEAM_ROOT : w->team],
        not_before = w->not_before;
    int starts = is_repeat ? w->now : (int)min_i64(w->now, w->begins + DIGEST_S + SLACK_S);
    bool is_reached = reaches(w, m), keeps_timer = is_repeat && !w->repeat_restarts_delay;
    bool resumes = resumes_run(w) && level != first_level(w) && level != ACKNOWLEDGER;

    /* A reopening repeats an unanswered page about new alerts, whose delay continues. */
    if (level == ACKNOWLEDGER && w->level == ACKNOWLEDGER && w->level_at > w->acknowledged_at &&
        w->level_at < w->reopened_at)
        starts = w->level_at;
    if (!is_repeat)
        promise_kept(w, &w->step);
    expect_first_page(w, m, is_repeat);
    if (w->begins_run && !is_repeat) {
        w->policy_level = NO_LEVEL;
        w->round = 0;
        w->paged = w->called = 0;
        w->reached_in_round = false;
    }
    if ((w->ack != NULL || w->begins_run) && !is_repeat && !resumes) {
        count_spaced_run(w);
        w->reached_users = 0;
    }
    if (!is_repeat)
        w->retried = w->is_retry ? level : NO_LEVEL;
    w->reached_users |= is_reached ? ONE(m->to) : 0;
    if (w->ack != NULL &&
        level != ACKNOWLEDGER) { /* The acknowledger is off call, so the policy has restarted. */
        set_acknowledgement_aside(w);
        w->ack = NULL;
        w->is_snoozed = false;
        w->covered = w->maybe_covered = w->covered_on_standby = 0;
        w->round = resumes ? w->round : 0;
        w->goes_to_root &= resumes; /* R7: The answer has ended the request. */
    } else if (level == PRIMARY && w->policy_level == SECONDARY && !is_repeat) {
        w->round++;
        w->reached_in_round = false;
    }
    if (level == SECONDARY && w->has_diverged && other_reading(w))
        w->round = !w->round;
    w->level = level;
    w->policy_level = level != ASSIGNEE ? level : w->policy_level;
    w->level_at = w->now;
    w->step_began = is_repeat ? w->step_began : w->begins - 1;
    w->step_page =
        (struct event){.t = m->t, .incident = w->declared.incident, .nodes = ONE(m->node)};
    w->reached |= is_reached;
    w->reached_in_round |= is_reached;
    promise_step(w, ESCALATES, "next_step", next_levels(w), w->now + delay);
    w->step.cause = NULL;
    w->not_before = m->delivery == UNDELIVERED ? 0 : keeps_timer ? not_before : starts + delay;
    w->begins = (int)max_i64(w->now, w->not_before);
    if (!is_reached)
        w->step.due = (int)min_i64(w->step.due, w->now + UNDELIVERED_NEXT_S + REPORT_S +
                                                    (w->record->org.call_after > 0 ? DIGEST_S : 0));
    if (w->next == 0) {
        w->next = level_to_retry(w);
        w->is_retry = w->next != 0;
        w->step.check = w->is_retry ? "unreached_step" : NULL;
    }
}

/* Returns the levels that name the user. A page that was being sent at a shift change counts. */
static unsigned levels_of(const struct watch *w, const struct message *m)
{
    unsigned levels = 0;

    for (int level = PRIMARY; level < LEVELS; level++)
        levels |= HAS(people_at(w, ONE(level)), m->to) ? ONE(level) : 0;
    if ((int)m->to == w->former_primary && w->now - w->primary_since <= QUIET_AFTER_S &&
        w->primary_since > max_i64(w->reassigned_at, w->moved_at))
        levels |= ONE(PRIMARY);
    return levels;
}

static bool awaits_response(const struct watch *w, const struct message *m)
{
    return m->is_unconfirmed || w->paths->at[m->t].slow_provider;
}

static void judge_policy_page(struct watch *w, const struct message *m, bool is_named)
{
    unsigned levels = levels_of(w, m), next = w->step.check != NULL ? levels & w->next : 0;
    bool is_early = w->now + EARLY_S < w->not_before;
    const struct message *last = w->last_page[0][m->to];

    if (last != NULL && w->unconfirmed_notice[m->to] != NULL &&
        last->t - w->unconfirmed_notice[m->to]->t <=
            (awaits_response(w, w->unconfirmed_notice[m->to]) ? SEND_TIMEOUT_S : 0)) {
        is_named = true;
        w->may_repeat = true;
        w->unconfirmed_notice[m->to] = NULL;
    }
    /* M4: The run for the uncovered firings begins only when the answer has arrived. */
    if (w->ack != NULL && w->ack->t < w->now && known_at(w->paths, w->ack, m->node) > w->now &&
        other_reading(w)) {
        judge(w, RIGHT_PERSON, "", m->to, SENDER_UNAWARE);
        return;
    }
    /* R8: A successor's page does not repeat the step. */
    if (w->may_repeat && HAS(levels, w->level) && (next == 0 || is_early || other_reading(w)) &&
        !(w->level == PRIMARY && w->primary_since > w->level_at && is_named && other_reading(w))) {
        take_step(w, m, w->level, true);
    } else if (next != 0 && !(is_named && other_reading(w)) &&
               !(is_early && (is_named || (HAS(next, w->level) && m->mark != UNMARKED)))) {
        if (is_early && !is_unaware(w, m->node) && !w->has_separate_run)
            judge(w, RIGHT_PERSON,
                  w->repeat_restarts_delay ? "step_while_suppressed" : "early_step", m->to, FAILED);
        take_step(w, m,
                  HAS(next, ACKNOWLEDGER) &&
                          !(w->level == ACKNOWLEDGER && w->level_at >= w->step.made) &&
                          (next == ONE(ACKNOWLEDGER) || !other_reading(w))
                      ? ACKNOWLEDGER
                      : __builtin_ctz(next),
                  false);
        if (is_early)
            return;
    } else if (!is_named &&
               (w->now - max_i64(w->reassigned_at, w->primary_since) > QUIET_AFTER_S ||
                (levels == 0 && is_unaware(w, m->node))) &&
               w->paging != NO) {
        if (w->has_separate_run && w->ack == NULL && m->mark != UNMARKED && levels != 0)
            follow_separate_run(w, m);
        else if (last == NULL || !(HAS(w->paged, m->to) && (levels & ~ONE(ACKNOWLEDGER))))
            object(w, m, RIGHT_PERSON, levels != 0 ? "out_of_order" : "not_named");
        else if (m->mark == UNMARKED)
            object(w, m, ONCE, "paged_again");
        return;
    } else if (is_named && m->delivery == UNDELIVERED && HAS(levels, w->level)) {
        w->not_before = w->begins = 0;
    } else if (is_named && m->delivery == DELIVERED && w->level != NO_LEVEL) {
        /* A successor has been reached, so the step does not count as failed any more. */
        w->reached = w->reached_in_round = true;
        if (w->not_before == 0 && w->step.rule != TRUTHFUL)
            w->step.due = (int)max_i64(w->step.due, w->level_at + w->record->org.delay[w->team]);
    }
    judge(w, RIGHT_PERSON, "", m->to, MET);
}

static void judge_standby_page(struct watch *w, const struct message *m)
{
    unsigned site = sites_of(ONE(m->node));
    int next = w->now + w->record->org.standby_delay;

    w->features |= ONE(FEATURE_STANDBY);
    w->next_standby_step = next;
    if (w->last_page[1][m->to] == NULL)
        w->standby_flaps[m->node / 2] =
            (w->standby_notified_at[m->node / 2] > 0 &&
             w->now < w->standby_notified_at[m->node / 2] + REOPEN_WINDOW_S) ||
            (w->end != NULL && w->end->verb == FORCE_RESOLVE &&
             known_at(w->paths, w->end, m->node) > w->now);
    judge(w, RIGHT_PERSON, "standby_while_connected", m->to,
          is_faulty(w->paths, site, w->now - STANDBY_ENDS_S, w->now) ? MET : FAILED);
    promise(w, ESCALATES, "next_standby_step", ANYONE, next)->senders = site;
    if (w->step.check == NULL || !(w->step.senders & EDGES))
        return;
    if (w->level == NO_LEVEL && w->ack == NULL && w->last_page[1][m->to] == NULL) {
        struct promise *p =
            promise(w, PAGED, "team_after_standby", ANYONE, next_contact(w->paths, site, w->now));

        p->due = (int)max_i64(p->due, group_wait_ends(w));
        p->senders = GLOBALS;
    }
    if (w->now + EARLY_S >= w->step.due) {
        promise_kept(w, &w->step);
        w->step = (struct promise){.rule = ESCALATES,
                                   .check = "next_step",
                                   .senders = w->step.senders,
                                   .made = w->now,
                                   .cause = w->step.cause};
    }
    continue_on_standby(w);
}

static bool is_quiet(const struct watch *w, const struct message *m)
{
    /* I4: A suppression has ended in the second of the answer, so its page may have come first. */
    if (w->ack != NULL && w->changing_ack == w->ack && w->ack->t == w->now &&
        (w->audible & w->history[w->now - 1].suppressed))
        return false;
    if (m->method != BY_STANDBY)
        return w->now - w->loud_at[SITES] > QUIET_AFTER_S;
    /* Standby merges the incidents of different teams, and then pages for any of them. */
    return w->now - w->loud_at[m->node / 2] > QUIET_AFTER_S &&
           (m->is_digest || __builtin_popcount(m->incidents) == 1);
}

static const char *why_quiet(const struct watch *w, const struct message *m)
{
    unsigned own = m->method == BY_STANDBY ? sites_of(ONE(m->node)) : EDGES;
    unsigned answered = w->covered | (m->method == BY_STANDBY ? w->covered_on_standby : 0);
    unsigned audible = w->audible & own;

    if (!w->is_open || !(w->firing & ~w->dismissed & own))
        return "after_resolve";
    if (!(w->firing & ~w->dismissed & own & ~answered) || (audible != 0 && !(audible & ~answered)))
        return w->is_snoozed ? "while_snoozed" : "after_acknowledgement";
    return audible == 0              ? "while_silenced"
           : m->method == BY_STANDBY ? "held_on_standby"
           : w->inhibited != NO      ? "while_inhibited"
                                     : "before_support_hours";
}

/* Returns whether a step or a request has paged the user, or is about to. */
static bool may_be_called(const struct watch *w, const struct message *m)
{
    bool is_due = w->step.check != NULL &&
                  (w->now + EARLY_S >= min_i64(w->begins, w->step.due - DIGEST_S) || w->may_repeat);

    if (w->extra_page.check != NULL && HAS(w->extra_page.people, m->to))
        return true;
    for (const struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++) {
        if (p->check != NULL && p->people == ONE(m->to) && p->what == A_PAGE)
            return true;
    }
    return w->paging == NO || w->now - max_i64(w->reassigned_at, w->step.made) <= QUIET_AFTER_S ||
           (levels_of(w, m) != 0 && HAS(w->paged, m->to)) ||
           (is_due && (levels_of(w, m) & (w->next | ONE(w->level))));
}

static bool is_responder(const struct watch *w, const struct message *m)
{
    for (const struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++) {
        if (p->check != NULL && p->is_requested && p->people == ONE(m->to))
            return m->method != BY_STANDBY &&
                   (w->is_open || w->now - w->resolved_at <= QUIET_AFTER_S);
    }
    return false;
}

/* M8: Two nodes can both send the page of a request, which an earlier answer does not stop. */
static bool is_copy_for_responder(const struct watch *w, const struct message *m)
{
    const struct event *r = w->request;

    return m->mark != UNMARKED && m->node >= G1 && w->is_open && w->ack != NULL && r != NULL &&
           r->verb == RESPONDER && r->user == (int)m->to && w->ack < r;
}

static void promise_call(struct watch *w, const struct message *m, bool is_requested, int began)
{
    struct promise *p;

    if (w->record->org.call_after == 0 || m->method != BY_TEXT)
        return;
    /* R7: A responder's answer has ended the request, so this page belongs to a run. */
    is_requested &= w->ack == NULL || w->ack->by != (int)m->to || w->ack < w->request;
    p = promise(w, is_requested ? TRUTHFUL : ESCALATES, "call", ONE(m->to),
                w->now + w->record->org.call_after);
    p->what = A_CALL;
    p->is_requested = is_requested;
    /* The rules don't say whether a repeated page starts the notification rules again. */
    p->is_optional = w->declared.kind == KIND_NOISY || m->delivery == TO_BE_RETRIED ||
                     (!is_requested &&
                      (HAS(w->paged, m->to) || w->level_at != w->now || is_unaware(w, m->node)));
    /* The call can overtake a text that waited for a digest. */
    for (const struct message *o = w->record->messages.v; o < m; o++)
        p->is_optional |= o->method == BY_CALL && o->to == m->to &&
                          HAS(o->incidents, w->declared.incident) &&
                          o->t >= min_i64(began, m->t - DIGEST_S - SLACK_S);
}

static void judge_notice(struct watch *w, const struct message *m)
{
    unsigned own = m->method == BY_STANDBY ? sites_of(ONE(m->node)) : EDGES;
    unsigned left_out = m->node < G1 ? w->history[w->now].suppressed : w->bystanders; /* M9 */

    if (m->delivery == TO_BE_RETRIED)
        return;
    (void)keep_promises(w, m);
    w->notified_at =
        m->node >= G1 || !(w->paths->at[w->now].connected & w->path) ? w->now : w->notified_at;
    w->notified_by |= ONE(m->node);
    if (m->node < G1)
        w->standby_notified_at[m->node / 2] = w->now;
    /* M1: A node that lacks one site's alerts has seen the incident resolve. */
    if (w->is_open && m->node >= G1 &&
        (is_unaware(w, m->node) || !(w->firing & ~w->doubtful) || w->reopened_at == w->now) &&
        other_reading(w)) {
        w->is_flapping = true;
        w->unseen_gap_at = w->now;
    }
    w->last_page[m->method == BY_STANDBY][m->to] = NULL;
    /* A notification that has had no response yet may arrive after the next page, which is then
     * repeated. */
    w->unconfirmed_notice[m->to] = awaits_response(w, m) || w->reopened_at == w->now ? m : NULL;
    /* A user who was wrongly notified may be paged again. */
    w->may_repeat |= w->is_open && m->node >= G1 && HAS(levels_of(w, m), w->level);
    EACH_IN (w->is_open ? w->firing & ~w->doubtful & ~w->dismissed & ~left_out &own : 0, a) {
        if (w->now - max_i64(w->posts[a]->t, max_i64(w->opened_at, w->reopened_at)) >
            QUIET_AFTER_S) {
            object(w, m, ENDS, "resolved_while_firing");
            return;
        }
    }
}

/* A digest counts the alerts that its sender knows, and does not list them. */
static void note_named(struct watch *w, const struct message *m)
{
    unsigned alerts = m->is_digest || w->declared.verb == CREATE
                          ? w->firing & ~w->history[w->now].suppressed
                          : m->alerts[w->declared.incident];

    alerts |= named_by_request(w, w->now);

    /* The call of a new run can overtake its text. */
    if (m->node >= G1 && m->delivery == DELIVERED && !(m->method == BY_CALL && w->begins_run) &&
        !(m->is_digest && is_unaware(w, m->node)))
        w->named |= alerts;
    w->maybe_named |= alerts;
    if (m->node >= G1)
        w->named_at = w->now;
}

/* M9: A page about unsuppressed firings names no suppressed one. */
static void judge_named(struct watch *w, const struct message *m)
{
    unsigned named = m->alerts[w->declared.incident], suppressed = named;

    for (int t = (int)max_i64(0, w->now - QUIET_AFTER_S); t <= w->now; t++)
        suppressed &= w->history[t].suppressed;
    if (suppressed == 0 || !(named & ~w->history[w->now].suppressed))
        return;
    if (!is_faulty(w->paths, w->path, w->now - DIGEST_S, w->now))
        judge(w, TRUTHFUL, "names_suppressed", m->to, FAILED);
}

/* Returns whether only other global nodes are in contact with the incident's sites. */
static bool is_isolated(const struct watch *w, int node)
{
    const struct second *s = &w->paths->at[w->now];

    return !(s->links[node] & (w->path | GLOBALS)) && (s->connected & w->path);
}

/* M8: The runs of separated nodes have merged one step after the repair. */
static bool continues_separate_run(const struct watch *w, const struct message *m)
{
    const struct organization *org = &w->record->org;
    int step =
        (int)max_i64(org->delay[w->team], org->delay[TEAM_ROOT]) + (org->digests ? DIGEST_S : 0);

    if (m->mark == UNMARKED)
        return false;
    if (is_unaware(w, m->node) || is_isolated(w, m->node))
        return true;
    return w->has_separate_run && is_faulty(w->paths, w->path, w->now - step - SLACK_S, w->now);
}

void pages_judge(struct watch *w, const struct message *m)
{
    const struct message *first = earlier_copy(w, m);
    bool is_requested = is_responder(w, m) || is_copy_for_responder(w, m), is_named;
    unsigned sites = 0;
    int began = (int)max_i64(w->begins, w->step.made);

    /* Each standby page starts a delay, also if it is a copy or its sender could not know better.
     */
    if (m->is_page && m->method == BY_STANDBY &&
        (first != NULL ? first->node != m->node : is_quiet(w, m))) {
        w->next_standby_step = w->now + w->record->org.standby_delay;
        if (w->step.senders & EDGES)
            continue_on_standby(w);
        for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++)
            p->due = p->what == A_PAGE && p->senders == sites_of(ONE(m->node))
                         ? w->next_standby_step
                         : p->due;
    }
    w->features |= m->is_digest ? ONE(FEATURE_DIGESTS) : 0;
    if (!m->is_page) {
        judge_notice(w, m);
        return;
    }
    note_named(w, m);
    judge_named(w, m);
    judge_group_wait(w, m);
    if (m->node >= G1 && m->method != BY_CALL)
        w->has_separate_run = continues_separate_run(w, m);
    /* M1: The run and the acknowledgement end when a node learns of a gap that it could not see. */
    if (w->unseen_gap_at > 0 && w->is_open && (w->ack == NULL || w->ack->t < w->unseen_gap_at) &&
        m->node >= G1 && m->method != BY_CALL && HAS(levels_of(w, m), first_level(w)) &&
        other_reading(w)) {
        w->unseen_gap_at = 0;
        w->is_flapping = true;
        restart(w, PAGED, "fires_again");
        expect_second(w);
    }
    /* M3: An answer that has run out pages as soon as the other firings' run has finished. */
    if (w->ack == NULL && w->aside.ack != NULL && w->step.check == NULL && m->method != BY_CALL &&
        expired_alerts(w, w->audible & w->aside.covered) && other_reading(w))
        end_answer(w, w->aside.covered);
    if (is_quiet(w, m) && !is_requested) {
        object(w, m, QUIET, why_quiet(w, m));
    } else if (m->method <= BY_CALL && w->now - w->high_at > DIGEST_S + SLACK_S && !w->outranks &&
               !is_requested) {
        object(w, m, QUIET, "low_urgency");
    } else if (m->method == BY_MAIL && !w->is_low && !w->is_waiting &&
               w->declared.kind != KIND_OFFICE) {
        object(w, m, RIGHT_PERSON, "high_urgency");
    } else if (m->method == BY_CALL) {
        if (!keep_promises(w, m) && !is_requested && !may_be_called(w, m))
            object(w, m, RIGHT_PERSON, "call_not_named");
        w->called |= m->delivery == DELIVERED ? ONE(m->to) : 0;
        /* R9: A step in which a call has reached someone gets its full delay. */
        if (m->delivery == DELIVERED && w->level == SECONDARY && w->step.made == w->level_at &&
            w->step.rule == ESCALATES)
            w->step.due = (int)max_i64(w->step.due, w->level_at + w->record->org.delay[w->team]);
    } else if (first != NULL) {
        judge(w, ONCE, "unmarked_copy", m->to, judge_copy(w, first, m));
        if (m->mark != UNMARKED && is_needless_copy(w, first, m))
            judge(w, ONCE, "needless_copy", m->to, FAILED);
        if (first->delivery == TO_BE_RETRIED || first->node != m->node)
            (void)keep_promises(w, m);
        /* The retries have ended without a delivery. */
        if (is_unsettled(first) && m->delivery == UNDELIVERED)
            w->not_before = w->begins = 0;
        /* A page that is still being retried also serves a later step for the same user. */
        if (is_unsettled(first) && m->node >= G1 && w->step.check != NULL &&
            (levels_of(w, m) & w->next) && w->now >= w->begins && other_reading(w))
            judge_policy_page(w, m, false);
        /* Two nodes may each have taken this step, and each has its own timer. */
        if (first->node != m->node && m->node >= G1 &&
            (first->mark != UNMARKED || is_unaware(w, m->node)) && other_reading(w)) {
            w->may_repeat = true;
            w->not_before = 0;
            judge_policy_page(w, m, true);
        } else if (first->node != m->node && m->node >= G1 && w->has_separate_run) {
            follow_separate_run(w, m);
        }
    } else {
        is_named = keep_promises(w, m) || replaces_text(w, m);
        judge(w, ONCE, "", m->to, MET);
        if (m->method == BY_STANDBY)
            judge_standby_page(w, m);
        else if (!take_first_page(w, m) && !take_extra_page(w, m))
            judge_policy_page(w, m, is_named);
        if (m->delivery == TO_BE_RETRIED)
            promise(w, PAGED, "retry", ANYONE, w->now);
        promise_call(w, m, is_requested, began);
        w->called |= is_requested && m->delivery == DELIVERED ? ONE(m->to) : 0;
        w->paged |= m->method != BY_STANDBY && w->paging != NO ? ONE(m->to) : 0;
    }
    EACH_IN (m->method != BY_STANDBY && m->method != BY_CALL && w->path != 0 && w->lost_at == NEVER
                 ? w->audible & ~w->doubtful & ~w->reports->at[w->now].in_doubt
                 : 0,
             a)
        sites |= known_at(w->paths, w->posts[a], m->node) + QUIET_AFTER_S < w->now &&
                         !is_faulty(w->paths, w->path, w->posts[a]->t, w->now)
                     ? ONE(a / 2)
                     : 0;
    if (sites & ~m->sites[w->declared.incident])
        judge(w, TRUTHFUL, "site_left_out", m->to, FAILED);
    w->reached_users |= m->delivery == DELIVERED && m->node >= G1 ? ONE(m->to) : 0;
    if (m->delivery == DELIVERED && m->method != BY_CALL)
        w->last_page[m->method == BY_STANDBY][m->to] = m;
}
