"""The stages that every user meets: alerts come and come again, one is notified, all are listed, a silence is made, a start. Each
takes the number of alerts of the run; its other sizes follow from that."""
import os
import struct
import subprocess
import time
import uuid

from measure import HOST, OURS, PEER, Server, calm, cpu_of, free_port, loadgen, loadgen_argv, note, request, rss_of

RESENT_PER_S = 8000
NOTIFICATIONS, NOTIFICATIONS_PER_S = 1000, 197  # no divisor in common with the pace of the others: they meet in every phase
SILENCES_MAX = 200000  # of an edge
NOTIFY_CONFIG = """route:
  receiver: hook
  group_by: [alertname, namespace]
  group_wait: 0s
  group_interval: 10m
  routes: [{matchers: ['job="node-exporter"'], receiver: nobody, group_wait: 10m}]
receivers: [{name: nobody}, {name: hook, webhook_configs: [{url: "http://127.0.0.1:%d/"}]}]
"""
ROWS = [
    ("ingest", "new", "uniform: CPU, new", "us/alert"),
    ("ingest", "again", "uniform: CPU, first resend", "us/alert"),
    ("ingest", "later", "uniform: CPU, second resend", "us/alert"),
    ("ingest", "single", "ingest CPU, one alert a POST", "us/alert"),
    ("ingest", "new_rate", "ingest rate, new, 4 connections", "alerts/s"),
    ("ingest", "new_p99", "p99 of a POST of 64 new", "ms"),
    ("ingest", "again_p99", "p99 of a POST of 64 re-sent", "ms"),
    ("ingest", "rss_new", "uniform: RSS per alert, after the first post", "bytes"),
    ("ingest", "rss", "uniform: RSS per alert, after one resend", "bytes"),
    ("ingest", "rss_all", "RSS of the process then", "MiB"),
    ("ingest", "get_s", "GET all alerts", "s"),
    ("ingest", "get_cpu", "GET all alerts, CPU", "s"),
    ("ingest", "get_rate", "GET all alerts", "MB/s"),
    ("ingest", "one_ms", "GET one alert by filter", "ms"),
    ("ingest", "one_cpu", "GET one alert by filter, CPU", "ms"),
    ("ingest", "ended", "ingest CPU, ended", "us/alert"),
    ("notify", "p50", "POST to webhook, p50", "ms"),
    ("notify", "p99", "POST to webhook, p99", "ms"),
    ("notify", "least_p50", "… through a program that only passes it on, p50", "ms"),
    ("notify", "least_p99", "… through a program that only passes it on, p99", "ms"),
    ("notify", "cpu", "POST to webhook, CPU", "us"),
    ("notify", "busy_p50", f"… while {RESENT_PER_S} alerts a second are re-sent, p50", "ms"),
    ("notify", "busy_p99", f"… while {RESENT_PER_S} alerts a second are re-sent, p99", "ms"),
    ("notify", "idle", "idle", "% of a core"),
    ("lists", "alerts", "a tenth of the alerts: GET all, CPU", "ms"),
    ("lists", "groups", "a tenth of the alerts: GET all groups, CPU", "ms"),
    ("silence", "p50", "POST a silence, a tenth as many there: p50", "ms"),
    ("silence", "cpu", "POST a silence, CPU", "us"),
    ("silence", "least", "… to a program that only syncs 4 KiB and answers, p50", "ms"),
    ("start", "ready_s", "start with as many silences: until ready", "s"),
    ("start", "cpu_s", "start with as many silences: CPU", "s"),
    ("start", "rss", "RSS after that start", "MiB"),
    ("start", "taking_over_s", "the first start, on Alertmanager's snapshot", "s"),
]


def ingest(name, program, alerts):
    s = Server(name, program, "10m")
    try:
        empty = rss_of(s.pid)
        r = s.load("ingest", alerts=alerts)
        note("ingest", "new", name, r["cpu_s"] / alerts * 1e6)
        note("ingest", "new_p99", name, r["p99_us"] / 1000)
        note("ingest", "new_rate", name, alerts / r["seconds"])
        note("ingest", "rss_new", name, (rss_of(s.pid) - empty) / alerts)
        r = s.load("ingest", alerts=alerts)
        note("ingest", "again", name, r["cpu_s"] / alerts * 1e6)
        note("ingest", "again_p99", name, r["p99_us"] / 1000)
        note("ingest", "rss", name, (rss_of(s.pid) - empty) / alerts)
        note("ingest", "rss_all", name, rss_of(s.pid) / 2**20)
        note("ingest", "later", name, s.load("ingest", alerts=alerts)["cpu_s"] / alerts * 1e6)
        singles = min(5000, alerts // 10)
        r = s.load("ingest", alerts=singles, batch=1)
        note("ingest", "single", name, r["cpu_s"] / singles * 1e6)
        times = 1 if name == PEER else 5
        r = s.load("get", alerts=times)
        note("ingest", "get_s", name, r["p50_us"] / 1e6)
        note("ingest", "get_cpu", name, r["cpu_s"] / times)
        note("ingest", "get_rate", name, r["bytes"] / r["seconds"] / 1e6)
        times = 3 if name == PEER else 20
        r = s.load("get", alerts=times, path="/api/v2/alerts?filter=instance%3D%2210.0.0.5%3A9100%22")
        if not 0 < r["bytes"] / times < 5000:
            raise RuntimeError(f"{name}: one alert was asked for and {r['bytes'] / times:.0f} bytes came")
        note("ingest", "one_ms", name, r["p50_us"] / 1000)
        note("ingest", "one_cpu", name, r["cpu_s"] / times * 1000)
        note("ingest", "ended", name, s.load("ingest", alerts=alerts, ended=1)["cpu_s"] / alerts * 1e6)
    finally:
        s.stop()


def received(s):
    text = request(f"http://{HOST}:{s.port}/metrics", timeout=120)[1]
    return sum(float(line.split()[-1]) for line in text.splitlines() if line.startswith("alertmanager_alerts_received_total"))


def at_least(does, mode, **load):
    """What the machine takes for a load, with no server to speak of."""
    port = free_port(1)
    with subprocess.Popen(loadgen_argv("least", {"port": port, **does}), stdout=subprocess.PIPE) as least:
        try:
            assert least.stdout is not None and least.stdout.readline()
            return loadgen(mode, port=port, **load)
        finally:
            least.terminate()


def notify(name, program, alerts):
    """An alert of its own group now and then, as they come: alone, and beside all others being re-sent."""
    sink = free_port(2) + 1  # the first one is the server's
    s = Server(name, program, "", config=NOTIFY_CONFIG % sink)
    paced = {"alerts": NOTIFICATIONS, "per_s": NOTIFICATIONS_PER_S, "sink_port": sink}
    try:
        before = cpu_of(s.pid)
        time.sleep(2)
        note("notify", "idle", name, (cpu_of(s.pid) - before) / 2 * 100)
        s.load("notify", alerts=20, first=1, sink_port=sink)  # connections, caches
        r = s.load("notify", first=2, **paced)
        note("notify", "p50", name, r["p50_us"] / 1000)
        note("notify", "p99", name, r["p99_us"] / 1000)
        note("notify", "cpu", name, r["cpu_s"] / NOTIFICATIONS * 1e6)
        if name == OURS:
            r = at_least({"sink_port": sink}, "notify", **paced)
            note("notify", "least_p50", name, r["p50_us"] / 1000)
            note("notify", "least_p99", name, r["p99_us"] / 1000)
        others = max(alerts, RESENT_PER_S * 10)
        for _ in range(2):
            s.load("ingest", alerts=others)
        before = received(s)
        calm(s.pid)
        cpu = cpu_of(s.pid)
        with subprocess.Popen(loadgen_argv("ingest", {"port": s.port, "alerts": others, "per_s": RESENT_PER_S, "connections": 1}),
                              stdout=subprocess.DEVNULL) as beside:
            try:
                while cpu_of(s.pid) - cpu < 0.01 and beside.poll() is None:  # it makes its bodies first
                    time.sleep(0.02)
                r = loadgen("notify", port=s.port, first=3, **paced)
                if beside.poll() is not None:
                    raise RuntimeError(f"{name}: the alerts that are re-sent were over before the notifications")
            finally:
                beside.terminate()
        if received(s) - before < 0.9 * RESENT_PER_S * NOTIFICATIONS / NOTIFICATIONS_PER_S:
            raise RuntimeError(f"{name} did not take {RESENT_PER_S} alerts a second")
        note("notify", "busy_p50", name, r["p50_us"] / 1000)
        note("notify", "busy_p99", name, r["p99_us"] / 1000)
    finally:
        s.stop()


def lists(name, program, alerts):
    s = Server(name, program, "10m")
    try:
        s.load("ingest", alerts=alerts // 10)
        for figure, path in ("alerts", "/api/v2/alerts"), ("groups", "/api/v2/alerts/groups"):
            note("lists", figure, name, s.load("get", alerts=5, path=path)["cpu_s"] / 5 * 1000)
    finally:
        s.stop()


def silence(name, program, alerts):
    s = Server(name, program, "10m")
    try:
        s.load("silences", alerts=alerts // 10, connections=16)
        paced = {"alerts": 500, "first": alerts, "connections": 1, "batch": 1, "per_s": NOTIFICATIONS_PER_S}
        r = s.load("silences", **paced)
        note("silence", "p50", name, r["p50_us"] / 1000)
        note("silence", "cpu", name, r["cpu_s"] / 500 * 1e6)
        if name == OURS:  # which answers when it is on disk
            r = at_least({"file": os.path.join(s.folder, "least")}, "silences", **paced)
            note("silence", "least", name, r["p50_us"] / 1000)
    finally:
        s.stop()


# ---- a snapshot, as docs/formats/alertmanager-records.md has it ----

def varint(n):
    out = b""
    while n >= 0x80:
        out, n = out + struct.pack("B", n & 0x7f | 0x80), n >> 7
    return out + struct.pack("B", n)


def field(number, value):
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def silence_record(i, now):
    """Half by equality of instance, half by an expression, a simple one or not; all active for a day."""
    kind = i % 2
    pattern = (f"host-{i}.example.org:9100", f"host-{i}[.].*", f"host-{i}.example.org:9100", f"host-{i}-(db|web)[0-9]+:\\d+")[i % 4]
    matcher = (field(1, kind) if kind else b"") + field(2, b"instance") + field(3, pattern.encode())

    def at(s):
        return field(1, s)

    s = (field(1, str(uuid.UUID(int=i + 1)).encode()) + field(2, matcher) + field(3, at(now - 60)) + field(4, at(now + 86400)) +
         field(5, at(now - 60)) + field(8, b"bench") + field(9, b"planned work, see the calendar"))
    record = field(1, s) + field(2, at(now + 6 * 86400))
    return varint(len(record)) + record


def start(name, program, alerts):
    """From the fork to the first 200 of /-/ready. Both begin with Alertmanager's snapshot; measured is the start after that one."""
    count, now = min(alerts, SILENCES_MAX), int(time.time())
    s = Server(name, program, "10m", files={"silences": b"".join(silence_record(i, now) for i in range(count))})
    try:
        note("start", "taking_over_s", name, s.first_start_s)
        s.stop()
        note("start", "ready_s", name, s.start())
        note("start", "cpu_s", name, cpu_of(s.pid))
        calm(s.pid)
        note("start", "rss", name, rss_of(s.pid) / 2**20)
        text = request(f"http://{HOST}:{s.port}/metrics", timeout=120)[1]
        if f'alertmanager_silences{{state="active"}} {count}\n' not in text:
            raise RuntimeError(f"{name} has not {count} silences")
    finally:
        s.stop()


STAGES = {"ingest": ingest, "notify": notify, "lists": lists, "silence": silence, "start": start}
