"""Runs one site and a global tier in which every critical alert opens its own incident."""
import contextlib
import os
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from measure import WORK, loadgen

# isort: split
from cluster import Cluster, free_port_base, wait_for  # Importing measure adds this module's directory to the search path.

GLOBAL_CONFIG = """receivers: [{name: pager, webhook_configs: [{url: "@RECEIVER@/pager", send_resolved: false}]}]
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
rules: [{name: each, by: [team]}]
teams: [{name: root, escalation_policy: sre, roles: {primary: pager}}]
escalation_policies: [{name: sre, steps: [{notify: [{role: primary}], delay: 2h}]}]
"""
EDGE_CONFIG = "route: {receiver: chat, group_by: [team]}\nreceivers: [{name: chat}]\n"
SITE = "fra1"
PATIENCE_S = 900


def edges_of(c: Cluster) -> list[str]:
    return [f"{SITE}/{edge}" for edge in c.sites[SITE]]


@contextlib.contextmanager
def running_site(name: str, programs: str, nodes: int, edges: int) -> Iterator[Cluster]:
    """Starts the nodes with empty databases, and waits until a global node has paging duty."""
    directory = os.path.join(WORK, name)
    shutil.rmtree(directory, ignore_errors=True)
    c = Cluster(directory, programs, free_port_base(40), {SITE: [f"e{i + 1}" for i in range(edges)]}, [f"g{i + 1}" for i in range(nodes)])
    c.mesh = edges > 1
    try:
        c.make_pki()
        for node in c.globals:  # Connect directly, because a proxy would use more CPU time than the nodes.
            c.ports[f"{SITE}>{node}"] = c.port(f"{node}/federation")
        c.write_configs(GLOBAL_CONFIG, EDGE_CONFIG)
        for node in c.globals:
            c.start_global(node)
        for edge in c.sites[SITE]:
            c.start_edge(SITE, edge)
        for node in c.processes:
            c.wait_ready(node)
        wait_for("paging duty", 90, lambda: c.duty_holder(SITE))
        yield c
    finally:
        c.stop()


def send_storm(c: Cluster, incidents: int) -> dict[str, float]:
    """Sends the same alerts to every edge, waits for all pages, and returns the load generator's timings."""
    first, *others = edges_of(c)
    load = {"alerts": incidents, "teams": incidents, "critical_permille": 1000, "connections": 1, "batch": 500}
    with ThreadPoolExecutor() as pool:
        senders = [pool.submit(loadgen, "ingest", port=c.port(edge), **load) for edge in others]
        timings = loadgen("messages", port=c.port(first), sink_port=c.port("receiver"), **load)
        for sender in senders:
            sender.result()
    return timings


def io_counters(pid: int) -> dict[str, int]:
    """Returns the kernel's I/O counters for a process. `wchar` counts the bytes passed to write calls for files and sockets, and
    `write_bytes` counts the whole pages of files that those calls have modified."""
    with open(f"/proc/{pid}/io", encoding="utf-8") as f:
        return {name: int(value) for name, value in (line.split(":") for line in f)}
