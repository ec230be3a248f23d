"""The flags, CORS rules, event schema and status service of Alertmanager 0.35, and --version."""

import json
import os
import re
import subprocess
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from edge import GOOD, Edge

PROGRAMS = Path(os.environ["PROGRAMS"])
ROOT = Path(__file__).parents[3]
JSON = {"Content-Type": "application/json"}
SILENCE = {"matchers": [{"name": "a", "value": "b", "isRegex": False}], "startsAt": "2020-01-01T00:00:00Z",
           "endsAt": "2090-01-01T00:00:00Z", "createdBy": "me", "comment": "c"}
Start = Callable[..., Edge]


@pytest.fixture
def edge(tmp_path: Path) -> Iterator[Start]:
    started = []

    def start(*args: str, config: str = GOOD) -> Edge:
        (tmp_path / "am.yml").write_text(config)
        started.append(Edge(tmp_path, *args))
        return started[-1].ready()

    yield start
    for e in started:
        e.process.kill()
        e.process.wait()


def output(*argv: str | Path) -> str:
    return subprocess.run(argv, capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize("program", ["tocsin-edge", "tocsin-global", "tocsinctl"])
def test_version_names_the_commit_and_the_database_format(program: str) -> None:
    text = output(PROGRAMS / program, "--version")
    assert re.match(rf"{program}, version [\d.]+\n  commit: +([0-9a-f]{{40}}|unknown)\n  database format: \d+\n", text)
    assert "unknown" not in text or not (ROOT / ".git").exists()


def test_amtool_reports_the_version_of_alertmanager(tmp_path: Path) -> None:
    (tmp_path / "amtool").symlink_to(PROGRAMS / "tocsinctl")
    assert output(tmp_path / "amtool", "--version").startswith("amtool, version 0.35.0 (tocsinctl ")


def test_the_memory_flags_are_accepted(edge: Start) -> None:
    edge("--auto-gomemlimit", "--auto-gomemlimit.refresh-interval=1m", "--enable-feature=auto-gomemlimit")


def test_the_connect_flags_every_feature_and_durations_in_days_are_accepted(edge: Start, tmp_path: Path) -> None:
    features = ("--enable-feature=alert-names-in-metrics,receiver-name-in-metrics,group-key-in-metrics,classic-mode,auto-gomemlimit,"
                "event-recorder,muted-alerts-in-nflog")
    connect = ["unary-concurrency=8", "stream-concurrency=8", "unary-timeout=-1s", "stream-idle-timeout=1m", "stream-lifetime=1d",
               "read-max-bytes=4096", "send-max-bytes=4096", "max-request-body-bytes=4096"]
    edge(features, "--data.retention=1w2d", *(f"--api.connect.{flag}" for flag in connect))
    output(PROGRAMS / "tocsinctl", "check-config", features, tmp_path / "am.yml")


def test_only_the_listed_origins_can_read_and_write(edge: Start) -> None:
    e = edge("--web.cors.origin=", r"--web.cors.origin=https://karma\.example\.org")
    for origin, allowed in ("https://karma.example.org", True), ("https://karma.example.org.test", False):
        headers = {"Origin": origin, **JSON}
        read = e.send("GET", "/api/v2/alerts", None, headers)
        assert read.status == 200 and ("Access-Control-Allow-Origin" in read.headers) == allowed
        for method in "GET", "POST":
            preflight = e.send("OPTIONS", "/api/v2/silences", None, {**headers, "Access-Control-Request-Method": method})
            assert ("Access-Control-Allow-Origin" in preflight.headers) == allowed
        created = e.send("POST", "/api/v2/silences", json.dumps(SILENCE), headers)
        assert created.status == (200 if allowed else 403)
        if allowed:
            assert e.send("DELETE", "/api/v2/silence/" + json.loads(created.body)["silenceID"], None, headers).status == 200


def test_an_empty_origin_turns_cors_off(edge: Start) -> None:
    e = edge("--web.cors.origin=")
    assert "Access-Control-Allow-Origin" not in e.send("GET", "/api/v2/alerts", None, {"Origin": "https://a.example"}).headers
    own = e.send("POST", "/api/v2/silences", json.dumps(SILENCE), {"Origin": f"http://127.0.0.1:{e.port}", **JSON})
    assert own.status == 200 and "Access-Control-Allow-Origin" not in own.headers


def test_the_status_service_answers_in_json_and_protobuf(edge: Start) -> None:
    e, path = edge(), "/api/status.v3.StatusService/GetStatus"
    v2 = json.loads(e.ask("GET", "/api/v2/status")[1])
    expected = {"status": {"versionInfo": {"version": "0.35.0"}, "config": v2["config"], "cluster": {"state": "STATE_DISABLED"},
                           "startTime": v2["uptime"]}}
    assert json.loads(e.send("POST", path, "{}", JSON).body) == expected
    assert json.loads(e.send("GET", path + "?encoding=json&message=%7B%7D").body) == expected
    assert e.send("POST", path, "", {"Content-Type": "application/grpc"}).status == 415
    assert e.send("PUT", path, "{}", JSON).status == 405
    with urllib.request.urlopen(f"http://127.0.0.1:{e.port}{path}?encoding=proto&message=") as answer:
        body = answer.read()
    assert b"\x0a\x08\x0a\x060.35.0\x12" in body and v2["config"]["original"].encode() + b"\x1a\x02\x10\x01\x22" in body


def as_v2(value: object) -> object:
    """Rewrites the label lists of Alertmanager 0.34 as maps, and leaves out the empty ones."""
    if isinstance(value, list):
        return [as_v2(item) for item in value]
    if not isinstance(value, dict):
        return value
    if list(value) == ["labels"] and isinstance(value["labels"], list):
        return {pair["key"]: pair["value"] for pair in value["labels"]}
    return {key: as_v2(item) for key, item in value.items() if item != {} or key.endswith("Event")}


def test_the_name_of_an_output_selects_its_schema(edge: Start, tmp_path: Path) -> None:
    old, new, moved = (tmp_path / name for name in ("old", "new", "moved"))
    config = GOOD + f"event_recorder: {{file_outputs: [{{path: {old}}}, {{name: audit.1, path: {new}}}]}}\n"
    e = edge("--enable-feature=event-recorder", config=config)
    assert e.ask("POST", "/api/v2/alerts", '[{"labels": {"alertname": "A", "job": "db"}}]')[0] == 200
    assert e.ask("POST", "/api/v2/silences", json.dumps({**SILENCE, "annotations": {"ticket": "7"}}))[0] == 200
    (tmp_path / "am.yml").write_text(config.replace(str(new), str(moved)))
    assert e.ask("POST", "/-/reload")[0] == 200
    metrics = e.ask("GET", "/metrics")[1]
    assert 'output="file:audit.1"' in metrics and f'output="file:{old}"' in metrics
    assert e.end() == 0

    v1, v2 = ([json.loads(line) for line in text.splitlines()] for text in (old.read_text(), new.read_text() + moved.read_text()))
    assert v1[1]["data"]["alertCreated"]["alert"]["labels"]["labels"][1] == {"key": "job", "value": "db"}
    assert v2[1]["data"]["alertCreated"]["alert"]["labels"] == {"alertname": "A", "job": "db"}
    assert v2[3]["data"]["silenceCreated"]["silence"].pop("annotations") == {"ticket": "7"}
    assert v2 == as_v2(v1)
    assert "alertmanagerShutdownEvent" in moved.read_text()


@pytest.mark.parametrize(("outputs", "error"), [
    ("stdout_outputs: [{name: a}, {name: a}]", 'stdout output name "a" is not unique'),
    ("webhook_outputs: [{name: a/b, url: 'http://x/'}]", "webhook output name must be at most 128 characters"),
    (f"file_outputs: [{{name: {'a' * 129}, path: f}}]", "file output name must be at most 128 characters"),
])
def test_a_bad_output_name_is_rejected(outputs: str, error: str) -> None:
    done = subprocess.run([PROGRAMS / "tocsinctl", "check-config"], input=f"{GOOD}event_recorder: {{{outputs}}}\n", capture_output=True,
                          text=True, check=False)
    assert done.returncode == 1 and error in done.stdout
