/* Draws a timeline from a seed. Each seed has about half of the features, and every tenth seed has
 * all of them. Each incident gets a random story, and most faults are aimed at a moment of one. */
#include "tests/sim/combined/combined.h"

enum {
    FIRST_S = 130, /* By this time, paging duty is assigned and fast failover is ready. */
    LAST_S = 1100,
    /* In the second half, one path stays healthy while other faults last until REPAIR_S. */
    SECOND_HALF_S = 640,
    REPAIR_S = 1400,
    END_S = 1560,
};

const char *const feature_names[FEATURES] = {
    "standby",          "schedules",     "overrides",       "digests", "replies",      "urgency",
    "inhibition",       "edge silences", "global silences", "snoozes", "reassignment", "responders",
    "manual incidents", "senders",       "one edge",        "reloads"};

struct generator {
    struct record r;
    struct rand rand;
    unsigned features;
    int incidents;
    bool is_realistic;
};

static int between(struct generator *g, int low, int high)
{
    return (int)rand_between(&g->rand, low, high);
}

static bool chance(struct generator *g, int percent)
{
    return between(g, 1, 100) <= percent;
}

static bool with(struct generator *g, enum feature f, int percent)
{
    return HAS(g->features, f) && chance(g, percent);
}

/* Draws no random number in a basic world, so that its seeds keep their timelines. */
static bool realistically(struct generator *g, int percent)
{
    return g->is_realistic && chance(g, percent);
}

/* Returns a duration on a logarithmic scale, so that short ones are as common as long ones. */
static int duration(struct generator *g, int low, int high)
{
    int doublings = 0;

    while (low << (doublings + 1) < high)
        doublings++;
    low <<= between(g, 0, doublings);
    return between(g, low, (int)min_i64(2L * low, high));
}

static unsigned one_of(struct generator *g, unsigned set)
{
    for (int skipped = set != 0 ? between(g, 0, __builtin_popcount(set) - 1) : 0; skipped > 0;
         skipped--)
        set &= set - 1;
    return set & -set;
}

static unsigned a_node(struct generator *g, unsigned set)
{
    return one_of(g, set & g->r.org.nodes);
}

static unsigned site_of(unsigned one)
{
    return OF_SITE(__builtin_ctz(one) / 2);
}

/* Inserts the event in order of time. */
static void add(struct generator *g, struct event e)
{
    size_t i = g->r.events.n;

    VEC_EACH (&g->r.events, const struct event, other) {
        if (e.verb == OVERRIDE && other->verb == OVERRIDE && other->t == e.t)
            return; /* The record could not show which of them came first. */
    }
    if (e.t > REPAIR_S && e.verb != LOOK)
        return;
    for (*VEC_PUSH(&g->r.events) = e; i > 0 && g->r.events.v[i - 1].t > e.t; i--)
        g->r.events.v[i] = g->r.events.v[i - 1];
    g->r.events.v[i] = e;
}

static void draw_organization(struct generator *g)
{
    struct organization *org = &g->r.org;

    org->nodes =
        chance(g, 85) || HAS(g->features, FEATURE_ONE_EDGE) ? EDGES : ONE(AMS_E1) | ONE(FRA_E1);
    org->nodes &= chance(g, 70) ? EDGES : OF_SITE(0);
    org->nodes |= chance(g, 50) ? GLOBALS : chance(g, 85) ? ONE(G1) | ONE(G2) : ONE(G1);
    org->digests = HAS(g->features, FEATURE_DIGESTS);
    for (int team = TEAM_DB; team <= TEAM_ROOT; team++) {
        org->delay[team] = 15 * between(g, team == TEAM_ROOT ? 8 : 3, 12);
        org->repeats |= team != TEAM_ROOT && chance(g, 30) ? ONE(team) : 0;
        org->stops |= team != TEAM_ROOT && chance(g, 30) ? ONE(team) : 0;
    }
    org->ack_timeout = chance(g, 40) ? 60 * between(g, 2, 7) : 0;
    org->call_after = chance(g, 50) ? 5 * between(g, 3, 8) : 0;
    org->handoff = with(g, FEATURE_SCHEDULES, 100) ? 60 * between(g, 5, 16) : 0;
    org->support_begins = with(g, FEATURE_URGENCY, 100) ? 60 * between(g, 8, 20) : 0;
    if (HAS(g->features, FEATURE_STANDBY)) {
        org->standby_user = chance(g, 50) ? ULI : CLEO;
        org->standby_delay = 30 * between(g, 3, 6);
    }
    for (int team = TEAM_DB; team <= TEAM_NET; team++)
        org->wait[team] = realistically(g, 30) ? 15 * between(g, 2, 8) : 0;
    org->edge_inhibition = realistically(g, 50);
    if (realistically(g, 40)) {
        org->skew = between(g, 1, 4);
        org->ahead = (unsigned)rand_below(&g->rand, ONE(NODES)) & org->nodes;
        org->behind = (unsigned)rand_below(&g->rand, ONE(NODES)) & org->nodes & ~org->ahead;
    }
}

/* ---- Stories ---- */

struct story {
    int incident, t, holder;
    unsigned firing, alerts;
    bool is_manual, uses_one_edge, has_pair, has_churn;
};

static void change_alerts(struct generator *g, struct story *s, int verb, unsigned alerts)
{
    add(g, (struct event){.t = s->t,
                          .verb = verb,
                          .incident = s->incident,
                          .alerts = alerts,
                          .nodes = s->uses_one_edge ? a_node(g, OF_SITE(0)) | a_node(g, OF_SITE(1))
                                                    : 0});
    s->firing ^= alerts;
}

static int a_member(struct generator *g, int team)
{
    return team == TEAM_ROOT ? RITA : FIRST_MEMBER(team) + (chance(g, 60) ? 0 : between(g, 0, 2));
}

/* Draws an action of a user or a reload. Returns false if the seed lacks its feature. */
static bool draw_action(struct generator *g, struct story *s, struct event *e)
{
    static const struct {
        int verb, weight, feature;
    } actions[] = {
        {ACK, 5, FEATURES},
        {UNACK, 2, FEATURES},
        {ESCALATE, 2, FEATURES},
        {FORCE_RESOLVE, 1, FEATURES},
        {LOOK, 2, FEATURES},
        {ANSWER, 10, FEATURE_REPLIES},
        {SNOOZE, 5, FEATURE_SNOOZES},
        {REASSIGN, 5, FEATURE_REASSIGNMENT},
        {RESPONDER, 4, FEATURE_RESPONDERS},
        {SILENCE, 4, FEATURE_EDGE_SILENCES},
        {SILENCE, 4, FEATURE_GLOBAL_SILENCES},
        {OVERRIDE, 3, FEATURE_OVERRIDES},
        {SET_PRIMARY, 1, FEATURE_RELOADS},
        {REMOVE_USER, 2, FEATURE_RELOADS},
        {LOWER_URGENCY, 1, FEATURE_RELOADS},
        {MOVE_WEB, 1, FEATURE_RELOADS},
    };
    int i = between(g, 0, ARRAY_SIZE(actions) - 1),
        team = s->holder == TEAM_ROOT ? TEAM_DB : s->holder;

    if (between(g, 1, 10) > actions[i].weight ||
        (actions[i].feature != FEATURES && !HAS(g->features, actions[i].feature)))
        return false;
    *e = (struct event){
        .t = s->t, .verb = actions[i].verb, .incident = s->incident, .nodes = a_node(g, GLOBALS)};
    switch (e->verb) {
    case SNOOZE:
        e->span = duration(g, 40, 640);
        __attribute__((fallthrough));
    case ACK:
    case UNACK:
    case ESCALATE:
        e->by = a_member(g, s->holder);
        break;
    case ANSWER:
        *e = (struct event){.t = s->t,
                            .verb = ANSWER,
                            .incident = s->incident,
                            .by_call = chance(g, 30),
                            .by = chance(g, 30) ? FIRST_MEMBER(between(g, TEAM_DB, TEAM_NET))
                                                : NOBODY};
        break;
    case REASSIGN:
        e->user = chance(g, 30) ? SAM : NOBODY;
        e->team =
            e->user != NOBODY ? NO_TEAM : (s->holder = s->holder == TEAM_DB ? TEAM_NET : TEAM_DB);
        break;
    case RESPONDER:
        e->user = TESS;
        break;
    case SILENCE:
        e->incident = chance(g, 25) ? 0 : s->incident;
        e->team = e->incident == 0 ? between(g, TEAM_DB, TEAM_NET)
                  : chance(g, 70)  ? s->holder
                                   : TEAM_ROOT;
        e->nodes = actions[i].feature == FEATURE_EDGE_SILENCES
                       ? a_node(g, site_of(one_of(g, s->firing != 0 ? s->firing : s->alerts)))
                       : e->nodes;
        e->span = duration(g, 20, 320);
        break;
    case OVERRIDE:
        *e = (struct event){.t = s->t,
                            .verb = OVERRIDE,
                            .nodes = e->nodes,
                            .team = team,
                            .user = FIRST_MEMBER(team) + between(g, 0, 1),
                            .span = duration(g, 60, 480)};
        break;
    case SET_PRIMARY:
        *e = (struct event){.t = s->t,
                            .verb = SET_PRIMARY,
                            .team = team,
                            .user = FIRST_MEMBER(team) + between(g, 0, 1)};
        break;
    case REMOVE_USER:
        *e = (struct event){.t = s->t,
                            .verb = REMOVE_USER,
                            .user = chance(g, 40)   ? FIRST_MEMBER(team)
                                    : chance(g, 30) ? SAM
                                                    : ULI};
        break;
    case LOWER_URGENCY:
    case MOVE_WEB:
        *e = (struct event){.t = s->t, .verb = e->verb};
        break;
    default:
        break;
    }
    return true;
}

static void disturb_replicas(struct generator *g, struct story *s)
{
    struct event e = {.t = s->t, .incident = s->incident, .alerts = one_of(g, s->firing)};

    e.verb = chance(g, 50) ? MISS_SCRAPE : chance(g, 40) ? LOSE_TARGET : RESTART_REPLICA;
    e.replicas = ONE(between(g, 0, REPLICAS - 1));
    if (e.verb == MISS_SCRAPE) {
        e.span = duration(g, 15, 320);
    } else if (e.verb == RESTART_REPLICA) {
        e.alerts = site_of(e.alerts);
        e.replicas = chance(g, 60) ? ONE(REPLICAS) - 1 : e.replicas;
        e.span = between(g, 30, EXPIRES_S + REOPEN_WINDOW_S + 60);
    }
    add(g, e);
}

/* Replaces an alert with the other one of its site several times, with an overlap or a gap. */
static void change_labels(struct generator *g, struct story *s)
{
    for (int n = between(g, 1, 5); n > 0; n--) {
        unsigned old = one_of(g, s->firing), next = site_of(old) & ~s->firing;
        bool overlaps = next != 0 && chance(g, 50);

        change_alerts(g, s, overlaps ? FIRE : RESOLVE, overlaps ? next : old);
        s->t += duration(g, 1, 32);
        change_alerts(g, s, overlaps ? RESOLVE : FIRE, overlaps || next == 0 ? old : next);
        s->t += duration(g, 15, 120);
    }
}

static void continue_story(struct generator *g, struct story *s)
{
    struct event e;

    if (s->firing == 0 && !s->is_manual && realistically(g, 25)) { /* An answer during a gap. */
        while (!draw_action(g, s, &e) || e.verb > SNOOZE)
            continue;
        e.direct = e.verb != ANSWER;
        add(g, e);
    } else if (s->firing == 0 && !s->is_manual) {
        change_alerts(g, s, FIRE, one_of(g, s->alerts));
    } else if (s->has_pair && chance(g, 30)) {
        disturb_replicas(g, s);
    } else if (s->has_churn && chance(g, 30)) {
        change_labels(g, s);
    } else if (!s->is_manual && realistically(g, 15)) { /* One host fails or recovers. */
        unsigned alert = one_of(g, s->alerts);

        change_alerts(g, s, s->firing & alert ? RESOLVE : FIRE, alert);
    } else if (!s->is_manual && chance(g, 22)) {
        change_alerts(g, s, RESOLVE, chance(g, 80) ? s->firing : one_of(g, s->firing));
    } else if (!s->is_manual && s->firing != s->alerts && chance(g, 15)) {
        change_alerts(g, s, FIRE, one_of(g, s->alerts & ~s->firing));
    } else {
        while (!draw_action(g, s, &e))
            continue;
        add(g, e);
        /* A user may change their mind a moment later. */
        if (e.verb == REASSIGN && chance(g, 20)) {
            for (int i = 0; i < 2 && e.team != NO_TEAM; i++) {
                e.t = s->t += 3;
                e.team = TEAM_DB + TEAM_NET - e.team;
                add(g, e);
            }
        }
    }
}

/* Adds an incident with a story of about `length` events. */
static void add_story(struct generator *g, struct event declared, int t, unsigned first_alerts,
                      int length)
{
    struct story s = {.incident = ++g->incidents,
                      .t = t,
                      .holder = declared.team == TEAM_WEB ? TEAM_DB : declared.team,
                      .is_manual = declared.verb == CREATE,
                      .has_pair = declared.pair,
                      .has_churn = declared.churn};

    declared.incident = s.incident;
    declared.t = s.is_manual ? t : 0;
    s.alerts = (g->r.org.nodes & OF_SITE(1) ? EDGES : OF_SITE(0)) &
               (chance(g, 50) ? EDGES : site_of(first_alerts));
    s.alerts |= first_alerts;
    s.uses_one_edge = declared.once || with(g, FEATURE_ONE_EDGE, 40);
    s.holder = s.holder == NO_TEAM ? TEAM_ROOT : s.holder;
    add(g, declared);
    if (!s.is_manual)
        change_alerts(g, &s, FIRE, first_alerts);
    for (int n = between(g, 0, length); n > 0; n--) {
        s.t += chance(g, 30) ? duration(g, 4, 32) : duration(g, 15, 240);
        continue_story(g, &s);
    }
    if (declared.kind == KIND_NOISY && with(g, FEATURE_RELOADS, 50))
        add(g, (struct event){.t = t + duration(g, 8, 128), .verb = LOWER_URGENCY});
    s.t += duration(g, 30, 480);
    if (s.firing != 0 && chance(g, 70))
        change_alerts(g, &s, RESOLVE, s.firing);
}

static struct event a_declaration(struct generator *g)
{
    struct event e = {.verb = DECLARE,
                      .team =
                          with(g, FEATURE_RELOADS, 25) ? TEAM_WEB : between(g, TEAM_DB, TEAM_NET),
                      .once = with(g, FEATURE_SENDERS, 30)};

    e.kind = with(g, FEATURE_URGENCY, 35) ? between(g, KIND_LOW, KIND_OFFICE) : KIND_PLAIN;
    e.pair = !e.once && realistically(g, 50);
    e.lag = e.pair ? between(g, 0, 30) : 0;
    e.churn = !e.once && !e.pair && realistically(g, 40);
    return e;
}

static void add_stories(struct generator *g)
{
    unsigned alerts = g->r.org.nodes & OF_SITE(1) ? 0x5 : 0x1;

    if (HAS(g->features, FEATURE_INHIBITION)) {
        int t = between(g, FIRST_S, SECOND_HALF_S);

        for (int i = 0; i < 3; i++) {
            struct event e = a_declaration(g);

            e.kind = i == 0 ? KIND_CAUSE : e.kind == KIND_LOW ? KIND_LOW_SYMPTOM : KIND_SYMPTOM;
            add_story(g, e, t + i * duration(g, 4, 128), one_of(g, alerts), i == 0 ? 4 : 3);
        }
    }
    for (int n = between(g, 4, 6); n > 0; n--) {
        struct event e = a_declaration(g);
        unsigned first = chance(g, 25) ? alerts : one_of(g, alerts);
        int t = between(g, FIRST_S, LAST_S - 200);

        if (with(g, FEATURE_MANUAL, 25)) {
            e = (struct event){
                .verb = CREATE, .nodes = a_node(g, GLOBALS), .user = chance(g, 50) ? SAM : NOBODY};
            e.team = e.user == NOBODY ? between(g, TEAM_DB, TEAM_NET) : NO_TEAM;
        }
        if (e.verb == DECLARE && !g->r.org.digests && e.team != TEAM_WEB &&
            with(g, FEATURE_STANDBY, 30))
            e.twin = g->incidents + 1;
        add_story(g, e, t, first, 7);
        if (e.verb == CREATE)
            continue;
        if (with(g, FEATURE_DIGESTS, 30)) { /* A storm. */
            for (int more = between(g, 1, 6); more > 0 && g->incidents < INCIDENTS - 8; more--)
                add_story(g, e, t + duration(g, 2, 32), one_of(g, first), 2);
        } else if (e.twin != 0) {
            e.team = TEAM_DB + TEAM_NET - e.team;
            add_story(g, e, t + between(g, 0, 3), first, 2);
        }
    }
}

/* ---- Faults ---- */

static struct event a_fault(struct generator *g, unsigned site, unsigned posted_to)
{
    unsigned edge = a_node(g, site & posted_to ? site & posted_to : site),
             global = chance(g, 50) ? ONE(G1) : a_node(g, GLOBALS);
    unsigned globals = GLOBALS & g->r.org.nodes;
    const struct event faults[] = {
        {.verb = KILL, .nodes = edge},
        {.verb = STOP, .nodes = edge},
        {.verb = WIPE, .nodes = edge},
        {.verb = FREEZE, .nodes = edge},
        {.verb = KILL, .nodes = global},
        {.verb = KILL, .nodes = global},
        {.verb = STOP, .nodes = global},
        {.verb = FREEZE, .nodes = global},
        {.verb = KILL, .nodes = site},
        {.verb = STOP, .nodes = globals},
        {.verb = KILL, .nodes = globals},
        {.verb = CUT, .nodes = site, .others = globals},
        {.verb = CUT, .nodes = site, .others = globals},
        {.verb = CUT, .nodes = site, .others = globals},
        {.verb = CUT, .nodes = site, .others = global},
        {.verb = CUT, .nodes = site, .others = global},
        {.verb = CUT, .nodes = edge, .others = globals},
        {.verb = CUT, .nodes = edge, .others = site & ~edge},
        {.verb = CUT, .nodes = global, .others = globals & ~global},
        {.verb = CUT, .nodes = global, .others = g->r.org.nodes & ~global},
        {.verb = CONGEST, .nodes = site, .others = global},
        {.verb = PROVIDER_DOWN},
        {.verb = PROVIDER_SLOW},
        {.verb = PROVIDER_MUTE},
        {.verb = UNREACHABLE, .user = between(g, ANN, FINN)},
    };

    if (realistically(g, 8))
        return (struct event){.verb = WIPE, .nodes = global};
    return faults[between(g, 0, ARRAY_SIZE(faults) - 1)];
}

/* Returns whether the fault affects the edges, the global node or the providers in `core`. */
static bool harms(const struct event *e, unsigned core)
{
    return e->verb >= PROVIDER_DOWN || ((e->nodes & core) && (e->verb < CUT || (e->others & core)));
}

static void add_faults(struct generator *g)
{
    /* The healthy path has one global node and one edge of the first site. */
    unsigned core = a_node(g, GLOBALS) | a_node(g, OF_SITE(0));
    struct record stories = timeline_copy(&g->r);

    for (int n = between(g, 1, 6); n > 0; n--) {
        const struct event *aim = &stories.events.v[between(g, 0, (int)stories.events.n - 1)];
        unsigned site =
            site_of(aim->alerts != 0 ? one_of(g, aim->alerts) : a_node(g, EDGES)) & g->r.org.nodes;
        struct event e = a_fault(g, site, aim->nodes);

        e.t = aim->t < FIRST_S
                  ? between(g, FIRST_S, LAST_S)
                  : aim->t + (chance(g, 60) ? -duration(g, 1, 128) : duration(g, 1, 64));
        e.span = e.verb == STOP                               ? duration(g, 20, 320)
                 : e.verb >= CONGEST && e.verb != UNREACHABLE ? duration(g, 5, 80)
                 : chance(g, 30)                              ? duration(g, 3, 48)
                                                              : duration(g, 40, 320);
        if (e.t < FIRST_S || (e.t >= SECOND_HALF_S && harms(&e, core)))
            e.t = between(g, FIRST_S, SECOND_HALF_S - 1);
        e.span = e.t >= SECOND_HALF_S && e.verb != CONGEST ? REPAIR_S - e.t
                 : harms(&e, core) ? (int)min_i64(e.span, SECOND_HALF_S + 20 - e.t)
                                   : e.span;
        if (e.t + 20 < REPAIR_S)
            add(g, e);
        /* Someone may answer a standby page. */
        if (((e.nodes & GLOBALS) == (g->r.org.nodes & GLOBALS) ||
             e.others == (g->r.org.nodes & GLOBALS)) &&
            g->r.org.standby_user != NOBODY && aim->incident != 0 && with(g, FEATURE_REPLIES, 70))
            add(g, (struct event){.t = e.t + between(g, e.span / 2, e.span),
                                  .verb = ANSWER,
                                  .incident = aim->incident,
                                  .by = g->r.org.rosters ? NOBODY : g->r.org.standby_user});
    }
    timeline_release(&stories);
}

/* Few random faults lead to standby, so this partition follows a change of the site's roster. */
static void add_roster_outage(struct generator *g)
{
    unsigned site = site_of(a_node(g, EDGES)) & g->r.org.nodes;
    int team = site & OF_SITE(0) ? TEAM_DB : TEAM_NET, t = between(g, FIRST_S, SECOND_HALF_S - 200);
    struct event change = {.t = t, .verb = OVERRIDE, .nodes = a_node(g, GLOBALS), .team = team};
    struct event cut = {.verb = CUT, .nodes = site, .others = g->r.org.nodes & GLOBALS};

    change.user = FIRST_MEMBER(team) + between(g, 0, 1);
    change.span = duration(g, 60, 480);
    add(g, change);
    cut.t = t + between(g, 0, 20);
    cut.span = between(g, 180, SECOND_HALF_S + 20 - cut.t);
    add(g, cut);
}

int group_wait_of_seed(uint64_t seed)
{
    static const int waits[] = {0, 2, 2, 35, 35};
    struct rand rand;

    rand_seed(&rand, ~seed);
    return waits[rand_below(&rand, ARRAY_SIZE(waits))];
}

struct record timeline_generate(uint64_t seed, bool faults, bool is_realistic, bool has_rosters)
{
    struct generator g = {.r = {.end = END_S}, .is_realistic = is_realistic};

    rand_seed(&g.rand, seed);
    g.features = seed % 10 == 0 ? ONE(FEATURES) - 1 : (unsigned)rand_below(&g.rand, ONE(FEATURES));
    g.features |= has_rosters ? ONE(FEATURE_STANDBY) | ONE(FEATURE_SCHEDULES) : 0;
    g.r.org.rosters = has_rosters;
    g.r.org.group_wait = group_wait_of_seed(seed);
    draw_organization(&g);
    add_stories(&g);
    if (faults && seed % 7 != 0)
        add_faults(&g);
    if (faults && has_rosters)
        add_roster_outage(&g);
    add(&g, (struct event){.t = END_S - 3, .verb = LOOK});
    return g.r;
}
