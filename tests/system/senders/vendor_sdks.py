"""Triggers alerts at one edge and resolves them at another with real clients. usage: vendor_sdks.py URL OTHER_URL CA_FILE KEY"""

import json
import os
import ssl
import sys
import urllib.request

import apprise
import apprise.plugins.opsgenie
import opsgenie_sdk
import pagerduty
import pdpyras

URL, OTHER_URL, CA_FILE, KEY = sys.argv[1:]
TLS = ssl.create_default_context(cafile=CA_FILE)
os.environ["REQUESTS_CA_BUNDLE"] = CA_FILE


def alerts():
    with urllib.request.urlopen(URL + "/api/v2/alerts?filter=dedup_key%3D~.%2B", context=TLS) as response:
        return [(alert["annotations"]["summary"], alert["labels"]["severity"]) for alert in json.load(response)]


def use_pagerduty():
    client, other = (pagerduty.EventsApiV2Client(KEY, base_url=url, verify=TLS) for url in (URL, OTHER_URL))
    assert client.url == URL
    dedup_key = client.trigger("Disk full", "db1", severity="warning", custom_details={"free": 0})
    client.acknowledge(dedup_key)
    client.submit("Deployed", timestamp="2026-01-01T00:00:00Z")
    assert alerts() == [("Disk full", "critical")]
    other.resolve(dedup_key)
    assert alerts() == []


def use_pdpyras():
    session = pdpyras.EventsAPISession(KEY)
    session.url = URL
    dedup_key = session.trigger("Disk full", "db1")
    assert alerts() == [("Disk full", "critical")]
    session.url = OTHER_URL
    session.resolve(dedup_key)
    assert alerts() == []


def opsgenie_client(url):
    config = opsgenie_sdk.Configuration()
    config.host, config.ssl_ca_cert, config.api_key = url, CA_FILE, {"Authorization": KEY}
    opsgenie_sdk.Configuration.set_default(config)
    return opsgenie_sdk.ApiClient(configuration=config)


def use_opsgenie():
    api, other = (opsgenie_sdk.AlertApi(opsgenie_client(url)) for url in (URL, OTHER_URL))
    response = api.create_alert(opsgenie_sdk.CreateAlertPayload(message="Link down", alias="eth0/1"))
    status = api.get_request_status(response.request_id).data
    assert status.is_success and [alert.alias for alert in other.list_alerts().data] == ["eth0/1"]
    api.add_details(status.alert_id, opsgenie_sdk.AddDetailsToAlertPayload(details={"rack": "4"}))
    assert other.get_alert(status.alert_id).data.details["rack"] == "4"
    api.acknowledge_alert(status.alert_id)
    assert alerts() == [("Link down", "critical")]
    api.update_alert_priority(status.alert_id, opsgenie_sdk.UpdateAlertPriorityPayload(priority="P5"))
    assert alerts() == [("Link down", "info")]
    other.close_alert("eth0/1", identifier_type="alias")
    assert alerts() == []
    assert opsgenie_sdk.HeartbeatApi(opsgenie_client(URL)).ping("backup").result == "PONG - Heartbeat received"


def use_apprise():
    """Apprise has no setting for the URL, so this replaces its table of regions."""
    regions, client = apprise.plugins.opsgenie.OPSGENIE_API_LOOKUP, apprise.plugins.opsgenie.NotifyOpsgenie(KEY, [])
    for url, kind, count in ((URL, apprise.NotifyType.FAILURE, 1), (OTHER_URL, apprise.NotifyType.SUCCESS, 0)):
        regions.update(dict.fromkeys(regions, url + "/v2/alerts"))
        assert client.notify(title="Backup", body="The state has changed.", notify_type=kind)
        assert len(alerts()) == count


use_pagerduty()
use_pdpyras()
use_opsgenie()
use_apprise()
