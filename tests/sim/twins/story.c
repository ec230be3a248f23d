/* Generates stories, in which the hosts of one incident fail and recover while people respond. Each
 * random draw has its own statement, so that all compilers generate the same story from a seed. */
#include "tests/sim/twins/twins.h"

/* The story has no events in this last part, which shows the pages that are still owed. */
#define AFTERMATH_S 150

int draw_member(struct rand *rand, unsigned set)
{
    for (int n = draw_between(rand, 1, __builtin_popcount(set)); n > 1; n--)
        set &= set - 1;
    return __builtin_ctz(set);
}

static int draw_or_zero(struct rand *rand, unsigned percent, int low, int high)
{
    return draw_percent(rand, percent) ? draw_between(rand, low, high) : 0;
}

void story_insert(struct record *story, struct event e)
{
    struct event *at = VEC_PUSH(&story->events);

    for (; at > story->events.v && at[-1].t > e.t; at--)
        *at = at[-1];
    *at = e;
}

static struct event draw_login(struct rand *rand, const struct organization *org, int t, int verb)
{
    struct event e = {.t = t, .verb = verb, .incident = STORY};

    e.nodes = ONE(org->standby_user != NOBODY ? AMS_E1 : G1);
    e.by = draw_percent(rand, 50) ? ANN : draw_between(rand, BOB, RITA);
    return e;
}

struct event draw_answer(struct rand *rand, const struct organization *org, int t, int span)
{
    struct event e = {.t = t, .verb = ANSWER, .incident = STORY};

    if (draw_percent(rand, 50))
        e = draw_login(rand, org, t, span > 0 ? SNOOZE : ACK);
    e.span = span;
    return e;
}

static struct event draw_action(struct rand *rand, const struct organization *org, int t)
{
    static const int verbs[] = {REASSIGN, REASSIGN,  REASSIGN, ESCALATE,
                                ESCALATE, RESPONDER, UNACK,    FORCE_RESOLVE};
    struct event e;

    if (org->standby_user != NOBODY || draw_percent(rand, 70))
        return draw_answer(rand, org, t, draw_or_zero(rand, 35, 40, 350));
    e = draw_login(rand, org, t, verbs[rand_below(rand, ARRAY_SIZE(verbs))]);
    if (e.by > CLEO) /* Other teams lack the permission. */
        e.by = RITA;
    if (e.verb != REASSIGN && e.verb != RESPONDER)
        return e;
    if (draw_percent(rand, 50))
        e.team = TEAM_NET;
    else
        e.user = draw_member(rand, ONE(BOB) | ONE(CLEO) | ONE(DAN) | ONE(SAM));
    return e;
}

static struct event draw_change(struct rand *rand, unsigned hosts, unsigned firing, int t)
{
    struct event e = {.t = t, .verb = RESOLVE, .incident = STORY, .alerts = firing};

    if (firing != 0 && draw_percent(rand, 20))
        return e;
    e.alerts = ONE(draw_member(rand, hosts));
    e.verb = firing & e.alerts ? RESOLVE : FIRE;
    return e;
}

/* A long pause after an answer lets that answer expire. */
static int draw_pause(struct rand *rand, int last_verb)
{
    static const int longest[] = {14, 30, 60, 60, 120, 120, 260};
    int high = longest[rand_below(rand, ARRAY_SIZE(longest))];

    if (verb_is_answer(last_verb) && draw_percent(rand, 25))
        high = 300;
    return draw_between(rand, high / 2, high);
}

void story_add_events(struct record *story, struct rand *rand, int from, int to)
{
    unsigned hosts = alerts_of_sites(&story->org), firing = 0;
    struct event e = {0};

    while (__builtin_popcount(hosts) > 2 && draw_percent(rand, 60))
        hosts &= ~ONE(draw_member(rand, hosts));
    for (int t = from; t < to; t += draw_pause(rand, e.verb)) {
        unsigned action_percent = e.verb == FIRE ? 60 : firing != 0 ? 25 : 10;

        if (verb_is_request(e.verb) && draw_percent(rand, 75))
            e = draw_answer(rand, &story->org, t, draw_or_zero(rand, 25, 40, 350));
        else if (t > from && draw_percent(rand, action_percent))
            e = draw_action(rand, &story->org, t);
        else
            e = draw_change(rand, hosts, firing, t);
        firing ^= e.alerts;
        story_insert(story, e);
    }
}

static void draw_policies(struct rand *rand, struct organization *org)
{
    for (int team = TEAM_DB; team <= TEAM_NET; team++) {
        org->delay[team] = draw_between(rand, 70, 200);
        org->wait[team] = draw_or_zero(rand, 25, 30, 120);
        org->stops |= draw_percent(rand, 35) ? ONE(team) : 0;
        org->repeats |= draw_percent(rand, 20) ? ONE(team) : 0;
    }
    org->delay[TEAM_ROOT] = draw_between(rand, 150, 250);
    org->ack_timeout = draw_or_zero(rand, 50, 70, 250);
    org->call_after = draw_or_zero(rand, 25, 30, 60);
    org->handoff = 60 * draw_or_zero(rand, 40, 3, 14);
}

struct record story_generate(uint64_t seed, bool is_on_standby)
{
    struct record story = {.org = {.nodes = ONE(AMS_E1) | ONE(G1), .show_alerts = 1},
                           .end = STORY_ENDS_S};
    struct rand rand;

    rand_seed(&rand, seed);
    draw_policies(&rand, &story.org);
    story.org.group_wait = group_wait_of_seed(seed);
    if (is_on_standby) {
        story.org.standby_user = ULI;
        story.org.standby_delay = draw_between(&rand, 70, 200);
    } else if (draw_percent(&rand, 65)) {
        story.org.nodes |= ONE(FRA_E1);
    }
    story_insert(&story, (struct event){.verb = DECLARE, .incident = STORY, .team = TEAM_DB});
    story_add_events(&story, &rand, STORY_BEGINS_S + draw_between(&rand, 5, 40),
                     STORY_ENDS_S - AFTERMATH_S);
    return story;
}
