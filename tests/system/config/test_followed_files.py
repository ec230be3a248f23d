"""Files that a running edge reads again: while one can't be taken a metric and tocsinctl say so, and once it is mended neither does."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from cluster import wait_for

from edge import Edge

TOOL = os.path.join(os.environ["PROGRAMS"], "tocsinctl")
GOOD = """\
route: {receiver: team, group_wait: 1h}
receivers: [{name: team, webhook_configs: [{url_file: url}]}]
"""
PLAIN = "route: {receiver: team}\nreceivers: [{name: team}]\n"
LAST = "alertmanager_config_last_reload_successful"


def failing(name: str) -> str:
    return f'tocsin_files_failing{{files="{name}"}}'


def until_failing(edge: Edge, name: str, value: int) -> None:
    wait_for(f"{failing(name)} {value}", 60, lambda: edge.metric(failing(name)) == value)


@pytest.fixture
def edge(tmp_path: Path) -> Iterator[Edge]:
    (tmp_path / "url").write_text("http://127.0.0.1:9/\n")
    (tmp_path / "am.yml").write_text(GOOD.replace("url_file: url", f"url_file: {tmp_path}/url"))
    (tmp_path / "web.yml").write_text("rate_limit: {interval: 1ms, burst: 1000}\n")
    e = Edge(tmp_path, f"--web.config.file={tmp_path}/web.yml").ready()
    yield e
    e.end()


def ask(e: Edge) -> tuple[int, dict[str, dict[str, object]]]:
    r = subprocess.run([TOOL, "config", "files", "-o", "json", "--alertmanager.url", f"http://127.0.0.1:{e.port}"],
                       capture_output=True, text=True, timeout=60, check=False)
    return r.returncode, {f["name"]: f for f in json.loads(r.stdout)}


def test_all_is_in_force(edge: Edge) -> None:
    status, files = ask(edge)
    assert status == 0 and list(files) == ["configuration", "web", "receivers"]
    assert all(f["in_force"] is True for f in files.values())
    assert edge.metric(LAST) == 1


def test_web_configuration(edge: Edge, tmp_path: Path) -> None:
    good = (tmp_path / "web.yml").read_text()
    (tmp_path / "web.yml").write_text("rate_limits: {}\n")
    until_failing(edge, "web", 1)
    assert edge.metric(LAST) == 0
    status, files = ask(edge)
    assert status == 1 and "web.yml:1: " in str(files["web"]["reason"]) and files["web"]["in_force"] is False
    assert edge.ask("POST", "/-/reload")[0] == 500  # the configuration itself is taken
    assert edge.metric(failing("configuration")) == 0 and edge.metric(LAST) == 0

    (tmp_path / "web.yml").write_text(good)
    until_failing(edge, "web", 0)
    assert edge.metric(LAST) == 1 and ask(edge)[0] == 0


def test_configuration(edge: Edge, tmp_path: Path) -> None:
    good = (tmp_path / "am.yml").read_text()
    (tmp_path / "am.yml").write_text("route: {}\n")
    assert edge.ask("POST", "/-/reload")[0] == 500
    status, files = ask(edge)
    assert status == 1 and re.search(r"am\.yml:1: .*receiver", str(files["configuration"]["reason"]))
    assert edge.metric(LAST) == 0
    (tmp_path / "am.yml").write_text(good)
    assert edge.ask("POST", "/-/reload")[0] == 200
    assert ask(edge)[0] == 0 and edge.metric(LAST) == 1


def test_files_of_receivers(edge: Edge, tmp_path: Path) -> None:
    (tmp_path / "url").rename(tmp_path / "away")
    until_failing(edge, "receivers", 1)
    assert f"{tmp_path}/url" in str(ask(edge)[1]["receivers"]["reason"])
    assert edge.metric(LAST) == 1  # notifications fail, the configuration does not
    (tmp_path / "away").rename(tmp_path / "url")
    until_failing(edge, "receivers", 0)


def exchange(folder: Path, version: str, text: str) -> None:
    """As Kubernetes changes a volume: by the link to the folder of all its files."""
    (folder / version).mkdir()
    (folder / version / "am.yml").write_text(text)
    (folder / "new").symlink_to(version)
    (folder / "new").rename(folder / "..data")


def test_auto_reload_takes_what_is_good(tmp_path: Path) -> None:
    exchange(tmp_path, "first", PLAIN)
    (tmp_path / "am.yml").symlink_to("..data/am.yml")
    e = Edge(tmp_path, "--config.auto-reload").ready()
    try:
        exchange(tmp_path, "second", PLAIN.replace("team", "other"))
        wait_for("the new receiver", 60, lambda: '"other"' in e.ask("GET", "/api/v2/receivers")[1])
        exchange(tmp_path, "third", "route: {}\n")
        until_failing(e, "configuration", 1)
        assert '"other"' in e.ask("GET", "/api/v2/receivers")[1]
        exchange(tmp_path, "fourth", PLAIN)
        until_failing(e, "configuration", 0)
        assert '"team"' in e.ask("GET", "/api/v2/receivers")[1]
    finally:
        e.end()
