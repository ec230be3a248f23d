"""`tocsinctl status` follows each team's path after a cutover. Each test breaks one path and repairs it. Run with -s to see the answers."""

import json
import re
import textwrap
from pathlib import Path

import pytest
import yaml
from cluster import wait_for
from switched import STORAGE_ROUTE, switched
from web_company import moment

FRA, AMS = EDGES = "fra1/e1", "ams1/e1"
GUIDE = Path(__file__).resolve().parents[3] / "docs/team-leads/teams.md"


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with switched(tmp_path_factory.mktemp("paths"), {"ams1": ["e1"], "fra1": ["e1"]}) as d:
        yield d


@pytest.fixture
def d(running):
    yield running
    running.expect("ok")


def test_a_healthy_deployment_is_ok_and_pages_no_one(d):
    d.fire("fra1", "Staging", team="web", severity="page", env="staging")
    d.expect("ok", "3 of 3 teams covered\nforwarded for 2 teams\n")
    assert d.receiver.rows == [] and d.incidents("g1", "?state=all") == []


def test_a_team_may_be_absent_from_a_site(d):
    with d.edited("alertmanager.yml", STORAGE_ROUTE, "", AMS):
        d.expect("ok", "forwarded for 2 teams\n")


def test_a_team_may_page_with_other_labels(d):
    with d.edited("alertmanager.yml", "team=storage, severity=page", "team=storage, 'severity=~\"p1|p2\"', env=prod", *EDGES):
        d.expect("ok", "forwarded for 2 teams\n")
        with d.edited("ams1-e1.yml", ", storage-pager", "", AMS):
            d.expect("warning", "Site ams1 does not forward the alerts of team storage")


def test_matchers_without_an_example_are_not_checked(d):
    with d.edited("global.yml", "[team=storage]", "[team=storage, 'rack=~\"[0-9]+\"']", "g1"):
        d.expect("ok", "not checked: storage")


@pytest.mark.parametrize("node", [FRA, "g1"])
def test_maintenance_and_narrow_silences_are_ok(d, node):
    with d.silenced(node, 2, team="storage") as first, d.silenced(node, 2160, team="web", alertname="Slow") as second:
        assert "stops" not in first + second
        d.expect("ok", "suppressed: storage at ....\n")


@pytest.mark.parametrize(("edit", "state", "problem"), [
    pytest.param(("ams1-e1.yml", ", storage-pager", "", AMS), "warning",
                 "Site ams1 does not forward the alerts of team storage.*receiver storage-pager.*2 of 3 teams", id="receiver_left_out"),
    pytest.param(("alertmanager.yml", STORAGE_ROUTE, "", *EDGES), "warning", "No alert can reach team storage", id="route_deleted"),
    pytest.param(("alertmanager.yml", STORAGE_ROUTE, "    - {matchers: [severity=page]}\n" + STORAGE_ROUTE, *EDGES), "warning",
                 "No alert can reach team storage.*receiver chat", id="route_shadowed"),
    pytest.param(("alertmanager.yml", "storage, severity=page", "storage, severity=critcal", FRA), "warning",
                 'site fra1, .*"storage-pager" has "critcal" instead of "critical".*line 7', id="misspelled_severity"),
    pytest.param(("alertmanager.yml", "storage, severity=page", "storage, severity=p1|page", FRA), "warning",
                 r'has "p1\|page" instead of "page"', id="literal_pattern"),
    pytest.param(("global.yml", "team=storage", "team=storgae", "g1"), "warning", "No alert can reach team storage.*storgae", id="typo"),
    pytest.param(("alertmanager.yml", "receiver: storage-pager", "receiver: storage-pager, mute_time_intervals: [always]", FRA), "warning",
                 "team storage at site fra1 are suppressed by time intervals.*line 7", id="always_muted"),
    pytest.param(("global.yml", "every: 1w", 'every: 1w, end: "2021-01-04 09:00"', "g1"), "critical",
                 "No one is on call for team storage", id="schedule_ended"),
    pytest.param(("global.yml", "bob, notify: [{receiver: push", "bob, notify: [{receiver: lost", "g1"), "critical",
                 "A page to bob/lost cannot be built", id="contact_broken"),
    pytest.param(("global.yml", "name: default,", "name: default, trial: true,", "g1"), "warning",
                 "trial policy.*teams root, web, storage.*0 of 3 teams", id="left_on_trial"),
])
def test_a_configuration_breaks_the_path(d, edit, state, problem):
    with d.edited(*edit):
        d.expect(state, problem)


@pytest.mark.parametrize(("node", "hours", "labels", "warning", "problem"), [
    (FRA, 2160, {"team": "storage"}, "more than 7 days", 'silence at site fra1 .*team="storage".*suppressed: storage at fra1'),
    (FRA, 48, {"team": "storage"}, "", "team storage at site fra1 are suppressed by a silence.*silence expire"),
    ("g1", 2160, {"team": "storage", "severity": "page"}, "more than 7 days", "mutes all critical alerts of team storage"),
    ("g1", 1, {"severity": "page"}, 'all alerts with severity="page"', "global tier mutes probably all critical alerts"),
])
def test_a_silence_breaks_the_path(d, node, hours, labels, warning, problem):
    with d.silenced(node, hours, **labels) as text:
        assert warning in text
        assert len(d.expect("warning", problem)) == 1


def test_a_forgotten_alert_inhibits_the_team(d):
    start = moment(-86400)
    d.fire("fra1", "Migration", {"startsAt": start})
    d.expect("warning", "team storage at site fra1 are suppressed by an inhibition rule. Resolve the alert Migration")
    d.fire("fra1", "Migration", {"startsAt": start, "endsAt": moment(-1)})


def test_a_site_with_real_alerts_has_no_route(tmp_path):
    with switched(tmp_path, {"ams1": ["e1"], "fra1": ["e1"]}) as d, d.edited("alertmanager.yml", STORAGE_ROUTE, "", AMS):
        d.fire("ams1", "DiskFull", team="storage", severity="page")
        d.expect("warning", "Site ams1 does not forward the alerts of team storage.*DiskFull")
        with d.edited("global.yml", "[team=storage]", "[team=storage, site!=ams1]", "g1"):
            d.expect("ok")


def test_real_alerts_lack_the_severity_that_the_route_requires(tmp_path):
    dropped = "Site fra1 does not forward the alerts of team storage.*DiskFull.*receiver chat.*2 of 3 teams covered"
    with (switched(tmp_path, {"fra1": ["e1"]}) as d,
          d.edited("alertmanager.yml", "storage, severity=page", "storage, severity=critical", FRA)):
        d.fire("fra1", "DiskFilling", team="storage", severity="warning")
        with d.edited("alertmanager.yml", "web, severity=page", "web", FRA):
            d.expect("ok", "3 of 3 teams covered\nforwarded for 2 teams\n")
        d.fire("fra1", "DiskFull", team="storage", severity="page")
        d.expect("warning", dropped)
        with d.edited("fra1-e1.yml", "team: web, severity: page", "team: storage, severity: critical", FRA):
            with d.edited("alertmanager.yml", "web, severity=page", "web, severity=critical", FRA):
                d.expect("ok", "2 of 3 teams covered, 1 not checked\nforwarded for 1 team; not checked: storage at fra1")
            d.expect("warning", dropped)


def test_a_team_that_is_added_as_in_the_guide_is_paged(d):
    guide = GUIDE.read_text().replace("storage", "search")
    example = yaml.safe_load(textwrap.dedent(re.search(r"# alertmanager.yml\n(.*?) *```", guide, re.DOTALL)[1]))
    route, receiver = example["route"]["routes"][0], example["receivers"][0]
    command = re.search(r"tocsinctl (alert add .* --alertmanager.url)", guide)[1].split()
    with d.edited("global.yml", "teams:\n", "teams:\n  - {name: search, owns: [team=search], roles: {primary: cem}}\n", "g1"):
        d.expect("warning", "No alert can reach team search.*3 of 4 teams covered")
        with (d.edited("alertmanager.yml", "receivers: [", f"receivers: [{json.dumps(receiver)}, "),
              d.edited("alertmanager.yml", "  routes:\n", f"  routes:\n    - {json.dumps(route)}\n"),
              d.edited("fra1-e1.yml", "[web-pager", f"[{receiver['name']}, web-pager", FRA)):
            d.expect("ok", "4 of 4 teams covered")
            d.tocsinctl(*command, d.url(FRA))
            assert "cem" in json.dumps(wait_for("the page", 90, d.receiver.pages))
