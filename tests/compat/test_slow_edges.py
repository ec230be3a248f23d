"""Debian's Prometheus sends to two edges, of which one or both have a slow clock. Every return of an acknowledged alert pages as it
does with equal clocks (M1). Each case has a site of its own, and all run at the same time.

TOCSIN_LONG=1 adds larger offsets, a second return, and Debian's vmalert, whose firing alerts end only 40 seconds ahead."""
import json
import os
import subprocess
import time
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

import pytest
from test_prometheus_pair import ACKED, ALERTMANAGER_YML, EDGES, GLOBAL_YML, HOST, PATIENCE_S, ROOT, Site, Target, one_each, wait_for

LONG = os.environ.get("TOCSIN_LONG") == "1"
CASES = [(0, 0), *((first * behind, behind) for behind in ([8, 20, 45] if LONG else [8]) for first in (0, 1))]
RETURNING = set(sorted(ACKED)[::2])
# The gap exceeds the 15 seconds that end a firing, and is shorter than the largest offset.
GAP_SCRAPES = 26


class SlowSite(Site):
    def __init__(self, directory, program, behind_s):
        super().__init__(directory, program)
        self.behind_s = {f"fra1/{edge}": seconds for edge, seconds in zip(EDGES, behind_s, strict=True)}
        self.globals = self.globals[:1]

    def start(self, name, argv):
        usual = self.environment
        if self.behind_s.get(name):
            self.environment = usual | {"LD_PRELOAD": os.environ["CLOCK_SHIFT"], "CLOCK_SHIFT_SECONDS": str(-self.behind_s[name]),
                                        "ASAN_OPTIONS": "verify_asan_link_order=0"}
        super().start(name, argv)
        self.environment = usual

    def start_sender(self):
        self.start_replicas(for_s=0, resend_s=60)

    def wait_for_scrapes(self, count):
        want = self.target.scrapes + count
        wait_for(f"{count} scrapes", PATIENCE_S, lambda: self.target.scrapes >= want)

    def wait_for_gap(self):
        self.wait_for_scrapes(GAP_SCRAPES)

    def fire_and_acknowledge(self, names, earlier):
        self.target.problems = ACKED
        self.wait_for_messages(earlier + one_each("firing", names))
        for name in names:
            self.act(name, "ack", {})
        return earlier + one_each("firing", names)

    def tell_story(self):
        """Half of the alerts recover and return, and the rest keep firing. Returns the pages and the expected pages."""
        self.make_pki()
        self.write_configs(GLOBAL_YML.replace("reopen_window: 10m", "reopen_window: 2m") + "group_wait: 0s\n", ALERTMANAGER_YML)
        self.start_all()
        self.start_sender()
        expected = self.fire_and_acknowledge(ACKED, one_each("firing", []))
        self.target.problems = ACKED - RETURNING
        self.wait_for_gap()
        expected = self.fire_and_acknowledge(RETURNING, expected)
        if LONG:
            resolved = one_each("resolved", RETURNING) + self.messages()
            self.target.problems = ACKED - RETURNING
            wait_for("the resolved notifications", 4 * PATIENCE_S, lambda: self.messages() >= resolved)
            expected = self.fire_and_acknowledge(RETURNING, expected)
        messages = self.messages()
        assert not any(messages[name, "resolved"] for name in ACKED - RETURNING)
        return {key: count for key, count in messages.items() if key[1] == "firing"}, dict(expected)

    def run(self):
        try:
            return self.tell_story()
        finally:
            self.stop()
            self.receiver.close()
            self.target.shutdown()


class Queries(Target.Handler):
    """Answers vmalert's query, which is the name of an alert."""

    def do_POST(self):
        name = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)["query"][0]
        self.server.scrapes += name == min(ACKED)
        result = [{"metric": {}, "value": [time.time(), "1"]}] if name in self.server.problems else []
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}}).encode())


class VmalertSite(SlowSite):
    def start_sender(self):
        self.target.RequestHandlerClass = Queries
        self.write("rules.yml", json.dumps({"groups": [{"name": "hosts", "rules": [
            {"alert": name, "expr": name, "labels": {"severity": "critical"}} for name in sorted(ACKED)]}]}))
        self.start("vmalert", [self.prometheus, "-rule=rules.yml", f"-datasource.url=http://{HOST}:{self.target.server_port}",
                               f"-httpListenAddr={HOST}:0", "-evaluationInterval=10s", "-external.url=http://vmalert.example.org",
                               *(f"-notifier.url={self.edge_url('fra1', edge)}" for edge in EDGES)])

    def wait_for_gap(self):
        self.wait_for_scrapes(4)


def fetch(package, program):
    fetched = os.path.abspath(os.environ["FETCHED"])
    os.makedirs(fetched, exist_ok=True)
    subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_package "$1" "$2"', "fetch", package, fetched], check=True, cwd=ROOT)
    return os.path.join(fetched, package, "usr/bin", program)


def test_slow_edges_send_the_same_pages(tmp_path):
    sites = [SlowSite(tmp_path / f"{first}-{second}", fetch("prometheus", "prometheus"), (first, second)) for first, second in CASES]
    with ThreadPoolExecutor(len(sites)) as pool:
        for case, (pages, expected) in zip(CASES, pool.map(SlowSite.run, sites), strict=True):
            print(f"The edges are {case[0]} s and {case[1]} s slow: {sum(pages.values())} pages")
            assert pages == expected, case


@pytest.mark.skipif(not LONG, reason="needs TOCSIN_LONG=1")
def test_vmalert_with_a_short_interval_pages_only_for_returns(tmp_path):
    pages, expected = VmalertSite(tmp_path, fetch("victoria-metrics", "vmalert"), (0, 0)).run()
    print(f"vmalert: {sum(pages.values())} pages")
    assert pages == expected
