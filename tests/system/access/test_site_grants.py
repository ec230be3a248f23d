"""A grant for a site lets its holders silence any team's alerts there, and nothing else."""
import pytest
import yaml
from cluster import USER, request, wait_for
from datacenters import EXAMPLE, PATIENCE_S, Datacenters, alert, silence

TEAMS = {"database": "dana", "storage": "stefan", "web": "wei"}
SILENCES = "/api/v2/silences"


@pytest.fixture(scope="module")
def c(tmp_path_factory):
    with Datacenters(tmp_path_factory.mktemp("grants"), ["ams1", "fra1"], ["e1"]) as c:
        c.rack = c.tocsinctl("maintenance", "add", "site=fra1", "rack=r12", "--duration", "2h", "--comment", "replacing a power strip",
                             "--global.url", c.global_url("g1", credentials=True).replace(f"//{USER}:", "//frank:")).stdout.split()[-1]
        for site in ("fra1", "ams1"):  # The alerts of both sites claim to be from fra1.
            c.fire(site, *(alert(name, severity, team=team, rack="r12", instance=f"{team}-{site}", site="fra1")
                           for team in TEAMS for name, severity in [("HostDown", "critical"), ("LinkDown", "warning")]))
        wait_for("the alerts", PATIENCE_S, lambda: len(c.shown("filter=rack=r12")) == 12, every=0.5)
        yield c


def paged(c):
    return {(row["path"][1:], a["labels"]["site"]) for row in c.receiver.pages() for a in row["body"]["alerts"]
            if a["labels"]["alertname"] == "HostDown" and row["path"][1:] in TEAMS.values() and not a.get("suppressed")}


def states(c, site):
    return {a["local"]["state"] for a in c.shown(f"forwarded=false&filter=rack=r12&filter=site={site}")}


def covered(c, user, body):
    status, preview = c.call(user, "/api/v1/silences/preview", body)
    assert status in {200, 400, 403}, preview
    return preview["alerts"] + preview.get("local", {}).get("alerts", 0) if status == 200 else 0


def test_the_example_is_valid(c):
    c.write("example.yml", EXAMPLE.read_text())
    c.tocsinctl("check-config", "--strict", c.path("example.yml"))


def test_the_same_incidents_still_page_for_another_site(c):
    wait_for("the pages", PATIENCE_S, lambda: len(paged(c)) >= 3 and states(c, "fra1") == {"silenced"}, every=0.5)
    assert paged(c) == {(user, "ams1") for user in TEAMS.values()}
    assert len([i for i in c.incidents("g1") if i["title"] == "HostDown"]) == 3
    assert states(c, "ams1") == {"active"} and request(c.url("ams1/e1") + SILENCES)[1] == []
    assert c.ask("g1", "/api/v1/silences?local=true")[1]["local_silences"] == []


def test_a_local_alert_names_its_global_silence(c):
    assert [s["id"] for a in c.shown("forwarded=false&filter=rack=r12") for s in a["silenced_by"]] == [c.rack] * 3


@pytest.mark.parametrize("user", ["frank", "remote-hands"])
def test_no_matcher_or_annotation_widens_the_grant(c, user):
    def site(value, regex=False, equal=True):
        return {"name": "site", "value": value, "isRegex": regex, "isEqual": equal}

    forged = {"annotations": {"covered_teams_at_site": "(all)", "covered_teams": "web,storage"}}
    for matchers in ([], [site("ams1")], [site("fra1|ams1", True)], [site("fra1", equal=False)], [site("fra1"), site("ams1")], [site("")]):
        for more in ({}, forged, forged | {"id": c.rack}):
            assert covered(c, user, silence(*matchers, rack="r12") | more) == 0, (matchers, more)
    assert covered(c, user, silence(site(".*", True), site="fra1", rack="r12")) == 6
    assert covered(c, user, silence(site="fra1", rack="r12") | {"annotations": {"covered_teams": "web"}}) == 2
    status, error = c.call(user, SILENCES, silence(team="web"))
    assert status == 403 and 'site="fra1"' in error


def test_the_grant_gives_no_other_right(c):
    incident = next(i["id"] for i in c.incidents("g1") if i["title"] == "HostDown")
    assert c.call("frank", f"/api/v1/incidents/{incident}/resolve", {"force": True})[0] == 403
    assert c.call("remote-hands", f"/api/v1/incidents/{incident}/ack", {})[0] == 403
    for author, status in (("wei", 403), ("remote-hands", 200)):
        body = silence(site="fra1", rack="r99")
        body["id"] = c.call(author, SILENCES, body)[1]["silenceID"]
        assert c.call("remote-hands", "/api/v1/silences/preview", body)[0] == status
        [listed] = [s for s in c.call("remote-hands", "/api/v1/silences")[1]["silences"] if s["id"] == body["id"]]
        assert ("silence.expire" in listed.get("denied", {})) == (status == 403)
        assert c.call("remote-hands", f"/api/v2/silence/{body['id']}", method="DELETE")[0] == status


def test_a_silence_warns_about_the_local_alerts_that_it_misses(c):
    created = c.call("wei", SILENCES, silence(alertname="LinkDown", instance="storage-ams1"))[1]
    assert created["warning"].startswith("1 matching alert is not silenced")


def test_the_cli_preview_counts_local_alerts_and_explains_the_grant(c):
    def preview(*matchers):
        url = c.global_url("g1", credentials=True).replace(f"//{USER}:", "//frank:")
        return c.tocsinctl("maintenance", "preview", "LinkDown", *matchers, "--global.url", url).stdout

    assert preview("site=fra1").endswith("local alerts covered at the sites: 3\n")
    without_site = preview()
    assert "not silenced: 6 matching alerts" in without_site and 'site="fra1"' in without_site


def test_only_holders_and_root_members_edit_the_silence(c):
    edit = silence(site="fra1", rack="r12") | {"id": c.rack}
    assert [covered(c, user, edit) for user in (USER, "remote-hands", "anouk", "wei")] == [6, 6, 0, 0]


def test_removing_the_grant_ends_its_silences(c):
    c.write("old.yml", yaml.safe_dump(c.config))
    c.config["access"]["grants"] = [g for g in c.config["access"]["grants"] if g.get("sites") != ["fra1"]]
    c.write("global.yml", yaml.safe_dump(c.config))
    plan = c.tocsinctl("plan", c.path("old.yml"), c.path("global.yml"), "--global.url", c.global_url("g1", credentials=True), check=False)
    assert c.rack in plan.stdout and "silencing at site fra1" in plan.stdout
    assert c.ask("g1", "/-/reload", method="POST")[0] == 200
    wait_for("the alerts to be active", PATIENCE_S, lambda: len(c.shown("filter=rack=r12&silenced=false")) == 12, every=0.5)
