/* Tests that the API's view of an incident matches the incident's actual state. */
#include "tests/unit/global/incident_world.h"

static const char *show(struct world *w)
{
    uint64_t request = incident_request(w, newest(w), "", "");

    assert_int_equal(world_status(w, request), 200);
    return world_answer(w, request)->body;
}

static size_t occurrences(const char *text, const char *part)
{
    size_t n = 0;

    for (; (text = strstr(text, part)) != NULL; text++)
        n++;
    return n;
}

static void a_silenced_incident_keeps_its_severity(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1, .suppressed = "silence:1");
    assert_non_null(strstr(show(&w), "\"severity\":\"critical\",\"team\":\"plat\",\"generation\""));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved", .suppressed = "silence:1");
    assert_null(strstr(show(&w), "\"severity\":\"none\""));
    world_clear(&w);
}

static void the_second_edge_of_a_site_is_a_duplicate(void **state)
{
    struct world w;
    const char *text;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 2, .fp = 2);
    text = show(&w);
    assert_int_equal(occurrences(text, "\"fingerprint\""), 3);
    assert_int_equal(occurrences(text, "\"duplicate\":true"), 1);

    /* The unsuppressed report represents the alert, and the silenced one is the duplicate. */
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1");
    text = show(&w);
    assert_int_equal(occurrences(text, "\"duplicate\":true"), 1);
    assert_non_null(strstr(text, "\"suppressed\":\"silence:1\",\"duplicate\":true"));
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silenced_incident_keeps_its_severity),
        cmocka_unit_test(the_second_edge_of_a_site_is_a_duplicate),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
