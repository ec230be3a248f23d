/* Tests that messages say what their alerts are about. */
#include "tests/lib/test.h"

#include "common/core/integrations/notice_alert_selection.h"
#include "common/core/page_text/alert_subject.h"
#include "common/core/page_text/page_wording.h"
#include "common/core/template/data.h"
#include "common/core/template/template.h"

#define CALL(name) "{{ template \"" name "\" . }}"
#define POD(name) \
    "instance=10.0.0.7:8080;job=kube-state-metrics;service=mon-kube-state-metrics;" \
    "namespace=shop;pod=" name ";uid=u-" name "|summary=Pod keeps crashing.;" \
    "description=shop/" name " restarted.;runbook=http://wiki/pods"
#define STATE_METRICS \
    "container=kube-state-metrics;endpoint=http;instance=10.0.0.7:8080;" \
    "job=kube-state-metrics;pod=mon-kube-state-metrics-5f7d-x2k8q;prometheus=mon/main;" \
    "service=mon-kube-state-metrics;namespace=shop"
#define VOLUME \
    "endpoint=https-metrics;instance=10.0.0.9:10250;job=kubelet;metrics_path=/metrics;" \
    "namespace=shop;node=w1;claim=pg-0;service=mon-kubelet"
#define VOLUME_LIST \
    "map[claim:pg-0 endpoint:https-metrics instance:10.0.0.9:10250 job:kubelet " \
    "metrics_path:/metrics namespace:shop node:w1 service:mon-kubelet]"
#define EIGHT_LABELS "a=v1;b=v2;c=v3;d=v4;e=v5;f=v6;g=v7;h=v8"

static struct labels parse_pairs(struct arena *a, struct str text)
{
    struct labels ret = {0};

    for (struct str pair, name; str_split(&text, ';', &pair) && str_split(&pair, '=', &name);)
        ret = labels_with(a, ret, name, pair);
    return ret;
}

/* Each line is an alert in the form "label=value;label=value|annotation=value". */
static struct notice parse_alerts(struct arena *a, const char *text)
{
    struct notice_alert *v = ARENA_ARRAY(a, struct notice_alert, 8);
    struct notice n = {.alerts = v};

    for (struct str rest = str_from(text), line, labels;
         str_split(&rest, '\n', &line) && str_split(&line, '|', &labels);)
        v[n.alerts_n++] = (struct notice_alert){.labels = parse_pairs(a, labels),
                                                .annotations = parse_pairs(a, line),
                                                .generator_url = STR("http://graph")};
    n.common_annotations = notice_common_annotations(v, n.alerts_n, a);
    return n;
}

static void the_subject_has_the_mentioned_and_the_distinguishing_values(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {POD("web-1"), "shop, web-1"},
        {POD("web-1") "\n" POD("web-2"), "shop: web-1, web-2"},
        {"a=db1;b=db;c=old;d=db10;e=x1|summary=db10, x1 and db1-old", "db10, x1"},
        {"a=wiki;b=http;c=q1;d=x1|message=See http://wiki/q1 about x1 q1", "x1, q1"},
        {"a=db1;b=x1;c=y1|summary=x1主机db1宕机", "x1, db1"},
        {"a=db1;b=db1|summary=db1", "db1"},
        {"a=v5;b=v4;c=v3;d=v2;e=v1|summary=v1 v2 v3 v4 v5", "v1, v2, v3, v4, v5"},
        {"gpu=1;paid=true|summary=Too hot (GPU: 1)", "gpu 1"},
        {"name=cron;state=failed|summary=A unit failed", "failed, cron"},
        {VOLUME "|summary=Full;description=LABELS = " VOLUME_LIST, "shop, w1, pg-0"},
        {"instance=[::1]:9;job=node;path=/a|description=map[instance:[::1]:9 job:node]",
         "[::1]:9, /a"},
        {"job=node;path=/a|description=map[job:node path:", "/a"},
        {STATE_METRICS ";deployment=cart|summary=Too few replicas", "shop, cart"},
        {STATE_METRICS ";pod=sql-exporter-0;container=sql|summary=Crash",
         "shop, sql-exporter-0, sql"},
        {STATE_METRICS "|summary=Down", "shop, kube-state-metrics"},
        {"instance=10.0.0.9:9100;job=node-exporter;namespace=mon;pod=node-exporter-x2k8q",
         "10.0.0.9:9100, mon"},
        {"instance=10.9.9.9:5432;job=probes;namespace=mon;pod=prober-1|summary=Failed",
         "mon, prober-1, 10.9.9.9:5432"},
        {"instance=10.0.0.5:8080;job=payments|summary=Down", "10.0.0.5:8080, payments"},
        {"instance=sw1;job=snmp-exporter;ifName=Gi0/1|summary=Link down", "sw1, Gi0/1"},
        {"instance=prod-metrics-01;disk=sda;path=/a|summary=sda /a", "sda, /a, prod-metrics-01"},
        {"namespace=shop;endpoint=/pay|summary=Slow", "shop, /pay"},
        {"sender=ups;dedup_key=4f1c;source=ups3|summary=On battery", "ups3"},
        {"alertname=TocsinTableFull;node=g1;what=rows|summary=Full", "g1"},
        {"alertname=QueueFull;a=shop;b=queue|summary=shop/queue is full", "shop, queue"},
        {"alertname=BackupFailed;kind=backup|summary=Job of kind backup", "backup"},
        {"severity=high;team=db|summary=db load is high", ""},
        {"instance=db1:9100|summary=db1 is down", "db1"},
        {"instance=db1:1|summary=db1\ninstance=db1:2|summary=db1", "db1:1, db1:2"},
        {"instance=db1:9100;env=prod|summary=Down", "db1:9100, prod"},
        {"instance=db1;job=node|summary=A node is down", "db1, node"},
        {"instance=sw1;port=Gi0/1|summary=Gi0/1 is down", "Gi0/1, sw1"},
        {"instance=db1:9100;state=failed|summary=A disk failed", "failed, db1:9100"},
        {"instance=monitor1;host=db1|summary=db1 is down", "db1, monitor1"},
        {"instance=kafka-exporter:9308;topic=orders|summary=orders is behind",
         "orders, kafka-exporter:9308"},
        {"queue=in;env=prod\nqueue=out;env=prod", "prod: in, out"},
        {"instance=db1;disk=/a|summary=/a\ninstance=db2;disk=/b|summary=/b", "/a db1, /b db2"},
        {"instance=192.0.2.1:9;disk=/a|summary=/a\ninstance=192.0.2.2:9;disk=/b|summary=/b",
         "/a 192.0.2.1:9, /b 192.0.2.2:9"},
        {"instance=db1;disk=/a\ninstance=db1;disk=/b", "db1: /a, /b"},
        {POD("web") "\n" POD("db") "\n" POD("c1") "\n" POD("c2") "\n" POD("c3"),
         "shop: web, db, c1, c2 and 1 more"},
        {"instance=db1;site=ams1\ninstance=db2;site=fra1", "db1 at ams1, db2 at fra1"},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct notice n = parse_alerts(a, cases[i][0]);

        assert_str_eq(alerts_subject(a, n.alerts, n.alerts_n, n.alerts_n, STR_EMPTY), cases[i][1]);
    }
}

static void shown_values_make_room_and_differing_values_take_precedence(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct notice n = parse_alerts(a, EIGHT_LABELS ";i=v9\n" EIGHT_LABELS ";i=v0");

    assert_str_eq(alert_subject(a, n.alerts, NULL, 0, STR("v2 v10")),
                  "v1, v3, v4, v5, v6, v7, v8, v9");
    assert_str_eq(alert_subject(a, n.alerts, n.alerts, 2, STR_EMPTY),
                  "v1, v2, v3, v4, v5, v6, v7, v9");
}

static void a_long_value_keeps_both_ends(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct notice n = parse_alerts(a, arena_fmt(a, "instance=a\t%0500d", 7).p);

    assert_str_eq(alert_subject(a, n.alerts, NULL, 0, STR_EMPTY),
                  arena_fmt(a, "a %048d..%050d", 0, 7).p);
}

static void a_title_names_an_exporter_only_if_it_may_be_the_problem(void **state UNUSED)
{
    static const char *const cases[][3] = {
        {POD("web-1"), "mon-kube-state-metrics", "shop, web-1"},
        {POD("web-1"), "prod, mon-kube-state-metrics", "prod, shop, web-1"},
        {POD("web-1"), "10.0.0.7:8080, kube-state-metrics, shop, web-1, mon-kube-state-metrics",
         "shop, web-1"},
        {STATE_METRICS ";deployment=cart|summary=Stuck", "mon-kube-state-metrics", "shop, cart"},
        {STATE_METRICS ";cluster=eu|summary=Down", "mon-kube-state-metrics",
         "mon-kube-state-metrics"},
        {"instance=exporter-metrics-1;path=/a|summary=/a", "exporter-metrics-1",
         "exporter-metrics-1"},
        {POD("web-1"), "checkout", "checkout"},
        {"service=db-exporter|summary=Down", "db-exporter", "db-exporter"},
        {"service=db-exporter;env=prod|summary=db-exporter in prod", "db-exporter", "db-exporter"},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_str_eq(
            alerts_detail(a, parse_alerts(a, cases[i][0]).alerts, 1, str_from(cases[i][1])),
            cases[i][2]);
}

static void a_summary_is_followed_by_the_values_that_it_lacks(void **state UNUSED)
{
    static const char *const cases[][2] = {
        {POD("web-1"), "Pod keeps crashing (namespace shop, pod web-1)."},
        {"rack=rack7;unit=ups|summary=ups failed;description=In rack7", "ups failed (rack7)"},
        {"instance=db1|summary=No response (ICMP).", "No response (ICMP): db1."},
        {"gpu=1|summary=Hot for 1 minute", "Hot for 1 minute (gpu 1)"},
        {"gpu=1|summary=Hot for 1 minute, GPU: 1", "Hot for 1 minute, GPU: 1"},
        {"path=/a|description=Full map[path:/a]", "Full map[path:/a] (path /a)"},
        {"instance=db1|description=db1 is down", "db1 is down"},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);
    const struct notice_page page = {.title = STR("Broken")};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct notice n = parse_alerts(a, cases[i][0]);

        n.page = &page;
        assert_str_eq(page_wording_of(a, &n).alerts[0].entry, cases[i][1]);
    }
}

static void the_subject_precedes_a_long_text(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct notice n = parse_alerts(a, arena_fmt(a, "instance=db1|description=%0700d on db1", 0).p);

    n.page = &(struct notice_page){.title = STR("Broken")};
    assert_str_eq(page_wording_of(a, &n).alerts[0].entry, arena_fmt(a, "db1: %0700d on db1", 0).p);
}

static void a_followup_lists_the_alerts_of_its_page_until_they_resolve(void **state UNUSED)
{
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct notice n = parse_alerts(a, "instance=db1\ninstance=db2\ninstance=db3");
    struct notice_page page = {.title = STR("Broken"), .event = NOTICE_ACKNOWLEDGED};

    n.page = &page;
    assert_int_equal(page_wording_of(a, &n).alerts_n, 3);
    page.event = NOTICE_REASSIGNED;
    assert_int_equal(page_wording_of(a, &n).alerts_n, 3);
    page.event = NOTICE_RESOLVED;
    assert_int_equal(page_wording_of(a, &n).alerts_n, 2);
}

static void messages_name_the_namespace_and_pods_instead_of_their_exporter(void **state UNUSED)
{
    static const struct {
        const char *text, *want;
        enum notice_event event;
        size_t new_alerts;
    } cases[] = {
        {CALL("twilio.default.text"),
         "Crash (shop)\nPod keeps crashing.\n2 alerts: web-1, web-2\n"
         "Severity: critical. Started 1 Jan 00:00 UTC. Step 1. Incident a1."},
        {CALL("twilio.default.speech"), "On-call alert. Crash. 2 alerts.\n\nThis affects shop.\n"
                                        "Pod keeps crashing.\n2 alerts: web-1, web-2."},
        {CALL("sms.default.text"), "Crash (shop): web-1, web-2. Pod keeps crashing."},
        {CALL("sms.default.text"), "Resolved: Crash (shop): web-1, web-2. Pod keeps crashing.",
         NOTICE_RESOLVED},
        {CALL("sms.default.text"),
         "Crash (shop): web-1. New since 1 Jan 01:00 UTC. Pod keeps crashing. "
         "1 earlier alert is still firing.",
         .new_alerts = 1},
        {CALL("pagerduty.default.description"),
         "Crash (shop) - Pod keeps crashing. (web-1, web-2)"},
        {"{{ with .Incident }}{{ .Detail }}|{{ .Subject }}|{{ .Description }}|{{ .RunbookURL }}|"
         "{{ .GraphURL }}{{ end }}",
         "mon-kube-state-metrics|shop: web-1, web-2|shop/web-1 restarted.|http://wiki/pods|"
         "http://graph"},
    };
    struct arena *a CLEARED_ARENA = arena_new(0);
    struct template_set *set = template_set_load(NULL, 0, NULL);
    struct notice n = parse_alerts(a, POD("web-1") "\n" POD("web-2"));
    struct notice_page page = {.incident = STR("a1"),
                               .title = STR("Crash"),
                               .detail = STR("mon-kube-state-metrics"),
                               .severity = STR("critical"),
                               .new_since_wall_ms = MS_PER_H};

    n.page = &page;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct str got = STR_EMPTY;
        struct err err = {0};

        page.event = cases[i].event;
        page.new_alerts = cases[i].new_alerts;
        assert_int_equal(template_execute(set, TEMPLATE_TEXT, str_from(cases[i].text),
                                          data_from_notice(a, &n, (struct labels){0}),
                                          &(struct template_env){0}, a, &got, &err),
                         0);
        assert_str_eq(got, cases[i].want);
    }
    page_set_listing(a, &page, n.alerts, 2, 2);
    assert_str_eq(page.listing.both, "shop: web-1, web-2");
    template_set_free(set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_subject_has_the_mentioned_and_the_distinguishing_values),
        cmocka_unit_test(shown_values_make_room_and_differing_values_take_precedence),
        cmocka_unit_test(a_long_value_keeps_both_ends),
        cmocka_unit_test(a_title_names_an_exporter_only_if_it_may_be_the_problem),
        cmocka_unit_test(a_summary_is_followed_by_the_values_that_it_lacks),
        cmocka_unit_test(the_subject_precedes_a_long_text),
        cmocka_unit_test(a_followup_lists_the_alerts_of_its_page_until_they_resolve),
        cmocka_unit_test(messages_name_the_namespace_and_pods_instead_of_their_exporter),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
