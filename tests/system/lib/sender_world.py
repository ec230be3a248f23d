"""An edge with senders, and the requests that the tests of senders share."""

import contextlib
import hashlib
import json
import os
import subprocess
from pathlib import Path

from cluster import HOST, request

from edge import Edge

ROOT = Path(__file__).resolve().parents[3]
PATIENCE_S = 120
ALERTMANAGER_YML = "route: {receiver: team}\nreceivers: [{name: team}]\n"


def key(name):
    return name.ljust(32, "7")


def key_hash(name):
    return "sha256:" + hashlib.sha256(key(name).encode()).hexdigest()


def sender(name, **settings):
    return {"name": name, "key_hashes": [key_hash(name)], **settings}


def event(action, dedup_key, name="tool", **payload):
    return {"routing_key": key(name), "event_action": action, "dedup_key": dedup_key,
            "payload": {"summary": "Disk full", "source": "db1", "severity": "error", **payload}}


def tocsinctl(*args, stdin=""):
    return subprocess.run([os.environ["TOCSINCTL"], *map(str, args)], input=stdin, capture_output=True, text=True, check=False)


def fetch(*commands):
    """Runs functions of packages.sh, and returns the directory in which they have unpacked Debian's packages."""
    directory = os.path.abspath(os.environ["FETCHED"])
    script = ". deploy/lib/packages.sh" + "".join(f'; {command} "$1"' for command in commands)
    subprocess.run(["bash", "-ec", script, "fetch", directory], check=True, cwd=ROOT)
    return Path(directory)


@contextlib.contextmanager
def running(argv, **options):
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


class SenderEdge(Edge):
    def __init__(self, directory, config, *flags):
        self.file = directory / "heartbeats.yml"
        self.file.write_text(config if isinstance(config, str) else json.dumps(config))
        (directory / "am.yml").write_text(ALERTMANAGER_YML)
        super().__init__(directory, f"--heartbeats.config={self.file}", *flags)

    def __enter__(self):
        self.url = f"http://{HOST}:{self.ready().port}"
        return self

    def __exit__(self, *error):
        assert self.end() == 0, self.log

    def call(self, path, body=None, name="tool", method=None):
        return request(self.url + path, body, method=method, timeout=PATIENCE_S, headers={"Authorization": f"GenieKey {key(name)}"})

    def alerts(self):
        return [alert for alert in self.call("/api/v2/alerts")[1] if "dedup_key" in alert["labels"]]

    def reload(self, config):
        self.file.write_text(json.dumps(config))
        assert self.ask("POST", "/-/reload")[0] == 200
