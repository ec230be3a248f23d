#include "tests/sim/oracle/paths.h"

/* These times are in docs/operate/high-availability.md. */
enum {
    FAST_FAILOVER_S = 7,
    FAST_FAILOVER_READY_S = 150, /* The time without faults after which fast failover applies. */
    DUTY_RETURNS_S = 300,
    FULL_FAILOVER_S = 40,
    HANDOVER_S = 8, /* A global node is stopped, or an edge fails. */
    REGAIN_S = 20,  /* A node restarts, or a link is repaired. */
    STARTUP_S = 30,
    STANDBY_STARTS_S = 41,
    STANDBY_TAKEOVER_S = 10,
    RETRY_MAX_S = 90,
    RELAY_STARTS_S = 15, /* A global node notices that it has lost an edge, and asks its peers. */
    TRANSFER_S = 2,      /* A link must still work this long after an event to have carried it. */
};

unsigned sites_of(unsigned set)
{
    return (set & OF_SITE(0) ? OF_SITE(0) : 0) | (set & OF_SITE(1) ? OF_SITE(1) : 0);
}

static unsigned bits_of(unsigned path)
{
    return path != 0 ? path : GLOBALS;
}

bool is_fault(const struct event *e)
{
    return e->verb >= KILL;
}

/* NOLINTBEGIN(bugprone-macro-parentheses): `s` is the name of a variable */
#define DURING(p, from, to, s) \
    for (struct second *s = (p)->at + max_i64((from), 0); \
         s < (p)->at + min_i64((to), RUN_MAX_S + 1); s++)
/* NOLINTEND(bugprone-macro-parentheses) */

/* Returns the paths that the fault is on. */
static unsigned paths_of(const struct event *e)
{
    unsigned edges = (e->nodes | e->others) & EDGES;
    bool among_globals = (e->nodes & GLOBALS) && (e->others == 0 || (e->others & GLOBALS));

    return among_globals || e->verb >= PROVIDER_DOWN ? EDGES | GLOBALS : sites_of(edges);
}

static void apply_fault(struct paths *p, const struct event *e)
{
    DURING (p, e->t, e->t + e->span, s) {
        s->faulty |= paths_of(e);
        s->slow_provider |= e->verb == PROVIDER_SLOW;
        if (e->verb <= WIPE)
            s->up &= ~e->nodes;
        if (e->verb == CONGEST || e->verb == FREEZE)
            s->congested |= e->nodes | e->others;
        if (e->verb == WIPE)
            s->wiped |= e->nodes;
        EACH_IN (e->verb == CUT || e->verb == CONGEST ? e->nodes | e->others : 0, n)
            s->links[n] &=
                ~((HAS(e->nodes, n) ? e->others : 0) | (HAS(e->others, n) ? e->nodes : 0));
    }
    EACH_IN (e->verb == WIPE ? e->nodes : 0, n)
        p->wiped_at[n] = e->t;
    if (e->verb == PROVIDER_DOWN) {
        DURING (p, e->t, e->t + e->span + min_i64(e->span, RETRY_MAX_S), s)
            s->no_provider = true;
    }
}

static void connect_nodes(struct paths *p)
{
    int since[NODES][NODES] = {0};

    for (int t = 0; t <= RUN_MAX_S; t++) {
        struct second *s = &p->at[t];
        unsigned direct = 0;

        for (int n = 0; n < NODES; n++) {
            s->links[n] &= HAS(s->up, n) ? s->up : 0;
            direct |= n < G1 && (s->links[n] & GLOBALS) ? ONE(n) : 0;
        }
        for (int n = 0; n < NODES; n++) {
            s->connected |= n < G1 && ((s->links[n] | ONE(n)) & direct) ? ONE(n) : 0;
            for (int other = 0; other < NODES; other++) {
                if (!HAS(s->links[n], other))
                    since[n][other] = t + 1;
                else if (t >= TRANSFER_S && since[n][other] + REGAIN_S <= t - TRANSFER_S)
                    p->at[t - TRANSFER_S].steady[n] |= ONE(other);
            }
        }
    }
}

static void find_contacts(struct paths *p)
{
    for (int edge = 0; edge < G1; edge++) {
        for (int t = RUN_MAX_S, next = NEVER; t >= 0; t--)
            p->at[t].next_contact[edge] = next = HAS(p->at[t].connected, edge) ? t : next;
    }
}

static void pause_paging(struct paths *p, unsigned paths, int from, int span)
{
    DURING (p, from, from + span, s)
        s->failing_over |= paths;
}

/* R3: Paging duty returns to a repaired node, and fast failover pauses after each move. */
static bool prevents_fast_failover(const struct event *fault, int t)
{
    int since = t - fault->t - fault->span;

    return since < FAST_FAILOVER_READY_S ||
           (((fault->nodes | fault->others) & GLOBALS) && since >= DUTY_RETURNS_S &&
            since < DUTY_RETURNS_S + FULL_FAILOVER_S);
}

int duty_settled_at(const struct paths *p, const struct event *fault)
{
    /* Duty returns only to a node that precedes another one in `uplink.globals`. */
    unsigned preferred = (p->record->org.nodes >> 1) & GLOBALS;
    int repaired = fault->t + fault->span + REGAIN_S, returns = 0;

    /* Any further fault can postpone that return. */
    VEC_EACH (&p->record->events, const struct event, e) {
        if (is_fault(e) && e->t <= repaired &&
            (((e->nodes | e->others) & preferred) || e->t < returns))
            returns = (int)max_i64(returns, e->t + e->span + REGAIN_S + DUTY_RETURNS_S);
    }
    return returns > fault->t ? repaired + DUTY_RETURNS_S : repaired;
}

static void allow_failover(struct paths *p, const struct event *e)
{
    unsigned paths = paths_of(e), involved = e->nodes | e->others;
    bool at_edge = !(involved & GLOBALS);
    bool is_fast = __builtin_popcount(involved & GLOBALS) == 1 &&
                   (p->at[e->t].up & GLOBALS & ~involved) && e->verb != CONGEST;
    int span;

    VEC_EACH (&p->record->events, const struct event, other) {
        if (other != e && is_fault(other) && other->verb < PROVIDER_DOWN && other->t <= e->t + 7 &&
            prevents_fast_failover(other, e->t) && (paths_of(other) & paths))
            is_fast = false;
    }
    span = at_edge           ? HANDOVER_S
           : !is_fast        ? FULL_FAILOVER_S
           : e->verb == STOP ? HANDOVER_S
                             : FAST_FAILOVER_S;
    if (at_edge && (~p->at[e->t].connected & p->at[e->t].up & paths & EDGES))
        span = STANDBY_TAKEOVER_S;
    if (!at_edge && e->span <= span)
        span = e->span + REGAIN_S;
    pause_paging(p, paths, e->t, e->verb == CONGEST ? e->span + FULL_FAILOVER_S : span);
}

/* Adds the pauses that follow from a change of the connection between a site and the global
 * tier. */
static void allow_tier_change(struct paths *p, int t)
{
    const struct second *before = &p->at[t - 1], *now = &p->at[t];
    unsigned alone = now->up & EDGES & ~now->connected, was_alone = before->up & ~before->connected;
    unsigned reached = sites_of(now->connected), was_reached = sites_of(before->connected);
    bool globals_changed = (now->up ^ before->up) & GLOBALS;

    pause_paging(p, sites_of(alone & ~was_alone), t, STANDBY_STARTS_S);
    pause_paging(p, (reached & ~was_reached) | sites_of(was_alone & now->connected), t, REGAIN_S);
    if (now->up & ~before->up & GLOBALS)
        pause_paging(p, GLOBALS | (before->up & GLOBALS ? 0 : EDGES), t, STARTUP_S);
    DURING (p, t, t + SILENT_AFTER_S, s) {
        if ((globals_changed ? EDGES : was_reached) & ~reached)
            s->unreachable |= (globals_changed ? EDGES : was_reached) & ~reached;
        else
            break;
    }
}

struct paths *paths_new(const struct record *r)
{
    struct paths *p = xcalloc(1, sizeof(*p));

    p->record = r;
    DURING (p, 0, RUN_MAX_S + 1, s) {
        s->up = r->org.nodes;
        for (int n = 0; n < NODES; n++)
            s->links[n] = ((GLOBALS | (n < G1 ? sites_of(ONE(n)) : EDGES)) & ~ONE(n));
    }
    VEC_EACH (&r->events, const struct event, e) {
        if (is_fault(e))
            apply_fault(p, e);
    }
    connect_nodes(p);
    find_contacts(p);
    VEC_EACH (&r->events, const struct event, e) {
        if (is_fault(e) && e->verb < PROVIDER_DOWN)
            allow_failover(p, e);
    }
    for (int t = 1; t <= RUN_MAX_S; t++)
        allow_tier_change(p, t);
    return p;
}

bool is_faulty(const struct paths *p, unsigned path, int from, int to)
{
    for (int t = (int)max_i64(from, 0); t <= min_i64(to, RUN_MAX_S); t++) {
        if (((p->at[t].faulty | p->at[t].failing_over) & bits_of(path)) || p->at[t].no_provider)
            return true;
    }
    return false;
}

/* Returns whether the event reaches the global tier as an alert update. */
static bool is_update(const struct event *e)
{
    return e->verb == FIRE || e->verb == RESOLVE || (e->verb == SILENCE && (e->nodes & EDGES));
}

/* M7: Returns the global nodes that have had the time to ask their peers for the edges' updates. */
static unsigned relayed_to(const struct paths *p, unsigned edges, int t)
{
    const struct second *before = &p->at[max_i64(0, t - RELAY_STARTS_S)];
    unsigned ret = 0;

    EACH_IN (GLOBALS, node)
        ret |= before->links[node] & edges ? 0 : ONE(node);
    return ret;
}

/* M7: Returns the edges that carry the event. The state of an incident travels through its own
 * sites, and through all sites if a user's node reaches none of them. */
static unsigned carriers(const struct paths *p, const struct event *e)
{
    unsigned sites = 0;

    if (is_update(e) && e->verb != RESOLVE)
        return sites_of(e->nodes);
    VEC_EACH (&p->record->events, const struct event, post) {
        if (post->verb == FIRE && post->incident == e->incident && post->t <= e->t)
            sites |= sites_of(post->alerts);
    }
    EACH_IN (e->verb >= ACK ? e->nodes & GLOBALS : 0, node)
        sites = p->at[e->t].links[node] & sites ? sites : EDGES;
    return sites == 0 || e->verb == SILENCE ? EDGES : sites | sites_of(e->nodes);
}

/* The global nodes and `edges` pass the event on. The global nodes send it only to `recipients`. */
static int arrives_at(const struct paths *p, const struct event *e, int node, unsigned edges,
                      unsigned recipients)
{
    const struct event *next = p->record->events.v, *end = next + p->record->events.n;
    bool is_repeated = e->verb == FIRE || e->verb == RESOLVE;
    unsigned knowing = e->nodes;
    int first = NEVER;

    for (int t = e->t; t <= p->record->end; t++) {
        for (; is_repeated && next < end && next->t <= t; next++) {
            if (next->t > e->t && next->incident == e->incident && (next->alerts & e->alerts) &&
                next->response == ACCEPTED && (next->verb == FIRE || next->verb == RESOLVE)) {
                is_repeated = next->verb == e->verb;
                knowing |= is_repeated ? next->nodes : 0;
            }
        }
        knowing &= ~p->at[t].wiped;
        for (int hop = 0; hop < 3; hop++) {
            unsigned asking = is_update(e) ? relayed_to(p, e->nodes, t) | EDGES : ~0U;

            EACH_IN (knowing &(edges | GLOBALS), n)
                knowing |= p->at[t].steady[n] & (n < G1 ? ~0U : recipients & asking);
        }
        first = !HAS(knowing, node) ? NEVER : first == NEVER ? t : first;
        if (first != NEVER && t >= p->wiped_at[node])
            break;
    }
    return first;
}

int known_at(const struct paths *p, const struct event *e, int node)
{
    return arrives_at(p, e, node, carriers(p, e), EDGES | GLOBALS);
}

int received_at(const struct paths *p, const struct event *post, int node)
{
    return arrives_at(p, post, node, EDGES, post->nodes & EDGES ? GLOBALS : 0);
}

int after_failover(const struct paths *p, unsigned path, bool standby_serves, int t)
{
    /* A fault that begins just after the due time can still interrupt the page. */
    for (int ahead = t; ahead <= t + TRANSFER_S && ahead <= RUN_MAX_S; ahead++) {
        const struct second *s = &p->at[ahead];
        unsigned served = sites_of(s->connected | (standby_serves ? s->up : 0));

        if ((s->failing_over & bits_of(path)) || (s->unreachable & path & ~served))
            t = ahead + 1;
    }
    return t;
}

int next_contact(const struct paths *p, unsigned path, int t)
{
    int first = NEVER;

    EACH_IN (t <= RUN_MAX_S ? path & EDGES : 0, edge)
        first = (int)min_i64(first, p->at[t].next_contact[edge]);
    return first;
}
