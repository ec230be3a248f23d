"""Runs the commands of docs/get-started.md exactly as printed, and compares their output with the printed output."""

import os
import re
import subprocess
import sys
from pathlib import Path

from cluster import wait_for
from tutorial import TUTORIAL, normalized


def follow_tutorial(directory):
    env = {"PATH": f"{os.environ['PROGRAMS']}:{os.environ['PATH']}", "HOME": directory}

    def run(command):
        done = subprocess.run(["sh", "-ec", command], cwd=directory, env=env, capture_output=True, text=True, timeout=120, check=False)
        assert (done.returncode, done.stderr) == (0, ""), (command, done)
        return normalized(done.stdout)

    steps = re.findall(r"^```console\n\$ ([^\n]*)\n(.*?)^```", TUTORIAL, re.MULTILINE | re.DOTALL)
    assert len(steps) == TUTORIAL.count("\n$ ") == 5
    try:
        for command, output in steps:
            if command.startswith("cat "):  # A reader is slower than the page, but this test is not.
                wait_for("the page", 60, lambda command=command: "?i=LINK" in run(command))
            assert run(command) == normalized(output), command
        assert run("demo/tocsinctl incidents list --state acknowledged").count("TestPage") == 1
        block = re.search(r"# prometheus.yml\n(.*?)```", TUTORIAL, re.DOTALL).group(1)
        assert Path(directory, "demo/prometheus.dc1.yml").read_text().endswith(block)
        logs = [path.read_text() for path in Path(directory).rglob("log")]  # The last command deletes them.
        assert len(logs) >= 2 and not any("inconsistent state" in log for log in logs), logs
    finally:
        stopped = run(re.search(r"## Clean up\n\n```sh\n(.*?)```", TUTORIAL, re.DOTALL).group(1))
    assert stopped.count("Stopped") == 3
    assert os.listdir(directory) == []


def test_five_commands_lead_to_an_acknowledged_page(tmp_path):
    """The tutorial uses the standard ports, so it runs in its own network namespace where the system allows one."""
    command = [sys.executable, "-B", __file__, str(tmp_path)]
    unshare = ["unshare", "--net"] if os.geteuid() == 0 else ["unshare", "--net", "--map-root-user"]
    if subprocess.run([*unshare, "ip", "link", "set", "lo", "up"], capture_output=True, check=False).returncode == 0:
        command = [*unshare, "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *command]
    subprocess.run(command, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}, check=True)


if __name__ == "__main__":
    follow_tutorial(sys.argv[1])
