"""What people do to an incident by tocsinctl, at the node that does not page: it happens at the one that does, and both show it."""
import os
import shutil
import subprocess
import time

from cluster import Cluster, Receiver, free_port_base, wait_for
from test_global_mesh import ALERT, ALERTMANAGER_YML, SITE, open_incident

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers:
  - {name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}
  - {name: lead, webhook_configs: [{url: "@RECEIVER@/lead", send_resolved: false}]}
  - {name: disks, webhook_configs: [{url: "@RECEIVER@/disks", send_resolved: false}]}
  - {name: push, webhook_configs: [{url: "@RECEIVER@/push", send_resolved: false}]}
users: [{name: bob, notify: [{receiver: push}]}]
teams:
  - {name: root, escalation_policy: default}
  - {name: storage, parent: root, owns: ['team="storage"'], escalation_policy: disks}
escalation_policies:
  - {name: default, steps: [{notify: [{receiver: pager}], delay: 1h}, {notify: [{receiver: lead}], delay: 1h}]}
  - {name: disks, steps: [{notify: [{receiver: disks}], delay: 1h}]}
"""


def test_whoever_is_asked(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, ["g1", "g2"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))

    def paged():
        return [row["path"] for row in receiver.pages()]

    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        for node in cluster.globals:
            wait_for(f"{node} to see both", 30, lambda n=node: len(cluster.ask(n, "/api/v2/status")[1]["cluster"]["peers"]) == 2)
        pager = wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        other = next(n for n in cluster.globals if n != pager)
        assert cluster.post_alerts(SITE, "e1", [ALERT]) == 200
        wait_for("the page", 30, lambda: paged() == ["/pager"])
        wait_for("the claimed step at both", 30, lambda: (open_incident(cluster, other, "DiskFull") or {"step": -1})["step"] == 0)
        incident = open_incident(cluster, other, "DiskFull")["id"]

        def act(verb, *args):
            url = cluster.global_url(other, credentials=True)
            return cluster.tocsinctl("incidents", verb, incident[:8], *args, "--global.url", url).stdout

        assert act("note", "disk in row 4") == f"incident {incident[:8]}: note added\n"
        assert "escalated to the next step" in act("escalate", "--comment", "no idea")
        wait_for("the next step", 30, lambda: paged() == ["/pager", "/lead"])
        assert "responder added" in act("page", "--to-user", "bob")
        wait_for("the user's page", 30, lambda: paged() == ["/pager", "/lead", "/push"])
        assert "reassigned" in act("reassign", "--to-team", "storage", "--comment", "the array")
        wait_for("the new team's page", 30, lambda: paged() == ["/pager", "/lead", "/push", "/disks"])

        done = [["escalated", "no idea"], ["note", "disk in row 4"], ["reassigned", "team storage: the array"], ["responder", "user bob"]]

        def shown(node):
            status, body = cluster.ask(node, f"/api/v1/incidents/{incident}")
            deeds = [[e["what"], e["text"]] for e in body["timeline"] if "id" in e] if status == 200 else []
            return sorted(deeds) == done and body["team"] == "storage"

        for node in cluster.globals:
            wait_for(f"{node} to show all of it", 30, lambda n=node: shown(n))
        cluster.kill(other)
        cluster.start_global(other)
        cluster.wait_ready(other)
        assert shown(other)
        assert paged() == ["/pager", "/lead", "/push", "/disks"]

        def one_timeline():
            told = [cluster.ask(node, f"/api/v1/incidents/{incident}")[1].get("timeline") for node in cluster.globals]
            return told[0] if told[0] == told[1] else None

        def history(node, question=""):
            status, body = cluster.ask(node, f"/api/v1/history{question}")
            assert status == 200, body
            return body["lines"]

        # A request that the next action has interrupted stays unconfirmed.
        sent = {"paged", "page unconfirmed", "page_unconfirmed"}
        assert [e["who"] for e in wait_for("one timeline at both", 30, one_timeline) if e["what"] in sent] == [
            "pager", "lead", "bob/push", "disks"]
        wait_for("the results in the history", 30, lambda: sum(line["what"] in sent for line in history(pager)) == 4)
        before = wait_for("one timeline at both", 30, one_timeline)
        told = list(reversed(history(pager, "?filter=alertname=DiskFull")))  # each node tells what it has seen itself
        assert {"opened", "site_affected"} <= {line["what"] for line in told}
        assert (told[0]["what"], told[0]["site"], told[0]["edge"]) == ("fires", SITE, "e1")
        assert [(line["to"], line["cause"].split(":")[0], line["step"]) for line in told if line["what"] in sent] == [
            ("pager/webhook[0]", "step", 1), ("lead/webhook[0]", "step", 2), ("bob/push/webhook[0]", "responder", 2),
            ("disks/webhook[0]", "owner", 1)]
        assert history(pager, "?filter=alertname=Other") == []
        cluster.kill(pager)
        shutil.rmtree(cluster.path(f"data-{pager}"))
        cluster.start_global(pager)
        cluster.wait_ready(pager)
        wait_for("the node without a store to tell the same", 90, lambda: (one_timeline() or [])[:len(before)] == before)

        def ack_all(said, *args):
            url = cluster.global_url(other, credentials=True)
            argv = ["incidents", "ack", "--team", "storage", 'alertname="DiskFull"', "--global.url", url, *args]
            return subprocess.run([cluster.program("tocsinctl"), *argv], input=said, capture_output=True, text=True, check=False)

        refused = ack_all("n\n")
        assert refused.returncode == 1 and "DiskFull" in refused.stdout and "Acknowledge 1 incident? [y/N]" in refused.stderr
        assert open_incident(cluster, other, "DiskFull")["state"] == "triggered"
        assert "acknowledged" in ack_all("y\n").stdout
        assert open_incident(cluster, other, "DiskFull")["state"] == "acknowledged"
        assert ack_all("", "--yes").stdout == "no matching incidents\n"
        assert [line["user"] for line in history(other) if line["what"] == "acknowledged"] == ["demo"]
    finally:
        cluster.stop()
        receiver.close()


def test_a_snooze_at_another_node_ends_with_a_page(tmp_path):
    cluster = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {SITE: ["e1"]}, ["g1", "g2"])
    cluster.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
    receiver = Receiver(cluster.port("receiver"), cluster.path("pages.jsonl"))
    try:
        cluster.make_pki()
        cluster.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        cluster.start_all()
        pager = wait_for("paging duty", 90, lambda: cluster.duty_holder(SITE))
        other = next(n for n in cluster.globals if n != pager)
        assert cluster.post_alerts(SITE, "e1", [ALERT]) == 200
        wait_for("the page", 30, receiver.pages)
        incident = wait_for("the incident", 30, lambda: open_incident(cluster, other, "DiskFull"))["id"]

        def incidents(*args):
            done = cluster.tocsinctl("incidents", *args, "--global.url", cluster.global_url(other, credentials=True), check=False)
            return done.stdout + done.stderr

        assert "specify either --for" in incidents("snooze", incident)
        assert "maximum 7 days" in incidents("snooze", incident, "--for", "1y")
        assert "must end in the future" in incidents("snooze", incident, "--until", "2020-01-01T00:00:00Z")
        later = time.strftime("%H:%M", time.localtime(time.time() + 12 * 3600))
        wait_for("the snooze", 30, lambda: "snoozed until" in incidents("snooze", incident, "--until", later))
        assert all(text in incidents("show", incident) for text in ("This incident is snoozed.", "Snoozed until", "snoozed until"))
        assert not [line for line in incidents("show", incident).splitlines() if line.startswith(("denied", "escalation"))]
        assert "snoozed for 1s or until the incident resolves" in incidents("snooze", "alertname=DiskFull", "--for", "1s", "--yes")
        wait_for("the page after the snooze", 30, lambda: any(r["body"]["tocsin"]["reason"] == "ack_ended" for r in receiver.pages()))
    finally:
        cluster.stop()
        receiver.close()
