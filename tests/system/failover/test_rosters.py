"""Standby pages the people in the roster. The cases share one installation and form one story, so run them in order.

fra1 has two edges and a roster. ams1 has the same steps, but global.yml has no roster for it at first."""
import json
import os
import signal
import struct
from contextlib import closing
from pathlib import Path

import browser
import pytest
from cluster import USER, Cluster, Link, Receiver, free_port_base, request, wait_for
from one_phone import PATIENCE_S, as_yaml

FRA, AMS = ("fra1/e1", "fra1/e2"), "ams1/e1"
PHONES = {"ann": "+4917155501001", "sub": "+4917155501002", "dana": "+4917155501003", "leaver": "+4917155501004", "dba": "+4917155501005"}
EDITED_PHONE = "+4917155501099"
HOUR_S, DAY_S = 3600, 86400
STEPS = [
    {"notify": [{"schedule": "vacant", "receiver": "sms"}, {"roster_user": "phoneless", "receiver": "sms"}], "delay": "1h"},
    {"notify": [{"schedule": "site", "receiver": "sms"}, {"roster_user": "leaver", "receiver": "sms"}], "delay": "2s"},
    {"notify": [{"roster_user": "dana", "receiver": "sms"}, {"receiver": "desk", "user": "dana"}], "delay": "2s"},
]


class Installation(Cluster):
    def __init__(self, folder):
        super().__init__(folder, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1", "e2"], "ams1": ["e1"]}, ["g1"])
        self.mesh = True
        self.receiver = Receiver(self.port("receiver"), self.path("rows.jsonl"))
        self.links["e2"] = Link(self.port("e2>g1"), self.port("g1/federation"))
        self.users = [*PHONES, "phoneless"]
        self.rosters = [{"sites": ["fra1"], "schedules": ["site", "vacant"], "users": ["dana", "leaver", "phoneless"],
                         "contacts": ["phone"]}]
        self.federation_extra = as_yaml(duty={"lease": "10s", "heartbeat": "1s"}, standby={"steps": STEPS}, receivers=[
            {"name": "sms", "digest": False, "webhook_configs": [{"url": "@RECEIVER@/sms/{{ .User.name }}/{{ .User.phone }}"}]},
            {"name": "desk", "webhook_configs": [{"url": "@RECEIVER@/desk/004917155501003"}]}])
        Path(self.path("clock")).write_bytes(struct.pack("l", 0))

    def global_yml(self):
        return as_yaml(
            cluster={"secret_file": "cluster.key"}, silent_after="1h", rosters=self.rosters,
            editing={"users": True}, profiles={"contacts": ["phone"], "phone_prefixes": ["+49"]},
            access={"accounts": [USER], "grants": [{"role": "admin", "team": "root", "users": [USER]}]},
            receivers=[{"name": name, "digest": False,
                        "webhook_configs": [{"url": f"http://{self.address('receiver')}/{name}/" + "{{ .User.name }}/{{ .User.phone }}"}]}
                       for name in ("pager", "mail")],
            users=[{"name": name, "notify": [{"receiver": "pager"}, {"receiver": "mail", "urgency": "low"}],
                    "contacts": {"email": f"{name}@private.example"} | ({"phone": PHONES[name]} if name in PHONES else {})}
                   for name in self.users],
            schedules=[{"name": "site", "time_zone": "UTC", "layers": [{"users": ["ann"]}]},
                       {"name": "vacant", "time_zone": "UTC", "layers": [{"users": ["ann"], "start": "2100-01-01 00:00"}]}],
            teams=[{"name": "root", "escalation_policy": "default"}],
            escalation_policies=[{"name": "default", "steps": [{"notify": [{"user": "dba"}], "delay": "1h"}]}])

    def federation_yml(self, site, node, cert=None):
        text = super().federation_yml(site, node, cert)
        return text.replace(self.address("fra1>g1"), self.address("e2>g1")) if node == "e2" else text

    def start(self, name, argv):
        clock = ["env", f"LD_PRELOAD={os.environ['CLOCK_SHIFT']}", f"CLOCK_SHIFT_FILE={self.path('clock')}",
                 f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}:verify_asan_link_order=0"]
        super().start(name, [*(clock if name in FRA else []), *argv, "--log.level=debug"])

    def close(self):
        self.stop()
        self.receiver.close()

    def set_clocks_of_fra1(self, ahead_s):
        with open(self.path("clock"), "r+b") as f:
            f.write(struct.pack("l", ahead_s))

    def reload(self):
        self.write("global.yml", self.global_yml())
        assert self.ask("g1", "/-/reload", {})[0] == 200

    def standby(self, edge):
        return request(self.url(edge) + "/api/v1/standby", timeout=PATIENCE_S)[1]

    def wait_for_users(self, edges, *users):
        wait_for(f"{users} in the roster", PATIENCE_S,
                 lambda: all(sorted(self.standby(edge)["roster"].get("users", ["?"])) == sorted(users) for edge in edges))

    def fire(self, edges, name):
        alert = {"labels": {"alertname": name, "severity": "critical"}, "endsAt": "2100-01-01T00:00:00Z"}
        for edge in edges:
            assert self.post_alerts(*edge.split("/"), [alert]) == 200

    def pages(self, name, to=""):
        return [row for row in self.receiver.pages() if row["path"].startswith(to)
                and (row["body"]["tocsin"]["title"], row["body"]["tocsin"]["event"]) == (name, "page")]

    def first_page(self, name, to=""):
        return wait_for(f"a page for {name} to {to}", PATIENCE_S, lambda: self.pages(name, to))[0]

    def acknowledge(self, edge, page):
        incident, key = page["body"]["tocsin"]["url"].split("/")[-1].split("?key=")
        url = f"{self.url(edge)}/act/api/v1/incidents/{incident}/ack"
        wait_for("the acknowledgement", PATIENCE_S, lambda: request(url, {}, headers={"Tocsin-Key": key})[0] in (200, 202), every=1)

    def wait_for_findings(self, *texts, without=None):
        def has_all():
            answer = self.tocsinctl("status", "-o", "json", check=False).stdout
            return all(json.dumps(text)[1:-1] in answer for text in texts) and not (without and without in answer)
        wait_for(str(texts), PATIENCE_S, has_all, every=1)


def sms(user):
    return f"/sms/{user}/{PHONES[user]}"


@pytest.fixture(name="c", scope="module")
def installation(tmp_path_factory):
    with closing(Installation(tmp_path_factory.mktemp("rosters"))) as c:
        c.make_pki()
        c.write_configs(c.global_yml(), "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        c.start_all()
        c.wait_for_users(FRA, "ann", "dana", "leaver", "phoneless")
        yield c


def test_a_removed_user_leaves_the_roster(c):
    c.users.remove("leaver")
    c.reload()
    c.wait_for_users(FRA, "ann", "dana", "phoneless")
    check = c.tocsinctl("check-config", c.path("global.yml"), check=False)
    assert 'the roster lists the undefined user "leaver"' in check.stdout + check.stderr


@pytest.mark.parametrize(("old", "new", "message"), [
    ("vacant", "typo", '"typo" is not in this site\'s roster'),
    ('"user": "dana"', '"schedule": "site"', "standby.steps has no fixed recipient"),
    ('"schedule": "site"', '"schedule": "site", "user": "ann"', "only one of user, schedule and roster_user"),
])
def test_check_config_reports_wrong_steps(c, old, new, message):
    c.write("wrong.yml", c.federation_yml("fra1", "e1").replace(old, new))
    check = c.tocsinctl("check-config", *map(c.path, ("global.yml", "wrong.yml", "alertmanager.yml")), check=False)
    assert message in check.stdout + check.stderr and '"dana" is not' not in check.stdout + check.stderr


def test_status_reports_who_cannot_be_paged(c):
    c.wait_for_findings("There is no roster on edge ams1/e1", "The standby steps of site ams1 need a roster, but none is configured",
                        'Standby step 1 of site fra1 cannot page phoneless, because the contact "phone" is missing',
                        "Standby step 2 of site fra1 names the user leaver")


def test_status_reports_a_fixed_recipient_with_an_edited_contact(c):
    status, body = c.ask("g1", "/api/v1/edits/user/dana/contacts.phone", {"value": EDITED_PHONE, "skip_confirmation": True}, "PUT")
    assert status == 200, body
    finding = "pages dana at a fixed address on standby"
    c.wait_for_findings(f"Site fra1 {finding}", f"Site ams1 {finding}")
    c.write("ams1-e1.yml", Path(c.path("ams1-e1.yml")).read_text().replace(PHONES["dana"][1:], EDITED_PHONE[1:]))
    assert request(c.url(AMS) + "/-/reload", {})[0] == 200
    c.wait_for_findings(f"Site fra1 {finding}", "There is no roster on edge ams1/e1", without=f"Site ams1 {finding}")


def test_a_disconnected_edge_gets_an_override_from_its_peer(c):
    c.links["e2"].cut()
    assert c.ask("g1", "/api/v1/overrides", {"overrides": [{"schedule": "site", "user": "sub", "for": "1h"}]})[0] in (200, 201, 202)
    c.wait_for_users(FRA, "ann", "dana", "phoneless", "sub")


def test_restarted_edges_show_the_stored_roster_during_an_outage(c):
    for site in c.sites:
        c.cut(site)
    for edge in FRA:
        assert c.kill(edge, signal.SIGTERM) == 0
    for edge in FRA:
        c.start_edge(*edge.split("/"))
        c.wait_ready(edge, PATIENCE_S)
    shown = " ".join(c.tocsinctl("standby", "show", "--alertmanager.url", c.url(FRA[1])).stdout.split())
    for text in ("Roster: current, updated ", "1 vacant - sms skipped because no one is on call", "2 site sub sms immediately",
                 "3 - dana desk after 2s"):
        assert text in shown


@pytest.mark.skipif(bool(browser.missing), reason="needs a browser")
def test_the_status_view_shows_whom_standby_would_page(c):
    with closing(browser.Browser(c.folder)) as phone:
        phone.open(c.url(FRA[0]) + "/#/status")
        shown = phone.until("Roster age")
        assert all(text in shown for text in ("sub\nSchedule site", 'because the contact "phone" is missing', "Fixed recipient"))
        phone.open(c.url(AMS) + "/#/status")
        phone.until("This edge has no roster")


def test_the_substitute_is_paged_first(c):
    c.fire(FRA, "DiskFull")
    assert c.first_page("DiskFull")["path"] == sms("sub")
    c.first_page("DiskFull", f"/sms/dana/{EDITED_PHONE}")
    assert not c.pages("DiskFull", sms("ann"))


def test_an_edge_without_a_roster_skips_to_the_fixed_recipient(c):
    c.fire([AMS], "PowerLoss")
    assert c.first_page("PowerLoss")["path"].startswith("/desk/")


def test_a_shift_change_pages_the_successor(c):
    c.set_clocks_of_fra1(2 * HOUR_S)
    c.first_page("DiskFull", sms("ann"))


def test_an_answer_at_the_other_edge_stops_the_steps(c):
    page = c.pages("DiskFull", sms("ann"))[-1]
    sender, other = FRA if f":{c.port(FRA[0])}/" in page["body"]["tocsin"]["url"] else FRA[::-1]
    c.acknowledge(other, page)
    wait_for("the answer at the sender", PATIENCE_S,
             lambda: request(c.url(sender) + "/api/v1/incidents")[1]["incidents"][0]["state"] == "acknowledged")
    c.fire(FRA, "Later")  # Its round of steps measures the time in which the first incident stays quiet.
    page = c.first_page("Later", sms("ann"))
    before = len(c.pages("DiskFull"))
    wait_for("another round", PATIENCE_S, lambda: c.pages("Later", sms("ann"))[1:])
    assert len(c.pages("DiskFull")) == before
    c.acknowledge(other, page)


def test_an_expired_roster_pages_its_last_shift(c):
    c.set_clocks_of_fra1(3 * DAY_S)
    assert c.standby(FRA[0])["roster"]["state"] == "outdated"
    c.set_clocks_of_fra1(40 * DAY_S)
    assert c.standby(FRA[0])["roster"]["state"] == "expired"
    c.fire(FRA, "Flood")
    assert c.first_page("Flood")["path"] == sms("ann")
    c.set_clocks_of_fra1(0)


def test_the_answer_counts_after_the_reconnect(c):
    for link in c.links.values():
        link.heal()
    wait_for("the acknowledgements", PATIENCE_S,
             lambda: {i["title"] for i in c.incidents("g1") if i["state"] == "acknowledged"} == {"DiskFull", "Later"})
    c.first_page("Flood", "/pager/dba")
    assert not c.pages("DiskFull", "/pager/")


def test_the_team_gets_one_notice_about_both_answers(c):
    (notice,) = wait_for("the notice", PATIENCE_S, lambda: [
        row for row in c.receiver.rows if row["body"].get("notification_reason") == "standby acknowledgement"])
    summary = notice["body"]["commonAnnotations"]["summary"]
    assert notice["path"].startswith("/mail/dba/")
    assert "DiskFull" in summary and "Later" in summary and "by ann" in summary and "Flood" not in summary


def test_only_a_new_roster_replaces_the_stored_one(c):
    c.rosters = [{"sites": ["ams1"], "users": ["dba"], "contacts": ["phone"]}]
    c.reload()
    c.wait_for_users([AMS], "dba")
    c.wait_for_findings("The standby steps of site fra1 need a roster")
    c.wait_for_users(FRA, "ann", "dana", "phoneless", "sub")
    c.rosters.append({"sites": ["*"]})
    c.reload()
    c.wait_for_users(FRA)


def test_contacts_stay_private(c):
    public = [path.read_text() for path in Path(c.folder).glob("*.log")]
    for edge in (*FRA, AMS):
        for path in ("/metrics", "/api/v1/standby", "/api/v1/incidents", "/api/v2/status", "/api/tocsin/v1/history"):
            public.append(str(request(c.url(edge) + path)[1]))
    assert not [phone for phone in (*PHONES.values(), EDITED_PHONE) if phone[1:] in "".join(public)]
    c.stop()
    stored = {site: b"".join(path.read_bytes() for path in Path(c.folder).glob(f"data-{site}-*/*") if path.is_file()) for site in c.sites}
    assert [user for user, phone in PHONES.items() if phone.encode() in stored["ams1"]] == ["dba"]
    assert PHONES["dba"].encode() not in stored["fra1"]
    assert b"private.example" not in stored["ams1"] + stored["fra1"]
