/* Tests anti-entropy, in which the edge resends the alerts that a global node lacks and resolves
 * the alerts that only the global node has. */
#include "tests/unit/edge/uplink_world.h"

static struct fake_register *only_register(struct fake_global *g)
{
    assert_int_equal(g->registers_n, 1);
    return &g->registers[0];
}

static void equal_state_causes_no_digest_mismatch(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    assert_int_equal(post(&w, 0, 300, true), 200);
    run(&w, 200000);
    assert_in_range(w.g[0].digests, 3, 5);
    assert_int_equal(w.g[0].mismatches, 0);
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_ACCEPTED), 300);
    teardown(&w);
}

static void missing_alert_is_resent(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    assert_int_equal(post(&w, 0, 40, true), 200);
    run(&w, 1000);
    w.g[0].registers_n = 7; /* g1 loses 33 alerts but keeps its cursor. */
    run(&w, 400000);
    assert_int_equal(fake_global_firing(&w.g[0]), 40);
    assert_int_equal(fake_global_firing(&w.g[1]), 40);
    assert_string_equal(w.g[0].registers[30].reason, "refresh");
    assert_int_equal(w.g[0].registers[30].transitions, 1);
    assert_int_equal(w.g[1].mismatches, 0);
    teardown(&w);
}

static void outdated_alert_is_resent(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 1000);
    only_register(&w.g[0])->seq = 0;
    run(&w, 130000);
    assert_int_equal(only_register(&w.g[0])->seq, 2);
    teardown(&w);
}

/* If a global node has a firing alert that the edge does not know, the edge resolves it in the
 * second digest round that finds it. */
static void unknown_alert_is_resolved_in_the_second_round(void **state)
{
    struct world w;
    int64_t seen;

    (void)state;
    setup(&w, FED);
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 7 * MS_PER_MIN); /* Wait until the edge has settled. */
    w.g[0].registers[w.g[0].registers_n++] =
        (struct fake_register){.fp = 77, .epoch = 1, .seq = 1, .firing = true};
    while (w.g[0].mismatches == 0)
        run(&w, 500);
    seen = w.d.now.mono_ms;
    run(&w, 50000);
    assert_int_equal(fake_global_firing(&w.g[0]), 2);
    while (fake_global_firing(&w.g[0]) == 2)
        run(&w, 500);
    assert_in_range(w.d.now.mono_ms - seen, 50000, 61000);
    assert_string_equal(fake_global_find(&w.g[0], 77)->reason, "anti_entropy");
    assert_int_equal(w.g[0].mismatches, 2);
    run(&w, 130000);
    assert_int_equal(w.g[0].mismatches, 2);
    teardown(&w);
}

static void unsettled_edge_resolves_no_unknown_alert(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    run(&w, 1000);
    w.g[0].epoch = 1;
    w.g[0].registers[w.g[0].registers_n++] =
        (struct fake_register){.fp = 77, .epoch = 1, .seq = 1, .firing = true};
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 5 * MS_PER_MIN);
    assert_true(w.g[0].mismatches >= 2);
    assert_int_equal(fake_global_firing(&w.g[0]), 2);
    run(&w, 3 * MS_PER_MIN);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    teardown(&w);
}

/* ---- Restoring a backup ---- */

struct backup {
    struct driver_row *v;
    size_t n;
};

static struct driver_text copy_of(struct driver_text t)
{
    struct driver_text copy = {.p = xcalloc(1, t.n + 1), .n = t.n};

    memcpy(copy.p, t.p, t.n);
    return copy;
}

static struct backup back_up(const struct driver *d)
{
    struct backup b = {.v = xcalloc(d->rows.n, sizeof(*b.v)), .n = d->rows.n};

    for (size_t i = 0; i < b.n; i++) {
        const struct driver_row *r = &d->rows.v[i];

        b.v[i] = (struct driver_row){
            .kind = r->kind, .key = copy_of(r->key), .value = copy_of(r->value)};
    }
    return b;
}

static void restore(struct world *w, struct backup b, const char *boot)
{
    VEC_EACH (&w->d.rows, struct driver_row, r) {
        free(r->key.p);
        free(r->value.p);
    }
    VEC_CLEAR(&w->d.rows);
    for (size_t i = 0; i < b.n; i++)
        *VEC_PUSH(&w->d.rows) = b.v[i];
    free(b.v);
    w->d.regressed = true;
    w->d.boot = boot;
    edge_restart(&w->d, AM, w->fed);
    w->d.regressed = false;
}

/* Between the backup and the restore, one alert resolves, one keeps firing and one starts
 * firing. */
static void old_backup_does_not_revive_a_resolved_alert(void **state)
{
    struct backup old;
    struct world w;

    (void)state;
    setup(&w, FED2);
    assert_int_equal(post(&w, 0, 2, true), 200);
    run(&w, 1000);
    old = back_up(&w.d);
    assert_int_equal(post(&w, 0, 1, false), 200);
    assert_int_equal(post(&w, 2, 1, true), 200);
    run(&w, 1000);
    restore(&w, old, "b1");
    for (int i = 0; i < 600; i++) {
        /* The resolved alert must never fire again on the global nodes. */
        /* Prometheus resends the other two alerts. */
        if (i % 60 == 30)
            assert_int_equal(post(&w, 1, 2, true), 200);
        run(&w, 1000);
        assert_int_equal(fake_global_firing(&w.g[0]), 2);
        assert_int_equal(fake_global_firing(&w.g[1]), 2);
    }
    /* The resolved alert is not firing on the edge either. */
    assert_false(has_alarm(&w, "\"instance\":\"0\""));
    teardown(&w);
}

/* The alert resolves after the backup and fires again after the restore. The edge forwards it as
 * soon as the sender posts it. */
static void sender_confirms_an_alert_restored_from_a_backup(void **state)
{
    struct backup old;
    struct world w;

    (void)state;
    setup(&w, FED);
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 1000);
    old = back_up(&w.d);
    assert_int_equal(post(&w, 0, 1, false), 200);
    run(&w, 1000);
    restore(&w, old, "b1");
    run(&w, 500);
    assert_int_equal(fake_global_firing(&w.g[0]), 0);
    assert_int_equal(edge_post(&w.d,
                               "[{\"labels\":{\"alertname\":\"Down\",\"severity\":\"critical\","
                               "\"instance\":\"0\"},\"endsAt\":\"2027-01-01T00:01:00Z\"}]"),
                     200);
    run(&w, 500);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    teardown(&w);
}

/* After a second restore of the same backup, the rows sent after the first restore must not be
 * mistaken for rows of the current process. */
static void same_backup_can_be_restored_twice(void **state)
{
    struct backup old, again;
    struct world w;

    (void)state;
    setup(&w, FED);
    assert_int_equal(post(&w, 0, 1, true), 200);
    run(&w, 1000);
    old = back_up(&w.d);
    again = back_up(&w.d);
    restore(&w, old, "b1");
    assert_int_equal(post(&w, 10, 5, true), 200);
    run(&w, 1000);
    restore(&w, again, "b2");
    assert_int_equal(post(&w, 20, 5, true), 200);
    run(&w, 10000);
    assert_int_equal(fake_global_firing(&w.g[0]), 11);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_state_causes_no_digest_mismatch),
        cmocka_unit_test(missing_alert_is_resent),
        cmocka_unit_test(outdated_alert_is_resent),
        cmocka_unit_test(unknown_alert_is_resolved_in_the_second_round),
        cmocka_unit_test(unsettled_edge_resolves_no_unknown_alert),
        cmocka_unit_test(old_backup_does_not_revive_a_resolved_alert),
        cmocka_unit_test(sender_confirms_an_alert_restored_from_a_backup),
        cmocka_unit_test(same_backup_can_be_restored_twice),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
