/* Sends the text that responds to a reply. It is a separate request, because few gateways can
 * forward the response to a callback. A response is reserved when its reply arrives, and is sent
 * once the outcome is known. */
#pragma once

#include "common/core/notify/outbox.h"

#define SMS_RESPONSES_MAX 1000 /* Replies beyond this backlog count, but get no response. */
#define SMS_RESPONSE_GIVE_UP_MS (5 * MS_PER_MIN)

/* An integration that texts a phone number, and the recipient at that number. */
struct sms_phone {
    const struct receiver *receiver;
    const struct receiver_integration *to;
    const struct user *user; /* The value of .User, or NULL. */
    struct str name;         /* The user's name, or the receiver's if it belongs to no user. */
    struct str recipient;    /* The page's target: RECEIVER or USER/RECEIVER. */
};

extern const struct outbox_kind sms_response_kind;

/* `phone` belongs to the current configuration. */
void sms_response_reserve(struct outbox *o, uint64_t request_id, const struct sms_phone *phone,
                          struct str external_url, struct now now);
/* Sends the reserved response, if there is one, once the transaction `txn` (or 0) is stored. */
void sms_response_send(struct outbox *o, uint64_t request_id, struct str text, uint64_t txn,
                       struct now now);
void sms_response_cancel(struct outbox *o, uint64_t request_id);
