"""Follows the Kubernetes guides as an admin would. The commands and files come from the manual. Only addresses, password hashes and the
lines that are marked as different in each cluster are changed."""
import os
import re
import subprocess
from pathlib import Path

import yaml
from hosts import blocks
from simulated_cluster import SimulatedCluster
from test_chart import RECEIVER, ROOT

CHART_GUIDE, OPERATOR_GUIDE = "kubernetes.md", "prometheus-operator.md"
SITES, PASSWORD = ["fra1", "ams1", "lon1"], "a-long-secret"
OWN_STACK_VALUES = {"alertmanager": {"alertmanagerSpec": {"replicas": 2}, "config": {
    "route": {"receiver": "chat", "routes": [{"receiver": "null", "matchers": ['alertname=~"Watchdog|KubeSchedulerDown"']}]},
    "receivers": [{"name": "null"}, {"name": "chat", "webhook_configs": [{"url": f"{RECEIVER}/chat.example.org"}]}]}}}


def merge(base, part):
    if isinstance(base, dict) and isinstance(part, dict):
        return base | {key: merge(base.get(key), value) for key, value in part.items()}
    return part


def printed_tokens(output):
    return [entry for text in re.findall(r"(?m)^access:\n(?: .*\n)+", output) for entry in yaml.safe_load(text)["access"]["tokens"]]


class Reader:
    def __init__(self, net, directory, tools, sites):
        self.net, self.directory, self.tools = net, directory / "clone", tools
        self.directory.mkdir()
        (self.directory / "deploy").symlink_to(Path(ROOT, "deploy"))
        self.clusters = [SimulatedCluster(site, net, directory, tools) for site in sites]
        self.cluster, self.stack_flags, self.scrape_tokens = self.clusters[0], [], []
        self.hash = self.shell("tocsinctl hash-password", PASSWORD).strip()

    def shell(self, script, stdin=""):
        environment = {
            "PATH": f"{Path(__file__).parent / 'stand_ins'}:{os.environ['PROGRAMS']}:{os.environ['PATH']}:/bin", "HOME": self.directory,
            "REAL_HELM": self.tools["helm"], "REAL_KUBECTL": self.tools["kubectl"], "EDGE_IMAGE": self.tools["tocsin-edge"],
            "CLUSTER": self.cluster.directory, "NETNS_PREFIX": self.net.namespace(self.cluster.site), "VERSION": "88.5.3"}
        done = subprocess.run(["bash", "-eo", "pipefail", "-c", script], input=stdin, cwd=self.directory, env=environment,
                              capture_output=True, text=True, check=False)
        assert done.returncode == 0, script + done.stdout + done.stderr
        return done.stdout

    def adapt(self, text):
        n = self.clusters.index(self.cluster) + 1
        text = re.sub(r".*# Differs in each cluster",
                      lambda m: m[0].replace("fra1", self.cluster.site).replace("g1", f"g{n}").replace("10.1.", f"10.{n}."), text)
        text = re.sub(r"10\.(\d)\.0\.10", lambda m: self.net.address(self.clusters[int(m[1]) - 1].host("tocsin-global-0")), text)
        text = re.sub(r"https://(?=pager\.|sms\.|chat\.)", f"{RECEIVER}/", text)
        return text.replace("$2y$10$…", self.hash).replace("PASSWORD_HASH", self.hash)

    def run(self, guide, heading, index=0):
        return self.shell(self.adapt(blocks(guide, heading, "sh")[index]))

    def example(self, guide, heading, index=0):
        return yaml.safe_load(self.adapt(blocks(guide, heading, "yaml")[index]))

    def read(self, name):
        return yaml.safe_load((self.directory / name).read_text())

    def write(self, name, values):
        (self.directory / name).write_text(yaml.safe_dump(values))

    def add(self, name, values):
        self.write(name, merge(self.read(name), values))

    # ---- steps of both guides ----

    def create_ca(self):
        if self.cluster is self.clusters[0]:
            self.run(CHART_GUIDE, "Create the certificate authority")
        self.run(CHART_GUIDE, "Create the certificate authority", 1)
        self.run(CHART_GUIDE, "Create the certificate authority", 2)

    def provide_token(self, name):
        self.scrape_tokens = self.scrape_tokens or printed_tokens(self.run(CHART_GUIDE, "Provide your own token"))
        self.add(name, {"globalNode": {"config": {"access": {"tokens": self.scrape_tokens}}}})
        self.run(CHART_GUIDE, "Provide your own token", 1)
        self.add(name, self.example(CHART_GUIDE, "Provide your own token"))

    # ---- the chart ----

    def write_chart_values(self):
        self.write("values.yaml", self.example(CHART_GUIDE, "Install edges with Helm"))
        self.run(CHART_GUIDE, "Add global nodes")
        for heading, index in ("Add global nodes", 0), ("Add global nodes", 1), ("Monitor the pods", 0):
            self.add("values.yaml", self.example(CHART_GUIDE, heading, index))
        self.provide_token("values.yaml")

    def upgrade_chart(self):
        self.run(CHART_GUIDE, "Install edges with Helm")

    # ---- kube-prometheus-stack ----

    def copy_stack_files(self):
        self.write("stack.yaml", OWN_STACK_VALUES)
        self.stack_flags = []
        for file in Path(ROOT, "deploy/kubernetes/kube-prometheus-stack").iterdir():
            (self.directory / file.name).write_text(self.adapt(file.read_text()))

    def upgrade_stack(self, *flags):
        assert all(f"`{flag}` added" in Path(ROOT, "docs/operate", OPERATOR_GUIDE).read_text() for flag in flags)
        self.stack_flags += flags
        self.shell(" ".join([blocks(OPERATOR_GUIDE, "Replace Alertmanager", "sh")[0].rstrip(), *self.stack_flags]))

    def edit_federation_file(self, heading):
        values = self.read("federation.yaml")
        files = values["extraManifests"][0]["stringData"]
        files["federation.yml"] = yaml.safe_dump(merge(yaml.safe_load(files["federation.yml"]), self.example(OPERATOR_GUIDE, heading)))
        self.write("federation.yaml", values)

    def add_global_tier(self):
        self.create_ca()
        self.run(OPERATOR_GUIDE, "Add the global tier")
        self.run(OPERATOR_GUIDE, "Add the global tier", 1)
        self.upgrade_stack("-f federation.yaml")

    def require_login(self):
        tokens = printed_tokens(self.run(OPERATOR_GUIDE, "Require a login"))
        self.write("web.yml", merge(self.example(OPERATOR_GUIDE, "Require a login"), {
            "basic_auth_users": {name: self.shell(f"tocsinctl hash-password <{name}.password").strip() for name in ("grafana", "reloader")},
            "access": {"tokens": tokens, "session_secret": os.urandom(32).hex()}}))
        self.run(OPERATOR_GUIDE, "Require a login", 1)
        self.upgrade_stack("-f client-logins.yaml", "-f logins.yaml")
