"""The notices about alerts that an outage has hidden (M2), and about a responder who does not answer (M4)."""
import os
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import phones
import pytest
from all_channels import Site
from cluster import wait_for
from one_phone import PATIENCE_S, SITE


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[Site]:
    with closing(Site(tmp_path)) as c:
        yield c


def test_an_alert_that_waits_for_support_hours_is_not_reported_as_missed(c: Site) -> None:
    c.begin(rules=[{"name": "office", "matchers": ["service=wiki"], "outside_support_hours": "wait"}])
    c.cut(SITE)
    for service in "wiki", "db":
        c.post("a", seconds=12, service=service)
    wait_for("the end of the alerts", PATIENCE_S,
             lambda: all("DiskFull" not in str(phones.ask(f"{c.edge_url(SITE, e)}/api/v2/alerts")[1]) for e in c.sites[SITE]))
    c.heal(SITE)
    summary = c.page(1)["alerts"][0]["annotations"]["summary"]
    assert "wiki" not in summary
    assert "1 incident that resolved during an outage: DiskFull (db)" in summary


@pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="runs with TOCSIN_LONG=1")
def test_the_user_who_asked_for_help_learns_that_no_one_has_answered(c: Site) -> None:
    def restart_and_page(service: str) -> None:
        c.kill("g1")
        c.start_global("g1")
        c.post(service, service=service)
        wait_for("a page after the restart", PATIENCE_S, lambda: c.texts_with(service))

    c.begin()
    c.post("db1")
    path = f"/api/v1/incidents/{c.page(1)['tocsin']['incident']}"
    assert c.ask("g1", f"{path}/ack", {})[0] == 200
    assert c.ask("g1", f"{path}/responders", {"team": "storage"})[0] == 200
    wait_for("the responder's page", PATIENCE_S, lambda: c.phones.pages("bob", "sms"))
    restart_and_page("before")
    wait_for("the notice", 300 + PATIENCE_S, lambda: c.texts_with("No answer from team storage: DiskFull (db)"), every=1)
    wait_for("the timeline entry", PATIENCE_S, lambda: "team storage has not answered" in str(c.ask("g1", path)[1]["timeline"]))
    assert c.ask("g1", f"{path}/note", {"comment": "The response follows the commit of all earlier changes."})[0] == 200
    restart_and_page("afterward")
    assert len(c.texts_with("No answer")) == 1
