"""A new user inherits nothing from an earlier user of the same name. To let time pass, the node restarts with its clock set ahead."""
import os
import signal
from contextlib import closing
from urllib.parse import urlsplit

import pytest
from access_world import PATIENCE_S
from cluster import USER, wait_for
from editor_world import EditorWorld

OLD_PHONE, NEW_PHONE = "+4915100000001", "+4915100000002"


class Company(EditorWorld):
    """Erin is the only person on call for storage, and has changed her phone number to OLD_PHONE."""

    def __init__(self, directory):
        super().__init__(directory, ["g1"])
        self.environment.update(LD_PRELOAD=os.environ["CLOCK_SHIFT"], ASAN_OPTIONS="verify_asan_link_order=0")
        self.minutes = 0
        self.config["profiles"] = {"contacts": ["phone"], "phone_prefixes": ["+49"], "receivers": ["sms"]}
        self.define_erin("+4915100000000")

    def define_erin(self, phone):
        self.config["users"] = [u for u in self.config["users"] if u["name"] != "erin"]
        if phone:
            self.config["users"].append({"name": "erin", "contacts": {"phone": phone}, "notify": [{"receiver": "sms"}]})
        self.config["schedules"][0]["layers"] = [{"users": ["erin" if phone else "carol"]}]

    def roll_out_erin(self, phone):
        self.define_erin(phone)
        assert [r.status for r in self.reload()] == [200]

    def let_pass(self, minutes):
        self.minutes += minutes
        self.environment["CLOCK_SHIFT_SECONDS"] = str(60 * self.minutes)
        for name in ("fra1/e1", "g1"):
            self.kill(name, signal.SIGTERM)
        self.start_global("g1")
        self.start_edge("fra1", "e1")
        for name in ("fra1/e1", "g1"):
            self.wait_ready(name)

    def admin(self, *args):
        return self.tocsinctl(*args).stdout

    def calendar(self):
        url = urlsplit(self.admin("schedule", "calendar", "--of", "erin").strip())
        return f"{url.path}?{url.query}"

    def alarms(self):
        return [i["title"] for i in self.incidents("g1") if "TocsinEditUnusable" in i["title"] and i["state"] != "resolved"]


@pytest.fixture(name="company")
def company_fixture(tmp_path):
    with closing(Company(tmp_path)) as c:
        c.run()
        c.api("PUT", "edits/user/erin/contacts.phone", {"value": OLD_PHONE, "skip_confirmation": True}, who=USER)
        yield c


def test_a_later_user_of_the_same_name_inherits_neither_the_phone_nor_the_calendar(company):
    calendar = company.calendar()
    assert company.call("g1", "GET", calendar).status == 200
    company.roll_out_erin(None)
    company.let_pass(61)
    company.roll_out_erin(NEW_PHONE)
    assert company.next_pages("storage") == [f"sms/{NEW_PHONE}"]
    assert company.call("g1", "GET", calendar).status in (403, 404)
    assert company.call("g1", "GET", company.calendar()).status == 200
    wait_for("the alarm", PATIENCE_S, company.alarms)

    company.admin("edit", "confirm", "user/erin")
    assert company.next_pages("storage") == [f"sms/{OLD_PHONE}"]
    assert company.call("g1", "GET", calendar).status in (403, 404)
    wait_for("the alarm to resolve", PATIENCE_S, lambda: not company.alarms())


def test_a_short_absence_changes_nothing(company):
    calendar = company.calendar()
    company.roll_out_erin(None)
    company.let_pass(30)
    company.roll_out_erin(NEW_PHONE)
    company.let_pass(61)
    assert company.next_pages("storage") == [f"sms/{OLD_PHONE}"]
    assert company.call("g1", "GET", calendar).status == 200


def test_the_hour_can_end_while_the_node_is_down(company):
    company.roll_out_erin(None)
    company.define_erin(NEW_PHONE)
    company.save()
    company.let_pass(61)
    assert company.next_pages("storage") == [f"sms/{NEW_PHONE}"]
