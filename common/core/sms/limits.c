#include "common/core/sms/limits.h"

#include "common/base/hash.h"
#include "common/base/vec.h"

struct sms_limit *sms_limit_of(struct sms_limits *l, struct str number, struct now now)
{
    uint64_t hash = xxh64(number.p, number.n, 0);
    struct sms_limit *unused = NULL;

    VEC_EACH (l, struct sms_limit, entry) {
        if (entry->until_mono_ms <= now.mono_ms)
            unused = entry;
        else if (entry->number == hash)
            return entry;
    }
    if (unused == NULL)
        unused = VEC_PUSH(l);
    *unused =
        (struct sms_limit){.number = hash, .until_mono_ms = now.mono_ms + SMS_LIMIT_WINDOW_MS};
    return unused;
}

void sms_limit_add_guess(struct sms_limit *l, struct str digits)
{
    uint64_t hash = xxh64(digits.p, digits.n, 0);

    for (size_t i = 0; i < l->guesses_n; i++) {
        if (l->guesses[i] == hash)
            return;
    }
    if (!sms_limit_is_reached(l))
        l->guesses[l->guesses_n++] = hash;
}
