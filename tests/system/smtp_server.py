"""A mail server on loopback, strict where real ones are: order of commands, lengths of lines, dots, TLS before AUTH. Each mail is
given to take("MAIL", sender, facts, message) like a request; what it answers with 200 is accepted, with 450 refused for now. `facts`: to, hello, user,
mechanism, tls."""
import base64
import hashlib
import hmac
import os
import re
import socketserver
import ssl
import subprocess
import threading

HOST = "127.0.0.1"
COMMAND_MAX, TEXT_MAX = 512, 1000  # RFC 5321 §4.5.3.1, CR LF included
PATH = r"<((?:\"(?:[^\"\\\x00-\x1f]|\\[^\x00-\x1f])*\"|[^<>\"\s]+)@[^<>@\s]+)>"


def make_certificate(folder, name=f"IP:{HOST}"):
    """Returns the paths of a self-signed certificate and its key."""
    cert, key = os.path.join(folder, "smtp.pem"), os.path.join(folder, "smtp.key")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "365", "-subj",
                    "/CN=mail", "-addext", f"subjectAltName={name}", "-keyout", key, "-out", cert], check=True,
                   capture_output=True)
    return cert, key


class Refused(Exception):
    """A line to answer with, and go on."""


class Session(socketserver.StreamRequestHandler):
    server: "Server"

    def say(self, *lines):
        last = len(lines) - 1
        for i, line in enumerate(lines):
            self.wfile.write((f"{line[:3]}-{line[4:]}" if i < last else line).encode() + b"\r\n")

    def line(self, most):
        text = self.rfile.readline(most + 1)
        if not text:
            raise ConnectionError
        if len(text) > most:
            raise Refused("500 line too long")
        if not text.endswith(b"\r\n") or b"\r" in text[:-2] or b"\0" in text:
            raise Refused("500 bare CR, LF or NUL")
        return text[:-2]

    def handle(self):
        self.tls, self.user, self.mechanism, self.hello = False, None, None, None
        self.reset()
        if self.server.implicit_tls:
            self.start_tls()
        try:
            self.say("220 mail.example ESMTP")
            while self.one():
                pass
        except (ConnectionError, ssl.SSLError, OSError):
            pass

    def reset(self):
        self.sender, self.to = None, []

    def one(self):
        try:
            text = self.line(COMMAND_MAX).decode()
            verb, _, rest = text.partition(" ")
            do = getattr(self, "do_" + verb.lower(), None)
            if do is None:
                raise Refused(f"500 {verb} is no command")
            return do(rest) is not False
        except UnicodeDecodeError:
            self.say("500 not UTF-8")
        except Refused as e:
            if str(e).startswith("500"):
                self.server.complain(str(e))
            self.say(str(e))
        return True

    def start_tls(self):
        self.connection = self.server.context.wrap_socket(self.connection, server_side=True)
        self.rfile, self.wfile = self.connection.makefile("rb"), socketserver._SocketWriter(self.connection)
        self.tls = True

    def auth_offered(self):
        return self.server.users is not None and (self.tls or not self.server.context)

    def do_ehlo(self, rest):
        if not rest:
            raise Refused("501 who?")
        self.hello = rest
        self.reset()
        lines = ["250 mail.example", "250 8BITMIME"]
        if self.server.context and not self.tls:
            lines.append("250 STARTTLS")
        if self.auth_offered():
            lines.append("250 AUTH " + " ".join(self.server.mechanisms))
        self.say(*lines, "250 HELP")

    def do_starttls(self, rest):
        if rest or self.tls or not self.server.context:
            raise Refused("503 no STARTTLS here")
        self.say("220 go ahead")
        self.start_tls()
        self.hello = None
        self.reset()

    def challenge(self, text):
        self.say("334 " + base64.b64encode(text.encode()).decode())
        return base64.b64decode(self.line(COMMAND_MAX)).decode()

    def do_auth(self, rest):
        mechanism, _, initial = rest.partition(" ")
        if not self.auth_offered() or mechanism not in self.server.mechanisms:
            raise Refused("504 no such mechanism")
        users = self.server.users
        if mechanism == "PLAIN":
            _, user, password = (base64.b64decode(initial).decode() if initial else self.challenge("")).split("\0")
            good = users.get(user) == password
        elif mechanism == "LOGIN":
            user = base64.b64decode(initial).decode() if initial else self.challenge("Username:")
            good = users.get(user) == self.challenge("Password:")
        else:
            nonce = f"<{os.urandom(8).hex()}@mail.example>"
            user, _, digest = self.challenge(nonce).rpartition(" ")
            good = hmac.new(users.get(user, "").encode(), nonce.encode(), hashlib.md5).hexdigest() == digest
        if not good:
            raise Refused("535 who are you?")
        self.user, self.mechanism = user, mechanism
        self.say("235 welcome")

    def do_mail(self, rest):
        m = re.fullmatch(r"(?i:FROM):" + PATH + r"((?: [A-Z0-9-]+(?:=[^ =]+)?)*)", rest)
        if self.hello is None or self.sender is not None:
            raise Refused("503 out of order")
        if self.server.users is not None and self.user is None:
            raise Refused("530 authentication required")
        if not m:
            raise Refused("501 no address")
        self.sender = m[1]
        self.say("250 ok")

    def do_rcpt(self, rest):
        m = re.fullmatch(r"(?i:TO):" + PATH, rest)
        if self.sender is None:
            raise Refused("503 out of order")
        if not m:
            raise Refused("501 no address")
        self.to.append(m[1])
        self.say("250 ok")

    def do_data(self, rest):
        if rest or not self.to:
            raise Refused("503 out of order")
        self.say("354 go ahead")
        lines, bad = [], None
        while True:
            try:
                text = self.line(TEXT_MAX)
            except Refused as e:
                bad = bad or str(e)
                continue
            if text == b".":
                break
            lines.append(text[1:] if text.startswith(b".") else text)
        if bad:
            self.server.complain(bad)
            raise Refused("554 " + bad[4:])
        facts = {"to": self.to, "hello": self.hello, "user": self.user, "mechanism": self.mechanism, "tls": self.tls}
        status = self.server.take("MAIL", self.sender, facts, b"".join(x + b"\r\n" for x in lines))[0]
        self.reset()
        self.say("250 queued" if status == 200 else "451 later" if status == 450 else "554 refused")

    def do_rset(self, _):
        self.reset()
        self.say("250 ok")

    def do_noop(self, _):
        self.say("250 ok")

    def do_quit(self, _):
        self.say("221 bye")
        return False


class Server(socketserver.ThreadingTCPServer):
    """users: user -> password or CRAM-MD5 secret, None: mail is taken from anybody. certificate: for STARTTLS, or from the first
    byte; None: there is no TLS."""
    daemon_threads, allow_reuse_address = True, True

    def __init__(self, take, users=None, mechanisms=("PLAIN", "LOGIN", "CRAM-MD5"), certificate=None, implicit_tls=False, listen=(HOST, 0)):
        self.take, self.users, self.mechanisms, self.implicit_tls = take, users, mechanisms, implicit_tls
        self.context, self.complaints = None, []
        if certificate:
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.context.load_cert_chain(*certificate)
        super().__init__(listen, Session)
        self.address = f"{listen[0]}:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def complain(self, text):
        """A breach of the protocol: kept, and shown to take as a mail without a body."""
        self.complaints.append(text)
        self.take("BREACH", text, {}, b"")

    def handle_error(self, request, client_address):
        pass  # closed by the sender

    def close(self):
        self.shutdown()
        self.server_close()
