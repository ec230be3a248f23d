"""Up to 10,000 incidents for each of two people: the number of messages stays the same, and CPU time and memory grow linearly, also
for the one reply that acknowledges them all. Runs only with TOCSIN_LONG=1. Run pytest with -s to see the results."""
from __future__ import annotations

import os
import re
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import phones
import pytest
from cluster import wait_for
from phones import Page, names
from test_digests import LONG, QUICK, SITE, GlobalTier, Standby, Storm

SIZES = (2500, 5000, 10000)
# Linear growth at most quadruples the cost from the smallest size to the largest, and quadratic growth multiplies it by 16.
GROWTH_MAX = 6
CPU_NOISE_S = 0.1
SETTLE_S = 10  # How long the measurement continues after the acknowledgements, to include their follow-ups and database writes.


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_rss_mib(pid: int) -> float:
    return int(re.findall(r"VmHWM:\s+(\d+) kB", Path(f"/proc/{pid}/status").read_text())[0]) / 1024


class TwoGlobalNodes(GlobalTier):
    """The digest is acknowledged at the node that does not have paging duty."""

    global_nodes = ("g1", "g2")

    def global_config(self) -> dict[str, Any]:
        nodes = [{"name": name, "url": self.cluster.global_url(name)} for name in self.global_nodes]
        return super().global_config() | {"globals": nodes, "cluster": {"secret_file": "cluster.key"}}

    def start(self) -> None:
        super().start()
        self.url = self.cluster.global_url("g2" if self.cluster.duty_holder(SITE) == "g1" else "g1")


def acknowledge(storm: Storm, digest: Page) -> None:
    count = len(digest.services)
    if isinstance(storm, Standby):
        assert phones.acknowledge_by_link(digest)["acknowledged"] == count
    elif isinstance(storm, TwoGlobalNodes):
        assert storm.tocsinctl("digest", "ack", digest.id).startswith(f"{count} acknowledged, ")
    else:
        assert f"Acknowledged {count} incidents." in phones.reply(digest, phones.code_of(digest))


def count_triggered(storm: Storm, node: str) -> int:
    status, body = phones.ask(f"{storm.cluster.url(node)}/api/v1/incidents?state=triggered&limit=10")
    assert status == 200, node
    return body["matching"]


def measure(storm: Storm, size: int) -> dict[str, float]:
    services = names("storm", size)
    try:
        storm.start()
        processes = {name: process.pid for name, process in storm.cluster.processes.items()}
        if isinstance(storm, Standby):
            storm.cluster.cut(SITE)
            wait_for("standby", 90, lambda: phones.metric(storm.url, "tocsin_standby_active"), every=0.5)
            del processes["g1"]
        storm.fire(services[:1])
        storm.wait_until_covered(services[:1])
        storm.fire(services[1:])
        storm.wait_until_covered(services)
        paging_s = {name: cpu_seconds(pid) for name, pid in processes.items()}

        acknowledge(storm, storm.digest("ann", "sms"))
        for name in processes.keys() & storm.global_nodes:
            wait_for(f"the acknowledgements at {name}", 120, lambda name=name: count_triggered(storm, name) == 0, every=2)
        time.sleep(SETTLE_S)
        is_page = [sent["status"] == "firing" for sent in storm.phones.twilio.said()]
        ret: dict[str, float] = {"pages": is_page.count(True), "follow-ups": is_page.count(False)}
        for name, pid in processes.items():
            ret |= {f"{name} CPU s for paging": paging_s[name], f"{name} CPU s for the acknowledgement": cpu_seconds(pid) - paging_s[name],
                    f"{name} peak RSS MiB": peak_rss_mib(pid)}
        return ret
    finally:
        storm.close()


@pytest.mark.skipif(not LONG, reason="set TOCSIN_LONG=1")
@pytest.mark.parametrize("tier", [GlobalTier, TwoGlobalNodes, Standby])
def test_the_cost_of_a_storm_is_linear(tmp_path: Path, tier: type[Storm]) -> None:
    storms = [tier(tmp_path / str(size), QUICK) for size in SIZES]
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(measure, storms, SIZES))
    print(f"\n{tier.__name__:45}", *(f"{size:8}" for size in SIZES))
    for name in results[0]:
        print(f"{name:45}", *(f"{result[name]:8.2f}" for result in results))
    # Each person gets two pages by each contact method, and at most one follow-up. An edge tracks only its newest pages for follow-ups.
    assert all(result["pages"] == 8 and result["follow-ups"] <= 2 for result in results)
    assert all(results[-1][name] <= GROWTH_MAX * (results[0][name] + CPU_NOISE_S) for name in results[0])
