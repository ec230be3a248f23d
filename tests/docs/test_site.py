"""Builds the documentation site in strict mode, and checks its navigation, links and search."""

import functools
import http.server
import json
import re
import subprocess
import threading
from pathlib import Path
from urllib.parse import unquote, urlsplit

import browser
import pytest
from cluster import wait_for

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
# Released binaries, dashboards and alerting rules print these paths. tidy_runbooks checks the anchors of the runbooks.
RELEASED_LINKS = ["operate/configuration.md", "operate/runbooks.md", "operate/templates.md", "operate/backup.md", "operate/install.md",
                  "operate/kubernetes.md", "operate/setup.md", "operate/tls.md", "team-leads/team-files.md", "concepts/incidents.md",
                  "on-call/digests.md", "team-leads/email-alerts.md"]
SEARCHES = {
    "failover": "concepts/failover/",
    "high availability": "operate/high-availability/",
    "authentication": "operate/authentication/",
    "permissions": "operate/authentication/",
    "maintenance window": "on-call/silences/",
    "rotate": "operate/tls/",
    "vacation": "on-call/shifts/",
    "holiday": "on-call/shifts/",
    "swap a shift": "on-call/shifts/",
    "forgot password": "on-call/profile/",
    "first shift": "on-call/first-shift/",
    "too many pages": "team-leads/noise/",
    "offboard": "operate/people/",
    "health check": "operate/status/",
    "new hire": "operate/people/",
    "someone leaves the company": "operate/people/",
    "locked out": "operate/people/",
    "decommission": "operate/lifecycle/",
    "one Alertmanager for all datacenters": "operate/hubs/",
    "reset password": "operate/authentication/",
    "standby drill": "operate/standby/",
    "TocsinUplinkDown": "operate/runbooks/",
}
# The guide must be among the first three results. If it is not, add the missing words to docs/site/keywords.yml.
QUESTIONS = {
    "how do I acknowledge an incident": "on-call/respond/",
    "close an incident by hand": "on-call/respond/",
    "how do I mute an alert": "on-call/silences/",
    "holiday?": "on-call/shifts/",
    "who is on call right now?": "on-call/shifts/",
    "can someone take my shift tomorrow": "on-call/shifts/",
    "alert fired but no notification": "on-call/explain/",
    "resolved incident keeps coming back": "concepts/incidents/",
    "unrelated alerts lumped together, how to split them": "team-leads/noise/",
    "merge related incidents": "on-call/outages/",
    "how do I set up a rotation": "team-leads/schedules/",
    "page the backup when nobody acks": "team-leads/escalation-policies/",
    "only page during business hours": "team-leads/noise/",
    "MTTA and MTTR": "team-leads/reports/",
    "text message notifications": "team-leads/phone/",
    "how much memory does it need?": "operate/install/",
    "log in with Okta": "operate/single-sign-on/",
    "read-only access for a user": "operate/authentication/",
    "who changed the schedule": "operate/history/",
    "disaster recovery": "operate/backup/",
    "update to a new version": "operate/upgrading/",
    "service won't start": "operate/troubleshooting/",
    "tocsinctl schedule show": "reference/tocsinctl/",
    "slack_configs": "reference/configuration/",
}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    directory = tmp_path_factory.mktemp("site")
    done = subprocess.run(["mkdocs", "build", "--strict", "-f", DOCS / "mkdocs.yml", "-d", directory],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return directory


@functools.cache
def anchors(page):
    return set(re.findall(r' id="([^"]+)"', page.read_text()))


def test_every_link_and_anchor_of_the_site_exists(site):
    broken, checked = set(), 0
    for page in site.rglob("index.html"):
        for link in set(re.findall(r'<(?:a|img|link|script)\b[^>]*? (?:href|src)="([^"]+)"', page.read_text())):
            url = urlsplit(link)
            if url.scheme:
                continue
            target = (page.parent / unquote(url.path)).resolve()
            target = target / "index.html" if target.is_dir() else target
            checked += 1
            if not target.exists() or (url.fragment and unquote(url.fragment) not in anchors(target)):
                broken.add(f"{page.parent.relative_to(site)}: {link}")
    assert checked > 1000
    assert not broken, "\n".join(sorted(broken))


def test_the_site_loads_nothing_from_other_hosts(site):
    for page in site.rglob("*.html"):
        assert not re.findall(r'<(?:img|link|script)\b[^>]*? (?:href|src)="((?:https?:)?//[^"]+)"', page.read_text()), page


def test_the_search_leaves_out_the_documents_for_contributors(site):
    searched = {entry["location"].split("/")[0] for entry in json.loads((site / "search/search_index.json").read_text())["docs"]}
    assert "operate" in searched and not searched & {"formats", "decisions", "internals", "ARCHITECTURE", "HACKING"}
    assert (site / "formats/federation/index.html").exists()


def headings(document):
    text = re.sub(r"```.*?```", "", document.read_text(), flags=re.DOTALL)
    return {re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-") for title in re.findall(r"^#+ (.*)", text, re.MULTILINE)}


def test_every_link_in_the_repository_exists():
    broken = []
    for document in [*ROOT.glob("*.md"), *DOCS.rglob("*.md"), *(ROOT / "tests").rglob("*.md")]:
        text = re.sub(r"```.*?```|`[^`\n]*`", "", document.read_text(), flags=re.DOTALL)
        for path, anchor in re.findall(r"\]\((?!\w+:)([^)#\s]*)#?([^)\s]*)\)", text):
            target = document.parent / path if path else document
            if not target.exists() or (anchor and anchor not in headings(target)):
                broken.append(f"{document.relative_to(ROOT)}: {path}#{anchor}")
    assert not broken, "\n".join(broken)


def test_every_document_that_the_code_names_exists():
    assert all((DOCS / path).exists() for path in RELEASED_LINKS)
    found = subprocess.run(["grep", "-rIoE", r"(^|[^/A-Za-z.-])docs/[A-Za-z/-]+\.md", "common", "edge", "global", "deploy", "docs/man"],
                           cwd=ROOT, capture_output=True, text=True, check=True).stdout.splitlines()
    assert [line for line in found if not (ROOT / line[line.rindex("docs/"):]).exists()] == []


@pytest.fixture(scope="module")
def chromium(site, tmp_path_factory):
    """Opens the site once for all searches, because each load builds the search index again."""
    if browser.missing:
        pytest.skip(browser.missing)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(http.server.SimpleHTTPRequestHandler, directory=site))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    chromium = browser.Browser(str(tmp_path_factory.mktemp("browser")), 1280, 900)
    try:
        chromium.open(f"http://127.0.0.1:{server.server_port}/?q=tocsin")
        wait_for("the search index", 120, lambda: results(chromium))
        yield chromium
    finally:
        chromium.close()
        server.shutdown()


def results(chromium):
    return chromium.run("return [...document.querySelectorAll('.md-search-result__item > a:first-child')].map(a => a.pathname.slice(1))")


def search(chromium, query):
    enter = """const input = document.querySelector('.md-search__input');
               input.value = arguments[0];
               input.dispatchEvent(new KeyboardEvent('keyup'));"""
    chromium.run(enter, "")
    wait_for("an empty result list", 60, lambda: not results(chromium))
    chromium.run(enter, query)
    return wait_for(query, 60, lambda: results(chromium))


def test_search_finds_the_right_guide_first(chromium):
    assert {query: search(chromium, query)[0] for query in SEARCHES} == SEARCHES


def test_search_answers_a_question_in_the_first_three_results(chromium):
    found = {question: search(chromium, question)[:3] for question in QUESTIONS}
    assert {question: guides for question, guides in found.items() if QUESTIONS[question] not in guides} == {}


def test_search_completes_only_the_last_word(chromium):
    assert search(chromium, "holid")[0] == SEARCHES["holiday"]
    assert search(chromium, "a holiday") == search(chromium, "holiday")


def test_search_finds_a_flag_with_its_dashes(chromium):
    assert search(chromium, "--web.external-url") == search(chromium, "web.external-url")


@pytest.mark.parametrize(("query", "reference"), [
    ("POST /api/v1/incidents/{id}/reassign", "reference/global-api/"),
    ("DELETE /api/v1/overrides/{id}", "reference/global-api/"),
    ("POST /api/v1/users/{name}/password-link", "reference/global-api/"),
    ("/api/v1/oncall", "reference/global-api/"),
    ("/webhooks/grafana", "reference/edge-api/"),
])
def test_search_finds_an_endpoint_by_its_path(chromium, query, reference):
    assert search(chromium, query)[0] == reference


@pytest.mark.parametrize("query", ["holiday.", "(holiday)", "`holiday`", "'holiday'", '"swap a shift"'])
def test_search_ignores_the_punctuation_around_a_word(chromium, query):
    assert search(chromium, query)[0] == SEARCHES["holiday"]


def test_search_finds_the_path_of_a_file(chromium):
    assert "operate/history/" in search(chromium, "/etc/tocsin/postgres.dsn")[:3]


def test_search_results_do_not_show_the_keywords(chromium):
    search(chromium, "disaster recovery")
    shown = chromium.run("return [...document.querySelectorAll('.md-search-result .md-tag')].map(tag => tag.offsetParent !== null)")
    assert shown and not any(shown)
