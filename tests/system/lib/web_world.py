"""A running installation of the company in web_company.py during a busy night, for the browser tests and the screenshots."""
from __future__ import annotations

import functools
import os
import re
import time
from typing import Any

import web_company as company
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for
from report_history import write_history
from web_company import alert, moment

SITES = ("lon1", "fra1", "ams1")


class World:
    """Call start() for all the data, or boot() for an installation without alerts. Every user can log in with PASSWORD."""

    def __init__(self, folder: str, programs: str, edges: int = 1) -> None:
        sites = {site: [f"e{n + 1}" for n in range(edges)] for site in SITES}
        self.cluster = Cluster(folder, programs, free_port_base(30), sites, ["g1", "g2"])
        self.cluster.federation_extra = company.FEDERATION_YML
        self.cluster.mesh = edges > 1
        self.alerts = {site: company.alerts(site) for site in SITES}
        self.receiver = Receiver(self.cluster.port("receiver"), self.cluster.path("pages.jsonl"))
        self.booted = ""  # The events from add_history() are older, and have the same users and sites.

    def find(self, title: str) -> Any:
        return next((i for i in self.cluster.incidents("g1") if i["title"].startswith(title)), None)

    def incident(self, title: str) -> str:
        """Returns the incident's ID, or "" if it does not exist yet."""
        return (self.find(title) or {"id": ""})["id"]

    def until_paged(self, title: str) -> str:
        return wait_for(f"the page for {title}", 120, lambda: (i := self.find(title)) and i["step"] >= 0 and i["id"])

    def ask(self, path: str, body: object = None, user: str = USER) -> Any:
        """Sends a request to g1. It retries while the nodes are still learning about each other."""
        def accepted() -> Any:
            status, response = request(self.cluster.url("g1") + path, body, user=f"{user}:{PASSWORD}")
            assert status in (200, 202, 409, 503), f"{path}: {status} {response}"
            return status in (200, 202) and (response or True)
        return wait_for(path, 60, accepted)

    def act(self, user: str, action: str, title: str, /, **body: object) -> None:
        self.ask(f"/api/v1/incidents/{self.until_paged(title)}/{action}", body, user)

    def fire(self, site: str, alerts: list[dict[str, Any]]) -> None:
        """Sends the alerts to every edge at the site, as Prometheus does."""
        for node in self.cluster.sites[site]:
            assert self.cluster.post_alerts(site, node, alerts) == 200

    def silence(self, at: str, matchers: dict[str, str], comment: str, begins: float = 0, hours: float = 2) -> None:
        """Creates a silence at an edge (SITE/NODE), or at the global tier if `at` is empty."""
        body = {"matchers": [{"name": name, "value": value, "isRegex": False, "isEqual": True} for name, value in matchers.items()],
                "startsAt": moment(begins), "endsAt": moment(begins + 3600 * hours), "createdBy": "carol", "comment": comment}
        if at:
            assert request(self.cluster.url(at) + "/api/v2/silences", body)[0] == 200
        else:
            self.ask("/api/v2/silences", body, "sam")

    def link(self, title: str) -> str:
        """Returns the link of a personal page for the incident, which works without a login."""
        part = f"/incidents/{self.until_paged(title)}?key="
        return wait_for(f"a link to {title}", 120, lambda: next((url for url in self.links() if part in url), None))

    def links(self, receiver: str = "/push") -> list[str]:
        return [page["body"]["tocsin"].get("url", "") for page in self.receiver.pages() if page["path"] == receiver]

    def digest_link(self) -> str:
        """Returns the link of a digest. This can take a minute after start()."""
        return wait_for("a digest", 120, lambda: next((url for url in self.links() if "/digests/" in url), None))

    def until_unreachable(self) -> None:
        wait_for("lon1 to be unreachable", 120, lambda: self.incident("TocsinSiteSilent"), every=0.5)

    def until_standby(self) -> str:
        """Returns the ID of an incident that lon1 has paged for by itself, which takes about 30 seconds after populate()."""
        def paged() -> str | None:
            found = (re.search(r"/incidents/(\w+)", url) for url in self.links("/standby"))
            return next((match[1] for match in found if match), None)
        return wait_for("a standby page", 120, paged)

    def until_outage(self) -> tuple[str, str]:
        """Returns the IDs of a cause with an update and of its attached incident. The first call creates them."""
        if not self.incident("PduTripped"):
            self.fire("ams1", [alert("PduTripped", "pdu3.ams1", "critical", "infrastructure", 0, "PDU 3 has tripped", service="power"),
                               alert("HypervisorDown", "hv9.ams1", "critical", "compute", 0, "hv9 is down", service="vms")])
            self.act("carol", "attach", "PduTripped", incidents=[self.until_paged("HypervisorDown")], comment="An electrician is on site")
            wait_for("the outage", 60, lambda: self.ask("/api/v1/sites")["outages"])
        return self.incident("PduTripped"), self.incident("HypervisorDown")

    def write_team_file(self, team: str, text: str) -> None:
        os.makedirs(self.cluster.path("teams", team), exist_ok=True)
        self.cluster.write(f"teams/{team}/team.yml", text)

    def add_history(self) -> None:
        """Gives both global nodes four weeks of past incidents for the reports. Call it before boot()."""
        now_ms = int(time.time() * 1000)
        for name in self.cluster.globals:
            write_history(self.cluster.path(f"data-{name}"), {team: company.members(team) for team in company.TEAMS}, 600, 29, now_ms)

    def boot(self, edge_settings: str = "") -> None:
        c = self.cluster
        c.make_pki()
        c.write_configs(company.global_yml(), edge_settings + company.ALERTMANAGER_YML)
        for team in company.DELEGATED:
            self.write_team_file(team, company.team_yml(team))
        with open(c.path("web.yml"), "r+", encoding="utf-8") as f:
            hashed = f.read().split()[-1]
            f.writelines(f"  {name}: {hashed}\n" for team in company.TEAMS for name in company.members(team))
            f.write(f"  {company.VIEWER}: {hashed}\n")
        self.booted = moment(0)
        c.start_all()
        for site in SITES:
            wait_for(f"paging duty for {site}", 120, functools.partial(c.duty_holder, site))

    def change_configuration(self) -> None:
        """Creates overrides and silences, and makes the nodes reject the search team's file."""
        for schedule, user, hours, length, comment in (("storage", "bob", 24, "9h", "Dentist appointment"),
                                                       ("storage", "emma", 7 * 24, "2d", "Bob is at a conference"),
                                                       ("shop", "giulia", 48, "1d", "Swapped with Felix")):
            body = {"user": user, "from": moment(3600 * hours)[:14] + "00:00Z", "for": length, "comment": comment}
            self.ask(f"/api/v1/schedules/{schedule}/overrides", body, user)
        absence = self.ask(f"/api/v1/substitutes?user={company.ADMIN}&from={moment(30 * 86400)[:10]}&until={moment(42 * 86400)[:10]}")
        self.ask("/api/v1/overrides", absence, company.ADMIN)
        self.silence("fra1/e1", {"alertname": "HighLatency", "team": "shop"}, "Load test until noon")
        self.silence("", {"site": "ams1"}, "Installing new racks in row 4", begins=5 * 3600, hours=3)
        self.write_team_file("search", company.team_yml("search").replace('"standard"', '"standrad"'))
        for name in self.cluster.globals:
            assert request(self.cluster.url(name) + "/-/reload", {}, user=f"eva:{PASSWORD}")[0] == 200

    def respond(self) -> None:
        self.act("felix", "ack", "CheckoutErrors", comment="Rolling back release 2024.11")
        self.act("felix", "responders", "CheckoutErrors", team="payments", comment="Is the gateway involved?")
        self.act("felix", "note", "CheckoutErrors", comment="The rollback is at 50%, and the error rate is falling")
        self.act("bob", "note", "DiskFull", comment="The nightly backup has doubled in size since Monday")
        self.act("alice", "escalate", "DiskFull", comment="I am on a train with a poor connection")
        self.act("bob", "responders", "DiskFull", user="oliver")
        self.act("carol", "ack", "RackDown", comment="Remote hands are on their way to the rack")
        self.act("alice", "snooze", "RaidDegraded", duration="3h", comment="Waiting for the rebuild")
        self.act("arjun", "ack", "KafkaConsumerLag")
        self.act("alice", "ack", "ObjectStoreLatency", comment="Restarting the gateway")
        self.act("oliver", "ack", "ConnectionPoolExhausted")
        self.act("amara", "resolve", "ApiErrorRate", comment="The faulty canary was removed", force=True)
        self.until_paged("BgpSessionDown")
        self.silence("", {"alertname": "BgpSessionDown", "team": "network"}, "Provider maintenance, ticket NET-2291", hours=30)
        self.ask("/api/v1/incidents", {"title": "Customers report missing order emails", "team": "shop", "severity": "error",
                                       "description": "Support has received 14 tickets in the last hour."}, "eva")
        recovered = ("ObjectStoreLatency", "DnsResolutionFailing", "ConnectionPoolExhausted")
        self.until_paged("DnsResolutionFailing")
        self.fire("fra1", [{**a, "endsAt": moment(-1)} for a in self.alerts["fra1"] if a["labels"]["alertname"] in recovered])
        assert request(self.cluster.url("g1") + "/-/reload", {}, user=f"{company.VIEWER}:{PASSWORD}")[0] == 403  # For the audit log.

    def start(self) -> None:
        self.add_history()
        self.boot()
        self.populate()
        self.until_unreachable()

    def populate(self) -> None:
        """Creates the incidents, silences and overrides, and disconnects lon1."""
        for site in SITES:
            self.fire(site, self.alerts[site])
        self.until_paged("UpsOnBattery")
        self.cluster.cut("lon1")
        self.fire("lon1", [alert("CoolingFailure", "crac1.lon1", "critical", "infrastructure", 1, "Hall B is at 34 °C", service="cooling")])
        self.change_configuration()
        self.respond()

    def close(self) -> None:
        self.cluster.stop()
        self.receiver.close()
