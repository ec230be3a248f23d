#include "common/io/server/login_throttle.h"

#include "common/base/hash.h"
#include "common/base/map.h"

#include <arpa/inet.h>

#define DOUBLINGS_MAX 8

struct throttle_entry {
    uint64_t key;
    unsigned failures;
    int64_t last_mono_ms;
    UT_hash_handle hh; /* Iterates in order of the last failure. */
};

struct throttle_key throttle_key_of(struct str address, struct str user, const uint8_t *salt)
{
    char text[INET6_ADDRSTRLEN];
    struct in6_addr v6;
    struct throttle_key key;
    uint64_t seed;

    memcpy(&seed, salt, sizeof(seed));
    str_copy(text, sizeof(text), address);
    if (inet_pton(AF_INET6, text, &v6) == 1 && !IN6_IS_ADDR_V4MAPPED(&v6))
        address = (struct str){(const char *)v6.s6_addr, 8};
    key.address = xxh64(address.p, address.n, seed);
    key.user = xxh64(user.p, user.n, key.address);
    return key;
}

static struct throttle_entry *find(const struct login_throttle *t, uint64_t key)
{
    struct throttle_entry *e;

    HASH_FIND(hh, t->entries, &key, sizeof(key), e);
    return e;
}

static int64_t wait_ms(const struct throttle_entry *e, unsigned free_n, int64_t mono_ms)
{
    int64_t delay_ms;

    if (e == NULL || e->failures < free_n)
        return 0;
    delay_ms = MS_PER_S << min_i64(e->failures - free_n, DOUBLINGS_MAX);
    return max_i64(e->last_mono_ms + min_i64(delay_ms, THROTTLE_WAIT_MS_MAX) - mono_ms, 0);
}

int64_t login_throttle_wait_ms(const struct login_throttle *t, struct throttle_key key,
                               int64_t mono_ms)
{
    return max_i64(wait_ms(find(t, key.address), THROTTLE_FREE_FOR_ADDRESS, mono_ms),
                   wait_ms(find(t, key.user), THROTTLE_FREE_FOR_USER, mono_ms));
}

static void count_failure(struct login_throttle *t, uint64_t key, int64_t mono_ms)
{
    struct throttle_entry *e = find(t, key);

    if (e == NULL && HASH_COUNT(t->entries) >= THROTTLE_ENTRIES_MAX)
        e = t->entries;
    if (e != NULL)
        HASH_DEL(t->entries, e);
    else
        e = xcalloc(1, sizeof(*e));
    if (e->key != key || mono_ms - e->last_mono_ms > THROTTLE_FORGET_MS)
        e->failures = 0;
    e->key = key;
    e->failures++;
    e->last_mono_ms = mono_ms;
    HASH_ADD(hh, t->entries, key, sizeof(e->key), e);
}

void login_throttle_failed(struct login_throttle *t, struct throttle_key key, int64_t mono_ms)
{
    count_failure(t, key.address, mono_ms);
    count_failure(t, key.user, mono_ms);
}

void login_throttle_clear(struct login_throttle *t)
{
    struct throttle_entry *e = t->entries, *next;

    HASH_CLEAR(hh, t->entries);
    for (; e != NULL; e = next) {
        next = e->hh.next;
        free(e);
    }
}
