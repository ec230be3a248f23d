"""An edge whose standby steps need a roster, with a global node of a release that sends none."""
import signal

from cluster import Receiver, request, wait_for
from test_nodes import ALERTMANAGER_YML, GLOBAL_YML, PATIENCE_S, Mixed

STANDBY = """\
duty: {lease: 10s, heartbeat: 1s}
receivers:
  - {name: sms, webhook_configs: [{url: "@RECEIVER@/sms/{{ .User.phone }}"}]}
  - {name: desk, webhook_configs: [{url: "@RECEIVER@/desk"}]}
standby: {steps: [{notify: [{schedule: site, receiver: sms}], delay: 1h}, {notify: [{receiver: desk}], delay: 1h}]}
"""


def test_the_fixed_recipient_is_paged(tmp_path, release):
    c = Mixed(tmp_path, release)
    receiver = Receiver(c.port("receiver"), c.path("rows.jsonl"))
    c.sites, c.upgraded, c.federation_extra = {"fra1": ["e1"]}, {"fra1/e1"}, STANDBY
    c.make_pki()
    c.write_configs(GLOBAL_YML, ALERTMANAGER_YML)

    def paths(title):
        return [row["path"] for row in receiver.pages() if row["body"]["groupLabels"].get("alertname") == title]
    try:
        c.start_all()
        c.fire("fra1", "Connected")
        assert "/desk" not in wait_for("a page from the global tier", PATIENCE_S, lambda: paths("Connected"))
        assert request(c.url("fra1/e1") + "/api/v1/standby")[1]["roster"] == {"state": "missing"}
        for node in c.globals:
            c.kill(node, signal.SIGKILL)
        c.fire("fra1", "Disconnected")
        assert wait_for("a standby page", PATIENCE_S, lambda: paths("Disconnected")) == ["/desk"]
    finally:
        c.stop()
        receiver.close()
