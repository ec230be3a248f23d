"""Runs check-config on every configuration example in the manual and in deploy/examples.

The first line of each YAML block is a comment that names its file. A block can be a part of that file, so it is merged into the file
in base/ first. The certificates, secrets and templates that it names are created. A team.yml or users.yml block is
checked as part of the global.yml in base/."""

import os
import re
import shutil
import subprocess
import textwrap
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[2]
BASE = Path(__file__).parent / "base"
TOCSINCTL = os.environ["TOCSINCTL"]
# compat_chart renders the Helm values.
OTHER_PROGRAMS = {"watchdog.rules.yml", "prometheus.yml", "values.yaml", "Kubernetes manifest"}
NEEDS_ALERTMANAGER_YML = {"federation.yml", "heartbeats.yml"}
OWN_FILES = NEEDS_ALERTMANAGER_YML | {"global.yml", "alertmanager.yml", "web.yml", "cluster-tls.yml", "route-tests.yml", "tocsinctl.yml",
                                      "scenarios.yml", "team.yml", "users.yml"}


def examples(root=ROOT):
    for document in [root / "README.md", *sorted((root / "docs").rglob("*.md"))]:
        text = document.read_text()
        for block in re.finditer(r"^ *```ya?ml\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL):
            body = textwrap.dedent(block[1])
            line = text.count("\n", 0, block.start()) + 1
            yield pytest.param(body.split("\n")[0].removeprefix("# "), body, id=f"{document.relative_to(root)}:{line}")
    for path in sorted((root / "deploy/examples").glob("*.yml")):
        yield pytest.param(path.name, path.read_text(), id=str(path.relative_to(root)))


def tocsinctl(*args, **options):
    return subprocess.run([TOCSINCTL, *args], capture_output=True, text=True, check=False, **options)


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    directory = tmp_path_factory.mktemp("examples") / "pki"
    assert tocsinctl("pki", "init", "--dir", directory).returncode == 0
    return directory


def merge(base, part):
    if isinstance(base, dict) and isinstance(part, dict):
        return base | {key: merge(base.get(key), value) for key, value in part.items()}
    if isinstance(base, list) and isinstance(part, list) and all(isinstance(item, dict) and "name" in item for item in base + part):
        names = {item["name"] for item in part}
        return [item for item in base if item["name"] not in names] + part
    return part


def create_files(node, directory, pki):
    """Creates each file that the node names, and points the node to it."""
    sources = {"cert_file": directory / "node.pem", "key_file": directory / "node.key", "crl_file": pki / "ca.crl",
               "ca_file": pki / "ca.pem", "client_ca_file": pki / "ca.pem"}
    for key, value in node.items() if isinstance(node, dict) else enumerate(node) if isinstance(node, list) else []:
        if key in sources:
            node[key] = str(sources[key])
        elif str(key).endswith("_file") and isinstance(value, str):
            node[key] = str(directory / key)
            (directory / key).write_text("host=db.example.org" if key == "dsn_file" else "https://secret.example.org/0123456789abcdef")
        elif key == "templates":
            node[key] = []
        else:
            create_files(value, directory, pki)


class TextDates(yaml.SafeLoader):
    """Keeps dates and times such as 09:00 as text, as tocsin does."""


TextDates.add_constructor("tag:yaml.org,2002:timestamp", TextDates.construct_scalar)
TextDates.add_constructor("tag:yaml.org,2002:int",
                          lambda loader, node: node.value if ":" in node.value else loader.construct_yaml_int(node))


def create_team_files(config, directory):
    """Creates a minimal file for each team that the configuration delegates."""
    for team in config.get("teams", []):
        if "delegate" in team:
            (directory / team["delegate"]).parent.mkdir(parents=True, exist_ok=True)
            (directory / team["delegate"]).write_text(f"team: {team['name']}\nescalation_policy: default\n")


def check_below_global(name, config, directory):
    """Checks a team file or user file together with a global.yml that refers to it."""
    root = yaml.load((BASE / "global.yml").read_text(), TextDates)
    own_users = {user["name"] for user in config.get("users", [])}
    root["users"] = [user for user in root["users"] if user["name"] not in own_users]
    if name == "team.yml":
        config = {"team": "storage", "escalation_policy": "default"} | config
        root["teams"].append({"name": config["team"], "owns": [f'team="{config["team"]}"'], "delegate": "own/team.yml"})
    else:
        root["user_files"] = ["own/users.yml"]
    (directory / "own").mkdir()
    create_team_files(config, directory / "own")
    (directory / "own" / name).write_text(yaml.safe_dump(config, sort_keys=False))
    (directory / "global.yml").write_text(yaml.safe_dump(root, sort_keys=False))
    return tocsinctl("check-config", "global.yml", cwd=directory)


@pytest.mark.parametrize(("name", "text"), list(examples()))
def test_example(name, text, pki, tmp_path):
    assert name in OWN_FILES | OTHER_PROGRAMS, "the first line must be a comment that names the file"
    if name in OTHER_PROGRAMS:
        assert all(yaml.safe_load_all(text))
        return
    config = yaml.load(text.replace("$2y$10$…", "$2y$10$" + "e" * 53), TextDates)
    if name in ("team.yml", "users.yml"):
        done = check_below_global(name, config, tmp_path)
        assert done.returncode == 0 and f"own/{name}" in done.stdout, done.stdout + done.stderr
        return
    if (BASE / name).exists():
        config = merge(yaml.load((BASE / name).read_text(), TextDates), config)
    site = config["site"] if name == "federation.yml" else "fra1"
    assert tocsinctl("pki", "issue", "site", f"{site}/e1", "--dir", pki, "--out", tmp_path / "node").returncode == 0
    create_files(config, tmp_path, pki)
    if name == "global.yml":
        create_team_files(config, tmp_path)
    (tmp_path / name).write_text(yaml.safe_dump(config, sort_keys=False))
    others = [shutil.copy(BASE / "alertmanager.yml", tmp_path)] if name in NEEDS_ALERTMANAGER_YML else []
    done = tocsinctl("check-config", name, *others, cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr


# ---- the example repository ----

@pytest.fixture
def repository(tmp_path):
    directory = shutil.copytree(ROOT / "deploy/examples/config-repository", tmp_path / "repository")
    for command in (["init"], ["add", "."], ["-c", "user.name=alice", "-c", "user.email=alice@example.org", "commit", "-m", "Start"]):
        subprocess.run(["git", *command], cwd=directory, capture_output=True, check=True)
    return directory


def run_ci(repository, old="", new=""):
    """Edits the storage team's file, and runs the CI script."""
    file = repository / "teams/storage/team.yml"
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))
    environment = os.environ | {"PATH": f"{Path(TOCSINCTL).resolve().parent}:{os.environ['PATH']}"}
    return subprocess.run(["ci/check", "HEAD"], cwd=repository, env=environment, capture_output=True, text=True, check=False)


def test_the_repository_passes_its_checks(repository):
    done = run_ci(repository)
    assert done.returncode == 0, done.stderr
    assert done.stderr.count("scenario passed") == len(list(repository.rglob("scenarios.yml")))


def test_ci_prints_the_plan_for_a_team_file(repository):
    done = run_ci(repository, "[bob, carol, dave]\n        start", "[bob, dave, carol]\n        start")
    assert done.returncode == 0 and "storage-oncall" in done.stdout, done.stdout + done.stderr


@pytest.mark.parametrize(("users", "error"), [("[bob, carl]", 'undefined user "carl"'), ("[carol, bob]", "1 scenario failed")])
def test_ci_fails_for_an_invalid_file_or_a_failed_scenario(repository, users, error):
    done = run_ci(repository, "users: [bob, carol, dave]", f"users: {users}")
    assert done.returncode != 0 and error in done.stderr, done.stderr


def test_each_team_has_a_code_owner(repository):
    owned = re.findall(r"^/(\S+)/ ", (repository / ".github/CODEOWNERS").read_text(), re.MULTILINE)
    assert owned == sorted(str(file.parent.relative_to(repository)) for file in repository.rglob("team.yml"))


def test_the_workflow_runs_the_ci_script(repository):
    workflow = yaml.safe_load((repository / ".github/workflows/tocsin.yml").read_text())
    assert any(step.get("run", "").startswith("ci/check ") for step in workflow["jobs"]["check"]["steps"])


def test_the_kubernetes_examples_are_up_to_date():
    subprocess.run([ROOT / "deploy/kubernetes/make-examples", TOCSINCTL, "--check"], check=True)
