#include "tests/sim/attachments/model.h"

#include <assert.h>

#define ALL_HOSTS (ONE(HOSTS) - 1)

struct context {
    const struct sim *s;
    const struct story *story;
    const struct story_incident *in;
    int incident;
    struct model *m;
};

unsigned hosts_between(const uint8_t *seconds, int from, int to)
{
    unsigned hosts = 0;

    for (int t = later(from, 0); t <= to && t < STORY_MAX_S; t++)
        hosts |= seconds[t];
    return hosts;
}

static void limit_sure(struct answer *a, unsigned hosts, int until)
{
    for (int host = 0; host < HOSTS; host++) {
        if ((hosts & ONE(host)) != 0)
            a->sure_until[host] = earlier(a->sure_until[host], until);
    }
}

static bool is_applied(const struct sim *s, const struct action *a)
{
    return a->response == CONFIRMED || (a->response == STORED && !may_lose_write(s, a->node, a->t));
}

static int seen_at(const struct context *c, const struct action *a)
{
    return a->by_link ? c->story->pages.v[a->page].t : a->t;
}

/* ---- What an answer covers (M3) ---- */

/* With a login, an answer covers the unsuppressed firings that the node knows, even in a gap. A
 * link covers the firings that its page named. */
static void set_hosts(const struct context *c, struct answer *a)
{
    const struct action *action = a->action;
    const struct page *page = action->by_link ? &c->story->pages.v[action->page] : NULL;
    int to = page != NULL ? page->t : action->done;
    int from = known_until(c->s, page != NULL ? page->t : action->t);
    unsigned recent = hosts_between(c->in->firing, from - REOPEN_S, to);
    unsigned steady = ALL_HOSTS, always_silenced = ALL_HOSTS;
    bool may_be_all_suppressed = false;

    for (int t = from; t <= to; t++) {
        steady &= unsuppressed_at(c->in, t);
        always_silenced &= c->in->silenced[t];
        may_be_all_suppressed |= unsuppressed_at(c->in, t) == 0;
    }
    /* A silence does not apply to a resolved alert, so it can be answered in a gap. */
    always_silenced &= c->in->firing[from] & c->in->firing[to];
    a->possible_hosts = may_be_all_suppressed ? recent : recent & ~always_silenced;
    a->sure_hosts = steady;
    if (page != NULL) {
        a->sure_hosts = page->hosts;
        a->possible_hosts |= page->hosts;
    }
    if (!is_applied(c->s, action))
        a->sure_hosts = 0;
}

static void add_answer(const struct context *c, const struct action *action, enum verb verb)
{
    struct model *m = c->m;
    bool has_end = verb == SNOOZE || verb == ATTACH;
    size_t i = m->answers.n++;

    assert(i < ANSWERS_MAX);
    for (; i > 0 && m->answers.v[i - 1].action->t > action->t; i--)
        m->answers.v[i] = m->answers.v[i - 1];
    m->answers.v[i] = (struct answer){
        .action = action,
        .verb = verb,
        .sure_from = action->response == CONFIRMED ? action->done : known_by(c->s, action->done),
        .possible_until = has_end ? action->done + action->duration : NEVER};
    for (int host = 0; host < HOSTS; host++)
        m->answers.v[i].sure_until[host] = has_end ? action->t + action->duration : NEVER;
    set_hosts(c, &m->answers.v[i]);
}

static void add_answers(const struct context *c)
{
    VEC_EACH (&c->story->actions, const struct action, a) {
        if (a->response == NOT_APPLIED || a->verb == UPDATE)
            continue;
        if (a->incident == c->incident)
            add_answer(c, a, a->verb == ATTACH ? ACK : a->verb);
        else if ((a->targets & ONE(c->incident)) != 0)
            add_answer(c, a, ATTACH);
    }
}

/* ---- When an answer ends without a release (R6) ---- */

/* Returns the first time after `from` at which a node may have seen the incident resolved for
 * `length` seconds. A suppressed alert does not keep it open (M9). */
static int resolved_for(const struct context *c, int from, int length)
{
    for (int t = later(known_until(c->s, from) - length, 1); t < c->story->end; t++) {
        int back = t;

        if ((c->in->firing[t - 1] & ~c->in->firing[t]) == 0 || unsuppressed_at(c->in, t) != 0)
            continue;
        while (back < c->story->end && unsuppressed_at(c->in, back) == 0)
            back++;
        if (known_by(c->s, back) >= later(t + length, from))
            return t + length;
    }
    return NEVER;
}

/* M6: standby has its own incidents, which resolve with the last alert of their site. */
static void end_on_standby(const struct context *c, struct answer *a, int host)
{
    unsigned at_site = 0;

    for (int other = 0; other < HOSTS; other++)
        at_site |= c->in->sites[other] == c->in->sites[host] ? ONE(other) : 0;
    for (int t = a->action->t; t < c->story->end; t++) {
        if ((unsuppressed_at(c->in, t - 1) & at_site) == 0 &&
            (unsuppressed_at(c->in, t) & ONE(host)) != 0 &&
            may_be_on_standby(c->s, c->in->sites[host], t))
            limit_sure(a, ONE(host), t);
    }
}

/* A snooze outlasts short gaps, unless a later answer has replaced it. */
static void end_with_incident(const struct context *c, struct answer *a)
{
    bool is_last = a == &c->m->answers.v[c->m->answers.n - 1];
    bool outlasts_gaps = a->verb == ATTACH || (a->verb == SNOOZE && is_last);

    limit_sure(a, ALL_HOSTS, resolved_for(c, a->action->t, outlasts_gaps ? REOPEN_S : 0));
    for (int host = 0; host < HOSTS && !outlasts_gaps; host++)
        end_on_standby(c, a, host);
}

/* A snooze belongs to its firings (M3), so its end can end the other answers that cover them,
 * including a later answer to an earlier page. It never ends an attachment. */
static void end_with_snooze(const struct context *c, const struct answer *snooze)
{
    VEC_EACH (&c->m->answers, struct answer, a) {
        if (a->verb != ATTACH && (a->possible_hosts & snooze->possible_hosts) != 0 &&
            known_until(c->s, seen_at(c, a->action)) <= snooze->possible_until)
            limit_sure(a, ALL_HOSTS, snooze->action->t + snooze->action->duration);
    }
}

/* ---- When an attachment is released (R13) ---- */

static int first_start(const struct story_incident *in, int host)
{
    int t = 0;

    while (t < STORY_MAX_S && (in->firing[t] & ONE(host)) == 0)
        t++;
    return t;
}

/* Returns the alerts of the cause that began within an hour of its newest alert, and sets the
 * start of the first of them. */
static unsigned cause_hosts(const struct story_incident *cause, int now, int *ret_opened)
{
    unsigned hosts = 0;
    int newest = 0;

    for (int host = 0; host < HOSTS; host++) {
        if (first_start(cause, host) <= now)
            newest = later(newest, first_start(cause, host));
    }
    *ret_opened = newest;
    for (int host = 0; host < HOSTS; host++) {
        if (first_start(cause, host) < newest - HOUR_S)
            continue;
        hosts |= ONE(host);
        *ret_opened = earlier(*ret_opened, first_start(cause, host));
    }
    return hosts;
}

/* A longer snooze extends the attachment. */
static void bound_by_expiry(const struct context *c, struct answer *a)
{
    a->release_from = a->action->t + a->action->duration;
    VEC_EACH (&c->m->answers, const struct answer, other) {
        if (other->verb == SNOOZE && (other->possible_hosts & a->possible_hosts) != 0 &&
            known_until(c->s, other->action->t) < a->possible_until)
            a->possible_until = later(a->possible_until, other->possible_until);
    }
    a->release_by = a->possible_until;
}

static void bound_by_absence(const struct context *c, struct answer *a, unsigned hosts)
{
    const struct story_incident *cause = &c->story->incidents[a->action->incident];

    for (int t = known_until(c->s, a->action->t); t < c->story->end; t++) {
        int gone = t, by;

        while (t < c->story->end && (unsuppressed_at(cause, t) & hosts) == 0)
            t++;
        if (t == gone)
            continue;
        if (known_by(c->s, t) >= gone + RELEASE_S)
            a->release_from = earlier(a->release_from, gone + RELEASE_S);
        by = release_deadline(c->s, 0, later(gone, a->sure_from));
        if (by < t)
            a->release_by = earlier(a->release_by, by);
    }
}

static bool may_be_taken_back(const struct story *story, int incident)
{
    VEC_EACH (&story->actions, const struct action, a) {
        if (a->verb == TAKE_BACK && a->incident == incident && a->response != NOT_APPLIED)
            return true;
    }
    return false;
}

/* A cause that is attached itself keeps no attachment. */
static void bound_by_attached_cause(const struct context *c, struct answer *a)
{
    VEC_EACH (&c->story->actions, const struct action, other) {
        if (other->response == NOT_APPLIED || (other->targets & ONE(a->action->incident)) == 0)
            continue;
        a->release_from = earlier(a->release_from, other->t + RELEASE_S);
        if (is_applied(c->s, other) && !may_be_taken_back(c->story, a->action->incident))
            a->release_by =
                earlier(a->release_by, release_deadline(c->s, 0, known_by(c->s, other->done)));
    }
}

/* A page can show that the release has happened, so that later answers must last. */
static void bound_by_page(const struct context *c, struct answer *a)
{
    VEC_EACH (&c->m->answers, const struct answer, other) {
        if (other != a && (other->verb == SNOOZE || other->verb == ATTACH) &&
            other->action->t + other->action->duration <= a->release_by)
            return;
    }
    VEC_EACH (&c->story->pages, const struct page, p) {
        if (p->subject == c->incident && p->is_for_ended_answer && !p->from_edge &&
            p->t >= a->release_from)
            a->release_by = earlier(a->release_by, p->t);
    }
}

/* Taking back ends an attachment without a release, and attaching again extends it. */
static void bound_by_actions(const struct context *c, struct answer *a)
{
    VEC_EACH (&c->m->answers, const struct answer, other) {
        const struct action *action = other->action;

        if (other == a || action->done < a->action->t || action->t > a->release_by)
            continue;
        if (other->verb == ATTACH && other > a) {
            a->release_by = later(a->release_by, other->release_by);
            a->is_surely_released &= other->is_surely_released;
        } else if (other->verb == TAKE_BACK) {
            a->is_surely_released = false;
            limit_sure(a, ALL_HOSTS, action->t);
            if (is_applied(c->s, action) && known_by(c->s, a->action->done) <= action->t &&
                known_by(c->s, action->done) < a->release_from) {
                a->possible_until = known_by(c->s, action->done);
                a->release_from = NEVER;
            }
        }
    }
}

static bool is_old(const struct answer *a, int opened)
{
    return a->action->done < opened - HOUR_S;
}

/* Ends every answer that covers a survivor. */
static void end_answers(const struct context *c, struct answer *attachment, int opened)
{
    int from = attachment->release_from, by = attachment->release_by;
    int lapse = resolved_for(c, attachment->action->t, REOPEN_S);
    unsigned possible = attachment->possible_hosts &
                        hosts_between(c->in->firing, known_until(c->s, from) - REOPEN_S, NEVER);

    VEC_EACH (&c->m->answers, const struct answer, a) {
        if (!is_old(a, opened))
            continue;
        attachment->old_hosts |= a->possible_hosts;
        if (a->sure_until[HOST_OLD] > by)
            possible &= ~a->sure_hosts;
    }
    if (attachment->is_surely_released)
        attachment->survivors = attachment->sure_hosts & ~attachment->old_hosts &
                                hosts_between(c->in->firing, by, c->story->end);
    VEC_EACH (&c->m->answers, struct answer, a) {
        /* M3: an answer to a page from before the expiry does not replace the snooze. */
        int seen = attachment->expires ? seen_at(c, a->action) : a->action->t;

        if (a->verb == ATTACH || is_old(a, opened) || seen > by ||
            (a->verb == TAKE_BACK && a->action->done > attachment->action->t))
            continue;
        if ((a->possible_hosts & possible) != 0)
            limit_sure(a, ALL_HOSTS, from);
        if ((a->sure_hosts & attachment->survivors) != 0 &&
            a->action->done < earlier(from, lapse)) {
            a->possible_until = earlier(a->possible_until, by);
            a->is_ended_by_release = true;
        }
    }
}

static void release(const struct context *c, struct answer *a)
{
    const struct action *action = a->action;
    int opened;
    unsigned hosts = cause_hosts(&c->story->incidents[action->incident], action->t, &opened);

    bound_by_expiry(c, a);
    a->is_surely_released = is_applied(c->s, action);
    bound_by_absence(c, a, hosts);
    bound_by_attached_cause(c, a);
    a->expires = a->release_by == a->possible_until;
    bound_by_page(c, a);
    bound_by_actions(c, a);
    limit_sure(a, ALL_HOSTS, a->release_from);
    if (a->release_from == NEVER)
        return;
    a->possible_until = a->release_by;
    end_answers(c, a, opened);
}

/* ---- The result ---- */

static void fill(struct model *m, const struct answer *a, int end)
{
    for (int t = a->action->t; t < earlier(a->possible_until, end + 1); t++) {
        m->possibly_answered[t] |= (uint8_t)a->possible_hosts;
        for (int host = 0; host < HOSTS; host++) {
            if (t >= a->sure_from && t < a->sure_until[host])
                m->surely_answered[t] |= (uint8_t)(a->sure_hosts & ONE(host));
        }
    }
}

void model_build(struct model *ret, const struct sim *s, const struct story *story, int incident)
{
    const struct context c = {s, story, &story->incidents[incident], incident, ret};

    memset(ret, 0, sizeof(*ret));
    add_answers(&c);
    VEC_EACH (&ret->answers, struct answer, a)
        end_with_incident(&c, a);
    VEC_EACH (&ret->answers, const struct answer, a) {
        if (a->verb == SNOOZE)
            end_with_snooze(&c, a);
    }
    for (size_t i = ret->answers.n; i-- > 0;) { /* An attachment depends on the later ones. */
        if (ret->answers.v[i].verb == ATTACH)
            release(&c, &ret->answers.v[i]);
    }
    VEC_EACH (&ret->answers, const struct answer, a)
        fill(ret, a, story->end);
}
