"""Rotation edits in a cluster in which one global node runs the previous release."""
import signal
from datetime import UTC, datetime, timedelta

from cluster import USER, Receiver, wait_for
from test_nodes import ALERTMANAGER_YML, PATIENCE_S, Mixed

KEY = "schedule/ops/layers"
GLOBAL_YML = """\
globals: @GLOBALS@
cluster: {secret_file: cluster.key}
editing: {schedules: true}
receivers: [{name: hook, digest: false, webhook_configs: [{url: "@RECEIVER@/{{ .User.name }}"}]}]
users: [{name: ann, notify: &n [{receiver: hook}]}, {name: bob, notify: *n}, {name: cleo, notify: *n}, {name: dan, notify: *n}]
schedules: [{name: ops, time_zone: UTC, layers: [{users: [ann, bob, cleo], start: "START", leaves: {ann: "LEAVES"}}]}]
teams: [{name: root, escalation_policy: default}]
escalation_policies: [{name: default, steps: [{notify: [{schedule: ops}], delay: 1h}]}]
access: {accounts: [USER], grants: [{role: admin, team: root, users: [USER]}]}
""".replace("USER", USER)


def later(**delta):
    return f"{datetime.now(UTC) + timedelta(**delta):%Y-%m-%d %H:%M:%S}"


def test_both_releases_have_the_same_shifts_and_page_the_same_person(tmp_path, release):
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    c.sites = {"fra1": ["e1"]}
    c.make_pki()
    c.write_configs(GLOBAL_YML.replace("START", later(days=-10)).replace("LEAVES", later(days=60)), ALERTMANAGER_YML)
    period = f"from={later(days=2)[:10]}&until={later(days=200)[:10]}"

    def shifts(node):
        return c.ask(node, f"/api/v1/schedules/ops?{period}")[1]["shifts"]

    def edit(changes, **timing):
        layer = c.ask("g1", f"/api/v1/edits/{KEY}")[1]["value"][-1]
        status, preview = c.ask("g1", f"/api/v1/editors/{KEY}/preview", {"value": [layer | changes], **timing}, "POST")
        return status == 200 and c.ask("g1", f"/api/v1/edits/{KEY}", {"value": preview["value"]}, "PUT")[0] in (200, 202)

    def agree():
        wait_for("the same shifts", PATIENCE_S, lambda: shifts("g1") == shifts("g2"))
        return shifts("g2")

    def start_dan():
        soon = later(seconds=3)
        return edit({"users": ["dan", "ann"], "start": soon, "every": "1w", "leaves": None}, effective=soon)

    def pages():
        return [row["path"] for row in receiver.pages() if row["body"]["groupLabels"].get("alertname") == "Down"]
    try:
        c.start_all()
        wait_for("the release's edit", PATIENCE_S, lambda: edit({"users": ["cleo", "ann"]}))
        stored = agree()
        assert [shift["user"] for shift in stored[:4]] == ["bob", "cleo", "ann", "cleo"]
        c.change_version("g1")
        assert shifts("g1") == stored

        wait_for("a pending change", PATIENCE_S, lambda: edit({"every": "3d"}, effective="next-handoff"))
        assert edit({"every": "1d"}, effective=later(days=20))
        assert agree()[0] == stored[0] and agree() != stored

        wait_for("a change in a few seconds", PATIENCE_S, start_dan)
        wait_for("the handoff", PATIENCE_S, lambda: all(c.ask(n, "/api/v1/oncall")[1]["oncall"][0]["user"] == "dan" for n in c.globals))
        c.kill("g1", signal.SIGTERM)
        c.fire("fra1", "Down")
        assert wait_for("the release's page", PATIENCE_S, pages) == ["/dan"]
    finally:
        c.stop()
        receiver.close()
