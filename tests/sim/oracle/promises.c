/* Keeps the messages that an incident owes, and decides when each of them is overdue. */
#include "tests/sim/oracle/watch.h"

#include <assert.h>

/* A node takes over the step of another node when it is overdue by this time. */
#define TAKEOVER_S 5
#define RESPONDER_WAIT_S 300

static struct promise new_promise(const struct watch *w, enum rule rule, const char *check, int due)
{
    return (struct promise){.rule = rule,
                            .check = check,
                            .senders = GLOBALS,
                            .made = w->now,
                            .due = due,
                            .cause = w->cause};
}

struct promise *promise(struct watch *w, enum rule rule, const char *check, unsigned people,
                        int due)
{
    struct promise *p = w->promises;

    while (p->check != NULL && p + 1 < w->promises + ARRAY_SIZE(w->promises))
        p++;
    while (p->check != NULL && !p->is_optional && p > w->promises)
        p--;
    assert(p->check == NULL || p->is_optional);
    *p = new_promise(w, rule, check, due);
    p->people = people;
    p->senders |= people == ANYONE ? EDGES : 0;
    return p;
}

void promise_step(struct watch *w, enum rule rule, const char *check, unsigned levels, int due)
{
    int team = w->team != NO_TEAM ? w->team : w->declared.team;
    const int *waits = w->record->org.wait;
    int wait = team == TEAM_WEB ? (int)max_i64(waits[TEAM_DB], waits[TEAM_NET]) : waits[team];

    /* A round may begin with a `wait` step. */
    wait = HAS(levels, PRIMARY) && rule != TRUTHFUL ? wait : 0;
    w->step = new_promise(w, rule, check, due + wait);
    w->step.wait_step = wait;
    w->step.senders |= rule != TRUTHFUL ? EDGES : 0;
    w->next = levels;
    w->not_before = 0;
    w->begins = w->now;
    w->is_retry = w->begins_run = w->run_has_begun = w->may_repeat = w->repeat_restarts_delay =
        false;
}

/* R2: An edge passes an alert that the global tier has confirmed to its peer only on standby. */
static bool was_never_shared(const struct watch *w, int alert)
{
    const struct event *post = w->posts[alert];

    return post->others != 0 && !w->declared.once && w->next_standby_step < post->t &&
           (w->paths->at[post->t].connected & post->nodes) &&
           !(w->reports->at[w->now].holders[alert] & w->paths->at[w->now].up);
}

/* Returns the nodes that may send the message. Standby pages only for its own urgent alerts, and it
 * does not page separately for twins. */
static unsigned senders_of(const struct watch *w, const struct promise *p)
{
    bool is_held = w->is_low || w->is_waiting || w->record->org.standby_user == NOBODY ||
                   w->declared.twin != 0;
    unsigned edges = 0;

    EACH_IN (w->audible & ~w->covered & ~w->covered_on_standby, a)
        edges |= was_never_shared(w, (int)a) ? 0 : sites_of(ONE(a)) & w->path;
    /* R4: A site that has not heard of the end of an inhibition still holds its alerts. */
    for (int site = 0;
         site < SITES && w->inhibited_at > 0 && w->now < w->inhibited_at + UNCONFIRMED_MAX_S;
         site++)
        edges &= w->paths->at[w->inhibited_at].connected & OF_SITE(site) ? EDGES : ~OF_SITE(site);
    return p->senders & w->record->org.nodes &
           (p->what == A_NOTICE ? ~0U : GLOBALS | (is_held ? 0 : edges));
}

/* Returns the time by which the message must arrive if nothing prevents it from `t` on. */
static int deadline(const struct watch *w, const struct promise *p, int t)
{
    unsigned people = p == &w->step ? people_at(w, w->next) : p->people, senders = senders_of(w, p);
    bool has_digests = w->record->org.digests || p->what == A_CALL;
    /* Like the pages for a manual incident, notifications wait after a global node has started. */
    unsigned path = w->path | (p->what == A_NOTICE ? senders & GLOBALS : 0);
    int ready = after_failover(w->paths, path, senders & EDGES, t), digest = ready;
    const struct message *waits_for = NULL;

    VEC_EACH (&w->record->messages, const struct message, m) {
        /* The sender may not know of an override. */
        bool is_primary = w->primary != NOBODY && m->t + DIGEST_S > ready && m->t <= ready &&
                          HAS(people, w->primary) && HAS(3U << FIRST_MEMBER(w->team), m->to) &&
                          is_unaware(w, m->node);
        bool is_recipient =
            HAS(people, m->to) || is_primary || (m->method == BY_STANDBY && HAS(senders, m->node));

        if (has_digests && is_recipient && m->t <= ready + SLACK_S &&
            m->is_page == (p->what != A_NOTICE) && (m->method == BY_CALL) == (p->what == A_CALL) &&
            m->t + DIGEST_S > digest) {
            digest = m->t + DIGEST_S;
            waits_for = m;
        }
    }
    /* Each node has its own digests, so the wait can begin again when another node takes over. */
    for (size_t n = w->record->messages.n; waits_for != NULL && n-- > 0;) {
        const struct message *m = &w->record->messages.v[n];

        if (m > waits_for && m->t <= digest && m->to == waits_for->to &&
            m->method == waits_for->method && m->is_page == waits_for->is_page &&
            m->node != waits_for->node) {
            digest = m->t + DIGEST_S;
            break;
        }
    }
    /* A fault during the wait for a digest causes a failover, and may start another digest. Standby
     * does not know when the lost digest was due, so it waits for the whole interval. */
    if (is_faulty(w->paths, w->path, ready, digest) && digest > ready) {
        for (int i = ready + 1; i <= digest; i++) {
            if (after_failover(w->paths, path, senders & EDGES, i) > i)
                return (int)max_i64(deadline(w, p, i),
                                    senders & EDGES ? deadline(w, p, ready + DIGEST_S) : 0);
        }
    }
    if (waits_for != NULL && ready > t && (senders & EDGES))
        digest = (int)max_i64(digest, t + DIGEST_S);
    return digest + SLACK_S + (is_faulty(w->paths, w->path, t - 5 * 60, digest) ? TAKEOVER_S : 0);
}

int resolve_known_at(const struct watch *w, int node)
{
    int last = 0;

    if (w->end->verb == FORCE_RESOLVE)
        return known_at(w->paths, w->end, node);
    EACH_IN (w->members &(node < G1 ? sites_of(ONE(node)) : EDGES), a)
        last = (int)max_i64(last, known_at(w->paths, w->posts[a], node));
    return last;
}

/* Returns the first time at which the node can know why the message is owed. */
static int basis_known_at(const struct watch *w, const struct promise *p, int node)
{
    int first = NEVER;

    /* M7: No global node sends the record of a standby page back to the edges. */
    if (p->what == A_NOTICE)
        return (int)max_i64((node < G1 ? received_at : known_at)(w->paths, &p->basis, node),
                            resolve_known_at(w, node));
    EACH_IN (p->is_requested ? w->firing
                             : w->audible & ~w->covered & (node < G1 ? sites_of(ONE(node)) : EDGES),
             a)
        first = (int)min_i64(first, known_at(w->paths, w->posts[a], node));
    return first;
}

/* Returns the excuse that applies at `t`. `informed` has the times from basis_known_at() and
 * known_at() for each node. */
static enum outcome obstacle(const struct watch *w, const struct promise *p, int t,
                             int informed[2][NODES])
{
    const struct second *s = &w->paths->at[t];
    unsigned able = 0, unaware = 0, in_contact = 0;

    EACH_IN (senders_of(w, p) & s->up, node) {
        bool may_page = node >= G1 || p->what == A_NOTICE || !HAS(s->connected, node);

        able |= may_page && informed[0][node] <= t ? ONE(node) : 0;
        unaware |= may_page && informed[1][node] > t ? ONE(node) : 0;
        in_contact |= node >= G1 && (s->links[node] & w->path) ? ONE(node) : 0;
    }
    if (able == 0)
        return NO_PATH;
    if (unaware & (in_contact != 0 ? in_contact : able))
        return PAGER_UNAWARE;
    return s->no_provider ? NO_PROVIDER : MET;
}

/* Returns the deadline after all excuses, and sets the first excuse that applies. */
static int limit(const struct watch *w, const struct promise *p, enum outcome *ret_excuse)
{
    bool is_action = p->cause != NULL && p->cause->verb > RESOLVE;
    int informed[2][NODES] = {0}, end = deadline(w, p, p->due);

    EACH_IN (senders_of(w, p), node) {
        informed[0][node] = basis_known_at(w, p, (int)node);
        informed[1][node] = is_action ? known_at(w->paths, p->cause, (int)node) : 0;
        if (p->what == A_PAGE && p->basis.nodes != 0 && node >= G1)
            informed[1][node] = known_at(w->paths, &p->basis, (int)node);
        /* M2: Until a forced resolve arrives, a new firing only joins the current run. */
        if (p->rule == PAGED && w->end != NULL && w->end->verb == FORCE_RESOLVE)
            informed[1][node] =
                (int)max_i64(informed[1][node], known_at(w->paths, w->end, (int)node));
        if (p == &w->step && w->request != NULL && w->request->verb == ESCALATE && node >= G1)
            informed[1][node] =
                (int)max_i64(informed[1][node], known_at(w->paths, w->request, (int)node));
        if (w->reassignment != NULL && node >= G1 && p->what != A_NOTICE)
            informed[1][node] =
                (int)max_i64(informed[1][node], known_at(w->paths, w->reassignment, (int)node));
    }
    *ret_excuse = MET;
    for (int t = p->due - p->wait_step; t <= min_i64(end, w->record->end); t++) {
        enum outcome excuse = obstacle(w, p, t, informed);

        if (excuse == MET)
            continue;
        *ret_excuse = *ret_excuse == MET ? excuse : *ret_excuse;
        while (t < w->record->end && obstacle(w, p, t + 1, informed) != MET)
            t++;
        end = deadline(w, p, t + 1 + p->wait + p->wait_step);
    }
    return end;
}

static void settle(struct watch *w, struct promise *p, enum outcome outcome)
{
    bool on_faulty_path = is_faulty(w->paths, w->path, p->made, w->now) || outcome >= EXCUSED;
    unsigned people = p == &w->step ? people_at(w, w->next) : p->people;
    enum user user = __builtin_popcount(people) == 1 ? __builtin_ctz(people) : NOBODY;

    if (outcome == FAILED)
        fail(w->verdict, (struct failure){p->rule, p->check, w->now, w->declared.incident, user},
             on_faulty_path);
    else if (!p->is_counted)
        count(w->verdict, p->rule, on_faulty_path, outcome);
    p->is_counted = true;
}

void promise_kept(struct watch *w, struct promise *p)
{
    if (!p->is_optional)
        settle(w, p, MET);
    p->is_optional = true;
}

static void check(struct watch *w, struct promise *p)
{
    enum outcome excuse;
    int due;

    if (p->is_optional || w->now <= p->due + SLACK_S || w->now < p->judge_at)
        return;
    due = deadline(w, p, p->due);
    if (w->now <= due) {
        p->judge_at = due + 1;
        return;
    }
    /* The limit depends on the state, so an excuse is examined again from time to time. */
    p->judge_at = (int)min_i64(limit(w, p, &excuse) + 1, w->now + 30);
    settle(w, p, w->now < p->judge_at ? excuse : FAILED);
    p->is_optional = w->now >= p->judge_at;
    if (p == &w->step && p->is_optional)
        w->lost_at = w->now;
}

/* An unreachable site escalates only until the root team was paged. */
static bool is_paused(const struct watch *w)
{
    return w->level == ROOT && w->path != 0 &&
           next_contact(w->paths, sites_of(w->audible & ~w->covered), w->level_at) > w->now;
}

/* M4: The user who added a responder is notified if that responder does not answer. */
static void check_responder(struct watch *w)
{
    const struct event *e = w->responder;
    int due = e->t + w->record->org.call_after + RESPONDER_WAIT_S;
    bool is_notified = false;

    if (w->now != due + DIGEST_S + SLACK_S || is_faulty(w->paths, w->path, e->t, w->now))
        return;
    VEC_EACH (&w->record->messages, const struct message, m)
        is_notified |= m->reports_no_answer && (int)m->to == e->by && m->t > e->t && m->t <= w->now;
    judge(w, TRUTHFUL, "responder_overdue", e->by, is_notified ? MET : FAILED);
}

/* M2: Standby does not wait for group_wait. */
static bool waits_for_group(const struct watch *w)
{
    if (w->now >= group_wait_ends(w))
        return false;
    return (w->paths->at[w->now].connected & sites_of(w->audible)) ||
           !(senders_of(w, &w->step) & EDGES);
}

void promises_check(struct watch *w)
{
    if (w->responder != NULL)
        check_responder(w);
    if (w->paging == NO)
        w->begins = (int)max_i64(w->begins, w->now);
    if (w->step.check != NULL && (w->paging != YES || is_paused(w)))
        w->step.due = (int)max_i64(w->step.due, w->now + 1 + w->step.wait_step);
    /* M2: A firing at an unreachable site does not use up the wait for new firings. */
    if (w->step.check != NULL && is_paused(w))
        w->step.due = (int)max_i64(w->step.due, w->now + 1 + w->step.wait);
    if (waits_for_group(w))
        w->step.due = (int)max_i64(w->step.due, w->now + 1);
    if (w->step.check != NULL)
        check(w, &w->step);
    if (w->extra_page.check != NULL)
        check(w, &w->extra_page);
    if (w->first_page.check != NULL)
        check(w, &w->first_page);
    for (struct promise *p = w->promises; p < w->promises + ARRAY_SIZE(w->promises); p++) {
        bool is_owed = p->what == A_NOTICE ? !w->is_open
                       : p->is_requested   ? w->is_open
                                           : w->paging == YES;
        bool is_standby = p->what == A_PAGE && !(p->senders & GLOBALS);

        if (p->check == NULL)
            continue;
        p->is_optional |=
            p->what == A_PAGE && p->people != ANYONE && !p->is_requested && is_paused(w);
        /* An incident has low urgency outside support hours, so it makes no call. */
        p->is_optional |= p->what == A_CALL && w->is_waiting && !w->outranks;
        if (!is_owed || (p->people != ANYONE && is_removed(w, __builtin_ctz(p->people))) ||
            (p->what != A_NOTICE && !p->is_requested &&
             (p->made < max_i64(w->reassigned_at, w->moved_at) ||
              (p->people == ONE(w->former_primary) && w->primary_since == w->now))) ||
            (is_standby && (next_contact(w->paths, p->senders, w->now) == w->now ||
                            !(senders_of(w, p) & w->paths->at[w->now].up))))
            p->is_optional = true;
        check(w, p);
        /* R9: A page waits for the end of a suppression, and for a node that can send it. */
        if (p->is_optional && p->what == A_PAGE &&
            (w->suppressed != NO || (!p->is_counted && !(w->paths->at[w->now].up & p->senders))))
            p->due = (int)max_i64(p->due, w->now);
        if (p->is_optional &&
            (p->people == ANYONE || p->what == A_NOTICE || w->now > p->due + 5 * 60))
            p->check = NULL;
    }
}

/* Returns whether the incident began at a disconnected site, all of whose edges knew of the answer
 * before the reconnect. Any link that carries the alerts can then carry the answer too. */
static bool travels_with_alerts(const struct watch *w, const struct event *e)
{
    int known = e->t;

    if (e->verb != ANSWER || sites_of(e->nodes) != w->path || w->path == 0 ||
        next_contact(w->paths, w->path, e->t) > w->now)
        return false;
    EACH_IN (w->path & w->record->org.nodes, edge)
        known = (int)max_i64(known, known_at(w->paths, e, (int)edge));
    for (int t = w->opened_at - EARLY_S; t <= known + EARLY_S; t++) {
        if (t < 0 || t > w->now || (w->paths->at[t].connected & w->path) ||
            w->paths->at[t].congested != 0)
            return false;
    }
    return true;
}

bool is_unaware(const struct watch *w, int node)
{
    int known_until =
        node >= G1 && w->ack != NULL && travels_with_alerts(w, w->ack) ? w->ack->t : 0;

    if (w->step_page.nodes != 0 &&
        known_at(w->paths, &w->step_page, node) > max_i64(w->now - QUIET_AFTER_S, w->step_page.t))
        return true;
    VEC_EACH (&w->record->events, const struct event, e) {
        bool is_post = e->verb == FIRE || e->verb == RESOLVE;
        bool concerns = e->incident == w->declared.incident || e->verb == OVERRIDE ||
                        (e->verb == SILENCE && e->incident == 0);

        if (e->verb == ANSWER)
            concerns = e == w->ack ||
                       HAS(w->record->messages.v[e->message].incidents, w->declared.incident);
        if (e->t >= w->now)
            break;
        if (!concerns || e->nodes == 0 || e->verb == LOOK || e->response > ACCEPTED ||
            e->verb == DECLARE ||
            (is_post && (e != w->posts[__builtin_ctz(e->alerts)] ||
                         (node < G1 && !(sites_of(ONE(node)) & e->alerts)))))
            continue;
        /* R2: A connected edge does not pass its alerts to its peer. */
        if (e->verb == FIRE && HAS(e->others, node) && !w->declared.once &&
            (w->paths->at[w->now].connected & w->paths->at[e->t].connected & e->nodes))
            return true;
        /* R1: The report of a connected edge stands until its peer's silence has reached it. */
        EACH_IN (e->verb == SILENCE && w->now < e->t + e->span
                     ? sites_of(e->nodes) & w->path & w->paths->at[w->now].connected
                     : 0,
                 edge) {
            if (received_at(w->paths, e, (int)edge) > max_i64(w->now - QUIET_AFTER_S, e->t))
                return true;
        }
        if ((is_post && node < G1 ? received_at : known_at)(w->paths, e, node) >
                max_i64(w->now - QUIET_AFTER_S, e->t) &&
            !(e->t <= known_until && (e->nodes & w->path)))
            return true;
    }
    return false;
}
