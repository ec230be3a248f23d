"""Runs "tocsinctl backtest", and the servers that it reads from."""
import contextlib
import csv
import datetime
import json
import os
import struct
import subprocess
import urllib.request

import pytest
from alert_rules import prometheus_folder
from cluster import HOST, free_port_base, request, wait_for

long_only = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="needs TOCSIN_LONG=1")
STALE = struct.pack("<Q", 0x7FF0000000000002)
ONE = struct.pack("<d", 1)


def run(*args):
    return subprocess.run([os.environ["TOCSINCTL"], "backtest", *map(str, args)], capture_output=True, text=True, check=False,
                          env=os.environ | {"TZ": "JST-9"}, timeout=600)  # The local time zone must not matter.


def report(*args):
    out = run(*args, "-o", "json", "--list-pages")
    assert out.returncode == 0, out.stderr
    return json.loads(out.stdout)


def error(*args):
    out = run(*args)
    assert (out.returncode, out.stdout) == (1, ""), out
    assert "Sanitizer" not in out.stderr
    return out.stderr


def seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()


class Saved:
    """What a backtest has read. A firing is (start, end, site, labels), with times in seconds from the origin."""

    def __init__(self, folder, origin, *args):
        self.path = folder / "saved.csv"
        self.report = report(*args, "--save", self.path)
        self.assumptions = "\n".join(self.report["assumptions"])
        self.gaps = [(seconds(gap["start"]) - origin, seconds(gap["end"]) - origin) for gap in self.report["gaps"]]
        with self.path.open(newline="", encoding="utf-8") as file:
            self.firings = [(seconds(row["start"]) - origin, seconds(row["end"]) - origin if row["end"] else None, row["site"],
                             json.loads(row["labels"])) for row in csv.DictReader(file) if row["record"] == "firing"]

    def times(self, alertname):
        return [(start, end) for start, end, _, labels in self.firings if labels["alertname"] == alertname]


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def field(number, data):
    return bytes([number << 3 | 2]) + varint(len(data)) + data


class Server(contextlib.AbstractContextManager):
    def __init__(self, folder, argv, listen_flag, ready_path):
        address = f"{HOST}:{free_port_base(1)}"
        self.folder, self.url, self.argv, self.ready_path = folder, f"http://{address}", [*argv, f"{listen_flag}={address}"], ready_path
        self.start()

    def start(self):
        with (self.folder / "server.log").open("ab") as log:
            self.process = subprocess.Popen(self.argv, cwd=self.folder, stdout=log, stderr=log)
        try:
            wait_for("the server", 120, lambda: self.process.poll() is not None or request(self.url + self.ready_path)[0] == 200)
        except TimeoutError:
            self.stop()
            raise
        assert self.process.poll() is None, (self.folder / "server.log").read_text()

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def __exit__(self, *_):
        self.stop()

    def write(self, series):
        """Stores (labels, {second: value}) pairs by remote write, which unlike backfilling can store stale markers."""
        message = b""
        for labels, samples in series:
            parts = [field(1, field(1, name.encode()) + field(2, value.encode())) for name, value in sorted(labels.items())]
            parts += [field(2, b"\x09" + value + b"\x10" + varint(at * 1000)) for at, value in sorted(samples.items())]
            message += field(1, b"".join(parts))
        snappy_literal = varint(len(message)) + b"\xfc" + struct.pack("<I", len(message) - 1) + message
        headers = {"Content-Type": "application/x-protobuf", "Content-Encoding": "snappy"}
        urllib.request.urlopen(urllib.request.Request(self.url + "/api/v1/write", snappy_literal, headers), timeout=120).close()


def prometheus(folder, config, groups, *flags):
    folder.mkdir(exist_ok=True)
    (folder / "rules.yml").write_text(json.dumps({"groups": groups}))
    (folder / "prometheus.yml").write_text(json.dumps(config | {"rule_files": ["rules.yml"]}))
    argv = [f"{prometheus_folder()}/prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data", *flags]
    return Server(folder, argv, "--web.listen-address", "/-/ready")
