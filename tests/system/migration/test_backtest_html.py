"""The HTML report shows the figures of the JSON report, fits every screen, loads nothing, and keeps labels as text."""
import contextlib
import csv
import json

import browser
import pytest
import web_checks
from past_alerts import report

MARKUP = """</style></code>"'><img src=x><script>document.title=1</script>{{ . }}&amp;"""


def write_report(folder, firings, *flags):
    with (folder / "in.csv").open("w", newline="") as file:
        csv.writer(file).writerows([
            ["record", "start", "end", "site", "labels"],
            ["gap", "2026-01-02", "2026-01-03", "", json.dumps({"source": MARKUP})],
            *(["firing", f"2026-01-0{day} 03:00", f"2026-01-0{day} 04:00", "fra1", json.dumps(labels)] for day, labels in firings)])
    return report(folder / "in.csv", "--html", folder / "report.html", *flags)


@pytest.mark.skipif(bool(browser.missing), reason=browser.missing)
def test_the_report_in_a_browser(tmp_path):
    names = [MARKUP, "Long" * 40, *(f"Alert{n}" for n in range(10))]
    firings = [(1 if n < 8 else 3, {"alertname": name, "severity": "critical"}) for n, name in enumerate(names)]
    (tmp_path / "am.yml").write_text(json.dumps({
        "route": {"receiver": "chat", "routes": [{"receiver": MARKUP, "matchers": ['alertname=~"Quiet|Alert."']}]},
        "receivers": [{"name": "chat"}, {"name": MARKUP, "pagerduty_configs": [{"routing_key": "key"}]}]}))
    figures = write_report(tmp_path, [*firings, (3, {"alertname": "Quiet", "severity": MARKUP, MARKUP: MARKUP})],
                           "--alertmanager.config", tmp_path / "am.yml")
    with contextlib.closing(browser.Browser(str(tmp_path))) as screen:
        screen.open((tmp_path / "report.html").as_uri())
        screen.run("for (const d of document.querySelectorAll('details')) d.open = true")
        text = screen.text()
        expected = [f"12 firings would cause {figures['totals']['pages']} pages", f"{MARKUP}={MARKUP}", figures["unpaged"][0]["cause"]]
        expected += [*figures["hints"], figures["comparison"]["summary"], "only today's routes", "only tocsin", "Both simulated"]
        assert not [part for part in [*expected, *names, *figures["assumptions"]] if part not in text]
        assert screen.run("""return document.querySelectorAll('script, link, [src], [href]:not([href^="#"])').length""") == 0
        bars = screen.run("return [...document.querySelector('.plot').children].map(d => [d.firstChild.offsetHeight, d.className])")
        assert [kind for _, kind in bars] == ["", "gap", ""]
        pages = [day["pages"] for day in figures["days"]]
        assert [height / bars[0][0] for height, _ in bars] == pytest.approx([n / pages[0] for n in pages], abs=0.02)
        for width, dark in ((360, True), (1280, False)):
            screen.emulate(width, 800, dark)
            assert screen.run("return document.documentElement.scrollWidth") <= width
            assert not web_checks.accessibility(screen)


def test_a_report_without_pages_and_with_a_long_list(tmp_path):
    write_report(tmp_path, [(1, {"alertname": f"Alert{n}", "severity": "info"}) for n in range(1001)])
    html = (tmp_path / "report.html").read_text()
    assert "0 firings would cause 0 pages" in html and "1,001 other firings are not meant to page" in html
    assert "No alert would page." in html and "The JSON report has 501 more." in html
