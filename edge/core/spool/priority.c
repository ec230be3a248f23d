#include "edge/core/spool/priority.h"

#include "common/base/hash.h"

struct flood_key flood_key_of(struct str team, struct str alertname)
{
    uint64_t of_team = str_hash(team);
    uint64_t of_name = str_hash(alertname);

    return (struct flood_key){.team = (uint32_t)of_team, .alert = (uint32_t)of_name};
}

/* Adds one row to the bucket. Returns false if the bucket is full. It stays full for as long as the
 * flood continues. */
static bool bucket_add(struct flood_bucket *b, int64_t now_ms)
{
    int64_t full_ms = now_ms + (int64_t)FLOOD_BURST * FLOOD_LEAK_MS;

    b->empty_ms = max_i64(b->empty_ms, now_ms) + FLOOD_LEAK_MS;
    if (b->empty_ms <= full_ms)
        return true;
    b->empty_ms = full_ms;
    return false;
}

bool floods_admit_priority(struct floods *f, struct flood_key key, int64_t now_ms)
{
    uint64_t pair = hash_mix(key.team, key.alert);
    bool alert = bucket_add(&f->alerts[pair % FLOOD_BUCKETS], now_ms);

    return bucket_add(&f->teams[key.team % FLOOD_BUCKETS], now_ms) ||
           (alert && bucket_add(&f->names[key.team % FLOOD_BUCKETS], now_ms));
}
