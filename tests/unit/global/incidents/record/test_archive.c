/* Tests when an incident is archived, and that late messages still find it. */
#include "tests/unit/global/phone_world.h"

#include "common/core/notify/digest.h"
#include "global/core/incidents/record/digest_members.h"

#define CONFIG(window) \
    PHONE_RECEIVERS \
    "reopen_window: " window "\n" \
    "users: [{name: ann, contacts: {phone: '" ANN "'}, notify: [{receiver: sms}]}]\n" \
    "teams: [{name: root, escalation_policy: sre}]\n" \
    "escalation_policies: [{name: sre, steps: [{notify: [{user: ann}], delay: 30m}]}]\n"

static const char *const names[] = {"", "First", "Second", "Third"};
static uint64_t last_seq;

static void run_minutes(struct world *w, int minutes)
{
    for (int n = 0; n < 12 * minutes; n++) {
        deliver_all(w);
        advance_with_duty(w, fra_e1, UUID_A, 5 * MS_PER_S);
    }
}

static void set_state(struct world *w, uint64_t fp, const char *state)
{
    last_seq++;
    SEND_ALERT(w, fra_e1, UUID_A, .seq = last_seq, .fp = fp, .name = names[fp], .state = state);
}

static void setup(struct world *w, uint64_t incidents)
{
    last_seq = 0;
    world_init_config(w, "g1", CONFIG("2m"));
    grant(w, fra_e1, UUID_A);
    for (uint64_t fp = 1; fp <= incidents; fp++)
        set_state(w, fp, "firing");
    run_minutes(w, 1);
}

static void archive_all(struct world *w)
{
    for (uint64_t fp = 1; fp <= count(w); fp++)
        set_state(w, fp, "resolved");
    run_minutes(w, 3);
    assert_null(active_first(global_of_world(w)));
}

static void an_incident_is_active_while_it_can_reopen(void **state UNUSED)
{
    struct world w;

    setup(&w, 1);
    set_state(&w, 1, "resolved");
    run_minutes(&w, 1);
    assert_ptr_equal(active_first(global_of_world(&w)), newest(&w));
    run_minutes(&w, 2);
    assert_null(active_first(global_of_world(&w)));
    w.config_text = CONFIG("10m");
    world_step(&w,
               &(struct engine_input){.kind = ENGINE_CONFIG, .global_config = world_config(&w)});
    assert_ptr_equal(active_first(global_of_world(&w)), newest(&w));
    world_clear(&w);
}

static void a_change_activates_an_incident_in_the_order_of_age(void **state UNUSED)
{
    struct world w;
    struct global *g;

    setup(&w, 3);
    archive_all(&w);
    g = global_of_world(&w);
    incident_changed(g, incident_last(g));
    incident_changed(g, incident_first(g));
    assert_ptr_equal(active_first(g), incident_first(g));
    assert_ptr_equal(active_next(active_first(g)), incident_last(g));
    tick(&w);
    assert_null(active_first(g));
    world_clear(&w);
}

static void late_replies_find_the_incident_after_a_restart(void **state UNUSED)
{
    char prefix[7];
    struct world w;

    setup(&w, 1);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "Acknowledged");
    archive_all(&w);
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    assert_null(active_first(global_of_world(&w)));
    str_copy(prefix, sizeof(prefix), str_sub(incident_id(newest(&w)), 0, 6));
    assert_ptr_equal(incident_find(global_of_world(&w), str_from(prefix)), newest(&w));
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "First: this reply has already");
    assert_answer(&w, TEXT(&w, ANN, SM("2"), "1"), 200, "already resolved");
    assert_answer(&w, TEXT(&w, ANN, SM("3"), prefix), 200, "already resolved");
    world_clear(&w);
}

static void an_unanswered_archived_page_makes_a_reply_ambiguous(void **state UNUSED)
{
    struct world w;

    setup(&w, 1);
    archive_all(&w);
    set_state(&w, 2, "firing");
    run_minutes(&w, 1);
    assert_answer(&w, TEXT(&w, ANN, SM("1"), "1"), 200, "could refer to another message");
    world_clear(&w);
}

static void a_digest_keeps_its_archived_incidents(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct digest_members before, after;
    struct world w;
    uint64_t id;

    setup(&w, 3);
    id = newest(&w)->digests.v[0].id;
    before = digest_members_find(global_of_world(&w), id, a);
    archive_all(&w);
    after = digest_members_find(global_of_world(&w), id, a);
    assert_true(before.n >= 2);
    assert_int_equal(after.n, before.n);
    assert_memory_equal(after.v, before.v, before.n * sizeof(struct incident *));
    assert_answer(&w, TEXT(&w, ANN, SM("1"), arena_fmt(a, "%u", digest_code(id)).p), 200,
                  "resolved");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_incident_is_active_while_it_can_reopen),
        cmocka_unit_test(a_change_activates_an_incident_in_the_order_of_age),
        cmocka_unit_test(late_replies_find_the_incident_after_a_restart),
        cmocka_unit_test(an_unanswered_archived_page_makes_a_reply_ambiguous),
        cmocka_unit_test(a_digest_keeps_its_archived_incidents),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
