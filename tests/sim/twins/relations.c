/* The changes that must not matter. README.md states each relation and its conditions. */
#include "tests/sim/twins/twins.h"

/* The earlier incident takes this long. Shifts change on the minute, so it is a multiple of 60. */
#define PAST_S 360
/* A global node takes 12 seconds to shut down. */
#define RESTART_S 13
/* A moment is quiet if there is no event or message this long before and after it. */
#define QUIET_BEFORE_S 10
#define QUIET_AFTER_S 40

static void add_to_both(struct pair *p, struct event e)
{
    story_insert(&p->plain, e);
    story_insert(&p->twin, e);
}

static void add_optional(struct pair *p, struct event e)
{
    if (p->optional_n == 8 * sizeof(p->omitted))
        return;
    if (!HAS(p->omitted, p->optional_n))
        story_insert(&p->twin, e);
    p->optional_n++;
}

/* ---- A suppressed host ---- */

enum suppression { EDGE_SILENCE, GLOBAL_SILENCE, MUTE_INTERVAL, ACTIVE_INTERVAL, EDGE_INHIBITION };

/* The hosts of a story at one time. */
struct hosts {
    unsigned firing, forced; /* A forced resolve may still cover the latter. */
    int resolved_at[ALERTS];
};

static void follow_hosts(struct hosts *h, const struct event *e)
{
    EACH_IN (e->verb == FIRE ? e->alerts & ~h->firing : 0, host) {
        if (h->resolved_at[host] == 0 ||
            e->t - h->resolved_at[host] > REOPEN_WINDOW_S + TOLERANCE_S)
            h->forced &= ~ONE(host);
    }
    EACH_IN (e->verb == RESOLVE ? e->alerts : 0, host)
        h->resolved_at[host] = e->t;
    h->firing = e->verb == FIRE ? h->firing | e->alerts : h->firing & ~e->alerts;
    if (e->verb == FORCE_RESOLVE)
        h->forced = ONE(ALERTS) - 1;
}

/* Removes the actions that would apply to the suppressed host by design. */
static void restrict_actions(struct record *story)
{
    struct hosts hosts = {0};
    size_t kept = 0;

    for (size_t i = 0; i < story->events.n; i++) {
        struct event e = story->events.v[i];
        bool is_answered = i + 1 < story->events.n && verb_is_answer(story->events.v[i + 1].verb);

        if (e.verb >= ACK && (hosts.firing & ~hosts.forced & alerts_of_sites(&story->org)) == 0)
            continue;
        if (verb_is_request(e.verb) && !is_answered)
            continue;
        follow_hosts(&hosts, &e);
        story->events.v[kept++] = e;
    }
    story->events.n = kept;
}

/* The cause is snoozed, so it inhibits without paging again. */
static void add_cause(struct pair *p, int host)
{
    add_to_both(p, (struct event){
                       .verb = DECLARE, .incident = SOURCE, .team = TEAM_ROOT, .kind = KIND_CAUSE});
    add_to_both(p, (struct event){.t = 20, .verb = FIRE, .incident = SOURCE, .alerts = ONE(host)});
    add_to_both(p, (struct event){.t = 30, .verb = SNOOZE, .incident = SOURCE, .span = RUN_MAX_S});
}

/* Gives both timelines the means to suppress the host. */
static void add_suppression(struct pair *p, enum suppression way, int host)
{
    struct event declared = {
        .verb = DECLARE, .incident = SUPPRESSED, .team = TEAM_DB, .joins = STORY};
    int edge = HAS(OF_SITE(0), host) ? AMS_E1 : FRA_E1;

    switch (way) {
    case EDGE_SILENCE:
    case GLOBAL_SILENCE:
        add_to_both(p, (struct event){.t = 20,
                                      .verb = SILENCE,
                                      .incident = SUPPRESSED,
                                      .nodes = ONE(way == EDGE_SILENCE ? edge : G1),
                                      .team = TEAM_ROOT,
                                      .span = RUN_MAX_S});
        break;
    case MUTE_INTERVAL:
    case ACTIVE_INTERVAL:
        *(way == MUTE_INTERVAL ? &declared.muted : &declared.inactive) = ONE(host);
        p->plain.org.mute_ends = p->twin.org.mute_ends = RUN_MAX_S;
        break;
    case EDGE_INHIBITION:
        declared.kind = KIND_SYMPTOM;
        p->plain.org.edge_inhibition = p->twin.org.edge_inhibition = 1;
        add_cause(p, host);
        break;
    }
    story_insert(&p->twin, declared);
}

/* The host fails before or during the story, and may recover and fail again. */
static void add_suppressed_host(struct pair *p, bool is_on_standby)
{
    enum suppression way = (enum suppression)draw_between(&p->rand, 0, EDGE_INHIBITION);
    int host = draw_member(&p->rand, alerts_of_sites(&p->plain.org));
    struct event e = {.t = 40, .verb = FIRE, .incident = SUPPRESSED, .alerts = ONE(host)};

    restrict_actions(&p->plain);
    restrict_actions(&p->twin);
    add_suppression(p, way, host);
    /* R1: the global tier stops believing an inhibition that it received before the partition. */
    if (is_on_standby && way == EDGE_INHIBITION)
        e.t = STORY_BEGINS_S;
    if (draw_percent(&p->rand, 40))
        e.t = draw_between(&p->rand, STORY_BEGINS_S, STORY_ENDS_S / 2);
    do {
        add_optional(p, e);
        e.verb = e.verb == FIRE ? RESOLVE : FIRE;
        e.t += draw_between(&p->rand, 10, 400);
    } while (draw_percent(&p->rand, e.verb == FIRE ? 80 : 40));
}

static void build_suppressed(struct pair *p)
{
    add_suppressed_host(p, false);
}

static void build_standby(struct pair *p)
{
    add_suppressed_host(p, true);
    add_to_both(
        p, (struct event){
               .t = 50, .verb = CUT, .nodes = ONE(AMS_E1), .others = ONE(G1), .span = RUN_MAX_S});
}

/* ---- A host that a rule in global.yml inhibits ---- */

/* Takes the host out of the story, and makes it a symptom. */
static void reserve_host(struct record *story, unsigned host)
{
    size_t kept = 0;

    VEC_EACH (&story->events, struct event, e) {
        if (e->alerts == host)
            continue;
        e->alerts &= ~host;
        e->symptoms = e->verb == DECLARE ? host : 0;
        /* R7: a request overrides the inhibition until the right person answers it. */
        if (!verb_is_request(e->verb))
            story->events.v[kept++] = *e;
    }
    story->events.n = kept;
    restrict_actions(story);
}

/* In the plain run, the host fails when its inhibition would end. */
static void build_inhibited(struct pair *p)
{
    int host = draw_member(&p->rand, alerts_of_sites(&p->plain.org));
    struct event e = {.t = STORY_ENDS_S, .verb = FIRE, .incident = STORY, .alerts = ONE(host)};
    unsigned failed = 0;

    reserve_host(&p->plain, e.alerts);
    reserve_host(&p->twin, e.alerts);
    VEC_EACH (&p->plain.events, const struct event, action) {
        failed |= action->alerts;
        if (action->verb >= ACK && action->verb != ANSWER)
            p->answered_unnamed = failed;
    }
    add_cause(p, host);
    add_to_both(
        p, (struct event){.t = e.t - 60, .verb = RESOLVE, .incident = SOURCE, .alerts = e.alerts});
    p->failing = e.alerts;
    p->fails_at = e.t - TOLERANCE_S;
    story_insert(&p->plain, e);
    e.t =
        draw_percent(&p->rand, 60) ? 40 : draw_between(&p->rand, STORY_BEGINS_S, STORY_ENDS_S / 2);
    story_insert(&p->twin, e);
    p->plain.end = p->twin.end = STORY_ENDS_S + LASTING_S + p->plain.org.wait[TEAM_DB];
}

/* ---- An earlier incident ---- */

static void build_past(struct pair *p)
{
    struct record past = {.org = p->plain.org};
    int ends = STORY_BEGINS_S + PAST_S;

    p->shift = PAST_S + 2 * REOPEN_WINDOW_S;
    p->twin.end += p->shift;
    p->twin.org.handoff += p->twin.org.handoff > 0 ? p->shift : 0;
    VEC_EACH (&p->twin.events, struct event, e)
        e->t += e->verb != DECLARE ? p->shift : 0;
    story_add_events(&past, &p->rand, 20, ends);
    VEC_EACH (&past.events, struct event, e) {
        if (e->span > 0 && draw_percent(&p->rand, 50))
            e->span = RUN_MAX_S; /* The snooze would outlast the story. */
        add_optional(p, *e);
    }
    story_insert(&p->twin, (struct event){.t = ends,
                                          .verb = RESOLVE,
                                          .incident = STORY,
                                          .alerts = alerts_of_sites(&past.org)});
    timeline_release(&past);
}

/* ---- Other machines ---- */

/* The clock of Prometheus is correct, and no two clocks differ by more than 2 seconds. */
static void build_clocks(struct pair *p)
{
    struct organization *org = &p->twin.org;
    int always_wrong = draw_member(&p->rand, org->nodes);

    org->skew_ms = 100 * draw_between(&p->rand, 2, 20);
    EACH_IN (org->nodes, node) {
        if (draw_percent(&p->rand, 50) || (int)node == always_wrong)
            *(draw_percent(&p->rand, 40) ? &org->ahead : &org->behind) |= ONE(node);
    }
    if (org->ahead != 0 && org->behind != 0)
        org->skew_ms /= 2;
}

static void build_replica(struct pair *p)
{
    VEC_EACH (&p->twin.events, struct event, e)
        e->pair = e->verb == DECLARE;
}

/* Gossip takes most of the CPU time of a run, so the larger worlds are rarer. */
static void build_nodes(struct pair *p)
{
    static const unsigned added[] = {
        ONE(G2), ONE(G2), ONE(G2), ONE(AMS_E2), ONE(G2) | ONE(G3), ONE(AMS_E2) | ONE(G2) | ONE(G3)};
    struct organization *org = &p->twin.org;
    int node_of_user[USERS];

    org->nodes |= added[rand_below(&p->rand, ARRAY_SIZE(added))];
    if (HAS(org->nodes, AMS_E2) && HAS(org->nodes, FRA_E1))
        org->nodes |= ONE(FRA_E2);
    for (int user = 0; user < USERS; user++)
        node_of_user[user] = draw_member(&p->rand, org->nodes & GLOBALS);
    VEC_EACH (&p->twin.events, struct event, e)
        e->nodes = e->nodes != 0 ? ONE(node_of_user[e->by]) : 0;
}

/* ---- Restarts and reloads ---- */

static bool is_quiet(const struct pair *p, int t)
{
    const struct record *plain = runs_get(&p->plain);

    VEC_EACH (&p->twin.events, const struct event, e) {
        if (e->t + (e->verb == STOP ? QUIET_AFTER_S : QUIET_BEFORE_S) > t &&
            e->t < t + QUIET_AFTER_S)
            return false;
    }
    VEC_EACH (&plain->messages, const struct message, m) {
        if (m->t + QUIET_BEFORE_S > t && m->t < t + QUIET_AFTER_S)
            return false;
        /* A `wait` step may have begun before the page, and no node can begin it while it is down.
         */
        for (int team = TEAM_DB; team <= TEAM_NET; team++) {
            int step_at = m->t - plain->org.wait[team];

            if (step_at >= t && step_at <= t + RESTART_S + TOLERANCE_S)
                return false;
        }
    }
    return true;
}

static void add_restarts(struct pair *p, bool reboots)
{
    for (int n = 0; n < 3; n++) {
        struct event e = {.verb = STOP, .span = RESTART_S, .reboot = reboots};

        e.t = draw_between(&p->rand, STORY_BEGINS_S, STORY_ENDS_S - 200);
        e.nodes = ONE(draw_member(&p->rand, p->plain.org.nodes));
        e.nodes |= draw_percent(&p->rand, 60) ? ONE(G1) : 0;
        while (!is_quiet(p, e.t))
            e.t++;
        add_optional(p, e);
    }
}

static void build_restart(struct pair *p)
{
    add_restarts(p, false);
}

static void build_reboot(struct pair *p)
{
    add_restarts(p, true);
}

static void build_reload(struct pair *p)
{
    for (int n = 0; n < 3; n++)
        add_optional(p,
                     (struct event){.t = draw_between(&p->rand, STORY_BEGINS_S, STORY_ENDS_S - 100),
                                    .verb = RELOAD});
}

/* ---- An answered host ---- */

/* Only the story's organization is used. The answer still applies when the other host fails. */
static void build_answered(struct pair *p)
{
    const struct organization *org = &p->plain.org;
    struct event first = {.t = 20, .verb = FIRE, .incident = STORY}, second = first;
    int paged_at = first.t + (int)max_i64(org->wait[TEAM_DB], org->group_wait);
    int answered_at = paged_at + draw_between(&p->rand, 10, 400);
    int span = draw_percent(&p->rand, 40) ? draw_between(&p->rand, 60, 600) : 0;
    int lasts = span > 0 ? span : org->ack_timeout > 0 ? org->ack_timeout : NEVER;
    int fires_until = answered_at;

    p->plain.events.n = p->twin.events.n = 0;
    add_to_both(p, (struct event){.verb = DECLARE, .incident = STORY, .team = TEAM_DB});
    first.alerts = ONE(draw_member(&p->rand, alerts_of_sites(org)));
    story_insert(&p->twin, first);
    story_insert(&p->twin, draw_answer(&p->rand, org, answered_at, span));

    p->failing = second.alerts = ONE(draw_member(&p->rand, alerts_of_sites(org) & ~first.alerts));
    p->fails_at = second.t = answered_at + draw_between(&p->rand, 5, (int)min_i64(lasts - 5, 300));
    add_to_both(p, second);
    if (p->fails_at > answered_at + 60 && draw_percent(&p->rand, 40)) {
        /* A brief failure beside the answered host precedes the lasting one. */
        second.t = draw_between(&p->rand, answered_at + 5, p->fails_at - 50);
        add_to_both(p, second);
        second.t += draw_between(&p->rand, 5, 20);
        second.verb = RESOLVE;
        add_to_both(p, second);
        fires_until = second.t;
    }
    if (draw_percent(&p->rand, 40)) {
        first.t = draw_between(&p->rand, fires_until + 5, p->fails_at + 40);
        first.verb = RESOLVE;
        add_optional(p, first);
    }
    p->plain.end = p->twin.end = p->fails_at + org->wait[TEAM_DB] + 90;
}

/* ---- Any number of answered hosts ---- */

/* Returns the time of the twin's first page after `t`, or NEVER. */
static int next_page(const struct pair *p, int t)
{
    const struct record *run = runs_get(&p->twin);

    VEC_EACH (&run->messages, const struct message, m) {
        if (m->is_page && m->t > t)
            return m->t;
    }
    return NEVER;
}

/* One host stays down, and others fail one after another. Each failure has new labels, and the
 * engineer answers each page through its link. Only the story's organization is used. */
static void build_promise(struct pair *p)
{
    struct event e = {.t = 20, .verb = FIRE, .incident = STORY, .alerts = ONE(0)};

    p->plain.events.n = p->twin.events.n = 0;
    p->plain.org.nodes = p->twin.org.nodes |= ONE(FRA_E1);
    add_to_both(p, (struct event){.verb = DECLARE, .incident = STORY, .team = TEAM_DB, .churn = 1});
    story_insert(&p->twin, e);
    p->fails_at = draw_between(&p->rand, STORY_BEGINS_S, STORY_ENDS_S);
    p->plain.end = p->twin.end = p->fails_at + p->plain.org.wait[TEAM_DB] + LASTING_S + TOLERANCE_S;
    for (int host = 1; host < ALERTS - 1; host++) {
        e = (struct event){.t = 20, .verb = RESOLVE, .incident = STORY, .alerts = ONE(host)};
        while ((e.t += draw_between(&p->rand, 30, 400)) < p->fails_at) {
            e.verb = e.verb == FIRE ? RESOLVE : FIRE;
            add_optional(p, e);
        }
    }
    p->failing = ONE(ALERTS - 1);
    add_to_both(
        p, (struct event){.t = p->fails_at, .verb = FIRE, .incident = STORY, .alerts = p->failing});
    for (int t = next_page(p, 0); t < p->fails_at; t = next_page(p, t)) {
        t += draw_between(&p->rand, 5, ANSWER_S);
        story_insert(&p->twin, (struct event){.t = t, .verb = ANSWER, .incident = STORY});
    }
}

const struct relation relations[RELATIONS] = {
    {"suppressed", build_suppressed},
    {"standby", build_standby, .is_on_standby = true},
    {"past", build_past},
    {"clocks", build_clocks},
    {"replica", build_replica},
    {"nodes", build_nodes},
    {"restart", build_restart},
    {"reboot", build_reboot},
    {"reload", build_reload},
    {"answered", build_answered, pair_missed_deadline},
    {"inhibited", build_inhibited, pair_named_difference},
    {"promise", build_promise, pair_broken_promise},
};
