"""The first page waits for the other sites, and an answer covers only the sites that its page named (rules M2 and M3)."""
import datetime
from contextlib import closing

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S
from three_sites import SITES, ThreeSites, acknowledge, sites_of


@pytest.fixture(name="c")
def make_sites(tmp_path):
    with closing(ThreeSites(tmp_path)) as c:
        yield c


def wait_for_the_wait(c):
    wait_for("the waiting incident", PATIENCE_S, lambda: all(any("group_wait_until" in i for i in c.incidents(n)) for n in c.globals))


def test_one_page_names_all_sites_although_the_paging_node_dies_during_the_wait(c):
    c.launch(group_wait="20s")
    phones.fire(c, "ams1", ["db"])
    wait_for_the_wait(c)
    c.kill(c.duty_holder("ams1"))
    for site in "fra1", "lon1":
        phones.fire(c, site, ["db"])
    assert sites_of(c.page(1)) == SITES
    acknowledge(c.page(1))
    assert len(c.pages()) == 1


def test_standby_pages_for_a_site_that_is_cut_off_during_the_wait(c):
    c.launch(group_wait="2m")
    phones.fire(c, "ams1", ["db"])
    wait_for_the_wait(c)
    wait_for("the explanation", PATIENCE_S, lambda: "waits for group_wait" in c.tocsinctl("explain", "service=db", check=False).stdout)
    c.cut("ams1")
    assert c.page(1, "/desk")["tocsin"]["affected_sites"] == ["ams1"]
    assert not c.pages()


def test_an_answer_leaves_out_the_sites_that_fire_just_after_its_page(c):
    c.launch(group_wait="0s")
    phones.fire(c, "ams1", ["db"])
    assert sites_of(c.page(1)) == {"ams1"}
    for site in "fra1", "lon1":
        phones.fire(c, site, ["db"])
    acknowledge(c.page(1))
    assert sites_of(c.page(2)) == SITES


def post(c, site, **times):
    assert c.post_alerts(site, "e1", [{"labels": {"alertname": "DiskFull", "service": "db", "severity": "critical"}, **times}]) == 200


def resolve(c, site):
    post(c, site, endsAt=datetime.datetime.now(datetime.UTC).isoformat())


def test_a_blip_does_not_use_up_the_wait(c):
    c.launch(group_wait="6s")
    post(c, "ams1")
    wait_for_the_wait(c)
    ends = datetime.datetime.fromisoformat(c.incidents("g1")[0]["group_wait_until"])
    resolve(c, "ams1")
    wait_for("the end of the first wait", PATIENCE_S, lambda: datetime.datetime.now(datetime.UTC) > ends)
    post(c, "ams1")
    wait_for_the_wait(c)
    for site in "fra1", "lon1":
        post(c, site)
    assert sites_of(c.page(1)) == SITES


def test_a_site_that_is_lost_during_the_wait_pages_with_its_summary_before_it_is_silent(c):
    c.launch(group_wait="10s", silent_after="1h")
    phones.fire(c, "ams1", ["db"])
    wait_for_the_wait(c)
    c.kill("ams1/e1")
    assert c.page(1)["commonAnnotations"]["summary"] == "The disk of db is full"


def test_a_later_page_counts_the_sites_that_have_recovered(c):
    c.launch(group_wait="2s", integrations={"slack_configs": [{"api_url": "@RECEIVER@/chat"}]})
    for site in SITES:
        post(c, site)
    incident = f"/api/v1/incidents/{c.page(1)['tocsin']['incident']}"
    for site in "ams1", "lon1":
        resolve(c, site)
    wait_for("the recoveries", PATIENCE_S,
             lambda: all([m["state"] for m in c.ask(node, incident)[1]["members"]].count("resolved") == 2 for node in c.globals))
    assert c.ask(c.duty_holder("fra1"), incident + "/responders", {"user": "ann"})[0] in {200, 202}
    page = wait_for("the page", PATIENCE_S, lambda: [
        row["body"]["attachments"][0] for row in list(c.receiver.rows) if row["path"] == "/chat" and "responder" in str(row["body"])])[0]
    assert [site for site in SITES if site in page["title"]] == ["fra1"]
    assert "2 other sites have recovered" in page["text"]
