"""The setup scripts wait for a locked APT. The real apt-get runs with its lists in a temporary directory, and without sources."""
import fcntl
import os
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def test_an_update_waits_for_the_lock_and_says_so(tmp_path):
    (tmp_path / "partial").mkdir()
    options = [f"Dir::State::Lists={tmp_path}", f"Dir::Cache={tmp_path}",
               "Dir::Etc::SourceList=/dev/null", "Dir::Etc::SourceParts=/dev/null"]
    (tmp_path / "apt.conf").write_text('Dir::Etc::Parts "/dev/null";\n')  # Leaves out the host's hooks.
    script = '. deploy/lib/packages.sh; as_root() { "$@"; }; apt_get update "$@"'
    with (tmp_path / "lock").open("w") as lock:
        fcntl.lockf(lock, fcntl.LOCK_EX)
        update = subprocess.Popen(["bash", "-ec", script, "update", *(f"-o{option}" for option in options)], cwd=ROOT, text=True,
                                  stdout=subprocess.PIPE, env=os.environ | {"APT_CONFIG": str(tmp_path / "apt.conf")})
        assert update.stdout.readline() == "Waiting for another program that has locked APT\n"
    assert update.communicate(timeout=120)[0] == ""
    assert update.returncode == 0
