"""Runs Debian's nginx in front of the daemons, with the examples from deploy/examples/nginx. The package is unpacked into $FETCHED
instead of being installed."""
from __future__ import annotations

import os
import socket
import subprocess
from pathlib import Path

from cluster import HOST, wait_for

ROOT = Path(__file__).resolve().parents[3]


def fetch() -> str:
    folder = os.path.abspath(os.environ["FETCHED"])
    os.makedirs(folder, exist_ok=True)
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_package nginx "$1"', "fetch", folder], check=True, cwd=ROOT)
    return os.path.join(folder, "nginx/usr/sbin/nginx")


def example(name: str, **words: str) -> str:
    """Returns the example file with the given replacements."""
    text = (ROOT / "deploy/examples/nginx" / name).read_text()
    for old, new in words.items():
        assert old in text, old
        text = text.replace(old, new)
    return text


class Nginx:
    """One process, all of whose files are below the folder; http has what stands in nginx' `http` block."""

    def __init__(self, folder: Path, port: int, http: str) -> None:
        folder.mkdir(exist_ok=True)
        temporary = "".join(f"{kind}_temp_path {folder}/{kind};\n" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (folder / "nginx.conf").write_text(
            f"daemon off;\nmaster_process off;\npid {folder}/pid;\nerror_log {folder}/error.log;\nevents {{}}\n"
            f"http {{\naccess_log {folder}/access.log;\n{temporary}{http}}}\n")
        self.process = subprocess.Popen([fetch(), "-p", str(folder), "-e", f"{folder}/error.log", "-c", f"{folder}/nginx.conf"],
                                        stderr=subprocess.DEVNULL)
        self.port, self.folder = port, folder
        wait_for("nginx to listen", 60, self.listens)

    def listens(self) -> bool:
        assert self.process.poll() is None, (self.folder / "error.log").read_text()
        with socket.socket() as s:
            return s.connect_ex((HOST, self.port)) == 0

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()
