"""One global node without `cluster.secret_file`: what people have acknowledged outlives its store, whatever was lost or played back."""
import os
import re
import shutil
import subprocess

import pytest
from cluster import PASSWORD, USER, Cluster, Receiver, free_port_base, request, wait_for

SITE = "fra1"
GLOBAL_YML = """\
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: pager}}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}]}
"""
ALERTMANAGER_YML = "route: {receiver: dc-team}\nreceivers:\n  - {name: dc-team}\n"


def alert(name):
    return {"labels": {"alertname": name, "severity": "critical"}}


def open_incident(cluster, title):
    return next((i for i in cluster.incidents("g1", "?state=open") if i["title"] == title), None)


@pytest.mark.parametrize("restored", [False, True], ids=["lost", "restored"])
def test_acks_come_back(tmp_path, restored):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        assert cluster.post_alerts(SITE, "e1", [alert("DiskFull")]) == 200
        incident = wait_for("the incident", 30, lambda: open_incident(cluster, "DiskFull"))
        wait_for("the page", 30, receiver.pages)

        if restored:
            cluster.kill("g1")
            shutil.copytree(cluster.path("data-g1"), cluster.path("backup"))
            cluster.start_global("g1")
            cluster.wait_ready("g1")
        ack = f"/api/v1/incidents/{incident['id']}/ack"
        wait_for("the ack to hold", 60, lambda: cluster.ask("g1", ack, {})[0] == 200)
        cluster.kill("g1")
        shutil.rmtree(cluster.path("data-g1"))
        if restored:
            shutil.copytree(cluster.path("backup"), cluster.path("data-g1"))
        cluster.start_global("g1")
        cluster.wait_ready("g1")

        # Whoever pages a new alert has duty, and would page the old one as well.
        wait_for("paging duty again", 90, lambda: cluster.duty_holder(SITE))
        assert cluster.post_alerts(SITE, "e1", [alert("Other")]) == 200
        wait_for("its page", 60, lambda: any(a["labels"]["alertname"] == "Other" for p in receiver.pages() for a in p["body"]["alerts"]))
        assert open_incident(cluster, "DiskFull")["state"] == "acknowledged"
        assert [p["body"]["alerts"][0]["labels"]["alertname"] for p in receiver.pages()] == ["DiskFull", "Other"]
    finally:
        cluster.stop()
        receiver.close()


@pytest.mark.parametrize("users", [False, True])
def test_it_says_when_nobody_could_acknowledge(tmp_path, users):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML.replace("@RECEIVER@", "http://127.0.0.1:9"), ALERTMANAGER_YML)
        if not users:
            cluster.write("web.yml", "http_server_config: {http2: true}\n")
        cluster.start_global("g1")
        cluster.wait_ready("g1")
        with open(cluster.path("g1.log"), encoding="utf-8") as log:
            assert ("no users are configured in --web.config.file" in log.read()) != users
    finally:
        cluster.stop()


@pytest.mark.parametrize("value, says", [("0", "must be positive"), ("-1", "--alerts.max"), ("many", "expected an integer but got 'many'")])
def test_a_bound_that_is_none_is_refused(tmp_path, value, says):
    r = subprocess.run([os.path.join(os.environ["PROGRAMS"], "tocsin-global"), f"--alerts.max={value}"], cwd=tmp_path,
                       capture_output=True, text=True, timeout=60, check=False)
    assert r.returncode == 1
    assert says in r.stderr and r.stderr.count("\n") == 1


def test_what_a_full_node_refuses_pages_when_it_has_more_room(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))

    def restart(flag):
        cluster.kill("g1")
        cluster.start_global("g1", flag)
        cluster.wait_ready("g1")

    def refused():
        with open(cluster.path("g1.log"), encoding="utf-8") as log:
            return "too_many_members" in log.read()

    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        restart("--alerts.max=1")
        assert cluster.post_alerts(SITE, "e1", [alert("First")]) == 200
        wait_for("the incident", 90, lambda: open_incident(cluster, "First"))
        assert cluster.post_alerts(SITE, "e1", [alert("Second")]) == 200
        wait_for("the refusal", 60, refused)
        assert open_incident(cluster, "Second") is None
        restart("--alerts.max=10")
        wait_for("its page", 120, lambda: any(a["labels"]["alertname"] == "Second" for p in receiver.pages() for a in p["body"]["alerts"]))
    finally:
        cluster.stop()
        receiver.close()


def test_a_successful_reload_rereads_time_zones(tmp_path):
    def install(zone):
        shutil.copy(f"/usr/share/zoneinfo/{zone}", tmp_path / "Office")

    def offset():
        return cluster.ask("g1", "/api/v1/schedules/week")[1]["shifts"][0]["until"][-6:]

    def reload(text):
        cluster.write("global.yml", text)
        return cluster.ask("g1", "/-/reload", method="POST")[0]

    config = GLOBAL_YML.replace("@RECEIVER@", "http://127.0.0.1:9") + """\
users: [{name: ann, notify: [{receiver: pager}]}, {name: bob, notify: [{receiver: pager}]}]
schedules: [{name: week, time_zone: Office, layers: [{users: [ann, bob], start: "2020-01-06 09:00", every: 1d}]}]
"""
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"], {"ZONEINFO": str(tmp_path)})
    try:
        install("Etc/GMT-3")
        cluster.make_pki()
        cluster.write_configs(config, ALERTMANAGER_YML)
        cluster.start_global("g1")
        cluster.wait_ready("g1")
        assert offset() == "+03:00"

        install("Etc/GMT-5")
        assert reload(config + "time_zone: Mars/Base\n") == 500
        assert offset() == "+03:00"
        assert reload(config) == 200
        assert offset() == "+05:00"
    finally:
        cluster.stop()


def test_a_cross_origin_error_recommends_only_existing_flags(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {SITE: ["e1"]}, ["g1"])
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML.replace("@RECEIVER@", "http://127.0.0.1:9"), ALERTMANAGER_YML)
        cluster.start_global("g1")
        cluster.wait_ready("g1")
        status, text = request(cluster.global_url("g1") + "/-/reload", {}, f"{USER}:{PASSWORD}", headers={"Origin": "https://a.example"})
    finally:
        cluster.stop()
    usage = subprocess.run([cluster.program("tocsin-global"), "--help"], capture_output=True, text=True, timeout=60, check=True).stdout
    flags = re.findall(r"--[a-z.-]*[a-z]", str(text))
    assert status == 403 and "--web.cors.origin" in flags
    assert [flag for flag in flags if flag not in usage] == []
