"""An escalation continues from its step while its global nodes are upgraded one by one and then rolled back."""

from collections import Counter
from contextlib import closing

from cluster import Receiver, wait_for
from one_phone import as_yaml
from test_nodes import ALERTMANAGER_YML, PATIENCE_S, Mixed

BACKUPS = ["bob", "cleo", "dan", "finn"]
SUCCESSORS = ["eve", "gus", "hana", "ivan"]
GLOBAL_YML = "globals: @GLOBALS@\n" + as_yaml(
    cluster={"secret_file": "cluster.key"},
    receivers=[{"name": "text", "digest": False, "webhook_configs": [{"url": "@RECEIVER@/text"}]}],
    users=[{"name": name, "notify": [{"receiver": "text"}]} for name in ("ann", "sam", *BACKUPS, *SUCCESSORS)],
    schedules=[{"name": "primary", "time_zone": "UTC", "layers": [{"users": ["ann"], "start": "2020-01-06 09:00", "every": "1w"}]}],
    teams=[{"name": "root", "escalation_policy": "default"}],
    escalation_policies=[{"name": "default", "steps": [{"notify": [to], "delay": "1h"}
                                                       for to in ({"schedule": "primary"}, *({"user": name} for name in BACKUPS))]}])


def escalate_through_versions(c, receiver):
    def messages(event):
        found = (row["body"]["tocsin"] for row in receiver.rows if row["path"] == "/text" and "DiskFull" in str(row["body"]["groupLabels"]))
        return [message for message in found if message["event"] == event]

    def users(event):
        return {message["target"].split("/")[0] for message in messages(event)}

    def expect_page(user):
        expected.add(user)
        wait_for(f"the page to {user}", PATIENCE_S, lambda: user in users("page"))
        assert users("page") == expected
        for node in c.globals:
            wait_for(f"{node} to know of it", PATIENCE_S, lambda n=node: c.ask(n, incident)[1].get("notified", {}).get(f"{user}/text"))

    def act(node, path, **body):
        status, response = c.ask(node, path, body)
        assert status in (200, 201, 202), response

    def state(node):
        found = c.ask(node, incident)[1]
        return found.get("step"), set(found.get("notified", {})), c.ask(node, "/api/v1/oncall")[1]["oncall"][0]["user"]

    expected = set()
    c.fire("fra1", "DiskFull")
    incident = "/api/v1/incidents/" + wait_for("the first page", PATIENCE_S, lambda: messages("page"))[0]["incident"]
    expect_page("ann")
    act("g1", f"{incident}/responders", user="sam")
    expect_page("sam")
    for node, backup, successor in zip(["g1", "g2", "g1", "g2"], BACKUPS, SUCCESSORS, strict=True):
        c.change_version(node)
        wait_for(f"{node} to catch up", PATIENCE_S, lambda: state("g1") == state("g2"))
        act(node, f"{incident}/escalate", comment=backup)
        expect_page(backup)
        act(node, "/api/v1/schedules/primary/overrides", user=successor, **{"for": "1h"})
        expect_page(successor)
    c.fire("fra1", "DiskFull", firing=False)
    wait_for("the resolved notifications", PATIENCE_S, lambda: users("resolved") == expected)
    assert set(Counter(page["target"] for page in messages("page") if not page.get("possible_duplicate")).values()) == {1}


def test_each_step_and_each_successor_is_paged_once(tmp_path, release):
    c = Mixed(tmp_path, release)
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)
    with closing(Receiver(c.port("receiver"), c.path("rows.jsonl"))) as receiver:
        try:
            c.start_all()
            escalate_through_versions(c, receiver)
        finally:
            c.stop()
