/* Expected JSON for the notices from case_notice, as the webhook and similar integrations send
 * it. */
#pragma once

#define JSON_LABELS(n) \
    "{\"alertname\":\"HighLatency\",\"instance\":\"web-" n "\",\"service\":\"checkout\"," \
    "\"severity\":\"critical\"}"
#define JSON_COMMON_LABELS \
    "{\"alertname\":\"HighLatency\",\"service\":\"checkout\",\"severity\":\"critical\"}"
#define JSON_ANNOTATIONS(summary) \
    "{\"runbook_url\":\"https://runbooks.example.org/latency\",\"summary\":\"" summary "\"}"
#define JSON_ALERT(status, n, ends, fp, summary) \
    "{\"status\":\"" status "\",\"labels\":" JSON_LABELS(n) ",\"annotations\":" JSON_ANNOTATIONS( \
        summary) ",\"startsAt\":\"2026-01-01T00:00:0" n "Z\",\"endsAt\":\"" ends "\"," \
                 "\"generatorURL\":\"http://" \
                 "prometheus.example.org/" \
                 "graph?g0.expr=latency\"," \
                 "\"fingerprint\":\"" fp "\"}"
#define JSON_FIRES(n, fp, summary) JSON_ALERT("firing", n, "0001-01-01T00:00:00Z", fp, summary)
#define JSON_FIRING(summary) JSON_FIRES("1", "6bb710ed11b2b558", summary)
#define JSON_RESOLVED(n, fp) \
    JSON_ALERT("resolved", n, "2026-01-01T00:05:00Z", fp, "Latency is high")
#define JSON_RESOLVED_1 JSON_RESOLVED("1", "6bb710ed11b2b558")
#define JSON_RESOLVED_2 JSON_RESOLVED("2", "85f15ddb216eb399")
#define JSON_BARE \
    "{\"status\":\"firing\",\"labels\":{\"alertname\":\"Bare\"},\"annotations\":{}," \
    "\"startsAt\":\"2026-01-01T00:00:00Z\",\"endsAt\":\"0001-01-01T00:00:00Z\"," \
    "\"generatorURL\":\"\",\"fingerprint\":\"adc400b8c371a698\"}"
/* The summary of CASE_UNICODE. */
#define JSON_UNICODE_SUMMARY "延迟 过高 🔥 e\xcc\x81 \\ufffd \\u003cb\\u003e\\u0026\\\"'"

#define JSON_NOTICE(version, status, alerts, group, labels, annotations, truncated) \
    "{\"receiver\":\"team\",\"status\":\"" status "\",\"alerts\":[" alerts "]," \
    "\"notification_reason\":\"first notification\",\"groupLabels\":{\"alertname\":\"" group \
    "\"},\"commonLabels\":" labels ",\"commonAnnotations\":" annotations ",\"routeLabels\":{}," \
    "\"externalURL\":\"http://am.example.org\",\"version\":\"" version "\"," \
    "\"groupKey\":\"{}:{alertname=\\\"HighLatency\\\"}\",\"truncatedAlerts\":" truncated "}\n"
