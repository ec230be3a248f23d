"""An alert's own `site` label is kept as `exported_site`."""
import datetime
from contextlib import closing

import phones
import pytest
from cluster import wait_for
from one_phone import PATIENCE_S, SITE, OnePhone


@pytest.fixture(name="c")
def make_site(tmp_path):
    with closing(OnePhone(tmp_path)) as c:
        c.launch(group_wait="1s")
        yield c


def fire(c, *label_sets, name="UplinkDown"):
    alerts = [{"labels": {"alertname": name, "severity": "critical", **labels}} for labels in label_sets]
    for edge in c.sites[SITE]:
        assert c.post_alerts(SITE, edge, alerts) == 200


def text_about(c, name):
    return wait_for(f"the text about {name}", PATIENCE_S, lambda: [s["text"] for s in c.phones.twilio.said() if name in s["text"]])[0]


def explain(c, matcher):
    return " ".join(c.tocsinctl("explain", matcher, "--user", "ann", "--alertmanager.url", c.edge_url(SITE, "e1")).stdout.split())


def silenced_at_edge(c):
    return {alert["labels"].get("site") for alert in phones.ask(c.edge_url(SITE, "e1") + "/api/v2/alerts?active=false")[1]}


def test_pages_and_status_name_the_places(c):
    fire(c, {"site": "oslo"}, {"site": "bergen"}, {"site": "tromso", "exported_site": "north"})
    labels = [alert["labels"] for alert in c.page(1)["alerts"]]
    assert {(each["site"], each["exported_site"], each.get("exported_exported_site")) for each in labels} == {
        (SITE, "oslo", None), (SITE, "bergen", None), (SITE, "north", "tromso")}
    text = text_about(c, "UplinkDown")
    assert "oslo" in text and "bergen" in text
    assert "keeps that value as exported_site" in " ".join(c.tocsinctl("status", check=False).stdout.split())
    for matcher, answer in ("exported_site=oslo", "ann/sms was paged"), ("site=oslo", "search for exported_site=oslo instead"):
        wait_for(answer, PATIENCE_S, lambda m=matcher, a=answer: a in explain(c, m))


def test_a_global_silence_for_one_place_spares_the_other_also_on_standby(c):
    now = datetime.datetime.now(datetime.UTC)
    assert c.ask("g1", "/api/v2/silences", {
        "matchers": [{"name": "exported_site", "value": "oslo", "isRegex": False}], "createdBy": "ann", "comment": "Maintenance",
        "startsAt": now.isoformat(), "endsAt": (now + datetime.timedelta(hours=1)).isoformat()})[0] == 200
    c.silence("unused")
    fire(c, {"site": "oslo"}, {"site": "bergen"})
    assert [alert["labels"]["exported_site"] for alert in c.page(1)["alerts"] if not alert.get("suppressed")] == ["bergen"]
    wait_for("the copy to mute oslo alone", PATIENCE_S, lambda: silenced_at_edge(c) == {"oslo"})

    c.cut(SITE)
    c.wait_for_standby()
    fire(c, {"site": "oslo"}, {"site": "bergen"}, name="PowerLost")
    text = text_about(c, "PowerLost")
    assert "bergen" in text and "oslo" not in text
