/* Tests the sets of firings and the Message facts. */
#define WRITES_FACTS
#include "common/core/escalation/facts/messages.h"

#include "common/base/rand.h"
#include "common/core/model/ack_link_key.h"
#include "tests/lib/test.h"

#define START INT64_C(1700000000000)

static struct firing firing(const char *stream, uint64_t alert, uint64_t first, uint64_t last,
                            int64_t starts_wall_ms)
{
    return (struct firing){stream, alert, {1, first}, {1, last}, starts_wall_ms, starts_wall_ms};
}

static void a_set_has_only_the_firings_of_its_episodes(void **state UNUSED)
{
    const struct firing named = firing("e1", 7, 5, 5, START);
    const struct {
        struct firing f;
        bool has;
    } cases[] = {
        {named, true},
        {firing("e1", 7, 3, 9, START + MS_PER_MIN), true},  /* The firing has had gaps. */
        {firing("e1", 7, 9, 9, START), false},              /* A new firing reuses startsAt. */
        {firing("e1", 8, 3, 9, START), false},              /* Another alert. */
        {firing("e2", 7, 1, 1, START), true},               /* Another edge's report. */
        {firing("e2", 7, 5, 5, START + MS_PER_MIN), false}, /* A later firing at that edge. */
        {firing("e2", 7, 5, 5, 0), false},
    };
    struct firing_set s = {0};

    assert_true(firing_set_add(&s, &named));
    assert_false(firing_set_add(&s, &named));
    for (size_t n = 0; n < ARRAY_SIZE(cases); n++)
        assert_int_equal(firing_set_has(&s, &cases[n].f), cases[n].has);
    firing_set_clear(&s);
}

static struct message_facts draw(struct rand *r)
{
    struct message_facts l = {0};

    for (uint64_t n = rand_below(r, 50); n > 0; n--) {
        char recipient[] = {(char)('a' + rand_below(r, 2)), '\0'};
        struct message_fact m = {.recipient = recipient,
                                 .sent_wall_ms = START,
                                 .gaps = (unsigned)rand_below(r, 2),
                                 .failed = rand_below(r, 4) == 0};
        struct awaited_result awaited = {"g1", 1, START};

        if (recipient[0] == 'b' && l.n > 0) /* All copies of a message are in the same series. */
            m.retry_series = l.v[l.n - 1].clock % 3;
        m.unconfirmed = !m.failed && rand_below(r, 2) == 0;
        m.awaited = m.unconfirmed && rand_below(r, 2) == 0 ? &awaited : NULL;
        for (uint64_t k = rand_below(r, 3); k > 0; k--) {
            struct firing f =
                rand_below(r, 2) ? firing("e1", k, k, k, START) : firing("e2", k, k, k, START - 3);

            (void)firing_set_add(&m.firings, &f);
        }
        if (rand_below(r, 4) == 0)
            stream_cursors_add_row(&m.firings.rows, STR("e3"), 1, n);
        message_facts_record(&l, &m);
        firing_set_clear(&m.firings);
    }
    return l;
}

static struct str encode(const struct message_facts *l, struct arena *a)
{
    struct buf b CLEARED = BUF_EMPTY;
    struct json_writer w;

    json_begin(&w, &b);
    message_facts_write(&w, l);
    return arena_str(a, json_end(&w));
}

static void merging_ignores_order_repetition_and_encoding(void **state UNUSED)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct message_facts parts[3], forward = {0}, backward = {0};
        struct rand r;

        rand_seed(&r, seed);
        for (size_t n = 0; n < ARRAY_SIZE(parts); n++) {
            parts[n] = draw(&r);
            (void)message_facts_merge(&forward, &parts[n]);
        }
        for (size_t n = ARRAY_SIZE(parts); n-- > 0;) {
            const struct json_view *o = NULL;

            assert_int_equal(json_view_parse_object(encode(&parts[n], a), a, &o, NULL), 0);
            message_facts_read(o, &backward);
            assert_false(message_facts_merge(&forward, &parts[n]));
            message_facts_clear(&parts[n]);
        }
        assert_true(forward.n <= MESSAGE_FACTS_MAX);
        assert_string_equal(encode(&forward, a).p, encode(&backward, a).p);
        message_facts_clear(&forward);
        message_facts_clear(&backward);
    }
}

static void a_link_names_its_message(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct now sent = {.wall_ms = START}, later = {.wall_ms = START + MS_PER_H};
    const struct str id = STR("0123456789abcdef01234567"), secret = STR("secret");
    struct str plain = ack_link_key(a, secret, id, STR("ann"), sent), user;
    struct str key = ack_link_name_message(a, plain, START);
    struct ack_link link;

    assert_true(ack_link_parse(
        STR("/"), arena_fmt(a, "i=" STR_FMT "." STR_FMT "&x=1", STR_ARG(id), STR_ARG(key)), &link));
    assert_int_equal(ack_link_check(a, secret, id, link.key, later, &user), ACK_LINK_VALID);
    assert_int_equal(ack_link_message(link.key, later), START);
    assert_int_equal(ack_link_message(key, (struct now){.wall_ms = START - MS_PER_H}), START);
    assert_int_equal(ack_link_message(plain, later), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_set_has_only_the_firings_of_its_episodes),
        cmocka_unit_test(merging_ignores_order_repetition_and_encoding),
        cmocka_unit_test(a_link_names_its_message),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
