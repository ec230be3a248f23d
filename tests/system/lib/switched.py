"""A deployment after the cutover, where only the routes to receivers without integrations decide which alerts page."""

import contextlib
import json
import os
import re
from pathlib import Path

from cluster import Cluster, Receiver, free_port_base, request, wait_for
from web_company import moment

GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
access: {accounts: [demo], grants: [{role: admin, team: root, users: [demo]}]}
receivers:
  - {name: push, digest: false, webhook_configs: [{url: "@RECEIVER@/push"}]}
  - {name: lost, webhook_configs: [{url_file: lost.url}]}
users:
  - {name: ann, notify: [{receiver: push}]}
  - {name: bob, notify: [{receiver: push}]}
  - {name: cem, notify: [{receiver: push}]}
schedules: [{name: storage, time_zone: UTC, layers: [{users: [bob], start: "2020-01-06 09:00", every: 1w}]}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
teams:
  - {name: root, escalation_policy: default, roles: {primary: ann}}
  - {name: web, owns: ['team=~"web|shop"']}
  - {name: storage, owns: [team=storage], roles: {primary: storage}}
"""
STORAGE_ROUTE = "    - {matchers: [team=storage, severity=page], receiver: storage-pager}\n"
ALERTMANAGER_YML = f"""\
route:
  receiver: chat
  group_wait: 0s
  routes:
    - {{matchers: [env=staging], receiver: chat}}
    - {{matchers: [team=web, severity=page], receiver: web-pager}}
{STORAGE_ROUTE}inhibit_rules: [{{source_matchers: [alertname=Migration], target_matchers: [team=storage]}}]
time_intervals: [{{name: always, time_intervals: [{{years: ['2000:2999']}}]}}]
receivers: [{{name: chat}}, {{name: web-pager}}, {{name: storage-pager}}]
"""
FEDERATION = """\
duty: {heartbeat: 1s}
forward: {receivers: [web-pager, storage-pager], probe_labels: {team: web, severity: page}}
receivers: [{name: standby, webhook_configs: [{url: "@RECEIVER@/standby"}]}]
standby: {steps: [{notify: [{receiver: standby}], delay: 1h}]}
"""


class Switched(Cluster):
    def expect(self, state, pattern=""):
        """Waits for a status with this state whose problems or summaries match the pattern, and returns its problems."""
        last = {}

        def matches():
            last.update(json.loads(self.tocsinctl("status", "-o", "json", check=False).stdout))
            lines = [f"{p['problem']} {p['action']}" for p in last["problems"]] + [c["summary"] for c in last.get("checks", [])]
            return last["state"] == state and re.search(pattern, "\n".join(lines), re.DOTALL)

        try:
            wait_for(f"{state} with {pattern!r}", 90, matches, every=0.3)
        finally:
            print(last["state"], [p["problem"] for p in last["problems"]],
                  [c["summary"] for c in last.get("checks", []) if c["name"] == "paths"])
        return last["problems"]

    def post(self, node, path, body=None, method="POST"):
        status, answer = request(self.url(node) + path, body, method=method, user="demo:demo")
        assert status == 200, answer
        return answer

    def fire(self, site, name, times=None, **labels):
        self.post(f"{site}/e1", "/api/v2/alerts", [{"labels": {"alertname": name} | labels} | (times or {})])

    @contextlib.contextmanager
    def edited(self, name, old, new, *nodes):
        def install(text):
            self.write(name, text)
            for node in nodes:
                self.post(node, "/-/reload")

        before = Path(self.path(name)).read_text()
        assert old in before
        try:
            install(before.replace(old, new))
            yield
        finally:
            install(before)

    @contextlib.contextmanager
    def silenced(self, node, hours, **labels):
        """Yields the warning for the author of the silence."""
        answer = self.post(node, "/api/v2/silences", {
            "matchers": [{"name": name, "value": value, "isRegex": False} for name, value in labels.items()],
            "startsAt": moment(0), "endsAt": moment(hours * 3600), "createdBy": "demo", "comment": "Maintenance"})
        try:
            yield answer.get("warning", "")
        finally:
            self.post(node, f"/api/v2/silence/{answer['silenceID']}", method="DELETE")


@contextlib.contextmanager
def switched(directory, sites):
    d = Switched(directory, os.environ["PROGRAMS"], free_port_base(20), sites, ["g1"])
    d.federation_extra, d.mesh = FEDERATION, any(len(edges) > 1 for edges in sites.values())
    d.receiver = Receiver(d.port("receiver"), d.path("pages.jsonl"))
    d.make_pki()
    d.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    d.write("lost.url", "no scheme")
    try:
        d.start_all()
        for site in sites:
            d.fire(site, "Watchdog")
        d.expect("ok")
        yield d
    finally:
        d.stop()
        d.receiver.close()
