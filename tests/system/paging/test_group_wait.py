"""The first page waits for the other sites, and an answer covers only the sites that its page named (rules M2 and M3)."""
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
