"""`tocsinctl status` reports a provider's rejected credentials once, until any delivery with them succeeds."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from switched import switched

OAUTH2 = 'webhook_configs: [{url: "@/push", http_config: {oauth2: {client_id: a, client_secret: b, token_url: "@/token"}}}]'
TWILIO = f'twilio_configs: [{{api_url: "@", account_sid: AC{"0" * 32}, secret: b, from: "+12025550100", to: "+12025550101"}}]'


class Provider(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200 if self.server.accepts else 401)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps({"access_token": "token", "sid": "SM" + "0" * 32} if self.server.accepts else
                                    {"error": "invalid_client", "error_description": "AADSTS7000222: Expired."}).encode())


@pytest.fixture
def provider():
    with ThreadingHTTPServer(("127.0.0.1", 0), Provider) as server:
        server.accepts = False
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.mark.parametrize(("integration", "error"), [(OAUTH2, r"invalid_client \(AADSTS7000222\) Fix"), (TWILIO, "401")],
                         ids=["oauth2", "twilio"])
def test_one_delivery_clears_the_failures_of_all_users(tmp_path, provider, integration, error):
    with (switched(tmp_path, {"fra1": ["e1"]}) as d,
          d.edited("global.yml", "{role: primary}", "{user: ann}, {user: bob}, {user: cem}"),
          d.edited("global.yml", f'webhook_configs: [{{url: "http://{d.address("receiver")}/push"}}]',
                   integration.replace("@", f"http://127.0.0.1:{provider.server_port}"), "g1")):
        d.fire("fra1", "Down", team="web", severity="page")
        problems = d.expect("critical", f"and 2 more with the same credentials.*{error}")
        assert [p["check"] for p in problems].count("receivers") == 1
        d.tocsinctl("incidents", "ack", "--yes", "alertname=Down")
        provider.accepts = True
        with d.edited("global.yml", ", {user: bob}, {user: cem}", "", "g1"):
            d.fire("fra1", "Slow", team="web", severity="page")
            d.expect("ok")
