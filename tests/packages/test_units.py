"""Checks that the shipped units are well confined and never give up. test_packages.py tests them under real systemd."""
import os
import shutil
import subprocess
from pathlib import Path

import pytest

DEPLOY = Path(__file__).resolve().parents[2] / "deploy"
TOCSINCTL = Path(os.environ["PROGRAMS"], "tocsinctl").resolve()
SERVICES = {path.name: path for path in sorted(DEPLOY.rglob("*.service"))}
EXPOSURE_MAX = 30  # The report shows this value as 3.0.


@pytest.fixture
def root(tmp_path):
    """Returns a root directory with only the shipped services, so that this machine's own drop-ins do not affect the ratings."""
    units = tmp_path / "root/etc/systemd/system"
    units.mkdir(parents=True)
    for path in SERVICES.values():
        shutil.copy(path, units)
    return tmp_path / "root"


def analyze(root, service):
    command = ["systemd-analyze", "security", "--offline=true", f"--root={root}", f"--threshold={EXPOSURE_MAX}",
               service.replace("@.", "@tocsin-edge.")]
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


def assert_confined(root, service):
    result = analyze(root, service)
    print(result.stdout)
    assert result.returncode == 0, f"the exposure level of {service} must be at most {EXPOSURE_MAX / 10}"
    assert "Overall exposure level" in result.stdout
    assert "ignoring" not in result.stdout.lower(), f"{service} has a setting that systemd does not understand"
    return result.stdout


@pytest.mark.parametrize("service", SERVICES)
def test_each_service_is_confined(root, service):
    assert_confined(root, service)


@pytest.mark.parametrize("service", SERVICES)
def test_each_service_keeps_trying_to_start(service: str) -> None:
    unit, _, settings = SERVICES[service].read_text().partition("\n[Service]\n")
    assert "StartLimitIntervalSec=0" in unit.splitlines()
    assert "Restart=always" in settings.splitlines() or SERVICES[service].with_suffix(".timer").exists()


@pytest.mark.parametrize("socket", sorted(DEPLOY.rglob("*.socket")), ids=lambda path: path.name)
def test_each_socket_outlasts_a_missing_address_and_a_failing_service(socket: Path) -> None:
    assert {"FreeBind=yes", "TriggerLimitIntervalSec=0"} <= set(socket.read_text().splitlines())


def test_renewal_is_confined_with_the_generated_drop_in(root, tmp_path):
    setup, programs = tmp_path / "setup", tmp_path / "bin"
    subprocess.run([TOCSINCTL, "init", setup, "--trust-domain", "example.org", "--global", "g1.example.org",
                    "--site", "fra1=e1.fra1.example.org", "--user", "alice", "--webhook", "http://127.0.0.1:8080/"], check=True)
    programs.mkdir()
    for stub in (setup / "push", programs / "systemctl"):
        stub.write_text("#!/bin/sh\n")
        stub.chmod(0o755)
    subprocess.run([setup / "schedule-renewal"], check=True,
                   env={**os.environ, "DESTDIR": str(root), "PATH": f"{programs}:{os.environ['PATH']}"})
    assert "Service runs as root user" in assert_confined(root, "tocsin-pki-renew.service")


def test_a_service_without_a_sandbox_is_rejected(root):
    (root / "etc/systemd/system/unconfined.service").write_text("[Service]\nUser=tocsin\nExecStart=/bin/true\n")
    result = analyze(root, "unconfined.service")
    assert result.returncode != 0 and "Overall exposure level" in result.stdout
