"""Debian's Chromium, driven over WebDriver: what a person does with a page, and what stands there then."""
from __future__ import annotations

import base64
import json
import os
import re
import shutil
import subprocess
import urllib.error
import urllib.request
from typing import Any

from cluster import wait_for

ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # the protocol's name for an element's id
# Without a GPU emulator and without renderers for the browser's own interface, Chromium uses about a quarter less CPU time.
LEAN = ["--disable-gpu", "--disable-software-rasterizer",
        "--disable-features=SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup"]
# The same engine without the browser's windows and services, in fewer processes. It starts in a quarter of the CPU time.
SHELL = "/usr/lib/chromium/chromium-headless-shell"
SHELL_ARGS = ["--no-zygote", "--in-process-gpu", "--enable-features=NetworkServiceInProcess2"]
missing = "" if shutil.which("chromedriver") and shutil.which("chromium") and os.path.exists(SHELL) else "no chromium"


class Browser:
    def __init__(self, folder: str, width: int = 360, height: int = 740, complete: bool = False) -> None:
        """Only the complete browser has password prompts. TOCSIN_LONG=1 always selects it."""
        self.log = os.path.join(folder, "chromedriver.log")
        self.url = f"http://127.0.0.1:{self.start()}"
        options: dict[str, Any] = {
            "args": ["--no-sandbox", "--disable-dev-shm-usage", "--disable-background-networking", "--disable-component-update",
                     "--no-first-run", f"--user-data-dir={folder}/chromium", f"--window-size={max(width, 500)},{height}", *LEAN],
            "mobileEmulation": {"deviceMetrics": {"width": width, "height": height, "pixelRatio": 1.0}}}
        wanted: dict[str, object] = {"acceptInsecureCerts": True, "goog:chromeOptions": options}
        if complete or os.environ.get("TOCSIN_LONG") == "1":
            options["args"].append("--headless=new")
        else:
            wanted["browserName"], options["binary"] = "chrome-headless-shell", SHELL
            options["args"] += SHELL_ARGS
        self.session = ""
        made = self.ask("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})
        self.session = f"/session/{made['sessionId']}"

    def start(self) -> int:
        """It takes a free port, and ends if somebody else has the same one for IPv6."""
        for _ in range(10):
            with open(self.log, "wb") as log:
                self.process = subprocess.Popen(["chromedriver", "--port=0"], stdout=log, stderr=log)
            wait_for("chromedriver", 60, lambda: self.port() or self.process.poll() is not None)
            if port := self.port():
                return port
        with open(self.log, encoding="utf-8") as f:
            raise AssertionError(f.read())

    def port(self) -> int:
        with open(self.log, encoding="utf-8") as f:
            found = re.search(r"started successfully on port (\d+)", f.read())
        return int(found[1]) if found else 0

    def ask(self, method: str, path: str, body: object = None) -> Any:
        data = json.dumps(body or {}).encode() if method == "POST" else None
        request = urllib.request.Request(self.url + self.session + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=120) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as e:
            raise AssertionError(f"{path}: {json.load(e)['value']['message']}") from e

    def log_in(self, user: str, password: str) -> None:
        """Sends basic authentication with every request, which also works on edges without a login view."""
        token = base64.b64encode(f"{user}:{password}".encode()).decode()
        self.cdp("Network.enable")
        self.cdp("Network.setExtraHTTPHeaders", headers={"Authorization": f"Basic {token}"})

    def submit_login(self, user: str, password: str) -> None:
        """Fills in the login view with the keyboard, and presses Enter."""
        wait_for("the login form", 60, lambda: self.run("return document.getElementById('username') !== null"))
        for field in ("#username", "#password"):
            self.act(field, "clear")
        self.type("#username", f"{user}\t")
        self.ask("POST", f"/element/{self.ask('GET', '/element/active')[ELEMENT]}/value", {"text": f"{password}\n"})

    def cdp(self, command: str, **params: object) -> None:
        self.ask("POST", "/goog/cdp/execute", {"cmd": command, "params": params})

    def emulate(self, width: int, height: int, dark: bool = False) -> None:
        self.cdp("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 500)
        self.cdp("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])

    def open(self, url: str, quick: bool = False) -> None:
        """For the link in a page, skips the quick page and opens the complete interface, unless `quick` is set."""
        url = url if quick or "?key=" not in url else url.replace("/#/", "/?full#/", 1)
        self.ask("POST", "/url", {"url": url})

    def run(self, script: str, *args: object) -> Any:
        return self.ask("POST", "/execute/sync", {"script": script, "args": args})

    def run_async(self, script: str, *args: object) -> Any:
        """Runs the body of an async function, and returns its result."""
        wrapped = f"""const args = [...arguments], done = args.pop();
            (async function () {{ {script} }})(...args)
              .then(value => done({{ value }}), e => done({{ failure: `${{e?.stack || e}}` }}));"""
        result = self.ask("POST", "/execute/async", {"script": wrapped, "args": args})
        assert "failure" not in result, result["failure"]
        return result.get("value")

    def text(self) -> str:
        return self.run("return document.body.innerText")

    def until(self, text: str, seconds: float = 60) -> str:
        """Waits for the text, and returns all text. It ignores the last announcement for screen readers, which outlasts its view."""
        def found() -> str | None:
            whole, announced = self.run("return [document.body.innerText, document.getElementById('voice')?.innerText ?? '']")
            return whole if whole.count(text) > announced.count(text) else None

        try:
            return wait_for(text, seconds, found)
        except TimeoutError as e:
            raise AssertionError(f"no {text!r} in:\n{self.text()}") from e

    def find(self, selector: str) -> str:
        return self.ask("POST", "/element", {"using": "css selector", "value": selector})[ELEMENT]

    def act(self, selector: str, name: str, body: object = None) -> None:
        """A person tries again when the page has just moved what they reach for: then nothing has been pressed."""
        def reached() -> bool:
            try:
                self.ask("POST", f"/element/{self.find(selector)}/{name}", body)
            except AssertionError as e:
                if not re.search("not interactable|stale element|not found in the current frame", str(e)):
                    raise
                return False
            return True
        wait_for(f"{selector} to be there for a {name}", 30, reached)

    def click(self, selector: str) -> None:
        self.act(selector, "click")

    def type(self, selector: str, text: str) -> None:
        self.act(selector, "value", {"text": text})

    def picture(self, path: str) -> None:
        with open(path, "wb") as f:
            f.write(base64.b64decode(self.ask("GET", "/screenshot")))

    def close(self) -> None:
        try:
            if self.session:
                self.ask("DELETE", "")
        finally:
            self.process.terminate()
            self.process.wait()
