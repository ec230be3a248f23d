"""Runs the commands of the Ansible guides on the hosts of ansible_hosts.py, which have the names in the example inventory."""
import json
import re
import time

from ansible_hosts import NODES
from cluster import wait_for
from hosts import blocks

DIRECTORY = "/srv/paging"
PATIENCE_S = 240
SITES = ("fra1", "ams1")


def guide(name, heading, language="sh"):
    return blocks(name, heading, language)


def run(hosts, script, fails=False):
    started = time.monotonic()
    status, output = hosts.control.run(f"cd {DIRECTORY}\n{script}", check=False, typed="y\n")
    print(f"exit status {status} after {time.monotonic() - started:.2f} s")
    assert (status != 0) == fails, output
    return output


def on_nodes(hosts, script, nodes=NODES):
    return {node: hosts.machines[node].run(script).strip() for node in nodes}


def install(hosts):
    """The example inventory needs no changes, so the editor does nothing."""
    hosts.control.run(f"mkdir -p {DIRECTORY}")
    for heading in ("Prepare the admin machine", "List the hosts", "Install and start the nodes"):
        output = run(hosts, "editor() { :; }\n" + guide("setup.md", heading)[0])
    hosts.control.run("systemctl is-active cron; systemctl stop cron")  # The tests decide when the renewal runs.
    return output


def connect_prometheus(hosts, site):
    directory = f"/srv/prometheus-{site}"
    hosts.control.run(f"mkdir {directory}")
    for text in guide("setup.md", "Connect Prometheus", "yaml"):
        hosts.control.write(f"{directory}/{re.match('# (.*)', text)[1]}", text.replace("fra1", site))
    hosts.control.run(f"systemd-run --unit=prometheus-{site} --working-directory={directory} prometheus --config.file=prometheus.yml "
                      "--storage.tsdb.path=data --web.listen-address=127.0.0.1:0")


def wait_until_healthy(hosts):
    wait_for("the status to be OK", PATIENCE_S, lambda: hosts.control.run("tocsinctl status", check=False)[0] == 0, every=3)


def wait_for_page(hosts, name):
    def pages():
        return [mail for mail in hosts.mails if mail["To"] == "alice@example.org" and name in mail["Subject"]]

    assert len(wait_for(f"the page for {name}", PATIENCE_S, pages)) == 1


def send_alert(hosts, site, labels):
    run(hosts, f"for edge in e1 e2; do tocsinctl --alertmanager.url=http://$edge.{site}.example.org:9093 alert add {labels}; done")


def assert_pages(hosts, name, site="fra1"):
    send_alert(hosts, site, f"alertname={name} severity=critical")
    wait_for_page(hosts, name)
    run(hosts, f"tocsinctl incidents ack --yes alertname={name}")


def incident_titles(hosts):
    return [incident["title"] for incident in json.loads(run(hosts, "tocsinctl incidents list -o json"))["incidents"]]
