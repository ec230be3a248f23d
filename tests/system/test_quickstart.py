"""Tests what a visitor of deploy/quickstart sees and can try, and that the demo leaves other files and ports alone.
`deploy/quickstart --check` tests its paging during failures."""
import os
import re
import shlex
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from alert_rules import prometheus_folder
from cluster import free_port_base, request, wait_for

DEPLOY = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../deploy")


@pytest.mark.parametrize("command", [
    [f"{DEPLOY}/quickstart"],
    [sys.executable, "-B", f"{DEPLOY}/lib/quickstart.py", "show", "--programs", "/nowhere", "--port-base"]], ids=["script", "harness"])
def test_a_folder_with_files_of_somebody_else_is_left_alone(tmp_path, command):
    (tmp_path / "letters").mkdir()
    (tmp_path / "letters" / "one").write_text("mine")
    if command[-1] == "--port-base":
        command = [*command, str(free_port_base(30))]
    run = subprocess.run([*command, "--dir", str(tmp_path)], capture_output=True, text=True, timeout=60)
    assert run.returncode == 1 and str(tmp_path) in run.stderr and "delete" in run.stderr
    assert [p.name for p in tmp_path.iterdir()] == ["letters"] and (tmp_path / "letters" / "one").read_text() == "mine"


def test_a_busy_port_is_reported_before_the_build(tmp_path):
    port = free_port_base(30)
    with socket.create_server(("127.0.0.1", port)):
        run = subprocess.run([f"{DEPLOY}/quickstart", "--dir", str(tmp_path), "--port-base", str(port)],
                             capture_output=True, text=True, timeout=120)
    assert run.returncode == 1 and "already in use" in run.stderr
    assert "Building" not in run.stdout


def run_in_repository(*command: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=f"{DEPLOY}/..", capture_output=True, text=True, timeout=120, check=False)


class RunningDemo:
    def __init__(self, directory: Path) -> None:
        self.directory, self.output, self.port = directory / "demo", directory / "output", free_port_base(30)
        self.directory.mkdir()
        (self.directory / ".tocsin-quickstart").touch()
        (self.directory / "prometheus").symlink_to(Path(prometheus_folder()).parent.parent)
        with self.output.open("w") as output:
            self.process = subprocess.Popen(
                [sys.executable, "-B", f"{DEPLOY}/lib/quickstart.py", "show", "--dir", str(self.directory), "--port-base", str(self.port),
                 "--programs", os.path.abspath(os.environ["PROGRAMS"])], cwd=f"{DEPLOY}/..", stdout=output, stderr=output)

    def wait_for_output(self, text: str) -> None:
        wait_for(text, 120, lambda: text in self.output.read_text() or self.process.poll() is not None)
        assert text in self.output.read_text()

    def get(self, path: str) -> Any:
        status, body = request(f"http://127.0.0.1:{self.port}{path}", user="demo:demo")
        assert status == 200, body
        return body

    def follow_suggestion(self, text: str) -> None:
        """Runs the suggested command that contains `text`, exactly as it is printed."""
        command, = re.findall(rf"^  \w.*?  +(\S.*{text}.*)$", self.output.read_text(), re.MULTILINE)
        run = run_in_repository(*shlex.split(command))
        assert run.returncode == 0, run.stderr

    def incident(self, title: str) -> Any:
        return next((i for i in self.get("/api/v1/incidents")["incidents"] if i["title"] == title), None)

    def edge_url(self, site: str) -> str:
        return str(next(s for s in self.get("/api/v1/sites?local=true")["sites"] if s["site"] == site)["streams"][0]["url"])


@pytest.fixture(scope="module")
def demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RunningDemo]:
    """The tests share one demo, and the last one stops it."""
    running = RunningDemo(tmp_path_factory.mktemp("quickstart"))
    try:
        running.wait_for_output("Things to try")
        yield running
    finally:
        running.process.terminate()
        running.process.wait()


def test_the_visitor_is_on_call_and_can_acknowledge(demo: RunningDemo) -> None:
    assert demo.get("/api/v1/me")["is_user"]
    assert [(s["schedule"], "until" in s) for s in demo.get("/api/v1/shifts")["shifts"] if s["current"]] == [("storage", True)]
    demo.wait_for_output("Paged you (demo) for DiskFull")
    demo.follow_suggestion("incidents ack")
    assert demo.incident("DiskFull")["state"] == "acknowledged"


def test_healthy_sites_are_current(demo: RunningDemo) -> None:
    """An edge with a new database would stay unsettled for 6 minutes."""
    def states() -> dict[str, str]:
        return {s["site"]: s["local"]["state"] for s in demo.get("/api/v1/sites?local=true")["sites"]}
    wait_for("current local alerts", 60, lambda: states() == {"ams1": "current", "fra1": "current", "lon1": "current"})


def test_warnings_are_shared_and_one_is_silenced(demo: RunningDemo) -> None:
    def counts() -> list[tuple[int, int]]:
        return sorted((s["alerts"]["warning"], s["alerts"]["suppressed"]) for s in demo.get("/api/v1/sites?local=true")["sites"])
    wait_for("the warnings", 60, lambda: counts() == [(2, 0), (2, 0), (2, 1)])
    silences = run_in_repository(str(demo.directory / "tocsinctl"), "sites", "silences").stdout
    assert "bob" in silences and "A replacement disk is ordered" in silences


@pytest.mark.parametrize("site", ["ams1", "fra1", "lon1"])
def test_each_warning_links_to_its_runbook(demo: RunningDemo, site: str) -> None:
    warnings = [a for a in request(f"{demo.edge_url(site)}/api/v2/alerts")[1] if a["labels"]["severity"] == "warning"]
    assert warnings
    for alert in warnings:
        status, text = request(alert["annotations"]["runbook_url"])
        assert status == 200 and alert["labels"]["alertname"] in text


def test_an_alert_from_a_disconnected_site_arrives_after_it_reconnects(demo: RunningDemo) -> None:
    metrics = f"{demo.edge_url('ams1')}/metrics"
    demo.follow_suggestion("--cut")
    demo.follow_suggestion("--fire")
    wait_for("ams1 to lose both global nodes", 60,
             lambda: re.findall(r"^tocsin_uplink_reachable\S* (\d)", request(metrics)[1], re.MULTILINE) == ["0", "0"])
    assert demo.incident("CacheDown") is None
    demo.follow_suggestion("--reconnect")
    assert wait_for("the incident", 60, lambda: demo.incident("CacheDown"))["affected_sites"] == ["ams1"]
    demo.follow_suggestion("--resolve")
    wait_for("the incident to resolve", 60, lambda: demo.incident("CacheDown")["state"] == "resolved")


def test_an_unknown_site_is_rejected(demo: RunningDemo) -> None:
    run = run_in_repository("deploy/quickstart", "--cut", "nyc1", "--dir", str(demo.directory))
    assert run.returncode == 1 and "use one of ams1, fra1, lon1" in run.stderr


def test_down_releases_all_ports(demo: RunningDemo) -> None:
    demo.follow_suggestion("--down")
    demo.process.wait(timeout=60)
    for port in range(demo.port, demo.port + 30):
        socket.create_server(("127.0.0.1", port)).close()
    run = run_in_repository("deploy/quickstart", "--cut", "ams1", "--dir", str(demo.directory))
    assert run.returncode == 1 and "no demo is running" in run.stderr


def test_an_action_requires_a_site() -> None:
    run = run_in_repository("deploy/quickstart", "--cut")
    assert run.returncode == 2 and "requires a site" in run.stderr
