/* Tests the send slots, which limit concurrent requests per integration and in total. */
#include "common/core/notify/send_slots.h"
#include "tests/lib/test.h"

struct fixture {
    struct slots p;
    struct now now;
    struct slot v[SLOTS_ALL + 100];
};

static struct fixture *fixture_new(void)
{
    struct fixture *f = xcalloc(1, sizeof(*f));

    slots_init(&f->p);
    f->now.mono_ms = 1000;
    return f;
}

static void fixture_free(struct fixture *f)
{
    for (size_t i = 0; i < ARRAY_SIZE(f->v); i++)
        slot_release(&f->p, &f->v[i]);
    slots_clear(&f->p);
    free(f);
}

static bool acquire(struct fixture *f, size_t i, const char *entry)
{
    return slot_acquire(&f->p, &f->v[i], slots_entry(&f->p, str_from(entry)), SLOT_NEW, f->now);
}

/* Returns the index of the next waiting sender that gets a slot, or -1 if there is none. */
static int next_sender(struct fixture *f)
{
    struct slot *x = slots_next(&f->p, f->now);

    return x != NULL ? (int)(x - f->v) : -1;
}

static void sender_waits_if_no_slot_is_free(void **state)
{
    struct fixture *f = fixture_new();

    (void)state;
    for (size_t i = 0; i < 10; i++)
        assert_int_equal(acquire(f, i, "a"), i < SLOTS_EACH);
    assert_int_equal(next_sender(f), -1);
    slot_release(&f->p, &f->v[3]);
    assert_false(acquire(f, 20, "a")); /* A new sender cannot jump the queue. */
    assert_int_equal(next_sender(f), 8);
    assert_int_equal(next_sender(f), -1);
    slot_release(&f->p, &f->v[9]); /* Sender 9 leaves the queue. */
    slot_release(&f->p, &f->v[0]);
    assert_int_equal(next_sender(f), 20);
    fixture_free(f);
}

static void new_messages_go_before_repeats(void **state)
{
    struct fixture *f = fixture_new();

    (void)state;
    for (size_t i = 0; i < SLOTS_EACH; i++)
        (void)acquire(f, i, "a");
    (void)slot_acquire(&f->p, &f->v[20], slots_entry(&f->p, STR("a")), SLOT_REPEAT, f->now);
    (void)acquire(f, 21, "a");
    (void)acquire(f, 22, "a");
    for (size_t i = 0; i < 3; i++)
        slot_release(&f->p, &f->v[i]);
    assert_int_equal(next_sender(f), 21);
    assert_int_equal(next_sender(f), 22);
    assert_int_equal(next_sender(f), 20);
    fixture_free(f);
}

static void busy_integration_does_not_block_others(void **state)
{
    struct fixture *f = fixture_new();

    (void)state;
    for (size_t i = 0; i < 20; i++)
        (void)acquire(f, i, "a");
    assert_true(acquire(f, 20, "b"));
    fixture_free(f);
}

static void integrations_share_free_slots_round_robin(void **state)
{
    struct fixture *f = fixture_new();
    char name[20];

    (void)state;
    for (size_t i = 0; i < SLOTS_ALL; i++) {
        (void)snprintf(name, sizeof(name), "%zu", i / SLOTS_EACH);
        assert_true(acquire(f, i, name));
    }
    assert_false(acquire(f, SLOTS_ALL, "a"));
    assert_false(acquire(f, SLOTS_ALL + 1, "a"));
    assert_false(acquire(f, SLOTS_ALL + 2, "b"));
    assert_int_equal(next_sender(f), -1);
    for (size_t i = 0; i < 3; i++)
        slot_release(&f->p, &f->v[i]);
    assert_int_equal(next_sender(f), SLOTS_ALL);
    assert_int_equal(next_sender(f), SLOTS_ALL + 2);
    assert_int_equal(next_sender(f), SLOTS_ALL + 1);
    fixture_free(f);
}

static void slow_requests_stop_counting_against_the_limit(void **state)
{
    struct fixture *f = fixture_new();

    (void)state;
    for (size_t i = 0; i < 2 * SLOTS_EACH + 1; i++)
        (void)acquire(f, i, "a");
    assert_int_equal(slots_next_ms(&f->p), 1000 + SLOTS_SLOW_MS);
    f->now.mono_ms += SLOTS_SLOW_MS;
    for (int i = SLOTS_EACH; i < 2 * SLOTS_EACH; i++)
        assert_int_equal(next_sender(f), i);
    assert_int_equal(next_sender(f), -1);
    fixture_free(f);
}

/* After SLOTS_FAILURES consecutive failures, an integration gets one request per second until it
 * accepts one. */
static void failing_integration_is_probed_once_per_second(void **state)
{
    struct fixture *f = fixture_new();
    struct entry *e = slots_entry(&f->p, STR("a"));

    (void)state;
    for (size_t i = 0; i < 40; i++)
        (void)acquire(f, i, "a");
    for (size_t i = 0; i < SLOTS_FAILURES; i++) {
        slot_release(&f->p, &f->v[i]);
        entry_failed(&f->p, e);
    }
    assert_int_equal(next_sender(f), -1);
    for (int i = 8; i < 11; i++) {
        assert_int_equal(slots_next_ms(&f->p), f->now.mono_ms + SLOTS_PROBE_MS);
        f->now.mono_ms += SLOTS_PROBE_MS;
        assert_int_equal(next_sender(f), i);
        assert_int_equal(next_sender(f), -1);
        slot_release(&f->p, &f->v[i]);
        entry_failed(&f->p, e);
    }
    f->now.mono_ms += SLOTS_PROBE_MS;
    assert_int_equal(next_sender(f), 11);
    slot_release(&f->p, &f->v[11]);
    entry_accepted(&f->p, e);
    for (int i = 12; i < 12 + SLOTS_EACH; i++)
        assert_int_equal(next_sender(f), i);
    assert_int_equal(next_sender(f), -1);
    fixture_free(f);
}

static void forget_drops_idle_integrations_and_cached_state(void **state)
{
    struct fixture *f = fixture_new();

    (void)state;
    (void)acquire(f, 0, "used");
    slots_entry(&f->p, STR("used"))->m.text = xstrdup("token");
    (void)slots_entry(&f->p, STR("idle"));
    slots_forget(&f->p);
    assert_int_equal(HASH_COUNT(f->p.entries), 1);
    assert_null(slots_entry(&f->p, STR("used"))->m.text);
    fixture_free(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sender_waits_if_no_slot_is_free),
        cmocka_unit_test(new_messages_go_before_repeats),
        cmocka_unit_test(busy_integration_does_not_block_others),
        cmocka_unit_test(integrations_share_free_slots_round_robin),
        cmocka_unit_test(slow_requests_stop_counting_against_the_limit),
        cmocka_unit_test(failing_integration_is_probed_once_per_second),
        cmocka_unit_test(forget_drops_idle_integrations_and_cached_state),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
