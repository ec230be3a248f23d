"""Alertmanager's events (`event_recorder`), field by field. What Alertmanager 0.34 writes of the same alerts and silences stands here
as facts; Debian's one is older and writes none. ALERTMANAGER=PATH has such a program tell the same story, and compares it as well."""

import datetime
import json
import os
import re
import signal
import socket
import subprocess
import sys

import pytest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
sys.path.insert(0, os.path.join(ROOT, "deploy/lib"))

from cluster import HOST, Receiver, free_port_base, request, wait_for

EDGE = os.path.join(os.environ["PROGRAMS"], "tocsin-edge")
ALERTMANAGER = os.environ.get("ALERTMANAGER", "")
TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3}|\.\d{6}|\.\d{9})?Z")


def ago(**span):
    return (datetime.datetime.now(datetime.UTC) - datetime.timedelta(**span)).strftime("%Y-%m-%dT%H:%M:%S.000Z")


class Daemon:
    """With events into a file and to a webhook."""

    def __init__(self, folder, program):
        self.folder, port = str(folder), free_port_base(2)
        self.events, self.url = f"{folder}/events.jsonl", f"http://{HOST}:{port}"
        self.receiver = Receiver(port + 1, f"{folder}/posted")
        self.hook = f"http://{HOST}:{port + 1}"
        self.configure({"file_outputs": [{"path": "events.jsonl"}], "webhook_outputs": [{"url": self.hook + "/events", "workers": 1}]})
        with open(f"{folder}/log", "wb") as log:
            self.process = subprocess.Popen(
                [
                    program,
                    f"--config.file={folder}/am.yml",
                    f"--storage.path={folder}/data",
                    f"--web.listen-address={HOST}:{port}",
                    "--cluster.listen-address=",
                    "--enable-feature=event-recorder",
                ],
                stdout=log,
                stderr=log,
            )
        wait_for("the daemon", 30, lambda: request(self.url + "/-/ready")[0] == 200)

    def configure(self, recorder):
        config = {
            "route": {
                "receiver": "team",
                "group_by": ["alertname"],
                "group_wait": "0s",
                "group_interval": "1s",
                "routes": [{"receiver": "team", "matchers": ['team=~"a|b"', 'zone!="x"']}],
            },
            "receivers": [
                {"name": "team", "webhook_configs": [{"url": self.hook + "/0"}, {"url": self.hook + "/1", "send_resolved": False}]}
            ],
            "inhibit_rules": [
                {
                    "name": "big",
                    "source_matchers": ['severity="critical"'],
                    "target_matchers": ['severity="warning"'],
                    "equal": ["zone", "alertname"],
                }
            ],
            "event_recorder": recorder,
        }
        with open(f"{self.folder}/am.yml", "w", encoding="utf-8") as f:
            json.dump(config, f)

    def api(self, path, body):
        status, answer = request(self.url + "/api/v2" + path, body)
        assert status == 200, (path, status, answer)
        return answer

    def read(self):
        try:
            with open(self.events, encoding="utf-8") as f:
                return [json.loads(line) for line in f if line.endswith("\n")]
        except FileNotFoundError:
            return []

    def posted(self):
        return [row["body"] for row in list(self.receiver.rows) if row["path"] == "/events"]

    def wait(self, kind, n, **fields):
        """For so many events of that kind with these fields in them."""

        def there():
            found = [e["data"][kind] for e in self.read() if kind in e["data"]]
            return sum(all(f.get(k) == v or (v is any and k in f) for k, v in fields.items()) for f in found) >= n

        wait_for(f"{n} {kind} {fields}", 60, there)

    def stop(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
        assert self.process.wait(60) == 0


@pytest.fixture
def start(tmp_path):
    running = []

    def run(program):
        running.append(Daemon(tmp_path / str(len(running)), program))
        return running[-1]

    for i in range(2):
        (tmp_path / str(i)).mkdir()
    yield run
    for d in running:
        if d.process.poll() is None:
            d.process.kill()
            d.process.wait()


def tell(d):
    """Two disks that fill, of which one mutes a warning; an alert that is silenced; and the end of all. Returns the names of times."""
    begun, over, later, last = ago(hours=1), ago(minutes=1), ago(hours=-1), ago(hours=-2)

    def alerts(ends, *labels):
        d.api(
            "/alerts",
            [
                {
                    "labels": {"alertname": n, "severity": s, "zone": z, "team": "a"},
                    "annotations": {"summary": f"<{s}>"} if s else {},
                    "startsAt": begun,
                    "endsAt": ends,
                }
                for n, s, z in labels
            ],
        )

    silence = {
        "matchers": [
            {"name": "alertname", "value": "Qu.+t", "isRegex": True},
            {"name": "zone", "value": '"\n', "isRegex": False, "isEqual": False},
        ],
        "startsAt": begun,
        "endsAt": later,
        "createdBy": "ann",
        "comment": "new disks",
    }
    silence["id"] = d.api("/silences", silence)["silenceID"]
    silence["startsAt"] = next(
        e["data"]["silenceCreated"]["silence"]["startsAt"]
        for e in wait_for("the silence", 30, lambda: [e for e in d.read() if "silenceCreated" in e["data"]])
    )
    d.api("/silences", silence | {"endsAt": last, "comment": "newer disks"})
    alerts(later, ("Disk", "critical", "y"))
    d.wait("notification", 2)
    alerts(later, ("Disk", "warning", "y"), ("Disk", "critical", "z"), ("Quiet", "", "y"))
    d.wait("notification", 2, mutedAlerts=any)
    d.wait("silenceMutedAlert", 1)
    alerts(over, ("Disk", "critical", "y"), ("Disk", "warning", "y"), ("Disk", "critical", "z"), ("Quiet", "", "y"))
    d.wait("alertResolved", 4)
    wait_for("the webhook", 60, lambda: len(d.posted()) >= len(d.read()))
    d.stop()
    return {begun: "BEGUN", over: "OVER", later: "LATER", last: "LAST"}


def plain(value, names, key=""):
    """Without what is another in each run."""
    if isinstance(value, dict):
        return {k: plain(v, names, k) for k, v in value.items()}
    if isinstance(value, list):
        return [plain(v, names, key) for v in value]
    if key in ("groupUuid", "buildContext") or (key == "id" and len(value) == 36):
        return key
    if key == "flushId":
        return value if value == "1" else "later"
    if key in ("@timestamp", "startsAt", "endsAt", "updatedAt"):
        if names is None:  # facts
            return "now" if key == "@timestamp" else value
        assert TIME.fullmatch(value), value
        return value if value.startswith("0001") else names.get(value.replace("Z", ".000Z"), names.get(value, "now"))
    return value


def story(events, names):
    """Each thing once, for how often a group was flushed is the machine's affair."""
    for e in events:
        for n in e["data"].get("notification", {}).values():
            if isinstance(n, list):
                n.sort(key=json.dumps)
    return sorted({json.dumps(plain(e, names), sort_keys=True) for e in events})


def labels(*pairs):
    return {"labels": [{"key": k, "value": v} for k, v in pairs]} if pairs else {}


def matcher(kind, name, op, pattern, quoted=None):
    return {"type": "TYPE_" + kind, "name": name, "pattern": pattern, "rendered": f'{name}{op}"{quoted or pattern}"'}


def facts(version):
    """What Alertmanager 0.34.0 writes of that story."""
    known = {
        ("critical", "y"): ("7511573391590474424", "16727885720296670458"),
        ("warning", "y"): ("10387938724987662025", "5676754313639874935"),
        ("critical", "z"): ("7512699291497573263", "16345656015952294997"),
        ("", "y"): ("11256503603598070759", "7775311299922554827"),
    }
    disk, quiet = [("critical", "z"), ("critical", "y"), ("warning", "y")], ("", "y")

    def names(severity, zone):
        return labels(
            ("alertname", "Disk" if severity else "Quiet"), *([("severity", severity)] if severity else []), ("team", "a"), ("zone", zone)
        )

    def alert(a, ends="LATER"):
        return {
            "fingerprint": known[a][0],
            "name": "Disk" if a[0] else "Quiet",
            "labels": names(*a),
            "startsAt": "BEGUN",
            "endsAt": ends,
            "annotations": labels(("summary", f"<{a[0]}>")) if a[0] else {},
            **({"resolved": True} if ends == "OVER" else {}),
        }

    def grouped(a, ends="LATER"):
        return {"hash": known[a][1], "details": alert(a, ends)}

    def group(a):
        name = "Disk" if a[0] else "Quiet"
        return {
            "groupKey": f'{{}}/{{team=~"a|b",zone!="x"}}:{{alertname="{name}"}}',
            "groupLabels": labels(("alertname", name)),
            "receiverName": "team",
            "groupId": "dca5b0c0cedf774af5244c62c3ddf1bfc051d92e044e192b0c8cef20306d00cf"
            if a[0]
            else "0e77eae03095569008ea3f4a87e1a947b24f647574a7a970526c4f8fd12870ad",
        }

    def notification(index, reason, flush, alerts, ends="0001-01-01T00:00:00Z", muted=()):
        return {
            "alerts": [grouped(a, ends) for a in alerts],
            "repeatInterval": "14400s",
            "reason": "NOTIFY_REASON_" + reason,
            "flushId": flush,
            "resolvedAlerts" if ends == "OVER" else "firingAlerts": [{"hash": known[a][1]} for a in alerts],
            **({"mutedAlerts": [{"hash": known[a][1]} for a in muted]} if muted else {}),
            "groupInfo": group(disk[0])
            | {"groupUuid": "groupUuid", "matchers": [matcher("REGEXP", "team", "=~", "a|b"), matcher("NOT_EQUAL", "zone", "!=", "x")]},
            "integration": {"name": "webhook", **({"index": index} if index else {})},
        }

    def silence(ends, comment):
        matchers = [matcher("REGEXP", "alertname", "=~", "Qu.+t"), matcher("NOT_EQUAL", "zone", "!=", '"\n', '\\"\\n')]
        return {
            "id": "id",
            "matchers": matchers,
            "matcherSets": [{"matchers": matchers}],
            "startsAt": "now",
            "endsAt": ends,
            "updatedAt": "now",
            "createdBy": "ann",
            "comment": comment,
        }

    def muted(a):
        return {"labels": names(*a), "fingerprint": known[a][0]}

    found = [
        {"alertmanagerStartupEvent": {"version": version, "buildContext": "buildContext"}},
        {"alertmanagerShutdownEvent": {}},
        {"silenceCreated": {"silence": silence("LATER", "new disks")}},
        {"silenceUpdated": {"silence": silence("LAST", "newer disks")}},
        {"silenceMutedAlert": {"silence": silence("LAST", "newer disks"), "mutedAlert": muted(quiet)}},
        {
            "inhibitionMutedAlert": {
                "inhibitRules": [
                    {
                        "name": "big",
                        "equalLabels": ["alertname", "zone"],
                        "sourceMatchers": [matcher("EQUAL", "severity", "=", "critical")],
                        "targetMatchers": [matcher("EQUAL", "severity", "=", "warning")],
                    }
                ],
                "mutedAlert": muted(("warning", "y")),
                "inhibitingFingerprints": [known["critical", "y"][0]],
            }
        },
        {"notification": notification("", "ALL_ALERTS_RESOLVED", "later", disk, "OVER")},
    ]
    for a in known:
        found += [
            {"alertCreated": {"alert": alert(a)}},
            {"alertGrouped": {"alert": grouped(a), "groupInfo": group(a)}},
            {"alertGrouped": {"alert": grouped(a, "OVER"), "groupInfo": group(a)}},
            {"alertResolved": {"alert": grouped(a, "OVER"), "groupInfo": group(a)}},
        ]
    for index in ("", "1"):
        found += [
            {"notification": notification(index, "FIRST_NOTIFICATION", "1", disk[1:2])},
            {"notification": notification(index, "NEW_ALERTS_IN_GROUP", "later", disk[:2], muted=disk[2:])},
        ]
    return story([{"@timestamp": "2026-01-01T00:00:00Z", "instance": socket.gethostname(), "data": d} for d in found], None)


def differences(a, b):
    return [e for e in a if e not in b], [e for e in b if e not in a]


@pytest.mark.parametrize(
    "program",
    [EDGE, pytest.param(ALERTMANAGER, marks=pytest.mark.skipif(not ALERTMANAGER, reason="no ALERTMANAGER"))],
    ids=["edge", "alertmanager"],
)
def test_events_are_those_of_alertmanager(start, program):
    d = start(program)
    version = "0.35.0" if program == EDGE else request(d.url + "/api/v2/status")[1]["versionInfo"]["version"]
    names = tell(d)
    events = d.read()
    assert d.posted() == events[: len(d.posted())]
    assert differences(story(events, names), facts(version)) == ([], [])


def test_a_reload_changes_the_outputs_but_not_to_kafka(start):
    d = start(EDGE)
    d.wait("alertmanagerStartupEvent", 1)
    d.configure({"kafka_outputs": [{"brokers": ["k:9092"], "topic": "events"}]})
    status, answer = request(d.url + "/-/reload", method="POST")
    assert status == 500 and "kafka_outputs is not supported" in str(answer)
    d.configure({"stdout_outputs": [{}]})
    assert request(d.url + "/-/reload", method="POST")[0] == 200
    d.api("/alerts", [{"labels": {"alertname": "A"}}])
    d.stop()
    with open(f"{d.folder}/log", encoding="utf-8") as f:
        lines = [json.loads(line)["data"] for line in f if line.startswith("{")]
    assert "alertCreated" in lines[0] and {"alertmanagerShutdownEvent": {}} in lines
    assert len(d.read()) == 1
