/* Checks that a reply acknowledges exactly the incidents of the message that it answers. */
#include "tests/sim/digests/digests.h"

/* After this time without a fault, every node of a tier knows of a message. */
#define REPLICATION_MS (12 * MS_PER_S)
#define DUTY_MS (45 * MS_PER_S) /* The time until the nodes have recovered from a fault. */

static const struct dig_message *message_of(const struct sim *s, const struct dig_reply *r)
{
    return &digests_of(s)->messages.v[r->message];
}

/* Returns the incident of the page that began the digest's series, which a reply also covers. */
static uint64_t opener_of(const struct sim *s, const struct dig_message *m)
{
    for (const struct dig_message *p = m; dig_is_digest(m) && p-- > digests_of(s)->messages.v;) {
        if (!p->refused && !dig_is_digest(p) && p->node == m->node && p->life == m->life &&
            p->user == m->user && p->method == m->method && p->class == m->class)
            return p->alerts;
    }
    return 0;
}

uint64_t dig_replied(const struct sim *s, int64_t t)
{
    uint64_t alerts = 0;

    VEC_EACH (&digests_of(s)->replies, const struct dig_reply, r) {
        /* A rejected reply acknowledges nothing, for example after the site has left standby. */
        if (r->asked_at <= t && r->status / 100 != 4)
            alerts |= message_of(s, r)->alerts | opener_of(s, message_of(s, r));
    }
    return alerts;
}

static uint64_t firing_at(const struct sim *s, int64_t t)
{
    uint64_t alerts = 0;

    VEC_EACH (&s->alerts, const struct sim_alert, a) {
        if (a->episodes > 0 && a->starts_at <= t && (a->firing || a->ends_at > t))
            alerts |= DIG_ALERT(a - s->alerts.v);
    }
    return alerts;
}

/* Reports a violation unless `alerts` is empty. */
static void expect_none(struct sim *s, int64_t t, int node, uint64_t alerts, const char *problem)
{
    if (alerts != 0)
        history_violation(s, t, "reply", "%s: A%d and %d more %s", s->nodes[node].id,
                          __builtin_ctzll(alerts), __builtin_popcountll(alerts) - 1, problem);
}

static bool has_left_standby(const struct sim *s, int node, int64_t from, int64_t to)
{
    VEC_EACH (&s->h.standby, const struct h_standby, change) {
        if (change->node == node && !change->on && change->t >= from && change->t <= to)
            return true;
    }
    return false;
}

/* Returns whether the node that received the reply must have known of the message. */
static bool must_succeed(const struct sim *s, const struct dig_reply *r)
{
    const struct dig_message *m = message_of(s, r);

    if (s->nodes[r->node].edge &&
        (r->status == 409 || has_left_standby(s, r->node, m->t, r->answered_at)))
        return false;
    if (r->node == m->node && r->life == m->life && r->life == s->nodes[r->node].life)
        return true;
    return r->asked_at >= m->t + REPLICATION_MS && !dig_has_fault(s, m->t - DUTY_MS, r->listed_at);
}

static void mark_reply(struct sim *s, const struct dig_reply *r)
{
    const struct dig_message *m = message_of(s, r);

    history_mark(s, MARK_DIGEST_BY_CODE + (int)r->kind);
    if (s->nodes[r->node].edge)
        history_mark(s, MARK_DIGEST_AT_EDGE);
    if (r->node != m->node)
        history_mark(s, MARK_DIGEST_AT_OTHER_NODE);
    if (r->triggered != 0)
        history_mark(s, MARK_DIGEST_OTHERS_OPEN);
    VEC_EACH (&s->h.lives, const struct h_life, l) {
        if (l->node == m->node && l->life == m->life && l->to >= 0 && l->to < r->asked_at)
            history_mark(s, MARK_DIGEST_SENDER_GONE);
    }
}

static void check_list(struct sim *s, const struct dig_reply *r)
{
    const struct dig_message *m = message_of(s, r);

    expect_none(s, r->listed_at, r->node, r->acknowledged & ~dig_replied(s, r->listed_at),
                "are acknowledged without a reply");
    if (r->confirmed || must_succeed(s, r))
        expect_none(s, r->listed_at, r->node, r->triggered & m->alerts & firing_at(s, r->listed_at),
                    "are still triggered after a reply");
    if (r->confirmed && dig_is_digest(m))
        mark_reply(s, r);
}

/* Checks that the acknowledgement cancels the node's queued pages and reaches every global node. */
static void check_effect(struct sim *s, const struct dig_reply *r)
{
    const struct digests *x = digests_of(s);
    uint64_t alerts = message_of(s, r)->alerts;

    VEC_EACH (&x->messages, const struct dig_message, m) {
        if (m->class == DIG_PAGE && m->node == r->node && m->t > r->answered_at)
            expect_none(s, m->t, m->node, m->alerts & alerts, "are paged after a reply");
    }
    for (int node = sim_global(s, 0); node < s->nodes_n; node++)
        expect_none(s, DIG_END_MS, node, x->triggered[node] & alerts & firing_at(s, DIG_END_MS),
                    "are triggered at the end despite a reply");
}

void dig_check_replies(struct sim *s)
{
    const struct digests *x = digests_of(s);

    VEC_EACH (&x->replies, const struct dig_reply, r) {
        if (r->listed_at != DIG_NEVER)
            check_list(s, r);
        if (r->confirmed)
            check_effect(s, r);
    }
    for (int node = sim_global(s, 0); node < s->nodes_n; node++)
        expect_none(s, DIG_END_MS, node, x->acknowledged[node] & ~dig_replied(s, DIG_END_MS),
                    "are acknowledged without a reply");
}
