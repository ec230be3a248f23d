"""A node that dies while its page is open, or only hangs: what stands there stays, is marked as old, and heals."""
from __future__ import annotations

import json
import os
import signal
from pathlib import Path

import browser
import pytest
from cluster import HOST, PASSWORD, USER, Cluster, free_port_base

from edge import GOOD, Edge

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: pager, webhook_configs: [{url: "http://127.0.0.1:9/"}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: pager}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
"""
OLD = "return document.querySelector('main').classList.contains('old')"


def start(folder: Path, port: int) -> Edge:
    edge = Edge(folder, f"--web.listen-address={HOST}:{port}", listen=False).ready()
    alert = [{"labels": {"alertname": "DiskFull"}}]
    assert edge.send("POST", "/api/v2/alerts", json.dumps(alert), {"Content-Type": "application/json"}).status == 200
    return edge


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_an_edge_dies_and_comes_back(tmp_path: Path) -> None:
    (tmp_path / "am.yml").write_text(GOOD)
    port = free_port_base(1)
    edge = start(tmp_path, port)
    phone = browser.Browser(str(tmp_path))
    try:
        phone.open(f"http://{HOST}:{port}/")
        phone.until("1 alert, 1 active.")
        edge.end(signal.SIGKILL)
        text = phone.until("This node is not responding")
        assert "Last updated" in text and "DiskFull" in text and phone.run(OLD)
        edge = start(tmp_path, port)
        phone.click("#again")  # else it takes up to a minute
        browser.wait_for("the page to heal", 60, lambda: not phone.run(OLD))
        assert "is not responding" not in phone.text()

        phone.open(f"http://{HOST}:{port}/#/silences/new")
        phone.until("Matchers (an alert")
        phone.type("#matchers", 'alertname="DiskFull"')
        phone.type("#comment", "new disk")
        edge.end(signal.SIGKILL)
        phone.until("This node is not responding")  # before anything is sent
        phone.click("button[type=submit]")
        browser.wait_for("the refusal", 60, lambda: phone.run("return document.getElementById('undone') !== null"))
        edge = start(tmp_path, port)
        browser.wait_for("the page to heal by itself", 120, lambda: not phone.run(OLD))
        assert phone.run("return document.getElementById('comment').value") == "new disk"
        phone.type("#author", "ann")
        phone.click("button[type=submit]")
        phone.until("Active · ends")

        os.kill(edge.process.pid, signal.SIGSTOP)  # its machine has lost power: nobody says good-bye
        phone.until("This node is not responding", 120)
        os.kill(edge.process.pid, signal.SIGCONT)
        browser.wait_for("the page to heal by itself", 180, lambda: not phone.run(OLD))
    finally:
        phone.close()
        edge.end(signal.SIGKILL)


# A device whose clock is ten minutes ahead.
FAST = """\
const real = Date;
globalThis.Date = class extends real {
  constructor(...given) { if (given.length) super(...given); else super(real.now() + 600000); }
  static now() { return real.now() + 600000; }
};
"""


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_a_clock_that_is_off_does_no_harm(tmp_path: Path) -> None:
    (tmp_path / "am.yml").write_text(GOOD)
    edge = start(tmp_path, free_port_base(1))
    phone = browser.Browser(str(tmp_path))
    try:
        phone.cdp("Page.addScriptToEvaluateOnNewDocument", source=FAST)
        phone.open(f"http://{HOST}:{edge.port}/")
        text = phone.until("This device's clock differs from the node's by 10 min.")
        assert "10 min" not in text.replace("node's by 10 min", "")  # the alert is new
        phone.open(f"http://{HOST}:{edge.port}/#/silences/new?filter=alertname%3D%22DiskFull%22&comment=x")
        phone.until("This silence affects 1 alert")
        phone.type("#author", "ann")
        phone.click("button[type=submit]")
        phone.until("Active · ends")  # not in ten minutes
    finally:
        phone.close()
        edge.end()


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_other_global_nodes_are_offered(tmp_path: Path) -> None:
    cluster = Cluster(str(tmp_path), os.environ["PROGRAMS"], free_port_base(12), {"fra1": ["e1"]}, ["g1", "g2"])
    phone = browser.Browser(str(tmp_path))
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, GOOD)
        cluster.start_all()
        phone.log_in(USER, PASSWORD)
        phone.open(f"{cluster.global_url('g1')}/#/teams")
        phone.until("root")
        phone.until("Log out")
        cluster.kill("g1")
        phone.until("Other nodes: g2")
        phone.run("[...document.querySelectorAll('#unseen a')].find(a => a.textContent === 'g2').click()")
        phone.until("root")
        assert phone.run("return location.href") == f"{cluster.global_url('g2')}/#/teams"
    finally:
        phone.close()
        cluster.stop()
