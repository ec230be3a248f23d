"""Alert senders for test_senders.py: Debian's Prometheus and vmalert, and models of the senders that Debian does not package.

Every sender watches a Monitored object and posts the same alerts to all servers. The short form shortens the intervals, and
TOCSIN_LONG=1 uses the senders' default of one minute."""
import contextlib
import dataclasses
import datetime
import http.server
import json
import os
import socket
import subprocess
import threading
import time

from cluster import HOST, request

LONG = os.environ.get("TOCSIN_LONG") == "1"
EVALUATION_S, RESEND_S = (60, 60) if LONG else (1, 5)
PROBLEMS = ("old", "early", "during_restart", "late", "silenced")
OLD_AGE_S = 3 * 86400


def rfc3339(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z")


class Monitored:
    """The monitored system. It counts how often each reader has checked it, so that the test can wait for evaluations."""

    def __init__(self):
        self.problems, self.checks = frozenset(), {}

    def check(self, reader):
        self.checks[reader] = self.checks.get(reader, 0) + 1
        return self.problems


@dataclasses.dataclass
class Environment:
    """What a sender needs to run. The sender registers its cleanup in `stack`."""

    monitored: Monitored
    targets: list  # host:port of each server
    restarting: threading.Lock  # held while the servers stop or start, so that a model's request reaches both or neither
    folder: str
    packages: str
    stack: contextlib.ExitStack

    def write(self, name, content):
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="utf-8") as f:
            json.dump(content, f)
        return path

    def run(self, name, argv):
        with open(os.path.join(self.folder, f"{name}.log"), "wb") as log:
            process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)

    def serve(self, content_type, answer):
        """Starts an HTTP server that responds with answer(path), and returns its address."""
        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                body = answer(self.path).encode()
                with contextlib.suppress(ConnectionError):
                    self.send_response(200)
                    self.send_header("Content-Type", content_type)
                    self.send_header("Content-Length", str(len(body)))
                    self.end_headers()
                    self.wfile.write(body)

            do_POST = do_GET

            def log_message(self, *args):
                pass

        server = self.stack.enter_context(http.server.ThreadingHTTPServer((HOST, 0), Handler))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.stack.callback(server.shutdown)
        return f"{HOST}:{server.server_port}"


class Sender:
    readers = 1  # how many processes or threads check the monitored system
    sources = 1  # how many alerts one problem causes
    same_times = True  # False if a notification's startsAt or endsAt depends on when the server received or flushed the alert
    may_bounce = False  # whether the sender contradicts itself for a moment when an alert starts or resolves


# ---- real programs ----

def rules(expression):
    rule = {"alert": "Problem", "expr": expression, "labels": {"severity": "critical"}, "annotations": {"summary": "{{ $labels.problem }}"}}
    return {"groups": [{"name": "problems", "rules": [rule]}]}


class Prometheus(Sender):
    """Replicas share their external URL and source address, and the second one sees every change one evaluation later.

    With `blocked`, a further Alertmanager accepts connections and never responds. Prometheus sends one batch at a time and waits
    for that timeout, so its alerts reach the other servers late."""

    def __init__(self, replicas=1, blocked=False):
        self.readers, self.blocked = replicas, blocked
        self.same_times, self.may_bounce = replicas == 1, replicas > 1

    def start(self, env):
        previous = {}

        def metrics(path):
            problems = env.monitored.check(path)
            if path != "/0":
                problems, previous[path] = previous.get(path, ()), problems
            return "".join(f'problem{{problem="{name}"}} {int(name in problems)}\n' for name in PROBLEMS)

        exporter = env.serve("text/plain; version=0.0.4", metrics)
        alertmanagers = [{"static_configs": [{"targets": env.targets}]}]
        if self.blocked:
            hanging = env.stack.enter_context(socket.create_server((HOST, 0), backlog=1024))
            alertmanagers.append({"timeout": f"{RESEND_S * 3 // 2}s",
                                  "static_configs": [{"targets": [f"{HOST}:{hanging.getsockname()[1]}"]}]})
        for replica in range(self.readers):
            config = env.write(f"prometheus{replica}.yml", {
                "global": {"evaluation_interval": f"{EVALUATION_S}s", "scrape_interval": f"{EVALUATION_S}s"},
                # The range keeps a scrape that times out on a busy machine from resolving the alerts.
                "rule_files": [env.write(f"rules{replica}.yml", rules("last_over_time(problem[1h]) == 1"))],
                "scrape_configs": [{"job_name": "node", "metrics_path": f"/{replica}", "static_configs": [{"targets": [exporter]}]}],
                "alerting": {"alertmanagers": alertmanagers}})
            env.run(f"prometheus{replica}", [
                f"{env.packages}/prometheus/usr/bin/prometheus", f"--config.file={config}", f"--storage.tsdb.path=tsdb{replica}",
                f"--web.listen-address={HOST}:0", "--web.external-url=http://prometheus.example.org",
                f"--rules.alert.resend-delay={RESEND_S}s"])


class Vmalert(Sender):
    def start(self, env):
        def query(_path):
            result = [{"metric": {"problem": name}, "value": [time.time(), "1"]} for name in env.monitored.check("vmalert")]
            return json.dumps({"status": "success", "data": {"resultType": "vector", "result": result}})

        intervals = [] if LONG else [f"-evaluationInterval={EVALUATION_S}s", f"-rule.resendDelay={RESEND_S}s"]
        env.run("vmalert", [
            f"{env.packages}/victoria-metrics/usr/bin/vmalert", f"-rule={env.write('rules.yml', rules('problem == 1'))}",
            f"-datasource.url=http://{env.serve('application/json', query)}", f"-httpListenAddr={HOST}:0",
            "-external.url=http://vmalert.example.org", *(f"-notifier.url=http://{target}" for target in env.targets), *intervals])


# ---- models ----

@dataclasses.dataclass
class Alert:
    """A model's record of one problem. `sent` is 0 until the current state has been sent."""

    started: float
    resolved: float = 0
    sent: float = 0


class Model(Sender):
    """Runs on two hosts with alerts of their own, because several senders that agree must not influence the edge's time either.
    The problem "old" began three days before the test."""

    readers = sources = 2
    user_agent = "curl/7.88.1"
    backdate_s = 0
    posts_once = ()  # the problems that are never repeated
    retries = False  # whether a failed request is repeated at the next evaluation

    def fields(self, alert, now, host):
        """Returns the alert's fields other than its labels, or None if the sender does not post it now."""
        raise NotImplementedError

    def start(self, env):
        stop = threading.Event()
        for number in range(self.readers):
            thread = threading.Thread(target=self.loop, args=(env, f"host{number}.example.org", stop))
            thread.start()
            env.stack.callback(thread.join)
        env.stack.callback(stop.set)

    def evaluate(self, alerts, problems, now):
        for name in problems:
            if name not in alerts or alerts[name].resolved:
                alerts[name] = Alert(now - self.backdate_s - (OLD_AGE_S if name == "old" else 0))
        for name, alert in alerts.items():
            if name not in problems and not alert.resolved:
                alert.resolved, alert.sent = now - self.backdate_s, 0

    def loop(self, env, host, stop):
        alerts = {}
        while not stop.is_set():
            with env.restarting:
                problems, now = env.monitored.check(host), time.time()
                self.evaluate(alerts, problems, now)
                due = {name: fields for name, alert in alerts.items()
                       if not (name in self.posts_once and alert.sent) and (fields := self.fields(alert, now, host)) is not None}
                body = [{"labels": {"alertname": "Problem", "problem": name, "host": host, "severity": "critical"}, **fields}
                        for name, fields in due.items()]
                statuses = [request(f"http://{target}/api/v2/alerts", body, headers={"User-Agent": self.user_agent})[0]
                            for target in env.targets if body]
            assert set(statuses) <= {0, 200}, statuses
            if all(statuses) or not self.retries:
                for name in due:
                    alerts[name].sent = now
            stop.wait(EVALUATION_S)


class RuleEvaluator(Model):
    """Behaves like Prometheus' rules/alerting.go. It sends a change immediately and repeats firing and resolved alerts after the
    resend delay. A firing alert ends four resend delays ahead, and a resolved one at the evaluation that resolved it."""

    path = ""
    resolved_retention_s = 15 * 60

    def starts_at(self, alert):
        return alert.started

    def fields(self, alert, now, host):
        if now - alert.sent < RESEND_S or (alert.resolved and now - alert.resolved > self.resolved_retention_s):
            return None
        return {"startsAt": rfc3339(self.starts_at(alert)), "endsAt": rfc3339(alert.resolved or now + 4 * RESEND_S),
                "generatorURL": f"http://{host}{self.path}", "annotations": {"summary": "A rule matched."}}


class ThanosRuler(RuleEvaluator):
    """Thanos (August 2026) uses Prometheus' rule manager with its own client: cmd/thanos/rule.go and pkg/clientconfig/http.go."""

    user_agent, path = "Thanos/0.43.0", "/graph?g0.expr=problem+%3D%3D+1&g0.tab=1"


class Loki(RuleEvaluator):
    """Loki (August 2026) uses Prometheus' rule manager and notifier, so it identifies itself as Prometheus with Loki's version:
    pkg/ruler/base/ruler.go and pkg/util/build/build.go. Without an external URL, the generatorURL is relative."""

    user_agent, path = "Prometheus/3.7.6", "/explore?left=%7B%22queries%22%3A%5B%5D%7D"

    def fields(self, alert, now, host):
        fields = super().fields(alert, now, host)
        return fields and {**fields, "generatorURL": self.path}


class Grafana(RuleEvaluator):
    """Grafana sends with a copy of Prometheus' notifier, including its User-Agent: pkg/services/ngalert/sender/notifier.go.
    The times come from state/state.go and state/compat.go in the same directory."""

    user_agent, path = "Prometheus/", "/alerting/grafana/a1b2c3/view?orgId=1"


class OlderGrafana(Grafana):
    """Versions without State.FiredAt set both startsAt and endsAt of a resolved alert to the time when it resolved."""

    same_times = False

    def starts_at(self, alert):
        return alert.resolved or alert.started


class NewerVmalert(RuleEvaluator):
    """Unlike Debian's version, vmalert 1.150 subtracts -rule.evalDelay (30 s) from the evaluation time and rounds it down to the
    interval (1 min). That dates the start and the resolve back by 30 to 90 s, but not the end of a firing alert:
    app/vmalert/rule/group.go and alerting.go."""

    user_agent, path, backdate_s = "Go-http-client/1.1", "/vmalert/alert?group_id=1&alert_id=2", 75


class ScriptPostsOnce(Model):
    """Posts only labels when a problem begins, and an endsAt when it ends."""

    same_times, retries = False, True

    def fields(self, alert, now, host):
        if alert.sent:
            return None
        return {"endsAt": rfc3339(alert.resolved)} if alert.resolved else {}


class ScriptRepeats(Model):
    """Reports every check on every run, with a fixed startsAt and a generatorURL. If all is well, endsAt is the current time."""

    same_times = False

    def fields(self, alert, now, host):
        if now - alert.sent < RESEND_S:
            return None
        return {"startsAt": rfc3339(alert.started), "endsAt": rfc3339(now if alert.resolved else now + 4 * RESEND_S),
                "generatorURL": f"http://{host}/checks"}


class ScriptOnlyResolves(ScriptRepeats):
    """Reports on every run that all is well, and never fires."""

    sources = 0

    def evaluate(self, alerts, problems, now):
        for name in PROBLEMS:
            alerts.setdefault(name, Alert(now - 3600, resolved=now))


class ScriptStopsRepeating(Model):
    """Repeats the labels while a problem lasts, and leaves the end to resolve_timeout."""

    same_times = False
    # After a restart, an edge keeps a repeated alert for five minutes. Without this, whether the alert is repeated before the restart
    # would depend on timing.
    posts_once = ("during_restart",)

    def fields(self, alert, now, host):
        return None if alert.resolved else {}


class ScriptPostsEvents(Model):
    """Posts each problem once, with an endsAt that is a short time ahead."""

    retries = True

    def fields(self, alert, now, host):
        if alert.sent or alert.resolved:
            return None
        return {"startsAt": rfc3339(now), "endsAt": rfc3339(now + 3 * RESEND_S)}
