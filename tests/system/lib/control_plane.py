"""A real Kubernetes control plane from conda-forge: etcd, the API server and the controller manager. It runs in a network namespace that
has no route to any other network."""
import json
import os
import secrets
import ssl
import subprocess
import urllib.request

from cache import cache_directory
from cluster import wait_for
from netns import HUB

PACKAGES = ("kubernetes-server=1.34.3", "kubernetes-client=1.34.3", "kubernetes-helm=4.2.0", "etcd=3.4.16")
CONTROLLERS = "statefulset,job,serviceaccount,garbagecollector,endpointslice"
SERVER = "https://127.0.0.1:6443"
PATIENCE_S = 300


def install():
    """Returns the directory of the programs."""
    prefix = cache_directory("kubernetes") / "-".join(package.split("=")[1] for package in PACKAGES)
    if not (prefix / "bin/kube-apiserver").exists():
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", *PACKAGES], check=True)
    return prefix / "bin"


class ControlPlane:
    """The calling thread must be inside the hub of a netns.Net, which kills the processes when it closes."""

    def __init__(self, programs, directory):
        self.programs, self.directory, self.token = programs, directory, secrets.token_hex()
        key, certificate, tokens, config = (str(directory / name) for name in ("api.key", "api.crt", "tokens.csv", "kubeconfig"))
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "KUBECONFIG": config}
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=api",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        self.tls = ssl.create_default_context(cafile=certificate)
        (directory / "tokens.csv").write_text(f"{self.token},admin,admin,system:masters\n")
        (directory / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": certificate}}],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))
        self.start("etcd", f"--data-dir={directory}/etcd", "--unsafe-no-fsync")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", f"--advertise-address={HUB}",
                   f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", f"--token-auth-file={tokens}",
                   f"--service-account-key-file={certificate}", f"--service-account-signing-key-file={key}",
                   f"--service-account-issuer={SERVER}", "--service-cluster-ip-range=10.96.0.0/16")
        wait_for("the API server", PATIENCE_S, self.is_ready, every=1)
        self.start("kube-controller-manager", f"--kubeconfig={config}", f"--controllers={CONTROLLERS}", "--leader-elect=false",
                   "--secure-port=0")

    def start(self, program, *arguments):
        with open(self.directory / f"{program}.out", "wb") as log:
            subprocess.Popen([self.programs / program, *arguments], stdout=log, stderr=log, env=self.environment)

    def run(self, program, *arguments, stdin=""):
        done = subprocess.run([self.programs / program, *arguments], input=stdin, env=self.environment, capture_output=True, text=True,
                              check=False)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def call(self, method, path, body=None):
        content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(SERVER + path, json.dumps(body).encode() if body else None, method=method,
                                         headers={"Authorization": f"Bearer {self.token}", "Content-Type": content_type})
        with urllib.request.urlopen(request, timeout=PATIENCE_S, context=self.tls) as response:
            return response.read()

    def items(self, path):
        return json.loads(self.call("GET", path))["items"]

    def is_ready(self):
        try:
            return self.call("GET", "/readyz") == b"ok"
        except OSError:
            return False

    def create_namespace(self, name, own_secrets=()):
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.call("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        for secret in own_secrets:
            self.call("POST", f"/api/v1/namespaces/{name}/secrets", secret)

    def upgrade(self, namespace, chart, values, *flags):
        return self.run("helm", "upgrade", "--install", "tocsin", chart, f"--namespace={namespace}", "--values=-", *flags,
                        stdin=json.dumps(values))

    def is_rolled_out(self, namespace):
        def is_done(stateful_set):
            status = stateful_set["status"]
            return (status.get("observedGeneration") == stateful_set["metadata"]["generation"]
                    and status.get("updatedReplicas") == status.get("readyReplicas") == stateful_set["spec"]["replicas"])

        return all(map(is_done, self.items(f"/apis/apps/v1/namespaces/{namespace}/statefulsets")))
