"""An OpenID provider on loopback whose responses a test can change, delay or break."""

import base64
import datetime
import hashlib
import hmac
import ipaddress
import json
import secrets
import ssl
import threading
import time
from collections import namedtuple
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, unquote_plus, urlencode, urlsplit

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils

CLIENT, SECRET = "tocsin", "s3cret with:+&%~ signs"
METADATA = "/.well-known/openid-configuration"
RSA_KEY = rsa.generate_private_key(65537, 2048)
Request = namedtuple("Request", "path form authorization")


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def ec_key(curve=ec.SECP256R1):
    return ec.generate_private_key(curve())


def without_none(members):
    return {name: value for name, value in members.items() if value is not None}


def public_pem(key):
    return key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)


def jwk(key, **more):
    numbers, size = key.public_key().public_numbers(), (key.key_size + 7) // 8
    if isinstance(key, rsa.RSAPrivateKey):
        return {"kty": "RSA", "n": b64(numbers.n.to_bytes(size, "big")), "e": "AQAB", **more}
    return {"kty": "EC", "crv": f"P-{key.key_size}", "x": b64(numbers.x.to_bytes(size, "big")), "y": b64(numbers.y.to_bytes(size, "big")),
            **more}


def signature(algorithm, key, data):
    if algorithm == "none":
        return b""
    digest = getattr(hashes, "SHA" + algorithm[2:])()
    if algorithm.startswith("HS"):
        return hmac.digest(public_pem(key), data, digest.name)
    if algorithm.startswith("ES"):
        return b"".join(n.to_bytes((key.key_size + 7) // 8, "big") for n in utils.decode_dss_signature(key.sign(data, ec.ECDSA(digest))))
    return key.sign(data, padding.PKCS1v15() if algorithm[0] == "R" else padding.PSS(padding.MGF1(digest), digest.digest_size), digest)


def sign(header, claims, key):
    text = ".".join(b64(json.dumps(without_none(part)).encode()) for part in (header, claims))
    return f"{text}.{b64(signature(header['alg'], key, text.encode()))}"


def tls_context(path):
    """Writes a self-signed certificate for 127.0.0.1 and its key to `path`."""
    key, now = ec_key(), datetime.datetime.now(datetime.UTC)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "provider")])
    cert = (x509.CertificateBuilder(name, name, key.public_key(), 1, now - datetime.timedelta(1), now + datetime.timedelta(1))
            .add_extension(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]), False)
            .add_extension(x509.BasicConstraints(True, None), True).sign(key, hashes.SHA256()))
    with open(path, "wb") as f:
        f.write(cert.public_bytes(serialization.Encoding.PEM))
        f.write(key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(path)
    return context


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()))
        status, body, *location = self.server.respond(Request(self.path, form, self.headers.get("Authorization")))
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for url in location:
            self.send_header("Location", url)
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_POST = do_GET

    def log_message(self, *args):
        pass


class Provider(ThreadingHTTPServer):
    """In `claims`, `header` and `metadata`, the value None removes a member. `responses` maps a path to (status, body[, location])."""

    request_queue_size = 128

    def __init__(self, certificate=None):
        super().__init__(("127.0.0.1", 0), Handler)
        if certificate:
            self.socket = tls_context(certificate).wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server_port}"
        self.responding = threading.Event()
        self.reset()
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def reset(self):
        self.key, self.keys, self.header = RSA_KEY, [jwk(RSA_KEY, kid="first")], {"alg": "RS256", "kid": "first"}
        self.claims, self.metadata, self.responses, self.userinfo = {}, {}, {}, {"sub": "subject"}
        self.requests, self.codes, self.device_error = [], {}, None
        self.responding.set()

    def __exit__(self, *args):
        self.responding.set()
        self.shutdown()
        self.server_close()

    def handle_error(self, request, client_address):
        """A node may disconnect before the response."""

    def seen(self, path):
        return [r for r in self.requests if r.path == path]

    def authorize(self, url):
        """Approves the login that `url` begins, and returns the URL of the callback."""
        query, code = dict(parse_qsl(urlsplit(url).query)), secrets.token_urlsafe() + "+/="
        assert url.startswith(self.url + "/authorize?") and "openid" in query["scope"].split()
        assert (query["response_type"], query["code_challenge_method"]) == ("code", "S256")
        self.codes[code] = query
        return query["redirect_uri"] + "?" + urlencode({"code": code, "state": query["state"], "iss": self.url})

    def respond(self, request):
        self.requests.append(request)
        self.responding.wait()
        if request.path in self.responses:
            return self.responses[request.path]
        if request.path == METADATA:
            return 200, without_none({
                "issuer": self.url, "jwks_uri": self.url + "/keys", "authorization_response_iss_parameter_supported": True,
                "authorization_endpoint": self.url + "/authorize", "token_endpoint": self.url + "/token",
                "userinfo_endpoint": self.url + "/userinfo", "device_authorization_endpoint": self.url + "/device", **self.metadata})
        if request.path == "/keys":
            return 200, {"keys": self.keys}
        if request.path == "/userinfo":
            return (200, self.userinfo) if request.authorization == "Bearer access" else (401, {})
        client = self.client_of(request)
        if client is None or (request.path == "/device" and request.form.get("client_id") != client):
            return 401, {"error": "invalid_client"}
        if request.path == "/device":
            return 200, {"device_code": "device", "user_code": "ABCD-EFGH", "verification_uri": self.url + "/activate", "expires_in": 300}
        return self.redeem(client, request.form)

    def client_of(self, request):
        pair = request.form.get("client_id"), request.form.get("client_secret")
        if request.authorization:
            pair = tuple(unquote_plus(part) for part in base64.b64decode(request.authorization.split()[1]).decode().split(":"))
        return pair[0] if pair in ((CLIENT, SECRET), ("public", None)) else None

    def redeem(self, client, form):
        login = self.codes.pop(form.get("code"), {})
        if form["grant_type"] == "urn:ietf:params:oauth:grant-type:device_code":
            if self.device_error or form["device_code"] != "device":
                return 400, {"error": self.device_error or "invalid_grant"}
        elif (login.get("redirect_uri"), login.get("code_challenge")) != (
                form["redirect_uri"], b64(hashlib.sha256(form["code_verifier"].encode()).digest())):
            return 400, {"error": "invalid_grant"}
        claims = {"iss": self.url, "sub": "subject", "aud": client, "iat": int(time.time()), "exp": int(time.time()) + 300,
                  "nonce": login.get("nonce"), "email": "alice@example.org", "email_verified": True, **self.claims}
        return 200, {"token_type": "Bearer", "access_token": "access", "id_token": sign(self.header, claims, self.key)}
