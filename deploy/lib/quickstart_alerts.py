"""The demo's invented warnings, its silence, and the runbooks that its alerts link to."""
import http.server
import threading
import time
from typing import NamedTuple

from cluster import HOST, Cluster, request

NEVER = "2100-01-01T00:00:00Z"


class DemoWarning(NamedTuple):
    site: str
    name: str
    team: str
    instance: str
    age_minutes: int
    summary: str


WARNINGS = [
    DemoWarning("fra1", "DiskWriteLatencyHigh", "storage", "blob1", 25, "Writes to /dev/sdc take 80 ms, up from 6 ms"),
    DemoWarning("fra1", "RAIDDegraded", "storage", "blob2", 190, "Array md0 is running on 5 of 6 disks"),
    DemoWarning("fra1", "ReplicationLagHigh", "database", "pg2", 12, "The replica is 95 seconds behind the primary"),
    DemoWarning("ams1", "ReplicationLagHigh", "database", "pg3", 11, "The replica is 140 seconds behind the primary"),
    DemoWarning("ams1", "UPSOnBattery", "facilities", "ups2", 3, "The UPS in row B has 42 minutes of battery left"),
    DemoWarning("lon1", "InterfaceErrors", "network", "spine1", 47, "Port et-0/0/12 drops 0.4% of its frames because of CRC errors"),
    DemoWarning("lon1", "CertificateExpiresSoon", "network", "lb1", 1500, "The certificate for api.example.org expires in 13 days"),
]
SILENCED = WARNINGS[1]
SILENCE_AUTHOR = "bob"
SILENCE_COMMENT = "A replacement disk is ordered, and will be installed tomorrow morning."

RUNBOOKS = {
    "CacheDown": "Check that the cache process is running, and restart it if it is not.",
    "CertificateExpiresSoon": "Find the error in the log of the renewal job, fix it, and run the job again.",
    "DiskFull": "Delete expired snapshots. If the disk is still more than 90% full, add a volume.",
    "DiskWriteLatencyHigh": "Check the disk with smartctl. If it reports reallocated sectors, drain the host.",
    "InterfaceErrors": "Move the traffic to the other uplink, and ask the datacenter to clean or replace the optic.",
    "RAIDDegraded": "Find the failed disk with mdadm --detail, and order a replacement.",
    "ReplicationLagHigh": "Look for long-running queries on the replica, and cancel them.",
    "UPSOnBattery": "Call the datacenter. If the generator has not started, shut down the batch servers.",
}


def timestamp(minutes_from_now: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 60 * minutes_from_now))


def runbook_url(cluster: Cluster, name: str) -> str:
    return f"http://{cluster.address('runbooks')}/{name}"


def post_warnings(cluster: Cluster) -> None:
    """Creates the silence first, so that the silenced warning is never active."""
    matchers = [{"name": name, "value": value, "isRegex": False}
                for name, value in (("alertname", SILENCED.name), ("instance", SILENCED.instance), ("team", SILENCED.team))]
    silence = {"matchers": matchers, "startsAt": timestamp(0), "endsAt": timestamp(24 * 60),
               "createdBy": SILENCE_AUTHOR, "comment": SILENCE_COMMENT}
    status, answer = request(cluster.edge_url(SILENCED.site, cluster.sites[SILENCED.site][0]) + "/api/v2/silences", silence)
    if status != 200:
        raise RuntimeError(f"an edge in {SILENCED.site} rejected the silence with status {status}: {answer}")
    for site, nodes in cluster.sites.items():
        alerts = [{"labels": {"alertname": w.name, "severity": "warning", "team": w.team, "instance": w.instance},
                   "annotations": {"summary": w.summary, "runbook_url": runbook_url(cluster, w.name)},
                   "startsAt": timestamp(-w.age_minutes), "endsAt": NEVER} for w in WARNINGS if w.site == site]
        for node in nodes:
            if (status := cluster.post_alerts(site, node, alerts)) != 200:
                raise RuntimeError(f"edge {site}/{node} rejected the warnings with status {status}")


class RunbookHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        name = self.path[1:]
        if name not in RUNBOOKS:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.end_headers()
        self.wfile.write(f"Runbook for {name}\n\n{RUNBOOKS[name]}\n\nThis is an example from the tocsin demo.\n".encode())

    def log_message(self, *args: object) -> None:
        pass


def serve_runbooks(cluster: Cluster) -> None:
    """Serves the runbooks until this process exits."""
    server = http.server.ThreadingHTTPServer((HOST, cluster.port("runbooks")), RunbookHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
