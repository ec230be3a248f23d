#include "common/core/integrations/services/sms_code.h"

#include "common/base/buf.h"
#include "common/base/hash.h"

/* The cipher is a Feistel network on two halves of four digits each. */
#define HALF 10000
#define ROUNDS 10
#define VALUES ((uint64_t)HALF * HALF)
#define SECONDS (VALUES / SMS_CODES_PER_SECOND)

_Static_assert(SECONDS > SMS_CODE_LIFETIME_MS / MS_PER_S, "a code must expire before its reuse");

uint32_t sms_code_value(struct str subject, int64_t sent_wall_ms)
{
    uint64_t second = (uint64_t)sent_wall_ms / MS_PER_S % SECONDS;
    uint64_t hash = xxh64(subject.p, subject.n, (uint64_t)sent_wall_ms);

    return (uint32_t)(second * SMS_CODES_PER_SECOND + hash % SMS_CODES_PER_SECOND);
}

uint32_t sms_code_spare_value(struct str subject, int64_t sent_wall_ms)
{
    return (uint32_t)(xxh64(subject.p, subject.n, ~(uint64_t)sent_wall_ms) % VALUES);
}

bool sms_code_reserve(struct sms_used_codes *used, struct str subject, int64_t sent_wall_ms)
{
    size_t index = sms_code_value(subject, sent_wall_ms) % SMS_CODES_PER_SECOND;

    if (used->second != sent_wall_ms / MS_PER_S)
        *used = (struct sms_used_codes){.second = sent_wall_ms / MS_PER_S};
    if (used->is_used[index])
        return false;
    used->is_used[index] = true;
    return true;
}

static uint32_t round_function(const struct sms_code_key *key, unsigned round, uint32_t half)
{
    struct buf input CLEARED = BUF_EMPTY;
    uint8_t mac[SHA256_BYTES];

    buf_add_fmt(&input, "reply code|" STR_FMT "|" STR_FMT "|%u|%u", STR_ARG(key->prefix),
                STR_ARG(key->number), round, half);
    hmac_sha256(key->secret, buf_str(&input), mac);
    return ((uint32_t)mac[0] << 16 | (uint32_t)mac[1] << 8 | mac[2]) % HALF;
}

struct str sms_code_encode(const struct sms_code_key *key, uint32_t value, struct arena *a)
{
    uint32_t left = value / HALF, right = value % HALF;

    for (unsigned round = 0; round < ROUNDS; round++) {
        uint32_t mixed = (left + round_function(key, round, right)) % HALF;

        left = right;
        right = mixed;
    }
    return arena_fmt(a, STR_FMT "%04u%04u", STR_ARG(key->prefix), left, right);
}

bool sms_code_decode(const struct sms_code_key *key, struct str digits, uint32_t *ret)
{
    uint32_t left, right;
    uint64_t code;

    if (digits.n != SMS_CODE_DIGITS || !str_to_u64(digits, &code))
        return false;
    left = (uint32_t)(code / HALF);
    right = (uint32_t)(code % HALF);
    for (unsigned round = ROUNDS; round-- > 0;) {
        uint32_t unmixed = (right + HALF - round_function(key, round, left)) % HALF;

        right = left;
        left = unmixed;
    }
    *ret = left * HALF + right;
    return true;
}
