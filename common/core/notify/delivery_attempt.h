/* Delivers one message to one integration of a receiver. Both tiers send through this module, so
 * they follow the same rules:
 *
 *   slot      An attempt first waits for a send slot (send_slots.h). The wait does not count as a
 *             try or against the response timeout.
 *   request   The request is built when it is sent. If alerts had to be dropped to make a message
 *             fit, the next try starts with the same reduced number of alerts.
 *   timeout   The response timeout starts when the request is sent. It is the integration's
 *             `timeout` or, if that is not set, the owner's. If neither is set, it is one minute
 *             for the first try and doubles with each retry, unless the request must not be sent
 *             twice. It never extends past the attempt's deadline.
 *   response  The integration classifies the response. A request without a response may or may
 *             not have been delivered.
 *   retry     A failed try is repeated after a backoff (backoff.h).
 *   log       A repeated error is logged once per message, and error lines are rate limited per
 *             integration. A message that was accepted in a degraded form is logged too.
 *   email     If the server defers some recipients, the email is resent to them
 *             (mail_recipient_retry.h).
 *
 * The owner of a message (a notification or a page) embeds a struct attempt. The owner decides
 * whether and when to try, and handles the result. */
#pragma once

#include "common/base/rand.h"
#include "common/core/notify/receiver_outages.h"
#include "common/core/notify/send_slots.h"
#include "common/core/receivers/receivers_load.h"

struct mail_retries;
struct metrics;

struct attempts { /* Shared by all attempts of one engine. Their owners may read any member. */
    const char *component; /* component name in log records; a string constant */
    const char *about_key; /* log field name for attempt.about; a string constant */
    struct slots slots;
    /* `outages` points to `own_outages`, unless the owner shares a set among its outboxes. */
    struct outages own_outages, *outages;
    struct mail_retries *mail_retry;
    struct attempt *by_send;
    struct rand *rand;                /* borrowed */
    const struct secret_files *files; /* borrowed; the owner replaces it when the files change */
    bool dry_run;                     /* requests are empty, and any response accepts them */
};

struct attempt {
    /* The owner sets these members before the first try and keeps them valid for the lifetime of
     * the attempt. */
    const struct receiver_integration *to;
    struct integration_call *call; /* the message to send; its notice may change between tries */
    /* The call's environment. This module sets its rand, files, memory and now members. */
    struct integration_env *env;
    /* Names of the integration and of the message's subject, used in log records. `entry` also
     * selects the send slots. */
    struct str entry, about;
    /* Response timeout for each request if the integration has no `timeout`. TIME_NEVER selects the
     * default, which is one minute and doubles with each retry. */
    int64_t answer_ms;
    int64_t deadline_mono_ms; /* TIME_NEVER if there is no deadline */
    bool must_arrive;         /* always retry a request that got no response */
    bool repeats;             /* the message is a repeat, so new messages get a slot first */

    /* Results of the tries so far. */
    unsigned tries;        /* number of tries, including those whose request could not be built */
    int64_t began_mono_ms; /* when the last try was sent, or started to wait for a slot */
    int64_t retry_mono_ms; /* when to retry after ATTEMPT_FAILED */
    const char *failure;   /* Alertmanager's name for the last failure; NULL if no try has failed */
    bool unanswered;       /* the last try got no response, so it may have been delivered */
    bool maybe_delivered;  /* at least one try got no response, so it may have been delivered */
    bool opted_out;        /* the last try was rejected because the recipient has opted out */
    bool is_carried;       /* another attempt, which is in flight, carries this message */
    char error[200];

    /* Private to delivery_attempt.c. */
    uint64_t send_id; /* 0 if no request is in flight */
    struct slot slot;
    unsigned throttled;     /* number of tries that got status 429 */
    size_t alerts_fit;      /* number of alerts that fit into the last message; 0 if all did */
    char logged_error[200]; /* the last error that was logged */
    UT_hash_handle hh;      /* in attempts.by_send */
};

enum attempt_state {
    ATTEMPT_UNKNOWN,   /* the delivery result does not belong to any attempt */
    ATTEMPT_IN_FLIGHT, /* in flight; the response is passed to attempts_delivered */
    ATTEMPT_ACCEPTED,
    ATTEMPT_FAILED,  /* failed, and should be retried */
    ATTEMPT_REJECTED /* failed permanently */
};

void attempts_init(struct attempts *m, const char *component, const char *about_key,
                   struct rand *rand);
/* Frees the shared state. All attempts must have been stopped. */
void attempts_clear(struct attempts *m);

/* Requests a send slot. Returns true if the attempt has one, and the caller must then call
 * attempt_begin. Otherwise the attempt is queued, and attempts_next returns it later unless it is
 * stopped first. */
bool attempt_request_slot(struct attempts *m, struct attempt *a, struct now now);
/* Returns a queued attempt that has been given a slot, or NULL. The caller must pass it to
 * attempt_begin or attempt_stop. */
struct attempt *attempts_next(struct attempts *m, struct now now);
void attempts_tick(struct attempts *m, struct now now, struct out *out);
int64_t attempts_next_ms(const struct attempts *m);
void attempts_metrics(const struct attempts *m, struct metrics *to);

enum attempt_state attempt_begin(struct attempts *m, struct attempt *a, struct now now,
                                 struct out *out);
/* Handles the result of a request. Stores the request's attempt in *ret, unless the return value is
 * ATTEMPT_UNKNOWN. */
enum attempt_state attempts_delivered(struct attempts *m, const struct engine_delivery *d,
                                      struct attempt **ret, struct now now, struct out *out);
/* Releases the attempt's slot and cancels its request. Returns true if a request was in flight, in
 * which case it may have been delivered. `out` is NULL when the engine is shutting down. */
bool attempt_stop(struct attempts *m, struct attempt *a, struct out *out);
/* Returns true if the attempt is waiting for a send slot. */
bool attempt_waits(const struct attempt *a);
/* Returns true if the message may have been delivered although no try was confirmed. */
bool attempt_may_have_arrived(const struct attempt *a);
/* Returns how long plain repeats should leave a page open instead of triggering it again. Call it
 * for a page that was accepted or may have been delivered. */
int64_t attempt_open_ms(const struct attempt *a);

/* Cancels the retry for deferred recipients of the last email that integration `entry` sent about
 * the subject `about`, because that email is obsolete. */
void attempts_cancel_mail_retry(struct attempts *m, struct str about, struct str entry,
                                struct out *out);
/* Cancels one pending email retry about the subject `about`, for any integration. Returns the name
 * of that integration, or "" if no retry is left. */
struct str attempts_cancel_any_mail_retry(struct attempts *m, struct str about, struct out *out);

/* Returns a description, for the log, of why the message has not been accepted yet. This is the
 * last error or, if there is none, how long the attempt has been waiting. */
struct str attempt_describe_failure(const struct attempt *a, struct now now, struct arena *arena);
/* Logs that the message has been given up without being delivered. */
void attempt_log_lost(struct attempts *m, struct attempt *a, const char *msg, struct now now,
                      struct out *out);
