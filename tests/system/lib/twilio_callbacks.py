"""Posts the signed forms with which Twilio reports replies, key presses and deliveries."""
import base64
import hashlib
import hmac
import urllib.error
import urllib.parse
import urllib.request

import loopback

TOKEN = "the account's t0ken"
twilio = loopback.load("twilio")


def post(url: str, form: dict[str, str], token: str = TOKEN, to: str = "") -> tuple[int, str]:
    """Signs the form for `url`. A load balancer may pass the request on to another URL, `to`."""
    text = url + "".join(k + form[k] for k in sorted(form))
    signature = base64.b64encode(hmac.new(token.encode(), text.encode(), hashlib.sha1).digest()).decode()
    request = urllib.request.Request(to or url, urllib.parse.urlencode(form).encode(), {"X-Twilio-Signature": signature})
    try:
        with urllib.request.urlopen(request, timeout=30) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as e:
        return e.code, e.read().decode()
