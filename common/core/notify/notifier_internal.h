/* What notifier.c and notifier_*.c share. Nobody else includes this. */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/integrations/notice_alerts.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/notify/attempt.h"
#include "common/core/notify/notifier.h"

/* Alertmanager's reasons of a final failure, and its buckets. */
#define FAILURE_REASONS 7
#define REASON_CANCELED 3
#define REASON_DEADLINE 4
extern const char *const failure_reasons[FAILURE_REASONS];
#define LATENCY_BOUNDS 5
extern const int64_t latency_bounds_s[LATENCY_BOUNDS];

struct integration_counters {
    uint64_t notifications, requests, requests_failed;
    uint64_t fallbacks; /* it gave up or failed for long, and the fallback was notified */
    uint64_t cut;       /* notifications with a text made shorter, or alerts left out */
    uint64_t failed[FAILURE_REASONS];
    uint64_t latency[LATENCY_BOUNDS + 1]; /* the last one: all the slower ones */
    int64_t latency_sum_ms;
};

/* With no padding: it is hashed as bytes. */
struct counters_id {
    uint64_t integration; /* its index in integrations_all */
    uint64_t receiver;    /* its name's hash */
};

/* An integration's counters for one receiver. */
struct named_counters {
    UT_hash_handle hh; /* by id */
    struct counters_id id;
    struct integration_counters counters;
    size_t name_n; /* the receiver's */
    char name[];
};

struct content; /* notifier_dedup.h */
struct job;

/* One integration of a receiver being notified. It is `trying` from when it asks for a slot until
 * the last answer; then its node in the heap stands at the flush's deadline, or at the time when
 * the fallback is to be notified; else at the time of the next try, or the deadline if that is
 * earlier. */
struct notification {
    struct heap_node timer;
    struct attempt attempt;
    bool trying;
    struct job *job;
    const struct receiver *receiver; /* the route's, or its fallback */
    bool is_fallback;
    const struct receiver_integration *to;
    struct integration_env env;
    struct integration_call call; /* its arena is the notification's own: one attempt's */
    struct notice notice;
    struct str log_key, entry_name;
    enum notify_reason reason;
    const struct content *content; /* what of the flush it is notified of; the log will say so */
    struct labels kept;            /* what the last notification left for this one */
    bool failing;                  /* the last attempt has failed */
    bool lost_answer;              /* one before it got none, and may have arrived */
};

/* One flush: lives until the last of its integrations is done. */
struct job {
    TAILQ_ENTRY(job) link;
    struct heap_node wait; /* for our turn */
    UT_hash_handle hh;     /* by turn_group, while it waits */
    uint64_t turn_group;
    enum turn_cause cause; /* why it is our turn */
    int64_t said_mono_ms;  /* when it was announced that it begins, before it did; 0: it was not */
    bool promised;         /* the same, and no attempt has followed yet */
    int64_t asked_mono_ms; /* when Alertmanagers were asked for what they have sent; 0: never */
    unsigned trying_n;     /* integrations that are trying */
    unsigned failing_n;    /* integrations whose last attempt has failed */
    int64_t flushed_mono_ms, begun_mono_ms;
    struct flush *flush;
    void *config;
    const struct receiver *receiver; /* of config; the group's route may be of a later one */
    struct arena *arena;
    const struct content *content;
    struct notification *v; /* once it has begun; room for the fallback's, too */
    size_t n, pending;
    struct notifier_fallback fallback;
    bool fell_back;
    bool failed;
    bool outdated; /* the receiver has other settings by now: nothing is tried again */
};

struct notifier {
    struct notifier_options options;
    struct arena *arena;
    struct nflog *log;
    struct rand rand;
    TAILQ_HEAD(, job) jobs;
    struct attempts attempts;
    struct heap timers;
    struct heap waits;
    struct job *waiting;
    uint64_t taken_over; /* begun before the time, since a peer before us was gone or failed */
    uint64_t sent_by_others;
    uint64_t possible_duplicates[TURN_CAUSES];
    const struct integration *const *integrations;
    size_t integrations_n;
    struct integration_counters *counters; /* in the order of integrations_all */
    struct named_counters *named;          /* what they count is not in `counters` */
    bool names_receivers;
    uint64_t log_queries, log_misses;
};

/* ---- notifier.c ---- */

struct entry *notification_memory(struct notifier *n, const struct notification *t);
/* It has been sent, or need not be. */
void notification_log(struct notifier *n, const struct notification *t, struct now now,
                      struct out *out);
/* Out of the running; the job ends with its last one. */
void notification_finish(struct notifier *n, struct notification *t, struct now now);

void job_begin_if_ours(struct notifier *n, struct job *j, struct now now, struct out *out);
void job_announce(struct notifier *n, const struct job *j,
                  enum turn_event event); /* to the peers */
void job_notify_fallback(struct notifier *n, struct job *j, struct now now, struct out *out);

/* ---- notifier_attempts.c ---- */

void notification_attempt(struct notifier *n, struct notification *t, struct now now,
                          struct out *out);
size_t failure_reason_index(const char *reason);
/* Before it is notified, or when a peer has sent it: entry is what the log says, or NULL. */
void notification_note_outage_over(struct notifier *n, const struct notification *t,
                                   const struct nflog_entry *entry, struct now now);

struct integration_counters *notification_counters(struct notifier *n,
                                                   const struct notification *t);
void notifier_counters_free(struct notifier *n);
