/* Tests what the API reports about sites with which no global node is in contact. */
#include "tests/unit/global/cluster_pair.h"

#define CONFIG \
    "cluster: {secret_file: key}\n" \
    "globals: [{name: g1, url: 'https://g1:9193'}, {name: g2, url: 'https://g2:9193'}]\n" \
    "receivers: [{name: sms, webhook_configs: [{url: 'http://sms/'}]}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: sms}], delay: 1h}]}]\n" \
    "teams: [{name: root, escalation_policy: p}]\n"
#define WITH_URL ",\"standby\":true,\"standby_url\":\"https://e1.fra1:9093\""
#define URLS "\"urls\":[\"https://e1.fra1:9093\"]"

static void run(struct cluster_pair *p, int seconds)
{
    while (seconds-- > 0) {
        pair_run(p, MS_PER_S);
        deliver_all(&p->v[0]);
        deliver_all(&p->v[1]);
    }
}

static void send_heartbeat(struct world *w, const char *fields)
{
    char body[1024];

    (void)snprintf(body, sizeof(body),
                   "{\"v\":1,\"stream\":\"" UUID_A "\",\"epoch\":1," PROTOCOL_MEMBER "%s}", fields);
    (void)world_post(w, fra_e1, "heartbeats", body);
}

/* Opens an incident at a site whose edge sends `fields` in its heartbeats. */
static struct cluster_pair *setup(const char *fields)
{
    struct cluster_pair *p = pair_new(CONFIG, NULL);

    for (int n = 0; n < 4; n++) {
        run(p, 10);
        send_heartbeat(&p->v[0], fields);
        send_heartbeat(&p->v[1], fields);
    }
    PAIR_SEND_ALERT(p, .seq = 1, .name = "DiskFull");
    run(p, 1);
    return p;
}

static const char *incident_json(struct world *w)
{
    return world_answer(w, incident_request(w, incident_first(global_of_world(w)), "", ""))->body;
}

static void a_site_is_reported_from_its_first_missed_heartbeat(void **state)
{
    struct cluster_pair *p = setup(WITH_URL);
    struct world *w = &p->v[0];

    (void)state;
    run(p, 12);
    assert_null(strstr(incident_json(w), "\"unreachable\""));
    run(p, 3);
    assert_contains(incident_json(w),
                    "\"unreachable\":{\"sites\":[\"fra1\"],\"may_page\":true,\"message\":\"Site "
                    "fra1 is unreachable, so its edges may still page");
    assert_contains(incident_json(w), URLS);
    world_restart(w);
    assert_contains(incident_json(w), URLS);
    send_heartbeat(w, WITH_URL);
    assert_null(strstr(incident_json(w), "\"unreachable\""));
    pair_free(p);
}

static void a_site_that_another_node_reaches_is_not_reported(void **state)
{
    struct cluster_pair *p = setup(WITH_URL);

    (void)state;
    for (int n = 0; n < 12; n++) {
        send_heartbeat(&p->v[1], WITH_URL);
        run(p, 10);
        if (n > 0)
            assert_null(strstr(incident_json(&p->v[0]), "\"unreachable\""));
    }
    run(p, 10);
    assert_contains(incident_json(&p->v[0]), URLS);
    pair_free(p);
}

static void an_edge_without_a_usable_address_may_still_page(void **state)
{
    const char *const fields[] = {"", ",\"standby\":true,\"standby_url\":\"javascript:alert(1)\""};

    (void)state;
    for (size_t n = 0; n < ARRAY_SIZE(fields); n++) {
        struct cluster_pair *p = setup(fields[n]);

        run(p, 15);
        assert_contains(incident_json(&p->v[0]), "\"may_page\":true");
        assert_contains(incident_json(&p->v[0]), "\"urls\":[]");
        pair_free(p);
    }
}

static void an_edge_without_standby_steps_does_not_page(void **state)
{
    struct cluster_pair *p = setup(",\"standby\":false");

    (void)state;
    run(p, 15);
    world_restart(&p->v[0]);
    assert_contains(incident_json(&p->v[0]),
                    "\"may_page\":false,\"message\":\"Site fra1 is unreachable, so its alerts may "
                    "be out of date.\"");
    pair_free(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_site_is_reported_from_its_first_missed_heartbeat),
        cmocka_unit_test(a_site_that_another_node_reaches_is_not_reported),
        cmocka_unit_test(an_edge_without_a_usable_address_may_still_page),
        cmocka_unit_test(an_edge_without_standby_steps_does_not_page),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
