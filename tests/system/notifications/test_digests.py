"""A storm of 200 incidents pages two people by SMS and by phone, at the global tier and on standby. Each phone receives one message a
minute, no incident is left out, and each way to acknowledge a digest affects exactly its incidents.

With TOCSIN_LONG=1, the incidents open over 30 seconds and escalate repeatedly for 5 minutes, and the test also checks the delays. Run
pytest with -s to see them."""
from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple

import phones
import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, wait_for
from phones import NUMBERS, Page, Phones, names
from twilio_callbacks import post

LONG = os.environ.get("TOCSIN_LONG") == "1"
SITE = "fra1"
STORM, LATE = names("storm", 200), names("late", 10)
# Only for the long form. The storm follows a quiet period, because standby reviews alerts when it starts, then at most once a second.
QUIET_S, STORM_S, RUN_S = 2, 30, 300
ALERTMANAGER_YML = """\
route: {receiver: nobody, routes: [{matchers: [team="shop"], receiver: shop, group_wait: 0s}]}
receivers: [{name: nobody}, {name: shop, webhook_configs: [{url: "@RECEIVER@/shop"}]}]
"""


class Policy(NamedTuple):
    call_after_s: int
    first_step_s: int
    second_step_s: int


QUICK, REPEATING = Policy(1, 2, 3600), Policy(30, 60, 60)


class Storm:
    """The steps that are the same at both tiers."""

    due_s: dict[tuple[str, str], int]  # When each person and contact method is due, relative to the start of a round.
    url: str  # The node that pages.
    group_wait_s = 0  # How much later the steps of the first incident are due. Standby does not wait.
    global_nodes: tuple[str, ...] = ("g1",)

    def __init__(self, folder: Path, policy: Policy) -> None:
        self.cluster = Cluster(folder, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, list(self.global_nodes))
        self.cluster.edge_user = f"{USER}:{PASSWORD}"
        self.phones = Phones(lambda: self.url)
        self.receiver = Receiver(self.cluster.port("receiver"), self.cluster.path("rows.jsonl"))
        self.policy = policy
        self.fired: dict[str, float] = {}

    def global_config(self) -> dict[str, Any]:
        answer_url = f"{self.cluster.global_url('g1')}/api/v1/twilio"
        rules = [{"receiver": "sms"}, {"receiver": "call", "after": f"{self.policy.call_after_s}s"}]
        steps = [{"notify": [{"user": "ann"}], "delay": f"{self.policy.first_step_s}s"},
                 {"notify": [{"user": "bob"}], "delay": f"{self.policy.second_step_s}s"}]
        return {"silent_after": "1h",  # Otherwise the global node would also page for the site that is on standby.
                "receivers": [self.phones.receiver(method, "{{ .User.phone }}", method, answer_url) for method in ("sms", "call")],
                "users": [{"name": name, "contacts": {"phone": number}, "notify": rules} for name, number in NUMBERS.items()],
                "teams": [{"name": "root", "escalation_policy": "default"},
                          {"name": "shop", "parent": "root", "owns": ['team="shop"'], "escalation_policy": "shop"}],
                "escalation_policies": [{"name": "default", "steps": steps},
                                        {"name": "shop", "steps": [{"notify": [{"user": "carol"}], "delay": "1h"}]}]}

    def start(self) -> None:
        self.cluster.make_pki()
        self.cluster.write_configs(json.dumps(self.global_config()), ALERTMANAGER_YML)
        self.cluster.start_all()
        wait_for("paging duty", 90, lambda: self.cluster.duty_holder(SITE))

    def fire(self, services: list[str], **labels: str) -> None:
        self.fired |= dict.fromkeys(services, time.time())
        phones.fire(self.cluster, SITE, services, **labels)

    def wait_until_covered(self, services: list[str]) -> None:
        for user, method in self.due_s:
            self.phones.wait_until_covered(user, method, services)

    def other_team_notified_at(self) -> float:
        raise NotImplementedError

    def run_short(self, first: list[str]) -> None:
        """The storm follows the first page, so each phone must receive it as one digest."""
        self.wait_until_covered(first)
        rest = STORM[len(first):]
        for start in range(0, len(rest), 20):
            self.fire(rest[start:start + 20])
        self.fire(["checkout"], team="shop")
        self.other_team_notified_at()
        self.wait_until_covered(STORM)
        for user, method in self.due_s:
            assert [page.services - {"checkout"} for page in self.phones.pages(user, method)] == [set(first), set(rest)], (user, method)

    def run_long(self) -> None:
        start = time.time() + QUIET_S
        for n, service in enumerate(STORM):
            time.sleep(max(0.0, start + n * STORM_S / len(STORM) - time.time()))
            self.fire([service])
            if n == len(STORM) // 2:
                self.fire(["checkout"], team="shop")
        other_s = self.other_team_notified_at() - self.fired["checkout"]
        time.sleep(start + RUN_S - time.time())
        figures = {channel: self.figures(*channel, start + RUN_S) for channel in self.due_s}
        lines = [f"{user} {method}: {count} pages, the first after {first_s:.2f} s, every incident covered within {longest_s:.2f} s"
                 for (user, method), (count, first_s, longest_s) in figures.items()]
        print("", type(self).__name__, *lines, f"another team was notified after {other_s:.2f} s", sep="\n")
        assert all(count <= 6 and first_s <= 1 and longest_s <= 65 for count, first_s, longest_s in figures.values()), figures
        assert other_s <= 5

    def figures(self, user: str, method: str, end: float) -> tuple[int, float, float]:
        """Returns the number of pages, the delay of the first page, and the longest wait of any incident in any round."""
        pages = [page for page in self.phones.pages(user, method) if page.at <= end]
        waits = [next((page.at for page in pages if service in page.services and page.at >= due), end) - due
                 for service in STORM for round_s in range(0, RUN_S, self.policy.first_step_s + self.policy.second_step_s)
                 if (due := self.fired[service] + round_s + self.due_s[user, method]) < end]
        return len(pages), waits[0] - self.group_wait_s, max(waits)

    def digest(self, user: str, method: str) -> Page:
        """Returns the largest digest, with all the incidents that its answer covers."""
        page = max(self.phones.pages(user, method), key=lambda page: len(page.services))
        return page._replace(services=self.phones.answered[page.id])

    def in_state(self, state: str) -> set[str]:
        status, body = phones.ask(f"{self.url}/api/v1/incidents?limit=1000")
        assert status == 200, body
        return {i["detail"] for i in body["incidents"] if i["title"] == "DiskFull" and i["state"] == state}

    def add_late_incidents(self) -> None:
        """Opens incidents that are not part of any digest that has been sent."""
        self.fire(LATE)
        wait_for("the late incidents", 60, lambda: self.in_state("triggered") == set(self.fired))

    def tocsinctl(self, *args: str) -> str:
        return self.cluster.tocsinctl(*args, "--global.url", self.url.replace("://", f"://{USER}:{PASSWORD}@")).stdout

    def check_digest_show(self, digest: Page) -> None:
        rows = self.tocsinctl("digest", "show", digest.id).splitlines()[1:]
        assert sorted(row.rpartition("  ")[2] for row in rows) == [f"DiskFull ({service})" for service in sorted(digest.services)]

    def run(self) -> None:
        raise NotImplementedError

    def close(self) -> None:
        self.cluster.stop()
        self.phones.close()
        self.receiver.close()


class GlobalTier(Storm):
    group_wait_s = 2  # The default of group_wait.

    def __init__(self, folder: Path, policy: Policy) -> None:
        super().__init__(folder, policy)
        self.url = self.cluster.global_url("g1")
        call_s, step_s = policy.call_after_s, policy.first_step_s
        self.due_s = {("ann", "sms"): 0, ("ann", "call"): call_s, ("bob", "sms"): step_s, ("bob", "call"): step_s + call_s}
        self.cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"

    def other_team_notified_at(self) -> float:
        self.phones.wait_until_covered("carol", "sms", ["checkout"])
        return self.phones.pages("carol", "sms")[0].at

    def unacknowledge_all(self) -> None:
        self.tocsinctl("incidents", "unack", "alertname=DiskFull", "--most=500", "--yes")
        assert not self.in_state("acknowledged")

    def run(self) -> None:
        self.start()
        if LONG:
            self.run_long()
        else:
            self.fire(STORM[:1])
            self.run_short(STORM[:1])
        self.add_late_incidents()

        digest = self.digest("ann", "sms")
        assert LONG or digest.services == set(STORM)  # One answer covers the whole storm.
        assert f"Acknowledged {len(digest.services)} incidents." in phones.reply(digest, phones.code_of(digest))
        assert self.in_state("acknowledged") == digest.services
        self.unacknowledge_all()

        call = self.digest("bob", "call")
        status, response = post(call.sent["action"], {"CallSid": call.sent["sid"], "To": NUMBERS["bob"], "Digits": "1"})
        assert status == 200 and f"Acknowledged {len(call.services)} incidents." in response, response
        assert self.in_state("acknowledged") == call.services
        self.unacknowledge_all()

        self.check_digest_show(digest)
        assert self.tocsinctl("digest", "ack", digest.id) == f"{len(digest.services)} acknowledged, 0 already acknowledged, 0 resolved\n"
        assert self.in_state("acknowledged") == digest.services


class Standby(Storm):
    """Standby has the same steps for all teams, so the other team is notified through the edge's routing tree."""

    def __init__(self, folder: Path, policy: Policy) -> None:
        super().__init__(folder, policy)
        self.url = self.cluster.edge_url(SITE, "e1")
        self.due_s = {("ann", "sms"): 0} | dict.fromkeys([("ann", "call"), ("bob", "sms"), ("bob", "call")], policy.first_step_s)
        receivers = [self.phones.receiver(f"{user}-{method}", NUMBERS[user], method) for user, method in self.due_s]
        notify = [{"receiver": f"{user}-{method}", "user": user} for user, method in self.due_s]
        steps = [{"notify": notify[:1], "delay": f"{self.policy.first_step_s}s"},
                 {"notify": notify[1:], "delay": f"{self.policy.second_step_s}s"}]
        self.cluster.federation_extra = (f"duty: {{lease: 10s, heartbeat: 1s}}\nreceivers: {json.dumps(receivers)}\n"
                                         f"standby: {json.dumps({'steps': steps})}\n")

    def other_team_notified_at(self) -> float:
        return wait_for("the other team's notification", 60, lambda: self.receiver.rows)[0]["at"]

    def run(self) -> None:
        self.start()
        self.cluster.cut(SITE)
        if LONG:
            wait_for("standby", 90, lambda: phones.metric(self.url, "tocsin_standby_active"))
            self.run_long()
        else:
            self.fire(STORM[:20])  # These are due together when standby starts, so the first page is a digest too.
            self.run_short(STORM[:20])
        self.add_late_incidents()

        digest = self.digest("ann", "sms")
        assert phones.acknowledge_by_link(digest)["acknowledged"] == len(digest.services)
        assert self.in_state("acknowledged") == digest.services

        other = next(page for page in self.phones.pages("bob", "sms") if page.id in self.phones.answered)
        other = other._replace(services=self.phones.answered[other.id])
        new, known = len(other.services - digest.services), len(other.services & digest.services)
        self.check_digest_show(other)
        assert self.tocsinctl("digest", "ack", other.id) == f"{new} acknowledged, {known} already acknowledged, 0 resolved\n"
        assert self.in_state("acknowledged") == digest.services | other.services

        self.tocsinctl("incidents", "ack", 'service=~"late0000[0-4]"', "--yes")
        acknowledged = digest.services | other.services | set(LATE[:5])
        assert self.in_state("acknowledged") == acknowledged

        self.cluster.heal(SITE)
        self.url = self.cluster.global_url("g1")
        wait_for("the acknowledgements at the global node", 90, lambda: self.in_state("acknowledged") == acknowledged, every=0.5)


TIERS = {"global": GlobalTier, "standby": Standby}


def run_storm(storm: Storm) -> None:
    try:
        storm.run()
    finally:
        storm.close()


@pytest.fixture(name="runs", scope="module")
def start_runs(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Future[None]]]:
    """Both tiers run at the same time, because they spend most of it waiting for a digest."""
    with ThreadPoolExecutor() as pool:
        policy = REPEATING if LONG else QUICK
        yield {name: pool.submit(run_storm, tier(tmp_path_factory.mktemp(name), policy)) for name, tier in TIERS.items()}


@pytest.mark.parametrize("tier", TIERS)
def test_a_storm_is_paged_and_acknowledged_in_digests(runs: dict[str, Future[None]], tier: str) -> None:
    runs[tier].result()
