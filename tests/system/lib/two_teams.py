"""One edge and one global node. The login demo is in team db, rita is in the root team, and ann is paged for every team."""
import contextlib
import os
from pathlib import Path

from cluster import PASSWORD, Cluster, Receiver, free_port_base, request, wait_for
from web_company import moment

PATIENCE_S = 90
GLOBAL_YML = """\
cluster: {secret_file: cluster.key}
receivers: [{name: push, digest: false, webhook_configs: [{url: "@RECEIVER@/push"}]}]
users: [{name: ann, notify: [{receiver: push}]}, {name: demo, notify: [{receiver: push}]}, {name: rita, notify: [{receiver: push}]}]
escalation_policies: [{name: default, steps: [{notify: [{user: ann}], delay: 1h}]}]
teams:
  - {name: root, escalation_policy: default, members: [rita]}
  - {name: db, owns: [team=db], members: [demo]}
  - {name: network, owns: [team=network], members: [ann]}
inhibit_rules: [{name: power, source_matchers: [alertname=PowerLost], target_matchers: [alertname=HostDown], equal: [rack]}]
"""
FEDERATION = """\
duty: {lease: 10s, heartbeat: 1s}
receivers: [{name: standby, digest: false, webhook_configs: [{url: "@RECEIVER@/standby"}]}]
standby: {steps: [{notify: [{receiver: standby, user: rita}], delay: 1h}]}
"""


class TwoTeams(Cluster):
    def post(self, path, body, user="demo"):
        status, response = request(self.url("g1") + path, body, user=f"{user}:{PASSWORD}", timeout=60)
        assert status in {200, 202}, response
        return response

    def fire(self, name, *label_sets):
        alerts = [{"labels": {"alertname": name, "severity": "critical", "team": "db"} | labels} for labels in label_sets]
        assert self.post_alerts("fra1", "e1", alerts) == 200

    def incident(self, name, **fields):
        """Waits for the incident to have these fields, and returns its ID."""
        return wait_for(f"{name} with {fields}", PATIENCE_S,
                        lambda: [i["id"] for i in self.incidents("g1") if (fields | {"title": name}).items() <= i.items()])[0]

    def silence(self, user="demo", path="/api/v2/silences", after_s=0, **patterns):
        return self.post(path, {
            "matchers": [{"name": name, "value": value, "isRegex": True} for name, value in patterns.items()],
            "startsAt": moment(after_s), "endsAt": moment(after_s + 3600), "createdBy": user, "comment": "Maintenance"}, user)


@contextlib.contextmanager
def two_teams(directory):
    d = TwoTeams(directory, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1"])
    d.federation_extra = FEDERATION
    d.receiver = Receiver(d.port("receiver"), d.path("pages.jsonl"))
    try:
        d.make_pki()
        d.write_configs(GLOBAL_YML, "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        logins = Path(d.path("web.yml")).read_text(encoding="utf-8")
        d.write("web.yml", f"{logins}  rita: {logins.split()[-1]}\n")
        d.start_all()
        wait_for("paging duty", PATIENCE_S, lambda: d.duty_holder("fra1"))
        yield d
    finally:
        d.stop()
        d.receiver.close()
