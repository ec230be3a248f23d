"""Configurations and firings for backtests, and views of their reports."""
import datetime

import yaml

START = datetime.datetime(2026, 1, 5, tzinfo=datetime.UTC)  # A Monday.
HOUR = 3600
GLOBAL = yaml.safe_load("""
group_wait: 0s
receivers:
  - {name: push, webhook_configs: [{url: "http://127.0.0.1:9/SECRET", http_config: {authorization: {credentials_file: missing}}}]}
users:
  - {name: alice, contacts: {email: SECRET@example.org}, notify: [{receiver: push}]}
  - {name: bob, time_zone: Asia/Tokyo, notify: [{receiver: push}]}
escalation_policies:
  - {name: default, steps: [{notify: [{role: primary}], delay: 10m}, {notify: [{user: bob}], delay: 10m}]}
teams:
  - {name: root, escalation_policy: default, roles: {primary: alice}}
  - {name: storage, owns: ['team="storage"'], roles: {primary: bob}}
""")
ROOT = GLOBAL["teams"][0]
FEDERATION = yaml.safe_load("""
version: 1
site: fra1
uplink:
  trust_domain: example.org
  tls: {cert_file: missing, key_file: missing, ca_file: missing}
  globals: [{name: g1, url: "https://127.0.0.1:9"}]
forward: {receivers: [pager]}
""")
RECEIVERS = "receivers: [{name: chat}, {name: pager, webhook_configs: [{url: 'http://127.0.0.1:9/SECRET'}]}]\n"
ROUTE = RECEIVERS + "route: {receiver: pager}\n"
INHIBITION = {"source_matchers": ["alertname=NodeDown"], "target_matchers": ["alertname=DiskFull"]}
PATIENT = {"name": "patient", "steps": [{"wait": True, "delay": "10m"}, {"notify": [{"user": "bob"}]}]}
OFFICE_HOURS = [{"times": [{"start_time": "09:00", "end_time": "17:00"}]}]


def firing(start, end, instance="db1", alertname="DiskFull", **labels):
    return {"start_s": start, "end_s": end, "alertname": alertname, "instance": instance, "severity": "critical", **labels}


def policy(*steps):
    return {"escalation_policies": [{"name": "default", "steps": list(steps)}]}


def pages(report):
    return [(int((datetime.datetime.fromisoformat(page["at"]) - START).total_seconds()), page["user"],
             " ".join(sorted(alert["instance"] for alert in page["alerts"]))) for page in report["pages"]]


def rows(report, section, *keys):
    return [tuple(row[key] for key in keys) for row in report[section]]
