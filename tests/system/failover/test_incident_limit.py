"""--incidents.max shortens the retention of resolved incidents, and a restart does not hide that."""
import datetime
import itertools
import os
import signal
import subprocess

import phones
from cluster import Cluster, free_port_base, wait_for

LIMIT = 1000
GLOBAL_YML = """\
reopen_window: 1s
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default}, {name: quiet, parent: root, owns: ['severity="critical"'], escalation_policy: slow}]
escalation_policies:
  - {name: default, steps: [{notify: [{receiver: pager}], delay: 10m}]}
  - {name: slow, steps: [{wait: true, delay: 30m}, {notify: [{receiver: pager}]}]}
"""


def test_a_low_limit_is_rejected():
    r = subprocess.run([os.path.join(os.environ["PROGRAMS"], "tocsin-global"), f"--incidents.max={LIMIT - 1}"],
                       capture_output=True, text=True, timeout=60, check=False)
    assert r.returncode == 1 and f"--incidents.max must be at least {LIMIT}" in r.stderr


def test_the_effective_retention_survives_a_restart(tmp_path):
    c = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(10), {"fra1": ["e1"]}, ["g1"])
    alerts = [{"labels": {"alertname": f"Down{n}", "severity": "critical"}} for n in range(LIMIT + 10)]
    numbers = itertools.count()

    def restart(*flags):
        c.kill("g1", signal.SIGTERM)
        c.start_global("g1", *flags)
        c.wait_ready("g1")

    def post(body):
        assert phones.ask(c.edge_url("fra1", "e1") + "/api/v2/alerts", body)[0] == 200

    def metric(name):
        return phones.metric(c.global_url("g1"), f"tocsin_global_{name}")

    def evicts_for_another_incident():
        post([{"labels": {"alertname": f"Later{next(numbers)}", "severity": "critical"}}])
        return metric("incident_retention_seconds") < 86400

    try:
        c.make_pki()
        c.write_configs(GLOBAL_YML, "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n")
        c.start_all()
        restart(f"--incidents.max={LIMIT}")
        post(alerts)
        wait_for("more open incidents than the limit", 120, lambda: metric("incidents_open") >= len(alerts))
        assert metric("incident_retention_seconds") == 30 * 86400
        ended = {"endsAt": datetime.datetime.now(datetime.UTC).isoformat()}
        post([alert | ended for alert in alerts[:50]])
        wait_for("a shorter retention", 120, evicts_for_another_incident)
        restart()
        assert metric("incident_retention_seconds") < 86400
    finally:
        c.stop()
