"""Compares the example page in the README with the page that a new setup sends for a failure at three sites."""

import os
import re
import subprocess
from pathlib import Path

from cluster import free_port_base, request, wait_for
from tutorial import normalized

README = Path(__file__).parents[2] / "README.md"
HOSTS = {"ams1": "ns1", "fra1": "ns2", "lon1": "ns3"}


def wait_for_site(demo, site):
    command = [demo / "tocsinctl", "incidents", "list", "--output=json"]
    wait_for(f"the alert from {site}", 120, lambda: f'"{site}"' in subprocess.check_output(command, text=True))


def test_a_failure_at_three_sites_sends_the_page_in_the_readme(tmp_path):
    demo = tmp_path / "demo"
    subprocess.run([os.environ["TOCSINCTL"], "init", demo, "--user=alice", f"--port-base={free_port_base(8)}",
                    *(f"--site={site}" for site in HOSTS)], check=True)
    with (demo / "g1/global.yml").open("a") as config:
        config.write("group_wait: 20s\n")  # On a busy machine, the sites can be more than the default 2 seconds apart.
    try:
        started = subprocess.run([demo / "start"], stdout=subprocess.PIPE, text=True, check=True).stdout
        urls = dict(re.findall(r"Started (\S+) at (\S+)", started))
        for site, host in HOSTS.items():
            alert = {"labels": {"alertname": "DNSDown", "severity": "critical", "instance": host},
                     "annotations": {"summary": "Internal names do not resolve."}}
            assert request(urls[f"{site}-e1"] + "/api/v2/alerts", [alert], timeout=60)[0] == 200
            wait_for_site(demo, site)  # A fixed order of arrival keeps the text of the page the same.
        pages = wait_for("the page", 120, lambda: re.findall(r"POST /alice\n(.*?\?i=\S+)\n", (demo / "pages.log").read_text(), re.DOTALL))
    finally:
        subprocess.run([demo / "stop"], check=True)
    shown = re.findall(r"```text\n(.*?)```", README.read_text(), re.DOTALL)[0].replace("http://127.0.0.1:9193", urls["g1"])
    assert [normalized(page) for page in pages] == [normalized(shown)]
