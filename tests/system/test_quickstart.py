"""deploy/quickstart: what it must not do to the machine of who tries it. That it runs is `deploy/quickstart --check`'s to show."""
import os
import socket
import subprocess
import sys

import pytest

from cluster import free_port_base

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
