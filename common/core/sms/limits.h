/* Limits the wrong codes that a phone number can try, and the texts that its replies cause. Only
 * the numbers of recipients get an entry, so the configuration bounds the table. */
#pragma once

#include "common/base/now.h"
#include "common/base/str.h"

#define SMS_LIMIT_WINDOW_MS (10 * MS_PER_MIN)
#define SMS_GUESSES_MAX 5
/* Responses to replies that changed nothing. This ends an exchange with an auto-responder. */
#define SMS_HINTS_MAX 10

struct sms_limit {
    uint64_t number; /* A hash. */
    int64_t until_mono_ms;
    uint64_t guesses[SMS_GUESSES_MAX];
    size_t guesses_n, hints;
};

struct sms_limits {
    struct sms_limit *v;
    size_t n, cap;
};

/* Returns the number's entry for the current window. It is valid until the next call. */
struct sms_limit *sms_limit_of(struct sms_limits *l, struct str number, struct now now);
/* Counts a wrong code once, however often the gateway repeats it. */
void sms_limit_add_guess(struct sms_limit *l, struct str digits);

static inline bool sms_limit_is_reached(const struct sms_limit *l)
{
    return l->guesses_n == SMS_GUESSES_MAX;
}
