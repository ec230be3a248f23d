"""What an edge owes its team survives kill -9 at any moment and leaves a reload alone: no silence, no entry of the notification
log and no resolve is lost, and a reload causes no notification. TOCSIN_LONG=1 kills and reloads 100 times instead of 20;
SEED=N makes the same load again."""
import os
import random
import re
import threading
import time

import pytest

from cluster import Cluster, Receiver, free_port_base, request, wait_for
from seeds import choose_seed

ROUNDS = 100 if os.environ.get("TOCSIN_LONG") == "1" else 20
GROUPS, INSTANCES = 6, 4
# A receiver has the notification before the edge has the answer, and the disk has the log's entry after that: a kill so
# close after a delivery (with a busy machine in mind) may repeat it.
COMMIT_S = 2.0
BAD_LOG = re.compile(r"ERROR: \w*Sanitizer|runtime error:|Assertion .* failed")

ALERTMANAGER_YML = """\
global: {resolve_timeout: 1h}
route:
  receiver: nobody
  routes: [@OTHER@{matchers: ['alertname=~"Group.*|Muted.*"'], receiver: team, group_by: [alertname], group_wait: 200ms,
    group_interval: 500ms, repeat_interval: 1h}]
receivers:
- {name: nobody}
- {name: team, webhook_configs: [{url: "@RECEIVER@/team"}]}
"""
GLOBAL_YML = "globals: @GLOBALS@\n"


def rfc3339(t):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(t)) + f".{int(t * 1000) % 1000:03d}Z"


class Run:
    """One edge of a federation whose global node never answers: so a change answered 200 is on its disk."""

    def __init__(self, folder):
        self.seed = choose_seed()
        print(f"seed {self.seed}", flush=True)
        self.random = random.Random(str(self.seed))
        self.cluster = Cluster(folder, os.environ["PROGRAMS"], free_port_base(10), {"fra1": ["e1"]}, ["g1"])
        self.url = self.cluster.edge_url("fra1", "e1")
        self.cluster.make_pki()
        self.configure("")
        self.receiver = Receiver(self.cluster.port("receiver"), self.cluster.path("notifications.jsonl"), self.answer)
        self.stopping, self.came = threading.Event(), threading.Event()
        self.firing, self.ever, self.silences, self.kills = {}, set(), {}, []
        self.muted = 0
        self.load = threading.Thread(target=self.run_load, daemon=True)

    def __enter__(self):
        self.start()
        self.load.start()
        return self

    def __exit__(self, *args):
        self.stopping.set()
        self.load.join(60)
        self.cluster.stop()
        self.receiver.close()

    def configure(self, other):
        self.cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML.replace("@OTHER@", other))

    def answer(self, row):
        self.came.set()
        self.stopping.wait(0.01)  # so that kills find sends under way
        return 200

    def start(self):
        self.cluster.start_edge("fra1", "e1")
        self.cluster.wait_ready("fra1/e1", 60)

    def kill(self):
        self.cluster.kill("fra1/e1")
        self.kills.append(time.time())
        self.start()

    def let_it_go_on(self):
        """Until a random moment, every other time one with a notification under way."""
        self.stopping.wait(self.random.uniform(0.05, 0.8))
        if self.random.random() < 0.5:
            self.came.clear()
            self.came.wait(5)

    # ---- the load: every change is sent until it is answered 200, and never again ----

    def until_answered(self, path, body=None, method=None):
        while not self.stopping.is_set():
            status, answer = request(self.url + path, body, method=method)
            if status == 200:
                return answer
            assert status in (0, 503), (status, answer)
            self.stopping.wait(0.05)
        return None

    def post(self, name, instance, fires):
        at = time.time()
        start = at if fires else self.firing[name, instance]
        alert = {"labels": {"alertname": name, "instance": instance, "severity": "critical"}, "startsAt": rfc3339(start),
                 "endsAt": rfc3339(at + 36000 if fires else at)}
        if self.until_answered("/api/v2/alerts", [alert]) is not None:
            self.firing[name, instance] = start if fires else None
            self.ever.add((name, instance))

    def change_alert(self):
        name, instance = f"Group{self.random.randrange(GROUPS)}", f"i{self.random.randrange(INSTANCES)}"
        self.post(name, instance, self.firing.get((name, instance)) is None)

    def mute(self):
        """A silence, and then an alert that nobody may ever hear of."""
        name = f"Muted{self.muted}"
        self.muted += 1
        silence = {"matchers": [{"name": "alertname", "value": name, "isRegex": False}], "startsAt": rfc3339(time.time()),
                   "endsAt": rfc3339(time.time() + 36000), "createdBy": "load", "comment": name}
        answer = self.until_answered("/api/v2/silences", silence)
        if answer is None:
            return
        self.silences[answer["silenceID"]] = (name, "active")
        self.post(name, "i", True)

    def expire(self):
        """Of silences whose alert does not matter: they get none."""
        silence = {"matchers": [{"name": "alertname", "value": "Other", "isRegex": False}], "startsAt": rfc3339(time.time()),
                   "endsAt": rfc3339(time.time() + 36000), "createdBy": "load", "comment": "Other"}
        answer = self.until_answered("/api/v2/silences", silence)
        if answer and self.until_answered(f"/api/v2/silence/{answer['silenceID']}", method="DELETE") is not None:
            self.silences[answer["silenceID"]] = ("Other", "expired")

    def run_load(self):
        while not self.stopping.wait(self.random.uniform(0.01, 0.1)):
            what = self.random.random()
            if what < 0.04 and self.muted < 60:
                self.mute()
            elif what < 0.08:
                self.expire()
            else:
                self.change_alert()

    # ---- the end ----

    def notifications(self):
        with self.receiver.lock:
            rows = list(self.receiver.rows)
        return [(r["at"], r["body"]["groupLabels"]["alertname"],
                 frozenset((a["labels"]["instance"], a["status"]) for a in r["body"]["alerts"]), r["body"]) for r in rows]

    def debts(self):
        """Alerts whose last word to the team is not what they are."""
        told = {}
        for _, name, alerts, _ in self.notifications():
            told.update({(name, i): status for i, status in alerts})
        found = []
        for key in self.ever:
            wanted = "firing" if self.firing[key] else "resolved"
            if key[0].startswith("Muted"):
                continue
            if told.get(key) != wanted and (wanted == "firing" or key in told):
                found.append((key, told.get(key), wanted))
        return found

    def settle(self):
        self.stopping.set()
        self.load.join(60)
        try:
            wait_for("what is owed", 60, lambda: not self.debts(), every=0.3)
        except TimeoutError as e:
            print(e, flush=True)

    def repeated(self, excused):
        """Notifications that say what the one before them has said, other than after a kill that came too early for the log."""
        last, found = {}, []
        for at, name, alerts, body in self.notifications():
            before = last.get(name)
            if before and before[1] == alerts and not (
                    excused and any(before[0] - COMMIT_S <= k <= before[0] + COMMIT_S for k in self.kills)):
                found.append((name, before[0], at, body["notification_reason"], sorted(alerts)))
            last[name] = (at, alerts)
        return found

    def silence_faults(self):
        status, listed = request(self.url + "/api/v2/silences")
        assert status == 200
        states = {s["id"]: (s["comment"], s["status"]["state"]) for s in listed}
        return [(i, want, states.get(i)) for i, want in self.silences.items() if states.get(i) != want]

    def log_faults(self):
        with open(self.cluster.path("fra1-e1.log"), encoding="utf-8", errors="replace") as f:
            return [line.strip() for line in f if BAD_LOG.search(line)]

    def judge(self, excused):
        notified = self.notifications()
        print(f"{len(notified)} notifications, {len(self.silences)} silences, {len(self.ever)} alerts, {len(self.kills)} kills",
              flush=True)
        assert len(notified) > ROUNDS and len(self.silences) > 0
        assert [n for _, n, _, _ in notified if n.startswith("Muted")] == []
        assert self.debts() == []
        assert self.repeated(excused) == []
        assert self.silence_faults() == []
        assert self.log_faults() == []


@pytest.fixture
def run(tmp_path):
    with Run(tmp_path) as r:
        yield r


def test_kills_lose_nothing_that_is_owed(run):
    for _ in range(ROUNDS):
        run.let_it_go_on()
        run.kill()
    run.settle()
    run.judge(excused=True)


def test_reloads_cause_nothing_and_lose_nothing(run):
    for number in range(ROUNDS):
        run.let_it_go_on()
        # another route before ours, or none, and the very same file now and then
        run.configure("{matchers: ['alertname=\"Nobody\"'], receiver: nobody}, " if number % 3 == 1 else "")
        assert request(run.url + "/-/reload", {})[0] == 200
    run.settle()
    run.judge(excused=False)
