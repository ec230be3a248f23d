"""A webhook's service: Alertmanager's body, version 4, member by member (docs/reference/webhook.md)."""
import json

MEMBERS = {"receiver": str, "status": str, "alerts": list, "notification_reason": str, "groupLabels": dict, "commonLabels": dict,
           "commonAnnotations": dict, "routeLabels": dict, "externalURL": str, "version": str, "groupKey": str,
           "truncatedAlerts": int}
ALERT = {"status": str, "labels": dict, "annotations": dict, "startsAt": str, "endsAt": str, "generatorURL": str,
         "fingerprint": str}


def ENTRY(url):
    return {"send_resolved": True, "url": f"{url}/alerts"}


CROWDS = {}
EACH = True
BUSY = (429, {}, b"")


def check_members(what, value, members):
    assert list(value) == list(members), f"{what} has {list(value)}"
    for name, kind in members.items():
        assert isinstance(value[name], kind), f"{what}.{name} is {value[name]!r}"


class Service:
    def __init__(self):
        self.seen = []

    def answer(self, method, path, headers, body):
        assert (method, path) == ("POST", "/alerts"), f"{method} {path}"
        assert headers["Content-Type"] == "application/json", headers["Content-Type"]
        assert headers["User-Agent"].startswith("Alertmanager/"), headers["User-Agent"]
        if len(body) > 100_000:
            return 413, {}, b""  # a limit that nobody has told
        value = json.loads(body)
        check_members("the body", value, MEMBERS)
        for alert in value["alerts"]:
            check_members("an alert", alert, ALERT)
        assert value["version"] == "4" and value["alerts"], value
        firing = any(a["status"] == "firing" for a in value["alerts"])
        assert value["status"] == ("firing" if firing else "resolved") or value["truncatedAlerts"], value["status"]
        text = " ".join(f"{a['labels']['alertname']} {a['labels'].get('instance')}" for a in value["alerts"])
        self.seen.append({"status": value["status"], "text": f"{text} … and {value['truncatedAlerts']} more alerts"})
        return 200, {}, b""

    def said(self):
        return self.seen
