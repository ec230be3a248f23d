"""Follows the tutorial and the backtest guide as an ordinary user, on a minimal Debian system that has no copy of the repository."""
import os
import re
import shlex
import time

import netns
from cluster import request, wait_for
from hosts import FOLDER, Tree, blocks
from tutorial import TUTORIAL, normalized

PATIENCE_S = 180
HOUR, DAY = 3600, 86400


class Workstation(Tree):
    """The host "node" of a network. The test's servers are at the hub."""

    def __init__(self, name, below, net, search_path="/usr/bin:/bin"):
        super().__init__(os.path.join(FOLDER, "trees"), name, below)
        self.net, self.search_path = net, search_path
        self.write("/etc/hosts", f"127.0.0.1 localhost\n{netns.HUB} pager.example.org prometheus\n")
        self.run(": >/etc/resolv.conf; useradd --create-home alice")

    def command(self, script):
        return ["ip", "netns", "exec", self.net.namespace("node"), *super().command(script)]

    def as_user(self, script, check=True):
        script = f"export HOME=/home/alice PATH={self.search_path}; cd; {script}"
        return self.run(f"setpriv --reuid alice --regid alice --clear-groups sh -ec {shlex.quote(script)}", check=check)


def follow_tutorial(system):
    steps = re.findall(r"^```console\n\$ ([^\n]*)\n(.*?)^```", TUTORIAL, re.MULTILINE | re.DOTALL)
    assert len(steps) == 5
    for command, output in steps:
        if command.startswith("cat "):
            wait_for("the page", PATIENCE_S, lambda: "?i=" in system.read("/home/alice/demo/pages.log"))
        assert normalized(system.as_user(command)) == normalized(output)
    assert system.as_user(blocks("../get-started.md", "Clean up", "sh")[0]).count("Stopped") == 3


def prometheus_with_past_alerts(bare):
    """Returns a separate system with Debian's Prometheus. Yesterday, NodeDown fired at night and at noon, and DiskFull was a warning."""
    server = Tree(os.path.join(FOLDER, "trees"), "prometheus", [bare])
    server.install("--no-install-recommends", "prometheus")
    midnight = int(time.time()) // DAY * DAY - DAY
    samples = [f'up{{job="node"}} 1 {midnight + second}\n' for second in range(0, DAY, 60)]
    for name, severity, hour in (("NodeDown", "critical", 3), ("NodeDown", "critical", 12), ("DiskFull", "warning", 15)):
        series = f'ALERTS{{alertname="{name}",alertstate="firing",severity="{severity}"}}'
        samples += [f"{series} 1 {midnight + hour * HOUR + second}\n" for second in range(0, 1200, 60)]
    server.write("/srv/samples", "".join(samples) + "# EOF\n")
    server.write("/srv/prometheus.yml", "global: {external_labels: {site: fra1}}\n")
    server.run("cd /srv; promtool tsdb create-blocks-from openmetrics --max-block-duration=200h samples data")
    return server


def follow_backtest_guide(system, prometheus):
    server = system.net.start("hub", prometheus.command("cd /srv; exec prometheus --config.file=prometheus.yml --storage.tsdb.path=data"))
    try:
        with system.net.inside():
            wait_for("Prometheus", PATIENCE_S, lambda: request(f"http://{netns.HUB}:9090/-/ready")[0] == 200)
        report = system.as_user(blocks("backtest.md", "Backtest your past alerts", "sh")[0])
    finally:
        server.terminate()
        server.wait()
    totals = "2 firings at 1 site would cause 2 pages and 1 night wake-up."
    assert totals in report
    html = system.read("/home/alice/report.html")
    for part in ("<h1>2 firings would cause 2 pages</h1>", "<style", 'class="chart"', "NodeDown", "DiskFull", "</html>"):
        assert part in html

    system.as_user("tocsinctl init setup --user alice; cp setup/g1/global.yml setup/dc1-e1/*.yml .; rm -r setup")
    report = system.as_user(blocks("backtest.md", "Use your configuration", "sh")[0])
    assert totals in report and re.search(r"^alice +2 +1 +1$", report, re.MULTILINE)
