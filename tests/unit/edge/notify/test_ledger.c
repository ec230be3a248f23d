/* Tests the informational ledger rows, which explain later what happened but do not affect any
 * decision. */
#include "tests/unit/edge/uplink_world.h"

static void assert_row(struct world *w, enum ledger_verdict verdict, const char *cause,
                       const char *target, const char *node)
{
    const struct driver_ledger *l = driver_ledger_last(&w->d, verdict);

    if (l == NULL)
        fail_msg("no row %s", ledger_verdict_name(verdict));
    assert_string_equal(l->cause.p, cause);
    assert_string_equal(l->target.p, target);
    assert_string_equal(l->node.p, node);
}

static void ledger_records_duty_holder_receipts_and_rejections(void **state)
{
    struct world w;

    (void)state;
    setup(&w, FED);
    assert_row(&w, LEDGER_CONFIG, "start", "", "");
    run(&w, MS_PER_MIN);
    assert_row(&w, LEDGER_DUTY_HOLDER, "", "", "g1");
    assert_int_equal(driver_ledger_count(&w.d, LEDGER_DUTY_HOLDER), 1);
    assert_int_equal(post(&w, 0, 3, true), 200);
    run(&w, 100);
    assert_row(&w, LEDGER_RECEIPTED, "", "", "g1");
    assert_int_equal(driver_ledger_last(&w.d, LEDGER_RECEIPTED)->firing_n, 3);
    w.g[0].batch_status = 422;
    w.g[0].batch_body = "{\"error\":\"unknown_kind\",\"seq\":4}";
    w.g[0].rejected_row = "\"instance\":\"7\"";
    assert_int_equal(post(&w, 7, 1, true), 200);
    run(&w, 100);
    assert_row(&w, LEDGER_ROW_REJECTED, "unknown_kind", "", "g1");
    w.g[0].mode = FAKE_UNREACHABLE;
    run(&w, 2 * MS_PER_MIN);
    assert_row(&w, LEDGER_DUTY_HOLDER, "", "", "");
    teardown(&w);
}

static void ledger_records_silence_changes_and_their_author(void **state)
{
    static const char body[] =
        "{%s\"matchers\":[{\"name\":\"a\",\"value\":\"%s\",\"isRegex\":false}],"
        "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"%s\","
        "\"createdBy\":\"ann\",\"comment\":\"disks\"}";
    char text[400], id[80], path[100];
    const struct driver_ledger *l;
    struct world w;

    (void)state;
    setup(&w, FED);
    (void)snprintf(text, sizeof(text), body, "", "b", "2026-01-02T00:00:00Z");
    assert_int_equal(edge_call_api(&w.d, "POST", "/api/v2/silences", "", text)->status, 200);
    assert_row(&w, LEDGER_SILENCE, "made", "ann", "");
    l = driver_ledger_last(&w.d, LEDGER_SILENCE);
    (void)snprintf(id, sizeof(id), "\"id\":\"%s\",", l->what.p);
    (void)snprintf(path, sizeof(path), "/api/v2/silence/%s", l->what.p);
    (void)snprintf(text, sizeof(text), body, id, "b", "2026-01-03T00:00:00Z");
    assert_int_equal(edge_call_api(&w.d, "POST", "/api/v2/silences", "", text)->status, 200);
    assert_row(&w, LEDGER_SILENCE, "changed", "ann", "");
    assert_int_equal(edge_call_api(&w.d, "DELETE", path, "", "")->status, 200);
    assert_row(&w, LEDGER_SILENCE, "expired", "", "");
    teardown(&w);
}

static void ledger_records_why_an_alert_was_rejected(void **state)
{
    struct world w;

    (void)state;
    edge_setup_options.alertname_limit = 1;
    setup(&w, FED);
    edge_setup_options.alertname_limit = 0;
    assert_int_equal(edge_post(&w.d, "[{\"labels\":{}}]"), 400);
    assert_row(&w, LEDGER_REJECTED, "at least one label pair required", "", "");
    assert_int_equal(edge_post(&w.d, "[{\"labels\":{\"alertname\":\"A\",\"n\":\"1\"}},"
                                     "{\"labels\":{\"alertname\":\"A\",\"n\":\"2\"}}]"),
                     200);
    assert_row(&w, LEDGER_REJECTED,
               "too many alerts with the same alertname (--alerts.per-alertname-limit)", "", "");
    assert_string_equal(driver_ledger_last(&w.d, LEDGER_REJECTED)->what.p,
                        "{\"labels\":{\"alertname\":\"A\",\"n\":\"2\"}}");
    teardown(&w);
}

/* The first attempt may have been delivered even though its response was lost. */
static void ledger_marks_a_possible_duplicate_notification(void **state)
{
    const struct driver_ledger *l;
    struct world w;

    (void)state;
    setup(&w, FED);
    assert_int_equal(edge_post(&w.d, "[{\"labels\":{\"alertname\":\"A\"}}]"), 200);
    driver_advance(&w.d, 2 * MS_PER_S);
    driver_deliver_full(&w.d, &(struct engine_delivery){.send_id = driver_open_send(&w.d, 0)->id,
                                                        .outcome = SEND_AMBIGUOUS,
                                                        .retry_after_ms = -1});
    driver_advance(&w.d, 5 * MS_PER_S);
    driver_deliver(&w.d, driver_open_send(&w.d, driver_open_sends(&w.d) - 1)->id, 200);
    l = driver_ledger_last(&w.d, LEDGER_NOTIFIED);
    assert_non_null(l);
    assert_string_equal(l->reason.p, "lost_answer");
    assert_int_equal(l->tries, 2);
    teardown(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ledger_records_duty_holder_receipts_and_rejections),
        cmocka_unit_test(ledger_records_silence_changes_and_their_author),
        cmocka_unit_test(ledger_records_why_an_alert_was_rejected),
        cmocka_unit_test(ledger_marks_a_possible_duplicate_notification),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
