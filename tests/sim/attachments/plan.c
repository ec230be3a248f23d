/* Chooses the story of a seed. */
#include "tests/sim/attachments/story.h"

#include "common/base/hash.h"

#define OLD_HOSTS_FAIL 40
#define OLD_HOSTS_ARE_ANSWERED 100
#define SETTLE_S 150 /* From the end of the lull to the outage. */

struct planner {
    struct story *story;
    struct rand rand;
    int attach, duration;
    int repair; /* When the cause ends for the last time, or else when the attachment expires. */
    unsigned failure_percent, survival_percent; /* Of the teams, and of their hosts. */
    int old_hosts[SITES];
};

static int between(struct planner *p, int low, int high)
{
    return (int)rand_between(&p->rand, low, high);
}

static bool chance(struct planner *p, unsigned percent)
{
    return rand_chance(&p->rand, percent * 100);
}

static void set_span(uint8_t *seconds, enum host host, int from, int to, bool on)
{
    for (int t = from; t < to && t < STORY_MAX_S; t++)
        seconds[t] = (uint8_t)(on ? seconds[t] | ONE(host) : seconds[t] & ~ONE(host));
}

static struct action *add_action(struct planner *p, enum verb verb, int incident, int t)
{
    struct action *a = VEC_PUSH(&p->story->actions);

    *a = (struct action){.verb = verb, .incident = incident, .t = t, .node = between(p, 0, 5)};
    return a;
}

static void add_answer(struct planner *p, int incident, int t, unsigned snooze_percent)
{
    struct action *a = add_action(p, chance(p, snooze_percent) ? SNOOZE : ACK, incident, t);

    a->duration = chance(p, 40) && t > p->story->outage ? between(p, 60, 400) : 4 * HOUR_S;
    a->by_link = chance(p, 50);
    a->by_team = chance(p, 70);
}

/* ---- Hosts ---- */

/* Too few old hosts fail at each site to raise the outage alarm. */
static void plan_old_host(struct planner *p, int n)
{
    struct story_incident *in = &p->story->incidents[n];
    int site = between(p, 0, SITES - 1);

    if (p->old_hosts[site] == MIN_TEAMS - 1)
        return;
    p->old_hosts[site]++;
    in->sites[HOST_OLD] = site;
    set_span(in->firing, HOST_OLD, OLD_HOSTS_FAIL, NEVER, true);
    add_answer(p, n, between(p, OLD_HOSTS_FAIL + 10, OLD_HOSTS_ARE_ANSWERED), 5);
}

/* Gaps are shorter than reopen_window. Most gaps and silences include the release. */
static void plan_interruption(struct planner *p, struct story_incident *in, enum host host,
                              int start)
{
    int release = p->story->planned_release;
    bool is_silence = chance(p, 50);
    int from = between(p, start + 10, release);
    int length = between(p, 5, is_silence ? 420 : 240);

    if (chance(p, 60)) {
        from = release - between(p, 5, 120);
        length = release - from + between(p, 5, 120);
    }
    if (from <= start)
        return;
    if (is_silence) {
        set_span(in->silenced, host, from, from + length, true);
        return;
    }
    for (int gaps = between(p, 1, 3); gaps > 0; gaps--) {
        set_span(in->firing, host, from, from + length, false);
        from += length + between(p, 20, 90);
        length = between(p, 5, 60);
    }
}

static void plan_symptom(struct planner *p, struct story_incident *in, enum host host, int start)
{
    int end = p->repair + between(p, -90, 60);

    if (p->story->fate == CAUSE_LASTS)
        end -= between(p, 0, 400);
    if (chance(p, p->survival_percent))
        end = chance(p, 50) ? NEVER : p->story->planned_release + between(p, 30, 300);
    set_span(in->firing, host, start, (int)max_i64(end, p->attach + 10), true);
    if (chance(p, 50))
        plan_interruption(p, in, host, start);
}

static void plan_later_host(struct planner *p, int n)
{
    struct story_incident *in = &p->story->incidents[n];
    int start = between(p, p->attach - 15, p->story->planned_release - 120);

    in->sites[HOST_LATER] = between(p, 0, SITES - 1);
    set_span(in->firing, HOST_LATER, start, chance(p, 60) ? start + between(p, 60, 240) : NEVER,
             true);
    if (in->sites[HOST_LATER] == 0 && start + 60 < p->repair && start > p->attach &&
        p->story->fate != CAUSE_IS_ATTACHED && chance(p, 40)) {
        struct action *again = add_action(p, ATTACH, 0, start + between(p, 10, 55));

        again->targets = ONE(n);
        again->duration = p->duration;
    } else if (chance(p, 85)) {
        add_answer(p, n, start + between(p, 33, 80), 35);
    }
}

static void plan_incident(struct planner *p, int n)
{
    struct story *story = p->story;
    struct story_incident *in = &story->incidents[n];
    int release = story->planned_release;

    if (n > 1 && !chance(p, p->failure_percent))
        return;
    plan_symptom(p, in, HOST_FIRST, story->outage + between(p, -10, 15));
    if (chance(p, 40))
        plan_symptom(p, in, HOST_SECOND, story->outage + between(p, 0, 60));
    if (chance(p, 50))
        plan_later_host(p, n);
    if (chance(p, 20))
        add_answer(p, n, between(p, story->outage, p->attach), 10);
    if (chance(p, 15))
        add_answer(p, n, between(p, p->attach, release), 50);
    if (chance(p, 15))
        add_action(p, TAKE_BACK, n, between(p, p->attach + 1, release + 10))->by_team = true;
    if (chance(p, 30))
        add_answer(p, n, release + between(p, 5, 150), 20);
}

/* ---- The cause ---- */

static void plan_cause(struct planner *p)
{
    struct story *story = p->story;
    struct story_incident *in = &story->incidents[0];
    int expiry = p->attach + p->duration;

    set_span(in->firing, HOST_FIRST, story->outage, NEVER, true);
    p->repair = p->attach + between(p, 5, 360);
    if (story->fate == CAUSE_REOPENS) {
        int back = p->repair + between(p, 5, 280);

        set_span(in->firing, HOST_FIRST, p->repair, back, false);
        p->repair = back + between(p, 10, 120);
    }
    if (story->fate == CAUSE_LASTS)
        p->repair = expiry;
    else if (story->fate == CAUSE_IS_ATTACHED)
        p->repair = p->attach;
    else if (story->fate == CAUSE_IS_SILENCED)
        set_span(in->silenced, HOST_FIRST, p->repair, NEVER, true);
    else
        set_span(in->firing, HOST_FIRST, p->repair, NEVER, false);
    story->planned_release = (int)min_i64(expiry, p->repair + RELEASE_S);
    p->repair = (int)min_i64(expiry, p->repair);
    if (chance(p, 30))
        add_answer(p, 0, between(p, story->outage, p->attach), 0);
}

static void plan_attaching(struct planner *p)
{
    struct action *a = add_action(p, ATTACH, 0, p->attach);

    a->duration = p->duration;
    if (p->story->fate != CAUSE_IS_ATTACHED) {
        a->targets = ONE(INCIDENTS) - 2;
        if (p->repair > p->attach + 20)
            (void)add_action(p, UPDATE, 0, between(p, (p->attach + p->repair) / 2, p->repair - 5));
        return;
    }
    a->targets = ONE(1);
    a->node = 0;
    a = add_action(p, ATTACH, 1, p->attach);
    a->duration = p->duration;
    a->targets = ONE(0);
    a->node = 1;
}

/* Chooses when the outage begins, and returns whether hosts fail long before it. In some seeds,
 * their answers are too recent to be old. */
static bool plan_wait(struct planner *p)
{
    struct story *story = p->story;

    story->outage = 60;
    if (chance(p, 25))
        return false;
    story->outage = OLD_HOSTS_ARE_ANSWERED +
                    (chance(p, 85) ? HOUR_S + between(p, 30, 300) : between(p, 600, 2400));
    if (chance(p, 92)) {
        story->lull_from = OLD_HOSTS_ARE_ANSWERED + 20;
        story->lull_to = story->outage - SETTLE_S;
    }
    return true;
}

struct story *story_plan(uint64_t seed)
{
    static const unsigned survival_percents[] = {0, 30, 60, 90};
    struct story *story = xcalloc(1, sizeof(*story));
    struct planner p = {.story = story};
    bool has_old_hosts;

    rand_seed(&p.rand, hash_mix(seed, 0));
    story->fate = (enum fate)(seed % FATES);
    has_old_hosts = plan_wait(&p);
    p.attach = story->outage + between(&p, 20, 120);
    p.duration = story->fate == CAUSE_LASTS || chance(&p, 15) ? 60 * between(&p, 6, 12) : HOUR_S;
    p.survival_percent = survival_percents[between(&p, 0, ARRAY_SIZE(survival_percents) - 1)];
    p.failure_percent = chance(&p, 20) ? 20 : 90;
    plan_cause(&p);
    plan_attaching(&p);
    for (int n = 0; n < INCIDENTS; n++) {
        int handoff = between(&p, story->outage, story->planned_release) / 60 * 60;

        story->incidents[n].handoff = chance(&p, 50) ? handoff : NEVER;
        if (has_old_hosts && chance(&p, n == 0 ? 25 : 70))
            plan_old_host(&p, n);
        if (n > 0)
            plan_incident(&p, n);
    }
    story->end = story->planned_release + 540;
    return story;
}

void story_free(struct story *story)
{
    VEC_CLEAR(&story->actions);
    VEC_CLEAR(&story->pages);
    VEC_CLEAR(&story->updates);
    free(story);
}
