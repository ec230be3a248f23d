"""Manual incidents while one of the two global nodes runs an earlier release, before its upgrade and after a rollback."""

from pathlib import Path

import pytest
from cluster import Receiver, wait_for
from released import Release
from test_nodes import ALERTMANAGER_YML, GLOBAL_YML, PATIENCE_S, Mixed

REQUEST = {"title": "Water leak", "team": "root", "idempotency_key": "k"}


def test_an_earlier_release_blocks_creation_and_keeps_an_existing_incident_open(tmp_path: Path, release: Release) -> None:
    if release.version != "0.2.0":
        pytest.skip("0.2.0 is the latest release without manual incidents")
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    c.upgraded.add("g1")
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    try:
        c.start_all()
        status, body = c.ask("g1", "/api/v1/incidents", REQUEST)
        assert status == 409 and "global node g2" in body["error"]
        old = c.global_url("g2", credentials=True)
        out = c.tocsinctl("incidents", "create", "A", "--to-team", "root", "--global.url", old, check=False)
        assert "this node cannot create incidents" in out.stderr

        c.change_version("g2")
        for node in c.globals:
            wait_for(f"{node} to see both", PATIENCE_S, lambda n=node: len(c.ask(n, "/api/v2/status")[1]["cluster"]["peers"]) == 2)
        wait_for("the incident to be created", PATIENCE_S, lambda: c.ask("g1", "/api/v1/incidents", REQUEST)[0] == 200)
        incident = f"/api/v1/incidents/{c.incidents('g1')[0]['id']}"
        wait_for("the page at g2", PATIENCE_S, lambda: any(p["accepted"] for p in c.ask("g2", incident)[1].get("pages", [])))

        c.change_version("g2")
        assert c.states("g2") == {"Water leak": "triggered"}
        assert c.ask("g2", f"{incident}/ack", {})[0] in (200, 202)
        wait_for("the acknowledgement at g1", PATIENCE_S, lambda: c.states("g1") == {"Water leak": "acknowledged"})
        wait_for("the resolve to be accepted", PATIENCE_S, lambda: c.ask("g1", f"{incident}/resolve", {})[0] == 200)
        wait_for("the resolve at g2", PATIENCE_S, lambda: c.states("g2") == {"Water leak": "resolved"})
        assert [r["body"]["status"] for r in receiver.pages()].count("firing") == 1
    finally:
        c.stop()
        receiver.close()
