/* Fuzzes the sender protocols. The input is a path, a newline and a body. Every trigger must
 * produce a record that a peer accepts. */
#include "tests/fuzz/fuzz.h"

#include "edge/core/senders/protocols/body_repair.h"
#include "edge/core/senders/protocols/opsgenie.h"
#include "edge/core/senders/record_codec.h"

static const struct label team = {STR_INIT("team"), STR_INIT("storage")};
static const struct label mapped = {STR_INIT("team"), STR_INIT("{{ slice .host.name 1 }}")};
static const struct sender_mapping mapping = {
    .action = STR_INIT("{{ if .ok }}resolve{{ else }}trigger{{ end }}"),
    .dedup_key = STR_INIT("{{ .id }}"),
    .summary = STR_INIT("{{ . }} {{ toJson . }}"),
    .labels = {&mapped, 1},
    .annotations = {&mapped, 1}};
static const struct sender_config sender = {.name = STR_INIT("tool"),
                                            .labels = {&team, 1},
                                            .default_severity = STR_INIT("critical"),
                                            .mapping = &mapping};

static void check_trigger(const struct sender_event *ev, struct arena *a)
{
    struct alert_strings alert = sender_event_alert(ev, &sender, a);
    struct named_record r = {sender.name, sender_alert_id(sender.name, ev->dedup_key, a)}, copy;
    struct buf b CLEARED = BUF_EMPTY;
    struct now now = {0};

    assert(str_eq(labels_get(alert.labels, team.name), team.value));
    record_trigger(&r.record, &(struct record_author){.run = 1}, record_content_encode(&alert, a),
                   labels_fingerprint(alert.labels), 0, now);
    record_encode(&b, &r, RECORD_FOR_PEER, now);
    assert(record_decode(buf_str(&b), RECORD_FOR_PEER, now, a, &copy, NULL) == 0);
    assert(record_eq(&r.record, &copy.record) && copy.record.v[0].fp == r.record.v[0].fp);
    record_clear(&r.record);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct sender_protocol *const protocols[] = {
        &protocol_pagerduty_v2, &protocol_pagerduty_change, &protocol_pagerduty_v1,
        &protocol_opsgenie,     &protocol_opsgenie_ping,    &protocol_grafana,
        &protocol_json};
    struct str text = fuzz_text(data, size), path = str_sub(text, 0, str_find_char(text, '\n'));
    struct engine_request http = {.method = STR("POST"),
                                  .path = path,
                                  .query = STR("identifierType=alias"),
                                  .body = str_sub(text, path.n, text.n)};
    struct opsgenie_request_status status;
    struct arena *scratch CLEARED_ARENA = arena_new(0);

    /* The parsers only shorten a body that is larger than any fuzzed input. */
    if (size % 2 == 1)
        (void)!sender_body_repair(http.body, http.body.n - 1, STR("alerts"), scratch, &http.body);
    assert(!opsgenie_request_id_read(path, &status) || sender_alert_id_valid(status.alert_id));
    for (size_t i = 0; i < ARRAY_SIZE(protocols); i++) {
        struct arena *a CLEARED_ARENA = arena_new(0);
        struct sender_request q = {
            .protocol = protocols[i], .http = &http, .arena = a, .sender = &sender};

        if (sender_request_parse(&q, &(struct sender_configs){0}) != SENDER_ACCEPTED) {
            assert(q.err.text[0] != '\0');
            continue;
        }
        for (size_t k = 0; k < q.events_n; k++) {
            if (q.events[k].action == SENDER_TRIGGER)
                check_trigger(&q.events[k], a);
        }
    }
    return 0;
}
