"""Links to Alertmanager's pages, as it makes them and as people's templates do, open the same view here, filled in."""
from __future__ import annotations

import json
from pathlib import Path

import browser
import pytest
from cluster import HOST, wait_for

from edge import GOOD, Edge

JSON = {"Content-Type": "application/json"}
SILENCE = {"matchers": [{"name": "instance", "value": "quiet", "isRegex": False}], "startsAt": "2020-01-01T00:00:00Z",
           "endsAt": "2090-01-01T00:00:00Z", "createdBy": "ann", "comment": "new disk"}
SHOWN = "return document.getElementById('alerts')?.innerText || ''"

# (link, alerts that it shows, alerts that it does not show)
ALERTS = [
    ("#/alerts?receiver=te.m", ["Disk", "Load", "Quiet"], []),
    ("#/alerts?silenced=false&muted=false&active=true&filter=%7Balertname%3D%22Disk%22%2C%20instance%3D~%22a.%2B%22%7D",
     ["Disk"], ["Load", "Quiet"]),
    ("#/alerts?silenced=true&active=false", ["Quiet"], ["Disk", "Load"]),
    ("#/alerts?silenced=false&inhibited=false&unprocessed=false&filter={alertname=\"Load\"}&receiver=team", ["Load"], ["Disk", "Quiet"]),
    ("#/alerts?filter=%7Binstance%3D%22a%20b%2Bc%22%7D&customGrouping=true&group=instance", ["Disk"], ["Load", "Quiet"]),
    ("#/alerts/?filter=alertname%3DLoad", ["Load"], ["Disk", "Quiet"]),
]

# (link, matchers in the form, comment)
FORMS = [
    ("#/silences/new", "", ""),
    ("#/silences/new?filter=%7Balertname%3D%22Disk%22%2C%20instance%3D%22a%20b%2Bc%22%7D&comment=on%20it",
     'alertname="Disk"\ninstance="a b+c"', "on it"),
    # Slack templates put values in as they are …
    ('#/silences/new?filter=%7Binstance%3D"a b+c & 97%"%2C%20alertname%3D"Disk"%7D&comment=x',
     'instance="a b+c & 97%"\nalertname="Disk"', "x"),
    # … or by urlquery, without braces and with a comma too many
    ('#/silences/new?filter=alertname%3D"Disk"%2Cinstance%3D"a+b%2Bc"%2C', 'alertname="Disk"\ninstance="a b+c"', ""),
    # and some put a link behind one that is whole already
    ("#/alerts?receiver=team/#/silences/new?filter=%7Balertname%3D%22Disk%22%7D", 'alertname="Disk"', ""),
]


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_links_open_the_right_view(tmp_path: Path) -> None:
    (tmp_path / "am.yml").write_text(GOOD)
    edge = Edge(tmp_path).ready()
    phone = browser.Browser(str(tmp_path))

    def follow(link: str) -> None:
        phone.open("about:blank")
        phone.open(f"http://{HOST}:{edge.port}/{link}")

    try:
        alerts = [{"labels": {"alertname": name, "instance": instance}}
                  for name, instance in (("Disk", "a b+c"), ("Load", "x"), ("Quiet", "quiet"))]
        assert edge.send("POST", "/api/v2/alerts", json.dumps(alerts), JSON).status == 200
        made = json.loads(edge.send("POST", "/api/v2/silences", json.dumps(SILENCE), JSON).body)["silenceID"]

        for link, there, absent in ALERTS:
            follow(link)
            wait_for(link, 30, lambda t=there: all(name in phone.run(SHOWN) for name in t))
            text = phone.run(SHOWN)
            assert not [name for name in absent if name in text], (link, text)
        for link, matchers, comment in FORMS:
            follow(link)
            phone.until("Matchers (an alert")
            got = phone.run("return [document.getElementById('matchers').value, document.getElementById('comment').value]")
            assert got == [matchers, comment], link
        for link, text in ((f"#/silences/{made}", "new disk"), ("#/silences?filter=%7Binstance%3D%22quiet%22%7D", "new disk"),
                           (f"#/silences/{made}/edit", "Edit silence"), ("#/status", "Configuration"), ("#/settings", "Configuration")):
            follow(link)
            phone.until(text)
            assert phone.run("return document.getElementById('unseen')") is None, link
    finally:
        phone.close()
        edge.end()
