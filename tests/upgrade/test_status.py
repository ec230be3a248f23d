"""`tocsinctl status` while a global node and an edge run the previous release."""
import json

from cluster import Receiver, wait_for
from test_nodes import ALERTMANAGER_YML, GLOBAL_YML, PATIENCE_S, Mixed


def test_a_healthy_mixed_cluster_has_no_problem_but_its_versions(tmp_path, release):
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
