"""A hub's cluster also has an edge of an earlier release. Release 0.7.0 does not know reports_for (R18)."""
import pytest
from fleet import MINUTE
from hub_fleet import HUB, HubFleet, hosts_paged, summary
from hub_windows import AT_HUB, WINDOWS


def use_release(fleet, edge, release):
    if release.precedes("0.7.0"):
        pytest.skip("hubs are tested with the edges of 0.7.0 and later")
    fleet.other_programs[edge] = release.programs
    if release.precedes("0.8.0"):
        fleet.without_reports_for.add(edge)


@pytest.mark.parametrize("label, old, new", [pytest.param("site", "fra1/e1", "fra1/e2", marks=pytest.mark.long),
                                             ("datacenter", "fra1/e2", "fra1/e1")])
@pytest.mark.parametrize("window", [WINDOWS[0], *(pytest.param(window, marks=pytest.mark.long) for window in WINDOWS[1:])], ids=str)
@pytest.mark.parametrize("old_is_first", [True, False], ids=["old_first", "new_first"])
def test_a_window_mutes_exactly_the_matching_alerts(tmp_path, release, label, old, new, window, old_is_first):
    with HubFleet(str(tmp_path), label) as f:
        use_release(f, old, release)
        f.launch()
        destinations = {"Old": [old], "New": [new], "OldThenNew": [old, new], "NewThenOld": [new, old]}

        def fire(prefix):
            for turn in range(2):
                for name, edges in destinations.items():
                    for edge in edges[turn:turn + 1]:
                        f.post(prefix + name, AT_HUB, to=edge, team="db")
                f.wait(1)

        def paged(prefix):
            return {name: hosts_paged(f.during(0, prefix + name)) for name in destinations}

        fire("Early")  # These alerts are in their group_wait when the window begins.
        f.cut(new if old_is_first else old)
        created = f.window(window.matcher, user=window.user)
        f.wait(3)
        f.heal(HUB)
        fire("Soon")
        f.wait(MINUTE)
        fire("Late")
        f.wait(MINUTE)
        for prefix in ("Early", "Soon", "Late"):
            assert paged(prefix) == dict.fromkeys(destinations, window.spared(AT_HUB)), prefix
        for edge in (old, new):
            assert f.muted("LateOldThenNew", edge) == sorted(set(window.muted) & set(AT_HUB))

        f.end_window(created)
        f.wait(10)
        fire("After")
        f.wait(MINUTE)
        assert paged("After") == dict.fromkeys(destinations, AT_HUB)
        assert [f.muted("LateOldThenNew", edge) for edge in (old, new)] == [[], []]


def test_an_alert_keeps_its_site_if_the_older_edge_reconnects_first(tmp_path, release):
    with HubFleet(str(tmp_path), "datacenter") as f:
        use_release(f, "fra1/e1", release)
        f.launch()
        f.window("site=lon1")
        f.cut(HUB)
        f.post("PSUFailed", ["ams1", "lon1"], team="hardware")
        assert {n.to for n in f.during(2 * MINUTE, "PSUFailed")} == {"standby"}
        f.heal("fra1/e1")
        f.wait(15)
        f.heal(HUB)
        assert summary(f.during(2 * MINUTE, "PSUFailed")) == [("ams1-ops", "page", ["ams1"])]
