"""An edge of an earlier release treats an attachment as an ordinary snooze."""
import os

import pytest
from cluster import wait_for
from eight_teams import CAUSE, PATIENCE_S, outage, running

STANDBY = """\
duty: {heartbeat: 1s}
receivers: [{name: local, digest: false, webhook_configs: [{url: "@RECEIVER@/standby"}]}]
standby: {steps: [{notify: [{receiver: local}], delay: 1h}]}
"""


def test_an_older_edge_on_standby_pages_only_when_the_snooze_ends(tmp_path, release):
    if release.precedes("0.6.0"):
        pytest.skip("attaching is tested with the edges of 0.6.0 and later")
    with running(str(tmp_path), os.environ["PROGRAMS"], release.programs, STANDBY) as c:
        c.page_for(outage(2))
        ids = {title: i["id"] for title, i in c.by_title().items()}
        for title, duration in (("Unreachable1", "1h"), ("Unreachable2", "1m")):
            body = {"incidents": [ids[title]], "duration": duration}
            wait_for("a confirmed attachment", PATIENCE_S,
                     lambda body=body: c.ask("g1", f"/api/v1/incidents/{ids[CAUSE]}/attach", body)[0] == 200)
        c.cut("fra1")
        pages = wait_for("a page from standby", PATIENCE_S, lambda: [p for p in c.pages() if p["path"] == "/standby"])
        assert [p["body"]["commonLabels"]["alertname"] for p in pages] == ["Unreachable2"]
