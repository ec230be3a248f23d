"""A silence that ends an inhibition across sites returns a warning."""
from cluster import wait_for
from two_teams import PATIENCE_S, two_teams


def test_only_a_silence_that_lets_a_target_page_has_a_warning(tmp_path):
    with two_teams(tmp_path) as d:
        def preview(**silence):
            return d.silence(path="/api/v1/silences/preview", **silence).get("warning", "")

        d.fire("PowerLost", {"rack": "1", "feed": "a"}, {"rack": "1", "feed": "b"}, {"rack": "2", "feed": "c"})
        d.post(f"/api/v1/incidents/{d.incident('PowerLost')}/ack", {})
        assert not preview(alertname="PowerLost"), "nothing is inhibited yet"
        d.fire("HostDown", {"rack": "1"})
        target = d.incident("HostDown", suppressed="inhibited")
        warning = f"lets the inhibited incident {target[:8]} page"

        assert not preview(feed="a|c"), "feed b still inhibits the target"
        assert not preview(rack="1"), "the target is silenced too"
        assert not preview(alertname="PowerLost", after_s=86400)
        assert warning in preview(feed="a|b")
        assert target not in str(d.receiver.pages())

        assert warning in d.tocsinctl("maintenance", "add", "PowerLost", "--duration", "1h", "--comment", "Repair").stderr
        wait_for("the announced page", PATIENCE_S, lambda: target in str(d.receiver.pages()))
