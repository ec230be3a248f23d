"""The edge negotiates short leases with real global nodes, and moves paging duty early when their holder freezes."""

import os
import signal

from cluster import Cluster, Receiver, free_port_base, request, wait_for

PATIENCE_S = 400  # On a busy machine, one slow renewal disables short leases for more than two minutes.
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""
ALERTMANAGER_YML = "route: {receiver: none}\nreceivers: [{name: none}]\n"


def test_another_node_pages_after_the_short_lease(tmp_path):
    c = Cluster(tmp_path, os.environ["PROGRAMS"], free_port_base(20), {"fra1": ["e1"]}, ["g1", "g2"])
    receiver = Receiver(c.port("receiver"), c.path("pages.jsonl"))

    def exports(sample):
        return f"\ntocsin_uplink_{sample}\n" in request(c.edge_url("fra1", "e1") + "/metrics")[1]

    def page(name):
        assert c.post_alerts("fra1", "e1", [{"labels": {"alertname": name, "severity": "critical"}}]) == 200
        wait_for(f"the page for {name}", PATIENCE_S, lambda: name in paged())

    def paged():
        return [row["body"]["groupLabels"]["alertname"] for row in receiver.rows]

    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    try:
        c.start_all()
        page("Before")
        wait_for("short leases", PATIENCE_S, lambda: exports("fast_failover_ready 1"), every=1)
        holder = c.duty_holder("fra1")
        c.processes[holder].send_signal(signal.SIGSTOP)
        try:
            page("During")
        finally:
            c.processes[holder].send_signal(signal.SIGCONT)
        assert exports("fast_failovers_total 1")
        wait_for("the resumed node to catch up", PATIENCE_S, lambda: len(c.incidents(holder)) == 2)
        page("After")
        assert paged() == ["Before", "During", "After"]
    finally:
        c.stop()
        receiver.close()
