/* Tests that what a node keeps about the past stays bounded. */
#include "tests/unit/global/incident_world.h"

#define INCIDENTS 20

/* Opens and resolves one incident every ten minutes. */
static void setup(struct world *w)
{
    world_init_config(w, "g1", ONE_NODE_CONFIG);
    grant(w, fra_e1, UUID_A);
    for (uint64_t n = 1; n <= INCIDENTS; n++) {
        char name[16];

        (void)snprintf(name, sizeof(name), "A%lu", n);
        SEND_ALERT(w, fra_e1, UUID_A, .seq = 2 * n - 1, .fp = n, .name = name);
        SEND_ALERT(w, fra_e1, UUID_A, .seq = 2 * n, .fp = n, .name = name, .state = "resolved");
        deliver_all(w);
        advance_with_duty(w, fra_e1, UUID_A, 10 * MS_PER_MIN);
    }
}

/* Lowers the limit, and returns the effective retention in the warning that follows, or "". */
static struct str lower_limit(struct world *w, size_t limit)
{
    struct engine_input in = {.kind = ENGINE_TICK, .now = w->now};
    struct str logged = STR("");
    struct engine_output o;

    global_of_world(w)->context.limits.incidents_max = limit;
    o = engine_step(w->engine, &in, w->arena);
    world_record_output(w, &o);
    assert_int_equal(count(w), limit);
    for (size_t i = 0; i < o.logs_n; i++) {
        for (size_t k = 0; k < o.logs[i].kv_n; k++) {
            if (strcmp(o.logs[i].kv[k].key, "effective_retention") == 0)
                logged = o.logs[i].kv[k].s;
        }
    }
    return logged;
}

static void assert_retention(struct world *w, int64_t ms)
{
    char line[80];

    (void)snprintf(line, sizeof(line), "\ntocsin_global_incident_retention_seconds %ld\n",
                   ms / MS_PER_S);
    assert_answer(w, web(w, "GET", "/metrics", "", ""), 200, line);
}

static void the_retention_metric_reflects_evictions(void **state)
{
    int64_t stopped_ms;
    struct world w;

    (void)state;
    setup(&w);
    assert_retention(&w, 720 * MS_PER_H);
    (void)lower_limit(&w, 11);
    assert_retention(&w, 2 * MS_PER_H);
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    assert_retention(&w, 3 * MS_PER_H);
    stopped_ms = w.now.wall_ms;
    world_restart(&w);
    assert_retention(&w, 3 * MS_PER_H + w.now.wall_ms - stopped_ms);
    world_clear(&w);
}

static void the_warning_is_logged_once_an_hour(void **state)
{
    struct world w;

    (void)state;
    setup(&w);
    assert_true(str_eq(lower_limit(&w, INCIDENTS - 1), STR("3h20m")));
    assert_true(str_eq(lower_limit(&w, INCIDENTS - 2), STR("")));
    advance_with_duty(&w, fra_e1, UUID_A, MS_PER_H);
    assert_true(str_eq(lower_limit(&w, INCIDENTS - 3), STR("4h")));
    world_clear(&w);
}

static void an_evicted_id_is_not_reused_after_a_restart(void **state UNUSED)
{
    struct world w;

    setup(&w);
    (void)lower_limit(&w, INCIDENTS - 2);
    world_commit(&w);
    world_restart(&w);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2 * INCIDENTS + 1, .fp = 1, .episode = 2, .name = "A1");
    assert_int_equal(newest(&w)->generation, 2);
    advance_with_duty(&w, fra_e1, UUID_A, 25 * MS_PER_H);
    assert_int_equal(dedup_count(global_of_world(&w)), count(&w));
    world_clear(&w);
}

/* Leaves the newest incident resolved, and the table over its limit. */
static struct incident *resolve_at_the_limit(struct world *w)
{
    world_init_config(w, "g1",
                      "receivers: [{name: sre, webhook_configs: [{url: 'http://sre/'}]}]\n"
                      "teams: [{name: root, escalation_policy: sre}]\n"
                      "escalation_policies: [{name: sre, steps: [{notify: [{receiver: sre}]}]}]\n");
    global_of_world(w)->context.limits.incidents_max = 1;
    grant(w, fra_e1, UUID_A);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 1, .fp = 1, .name = "Stays");
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 2, .fp = 2);
    deliver_all(w);
    (void)incident_action_as(w, "alice", "ack");
    deliver_all(w);
    SEND_ALERT(w, fra_e1, UUID_A, .seq = 3, .fp = 2, .state = "resolved");
    assert_int_equal(count(w), 2);
    return newest(w);
}

static void an_incident_that_can_reopen_is_not_evicted(void **state UNUSED)
{
    struct world w;
    const struct incident *i = resolve_at_the_limit(&w);

    advance(&w, 3 * MS_PER_S);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 4, .fp = 2, .episode = 2);
    assert_true(incident_acked(i));
    world_clear(&w);
}

static void an_eviction_waits_for_the_resolved_notification(void **state UNUSED)
{
    char id[INCIDENT_ID_N + 1];
    struct world w;

    str_copy(id, sizeof(id), incident_id(resolve_at_the_limit(&w)));
    advance_with_duty(&w, fra_e1, UUID_A, 21 * MS_PER_MIN);
    assert_true(incident_exists(global_of_world(&w), str_from(id)));
    for (int minutes = 0; minutes < 15; minutes++) {
        deliver_all(&w);
        advance_with_duty(&w, fra_e1, UUID_A, MS_PER_MIN);
    }
    assert_false(incident_exists(global_of_world(&w), str_from(id)));
    world_clear(&w);
}

static void send_pod(struct world *w, uint64_t *seq, uint64_t fp, bool resolves)
{
    uint64_t episode = ++*seq;

    SEND_ALERT(w, fra_e1, UUID_A, .seq = episode, .episode = episode, .fp = fp,
               .starts_ms = w->now.wall_ms);
    if (resolves)
        SEND_ALERT(w, fra_e1, UUID_A, .seq = ++*seq, .episode = episode, .fp = fp,
                   .state = "resolved");
}

static const struct mirror *mirror_of(struct world *w, const struct incident *i)
{
    return mirror_find(global_of_world(w), STR("g1"), incident_id(i));
}

static void resolved_alerts_leave_an_open_incident_after_the_retention(void **state)
{
    enum { PODS = 1100 }; /* More than one batch. */
    struct incident *i;
    uint64_t seq = 0;
    struct world w;
    size_t pages;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG "retention: 1h\n");
    grant(&w, fra_e1, UUID_A);
    for (uint64_t fp = 1; fp <= PODS; fp++)
        send_pod(&w, &seq, fp, fp > 1);
    deliver_all(&w);
    i = newest(&w);
    advance_with_duty(&w, fra_e1, UUID_A, 55 * MS_PER_MIN);
    (void)incident_request(&w, i, "ack", "");
    assert_int_equal(i->reports_n, PODS);
    send_pod(&w, &seq, PODS + 1, true);
    pages = i->facts.messages.n;
    advance_with_duty(&w, fra_e1, UUID_A, 16 * MS_PER_MIN);
    assert_int_equal(i->reports_n, 2);
    assert_true(incident_acked(i));
    assert_int_equal(i->facts.messages.n, pages);
    world_restart(&w);
    assert_int_equal(report_count(global_of_world(&w)), 2);
    world_clear(&w);
}

static void repeated_acks_keep_the_mirror_small(void **state)
{
    enum { ALERTS = 50, ACKS = 30 };
    uint64_t seq = 0;
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    for (uint64_t fp = 1; fp < ALERTS + ACKS; fp++) {
        send_pod(&w, &seq, fp, false);
        if (fp >= ALERTS)
            (void)incident_request(&w, newest(&w), "ack", "");
    }
    assert_int_equal(newest(&w)->facts.shared.acks.n, ACKS);
    assert_contains(mirror_of(&w, newest(&w))->body.p, "\"log\":");
    assert_in_range(mirror_of(&w, newest(&w))->body.n, 1, MIRROR_BODY_MAX / 4);
    world_restart(&w);
    assert_true(incident_acked(newest(&w)));
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 0);
    send_pod(&w, &seq, ALERTS + ACKS, false);
    assert_int_equal(newest(&w)->facts.shared.new_alerts.n, 1);
    world_clear(&w);
}

/* This fails if the dictionary in mirror_body.c no longer resembles a mirror. */
static void the_mirror_of_a_resolved_incident_takes_half_its_size(void **state)
{
    const struct mirror *m;
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    world_restart(&w);
    m = mirror_of(&w, newest(&w));
    assert_in_range(m->compressed->n, 1, mirror_body_size(m) / 2);
    assert_contains(mirror_body(m, w.arena).p, newest(&w)->dedup_key);
    world_clear(&w);
}

static void the_mirror_of_a_peer_keeps_only_its_differences(void **state)
{
    const struct mirror *other;
    struct world w;
    struct str body;

    (void)state;
    world_init_config(&w, "g1", TWO_NODE_CONFIG);
    grant(&w, fra_e1, UUID_A);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    deliver_all(&w);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .state = "resolved");
    body = mirror_body(mirror_of(&w, newest(&w)), w.arena);
    body.p = xstrdup(body.p);
    relay_mirror_body(&w, "g2", 1, newest(&w)->id, body.p);
    (void)incident_request(&w, newest(&w), "note", "{\"comment\":\"Replaced the disk\"}");
    assert_false(mirror_body_equals(mirror_of(&w, newest(&w)), body));
    other = mirror_other_of(world_global(&w), incident_id(newest(&w)));
    assert_ptr_equal(other->compressed->base, mirror_of(&w, newest(&w))->compressed);
    assert_in_range(other->compressed->n, 1, body.n / 8);
    assert_true(mirror_body_equals(other, body));
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 3, .episode = 3);
    assert_null(mirror_of(&w, newest(&w))->compressed);
    assert_true(mirror_body_equals(other, body));
    free(unconst(body.p));
    world_clear(&w);
}

static void edges_share_the_strings_of_an_alert_while_they_agree(void **state)
{
    struct world w;

    (void)state;
    world_init_config(&w, "g1", ONE_NODE_CONFIG);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 1);
    SEND_ALERT(&w, fra_e2, UUID_B, .seq = 1);
    assert_ptr_equal(world_report(&w, UUID_A, 1)->texts, world_report(&w, UUID_B, 1)->texts);
    SEND_ALERT(&w, fra_e1, UUID_A, .seq = 2, .suppressed = "silence:1b9c");
    assert_str_eq(world_report(&w, UUID_A, 1)->s.suppressed, "silence:1b9c");
    assert_str_eq(world_report(&w, UUID_B, 1)->s.suppressed, "");
    assert_str_eq(report_site(world_report(&w, UUID_B, 1)), "fra1");
    world_clear(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_retention_metric_reflects_evictions),
        cmocka_unit_test(the_warning_is_logged_once_an_hour),
        cmocka_unit_test(an_evicted_id_is_not_reused_after_a_restart),
        cmocka_unit_test(an_incident_that_can_reopen_is_not_evicted),
        cmocka_unit_test(an_eviction_waits_for_the_resolved_notification),
        cmocka_unit_test(resolved_alerts_leave_an_open_incident_after_the_retention),
        cmocka_unit_test(repeated_acks_keep_the_mirror_small),
        cmocka_unit_test(the_mirror_of_a_resolved_incident_takes_half_its_size),
        cmocka_unit_test(the_mirror_of_a_peer_keeps_only_its_differences),
        cmocka_unit_test(edges_share_the_strings_of_an_alert_while_they_agree),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
