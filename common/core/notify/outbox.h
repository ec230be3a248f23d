/* An outbox sends messages of one kind, such as pages, and retries each until it is accepted or
 * given up. Both tiers use it for everything that they send to a receiver, except for Alertmanager
 * notifications (notifier.h).
 *
 *   added ──▶ scheduled ──▶ prepare ──▶ queue ──▶ send slot ──▶ build ──▶ in flight ──▶ finished
 *                 ▲            │                                              │
 *                 └─ postponed ┴────────────── retry after a backoff ─────────┘
 *
 * A message waits in its recipient's queue if the provider's rate limit is reached (pacer.h), or if
 * it may be combined with others and the recipient has had a message within DIGEST_INTERVAL_MS. The
 * waiting messages are then sent as one digest (digest.h), and each gets the digest's result.
 *
 * The outbox owns the timers, its own pool of send slots, and each message's reference to the
 * configuration. The sender owns the message's memory: it embeds a struct outbox_message and
 * supplies the callbacks of struct outbox_kind. delivery_attempt.h describes a single try.
 *
 * A message has at most one request in flight. Messages that are due at the same time are sent in
 * the order in which they were scheduled. Nothing is stored, so after a restart the sender must
 * work out which messages are still due. */
#pragma once

#include "common/base/heap.h"
#include "common/base/queue.h"
#include "common/core/notify/delivery_attempt.h"
#include "common/core/notify/pacer.h"

/* The response timeout for an integration that has no `timeout` setting. */
#define OUTBOX_RESPONSE_TIMEOUT_MS (30 * MS_PER_S)
/* How long a message waits for a commit. A disk that hangs must not hold up a page. */
#define OUTBOX_COMMIT_WAIT_MS (3 * MS_PER_S)

/* Only messages of the same group are combined, so that a low-urgency message never uses up the
 * minute in which a high-urgency page could have been sent immediately. */
enum digest_group { DIGEST_GROUP_NONE, DIGEST_GROUP_HIGH, DIGEST_GROUP_LOW };

struct outbox_message {
    /* The sender may set `repeats` and `deadline_mono_ms` in the attempt, and read the results. */
    struct attempt attempt;
    struct integration_call call; /* The current try, with all its data in call.arena. */
    void *config;                 /* The configuration that `attempt.to` belongs to, or NULL. */
    /* Why the recipient may already have this message, or "". The outbox sets it to
     * "ambiguous_send" after a request that got no response. */
    const char *duplicate_cause;
    int64_t first_try_mono_ms; /* TIME_NEVER before the first try. */
    enum digest_group digest;  /* Set by the sender by the time `prepare` lets the message go. */
    unsigned updates;  /* Set by the sender to the number of earlier messages that a try updates. */
    bool line_is_free; /* Set by the sender if the previous call is known to have ended. */
    uint64_t digest_id; /* The digest that carried the last try, or 0 if it went alone. */

    /* Private to outbox.c and outbox_queues.c. */
    struct integration_env env;
    uint64_t template_work;
    char *integration_name;
    struct heap_node timer;
    uint64_t awaited_txn;
    bool awaits_commit;
    bool is_paced;              /* The pacer has allowed the next try. */
    bool is_sending;            /* The message is part of its queue's request. */
    struct outbox_queue *queue; /* NULL if the message is in no queue. */
    TAILQ_ENTRY(outbox_message) link, commit_link, queue_link;
};

/* The callbacks of one kind of message. `engine` is the pointer that was passed to outbox_init.
 * `build` and `finished` are required, and so is `discard` unless the sender removes all its
 * messages before the outbox is cleared. */
struct outbox_kind {
    const char *component; /* The component name in log records. */
    const char *about_key; /* The name of the log field that identifies the message's subject. */
    /* The integration decides whether to retry a request that got no response. Otherwise such a
     * request is always retried, at the risk of a duplicate. */
    bool best_effort;
    bool is_informational; /* The messages must not wake their recipients. */
    bool is_page; /* The messages go before those of other kinds when requests are paced. */

    /* Runs in each step before messages are sent, and may add or remove messages. Returns when it
     * has to run again (mono), or TIME_NEVER. */
    int64_t (*review)(void *engine, struct now now, struct out *out);
    /* Runs when a message is due, and again if it had to wait for a slot. It may bind the message
     * to an integration. Returns the earliest time at which to send it (mono), or TIME_NEVER if the
     * callback has canceled or removed the message. */
    int64_t (*prepare)(void *engine, struct outbox_message *m, struct now now, struct out *out);
    /* Returns the content for one try, which may be allocated in m->call.arena. */
    const struct notice *(*build)(void *engine, struct outbox_message *m, struct now now,
                                  struct out *out);
    /* Returns the content of a digest of `n` messages to one recipient. It must be allocated in
     * `a`, because the messages can be removed while the digest is in flight. Required if the
     * sender sets `digest` in any message. */
    const struct notice *(*build_digest)(void *engine, struct outbox_message *const *v, size_t n,
                                         struct arena *a, struct now now, struct out *out);
    /* Returns the buttons for call->notice, if the integration has any. For a digest, `m` is its
     * first message. */
    struct message_buttons (*buttons)(void *engine, struct outbox_message *m,
                                      const struct integration_call *call);
    /* Reports that a message has to wait in its queue. The callback must not remove messages. */
    void (*held)(void *engine, struct outbox_message *m, struct out *out);
    /* Reports that a try has left this node. The callback must not remove messages. */
    void (*sent)(void *engine, struct outbox_message *m, struct out *out);
    /* Returns true to give up after a failed try. The outbox also gives up at the deadline. */
    bool (*is_expired)(void *engine, const struct outbox_message *m, struct now now);
    /* Reports that a retry has been scheduled. The callback may remove the message. */
    void (*retrying)(void *engine, struct outbox_message *m, struct out *out);
    /* Reports the final result: ATTEMPT_ACCEPTED, ATTEMPT_REJECTED, or ATTEMPT_FAILED if the
     * message has expired. The callback removes the message or schedules it again. */
    void (*finished)(void *engine, struct outbox_message *m, enum attempt_state result,
                     struct now now, struct out *out);
    /* Removes and frees a message that is left when the outbox is cleared. */
    void (*discard)(void *engine, struct outbox_message *m);
    void (*metrics)(const void *engine, struct metrics *m);
};

/* What the outbox needs from the engine. Each tier has one of these. */
struct outbox_host {
    const void *(*current_config)(const void *engine);
    const struct secret_files *(*secret_files)(const void *engine);
    void (*ref_config)(void *config);
    /* Drops a reference after the current step, whose output may still point into `config`. */
    void (*retire_config)(void *engine, void *config);
    struct integration_env (*env)(const void *engine, const void *config);
    /* Returns false once the transaction is stored, or if the database is failing. */
    bool (*is_committing)(const void *engine, uint64_t txn);
    struct pacer *(*pacer)(const void *engine);
};

/* Senders may read `attempts`, `messages`, `n`, `queued_n` and `counts`. */
struct outbox {
    const struct outbox_kind *kind;
    const struct outbox_host *host;
    void *engine;
    struct attempts attempts;
    const void *config; /* The configuration at the last run. It is only compared. */
    struct heap timers;
    int64_t review_mono_ms;
    TAILQ_HEAD(, outbox_message) messages, awaiting_commit;
    size_t n; /* The number of messages. */
    struct outbox_queue *queues;
    struct heap queue_timers;
    size_t queued_n;                   /* The number of messages in queues. */
    struct sms_used_codes *used_codes; /* NULL until a page is sent through an SMS gateway. */
    struct outbox_counts {
        uint64_t sent, accepted, retried, given_up, possible_duplicates;
        uint64_t digests; /* Accepted digests. The other members count each of their messages. */
    } counts;
};

/* `rand` is borrowed and provides the retry jitter. */
void outbox_init(struct outbox *o, const struct outbox_kind *kind, const struct outbox_host *host,
                 void *engine, struct rand *rand);
/* Frees the outbox. If the kind has no `discard`, all messages must have been removed. */
void outbox_clear(struct outbox *o);

/* Initializes and adds a message, without scheduling it. `about` identifies its subject in log
 * records and must stay valid until the message is removed. */
void outbox_add(struct outbox *o, struct outbox_message *m, struct str about);
/* Addresses the message to the integration `to` of `config`, and holds a reference to `config`.
 * `recipient` is used in logs and selects the send slots. With `to` NULL, only the reference is
 * taken. A message must be bound by the time `prepare` lets it go. */
void outbox_bind(struct outbox *o, struct outbox_message *m, void *config, struct str recipient,
                 const struct receiver_integration *to, struct arena *scratch);
void outbox_schedule(struct outbox *o, struct outbox_message *m, int64_t at_mono_ms);
/* Makes the message due as soon as `txn` is stored. Returns the time at which to stop waiting,
 * which the caller must schedule or return from `prepare`. */
int64_t outbox_await_commit(struct outbox *o, struct outbox_message *m, uint64_t txn,
                            struct now now);
/* Stops the message's timer and cancels its request. It can be scheduled again. `out` is NULL if
 * the engine is being freed. */
void outbox_cancel(struct outbox *o, struct outbox_message *m, struct out *out);
/* Cancels the message and releases its resources. The caller may then free it. */
void outbox_remove(struct outbox *o, struct outbox_message *m, struct out *out);

/* Builds the request for a message with the current configuration, and discards it. */
MUST_CHECK int outbox_try_build(const struct outbox *o, const struct receiver_integration *to,
                                const struct notice *notice, struct now now, struct err *err);

/* Sends the messages that are due. */
void outbox_run(struct outbox *o, struct now now, struct out *out);
/* Returns when outbox_run has to be called next (mono). */
int64_t outbox_next_ms(const struct outbox *o);
/* Handles the result of a request. Returns false if it is not for a message of this outbox. */
bool outbox_delivered(struct outbox *o, const struct engine_delivery *d, struct now now,
                      struct out *out);

/* Returns when the queue in which the message waits runs next (mono), or 0 if it does not wait. */
int64_t outbox_held_until(const struct outbox_message *m);

/* For build_digest. Returns the subject of the message that began this series of digests, or "". */
struct str outbox_series_opener(const struct outbox_message *m);

/* Returns whether the message has been sent and awaits a response. */
static inline bool outbox_is_in_flight(const struct outbox_message *m)
{
    return m->attempt.send_id != 0 || m->attempt.is_carried;
}

static inline bool outbox_has_requests(const struct outbox *o)
{
    return o->attempts.by_send != NULL;
}
