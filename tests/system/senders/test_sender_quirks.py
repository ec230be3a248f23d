"""Unusual requests from real tools have their effect, or are rejected in the vendor's format."""

import functools
import json
from urllib.parse import quote

import pytest
from sender_world import SenderEdge, event, key, sender

MAPPING = {"action": "{{ .action }}", "dedup_key": "job-{{ .id }}",
           "summary": '{{ range .lines }}{{ if match "fa[i]l" (or $.text .) }}{{ . }}{{ end }}{{ end }}'}
DETAILS = {"deep": functools.reduce(lambda inner, _: {"next": [inner]}, range(100), "]"), "nan": [float("nan"), float("-inf")],
           "long": "é\\" * 300_000, "wide": [{"n": n} for n in range(60_000)]}


@pytest.fixture
def edge(tmp_path):
    with SenderEdge(tmp_path, {"senders": [sender("tool", mapping=MAPPING), sender("other")]}) as running:
        yield running


def test_unusual_details_are_truncated(edge):
    for name, value in DETAILS.items():
        details = {"host": "db1", "value": value}
        body = dict(reversed(event("trigger", f"v2-{name}", custom_details=details).items()))
        assert edge.call("/v2/enqueue", body)[0] == 202
        assert edge.call("/generic/2010-04-15/create_event.json", {"details": details, "service_key": key("tool"), "event_type": "trigger",
                                                                   "description": "Down"})[0] == 200
        assert edge.call("/v2/alerts", {"details": details, "message": "Down"})[0] == 202
        assert edge.call("/webhooks/grafana", {"alerts": [{"annotations": details, "status": "firing", "labels": {"n": name}}]})[0] == 200
    assert [a["annotations"]["host"] for a in edge.alerts()] == ["db1"] * 4 * len(DETAILS)


def test_an_unreadable_body_with_a_valid_key_raises_the_alarm(edge):
    assert edge.ask("POST", "/v2/enqueue", json.dumps(event("trigger", "cut"))[:-9].encode())[0] == 400
    [alarm] = edge.call("/api/v2/alerts?filter=alertname%3DTocsinTriggerRejected")[1]
    assert alarm["labels"]["sender"] == "tool"


def test_an_alias_can_be_any_text(edge):
    for alias in ("disk /", "https://example.org/", "/", "a/close", "requests/1", "90%2F", "two\nlines"):
        path = f"/v2/alerts/{quote(alias, safe='')}?identifierType=alias"
        assert edge.call("/v2/alerts", {"alias": alias, "message": "Down"})[0] == 202
        assert edge.call(path)[1]["data"]["alias"] == alias
        assert edge.call(path, method="DELETE")[0] == 202 and not edge.alerts()


def test_the_key_can_be_in_the_path(edge):
    body = event("trigger", "a") | {"routing_key": None}
    assert edge.call("/integration/wrong/enqueue", body)[1]["errors"] == ["Invalid routing key"]
    assert edge.call(f"/integration/{key('tool')}/enqueue", body)[0] == 202 and edge.alerts()
    assert edge.call(f"/integration/{key('tool')}/enqueue", {"event_type": "resolve", "incident_key": "a"})[0] == 202
    assert not edge.alerts() and key("tool") not in edge.log


def test_a_sender_lists_its_own_open_alerts(edge):
    for alias, name in (("a", "tool"), ("b c", "tool"), ("d", "other")):
        edge.call("/v2/alerts", {"alias": alias, "message": "Down"}, name)
    for query, aliases in (("", ["b c", "a"]), ("offset=1", ["a"]), ("limit=1", ["b c"]),
                           ("query=" + quote('status: open AND alias="b c"'), ["b c"])):
        assert [a["alias"] for a in edge.call("/v2/alerts?" + query)[1]["data"]] == aliases
    assert edge.call("/v2/alerts?query=tag:db")[0] == 422


def test_a_request_that_can_have_no_effect_is_rejected(edge):
    edge.call("/v2/alerts", {"alias": "open", "message": "Down"})
    for method, path, status in (("POST", "open/snooze", 422), ("POST", "open/assign", 405), ("PUT", "gone/message", 422)):
        response = edge.call(f"/v2/alerts/{path}?identifierType=alias", {"message": "New"}, method=method)
        assert (response[0], set(response[1])) == (status, {"message", "took", "requestId"})


def test_equal_numbers_are_equal_keys(edge):
    for action, number in (("trigger", 12345678.0), ("resolve", 12345678)):
        assert edge.call("/webhooks/json", {"action": action, "id": number})[1]["dedup_keys"] == ["job-12345678"]


def test_a_mapping_finds_its_fields_among_many_others(edge):
    body = {"id": 7, **{f"{letter}{n}": n for n in range(50) for letter in "zea"}, "action": "trigger"}
    assert edge.call("/webhooks/json", body)[1]["dedup_keys"] == ["job-7"]


def test_scanned_bytes_count_toward_the_limit_of_a_mapping(edge):
    body = {"action": "trigger", "id": 1, "lines": ["everything is fine"] * 20_000 + ["failed"]}
    assert edge.call("/webhooks/json", body)[0] == 200
    assert edge.alerts()[0]["annotations"]["summary"] == "failed"
    assert edge.call("/webhooks/json", body | {"text": "x" * 100_000})[0] == 200
    assert "execution steps" in edge.alerts()[0]["annotations"]["mapping_error"]
