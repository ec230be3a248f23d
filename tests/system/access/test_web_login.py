"""Who is logged in stands on the page, and can log out: with a password, with a certificate, at a proxy that has lost the session."""
from __future__ import annotations

import base64
import subprocess
from collections.abc import Iterator
from pathlib import Path

import browser
import nginx
import pytest
from cluster import HOST, free_port_base, wait_for

from edge import GOOD, Edge

SECRET = "$2b$04$HBGfGmVgz4o7cZt61MSLVOtoxPy/dndhWel9yVOWFL/dNQ3MYxaxG"  # "secret"
LOGGED_OUT = {"Authorization": "Basic " + base64.b64encode(b"logged-out:logged-out").decode()}
# Delays the next request for a path until `release` is called, and keeps the unanswered requests in `pending`. The body is read in
# advance, so that the interface has handled a response by the time a test sees that the request has ended.
DELAY_REQUEST = """const [path] = arguments, send = window.fetch;
  window.pending = new Set();
  window.fetch = async (url, options) => {
    if (`${url}`.endsWith(path) && !window.release) await new Promise(resolve => { window.release = resolve; });
    const request = { url: `${url}` };
    pending.add(request);
    try {
      const response = await send(url, options), text = await response.text();
      return Object.assign(response, { text: async () => text });
    } finally {
      pending.delete(request);
    }
  };"""


def who(phone: browser.Browser) -> str:
    return phone.run("return document.querySelector('#who span')?.textContent || ''")


@pytest.fixture(name="edge")
def start_edge(tmp_path: Path) -> Iterator[Edge]:
    """The edge has passwords but no `access` section, so the browser's own prompt asks for them."""
    (tmp_path / "am.yml").write_text(GOOD)
    (tmp_path / "web.yml").write_text(f"basic_auth_users: {{ann: '{SECRET}', bob: '{SECRET}'}}\n")
    edge = Edge(tmp_path, f"--web.config.file={tmp_path}/web.yml")
    try:
        yield edge.ready()
    finally:
        edge.end()


@pytest.fixture(name="phone")
def start_phone(tmp_path: Path) -> Iterator[browser.Browser]:
    if browser.missing:
        pytest.skip(browser.missing)
    phone = browser.Browser(str(tmp_path), complete=True)
    yield phone
    phone.close()


def test_a_password_is_forgotten(edge: Edge, phone: browser.Browser) -> None:
    phone.open(f"http://ann:secret@{HOST}:{edge.port}/")
    phone.until("Log out")
    assert who(phone) == "ann"
    first = phone.ask("GET", "/window")
    second = phone.ask("POST", "/window/new", {"type": "tab"})["handle"]
    phone.ask("POST", "/window", {"handle": second})
    phone.open(f"http://{HOST}:{edge.port}/#/status")
    phone.until("Log out")
    phone.click("#logout")
    phone.until("You have logged out.")
    phone.ask("POST", "/window", {"handle": first})
    phone.until("You have logged out.")
    assert who(phone) == "" and "No alerts" not in phone.text()
    phone.open(f"http://bob:secret@{HOST}:{edge.port}/")
    phone.until("Log out")
    assert who(phone) == "bob"
    phone.run("location.hash = '#/silences/new'")
    phone.until("Matchers (an alert")
    assert phone.run("return document.getElementById('author').value") == "bob"


@pytest.mark.parametrize(("view", "path"), [("status", "api/v2/status"),
                                            pytest.param("silences/new", "logout?check", marks=pytest.mark.long)])
def test_a_logout_ends_a_running_refresh(edge: Edge, phone: browser.Browser, view: str, path: str) -> None:
    """A view that refreshes must not open the password prompt, and a form must not remove the login button."""
    phone.open(f"http://ann:secret@{HOST}:{edge.port}/#/{view}")
    phone.until("Log out")
    phone.run(DELAY_REQUEST, path)
    wait_for("a refresh", 60, lambda: phone.run("dispatchEvent(new Event('online')); return !!window.release"))
    phone.click("#logout")
    phone.until("You have logged out.")
    phone.run("release()")
    wait_for("the end of all requests", 60, lambda: phone.run("return pending.size === 0"))
    assert "You have logged out." in phone.text()
    phone.log_in("bob", "secret")
    phone.click("#login")
    phone.until("Log out")
    assert who(phone) == "bob"


def test_scripts_open_no_prompt_after_a_logout(edge: Edge) -> None:
    """Tabs load scripts in the background. A request that waits for a password holds one of the browser's six connections."""
    assert edge.send("GET", "/web/teams.js", headers=LOGGED_OUT).status == 403
    for path, headers in (("/web/teams.js", {}), ("/", LOGGED_OUT), ("/api/v2/alerts", LOGGED_OUT)):
        answer = edge.send("GET", path, headers=headers)
        assert (answer.status, answer.headers["WWW-Authenticate"]) == (401, "Basic"), path


def test_scripts_load_after_the_passwords_are_removed(tmp_path: Path) -> None:
    """A browser keeps sending the credentials from its logout until a node rejects them."""
    (tmp_path / "am.yml").write_text(GOOD)
    edge = Edge(tmp_path)
    try:
        assert edge.ready().send("GET", "/web/teams.js", headers=LOGGED_OUT).status == 200
    finally:
        edge.end()


def certificate(folder: Path, name: str) -> None:
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2",
                    "-subj", f"/CN={name}", "-keyout", folder / f"{name}.key", "-out", folder / f"{name}.pem"],
                   check=True, capture_output=True)


@pytest.mark.skipif(browser.missing != "", reason=browser.missing)
def test_a_certificate_can_only_be_put_away(tmp_path: Path) -> None:
    """nginx stands for a browser's certificate store here: it shows the certificate of ann, and is no proxy that the edge knows."""
    for name in ("ann", "edge"):
        certificate(tmp_path, name)
    (tmp_path / "am.yml").write_text(GOOD)
    (tmp_path / "web.yml").write_text("tls_server_config: {cert_file: edge.pem, key_file: edge.key, client_ca_file: ann.pem,\n"
                                      "  client_auth_type: RequireAndVerifyClientCert}\n")
    edge = Edge(tmp_path, f"--web.config.file={tmp_path}/web.yml")
    edge.port = int(edge.wait_log("msg=ready").split("address=127.0.0.1:")[1].split()[0])
    port = free_port_base(1)
    store = nginx.Nginx(tmp_path / "nginx", port, f"""server {{
        listen {HOST}:{port};
        location / {{
            proxy_pass https://{HOST}:{edge.port};
            proxy_ssl_certificate {tmp_path}/ann.pem;
            proxy_ssl_certificate_key {tmp_path}/ann.key;
        }}
    }}""")
    phone = browser.Browser(str(tmp_path))
    try:
        phone.open(f"http://{HOST}:{port}/")
        phone.until("Log out")
        assert who(phone) == "ann"
        phone.click("#logout")
        phone.until("client certificate. To log out, close all browser windows")
        assert who(phone) == "ann"
    finally:
        phone.close()
        store.close()
        edge.end()
