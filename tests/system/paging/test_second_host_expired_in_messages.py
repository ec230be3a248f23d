"""The notification about an alert that only expired says that its sender stopped reporting it (M1)."""
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from all_channels import BOTH_TIERS, Site
from cluster import wait_for
from one_phone import PATIENCE_S


@pytest.fixture(name="c")
def make_site(tmp_path: Path) -> Iterator[Site]:
    with closing(Site(tmp_path)) as c:
        yield c


@BOTH_TIERS
def test_an_alert_whose_sender_fails_is_not_reported_as_a_recovery(c: Site, on_standby: bool) -> None:
    c.begin(on_standby, reopen_window="2s")
    wait_for("the page", PATIENCE_S, lambda: c.post("db1", seconds=8) or c.pages(), every=1)
    assert c.resolved()["alerts"][0].get("expired")
    text = wait_for("the text", PATIENCE_S, lambda: c.texts_with("No longer reported: DiskFull"))[0]
    assert "The sender stopped reporting this alert, so the problem may persist." in text
