"""Generates the request bodies of the realistic, varied and log loads. The uniform load is built into loadgen.c.

The same seed always gives the same alerts. `send` is 0 for the first post of each alert, 1 for its first resend, and so on."""
import functools
import itertools
import random
import time
import urllib.parse
import uuid
from collections.abc import Iterator

import inventory
import load_profile
import log_lines
from load_profile import Json

BATCH = 64
RESEND_S = 60
VALID_S = 86400  # Prometheus uses four minutes, but no alert may expire during a benchmark.


@functools.cache
def timestamp(ms: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(ms // 1000)) + f".{ms % 1000:03}Z"


def times(evaluated_ms: int, age_s: int, send: int) -> Json:
    return {"endsAt": timestamp(evaluated_ms + (VALID_S + send * RESEND_S) * 1000), "startsAt": timestamp(evaluated_ms - age_s * 1000)}


def batches(alerts: Iterator[Json], sizes: Iterator[int]) -> Iterator[str]:
    while batch := list(itertools.islice(alerts, next(sizes))):
        yield load_profile.to_json(batch)


def annotation(profile: Json, labels: inventory.Labels, reading: int) -> str:
    """Fills in a template. Each `reading` selects a recorded value and replaces up to two of its last digits."""
    samples, values = profile.get("values", [[]]), []
    for value in samples[reading % len(samples)]:
        digits = 2 if value[-2:].isdigit() and len(value) > 2 else 1
        values.append(value[:-digits] + f"{reading // len(samples):02}"[-digits:])
    return str(profile["template"]).format(*values, **labels)


def cluster_alerts(rules: list[Json], number: int, send: int, now_ms: int, seed: int) -> Iterator[Json]:
    rng = random.Random(f"{seed}/{number}")
    resends = [random.Random(f"{seed}/{number}/{i}") for i in range(send)]
    objects, cluster = inventory.objects(rng), inventory.cluster_name(number)
    for rule in rules:
        evaluated_ms, url = now_ms - rng.randrange(30000), rule["url"].format(cluster=cluster)
        for member in rng.sample(objects[rule["kind"]], rule["alerts"]):
            values, reading = {**member, "cluster": cluster}, rng.getrandbits(32)
            for resend in resends:
                if resend.random() < rule["changed_share"]:
                    reading = resend.getrandbits(32)
            yield {"annotations": {name: annotation(text, values, reading) for name, text in rule["annotations"].items()},
                   **times(evaluated_ms, 0 if rng.random() < rule["late_share"] else 30, send), "generatorURL": url,
                   "labels": {name: text.format_map(values) for name, text in rule["labels"].items()}}


def realistic(count: int, send: int, now_ms: int, seed: int = 1) -> Iterator[str]:
    """Generates as many clusters like the recorded one as needed. Each has its own Prometheus, and their requests alternate."""
    profile, rng = load_profile.read(), random.Random(seed)
    per_cluster = profile["statistics"]["alerts"]
    sizes = itertools.cycle(rng.sample(profile["request_sizes"], len(profile["request_sizes"])))
    senders = [batches(itertools.islice(cluster_alerts(profile["rules"], number, send, now_ms, seed), count - first), sizes)
               for number, first in enumerate(range(0, count, per_cluster))]
    return (body for turn in itertools.zip_longest(*senders) for body in turn if body)


def varied_alerts(count: int, send: int, now_ms: int, seed: int) -> Iterator[Json]:
    rng, readings = random.Random(seed), random.Random(f"{seed}/{send}")
    rules = list(itertools.product(inventory.PRODUCTS, ["latency", "errors", "saturation", "backlog", "restarts", "lag", "memory",
                                                        "timeouts", "retries", "evictions"]))
    namespaces = [f"{product}-{i}" for product in inventory.PRODUCTS for i in range(25)]
    for i in range(count):
        (product, symptom), cluster, namespace = rng.choice(rules), inventory.cluster_name(rng.randrange(20)), rng.choice(namespaces)
        name, service = f"{product.title()}{symptom.title()}High".replace("-", ""), rng.choice(inventory.COMPONENTS)
        pod, instance = f"{service}-{inventory.suffix(rng, 9)}-{inventory.suffix(rng, 5)}", f"10.{i >> 16}.{i >> 8 & 255}.{i & 255}:9100"
        limit = rng.randrange(50, 1000)
        query = urllib.parse.quote_plus(f'{product}:{symptom}:rate5m{{namespace="{namespace}",pod="{pod}"}} > {limit}')
        yield {
            "annotations": {
                "description": f"Pod {namespace}/{pod} on {instance} in {cluster} reports {symptom} of "
                               f"{limit * readings.uniform(1, 9):.3f}, which is above the limit of {limit}. "
                               f"{readings.uniform(0, 100):.2f}% of its requests are affected.",
                "runbook_url": f"https://runbooks.example.org/alerts/{name}",
                "summary": f"High {symptom} for {service} in {namespace}"},
            **times(now_ms - rng.randrange(30000), 30, send),
            "generatorURL": f"https://prometheus.{cluster}.example.org/graph?g0.expr={query}&g0.tab=1",
            "labels": {"alertname": name, "cluster": cluster, "instance": instance, "job": f"{product}-exporter", "namespace": namespace,
                       "pod": pod, "prometheus": "monitoring/k8s", "service": service,
                       "severity": rng.choice(["info", "warning", "critical"]), "team": f"team-{rng.randrange(1000)}"}}


def varied(count: int, send: int, now_ms: int, seed: int = 1) -> Iterator[str]:
    """Generates metric alerts that share little text. Each alert independently has one of 200 names, 20 clusters, 500 namespaces
    and 1,000 teams. It has a unique generatorURL, and two measured values that change with every resend."""
    return batches(varied_alerts(count, send, now_ms, seed), itertools.repeat(BATCH))


def log_fields(rng: random.Random) -> inventory.Labels:
    """Returns the labels that LogQL's parser extracts from a line. Each of the six optional fields is in half of the lines."""
    optional = {"method": rng.choice(["GET", "POST", "PUT", "DELETE"]), "status": rng.choice(["500", "502", "503", "504"]),
                "path": f"/api/v1/{rng.choice(inventory.PRODUCTS)}/{rng.randrange(10 ** 6)}", "span_id": f"{rng.getrandbits(64):016x}",
                "tenant": f"tenant-{rng.randrange(300)}", "user": rng.choice(log_lines.NAMES)}
    return {"level": "error", "request_id": str(uuid.UUID(int=rng.getrandbits(128), version=4)),
            "trace_id": f"{rng.getrandbits(128):032x}", **{name: value for name, value in optional.items() if rng.random() < 0.5}}


def log_alerts(count: int, send: int, now_ms: int, seed: int) -> Iterator[Json]:
    rng = random.Random(seed)
    pods = inventory.objects(rng)["pod"]
    for evaluation in itertools.count():
        number = evaluation % len(inventory.PRODUCTS)
        product, cluster = inventory.PRODUCTS[number], inventory.cluster_name(rng.randrange(4))
        own = [pod for pod in pods if pod["namespace"].startswith(product)]
        name, evaluated_ms = f"{product.title()}ErrorLogged".replace("-", ""), now_ms - rng.randrange(30000)
        query = urllib.parse.quote_plus(f'count_over_time({{namespace=~"{product}-.+"}} |= "error" | json | logfmt [5m]) > 0')
        for _ in range(rng.randint(1, 200)):
            if (count := count - 1) < 0:
                return
            pod = rng.choice(own)
            labels = {"alertname": name, "app": f"{product}-{pod['container']}", "cluster": cluster, "container": pod["container"],
                      "namespace": pod["namespace"], "pod": pod["pod"], "severity": "warning", "team": product, **log_fields(rng)}
            line = log_lines.line(labels, timestamp(evaluated_ms - rng.randrange(300000)), rng)
            if number % 2:
                labels["line"] = line
            yield {
                "annotations": {
                    "description": f"Pod {pod['namespace']}/{pod['pod']} logged this error:\n```\n{line}\n```",
                    "summary": f"Request {labels['request_id']} failed in {labels['app']}",
                    "trace_url": f"https://tempo.example.org/trace/{labels['trace_id']}"},
                **times(evaluated_ms, 0, send), "generatorURL": f"https://loki.{cluster}.example.org/graph?g0.expr={query}&g0.tab=1",
                "labels": dict(sorted(labels.items()))}


def logs(count: int, send: int, now_ms: int, seed: int = 1) -> Iterator[str]:
    """Generates one alert for each error line, as Loki's ruler does. Each evaluation of one of the 20 rules finds up to 200 lines. All
    alerts quote their line in an annotation, and half of the rules also keep it as a label. A resend changes only endsAt."""
    return batches(log_alerts(count, send, now_ms, seed), itertools.repeat(BATCH))
