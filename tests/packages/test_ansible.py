"""Follows the Ansible guides in docs/operate with the real packages, systemd and SSH. The tests share one deployment and run in order.

They have the same requirements as test_packages.py. With KEEP_HOSTS=1, the hosts keep running afterward."""
import os
import re
import time

import pytest
import yaml
from ansible_hosts import NODES, WEBHOOK, Hosts
from cluster import wait_for
from hosts import ROOT, bare_system, blocks, package

pytestmark = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="TOCSIN_LONG=1 runs the Ansible role against containers")
DIRECTORY = "/srv/paging"
PATIENCE_S = 180


def guide(name, heading, language="sh"):
    return blocks(name, heading, language)


PREVIEW, ROLLOUT = guide("rollout.md", "Preview and apply a change")[0].splitlines()


@pytest.fixture(scope="module")
def hosts():
    with Hosts(bare_system(), package("PACKAGES", ROOT, "HEAD")) as started:
        started.control.run(f"mkdir {DIRECTORY}")
        yield started
        if os.environ.get("KEEP_HOSTS") == "1":
            started.wait()


def run(hosts, script, fails=False):
    started = time.monotonic()
    status, output = hosts.control.run(f"cd {DIRECTORY}\n{script}", check=False, typed="y\n")
    print(f"exit status {status} after {time.monotonic() - started:.2f} s")
    assert (status != 0) == fails, output
    return output


def edit(hosts, name, old, new):
    text = hosts.control.read(f"{DIRECTORY}/{name}")
    assert old in text
    hosts.control.write(f"{DIRECTORY}/{name}", text.replace(old, new, 1), 0o600)


def recap(output):
    """Returns the number of changes for each host that the playbook has tried."""
    rows = re.findall(r"^(\S+)\.example\.org +: ok=\d+ +changed=(\d+)", output, re.MULTILINE)
    assert rows
    return {host: int(count) for host, count in rows}


def changed_hosts(output):
    return {host for host, count in recap(output).items() if count}


def on_nodes(hosts, script, nodes=NODES):
    return {node: hosts.machines[node].run(script).strip() for node in nodes}


def processes(hosts):
    return on_nodes(hosts, "systemctl show --value -p MainPID 'tocsin-*.service'")


def files(hosts):
    return on_nodes(hosts, "find /etc/tocsin /etc/default/tocsin-* -type f | sort | xargs sha256sum | sha256sum")


def wait_for_page(hosts, name):
    def pages():
        return [page for page in hosts.receiver.pages() if page["body"]["status"] == "firing" and name in str(page["body"])]

    assert len(wait_for(f"the page for {name}", PATIENCE_S, pages)) == 1


def assert_pages(hosts, name, site="fra1"):
    run(hosts, f"tocsinctl --alertmanager.url=http://e1.{site}.example.org:9093 alert add alertname={name} severity=critical")
    wait_for_page(hosts, name)
    run(hosts, f"tocsinctl incidents ack --yes alertname={name}")


def test_five_commands_lead_to_a_page(hosts):
    headings = ("Prepare the admin machine", "List the hosts", "Install and start the nodes", "Send a test page")
    commands = [line for heading in headings for line in guide("setup.md", heading)[0].splitlines()]
    assert len(commands) == 5
    editor = f"editor() {{ sed -i -e '/^ *\\(team_\\)\\?email:/d' -e 's|^\\( *\\)smtp:.*|\\1webhook: {WEBHOOK}|' \"$1\"; }}\n"
    for command in commands:
        run(hosts, editor + command)
    wait_for_page(hosts, "TestPage")
    run(hosts, guide("setup.md", "Send a test page")[1])
    assert set(on_nodes(hosts, "find /etc /var /root /tmp -name ca.key").values()) == {""}


def send_watchdog(hosts, site):
    run(hosts, f"tocsinctl --alertmanager.url=http://e1.{site}.example.org:9093 alert add alertname=Watchdog")


def test_status_is_ok(hosts):
    """The hosts have no Prometheus, so one heartbeat has to last for the remaining tests."""
    edit(hosts, "config/edge/federation.yml", "every: 10m", "every: 1d")
    assert "Site ams1 has never received an alert" in run(hosts, ROLLOUT)
    for site in ("ams1", "fra1"):
        send_watchdog(hosts, site)
    wait_for("the status to be OK", PATIENCE_S, lambda: hosts.control.run("tocsinctl status", check=False)[0] == 0, every=5)


def test_a_second_run_changes_nothing_and_prints_no_secret(hosts):
    before = processes(hosts), files(hosts)
    output = run(hosts, f"{ROLLOUT} -vvv --diff >/srv/output; tail -n 9 /srv/output")
    assert changed_hosts(output) == set() and (processes(hosts), files(hosts)) == before
    secrets = run(hosts, "cd secrets; cat password cluster.key rollout.token; echo; sed -n 2p pki/global.g1.key; "
                         "grep -o '$2y[^\"]*' ../config/people.yml; cut -c 1-200 ../.rollout/next/bundles/g1.example.org").split()
    output = hosts.control.read("/srv/output")
    assert len(secrets) == 6 and not [secret for secret in secrets if secret in output]


def test_a_broken_file_stops_the_rollout_before_any_node_changes(hosts):
    before = processes(hosts), files(hosts)
    edit(hosts, "config/global/global.yml", "primary: sre-oncall", "primary: nobody")
    assert re.search(r"global/global.yml:\d+: .*nobody", run(hosts, ROLLOUT, fails=True))
    edit(hosts, "config/global/global.yml", "primary: nobody", "primary: sre-oncall")
    assert (processes(hosts), files(hosts)) == before
    assert_pages(hosts, "AfterBrokenFile")


@pytest.mark.parametrize(("name", "old", "new", "reason"), [
    ("config/global/global.yml", "secret_file: cluster.key", "secret_file: {directory}/secrets/cluster.key", "cluster.secret_file"),
    ("inventory.yml", "    ansible_user: root", "    ansible_user: root\n    tocsin_flags: [--no-such-flag]", "no-such-flag"),
], ids=["reload", "restart"])
def test_a_node_that_rejects_a_change_keeps_its_files_and_stops_the_rollout(hosts, name, old, new, reason):
    before, new = files(hosts), new.format(directory=DIRECTORY)  # The secret exists on the control machine, so check-config passes.
    edit(hosts, name, old, new)
    output = run(hosts, ROLLOUT, fails=True)
    edit(hosts, name, new, old)
    assert reason in output and "running with its previous files" in output and set(recap(output)) == {"g1"}
    assert files(hosts) == before
    assert_pages(hosts, f"After-{reason}")


def test_a_directory_with_another_ca_changes_no_node(hosts):
    before = processes(hosts), files(hosts)
    assert "tocsin_overwrite" in run(hosts, f"mkdir ../other; cp inventory.yml ../other; cd ../other; {ROLLOUT}", fails=True)
    assert (processes(hosts), files(hosts)) == before


def test_an_unreachable_host_stops_a_rollout_but_not_a_renewal(hosts):
    hosts.machines["g2"].run("systemctl stop ssh")
    hosts.control.run("rm -f ~root/.ansible/cp/*")  # Ansible would reuse an open connection, which outlives the server.
    rollout, renewal = run(hosts, ROLLOUT, fails=True), run(hosts, guide("tls.md", "Renew certificates")[0], fails=True)
    run(hosts, f"{ROLLOUT} --limit '!g2.example.org'")
    hosts.machines["g2"].run("systemctl start ssh")
    assert set(recap(rollout)) == {"g1", "g2"} and "ok: [e2.ams1.example.org]" in renewal


def test_a_person_is_removed_with_one_edit(hosts):
    def mentions():
        return {node for node, found in on_nodes(hosts, "grep -rlw bob /etc/tocsin || true").items() if found}

    def login_statuses():
        urls = "https://bob:sesame@g3.example.org:9193/api/v1/incidents http://bob:local@e2.ams1.example.org:9093/api/v2/alerts"
        return run(hosts, f"for url in {urls}; do curl -s --cacert secrets/pki/ca.pem -o /dev/null "
                          "-w '%{http_code} ' $url; done").split()

    entry = guide("onboarding.md", "Onboard someone who joins", "text")[0].replace("receiver: email", "receiver: webhook")
    entry = re.sub(r"(?m)^(?=.)", "  ", entry).replace("$2y$10$…", run(hosts, "echo sesame | tocsinctl hash-password").strip())
    edge_login = f"    edge_password_hash: {run(hosts, 'echo local | tocsinctl hash-password').strip()}\n"
    entry += edge_login
    edit(hosts, "config/people.yml", "    groups: [sre, admins]\n", "    groups: [sre, admins]\n" + edge_login)
    people = hosts.control.read(f"{DIRECTORY}/config/people.yml")
    edit(hosts, "config/people.yml", people, people + entry)
    run(hosts, "mkdir -p config/sites/ams1/extra; echo x >config/sites/ams1/extra/file\n"
               "echo 'access: {roles: {people(admins): admin}}' >config/sites/ams1/web.yml")
    run(hosts, ROLLOUT)
    assert mentions() == set(NODES) and login_statuses() == ["200", "200"]

    before = processes(hosts)
    edit(hosts, "config/people.yml", entry, "")
    preview = run(hosts, PREVIEW)
    assert "This change affects paging" in preview and "reload tocsin-edge" in preview and mentions() == set(NODES)
    run(hosts, ROLLOUT)
    assert mentions() == set() and login_statuses() == ["401", "401"] and processes(hosts) == before


def test_removed_files_are_removed_from_the_nodes(hosts):
    edge = hosts.machines["e1.ams1"]
    edge.run("test -e /etc/tocsin/extra/file; touch /etc/tocsin/own")
    run(hosts, "rm -r config/sites")
    assert changed_hosts(run(hosts, ROLLOUT)) == {"e1.ams1", "e2.ams1"}
    assert edge.run("ls /etc/tocsin").split() == ["alertmanager.yml", "ca.crl", "ca.pem", "federation.yml", "node.key", "node.pem", "own"]


def test_a_site_is_added_in_the_inventory(hosts):
    before = processes(hosts), files(hosts)
    last = "    e2.ams1.example.org: {tocsin_site: ams1}\n"
    edit(hosts, "inventory.yml", last, last + re.sub(r"(?m)^(?=.)", "    ", guide("lifecycle.md", "Add a site", "text")[0]))
    run(hosts, ROLLOUT)
    assert (processes(hosts), files(hosts)) == before
    assert_pages(hosts, "NewSite", "nyc1")
    send_watchdog(hosts, "nyc1")


def test_certificates_are_renewed_without_a_restart_or_other_changes(hosts):
    before, certificates = processes(hosts), on_nodes(hosts, "cat /etc/tocsin/node.pem")
    renew = guide("tls.md", "Renew certificates")[0].strip()
    edit(hosts, "config/edge/alertmanager.yml", "route:", "unfinished:")
    assert changed_hosts(run(hosts, renew)) == set()
    run(hosts, f"{renew} -e tocsin_renew_days=90")
    edit(hosts, "config/edge/alertmanager.yml", "unfinished:", "route:")
    assert not set(certificates.values()) & set(on_nodes(hosts, "cat /etc/tocsin/node.pem").values())
    assert processes(hosts) == before
    assert_pages(hosts, "AfterRenewal", "ams1")


def test_a_global_node_is_added_in_the_inventory(hosts):
    (host,) = guide("lifecycle.md", "Add a global node", "text")
    edit(hosts, "inventory.yml", "    g3.example.org:\n", f"    g3.example.org:\n    {host}")
    run(hosts, ROLLOUT)
    assert len(yaml.safe_load(hosts.machines["e2.nyc1"].read("/etc/tocsin/federation.yml"))["uplink"]["globals"]) == 4
    assert_pages(hosts, "NewGlobalNode")


def test_newer_packages_are_installed(hosts):
    before = processes(hosts), files(hosts)
    run(hosts, "for deb in /srv/packages/*.deb; do version=$(dpkg-deb -f $deb Version); dpkg-deb -R $deb unpacked\n"
               'sed -i "s/$version/$version+1/" unpacked/DEBIAN/control; dpkg-deb -Znone -b unpacked $deb; rm -r unpacked; done')
    run(hosts, ROLLOUT)
    assert all(version.endswith("+1") for version in on_nodes(hosts, "dpkg-query -W tocsinctl").values())
    assert all(pid not in ("0", before[0][node]) for node, pid in processes(hosts).items()) and files(hosts) == before[1]
    assert_pages(hosts, "AfterUpgrade")


def test_a_removed_edge_is_revoked(hosts):
    hosts.machines["e2.nyc1"].run("systemctl disable --now tocsin-edge")
    edit(hosts, "inventory.yml", "    e2.nyc1.example.org: {tocsin_site: nyc1}\n", "")
    assert "pki revoke nyc1/e2" in " ".join(run(hosts, PREVIEW).split())
    old = hosts.machines["g1"].read("/etc/tocsin/ca.crl")
    run(hosts, guide("lifecycle.md", "Remove a node")[0])
    new = hosts.control.read(f"{DIRECTORY}/secrets/pki/ca.crl")
    assert new != old and set(on_nodes(hosts, "cat /etc/tocsin/ca.crl").values()) == {new.strip()}
    wait_for("the retirement", PATIENCE_S, lambda: hosts.control.run("tocsinctl sites retire nyc1/e2", check=False)[0] == 0, every=5)
    wait_for("the status to be OK", PATIENCE_S, lambda: hosts.control.run("tocsinctl status", check=False)[0] == 0, every=5)
