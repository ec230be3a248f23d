"""Twilio's API for text messages and calls: https://www.twilio.com/docs/messaging/api/message-resource,
https://www.twilio.com/docs/voice/api/call-resource"""
import base64
import json
import re
import time
import urllib.parse
import xml.etree.ElementTree

ACCOUNT, KEY, SECRET = "AC" + "1f" * 16, "SK" + "2e" * 16, "s3cret:&+"
FROM, TO = "+14155550100", "+491715550100"
SAY = {"language", "voice", "loop"}
GATHER = {"action", "method", "input", "numDigits", "timeout", "actionOnEmptyResult"}


def ENTRY(url):
    return {"api_url": url, "account_sid": ACCOUNT, "api_key": KEY, "secret": SECRET, "from": FROM, "to": "+49 (0)171 5550100"}


BUSY = (429, {"Content-Type": "application/json"}, '{"code": 20429, "message": "Too Many Requests", "status": 429}')


def refuse(code, message):
    more = f"https://www.twilio.com/docs/errors/{code}"
    return 400, {"Content-Type": "application/json"}, json.dumps({"code": code, "message": message, "more_info": more, "status": 400})


def spoken(twiml):
    """What a person hears, and where a key that is pressed goes to."""
    assert len(twiml) <= 4000, f"TwiML of {len(twiml)} characters"
    root = xml.etree.ElementTree.fromstring(twiml)
    assert root.tag == "Response" and not root.attrib, twiml
    heard, action = [], None
    for verb in root.iter():
        if verb.tag == "Say":
            assert set(verb.attrib) <= SAY and verb.text.strip(), twiml
            heard += [verb.text] * int(verb.get("loop", "1"))
        elif verb.tag == "Gather":
            assert set(verb.attrib) <= GATHER and action is None, twiml
            action = verb.attrib["action"]
        else:
            assert verb.tag in ("Response", "Pause"), twiml
    return heard, action


def follow_up(form):
    """Where it is told what becomes of the page; taken out of the form."""
    url = form.pop("StatusCallback", "")
    parts = urllib.parse.urlsplit(url)
    if url and (parts.scheme not in ("http", "https") or not parts.hostname or "_" in parts.hostname or len(url) > 4000):
        return url, refuse(21609, f"Invalid 'StatusCallback' URL: {url}")
    return url, None


class Service:
    def __init__(self):
        self.seen = []
        self.open = set()  # nothing stays open here

    def answer(self, method, path, headers, body):
        assert method == "POST" and headers["Content-Type"] == "application/x-www-form-urlencoded", (method, headers["Content-Type"])
        login = base64.b64encode(f"{KEY}:{SECRET}".encode()).decode()
        assert headers["Authorization"] == f"Basic {login}", headers["Authorization"]
        pairs = urllib.parse.parse_qsl(body.decode("ascii"), keep_blank_values=True, strict_parsing=True)
        form = dict(pairs)
        assert len(form) == len(pairs), pairs
        if not re.fullmatch(r"\+[1-9]\d{7,14}", form["To"]):
            return refuse(21211, f"Invalid 'To' Phone Number: {form['To']}")
        assert form["From"] == FROM, form
        report, refusal = follow_up(form)
        assert 1 <= int(form.pop("ValidityPeriod", "1")) <= 36000, form
        if refusal:
            return refusal
        if path == f"/2010-04-01/Accounts/{ACCOUNT}/Calls.json":
            assert set(form) == {"To", "From", "Twiml"}, form
            heard, action = spoken(form["Twiml"])
            assert len(heard) == 2 and heard[0] == heard[1], heard
            text, sid = heard[0], f"CA{len(self.seen):032x}"
        else:
            assert path == f"/2010-04-01/Accounts/{ACCOUNT}/Messages.json" and set(form) == {"To", "From", "Body"}, (path, form)
            text, action, sid = form["Body"], None, f"SM{len(self.seen):032x}"
            if len(text) > 1600:
                return refuse(21617, "The concatenated message body exceeds the 1600 character limit")
            assert text.strip(), form
        is_resolved = text.startswith(("Resolved: ", "No longer reported: "))
        status = "acknowledged" if text.startswith("Acknowledged") else "resolved" if is_resolved else "firing"
        if re.match(r"\d+ incident updates", text):
            status = "updated"
        self.seen.append({"status": status, "text": text, "to": form["To"], "sid": sid, "action": action, "report": report,
                          "at": time.time()})
        return 201, {"Content-Type": "application/json"}, json.dumps({"sid": sid, "status": "queued", "error_code": None})

    def said(self):
        return self.seen
