"""`tocsinctl status` while a global node and an edge run an earlier release."""
import json

import pytest
from cluster import Receiver, wait_for
from test_nodes import ALERTMANAGER_YML, GLOBAL_YML, PATIENCE_S, Mixed


def test_a_healthy_mixed_cluster_has_no_problem_but_its_versions(tmp_path, release):
    if release.precedes("0.6.0"):
        pytest.skip("earlier releases skip some of the checks")
    c = Mixed(tmp_path, release)
    c.edge_user = "demo:demo"
    c.federation_extra += ("receivers: [{name: pager, webhook_configs: [{url: '@RECEIVER@/standby'}]}]\n"
                           "standby: {steps: [{notify: [{receiver: pager}]}]}\n")
    c.upgraded |= {"g2", *(f"{site}/{names[0]}" for site, names in c.sites.items())}
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    c.make_pki()
    c.write_configs(GLOBAL_YML + "users: [{name: demo, notify: [{receiver: pager}]}]\n", ALERTMANAGER_YML)

    def is_healthy(node):
        done = c.tocsinctl("status", "-o", "json", "--global.url", c.global_url(node, credentials=True), check=False)
        problems = json.loads(done.stdout)["problems"]
        print(node, problems)
        return all("finish the upgrade" in p["action"].lower() for p in problems)
    try:
        c.start_all()
        for site in c.sites:
            c.fire(site, "Real")
        wait_for("a healthy status", PATIENCE_S, lambda: all(map(is_healthy, c.globals)), every=2)
    finally:
        c.stop()
        receiver.close()


def test_older_nodes_are_unknown_and_never_page_for_a_probe(tmp_path, release):
    if not release.precedes("0.4.0"):
        pytest.skip("0.3.0 is the latest release without status checks")
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    edges = [f"{site}/{edge}" for site, names in c.sites.items() for edge in names]
    c.upgraded |= {"g2", *edges[1:]}
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)

    def status(node):
        return json.loads(c.tocsinctl("status", "-o", "json", "--global.url", c.global_url(node, credentials=True), check=False).stdout)

    def names_both():
        answer = status("g2")
        unknown = " ".join(p["problem"] for p in answer["problems"] if p["state"] == "unknown")
        expected = ["Global node g1", f"Edge {edges[0]} has not reported", *(f"paging node of site {site}" for site in c.sites)]
        return answer if all(text in unknown for text in expected) else None
    try:
        c.start_all()
        answer = wait_for("the older nodes to be named", PATIENCE_S, names_both)
        checks = {check["name"]: check["state"] for check in answer["checks"]}
        assert (checks["duty"], checks["probe"], checks["certificates"]) == ("unknown",) * 3
        assert status("g1")["state"] == "unknown" and "upgrade" in status("g1")["problems"][0]["action"]

        # This alert is behind the probes in every spool, so g1 has passed them when it pages.
        for site in c.sites:
            c.fire(site, "Real")
        wait_for("the page", PATIENCE_S, receiver.pages)
        assert c.states("g1") == {"Real": "triggered"}
        assert "Probe" not in json.dumps(receiver.rows)
    finally:
        c.stop()
        receiver.close()
