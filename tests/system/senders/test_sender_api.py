"""The sender protocols, their errors and the tocsinctl commands, at one edge."""

import base64
import json
import re
import urllib.parse

import pytest
import yaml
from cluster import wait_for
from sender_world import PATIENCE_S, ROOT, SenderEdge, event, key, key_hash, sender, tocsinctl

V1, V2 = "/generic/2010-04-15/create_event.json", "/v2/enqueue"
MAPPING = {"events": "data.checks", "action": "{{ if .ok }}resolve{{ else }}trigger{{ end }}", "dedup_key": "check-{{ .id }}",
           "summary": "{{ .text }}", "labels": {"team": "{{ .team }}", "host": "{{ toUpper .host }}"}}
CONFIG = {"senders": [sender("tool", labels={"team": "storage"}, severities={"info": "info", "p5": "info"}, mapping=MAPPING),
                      sender("other"), sender("slow", max_events_per_minute=1), sender("small", max_open_alerts=1)],
          "heartbeats": [{"name": "backup", "matchers": ['sender="tool"', 'heartbeat="Nightly backup"'], "every": "1h"}]}


@pytest.fixture
def edge(tmp_path):
    with SenderEdge(tmp_path, CONFIG) as started:
        yield started
    assert "7" * 20 not in started.log, "a key is in the log"


def any_event(name, dedup_key):
    """Returns a trigger that is valid in every protocol."""
    return event("trigger", dedup_key, name) | {
        "service_key": key(name), "event_type": "trigger", "incident_key": dedup_key, "description": "Down", "message": "Down",
        "alias": dedup_key, "alerts": [{"status": "firing", "labels": {"alertname": "Down"}, "fingerprint": dedup_key}]}


@pytest.mark.parametrize(("path", "field", "statuses"), [
    (V2, "errors", (202, 400, 400, 429)), (V1, "errors", (200, 400, 400, 403)),
    ("/v2/alerts/", "message", (202, 401, 422, 429)), ("/webhooks/grafana", "error", (200, 401, 400, 429))])
def test_errors_have_the_format_of_the_protocol(edge, path, field, statuses):
    accepted, unknown, invalid, limited = statuses

    def send(name, dedup_key, **more):
        status, body = edge.call(path, any_event(name, dedup_key) | more, name)
        assert status == accepted or body[field]
        return status

    assert send("nobody", "a") == unknown
    assert send("tool", "a", payload=[], description="", message=" ", alerts=[7]) == invalid
    assert send("tool", "a" * 1025) == invalid
    broken = edge.send("POST", path, '{"routing_key": ' + key("tool"), {"Authorization": f"Bearer {key('tool')}"})
    assert broken.status == 400 and json.loads(broken.body)[field]
    assert edge.call(path, any_event("tool", "a"), method="PUT")[0] == 405
    assert edge.alerts() == []
    assert [a["labels"] for a in edge.call("/api/v2/alerts")[1] if a["labels"]["severity"] == "critical"] == [
        {"alertname": "TocsinTriggerRejected", "sender": "tool", "severity": "critical", "team": "storage"}]
    for name in ("slow", "small"):
        assert [send(name, "a"), send(name, "b")] == [accepted, limited]
        assert edge.call(V2, event("resolve", "a", name))[0] == 202
    assert send("small", "b") == accepted and len(edge.alerts()) == 1
    assert send("tool", "large", padding="x" * (4 << 20)) == accepted and len(edge.alerts()) == 2


def test_a_reopened_alert_keeps_only_its_name(edge):
    edge.call(V2, event("trigger", "moves", source="staging"))
    [first] = edge.alerts()
    edge.call(V2, event("resolve", "moves"))
    edge.call(V2, event("trigger", "moves", source="production", summary="Another text"))
    assert [alert["labels"] for alert in edge.alerts()] == [first["labels"] | {"source": "production"}]


def test_a_repeated_trigger_updates_its_alert(edge):
    dedup_key = edge.call(V2, event("trigger", None))[1]["dedup_key"]
    [first] = edge.alerts()
    assert first["labels"]["severity"] == "critical"
    edge.call(V2, event("trigger", dedup_key, summary="{{ worse }}", source="db2", custom_details={"free space": {"gb": 1}}))
    assert edge.call(V2, event("acknowledge", dedup_key))[0] == 202
    [second] = edge.alerts()
    assert (second["labels"], second["startsAt"]) == (first["labels"], first["startsAt"])
    assert second["annotations"] == {"summary": "{{ worse }}", "free_space": '{"gb":1}', "sender_severity": "error"}
    edge.call(V2, event("trigger", dedup_key, severity="info"))
    assert [alert["labels"] for alert in edge.alerts()] == [first["labels"]]
    assert edge.call(V1, {"service_key": key("tool"), "event_type": "resolve", "incident_key": dedup_key}) == (
        200, {"status": "success", "message": "Event processed", "incident_key": dedup_key})
    assert edge.alerts() == []


@pytest.mark.parametrize("alias", ["https://db1/a b?ü%/", "requests/close"])
def test_only_its_own_sender_resolves_an_alert(edge, alias):
    request_id = edge.call("/v2/alerts", {"message": "Down", "alias": alias})[1]["requestId"]
    alert_id = edge.call(f"/v2/alerts/requests/{request_id}")[1]["data"]["alertId"]
    by_alias = f"/v2/alerts/{urllib.parse.quote(alias, safe='')}/close?identifierType=alias"
    for path in (by_alias, f"/v2/alerts/{alert_id}/close"):
        assert edge.call(path, {}, "other")[0] == 202
    assert [edge.call(f"/v2/alerts/{alert_id}", name=name)[0] for name in ("tool", "other", "nobody")] == [200, 404, 401]
    assert len(edge.alerts()) == 1
    assert edge.call(by_alias, {})[0] == 202
    edge.call(f"/v2/alerts/{alert_id}/message", {"message": "Late"}, method="PUT")
    assert edge.alerts() == []


def test_grafana_cannot_override_the_labels_of_its_key(edge):
    alerts = [{"status": "firing", "labels": {"alertname": "Slow", "instance": name, "team": "x", "sender": "other", "dedup_key": "x"},
               "annotations": {"summary": "Slow"}, "endsAt": "0001-01-01T00:00:00Z", "fingerprint": name} for name in "ab"]
    assert edge.call("/webhooks/grafana", {"alerts": alerts}) == (200, {"dedup_keys": ["a", "b"]})
    edge.call("/webhooks/grafana", {"alerts": [alerts[0] | {"status": "resolved"}], "truncatedAlerts": 1})
    assert [alert["labels"] for alert in edge.alerts()] == [
        {"alertname": "Slow", "instance": "b", "team": "storage", "sender": "tool", "dedup_key": "b", "severity": "critical"}]


def test_tocsinctl_shows_what_the_mapping_produces(edge):
    sample = {"data": {"checks": [{"id": 12345678901, "text": "No backup", "host": "db1", "team": "x"}]}}
    [shown] = yaml.safe_load(tocsinctl("sender", "test", "tool", "--federation.config", edge.file, stdin=json.dumps(sample)).stdout)
    assert edge.call("/webhooks/json", sample) == (200, {"dedup_keys": ["check-12345678901"]})
    assert [alert["labels"] for alert in edge.alerts()] == [shown["labels"]] and shown["labels"]["host"] == "DB1"
    assert "would reject" in tocsinctl("sender", "test", "tool", "--federation.config", edge.file, stdin="{}").stderr
    assert edge.call("/webhooks/json", sample, "other")[0] == 400
    # Events with missing fields still page, and are not merged.
    edge.call("/webhooks/json", {"data": {"checks": [{"id": 12345678901, "ok": True}, {}, {}]}})
    assert [list(alert["annotations"]) for alert in edge.alerts()] == [["mapping_error"]] * 2


@pytest.mark.parametrize(("condition", "expected"), [
    ("gt .v 90", {"90.5", "91"}), ("le .v 90.5", {"89.5", "90", "90.0", "90.5"}), ("eq .v 90", {"90", "90.0"}),
])
def test_a_mapping_compares_integers_with_decimals(condition, expected, tmp_path):
    mapping = {"action": "{{ if " + condition + " }}trigger{{ else }}ignore{{ end }}", "dedup_key": "{{ .id }}", "summary": "Full"}
    with SenderEdge(tmp_path, {"senders": [sender("tool", mapping=mapping)]}) as edge:
        assert edge.call("/webhooks/json", [{"id": str(v), "v": v} for v in (89.5, 90, 90.0, 90.5, 91)])[0] == 200
        assert {alert["labels"]["dedup_key"] for alert in edge.alerts()} == expected


def test_the_mapping_in_the_guide_has_the_output_that_it_shows(tmp_path):
    section = (ROOT / "docs/operate/senders.md").read_text().partition("## Map a JSON webhook")[2]
    config, command, output = re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)[:3]
    (tmp_path / "federation.yml").write_text((ROOT / "tests/docs/base/federation.yml").read_text() + config)
    result = tocsinctl("sender", "test", "backups", "--federation.config", tmp_path / "federation.yml", stdin=command.split("'")[1])
    assert result.stdout == output, result.stderr


def test_a_ping_reaches_only_the_monitors_of_its_sender(edge):
    def was_received():
        return bool(edge.call("/api/tocsin/v1/heartbeats")[1]["heartbeats"][0].get("last"))

    ping = "/v2/heartbeats/Nightly%20backup/ping"
    assert edge.call(ping, name="other")[0] == 422 and not was_received()
    assert edge.metric('tocsin_sender_unmatched_pings_total{sender="other"}') == 1
    assert edge.send("POST", ping, "not JSON", {"Authorization": "basic " + base64.b64encode(key("tool").encode()).decode()}).status == 202
    wait_for("the heartbeat", PATIENCE_S, was_received)
    assert [len(edge.call("/v2/heartbeats", name=name)[1]["data"]["heartbeats"]) for name in ("tool", "other")] == [1, 0]


def test_rotate_a_key_and_remove_the_sender(edge):
    created = json.loads(tocsinctl("sender", "create", "tool", "--label", "team=no", "-o", "json").stdout)
    config = yaml.safe_load(created["yaml"])
    config["senders"][0]["key_hashes"].append(key_hash("tool"))
    edge.reload(config)
    for dedup_key in "abcd":
        edge.call(V2, event("trigger", dedup_key))
    assert len(created["key"]) == 32 and edge.call(V2, event("resolve", "a") | {"routing_key": created["key"]})[0] == 202
    edge.reload({"senders": []})
    edge.wait_log("a sender that is not configured has open alerts")
    url = f"--alertmanager.url={edge.url}"
    assert tocsinctl("sender", "alerts", url).stdout.count("Disk full") == 3
    assert "no open alert" in tocsinctl("sender", "resolve", "tool", "a", url).stderr
    assert tocsinctl("sender", "resolve", "tool", "b", url).stdout == "Resolved 1 alert.\n"
    assert tocsinctl("sender", "resolve", "tool", "--all", url).stdout == "Resolved 2 alerts.\n"
    assert edge.alerts() == []


@pytest.mark.parametrize(("senders", "error"), [
    ([sender("a", key_hashes=[key("a")])], "one or two hashes"), ([sender("a", key_hashes=key("a"))], "one or two hashes"),
    ([sender("a"), sender("b", key_hashes=[key_hash("a")])], "same name or key"), ([sender("a/b")], "invalid sender name"),
    ([sender("a", labels={"sender": "b"})], "the edge sets it"), ([sender("a", mapping={"summary": "{{"})], 'mapping of "summary"'),
    ([sender("a", default_severity="")], "severity"), ([None], "name")])
def test_invalid_senders_are_reported(tmp_path, senders, error):
    (tmp_path / "heartbeats.yml").write_text(json.dumps({"senders": senders}))
    result = tocsinctl("check-config", tmp_path / "heartbeats.yml")
    assert result.returncode == 1 and error in result.stdout + result.stderr and key("a") not in result.stdout + result.stderr


def test_alerts_survive_a_backup(tmp_path):
    with SenderEdge(tmp_path, CONFIG) as edge:
        edge.call(V2, event("trigger", "a"))
    copy = tmp_path / "copy"
    copy.mkdir()
    for command in (("backup", "make", tmp_path / "backup", "--data", tmp_path / "data"),
                    ("restore", tmp_path / "backup", "--data", copy / "data")):
        result = tocsinctl(*command)
        assert result.returncode == 0, result.stderr
    with SenderEdge(copy, CONFIG) as edge:
        assert len(edge.alerts()) == 1
        edge.call(V2, event("resolve", "a"))
        assert edge.alerts() == []
