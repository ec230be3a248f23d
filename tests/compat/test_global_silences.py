"""Silences of the whole organisation on the real programs: two global nodes, four sites, Debian's amtool, and its Alertmanager in a
cluster with an edge. What is made at one global node holds at all nodes, edges and Alertmanagers, and at a site that was cut off when it
is back. One site goes down as planned at the beginning, and pages nobody until the end. TOCSIN_LONG=1: more rounds, held to two seconds."""
import json
import os
import random
import re
import signal
import subprocess
import time
from collections.abc import Iterator
from types import SimpleNamespace
from typing import Any

import pytest
from amtool_peers import free_port_base, request, wait_for
from cluster import PASSWORD, USER, Cluster, Receiver
from mixed import CONFIG, HOST, LONG, TIMERS, Member, fetch_alertmanager, silence

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
silent_after: 20s
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}
teams:
  - {name: root, members: [demo], escalation_policy: default, roles: {primary: pager}}
  - {name: storage, members: [bob], owns: ['team="storage"']}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
rules:
  - {name: each-site, mode: per-site}
"""
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"
SITES = {"ams1": ["e1", "e2"], "fra1": ["e1"], "lon1": ["e1"], "zrh1": ["e1"]}
PLANNED = "zrh1"  # goes down
EDGES = [(site, node) for site, nodes in SITES.items() for node in nodes if site != PLANNED]
PATIENCE_S = 90
ROUNDS = 30 if LONG else 1


class Meshed(Cluster):
    """The edges of a site are a cluster, with the quick timers of the other tests."""

    def cluster_flags(self, mesh: bool, name: str, members: list[str]) -> list[str]:
        return [*super().cluster_flags(mesh, name, members), *(TIMERS if "/" in name else [])]


class World:
    def __init__(self, folder: str) -> None:
        alertmanager = fetch_alertmanager()
        self.amtool_program = os.path.join(os.path.dirname(alertmanager), "bin/amtool")
        self.cluster = c = Meshed(folder, os.environ["PROGRAMS"], free_port_base(50), SITES, ["g1", "g2"])
        c.mesh, c.federation_extra = True, "duty: {lease: 30s, heartbeat: 1s}\n"
        self.receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))
        c.make_pki()
        c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        with open(c.path("web.yml"), encoding="utf-8") as f:
            hashed = f.read().split(f"{USER}: ")[1]
        c.write("web.yml", "basic_auth_users:\n" + "".join(f"  {name}: {hashed}" for name in (USER, "bob", "eve")))
        for name in (USER, "bob", "eve"):
            c.write(f"{name}.yml", f"basic_auth: {{username: {name}, password: {PASSWORD}}}\n")
        c.write("password", PASSWORD)
        c.start_all()
        ports = [c.port("alertmanager"), c.port("alertmanager/cluster")]
        beside = SimpleNamespace(folder=str(folder), config=CONFIG, ports=c.port("receiver"))
        self.alertmanager = Member(beside, "alertmanager", alertmanager, ports[0], [f"{HOST}:{c.port('fra1/e1/cluster')}"], TIMERS)

    def stop(self) -> None:
        self.alertmanager.kill()
        for name in list(self.cluster.processes):  # an orderly stop waits for the others, who stop, too
            self.cluster.kill(name)
        self.cluster.stop()
        self.receiver.close()

    def run(self, program: str, node: str, *args: str, user: str = USER) -> str:
        done = subprocess.run([program, "--alertmanager.url", self.cluster.global_url(node), "--http.config.file", f"{user}.yml", *args],
                              cwd=self.cluster.folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, (args, done.stdout, done.stderr)
        return done.stdout.strip()

    def amtool(self, node: str, *args: str) -> str:
        return self.run(self.amtool_program, node, *args)

    def tocsinctl(self, node: str, *args: str, user: str = USER) -> str:
        return self.run(self.cluster.program("tocsinctl"), node, *args, user=user)

    def in_force(self, url: str) -> dict[str, dict[str, Any]]:
        """By their comments."""
        status, body = request(url + "/api/v2/silences")
        return {s["comment"]: s for s in body if s["status"]["state"] == "active"} if status == 200 else {}

    def at_edges(self, comment: str, sites: list[str]) -> list[bool]:
        """One for each edge of the sites, and one for the Alertmanager beside fra1's."""
        urls = [self.cluster.edge_url(*e) for e in EDGES if e[0] in sites] + ([self.alertmanager.url] if "fra1" in sites else [])
        return [comment in self.in_force(url) for url in urls]

    def paged(self) -> list[tuple[str, str]]:
        return sorted((a["labels"]["site"], a["labels"]["alertname"]) for p in self.receiver.pages() for a in p["body"]["alerts"])

    def fire(self, site: str, name: str, **labels: str) -> None:
        assert self.cluster.post_alerts(site, "e1", [{"labels": {"alertname": name, "severity": "critical", **labels}}]) == 200


@pytest.fixture(scope="module")
def world(tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    w = World(str(tmp_path_factory.mktemp("world")))
    yield w
    w.stop()


@pytest.fixture(scope="module")
def paging(world: World) -> World:
    """New edges grant nobody in their first 30 s: what needs no page is tested meanwhile."""
    for site in {site for site, _ in EDGES}:
        wait_for(f"paging duty for {site}", PATIENCE_S, lambda site=site: world.cluster.duty_holder(site))
    return world


def test_a_site_goes_down_as_planned(world: World) -> None:
    c = world.cluster
    world.fire(PLANNED, "Rack")
    wait_for("its incident", PATIENCE_S, lambda: c.incidents("g1", f"?site={PLANNED}"))
    window = [f"site={PLANNED}", "--duration=2h", "--every=1w", "--time-zone=Europe/Berlin"]
    preview = c.tocsinctl("maintenance", "preview", *window).stdout
    assert re.fullmatch(r"the maintenance window covers 1 currently firing alert\n  Rack \(root\)\n"
                        r"(repeats at \S+T\S+\+0[12]:00\n){3}", preview)
    planned = c.tocsinctl("maintenance", "add", *window, "--comment=new racks")
    assert planned.stderr.startswith("the maintenance window covers 1 currently firing alert\n  Rack (root)\nrepeats at ")
    listed = json.loads(c.tocsinctl("maintenance", "list", "-o", "json").stdout)["silences"]
    assert [(s["id"], s["state"], s["every"], s["alerts"]) for s in listed] == [(planned.stdout.strip(), "active", "1w", 1)]
    c.kill(f"{PLANNED}/e1", signal.SIGTERM)


@pytest.mark.parametrize("number", range(ROUNDS))
def test_it_holds_at_every_edge(world: World, number: int) -> None:
    comment, (node, other) = f"round {number}", random.sample(world.cluster.globals, 2)
    begin = time.monotonic()
    status, made = world.cluster.ask(node, "/api/v2/silences", silence("Disk") | {"comment": comment})
    assert status == 200
    wait_for("it at all edges", 2 if LONG else PATIENCE_S, lambda: all(world.at_edges(comment, list(SITES))), every=0.02)
    print(f"a silence of {node} held at all edges after {1000 * (time.monotonic() - begin):.0f} ms")
    wait_for(f"it at {other}", PATIENCE_S, lambda: made["silenceID"] in world.amtool(other, "silence", "query", "-q"))
    world.amtool(other, "silence", "expire", made["silenceID"])
    wait_for("its end", PATIENCE_S, lambda: not any(world.at_edges(comment, list(SITES))))


@pytest.mark.parametrize("number", range(ROUNDS))
def test_a_site_that_was_cut_off_has_it_when_it_is_back(world: World, number: int) -> None:
    comment, site = f"cut {number}", random.choice(["ams1", "fra1", "lon1"])
    world.cluster.cut(site)
    made = world.amtool("g2", "silence", "add", f"--comment={comment}", "--duration=1h", "alertname=Other")
    wait_for("it elsewhere", PATIENCE_S, lambda: all(world.at_edges(comment, [s for s in SITES if s != site])))
    assert not any(world.at_edges(comment, [site]))
    begin = time.monotonic()
    world.cluster.heal(site)  # edges try again every two seconds
    wait_for("it there", 5 if LONG else PATIENCE_S, lambda: all(world.at_edges(comment, [site])), every=0.02)
    print(f"{site} had it {1000 * (time.monotonic() - begin):.0f} ms after the cut")
    world.amtool("g1", "silence", "expire", made)


@pytest.mark.parametrize("user, args, status, says", [
    (USER, ["site=ams1", "--duration=0"], 1, "duration must be greater than 0"),
    (USER, ["site=ams1", "--end=2020-01-31T13:00:00Z"], 1, "--end 2020-01-31T13:00:00Z is in the past"),
    (USER, ["site=ams1", "--start=2020-01-31T13:00:00Z"], 1, "end time can't be in the past"),
    (USER, ["site=ams2"], 0, "the silence does not match any known site (known sites: "),
    (USER, ["ams1"], 0, 'ams1 is the name of a site, not an alert; did you mean site="ams1"?'),
    (USER, ["datacenter=ams1"], 0, "no known alert has the label datacenter"),
    (USER, ["team=storage", "team=mail"], 1, 'no alert can match both team="storage" and team="mail"'),
    ("eve", ["site=ams1"], 1, "eve is not a member of any team"),
    ("bob", ["team=mail"], 1, "select only alerts of teams that bob is not a member of"),
])
def test_what_would_silence_nothing_is_said_at_once(world: World, user: str, args: list[str], status: int, says: str) -> None:
    for command in ("preview", "add"):
        done = subprocess.run([world.cluster.program("tocsinctl"), "maintenance", command, f"--global.url={world.cluster.global_url('g1')}",
                               f"--user={user}", "--password-file=password", *args],
                              cwd=world.cluster.folder, capture_output=True, text=True, check=False)
        assert done.returncode == status, done.stderr
        assert says in done.stderr


def test_what_it_names_pages_nobody(paging: World) -> None:
    made = paging.amtool("g1", "silence", "add", "--author=somebody", "--comment=new disks", "--duration=1h", "alertname=Disk", "site=fra1")
    wait_for("the silence at the edge", PATIENCE_S, lambda: all(paging.at_edges("new disks", ["fra1"])))
    there = paging.in_force(paging.alertmanager.url)["new disks"]
    assert there["createdBy"] == USER
    assert [(m["name"], m["value"]) for m in there["matchers"]] == [("alertname", "Disk")]
    assert not any(paging.at_edges("new disks", ["ams1", "lon1"]))
    for site in ("ams1", "fra1"):
        paging.fire(site, "Disk")
    wait_for("the other site's page", PATIENCE_S, lambda: ("ams1", "Disk") in paging.paged())
    silenced = wait_for("the silenced incident", PATIENCE_S, lambda: paging.cluster.incidents("g1", "?site=fra1"))
    assert [(i["suppressed"], [s["id"] for s in i["silenced_by"]]) for i in silenced] == [("silenced", [made])]
    assert ("fra1", "Disk") not in paging.paged()
    assert made in [s["id"] for s in json.loads(paging.tocsinctl("g2", "silence", "query", "-o", "json"))]
    paging.tocsinctl("g2", "silence", "expire", made)
    wait_for("the page for what still fires", PATIENCE_S, lambda: ("fra1", "Disk") in paging.paged())
    wait_for("its end at the edge", PATIENCE_S, lambda: not any(paging.at_edges("new disks", ["fra1"])))


def test_nobody_silences_another_team(paging: World) -> None:
    paging.tocsinctl("g1", "silence", "add", "--comment=ours", "--duration=1h", "alertname=~Full.*", user="bob")
    wait_for("it at the edges", PATIENCE_S, lambda: all(paging.at_edges("ours", ["ams1", "fra1", "lon1"])))
    paging.fire("lon1", "FullDisk", team="storage")
    paging.fire("lon1", "FullQueue", team="mail")
    wait_for("the other team's page", PATIENCE_S, lambda: ("lon1", "FullQueue") in paging.paged())
    status, alerts = request(paging.cluster.edge_url("lon1", "e1") + "/api/v2/alerts")
    assert status == 200
    assert {a["labels"]["team"]: a["status"]["state"] for a in alerts} == {"storage": "suppressed", "mail": "active"}
    assert ("lon1", "FullDisk") not in paging.paged()


def test_nobody_was_paged_for_the_planned_one(paging: World) -> None:
    silent = wait_for("the silent site", PATIENCE_S, lambda: [i for i in paging.cluster.incidents("g1") if "SiteSilent" in i["title"]])
    assert [(i["affected_sites"], i["suppressed"]) for i in silent] == [([PLANNED], "silenced")]
    assert [name for site, name in paging.paged() if site == PLANNED] == []
    listed = json.loads(paging.cluster.tocsinctl("maintenance", "list", "-o", "json").stdout)["silences"]
    planned = next(s["id"] for s in listed if "every" in s)
    paging.cluster.tocsinctl("maintenance", "end", planned)
    wait_for("its page after all", PATIENCE_S, lambda: (PLANNED, "TocsinSiteSilent") in paging.paged())
