"""A Kubernetes cluster without a control plane. It runs the objects that the programs in stand_ins have stored, and does the work of
cert-manager, Prometheus Operator and the kubelet. Secrets reach the pods and Prometheus byte for byte."""
import base64
import json
import os
import re
import subprocess

import netns
import pytest
import yaml
from cluster import request, wait_for
from pods import Mount, Objects, Pod, Volume
from test_operator import CASES, GROUP, USER, mounts_of

PATIENCE_S = 240
STACK = "kube-prometheus-stack-alertmanager"


class SimulatedCluster:
    """The calling thread must be inside the hub of `net`, which kills the processes when it closes."""

    def __init__(self, site, net, directory, images):
        self.site, self.net, self.directory, self.images = site, net, directory / site, images
        self.directory.mkdir()
        self.objects, self.edges, self.globals = Objects([]), [], []

    def host(self, pod):
        name = f"{self.site}-{pod}"
        if name not in self.net.hosts:
            self.net.add(name)
        return name

    def load(self):
        documents = [o for file in self.directory.glob("*.yaml") for o in yaml.load_all(file.read_text(), yaml.CSafeLoader) if o]
        latest = {(o["kind"], o["metadata"]["name"]): o for o in self.objects.of("Secret") + documents}
        self.objects.objects = [o for o in latest.values() if not o.get("deleted")]
        for secret in self.objects.of("Secret"):
            secret.setdefault("stringData", {key: base64.b64decode(text).decode() for key, text in secret.get("data", {}).items()})
        self.objects.objects += [{"kind": "Secret", "metadata": {"name": c["spec"]["secretName"]}, "stringData": self.issue(c["spec"], 60)}
                                 for c in self.objects.of("Certificate") if ("Secret", c["spec"]["secretName"]) not in latest]
        self.objects.update()
        for cron_job in self.objects.of("CronJob"):
            job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "JOB_NAME"}, **cron_job["spec"]["jobTemplate"]}
            (self.directory / f"{cron_job['metadata']['name']}.job").write_text(json.dumps(job))

    @property
    def stack_values(self):
        return next((o["spec"] for o in self.objects.of("StackValues")), None)

    def issue(self, spec, days):
        """Returns the files that cert-manager's CA issuer writes. The last certificate of the issuer's chain becomes ca.crt."""
        (issuer,) = [o for o in self.objects.of(spec["issuerRef"]["kind"]) if o["metadata"]["name"] == spec["issuerRef"]["name"]]
        ca = self.objects.secret(issuer["spec"]["ca"]["secretName"])
        (self.directory / "issuer.pem").write_text(ca["tls.crt"] + ca["tls.key"])
        *intermediates, root = re.findall(r"(?s)-----BEGIN.*?END CERTIFICATE-----\n", ca["tls.crt"])
        purposes = ",".join(usage.replace(" auth", "Auth") for usage in spec["usages"] if usage.endswith(" auth"))
        extensions = [f"subjectAltName=URI:{spec['uris'][0]}", f"extendedKeyUsage={purposes}", "keyUsage=critical,digitalSignature",
                      "basicConstraints=critical,CA:FALSE"]
        leaf = subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                               "-days", str(days), "-CA", "issuer.pem", "-subj", f"/CN={spec['commonName']}", "-keyout", "tls.key",
                               *(word for extension in extensions for word in ("-addext", extension))],
                              cwd=self.directory, check=True, capture_output=True, text=True).stdout
        return {"tls.crt": leaf + "".join(intermediates), "tls.key": (self.directory / "tls.key").read_text(), "ca.crt": root}

    # ---- pods ----

    def start(self):
        self.load()
        directory, hosts = self.directory, {}
        for tier in self.objects.of("StatefulSet"):
            name, service = tier["metadata"]["name"], tier["spec"]["serviceName"]
            for i in range(tier["spec"]["replicas"]):
                pod = self.objects.pod(self.net, tier, i, self.images[name], directory, self.host(f"{name}-{i}"))
                (self.edges if name == "tocsin-edge" else self.globals).append(pod)
                hosts |= dict.fromkeys([f"{pod.name}.{service}", f"{pod.name}.{service}.monitoring.svc"], pod.address)
                if any(s["metadata"]["name"] == pod.name for s in self.objects.of("Service")):
                    hosts[f"{pod.name}.monitoring.svc"] = pod.address
        if self.stack_values:
            names = [f"alertmanager-{STACK}-{i}" for i in range(self.stack_values["alertmanager"]["alertmanagerSpec"]["replicas"])]
            self.edges += [self.operator_pod(name, names, directory / name) for name in names]
            hosts |= {f"{pod.name}.alertmanager-operated": pod.address for pod in self.edges}
        for pod in self.globals + self.edges:
            pod.log, pod.hosts = f"{self.directory}/{pod.name}.log", f"{directory}/{pod.name}.hosts"
            pod.resolve(hosts)
        self.start_pods(*self.globals, *self.edges)

    def operator_pod(self, name, peers, directory):
        def secret_volume(secret):
            volume = Volume(str(directory / secret), GROUP, self.objects.secret(secret))
            self.objects.volumes.append((volume, {"secret": {"secretName": secret}}))
            return volume

        values = self.stack_values["alertmanager"]
        spec, mounts = values["alertmanagerSpec"], {m.path: m for m in mounts_of(CASES[0], {}, str(directory)).values()}
        (directory / "config-out/alertmanager.env.yaml").write_text(json.dumps(values["config"]))
        volumes = {v["name"]: secret_volume(v["secret"]["secretName"]) for v in spec.get("volumes", [])}
        for m in (m for c in spec.get("containers", []) if c["name"] == "alertmanager" for m in c["volumeMounts"]):
            mounts[m["mountPath"]] = Mount(m["mountPath"], volumes[m["name"]], m["subPath"], True)  # The operator merges mounts by path.
        secrets = [Mount(f"/etc/alertmanager/secrets/{s}", secret_volume(s), read_only=True) for s in spec.get("secrets", [])]
        replaced = ("--cluster.listen-address=", "--cluster.peer=", "--web.external-url=")
        pod = Pod(self.net, name, self.images[spec["image"]["repository"]], [*mounts.values(), *secrets], USER, GROUP, self.host(name))
        pod.container = {"name": "tocsin-edge", "args": [
            *(a for a in CASES[0].arguments.split() if not a.startswith(replaced)), "--cluster.listen-address=[$(POD_IP)]:9094",
            *(f"--cluster.peer={peer}.alertmanager-operated:9094" for peer in peers),
            "--web.external-url=" + spec.get("externalUrl", f"http://{STACK}.monitoring:9093"),
            *(f"--{a['name']}={a['value']}" for a in spec.get("additionalArgs", []))]}
        return pod

    def start_pods(self, *pods):
        """Starts the pods without waiting for each other, as podManagementPolicy: Parallel does."""
        for pod in pods:
            with pytest.MonkeyPatch.context() as patch:
                patch.setenv("POD_NAME", pod.name)
                pod.start(pod.container["name"], pod.container["args"])
        for pod in pods:
            url = f"http://{pod.address}:{9093 if pod in self.edges else 9193}/-/healthy"
            wait_for(pod.host, PATIENCE_S, lambda pod=pod, url=url: pod.ask(url)[0] == 200)

    def run(self, pod, command, mounts=()):
        """Runs a command in another container of the pod."""
        container = Pod(self.net, pod.name, pod.root, mounts, pod.user, pod.group, pod.host)
        assert container.start(os.path.relpath(command[0], "/usr/bin"), command[1:]).process.wait(PATIENCE_S) == 0, container.said()

    def run_job(self, job):
        """Runs a Job with the volume claims of the pod whose host name it has."""
        spec = job["spec"]["template"]["spec"]
        (pod,), (container,) = [pod for pod in self.edges + self.globals if pod.name == spec["hostname"]], spec["containers"]
        assert container["image"] == pod.container["image"]
        assert spec["securityContext"]["runAsUser"] == pod.user
        assert ("affinity" in spec) == (pod.process.poll() is None)
        claims = {f"{name}-{pod.name}": volume for name, volume in pod.volumes.items()}
        volumes = {v["name"]: claims[v["persistentVolumeClaim"]["claimName"]] for v in spec["volumes"]}
        self.run(pod, container["command"] + container["args"],
                 [Mount(m["mountPath"], volumes[m["name"]]) for m in container["volumeMounts"]])

    def fire(self, name, severity, **login):
        for pod in self.edges:
            alerts = [{"labels": {"alertname": name, "severity": severity}, "endsAt": "2100-01-01T00:00:00Z"}]
            assert request(f"http://{pod.address}:9093/api/v2/alerts", alerts, timeout=PATIENCE_S, **login)[0] == 200

    # ---- Prometheus ----

    def client_config(self, endpoint, pods):
        """The operator copies a Secret's value into the configuration, where Prometheus does not trim it as it does a file."""
        config = {"static_configs": [{"targets": [f"{pod.address}:{9093 if pod in self.edges else 9193}" for pod in pods]}]}
        if selector := endpoint.get("authorization", {}).get("credentials"):
            config["authorization"] = {"credentials": self.objects.secret(selector["name"])[selector["key"]]}
        if path := endpoint.get("bearerTokenFile"):
            config["bearer_token_file"] = f"{self.directory}{path}"
        return config

    def start_prometheus(self, program, rules):
        """Starts a Prometheus that scrapes the ServiceMonitors and sends the alerts of `rules` to the edges."""
        endpoints, alerting = {m["metadata"]["name"]: m["spec"]["endpoints"][0] for m in self.objects.of("ServiceMonitor")}, {}
        if self.stack_values:
            spec = self.stack_values["prometheus"]["prometheusSpec"]
            (alerting,), endpoints[STACK] = spec["alertingEndpoints"], self.stack_values["alertmanager"]["serviceMonitor"]
            for name in spec["secrets"]:
                Volume(f"{self.directory}/etc/prometheus/secrets/{name}", GROUP, self.objects.secret(name))
        (self.directory / "rules.yml").write_text(json.dumps({"groups": [{"name": "test", "rules": rules}]}))
        (self.directory / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "5s", "evaluation_interval": "1s"}, "rule_files": ["rules.yml"],
            "alerting": {"alertmanagers": [self.client_config(alerting, self.edges)]},
            "scrape_configs": [{"job_name": name, **self.client_config(endpoint, self.globals if name == "tocsin-global" else self.edges)}
                               for name, endpoint in endpoints.items()]}))
        with (self.directory / "prometheus.log").open("wb") as log:
            self.net.start("hub", [program, "--config.file=prometheus.yml", "--storage.tsdb.path=tsdb", "--rules.alert.resend-delay=15s",
                                   f"--web.listen-address={netns.HUB}:9090"], cwd=self.directory, stdout=log, stderr=log)
