"""tocsinctl simulate: the guide's examples, how timelines end, scenario files, and agreement with running daemons.

SEED=N selects other random configurations, and TOCSIN_LONG=1 compares 200 of them.
"""

import hashlib
import json
import os
import random
import re
import shlex
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cluster import Cluster, Receiver, free_port_base, request, wait_for

GUIDE = (Path(__file__).resolve().parents[3] / "docs/team-leads/simulate.md").read_text()
MONDAY = "2026-01-05T03:00:00Z"
OFFICE = {"time_zone": "UTC", "time_intervals": [{"times": [{"start_time": "09:00", "end_time": "17:00"}]}]}


def ctl(directory, *args):
    return subprocess.run([os.environ["TOCSINCTL"], *args], cwd=directory, capture_output=True, text=True, check=False)


def blocks(language):
    return re.findall(rf"^```{language}\n(.*?)^```", GUIDE, re.MULTILINE | re.DOTALL)


@pytest.fixture
def guide(tmp_path):
    for block in blocks("yaml"):
        (tmp_path / block.split()[1]).write_text(block)
    return tmp_path


def run_scenarios(directory):
    return ctl(directory, "simulate", "--global.config", "global.yml", "--tests", "scenarios.yml")


def check_example(directory, block, status):
    command, _, output = block.partition("\n")
    done = ctl(directory, *shlex.split(command)[2:])
    assert (done.returncode, done.stdout) == (status, output), done.stderr


def test_the_guide_shows_the_real_plan(tmp_path):
    before = blocks("yaml")[0]
    for name, config in {"before": before, "after": before.replace("every: 1w", "every: 1w, leaves: {bob: 2027-01-11}")}.items():
        (tmp_path / name).mkdir()
        (tmp_path / name / "global.yml").write_text(config)
    check_example(tmp_path / "after", blocks("console")[-1], 2)


def test_the_guide_shows_the_real_output(guide):
    for block in blocks("console")[:-1]:
        check_example(guide, block, 0)
    (guide / "global.yml").write_text(blocks("yaml")[0].replace("[bob, carol]", "[carol]"))
    done = run_scenarios(guide)
    assert (done.returncode, done.stdout) == (1, blocks("text")[0])


@pytest.mark.parametrize(("label", "warns"), [("severity=warning", True), ("severity=page", True), ("team=storage", True),
                                              ("severity=critical", False)])
def test_an_alert_that_is_not_forwarded_by_default_gets_a_warning_first(guide, label, warns):
    printed = subprocess.run([os.environ["TOCSINCTL"], "simulate", "--global.config=global.yml", "DiskFull", label], cwd=guide,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=True).stdout
    assert printed.startswith("Warning: by default, edges forward only" if warns else "Alert:")
    assert "pages no one" not in printed


@pytest.mark.parametrize(("expectation", "message"), [
    ("team: storage", "- team       storage\n+ team       root\n"),
    ("rule: certificates", "- rule       certificates\n+ rule       default\n"),
    ("urgency: low", "- urgency    low\n+ urgency    high\n"),
    ("paged: [{user: alice, at: 1m}]", "- paged      alice at 1m\n"),
    ("paged: [{user: alice, method: call}]", "- paged      alice by call\n"),
    ("not_paged: [{user: alice, at: 30m}]", "+ paged      alice through receiver push by pushover at 30m\n"),
    ("not_paged: [alcie]", 'user "alcie" is not defined'),
    ("not_paged: [{user: bob, within: 30d}]", "the timeline is incomplete"),
    ("paged: [{method: fax}]", 'scenarios.yml:2: unknown method "fax"'),
    ("tema: root", "scenarios.yml:2: "),
    ("name: nothing", "scenarios.yml:2: the scenario checks nothing"),
])
def test_a_wrong_scenario_fails(guide, expectation, message):
    (guide / "scenarios.yml").write_text(f"scenarios:\n- {{labels: {{alertname: A}}, {expectation}}}\n")
    done = run_scenarios(guide)
    assert done.returncode == 1 and message in done.stdout + done.stderr


@pytest.mark.parametrize(("args", "message"), [
    ([], "no labels specified"),
    (["a=b", "--site", "Fra 1"], "invalid site name"),
    (["a=b", "--at", "soon"], "invalid --at"),
    (["a=b", "--tests", "scenarios.yml"], "in the test file"),
    (["--tests", "missing.yml"], "missing.yml"),
    (["a=b", "--global.config", "scenarios.yml"], "scenarios.yml:2: "),
])
def test_invalid_arguments_are_rejected(guide, args, message):
    done = ctl(guide, "simulate", "--global.config", "global.yml", *args)
    assert done.returncode == 1 and message in done.stderr


def small_config(policy=None, rule=None, ann_rules=None, layer=None):
    return {"receivers": [{"name": name, "webhook_configs": [{"url": f"@RECEIVER@/{name}"}]} for name in ("push", "late")],
            "users": [{"name": "ann", "notify": ann_rules or [{"receiver": "push"}]}, {"name": "bob", "notify": [{"receiver": "push"}]}],
            "schedules": [{"name": "sre", "time_zone": "UTC", "layers": [layer or {"users": ["ann"]}]}],
            "escalation_policies": [{"name": "p", "steps": [{"notify": [{"schedule": "sre"}], "delay": "5m"}]} | (policy or {})],
            "teams": [{"name": "root", "escalation_policy": "p", "support_hours": OFFICE}],
            "rules": [{"name": "r", "matchers": ["a=b"]} | (rule or {})]}


def minutes(result):
    return [(entry["after_ms"] / 60000, entry.get("user")) for entry in result["timeline"]]


@pytest.mark.parametrize(("changes", "timeline", "end"), [
    ({"policy": {"repeat": 9}}, [(0, "ann")], ("repeats", 5)),
    ({"policy": {"repeat": 1, "on_exhausted": "stop"}}, [(0, "ann"), (5, "ann")], ("ended", 5)),
    ({"ann_rules": [{"receiver": "push"}, {"receiver": "late", "after": "12m"}]}, [(0, "ann"), (12, "ann")], ("repeats", 5)),
    ({"layer": {"users": ["ann"], "start": "2027-01-01"}}, [(0, None)], ("repeats", 0.5)),
    ({"rule": {"outside_support_hours": "wait"}}, [(360, "ann")], ("repeats", 365)),
    ({"rule": {"outside_support_hours": "low"}}, [(0, "ann"), (360, "ann")], ("repeats", 365)),
    ({"rule": {"outside_support_hours": "wait"}, "policy": {"steps": [{"notify": [{"user": "ann"}], "delay": "12h"}]}},
     [(360, "ann"), (1800, "ann")], ("repeats", 3240)),
    ({"rule": {"outside_support_hours": "low"}, "policy": {"steps": [{"notify": [{"user": "ann"}], "delay": "12h"}]}},
     [(0, "ann"), (360, "ann")], ("repeats", 1800)),
    ({"policy": {"steps": [{"notify": [{"user": "ann"}], "delay": "7d"}] * 7}}, [(n * 10080, "ann") for n in range(6)], ("limit", 50400)),
])
def test_how_the_timeline_ends(tmp_path, changes, timeline, end):
    (tmp_path / "global.yml").write_text(json.dumps(small_config(**changes)).replace("@RECEIVER@", "http://127.0.0.1"))
    done = ctl(tmp_path, "simulate", "--global.config", "global.yml", "a=b", "--at", MONDAY, "-o", "json")
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    assert (minutes(result), (result["end"]["kind"], result["end"]["after_ms"] / 60000)) == (timeline, end)


# ---- running daemons ----

SITES = ["fra1", "ams1"]
STEP_S = 2  # Notification rules have odd delays, so they are never due together with a step.
HORIZON_MS = 90000  # Includes two rounds with no one on call. Later pages wait for support hours or a shift change.


@contextmanager
def installation(directory, port_base):
    cluster = Cluster(directory, os.environ["PROGRAMS"], port_base, {site: ["e1"] for site in SITES}, ["g1"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    try:
        cluster.make_pki()
        cluster.write_configs(json.dumps(small_config()), "route: {receiver: none}\nreceivers: [{name: none}]\n")
        cluster.start_all()
        wait_for("paging duty", 90, lambda: all(cluster.duty_holder(site) for site in SITES))
        yield cluster, receiver
    finally:
        cluster.stop()
        receiver.close()


def simulate(cluster, *args):
    return json.loads(cluster.tocsinctl("simulate", "-o", "json", *args).stdout)


def check_silences(cluster):
    start = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1)
    silence = {"matchers": [{"name": "alertname", "value": "Quiet", "isRegex": False}], "createdBy": "demo", "comment": "backups",
               "startsAt": start.isoformat(), "endsAt": (start + timedelta(hours=1)).isoformat(), "annotations": {"repeat_every": "1d"}}
    status, created = cluster.ask("g1", "/api/v2/silences", silence)
    assert status == 200, created
    for days in (0, 20):
        at = (start + timedelta(days=days, minutes=20)).isoformat()
        assert minutes(simulate(cluster, "Quiet", "--at", at)) == [(40, "ann")]
    assert minutes(simulate(cluster, "Loud", "--at", at)) == [(0, "ann")]
    assert f"Silence:  {created['silenceID']} by demo" in cluster.tocsinctl("simulate", "Quiet", "--at", at).stdout
    assert request(cluster.global_url("g1") + "/api/v1/simulate", {"labels": {"a": "b"}})[0] == 401
    assert cluster.incidents("g1") == []


def random_config(rng):
    users, receivers, schedules = ["ann", "bob", "cy", "dee"], ["r0", "r1", "r2"], ["s0", "s1", "s2"]
    now = datetime.now(UTC)
    days = [(now + timedelta(days=n)).strftime("%A").lower() for n in (0, 1, 3)]

    def user(name):
        rules = [{"receiver": rng.choice(receivers)}]
        rules += [{"receiver": rng.choice(receivers), "after": rng.choice(["1s", "3s"])}] * rng.randrange(2)
        return {"name": name, "notify": rules + [{"receiver": rng.choice(receivers), "urgency": "low"}] * rng.randrange(2)}

    def schedule(name):  # No shift changes during the test, and s2 may have no one on call.
        start = now + timedelta(days=-7 * rng.randrange(9) - 3 if name != "s2" or rng.randrange(2) else 400)
        layer = {"users": rng.sample(users, rng.randint(1, 3)), "start": start.strftime("%Y-%m-%d %H:%M"), "every": "1w"}
        return {"name": name, "time_zone": rng.choice(["UTC", "Europe/Berlin", "Asia/Tokyo"]), "layers": [layer]}

    def policy(name):
        targets = [{"role": "primary"}, {"user": rng.choice(users)}, {"receiver": rng.choice(receivers)}, {"schedule": "s0"}]
        steps = [rng.sample(targets + [{"team": "parent"}] * (name != "top"), rng.randint(1, 2)) for _ in range(rng.randint(1, 2))]
        repeat = rng.randrange(2) if len(steps) == 1 else 0
        if rng.randrange(3) == 0:
            steps.insert(0, [{"schedule": "s2"}])
        return {"name": name, "steps": [{"notify": step, "delay": f"{STEP_S}s"} for step in steps], "repeat": repeat,
                "on_exhausted": rng.choice(["root", "stop"])}

    def team(name, **keys):
        if rng.randrange(3) == 0:
            keys["support_hours"] = {"time_zone": "UTC", "time_intervals": [{"weekdays": rng.choice([days[:2], days[2:]])}]}
        if name == "root" or rng.randrange(3):
            keys["roles"] = {"primary": rng.choice(users + receivers + schedules[:2])}
        return {"name": name} | keys

    teams = [team("root", escalation_policy="top")]
    for n in range(rng.randint(1, 3)):
        teams.append(team(f"t{n}", owns=[f"team=t{n}"], escalation_policy=rng.choice(["p0", "p1"])))
        if rng.randrange(2):
            teams.append(team(f"t{n}-sub", parent=f"t{n}", owns=[f"team=t{n}", rng.choice(["site=fra1", "service=~db.*"])]))
    rules = [{"name": f"rule{n}", "matchers": [rng.choice(["service=db1", "site=ams1", "team!=t0", "service=web"])],
              "urgency": rng.choice(["high", "high", "low"]), "outside_support_hours": rng.choice(["page", "low", "wait"])}
             for n in range(rng.randrange(4))]
    return {"receivers": [{"name": r, "webhook_configs": [{"url": f"@RECEIVER@/{r}"}]} for r in receivers],
            "users": [user(name) for name in users], "schedules": [schedule(name) for name in schedules],
            "escalation_policies": [policy(name) for name in ("top", "p0", "p1")], "teams": teams, "rules": rules}


class Alert:
    """An alert with its prediction, and the pages that the running daemons have sent for it."""

    def __init__(self, cluster, receiver, rng, name, has_override):
        self.cluster, self.receiver, self.name, self.site = cluster, receiver, name, rng.choice(SITES)
        self.labels = {"alertname": name, "severity": "critical", "team": f"t{rng.randrange(3)}", "service": rng.choice(["db1", "web"])}
        args = [*(f"{key}={value}" for key, value in self.labels.items()), "--site", self.site]
        self.result = simulate(cluster, *args)
        if not has_override:
            from_file = simulate(cluster, *args, "--at", self.result["at"], "--global.config", cluster.path("global.yml"))
            assert all(from_file[key] == self.result[key] for key in ("team", "rule", "urgency", "timeline", "end"))
        self.expected = [e for e in self.result["timeline"] if e["event"] == "page" and e["after_ms"] < HORIZON_MS]
        self.repeats = self.result["end"]["kind"] == "repeats" and self.result["end"]["after_ms"] < HORIZON_MS
        self.fired = time.time()
        self.post()

    def post(self, **fields):
        assert self.cluster.post_alerts(self.site, "e1", [{"labels": self.labels} | fields]) == 200

    def resolve(self):
        self.post(endsAt=datetime.now(UTC).isoformat())

    def incident(self):
        return next((i for i in self.cluster.incidents("g1") if i["title"] == self.name), None)

    def compare(self):
        """Returns the predicted pages that have not arrived, and the pages that were not predicted or came too early."""
        rows = [r for r in self.receiver.pages() if r["body"]["tocsin"]["title"] == self.name and r["body"]["tocsin"]["event"] == "page"]
        real = [((t["team"], t["phase"], t["step"] + 1, t["target"], r["path"], t["reason"], t.get("urgency", "high")),
                 (r["at"] - self.fired) * 1000 + 50) for r in rows for t in [r["body"]["tocsin"]]]
        missing = []
        for e in self.expected:
            owner, target = self.result["team"]["name"], "/".join(filter(None, [e.get("user"), e["receiver"]]))
            key = (owner, int(e["team"] != owner), e["step"], target, "/" + e["receiver"], e["reason"], e["urgency"])
            if found := next((page for page in real if page[0] == key and page[1] >= e["after_ms"]), None):
                real.remove(found)
            else:
                missing.append(e)
        return missing, [page for page in real if not (self.repeats and page[1] >= self.result["end"]["after_ms"])]

    def is_complete(self):
        """Returns whether the real escalation has reached the point at which the predicted timeline ends."""
        if self.compare()[0] or not (incident := self.incident()):
            return False
        # The API does not name the rule, but the deduplication key is derived from it.
        key = [self.result["team"]["name"], self.result["rule"]["name"], "alertname", self.name, "service", self.labels["service"], ""]
        assert incident["team"] == key[0] and hashlib.sha256("\xff".join(key).encode("latin-1")).hexdigest()[:32] == incident["dedup_key"]
        assert incident["urgency"] == self.result["urgency"]["name"].replace("wait", "low")
        later = [e["at"] for e in self.result["timeline"] if e["after_ms"] >= HORIZON_MS and "shift_change" not in e.get("reason", "")]
        due = incident.get("next_step_at") and datetime.fromisoformat(incident["next_step_at"]).timestamp()
        if self.repeats:
            return due and due > self.fired + self.result["end"]["after_ms"] / 1000 + STEP_S / 2
        return due and abs(due - datetime.fromisoformat(later[0]).timestamp()) < 1 if later else not due


def compare_configuration(cluster, receiver, seed, alerts_n):
    rng = random.Random(seed)
    cluster.write("global.yml", json.dumps(random_config(rng)).replace("@RECEIVER@", f"http://{cluster.address('receiver')}"))
    status, body = cluster.ask("g1", "/-/reload", {})
    assert status == 200, (seed, body)
    override = rng.randrange(3) == 0 and cluster.ask("g1", "/api/v1/schedules/s0/overrides", {"user": "dee", "for": "1h"})[1]
    alerts = [Alert(cluster, receiver, rng, f"A{seed}x{n}", override) for n in range(alerts_n)]
    for alert in alerts:
        try:
            wait_for("the predicted pages", 60 + HORIZON_MS // 1000, alert.is_complete, every=0.5)
        except TimeoutError:
            pytest.fail(f"seed {seed}: {alert.compare()}\n{alert.result}\n{alert.incident()}")
        if alert.repeats:
            alert.resolve()
    wait_for("pending pages", 60, lambda: "\ntocsin_global_pages_under_way 0\n" in cluster.ask("g1", "/metrics")[1])
    for alert in alerts:
        assert alert.compare() == ([], []), f"seed {seed}: {alert.result}"
        alert.resolve()
    wait_for("the resolutions", 60, lambda: all((a.incident() or {}).get("state", "resolved") == "resolved" for a in alerts))
    if override:
        assert cluster.ask("g1", f"/api/v1/overrides/{override['id']}", method="DELETE")[0] in (200, 202)
    return sum(len(alert.expected) for alert in alerts)


def test_running_daemons_do_what_was_simulated(tmp_path):
    workers, configurations, alerts_n = (16, 200, 3) if os.environ.get("TOCSIN_LONG") == "1" else (2, 4, 5)
    first = int(os.environ.get("SEED", "1"))
    port_bases = [free_port_base(12) for _ in range(workers)]

    def work(n):
        with installation(tmp_path / str(n), port_bases[n]) as (cluster, receiver):
            if n == 0:
                check_silences(cluster)
            return sum(compare_configuration(cluster, receiver, seed, alerts_n)
                       for seed in range(first + n, first + configurations, workers))

    with ThreadPoolExecutor(workers) as pool:
        pages = sum(pool.map(work, range(workers)))
    print(f"{configurations} configurations, {configurations * alerts_n} alerts, {pages} pages as predicted")
    assert pages >= configurations * alerts_n
