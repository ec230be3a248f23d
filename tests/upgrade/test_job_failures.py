"""A job reports a failure while one of the two global nodes runs an earlier release."""

from pathlib import Path

import pytest
from cluster import Receiver, wait_for
from released import Release
from test_nodes import ALERTMANAGER_YML, GLOBAL_YML, PATIENCE_S, Mixed

JOBS = [f"job{n}" for n in range(8)]  # Enough jobs for each node to be the preferred paging node of some incidents.


def test_an_earlier_release_neither_records_a_failure_as_a_success_nor_loses_its_page(tmp_path: Path, release: Release) -> None:
    if release.version != "0.2.0":
        pytest.skip("only 0.2.0 has heartbeat monitors that cannot report failures")
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))

    def states(node: str) -> set[str]:
        return {monitor["state"] for monitor in c.ask(node, "/api/v1/heartbeats")[1]["heartbeats"]}

    def paged() -> list[str]:
        return sorted(r["body"]["commonLabels"]["name"] for r in receiver.rows
                      if r["body"]["status"] == "firing" and r["body"]["commonLabels"]["alertname"] == "TocsinJobFailed")

    c.upgraded.add("g1")
    c.make_pki()
    c.write_configs(GLOBAL_YML + "heartbeats:\n" + "".join(f"- {{name: {job}, every: 1h}}\n" for job in JOBS), ALERTMANAGER_YML)
    try:
        c.start_all()
        for job in JOBS:
            assert c.ask("g2", f"/api/v1/heartbeats/{job}/fail", {})[0] == 404
            assert c.ask("g1", f"/api/v1/heartbeats/{job}/fail", {})[0] == 200
        wait_for("a page for each job", PATIENCE_S, lambda: len(paged()) >= len(JOBS))
        assert (states("g1"), states("g2")) == ({"failed"}, {"waiting"})
        c.change_version("g2")
        wait_for("the failures on the upgraded node", PATIENCE_S, lambda: states("g2") == {"failed"})
        for job in JOBS:
            assert c.ask("g2", f"/api/v1/heartbeats/{job}", {})[0] == 200
        wait_for("the incidents to resolve", PATIENCE_S, lambda: {c.states("g1")[f"TocsinJobFailed {job}"] for job in JOBS} == {"resolved"})
        assert paged() == JOBS
    finally:
        c.stop()
        receiver.close()
