"""The stages that measure CPU time and memory per alert on the realistic, varied and log loads. The stage `ingest` in headline.py
measures the uniform load."""
import functools
import os
import sys
import time
from typing import Any

from measure import CONFIG, WORK, Server, note, rss_of

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "loads"))
import generators

GENERATORS = {"realistic": generators.realistic, "varied": generators.varied, "logs": generators.logs}
STARTED_MS = int(time.time() * 1000)
ROWS = [(load, figure, f"{load}: {text}", unit) for load in GENERATORS for figure, text, unit in [
    ("new", "CPU, new", "us/alert"),
    ("again", "CPU, first resend", "us/alert"),
    ("later", "CPU, second resend", "us/alert"),
    ("rss_new", "RSS per alert, after the first post", "bytes"),
    ("rss_again", "RSS per alert, after one resend", "bytes"),
    ("rss_later", "RSS per alert, after two resends", "bytes"),
]]


def config(load: str) -> str:
    """Returns a configuration that sends no notifications during a run. The varied load has 4,000 groups, like the uniform load."""
    text: str = CONFIG % ("12h", 9)
    return text.replace("namespace", "cluster") if load == "varied" else text


@functools.cache
def options(load: str, alerts: int, send: int) -> dict[str, Any]:
    """Returns the options with which loadgen posts every alert once. All programs and rounds receive the same bodies."""
    if load == "uniform":
        return {"alerts": alerts}
    path = os.path.join(WORK, f"{load}-{alerts}-{send}.jsonl")
    with open(path, "w", encoding="utf-8") as f:
        f.writelines(body + "\n" for body in GENERATORS[load](alerts, send, STARTED_MS))
        os.fsync(f)  # Otherwise the kernel would write the file during the measurement.
    return {"bodies": path}


def run(load: str, name: str, program: str, alerts: int) -> None:
    sends = {figure: options(load, alerts, send) for send, figure in enumerate(["new", "again", "later"])}
    server = Server(name, program, "", config=config(load))
    try:
        empty = rss_of(server.pid)
        for figure, send in sends.items():
            note(load, figure, name, server.load("ingest", **send)["cpu_s"] / alerts * 1e6)
            note(load, f"rss_{figure}", name, (rss_of(server.pid) - empty) / alerts)
    finally:
        server.stop()
