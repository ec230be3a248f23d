"""Digests together with the last release that had none. Its configurations still send one webhook for each incident, and no page is lost
when paging moves between the two versions while pages are waiting."""

import json
import signal
from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import phones
import pytest
from cluster import Receiver, wait_for
from phones import NUMBERS, Phones, names
from released import BY_VERSION, RUN
from test_nodes import PATIENCE_S, Mixed

RELEASE = BY_VERSION["0.2.0"]
SITE = "fra1"
STORM = 50
ALERTMANAGER_YML = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"
DUTY = "duty: {lease: 10s, heartbeat: 1s}\n"
WEBHOOKS_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}
  - {name: push, webhook_configs: [{url: "@RECEIVER@/push/{{ .User.device }}"}]}
users: [{name: ann, contacts: {device: d1}, notify: [{receiver: push}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}, {user: ann}], delay: 1h}]}]
"""


@pytest.fixture(name="c")
def make_cluster(tmp_path: Path) -> Iterator[Mixed]:
    if RELEASE not in RUN or not RELEASE.is_built():
        pytest.skip("needs TOCSIN_LONG=1 and the programs of 0.2.0")
    c = Mixed(tmp_path, RELEASE)
    c.sites, c.federation_extra = {SITE: c.sites[SITE]}, DUTY
    c.make_pki()
    yield c
    c.stop()


@pytest.fixture(name="people")
def make_phones(c: Mixed) -> Iterator[Phones]:
    with closing(Phones(lambda: c.url("fra1/e1"))) as people:
        yield people


def sms_config(people: Phones) -> str:
    """The policy has one step and a long delay, so no later page can hide the loss of the first one."""
    return "globals: @GLOBALS@\ncluster: {secret_file: cluster.key}\n" + "".join(f"{key}: {json.dumps(value)}\n" for key, value in {
        "receivers": [people.receiver("sms", "{{ .User.phone }}")],
        "users": [{"name": "ann", "contacts": {"phone": NUMBERS["ann"]}, "notify": [{"receiver": "sms"}]}],
        "teams": [{"name": "root", "escalation_policy": "default"}],
        "escalation_policies": [{"name": "default", "steps": [{"notify": [{"user": "ann"}], "delay": "1h"}]}]}.items())


def test_a_released_configuration_sends_one_webhook_for_each_incident(c: Mixed) -> None:
    c.upgraded = {"g1", "g2", "fra1/e1", "fra1/e2"}
    c.write_configs(WEBHOOKS_YML, ALERTMANAGER_YML)
    services = names("storm", STORM)

    def sent(status: str) -> Counter[tuple[str, ...]]:
        return Counter((row["path"], *(alert["labels"]["service"] for alert in row["body"]["alerts"]))
                       for row in receiver.pages() if row["body"]["status"] == status)

    with closing(Receiver(c.port("receiver"), c.path("rows.jsonl"))) as receiver:
        c.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder(SITE))
        for part in (services[:1], services[1:]):
            phones.fire(c, SITE, part)
            wait_for("the pages", PATIENCE_S, lambda part=part: all(sent("firing")["/push/d1", service] for service in part))
        wait_for("the pages", PATIENCE_S, lambda: sent("firing").total() >= 2 * STORM)
        assert sent("firing") == Counter((path, service) for path in ("/pager", "/push/d1") for service in services)
        assert not any("digest" in row["body"]["tocsin"] for row in receiver.pages())


def start_mixed(c: Mixed, people: Phones, holder_is_upgraded: bool) -> tuple[str, str]:
    """Starts one edge and one global node of each version. Returns the node that has paging duty, and then the other node."""
    c.upgraded = {"fra1/e1", *(c.globals if holder_is_upgraded else [])}
    c.write_configs(sms_config(people), ALERTMANAGER_YML)
    c.start_all()
    holder = wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder(SITE))
    other = "g2" if holder == "g1" else "g1"
    c.change_version(other)
    people.node_url = lambda: c.global_url(holder if holder_is_upgraded else other)
    return holder, other


def wait_for_first_steps(c: Mixed, node: str, count: int) -> None:
    """Once the node knows that the step was taken, it does not page for these incidents as if they were new."""
    wait_for(f"{node} to know of the steps", PATIENCE_S, lambda: [i["step"] for i in c.incidents(node)] == [0] * count)


@pytest.mark.parametrize("failure", ["crash", "shutdown", "partition"])
def test_the_release_sends_the_pages_that_waited_for_a_digest(c: Mixed, people: Phones, failure: str) -> None:
    first, waiting = names("first", 1), names("waiting", STORM)
    holder, other = start_mixed(c, people, holder_is_upgraded=True)
    phones.fire(c, SITE, first)
    people.wait_until_covered("ann", "sms", first)
    phones.fire(c, SITE, waiting)
    wait_for("the pages to wait", PATIENCE_S, lambda: phones.metric(c.url(holder), "tocsin_global_pages_queued") == STORM)
    wait_for_first_steps(c, other, STORM + 1)
    if failure == "partition":
        c.links[f"{SITE}>{holder}"].cut()
    else:
        c.kill(holder, signal.SIGKILL if failure == "crash" else signal.SIGTERM)
    people.wait_until_covered("ann", "sms", waiting)
    assert Counter(service for page in people.pages("ann", "sms") for service in page.services) == Counter(first + waiting)


def test_a_digest_covers_the_pages_that_the_release_could_not_send(c: Mixed, people: Phones) -> None:
    sent, failing = names("sent", STORM), names("failing", STORM)
    holder, other = start_mixed(c, people, holder_is_upgraded=False)
    phones.fire(c, SITE, sent)
    people.wait_until_covered("ann", "sms", sent)
    people.twilio.busy_answers += [phones.twilio.BUSY] * 100000
    phones.fire(c, SITE, failing)
    wait_for_first_steps(c, other, 2 * STORM)
    c.kill(holder)
    people.twilio.busy_answers.clear()
    people.wait_until_covered("ann", "sms", failing)
    pages = people.pages("ann", "sms")
    assert Counter(service for page in pages for service in page.services) == Counter(sent + failing)
    assert len(pages) <= STORM + 2


def test_a_released_edge_sends_the_standby_pages_that_waited_for_a_digest(c: Mixed, people: Phones) -> None:
    first, waiting = names("first", 1), names("waiting", STORM)
    c.upgraded = {"g1", "g2", "fra1/e1"}
    c.federation_extra += (f"receivers: [{json.dumps(people.receiver('sms', NUMBERS['ann']))}]\n"
                           "standby: {steps: [{notify: [{receiver: sms, user: ann}], delay: 1h}]}\n")
    c.write_configs(sms_config(people), ALERTMANAGER_YML)
    c.start_all()
    wait_for("paging duty", PATIENCE_S, lambda: c.duty_holder(SITE))
    c.cut(SITE)
    phones.fire(c, SITE, first)
    people.wait_until_covered("ann", "sms", first)
    phones.fire(c, SITE, waiting)
    wait_for("e1 to take the steps", PATIENCE_S, lambda: phones.metric(c.url("fra1/e1"), "tocsin_standby_steps_total") >= STORM + 1)
    c.kill("fra1/e1")
    people.wait_until_covered("ann", "sms", waiting)
