"""Pods without a cluster: a program in its image's root, which it cannot write, with the user, arguments and volumes that an object of
Kubernetes names, on a host of its own. What the kubelet does for them is done here. Needs root."""
import base64
import contextlib
import dataclasses
import http.client
import itertools
import os
import re
import shlex
import socket
import ssl
import subprocess
import tempfile
import urllib.error
import urllib.request

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")


class Volume:
    """A folder on the node. write() is how secrets and configuration maps change: all files at once, behind symbolic links."""

    def __init__(self, folder, group, files=None):
        self.folder, self.versions = folder, itertools.count()
        os.makedirs(folder)
        os.chown(folder, -1, group)
        os.chmod(folder, 0o2775)
        if files is not None:
            self.write(files)

    def write(self, files):
        version = f"..{next(self.versions)}"
        os.mkdir(os.path.join(self.folder, version))
        for path, text in files.items():
            os.makedirs(os.path.dirname(os.path.join(self.folder, version, path)), exist_ok=True)
            with open(os.path.join(self.folder, version, path), "w", encoding="utf-8") as f:
                f.write(text)
            first = path.split("/")[0]
            with contextlib.suppress(FileExistsError):
                os.symlink(f"..data/{first}", os.path.join(self.folder, first))
        link = os.path.join(self.folder, "..data")
        os.symlink(version, link + "_tmp")
        os.rename(link + "_tmp", link)


@dataclasses.dataclass
class Mount:
    path: str
    volume: Volume
    sub_path: str = ""  # of secrets and configuration maps: one file, which no longer changes
    read_only: bool = False


def image(program, folder):
    """The root of the container image, with the program under test."""
    environment = {**os.environ, "PROGRAM_FILE": os.path.abspath(os.path.join(os.environ["PROGRAMS"], program))}
    subprocess.run([os.path.join(ROOT, "deploy/lib/image_root"), program, folder], check=True, env=environment)
    for path in ("proc", "dev"):
        os.mkdir(os.path.join(folder, path))
    return folder


class Pod:
    def __init__(self, net, name, root, mounts, user=65532, group=65532, host=None):
        self.host = host or name
        self.net, self.name, self.root, self.mounts, self.user, self.group = net, name, root, mounts, user, group
        self.address, self.process = net.address(self.host), None
        self.log = f"{root}-{self.host}.log"
        self.hosts = f"{root}-{self.host}.hosts"
        self.resolve({"localhost": "127.0.0.1"})

    def resolve(self, hosts):
        """What the cluster's DNS has from now on: names and addresses."""
        with open(self.hosts, "a", encoding="utf-8") as f:
            f.writelines(f"{address} {host}\n" for host, address in hosts.items())

    def mounting(self):
        """Shell lines. `ip netns exec` has made a mount namespace for them."""
        def bind(source, path, read_only):
            target = self.root + path
            if os.path.isdir(source):
                os.makedirs(target, exist_ok=True)
            elif not os.path.exists(target):
                os.makedirs(os.path.dirname(target), exist_ok=True)
                open(target, "wb").close()
            yield f"mount --bind {shlex.quote(source)} {shlex.quote(target)}"
            if read_only:
                yield f"mount -o remount,ro,bind {shlex.quote(target)}"

        inner = [*bind("/proc", "/proc", False), *bind("/dev", "/dev", False), *bind(self.hosts, "/etc/hosts", True)]
        for m in self.mounts:
            source = os.path.join(m.volume.folder, m.sub_path)
            if m.sub_path and not os.path.exists(source):
                os.mkdir(source)  # takes the group from the folder, as there, and the mode
                os.chmod(source, os.stat(m.volume.folder).st_mode)
            inner += bind(os.path.realpath(source), m.path, m.read_only)
        root = shlex.quote(self.root)
        return [f"mount --bind {root} {root}", *inner, f"mount -o remount,ro,bind {root}"]

    def start(self, program, arguments):
        known = {"POD_IP": self.address, "POD_NAME": self.name}
        arguments = [re.sub(r"\$\((\w+)\)", lambda m: known[m[1]], a) for a in arguments]
        chroot = ["chroot", f"--userspec={self.user}:{self.group}", f"--groups={self.group}", self.root, f"/usr/bin/{program}", *arguments]
        with open(self.log, "ab") as log:
            self.process = self.net.start(self.host, ["sh", "-ec", "\n".join([*self.mounting(), "exec " + shlex.join(chroot)])],
                                          stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/")
        return self

    def said(self):
        with open(self.log, encoding="utf-8") as f:
            return f.read()

    def ask(self, url, body=None, inside=False):
        """(status, text), from the node or from within the pod; 0 when nobody answers. Like the kubelet it trusts any certificate."""
        assert self.process.poll() is None, self.said()
        request = urllib.request.Request(url, data=body, headers={"Content-Type": "application/json"})
        with self.net.inside(self.host if inside else "hub"):
            try:
                with urllib.request.urlopen(request, timeout=10, context=ssl._create_unverified_context()) as answer:
                    return answer.status, answer.read().decode()
            except urllib.error.HTTPError as e:
                return e.code, e.read().decode()
            except OSError:
                return 0, ""

    def stop(self):
        if self.process.poll() is None:
            self.process.terminate()
        return self.process.wait(60)


# ---- from manifests ----

class Objects:
    """What `kubectl apply` would be given. Secrets may be changed: update() then does what the kubelet does to the volumes."""

    def __init__(self, objects):
        self.objects, self.volumes = list(objects), []

    def of(self, kind):
        return [o for o in self.objects if o["kind"] == kind]

    def secret(self, name):
        (found,) = [o for o in self.of("Secret") if o["metadata"]["name"] == name]
        return found["stringData"]

    def files(self, volume):
        """Returns the files of a volume's Secrets and ConfigMaps, by path."""
        found = {}
        sources = volume["projected"]["sources"] if "projected" in volume else [{"secret": volume["secret"]}]
        for key, source in (item for s in sources for item in s.items()):
            kind, field = {"secret": ("Secret", "stringData"), "configMap": ("ConfigMap", "data")}[key]
            name = source.get("name") or source["secretName"]
            matches = [o[field] for o in self.of(kind) if o["metadata"]["name"] == name]
            (data,) = matches or ([{}] if source.get("optional") else [])
            items = source.get("items") or [{"key": key, "path": key} for key in data]
            found.update({item["path"]: data[item["key"]] for item in items})
        return found

    def update(self):
        for volume, described in self.volumes:
            volume.write(self.files(described))

    def pod(self, net, stateful_set, ordinal, root, folder, host=None):
        """Of a StatefulSet; its volumes are below the folder."""
        name, spec = f"{stateful_set['metadata']['name']}-{ordinal}", stateful_set["spec"]["template"]["spec"]
        security, (container,) = spec["securityContext"], spec["containers"]
        volumes = {claim["metadata"]["name"]: Volume(f"{folder}/{name}/{claim['metadata']['name']}", security["fsGroup"])
                   for claim in stateful_set["spec"].get("volumeClaimTemplates", [])}
        for described in spec["volumes"]:
            empty = "emptyDir" in described
            volume = Volume(f"{folder}/{name}/{described['name']}", security["fsGroup"], None if empty else self.files(described))
            volumes[described["name"]] = volume
            if not empty:
                self.volumes.append((volume, described))
        mounts = [Mount(m["mountPath"], volumes[m["name"]], m.get("subPath", ""), m.get("readOnly", False))
                  for m in container["volumeMounts"]]
        pod = Pod(net, name, root, mounts, security["runAsUser"], security["runAsGroup"], host)
        pod.container, pod.volumes = container, volumes
        return pod


def probe(pod, kind):
    """Whether the kubelet's probe of a pod from a manifest succeeds."""
    ports = {p["name"]: p["containerPort"] for p in pod.container["ports"]}
    if tcp := pod.container[kind].get("tcpSocket"):
        with pod.net.inside(), socket.socket() as s:
            return s.connect_ex((pod.address, ports[tcp["port"]])) == 0
    get = pod.container[kind]["httpGet"]
    return pod.ask(f"{get['scheme'].lower()}://{pod.address}:{ports[get['port']]}{get['path']}")[0] == 200


def scrape(pod, endpoint, objects):
    """Returns the status that Prometheus gets from a pod with the settings of a ServiceMonitor's HTTPS endpoint."""
    def value(selector):
        return objects.secret(selector["name"])[selector["key"]]

    tls, login = endpoint["tlsConfig"], endpoint["basicAuth"]
    context = ssl.create_default_context(cadata=value(tls["ca"]["secret"]))
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as f:
        print(value(tls["cert"]["secret"]), value(tls["keySecret"]), sep="\n", file=f, flush=True)
        context.load_cert_chain(f.name)
    (port,) = [p["containerPort"] for p in pod.container["ports"] if p["name"] == endpoint["port"]]
    credentials = base64.b64encode(f"{value(login['username'])}:{value(login['password'])}".encode()).decode()
    with pod.net.inside(), contextlib.closing(http.client.HTTPConnection(tls["serverName"])) as connection:
        connection.sock = context.wrap_socket(socket.create_connection((pod.address, port), 60), server_hostname=tls["serverName"])
        connection.request("GET", endpoint["path"], headers={"Authorization": f"Basic {credentials}"})
        return connection.getresponse().status
