"""Template files of the configuration, in the messages of the real tocsin-edge."""

import http.server
import json
import queue
import signal
import threading

import pytest

from edge import Edge


@pytest.fixture
def receiver():
    told = queue.Queue()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            told.put((self.path, self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_):
            pass

    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield server.server_address[1], told
    server.shutdown()


@pytest.fixture
def edge(tmp_path, receiver):
    (tmp_path / "am.yml").write_text(f"""\
templates: ['tmpl/*.tmpl']
route: {{receiver: team, group_wait: 0s, group_by: [alertname], routes: [{{receiver: team, labels: {{desk: 'd-{{{{ .GroupLabels.alertname }}}}'}}}}]}}
receivers:
  - name: team
    webhook_configs: [{{url: 'http://127.0.0.1:{receiver[0]}/{{{{ template "where" . }}}}'}}]
""")
    (tmp_path / "tmpl").mkdir()
    (tmp_path / "tmpl/a.tmpl").write_text('{{ define "where" }}first/{{ .CommonLabels.alertname }}{{ end }}')
    e = Edge(tmp_path).ready()
    yield e
    e.end(signal.SIGKILL)


def post(edge, name):
    assert edge.ask("POST", "/api/v2/alerts", json.dumps([{"labels": {"alertname": name}}]))[0] == 200


def test_a_message_uses_the_files_and_a_broken_one_changes_nothing(edge, receiver, tmp_path):
    port, told = receiver
    post(edge, "A")
    path, body = told.get(timeout=60)
    assert path == "/first/A"
    assert json.loads(body)["routeLabels"] == {"desk": "d-A"}

    at = len(edge.log)
    (tmp_path / "tmpl/b.tmpl").write_text('{{ define "where" }}second{{ end')
    assert edge.ask("POST", "/-/reload")[0] == 500
    assert "b.tmpl: template: b.tmpl:1:" in edge.wait_log("configuration error", at)
    post(edge, "B")
    assert told.get(timeout=60)[0] == "/first/B"

    (tmp_path / "tmpl/b.tmpl").write_text('{{ define "where" }}second{{ end }}')
    assert edge.ask("POST", "/-/reload")[0] == 200
    post(edge, "C")
    assert told.get(timeout=60)[0] == "/second"


def test_a_broken_template_stops_the_start(edge, tmp_path):
    edge.end()
    (tmp_path / "tmpl/a.tmpl").write_text("{{ nothing }}")
    e = Edge(tmp_path)
    log = e.wait_log("configuration error")
    assert e.process.wait(60) == 1
    assert 'function \\"nothing\\" not defined' in log


def faults(edge):
    return [line for line in edge.ask("GET", "/metrics")[1].splitlines() if line.startswith("tocsin_config_template_faults ")]


def test_a_template_that_fails_is_told_of_before_it_is_needed(edge, tmp_path):
    assert faults(edge) == ["tocsin_config_template_faults 0"]
    at = len(edge.log)
    (tmp_path / "tmpl/a.tmpl").write_text('{{ define "here" }}{{ end }}')
    assert edge.ask("POST", "/-/reload")[0] == 200
    assert 'am.yml' in (line := edge.wait_log("configuration warning", at)) and "not defined" in line
    assert faults(edge) == ["tocsin_config_template_faults 1"]

    edge.end()
    again = Edge(tmp_path).ready()
    assert "not defined" in again.wait_log("configuration warning")
    again.end(signal.SIGKILL)
