"""Global nodes relay the alerts of a site that a peer cannot reach, and mark the pages that both may send (rules M7 and M8)."""
import os
import shutil
import signal
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cluster import USER, Cluster, Receiver, free_port_base, request, wait_for

PATIENCE_S = 200
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
reopen_window: 2s
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams:
  - {name: root, escalation_policy: repeating, roles: {primary: pager}}
  - {name: storage, owns: ['alertname=~"DiskFull|Outage.*"'], escalation_policy: once, roles: {primary: pager}}
escalation_policies:
  - {name: repeating, steps: [{notify: [{role: primary}], delay: 2s}]}
  - {name: once, steps: [{notify: [{role: primary}], delay: 1h}]}
"""
ALERTMANAGER_YML = "route: {receiver: none}\nreceivers: [{name: none}]\n"


def in_hours(hours: int) -> str:
    return (datetime.now(UTC) + timedelta(hours=hours)).isoformat()


class TwoSites(Cluster):
    def __init__(self, directory: Path) -> None:
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(30), {"fra1": ["e1"], "ams1": ["e1"]}, ["g1", "g2"])
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))

    def fire(self, site: str, name: str, firing: bool = True) -> None:
        alert = {"labels": {"alertname": name, "severity": "critical"}} | ({} if firing else {"endsAt": in_hours(0)})
        assert self.post_alerts(site, "e1", [alert]) == 200

    def messages(self, name: str, event: str = "page") -> list[dict]:
        bodies = [row["body"] for row in self.receiver.pages()]
        return [b["tocsin"] for b in bodies if b["groupLabels"].get("alertname") == name and b["tocsin"].get("event", "page") == event]

    def wait_for_incident(self, node: str, name: str, **fields: object) -> dict:
        def find() -> dict | None:
            found = [self.ask(node, f"/api/v1/incidents/{i['id']}")[1] for i in self.incidents(node, "?state=open") if i["title"] == name]
            return next((i for i in found if all(i.get(key) == value for key, value in fields.items())), None)

        return wait_for(f"{name} at {node} with {fields}", PATIENCE_S, find, every=0.5)

    def wait_for_metric(self, node: str, sample: str) -> None:
        wait_for(f"{sample} at {node}", PATIENCE_S, lambda: f"\ntocsin_global_{sample}\n" in self.ask(node, "/metrics")[1], every=0.5)

    def wait_for_pages_under_way(self) -> None:
        for node in self.globals:
            self.wait_for_metric(node, "pages_under_way 0")

    def wait_for_control_pages(self, *sites: str) -> None:
        """Lets a new alert at each site escalate for longer than the 5 seconds after which a node takes over an overdue step."""
        for site in sites:
            self.fire(site, f"Control_{site}")
        wait_for("five steps of each control alert", PATIENCE_S,
                 lambda: all(len({page["dedup_key"] for page in self.messages(f"Control_{site}")}) >= 5 for site in sites))
        for site in sites:
            self.fire(site, f"Control_{site}", firing=False)
        self.wait_for_pages_under_way()

    def give_each_node_one_site(self) -> None:
        self.links["fra1>g2"].cut()
        self.links["ams1>g1"].cut()
        for node in self.globals:
            self.wait_for_metric(node, "relayed_edges 1")
            self.wait_for_metric(node, "duty_streams 1")


@pytest.fixture(name="c")
def make_sites(tmp_path: Path) -> Iterator[TwoSites]:
    c = TwoSites(tmp_path)
    try:
        c.make_pki()
        c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        c.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: all(map(c.duty_holder, c.sites)))
        yield c
    finally:
        c.stop()
        c.receiver.close()


def test_a_silence_or_an_answer_reaches_the_node_that_paged_through_its_peer(c: TwoSites) -> None:
    names = ("Silenced", "Acknowledged", "Snoozed")  # The root team's policy repeats their pages.
    pager = c.duty_holder("fra1")
    peer = next(node for node in c.globals if node != pager)
    for name in names:
        c.fire("fra1", name)
    wait_for("the pages", PATIENCE_S, lambda: all(map(c.messages, names)))
    c.links[f"fra1>{pager}"].cut()
    matchers = [{"name": "alertname", "value": "Silenced", "isRegex": False}]
    silence = {"matchers": matchers, "startsAt": in_hours(0), "endsAt": in_hours(1), "createdBy": "ann", "comment": "new disk"}
    assert request(c.edge_url("fra1", "e1") + "/api/v2/silences", silence)[0] == 200
    for name, action, body in (("Acknowledged", "ack", {}), ("Snoozed", "snooze", {"duration": "1h"})):
        path = f"/api/v1/incidents/{c.wait_for_incident(peer, name)['id']}/{action}"
        wait_for(f"the {action}", PATIENCE_S, lambda p=path, b=body: c.ask(peer, p, b)[0] in (200, 202), every=0.5)
    for node in c.globals:
        c.wait_for_incident(node, "Silenced", suppressed="silenced")
        c.wait_for_incident(node, "Acknowledged", state="acknowledged")
        c.wait_for_incident(node, "Snoozed", snoozed_by=USER)
    # A page that was already sent can still arrive, so count the pages after a later one.
    c.fire("fra1", "DiskFull")
    wait_for("a later page", PATIENCE_S, lambda: c.messages("DiskFull"))
    c.wait_for_pages_under_way()
    counts = {name: len(c.messages(name)) for name in names}
    c.wait_for_control_pages("fra1")
    c.fire("fra1", "Silenced", firing=False)
    wait_for("the resolved notification", PATIENCE_S, lambda: c.messages("Silenced", "resolved"))
    assert {name: len(c.messages(name)) for name in names} == counts


def test_an_alert_at_the_sites_of_two_paging_nodes_has_no_unmarked_copy(c: TwoSites) -> None:
    names = [f"Outage{n}" for n in range(8)]
    c.give_each_node_one_site()
    for name in names:
        for site in c.sites:
            c.fire(site, name)
    for name in names:
        for node in c.globals:
            path = f"/api/v1/incidents/{c.wait_for_incident(node, name)['id']}"
            wait_for("the alerts of both sites", PATIENCE_S, lambda n=node, p=path: len(c.ask(n, p)[1]["members"]) == 2)
        wait_for("the page", PATIENCE_S, lambda n=name: c.messages(n))
    c.wait_for_control_pages(*c.sites)
    assert not [page for name in names for page in c.messages(name) if not page["possible_duplicate"]]


def test_an_alert_pages_again_after_the_node_that_saw_it_resolve_lost_its_database(c: TwoSites) -> None:
    witness = c.duty_holder("fra1")
    absent = next(node for node in c.globals if node != witness)
    c.fire("fra1", "DiskFull")
    wait_for("the page", PATIENCE_S, lambda: c.messages("DiskFull"))
    first = c.wait_for_incident(witness, "DiskFull")
    wait_for("the acknowledgement", PATIENCE_S, lambda: c.ask(witness, f"/api/v1/incidents/{first['id']}/ack", {})[0] == 200)
    c.wait_for_incident(absent, "DiskFull", state="acknowledged")
    c.links[f"fra1>{absent}"].cut()
    c.processes[absent].send_signal(signal.SIGSTOP)
    try:
        c.fire("fra1", "DiskFull", firing=False)
        wait_for("the resolved notification, which takes reopen_window", PATIENCE_S, lambda: c.messages("DiskFull", "resolved"))
        c.kill(witness)
        shutil.rmtree(c.path(f"data-{witness}"))
        c.fire("fra1", "DiskFull")
        c.start_global(witness)
        c.wait_ready(witness)
    finally:
        c.processes[absent].send_signal(signal.SIGCONT)
    c.links[f"fra1>{absent}"].heal()
    wait_for("the second page", PATIENCE_S, lambda: len(c.messages("DiskFull")) >= 2)
    assert c.messages("DiskFull")[1]["reason"] == "step"
    assert len({c.wait_for_incident(node, "DiskFull", state="triggered")["id"] for node in c.globals}) == 1
