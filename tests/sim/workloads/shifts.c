/* Simulates on-call schedules for --people. The user on call changes every few minutes, and one
 * schedule has gaps. A user who is paged sometimes hands over in the middle of the escalation step,
 * by creating an override at a random global node. */
#include "tests/sim/sim.h"

#include <stdio.h>

#define SHIFT_MS MS_PER_H
#define HAND_OVER_MAX_MS (40 * MS_PER_MIN)

const char shifts_yml[] =
    "cluster: {secret_file: cluster.key}\n"
    "reopen_window: 2m\n"
    "users:\n"
    "- {name: alice, notify: [{receiver: push}, {receiver: call, after: 1m}]}\n"
    "- {name: bob, notify: [{receiver: push}, {receiver: call, after: 1m}]}\n"
    "- {name: cleo, notify: [{receiver: push}]}\n"
    "- {name: dan, notify: [{receiver: push}, {receiver: call, after: 1m}]}\n"
    "- {name: eve, notify: [{receiver: push}]}\n"
    "schedules:\n"
    "- name: front\n"
    "  time_zone: UTC\n"
    "  layers:\n"
    "  - users: [alice, bob, cleo]\n"
    "    start: 2025-12-31 12:20\n"
    "    every: 1h\n"
    "    time_intervals:\n"
    "    - times:\n"
    "      - {start_time: '00:00', end_time: '00:30'}\n"
    "      - {start_time: '00:34', end_time: '01:30'}\n"
    "      - {start_time: '01:34', end_time: '02:30'}\n"
    "      - {start_time: '02:34', end_time: '03:30'}\n"
    "      - {start_time: '03:34', end_time: '04:00'}\n"
    "  - users: [dan, bob]\n"
    "    start: 2025-12-31 12:00\n"
    "    every: 1h\n"
    "    time_intervals:\n"
    "    - times:\n"
    "      - {start_time: '00:05', end_time: '00:13'}\n"
    "      - {start_time: '00:45', end_time: '00:52'}\n"
    "      - {start_time: '01:05', end_time: '01:13'}\n"
    "      - {start_time: '01:45', end_time: '01:52'}\n"
    "      - {start_time: '02:05', end_time: '02:13'}\n"
    "      - {start_time: '02:45', end_time: '02:52'}\n"
    "      - {start_time: '03:05', end_time: '03:13'}\n"
    "      - {start_time: '03:45', end_time: '03:52'}\n"
    "- name: back\n"
    "  time_zone: UTC\n"
    "  layers: [{users: [eve, dan], start: 2025-12-31 12:40, every: 1h}]\n"
    "teams:\n"
    "- {name: root, escalation_policy: sre, roles: {primary: back}}\n"
    "- name: platform\n"
    "  parent: root\n"
    "  owns: ['team=\"platform\"']\n"
    "  escalation_policy: default\n"
    "  roles: {primary: front, secondary: back}\n"
    "escalation_policies:\n"
    "- {name: sre, steps: [{notify: [{role: primary}], delay: 3m}]}\n"
    "- name: default\n"
    "  steps:\n"
    "  - {notify: [{role: primary}], delay: 2m}\n"
    "  - {notify: [{role: secondary}], delay: 5m}\n"
    "globals:\n";

/* Returns whether the platform team's policy applies. Root's policy applies after that policy is
 * exhausted, and for incidents about tocsin itself. */
static bool uses_platform_policy(const struct h_page *p, unsigned phase)
{
    return phase == 0 && strcmp(p->team, "platform") == 0;
}

const char *shifts_schedule(const struct h_page *p, unsigned phase, unsigned step)
{
    return uses_platform_policy(p, phase) && step == 0 ? "front" : "back";
}

int64_t shifts_delay_ms(const struct h_page *p)
{
    int64_t ms = (!uses_platform_policy(p, p->phase) ? 3 : p->step == 0 ? 2 : 5) * MS_PER_MIN;

    return shifts_is_reminder(p) ? ms - MS_PER_MIN : ms;
}

bool shifts_is_reminder(const struct h_page *p)
{
    return strcmp(p->receiver, "call") == 0;
}

/* ---- Schedules ---- */

/* All arguments are minutes of the hour. */
static bool within(int64_t minute, int64_t from, int64_t to)
{
    return minute >= from && minute < to;
}

/* Returns the number of the shift at time t, for an hourly rotation that started `minute` minutes
 * after noon on the day before the run. */
static size_t shift_number(int64_t t, int64_t minute)
{
    return (size_t)((t + 12 * MS_PER_H - minute * MS_PER_MIN) / SHIFT_MS);
}

const char *shifts_planned(const char *schedule, int64_t t)
{
    static const char *const front[] = {"alice", "bob", "cleo"}, *const upper[] = {"dan", "bob"},
                             *const back[] = {"eve", "dan"};
    int64_t minute = t / MS_PER_MIN % 60;

    if (strcmp(schedule, "back") == 0)
        return back[shift_number(t, 40) % ARRAY_SIZE(back)];
    if (within(minute, 5, 13) || within(minute, 45, 52))
        return upper[shift_number(t, 0) % ARRAY_SIZE(upper)];
    return within(minute, 30, 34) ? "" : front[shift_number(t, 20) % ARRAY_SIZE(front)];
}

void shifts_reader(const struct sim *s, const struct h_page *p, char ret[SHIFTS_USER_MAX])
{
    size_t n = strcspn(p->target, "/");

    /* The receiver is shared, so a fixed user reads its pages. */
    if (!s->o.people || s->nodes[p->node].edge)
        (void)snprintf(ret, SHIFTS_USER_MAX, "alice");
    else
        (void)snprintf(ret, SHIFTS_USER_MAX, "%.*s", (int)n, p->target);
}

/* ---- Overrides ---- */

/* Returns whether a new override can be created. Overrides must not overlap, because the winner
 * would depend on what each node had received. */
static bool may_hand_over(const struct sim *s)
{
    VEC_EACH (&s->h.overrides, const struct h_override, o) {
        if (o->status <= 0 || o->status == 200) {
            /* An override may apply even if its request got no response. */
            if (o->to + MS_PER_MIN > s->now)
                return false;
        }
    }
    return true;
}

static void on_handed_over(struct sim *s, struct sim_call *c, enum send_outcome outcome)
{
    struct h_override *o = &s->h.overrides.v[*(const size_t *)c->arg];

    o->answered_at = s->now;
    o->status = outcome == SEND_ANSWERED ? c->status : 0;
    sim_trace(s, "human    %s takes over until %.3f, says %s: %d", o->user, (double)o->to / 1000,
              s->nodes[c->to].id, o->status);
    if (o->status == 200)
        history_mark(s, MARK_SHIFT_OVERRIDE);
}

/* e->a is the index of the page. */
static void on_hand_over(struct sim *s, struct sim_event *e)
{
    static const char *const people[] = {"alice", "bob", "cleo", "dan", "eve"};
    struct rand *r = &s->rand.human;
    int64_t minutes = rand_between(r, 3, HAND_OVER_MAX_MS / MS_PER_MIN);
    const char *to = people[rand_below(r, ARRAY_SIZE(people))];
    int node = sim_global(s, (int)rand_below(r, (uint64_t)s->globals_n));
    size_t *nth = xmalloc(sizeof(*nth));
    char user[SHIFTS_USER_MAX], body[80];
    struct sim_call *c;

    shifts_reader(s, &s->h.pages.v[e->a], user);
    if (!may_hand_over(s) || strcmp(user, "eve") == 0) { /* eve is not on the schedule "front". */
        free(nth);
        return;
    }
    *nth = s->h.overrides.n;
    *VEC_PUSH(&s->h.overrides) = (struct h_override){.asked_at = s->now,
                                                     .to = s->now + minutes * MS_PER_MIN,
                                                     .answered_at = -1,
                                                     .node = node,
                                                     .schedule = "front",
                                                     .user = to};
    (void)snprintf(body, sizeof(body), "{\"user\":\"%s\",\"for\":\"%ldm\"}", to, minutes);
    c = net_web(s, node, "POST", "/api/v1/schedules/front/overrides", "", body, user);
    c->arg = nth;
    c->on_answer = on_handed_over;
}

void shifts_read_page(struct sim *s, size_t page)
{
    struct rand *r = &s->rand.human;

    if (!s->nodes[s->h.pages.v[page].node].edge && rand_chance(r, 3000))
        sim_schedule(s, s->now + rand_between(r, 2 * MS_PER_S, 100 * MS_PER_S), on_hand_over)->a =
            page;
}
