"""Reassigning an incident names the silences that stop applying."""
from contextlib import closing

from browser import Browser
from cluster import PASSWORD, USER, wait_for
from two_teams import two_teams


def test_only_the_silences_whose_alerts_can_now_page_are_named(tmp_path):
    with two_teams(tmp_path) as d:
        lost = d.silence(host="a|b")["silenceID"]
        others = [d.silence(user, host=host)["silenceID"] for user, host in [("demo", "c"), ("rita", "c"), ("demo", "unused")]]
        for name, hosts in ("ByApi", "abcd"), ("ById", "ad"), ("ByMatcher", "ad"), ("StaysSilenced", "cd"):
            d.fire(name, *({"host": host} for host in hosts))

        def act(name, verb, **body):
            return d.post(f"/api/v1/incidents/{d.incident(name)}/{verb}", body).get("warning", "")

        assert not act("StaysSilenced", "reassign", team="network")
        assert not act("ByApi", "responders", team="network")
        assert not act("ByApi", "reassign", user="rita")
        warning = act("ByApi", "reassign", team="network")
        assert f"can now page team network, which is not covered by silence {lost};" in warning
        assert not any(silence in warning for silence in others)
        for selection in [d.incident("ById")], ["alertname=ByMatcher", "--yes"]:
            assert warning in d.tocsinctl("incidents", "reassign", *selection, "--to-team", "network").stderr


def test_the_incident_view_and_the_list_show_the_warning(tmp_path):
    with two_teams(tmp_path) as d, closing(Browser(str(tmp_path), 1280, 800)) as screen:
        silence = d.silence(host="a")["silenceID"]
        for name in "InView", "InList":
            d.fire(name, {"host": "a"}, {"host": "b"})
        screen.log_in(USER, PASSWORD)
        for view, buttons, result in [(f"incidents/{d.incident('InView')}", ["#reassign"], "Incident reassigned."),
                                      ("incidents", [f"#select-{d.incident('InList')}", "#bulk-reassign"], "Reassigned 1 incident.")]:
            screen.open(f"{d.url('g1')}/#/{view}")
            for selector in *buttons, "#target option[value='network']", "#dialog-submit":
                wait_for(selector, 60, lambda s=selector: screen.run("return document.querySelector(arguments[0]) !== null", s))
                screen.click(selector)
            assert f"not covered by silence {silence}" in screen.until(result)
