/* The checks that concern a whole message instead of one incident: the digest limit, the marks of
 * possible duplicates, and alarms. */
#include "tests/sim/oracle/watch.h"

/* A fault explains a mark for as long as its consequences may last: the longest step of the
 * generated policies, and the wait for a digest. */
#define EXPLAINS_S 300
#define EDGE_MISSING_S 600 /* R2 */

static bool was_down(const struct paths *p, int node, int from, int to)
{
    for (int t = (int)max_i64(from, 0); t <= to; t++) {
        if (!HAS(p->at[t].up, node))
            return true;
    }
    return false;
}

/* Each run of a node sends one message a minute to a contact method. Pages and notifications are
 * limited separately, and the policy sets the pace for a single incident. A message whose response
 * was lost does not count. */
static bool is_too_soon(const struct paths *p, const struct message *m)
{
    for (const struct message *o = m;
         o-- > p->record->messages.v && m->t - o->t < DIGEST_S - EARLY_S;) {
        if (o->to == m->to && o->method == m->method && o->node == m->node &&
            o->is_page == m->is_page && o->delivery == DELIVERED && !o->is_unconfirmed &&
            o->subjects != 0)
            return (m->is_digest || o->is_digest || o->subjects != m->subjects) &&
                   !was_down(p, m->node, o->t, m->t);
    }
    return false;
}

/* M8: The interim node keeps paging duty for as long as it has pages pending. A page that it sends
 * within DIGEST_S was pending, so it has postponed the takeover by the preferred node. */
static int duty_returned_at(const struct paths *p, const struct event *fault,
                            const struct message *m)
{
    int at = duty_settled_at(p, fault);

    for (const struct message *o = p->record->messages.v; o < m; o++) {
        if (o->is_page && o->node > m->node && m->node >= G1 && o->t > at && o->t <= at + DIGEST_S)
            at = o->t;
    }
    return at;
}

/* Returns whether the fault can cause the mark. */
static bool explains(const struct paths *p, const struct event *e, const struct message *m,
                     int since)
{
    int ends = m->mark == MARKED_OTHER ? duty_returned_at(p, e, m) : e->t + e->span;

    if (e->t > m->t || ends < since)
        return false;
    if (m->mark == MARKED_AMBIGUOUS_SEND)
        return e->verb == PROVIDER_MUTE || e->verb == PROVIDER_SLOW ||
               (e->verb == FREEZE && HAS(e->nodes, m->node));
    if (m->mark == MARKED_RESTART)
        return e->verb >= KILL && e->verb <= WIPE && HAS(e->nodes, m->node);
    return is_fault(e) && e->verb < PROVIDER_DOWN;
}

/* R3: Returns whether no global node that the sender can reach was in contact with any of the
 * nodes for `span` seconds, shortly before the message. */
static bool was_unreachable(const struct paths *p, const struct message *m, unsigned nodes,
                            int span)
{
    int since = (int)max_i64(0, m->t - span - EXPLAINS_S);

    for (int t = since; t <= m->t; t++) {
        unsigned reached = ONE(m->node) | (p->at[t].steady[m->node] & GLOBALS);

        EACH_IN (reached, node)
            reached |= p->at[t].steady[node];
        since = reached & nodes ? t : since;
        if (t - since >= span)
            return true;
    }
    return false;
}

/* R8: Returns whether the message may page a successor, which begins no step. */
static bool follows_shift_change(const struct record *r, const struct message *m)
{
    int changed_at = r->org.handoff <= m->t ? r->org.handoff : 0;

    VEC_EACH (&r->events, const struct event, e) {
        if (e->verb >= OVERRIDE && e->verb <= REMOVE_USER && e->t <= m->t)
            changed_at = (int)max_i64(changed_at, e->t + e->span <= m->t ? e->t + e->span : e->t);
    }
    return m->t <= changed_at + 2 * DIGEST_S;
}

/* R7: The page to an added responder is no step, so it is not the cause of the next one. */
static bool pages_responder(const struct record *r, const struct message *o, int incident)
{
    VEC_EACH (&r->events, const struct event, e) {
        if (e->verb == RESPONDER && e->incident == incident && e->user == (int)o->to &&
            e->t <= o->t)
            return true;
    }
    return false;
}

/* Returns whether `o` is a page of a step before the one that caused `m`. */
static bool is_earlier_step(const struct record *r, const struct message *o,
                            const struct message *m, int incident)
{
    if (!o->is_page || !HAS(o->incidents, incident) || o->method == BY_STANDBY ||
        o->method == BY_CALL || pages_responder(r, o, incident))
        return false;
    if (o->mark == UNMARKED)
        return o->t < m->t;
    /* The retries, calls, digests and successors of a step inherit its mark. */
    return o->keys[incident] != m->keys[incident] && o->t + 2 * DIGEST_S < m->t &&
           !follows_shift_change(r, m);
}

/* Returns the time by which each of the message's incidents had last been paged or begun to fire. A
 * suppression can hold back a step, and the doubt about it, for any length of time. */
static int waiting_since(const struct record *r, const struct message *m)
{
    int since = m->t;

    EACH_IN (m->incidents, i) {
        int last = 0;

        VEC_EACH (&r->events, const struct event, e)
            last = last == 0 && e->incident == (int)i && (e->verb == FIRE || e->verb == CREATE)
                       ? e->t
                       : last;
        for (const struct message *o = r->messages.v; o < m; o++)
            last = is_earlier_step(r, o, m, (int)i) ? o->t : last;
        since = (int)min_i64(since, last);
    }
    return since;
}

/* M8: A node loses the response to a page that it cancels because its user has gone off call. */
static bool was_canceled(const struct record *r, const struct event *e, const struct message *m)
{
    for (const struct message *o = r->messages.v; o < m; o++) {
        if (o->t == e->t && o->to == m->to && o->method == m->method &&
            (o->incidents & m->incidents))
            return e->verb == OVERRIDE || e->verb == SET_PRIMARY;
    }
    return false;
}

/* M8: A mark requires a failure since the page's cause, so it ends one step after the repair. */
static bool is_mark_explained(const struct paths *p, const struct message *m)
{
    int since = (int)min_i64(m->t - EXPLAINS_S, waiting_since(p->record, m));
    bool is_explained = false;

    /* M2: An outage causes that alarm. */
    if (m->has_missed_alarm)
        since = 0;
    VEC_EACH (&p->record->events, const struct event, e)
        is_explained |= explains(p, e, m, since) ||
                        (m->mark == MARKED_AMBIGUOUS_SEND && was_canceled(p->record, e, m));
    if (m->mark == MARKED_SITE_SILENT)
        return was_unreachable(p, m, OF_SITE(0), 1) ||
               ((p->record->org.nodes & OF_SITE(1)) && was_unreachable(p, m, OF_SITE(1), 1));
    return is_explained;
}

static void check(struct verdict *v, struct failure f, bool on_faulty_path, bool is_met)
{
    if (is_met)
        count(v, f.rule, on_faulty_path, MET);
    else
        fail(v, f, on_faulty_path);
}

/* Returns whether the site is unreachable while nothing keeps the global tier from reporting it. */
static bool owes_alarm(const struct paths *p, int site, int t)
{
    const struct second *s = &p->at[t];

    return (s->up & GLOBALS) && !(s->connected & OF_SITE(site)) && s->congested == 0 &&
           !s->no_provider && !(s->failing_over & GLOBALS);
}

/* The alarm for an unreachable site follows the root team's policy. It is judged until that team
 * answers any message, because a digest may include the alarm. */
static void judge_site_alarm(const struct paths *p, int site, struct verdict *v)
{
    const struct record *r = p->record;
    int slack = 3 * SLACK_S + (r->org.digests ? DIGEST_S : 0), due = 0, end = r->end;
    size_t next = 0;

    VEC_EACH (&r->events, const struct event, e)
        end = e->verb == ANSWER && e->by == RITA ? (int)min_i64(end, e->t) : end;
    for (int t = 0; t < end; t++) {
        if (t == 0 || !owes_alarm(p, site, t))
            due = (int)max_i64(due, t + SILENT_AFTER_S);
        for (; next < r->messages.n && r->messages.v[next].t <= t; next++) {
            if (r->messages.v[next].alarms & OF_SITE(site)) {
                due = t + r->org.delay[TEAM_ROOT];
                count(v, ESCALATES, true, MET);
            }
        }
        if (t > due + slack) {
            fail(v, (struct failure){ESCALATES, "site_alarm", t, 0, RITA}, true);
            return;
        }
    }
}

void messages_judge(const struct paths *p, struct verdict *v)
{
    for (int site = 0; site < SITES && (p->record->org.nodes & OF_SITE(site)); site++)
        judge_site_alarm(p, site, v);
    VEC_EACH (&p->record->messages, const struct message, m) {
        bool on_faulty_path = is_faulty(p, EDGES, m->t - DIGEST_S, m->t),
             is_true = !m->has_other_alarm;

        if (p->record->org.digests && m->delivery == DELIVERED && m->subjects != 0 &&
            m->mark != MARKED_AMBIGUOUS_SEND)
            check(v, (struct failure){BOUNDED, "too_many_messages", m->t, 0, m->to}, on_faulty_path,
                  !is_too_soon(p, m));
        if (m->mark != UNMARKED)
            check(v, (struct failure){ONCE, "unexplained_mark", m->t, 0, m->to}, on_faulty_path,
                  is_mark_explained(p, m));
        EACH_IN (m->alarms, node)
            is_true &= was_unreachable(p, m, node < G1 ? sites_of(ONE(node)) : ONE(node),
                                       SILENT_AFTER_S - 2 * SLACK_S);
        EACH_IN (m->missing_edges, edge)
            is_true &= was_unreachable(p, m, ONE(edge), EDGE_MISSING_S - 3 * SLACK_S);
        if (m->has_missed_alarm) /* M2: it requires an outage. */
            is_true &= is_faulty(p, EDGES, 0, m->t);
        if (m->alarms != 0 || m->missing_edges != 0 || m->has_missed_alarm || m->has_other_alarm)
            check(v, (struct failure){QUIET, "false_alarm", m->t, 0, m->to}, on_faulty_path,
                  is_true);
    }
}
