/* Tests the send slots, which limit concurrent requests per integration and in total. */
#include "common/core/notify/send_slots.h"
#include "tests/lib/test.h"

struct fixture {
    struct slots p;
    struct now now;
    struct slot v[SLOTS_ALL + 100];
};

static struct fixture *begin(void)
{
    struct fixture *f = xcalloc(1, sizeof(*f));

    slots_init(&f->p);
    f->now.mono_ms = 1000;
    return f;
}

static void end(struct fixture *f)
{
    for (size_t i = 0; i < ARRAY_SIZE(f->v); i++)
        slot_leave(&f->p, &f->v[i]);
    slots_clear(&f->p);
    free(f);
}

static bool take(struct fixture *f, size_t i, const char *entry)
{
    return slot_take(&f->p, &f->v[i], slots_entry(&f->p, str_from(entry)), SLOT_NEW, f->now);
}

/* Returns the index of the next waiting sender that gets a slot, or -1 if there is none. */
static int next(struct fixture *f)
{
    struct slot *x = slots_next(&f->p, f->now);

    return x != NULL ? (int)(x - f->v) : -1;
}

static void who_finds_no_slot_waits_for_one(void **state)
{
    struct fixture *f = begin();

    (void)state;
    for (size_t i = 0; i < 10; i++)
        assert_int_equal(take(f, i, "a"), i < SLOTS_EACH);
    assert_int_equal(next(f), -1);
    slot_leave(&f->p, &f->v[3]);
    assert_false(take(f, 20, "a")); /* A new sender cannot jump the queue. */
    assert_int_equal(next(f), 8);
    assert_int_equal(next(f), -1);
    slot_leave(&f->p, &f->v[9]); /* Sender 9 leaves the queue. */
    slot_leave(&f->p, &f->v[0]);
    assert_int_equal(next(f), 20);
    end(f);
}

static void what_is_new_passes_what_is_repeated(void **state)
{
    struct fixture *f = begin();

    (void)state;
    for (size_t i = 0; i < SLOTS_EACH; i++)
        (void)take(f, i, "a");
    (void)slot_take(&f->p, &f->v[20], slots_entry(&f->p, STR("a")), SLOT_REPEAT, f->now);
    (void)take(f, 21, "a");
    (void)take(f, 22, "a");
    for (size_t i = 0; i < 3; i++)
        slot_leave(&f->p, &f->v[i]);
    assert_int_equal(next(f), 21);
    assert_int_equal(next(f), 22);
    assert_int_equal(next(f), 20);
    end(f);
}

static void an_entry_waits_for_no_other(void **state)
{
    struct fixture *f = begin();

    (void)state;
    for (size_t i = 0; i < 20; i++)
        (void)take(f, i, "a");
    assert_true(take(f, 20, "b"));
    end(f);
}

static void entries_take_turns_for_what_is_left(void **state)
{
    struct fixture *f = begin();
    char name[20];

    (void)state;
    for (size_t i = 0; i < SLOTS_ALL; i++) {
        (void)snprintf(name, sizeof(name), "%zu", i / SLOTS_EACH);
        assert_true(take(f, i, name));
    }
    assert_false(take(f, SLOTS_ALL, "a"));
    assert_false(take(f, SLOTS_ALL + 1, "a"));
    assert_false(take(f, SLOTS_ALL + 2, "b"));
    assert_int_equal(next(f), -1);
    for (size_t i = 0; i < 3; i++)
        slot_leave(&f->p, &f->v[i]);
    assert_int_equal(next(f), SLOTS_ALL);
    assert_int_equal(next(f), SLOTS_ALL + 2);
    assert_int_equal(next(f), SLOTS_ALL + 1);
    end(f);
}

static void one_without_an_answer_makes_room(void **state)
{
    struct fixture *f = begin();

    (void)state;
    for (size_t i = 0; i < 2 * SLOTS_EACH + 1; i++)
        (void)take(f, i, "a");
    assert_int_equal(slots_next_ms(&f->p), 1000 + SLOTS_PATIENCE_MS);
    f->now.mono_ms += SLOTS_PATIENCE_MS;
    for (int i = SLOTS_EACH; i < 2 * SLOTS_EACH; i++)
        assert_int_equal(next(f), i);
    assert_int_equal(next(f), -1);
    end(f);
}

/* After SLOTS_FAILURES consecutive failures, an integration gets one request per second until it
 * accepts one. */
static void an_entry_that_is_down_is_not_stormed(void **state)
{
    struct fixture *f = begin();
    struct entry *e = slots_entry(&f->p, STR("a"));

    (void)state;
    for (size_t i = 0; i < 40; i++)
        (void)take(f, i, "a");
    for (size_t i = 0; i < SLOTS_FAILURES; i++) {
        slot_leave(&f->p, &f->v[i]);
        entry_failed(&f->p, e);
    }
    assert_int_equal(next(f), -1);
    for (int i = 8; i < 11; i++) {
        assert_int_equal(slots_next_ms(&f->p), f->now.mono_ms + SLOTS_PROBE_MS);
        f->now.mono_ms += SLOTS_PROBE_MS;
        assert_int_equal(next(f), i);
        assert_int_equal(next(f), -1);
        slot_leave(&f->p, &f->v[i]);
        entry_failed(&f->p, e);
    }
    f->now.mono_ms += SLOTS_PROBE_MS;
    assert_int_equal(next(f), 11);
    slot_leave(&f->p, &f->v[11]);
    entry_accepted(&f->p, e);
    for (int i = 12; i < 12 + SLOTS_EACH; i++)
        assert_int_equal(next(f), i);
    assert_int_equal(next(f), -1);
    end(f);
}

static void only_what_somebody_needs_is_remembered(void **state)
{
    struct fixture *f = begin();

    (void)state;
    (void)take(f, 0, "used");
    slots_entry(&f->p, STR("used"))->m.text = xstrdup("token");
    (void)slots_entry(&f->p, STR("idle"));
    slots_forget(&f->p);
    assert_int_equal(HASH_COUNT(f->p.entries), 1);
    assert_null(slots_entry(&f->p, STR("used"))->m.text);
    end(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_finds_no_slot_waits_for_one),
        cmocka_unit_test(what_is_new_passes_what_is_repeated),
        cmocka_unit_test(an_entry_waits_for_no_other),
        cmocka_unit_test(entries_take_turns_for_what_is_left),
        cmocka_unit_test(one_without_an_answer_makes_room),
        cmocka_unit_test(an_entry_that_is_down_is_not_stormed),
        cmocka_unit_test(only_what_somebody_needs_is_remembered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
