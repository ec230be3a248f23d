"""A reply without an ID acknowledges the latest page if the other pages are settled."""
import os
import signal
from contextlib import closing

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, OnePhone


@pytest.fixture(name="c")
def make_site(tmp_path):
    with closing(OnePhone(tmp_path)) as c:
        c.launch()
        yield c


def wait_for_entry(c, page, kind):
    path = f"/api/v1/incidents/{page['tocsin']['incident']}"
    wait_for(kind, PATIENCE_S, lambda: any(entry["what"] == kind for entry in c.ask("g1", path)[1]["timeline"]))


def test_a_reply_after_the_resolved_text_of_an_answered_incident(c):
    c.fire("a", service="web")
    assert c.acknowledge(c.page(1), "g1") in {200, 202}
    c.text(1)
    c.fire("b")
    text = c.text(2)
    c.fire("a", service="web", firing=False)
    wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
    wait_for_entry(c, c.page(1), "told")
    assert "Acknowledged" in phones.reply(text, "1")
    c.wait_for_incident("g1", state="acknowledged")


def test_a_reply_while_an_old_incident_is_silenced(c):
    c.fire("a", service="web")
    c.text(1)
    c.silence("a")
    for name in list(c.processes):
        c.kill(name, signal.SIGTERM)
    c.environment |= {"LD_PRELOAD": os.environ["CLOCK_SHIFT"], "CLOCK_SHIFT_SECONDS": str(16 * 60),
                      "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
    c.start_all()
    c.fire("b")
    assert "Acknowledged" in phones.reply(c.text(2), "1")
    c.wait_for_incident("g1", state="acknowledged")
    c.wait_for_incident("g1", service="web", state="triggered")
