"""A site that reaches no global node: its edge pages, takes an acknowledgement from tocsinctl, and global nodes know of it afterwards.
The link in its page shows the incident on a phone, past the edge's login."""
import os
import subprocess
import urllib.error
import urllib.request
from typing import Any

import browser
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, wait_for

SITE = "fra1"
GLOBAL_YML = """\
silent_after: 1h
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: pager}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
"""
ALERTMANAGER_YML = """\
route: {receiver: nobody}
receivers:
  - {name: nobody}
"""
FEDERATION = """\
receivers:
  - name: dc-sms
    webhook_configs: [{url: "@RECEIVER@/sms"}]
    request_configs: [{url: "@RECEIVER@/text", json: {text: '{{ template "twilio.default.text" . }}'}}]
duty: {lease: 10s, heartbeat: 1s}
standby: {steps: [{notify: [{receiver: dc-sms, user: ann}], delay: 2s}]}
"""


def status(url: str, **headers: str) -> int:
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers=headers), timeout=10) as answer:
            return answer.status
    except urllib.error.HTTPError as e:
        return e.code


def follow(link: str, folder: str) -> None:
    """As ann, who has no login at the edge."""
    page, key = link.split("#/incidents/")[0], {"Tocsin-Key": link.split("key=")[1]}
    incident = f"api/v1/incidents/{link.split('/')[-1].split('?')[0]}"
    assert page.endswith("/act/")
    outside = page.removesuffix("act/")
    assert [status(u) for u in (page, f"{page}web/app.js")] == [200, 200]
    assert [status(u) for u in (outside, f"{page}metrics", f"{page}{incident}")] == [401, 401, 401]
    assert [status(u, **key) for u in (f"{page}{incident}", f"{outside}{incident}", f"{page}api/v1/incidents")] == [200, 401, 401]
    assert status(f"{page}{incident}", **{"Tocsin-Key": "12" * 70}) == 403
    if browser.missing:
        return
    phone = browser.Browser(folder)
    try:
        phone.open(link)
        text = phone.until("You are responding as ann, using the link from your page")
        assert all(said in text for said in ("DiskFull", SITE, "Triggered\ncritical", "97 % full", "Acknowledge", "Standby step"))
        phone.click("#ack")
        phone.until("Incident acknowledged.")
        phone.until("Acknowledged by ann")
        phone.log_in(USER, PASSWORD)
        phone.open(f"{outside}#/incidents")
        assert "1 open incident" in phone.until("This site is on standby")
    finally:
        phone.close()


def test_an_edge_pages_and_is_answered(tmp_path: Any) -> None:
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.federation_extra = FEDERATION
    cluster.edge_user = f"{USER}:{PASSWORD}"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    cluster.write("password", PASSWORD)

    def ask(url: str, *args: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([cluster.program("tocsinctl"), "incidents", args[0], f"--global.url={url}", f"--user={USER}",
                               "--password-file=password", *args[1:]], cwd=cluster.folder, capture_output=True, text=True, check=False)

    def incidents(*args: str) -> str:
        done = ask(cluster.edge_url(SITE, "e1"), *args)
        assert done.returncode == 0, (args, done.stdout, done.stderr)
        return done.stdout

    def paged(where: str) -> list[dict[str, Any]]:
        return [p for p in receiver.rows if p["path"] == where]

    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        assert "not on standby; use a global node" in ask(cluster.edge_url(SITE, "e1"), "show", "ffffff").stderr
        cluster.cut(SITE)
        assert cluster.post_alerts(SITE, "e1", [{"labels": {"alertname": "DiskFull", "severity": "critical"},
                                                    "annotations": {"summary": "97 % full"}}]) == 200
        wait_for("two steps of the edge", 90, lambda: len(paged("/sms")) >= 2)
        assert not paged("/pager")
        wait_for("the text of a page", 30, lambda: [r for r in receiver.rows if "DiskFull at fra1" in r["body"].get("text", "")])

        follow(paged("/sms")[-1]["body"]["tocsin"]["url"], str(tmp_path))
        incident = next(line.split()[0] for line in incidents("list").splitlines() if "DiskFull" in line)
        assert "DiskFull" not in incidents("list", "--state=resolved")
        incidents("note", incident, "the disk in row 4")
        incidents("ack", incident, "--comment=on it")
        shown = incidents("show", incident)
        assert all(word in shown for word in ("acknowledged", "on it", "the disk in row 4", "dc-sms"))

        assert cluster.post_alerts(SITE, "e1", [{"labels": {"alertname": "Quiet", "severity": "critical"}}]) == 200
        cluster.tocsinctl("silence", "add", "Quiet", "--comment=planned",
                          "--alertmanager.url", cluster.edge_url(SITE, "e1").replace("://", f"://{USER}:{PASSWORD}@"))
        wait_for("the silenced incident", 30, lambda: "silenced" in incidents("list"))

        cluster.heal(SITE)
        known = wait_for("the acknowledgement at the global node", 90,
                         lambda: [i for i in cluster.incidents("g1") if i["title"] == "DiskFull" and i["state"] == "acknowledged"])
        assert known[0]["affected_sites"] == [SITE]
        timeline = cluster.ask("g1", f"/api/v1/incidents/{known[0]['id']}")[1]["timeline"]
        assert [(e["who"], e["text"]) for e in timeline if e["what"] == "note"] == [(USER, "the disk in row 4")]
        assert not paged("/pager")

        held = paged("/sms")[0]["body"]["tocsin"]["incident"]  # the global nodes call it otherwise
        assert held != known[0]["id"]
        wait_for("the pages of the edge at the global node", 30, lambda: held in ask(cluster.global_url("g1"), "pages").stdout)
        found = ask(cluster.global_url("g1"), "show", held)
        assert found.returncode == 0 and known[0]["id"] in found.stdout
    finally:
        cluster.stop()
        receiver.close()
