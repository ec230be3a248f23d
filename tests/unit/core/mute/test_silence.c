/* Tests the silence set: validation, editing, expiry, merging silences from peers, and queries. */
#include "common/core/mute/silence.h"
#include "tests/lib/test.h"

#define NOW(ms) ((struct now){.wall_ms = (ms)})
#define T0 INT64_C(1800000000000)

struct fixture {
    struct silence_set *set;
    struct arena *a;
    struct rand rand;
    struct err err;
};

static int setup(void **state)
{
    static struct fixture f;

    f.set = silence_set_new((struct silence_options){.retention_ms = MS_PER_H});
    f.a = arena_new(0);
    rand_seed(&f.rand, 7);
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    silence_set_free(f->set);
    arena_free(f->a);
    return 0;
}

static struct matcher new_matcher(enum matcher_op op, const char *name, const char *value)
{
    return (struct matcher){.op = op, .name = str_from(name), .value = str_from(value)};
}

/* Returns a silence with a single matcher. */
static struct silence make_silence(struct fixture *f, int64_t starts, int64_t ends,
                                   struct matcher first)
{
    struct matchers *set = ARENA_NEW(f->a, struct matchers);

    matchers_add(set, first, f->a);
    return (struct silence){.sets = set,
                            .sets_n = 1,
                            .starts_wall_ms = starts,
                            .ends_wall_ms = ends,
                            .updated_wall_us = T0 * 1000,
                            .expires_wall_ms = WALL_ABSENT,
                            .created_by = STR("me"),
                            .comment = STR("why")};
}

static struct labels single_label(const char *name, const char *value)
{
    static struct label l;

    l = (struct label){.name = str_from(name), .value = str_from(value)};
    return (struct labels){.v = &l, .n = 1};
}

static struct silence_change put(struct fixture *f, struct silence s, int64_t at)
{
    struct silence_change c = {0};

    if (silence_set_put(f->set, &s, NOW(at), &f->rand, &c, &f->err) < 0)
        fail_msg("%s", f->err.text);
    return c;
}

static void state_depends_on_start_and_end_times(void **state)
{
    static const struct {
        int64_t wall_ms;
        enum silence_state want;
    } cases[] = {/* The end time is exclusive. */
                 {999, SILENCE_PENDING},
                 {1000, SILENCE_ACTIVE},
                 {1999, SILENCE_ACTIVE},
                 {2000, SILENCE_EXPIRED}};
    struct silence s = {.starts_wall_ms = 1000, .ends_wall_ms = 2000};

    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(silence_state(&s, NOW(cases[i].wall_ms)), cases[i].want);
}

static void error_messages_match_alertmanager(void **state)
{
    struct fixture *f = *state;
    struct silence ok = make_silence(f, T0, T0 + 1000, new_matcher(MATCH_EQ, "a", "b")), s;
    struct matchers none = {0};
    struct silence_change c;

    s = ok;
    s.sets_n = 0;
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -EINVAL);
    assert_string_equal(f->err.text, "invalid silence: at least one matcher set required");
    s = ok;
    s.sets = &none;
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -EINVAL);
    assert_string_equal(f->err.text, "invalid silence: matcher set 0 is empty");
    static const struct {
        enum matcher_op op;
        const char *name, *value, *want;
    } cases[] = {
        {MATCH_EQ, "", "b", "invalid label matcher 0 in set 0: invalid label name \"\""},
        {MATCH_EQ, "a", "\xff", "invalid label matcher 0 in set 0: invalid label value \"\\xff\""},
        {MATCH_EQ, "a", "", "matcher set 0: at least one matcher must not match the empty string"},
        {MATCH_RE, "a", "x*",
         "matcher set 0: at least one matcher must not match the empty string"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char want[200];

        s = make_silence(f, T0, T0 + 1000, new_matcher(cases[i].op, cases[i].name, cases[i].value));
        assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -EINVAL);
        snprintf(want, sizeof(want), "invalid silence: %s", cases[i].want);
        assert_string_equal(f->err.text, want);
    }
    s = make_silence(f, T0, T0 + 1000, new_matcher(MATCH_RE, "a", "("));
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -EINVAL);
    assert_non_null(strstr(f->err.text, "invalid silence: invalid label matcher 0 in set 0: "
                                        "invalid regular expression \"(\": missing )"));
    s = make_silence(f, T0, WALL_ABSENT, new_matcher(MATCH_EQ, "a", "b"));
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -EINVAL);
    assert_string_equal(f->err.text, "invalid silence: invalid zero end timestamp");
    s = make_silence(f, T0, T0 - 1, new_matcher(MATCH_EQ, "a", "b"));
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -EINVAL);
    assert_string_equal(f->err.text, "invalid silence: end time must not be before start time");
    s = ok;
    s.id = STR("nobody");
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -ENOENT);
    assert_string_equal(f->err.text, "silence not found");
    assert_int_equal(silence_set_stats(f->set, NOW(T0)).by_state[SILENCE_ACTIVE], 0);
    /* A negative matcher is allowed as the only matcher. */
    put(f, make_silence(f, T0, T0 + 1000, new_matcher(MATCH_NE, "a", "b")), T0);
}

static void creation_clamps_the_start(void **state)
{
    struct fixture *f = *state;
    struct silence_change c =
        put(f, make_silence(f, 5, T0 + 1000, new_matcher(MATCH_EQ, "a", "b")), T0);

    assert_true(c.created);
    assert_null(c.expired);
    assert_int_equal(c.silence->id.n, 36);
    assert_true(c.silence->starts_wall_ms == T0);
    assert_true(c.silence->updated_wall_us == T0 * 1000);
    assert_true(c.silence->expires_wall_ms == T0 + 1000 + MS_PER_H);
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0)));
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 999)));
    assert_false(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 1000)));
    assert_false(silence_set_mutes(f->set, single_label("a", "c"), NOW(T0)));
}

static void active_silence_is_extended_in_place(void **state)
{
    struct fixture *f = *state;
    struct silence s = make_silence(f, T0, T0 + 10000, new_matcher(MATCH_EQ, "a", "b"));
    struct silence_change c = put(f, s, T0);

    s.id = arena_str(f->a, c.silence->id);
    s.ends_wall_ms = T0 + 20000;
    c = put(f, s, T0); /* An update within the same millisecond still gets a later timestamp. */
    assert_false(c.created);
    assert_str_eq(c.silence->id, s.id.p);
    assert_true(c.silence->updated_wall_us == T0 * 1000 + 1);
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 15000)));
    s.starts_wall_ms = T0 + 999; /* A start time within the same second counts as unchanged. */
    assert_false(put(f, s, T0 + 1).created);
    s.starts_wall_ms = T0 + 1000;
    c = put(f, s, T0 + 1000);
    assert_true(c.created);
    assert_non_null(c.expired);
    assert_true(c.expired->ends_wall_ms == T0 + 1000);
    assert_str_eq(c.expired->id, s.id.p);
}

static void changing_matchers_creates_a_new_silence(void **state)
{
    struct fixture *f = *state;
    struct silence_change c =
        put(f, make_silence(f, T0, T0 + 10000, new_matcher(MATCH_EQ, "a", "b")), T0);
    struct silence s = make_silence(f, T0, T0 + 10000, new_matcher(MATCH_EQ, "a", "c"));

    s.id = arena_str(f->a, c.silence->id);
    c = put(f, s, T0 + 5);
    assert_true(c.created);
    assert_str_eq(c.expired->id, s.id.p);
    assert_false(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 5)));
    assert_true(silence_set_mutes(f->set, single_label("a", "c"), NOW(T0 + 5)));
    /* Editing an expired silence creates a new one and leaves the expired silence unchanged. */
    s.ends_wall_ms = T0 + 20000;
    c = put(f, s, T0 + 6);
    assert_true(c.created);
    assert_null(c.expired);
}

static void pending_silence_can_move_to_any_future_start(void **state)
{
    struct fixture *f = *state;
    struct silence s = make_silence(f, T0 + 1000, T0 + 2000, new_matcher(MATCH_EQ, "a", "b"));
    struct silence_change c = put(f, s, T0);

    s.id = arena_str(f->a, c.silence->id);
    s.starts_wall_ms = T0 + 500;
    assert_false(put(f, s, T0).created);
    assert_false(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 499)));
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 500)));
    s.starts_wall_ms = T0 - 1;
    assert_true(put(f, s, T0).created);
}

static void rejected_edit_leaves_the_silence_unchanged(void **state)
{
    struct fixture *f = *state;
    struct silence s = make_silence(f, T0, T0 + 10000, new_matcher(MATCH_EQ, "a", "b"));
    struct silence_change c = put(f, s, T0);
    uint64_t digest = silence_set_digest(f->set);

    silence_set_options(f->set, (struct silence_options){.silences_max = 1});
    s = make_silence(f, T0, T0 + 10000, new_matcher(MATCH_EQ, "a", "c"));
    s.id = arena_str(f->a, c.silence->id);
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -ENOSPC);
    assert_string_equal(f->err.text, "exceeded maximum number of silences: 1 (limit: 1)");
    silence_set_options(f->set, (struct silence_options){.silence_bytes_max = 10});
    assert_int_equal(silence_set_put(f->set, &s, NOW(T0), &f->rand, &c, &f->err), -E2BIG);
    assert_non_null(strstr(f->err.text, "silence exceeded maximum size: "));
    assert_non_null(strstr(f->err.text, " bytes (limit: 10 bytes)"));
    assert_true(silence_set_digest(f->set) == digest);
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0)));
}

static void expiring_sets_the_end_to_the_current_time(void **state)
{
    struct fixture *f = *state;
    struct silence_change active =
        put(f, make_silence(f, T0, T0 + 9000, new_matcher(MATCH_EQ, "a", "b")), T0);
    struct str active_id = arena_str(f->a, active.silence->id);
    struct silence_change pending =
        put(f, make_silence(f, T0 + 5000, T0 + 9000, new_matcher(MATCH_EQ, "a", "c")), T0);
    const struct silence *s;

    assert_int_equal(silence_set_expire(f->set, STR("x"), NOW(T0), &s), -ENOENT);
    assert_int_equal(silence_set_expire(f->set, active_id, NOW(T0 + 3), &s), 0);
    assert_true(s->starts_wall_ms == T0 && s->ends_wall_ms == T0 + 3);
    assert_false(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 3)));
    assert_int_equal(silence_set_expire(f->set, active_id, NOW(T0 + 4), &s), 0);
    assert_null(s);
    assert_int_equal(silence_set_expire(f->set, pending.silence->id, NOW(T0 + 4), &s), 0);
    assert_true(s->starts_wall_ms == T0 + 4 && s->ends_wall_ms == T0 + 4);
}

static void count_removed(const struct silence *s, void *arg)
{
    (void)s;
    ++*(int *)arg;
}

static void ticks_activate_expire_and_remove_silences(void **state)
{
    struct fixture *f = *state;
    int removed = 0;

    put(f, make_silence(f, T0 + 10, T0 + 20, new_matcher(MATCH_EQ, "a", "b")), T0);
    silence_set_tick(f->set, NOW(T0), count_removed, &removed);
    assert_true(silence_set_next_wall_ms(f->set) == T0 + 10);
    silence_set_tick(f->set, NOW(T0 + 9), count_removed, &removed);
    silence_set_tick(f->set, NOW(T0 + 10), count_removed, &removed);
    assert_true(silence_set_next_wall_ms(f->set) == T0 + 20);
    silence_set_tick(f->set, NOW(T0 + 20), count_removed, &removed);
    assert_true(silence_set_next_wall_ms(f->set) == T0 + 20 + MS_PER_H);
    silence_set_tick(f->set, NOW(T0 + 15), count_removed, &removed); /* The clock jumps backward. */
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 15)));
    silence_set_tick(f->set, NOW(T0 + 19 + MS_PER_H), count_removed, &removed);
    assert_int_equal(removed, 0);
    silence_set_tick(f->set, NOW(T0 + 20 + MS_PER_H), count_removed, &removed);
    assert_int_equal(removed, 1);
    assert_true(silence_set_next_wall_ms(f->set) == TIME_NEVER);
}

static struct silence put_and_expire(struct fixture *f, int64_t at)
{
    struct silence s = make_silence(f, at, T0 + MS_PER_DAY, new_matcher(MATCH_EQ, "a", "b"));
    const struct silence *ended;

    s.id = arena_str(f->a, put(f, s, at).silence->id);
    assert_int_equal(silence_set_expire(f->set, s.id, NOW(at + 1), &ended), 0);
    return s;
}

static void a_hidden_tombstone_lasts_until_the_latest_end(void **state)
{
    struct fixture *f = *state;
    struct silence stale = put_and_expire(f, T0);
    struct now later = NOW(T0 + 2 * MS_PER_H);
    struct silence_query expired = {.states = BIT(SILENCE_EXPIRED)};
    const struct silence *const *listed, *ended;
    struct silence_change change;

    silence_set_tick(f->set, later, NULL, NULL);
    stale.ends_wall_ms += MS_PER_DAY;
    assert_int_equal(silence_set_merge(f->set, &stale, later, &f->err), SILENCE_OLD);
    assert_null(silence_set_find(f->set, stale.id));
    assert_int_equal(silence_set_query(f->set, &expired, later, f->a, &listed), 0);
    assert_int_equal(silence_set_stats(f->set, later).by_state[SILENCE_EXPIRED], 0);
    assert_int_equal(silence_set_expire(f->set, stale.id, later, &ended), -ENOENT);
    assert_int_equal(silence_set_put(f->set, &stale, later, &f->rand, &change, &f->err), -ENOENT);
    silence_set_options(f->set, (struct silence_options){.silences_max = 1});
    (void)put_and_expire(f, later.wall_ms);

    silence_set_tick(f->set, NOW(stale.ends_wall_ms - 1), NULL, NULL);
    assert_non_null(silence_set_find_stored(f->set, stale.id));
    silence_set_tick(f->set, NOW(stale.ends_wall_ms), NULL, NULL);
    assert_null(silence_set_find_stored(f->set, stale.id));
}

static void the_oldest_tombstone_is_dropped_at_the_limit(void **state)
{
    struct fixture *f = *state;
    struct silence oldest = put_and_expire(f, T0);
    struct now later = NOW(T0 + 2 * MS_PER_H);
    int removed = 0;

    for (int n = 1; n <= SILENCE_TOMBSTONES_MAX; n++)
        (void)put_and_expire(f, T0 + n);
    assert_int_equal(silence_set_tick(f->set, later, count_removed, &removed), 1);
    assert_int_equal(removed, 1);
    assert_int_equal(silence_set_stats(f->set, later).tombstones_dropped, 1);
    assert_null(silence_set_find_stored(f->set, oldest.id));
}

static void the_later_version_wins(void **state)
{
    struct fixture *f = *state;
    struct silence s = make_silence(f, T0, T0 + 1000, new_matcher(MATCH_EQ, "a", "b")), t;
    struct silence_change c;

    s.id = STR("peer-1");
    assert_int_equal(silence_set_merge(f->set, &s, NOW(T0), &f->err), SILENCE_MERGED);
    assert_int_equal(silence_set_merge(f->set, &s, NOW(T0), &f->err), SILENCE_OLD);
    t = s;
    t.updated_wall_us--;
    t.ends_wall_ms += 5000;
    assert_int_equal(silence_set_merge(f->set, &t, NOW(T0), &f->err), SILENCE_OLD);
    /* The peer's clock is an hour ahead. */
    t.updated_wall_us = s.updated_wall_us + 3600 * INT64_C(1000000);
    assert_int_equal(silence_set_merge(f->set, &t, NOW(T0), &f->err), SILENCE_MERGED);
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0 + 3000)));
    /* A local edit gets a later timestamp than the version received from the peer. */
    s.ends_wall_ms = T0 + 9000;
    c = put(f, s, T0 + 1);
    assert_false(c.created);
    assert_true(c.silence->updated_wall_us == t.updated_wall_us + 1);
    t.id = STR("peer-2");
    t.expires_wall_ms = T0;
    assert_int_equal(silence_set_merge(f->set, &t, NOW(T0), &f->err), SILENCE_GONE);
}

static void versions_with_equal_timestamps_converge(void **state)
{
    struct fixture *f = *state;
    struct silence_set *other = silence_set_new((struct silence_options){0});
    struct silence s = make_silence(f, T0, T0 + 1000, new_matcher(MATCH_EQ, "a", "b")), t;

    s.id = STR("one");
    t = s;
    t.comment = STR("because");
    (void)silence_set_merge(f->set, &s, NOW(T0), &f->err);
    (void)silence_set_merge(f->set, &t, NOW(T0), &f->err);
    (void)silence_set_merge(other, &t, NOW(T0), &f->err);
    (void)silence_set_merge(other, &s, NOW(T0), &f->err);
    assert_true(silence_set_digest(f->set) == silence_set_digest(other));
    silence_set_free(other);
}

static void invalid_silence_from_a_peer_does_not_affect_others(void **state)
{
    struct fixture *f = *state;
    struct silence bad = make_silence(f, T0, T0 + 1000, new_matcher(MATCH_RE, "a", "\\Qfoo"));
    struct silence all = make_silence(f, T0, T0 + 1000, new_matcher(MATCH_EQ, "a", ""));

    put(f, make_silence(f, T0, T0 + 1000, new_matcher(MATCH_EQ, "a", "b")), T0);
    bad.id = STR("bad");
    all.id = STR("all");
    assert_int_equal(silence_set_merge(f->set, &all, NOW(T0), &f->err), SILENCE_INVALID);
    all.sets_n = 0;
    assert_int_equal(silence_set_merge(f->set, &all, NOW(T0), &f->err), SILENCE_INVALID);
    bad.sets[0].v[0].value = STR("(?<");
    assert_int_equal(silence_set_merge(f->set, &bad, NOW(T0), &f->err), SILENCE_INVALID);
    assert_int_equal(silence_set_stats(f->set, NOW(T0)).merge_invalid, 3);
    assert_null(silence_set_find(f->set, STR("bad")));
    assert_true(silence_set_mutes(f->set, single_label("a", "b"), NOW(T0)));
    assert_false(silence_set_mutes(f->set, single_label("c", "d"), NOW(T0)));
}

static void silence_with_several_matcher_sets_matches_once(void **state)
{
    struct fixture *f = *state;
    struct silence s = make_silence(f, T0, T0 + 1000, new_matcher(MATCH_EQ, "a", "b"));
    struct matchers sets[2] = {s.sets[0], {0}};
    const struct silence *const *hits;

    matchers_add(&sets[1], new_matcher(MATCH_RE, "a", "b|c"), f->a);
    s.sets = sets;
    s.sets_n = 2;
    put(f, s, T0);
    assert_int_equal(silence_set_match(f->set, single_label("a", "b"), NOW(T0), f->a, &hits), 1);
    assert_int_equal(silence_set_match(f->set, single_label("a", "c"), NOW(T0), f->a, &hits), 1);
    assert_int_equal(silence_set_match(f->set, single_label("a", "d"), NOW(T0), f->a, &hits), 0);
}

static void lists_are_sorted_and_filtered(void **state)
{
    struct fixture *f = *state;
    static const struct {
        int64_t starts, ends;
        const char *comment;
    } cases[] = {{1000, 9000, "p1000"}, {500, 9000, "p500"}, {0, 3000, "a3000"}, {0, 2000, "a2000"},
                 {0, 10, "e10"},        {0, 20, "e20"},      {0, 2000, "a2000b"}};
    struct matchers filter = {0};
    struct silence_query q = {.states = BIT(SILENCE_ACTIVE) | BIT(SILENCE_PENDING) |
                                        BIT(SILENCE_EXPIRED)};
    const struct silence *const *v;
    struct buf got;
    size_t n;

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct silence s = make_silence(f, T0 + cases[i].starts, T0 + cases[i].ends,
                                        new_matcher(MATCH_EQ, "a", i % 2 == 0 ? "even" : "odd"));

        s.comment = str_from(cases[i].comment);
        put(f, s, T0);
    }
    n = silence_set_query(f->set, &q, NOW(T0 + 100), f->a, &v);
    buf_init(&got, 0);
    for (size_t i = 0; i < n; i++)
        buf_add_fmt(&got, STR_FMT " ", STR_ARG(v[i]->comment));
    assert_str_eq(buf_str(&got), "a2000 a2000b a3000 p500 p1000 e20 e10 ");
    buf_clear(&got);
    matchers_add(&filter, new_matcher(MATCH_EQ, "a", "odd"), f->a);
    q.filter = &filter;
    assert_int_equal(silence_set_query(f->set, &q, NOW(T0 + 100), f->a, &v), 3);
    q.states = BIT(SILENCE_PENDING);
    assert_int_equal(silence_set_query(f->set, &q, NOW(T0 + 100), f->a, &v), 1);
    /* The filter must have the same operator as the silence's matcher. */
    filter.v[0].op = MATCH_RE;
    assert_int_equal(silence_set_query(f->set, &q, NOW(T0 + 100), f->a, &v), 0);
}

/* The expected sizes were calculated by hand from the protobuf definition of the record. */
static void size_equals_the_encoded_record_size(void **state)
{
    struct fixture *f = *state;
    struct silence s = make_silence(f, 1000, 2000, new_matcher(MATCH_EQ, "a", "b"));

    s.updated_wall_us = 3000000;
    s.expires_wall_ms = 4000;
    s.id = STR("i");
    s.created_by = s.comment = STR_EMPTY;
    /* The silence takes 25 bytes: 3 for the ID, 4 for each of three timestamps, and 10 for the
     * matcher set (2 + 2 + name 3 + pattern 3). Its tag and length add 2 bytes, and the expiry time
     * adds 4. */
    assert_int_equal(silence_wire_bytes(&s), 25 + 2 + 4);
    s.sets[0].v[0].op = MATCH_RE;
    assert_int_equal(silence_wire_bytes(&s), 27 + 2 + 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(state_depends_on_start_and_end_times),
        cmocka_unit_test_setup_teardown(error_messages_match_alertmanager, setup, teardown),
        cmocka_unit_test_setup_teardown(creation_clamps_the_start, setup, teardown),
        cmocka_unit_test_setup_teardown(active_silence_is_extended_in_place, setup, teardown),
        cmocka_unit_test_setup_teardown(changing_matchers_creates_a_new_silence, setup, teardown),
        cmocka_unit_test_setup_teardown(pending_silence_can_move_to_any_future_start, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(rejected_edit_leaves_the_silence_unchanged, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(expiring_sets_the_end_to_the_current_time, setup, teardown),
        cmocka_unit_test_setup_teardown(ticks_activate_expire_and_remove_silences, setup, teardown),
        cmocka_unit_test_setup_teardown(a_hidden_tombstone_lasts_until_the_latest_end, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_oldest_tombstone_is_dropped_at_the_limit, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_later_version_wins, setup, teardown),
        cmocka_unit_test_setup_teardown(versions_with_equal_timestamps_converge, setup, teardown),
        cmocka_unit_test_setup_teardown(invalid_silence_from_a_peer_does_not_affect_others, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(silence_with_several_matcher_sets_matches_once, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(lists_are_sorted_and_filtered, setup, teardown),
        cmocka_unit_test_setup_teardown(size_equals_the_encoded_record_size, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
