/* Tests the exchange of mirrors with a node of release 0.4.0, which drops the facts. */
#include "tests/unit/global/incident_world.h"

#include "common/core/escalation/reopen.h"

static const struct mirror *mirror_of(struct world *w)
{
    return mirror_find(global_of_world(w), str_from(w->options.node), incident_id(newest(w)));
}

static void drop_facts(struct json_object *o)
{
    static const char *const keys[] = {"messages", "gaps",     "notified_gap", "gap_end_ms",
                                       "gap_rows", "episodes", "message_at_ms"};

    for (size_t n = 0; n < ARRAY_SIZE(keys); n++)
        json_object_object_del(o, keys[n]);
}

/* Delivers the mirror of `from` as an older node with the name `origin` would have written it. */
static void relay_without_facts(struct world *from, struct world *to, const char *origin)
{
    static uint64_t version;
    struct json_object *o = NULL;

    assert_int_equal(json_parse_object(mirror_body(mirror_of(from), from->arena), &o, NULL), 0);
    drop_facts(o);
    JSON_EACH (json_object_object_get(o, "acks"), it)
        drop_facts(it.o);
    relay_mirror_body(to, origin, ++version, newest(from)->id,
                      json_object_to_json_string_ext(o, JSON_C_TO_STRING_PLAIN));
    json_object_put(o);
}

/* An acknowledged alert returns after a short gap. */
static void setup(struct world *w)
{
    world_init_config(w, "g1", TWO_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1);
    deliver_all(w);
    (void)incident_request(w, newest(w), "ack", "");
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    advance_with_duty(w, fra_e1, UUID_A, RESOLVED_DELAY_MS - MS_PER_S);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 3, .episode = 3, .starts_ms = w->now.wall_ms);
    assert_int_equal(newest(w)->facts.shared.ends.gaps, 1);
}

static void the_echo_of_an_older_node_adds_nothing(void **state UNUSED)
{
    struct world w;
    uint64_t version;

    setup(&w);
    version = mirror_of(&w)->ver;
    relay_without_facts(&w, &w, "g2");
    assert_non_null(mirror_find(global_of_world(&w), STR("g2"), incident_id(newest(&w))));
    assert_int_equal(mirror_of(&w)->ver, version);
    assert_int_equal(newest(&w)->facts.shared.ends.gaps, 1);
    world_clear(&w);
}

static void an_older_mirror_brings_its_ack_and_its_gap(void **state UNUSED)
{
    struct world a, b;

    setup(&a);
    world_init_config(&b, "g2", TWO_NODE_CONFIG);
    b.now.wall_ms = a.now.wall_ms;
    SEND_ALERT(&b, fra_e1, UUID_A, .seq = 3, .live = true, .episode = 3,
               .starts_ms = a.now.wall_ms);
    for (int n = 0; n < 2; n++) {
        relay_without_facts(&a, &b, "g1");
        assert_int_equal(newest(&b)->facts.shared.ends.gaps, 1);
        assert_int_equal(newest(&b)->facts.shared.new_alerts.n, 0);
        assert_true(newest(&b)->facts.shared.acks.v[0].outlived &&
                    !newest(&b)->facts.shared.acks.v[0].lapsed);
    }
    world_clear(&a);
    world_clear(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_echo_of_an_older_node_adds_nothing),
        cmocka_unit_test(an_older_mirror_brings_its_ack_and_its_gap),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
