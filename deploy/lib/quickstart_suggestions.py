"""The list of things to try that the demo prints. Each suggestion is one command or one URL."""
import os
import shlex

from cluster import PASSWORD, USER, Cluster

DEFAULT_DIR = "build/quickstart"


def short_path(path: str) -> str:
    """Returns a relative path if `path` is below the current directory, which deploy/quickstart sets to the repository."""
    relative = os.path.relpath(path)
    return path if relative.startswith("..") else relative


def quickstart_command(cluster: Cluster, options: str) -> str:
    directory = short_path(cluster.folder)
    return f"deploy/quickstart {options}" + ("" if directory == DEFAULT_DIR else f" --dir {shlex.quote(directory)}")


def write_tocsinctl(cluster: Cluster) -> None:
    """Writes a wrapper that runs tocsinctl with the demo's URL and login."""
    cluster.write("tocsinctl", f"#!/bin/sh\nexport TOCSIN_GLOBAL_URL={cluster.global_url('g1', credentials=True)}\n"
                               f'exec {shlex.quote(cluster.program("tocsinctl"))} "$@"\n')
    os.chmod(cluster.path("tocsinctl"), 0o755)


def welcome(cluster: Cluster, incident_id: str) -> str:
    web, directory = cluster.global_url("g1"), short_path(cluster.folder)
    tocsinctl = shlex.quote(os.path.join(directory, "tocsinctl"))
    suggestions = [
        ("See your incident and your shift", f"{web}/#/home"),
        ("Acknowledge DiskFull", f"{tocsinctl} incidents ack {incident_id[:8]}"),
        ("See the warnings of all sites", f"{web}/#/alerts"),
        ("See who silenced a warning", f"{web}/#/silences"),
        ("Cut off a site", quickstart_command(cluster, "--cut ams1")),
        ("Watch it become unreachable", f"{web}/#/sites"),
        ("Get paged by that site anyway", quickstart_command(cluster, "--fire ams1")),
        ("Reconnect the site", quickstart_command(cluster, "--reconnect ams1")),
        ("Resolve the alert that you fired", quickstart_command(cluster, "--resolve ams1")),
        ("Stop the demo (or press Ctrl-C)", quickstart_command(cluster, "--down")),
    ]
    lines = "\n".join(f"  {purpose:<34}{step}" for purpose, step in suggestions)
    return f"""
The demo is running, and you are on call for the storage team. Your pages appear in this terminal.
DiskFull escalates every 35 seconds until you acknowledge it.

Log in at {web} as {USER}, with the password {PASSWORD}.

Things to try (run the commands in another terminal, from {os.getcwd()}):

{lines}

The configuration, the logs and the received pages (pages.jsonl) are in {directory}.
"""
