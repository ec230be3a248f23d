"""Triggers and resolves alerts with the vendors' SDKs. usage: vendor_sdks.py URL CA_FILE KEY"""

import json
import ssl
import sys
import urllib.request

import opsgenie_sdk
import pagerduty

URL, CA_FILE, KEY = sys.argv[1:]
TLS = ssl.create_default_context(cafile=CA_FILE)


def alerts():
    with urllib.request.urlopen(URL + "/api/v2/alerts?filter=sender%3Dtool", context=TLS) as response:
        return [(alert["annotations"]["summary"], alert["labels"]["severity"]) for alert in json.load(response)]


def use_pagerduty():
    client = pagerduty.EventsApiV2Client(KEY, base_url=URL, verify=TLS)
    assert client.url == URL
    dedup_key = client.trigger("Disk full", "db1", severity="warning", custom_details={"free": 0})
    client.acknowledge(dedup_key)
    client.submit("Deployed", timestamp="2026-01-01T00:00:00Z")
    assert alerts() == [("Disk full", "critical")]
    client.resolve(dedup_key)
    assert alerts() == []


def use_opsgenie():
    config = opsgenie_sdk.Configuration()
    config.host, config.ssl_ca_cert, config.api_key = URL, CA_FILE, {"Authorization": KEY}
    opsgenie_sdk.Configuration.set_default(config)
    client = opsgenie_sdk.ApiClient(configuration=config)
    api = opsgenie_sdk.AlertApi(client)
    response = api.create_alert(opsgenie_sdk.CreateAlertPayload(message="Link down", alias="eth0/1"))
    status = api.get_request_status(response.request_id).data
    assert status.is_success and api.get_alert(status.alert_id).data.alias == "eth0/1"
    api.acknowledge_alert(status.alert_id)
    assert alerts() == [("Link down", "critical")]
    api.update_alert_priority(status.alert_id, opsgenie_sdk.UpdateAlertPriorityPayload(priority="P5"))
    assert alerts() == [("Link down", "info")]
    api.close_alert("eth0/1", identifier_type="alias")
    assert alerts() == []
    assert opsgenie_sdk.HeartbeatApi(client).ping("backup").result == "PONG - Heartbeat received"


use_pagerduty()
use_opsgenie()
