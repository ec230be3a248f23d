/* The last report that each replica of a rule evaluator has sent about one alert (M1). Replicas
 * differ in their client address, generatorURL or startsAt. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

/* Enough for three replicas that have all restarted. A further report replaces the least recently
 * posted one, preferring one that is not firing. */
#define REPLICA_REPORTS_MAX 6

/* A post that moves endsAt back to at most this far in the future is a resolve for paging. */
#define EARLY_RESOLVE_MAX_MS (5 * MS_PER_S)
/* Up to this far in the future, such a post becomes a resolve when its endsAt arrives. It cannot
 * count sooner, because vmalert's firing posts can also end less than a minute ahead. */
#define DELAYED_RESOLVE_MAX_MS MS_PER_MIN

/* These numbers are stored and sent to peers. */
enum replica_state {
    REPLICA_FIRING,
    REPLICA_EXPIRED,
    REPLICA_ENDING, /* The replica has resolved the alert, more than EARLY_RESOLVE_MAX_MS ahead. */
    REPLICA_RESOLVED
};

struct replica_report {
    uint32_t sender; /* See replica_sender. */
    enum replica_state state;
    int64_t starts_wall_ms, ends_wall_ms;
    int64_t until_mono_ms; /* When a firing report expires. */
    bool is_from_peer;     /* A peer has determined that time. This is not stored or sent. */
    /* The replica contradicts another one's resolve, and has not posted since that resolve. */
    bool is_awaited;
    /* The replica has moved endsAt back at that time, and has not changed it since. This is not
     * stored or sent. */
    bool is_moved_back;
    int64_t moved_back_mono_ms;
    int64_t heard_mono_ms;  /* When the report arrived, or when this edge resumed. */
    int64_t two_resends_ms; /* How long the replica needs for two resends, or 0 if unknown. */
};

struct replica_reports {
    struct replica_report v[REPLICA_REPORTS_MAX]; /* The most recently posted report is first. */
    size_t n;
};

struct replica_update {
    bool changed;       /* A report was added or removed, or has changed its state. */
    bool new_resolve;   /* A replica has resolved the alert, and is not just repeating that. */
    bool resolves;      /* The post is a resolve, either new or repeated. */
    bool gap_confirmed; /* The last awaited replica has returned with a new startsAt. */
};

/* Returns whether the sender is known to repeat its alerts and to resolve them explicitly. */
bool sender_is_evaluator(struct str user_agent, struct str generator_url);
uint32_t replica_sender(struct str address, struct str generator_url);

/* Records a post, whose state must be REPLICA_FIRING or REPLICA_RESOLVED. If the alert
 * `is_resolved` already, a moved-back endsAt confirms that without a delay. */
struct replica_update replica_reports_post(struct replica_reports *r, struct replica_report post,
                                           bool is_resolved, struct now now);
/* Adds the reports that another edge has received. */
struct replica_update replica_reports_merge(struct replica_reports *r,
                                            const struct replica_reports *peer);
/* Returns when the last firing report expires, or INT64_MIN if there is none. */
int64_t replica_reports_until_mono(const struct replica_reports *r);

/* Returns when the next moved-back endsAt arrives, or TIME_NEVER. */
int64_t replica_reports_next_end_mono(const struct replica_reports *r);
/* Turns the moved-back reports into resolves if their endsAt has arrived, or if `post` starts at or
 * after it. `post` may be NULL. Returns the latest of those reports, or NULL if there is none. */
const struct replica_report *replica_reports_resolve_ended(struct replica_reports *r,
                                                           const struct replica_report *post,
                                                           struct now now);
/* Returns when the last replica reported the alert as firing, or moved its endsAt back. */
int64_t replica_reports_last_firing_mono(const struct replica_reports *r);

/* Call this after a resolve. Returns whether another replica contradicts it, and awaits the next
 * post of those replicas. The wait ends when any of them sends its old startsAt again. */
bool replica_reports_await(struct replica_reports *r, struct now now);
/* Returns when all awaited replicas will have missed two resends, or TIME_NEVER if there are none.
 */
int64_t replica_reports_awaited_until_mono(const struct replica_reports *r);
void replica_reports_end_wait(struct replica_reports *r);
