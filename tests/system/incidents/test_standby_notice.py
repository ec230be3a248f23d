"""The notice "Acknowledged on standby" is only about acknowledgements that an edge accepted."""
import re
import signal

from cluster import request, wait_for
from two_teams import PATIENCE_S, two_teams


def test_an_acknowledgement_from_before_the_outage_causes_no_notice(tmp_path):
    with two_teams(tmp_path) as d:
        def message(text):
            return wait_for(text, PATIENCE_S, lambda: [row["body"] for row in d.receiver.rows if text in str(row["body"])])[0]

        def timeline(name):
            return str(d.ask("g1", f"/api/v1/incidents/{d.incident(name)}")[1]["timeline"])

        d.fire("BeforeOutage", {})
        path = f"/api/v1/incidents/{d.incident('BeforeOutage')}/ack"
        wait_for("the acknowledgement at the edge", PATIENCE_S, lambda: d.post(path, {}, "rita")["effective"])
        d.kill("g1", signal.SIGTERM)
        d.fire("DuringOutage", {})
        path, key = re.findall(r"#/(.*)\?key=(.*)", message("DuringOutage")["tocsin"]["url"])[0]
        assert request(f"{d.url('fra1/e1')}/act/api/v1/{path}/ack", {}, headers={"Tocsin-Key": key}, timeout=60)[0] == 200
        d.start_global("g1")

        notice = str(message("someone outside team db"))
        assert "DuringOutage" in notice
        assert "BeforeOutage" not in notice
        assert "standby acknowledgement" in timeline("DuringOutage")
        assert "standby" not in timeline("BeforeOutage")
