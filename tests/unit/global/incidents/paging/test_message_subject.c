/* Tests what messages say about suppressed alerts (M9) and about alerts that only expired (M1). */
#include "common/core/model/forward_wait.h"
#include "global/core/incidents/paging/message_subject.h"
#include "tests/unit/global/incident_world.h"

#define HOOK "http://hook/"
#define SHORT "http://short/"
#define TEXT "http://text/"
#define WEBHOOKS(digest) \
    "receivers:\n" \
    "- name: all\n" \
    "  digest: " digest "\n" \
    "  webhook_configs:\n" \
    "  - {url: '" HOOK "'}\n" \
    "  - {url: '" SHORT "', max_alerts: 2}\n" \
    "  - {url: '" TEXT \
    "', payload: {text: '{{ .Status }} {{ template \"twilio.default.text\" . }}'}}\n"
#define CONFIG(digest) \
    WEBHOOKS(digest) \
    "teams: [{name: root, escalation_policy: p}]\n" \
    "escalation_policies: [{name: p, steps: [{notify: [{receiver: all}], delay: " \
    "1h}]}]\n" \
    "rules: [{name: services, by: [service]}]\n"

enum edge { FRA, FRA_PEER, AMS, EDGES };

struct reported_row {
    enum edge at;
    unsigned host;
    const char *name, *service, *description, *suppressed;
    const char *ended; /* The reason of a resolve. */
};

static uint64_t seqs[EDGES], episodes[EDGES][64];

static void start(struct world *w, const char *config)
{
    memset(seqs, 0, sizeof(seqs));
    world_init_config(w, "g1", config);
}

static void report(struct world *w, struct reported_row r)
{
    const struct peer peers[] = {fra_e1, fra_e2, ams_e1};
    const char *const uuids[] = {UUID_A, UUID_B, UUID_C};
    uint64_t seq = ++seqs[r.at];
    char row[1024];

    if (r.ended == NULL)
        episodes[r.at][r.host] = seq;
    (void)snprintf(
        row, sizeof(row),
        "{\"seq\":%lu,\"kind\":\"episode\",\"fp\":\"%016x\",\"episode\":%lu,\"state\":\"%s\","
        "\"reason\":\"%s\",\"suppressed\":\"%s\",\"labels\":{\"alertname\":\"%s\","
        "\"host\":\"db%u\",\"service\":\"%s\",\"severity\":\"critical\"},"
        "\"annotations\":{\"summary\":\"No "
        "response\",\"description\":\"%s\"},\"starts_at_ms\":%ld,\"ends_at_ms\":%ld,"
        "\"first_seen_ms\":1}",
        seq, r.host, episodes[r.at][r.host], r.ended != NULL ? "resolved" : "firing",
        r.ended != NULL ? r.ended : "open", r.suppressed != NULL ? r.suppressed : "",
        r.name != NULL ? r.name : "Down", r.host, r.service != NULL ? r.service : "db",
        r.description != NULL ? r.description : "", r.host * MS_PER_MIN, w->now.wall_ms);
    assert_answer(w,
                  world_batch(w, peers[r.at], uuids[r.at], 1, "backlog", false, seq, seq, row, ""),
                  200, "");
}

#define REPORT(w, ...) report((w), (struct reported_row){__VA_ARGS__})
#define SILENCED .suppressed = "silence:1"

static void run_with_status(struct world *w, int seconds, int status)
{
    for (int n = 0; n < seconds; n++) {
        grant(w, fra_e1, UUID_A);
        grant(w, ams_e1, UUID_C);
        advance(w, MS_PER_S);
        for (size_t k = 0; k < w->sent.n; k++) {
            if (!w->sent.v[k].done && !w->sent.v[k].cancelled)
                deliver(w, k, SEND_ANSWERED, status);
        }
    }
}

static void run(struct world *w, int seconds)
{
    run_with_status(w, seconds, 200);
}

static size_t occurrences(const char *text, const char *part)
{
    size_t n = 0;

    for (; (text = strstr(text, part)) != NULL; text++)
        n++;
    return n;
}

static void a_page_only_counts_the_suppressed_alerts(void **state UNUSED)
{
    struct world w;

    start(&w, CONFIG("false"));
    for (unsigned host = 1; host <= 40; host++)
        REPORT(&w, AMS, host, "Reboot", SILENCED);
    REPORT(&w, FRA, 41);
    run(&w, 2);
    assert_contains(last_to(&w, TEXT), "root: Down (db) at fra1\\nNo response (db41)\\n"
                                       "40 other alerts are firing but suppressed.\\n");
    assert_contains(last_to(&w, HOOK), "\"affected_sites\":[\"ams1\",\"fra1\"]");
    assert_contains(last_to(&w, HOOK), "\"suppressed_alerts\":40");
    assert_contains(last_to(&w, HOOK), "\"truncatedAlerts\":11");
    assert_int_equal(occurrences(last_to(&w, HOOK), "\"suppressed\":true"), 29);
    assert_contains(last_to(&w, SHORT), "db41");
    assert_contains(last_to(&w, SHORT), "\"truncatedAlerts\":39");
    world_clear(&w);
}

static void a_page_leads_with_the_unanswered_alerts_and_their_sites(void **state UNUSED)
{
    struct world w;

    start(&w, CONFIG("false"));
    REPORT(&w, AMS, 1);
    run(&w, 2);
    (void)incident_request(&w, newest(&w), "ack", "{}");
    REPORT(&w, FRA, 2);
    run(&w, 40);
    assert_contains(last_to(&w, TEXT),
                    "at fra1, ams1\\nNo response\\nNew since 1 Jan 00:02 UTC: db2 at fra1\\n"
                    "1 earlier alert is still firing.\\n");
    assert_contains(last_to(&w, HOOK), "db1");
    world_clear(&w);
}

static void a_page_after_an_unanswered_run_says_which_alerts_are_new(void **state UNUSED)
{
    struct world w;

    start(&w, WEBHOOKS("false") "teams:\n"
                                "- {name: root, escalation_policy: p}\n"
                                "- {name: db, escalation_policy: once, owns: [service=db]}\n"
                                "escalation_policies:\n"
                                "- {name: p, steps: [{notify: [{receiver: all}], delay: 1h}]}\n"
                                "- {name: once, on_exhausted: stop, steps: [{notify: [{receiver: "
                                "all}], delay: 1m}]}\n");
    REPORT(&w, FRA, 1);
    run(&w, 70);
    REPORT(&w, FRA, 3);
    REPORT(&w, FRA, 2);
    run(&w, 40);
    assert_contains(last_to(&w, TEXT), "New since 1 Jan 00:02 UTC: db3, db2\\n1 earlier alert is");
    world_clear(&w);
}

static void only_the_webhook_keeps_an_exporter_as_the_detail(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct world w;

    start(&w, CONFIG("false"));
    REPORT(&w, FRA, 1, .service = "sql-exporter", .description = "db1 is down");
    run(&w, 2);
    assert_contains(last_to(&w, TEXT), "Down (db1) at fra1\\nNo response\\n");
    assert_contains(last_to(&w, HOOK), "\"detail\":\"sql-exporter\"");
    assert_str_eq(incident_shown_title(newest(&w), a), "Down (db1)");
    world_clear(&w);
}

static void a_digest_names_the_hosts_of_each_incident(void **state UNUSED)
{
    struct world w;

    start(&w, CONFIG("true"));
    REPORT(&w, FRA, 1, .service = "first");
    run(&w, 2);
    REPORT(&w, FRA, 2, .service = "web");
    for (unsigned host = 3; host <= 8; host++)
        REPORT(&w, FRA, host);
    run(&w, 70);
    assert_contains(last_to(&w, TEXT), "- Down (web, db2) at fra1\\n");
    assert_contains(last_to(&w, TEXT), "- Down (db: db3, db4, db5, db6 and 2 more) at fra1\\n");
    assert_contains(last_to(&w, TEXT), "Still unacknowledged: Down (first, db1)");
    world_clear(&w);
}

static void an_alert_is_named_unless_every_edge_suppresses_it(void **state UNUSED)
{
    struct world w;

    start(&w, CONFIG("false"));
    REPORT(&w, FRA, 1, SILENCED);
    REPORT(&w, FRA_PEER, 1);
    REPORT(&w, FRA, 2, .suppressed = FORWARD_WAIT_CAUSE);
    run(&w, 2);
    assert_contains(last_to(&w, TEXT), "2 alerts: db1, db2");
    assert_null(strstr(last_to(&w, HOOK), "suppressed"));
    world_clear(&w);
}

static void a_requested_page_names_suppressed_alerts_if_there_are_no_others(void **state UNUSED)
{
    struct world w;

    start(&w, CONFIG("false"));
    REPORT(&w, AMS, 1, SILENCED);
    REPORT(&w, AMS, 2, SILENCED);
    run(&w, 2);
    (void)incident_request(&w, newest(&w), "escalate", "{}");
    run(&w, 2);
    assert_contains(last_to(&w, TEXT), "at ams1\\nNo response\\n2 alerts: db1, db2");
    assert_int_equal(occurrences(last_to(&w, HOOK), "\"suppressed\":true"), 2);
    assert_null(strstr(last_to(&w, HOOK), "suppressed_alerts"));
    world_clear(&w);
}

static void a_resolved_notification_only_counts_the_suppressed_alerts(void **state UNUSED)
{
    for (int is_late = 0; is_late < 2; is_late++) {
        struct world w;

        start(&w, CONFIG("false"));
        for (unsigned host = 1; host <= 3; host++)
            REPORT(&w, AMS, host, "Reboot", SILENCED);
        REPORT(&w, FRA, 4);
        run(&w, 2);
        REPORT(&w, AMS, 3, "Reboot", .ended = "timeout");
        REPORT(&w, FRA, 4, .ended = "explicit");
        /* The receiver is down until the suppressed alerts have moved to the next generation. */
        run_with_status(&w, is_late ? 400 : 0, 503);
        run(&w, 120);
        assert_int_equal(count(&w), 1 + is_late);
        assert_contains(last_to(&w, TEXT), "Resolved: Down (db) at fra1\\nNo response (db4)\\n"
                                           "2 other alerts are firing but suppressed.\\n");
        assert_contains(last_to(&w, HOOK), "\"suppressed_alerts\":2");
        assert_contains(last_to(&w, HOOK), "\"truncatedAlerts\":0");
        assert_null(strstr(last_to(&w, HOOK), "Reboot"));
        world_clear(&w);
    }
}

static void a_resolved_notification_says_which_alerts_only_expired(void **state UNUSED)
{
    static const struct {
        const char *first, *second, *second_at_peer, *text;
        size_t expired;
    } cases[] = {
        {"timeout", "timeout", "timeout",
         "No longer reported: Down (db) at fra1\\nNo response\\n2 alerts: db1, db2\\n"
         "The sender stopped reporting these alerts, so the problem may persist.",
         2},
        {"explicit", "timeout", "timeout",
         "Resolved: Down (db) at fra1\\nNo response\\n2 alerts: db2, db1\\n"
         "The sender stopped reporting 1 of these alerts, so the problem may persist.",
         1},
        {"explicit", "timeout", "explicit",
         "Resolved: Down (db) at fra1\\nNo response\\n2 alerts: db1, db2\\nSeverity", 0},
    };

    for (size_t n = 0; n < ARRAY_SIZE(cases); n++) {
        struct world w;

        start(&w, CONFIG("false"));
        REPORT(&w, FRA, 1);
        REPORT(&w, FRA, 2);
        REPORT(&w, FRA_PEER, 2);
        run(&w, 2);
        REPORT(&w, FRA, 1, .ended = cases[n].first);
        REPORT(&w, FRA, 2, .ended = cases[n].second);
        REPORT(&w, FRA_PEER, 2, .ended = cases[n].second_at_peer);
        world_restart(&w);
        run(&w, 30);
        assert_contains(last_to(&w, TEXT), cases[n].text);
        assert_contains(last_to(&w, HOOK), "\"reason\":\"resolved\"");
        assert_int_equal(occurrences(last_to(&w, HOOK), "\"expired\":true"), cases[n].expired);
        world_clear(&w);
    }
}

static void a_digest_counts_suppressed_and_expired_alerts(void **state UNUSED)
{
    static const char *const services[] = {"a", "b", "c", "d"};
    struct world w;

    start(&w, CONFIG("true"));
    REPORT(&w, AMS, 9, "Reboot", "d", SILENCED);
    for (unsigned n = 0; n < ARRAY_SIZE(services); n++) {
        REPORT(&w, FRA, n + 1, .service = services[n]);
        run(&w, 1);
    }
    run(&w, 180);
    assert_contains(last_to(&w, TEXT), "- Down (d, db4) at fra1 (and 1 suppressed)\\n");
    assert_null(strstr(last_to(&w, TEXT), "ams1"));
    assert_null(strstr(last_to(&w, HOOK), "db9"));
    for (unsigned n = 0; n < 3; n++)
        REPORT(&w, FRA, n + 1, .service = services[n], .ended = "timeout");
    run(&w, 180);
    assert_contains(last_to(&w, TEXT), " no longer reported)\\n");
    assert_contains(last_to(&w, TEXT), "at fra1: its sender stopped reporting\\n");
    world_clear(&w);
}

static void a_page_only_counts_the_sites_that_have_recovered(void **state UNUSED)
{
    static const char *const ends[] = {"explicit", "timeout"};

    for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
        struct world w;

        start(&w, CONFIG("false"));
        REPORT(&w, AMS, 1);
        REPORT(&w, FRA, 2);
        run(&w, 3);
        REPORT(&w, AMS, 1, .ended = ends[i]);
        run(&w, 3600);
        assert_contains(last_to(&w, TEXT), i == 0 ? "Down (db) at fra1\\n" : "at fra1, ams1\\n");
        assert_int_equal(occurrences(last_to(&w, TEXT), "\\n1 other site has recovered.\\n"),
                         i == 0);
        assert_contains(last_to(&w, HOOK), "\"affected_sites\":[\"ams1\",\"fra1\"]");
        REPORT(&w, FRA, 2, .ended = "explicit");
        run(&w, 20);
        assert_contains(last_to(&w, TEXT), "Resolved: Down (db) at ams1, fra1\\n");
        world_clear(&w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_only_counts_the_suppressed_alerts),
        cmocka_unit_test(a_page_leads_with_the_unanswered_alerts_and_their_sites),
        cmocka_unit_test(a_page_after_an_unanswered_run_says_which_alerts_are_new),
        cmocka_unit_test(only_the_webhook_keeps_an_exporter_as_the_detail),
        cmocka_unit_test(a_digest_names_the_hosts_of_each_incident),
        cmocka_unit_test(an_alert_is_named_unless_every_edge_suppresses_it),
        cmocka_unit_test(a_requested_page_names_suppressed_alerts_if_there_are_no_others),
        cmocka_unit_test(a_resolved_notification_only_counts_the_suppressed_alerts),
        cmocka_unit_test(a_resolved_notification_says_which_alerts_only_expired),
        cmocka_unit_test(a_digest_counts_suppressed_and_expired_alerts),
        cmocka_unit_test(a_page_only_counts_the_sites_that_have_recovered),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
