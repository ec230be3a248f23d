"""A gateway for text messages as many providers have it: a form with a key, and an answer that refuses by 200."""
import re
import urllib.parse

KEY = "k3y&+"


def ENTRY(url):
    return {"url": f"{url}/send", "form": {"to": "491715550100", "text": "{{ template \"twilio.default.text\" . }}"},
            "secret": KEY, "secret_field": "key", "accepted": "OK", "send_acknowledged": True}


BUSY = (200, {}, "ERR busy")


class Service:
    def __init__(self):
        self.seen = []
        self.open = set()  # nothing stays open here

    def answer(self, method, path, headers, body):
        assert (method, path) == ("POST", "/send") and headers["Content-Type"] == "application/x-www-form-urlencoded", (method, path)
        form = dict(urllib.parse.parse_qsl(body.decode("ascii"), keep_blank_values=True, strict_parsing=True))
        assert set(form) == {"key", "to", "text"} and form["key"] == KEY and re.fullmatch(r"\d+", form["to"]), form
        text = form["text"]
        is_resolved = text.startswith(("Resolved: ", "No longer reported: "))
        status = "acknowledged" if text.startswith("Acknowledged") else "resolved" if is_resolved else "firing"
        self.seen.append({"status": status, "text": text})
        return 200, {}, "OK 1"

    def said(self):
        return self.seen
