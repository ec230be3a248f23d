/* Tests mirrors, heartbeats and paging duty between an edge and two global nodes. */
#include "edge/core/uplink/mirror_cache.h"
#include "tests/unit/edge/uplink_world.h"

#define MAC "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define MIRROR_OF(incident, ver, state) MIRROR_IN("5", incident, ver, state)
#define MIRROR_IN(epoch, incident, ver, state) \
    "{\"incident\":\"" incident "\",\"origin\":\"g1\",\"epoch\":" epoch ",\"ver\":" ver \
    ",\"body\":\"{\\\"state\\\":\\\"" state "\\\"}\",\"mac\":\"" MAC "\"}"

#define MIRROR_AT(incident, ver, resolved_at) \
    "{\"incident\":\"" incident "\",\"origin\":\"g1\",\"epoch\":5,\"ver\":" ver \
    ",\"body\":\"{\\\"state\\\":\\\"resolved\\\",\\\"resolved_at_ms\\\":" resolved_at \
    "}\",\"mac\":\"" MAC "\"}"

static void set_mirrors(struct fake_global *g, const char *list, uint64_t upto)
{
    free(g->mirrors);
    g->mirrors = xstrdup(list);
    g->mirrors_upto = upto;
}

static size_t mirror_rows(const struct world *w)
{
    size_t n = 0;

    for (size_t i = 0; i < w->d.rows.n; i++)
        n += w->d.rows.v[i].kind == EDGE_ROW_MIRROR;
    return n;
}

static void mirror_is_stored_then_confirmed_and_relayed(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 1000);
    w.d.manual_store = true;
    set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "9", "triggered") "]", 9);
    run(&w, 3000);
    assert_int_equal(w.g[0].confirmed, 0);
    assert_int_equal(mirror_rows(&w), 1);
    driver_stored(&w.d, w.d.txn, STORE_OK);
    run(&w, 100);
    assert_int_equal(w.g[0].confirmed, 9);
    assert_int_equal(w.g[0].journals, 0); /* g1 does not get its own mirror back. */
    assert_int_equal(w.g[1].journals, 1);
    assert_non_null(strstr(w.g[1].journal, MIRROR_OF("i1", "9", "triggered")));
    run(&w, 60000);
    assert_int_equal(w.g[1].journals, 1);
    teardown(&w);
}

#define INVITING(wanted) "{\"v\":1,\"receipt\":true,\"offer\":true,\"wanted\":[" wanted "]}"

/* Lets g2 invite offers and then answer with `receipt`, while g1 publishes a backlog of mirrors.
 * The mirror i0 is acknowledged. */
static void relay_backlog(struct world *w, const char *receipt)
{
    struct buf b CLEARED = BUF_EMPTY;

    setup(w, FED2);
    w->g[1].receipt = INVITING("");
    set_mirrors(&w->g[0], "[" MIRROR_OF("first", "1", "triggered") "]", 1);
    run(w, 1000);
    assert_int_equal(w->g[1].journals, 1);
    w->g[1].receipt = receipt;
    buf_add_str(&b, STR("[" MIRROR_OF("i0", "2", "acknowledged")));
    for (int i = 1; i < EDGE_MIRRORS_OFFER_MIN; i++)
        buf_add_fmt(&b, "," MIRROR_OF("i%d", "%d", "triggered"), i, i + 2);
    buf_add_char(&b, ']');
    set_mirrors(&w->g[0], b.p, EDGE_MIRRORS_OFFER_MIN + 1);
    run(w, 60000);
}

static void backlog_is_offered_except_for_acknowledgements(void **state)
{
    struct world w;

    (void)state;
    relay_backlog(&w, INVITING(""));
    assert_int_equal(w.g[1].journals, 2);
    assert_non_null(strstr(w.g[1].journal, "[" MIRROR_OF("i0", "2", "acknowledged") "]"));
    assert_non_null(strstr(w.g[1].journal, "\"offers\":[[\"g1\",\"i1\",5,3],"));
    teardown(&w);
}

static void wanted_mirror_is_sent_in_full(void **state)
{
    struct world w;

    (void)state;
    relay_backlog(&w, INVITING("\"g1\\ni7\",\"g1\\nunknown\",3"));
    assert_int_equal(w.g[1].journals, 3);
    assert_non_null(strstr(w.g[1].journal, "[" MIRROR_OF("i7", "9", "triggered") "]"));
    teardown(&w);
}

static void newer_mirror_replaces_the_old_and_older_is_ignored(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "9", "triggered") "]", 9);
    run(&w, 1000);
    set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "8", "resolved") "]", 10);
    run(&w, 1000);
    assert_int_equal(w.g[1].journals, 1);
    set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "11", "acknowledged") ",{\"incident\":7},3]", 11);
    run(&w, 1000);
    assert_int_equal(w.g[1].journals, 2);
    assert_non_null(strstr(w.g[1].journal, "acknowledged"));
    assert_int_equal(mirror_rows(&w), 1);
    teardown(&w);
}

static void old_resolved_mirror_is_deleted_once_all_nodes_have_it(void **state)
{
    static const char list[] =
        "[" MIRROR_OF("i1", "9", "acknowledged") "," MIRROR_AT("i2", "10", "1767225600000") "]";
    struct world w;

    (void)state;
    setup(&w, FED2);
    w.d.now.wall_ms = 1767225600000;
    w.g[1].mode = FAKE_UNREACHABLE;
    set_mirrors(&w.g[0], list, 10);
    run(&w, 10000);
    assert_int_equal(mirror_rows(&w), 2);
    w.d.now.wall_ms += EDGE_MIRROR_KEPT_MS;
    run(&w, 2 * MS_PER_H);
    /* Both mirrors are kept, because g2 has not received them and may still page. */
    assert_int_equal(mirror_rows(&w), 2);
    w.g[1].mode = FAKE_HEALTHY;
    run(&w, 2 * MS_PER_H);
    assert_int_equal(mirror_rows(&w), 1);
    assert_int_equal(w.g[1].journals, 1);
    teardown(&w);
}

static void mirror_is_not_confirmed_if_the_write_fails(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 1000);
    w.d.manual_store = true;
    set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "9", "triggered") "]", 9);
    run(&w, 1000);
    driver_stored(&w.d, w.d.txn, STORE_FULL);
    run(&w, 6000);
    assert_int_equal(w.g[0].confirmed, 0);
    w.d.manual_store = false;
    /* The disk has space again, so all rows are rewritten. */
    driver_stored(&w.d, w.d.txn, STORE_OK);
    run(&w, 6000);
    assert_int_equal(w.g[0].confirmed, 9);
    teardown(&w);
}

/* Polls also carry acknowledgements and the requests of the status check. */
static void polling_continues_while_the_disk_fails_or_hangs(void **state)
{
    struct world w;

    (void)state;
    for (int hangs = 0; hangs < 2; hangs++) {
        setup(&w, FED2);
        run(&w, 1000);
        w.d.manual_store = true;
        set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "9", "triggered") "]", 9);
        run(&w, 1000);
        if (!hangs)
            driver_stored(&w.d, w.d.txn, STORE_UNKNOWN);
        run(&w, hangs ? 11000 : 1000);
        w.g[0].probe = 7;
        run(&w, 1000);
        assert_int_equal(w.g[0].probe, 0);
        assert_int_equal(w.g[0].confirmed, 0);
        w.d.manual_store = false;
        driver_stored(&w.d, w.d.txn, STORE_OK);
        run(&w, 6000);
        assert_int_equal(w.g[0].confirmed, 9);
        teardown(&w);
    }
}

static void all_mirrors_are_relayed_again_after_a_restart(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "9", "triggered") "]", 9);
    run(&w, 1000);
    free(w.g[0].mirrors);
    w.g[0].mirrors = NULL;
    w.g[0].mode = FAKE_UNREACHABLE;
    w.g[1].journals = 0;
    edge_restart(&w.d, AM, FED2);
    run(&w, 3000);
    assert_int_equal(w.g[1].journals, 1);
    assert_non_null(strstr(w.g[1].journal, "\"incident\":\"i1\""));
    teardown(&w);
}

/* g1 is restored from a backup. Its new mirror has a higher epoch but lacks the ack, so the edge
 * must send the ack back before it grants duty. */
static void restored_node_gets_its_acks_back(void **state)
{
    struct world w;
    size_t echoes;

    (void)state;
    setup(&w, FED);
    set_mirrors(&w.g[0], "[" MIRROR_OF("i1", "9", "acknowledged") "]", 9);
    run(&w, 45000);
    assert_int_equal(w.g[0].journals, 0);
    echoes = w.g[0].echoes;
    memcpy(w.g[0].boot, "b2", 3);
    w.g[0].directive_epoch = 6;
    w.g[0].mode = FAKE_FULL;
    set_mirrors(&w.g[0], "[" MIRROR_IN("6", "i1", "3", "triggered") "]", 3);
    run(&w, 12000);
    assert_int_equal(w.g[0].echoes, echoes);
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 40000);
    assert_int_equal(w.g[0].journals, 1);
    assert_non_null(strstr(w.g[0].journal, "acknowledged"));
    assert_true(w.g[0].echoes > echoes);
    assert_int_equal(w.g[0].confirmed, 3);
    teardown(&w);
}

/* In g1's backup, an alert is firing that has since resolved. g1 would page for it immediately if
 * it got duty before the digests were compared. */
static void restored_node_learns_of_resolves_before_it_gets_duty(void **state)
{
    struct world w;
    struct fake_register *r;
    uint64_t cursor;
    size_t echoes;

    (void)state;
    setup(&w, FED);
    run(&w, 45000);
    assert_int_equal(post(&w, 1, 1, true), 200);
    run(&w, 2000);
    assert_int_equal(fake_global_firing(&w.g[0]), 1);
    r = &w.g[0].registers[0];
    cursor = w.g[0].cursor;
    assert_int_equal(post(&w, 1, 1, false), 200);
    run(&w, 2000);
    assert_int_equal(fake_global_firing(&w.g[0]), 0);
    memcpy(w.g[0].boot, "b2", 3);
    w.g[0].cursor = r->seq = cursor;
    r->firing = w.g[0].hold_digests = true;
    echoes = w.g[0].echoes;
    run(&w, 25000);
    assert_int_equal(w.g[0].echoes, echoes);
    w.g[0].hold_digests = false;
    run(&w, 30000);
    assert_true(w.g[0].echoes > echoes);
    assert_int_equal(fake_global_firing(&w.g[0]), 0);
    teardown(&w);
}

/* A mirror that a global node rejects does not block the other mirrors. */
static void rejected_mirror_does_not_block_the_others(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    w.g[1].rejected_mirror = "odd";
    set_mirrors(
        &w.g[0],
        "[" MIRROR_OF("i1", "1", "triggered") "," MIRROR_OF(
            "odd", "2",
            "acknowledged") "," MIRROR_OF("i2", "3", "acknowledged") "," MIRROR_OF("i3", "4",
                                                                                   "triggered") "]",
        4);
    run(&w, 3000);
    /* The mirror "odd" is sent first and rejected. Then i2 is accepted, followed by i1 and i3
     * together. */
    assert_int_equal(w.g[1].journals, 2);
    assert_non_null(strstr(w.g[1].journal, "\"incident\":\"i3\""));
    teardown(&w);
}

static void restore_mirror(struct edge_mirrors *m, const char *text)
{
    struct row_op row = {.kind = EDGE_ROW_MIRROR, .value = str_from(text)};

    edge_mirrors_restore(m, &row, (struct now){.mono_ms = 0});
}

/* Asserts which incidents node 0 receives in a journal request of at most n_max mirrors. `want` is
 * the concatenation of their IDs, in order. */
static void assert_journal(struct edge_mirrors *m, size_t n_max, const char *want)
{
    struct buf b CLEARED = BUF_EMPTY, names CLEARED = BUF_EMPTY;
    struct json_writer w;
    size_t n;

    json_begin(&w, &b);
    n = edge_mirrors_write_journal(m, 0, n_max, KIB(64), false, &w);
    for (const char *at = b.p; (at = strstr(at, "\"incident\":\"")) != NULL; at += 12)
        buf_add(&names, at + 12, 2);
    assert_string_equal(names.p, want);
    assert_int_equal(n, strlen(want) / 2);
}

static void node_gets_missing_mirrors_in_priority_order(void **state)
{
    struct edge_mirrors *m = edge_mirrors_new();

    (void)state;
    edge_mirrors_set_nodes(m, (const struct str[]){STR("g1"), STR("g2")}, 2);
    restore_mirror(m, MIRROR_OF("o1", "1", "triggered"));
    restore_mirror(m, MIRROR_OF("r1", "2", "resolved"));
    restore_mirror(m, MIRROR_OF("o2", "3", "triggered"));
    restore_mirror(m, MIRROR_OF("a1", "4", "acknowledged"));
    assert_journal(m, 2, "a1o1");
    edge_mirrors_journal_done(m, 0, true);
    assert_journal(m, 9, "o2r1");
    edge_mirrors_journal_done(m, 0, false);
    restore_mirror(m, MIRROR_OF("o3", "5", "triggered"));
    assert_journal(m, 2, "o2o3");
    edge_mirrors_forget_receipts(m, 1, false); /* Resetting node 1 does not affect node 0. */
    edge_mirrors_journal_done(m, 0, true);
    assert_journal(m, 9, "r1");
    edge_mirrors_forget_receipts(m, 0, true);
    edge_mirrors_journal_done(m, 0, true);
    assert_journal(m, 9, "a1o1o2o3");
    edge_mirrors_journal_done(m, 0, true);
    assert_false(edge_mirrors_lacking(m, 0));
    assert_true(edge_mirrors_lacking(m, 1));
    edge_mirrors_free(m);
}

/* Above the limit, only mirrors of resolved incidents are evicted, because open incidents may still
 * be paged or acknowledged. */
static void only_resolved_mirrors_are_evicted_at_the_limit(void **state)
{
    struct buf b;
    struct world w;

    (void)state;
    setup(&w, FED);
    buf_init(&b, 0);
    buf_add_char(&b, '[');
    for (unsigned i = 0; i < EDGE_MIRRORS_MAX + 5; i++)
        buf_add_fmt(&b,
                    "%s{\"incident\":\"i%u\",\"origin\":\"g1\",\"epoch\":5,\"ver\":1,"
                    "\"body\":\"{\\\"state\\\":\\\"%s\\\"}\",\"mac\":\"" MAC "\"}",
                    i > 0 ? "," : "", i, i % 5000 == 7 ? "resolved" : "acknowledged");
    buf_add_char(&b, ']');
    set_mirrors(&w.g[0], b.p, 1);
    run(&w, 1000);
    assert_int_equal(mirror_rows(&w), EDGE_MIRRORS_MAX + 5 - 2);
    buf_clear(&b);
    teardown(&w);
}

/* Paging duty waits for every mirror that is relayed. */
static void evicted_mirror_is_not_relayed_again_after_a_restart(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct world w;

    (void)state;
    setup(&w, FED2);
    buf_add_str(&b, STR("[" MIRROR_OF("evicted", "1", "resolved")));
    for (unsigned i = 0; i < EDGE_MIRRORS_MAX; i++)
        buf_add_fmt(&b, "," MIRROR_OF("i%u", "3", "resolved"), i);
    buf_add_char(&b, ']');
    set_mirrors(&w.g[0], b.p, 3);
    run(&w, 1000);
    set_mirrors(&w.g[0], "[]", 3);
    edge_restart(&w.d, AM, FED2);
    run(&w, 5000);
    buf_reset(&b);
    buf_add_str(&b, STR("[" MIRROR_OF("evicted", "1", "resolved")));
    buf_add_str(&b, STR("," MIRROR_OF("open", "2", "acknowledged")));
    buf_add_str(&b, STR("," MIRROR_OF("recent", "4", "resolved") "]"));
    set_mirrors(&w.g[0], b.p, 4);
    run(&w, 3000);
    assert_int_equal(w.g[0].confirmed, 4);
    assert_non_null(strstr(w.g[1].journal, "\"open\""));
    assert_non_null(strstr(w.g[1].journal, "\"recent\""));
    assert_null(strstr(w.g[1].journal, "\"evicted\""));
    teardown(&w);
}

/* The database exceeds the limit if it has rejected the deletion of an evicted mirror. */
static void mirror_evicted_at_startup_is_deleted_from_the_database(void **state)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct world w;

    (void)state;
    setup(&w, FED);
    set_mirrors(&w.g[0], "[" MIRROR_OF("old", "1", "resolved") "]", 1);
    run(&w, 1000);
    for (unsigned i = 0; i < EDGE_MIRRORS_MAX; i++)
        buf_add_fmt(&b, "%c" MIRROR_OF("i%u", "2", "triggered"), i > 0 ? ',' : '[', i);
    buf_add_char(&b, ']');
    set_mirrors(&w.g[0], b.p, 2);
    w.d.queue_max = 1; /* The database rejects the new mirrors and the deletion of "old". */
    run(&w, 1000);
    w.d.queue_max = 0;
    assert_true(driver_commit(&w.d));
    run(&w, 1000);
    assert_int_equal(mirror_rows(&w), EDGE_MIRRORS_MAX + 1);
    w.g[0].mode = FAKE_UNREACHABLE;
    edge_restart(&w.d, AM, FED);
    assert_int_equal(mirror_rows(&w), EDGE_MIRRORS_MAX);
    teardown(&w);
}

/* A new database has no record of earlier grants, so the edge first waits for a full term. */
static void duty_goes_to_one_node_and_moves_when_it_dies(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 30000);
    assert_int_equal(w.g[0].echoes + w.g[1].echoes, 0);
    run(&w, 300);
    /* The grant does not wait for the next regular heartbeat. */
    assert_int_equal(w.g[0].echoes, 1);
    run(&w, 60000);
    assert_true(w.g[0].echoes >= 6);
    assert_int_equal(w.g[1].echoes, 0);
    assert_string_equal(w.g[1].holder, "g1");

    w.g[0].mode = FAKE_DROPS_REQUESTS;
    run(&w, 25000);
    assert_int_equal(w.g[1].echoes, 0);
    run(&w, 25000);
    assert_true(w.g[1].echoes >= 1);
    w.g[0].mode = FAKE_HEALTHY;
    run(&w, 60000);
    assert_true(w.g[1].echoes >= 6); /* g2 keeps duty after g1 is back. */
    assert_string_equal(w.g[0].holder, "g2");
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_GRANT_SENT) >= 12, 1);
    teardown(&w);
}

static void restarted_edge_grants_the_same_node_immediately(void **state)
{
    struct world w;
    size_t echoes;

    (void)state;
    setup(&w, FED2);
    run(&w, 45000);
    echoes = w.g[0].echoes;
    edge_restart(&w.d, AM, FED2);
    run(&w, 1000);
    assert_int_equal(w.g[0].echoes, echoes + 1);
    w.g[0].mode = FAKE_UNREACHABLE;
    edge_restart(&w.d, AM, FED2);
    run(&w, 29000);
    assert_int_equal(w.g[1].echoes, 0);
    run(&w, 2000);
    assert_int_equal(w.g[1].echoes, 1);
    teardown(&w);
}

static void released_duty_moves_immediately(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED2);
    run(&w, 45000);
    assert_int_equal(w.g[1].echoes, 0);
    w.g[0].released = true;
    /* g1 announces the release in its long poll response, before the next heartbeat. */
    run(&w, 1000);
    assert_true(w.g[1].echoes >= 1);
    teardown(&w);
}

static void refused_connections_do_not_extend_the_term(void **state)
{
    struct world w;
    int64_t lost;

    (void)state;
    setup(&w, FED2);
    run(&w, 45000);
    w.g[0].mode = FAKE_UNREACHABLE;
    lost = w.d.now.mono_ms;
    while (w.g[1].echoes == 0)
        run(&w, 100);
    assert_true(w.d.now.mono_ms - lost <= 31000);
    teardown(&w);
}

static void heartbeats_are_sent_every_10s_and_sooner_after_a_failure(void **state)
{
    struct world w;
    size_t n;

    (void)state;
    setup(&w, FED);
    run(&w, 1000);
    n = w.g[0].heartbeats;
    run(&w, 100000);
    assert_in_range(w.g[0].heartbeats - n, 9, 13);
    w.g[0].mode = FAKE_UNREACHABLE;
    run(&w, 60000);
    w.g[0].mode = FAKE_HEALTHY;
    n = w.g[0].heartbeats;
    run(&w, 2500);
    assert_true(w.g[0].heartbeats > n);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(mirror_is_stored_then_confirmed_and_relayed),
        cmocka_unit_test(newer_mirror_replaces_the_old_and_older_is_ignored),
        cmocka_unit_test(old_resolved_mirror_is_deleted_once_all_nodes_have_it),
        cmocka_unit_test(mirror_is_not_confirmed_if_the_write_fails),
        cmocka_unit_test(polling_continues_while_the_disk_fails_or_hangs),
        cmocka_unit_test(all_mirrors_are_relayed_again_after_a_restart),
        cmocka_unit_test(evicted_mirror_is_not_relayed_again_after_a_restart),
        cmocka_unit_test(restored_node_gets_its_acks_back),
        cmocka_unit_test(restored_node_learns_of_resolves_before_it_gets_duty),
        cmocka_unit_test(rejected_mirror_does_not_block_the_others),
        cmocka_unit_test(backlog_is_offered_except_for_acknowledgements),
        cmocka_unit_test(wanted_mirror_is_sent_in_full),
        cmocka_unit_test(node_gets_missing_mirrors_in_priority_order),
        cmocka_unit_test(only_resolved_mirrors_are_evicted_at_the_limit),
        cmocka_unit_test(mirror_evicted_at_startup_is_deleted_from_the_database),
        cmocka_unit_test(duty_goes_to_one_node_and_moves_when_it_dies),
        cmocka_unit_test(restarted_edge_grants_the_same_node_immediately),
        cmocka_unit_test(released_duty_moves_immediately),
        cmocka_unit_test(refused_connections_do_not_extend_the_term),
        cmocka_unit_test(heartbeats_are_sent_every_10s_and_sooner_after_a_failure),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
