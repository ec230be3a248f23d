/* Applies an answer that arrives by phone, through Twilio or an SMS gateway, to the message that it
 * is for, and words the response. An acknowledgement is confirmed only once it is stored. */
#pragma once

#include "common/base/arena.h"
#include "global/core/incidents/lifecycle/acknowledge.h"

struct sms_snooze;

struct phone_channel {
    const char *service; /* The name in the audit log. */
    void (*respond)(struct global *g, uint64_t request_id, struct str text, struct out *out);
    /* These callbacks respond with phone_describe_ack and phone_describe_acks. */
    ack_answer_fn respond_to_ack;
    acks_answer_fn respond_to_acks;
};

struct phone_answer {
    const struct phone_channel *channel;
    uint64_t request_id;
    struct message_ref message;
    struct str comment;
    const struct sms_snooze *snooze; /* NULL for a plain acknowledgement. */
    bool names_incident; /* The text has an ID, so it applies even if the page is outdated. */
};

/* These functions always respond, and return whether they have accepted the answer. */
bool phone_answer_incident(struct global *g, const struct phone_answer *a, struct incident *i,
                           struct out *out);
bool phone_answer_digest(struct global *g, const struct phone_answer *a, uint64_t id,
                         const struct digest_members *members, struct out *out);

struct str phone_describe_ack(const struct global *g, const struct incident *i,
                              enum write_outcome outcome, struct out *out);
struct str phone_describe_acks(const struct ack_counts *c, enum write_outcome outcome,
                               struct arena *a);
