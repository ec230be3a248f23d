"""Reduces a recording of Prometheus's requests to profile.json, from which the realistic load is generated."""
import collections
import itertools
import json
import pathlib
import re
import zlib
from statistics import fmean
from typing import Any

from inventory import Labels

Json = dict[str, Any]

PATH = pathlib.Path(__file__).with_name("profile.json")
VALUE_SAMPLES, SIZE_SAMPLES = 8, 40
MEASUREMENT = re.compile(r"\d+(?:\.\d+)?(?:[dhm] \d+)*")  # A number, or a duration such as 3d 4h 5m 6s without its last unit.


def to_json(value: Any) -> str:
    """Encodes a value as Prometheus and Loki do."""
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":"))
    return text.replace("&", "\\u0026").replace("<", "\\u003c").replace(">", "\\u003e")


def histories(bodies: list[str]) -> list[list[Json]]:
    """Returns the successive posts of each alert."""
    posts = collections.defaultdict(list)
    for body in bodies:
        for alert in json.loads(body):
            posts[tuple(alert["labels"].items())].append(alert)
    return list(posts.values())


def changed_share(alerts: list[list[Json]]) -> float:
    """Returns the share of resends that change an annotation. Each alert has the same weight, however long it was recorded."""
    return fmean(fmean(old["annotations"] != new["annotations"] for old, new in itertools.pairwise(posts))
                 for posts in alerts if len(posts) > 1)


def statistics(bodies: list[str]) -> dict[str, float]:
    """Returns the properties of a load that determine how much it costs to receive."""
    alerts = histories(bodies)
    posts, labels = sum(map(len, alerts)), [posts[0]["labels"] for posts in alerts]
    return {
        "alerts": len(alerts),
        "alerts_per_request": posts / len(bodies),
        "bytes_per_alert": sum(map(len, bodies)) / posts,
        "compressed_bytes_per_alert": sum(len(zlib.compress(body.encode())) for body in bodies) / posts,
        "labels_per_alert": fmean(map(len, labels)),
        "distinct_labels": len({pair for pairs in labels for pair in pairs.items()}),
        "distinct_descriptions": len({posts[0]["annotations"]["description"] for posts in alerts}),
        "groups": len({(pairs["alertname"], pairs.get("namespace")) for pairs in labels}),
        "changed_share_of_resends": changed_share(alerts),
    }


def sample(values: list[Any], count: int) -> list[Any]:
    return [values[(2 * i + 1) * len(values) // (2 * count)] for i in range(count)]


def replace_labels(text: str, labels: Labels, names: list[str]) -> str:
    """Replaces the values of the named labels with placeholders for str.format."""
    for name in sorted(names, key=lambda name: -len(labels[name])):
        text = re.sub(rf"(?<![\w{{}}]){re.escape(labels[name])}(?![\w{{}}])", f"{{{name}}}", text)
    return text


def text_profile(texts: list[str]) -> Json:
    """Returns the most common wording of the texts, with samples of the measured values if those differ."""
    template = collections.Counter(MEASUREMENT.sub("{}", text) for text in texts).most_common(1)[0][0]
    texts = [text for text in texts if MEASUREMENT.sub("{}", text) == template]
    if len(set(texts)) == 1:
        return {"template": texts[0]}
    return {"template": template, "values": [MEASUREMENT.findall(text) for text in sample(texts, VALUE_SAMPLES)]}


def rule_profile(alerts: list[list[Json]], objects: dict[str, list[Labels]]) -> Json:
    posts = list(itertools.chain.from_iterable(alerts))
    first = posts[0]
    varying = [name for name, value in first["labels"].items() if any(post["labels"][name] != value for post in posts)]
    kind = next(kind for kind, members in objects.items()
                if any(all(member.get(name) == first["labels"][name] for name in varying) for member in members))
    names = [name for name in first["labels"] if name in (*varying, "cluster", "instance")]
    return {
        "alerts": len(alerts),
        "kind": kind,
        "changed_share": round(changed_share(alerts), 3),
        "late_share": round(fmean(history[0]["startsAt"] != first["startsAt"] for history in alerts), 3),
        "labels": {name: f"{{{name}}}" if name in names else value for name, value in first["labels"].items()},
        "annotations": {name: text_profile([replace_labels(post["annotations"][name], post["labels"], names) for post in posts])
                        for name in first["annotations"]},
        "url": replace_labels(first["generatorURL"], first["labels"], ["cluster"]),
    }


def write(bodies: list[str], objects: dict[str, list[Labels]]) -> None:
    by_name = collections.defaultdict(list)
    for posts in histories(bodies):
        by_name[posts[0]["labels"]["alertname"]].append(posts)
    recorded = json.dumps({name: round(value, 3) for name, value in statistics(bodies).items()})
    sizes = sample(sorted(len(json.loads(body)) for body in bodies), SIZE_SAMPLES)
    rules = ",\n".join(json.dumps(rule_profile(alerts, objects)) for _, alerts in sorted(by_name.items()))
    PATH.write_text(f'{{"statistics": {recorded},\n"request_sizes": {sizes},\n"rules": [\n{rules}\n]}}\n', encoding="utf-8")


def read() -> Json:
    profile: Json = json.loads(PATH.read_text(encoding="utf-8"))
    return profile
