"""An edge remembers what happened to alerts, over a restart, and tocsinctl tells it."""
import contextlib
import json
import os
import queue
import re
import sqlite3
import subprocess
import time
from typing import Any

import loopback

from edge import Edge

ALERTMANAGER_YML = """\
route: {receiver: team, group_by: [alertname], group_wait: 0s, group_interval: 1s}
receivers: [{name: team, webhook_configs: [{url: "URL/"}]}]
"""
SILENCE = {"matchers": [{"name": "alertname", "value": "Quiet", "isRegex": False}], "createdBy": "ann", "comment": "planned",
           "startsAt": "2020-01-01T00:00:00Z", "endsAt": "2099-01-01T00:00:00Z"}


def post(edge: Edge, name: str, **more: str) -> None:
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": name}, **more}]))[0] == 200


def ask(command: str, edge: Edge, *args: str) -> str:
    run = subprocess.run([os.environ["TOCSINCTL"], command, f"--alertmanager.url=http://127.0.0.1:{edge.port}", *args],
                         check=False, capture_output=True, text=True, timeout=60)
    assert run.returncode == 0, run.stderr
    return run.stdout


def silence_alert(edge: Edge, name: str) -> str:
    wanted = SILENCE | {"matchers": [{"name": "alertname", "value": name, "isRegex": False}]}
    return str(json.loads(edge.ask("POST", "/api/v2/silences", json.dumps(wanted))[1])["silenceID"])


def history(edge: Edge, *args: str) -> str:
    return ask("history", edge, *args)


def wait_history(edge: Edge, text: str, *args: str) -> str:
    deadline = time.monotonic() + 60
    while text not in (said := history(edge, *args)):
        assert time.monotonic() < deadline, said
    return said


def test_what_happened_is_told_after_a_restart(tmp_path: Any) -> None:
    url, close = loopback.serve_http(lambda *_: (200, {}, ""))
    (tmp_path / "am.yml").write_text(ALERTMANAGER_YML.replace("URL", url))
    edge = Edge(tmp_path).ready()
    try:
        silence = json.loads(edge.ask("POST", "/api/v2/silences", json.dumps(SILENCE))[1])["silenceID"]
        post(edge, "Quiet")
        post(edge, "DiskFull", endsAt="2099-01-01T00:00:00Z")
        wait_history(edge, f"Quiet was suppressed by silence {silence}")
        wait_history(edge, "team/webhook[0] was notified (first notification); firing: DiskFull")
        assert edge.ask("DELETE", f"/api/v2/silence/{silence}")[0] == 200
        assert edge.ask("POST", "/api/v2/alerts", '[{"labels": {}}]')[0] == 400
        said = wait_history(edge, "rejected alerts from 127.0.0.1: at least one label pair required")
        assert "the node started with configuration " in said
        told = history(edge, "Quiet")
        assert re.findall(rf'silence {silence} for {{alertname="Quiet"}} was (\w+) .*\(ann: "planned"\)', told) == ["expired", "created"]
        said = json.loads(edge.ask("GET", f"/api/tocsin/v1/history?silence={silence}")[1])
        assert [line["what"] for line in said["lines"]] == ["silence", "muted", "silence"]
        edge.end()
        assert re.search(r'msg="notify success" receiver=team .* group_key="?{}:{.*DiskFull.*}"? alerts=1 attempts=1', edge.log)
        edge = Edge(tmp_path).ready()
        post(edge, "DiskFull", endsAt="2020-01-01T00:00:00Z")
        said = wait_history(edge, "resolved: DiskFull", "DiskFull")
        assert re.findall(r"(firing|resolved|notified) ?[(\n]", said) == ["notified", "resolved", "notified", "firing"]
        assert "Quiet" not in said
        assert edge.ask("GET", "/api/tocsin/v1/history?filter=%7B")[0] == 400
        assert edge.ask("GET", "/api/tocsin/v1/history?since=soon")[0] == 400
        assert edge.ask("GET", "/api/tocsin/v1/history?after=57")[0] == 400
        assert edge.ask("GET", "/api/tocsin/v1/history?names=10001")[0] == 400
    finally:
        edge.end()
        close()
    edge = Edge(tmp_path, "--history.retention=0").ready()
    try:
        assert edge.ask("GET", "/api/tocsin/v1/history")[0] == 404
    finally:
        edge.end()


def test_no_notification_waits_for_the_history(tmp_path: Any) -> None:
    """Its file cannot be had; later somebody else has locked it until the notification has come. test_disk_full.py has a full disk."""
    told: queue.Queue[str] = queue.Queue()

    def take(_method: str, _path: str, _headers: Any, body: bytes) -> Any:
        told.put(json.loads(body)["commonLabels"]["alertname"])
        return 200, {}, ""

    url, close = loopback.serve_http(take)
    (tmp_path / "am.yml").write_text(ALERTMANAGER_YML.replace("URL", url))
    file = tmp_path / "data" / "history.db"
    file.mkdir(parents=True)
    edge = Edge(tmp_path).ready()
    try:
        post(edge, "Gone")
        assert told.get(timeout=60) == "Gone"
        edge.wait_log("failed to write the history; alerting and paging are not affected")
        file.rmdir()
        post(edge, "Back")
        assert told.get(timeout=60) == "Back"
        wait_history(edge, "firing: Back")
        with contextlib.closing(sqlite3.connect(file, isolation_level=None)) as db:
            db.execute("BEGIN IMMEDIATE")
            post(edge, "Locked")
            assert told.get(timeout=60) == "Locked"
            assert edge.metric("tocsin_store_refused_total") == 0
            db.execute("ROLLBACK")
        post(edge, "After")
        wait_history(edge, "firing: After")
    finally:
        edge.end()
        close()


INHIBITION_YML = """\
route:
  receiver: team
  group_by: [alertname]
  group_wait: 0s
  group_interval: 1s
  routes: [{matchers: ['alertname="Refused"'], receiver: broken}]
inhibit_rules: [{source_matchers: ['alertname="SiteDown"'], target_matchers: ['alertname="Inhibited"']}]
receivers: [{name: team, webhook_configs: [{url: "URL/"}]}, {name: broken, webhook_configs: [{url: "URL/broken"}]}]
"""
REASONS = {"SiteDown": r"team/webhook\[0\] was notified at .* \(first notification",
           "Inhibited": r"No one was notified\. The alert has been inhibited since .* by SiteDown\.",
           "Quiet": r'No one was notified\. The alert has been suppressed since .* by silence \S+ \(created by ann: "planned"\)\.',
           "Refused": r"No one was notified\. The notification to broken/webhook\[0\] failed: "
                      r"the request was rejected or invalid \(clientError\)"}


def test_the_second_line_says_why(tmp_path: Any) -> None:
    url, close = loopback.serve_http(lambda method, path, *_: (400 if path == "/broken" else 200, {}, ""))
    (tmp_path / "am.yml").write_text(INHIBITION_YML.replace("URL", url))
    edge = Edge(tmp_path).ready()
    try:
        assert edge.ask("POST", "/api/v2/silences", json.dumps(SILENCE))[0] == 200
        for name in REASONS:
            post(edge, name)
        for name in REASONS:
            wait_history(edge, {"SiteDown": "(first notification)", "Inhibited": "was inhibited by", "Quiet": "was suppressed by",
                                "Refused": "failed to notify"}[name], name)
        for name, reason in REASONS.items():
            lines = ask("explain", edge, name).splitlines()
            assert lines[0].startswith(f"{name} has been firing since ")
            assert re.match("  " + reason, lines[1]), lines
        said = ask("explain", edge, "Quiet", "instance=db1")
        assert said.splitlines()[1:] == [
            "  The closest match is Quiet, which has no instance label.",
            ("  Check that the alert is firing in Prometheus and that Prometheus sends its alerts to the edge at "
             f"http://127.0.0.1:{edge.port}.")]
    finally:
        edge.end()
        close()


FORGOTTEN_YML = """\
route:
  receiver: team
  group_wait: 0s
  group_interval: 1h
  group_by: [alertname]
  routes: [{matchers: ['alertname="Null"'], receiver: "null"}, {matchers: ['alertname="Slow"'], receiver: slow}]
receivers:
  - {name: team, webhook_configs: [{url: "URL/"}]}
  - {name: "null"}
  - {name: slow, webhook_configs: [{url: "URL/slow"}]}
"""


def test_what_the_history_does_not_have_is_not_made_up(tmp_path: Any) -> None:
    """An alert that still fires is older than the history; a receiver is not there yet, or is none; a silence has ended."""
    url, close = loopback.serve_http(lambda method, path, *_: (503 if path == "/slow" else 200, {}, ""))
    (tmp_path / "am.yml").write_text(FORGOTTEN_YML.replace("URL", url))
    edge = Edge(tmp_path).ready()

    def second(*args: str) -> str:
        return ask("explain", edge, *args).splitlines()[1]

    try:
        silence, short = (silence_alert(edge, name) for name in ("Quiet", "Short"))
        for name in ("DiskFull", "Quiet", "Short", "Null", "Slow"):
            post(edge, name, endsAt="2099-01-01T00:00:00Z")
        wait_history(edge, "Quiet was suppressed")
        wait_history(edge, "Short was suppressed")
        assert edge.ask("DELETE", f"/api/v2/silence/{short}")[0] == 200
        said = ask("explain", edge, "Short").splitlines()
        assert re.match(rf'  No one was notified\. The alert was suppressed starting at .* by silence {short} '
                        r'\(created by ann: "planned"\)\. It is no longer suppressed\.$', said[1])
        assert said[2] == "  A notification will be sent the next time the alert's group is due (group_interval is 1h)."
        wait_history(edge, "(first notification)", "DiskFull")
        deadline = time.monotonic() + 60
        while "the alert's group was due at " not in (said := second("Slow")):
            assert "The alert's group is not due yet" in said and time.monotonic() < deadline, said
        assert second("Null") == "  No one was notified. The alert is routed to receiver null, which has no integrations."
        assert second("DiskFull", "--user=ann").startswith("  Cannot determine whether ann was paged because no global node responded")
        edge.end()
        for file in (tmp_path / "data").glob("history.db*"):
            file.unlink()
        edge = Edge(tmp_path).ready()
        assert second("Quiet") == f'  No one was notified. The alert is suppressed by silence {silence} (created by ann: "planned").'
        assert ask("explain", edge, "DiskFull").startswith("DiskFull has been firing since ")
    finally:
        edge.end()
        close()


def test_an_end_alone_does_not_prove_that_nobody_was_notified() -> None:
    now, fp = int(time.time() * 1000), "0000000000000001"
    end = {"at_ms": now, "what": "timed_out", "fp": fp, "starts_at_ms": now - 60_000, "ends_at_ms": now}

    def answer(_: str, path: str, *__: object) -> tuple[int, dict[str, str], str]:
        if "/api/v2/status" in path:
            return 200, {}, '{"cluster": {"name": "a"}}'
        return 200, {}, json.dumps({"lines": [end], "alerts": {fp: {"alertname": "DiskFull"}}, "more": False})

    url, close = loopback.serve_http(answer)
    try:
        said = subprocess.run([os.environ["TOCSINCTL"], "explain", f"--alertmanager.url={url}", "DiskFull"], check=True,
                              capture_output=True, text=True, timeout=60).stdout
        assert said.splitlines()[1] == "  Cannot determine who was notified because the history only goes back to when the alert resolved."
    finally:
        close()


def test_duplicates_and_delays_have_a_reason() -> None:
    """Of two edges that did not hear each other."""
    now = int(time.time() * 1000) - 600_000

    def told(at: int, cause: str, alerts: list[str], **more: object) -> dict[str, object]:
        return {"at_ms": now + at * 1000, "what": "notified", "to": "team/webhook[0]", "group": "{}:{}", "cause": cause, "alerts": alerts,
                "flushed_at_ms": now + at * 1000, "begun_at_ms": now + at * 1000, "tries": 1, **more}

    def fires(at: int, fp: str) -> dict[str, object]:
        return {"at_ms": now + at * 1000, "what": "fires", "fp": fp, "starts_at_ms": now + at * 1000 - 10_000}

    one, two = "0000000000000001", "0000000000000002"
    histories = {
        "a": [fires(0, one), told(30, "first notification", [one]), fires(60, two), told(90, "new alerts added", [one, two]),
              told(300, "repeat interval elapsed", [one, two]),
              {"at_ms": now + 400_000, "what": "ended", "fp": two}, fires(410, two), told(420, "first notification", [two])],
        "b": [fires(0, one), told(31, "first notification", [one]),
              told(32, "first notification", [one], to="ops/email[0]", maybe_twice="lost_answer")],
    }

    def answer(_: str, path: str, *__: object) -> tuple[int, dict[str, str], str]:
        name = path[1:2]
        if "/api/v2/status" in path:
            peers = [{"name": n, "address": n, "url": f"{url}/{n}"} for n in "ab"] + [{"name": "c", "address": "c"}]
            return 200, {}, json.dumps({"cluster": {"name": "a", "peers": peers}})
        if "/api/v1/incidents" in path:
            return 200, {}, '{"node": "g1"}'
        labels = {one: {"alertname": "DiskFull"}, two: {"alertname": "DiskSlow"}}
        older = "before=" in path  # a line in each answer but the last
        lines = histories[name][::-1][1:] if older else histories[name][::-1][:1]
        return 200, {}, json.dumps({"lines": lines, "alerts": labels, "more": not older, **({} if older else {"next": "7.1"})})

    url, close = loopback.serve_http(answer)
    try:
        def run(*args: str) -> tuple[str, str]:
            done = subprocess.run([os.environ["TOCSINCTL"], *args, f"--alertmanager.url={url}/a"], check=True, capture_output=True,
                                  text=True, timeout=60)
            return done.stdout, done.stderr

        said, warned = run("duplicates")
        assert [line.split("  ")[-1].strip() for line in said.split("\n\n")[0].splitlines()[1:]] == [
            "two edges could not reach each other, so both sent the notification", "the receiver's response to an earlier attempt was lost",
            "other alerts in the same group fired or resolved", "repeat_interval elapsed"]
        assert re.search(r"team/webhook\[0\] was notified again by edge b about DiskFull because two edges .*; "
                         r"the previous notification was sent at .* by edge a\n", said)
        assert "\nNot counted as duplicates: 1 notification for alerts that resolved and then fired again" in said
        assert "edge c could not be queried" in warned
        assert json.loads(run("duplicates", "-o", "json")[0])["duplicates_n"] == 4
        assert run("duplicates", "--no-cluster", "--since=1s")[0].count("\n") > 1  # the mock knows no time
        said = run("latency")[0]
        assert "4 notifications for new alerts" in said
        assert re.search(r"\n42s  DiskFull reached ops/email\[0\] at .*, after 32s waiting for group_wait\n", said)
        assert json.loads(run("latency", "-o", "json")[0])["stages"]["waited"]["p50_ms"] == 30000
        histories.update(a=[], b=[])
        assert run("duplicates")[0] == "No duplicates found in 0 notifications.\n"
        assert run("latency")[0] == "No notifications for new alerts were found in this period.\n"

        incident = {"incident": "4f1c2d3e", "title": "DiskFull", "to": "ann/sms"}
        paged = [{**incident, "what": "paged", "cause": "step", "at_ms": now + 60_000 * n} for n in (1, 2)]
        histories["g"] = [{**incident, "what": "opened", "at_ms": now}, *paged]
        assert re.search(r"\n1 +ann/sms +the incident was not acknowledged, so the escalation continued\n",
                         run("duplicates", f"--global.url={url}/g")[0])
        said = run("latency", f"--global.url={url}/g")[0]
        assert re.search(r"\n1m  DiskFull reached ann/sms at .*, after 1m waiting for the escalation step or for a digest\n", said)

        # Every global node records a standby page, under the same ID.
        histories["g"][1:] = [{**page, "page_id": "0123456789abcdef"} for page in paged]
        assert run("duplicates", f"--global.url={url}/g")[0].startswith("No duplicates found in 1 ")
    finally:
        close()
