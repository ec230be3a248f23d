"""Two replicas of Debian's Prometheus send to two edges and three global nodes. Faults of the replicas cause no message (M1), symptoms
recover with their causes without a page (M5), and real recoveries and recurrences are still reported."""
import collections
import http.server
import json
import os
import re
import subprocess
import sys
import threading

import pytest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
sys.path.insert(0, os.path.join(ROOT, "deploy/lib"))

from cluster import HOST, Cluster, Receiver, free_port_base, request, wait_for

PATIENCE_S = 180
# Both exceed the 15 seconds after which a certain resolve is notified.
FOR_S, RESEND_S = 18, 22
EDGES, REPLICAS = ["e1", "e2"], ["steady", "flaky"]
ACKED, CAUSES, SYMPTOMS = ({f"{kind}_{n}" for n in range(20)} for kind in ("Acked", "Cause", "Symptom"))
FORCED, LASTING, RECURRING = "Forced_0", "LastingSymptom_0", "Acked_0"
ALL = ACKED | CAUSES | SYMPTOMS | {FORCED, LASTING}

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
reopen_window: 10m
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: true}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{receiver: pager}], delay: 1h}]}]
"""
ALERTMANAGER_YML = """\
route: {receiver: nobody, group_by: [alertname], group_wait: 0s, group_interval: 5s}
inhibit_rules: [{source_matchers: ['alertname =~ "Cause.*"'], target_matchers: ['alertname =~ ".*Symptom.*"'], equal: [host]}]
receivers: [{name: nobody}]
"""


class Target(http.server.ThreadingHTTPServer):
    """Exports one series for each alert. The next `failures` scrapes of the flaky replica fail."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            problems = self.server.problems
            self.server.scrapes += 1
            if self.path == "/flaky" and self.server.failures > 0:
                self.server.failures -= 1
                self.send_error(503)
                return
            self.send_response(200)
            self.send_header("Content-Type", "text/plain; version=0.0.4")
            self.end_headers()
            self.wfile.write("".join(f"{name} {int(name in problems)}\n" for name in ALL).encode())

        def log_message(self, *args):
            pass

    def __init__(self):
        super().__init__((HOST, 0), self.Handler)
        self.problems, self.failures, self.scrapes = set(), 0, 0
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Site(Cluster):
    def __init__(self, directory, prometheus):
        super().__init__(directory, os.environ["PROGRAMS"], free_port_base(30), {"fra1": EDGES}, ["g1", "g2", "g3"])
        self.mesh, self.prometheus, self.target = True, prometheus, Target()
        self.federation_extra = "duty: {lease: 30s, heartbeat: 1s}\n"
        self.receiver = Receiver(self.port("receiver"), self.path("pages.jsonl"))

    def start_replicas(self, for_s, resend_s):
        for replica in REPLICAS:
            # If both replicas missed a scrape on a loaded machine, the alerts would really resolve.
            expr = "last_over_time({}[1h]) == 1" if replica == "steady" else "{} == 1"
            self.write(f"{replica}-rules.yml", json.dumps({"groups": [{"name": "pair", "rules": [
                {"alert": name, "expr": expr.format(name), "for": f"{for_s}s",
                 "labels": {"severity": "warning" if name in CAUSES else "critical", "host": name.split("_")[1]}}
                for name in sorted(ALL)]}]}))
            self.write(f"{replica}.yml", json.dumps({
                "global": {"evaluation_interval": "1s", "scrape_interval": "2s"}, "rule_files": [f"{replica}-rules.yml"],
                "scrape_configs": [{"job_name": "hosts", "metrics_path": f"/{replica}",
                                    "static_configs": [{"targets": [f"{HOST}:{self.target.server_port}"]}]}],
                "alerting": {"alertmanagers": [{"static_configs": [{"targets": [self.address(f"fra1/{e}") for e in EDGES]}]}]}}))
            self.start(replica, [self.prometheus, f"--config.file={replica}.yml", f"--storage.tsdb.path={replica}", "--log.level=warn",
                                 f"--web.listen-address={self.address(replica)}", f"--rules.alert.resend-delay={resend_s}s"])

    def firing_at(self, replica):
        status, body = request(f"http://{self.address(replica)}/api/v1/alerts")
        return {a["labels"]["alertname"] for a in body["data"]["alerts"] if a["state"] == "firing"} if status == 200 else None

    def wait_for_edges(self, names, query=""):
        def shows(edge):
            status, alerts = request(f"{self.edge_url('fra1', edge)}/api/v2/alerts{query}")
            return status == 200 and {a["labels"]["alertname"] for a in alerts} & ALL == names
        wait_for(f"{len(names)} alerts at both edges", PATIENCE_S, lambda: all(map(shows, EDGES)), every=0.5)

    def wait_until_all_fire(self):
        wait_for("both replicas to fire", PATIENCE_S, lambda: all(self.firing_at(r) == ALL for r in REPLICAS), every=0.5)
        self.wait_for_edges(ALL)

    def received(self, status):
        text = wait_for("the metrics", PATIENCE_S, lambda: request(self.edge_url("fra1", "e1") + "/metrics")[1])
        return sum(map(float, re.findall(rf'^alertmanager_alerts_received_total{{.*"{status}".*}} (\S+)$', text, re.MULTILINE)))

    def wait_for_posts(self, status, rounds=1):
        want = self.received(status) + rounds * len(ALL)
        wait_for(f"{status} alerts", PATIENCE_S, lambda: self.received(status) >= want, every=0.5)

    def messages(self):
        """Counts the messages by alert name and status."""
        return collections.Counter((body["groupLabels"]["alertname"], body["status"]) for body in (p["body"] for p in self.receiver.pages())
                                   if body["groupLabels"].get("alertname") in ALL)

    def wait_for_messages(self, want):
        wait_for(f"the messages {sorted(want)}", PATIENCE_S, lambda: self.messages() >= want)

    def act(self, name, action, body):
        node = wait_for("the paging node", PATIENCE_S, lambda: self.duty_holder("fra1"))
        incident = [p["body"]["tocsin"]["incident"] for p in self.receiver.pages() if p["body"]["groupLabels"].get("alertname") == name][-1]
        assert self.ask(node, f"/api/v1/incidents/{incident}/{action}", body)[0] in (200, 202)

    def acknowledged(self, node):
        return {i["title"] for i in self.incidents(node) if i["state"] == "acknowledged"}


@pytest.fixture
def site(tmp_path):
    fetched = os.path.abspath(os.environ["FETCHED"])
    os.makedirs(fetched, exist_ok=True)
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_prometheus "$1"', "fetch", fetched], check=True, cwd=ROOT)
    site = Site(tmp_path, os.path.join(fetched, "prometheus/usr/bin/prometheus"))
    try:
        site.make_pki()
        site.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
        site.start_all()
        yield site
    finally:
        site.stop()
        site.receiver.close()
        site.target.shutdown()


def one_each(status, names):
    return collections.Counter((name, status) for name in names)


def open_and_answer_incidents(site):
    site.target.problems = CAUSES
    site.start_replicas(for_s=0, resend_s=2)  # These alerts fire immediately, and expire after 8 seconds.
    site.wait_for_edges(CAUSES)
    site.target.problems = ALL
    site.wait_until_all_fire()
    pages = one_each("firing", ACKED | {FORCED})
    site.wait_for_messages(pages)
    for name in ACKED:
        site.act(name, "ack", {})
    site.act(FORCED, "resolve", {"force": True})
    return pages + one_each("resolved", {FORCED})


def restart_both_replicas(site):
    for replica in REPLICAS:
        site.kill(replica)
    site.wait_for_edges(set())
    site.start_replicas(FOR_S, RESEND_S)
    site.wait_until_all_fire()


def miss_a_scrape(site):
    def has_resolved():
        site.target.failures = int(site.firing_at("flaky") == ALL)  # A late evaluation can overlook a single failure.
        return site.target.failures == 0
    site.wait_for_posts("firing")
    wait_for("the missed scrape", PATIENCE_S, has_resolved)
    site.wait_until_all_fire()


def lose_the_target(site):
    site.target.failures = float("inf")
    site.wait_for_posts("resolved", rounds=2)
    site.target.failures = 0
    site.wait_until_all_fire()


def recover_causes_before_symptoms(site):
    site.target.problems = ALL - CAUSES
    site.wait_for_edges(ALL - CAUSES, "?inhibited=false")
    site.target.problems = ALL - CAUSES - SYMPTOMS
    site.wait_for_edges(site.target.problems)


def test_only_real_changes_cause_messages(site):
    expected = open_and_answer_incidents(site)
    site.wait_for_messages(expected)
    needless = {}
    for event in (restart_both_replicas, miss_a_scrape, lose_the_target, recover_causes_before_symptoms):
        before = site.messages()
        event(site)
        sent = (site.messages() - before).elements()
        needless[event.__name__] = collections.Counter((name.split("_")[0], status) for name, status in sent)
    assert not any(needless.values()), "\n".join(f"{event}: {dict(counts)}" for event, counts in needless.items())
    wait_for("20 acknowledged incidents at every node", PATIENCE_S, lambda: all(site.acknowledged(g) == ACKED for g in site.globals))

    site.target.problems = {FORCED, LASTING}
    expected += one_each("resolved", ACKED)
    site.wait_for_messages(expected)

    # The symptom that has outlasted its cause pages once all inhibitions have ended.
    site.target.problems = {FORCED, LASTING, RECURRING}
    expected += one_each("firing", {RECURRING, LASTING})
    site.wait_for_messages(expected)
    assert site.messages() == expected
