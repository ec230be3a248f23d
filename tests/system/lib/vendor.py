"""The loopback server and the calendar that the mock on-call services share.

The mocks share no logic with tocsin. They list every shift from the start of a rotation, and mark it in a grid of half hours.
"""

import http.server
import json
import os
import random
import subprocess
import threading
from datetime import UTC, datetime, timedelta
from urllib.parse import parse_qsl, urlsplit
from zoneinfo import ZoneInfo

KEY = "read-only-key-0123456789"
SPRING, AUTUMN = datetime(2025, 2, 11, 10, 30, tzinfo=UTC), datetime(2025, 9, 6, 23, 0, tzinfo=UTC)  # Clocks change within 90 days.
ZONES = ["Europe/Berlin", "America/New_York", "Australia/Sydney", "Asia/Kolkata", "UTC"]
HOURS = [0, *range(4, 24)]  # The vendors do not document restrictions that start or end while the clocks change.
DAY_CODES = ["MO", "TU", "WE", "TH", "FR", "SA", "SU"]
NAMES = ["ann", "bob", "cem", "dee", "eli", "fay", "gus"]
USERS = [name.upper() for name in NAMES]
SLOT_S, PAGE_SIZE = 1800, 3
HOUR, DAY, WEEK = timedelta(hours=1), timedelta(days=1), timedelta(weeks=1)
parse = datetime.fromisoformat


def iso(time):
    return time.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def local(text, zone):
    """Python adds durations to the result in local time."""
    return parse(text).astimezone(ZoneInfo(zone))


def slots(start, end):
    return range(int(start.timestamp()) // SLOT_S, int(end.timestamp()) // SLOT_S)


def steps(start, end, step):
    while start < end:
        yield start
        start += step


def spans(grid, start, end):
    """Converts {slot: users} to (start, end, user) for each uninterrupted shift."""
    since, wanted = {}, slots(start, end)
    for slot in range(wanted.start, wanted.stop + 1):
        users = grid.get(slot, ()) if slot in wanted else ()
        for user in sorted(u for u in since if u not in users):
            yield *(iso(datetime.fromtimestamp(s * SLOT_S, UTC)) for s in (since.pop(user), slot)), user
        for user in users:
            since.setdefault(user, slot)


def tocsinctl(*args, key=KEY):
    env = os.environ | {"TOCSIN_IMPORT_KEY": key, "no_proxy": "*"}
    done = subprocess.run([os.environ["TOCSINCTL"], *map(str, args)], env=env, capture_output=True, text=True, timeout=600, check=False)
    assert KEY not in done.stdout + done.stderr
    assert "Sanitizer" not in done.stderr and "runtime error" not in done.stderr, done.stderr
    return done


def files_in(directory):
    return {str(p.relative_to(directory)): p.read_text() for p in directory.rglob("*") if p.is_file()}


class Vendor:
    """A subclass defines `name`, `authorization`, `get(path segments, query)` and `add_random_schedule()`."""

    def __init__(self, seed=0):
        self.random, self.now, self.serial = random.Random(seed), (SPRING, AUTUMN)[seed % 2], 0
        self.requests, self.responses = [], []
        self.intercept = lambda path, body: None  # Can change the body, or return (status, headers, body).

    def __enter__(self):
        vendor = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                status, headers, body = vendor.respond(self.path, self.headers)
                data = body if isinstance(body, bytes) else json.dumps(body).encode()
                self.send_response(status)
                for name, value in ({"Content-Length": len(data)} | headers).items():
                    self.send_header(name, str(value))
                self.end_headers()
                self.wfile.write(data)

            def log_message(self, *args):
                pass

        self.server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
        self.url = self.link_url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()
        return self

    def __exit__(self, *args):
        self.server.shutdown()
        self.server.server_close()

    def respond(self, target, headers):
        url = urlsplit(target)
        self.requests.append(target)
        if headers["Authorization"] != self.authorization:
            return 401, {}, {"message": f"Invalid key: {headers['Authorization']}"}
        body = json.loads(json.dumps(self.get(url.path.strip("/").split("/"), dict(parse_qsl(url.query)))))
        self.responses.append((url.path, body))
        return self.intercept(url.path, body) or (200 if body is not None else 404, {}, body)

    def run(self, directory, *args, command=None, key=KEY):
        return tocsinctl("import", command or self.name, directory, "--url", self.url, "--from", iso(self.now), *args, key=key)

    def verify(self, directory, *args):
        return self.run(directory, *args, command="verify")

    def new_id(self):
        self.serial += 1
        return f"ID{self.serial}"

    def chance(self, probability):
        return self.random.random() < probability

    def some_users(self, most=4):
        return self.random.sample(USERS, self.random.randint(1, most))

    def some_time(self, first_day, last_day, zone):
        day = self.now.astimezone(ZoneInfo(zone)) + self.random.randint(first_day, last_day) * DAY
        return day.replace(hour=self.random.choice(HOURS), minute=0)

    def some_periods(self, zone, most=4):
        for _ in range(self.random.randint(0, most)):
            start = self.some_time(-5, 92, zone)
            yield start, start + self.some_length(start, self.random.choice([12, 200]))

    def some_length(self, start, most_hours):
        return self.random.choice([h for h in range(1, most_hours + 1) if (start.hour + h) % 24 in HOURS]) * HOUR
