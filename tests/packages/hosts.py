"""Hosts with a bare Debian each: a folder tree of its own (chroot on an overlay) and a network of its own (tests/system/netns.py).
systemd does not run there; tests/packages/systemctl stands in for it."""
import contextlib
import ctypes
import os
import re
import shutil
import stat
import subprocess
import textwrap
from pathlib import Path

import netns

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.join(HERE, "../..")
FOLDER = os.path.abspath(os.environ.get("DRILL", os.path.join(ROOT, "build/drill")))
CLONE_NEWNS = 0x20000
ENVIRONMENT = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8", "TERM": "dumb",
               "DEBIAN_FRONTEND": "noninteractive", "USER": "root"}


def own_mounts():
    """What this process mounts from now on ends with it. To be called before there are threads."""
    if netns.libc.unshare(CLONE_NEWNS) != 0:
        raise OSError(ctypes.get_errno(), "unshare")
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)


def debootstrap(folder, release="bookworm"):
    """A bare Debian, made once."""
    if os.path.isdir(folder):
        return folder
    new = folder + ".new"
    shutil.rmtree(new, ignore_errors=True)
    subprocess.run(["debootstrap", "--variant=minbase", release, new, "http://deb.debian.org/debian"], check=True,
                   stdout=subprocess.DEVNULL)
    os.rename(new, folder)
    return folder


def bare_system():
    """Prepares FOLDER for the hosts, and returns the bare Debian that they are based on."""
    own_mounts()
    os.makedirs(FOLDER, exist_ok=True)
    trees = os.path.join(FOLDER, "trees")
    os.makedirs(trees, exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", trees], check=True)  # dpkg syncs after every file
    return debootstrap(os.path.join(FOLDER, "bare"))


class Tree:
    """A folder tree above others, which it leaves as they are."""

    def __init__(self, folder, name, below):
        self.below, self.upper = below, os.path.join(folder, name, "upper")
        self.root = os.path.join(folder, name, "root")
        for path in (self.root, self.upper, os.path.join(folder, name, "work")):
            os.makedirs(path)
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o",
                        f"lowerdir={':'.join(below)},upperdir={self.upper},workdir={folder}/{name}/work", self.root], check=True)
        for kind, path in (("proc", "proc"), ("sysfs", "sys")):
            subprocess.run(["mount", "-t", kind, kind, os.path.join(self.root, path)], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", os.path.join(self.root, "dev")], check=True)
        os.mkdir(os.path.join(self.root, "dev/pts"))
        subprocess.run(["mount", "-t", "devpts", "-o", "newinstance,ptmxmode=0666", "devpts", os.path.join(self.root, "dev/pts")],
                       check=True)
        os.symlink("pts/ptmx", os.path.join(self.root, "dev/ptmx"))
        for device, minor in (("null", 3), ("zero", 5), ("full", 7), ("random", 8), ("urandom", 9)):
            os.mknod(os.path.join(self.root, "dev", device), 0o666 | stat.S_IFCHR, os.makedev(1, minor))
            os.chmod(os.path.join(self.root, "dev", device), 0o666)

    @property
    def layers(self):
        return [self.upper, *self.below]

    def path(self, name):
        return os.path.join(self.root, name.lstrip("/"))

    def write(self, name, text, mode=0o644):
        with open(self.path(name), "w", encoding="utf-8") as f:
            f.write(text)
        os.chmod(self.path(name), mode)

    def read(self, name):
        with open(self.path(name), encoding="utf-8", errors="replace") as f:
            return f.read()

    def command(self, script):
        return ["chroot", self.root, "sh", "-ec", script]

    def run(self, script, check=True, typed=None):
        """As root's shell would; what it says."""
        done = subprocess.run(self.command(script), env=ENVIRONMENT, input=typed or "", stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False)
        print(f"{os.path.basename(os.path.dirname(self.root))}$ {script}\n{done.stdout}", flush=True)
        assert done.returncode == 0 or not check, (script, done.returncode, done.stdout)
        return done.stdout if check else (done.returncode, done.stdout)

    def install(self, *packages):
        """From Debian's archive, by this machine's network; no service is started."""
        self.write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755)
        for name in ("/etc/resolv.conf", "/etc/hosts"):
            shutil.copyfile(name, self.path(name))
        for name in os.listdir("/etc/apt/apt.conf.d"):
            if "proxy" in name or "registry" in name:  # how this machine reaches the archive
                shutil.copyfile(f"/etc/apt/apt.conf.d/{name}", self.path(f"/etc/apt/apt.conf.d/{name}"))
        self.run(f"apt-get update -qq; apt-get install -qq -y {' '.join(packages)}")
        os.unlink(self.path("/usr/sbin/policy-rc.d"))


def systemd_cgroups():
    """Returns the cgroups of this process in the hierarchies that systemd uses to track services."""
    with open("/proc/self/cgroup", encoding="utf-8") as f:
        own = dict(line.strip().split(":", 2)[1:] for line in f)
    mounts = {"/sys/fs/cgroup": "", "/sys/fs/cgroup/unified": "", "/sys/fs/cgroup/systemd": "name=systemd"}
    return [mount + own[hierarchy] for mount, hierarchy in mounts.items() if os.path.exists(f"{mount}/cgroup.procs")]


class Machine(Tree):
    """One that systemd has booted, by systemd-nspawn; its network leads nowhere."""

    settings = ()  # Additional environment variables for commands, as NAME=VALUE.

    def boot(self, network=None):
        """network is the path of a network namespace to join."""
        for path in ("dev/pts", "dev", "sys", "proc"):  # it mounts its own
            if os.path.ismount(self.path(path)):
                subprocess.run(["umount", self.path(path)], check=True)
        name = f"tocsin-{os.getpid()}-{os.path.basename(os.path.dirname(self.root))}"
        self.cgroups = [os.path.join(parent, name) for parent in systemd_cgroups()]
        for cgroup in self.cgroups:  # Machines that shared a cgroup would stop each other's services.
            os.mkdir(cgroup)
        join = "".join(f"echo $$ >{cgroup}/cgroup.procs; " for cgroup in self.cgroups)
        with open(os.path.join(self.upper, "../console"), "wb") as console:
            self.nspawn = subprocess.Popen(["sh", "-ec", f'{join}exec "$@"', "sh", "systemd-nspawn", "--quiet", "--register=no",
                                            "--keep-unit", f"--network-namespace-path={network}" if network else "--private-network",
                                            "--capability=CAP_NET_ADMIN",  # A unit with PrivateNetwork needs it for its loopback device.
                                            "--boot", f"--machine={name}", f"--directory={self.root}"],
                                           stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True)

    def halt(self):
        self.nspawn.terminate()
        self.nspawn.wait(120)
        for cgroup in self.cgroups:
            for path, _, _ in os.walk(cgroup, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(path)

    def is_up(self):
        """Whether its services are there."""
        with open(f"/proc/{self.nspawn.pid}/task/{self.nspawn.pid}/children", encoding="utf-8") as f:
            self.init = f.read().strip()
        return self.init and self.run("systemctl is-system-running", check=False)[1].strip() in ("running", "degraded")

    def command(self, script):
        if not hasattr(self, "nspawn"):
            return super().command(script)
        return ["nsenter", "--target", self.init, "--all", "env", *self.settings, "sh", "-ec", script]

    def power_off(self):
        self.run("systemctl poweroff")
        self.nspawn.wait(60)


class Host(Tree):
    """One that has a network, too, and as much of systemd as it takes to start services."""

    def __init__(self, folder, name, below, net, names):
        super().__init__(folder, name, below)
        self.net, self.name = net, name
        os.makedirs(self.path("/run/systemd/system"), exist_ok=True)
        shutil.copyfile(os.path.join(HERE, "systemctl"), self.path("/usr/bin/systemctl"))
        os.chmod(self.path("/usr/bin/systemctl"), 0o755)
        self.write("/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"{address} {n}\n" for n, address in names.items()))

    def command(self, script):
        """All commands share one mount namespace, so that the links in /proc lead to the same paths."""
        return ["nsenter", f"--net={netns.FOLDER}/{self.net.namespace(self.name)}", *super().command(script)]

    def log(self, unit):
        return self.read(f"/var/log/units/{unit}.service.log.now")

    def keep_logs(self, folder):
        shutil.copytree(self.path("/var/log/units"), os.path.join(folder, self.name), dirs_exist_ok=True)


def debs(folder, *names):
    """The packages of these names that deploy/package has made there."""
    found = {re.match(r"[^_]*", f)[0]: os.path.join(folder, f) for f in os.listdir(folder) if f.endswith(".deb")}
    return [found[n] for n in names or sorted(found)]


def package(name, source, commit):
    folder = os.environ.get(name) or os.path.join(FOLDER, name.lower())
    if not os.path.isdir(folder) or not os.environ.get(name):
        subprocess.run([os.path.join(ROOT, "deploy/package"), "--dir", folder, "--commit", commit, source], check=True)
    return folder


def archive(name, *options):
    """Returns the directory that the environment variable names, or else builds the release archives."""
    directory = Path(os.environ.get(name) or os.path.join(FOLDER, name.lower())).resolve()
    if not os.environ.get(name):
        subprocess.run([os.path.join(ROOT, "deploy/archive"), "--dir", directory, *options, Path(ROOT).resolve().as_uri()], check=True)
    return directory


def needs(folder, *names):
    """The packages of Debian that ours depend on: hosts reach no archive."""
    said = [subprocess.check_output(["dpkg-deb", "-f", package, "Depends"], text=True) for package in debs(folder, *names)]
    return {re.match(r"\S+", n.strip())[0] for line in said for n in line.split(",")} - {"tocsinctl"}


def blocks(guide, heading, language):
    """Returns the code blocks in that language between a heading and the next one."""
    with open(os.path.join(ROOT, "docs/operate", guide), encoding="utf-8") as f:
        section = re.search(rf"^#+ (?:\d\. )?{re.escape(heading)}\n(.*?)(?=^##+ |\Z)", f.read(), re.MULTILINE | re.DOTALL)[1]
    return [textwrap.dedent(text) for text in re.findall(rf"^ *```{language}\n(.*?)^ *```$", section, re.MULTILINE | re.DOTALL)]
