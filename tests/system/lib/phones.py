"""People's phones behind the fake Twilio: the pages that each phone received, the incidents that each page covers, and replies."""
from __future__ import annotations

import datetime
import re
import uuid
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

import loopback
from cluster import PASSWORD, USER, Cluster, request, wait_for
from twilio_callbacks import TOKEN, post

NUMBERS = {"ann": "+491715550101", "bob": "+491715550102", "carol": "+491715550103"}
BATCH = 500
SUMMARY = r"The disk of (\w+) is full"
# The default speech does not include the ID, which the tests need to find the incidents of a call.
SPEECH = '{{ template "twilio.default.speech" . }} Reference {{ .Incident.ID }}.'
twilio = loopback.load("twilio")


class Page(NamedTuple):
    user: str
    method: str  # "sms" or "call"
    at: float
    text: str
    id: str  # The ID of the digest or of the single incident.
    services: frozenset[str]  # The `service` label of each incident that the page covers.
    sent: dict[str, Any]  # As recorded by the fake Twilio.


def names(prefix: str, count: int) -> list[str]:
    return [f"{prefix}{n:05}" for n in range(count)]


def fire(cluster: Cluster, site: str, services: Iterable[str], **labels: str) -> None:
    """Opens one incident for each service, by sending an alert to all running edges of the site."""
    ends = (datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=2)).isoformat()
    alerts = [{"labels": {"alertname": "DiskFull", "service": service, "severity": "critical", **labels}, "endsAt": ends,
               "annotations": {"summary": f"The disk of {service} is full"}} for service in services]
    for node in cluster.sites[site]:
        for start in range(0, len(alerts) if f"{site}/{node}" in cluster.processes else 0, BATCH):
            assert cluster.post_alerts(site, node, alerts[start:start + BATCH]) == 200


def ask(url: str, body: object = None) -> tuple[int, Any]:
    return request(url, body, user=f"{USER}:{PASSWORD}", timeout=60)


def metric(node_url: str, name: str) -> float:
    return float(re.findall(rf"^{name} (\S+)$", ask(f"{node_url}/metrics")[1], re.MULTILINE)[0])


class Phones:
    """`node_url` returns the URL of a node of this version, which is asked for the incidents of each page."""

    def __init__(self, node_url: Callable[[], str]) -> None:
        self.twilio, self.node_url = loopback.Loopback(twilio), node_url
        self.answered: dict[str, frozenset[str]] = {}  # What an answer to each digest covers, including the earlier page.
        self.known: dict[str, Page] = {}

    def receiver(self, name: str, to: str, method: str = "sms", answer_url: str = "") -> dict[str, Any]:
        entry = {**twilio.ENTRY(self.twilio.url), "to": to}
        if method == "call":
            entry |= {"way": "call", "speech": SPEECH}
        if answer_url:
            entry |= {"answer_url": answer_url, "auth_token": TOKEN}
        return {"name": name, "twilio_configs": [entry]}

    def services_of(self, page_id: str, text: str) -> frozenset[str]:
        count = re.search(r"(\d+) incidents at ", text)
        if not count:
            return frozenset(re.findall(SUMMARY, text))

        def complete_digest() -> Any:
            status, digest = ask(f"{self.node_url()}/api/v1/digests/{page_id}")
            return status == 200 and digest["missing"] == 0 and digest

        services = [i["detail"] for i in wait_for(f"digest {page_id}", 60, complete_digest, every=0.5)["incidents"]]
        earlier = re.findall(r"Still unacknowledged: \w+ \((\w+)\)", text)
        assert len(services) == len(set(services)) == int(count[1]) + len(earlier), text
        assert set(re.findall(r"DiskFull \((\w+)\)", text)) <= set(services), text
        self.answered[page_id] = frozenset(services)
        return frozenset(services) - set(earlier)

    def read(self, sent: dict[str, Any]) -> Page:
        user = next(user for user, number in NUMBERS.items() if number == sent["to"])
        page_id = re.findall(r"(?:\?[id]=|#/digests/|#/incidents/|Reference )([0-9a-f]+)", sent["text"])[0]
        method = "call" if sent["sid"].startswith("CA") else "sms"
        return Page(user, method, sent["at"], sent["text"], page_id, self.services_of(page_id, sent["text"]), sent)

    def pages(self, user: str, method: str) -> list[Page]:
        assert not self.twilio.refused, self.twilio.refused
        for sent in self.twilio.said():
            if sent["status"] == "firing" and sent["sid"] not in self.known and "DiskFull" in sent["text"]:
                self.known[sent["sid"]] = self.read(sent)
        return [page for page in self.known.values() if (page.user, page.method) == (user, method)]

    def covered(self, user: str, method: str) -> set[str]:
        return {service for page in self.pages(user, method) for service in page.services}

    def wait_until_covered(self, user: str, method: str, services: Iterable[str], seconds: float = 180) -> None:
        expected = set(services)
        try:
            wait_for(f"the {method} pages to {user}", seconds, lambda: self.covered(user, method) >= expected, every=0.25)
        except TimeoutError as e:
            missing = sorted(expected - self.covered(user, method))
            raise AssertionError(f"{e}; {len(missing)} incidents are not covered, such as {missing[:5]}") from e

    def close(self) -> None:
        self.twilio.close()


def reply(page: Page, text: str) -> str:
    """Replies to a text message and returns the response."""
    form = {"MessageSid": f"SM{uuid.uuid4().hex}", "From": NUMBERS[page.user], "Body": text}
    status, response = post(page.sent["report"].partition("?")[0], form)
    assert status == 200, response
    return response


def code_of(page: Page) -> str:
    count = re.findall(r"(\d+) incidents at ", page.text)[0]
    return re.findall(rf"Reply (\d{{5}}) to acknowledge these {count} incidents(?: and the earlier one)?\.", page.text)[0]


def link_of(page: Page) -> str:
    return re.findall(r"http://\S+", page.text)[0]


def acknowledge_by_link(page: Page) -> Any:
    """Sends the same request as the button in the digest view, without a login."""
    base, key = re.findall(rf"^(.*)\?d={page.id}\.(\w+)", link_of(page))[0]
    status, response = request(f"{base}api/v1/digests/{page.id}/ack", {"comment": ""}, headers={"Tocsin-Key": key}, timeout=60)
    assert status == 200, response
    return response
