"""Groups of 1, 50 and 500 alerts to each service that says how much it takes (services/*.py), and that is busy at first: something
useful arrives every time, once, and within the limits. Who reads alert by alert is told of each, in several messages."""
import datetime
import json
import re

import loopback
import pytest
from test_receivers import failures, start  # noqa: F401  # pylint: disable=unused-import

SIZES = (1, 50, 500)
NAMES = [n for n in loopback.names() if hasattr(loopback.load(n), "CROWDS")]


def crowd(size: int) -> list[dict[str, object]]:
    begin = datetime.datetime.now(datetime.UTC).isoformat()
    return [{"labels": {"alertname": f"PodsOf{size}", "instance": f"checkout-{i:03}", "severity": "critical"}, "startsAt": begin,
             "annotations": {"summary": f"checkout-{i:03} restarts again and again", "description": "See <its log> & its events."},
             "generatorURL": "http://prometheus.example/graph?g0.expr=rate%28restarts%5B5m%5D%29+%3E+0"} for i in range(size)]


def listed_in(text: str) -> set[str]:
    return set(re.findall(r"checkout-\d{3}", text))


def assert_whole(text: str, size: int) -> None:
    """Where alerts are listed at all, each is there or counted as missing."""
    listed, missing = listed_in(text), re.search(r"… and (\d+) more alerts?", text)
    assert not listed or len(listed) + int(missing[1] if missing else 0) == size, text[-200:]


@pytest.mark.parametrize("name", NAMES)
def test_every_group_arrives(name: str, start) -> None:  # noqa: F811
    module = loopback.load(name)
    module.PARALLEL = len(SIZES)
    service = loopback.Loopback(module, busy=len(SIZES) if hasattr(module, "BUSY") else 0)
    entry = module.ENTRY
    module.ENTRY = lambda url: {**entry(url), **module.CROWDS}
    # A notification counts as failed if its retries outlast group_interval, and Pushover's first retry alone takes over 5 seconds.
    # The interval stays short only if alerts that did not fit must follow in the group's next notification.
    each = getattr(module, "EACH", False)
    edge = start(name, module, service, group_interval="300ms" if each else "1h")
    status, body = edge.ask("POST", "/api/v2/alerts", json.dumps([a for n in SIZES for a in crowd(n)]))
    assert status == 200, body

    def texts(said, size):
        return [s["text"] for s in said if re.search(rf"PodsOf{size}\b", s["text"])]

    def is_told(said, size):
        return len(listed_in(" ".join(texts(said, size)))) == size if each else texts(said, size)

    arrived = service.until(lambda said: all(is_told(said, n) for n in SIZES))
    assert service.refused == [] and arrived, (service.refused, service.said(), failures(edge), edge.log[-2000:])
    for n in () if each else SIZES:
        [text] = texts(service.said(), n)
        assert_whole(text, n)
    assert failures(edge) == []
