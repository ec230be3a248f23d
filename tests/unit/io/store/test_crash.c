/* Tests the store under simulated power failures at random times. After a crash, every transaction
 * that was reported as stored must be present, no transaction may be partial, and the database must
 * contain nothing that was not written. To prove that the test can detect a loss, it also runs with
 * syncs disabled and must then find one.
 *
 * Set CRASH_SEED in the environment to reproduce a run, and CRASH_ROUNDS to make it longer. */
#include "common/io/store/store.h"

#include "common/base/rand.h"
#include "tests/lib/crash_vfs.h"
#include "tests/lib/store_bench.h"
#include "tests/lib/test.h"

#include <sqlite3.h>

#define ROUNDS 250
#define ROUNDS_UNSYNCED 60
#define KEYS 40
#define PER_TXN 3

/* The expected state of each key, indexed by key number. Each transaction writes its own ID to
 * PER_TXN keys. */
struct expected_state {
    /* Latest transaction reported as stored. The key must not be older than this. */
    uint64_t stored[KEYS];
    uint64_t put[KEYS]; /* Latest transaction queued. The key must not be newer than this. */
    uint64_t txn;
};

static void key_name(char ret[16], unsigned key)
{
    (void)snprintf(ret, 16, "key-%02u", key);
}

/* Returns the i-th key that a transaction writes. It depends only on the transaction ID, so that
 * atomicity can be checked after a crash. */
static unsigned key_of(uint64_t txn, uint64_t i)
{
    return (unsigned)((txn * 7 + i * 13) % KEYS);
}

static void put(struct store_bench *b, struct expected_state *h, struct rand *r, uint64_t base)
{
    uint64_t txn = ++h->txn;
    char keys[PER_TXN][16];
    char values[PER_TXN][3000];
    struct row_op ops[PER_TXN];

    for (unsigned i = 0; i < PER_TXN; i++) {
        size_t padding = (size_t)rand_below(r, 2900);

        key_name(keys[i], key_of(txn, i));
        memset(values[i], '.', sizeof(values[i]));
        (void)snprintf(values[i], 24, "%llu ", (unsigned long long)txn);
        ops[i] = (struct row_op){
            .kind = 1, .key = str_from(keys[i]), .value = {.p = values[i], .n = 24 + padding}};
        h->put[key_of(txn, i)] = txn;
    }
    assert_int_equal(store_put(b->store, txn - base, ops, PER_TXN), 0);
}

static void record_stored(const struct store_bench *b, struct expected_state *h, uint64_t base)
{
    for (uint64_t txn = base + 1; txn <= h->txn; txn++)
        if (b->result[txn - base] == 0)
            for (unsigned i = 0; i < PER_TXN; i++)
                h->stored[key_of(txn, i)] = txn;
}

static uint64_t txn_in_key(const struct store_bench *b, unsigned key)
{
    char name[16];
    const char *value;

    key_name(name, key);
    value = store_bench_value(b, 1, name);
    return value != NULL ? strtoull(value, NULL, 10) : 0;
}

/* Returns the number of keys that are older than their last stored transaction. Fails the test on
 * any state that lost writes cannot explain. */
static unsigned count_lost_keys(const struct store_bench *b, struct expected_state *h, bool synced)
{
    unsigned lost = 0;

    for (unsigned key = 0; key < KEYS; key++) {
        uint64_t found = txn_in_key(b, key);

        assert_true(found <= h->put[key]);
        if (found < h->stored[key])
            lost++;
        /* Check that all keys of the transaction were written. */
        for (unsigned i = 0; synced && found > 0 && i < PER_TXN; i++)
            assert_true(txn_in_key(b, key_of(found, i)) >= found);
    }
    for (unsigned key = 0; key < KEYS; key++) /* The next round starts from the recovered state. */
        h->stored[key] = h->put[key] = txn_in_key(b, key);
    return lost;
}

static unsigned env_number(const char *name, unsigned fallback)
{
    const char *text = getenv(name);

    return text != NULL ? (unsigned)strtoul(text, NULL, 10) : fallback;
}

struct outcome {
    unsigned lost, regressed, damaged, crashes;
    uint64_t stored;
};

/* Simulates one run of the process. Opens and checks the store, then writes until a power failure
 * or a clean shutdown. */
static void run_round(struct store_bench *b, struct expected_state *h, struct rand *r, bool first,
                      bool unsynced, struct outcome *o)
{
    uint64_t base = h->txn;

    store_bench_open(b);
    o->damaged += b->opening.damaged;
    o->regressed += b->opening.regressed;
    if (!first)
        o->lost += count_lost_keys(b, h, !unsynced);
    if (!unsynced)
        assert_false(b->opening.damaged);
    crash_vfs_writeback((unsigned)rand_below(r, 3) * 1000);
    crash_vfs_crash_after(1 + rand_below(r, rand_chance(r, 5000) ? 40 : 2500), NULL);
    for (uint64_t i = 1 + rand_below(r, 300); i > 0 && !crash_vfs_crashed(); i--) {
        for (uint64_t n = 1 + rand_below(r, 8); n > 0; n--)
            put(b, h, r, base);
        (void)store_work(b->store);
        store_dispatch(b->store);
    }
    record_stored(b, h, base);
    for (uint64_t txn = base + 1; txn <= h->txn; txn++)
        o->stored += b->result[txn - base] == 0;
    if (!crash_vfs_crashed() && rand_chance(r, 5000))
        crash_vfs_crash();
    o->crashes += crash_vfs_crashed();
    crash_vfs_crash_after(0, NULL);
    (void)store_bench_close(b);
    record_stored(b, h, base); /* A clean close stores the remaining transactions. */
    crash_vfs_restart();
}

static struct outcome run(unsigned rounds, uint64_t seed, bool unsynced, bool disk_ignores_sync)
{
    struct store_bench *b = xcalloc(1, sizeof(*b));
    struct expected_state h = {0};
    struct outcome o = {0};
    struct rand r;

    assert_int_equal(crash_vfs_register(false), SQLITE_OK);
    crash_vfs_reset(seed);
    crash_vfs_ignore_sync(disk_ignores_sync);
    rand_seed(&r, seed);
    store_bench_init(b);
    b->options.vfs = CRASH_VFS_NAME;
    b->options.synchronous_off = unsynced;
    for (unsigned i = 0; i < rounds; i++) {
        run_round(b, &h, &r, i == 0, unsynced || disk_ignores_sync, &o);
        if (o.lost > 0 && !unsynced && !disk_ignores_sync)
            fail_msg("seed %llu round %u: %u stored rows lost", (unsigned long long)seed, i,
                     o.lost);
    }
    store_bench_open(b);
    o.lost += count_lost_keys(b, &h, !unsynced && !disk_ignores_sync);
    store_bench_clear(b);
    free(b);
    crash_vfs_reset(seed);
    print_message("%u lives, %u crashes, %llu transactions stored, %u rows lost,"
                  " %u regressions seen, %u databases damaged\n",
                  rounds, o.crashes, (unsigned long long)o.stored, o.lost, o.regressed, o.damaged);
    return o;
}

static void stored_transactions_survive_power_failures(void **state)
{
    struct outcome o =
        run(env_number("CRASH_ROUNDS", ROUNDS), env_number("CRASH_SEED", 1), false, false);

    (void)state;
    assert_int_equal(o.lost, 0);
    assert_int_equal(o.damaged, 0);
    assert_int_equal(o.regressed, 0);
    assert_true(o.crashes > ROUNDS / 2);
}

static void loss_is_detected_with_synchronous_off(void **state)
{
    struct outcome o = run(ROUNDS_UNSYNCED, env_number("CRASH_SEED", 2), true, false);

    (void)state;
    assert_true(o.lost > 0);
    assert_true(o.regressed > 0);
}

static void loss_is_detected_if_the_disk_ignores_syncs(void **state)
{
    struct outcome o = run(ROUNDS_UNSYNCED, env_number("CRASH_SEED", 3), false, true);

    (void)state;
    assert_true(o.lost > 0);
    assert_true(o.regressed > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(stored_transactions_survive_power_failures),
        cmocka_unit_test(loss_is_detected_with_synchronous_off),
        cmocka_unit_test(loss_is_detected_if_the_disk_ignores_syncs),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
