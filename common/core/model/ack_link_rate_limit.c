#include "common/core/model/ack_link_rate_limit.h"

#include "common/base/hash.h"

static uint64_t hash_of(struct str s)
{
    return xxh64(s.p, s.n, 0);
}

static size_t find_address(const struct link_rate_limit *t, uint64_t hash)
{
    size_t i = 0;

    while (i < LINK_ADDRESSES_MAX && i < t->addresses_n && t->v[i].hash != hash)
        i++;
    return i;
}

static bool was_verified(const struct link_rate_limit *t, uint64_t hash)
{
    for (size_t i = 0; i < LINK_VERIFIED_MAX && i < t->verified_n; i++) {
        if (t->verified[i] == hash)
            return true;
    }
    return false;
}

int64_t link_rate_limit_wait_ms(const struct link_rate_limit *t, struct str from, struct str key,
                                struct now now)
{
    size_t i = find_address(t, hash_of(from));

    if (i == LINK_ADDRESSES_MAX || i == t->addresses_n || t->v[i].n < LINK_FAILURES_MAX ||
        was_verified(t, hash_of(key)))
        return 0;
    return max_i64(0, t->v[i].since_mono_ms + MS_PER_MIN - now.mono_ms);
}

void link_rate_limit_record(struct link_rate_limit *t, struct str from, struct str key, bool valid,
                            struct now now)
{
    uint64_t hash = valid ? hash_of(key) : hash_of(from);
    size_t i = find_address(t, hash);

    if (valid) {
        if (!was_verified(t, hash))
            t->verified[t->verified_n++ % LINK_VERIFIED_MAX] = hash;
        return;
    }
    if (i == LINK_ADDRESSES_MAX || i == t->addresses_n) {
        i = t->addresses_n++ % LINK_ADDRESSES_MAX;
        t->v[i] = (struct link_address){.hash = hash, .since_mono_ms = now.mono_ms};
    }
    if (now.mono_ms - t->v[i].since_mono_ms >= MS_PER_MIN) {
        t->v[i].since_mono_ms = now.mono_ms;
        t->v[i].n = 0;
    }
    t->v[i].n++;
}
