"""Adds the daemons' logs to the report of a failed test, because other pytest processes soon delete its directory."""
import pytest

LOGS_MAX, LINES_MAX = 8, 40
BASE = pytest.StashKey()


@pytest.fixture(scope="session", autouse=True)
def remember_base_directory(request, tmp_path_factory):
    request.config.stash[BASE] = tmp_path_factory.getbasetemp()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if not report.failed or BASE not in item.config.stash:
        return
    logs = {path.resolve() for pattern in ("*/*.log", "*/*/*.log") for path in item.config.stash[BASE].glob(pattern) if path.is_file()}
    for path in sorted(logs, key=lambda log: log.stat().st_mtime)[-LOGS_MAX:]:
        lines = path.read_text(encoding="utf-8", errors="replace").splitlines()[-LINES_MAX:]
        report.sections.append((f"End of {path}", "\n".join(line[:400] for line in lines)))
