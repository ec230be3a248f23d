/* One outage, in which responders attach incidents to their cause at random nodes and times. Every
 * unanswered alert pages once in each REPEAT_S, so the pages show when an incident was quiet.
 *
 * All times are seconds since the start of the simulation. A set of hosts is a bit mask. */
#pragma once

#include "tests/sim/sim.h"

#define INCIDENTS 5 /* Each has its own team. The first is the cause. */
#define SITES 2     /* The outage is at the first site. */
#define MIN_TEAMS 3 /* Of the outage alarm. */
#define REPEAT_S 120
#define RELEASE_S 300
#define REOPEN_S 300
#define HOUR_S 3600
#define STORY_MAX_S 7200
#define NEVER (2 * STORY_MAX_S)
#define ONE(n) (1U << (n))

/* The alerts that an incident can have. */
enum host {
    HOST_OLD,   /* It fails and is answered long before the outage. */
    HOST_FIRST, /* It fails with the cause, or is the cause. */
    HOST_SECOND,
    HOST_LATER, /* It fails minutes later, at either site. */
    HOSTS
};

enum fate {
    CAUSE_LASTS,
    CAUSE_RESOLVES,
    CAUSE_REOPENS, /* It resolves again later. */
    CAUSE_IS_SILENCED,
    CAUSE_IS_ATTACHED, /* At the same time, another node attaches it to its first symptom. */
    FATES
};

enum verb { ACK, SNOOZE, TAKE_BACK, ATTACH, UPDATE };

enum response {
    NOT_APPLIED, /* The request was not sent, or was rejected. */
    UNKNOWN,
    STORED,   /* Status 202 */
    CONFIRMED /* Status 200 */
};

struct action {
    enum verb verb;
    int t, duration;
    int incident;     /* For ATTACH and UPDATE, the cause. */
    unsigned targets; /* The incidents to attach. The response removes the skipped incidents. */
    int node;
    bool by_link, by_team; /* Otherwise, a member of the root team logs in. */

    /* The remaining fields are set when the action is played. */
    enum response response;
    int status;
    int done;    /* The latest time at which the node can have applied the request. */
    size_t page; /* With by_link, the index of the page. */
    bool lists_alarm, is_redirected;
};

enum subject { ABOUT_OUTAGE_ALARM = INCIDENTS, ABOUT_OTHER_ALARM };

struct page {
    int t;
    int subject;    /* An incident or an enum subject. */
    unsigned hosts; /* The firing, unsuppressed alerts that the page lists. */
    bool from_edge, is_for_new_alerts, is_for_ended_answer;
    char link[256];
};

/* One recipient's copy of the comment of an action. */
struct update {
    int t, team, shift;
    size_t action;
};

struct story_incident {
    uint8_t firing[STORY_MAX_S], silenced[STORY_MAX_S]; /* The hosts in each second. */
    int sites[HOSTS];
    int handoff; /* The team's second user is on call from this time. */
    char id[32]; /* From the latest page. */
};

struct story {
    enum fate fate;
    /* To save CPU time, all nodes are stopped in this part of the wait for the outage. */
    int lull_from, lull_to;
    int outage, planned_release, end;
    struct story_incident incidents[INCIDENTS];
    char alarm_id[32];
    struct {
        struct action *v;
        size_t n, cap;
    } actions;
    struct {
        struct page *v;
        size_t n, cap;
    } pages;
    struct {
        struct update *v;
        size_t n, cap;
    } updates;
};

static inline unsigned unsuppressed_at(const struct story_incident *in, int t)
{
    return in->firing[t] & ~(unsigned)in->silenced[t];
}

/* Chooses the alerts, silences, shifts and actions. The caller frees the story. */
struct story *story_plan(uint64_t seed);
void story_free(struct story *story);
/* Records the responses and messages in the story. The caller frees the simulation. */
struct sim *story_play(struct story *story, uint64_t seed, bool has_faults, bool trace);
