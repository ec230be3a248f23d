"""Writes history entries as a global node records them, for the tests and the benchmark of tocsinctl plan --replay."""
import hashlib
import json


def digest(text, n):
    return hashlib.sha256(text.encode()).hexdigest()[:n]


def entry(at_ms, what, **fields):
    return at_ms, json.dumps({"at_ms": at_ms, "mono_ms": 1, "what": what, **fields}, separators=(",", ":")) + "\n"


def alert(at_ms, labels, incident, firing=True):
    return entry(at_ms, "alert", fp=digest(json.dumps(labels), 16), incident=digest(incident, 24), site=labels["site"], edge="e1",
                 row={"labels": labels, "starts_ms": at_ms, "ends_ms": 0, "firing": firing})


def event(at_ms, what, incident, team, **fields):
    return entry(at_ms, what, incident=digest(incident, 24), title=incident, team=team, **fields)
