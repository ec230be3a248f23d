"""The quickstart's hierarchy with three sites, on a network of its own. Sites are cut off from the whole global tier, side by side, in the
middle of escalations. Whoever can goes on with every alert, step after step, until it is acknowledged; a page that comes too soon says why.

The short form cuts each site once, one from its start on. TOCSIN_LONG=1 cuts 60 times, for a second to three minutes, and prints how
late pages were, and which came too soon."""
import collections
import concurrent.futures
import dataclasses
import os
import random
import time
from typing import Any

import netns
import pytest
from cluster import Cluster, Receiver, wait_for

LONG = os.environ.get("TOCSIN_LONG") == "1"
SITES = {"fra1": ["e1", "e2"], "ams1": ["e1", "e2"], "par1": ["e1", "e2"]}
GLOBALS = ["g1", "g2"]
STEP_S = 20 if LONG else 5
LATE_S = 41      # docs/operate/high-availability.md: a term of paging duty, a heartbeat, a round trip
SILENT_S = 90    # a site that is not heard for so long is an incident of its own
ON_TIME_S = 1.5  # what arrival may take
PATIENCE_S = 120
CUTS, LONGEST_S, ALERTS = 20, 180, 3  # of each site, in the long form; alerts before each cut

GLOBAL_YML = f"""\
globals: @GLOBALS@
cluster: {{secret_file: cluster.key}}
receivers: [{{name: pager, webhook_configs: [{{url: "@RECEIVER@/pager"}}]}}]
teams: [{{name: root, escalation_policy: default, roles: {{primary: pager}}}}]
escalation_policies: [{{name: default, steps: [{{notify: [{{role: primary}}], delay: {STEP_S}s}}]}}]
"""
ALERTMANAGER_YML = """\
route: {receiver: nobody}
receivers: [{name: nobody}, {name: dc-sms, webhook_configs: [{url: "@RECEIVER@/dc-sms"}]}]
"""
FEDERATION = f"standby: {{steps: [{{notify: [{{receiver: dc-sms}}], delay: {STEP_S}s}}]}}\n"


class Hierarchy(Cluster):
    """Each site and each global node has a host of its own. The receiver, and who asks, are in the hub."""

    def __init__(self, net: netns.Net, folder: str) -> None:
        self.net = net
        super().__init__(folder, os.environ["PROGRAMS"], 20000, SITES, GLOBALS)
        self.mesh, self.federation_extra = True, FEDERATION

    def address(self, name: str) -> str:
        host = name.split(">")[-1].split("/")[0]
        port = self.port(f"{host}/federation" if ">" in name else name)
        return f"{netns.HUB if host == 'receiver' else self.net.address(host)}:{port}"

    def start(self, name: str, argv: list[str]) -> None:
        super().start(name, ["ip", "netns", "exec", self.net.namespace(name.split("/")[0]), *argv])

    def start_link(self, site: str, node: str) -> None:
        pass  # the network is the link

    def cut(self, site: str) -> None:
        for node in GLOBALS:
            self.net.cut(site, node)
            self.net.cut(node, site)

    def heal(self, site: str) -> None:
        for node in GLOBALS:
            self.net.heal(site, node)
            self.net.heal(node, site)


@dataclasses.dataclass
class Alert:
    name: str
    fired: float
    acked: float = 0.0


@dataclasses.dataclass
class Cut:
    began: float
    ended: float = 0.0

    def length(self) -> float:
        return self.ended - self.began


class Site:
    def __init__(self, hierarchy: Hierarchy, receiver: Receiver, name: str) -> None:
        self.hierarchy, self.receiver, self.name = hierarchy, receiver, name
        self.random = random.Random(name)
        self.alerts: list[Alert] = []
        self.cuts: list[Cut] = []

    def fire(self) -> None:
        alert = Alert(f"{self.name}-{len(self.alerts)}", time.time())
        body = [{"labels": {"alertname": alert.name, "severity": "critical"}, "endsAt": "2099-01-01T00:00:00Z"}]
        for node in SITES[self.name]:
            wait_for(f"{self.name}/{node} to take an alert", PATIENCE_S,
                     lambda n=node: self.hierarchy.post_alerts(self.name, n, body) == 200)
        self.alerts.append(alert)

    def pages(self, alert: Alert, since: float = 0.0) -> list[dict[str, Any]]:
        return [r for r in self.receiver.pages() if r["at"] > since and r["body"]["groupLabels"]["alertname"] == alert.name]

    def begin_cut(self) -> None:
        self.cuts.append(Cut(time.time()))
        self.hierarchy.cut(self.name)

    def end_cut(self) -> None:
        self.hierarchy.heal(self.name)
        self.cuts[-1].ended = time.time()

    def cut_for(self, seconds: float) -> None:
        """Something new fires meanwhile."""
        self.begin_cut()
        at = self.cuts[-1].began
        netns.until(at + self.random.uniform(0, seconds))
        self.fire()
        netns.until(at + seconds)
        self.end_cut()

    def acknowledge(self) -> None:
        """All that fires, once a global node has paged it since the last cut."""
        since = self.cuts[-1].ended if self.cuts else 0.0
        for alert in [a for a in self.alerts if not a.acked]:
            page = wait_for(f"a global node to page {alert.name}", PATIENCE_S,
                            lambda a=alert: [p for p in self.pages(a, since) if p["body"]["tocsin"]["reason"] != "standby"])[-1]
            path = f"/api/v1/incidents/{page['body']['tocsin']['incident']}/ack"
            wait_for(f"the ack of {alert.name} to hold", PATIENCE_S, lambda p=path: self.hierarchy.ask("g1", p, {})[0] == 200)
            alert.acked = time.time()

    def go_through(self, lengths: list[float]) -> None:
        for seconds in lengths:
            for _ in range(ALERTS if LONG else 1):  # so that the cut finds them at different places in their escalations
                netns.until(time.time() + self.random.uniform(0, STEP_S / ALERTS))
                self.fire()
                wait_for(f"the first page of {self.alerts[-1].name}", PATIENCE_S, lambda: self.pages(self.alerts[-1]))
            self.cut_for(seconds)
            self.acknowledge()

    def start_cut_off(self) -> None:
        self.fire()
        wait_for("the edge to page", PATIENCE_S, lambda: self.pages(self.alerts[0]))
        self.end_cut()
        self.acknowledge()


# ---- what came of it ----

@dataclasses.dataclass
class Verdict:
    site: Site
    alert: Alert
    at: float
    late: float  # after it was due; negative: too soon
    cause: str   # why it may be a repetition, as it says itself
    by_edge: bool

    def cut(self) -> Cut | None:
        """The last one before it."""
        return next((c for c in reversed(self.site.cuts) if c.began <= self.at), None)


def verdicts(site: Site) -> list[Verdict]:
    """Each page is due a step's delay after the one before, whoever sent that; the first one at once. When one was late, the next step of
    the same tier may still come at its own time. The owning team's page does not wait for a standby step, and pages for a silent
    site run beside the standby steps."""
    found = []
    for alert in site.alerts:
        due, scheduled, last = alert.fired, alert.fired, ("", 0)
        pages = [p for p in site.pages(alert) if p["body"]["tocsin"]["possible_duplicate"] != "site_silent"]
        for n, page in enumerate(pages):
            about, at = page["body"]["tocsin"], page["at"]
            follows = about["reason"] == last[0] and about["round"] > last[1]
            late = min(0.0, at - scheduled) if follows and at < due else at - due
            if last[0] == "standby" and about["reason"] != "standby":
                late = max(late, 0.0)
            found.append(Verdict(site, alert, at, late, about["possible_duplicate"], about["reason"] == "standby"))
            due, scheduled = at + STEP_S, (min(scheduled, at) if follows or n == 0 else at) + STEP_S
            last = (about["reason"], about["round"])
    return found


def faults(site: Site, found: list[Verdict]) -> list[str]:
    return ([f"{v.alert.name}: {v.late:.1f} s late" for v in found if v.late > LATE_S]
            + [f"{v.alert.name}: {-v.late:.1f} s too soon, and does not say why" for v in found if v.late < -ON_TIME_S and not v.cause]
            + [f"{v.alert.name}: paged {v.at - v.alert.acked:.1f} s after its ack" for v in found if v.alert.acked and v.at > v.alert.acked]
            + [f"{a.name}: never acknowledged" for a in site.alerts if not a.acked])


def strangers(receiver: Receiver, sites: list[Site]) -> list[str]:
    """Pages about anything but what was fired, and sites that are silent."""
    expected = {a.name for s in sites for a in s.alerts}
    if any(c.length() >= SILENT_S - 10 for s in sites for c in s.cuts):
        expected.add("TocsinSiteSilent")
    return [f"a page about {p['body']['groupLabels']}" for p in receiver.pages()
            if p["body"]["groupLabels"]["alertname"].split(" ")[0] not in expected]


def cell(pages: list[Verdict]) -> str:
    return f"{len(pages)}, {max(v.late for v in pages):.0f} s at most" if pages else "0"


def table(sites: list[Site], found: list[Verdict]) -> list[str]:
    rows = ["| cuts of | cuts | pages | late: an edge | late: a global node | too soon, by cause | marked, not repeated |",
            "|---|---|---|---|---|---|---|"]
    low = 0
    for high in (5, 15, 30, 45, 90, LONGEST_S + 5):
        cuts = [c for s in sites for c in s.cuts if low <= c.length() < high]
        pages = [v for v in found if v.cut() in cuts]
        late = [v for v in pages if v.late > ON_TIME_S]
        soon = collections.Counter(v.cause or "none" for v in pages if v.late < -ON_TIME_S)
        rows.append(f"| {low} to {high} s | {len(cuts)} | {len(pages)} | {cell([v for v in late if v.by_edge])} | "
                    f"{cell([v for v in late if not v.by_edge])} | {', '.join(f'{n} {cause}' for cause, n in soon.items()) or '0'} | "
                    f"{sum(bool(v.cause) and v.late >= -ON_TIME_S for v in pages)} |")
        low = high
    return rows


def lengths(site: Site) -> list[float]:
    """From a second to the longest, evenly by their logarithm, in any order."""
    every = [LONGEST_S ** (n / (CUTS - 1)) for n in range(CUTS)]
    return site.random.sample(every, CUTS)


def test_somebody_pages_whatever_is_cut(tmp_path: Any) -> None:
    if why := netns.missing():
        pytest.skip(why)
    with netns.Net([*SITES, *GLOBALS]) as net, net.inside():
        hierarchy = Hierarchy(net, str(tmp_path))
        receiver = Receiver(hierarchy.port("receiver"), hierarchy.path("pages.jsonl"), host=netns.HUB)
        sites = [Site(hierarchy, receiver, name) for name in SITES]
        try:
            hierarchy.make_pki()
            hierarchy.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
            if not LONG:
                sites[0].begin_cut()
            hierarchy.start_all()
            with concurrent.futures.ThreadPoolExecutor(len(sites)) as pool:
                jobs = [pool.submit(s.go_through, lengths(s)) for s in sites] if LONG else \
                    [pool.submit(sites[0].start_cut_off), pool.submit(sites[1].go_through, [1.0]), pool.submit(sites[2].go_through, [4.0])]
            for job in jobs:
                job.result()
            sites[0].fire()  # whose second page comes after all acks, and when the next steps would have
            wait_for("the last alert's second page", PATIENCE_S, lambda: len(sites[0].pages(sites[0].alerts[-1])) > 1)
            sites[0].acknowledge()
            found = [v for s in sites for v in verdicts(s)]
            print("\n".join(table(sites, found)), flush=True)
            assert [f for s in sites for f in faults(s, [v for v in found if v.site is s])] + strangers(receiver, sites) == []
        finally:
            hierarchy.stop()
            receiver.close()
