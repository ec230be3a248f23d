"""A proxy in front of a node. It passes the web interface's files unchanged, but replaces every text in a JSON response with a hostile
value. The values rotate, so each field has had each value after enough rounds."""

from __future__ import annotations

import base64
import http.server
import json
import random
import re
import threading
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

MIB = 1 << 20
ACT = "window.hit=1"
EVIL = "//evil.invalid/"
RECIPES = [
    f"<script data-evil>{ACT}</script>",
    f"<img data-evil src=x onerror={ACT}>",
    f"<svg data-evil/onload={ACT}>",
    f'"><b data-evil onclick={ACT}>',
    f"' autofocus data-evil onfocus='{ACT}",
    f"</pre></li></ul><h1 data-evil onmouseover={ACT}>",
    "</textarea></title></style><base href=//evil.invalid>",
    f"<iframe data-evil srcdoc='<script>parent.{ACT}</script>'>",
    "<link data-evil rel=stylesheet href=//evil.invalid/a.css>",
    "<!--",
    "]]>",
    "<style data-evil>*{display:none}</style>",
    f"<form data-evil action={EVIL}><button>x",
    "<meta http-equiv=refresh content='0;url=//evil.invalid'>",
    f"javascript:{ACT}",
    f"JaVaScRiPt:{ACT}//https://",
    f" javascript:{ACT}",
    f"java\nscript:{ACT}",
    f"data:text/html,<script>{ACT}</script>",
    f"vbscript:{ACT}",
    f"https:javascript:{ACT}",
    f'http:{EVIL}" onclick="{ACT}',
    f"https:{EVIL}?<b data-evil>",
    "//evil.invalid",
    "#/silences/new?filter={}",
    "blob:x",
    "file:///etc/passwd",
    "{{7*7}}",
    "${window.hit=1}",
    "{{constructor.constructor('window.hit=1')()}}",
    "<%= 1 %>",
    "%s%n",
    "$(x)",
    "__proto__",
    "constructor",
    "toString",
    "hasOwnProperty",
    "null",
    "undefined",
    "NaN",
    "0",
    "-1",
    "true",
    "[object Object]",
    "",
    " ",
    "\n" * 40,
    "\u202eevil",
    "\u2066\u202e\u2067evil",
    "\u200f\u061c\u05d0\u05d1 abc",
    "\u202a" * 200,
    "\u0000\u0001\u001b[31m\u007f\u009f",
    "\u2028\u2029\r\n\t\v\f",
    "\u200b\u200c\u200d\ufeff\u2060",
    "e" + "\u0301" * 300,
    "\ud800",
    "\udfff\ud800",
    "\ufffe\uffff",
    "😀👩\u200d👩\u200d👧\u200d👦🏴\U000e0067",
    "Ω" * 400,
    "﷽" * 60,
    "x" * 10000,
    "1" * 10000,
    "a_" * 5000,
    "W" * 3000,
    "é " * 4000,
    "&lt;b&gt;&amp;&#x3c;",
    "\\",
    '"',
    "'",
    "`",
    "\\u003cscript\\u003e",
    "%3Cscript%3E",
    "%",
    "%zz",
    "../" * 50,
    "?key=1#",
    'a="b",c=~"("',
    '{a="}',
    'a"b{c}',
    "*" * 500,
    "-" * 300,
    "\u00ad" * 500,
    "\u3000" * 300,
    "2026-13-45T99:99:99Z",
    "9" * 400,
]
# This one value breaks out of an attribute, creates an element, is a script URL and is wider than any screen.
COMBINED = f"javascript:{ACT}//\"'><img data-evil src=x onerror={ACT}>{'W' * 150}"
# The views branch on these fields, so they are only replaced in the rounds that imitate a broken node.
KEPT = {"v", "state", "status", "what", "severity", "node", "since", "start", "bucket"}
READING_POSTS = ("/api/v1/simulate", "/api/v1/silences/preview")


def values(seed: int, count: int) -> list[str]:
    """Distinct ones: each recipe, one of 1 MiB, then recipes joined."""
    rng, found = random.Random(seed), [*RECIPES, ("word " * MIB)[:MIB]]
    while len(found) < count:
        one = rng.choice(["", " ", "\n"]).join(rng.choice(RECIPES) for _ in range(rng.randint(2, 3))) + str(len(found))
        found.append(one[:20000])
    rng.shuffle(found)
    return found


class Front:
    """`login` is "user:password", or "" for a client that has not logged in. Requests that change something are not forwarded."""

    def __init__(self, target: str, login: str, seed: int, count: int) -> None:
        self.target, self.login, self.values = target, login, values(seed, count)
        self.known = dict[tuple[str, bytes], tuple[int, dict[str, str], bytes]]()
        self.begin(None)
        front = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def do_GET(self) -> None:
                sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, headers, body = front.answer(self.path, sent, self.headers.get("Tocsin-Key", ""))
                self.send_response(status)
                for name, value in headers.items():
                    self.send_header(name, value)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_GET

            def log_message(self, *args: object) -> None:
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def begin(self, at: int | None) -> None:
        """Starts a round at this position in the list of values. In the round None, every text is a variant of COMBINED."""
        self.at, self.same = at, dict[str, str]()
        self.broken = at is not None and at % 100 == 75

    def instead(self, text: str) -> str:
        """Equal texts get equal values within a round, so that references between objects still work."""
        n = len(self.same)
        return self.same.setdefault(text, f"{COMBINED}{n}" if self.at is None else self.values[(self.at + n) % len(self.values)])

    def original(self, path: str) -> str:
        """Restores the names that a view took from one response and used in its next request."""
        real = {value: text for text, value in list(self.same.items())}

        def restore(part: re.Match[str]) -> str:
            found = real.get(urllib.parse.unquote_plus(part[0]))
            return part[0] if found is None else urllib.parse.quote(found, safe="")
        return re.sub(r"[^/?&=]*%[^/?&=]*", restore, path)

    def fetch(self, path: str, sent: bytes, key: str) -> tuple[int, dict[str, str], bytes]:
        headers = {"X-Requested-With": "tocsin", "Content-Type": "application/json", **({"Tocsin-Key": key} if key else {})}
        if self.login:
            headers["Authorization"] = f"Basic {base64.b64encode(self.login.encode()).decode()}"
        try:
            with urllib.request.urlopen(urllib.request.Request(self.target + path, sent or None, headers), timeout=30) as a:
                dropped = ("Content-Length", "Transfer-Encoding", "ETag", "Connection", "Date")
                return a.status, {n: v for n, v in a.headers.items() if n not in dropped}, a.read()
        except urllib.error.HTTPError as e:
            return e.code, {"Content-Type": e.headers.get("Content-Type", "")}, e.read()

    def answer(self, path: str, sent: bytes = b"", key: str = "") -> tuple[int, dict[str, str], bytes]:
        if sent and not path.startswith(READING_POSTS):
            return 409, {"Content-Type": "application/json"}, json.dumps({"error": self.instead("error")}).encode()
        path = self.original(path)
        if (path, sent) not in self.known:
            self.known[path, sent] = self.fetch(path, sent, key)
        status, headers, body = self.known[path, sent]
        if not headers.get("Content-Type", "").startswith("application/json"):
            return status, headers, body
        value = json.loads(body)
        if path == "/api/tocsin/v1/session":
            value |= {"sso": True, "sso_name": "the identity provider"}
        return status, headers, json.dumps(self.change(value, "")).encode()

    def change(self, value: Any, name: str) -> Any:
        if isinstance(value, list):
            return [self.change(one, name) for one in value]
        if isinstance(value, dict):
            free = name in ("labels", "annotations")  # The sender chooses these keys too.
            return {
                (self.instead(key) if free and n % 3 == 2 else key): self.change(one, key) for n, (key, one) in enumerate(value.items())
            }
        kept = name in KEPT or name.endswith(("_at", "At", "from", "until"))
        return self.instead(value) if isinstance(value, str) and (self.broken or not kept) else value

    def close(self) -> None:
        self.server.shutdown()
        self.server.server_close()
