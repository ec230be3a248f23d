"""Skips the tests with the marker `long`, and reads the daemons' logs in the tests' temporary directories.

A test fails if a daemon has violated an invariant. The report of a failed test includes the logs, because other pytest processes soon
delete its directory."""
import contextlib
import os
import re

import pytest

LOGS_MAX, LINES_MAX = 8, 40
BASE, READ_UP_TO = pytest.StashKey(), pytest.StashKey()
# A daemon always logs its first violation, or aborts if it has sanitizers. Unlike its counter, the log survives a restart.
VIOLATION = re.compile(rb"is in an inconsistent state|: Assertion `.*' failed")


def pytest_runtest_setup(item):
    if item.get_closest_marker("long") and os.environ.get("TOCSIN_LONG") != "1":
        pytest.skip("runs only with TOCSIN_LONG=1")


def new_violations(config):
    """Returns the lines about violations that were logged since the last call."""
    offsets, found = config.stash.setdefault(READ_UP_TO, {}), []
    for directory, _, names in os.walk(config.stash[BASE]):
        for path in (os.path.join(directory, name) for name in names if name.endswith(".log") or name == "log"):
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as log:
                offset = offsets.get(path, 0)
                log.seek(offset if offset <= os.path.getsize(path) else 0)
                found += [f"{path}: {line.decode(errors='replace').strip()}" for line in log if VIOLATION.search(line)]
                offsets[path] = log.tell()
    return found


@pytest.fixture(scope="session", autouse=True)
def remember_base_directory(request, tmp_path_factory):
    request.config.stash[BASE] = tmp_path_factory.getbasetemp()
    yield
    assert not (found := new_violations(request.config)), "\n".join(found)  # Daemons that several tests share have now stopped.


@pytest.fixture(autouse=True)
def require_invariants(request):
    yield
    assert not (found := new_violations(request.config)), "\n".join(found)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if not report.failed or BASE not in item.config.stash:
        return
    logs = {path.resolve() for pattern in ("*/*.log", "*/*/*.log") for path in item.config.stash[BASE].glob(pattern) if path.is_file()}
    for path in sorted(logs, key=lambda log: log.stat().st_mtime)[-LOGS_MAX:]:
        lines = path.read_text(encoding="utf-8", errors="replace").splitlines()[-LINES_MAX:]
        report.sections.append((f"End of {path}", "\n".join(line[:400] for line in lines)))
