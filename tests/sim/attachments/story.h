/* One outage, in which responders attach incidents to their cause at random nodes and times. Every
 * unanswered alert pages once in each REPEAT_MS, so the pages show when an alert was quiet. */
#pragma once

#include "tests/sim/sim.h"

#define STORY_ALERTS 5 /* Each has its own team and incident. The first is the cause. */
#define REPEAT_MS (2 * MS_PER_MIN)
#define STORY_END_MS (26 * MS_PER_MIN)

enum fate {
    CAUSE_LASTS,
    CAUSE_RESOLVES,
    CAUSE_REOPENS, /* It resolves again later. */
    CAUSE_IS_SILENCED,
    CAUSE_IS_ATTACHED, /* At the same time, another node attaches it to its first symptom. */
    FATES
};

/* A time is 0 if the event has not happened. */
struct story_alert {
    char incident[32];
    int64_t attached_ms;
    int64_t accepted_ms; /* The response to attaching, which a paused node sends late. */
    int64_t answered_ms, confirmed_ms; /* A later acknowledgement, and its status 200. */
    struct {
        int64_t *v;
        size_t n, cap;
    } pages;
    size_t updates;
};

struct story {
    enum fate fate;
    int64_t snooze_ms, cause_gone_ms;
    struct story_alert alerts[STORY_ALERTS];
};

/* Odd seeds have faults. */
struct sim *story_play(uint64_t seed, bool trace, struct story *ret);
/* Adds the violations to the simulation's history. */
void story_check(struct sim *s, const struct story *story);
