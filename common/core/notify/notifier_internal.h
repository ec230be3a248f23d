/* Private declarations shared by notifier.c and notifier_*.c. No other file may include this
 * header. */
#pragma once

#include "common/base/heap.h"
#include "common/base/map.h"
#include "common/base/queue.h"
#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/integrations/services/registry.h"
#include "common/core/notify/delivery_attempt.h"
#include "common/core/notify/notifier.h"

/* The failure reasons and latency buckets of Alertmanager's notification metrics. */
#define FAILURE_REASONS 7
#define REASON_CANCELED 3
#define REASON_DEADLINE 4
extern const char *const failure_reasons[FAILURE_REASONS];
#define LATENCY_BOUNDS 5
extern const int64_t latency_bounds_s[LATENCY_BOUNDS];

struct integration_counters {
    uint64_t notifications, requests, requests_failed;
    uint64_t fallbacks; /* times the fallback was notified after a permanent or long failure */
    uint64_t cut;       /* notifications with truncated text or omitted alerts */
    uint64_t failed[FAILURE_REASONS];
    uint64_t latency[LATENCY_BOUNDS + 1]; /* the last bucket is +Inf */
    int64_t latency_sum_ms;
};

/* Hash key of named_counters. It must have no padding because it is hashed as bytes. */
struct counters_id {
    uint64_t integration; /* index in integrations_all */
    uint64_t receiver;    /* hash of the receiver's name */
};

/* The counters of one integration type for one receiver. */
struct named_counters {
    UT_hash_handle hh; /* keyed by `id` */
    struct counters_id id;
    struct integration_counters counters;
    size_t name_n; /* length of the receiver's name */
    char name[];
};

struct content; /* defined in notifier_dedup.h */
struct job;

/* The notification of one integration of a receiver. It is `trying` from the request for a slot
 * until the final response. While it is trying, `timer` is set to the flush deadline, the time when
 * the fallback is due, or the time to repeat TURN_BEGUN, whichever is first. Otherwise `timer` is
 * set to the next retry or the deadline, whichever is earlier. */
struct notification {
    struct heap_node timer;
    struct attempt attempt;
    bool trying;
    struct job *job;
    const struct receiver *receiver; /* the route's receiver or its fallback */
    bool is_fallback;
    const struct receiver_integration *to;
    struct integration_env env;
    /* call.arena belongs to the notification and is reset for each try */
    struct integration_call call;
    struct notice notice;
    struct str log_key, entry_name;
    enum notify_reason reason;
    const struct content *content; /* the alerts to send and then record in the log */
    struct labels kept;            /* integration state saved by the previous notification */
    bool failing;                  /* the last try failed */
    bool lost_response;            /* an earlier try got no response and may have been delivered */
};

/* The notifier's state for one flush. It is freed when the last integration has finished. */
struct job {
    TAILQ_ENTRY(job) link;
    struct heap_node wait; /* timer for the wait until this node's turn */
    UT_hash_handle hh;     /* keyed by turn_group while the job is waiting */
    uint64_t turn_group;
    enum turn_cause cause;     /* why it is this node's turn */
    int64_t announced_mono_ms; /* when the start was announced in advance; 0 if it was not */
    bool announced_early;  /* the start was announced in advance, and no attempt has followed yet */
    int64_t asked_mono_ms; /* when Alertmanager peers were asked what they have sent; 0 if never */
    unsigned trying_n;     /* number of integrations waiting for a slot or a response */
    unsigned failing_n;    /* number of integrations whose last try failed */
    int64_t flushed_mono_ms, begun_mono_ms;
    struct flush *flush;
    void *config;
    /* Belongs to `config`. The group's route may belong to a newer configuration. */
    const struct receiver *receiver;
    struct arena *arena;
    const struct content *content;
    /* Allocated when the job starts, with room for the fallback's integrations. */
    struct notification *v;
    size_t n, pending;
    struct notifier_fallback fallback;
    bool fell_back;
    bool failed;
    bool outdated; /* a reload has changed the receiver, so there are no more retries */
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
    uint64_t taken_over; /* flushes started early because a peer ahead was gone or had failed */
    uint64_t sent_by_others;
    uint64_t possible_duplicates[TURN_CAUSES];
    const struct integration *const *integrations;
    size_t integrations_n;
    /* one per integration type, in the order of integrations_all */
    struct integration_counters *counters;
    struct named_counters *named; /* per-receiver counters, which are not included in `counters` */
    bool names_receivers;
    uint64_t log_queries, log_misses;
};

/* ---- notifier.c ---- */

struct entry *notification_integration_state(struct notifier *n, const struct notification *t);
/* Records the notification in the log, after it was sent or turned out not to need a message. */
void notification_log(struct notifier *n, const struct notification *t, struct now now,
                      struct out *out);
/* Marks the notification as finished. Finishing the job's last notification ends and frees the
 * job. */
void notification_finish(struct notifier *n, struct notification *t, struct now now);

void job_begin_if_turn(struct notifier *n, struct job *j, struct now now, struct out *out);
void job_announce(struct notifier *n, const struct job *j,
                  enum turn_event event); /* Announces an event of the job to the other peers. */
void job_notify_fallback(struct notifier *n, struct job *j, struct now now, struct out *out);

/* ---- notifier_attempts.c ---- */

void notification_attempt(struct notifier *n, struct notification *t, struct now now,
                          struct out *out);
size_t failure_reason_index(const char *reason);
/* Clears the integration's outage if a notification was logged after the outage began, or if the
 * last failure is too old. Call it before notifying, or after a peer has sent the notification.
 * `entry` is the log entry, or NULL. */
void notification_update_outage(struct notifier *n, const struct notification *t,
                                const struct nflog_entry *entry, struct now now);

struct integration_counters *notification_counters(struct notifier *n,
                                                   const struct notification *t);
void notifier_counters_free(struct notifier *n);
/* Sets t->notice from t->content. `entry` is the notification log entry, or NULL. */
void notification_build_notice(struct notifier *n, struct notification *t,
                               const struct nflog_entry *entry);
