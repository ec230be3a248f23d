"""A global silence mutes the same alerts of a hub at the global tier, at the hub's edges and on standby (R18)."""
import pytest
from fleet import HOUR, MINUTE
from hub_fleet import HUB, HubFleet, hosts_paged
from hub_windows import AT_HUB, OWN, WINDOWS


@pytest.fixture(name="f", params=[pytest.param("site", marks=pytest.mark.long), "datacenter"])
def fleet(request, tmp_path):
    with HubFleet(str(tmp_path), request.param) as f:
        f.launch()
        yield f


def assert_mutes(f, name, muted, recipient="db"):
    """Fires an alert for each place, and checks that exactly the other places page."""
    f.post(name, AT_HUB, team="db")
    pages = f.during(MINUTE, name)
    assert hosts_paged(pages) == sorted(set(AT_HUB) - set(muted))
    assert {page.to for page in pages} == {recipient}
    for edge in f.edges(HUB):
        assert f.muted(name, edge) == sorted(set(AT_HUB) & set(muted))
    return pages


def enter_standby(f):
    f.wait(10)
    f.cut(HUB)
    f.wait(MINUTE)


@pytest.mark.parametrize("window", WINDOWS, ids=str)
def test_a_window_mutes_exactly_the_matching_alerts_until_it_is_ended(f, window):
    created = f.window(window.matcher, user=window.user)
    f.post("Elsewhere", ["nyc1"], to="nyc1", team="db")
    assert_mutes(f, "Connected", window.muted)
    assert hosts_paged(f.during(0, "Elsewhere")) == window.spared(["nyc1"])

    enter_standby(f)
    [page] = assert_mutes(f, "Disconnected", window.muted, "standby")
    assert page.sites == sorted({HUB if place in OWN else place for place in window.spared(AT_HUB)})

    f.heal(HUB)
    assert hosts_paged(f.during(MINUTE, "Disconnected")) == window.spared(AT_HUB)
    f.end_window(created)
    assert hosts_paged(f.during(11 * MINUTE, "Disconnected")) == AT_HUB
    enter_standby(f)
    assert_mutes(f, "Later", [], "standby")


def test_an_edited_window_mutes_only_its_new_sites(f):
    window = f.window("site=ams1")
    assert_mutes(f, "Before", ["ams1"])
    window = f.window("site=fra1", id=window)
    assert_mutes(f, "Moved", OWN)
    f.window("site=fra1", id=window, lasts_s=5 * MINUTE, startsAt=f.call("g1", f"/api/v2/silence/{window}")["startsAt"])
    enter_standby(f)
    assert_mutes(f, "Shortened", OWN, "standby")
    f.wait(3 * MINUTE)
    assert_mutes(f, "After", [], "standby")


def test_each_repetition_of_a_window_mutes_the_same_site(f):
    start = f.clock.now
    f.window("site=ams1", lasts_s=5 * MINUTE, annotations={"repeat_every": "1h"})
    assert_mutes(f, "First", ["ams1"])
    f.wait(5 * MINUTE)
    assert_mutes(f, "Between", [])
    f.clock.skip_to(start + HOUR - MINUTE)
    f.wait(MINUTE)
    assert_mutes(f, "Second", ["ams1"])
    enter_standby(f)
    assert_mutes(f, "Disconnected", ["ams1"], "standby")
    f.clock.skip_to(start + 2 * HOUR - MINUTE)
    f.wait(MINUTE)
    assert_mutes(f, "StillDisconnected", ["ams1"], "standby")


def test_a_grant_for_the_hub_does_not_cover_its_other_sites(f):
    for matcher in ("site=ams1", "site=~fra1|ams1", "site!=lon1"):
        with pytest.raises(AssertionError, match="permission|only|not"):
            f.window(matcher, user="frank")
    assert_mutes(f, "Down", [])


def test_a_teams_window_covers_only_the_site_that_it_owns(f):
    f.window("alertname=~PSU.*", user="ams1-ops")
    f.post("PSUFailed", ["ams1", "fra1", "lon1"], team="hardware")
    assert hosts_paged(f.during(MINUTE, "PSUFailed")) == ["fra1", "lon1"]
    enter_standby(f)
    f.post("PSUHot", ["ams1", "fra1", "lon1"], team="hardware")
    assert hosts_paged(f.during(MINUTE, "PSUHot")) == ["fra1", "lon1"]


def test_a_site_that_is_not_permitted_pages_as_the_hub_despite_its_window(f):
    f.permitted = ["lon1"]
    f.reload("g1")
    f.window("site!=fra1")
    f.post("Down", ["ams1"])
    assert [(page.sites, page.hosts) for page in f.during(MINUTE, "Down")] == [(["fra1"], ["ams1"])]


def test_a_window_ignores_an_alerts_own_site_label_if_the_hub_uses_another(tmp_path):
    with HubFleet(str(tmp_path), "datacenter") as f:
        f.launch()
        f.window("site=ams1")
        for name in ("Connected", "Disconnected"):
            f.post(name, ["lon1", "none"], site="ams1")
            f.post(name, ["ams1"], site="lon1")
            assert hosts_paged(f.during(MINUTE, name)) == ["lon1", "none"]
            enter_standby(f)
