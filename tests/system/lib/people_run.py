"""A run of kill_run.py in which steps page people: somebody takes over again and again, at any global node, and all who were paged
hear of the end. check_people.py judges it beside check_history.py."""
import threading
import time

import check_people
from check_history import History, load
from cluster import wait_for
from kill_run import GLOBALS, KillRun, Load

SITE = "fra1"
OTHERS = ("bob", "cleo")  # who take over from check_people.PLANNED
LASTS_S, PAUSE_S = (15, 30), (4, 12)
KNOWN_S, KNOWN_RESTARTS = 10.0, 3  # until all nodes have an override: a killed one has it once it is back
ENDS_S = 180  # a node tells nobody of an end before it is up for half a minute; of another one's pages a minute later

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
reopen_window: 2s
receivers:
  - {name: push, webhook_configs: [{url: "@RECEIVER@/push"}]}
users:
  - {name: ann, notify: [{receiver: push}]}
  - {name: bob, notify: [{receiver: push}]}
  - {name: cleo, notify: [{receiver: push}]}
  - {name: dora, notify: [{receiver: push}]}
schedules:
  - {name: duty, time_zone: UTC, layers: [{users: [ann]}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: duty}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 15s}, {notify: [{user: dora}], delay: 15s}], on_exhausted: stop}
"""


class SlowLoad(Load):
    """Each alert fires once, at one edge: with so short a reopen_window, global nodes that were apart would number incidents
    differently, and an end is one of a number."""

    pause = (0.3, 1.0)
    refire = 0.0

    def fresh(self):
        self.next += 1
        return f"Alert{self.next * len(self.run_.edges) + self.run_.edges.index(self.edge)}"


class Shifts(threading.Thread):
    """One override after the other; while none holds, the planned one is on call."""

    def __init__(self, run):
        super().__init__(daemon=True)
        self.run_, self.stopping = run, threading.Event()

    def run(self):
        while not self.stopping.wait(self.run_.random.uniform(*PAUSE_S)):
            lasts = self.run_.random.randint(*LASTS_S)
            self.take_over(self.run_.random.choice(OTHERS), lasts)
            self.stopping.wait(lasts)

    def take_over(self, user, lasts):
        """A node that does not answer may have taken it all the same; the other one is asked then."""
        for node in self.run_.random.sample(GLOBALS, len(GLOBALS)):
            began = time.time()
            status = self.run_.cluster.ask(node, "/api/v1/schedules/duty/overrides", {"user": user, "for": f"{lasts}s"})[0]
            self.run_.record.add(kind="override", began=began, ended=time.time(), node=node, user=user, lasts=lasts, status=status)
            if status == 200:
                return


class PeopleRun(KillRun):
    def __init__(self, folder, programs, seed):
        super().__init__(folder, programs, seed, sites={SITE: ["e1", "e2"]}, mesh=True, global_yml=GLOBAL_YML)
        self.shifts = Shifts(self)

    def make_load(self, edge):
        return SlowLoad(self, edge, self.seed)

    def start(self, with_duty=True):
        super().start(with_duty)
        self.shifts.start()

    def fail_once(self):
        """Most often a global node is killed, in half of the cases while a page is under way; else links are cut for a while."""
        if self.random.random() < 0.25:
            links = [f"{SITE}>{node}" for node in GLOBALS]
            self.cut_links(self.random.choice([links, links[:1], links[1:]]), self.random.uniform(0.5, 5))
            return
        name = self.random.choice([*GLOBALS, *GLOBALS, *self.edges])
        self.record.wait_posts(self.record.posts + self.random.randint(1, 8), 20)
        if name in GLOBALS and self.random.random() < 0.5:
            self.page_came.clear()
            self.page_came.wait(3)
        self.kill(name)
        self.start_again(name)

    def untold(self):
        h = History(load(self.cluster.path("history.jsonl")), self.receiver.pages())
        return [fault for fault in check_people.end_faults(h) if fault.startswith("never")]

    def settle(self, seconds=90):
        self.shifts.stopping.set()
        super().settle(seconds)
        began = time.monotonic()
        try:
            wait_for("all to have heard of the ends", ENDS_S, lambda: not self.untold(), every=2)
        except TimeoutError as e:
            print(e, flush=True)
        print(f"the last one has heard after {time.monotonic() - began:.1f} s", flush=True)

    def check_people(self):
        faults, facts = check_people.check(load(self.cluster.path("history.jsonl")), load(self.cluster.path("pages.jsonl")),
                                           min(60.0, KNOWN_S + KNOWN_RESTARTS * self.longest_start))
        print(", ".join(f"{v} {k}" for k, v in facts.items()), flush=True)
        return faults, facts
