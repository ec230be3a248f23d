/* Computes the reply code of a text message that is sent through an SMS gateway.
 *
 * A code is the issuer's prefix and eight digits. The digits are the second in which the message
 * was sent and a hash of its subject, encrypted with a key for the recipient's number. Encryption
 * is a permutation, so messages from different seconds cannot share a code until the seconds wrap
 * around after 55 hours. Codes are not stored, because every node that knows a message can compute
 * its code.
 *
 * Within one second, the hashes can collide. A node avoids that with sms_code_reserve for receivers
 * without digests, which are the only ones that get many texts in a second. If two messages still
 * share a code, for example because two nodes sent them, each has a spare code. */
#pragma once

#include "common/base/arena.h"
#include "common/base/now.h"

#define SMS_PREFIX_MAX 8
#define SMS_CODE_DIGITS 8
#define SMS_CODE_DIGITS_MIN 4 /* The code of a test page is the shortest. */
#define SMS_CODE_LIFETIME_MS (48 * MS_PER_H)
#define SMS_CODES_PER_SECOND 500

/* The values that a sender has used in the current second. A zeroed struct is empty. */
struct sms_used_codes {
    int64_t second;
    bool is_used[SMS_CODES_PER_SECOND];
};

struct sms_code_key {
    struct str prefix, secret;
    struct str number; /* From phone_number_digits. */
};

/* Returns the value that a message's code encrypts. */
uint32_t sms_code_value(struct str subject, int64_t sent_wall_ms);
uint32_t sms_code_spare_value(struct str subject, int64_t sent_wall_ms);
/* Returns false if the message's value is taken. Each millisecond has a new value. */
bool sms_code_reserve(struct sms_used_codes *used, struct str subject, int64_t sent_wall_ms);
struct str sms_code_encode(const struct sms_code_key *key, uint32_t value, struct arena *a);
/* `digits` is the code without its prefix. Returns false if it has the wrong form. */
MUST_CHECK bool sms_code_decode(const struct sms_code_key *key, struct str digits, uint32_t *ret);
