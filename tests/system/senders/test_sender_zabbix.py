"""Debian's Zabbix server triggers and resolves an alert with the Opsgenie media type that it ships."""

import contextlib
import gzip
import json
import os
import socket
import struct

import pytest
from cluster import HOST, free_port_base, wait_for
from postgres import Postgres
from sender_world import PATIENCE_S, SenderEdge, fetch, key, running, sender

PACKAGES = ["zabbix-server-pgsql", "libodbc2", "libltdl7", "libsnmp40", "libopenipmi0", "libevent-2.1-7", "libcurl3-gnutls", "libxml2"]
# The changes that a user makes in the web interface. The stock hosts are disabled, so that Zabbix connects only to the edge.
SETUP = """
UPDATE hosts SET status = 1 WHERE status = 0;
UPDATE drules SET status = 1;
UPDATE media_type SET status = 1 WHERE name <> 'Opsgenie';
UPDATE media_type_param SET value = '{url}/v2/alerts' WHERE name = 'opsgenie_api';
UPDATE media_type_param SET value = '{url}' WHERE name = 'opsgenie_web';
UPDATE media_type_param SET value = '{key}' WHERE name = 'opsgenie_token';
INSERT INTO media (mediaid, userid, mediatypeid, sendto) SELECT 1, 1, mediatypeid, 'tocsin' FROM media_type WHERE name = 'Opsgenie';
UPDATE actions SET status = 0 WHERE name = 'Report problems to Zabbix administrators';
INSERT INTO hosts (hostid, host, name) VALUES (900000, 'db1', 'db1');
INSERT INTO items (itemid, hostid, type, value_type, key_, name) VALUES (900000, 900000, 2, 3, 'full', 'full');
INSERT INTO item_rtdata (itemid) VALUES (900000);
INSERT INTO triggers (triggerid, expression, description, priority) VALUES (900000, '{{900000}}=1', 'Disk full', 4);
INSERT INTO functions (functionid, itemid, triggerid, name, parameter) VALUES (900000, 900000, 900000, 'last', '$');
"""


def send_value(port, value):
    data = json.dumps({"request": "sender data", "data": [{"host": "db1", "key": "full", "value": value}]}).encode()
    with contextlib.suppress(OSError), socket.create_connection((HOST, port), PATIENCE_S) as connection:
        connection.sendall(b"ZBXD\1" + struct.pack("<Q", len(data)) + data)
        return b"processed: 1" in connection.makefile("rb").read()
    return False


@pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="loading Zabbix's database is slow; set TOCSIN_LONG=1")
def test_zabbix_triggers_and_resolves(tmp_path):
    debian = fetch(*(f"fetch_package {name}" for name in PACKAGES))
    zabbix, port = debian / "zabbix-server-pgsql/usr", free_port_base(1)
    libraries = ":".join(str(path) for name in PACKAGES for path in (debian / name).glob("usr/lib/*-linux-*"))
    with contextlib.closing(Postgres()) as database, SenderEdge(tmp_path, {"senders": [sender("zabbix")]}) as edge:
        database.start()
        for name in ("schema", "images", "data"):
            database.ask(gzip.decompress((zabbix / f"share/zabbix-server-pgsql/{name}.sql.gz").read_bytes()).decode())
        database.ask(SETUP.format(url=edge.url, key=key("zabbix")))
        settings = {"ListenIP": HOST, "ListenPort": port, "DBHost": database.folder, "DBName": "postgres", "DBUser": "tocsin",
                    "LogType": "console", "PidFile": tmp_path / "pid", "SocketDir": database.folder, "AllowRoot": 1, "StartPollers": 0,
                    "StartPollersUnreachable": 0, "StartPingers": 0, "StartDiscoverers": 0, "StartHTTPPollers": 0}
        (tmp_path / "zabbix.conf").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        with running([zabbix / "sbin/zabbix_server", "-f", "-c", tmp_path / "zabbix.conf"], env={"LD_LIBRARY_PATH": libraries},
                     start_new_session=True):
            wait_for("Zabbix", PATIENCE_S, lambda: send_value(port, "1"))
            [alert] = wait_for("the alert", PATIENCE_S, edge.alerts)
            assert "Disk full" in alert["labels"]["alertname"] and alert["annotations"]["sender_severity"] == "P2"
            assert send_value(port, "0")
            wait_for("the resolve", PATIENCE_S, lambda: not edge.alerts())
            wait_for("Zabbix to record both messages as sent", PATIENCE_S,
                     lambda: database.ask("SELECT status, retries FROM alerts") == [("1", "0")] * 2, every=1)
