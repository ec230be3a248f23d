"""An installation in which `lead` is an admin of the storage team, and bob is in the middle of that team's weekly shift."""
import subprocess
from datetime import UTC, datetime, timedelta

from access_world import PATIENCE_S, World, bearer, password, token, token_entry
from cluster import PASSWORD, USER, wait_for

TODAY = datetime.now(UTC).date()
ROTATION, POLICY = "schedule/storage/layers", "team/storage/escalation"


def day(n):
    return f"{TODAY + timedelta(days=n)} 09:00"


def weekly(*users, **more):
    return {"users": list(users), "start": day(-73), "every": "1w", **more}


def policy(*targets):
    return {"steps": [{"notify": [target], "delay": "1h"} for target in targets]}


def login(name):
    return bearer(token(name)) if name.endswith("-token") else password(name)


class EditorWorld(World):
    def __init__(self, directory, nodes):
        super().__init__(str(directory), nodes)
        c = self.config
        c["editing"] = {"users": True, "schedules": True, "teams": True}
        c["receivers"][0]["digest"] = False
        c["receivers"].append({"name": "sms", "webhook_configs": [{"url": "@RECEIVER@/sms/{{ .User.phone }}"}]})
        c["users"] += [{"name": name, "notify": [{"receiver": "hook"}]} for name in ("lead", "erin")]
        c["users"].append({"name": "zk", "full_name": "Zoltán Kovács", "notify": [{"receiver": "hook"}]})
        c["schedules"] = [{"name": name, "time_zone": "UTC", "layers": [weekly("alice", "bob", "carol")]}
                          for name in ("storage", "disks", "network", "shared")]
        c["teams"][1]["roles"] = {"lead": "lead", "backup": "shared"}
        c["teams"][2]["roles"] = {"primary": "network", "backup": "shared"}
        c["teams"].append({"name": "disks", "parent": "storage", "owns": ["team=disks"], "roles": {"primary": "disks"}})
        c["access"]["accounts"] = [USER]
        c["access"]["tokens"] += [token_entry("team-token", role="admin", team="storage"), token_entry("root-token", role="admin")]

    def api(self, method, path, body=None, who="lead", status=200):
        response = self.call(next(n for n in self.globals if n in self.processes), method, f"/api/v1/{path}", login(who), body)
        assert response.status == status, response.body
        return response.body

    def value(self, key):
        return self.api("GET", f"edits/{key}")["value"]

    def save_edit(self, key, value, **options):
        return self.api("PUT", f"edits/{key}", {"value": value}, **options)

    def preview(self, key, value, status=200, **more):
        return self.api("POST", f"editors/{key}/preview", {"value": value, **more}, status=status)

    def reset_all(self):
        for e in self.api("GET", "edits")["edits"]:
            self.api("DELETE", f"edits/{e['kind']}/{e['name']}/{e['setting']}", who=USER)

    def shifts(self, n):
        found = self.api("GET", f"schedules/storage?until={day(7 * n + 7)[:10]}")["shifts"]
        return ["+".join(sorted(shift["users"])) for shift in found[:n]]

    def next_pages(self, team, n=1):
        """Fires an alert, and returns the recipients of its first pages."""
        name = f"Alert{next(self.serial)}x"
        alerts = [{"labels": {"alertname": name, "severity": "critical", "team": team}}]
        assert self.call("fra1/e1", "POST", "/api/v2/alerts", password(USER), alerts).status == 200

        def paged():
            return sorted(row["path"][1:] for row in self.receiver.pages() if row["body"]["tocsin"]["title"] == name)
        wait_for("the pages", PATIENCE_S, lambda: len(paged()) >= n)
        return paged()

    def ctl(self, *args, status=0):
        url = self.global_url("g1").replace("://", f"://lead:{PASSWORD}@")
        done = subprocess.run([self.program("tocsinctl"), *args, f"--global.url={url}"], text=True, capture_output=True, input="",
                              timeout=PATIENCE_S, check=False)
        assert done.returncode == status, done.stderr
        return done.stdout + done.stderr
