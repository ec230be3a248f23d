"""Edges share their local alerts while a global node and another site run a release that shares less, or nothing."""
from pathlib import Path

import pytest
from cluster import Receiver, wait_for
from released import VERSIONS
from test_nodes import ALERTMANAGER_YML, GLOBAL_YML, PATIENCE_S, Mixed


def test_an_older_node_at_either_end_shares_nothing_and_pages(tmp_path, release):
    if VERSIONS.index(release.version) > VERSIONS.index("0.6.0"):
        pytest.skip("0.6.0 is the latest release that cannot share local alerts")
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    c.sites = {"fra1": ["e1"], "ams1": ["e1"]}
    c.upgraded |= {"g2", "fra1/e1"}
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    c.write("fra1-e1.yml", c.federation_yml("fra1", "e1") + "share: {enabled: true}\n")

    def shared():
        return {s["site"]: (s["local"]["state"] != "off", s["alerts"]["info"]) for s in c.ask("g2", "/api/v1/sites?local=true")[1]["sites"]}

    def paged():
        return {row["body"]["commonLabels"]["alertname"] for row in receiver.pages()}

    try:
        c.start_all()
        for site in c.sites:
            assert c.post_alerts(site, "e1", [{"labels": {"alertname": "FanSlow", "severity": "info"}}]) == 200
            c.fire(site, f"Down-{site}")
        wait_for("the local alert", PATIENCE_S, lambda: shared() == {"fra1": (True, 1), "ams1": (False, 0)}, every=0.5)
        wait_for("the pages", PATIENCE_S, lambda: paged() >= {"Down-fra1", "Down-ams1"})
        assert "snapshots" not in Path(c.path("g1.log")).read_text()
    finally:
        c.stop()
        receiver.close()


def test_links_are_shown_only_if_both_ends_know_them(tmp_path, release):
    if release.version != "0.7.0":
        pytest.skip("0.7.0 is the only release that shares alerts without their links")
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    c.sites = {"fra1": ["e1"], "ams1": ["e1"]}
    c.upgraded |= {"g2", "fra1/e1"}
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    for site in c.sites:
        c.write(f"{site}-e1.yml", c.federation_yml(site, "e1") + "share: {enabled: true}\n")
    plain = {"summary": "A fan is slow"}
    linked = plain | {"runbook_url": "https://wiki.invalid/fans"}

    def shown(node):
        groups = c.ask(node, "/api/tocsin/v1/alerts?local=true&filter=alertname=FanSlow")[1]["groups"]
        return {(a["labels"]["site"], a["labels"]["fan"]): a["annotations"] for group in groups for a in group["shown"]}

    try:
        c.start_all()
        for site in c.sites:
            fans = [{"labels": {"alertname": "FanSlow", "severity": "info", "fan": fan}, "annotations": linked} for fan in "12"]
            assert c.post_alerts(site, "e1", fans) == 200
            c.fire(site, f"Down-{site}")
        wait_for("the local alerts", PATIENCE_S, lambda: len(shown("g1")) == len(shown("g2")) == 4, every=0.5)
        assert list(shown("g1").values()) == [plain] * 4
        assert shown("g2") == {(site, fan): linked if site == "fra1" else plain for site in c.sites for fan in "12"}
        wait_for("the pages", PATIENCE_S,
                 lambda: {row["body"]["commonLabels"]["alertname"] for row in receiver.pages()} >= {"Down-fra1", "Down-ams1"})
    finally:
        c.stop()
        receiver.close()
