"""Debian's PostgreSQL, on a Unix socket in a folder of its own. The package is fetched and unpacked into $FETCHED; nothing is installed."""
from __future__ import annotations

import ctypes
import os
import platform
import pwd
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

from cluster import wait_for

ROOT = Path(__file__).resolve().parents[3]
VERSION = 15 if platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm" else 17
PACKAGE = f"postgresql-{VERSION}"
PROGRAMS = f"{PACKAGE}/usr/lib/postgresql/{VERSION}/bin"


def fetch() -> str:
    folder = os.path.abspath(os.environ["FETCHED"])
    os.makedirs(folder, exist_ok=True)
    subprocess.run(["bash", "-ec", f'. deploy/lib/packages.sh; fetch_package {PACKAGE} "$1"', "fetch", folder], check=True, cwd=ROOT)
    return os.path.join(folder, PROGRAMS)


class Refused(Exception):
    """What the server, or libpq, says."""


class Connection:
    """One of libpq's, which is there because the programs need it."""

    def __init__(self, dsn: str) -> None:
        self.pq = ctypes.CDLL("libpq.so.5")
        for name in ("PQconnectdb", "PQexec"):
            getattr(self.pq, name).restype = ctypes.c_void_p
        for name in ("PQerrorMessage", "PQgetvalue"):
            getattr(self.pq, name).restype = ctypes.c_char_p
        self.conn = ctypes.c_void_p(self.pq.PQconnectdb(dsn.encode()))
        if self.pq.PQstatus(self.conn) != 0:
            words = self.pq.PQerrorMessage(self.conn).decode()
            self.close()
            raise Refused(words)

    def ask(self, sql: str) -> list[tuple[str, ...]]:
        """All values as text, NULL as ''."""
        result = ctypes.c_void_p(self.pq.PQexec(self.conn, sql.encode()))
        try:
            if self.pq.PQresultStatus(result) not in (1, 2):  # PGRES_COMMAND_OK, PGRES_TUPLES_OK
                raise Refused(self.pq.PQerrorMessage(self.conn).decode())
            rows, columns = range(self.pq.PQntuples(result)), range(self.pq.PQnfields(result))
            return [tuple(self.pq.PQgetvalue(result, row, column).decode() for column in columns) for row in rows]
        finally:
            self.pq.PQclear(result)

    def close(self) -> None:
        self.pq.PQfinish(self.conn)


class Postgres:
    """It does not run as root: then everything belongs to nobody, below /tmp, for pytest's own folders are closed to him."""

    def __init__(self, *settings: str) -> None:
        self.programs, self.settings = fetch(), settings
        self.folder = tempfile.mkdtemp(prefix="tocsin-pg-", dir="/tmp")
        self.owner = pwd.getpwnam("nobody").pw_uid if os.getuid() == 0 else os.getuid()
        os.chown(self.folder, self.owner, -1)
        self.data = os.path.join(self.folder, "data")
        self.process: subprocess.Popen[bytes] | None = None
        self.dsn = f"host={self.folder} user=tocsin dbname=postgres"
        subprocess.run([f"{self.programs}/initdb", "--pgdata", self.data, "--username=tocsin", "--auth=trust", "--encoding=UTF8",
                        "--locale=C.UTF-8", "--no-sync", "--no-instructions"], check=True, stdout=subprocess.DEVNULL, user=self.owner,
                       cwd=self.folder)

    def start(self) -> None:
        self.process = None
        wait_for("PostgreSQL to answer", 120, self.answers)

    def answers(self) -> bool:
        """It ends at once while another one's processes are still dying."""
        if self.process is None or self.process.poll() is not None:
            options = ["listen_addresses=", f"unix_socket_directories={self.folder}", "fsync=off", *self.settings]
            with open(os.path.join(self.folder, "log"), "ab") as log:
                self.process = subprocess.Popen([f"{self.programs}/postgres", "-D", self.data, *(f"--{o}" for o in options)], stdout=log,
                                                stderr=log, stdin=subprocess.DEVNULL, user=self.owner, cwd=self.folder)
        try:
            Connection(self.dsn).close()
            return True
        except Refused:
            return False

    def ask(self, sql: str) -> list[tuple[str, ...]]:
        connection = Connection(self.dsn)
        try:
            return connection.ask(sql)
        finally:
            connection.close()

    def kill(self) -> None:
        """All of its processes, each of which is a session of its own."""
        assert self.process is not None
        self.process.send_signal(signal.SIGSTOP)  # so that there are no more of them
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED)
        children = Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()
        for pid in [*map(int, children), self.process.pid]:  # A child cannot disappear while its parent is stopped.
            os.kill(pid, signal.SIGKILL)
        self.process.wait()
        self.process = None

    def close(self) -> None:
        if self.process is not None:
            self.process.send_signal(signal.SIGQUIT)
            self.process.wait()
        shutil.rmtree(self.folder)
