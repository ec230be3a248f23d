"""An edge of the previous release applies an attachment on standby, and an upgraded node releases the attachments from before."""
import os

import pytest
from cluster import wait_for
from eight_teams import ALARM, CAUSE, PATIENCE_S, outage, running
from fleet import HOUR, MINUTE, Fleet, alert

STANDBY = """\
duty: {heartbeat: 1s}
receivers: [{name: local, digest: false, webhook_configs: [{url: "@RECEIVER@/standby"}]}]
standby: {steps: [{notify: [{receiver: local}], delay: 1h}]}
"""


def test_an_older_edge_on_standby_pages_only_when_the_snooze_ends(tmp_path, release):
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


@pytest.mark.parametrize("is_acknowledged", [False, True], ids=["unanswered", "acknowledged"])
def test_after_an_upgrade_and_the_repair_only_the_survivor_pages(tmp_path, release, is_acknowledged):
    switch, survivor = alert("SwitchDown", "network", "sw3"), alert("ReplicationLag", "database", "db1")
    symptoms = [alert("InstanceDown", "storage", "nas1"), alert("InstanceDown", "web", "web1")]
    with Fleet(str(tmp_path), ["g1"]) as f:
        f.other_programs = dict.fromkeys(["g1", "fra1/e1", "ams1/e1", "tocsinctl"], release.programs)
        f.launch()
        f.fire(alert("InstanceDown", "storage", "nas9"))
        f.wait(MINUTE)
        f.reply("sam")
        f.wait(MINUTE)
        f.clock.skip_to(f.clock.now + 2 * HOUR)
        f.wait(MINUTE)

        f.fire(switch, survivor, *symptoms)
        f.wait(2 * MINUTE)
        if is_acknowledged:
            f.reply("dana")
        attached = [f.incident(*key) for key in ((ALARM, "root"), ("ReplicationLag", "database"), ("InstanceDown", "storage"),
                                                 ("InstanceDown", "web"))]
        assert "4 incidents attached" in f.run_as("olga", "incidents", "attach", f.incident(CAUSE, "network"), *attached)
        f.wait(MINUTE)

        before = len(f.messages)
        del f.other_programs["tocsinctl"]
        for node in list(f.other_programs):
            f.upgrade(node)
        assert f.messages[before:] == []
        assert [i.get("cause_title") for i in f.open_incidents() if i["title"] == ALARM] == [None]  # The alarm is only acknowledged.
        assert [i.get("cause_title") for i in f.open_incidents() if i["title"] not in (CAUSE, ALARM)] == [CAUSE] * (len(attached) - 1)

        f.resolve(switch, *symptoms)
        f.wait(10 * MINUTE)
        pages = [m for m in f.messages[before:] if not m.text.startswith("Resolved")]
        assert [m.person for m in pages] == ["dana"], pages
        assert "ReplicationLag db1" in pages[0].text and f"its cause {CAUSE} is resolved" in pages[0].text
        assert {(i["team"], i["state"]) for i in f.open_incidents()} == {("database", "triggered"), ("storage", "acknowledged")}

        f.reply("dana")
        f.wait(MINUTE)
        before = len(f.messages)
        f.clock.skip_to(f.clock.now + 4 * HOUR)  # The snoozes of the attachments would have ended.
        f.wait(2 * MINUTE)
        assert f.messages[before:] == []
