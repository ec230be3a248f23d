"""Test pages, in Chromium at the size of a phone and in tocsinctl."""
import os
import re
import subprocess
import sys

import pytest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, path) for path in ("..", "../access", "../../../deploy/lib")]

import browser
from access_world import World
from cluster import PASSWORD, wait_for


@pytest.fixture(scope="module")
def world(tmp_path_factory):
    made = World(str(tmp_path_factory.mktemp("world")), edges=["e1", "e2"])
    config = made.config
    call = {"api_url": "@RECEIVER@", "account_sid": "AC1", "secret": "t", "way": "call", "from": "+1 202 555 0100"}
    config["receivers"].append({"name": "call", "twilio_configs": [{**call, "to": "{{ .User.phone }}"}]})
    config["users"][0]["notify"].append({"receiver": "call", "after": "5m"})
    try:
        yield made.run()
    finally:
        made.close()


@pytest.fixture(scope="module")
def screen(tmp_path_factory):
    if browser.missing:
        pytest.skip(browser.missing)
    made = browser.Browser(str(tmp_path_factory.mktemp("browser")))
    yield made
    made.close()


def show(world, screen, address, node="g1"):
    screen.cdp("Emulation.setTimezoneOverride", timezoneId="UTC")
    screen.emulate(360, 740)
    screen.log_in("alice", PASSWORD)
    screen.open("about:blank")
    screen.open(f"{world.global_url(node)}/#/{address}")


def values(screen, selector, value="e.textContent"):
    return screen.run(f"return [...document.querySelectorAll(arguments[0])].map(e => {value})", selector)


def tap(screen, selector):
    wait_for(selector, 60, lambda: values(screen, selector))
    screen.click(selector)


def ctl(world, *args, status=0, **streams):
    url = world.global_url("g1").replace("://", f"://alice:{PASSWORD}@")
    done = subprocess.run([os.environ["TOCSINCTL"], *args, f"--global.url={url}"], text=True, timeout=60, check=False,
                          env=os.environ | {"TZ": "UTC"},
                          **{"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | streams)
    assert done.returncode == status, done
    return done


def test_a_test_page_is_confirmed_with_its_code(world, screen):
    sent = ctl(world, "test-page", status=1).stdout
    assert sent.splitlines()[1].split() == ["hook", "webhook", "accepted"] and "user alice in global.yml, line" in sent
    code = wait_for("the page", 60, lambda: re.search(r"Confirm with code (\d+)", world.pages()))[1]
    assert "does not match" in ctl(world, "test-page", "--confirm=1", status=1).stderr
    show(world, screen, "home")
    screen.until("Code in a test page")
    screen.type("#test-code", code)
    tap(screen, "#confirm-code")
    screen.until("Confirmed after")
    assert values(screen, "#contact-methods .badge") == ["Confirmed", "Failed"]
    assert re.search(r"hook +webhook +confirmed +[\d.]+s +[\d.]+s", ctl(world, "test-page", "--results", status=1).stdout)

    tap(screen, "#phone-setup")
    screen.run("URL.createObjectURL = blob => { window.card = blob; return '#'; }; HTMLAnchorElement.prototype.click = () => {}")
    tap(screen, "#contact-card")
    assert "\r\nTEL;TYPE=WORK:+12025550100\r\nEND:VCARD\r\n" in screen.run_async("return card.text()")
