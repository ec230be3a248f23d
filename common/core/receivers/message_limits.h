/* Determines how many messages an integration may send: whether the messages to one recipient are
 * combined into digests, and the rate that the provider allows for the account. */
#pragma once

#include "common/core/schema/schema.h"

struct receiver_integration;

enum digest_mode {
    DIGEST_NEVER,
    DIGEST_FOR_USER, /* Only if the integration is a contact method of a user. */
    DIGEST_ALWAYS
};

struct account_rate {
    int64_t interval_ms; /* Time per request, or 0 if requests are not paced. */
    int64_t burst;       /* Number of pages that may be sent without a pause. */
    uint64_t account;    /* Hash of the settings that identify the account. */
    bool per_recipient;  /* The account depends on the user, so each recipient has its own. */
};

struct message_limits {
    enum digest_mode digest;
    struct account_rate rate;
    /* The separate limit for updates of earlier messages. Its interval is 0 unless follow-ups
     * update all of an incident's messages (earlier_messages.h). */
    struct account_rate update_rate;
};

/* Returns the limits of a loaded integration. `digest` is the setting of its receiver. */
struct message_limits message_limits_of(const struct receiver_integration *to,
                                        enum config_maybe digest);
/* Returns why the integration cannot send digests, or NULL if it can. */
const char *message_limits_digest_obstacle(const struct receiver_integration *to);
