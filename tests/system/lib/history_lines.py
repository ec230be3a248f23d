"""Lines of a global node's history as months would bring them: many alerts, some of which fire again and again, and a tree of teams."""
import bisect
import itertools
import json
import random
import sqlite3
from collections.abc import Iterable, Iterator
from pathlib import Path

NAMES = [
    ("NodeFilesystemAlmostOutOfSpace", ["instance", "device", "mountpoint", "fstype"]), ("NodeMemoryMajorPagesFaults", ["instance"]),
    ("KubePodCrashLooping", ["namespace", "pod", "container"]), ("KubeDeploymentReplicasMismatch", ["namespace", "deployment"]),
    ("KubePersistentVolumeFillingUp", ["namespace", "persistentvolumeclaim"]), ("TargetDown", ["job", "namespace", "service"]),
    ("PostgresqlReplicationLag", ["instance", "datname"]), ("RedisDown", ["instance"]), ("ProbeFailure", ["instance", "job"]),
    ("HighRequestLatency", ["service", "handler", "method"]), ("HTTPErrorsHigh", ["service", "code"]),
    ("CertificateExpiresSoon", ["instance", "subject"]), ("KafkaConsumerGroupLag", ["consumergroup", "topic", "partition"]),
    ("EtcdNoLeader", ["instance"]), ("BackupMissing", ["job", "database"]), ("NodeClockSkewDetected", ["instance"]),
]
TEAMS_N, SERVICES_N, SITES_N = 150, 1200, 12
BLOCK_BYTES = 65536


class Alert:
    def __init__(self, r: random.Random) -> None:
        name, keys = r.choice(NAMES)
        service = r.randrange(SERVICES_N)
        self.site, self.team, self.fp = f"dc{r.randrange(SITES_N)}", f"team-{service % TEAMS_N}", f"{r.getrandbits(64):016x}"
        labels = {"alertname": name, "severity": "critical", "site": self.site, "team": self.team, "cluster": f"{self.site}-{service % 4}",
                  "prometheus": f"monitoring/k8s-{service % 2}", "environment": "staging" if service % 5 == 0 else "prod",
                  "service": f"svc-{service}"}
        labels |= {key: f"{key}-{r.getrandbits(20):05x}.{self.site}.example.org" for key in keys}
        self.labels = json.dumps(labels, separators=(",", ":"))


def lines(n: int, from_ms: int, until_ms: int, seed: int = 1, alerts_n: int = 200_000) -> Iterator[tuple[int, str]]:
    """(time, line) in the order of time. An alert fires and opens an incident, somebody is paged and acknowledges, it ends. The first few
    alerts fire most often: the k-th one in proportion to 1 / k."""
    r = random.Random(seed)
    alerts = [Alert(r) for _ in range(alerts_n)]
    weights = list(itertools.accumulate(1 / (k + 20) for k in range(alerts_n)))
    for i in range(0, n, 7):
        a = alerts[bisect.bisect_left(weights, r.random() * weights[-1])]
        at, incident = from_ms + (until_ms - from_ms) * i // n, f"{r.getrandbits(96):024x}"
        row = f'"row":{{"site":"{a.site}","labels":{a.labels},"episode":{i},"starts_ms":{at}'
        story = (f'"what":"alert","fp":"{a.fp}",{row},"state":"firing"}}',
                 f'"what":"incident","incident":"{incident}","cause":"opened","team":"{a.team}","generation":1',
                 f'"what":"applied","fp":"{a.fp}","site":"{a.site}","incident":"{incident}","cause":"firing"',
                 f'"what":"paged","incident":"{incident}","to":"{a.team}-pager/webhook[0]","round":0,"step":0,"reason":"step"',
                 f'"what":"acknowledged","incident":"{incident}","user":"user-{i % 900}"',
                 f'"what":"alert","fp":"{a.fp}",{row},"state":"resolved"}}',
                 f'"what":"incident","incident":"{incident}","cause":"resolved","team":"{a.team}","generation":1')
        for k, said in enumerate(story[:n - i]):
            yield at + k, f'{{"at_ms":{at + k},"mono_ms":{at + k - from_ms},{said},"n":{i + k}}}\n'


class HistoryFile:
    """history.db as a daemon writes it (docs/formats/edge-store.md)."""

    def __init__(self, folder: Path) -> None:
        self.db = sqlite3.connect(folder / "history.db", isolation_level=None, timeout=60)
        self.db.execute("PRAGMA journal_mode=WAL")
        self.db.execute("PRAGMA synchronous=OFF")
        self.db.execute("CREATE TABLE IF NOT EXISTS blocks(n INTEGER PRIMARY KEY, from_ms INTEGER NOT NULL, to_ms INTEGER NOT NULL, "
                        "lines INTEGER NOT NULL, body BLOB NOT NULL)")
        self.db.execute("PRAGMA user_version=1")

    def add(self, written: Iterable[tuple[int, str]], block_bytes: int = BLOCK_BYTES) -> None:
        """In blocks of that size."""
        block: list[str] = []
        size, first_ms, at_ms = 0, 0, 0
        for at_ms, line in written:
            first_ms = first_ms if block else at_ms
            block.append(line)
            size += len(line)
            if size >= block_bytes:
                self.put(first_ms, at_ms, block)
                block, size = [], 0
        if block:
            self.put(first_ms, at_ms, block)

    def put(self, from_ms: int, to_ms: int, block: list[str]) -> None:
        self.db.execute("INSERT INTO blocks(from_ms, to_ms, lines, body) VALUES(?, ?, ?, ?)",
                        (from_ms, to_ms, len(block), "".join(block).encode()))

    def close(self) -> None:
        self.db.close()
