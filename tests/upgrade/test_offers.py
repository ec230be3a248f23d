"""What a script, a configuration file or a dashboard was written against is still there: each flag and command, each
configuration that was accepted, each metric with its labels, each field of the API."""

import glob
import json
import os
import re
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import test_examples as manual
from cluster import Cluster, Receiver, free_port_base, request, wait_for
from released import Release

NEW = os.environ["PROGRAMS"]
# The removals since the previous release. The upgrade notes must name each of them. Empty these sets after each release.
REMOVED_COMMANDS = {"downgrade"}
REMOVED_KEYS = {"federation: covers", "federation: standby.repeat"}
GLOBAL_YML = """\
globals: @GLOBALS@
receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager"}]}]
teams: [{name: root, escalation_policy: default, roles: {primary: pager}}]
escalation_policies: [{name: default, steps: [{notify: [{role: primary}], delay: 1h}]}]
"""
ALERTMANAGER_YML = """\
route: {receiver: team, group_by: [alertname], group_wait: 0s, group_interval: 1s}
receivers: [{name: team, webhook_configs: [{url: "@RECEIVER@/team"}]}]
"""


def run(folder: str, program: str, *args: str) -> tuple[int, str]:
    done = subprocess.run([os.path.join(folder, program), *args], capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stdout + done.stderr


# ---- the command line ----


def flags(text: str) -> set[str]:
    return set(re.findall(r"^\s+(?:-\w, +)?(--[a-z][\w.-]*)", text, re.MULTILINE))


@pytest.mark.parametrize("program", ["tocsin-edge", "tocsin-global"])
def test_every_flag_of_the_daemons_is_taken(program: str, release: Release) -> None:
    old, new = (flags(run(folder, program, "--help")[1]) for folder in (release.programs, NEW))
    assert len(old) > 10
    assert old <= new


def test_every_command_has_its_flags(release: Release) -> None:
    listing = run(release.programs, "tocsinctl", "help", "--all")[1]
    commands = re.findall(r"^  ([a-z][a-z-]*(?: [a-z]+)*)(?: [\[A-Z].*)?(?:  .*)?$", listing, re.MULTILINE)
    assert len(commands) > 20 and set(commands) >= REMOVED_COMMANDS
    for command in sorted(set(commands) - REMOVED_COMMANDS):
        old, new = (run(folder, "tocsinctl", *command.split(), "--help") for folder in (release.programs, NEW))
        assert (old[0], new[0]) == (0, 0), command
        assert flags(old[1]) <= flags(new[1]), command


# ---- configuration ----


def keys(programs: str) -> set[str]:
    """Returns the keys in the schemas of tocsin's own files. A key below the top level has the name of its section as a prefix."""
    found = set()
    for kind in "federation", "global", "team":
        schema = json.loads(run(programs, "tocsinctl", "config-schema", kind)[1])
        sections = {"": schema} | {f"{name}.": section for name, section in schema["definitions"].items()}
        found |= {f"{kind}: {prefix}{key}" for prefix, section in sections.items() for key in section.get("properties", {})}
    return found


def test_every_configuration_key_still_exists(release: Release) -> None:
    old = keys(release.programs)
    assert len(old) > 100
    assert old - keys(NEW) == REMOVED_KEYS


def test_the_examples_in_the_released_manual_still_pass(tmp_path: Path, release: Release) -> None:
    """docs_examples checks the examples that have not changed."""
    old, new = ({example.values for example in manual.examples(root)} for root in (Path(release.source), manual.ROOT))
    assert len(old) > 50
    assert run(NEW, "tocsinctl", "pki", "init", "--dir", str(tmp_path / "pki"))[0] == 0
    for number, (name, text) in enumerate(sorted(old - new)):
        (tmp_path / str(number)).mkdir()
        manual.test_example(name, text, tmp_path / "pki", tmp_path / str(number))


def samples(folder: Path, release: Release) -> Iterator[tuple[str, ...]]:
    """Arguments of check-config: the configurations that the released commit has among its tests and in its documentation."""
    for path in glob.glob(f"{release.source}/tests/fuzz/corpus/config/*"):
        parts = Path(path).read_bytes().split(b"\n%%\n")
        (folder / Path(path).name).write_bytes(parts[0])
        yield (f"{folder}/{Path(path).name}",)
        yield ("--global.config", f"{folder}/{Path(path).name}")
    for path in glob.glob(f"{release.source}/docs/operate/*.md"):
        for i, block in enumerate(re.findall(r"^```yaml\n(.*?)^```", Path(path).read_text(), re.MULTILINE | re.DOTALL)):
            (folder / f"{Path(path).stem}-{i}").write_text(block)
            yield (f"{folder}/{Path(path).stem}-{i}",)
            yield ("--global.config", f"{folder}/{Path(path).stem}-{i}")


# The warnings that can make a file fail --strict although a release accepted it. Each describes a wrong result.
WRONG_RESULTS = re.compile("is set to the placeholder <secret>|: template: |uses msteams_configs")


def test_every_configuration_that_was_good_is_good(tmp_path: Path, release: Release) -> None:
    good = [args for args in samples(tmp_path, release) if run(release.programs, "tocsinctl", "check-config", *args)[0] == 0]
    assert len(good) > 5
    for args in good:
        status, said = run(NEW, "tocsinctl", "check-config", *args)
        assert status == 0, (args, said)
        warnings = [line for line in said.splitlines() if line.endswith("(warning)") and not WRONG_RESULTS.search(line)]
        assert not warnings or run(release.programs, "tocsinctl", "check-config", "--strict", *args)[0] != 0, (args, warnings)


def test_the_example_files_still_pass_strict(release: Release) -> None:
    examples = f"{release.source}/deploy/examples"
    status, output = run(NEW, "tocsinctl", "check-config", "--strict", "--federation.config", f"{examples}/federation.yml",
                         "--global.config", f"{examples}/global.yml", f"{examples}/alertmanager.yml")
    assert status == 0, output


def test_the_files_of_a_small_installation_still_pass_strict(tmp_path: Path, release: Release) -> None:
    c = Cluster(tmp_path, release.programs, free_port_base(10), {"fra1": ["e1"]}, ["g1"])
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    files = ["--federation.config", c.path("fra1-e1.yml"), "--global.config", c.path("global.yml"), c.path("alertmanager.yml")]
    for programs in release.programs, NEW:
        status, said = run(programs, "tocsinctl", "check-config", "--strict", *files)
        assert status == 0, said


# ---- what is read from running nodes ----


def families(text: str) -> dict[str, set[str]]:
    """Names of metrics, with the names of their labels."""
    found: dict[str, set[str]] = {}
    for name, labels in re.findall(r"^([a-z]\w*)(?:\{(.*)\})? \S+$", text, re.MULTILINE):
        found.setdefault(name, set()).update(re.findall(r'(?:^|,)(\w+)="', labels))
    return found


def shape(value: object, path: str = "") -> set[str]:
    """Each member with its kind; lists are taken for their first element, and maps of labels for nothing but that."""
    if isinstance(value, dict) and not re.search(r"labels|annotations|config$", path, re.IGNORECASE):
        return {s for key, inner in value.items() for s in shape(inner, f"{path}.{key}")}
    if isinstance(value, list):
        return shape(value[0], path + "[]") if value else set()
    return {f"{path}: {type(value).__name__}"}


Observed = tuple[dict[str, dict[str, set[str]]], dict[str, set[str]]]


def look(folder: Path, programs: str, port_base: int) -> Observed:
    """A site and a global node with an incident: their metrics, and the shapes of their answers."""
    c = Cluster(folder, programs, port_base, {"fra1": ["e1"]}, ["g1"])
    c.federation_extra = "duty: {heartbeat: 1s}\n"
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    try:
        c.start_all()
        edge, now = c.edge_url("fra1", "e1"), time.time()
        body = {"matchers": [{"name": "a", "value": "b", "isRegex": False}], "createdBy": "a", "comment": "b",
                "startsAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now)),
                "endsAt": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now + 3600))}
        assert request(edge + "/api/v2/silences", body)[0] == 200
        assert c.post_alerts("fra1", "e1", [{"labels": {"alertname": "A", "severity": "critical"}, "annotations": {"summary": "s"}}]) == 200
        wait_for("the page and the notification", 90, lambda: len({r["path"] for r in receiver.rows}) == 2)
        incident = c.incidents("g1")[0]["id"]
        assert c.ask("g1", f"/api/v1/incidents/{incident}/ack", {})[0] in (200, 202)
        edge_paths = ["/api/v2/alerts", "/api/v2/alerts/groups", "/api/v2/silences", "/api/v2/receivers", "/api/v2/status"]
        global_paths = ["/api/v1/incidents", f"/api/v1/incidents/{incident}", "/api/v1/sites", "/api/v1/teams", "/api/v2/alerts",
                        "/api/v2/status"]
        shapes = {path: shape(request(edge + path)[1]) for path in edge_paths}
        shapes |= {"global " + path.replace(incident, "ID"): shape(c.ask("g1", path)[1]) for path in global_paths}
        metrics = {"edge": families(request(edge + "/metrics")[1]), "global": families(c.ask("g1", "/metrics")[1])}
        return metrics, shapes
    finally:
        c.stop()
        receiver.close()


def test_every_metric_and_field_is_there(tmp_path: Path, release: Release) -> None:
    base = free_port_base(20)
    with ThreadPoolExecutor() as pool:  # Each version mostly waits for its first paging duty.
        (old_metrics, old_shapes), (new_metrics, new_shapes) = pool.map(
            look, [tmp_path / "old", tmp_path / "new"], [release.programs, NEW], [base, base + 10])
    for daemon, found in old_metrics.items():
        assert len(found) > 50
        assert {name for name in found if name not in new_metrics[daemon]} == set(), daemon
        assert {name for name, labels in found.items() if not labels <= new_metrics[daemon][name]} == set(), daemon
    for path, found_shape in old_shapes.items():
        assert found_shape, path
        assert found_shape <= new_shapes[path], path
