"""A complete installation for the network benchmarks: sites with two edges each, three global nodes and a webhook receiver.

Each node runs in its own network namespace. The receiver and the benchmark share another namespace. The timers have their defaults,
except that group_wait is 0, so that a first page is due when its alert is posted."""
import argparse
import collections
import contextlib
import dataclasses
import datetime
import math
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

from measure import BUILD, ROOT

sys.path.append(os.path.join(ROOT, "tests", "system"))
import netns
from cluster import PASSWORD, USER, Cluster, Receiver, request, wait_for

GLOBALS, EDGES = ["g1", "g2", "g3"], ["e1", "e2"]
TIMEOUT_S = 120  # A page that is later than this counts as missed.
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
group_wait: 0s
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [%s]}]
"""
FEDERATION_YML = """\
receivers: [{name: standby, webhook_configs: [{url: "@RECEIVER@/standby"}]}]
standby: {steps: [%s]}
"""
ALERTMANAGER_YML = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
interrupted = threading.Event()


def sleep_until(at: float) -> None:
    """Exits the calling thread after SIGINT or SIGTERM, so that the thread removes its namespaces."""
    if interrupted.wait(max(0.0, at - time.time())):
        sys.exit("interrupted")


def wait(what: str, condition: Callable[[], Any]) -> Any:
    def check() -> Any:
        sleep_until(0)
        return condition()
    return wait_for(what, TIMEOUT_S, check, every=0.5)


@dataclasses.dataclass
class Page:
    title: str
    step: int
    at: float
    sender: str
    incident: str
    standby: bool
    possible_duplicate: str

    def describe(self, origin: float) -> str:
        return f"{self.sender} at {self.at - origin:+.2f} s (possible_duplicate={self.possible_duplicate or 'unmarked'})"


class Installation(Cluster):
    """The escalation policy and the standby policy both have `steps` steps, which are `step_s` seconds apart."""

    def __init__(self, directory: str, programs: str, sites: list[str], steps: int = 1, step_s: int = 0) -> None:
        super().__init__(directory, programs, 20000, dict.fromkeys(sites, EDGES), GLOBALS)
        self.edges = [f"{site}/{edge}" for site in sites for edge in EDGES]
        self.delays = [f"{step_s}s"] * (steps - 1) + ["24h"]
        self.mesh, self.federation_extra = True, FEDERATION_YML % self.steps_yml("receiver: standby")
        self.pages: dict[tuple[str, int], list[Page]] = {}  # by title and step, in the order of arrival
        self.posted: dict[str, float] = {}

    def steps_yml(self, target: str) -> str:
        return ", ".join(f"{{notify: [{{{target}}}], delay: {delay}}}" for delay in self.delays)

    @staticmethod
    def host(name: str) -> str:
        return name.split("/")[0] if name.split("/")[0] in GLOBALS else "-".join(name.split("/")[:2])

    def address(self, name: str) -> str:
        if ">" in name:
            name = f"{name.split('>')[1]}/federation"
        return f"{netns.HUB if name == 'receiver' else self.net.address(self.host(name))}:{self.port(name)}"

    def start(self, name: str, argv: list[str]) -> None:
        with self.net.inside(self.host(name)):
            super().start(name, argv)

    def start_link(self, site: str, node: str) -> None:
        """Edges connect directly to the global nodes, without a TCP proxy."""

    @contextlib.contextmanager
    def network(self) -> Iterator[None]:
        """Creates the hosts, and moves the calling thread to the receiver's host. On exit, kills all nodes and removes the hosts."""
        with (netns.Net(map(self.host, GLOBALS + self.edges)) as self.net, self.net.inside(),
              contextlib.closing(Receiver(self.port("receiver"), self.path("pages.jsonl"), self.record, netns.HUB))):
            try:
                yield
            finally:
                for name in list(self.processes):
                    self.kill(name)

    def start_and_wait_for_duty(self) -> None:
        self.make_pki()
        self.write_configs(GLOBAL_YML % self.steps_yml("role: primary"), ALERTMANAGER_YML)
        self.start_all()
        wait("paging duty", lambda: all(self.duty_log(site) for site in self.sites))

    def check_running(self) -> None:
        for name, process in self.processes.items():
            if process.poll() is not None:
                raise RuntimeError(f"{name} exited with status {process.returncode}")

    def nft(self, host: str, commands: str) -> str:
        with self.net.inside(host):
            return subprocess.run(["nft", commands], stdout=subprocess.PIPE, text=True, check=True).stdout

    def record(self, row: dict[str, Any]) -> int:
        details = row["body"]["tocsin"]
        if details["event"] == "page":
            port = urllib.parse.urlsplit(details["ack_url"] or row["body"]["externalURL"]).port
            sender = next(self.host(name) for name, number in self.ports.items() if number == port)
            page = Page(details["title"], details["step"], row["at"], sender, details["incident"], row["path"] == "/standby",
                        details["possible_duplicate"])
            self.pages.setdefault((page.title, page.step), []).append(page)
        return 200

    def post(self, site: str, title: str, resolved: bool = False) -> float:
        """Sends the alert to both edges, as Prometheus does. Returns the time when the alert was first sent."""
        now = time.time()
        times = {"startsAt": self.posted.setdefault(title, now), "endsAt": now if resolved else now + 86400}
        alert = {"labels": {"alertname": title, "severity": "critical"},
                 **{key: datetime.datetime.fromtimestamp(at, datetime.UTC).isoformat() for key, at in times.items()}}
        for edge in EDGES:
            if (status := self.post_alerts(site, edge, [alert])) != 200:
                raise RuntimeError(f"{site}/{edge} did not accept an alert (status {status})")
        return self.posted[title]

    def first_page(self, title: str, step: int, due: float) -> Page | None:
        """Waits for the page. Returns None if it is missed."""
        while not self.pages.get((title, step)):
            if time.time() > due + TIMEOUT_S:
                return None
            sleep_until(max(due, time.time() + 0.25))
        return self.pages[title, step][0]

    def acknowledge(self, node: str, page: Page) -> None:
        wait(f"{node} to confirm an acknowledgement", lambda: self.ask(node, f"/api/v1/incidents/{page.incident}/ack", {})[0] == 200)

    def metrics(self, name: str) -> dict[str, float]:
        """Returns the node's own metrics, each summed over its labels."""
        status, text = request(self.url(name) + "/metrics", user=f"{USER}:{PASSWORD}" if name in GLOBALS else None)
        if status != 200:
            raise RuntimeError(f"failed to read the metrics of {name} (status {status})")
        sums: dict[str, float] = {}
        for metric, value in re.findall(r"^(tocsin_\w+)(?:\{.*\})? (\S+)$", text, re.MULTILINE):
            sums[metric] = sums.get(metric, 0) + float(value)
        return sums

    def lease(self, site: str) -> str:
        """Returns the kind of lease according to the edge that assigns paging duty."""
        for edge in EDGES:
            metrics = self.metrics(f"{site}/{edge}")
            if metrics["tocsin_uplink_grants_duty"]:
                return "short" if metrics.get("tocsin_uplink_fast_failover_ready") else "full"
        return "not assigned"

    def duty_log(self, site: str) -> list[tuple[float, str, bool]]:
        """Returns (time, node, acquired) for each time that a global node acquired or lost paging duty for the site."""
        events = []
        for node in GLOBALS:
            with open(self.path(f"{node}.log"), encoding="utf-8") as log:
                lines = re.findall(rf'^ts=(\S+) .*msg="paging duty (acquired|ended)".* site={site}\b', log.read(), re.MULTILINE)
            events += [(datetime.datetime.fromisoformat(at).timestamp(), node, what == "acquired") for at, what in lines]
        return sorted(events)

    def all_pages(self) -> list[Page]:
        return [page for copies in list(self.pages.values()) for page in copies]

    def findings(self, origin: float) -> dict[str, list[str]]:
        """Describes the unwanted pages by category, with times relative to `origin`."""
        def describe(*copies: Page) -> str:
            return f"{copies[0].title} step {copies[0].step + 1}: " + ", ".join(page.describe(origin) for page in copies)
        return {"duplicates": [describe(copies[0], page) for copies in list(self.pages.values()) for page in copies[1:]],
                "standby pages": [describe(page) for page in self.all_pages() if page.standby],
                "pages about tocsin itself": [describe(page) for page in self.all_pages() if page.title not in self.posted]}


def print_delays(delays: dict[str, list[float]]) -> None:
    quantiles = {"min": 0, "median": 0.5, "p90": 0.9, "p99": 0.99, "max": 1}
    print(f"{'delay in seconds':40}{'count':>7}" + "".join(f"{name:>8}" for name in quantiles))
    for name, values in delays.items():
        print(f"{name:40}{len(values):7}"
              + "".join(f"{sorted(values)[max(0, math.ceil(q * len(values)) - 1)]:8.2f}" for q in quantiles.values() if values))


def print_findings(findings: dict[str, list[str]], pages: list[Page]) -> None:
    causes = collections.Counter(page.possible_duplicate for page in pages if page.possible_duplicate)
    print(f"pages marked as possible duplicates: {causes.total()}", *(f"  {cause}: {n}" for cause, n in causes.items()), sep="\n")
    for category, lines in findings.items():
        print(f"{category}: {len(lines)}", *(f"  {line}" for line in lines), sep="\n")


def argument_parser(description: str | None) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--programs", metavar="DIR", default=BUILD, help="directory of the binaries (default: build/release)")
    parser.add_argument("--keep", metavar="DIR", help="keep the logs, pages and databases in a new subdirectory of DIR")
    return parser


@contextlib.contextmanager
def workspace(keep: str | None) -> Iterator[str]:
    """Checks that namespaces are available, installs the signal handlers and yields the directory for the benchmark's files."""
    if reason := netns.missing():
        sys.exit(reason)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: interrupted.set())
    if keep:
        os.makedirs(keep, exist_ok=True)
        directory = tempfile.mkdtemp(prefix=time.strftime("%H%M%S-"), dir=keep)
        print(f"logs: {directory}", flush=True)
        yield directory
    else:
        with tempfile.TemporaryDirectory(prefix="tocsin-bench-") as directory:
            yield directory
