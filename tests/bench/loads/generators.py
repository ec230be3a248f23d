"""Generates the request bodies of the realistic and varied loads. The uniform load is built into loadgen.c.

The same seed always gives the same alerts. `send` is 0 for the first post of each alert, 1 for its first resend, and so on."""
import functools
import itertools
import random
import time
import urllib.parse
from collections.abc import Iterator

import inventory
import load_profile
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
    """Generates the worst case. Each alert independently has one of 200 names, 20 clusters, 500 namespaces and 1,000 teams. It has a
    unique generatorURL, and two measured values that change with every resend."""
    return batches(varied_alerts(count, send, now_ms, seed), itertools.repeat(BATCH))
