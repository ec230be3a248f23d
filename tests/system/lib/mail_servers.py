"""Runs Debian's Postfix and snmptrapd on loopback with the example files, without installing the packages."""

import contextlib
import json
import os
import re
import shutil
import smtplib
import subprocess
import sysconfig
from pathlib import Path

from cluster import HOST, wait_for
from saved_mails import DOMAIN, EXAMPLES, PROGRAM, ROOT, TRAPTOEMAIL

PATIENCE_S = 60
SERVICES = """\
pickup unix n - n - 1 pickup
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
flush unix n - n - 0 flush
showq unix n - n - - showq
retry unix - - n - - error
proxymap unix - - n - - proxymap
postlog unix-dgram n - n - 1 postlogd
"""


def unpack(directory, *names):
    """Unpacks the packages and their missing libraries, and returns the environment in which the programs find those."""
    fetched = Path(os.environ["FETCHED"]).absolute()

    def copy(name):
        subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_package "$@"', "fetch", name, fetched], check=True, cwd=ROOT)
        subprocess.run(["cp", "-a", fetched / name / "usr", directory], check=True)

    for name in names:
        copy(name)
    plan = subprocess.check_output(["apt-get", "--simulate", "--no-install-recommends", "install", *names], text=True)
    for name in re.findall(r"^Inst (lib\S+) \(", plan, re.MULTILINE):
        copy(name)
    return {**os.environ, "LD_LIBRARY_PATH": f"{directory}/usr/lib/postfix:{directory}/usr/lib/{sysconfig.get_config_var('MULTIARCH')}"}


@contextlib.contextmanager
def serving(argv, environment, log, greeting):
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, env=environment, start_new_session=True) as process:
        try:
            wait_for(f"the start of {argv[0]}", PATIENCE_S, lambda: log.exists() and greeting in log.read_text())
            yield
        finally:
            process.terminate()


class Postfix:
    """Every user must be able to read the directory. Accounts that every Debian system has replace those of the package."""

    def __init__(self, directory, port, log):
        self.directory, self.port, self.log = directory, port, log
        self.environment = {**unpack(directory, "postfix", "snmptrapd", "snmp"), "MAIL_CONFIG": str(directory), "MIBS": "",
                            "SNMP_PERSISTENT_DIR": f"{directory}/snmp"}
        for name in ("incoming", "active", "deferred", "defer", "bounce", "hold", "corrupt", "flush", "maildrop", "trace", "public",
                     "private", "pid", "data"):
            (directory / "queue" / name).mkdir(parents=True)
            shutil.chown(directory / "queue" / name, "daemon")
        (directory / "journal").mkdir()
        shutil.chown(directory / "journal", "nobody")
        shutil.copytree(PROGRAM.with_name("device_alerts"), directory / "device_alerts")
        command = f"{shutil.copy(PROGRAM, directory)} --config {directory}/mail.ini"
        transport = (EXAMPLES / "master.cf").read_text().replace("user=tocsin-mail", "user=nobody")
        (directory / "master.cf").write_text(
            f"{HOST}:{port} inet n - n - - smtpd\n{SERVICES}{transport.replace('/usr/sbin/tocsin-mail', command)}")
        (directory / "main.cf").write_text((EXAMPLES / "main.cf").read_text() + f"""\
compatibility_level = 3.6
myhostname = mail.example.org
inet_protocols = ipv4
smtpd_peername_lookup = no
default_transport = retry
alias_maps =
mail_owner = daemon
setgid_group = mail
queue_directory = {directory}/queue
data_directory = {directory}/queue/data
meta_directory = {directory}
daemon_directory = {directory}/usr/lib/postfix/sbin
maillog_file = {log}
maillog_file_prefixes = /
import_environment = MAIL_CONFIG LD_LIBRARY_PATH POSTLOG_SERVICE POSTLOG_HOSTNAME
""")
        os.utime(directory / "main.cf", (0, 0))  # Postfix waits while the file is new.

    def running(self):
        return serving([self.directory / "usr/lib/postfix/sbin/master", "-d"], self.environment, self.log, "daemon started")

    def receiving_traps(self):
        config, log = self.directory / "traps.conf", self.log.with_name("snmptrapd.log")
        example = (TRAPTOEMAIL / "snmptrapd.conf").read_text()
        config.write_text(example.replace("/usr/bin", f"{self.directory}/usr/bin").replace("127.0.0.1:25", f"{HOST}:{self.port}"))
        return serving([self.directory / "usr/sbin/snmptrapd", "-f", "-X", "-C", "-c", config, "-Lf", log, f"udp:{HOST}:{self.port}"],
                       self.environment, log, "NET-SNMP version")

    def run(self, program, *args):
        return subprocess.check_output([self.directory / "usr" / program, *args], env=self.environment, text=True)

    def queue(self):
        return [json.loads(line) for line in self.run("sbin/postqueue", "-j").splitlines()]

    def wait_for_log(self, pattern):
        return wait_for(pattern, PATIENCE_S, lambda: re.search(pattern, self.log.read_text(errors="replace")))

    def send(self, message, to="ups", status="sent"):
        """Waits for the result of the first delivery attempt, and returns the queue ID."""
        with smtplib.SMTP(HOST, self.port, "device.example.org") as smtp:
            smtp.ehlo()
            smtp.mail("")
            smtp.rcpt(f"{to}@{DOMAIN}")
            code, reply = smtp.data(message.replace(b"\n", b"\r\n"))
        assert code == 250, reply
        queue_id = reply.split()[-1].decode()
        result = self.wait_for_log(rf"{queue_id}: to=.* status=(\w+) .*")
        assert result[1] == status, result[0]
        return queue_id

    def hold(self):
        wait_for("the messages to leave the active queue", PATIENCE_S, lambda: all(m["queue_name"] == "deferred" for m in self.queue()))
        self.run("sbin/postsuper", "-h", "ALL")

    def retry(self, queue_id):
        self.run("sbin/postsuper", "-H", queue_id)
        self.run("sbin/postqueue", "-f")
        self.wait_for_log(f"{queue_id}: removed")
