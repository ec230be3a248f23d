"""An edge whose clock is slow still sees an alert resolve (rule M1). tests/compat/test_slow_edges.py repeats this with Prometheus."""
import datetime
import os
import re
from contextlib import closing

from cluster import request, wait_for
from one_phone import PATIENCE_S, SITE, OnePhone


class SlowEdge(OnePhone):
    def start(self, name, argv):
        usual = self.environment
        if name == f"{SITE}/e2":
            self.environment = usual | {"LD_PRELOAD": os.environ["CLOCK_SHIFT"], "CLOCK_SHIFT_SECONDS": "-8",
                                        "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0"}
        super().start(name, argv)
        self.environment = usual

    def post(self, starts, ends):
        alert = {"labels": {"alertname": "DiskFull", "severity": "critical", "service": "db", "host": "db1"},
                 "startsAt": starts.isoformat(), "endsAt": ends.isoformat(), "generatorURL": "http://prometheus.example/graph"}
        for edge in self.sites[SITE]:
            assert request(self.edge_url(SITE, edge) + "/api/v2/alerts", [alert], headers={"User-Agent": "Prometheus/3.5.0"})[0] == 200


def now():
    return datetime.datetime.now(datetime.UTC)


def test_an_acknowledged_alert_that_returns_pages_and_status_names_the_offset(tmp_path):
    lifetime = datetime.timedelta(minutes=4)
    with closing(SlowEdge(tmp_path)) as c:
        c.launch(group_wait="0s")
        began = now()
        c.post(began, began + lifetime)
        assert c.acknowledge(c.page(1), "g1") in {200, 202}
        c.post(began, now())
        wait_for("the resolved notification", PATIENCE_S, lambda: c.pages("resolved"))
        c.post(now(), now() + lifetime)
        assert c.page(2)["tocsin"]["incident"] == c.page(1)["tocsin"]["incident"]
        status = " ".join(c.tocsinctl("status", check=False).stdout.split())
        assert re.search(r"The clock of edge fra1/e2 is \d+s behind that of global node g1", status)
