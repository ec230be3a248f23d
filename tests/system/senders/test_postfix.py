"""Follows emails and traps through a real Postfix and two edges to the pages of a global node."""

import json
import os
import re
import signal
import socket
import tempfile
from pathlib import Path

import pytest
from cluster import HOST
from device_site import EDGES, GLOBAL_YML, DeviceSite
from mail_servers import PATIENCE_S, Postfix
from saved_mails import DOMAIN, EXAMPLES, FORMATS, TRAPTOEMAIL, mail

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="Postfix needs root")


class Site(DeviceSite):
    def __init__(self, directory, public):
        super().__init__(directory, public)
        self.postfix = Postfix(public, self.device_port, directory / "postfix.log")
        settings = f"edges = {' '.join(self.edge_url('fra1', edge) for edge in EDGES)}\njournal = {public}/journal/db"
        example = (EXAMPLES / "mail.ini").read_text() + (TRAPTOEMAIL / "mail.ini").read_text()
        self.ini = re.sub("edges = .*", settings, example).replace("/etc/tocsin-mail", str(public))
        self.ini += "".join(f"[{name}@{DOMAIN}]\nkey_file = {public}/{name}.key\n" for name in ("endless", "brief"))
        (public / "mail.ini").write_text(self.ini)

    def alertmanager_yml(self):
        email = {"to": f"ups@{DOMAIN}", "from": "edge@example.org", "smarthost": f"{HOST}:{self.postfix.port}", "require_tls": False}
        route = {"receiver": "none", "routes": [{"matchers": ['dedup_key="ups1: echo"'], "receiver": "mail", "group_wait": "0s"}]}
        return json.dumps({"route": route, "receivers": [{"name": "none"}, {"name": "mail", "email_configs": [email]}]})


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with tempfile.TemporaryDirectory(dir="/tmp") as public:
        os.chmod(public, 0o755)
        site = Site(tmp_path_factory.mktemp("site"), Path(public))
        try:
            site.make_pki()
            site.write_configs(GLOBAL_YML, site.alertmanager_yml())
            site.start_all()
            with site.postfix.running():
                yield site
        finally:
            site.stop()
            site.receiver.close()


def test_each_format_pages_once_with_readable_text(site):
    for summary, (message, description) in FORMATS.items():
        site.postfix.send(message, to="typo")
        page = site.wait_for_page(summary)
        assert page["commonAnnotations"]["summary"] == summary and page["commonAnnotations"]["description"].startswith(description)
        assert page["commonLabels"]["team"] == "network"
    assert [len(site.paged(summary)) for summary in FORMATS] == [1] * len(FORMATS)


def test_patterns_choose_the_key_the_severity_and_the_recovery(site):
    for subject in ("ups2: self-test started", "ups2: on battery", "ups2: on battery"):
        site.postfix.send(mail(subject))
    assert site.wait_for_page("ups2: on battery")["commonLabels"]["team"] == "facilities"
    site.postfix.send(mail("ups2: on battery cleared"))
    site.wait_for_resolve("ups2: on battery")
    assert len(site.paged("ups2")) == 1 and "ups2: self-test started" in site.open_keys()


def test_an_oversized_mail_pages(site):
    site.postfix.send(mail("Huge report") + (b"x" * 900 + b"\n") * 15_000)
    assert "first 1 MiB" in site.wait_for_page("Huge report")["commonAnnotations"]["note"]


def test_an_alert_without_a_recovery_resolves_by_itself(site):
    site.postfix.send(mail("Door open"), to="brief")
    site.wait_for_resolve("Door open")


def test_a_sender_without_resolve_after_raises_an_alarm_and_keeps_the_mail(site):
    queue_id = site.postfix.send(mail("Door stuck"), to="endless", status="deferred")
    assert "resolve_after" in json.dumps(site.wait_for_page("TocsinTriggerRejected"))
    site.postfix.hold()
    site.postfix.run("sbin/postsuper", "-d", queue_id)


def test_a_notification_to_the_alert_address_causes_no_loop(site):
    site.postfix.send(mail("ups1: echo"))
    site.postfix.wait_for_log("status=sent .*tocsin sent this message")


def test_a_trap_from_traptoemail_pages_and_resolves(site):
    def trap(number, interface):
        site.postfix.run("bin/snmptrap", "-v2c", "-c", "change-me", f"{HOST}:{site.postfix.port}", "", f".1.3.6.1.6.3.1.1.5.{number}",
                         f".1.3.6.1.2.1.2.2.1.1.{interface}", "i", str(interface))

    with site.postfix.receiving_traps():
        trap(3, 7)
        first = site.wait_for_page("trap")["commonLabels"]
        trap(3, 8)
        second = site.wait_for_page("trap", 2)["commonLabels"]
        trap(4, 7)
        site.wait_for_resolve(first["alertname"])
        site.postfix.run("bin/snmptrap", "-v1", "-c", "change-me", f"{HOST}:{site.postfix.port}", "", HOST, "0", "0", "")
        assert "change-me" not in json.dumps(site.wait_for_page("trap", 3))
    assert second["dedup_key"] in site.open_keys()


def test_a_broken_journal_stops_the_heartbeat_but_no_page(site):
    ini = site.postfix.directory / "mail.ini"
    ini.write_text(site.ini.replace("/journal/", "/missing/"))
    heartbeat = site.postfix.send(mail("tocsin heartbeat"), to="heartbeat", status="deferred")
    site.postfix.send(mail("ups3: overload"))
    site.wait_for_page("ups3: overload")
    ini.write_text(site.ini)
    site.postfix.retry(heartbeat)
    site.postfix.wait_for_log(f"{heartbeat}: .*status=sent .*heartbeat")


def test_mails_keep_their_order_after_a_configuration_error(site):
    ini = site.postfix.directory / "mail.ini"
    ini.write_text("nonsense")
    held = [site.postfix.send(mail(subject), status="deferred") for subject in ("ups4: hot", "ups5: hot cleared")]
    site.postfix.hold()
    ini.write_text(site.ini)
    site.postfix.send(mail("ups4: hot cleared"))
    site.postfix.send(mail("ups5: hot"))
    for queue_id in held:
        site.postfix.retry(queue_id)
    site.wait_for_resolve("ups4: hot")
    assert "ups5: hot" in site.open_keys()


def test_only_the_first_mail_tries_an_edge_that_hangs(site):
    ini = site.postfix.directory / "mail.ini"
    with socket.create_server((HOST, 0)) as hanging:
        ini.write_text(site.ini.replace("edges =", f"edges = http://{HOST}:{hanging.getsockname()[1]}").replace("/db", "/other"))
        for number in range(3):
            site.postfix.send(mail(f"Pump {number} failed"))
        ini.write_text(site.ini)
        hanging.setblocking(False)
        hanging.accept()[0].close()
        with pytest.raises(BlockingIOError):
            hanging.accept()
    site.wait_for_page("Pump", 3)


def test_no_mail_is_lost_while_both_edges_are_down(site):
    for edge in EDGES:
        site.kill(f"fra1/{edge}", signal.SIGKILL)
    held = [site.postfix.send(mail(subject), status="deferred") for subject in ("ups6: hot", "ups7: hot", "ups8: hot cleared")]
    site.postfix.hold()
    assert len(site.postfix.queue()) == 3
    site.start_edge("fra1", "e2")
    site.wait_ready("fra1/e2", PATIENCE_S)
    site.postfix.send(mail("ups7: hot cleared"))
    site.postfix.send(mail("ups8: hot"))
    for queue_id in held:
        site.postfix.retry(queue_id)
    site.wait_for_page("ups6: hot")
    site.wait_for_page("ups8: hot")
    site.wait_for_resolve("ups7: hot")
    assert {"ups6: hot", "ups7: hot", "ups8: hot"} & set(site.open_keys("e2")) == {"ups6: hot", "ups8: hot"}
    assert site.postfix.queue() == [] and len(site.paged("ups8")) == 1
