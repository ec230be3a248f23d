"""The Helm chart in deploy/kubernetes. The first tests check that its parts agree with each other and with the daemons. The others need
Helm, either on the PATH or installed from conda-forge with micromamba, and are skipped without it. TOCSIN_LONG=1 also validates the
manifests against schemas from PyPI and runs the pods."""
import base64
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest
import yaml

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
sys.path[:0] = [os.path.join(ROOT, "deploy/lib"), os.path.join(ROOT, "tests/system")]

import netns
from cluster import Receiver, free_port_base, request, wait_for
from passwords import bcrypt
from pods import Objects, Volume, image, probe, scrape

CHART = os.path.join(ROOT, "deploy/kubernetes/tocsin")
SCHEMAS = os.path.join(ROOT, "tests/compat/schemas")
FETCHED = os.path.abspath(os.environ.get("FETCHED", "build/chart-tools"))
HELM = "kubernetes-helm=4.2.0"
KUBERNETES_VERSIONS = ("1.37.0", "1.36.0")  # the two newest in the package kubernetes-validate
VALUES = {"default": ([], {}), "minimal": (["ci/minimal-values.yaml"], {}), "large": (["ci/large-values.yaml"], {}),
          "own Secret": ([], {"edge.configSecret": '"mine"'})}
long = pytest.mark.skipif(os.environ.get("TOCSIN_LONG") != "1", reason="needs TOCSIN_LONG=1")


def read(*path):
    with open(os.path.join(*path), encoding="utf-8") as f:
        return f.read()


# ---- without helm ----

def keys(value):
    return {k: keys(v) for k, v in value.items()} if isinstance(value, dict) else {}


def keys_of_schema(schema, definitions):
    schema = definitions[schema["$ref"].rsplit("/", 1)[1]] if "$ref" in schema else schema
    return {k: keys_of_schema(v, definitions) for k, v in schema.get("properties", {}).items()}


def same(values, schema, at=""):
    """A closed part of the schema has the keys that the values have; the values of an open one are the user's."""
    if schema:
        assert set(values) == set(schema), at
        for key, below in schema.items():
            same(values[key], below, f"{at}.{key}")


def known_values():
    schema = yaml.safe_load(read(CHART, "values.schema.json"))
    known = keys_of_schema(schema, schema["definitions"])
    del known["global"]  # helm's own
    return known


def test_every_value_is_in_the_schema_and_the_other_way_round():
    known = known_values()
    del known["federation"]["issuer"]  # cert-manager's: {} stands for none
    values = keys(yaml.safe_load(read(CHART, "values.yaml")))
    del values["federation"]["issuer"]
    same(values, known)


def known_only(values, known, at=""):
    for key, below in values.items() if known else ():
        assert key in known, f"{at}.{key}"
        known_only(below, known[key], f"{at}.{key}")


def guide_values():
    """Returns the guide's examples of values for this chart. The guide also has one for kube-prometheus-stack."""
    blocks = re.findall(r"```yaml\n( *# values.yaml\n.*?)```", read(ROOT, "docs/operate/kubernetes.md"), re.DOTALL)
    return [values for values in (yaml.safe_load(textwrap.dedent(text)) for text in blocks) if "alertmanager" not in values]


def test_examples_have_no_other_values():
    ours = [yaml.safe_load(read(CHART, "ci", name)) for name in os.listdir(f"{CHART}/ci")] + guide_values()
    assert len(ours) > 5
    for values in ours:
        known_only(keys(values), known_values())


def test_the_chart_is_of_this_version():
    version = re.search(r"project\(tocsin\s+VERSION\s+([\d.]+)", read(ROOT, "CMakeLists.txt"))[1]
    chart = yaml.safe_load(read(CHART, "Chart.yaml"))
    assert chart["appVersion"] == version and chart["version"] == version


def test_the_daemons_know_the_flags():
    known = "".join(subprocess.run([f"{os.environ['PROGRAMS']}/{p}", "--help"], capture_output=True, text=True, check=True).stdout
                    for p in ("tocsin-edge", "tocsin-global"))
    flags = re.findall(r"^ +- --([a-z.-]+)", read(CHART, "templates/statefulset.yaml"), re.MULTILINE)
    assert len(flags) > 10
    for flag in flags:
        assert re.search(rf"--(\[no-\])?{re.escape(flag)}\b", known), flag


def test_a_global_node_requests_enough_for_its_default_limits():
    load = ["--alerts=100", "--groups=100", "--critical=100", "--new=1800"]  # one incident every two seconds
    needs = json.loads(subprocess.run([f"{os.environ['PROGRAMS']}/tocsinctl", "capacity", *load, "--output=json"],
                                      capture_output=True, check=True).stdout)
    assert round(needs["incident_retention_seconds"] / 86400, 1) == 2.3
    values = yaml.safe_load(read(CHART, "values.yaml"))["globalNode"]
    memory, disk = (int(size[:-2]) << {"Mi": 20, "Gi": 30}[size[-2:]]
                    for size in (values["resources"]["requests"]["memory"], values["persistence"]["size"]))
    assert memory >= needs["global"]["memory_bytes"]
    assert disk >= needs["global"]["store_bytes"] + needs["global"]["history_bytes"]


# ---- with helm ----

def conda_program(name, package):
    prefix = os.path.join(FETCHED, f"{name}-env")
    if not os.path.exists(f"{prefix}/bin/{name}"):
        if not shutil.which("micromamba"):
            pytest.skip(f"needs micromamba on the PATH to install {name}")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, "--channel", "conda-forge", package], check=True)
    return f"{prefix}/bin/{name}"


@pytest.fixture(scope="module")
def helm():
    return shutil.which("helm") or conda_program("helm", HELM)


@pytest.fixture(scope="module")
def schema_errors():
    """A function that returns the errors in YAML manifests for a version of Kubernetes."""
    return lambda manifests, version: subprocess.run([sys.executable, f"{SCHEMAS}/validate.py", version], input=manifests,
                                                     stdout=subprocess.PIPE, text=True, check=True).stdout


def render(helm, *values, **more):
    args = [f"--kube-version={KUBERNETES_VERSIONS[0]}"]
    args += [f"--values={os.path.join(CHART, name)}" for name in values] + [f"--set-json={k}={v}" for k, v in more.items()]
    return subprocess.run([helm, "template", "tocsin", CHART, "--namespace=monitoring", *args], capture_output=True, text=True, check=False)


@long
@pytest.mark.parametrize("name", VALUES)
def test_what_it_makes_is_valid_for_the_two_newest_releases(helm, schema_errors, name):
    files, values = VALUES[name]
    made = render(helm, *files, **values)
    assert made.returncode == 0, made.stderr
    for version in KUBERNETES_VERSIONS:
        assert schema_errors(made.stdout, version) == ""


@long
def test_schema_errors_are_found(schema_errors):
    invalid = [("v1", "Service", {"port": []}, "'port' was unexpected"),
               ("v1", "Service", {"ports": [{"name": "web"}]}, "'port' is a required property"),
               ("monitoring.coreos.com/v1", "ServiceMonitor", {"selector": {}, "endpoints": [{"tls_config": {}}]}, "tls_config: Extra"),
               ("cert-manager.io/v1", "Certificate", {"secretName": "x"}, "issuerRef: Field required")]
    manifests = [{"apiVersion": api, "kind": kind, "metadata": {"name": "x"}, "spec": spec} for api, kind, spec, _ in invalid]
    found = schema_errors(yaml.safe_dump_all(manifests), KUBERNETES_VERSIONS[0]).splitlines()
    for line, (*_, expected) in zip(found, invalid, strict=True):
        assert expected in line


@pytest.mark.parametrize("values, says", [
    ({"edge.replica": "3"}, "replica"),
    ({"edge.replicas": "0"}, "minimum"),
    ({"edge.antiAffinity": '"hard"'}, "antiAffinity"),
    ({"edge.affinity.nodeAfinity": "{}"}, "nodeAfinity"),
    ({"edge.serviceAccount.annotations.role": '"pager"'}, "requires create: true"),
    ({"edge.site": '"fra1"'}, "federation.trustDomain is required"),
    ({"edge.site": '"fra1"', "federation.trustDomain": '"example.org"'}, "there are no global nodes"),
    ({"serviceMonitor.edgeToken": '{"name": "a", "key": "b"}', "serviceMonitor.edgeAuth.username.name": '"a"'}, "are both set"),
    ({"edge.ingress.enabled": "true"}, "requires edge.externalUrl"),
    ({"image.digest.edge": '"latest"'}, "sha256"),
    ({"edge.backups.enabled": "true", "edge.persistence.enabled": "false"}, "requires a persistent volume"),
    ({"edge.enabled": "false"}, "nothing to install"),
    ({"globalNode.enabled": "true", "federation.trustDomain": '"example.org"'}, "globalNode.config"),
    ({"globalNode.directories": '{"../storage": {}}'}, "../storage"),
    ({"globalNode.directories": '{"storage": {"files": {"backup/team.yml": ""}}}'}, "backup/team.yml"),
])
def test_bad_values_are_refused(helm, values, says):
    made = render(helm, **values)
    assert made.returncode != 0 and says in made.stderr, made.stderr


def objects_of(helm, folder, values):
    (folder / "values.yaml").write_text(json.dumps(values))
    made = render(helm, str(folder / "values.yaml"))
    assert made.returncode == 0, made.stderr
    return Objects(o for o in yaml.safe_load_all(made.stdout) if o)


def test_the_guides_values_render_in_the_order_of_the_guide(helm, tmp_path):
    files = []
    for values in guide_values():
        files.append(tmp_path / f"{len(files)}.yaml")
        files[-1].write_text(yaml.safe_dump(values))
        made = render(helm, *files)
        assert made.returncode == 0, (values, made.stderr)


def test_the_values_for_a_hub_pass_check_config(helm, tmp_path):
    (tmp_path / "base.yaml").write_text(json.dumps(HIERARCHY))
    (tmp_path / "hub.yaml").write_text(re.search(r"# values.yaml\n(.*?)```", read(ROOT, "docs/operate/hubs.md"), re.DOTALL)[1])
    made = render(helm, tmp_path / "base.yaml", tmp_path / "hub.yaml")
    assert made.returncode == 0, made.stderr
    objects = Objects(o for o in yaml.safe_load_all(made.stdout) if o)
    files = {name: text for secret in objects.of("Secret") for name, text in secret["stringData"].items()}
    names = ["global.yml", "alertmanager.yml", "tocsin-edge-0.yml"]
    for name in names:
        (tmp_path / name).write_text(files[name])
    printed = subprocess.run([f"{os.environ['PROGRAMS']}/tocsinctl", "check-config", *names], cwd=tmp_path, capture_output=True, text=True,
                             check=True).stdout
    assert "datacenter: ams1, fra1, lon1" in printed and "not permitted" not in printed and "per_site" not in printed


@pytest.mark.parametrize("web_config, edge, global_node", [
    ({}, "httpGet", "httpGet"),
    ({"basic_auth_users": {"ann": "hash"}}, "tcpSocket", "httpGet"),
    ({"tls_server_config": {"cert_file": "tls.crt"}}, "httpGet", "httpGet"),
    ({"tls_server_config": {"client_auth_type": "VerifyClientCertIfGiven"}}, "httpGet", "httpGet"),
    ({"tls_server_config": {"client_auth_type": "RequireAnyClientCert"}}, "tcpSocket", "tcpSocket"),
    ({"tls_server_config": {"client_auth_type": "RequireAndVerifyClientCert"}}, "tcpSocket", "tcpSocket"),
])
def test_probes_use_http_unless_it_needs_credentials(helm, tmp_path, web_config, edge, global_node):
    values = {**HIERARCHY, **{tier: {**HIERARCHY[tier], "webConfig": web_config} for tier in ("edge", "globalNode")}}
    for stateful_set, expected in zip(objects_of(helm, tmp_path, values).of("StatefulSet"), (edge, global_node), strict=True):
        (container,) = stateful_set["spec"]["template"]["spec"]["containers"]
        assert all(expected in container[kind] for kind in PROBES), stateful_set["metadata"]["name"]


# ---- team files ----

def global_pod(objects):
    (stateful_set,) = [s for s in objects.of("StatefulSet") if s["metadata"]["name"] == "tocsin-global"]
    return stateful_set["spec"]["template"]["spec"]


def mount_config(objects, root):
    """Creates a global node's /etc/tocsin below `root`, with the same links as the kubelet."""
    pod = global_pod(objects)
    volumes = {volume["name"]: volume for volume in pod["volumes"]}
    for mount in pod["containers"][0]["volumeMounts"]:
        if Path(mount["mountPath"]).is_relative_to("/etc/tocsin"):
            described = volumes[mount["name"]]
            objects.volumes.append((Volume(f"{root}{mount['mountPath']}", os.getgid(), objects.files(described)), described))
    return root / "etc/tocsin"


def check_config(directory):
    return subprocess.run([f"{os.environ['PROGRAMS']}/tocsinctl", "check-config", "--strict", directory / "global.yml"],
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)


def example_repository():
    """Returns chart values for the example repository. The network team keeps its files in its own ConfigMap and Secret."""
    repository = Path(ROOT, "deploy/examples/config-repository")
    directories = {path: {"files": {file.name: file.read_text() for file in (repository / path).iterdir() if file.is_file()}}
                   for path in ("users", "teams/network", "teams/storage", "teams/storage/backup")}
    config_map = {"kind": "ConfigMap", "metadata": {"name": "network"}, "data": directories["teams/network"]["files"]}
    secret = {"kind": "Secret", "metadata": {"name": "network"}, "stringData": {"slack.secret": "https://chat.example.org/network"}}
    directories["teams/network"] = {"configMaps": ["network"], "secrets": ["network"]}
    config = yaml.safe_load((repository / "global.yml").read_text())
    del config["globals"], config["cluster"]
    return {**HIERARCHY, "globalNode": {**HIERARCHY["globalNode"], "config": config, "directories": directories}}, [config_map, secret]


def test_team_files_load_from_the_kubelets_volumes(helm, tmp_path):
    values, own_objects = example_repository()
    objects = objects_of(helm, tmp_path, values)
    objects.objects += own_objects
    directory = mount_config(objects, tmp_path)
    assert os.readlink(directory / "teams/network/slack.secret") == "..data/slack.secret"
    done = check_config(directory)
    assert done.returncode == 0 and "5 team files and user files" in done.stdout, done.stdout

    own_objects[0]["data"]["team.yml"] += "typo: 1\n"
    objects.update()
    (failed,) = [line for line in check_config(directory).stdout.splitlines() if "FAILED" in line]
    assert "teams/network/team.yml" in failed and "typo" in failed


def test_a_missing_config_map_affects_only_its_team(helm, tmp_path):
    values, _ = example_repository()
    directory = mount_config(objects_of(helm, tmp_path, values), tmp_path)
    (failed,) = [line for line in check_config(directory).stdout.splitlines() if "FAILED" in line]
    assert "teams/network/team.yml" in failed


def test_changing_the_files_in_a_directory_does_not_restart_pods(helm, tmp_path):
    values, _ = example_repository()
    before = global_pod(objects_of(helm, tmp_path, values))
    values["globalNode"]["directories"]["users"]["files"] = {"grace.yml": "users: []"}
    assert global_pod(objects_of(helm, tmp_path, values)) == before


def test_the_guides_team_files_are_valid(helm, tmp_path):
    (example,) = [values["globalNode"] for values in guide_values() if "directories" in values.get("globalNode", {})]
    (first,) = [values for values in guide_values() if "clusterSecret" in values.get("globalNode", {})]
    first["globalNode"] |= {**example, "config": first["globalNode"]["config"] | example["config"]}
    done = check_config(mount_config(objects_of(helm, tmp_path, first), tmp_path))
    assert done.returncode == 0, done.stdout


# ---- run ----

PATIENCE_S = 120
PROBES = ("startupProbe", "livenessProbe", "readinessProbe")
WEBHOOK = 8080
RECEIVER = f"http://{netns.HUB}:{WEBHOOK}"
HIERARCHY = {
    "federation": {"trustDomain": "example.org", "revocationList": True},
    "edge": {"site": "fra1", "externalUrl": "https://alerts.example.org/fra1", "config": {
        "route": {"receiver": "team", "group_wait": "0s", "group_interval": "1s"},
        "receivers": [{"name": "team", "webhook_configs": [{"url": f"{RECEIVER}/team"}]}]}},
    "globalNode": {"enabled": True, "clusterSecret": "tocsin-cluster", "config": {
        "receivers": [{"name": "pager", "webhook_configs": [{"url": f"{RECEIVER}/pager"}]}],
        "teams": [{"name": "root", "escalation_policy": "default", "roles": {"primary": "pager"}}],
        "escalation_policies": [{"name": "default", "steps": [{"notify": [{"role": "primary"}], "delay": "10m"}]}]}}}


def secrets(pods, folder):
    """Yields the Secrets of a setup without cert-manager."""
    def tocsinctl(*args):
        subprocess.run([f"{os.environ['PROGRAMS']}/tocsinctl", "pki", *args, "--dir", f"{folder}/pki"], check=True, capture_output=True)

    def secret(name, data):
        return {"kind": "Secret", "metadata": {"name": name}, "stringData": data}

    tocsinctl("init", "--trust-domain", "example.org")
    yield secret("tocsin-cluster", {"cluster.key": base64.b64encode(os.urandom(32)).decode()})
    for pod in pods:
        is_edge = "-edge-" in pod
        tocsinctl("issue", *(["site", f"fra1/{pod}"] if is_edge else ["global", pod]))
        file = f"{folder}/pki/{'site.fra1.edge' if is_edge else 'global'}.{pod}"
        yield secret(f"{pod}-federation", {"tls.crt": read(f"{file}.pem"), "tls.key": read(f"{file}.key"),
                                           "ca.crt": read(folder, "pki/ca.pem"), "ca.crl": read(folder, "pki/ca.crl")})


@long
@pytest.mark.skipif(bool(netns.missing()), reason=netns.missing())
def test_its_pods_run_reload_and_page(helm, tmp_path):
    objects = objects_of(helm, tmp_path, HIERARCHY)
    sets = {s["metadata"]["name"]: s for s in objects.of("StatefulSet")}
    names = [f"{name}-{i}" for name, s in sets.items() for i in range(s["spec"]["replicas"])]
    objects.objects += secrets(names, str(tmp_path))
    with netns.Net(names) as net:
        with net.inside():
            receiver = Receiver(WEBHOOK, str(tmp_path / "received"), host=netns.HUB)
        hosts = {}
        for pod in names:
            service = f"{sets[pod[:-2]]['spec']['serviceName']}"
            hosts.update({f"{pod}.{service}": net.address(pod), f"{pod}.{service}.monitoring.svc": net.address(pod)})
        roots = {tier: image(f"tocsin-{tier}", str(tmp_path / tier)) for tier in ("edge", "global")}
        pods = [objects.pod(net, sets[pod[:-2]], int(pod[-1]), roots[pod.split("-")[1]], str(tmp_path)) for pod in names]

        def told(path):
            return [r for r in receiver.rows if r["path"] == path]

        def fire(name):
            for pod in pods[:2]:
                alert = {"labels": {"alertname": name, "severity": "critical"}}
                assert pod.ask(f"http://{pod.address}:9093/fra1/api/v2/alerts", json.dumps([alert]).encode())[0] == 200

        try:
            for pod in pods:
                pod.start(os.path.basename(pod.container["image"]).split(":")[0], pod.container["args"])
            for pod in pods:
                pod.resolve(hosts)
            for pod in pods:
                for kind in PROBES:
                    wait_for(f"{kind} of {pod.name}", PATIENCE_S, lambda pod=pod, kind=kind: probe(pod, kind))
            fire("DiskFull")
            wait_for("the team's notification and the page", PATIENCE_S, lambda: told("/team") and told("/pager"))
            config = objects.secret("tocsin-edge-config")
            config["alertmanager.yml"] = config["alertmanager.yml"].replace("/team", "/others")
            objects.update()
            wait_for("the new configuration", PATIENCE_S, lambda: all("configuration reloaded" in pod.said() for pod in pods[:2]))
            fire("DiskSlow")
            wait_for("a notification by it", PATIENCE_S, lambda: told("/others"))
            assert [pod.stop() for pod in pods] == [0] * len(pods)
        except BaseException:
            print(*(f"== {pod.name}\n{pod.said()}" for pod in pods), sep="\n")
            raise
        finally:
            receiver.close()


@long
@pytest.mark.skipif(bool(netns.missing()), reason=netns.missing())
@pytest.mark.parametrize("tier", ["edge", "global"])
def test_probes_and_scrapes_work_with_client_certificates_and_passwords(helm, tmp_path, tier):
    """Applies the example of the guide to each tier, with a password in addition."""
    (example,) = [values for values in guide_values() if "globalTlsConfig" in values.get("serviceMonitor", {})]
    node, key = example["globalNode"], {"edge": "edge", "global": "globalNode"}[tier]
    node["webConfig"]["basic_auth_users"] = {"prometheus": bcrypt("secret")}
    monitor = {"enabled": True, f"{tier}TlsConfig": example["serviceMonitor"]["globalTlsConfig"],
               f"{tier}Auth": {field: {"name": "tocsin-scrape", "key": field} for field in ("username", "password")}}
    objects = objects_of(helm, tmp_path, {**HIERARCHY, key: {**HIERARCHY[key], **node, "replicas": 1}, "serviceMonitor": monitor})
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", "/CN=prometheus", "-addext", "subjectAltName=DNS:tocsin.example.org", "-keyout", "tls.key", "-out", "tls.crt"],
                   check=True, capture_output=True, cwd=tmp_path)
    data = {"tls.crt": read(tmp_path, "tls.crt"), "tls.key": read(tmp_path, "tls.key"), "ca.crt": read(tmp_path, "tls.crt"),
            "username": "prometheus", "password": "secret"}
    name = f"tocsin-{tier}"
    objects.objects += [{"kind": "Secret", "metadata": {"name": secret}, "stringData": data} for secret in ("tocsin-web", "tocsin-scrape")]
    objects.objects += secrets([f"{name}-0"], str(tmp_path))
    stateful_set, service_monitor = [o for kind in ("StatefulSet", "ServiceMonitor") for o in objects.of(kind)
                                     if o["metadata"]["name"] == name]
    with netns.Net([f"{name}-0"]) as net:
        pod = objects.pod(net, stateful_set, 0, image(name, str(tmp_path / tier)), str(tmp_path))
        pod.start(name, pod.container["args"])
        try:
            for kind in PROBES:
                wait_for(kind, PATIENCE_S, lambda kind=kind: probe(pod, kind))
            assert scrape(pod, service_monitor["spec"]["endpoints"][0], objects) == 200
        finally:
            print(pod.said())
            pod.stop()


# ---- upgrades ----

def with_globals(**values):
    return {**HIERARCHY, "globalNode": {**HIERARCHY["globalNode"], **values}}


def named(objects, kind, name):
    (found,) = [o for o in objects.of(kind) if o["metadata"]["name"] == name]
    return found


def test_a_roll_waits_until_clients_know_the_new_address(helm, tmp_path):
    dns_cache_s, discovery_interval_s, retry_s, handover_s = 30, 30, 15, 20
    objects, delays = objects_of(helm, tmp_path, HIERARCHY), {}
    for tier in ("edge", "global"):
        (container,) = named(objects, "StatefulSet", f"tocsin-{tier}")["spec"]["template"]["spec"]["containers"]
        delays[tier] = container["readinessProbe"]["initialDelaySeconds"]
        assert named(objects, "Service", f"tocsin-{tier}-nodes")["spec"]["publishNotReadyAddresses"]
    assert delays["edge"] > dns_cache_s + discovery_interval_s
    assert delays["global"] > dns_cache_s + retry_s
    assert abs(delays["edge"] - delays["global"]) > handover_s
    (only_replica,) = global_pod(objects_of(helm, tmp_path, with_globals(replicas=1)))["containers"]
    assert "initialDelaySeconds" not in only_replica["readinessProbe"]


def hook_errors(helm, directory, values):
    """Runs the Jobs that precede an upgrade, without the release's other objects. Returns the output of the Jobs that fail."""
    hooks = Objects(o for o in objects_of(helm, directory, values).objects
                    if o["metadata"].get("annotations", {}).get("helm.sh/hook") == "pre-upgrade")
    errors = ""
    for job in hooks.of("Job"):
        root, pod = directory / job["metadata"]["name"], job["spec"]["template"]["spec"]
        (container,) = pod["containers"]
        mount_volumes(hooks, pod, root)
        command = [word.replace("/usr/bin", os.environ["PROGRAMS"]).replace("/etc/", f"{root}/etc/")
                   for word in container["command"] + container["args"]]
        done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        errors += done.stdout + done.stderr if done.returncode != 0 else ""
    return errors


def large_values(old="", new=""):
    text = read(CHART, "ci/large-values.yaml")
    assert old in text
    return yaml.safe_load(text.replace(old, new))


@pytest.mark.parametrize("old, new, error", [
    ("escalation_policy: default, roles", "escalation_policy: defualt, roles", "defualt"),
    ("      receiver: team-chat", "      receiver: team-caht", "team-caht"),
    ("critical|page", "(critical|page", "tocsin-edge-0.yml"),
    ("alertname }}{{ end }}", "alertname }}", "team.tmpl"),
    ("basic_auth_users", "basic_auth_user", "basic_auth_user"),
])
def test_an_invalid_file_fails_the_upgrade(helm, tmp_path, old, new, error):
    values = large_values(old, new)
    values["edge"]["config"]["templates"] = ["*.tmpl"]
    assert error in hook_errors(helm, tmp_path, values)


@pytest.mark.parametrize("values", [large_values(), large_values("  replicas: 3", "  replicas: 3\n  configSecret: mine"),
                                    {"checkConfig": False, "edge": {"config": {"typo": 1}}}])
def test_the_check_needs_no_other_objects_and_can_be_disabled(helm, tmp_path, values):
    assert hook_errors(helm, tmp_path, values) == ""


@pytest.mark.parametrize("directory, fails", [({"files": {"team.yml": "typo: 1"}}, True), ({"configMaps": ["missing"]}, False)])
def test_only_team_files_in_the_values_can_fail_the_upgrade(helm, tmp_path, directory, fails):
    values = large_values()
    values["globalNode"]["directories"]["teams/storage"] = directory
    assert bool(hook_errors(helm, tmp_path, values)) == fails


def test_no_service_selects_the_pods_of_jobs(large):
    jobs = large.of("Job") + [cron_job["spec"]["jobTemplate"] for cron_job in large.of("CronJob")]
    labels = [job["spec"]["template"]["metadata"]["labels"] for job in jobs]
    assert len(labels) == 8
    assert not any(service["spec"]["selector"].items() <= pod.items() for service in large.of("Service") for pod in labels)


def test_an_upgrade_adds_no_backups(helm, tmp_path):
    objects = objects_of(helm, tmp_path, with_globals(backups=None))  # With --reuse-values, the key is missing.
    assert objects.of("CronJob") == []
    assert [len(s["spec"]["volumeClaimTemplates"]) for s in objects.of("StatefulSet")] == [1, 1]


def test_the_chart_changes_no_policy_or_rotation(large):
    written = yaml.safe_load(large.secret("tocsin-global-config")["global.yml"])
    del written["globals"], written["cluster"]
    assert written == large_values()["globalNode"]["config"]


# ---- several clusters ----

PEERS = {"peers": ["192.0.2.1:9194", "g2.example.org:9194"], "advertiseAddress": "192.0.2.1:9194",
         "from": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}
MEMBER = {"replicas": 1, "names": ["g1"], "cluster": PEERS, "servicePerNode": {"type": "LoadBalancer", "publishWeb": False},
          "config": {**HIERARCHY["globalNode"]["config"], "globals": [{"name": "g1", "url": "https://g1.example.org"}]}}


def test_a_single_pod_joins_its_peers_and_publishes_only_their_ports(helm, tmp_path):
    objects = objects_of(helm, tmp_path, {**with_globals(**MEMBER), "edge": {"enabled": False}})
    assert [flag for flag in global_pod(objects)["containers"][0]["args"] if flag.startswith("--cluster.")] == [
        "--cluster.listen-address=[$(POD_IP)]:9194", "--cluster.advertise-address=192.0.2.1:9194", "--cluster.label=tocsin-global",
        "--cluster.peer=192.0.2.1:9194", "--cluster.peer=g2.example.org:9194"]
    ports = named(objects, "Service", "tocsin-global-0")["spec"]["ports"]
    assert {(port["port"], port.get("protocol", "TCP")) for port in ports} == {(9194, "TCP"), (9194, "UDP"), (9195, "TCP")}
    (rule,) = [r for r in named(objects, "NetworkPolicy", "tocsin-global")["spec"]["ingress"] if {"port": "mesh-tcp"} in r["ports"]]
    assert rule["from"][1:] == PEERS["from"]


@pytest.mark.parametrize("change, error", [
    ({"replicas": 2}, "requires globalNode.replicas: 1"),
    ({"names": []}, "requires globalNode.names"),
    ({"clusterSecret": ""}, "requires globalNode.clusterSecret"),
    ({"config": HIERARCHY["globalNode"]["config"]}, "requires globalNode.config.globals"),
    ({"cluster": {**PEERS, "advertiseAddress": ""}}, "requires globalNode.cluster.advertiseAddress"),
    ({"cluster": {**PEERS, "peers": []}}, "requires globalNode.cluster.peers"),
    ({"cluster": {**PEERS, "from": []}}, "NetworkPolicy would block"),
    ({}, "requires edge.globals"),
])
def test_values_that_would_split_the_global_tier_are_rejected(helm, change, error):
    made = render(helm, **{key: json.dumps(value) for key, value in with_globals(**MEMBER | change).items()})
    assert made.returncode != 0 and error in made.stderr, made.stderr


# ---- monitoring ----

@pytest.mark.parametrize("has_roles", [True, False])
@pytest.mark.parametrize("tier", ["edge", "global"])
def test_generated_credentials_can_read_the_protected_metrics(helm, tmp_path, tier, has_roles):
    access = {"access": {"tokens": [{"name": "own", "hash": f"sha256:{'a' * 64}", "expires": "never", "role": "admin"}]}}
    access = access if has_roles else {}
    values = with_globals(replicas=1, clusterSecret="", config=HIERARCHY["globalNode"]["config"] | access)
    values["edge"] = {"replicas": 1, "webConfig": {"basic_auth_users": {"ann": bcrypt("secret")}, **access}}
    objects, name = objects_of(helm, tmp_path, {**values, "serviceMonitor": {"enabled": True}}), f"tocsin-{tier}"
    objects.objects += secrets(["tocsin-global-0"], str(tmp_path))
    assert ("name: own" in str(objects.secret(f"{name}-config"))) == has_roles

    def value(selector):
        return objects.secret(selector["name"])[selector["key"]]

    (endpoint,) = named(objects, "ServiceMonitor", name)["spec"]["endpoints"]
    if has_roles:
        login = {"headers": {"Authorization": f"Bearer {value(endpoint['authorization']['credentials'])}"}}
    else:
        login = {"user": ":".join(value(endpoint["basicAuth"][field]) for field in ("username", "password"))}
    with on_loopback(objects, name, tmp_path) as url:
        assert request(url + endpoint["path"], timeout=PATIENCE_S)[0] == 401
        assert request(url + endpoint["path"], timeout=PATIENCE_S, **login)[0] == 200
        if has_roles:
            assert request(f"{url}/api/v2/silences", timeout=PATIENCE_S, **login)[0] == 403


def mount_volumes(objects, pod, root):
    files = {volume["name"]: objects.files(volume) for volume in pod["volumes"]}
    for mount in pod["containers"][0]["volumeMounts"]:
        Volume(f"{root}{mount['mountPath']}", os.getgid(), files.get(mount["name"]))


@contextlib.contextmanager
def on_loopback(objects, name, root):
    """Runs the program of a StatefulSet with one replica, with its volumes below `root`. Yields its URL."""
    pod, address = named(objects, "StatefulSet", name)["spec"]["template"]["spec"], f"127.0.0.1:{free_port_base(1)}"
    (container,) = pod["containers"]
    mount_volumes(objects, pod, root)
    flags = [flag.replace("=/", f"={root}/").replace("$(POD_NAME)", f"{name}-0") for flag in container["args"]]
    flags += [f"--web.listen-address={address}", *(["--federation.listen-address=127.0.0.1:0"] if name == "tocsin-global" else [])]
    with open(root / f"{name}.log", "wb") as log, subprocess.Popen([f"{os.environ['PROGRAMS']}/{name}", *flags], stderr=log) as process:
        try:
            wait_for(name, PATIENCE_S, lambda: process.poll() is not None or request(f"http://{address}/-/healthy")[0] in (200, 401))
            yield f"http://{address}"
        finally:
            process.terminate()


@pytest.mark.parametrize("global_node", [{"configSecret": "mine"}, MEMBER])
def test_a_shared_or_external_configuration_is_scraped_only_with_its_own_token(helm, tmp_path, global_node):
    values = {**with_globals(**global_node), "edge": {"enabled": False}, "serviceMonitor": {"enabled": True}}
    assert objects_of(helm, tmp_path, values).of("ServiceMonitor") == []
    values["serviceMonitor"]["globalToken"] = token = {"name": "scraper", "key": "token"}
    (monitor,) = objects_of(helm, tmp_path, values).of("ServiceMonitor")
    assert monitor["spec"]["endpoints"][0]["authorization"] == {"credentials": token}


# ---- common values ----

@pytest.fixture(scope="module")
def large(helm, tmp_path_factory):
    values = large_values()
    values["commonLabels"] |= {"app.kubernetes.io/name": "other", "release": "other"}
    values["edge"] |= {"externalUrl": "https://alerts.example.org:8443/fra1/", "ingress": {"enabled": True}}
    return objects_of(helm, tmp_path_factory.mktemp("large"), values)


def test_common_labels_change_no_selector_and_no_volume_claim(large):
    unlabeled = {o["metadata"]["name"] for o in large.objects if o["metadata"].get("labels", {}).get("cost-center") != "42"}
    assert unlabeled == {"storage-templates", "tocsin-owner"}
    spec = named(large, "StatefulSet", "tocsin-edge")["spec"]
    selector = {"app.kubernetes.io/name": "tocsin-edge", "app.kubernetes.io/instance": "tocsin"}
    assert spec["selector"]["matchLabels"] == selector
    assert spec["template"]["metadata"]["labels"] == {**selector, "cost-center": "42", "release": "other", "team": "sre"}
    assert "labels" not in spec["volumeClaimTemplates"][0]["metadata"]
    assert {o["metadata"]["labels"]["release"] for o in large.of("ServiceMonitor") + large.of("PrometheusRule")} == {"prometheus"}


@pytest.mark.parametrize("name, host, path", [("tocsin-edge", "alerts.example.org", "/fra1"), ("tocsin-global", "tocsin.example.org", "/")])
def test_an_ingress_publishes_the_external_url(large, name, host, path):
    route = {"path": path, "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"name": "web"}}}}
    assert named(large, "Ingress", name)["spec"]["rules"] == [{"host": host, "http": {"paths": [route]}}]


def test_digests_and_security_contexts_apply_to_one_tier(large):
    edge, default = named(large, "StatefulSet", "tocsin-edge")["spec"]["template"]["spec"], global_pod(large)
    assert re.fullmatch(r"registry.example.org/tocsin-edge:[\d.]+@sha256:\w{64}", edge["containers"][0]["image"])
    assert "@" not in default["containers"][0]["image"]
    assert {"runAsGroup": None} | edge["securityContext"] == default["securityContext"] | {"runAsUser": 1000, "runAsGroup": None}
    assert edge["containers"][0]["securityContext"] == default["containers"][0]["securityContext"] | {"privileged": False}


def test_a_service_account_is_created_or_named(large):
    edge, (account,) = named(large, "StatefulSet", "tocsin-edge")["spec"]["template"]["spec"], large.of("ServiceAccount")
    assert "eks.amazonaws.com/role-arn" in account["metadata"]["annotations"]
    assert [(pod["serviceAccountName"], pod["automountServiceAccountToken"]) for pod in (edge, global_pod(large))] == [
        (account["metadata"]["name"], False), ("paging", True)]


def test_affinity_and_environment_are_added_to_those_of_the_chart(large):
    spec, values = named(large, "StatefulSet", "tocsin-edge")["spec"], large_values()["edge"]
    values["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"].append(
        {"topologyKey": "kubernetes.io/hostname", "labelSelector": spec["selector"]})
    assert spec["template"]["spec"]["affinity"] == values["affinity"]
    assert spec["template"]["spec"]["containers"][0]["envFrom"] == values["envFrom"]


def test_dashboards_and_extra_objects_are_installed_unchanged(large):
    dashboards, files = named(large, "ConfigMap", "tocsin-dashboards"), Path(ROOT, "deploy/monitoring/dashboards").iterdir()
    assert dashboards["metadata"]["labels"]["grafana_dashboard"] == "1"
    assert dashboards["data"] == {f"tocsin-{file.name}": read(file) for file in files}
    assert large_values()["extraObjects"][0] in large.objects
