"""The test harness itself must notice failures that leave all pages correct."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

TESTS = Path(__file__).resolve().parents[2]
VIOLATION = re.search(r'"incident",\s+"(.*)"', (TESTS / "../common/core/engine/violation_log.c").read_text())[1]
LOGGING_TEST = """\
import os, pytest

@pytest.fixture(scope=os.environ["SCOPE"])
def daemon(tmp_path_factory):
    log = tmp_path_factory.mktemp("cluster") / "g1.log"
    log.write_text("msg=ready\\n")
    yield
    with log.open("a") as f:
        print(os.environ["LAST_LINE"], file=f)

def test_pages(daemon):
    pass
"""


@pytest.mark.parametrize("lists_messages", [True, False])
@pytest.mark.parametrize(("ending", "passes"), [("exit 0", True), ("exit 1", False), ("kill -KILL $$", False)])
def test_a_timeline_fails_if_the_simulator_crashes_at_its_end(tmp_path, lists_messages, ending, passes):
    timeline = next(path for path in sorted(TESTS.glob("sim/timelines/*.txt")) if "Planted bug" not in (text := path.read_text())
                    and bool(re.search(r"^# +\d+ \S+ sends ", text, re.MULTILINE)) == lists_messages)
    simulator = tmp_path / "sim"
    simulator.write_text(f'#!/bin/sh\n"$PROGRAMS/tests/sim/sim" "$@"\n{ending}\n')
    simulator.chmod(0o755)
    assert (subprocess.run([TESTS / "sim/timelines/check", simulator, timeline], check=False).returncode == 0) == passes


@pytest.mark.parametrize(("scope", "line", "passes"), [
    ("function", "msg=stopped", True),
    ("function", VIOLATION, False),
    ("module", VIOLATION, False),
    ("function", "tocsin-edge: standby.c:1: send_step: Assertion `s->on' failed.", False),
])
def test_a_system_test_fails_if_a_daemon_logs_a_violated_invariant(tmp_path, scope, line, passes):
    shutil.copy(TESTS / "conftest.py", tmp_path)
    (tmp_path / "test_logging.py").write_text(LOGGING_TEST)
    out = subprocess.run([sys.executable, "-m", "pytest", "--disable-plugin-autoload", "--basetemp=inner"], cwd=tmp_path,
                         capture_output=True, text=True, check=False, env=os.environ | {"SCOPE": scope, "LAST_LINE": line})
    shutil.rmtree(tmp_path / "inner")  # Otherwise the log would fail this test too.
    assert (out.returncode == 0) == passes, out.stdout
    assert passes or f"g1.log: {line}" in out.stdout
