"""Three Prometheus servers with one rule file and 15-second intervals see the same 12 failures."""
import contextlib
import time

import loopback
import pytest
from cluster import request, wait_for
from past_alerts import long_only, prometheus
from three_sites import SITES, ThreeSites, acknowledge, sites_of

# Each failure has its own team, so that their waits are independent. They begin at different points of the interval.
TEAMS = [f"team{n}" for n in range(12)]
SPACING_S = 4
RULES = [{"name": "disks", "rules": [{"alert": "DiskFull", "expr": "disk_full == 1", "labels": {"severity": "critical"}},
                                     {"alert": "Watchdog", "expr": "up == 1"}]}]


class Exporter:
    def __init__(self):
        self.first_failure = float("inf")
        self.url, self.close = loopback.serve_http(self.metrics)

    def metrics(self, *_):
        elapsed = time.monotonic() - self.first_failure
        lines = (f'disk_full{{team="{team}"}} {int(elapsed >= n * SPACING_S)}\n' for n, team in enumerate(TEAMS))
        return 200, {"Content-Type": "text/plain; version=0.0.4"}, "".join(lines)


@long_only
@pytest.mark.parametrize("settings", [{"group_wait": "35s"}, {}], ids=["35s", "default"])
def test_no_site_is_left_out(tmp_path, settings):
    with contextlib.ExitStack() as stack:
        c = stack.enter_context(contextlib.closing(ThreeSites(tmp_path)))
        exporter = stack.enter_context(contextlib.closing(Exporter()))
        c.launch(TEAMS, **settings)
        for site in SITES:
            stack.enter_context(prometheus(tmp_path / site, {
                "global": {"scrape_interval": "15s", "evaluation_interval": "15s", "external_labels": {"datacenter": site}},
                "scrape_configs": [{"job_name": "disks", "static_configs": [{"targets": [exporter.url.removeprefix("http://")]}]}],
                "alerting": {"alertmanagers": [{"static_configs": [{"targets": [c.address(f"{site}/e1")]}]}]}}, RULES))
        wait_for("the first evaluations", 180, lambda: all(request(c.edge_url(site, "e1") + "/api/v2/alerts")[1] for site in SITES))
        exporter.first_failure = time.monotonic()
        answered = []

        def all_sites_are_named():
            for page in c.pages()[len(answered):]:
                acknowledge(page)
                answered.append(page)
            return len({(page["tocsin"]["team"], site) for page in answered for site in sites_of(page)}) == len(TEAMS) * len(SITES)

        wait_for("pages that name each failure at each site", 360, all_sites_are_named)
        print(f"{len(answered)} pages for {len(TEAMS)} failures")
        if settings:
            assert [sites_of(page) for page in c.pages()] == [SITES] * len(TEAMS)
