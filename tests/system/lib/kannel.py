"""Debian's Kannel with the example configuration. fakesmsc stands for the carrier and the phones. The packages go to $FETCHED."""
import os
import re
import subprocess
from pathlib import Path
from urllib.parse import quote, unquote_to_bytes

from cluster import HOST, request, wait_for
from one_phone import PATIENCE_S

ROOT = Path(__file__).resolve().parents[3]
PASSWORD = "password-of-kannel"


def example(name, replacements):
    text = (ROOT / "deploy/examples/sms" / name).read_text()
    for old, new in replacements.items():
        assert old in text, old
        text = text.replace(old, new)
    return text


def fetch():
    """Returns the directory of the packages, and the search path for their libraries."""
    folder = Path(os.environ["FETCHED"]).resolve()

    def unpack(package):
        subprocess.run(["bash", "-ec", '. deploy/lib/packages.sh; fetch_package "$1" "$2"', "fetch", package, folder], check=True, cwd=ROOT)

    unpack("kannel")
    depends = subprocess.run(["apt-cache", "depends", "kannel"], check=True, capture_output=True, text=True).stdout
    libraries = re.findall(r"Depends: (lib(?:ct|hiredis|mariadb|pcre|xml)\S*)", depends)  # Their names differ between Debian releases.
    for package in ("kannel-extras", *libraries):
        unpack(package)
    return folder, ":".join(str(path) for package in libraries for path in (folder / package).glob("**/lib/*-linux-gnu"))


class Kannel:
    def __init__(self, folder, port):
        """`port` returns the port for a name. Replies go to the port "proxy"."""
        self.folder, self.port, self.processes = Path(folder), port, []
        self.packages, self.libraries = fetch()
        (self.folder / "kannel.conf").write_text(
            f"group = core\nadmin-port = {port('admin')}\nadmin-interface = {HOST}\nadmin-password = {PASSWORD}\n"
            f"smsbox-port = {port('smsbox')}\nsmsbox-interface = {HOST}\ndlr-storage = internal\n\n"
            f"group = smsc\nsmsc = fake\nsmsc-id = fake\nport = {port('smsc')}\nour-host = {HOST}\nconnect-allow-ip = {HOST}\n\n"
            + example("kannel.conf", {"13013": f"{port('sendsms')}\nsendsms-interface = {HOST}", "13080": str(port("proxy")),
                                      "KANNEL_PASSWORD": PASSWORD, "delay = 10": "delay = 1"}))

    def start(self):
        self.run("kannel/usr/sbin/bearerbox", ["kannel.conf"], "Status: running")
        self.run("kannel/usr/sbin/smsbox", ["kannel.conf"], "smsbox:")
        self.run("kannel-extras/usr/lib/kannel/test/fakesmsc", ["-H", HOST, "-r", str(self.port("smsc"))], "(online")

    def run(self, program, arguments, status):
        log = self.folder / f"{Path(program).name}.out"
        with log.open("wb") as f:
            self.processes.append(subprocess.Popen([self.packages / program, *arguments], cwd=self.folder, stdin=subprocess.PIPE, stdout=f,
                                                   stderr=f, env=dict(os.environ, LD_LIBRARY_PATH=self.libraries), bufsize=0))

        def is_ready():
            assert self.processes[-1].poll() is None, log.read_text()
            return status in str(request(f"http://{HOST}:{self.port('admin')}/status.txt")[1])
        wait_for(program, PATIENCE_S, is_ready)

    def close(self):
        for process in reversed(self.processes):
            process.kill()
            process.communicate()

    def reply(self, number, text):
        message = f"ucs2 {quote(text.encode('utf-16-be'))}" if "\n" in text else f"text {text}"  # fakesmsc reads one line at a time.
        self.processes[-1].stdin.write(f"{number} +4915550100 {message}\n".encode())

    def texts(self, number):
        """Returns the texts that the phone has received."""
        log = (self.folder / "fakesmsc.out").read_text(errors="replace")
        return [text if kind == "text" else unquote_to_bytes(text.replace("+", " ")).decode("utf-16-be" if kind == "ucs-2" else "utf-8")
                for kind, text in re.findall(rf"Got message \d+: <\S+ {re.escape(number)} (\S+) (.*)>\n", log)]
