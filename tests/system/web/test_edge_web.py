"""An edge's pages in Chromium: alerts as they come, silences from the first click to their end, Alertmanager's links, hostile text."""
from __future__ import annotations

import json
import time
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import quote

import browser
import pytest
from cluster import wait_for

from edge import Edge

CONFIG = """\
route: {receiver: team, group_by: [alertname], group_wait: 1h}
receivers: [{name: team, webhook_configs: [{url: "http://127.0.0.1:9/"}]}]
"""
HOSTILE = "<img src=x onerror=\"document.title='hit'\"><script>document.title='hit'</script>\u202e" + "x" * 3000
JSON = {"Content-Type": "application/json"}


def alert(name: str, instance: str, **annotations: str) -> dict[str, object]:
    ends = datetime.fromtimestamp(time.time() + 3600, UTC).isoformat()
    return {"labels": {"alertname": name, "instance": instance, "severity": "warning"}, "annotations": annotations, "endsAt": ends}


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_alerts_and_silences(tmp_path: Path) -> None:
    (tmp_path / "am.yml").write_text(CONFIG)
    edge = Edge(tmp_path).ready()
    phone = browser.Browser(str(tmp_path))

    def post(*alerts: dict[str, object]) -> None:
        assert edge.send("POST", "/api/v2/alerts", json.dumps(alerts), JSON).status == 200

    def silences(state: str) -> list[dict[str, object]]:
        return [s for s in json.loads(edge.send("GET", "/api/v2/silences").body) if s["status"]["state"] == state]

    try:
        url = f"http://127.0.0.1:{edge.port}/"
        phone.open(url)
        phone.until("No alerts.")
        post(alert("DiskFull", "db1", summary="97 % full", runbook_url="https://runbooks.example/disk"), alert("DiskFull", "db2"),
             alert("Hostile", HOSTILE, summary=HOSTILE, runbook_url="javascript:document.title='hit'"))
        text = phone.until("3 alerts, 3 active.")  # without a reload
        assert all(said in text for said in ("DiskFull warning 2 alerts · receiver: team", "97 % full", 'instance="db2"', "Runbook"))
        assert phone.run("return document.querySelectorAll('main img, main script').length") == 0
        assert phone.run("return document.title") == "● 3 Alerts · tocsin"
        assert phone.run("return document.documentElement.scrollWidth <= innerWidth")

        phone.type("#filter", 'instance="db1"\n')
        phone.until("1 alert, 1 active.")
        phone.run("[...document.querySelectorAll('main a')].find(a => a.textContent === 'Silence').click()")
        phone.until("This silence affects 1 alert: DiskFull.")
        phone.type("#author", "ann")
        phone.type("#comment", "new disk")
        phone.click("button.first")
        phone.until("Active · ends")
        made = silences("active")[0]
        assert (made["createdBy"], made["comment"], len(made["matchers"])) == ("ann", "new disk", 3)
        phone.click("button.extend")
        wait_for("an hour more", 30, lambda: silences("active")[0]["endsAt"] > made["endsAt"])
        phone.open(f"{url}#/silences/{made['id']}/edit")
        phone.until("Edit silence")
        phone.type("#comment", " and cables")
        phone.click("button.first")
        phone.until("new disk and cables")
        assert silences("active")[0]["id"] == made["id"]
        phone.open(f"{url}#/alerts")
        phone.until("3 alerts, 2 active.")
        phone.run("[...document.querySelectorAll('main a')].find(a => a.textContent === 'silenced' && a.href.includes('silences')).click()")
        phone.until("Expire")
        phone.click("button.expire")
        phone.until("Expired · ended")
        assert silences("active") == []
        phone.run("[...document.querySelectorAll('main a')].find(a => a.textContent === 'View history').click()")
        text = phone.until("} created by ann")
        assert "Silence for {" in text and "} expired (creator: ann)" in text and "Configuration" not in text

        phone.run("[...document.querySelectorAll('nav a')].find(a => a.textContent === 'History').click()")
        text = phone.until("loaded at startup")
        assert "DiskFull" in text and "Hostile" in text
        assert phone.run("return document.querySelectorAll('main img, main script').length") == 0
        assert phone.run("return document.documentElement.scrollWidth <= innerWidth")
        phone.run("[...document.querySelectorAll('nav a')].find(a => a.textContent === 'Alerts').click()")
        phone.until("3 alerts, ")
        phone.run("[...document.querySelectorAll('.alert')].find(li => li.textContent.includes('db2'))"
                  ".querySelector('a[href*=history]').click()")
        text = phone.until("No notification has been sent yet")
        assert "db2" in text and "Hostile" not in text

        # what stands in Alertmanager's notifications
        some = quote('{alertname=~"Disk.*",instance!="db1"}')
        phone.open(f"{url}#/alerts?receiver=team&filter={some}")
        phone.until("1 alert, 1 active.")
        some = quote('{alertname="DiskFull",instance="a,b=\\"c\\""}')
        phone.open(f"{url}#/silences/new?filter={some}")
        phone.until("This silence does not affect any current alerts.")
        assert phone.run("return document.getElementById('matchers').value") == 'alertname="DiskFull"\ninstance="a,b=\\"c\\""'
        phone.open(f"{url}#/silences/{made['id']}")
        phone.until("Recreate")
        phone.open(f"{url}#/alerts?filter=%7Ba%3D%22b%22%7D")
        phone.until("No alerts match the filter.")
        phone.run("[...document.querySelectorAll('main a')].find(a => a.textContent === 'Clear filter').click()")
        phone.until("3 alerts, 3 active.")
        phone.open(f"{url}#/status")
        phone.until("group_wait: 1h")

        edge.process.kill()
        edge.process.wait()
        phone.until("This node is not responding")
    finally:
        phone.close()
        edge.process.kill()
        edge.process.communicate()


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_whoever_types_loses_nothing(tmp_path: Path) -> None:
    """Filters that are typed on, or are wrong, and silences for all that a filter shows."""
    (tmp_path / "am.yml").write_text(CONFIG)
    edge = Edge(tmp_path).ready()
    screen = browser.Browser(str(tmp_path), 1280, 800)
    typed = "return document.getElementById('filter').value"

    def follow(text: str) -> None:
        screen.run("[...document.querySelectorAll('main a')].find(a => a.textContent === arguments[0]).click()", text)

    try:
        url, text = f"http://127.0.0.1:{edge.port}/", "No writes until there is room."
        alerts = [alert("DiskFull", "db1", summary="97 %", description=text), alert("DiskFull", "db2", summary="98 %", description=text),
                  alert("Load", "db1", summary="high", description=text)]
        assert edge.send("POST", "/api/v2/alerts", json.dumps(alerts), JSON).status == 200
        screen.open(url)
        screen.until("3 alerts, 3 active.")
        screen.run("document.querySelectorAll('.expand').forEach(button => button.click())")
        assert screen.text().count(text) == 2  # of all alerts of a group: once
        assert "Silence all" not in screen.text()  # that would be everything
        screen.type("#filter", 'alertname="DiskFull"\n, inst')
        screen.until("2 alerts, 2 active.")
        assert screen.run(typed) == 'alertname="DiskFull", inst'
        screen.type("#filter", 'ance=~"db.*\n')
        wait_for("what is wrong", 30, lambda: screen.run("return document.querySelector('main .wrong') !== null"))
        assert "Retry" not in screen.text()  # the node is there
        screen.type("#filter", '"\n')
        screen.until("2 alerts, 2 active.")
        follow("Silence all")
        screen.until("This silence affects 2 alerts: DiskFull.")
        assert screen.run("return document.getElementById('matchers').value") == 'alertname="DiskFull"\ninstance=~"db.*"'
        screen.type("#matchers", '\nseverity="critical"')
        screen.until("This silence does not affect any current alerts.")  # while it is typed

        screen.open(f"{url}#/alerts?group=instance")
        screen.until("3 alerts, 3 active.")
        follow("Silence group")
        screen.until("This silence affects 2 alerts: ")
        for name, why in (("ann", "new disk"), ("bob", "load test")):
            screen.open(f"{url}#/silences/new?filter=%7Ba%3D%22{name}%22%7D&comment={quote(why)}")
            screen.until("This silence does not affect any current alerts.")
            screen.run("document.getElementById('author').value = arguments[0]", name)
            screen.click("button.first")
            screen.until("Active · ends")
        screen.open(f"{url}#/silences")
        screen.until("2 silences")
        screen.type("#filter", "DISK ann\n")
        assert "load test" not in screen.until("1 silence\n")
        screen.open(f"{url}#/silences/00000000-0000-0000-0000-000000000000")
        assert "Loading" not in screen.until("Silence not found.")
    finally:
        screen.close()
        edge.process.kill()
        edge.process.communicate()
