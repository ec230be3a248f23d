"""check-config checks every file that it is given, and detects the kind of a file from its keys."""
from __future__ import annotations

import subprocess
from pathlib import Path

import pytest
from test_check_config import EDGE, FEDERATION, GLOBAL, TOOL

FILES = {
    "am": EDGE, "fed": FEDERATION, "global": GLOBAL, "beats": "heartbeats: []\n",
    "web": f"basic_auth_users: {{ann: '$2y$10${'a' * 53}'}}\n",
    "tls": "tls_server_config: {cert_file: node.pem, key_file: node.key}\n",
    "cluster": "tls_server_config: {cert_file: node.pem, key_file: node.key}\ntls_client_config: {}\n",
    "bad-web": "basic_auth_users: {ann: not-a-hash}\n",
    "bad-global": GLOBAL.replace("primary: sre", "primary: nobody"),
    "bad-fed": FEDERATION.replace("receiver: a", "receiver: nobody"),
    "bad-cluster": "tls_client_config: {}\n",
}


@pytest.mark.parametrize("args, status, says", [
    ("--web.config.file=bad-web am", 1, "bad-web:1: "),
    ("--web.config.file=bad-web --global.config=global", 1, "bad-web:1: "),
    ("--web.config.file=bad-web", 1, "bad-web:1: "),
    ("--web.config.file=missing am", 1, "Checking 'missing'  FAILED"),
    ("--web.config.file=web", 0, "Checking 'web'  SUCCESS"),
    ("--web.config.file=bad-web --web.config.file=web", 1, "bad-web:1: "),
    ("--global.config=bad-global --global.config=global", 1, "bad-global:3: "),
    ("--federation.config=bad-fed --federation.config=fed am", 1, "bad-fed:6: "),
    ("--strict tls", 0, "cannot load the certificates"),
    ("--pedantic tls", 1, "node.pem"),
    ("global", 0, " - 1 teams"),
    ("web cluster fed am global", 0, " - site fra1"),
    ("beats am", 0, "Checking 'beats'  SUCCESS"),
    ("am bad-web", 1, "bad-web:1: "),
    ("am bad-fed", 1, "bad-fed:6: "),
    ("bad-global", 1, "bad-global:3: "),
    ("bad-cluster", 1, "tls_server_config is required"),
    ("fed", 0, "also pass the edge's Alertmanager configuration file (note)"),
])
def test_every_named_file_is_checked(tmp_path: Path, args: str, status: int, says: str) -> None:
    for name, text in FILES.items():
        (tmp_path / name).write_text(text)
    done = subprocess.run([TOOL, "check-config", *args.split()], cwd=tmp_path, input="", capture_output=True, text=True,
                          timeout=30, check=False)
    assert done.returncode == status and says in done.stdout + done.stderr, done.stdout + done.stderr


def test_standard_input_is_checked_beside_a_web_file(tmp_path: Path) -> None:
    (tmp_path / "web").write_text(FILES["web"])
    done = subprocess.run([TOOL, "check-config", "--web.config.file=web"], cwd=tmp_path, input="route: {}\n", capture_output=True,
                          text=True, timeout=30, check=False)
    assert done.returncode == 1 and "Checking '/dev/stdin'  FAILED" in done.stdout


def test_amtool_accepts_only_alertmanagers_format(tmp_path: Path) -> None:
    (tmp_path / "amtool").symlink_to(TOOL)
    (tmp_path / "global").write_text(GLOBAL)
    done = subprocess.run([tmp_path / "amtool", "check-config", tmp_path / "global"], capture_output=True, timeout=30, check=False)
    assert done.returncode == 1
