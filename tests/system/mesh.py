"""A cluster of edges, or of Debian's Alertmanagers, each on a host of its own, with the cluster's default timers. What happens is
read from their logs, and from what a receiver that all reach was sent."""
import contextlib
import datetime
import os
import re
import signal
import subprocess
import time

from cluster import Receiver, request, wait_for

import netns

CONFIG = """\
route: {receiver: team, group_by: [alertname], group_wait: %ss, group_interval: %ss, repeat_interval: 4h}
receivers: [{name: team, webhook_configs: [{url: "http://%s:%d/%s"}]}]
"""
HOSTS = ["edge-1", "edge-2", "edge-3"]
WEB, GOSSIP, WEBHOOK = 9093, 9094, 8080
PATIENCE_S = 120


def edge_program():
    return os.path.abspath(os.path.join(os.environ["PROGRAMS"], "tocsin-edge"))


class Kind:
    """Ours: members are called as their hosts. Alertmanagers have no names of their own choice: they come in the order of their start."""

    def __init__(self, name, program):
        self.name, self.program = name, program
        self.ours = os.path.basename(program) == "tocsin-edge"
        self.gone = r'msg="peer left the cluster or failed" peer=(\S+) .*state=dead' if self.ours else r"received=NotifyLeave node=(\S+)"

    def flags(self, host):
        return [f"--cluster.peer-name={host}"] if self.ours else ["--log.level=debug"]


class Member:
    def __init__(self, cluster, host):
        self.cluster, self.host, self.net = cluster, host, cluster.net
        self.log, self.process, self.name = os.path.join(cluster.folder, host + ".log"), None, None
        self.config = os.path.join(cluster.folder, host + ".yml")
        with open(self.config, "w", encoding="utf-8") as f:
            f.write(CONFIG % (cluster.group_wait, cluster.group_interval, netns.HUB, WEBHOOK, host))

    def start(self):
        kind, at = self.cluster.kind, self.net.address(self.host)
        with open(self.log, "ab") as log:
            self.process = self.net.start(
                self.host, [kind.program, f"--config.file={self.config}", f"--storage.path={self.cluster.folder}/{self.host}",
                            f"--web.listen-address={at}:{WEB}", f"--cluster.listen-address={at}:{GOSSIP}",
                            *[f"--cluster.peer={self.net.address(h)}:{GOSSIP}" for h in self.net.hosts], *kind.flags(self.host)],
                cwd=os.path.dirname(kind.program), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def running(self):
        return self.process is not None and self.process.poll() is None

    def signal(self, signo):
        """The time of day at which it was sent."""
        at = time.time()
        self.process.send_signal(signo)
        if signo == signal.SIGKILL:
            self.process.wait()
        return at

    def ask(self, path, body=None):
        return request(f"http://{self.net.address(self.host)}:{WEB}{path}", body)

    def status(self):
        """What it says of the cluster; its name is kept, to look for it in the logs of the others."""
        status, body = self.ask("/api/v2/status")
        found = body["cluster"] if status == 200 else {"status": "", "peers": []}
        self.name = found.get("name") or self.name
        return found

    def sees(self):
        return {p["address"].split(":")[0] for p in self.status()["peers"]}

    def metric(self, name):
        found = re.search(rf"^{re.escape(name)} (\S+)$", str(self.ask("/metrics")[1]), re.M)
        return float(found[1]) if found else None

    def times(self, pattern, name, since=0.0):
        """When it wrote such lines about that member."""
        found = []
        with open(self.log, encoding="utf-8", errors="replace") as f:
            for line in f:
                about = re.search(pattern, line)
                if about and about[1] == name:
                    at = datetime.datetime.fromisoformat(re.match(r"ts=(\S+)", line)[1].replace("Z", "+00:00")).timestamp()
                    if at >= since - 0.001:  # the log's clock is read in milliseconds
                        found.append(at)
        return found

    def deaths_seen(self, of, since=0.0):
        return self.times(self.cluster.kind.gone, of.name, since)


class Cluster:
    """On a network of its own; the calling thread is in its hub meanwhile."""

    def __init__(self, folder, kind, group_wait=1, group_interval=600, loss=0.0):
        self.folder, self.kind = str(folder), kind
        self.group_wait, self.group_interval, self.loss = group_wait, group_interval, loss
        self.stack = contextlib.ExitStack()

    def __enter__(self):
        os.makedirs(self.folder, exist_ok=True)
        try:
            self.net = self.stack.enter_context(netns.Net(HOSTS, self.loss))
            self.stack.enter_context(self.net.inside())
            self.receiver = Receiver(WEBHOOK, os.path.join(self.folder, "rows.jsonl"), host=netns.HUB)
            self.stack.callback(self.receiver.close)
            self.members = [Member(self, h) for h in HOSTS]
            for m in self.members:
                m.start()
                wait_for(f"{m.host} to answer", PATIENCE_S, lambda m=m: m.status()["peers"])  # so that they come in this order
            self.settle()
        except BaseException as e:
            self.__exit__(type(e), e, None)
            raise
        return self

    def __exit__(self, *error):
        for m in self.members if error[0] is not None and hasattr(self, "members") else []:
            with open(m.log, encoding="utf-8", errors="replace") as f:
                print(f"==== {m.host}\n{f.read()[-8000:]}")
        self.stack.close()
        for m in getattr(self, "members", []):
            if m.process is not None:
                m.process.wait()

    def there(self):
        return [m for m in self.members if m.running()]

    def settle(self):
        """Until all that run see each other, and only each other, and notify."""
        def settled():
            there = {self.net.address(m.host) for m in self.there()}
            return all(m.sees() == there and m.ask("/-/ready")[0] == 200 and m.status()["status"] == "ready" for m in self.there())
        wait_for("all to see all", PATIENCE_S, settled)

    def fire(self, name, n=1):
        """The time of day at which so many new groups are due, which are told to all members."""
        now = time.time()
        alerts = [{"labels": {"alertname": g}, "startsAt": stamp(now), "endsAt": stamp(now + 3600)} for g in groups(name, n)]
        for m in self.there():  # again when the answer was lost, as Prometheus does
            wait_for(f"{m.host} to take {name}", PATIENCE_S, lambda m=m: m.ask("/api/v2/alerts", alerts)[0] == 200)
        return now + self.group_wait

    def rows(self, name):
        """Its notifications: of each group, in order."""
        found = {}
        for r in list(self.receiver.rows):
            found.setdefault(r["body"]["groupLabels"]["alertname"], []).append(r)
        return {g: rows for g, rows in found.items() if g.split("/")[0] == name}

    def told(self, name):
        """Who told them: of each group, in order."""
        return {g: [r["path"].strip("/") for r in rows] for g, rows in self.rows(name).items()}

    def until_told(self, name, n=1):
        wait_for(f"{name} to be told", PATIENCE_S, lambda: len(self.told(name)) >= n)

    def delay(self, name, due):
        """Until the last of them was told."""
        return max(rows[0]["at"] for rows in self.rows(name).values()) - due

    def flushes(self):
        """How often each has looked in the notification log, or has been spared that by the news that another one has told it."""
        def of(m):
            counts = [m.metric(n) for n in ("alertmanager_nflog_queries_total", "tocsin_notifications_told_by_others_total")]
            return sum(c or 0 for c in counts)
        return {m.host: of(m) for m in self.there()}

    def until_flushed(self, before, times=1):
        """By all: who might tell something a second time has had its turn."""
        wait_for("all to flush", PATIENCE_S, lambda: all(n >= before[host] + times for host, n in self.flushes().items()))

    def possible_duplicates(self):
        """How many notifications our members counted as such, whatever the cause."""
        found = re.findall(r"^tocsin_notifications_possible_duplicates_total\{.*\} (\S+)$",
                           "\n".join(str(m.ask("/metrics")[1]) for m in self.there()), re.M)
        return sum(map(float, found))

    def until_dead(self, seen_by, of, since):
        """When the last of them wrote that it is gone."""
        wait_for(f"the death of {of.host} to be seen", PATIENCE_S, lambda: all(m.deaths_seen(of, since) for m in seen_by))
        return max(m.deaths_seen(of, since)[0] for m in seen_by)


def groups(name, n):
    return [f"{name}/{i}" for i in range(n)]


def stamp(at):
    return datetime.datetime.fromtimestamp(at, datetime.timezone.utc).isoformat()
