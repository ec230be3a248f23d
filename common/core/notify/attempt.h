/* How a message gets to an entry of a receiver: the rules by which both tiers send.
 *
 *   slot     it waits for one (slots.h), which costs neither an attempt nor time to answer
 *   request   built when it leaves; of a message that was too large for its alerts the next one
 *             begins with as few
 *   time      to answer: the entry's own `timeout`, else the owner's, else a minute for the first
 *             request and twice as long for each later one, from when it has left
 *   answer    judged by the integration; of what got none nobody knows whether it has arrived
 *   again     after a backoff (retry.h)
 *   log       an error is said once for each message, and for each entry so often a minute; of what
 *             was accepted, what was not as it was meant
 *   mail      is sent again to those recipients whom its server has put off (mail_again.h)
 *
 * An owner (a notification, a page) embeds a struct attempt, decides whether and when to try, and
 * what follows from the end. */
#pragma once

#include "common/base/rand.h"
#include "common/core/notify/receiver_outages.h"
#include "common/core/notify/send_slots.h"
#include "common/core/receivers/receivers.h"

struct mail_again;
struct metrics;

struct attempts {          /* of one engine; the owners read what they like */
    const char *component; /* of the log's records, a constant */
    const char *about_key; /* what the log calls attempt.about, a constant */
    struct slots slots;
    struct outages outages;
    struct mail_again *late_mail;
    struct attempt *by_send;
    struct rand *rand;                /* lent */
    const struct secret_files *files; /* lent; the owner changes it */
};

struct attempt {
    /* The owner's, set before the first try and valid as long as the attempt. */
    const struct receiver_integration *to;
    struct integration_call *call; /* what is said; its notice may change between tries */
    struct integration_env *env;   /* the call's; rand, files, memory and now are set here */
    struct str entry, about;       /* their names in the log; entry also names the slot */
    int64_t answer_ms;        /* without a `timeout`: for each request; TIME_NEVER: see above */
    int64_t deadline_mono_ms; /* TIME_NEVER: it has none */
    bool must_arrive;         /* no answer is never final */
    bool repeats;             /* it has been sent before: what is new comes first */

    /* What has come of it. */
    unsigned tries;        /* that have left, or for which no request could be made */
    int64_t began_mono_ms; /* when the last one has left, or began to wait for its slot */
    int64_t again_mono_ms; /* ATTEMPT_FAILED: when to try again */
    const char *failure;   /* the last one's, by Alertmanager's names; NULL: none has failed */
    bool unanswered;       /* the last one left, and may have arrived */
    bool unsure;           /* so may one of them */
    char error[200];

    /* attempt.c's own: */
    uint64_t send_id; /* 0: nothing is on its way */
    struct slot slot;
    size_t room;          /* alerts that the last message had; 0: all */
    char said_error[200]; /* in the log */
    UT_hash_handle hh;    /* in attempts.by_send */
};

enum attempt_state {
    ATTEMPT_UNKNOWN,   /* a delivery that is nobody's */
    ATTEMPT_UNDER_WAY, /* its answer will be a delivery */
    ATTEMPT_ACCEPTED,
    ATTEMPT_FAILED, /* and is worth another try */
    ATTEMPT_REFUSED /* for good */
};

void attempts_init(struct attempts *m, const char *component, const char *about_key,
                   struct rand *rand);
void attempts_clear(struct attempts *m); /* all attempts have been stopped */

/* True: it has a slot, attempt_begin is to follow. False: attempts_next will bring it, unless it is
 * stopped before. */
bool attempt_ask(struct attempts *m, struct attempt *a, struct now now);
/* One that has a slot by now, or NULL: then attempt_begin or attempt_stop is to follow. */
struct attempt *attempts_next(struct attempts *m, struct now now);
void attempts_tick(struct attempts *m, struct now now, struct out *out);
int64_t attempts_next_ms(const struct attempts *m);
void attempts_metrics(const struct attempts *m, struct metrics *to);

enum attempt_state attempt_begin(struct attempts *m, struct attempt *a, struct now now,
                                 struct out *out);
/* ret: whose it is, unless it is nobody's. */
enum attempt_state attempts_delivered(struct attempts *m, const struct engine_delivery *d,
                                      struct attempt **ret, struct now now, struct out *out);
/* Gives up its slot and what is on its way. True: that was so, and may have arrived. out NULL: the
 * engine ends. */
bool attempt_stop(struct attempts *m, struct attempt *a, struct out *out);
bool attempt_waits(const struct attempt *a); /* for a slot */
/* Somebody may have got it, though none was accepted. */
bool attempt_may_have_arrived(const struct attempt *a);
/* For a page that was accepted or may have arrived: how long plain repeats should leave it alone.
 */
int64_t attempt_open_ms(const struct attempt *a);

/* What the entry was sent last of it is of no interest any more. */
void attempts_forget(struct attempts *m, struct str about, struct str entry, struct out *out);
/* The same of any entry that some recipients have not heard from yet: its name, "" when there is
 * none left. */
struct str attempts_forget_late(struct attempts *m, struct str about, struct out *out);

/* Why it has not been accepted yet, for the log; of one that hangs, too. */
struct str attempt_why(const struct attempt *a, struct now now, struct arena *arena);
/* The end of a message that nobody got. */
void attempt_say_lost(struct attempts *m, struct attempt *a, const char *msg, struct now now,
                      struct out *out);
