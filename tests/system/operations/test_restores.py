"""Backups of running daemons under load: each is verified, and some are restored at random, of edges and of global nodes, while the
others go on. No page comes again without a cause, no ack is forgotten, nobody is paged for what is over, and nothing that fires is
missing in the end. TOCSIN_LONG=1: 200 backups, 50 restored. SEED=N picks the same ones again."""
import json
import os
import shutil
import signal
import threading
import time

import check_history
from kill_run import GLOBALS, LATENCY_S, KillRun, Load, post, rfc3339
from seeds import choose_seed

BACKUPS, RESTORES = (200, 50) if os.environ.get("TOCSIN_LONG") == "1" else (9, 3)
REPEAT_S = 3          # a Prometheus repeats what fires, and for a while what has ended
FIRES_ON_S = 240      # endsAt lies so far ahead
# An edge that has lost rows may have granted duty to anybody: it waits for the end of a term of 30 s before it grants anew.
AWAY_S = 45
GHOST_S = 20          # a page may be on its way when its alert ends …
STARTS_S = 11         # … for longer on a machine that needs more than that for a start
# What no node remembers nobody can tell the others: of the global nodes one is always left that has not been restored of late.
CAUGHT_UP_S = 30


class Source(Load):
    """Load that goes on repeating, as a Prometheus does: what an edge has forgotten it hears again."""

    pause, names_max = (0.1, 0.5), 200  # all of them are repeated

    def __init__(self, run, edge, seed):
        super().__init__(run, edge, seed)
        self.said, self.lock = {}, threading.Lock()  # name -> (start, end or None)
        threading.Thread(target=self.repeat, daemon=True).start()

    def alert(self, name, firing, at):
        start = at if firing else self.said[name][0]
        self.said[name] = (start, None if firing else at)
        return self.stated(name, at)

    def stated(self, name, now):
        start, end = self.said[name]
        return {"labels": {"alertname": name, "service": "load", "severity": "critical"}, "startsAt": rfc3339(start),
                "endsAt": rfc3339(now + FIRES_ON_S if end is None else end), "generatorURL": "http://load.example/"}

    def repeat(self):
        while not self.run_.given_up.wait(REPEAT_S):
            with self.lock:
                now = time.time()
                post(self.port, json.dumps([self.stated(n, now) for n in self.said]))

    def send(self, changes):
        with self.lock:
            super().send(changes)


class BackupRun(KillRun):
    latency = LATENCY_S + AWAY_S

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.nodes = [*GLOBALS, *self.edges]
        self.backups = {name: [] for name in self.nodes}
        self.restored = {name: 0.0 for name in self.nodes}
        os.mkdir(self.cluster.path("backups"))

    def make_load(self, edge):
        return Source(self, edge, self.seed)

    def data(self, name):
        return self.cluster.path(f"data-{name.replace('/', '-')}")

    def back_up(self, name):
        file = self.cluster.path("backups", f"{name.replace('/', '-')}-{len(self.backups[name])}.tar")
        self.cluster.tocsinctl("backup", file, "--data", self.data(name))
        said = self.cluster.tocsinctl("backup", "verify", file).stdout
        assert "verified successfully" in said, said
        self.backups[name].append(file)

    def may_restore(self):
        behind = {name for name in GLOBALS if time.monotonic() - self.restored[name] < CAUGHT_UP_S}
        return [name for name in self.nodes if self.backups[name] and (name not in GLOBALS or behind <= {name})]

    def ack_nodes(self):
        """An ack is for the alerts that its node knows. One that has just got a backup does not know all."""
        return sorted(GLOBALS, key=lambda name: self.restored[name])

    def restore(self, name):
        file = self.random.choice(self.backups[name])
        if self.random.random() < 0.5:
            self.kill(name)
        else:
            self.cluster.kill(name, signal.SIGTERM)
            self.record.add(kind="kill", name=name, tier="global" if name in GLOBALS else "edge", at=time.time())
        self.cluster.tocsinctl("restore", file, "--data", self.data(name), "--force")
        for entry in os.scandir(self.data(name)):
            if entry.name.startswith("replaced-"):
                shutil.rmtree(entry.path)
        self.start_again(name)
        self.restored[name] = time.monotonic()

    def ghosts(self):
        """Pages for what had ended, wherever it had fired. While a change is being posted nobody knows which way it is."""
        h = check_history.History(check_history.load(self.cluster.path("history.jsonl")),
                                  check_history.load(self.cluster.path("pages.jsonl")))
        spans, found = h.spans(), []
        under_way_s = GHOST_S + 2 * max(0.0, self.longest_start - STARTS_S)
        for row in h.posts:
            for title, _ in row["changes"]:
                spans.setdefault(title, []).append((row["began"], row["ended"]))
        for p in h.pages:
            title = check_history.title_of(p)
            if title.startswith(check_history.OF_ITSELF) or any(a <= p["at"] <= b + under_way_s for a, b in spans.get(title, [])):
                continue
            found.append(f"a page for what was over: {title} {check_history.tuple_of(p)} at {p['at']:.1f}, it fired {spans.get(title)}")
        return found


def test_restored_nodes_lose_and_repeat_nothing(tmp_path):
    with BackupRun(tmp_path, os.environ["PROGRAMS"], choose_seed(), mesh=True) as run:
        run.start()
        plan = [True] * RESTORES + [False] * (BACKUPS - RESTORES)
        run.random.shuffle(plan)
        for number, restored in enumerate(plan):
            run.record.wait_posts(run.record.posts + run.random.randint(1, 30), 20)
            run.back_up(run.random.choice(run.nodes))
            if restored:
                while not run.may_restore():
                    run.back_up(run.random.choice(list(run.edges)))
                run.restore(run.random.choice(run.may_restore()))
            if number % 4 == 3:
                run.ack_one()
        run.settle()
    faults, facts = run.check()
    assert run.log_faults() == []
    assert faults + run.ghosts() == []
    assert facts["pages"] > 0 and facts["acks"] > 0
