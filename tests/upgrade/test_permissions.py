"""A configuration without an "access" section gives every caller the same status for every route as the previous release."""

import os
from collections.abc import Iterable
from pathlib import Path

import pytest
from api_world import CALLERS, CERTIFICATES, TOKENS, both_tiers, routes
from released import Release

# No token is valid without an "access" section, so one stands for all. Some of the setups have no passwords, and therefore no sessions.
COMPARED_CALLERS = [caller for caller in CALLERS if "session" not in caller and caller not in TOKENS[1:]]
# The routes that the previous release does not have, each as "METHOD PATH".
UNRELEASED: list[str] = []
# These routes accept one authorized request a minute.
ONCE_A_MINUTE = {"POST /api/v1/test-page", "POST /api/v1/standby/drill"}


def statuses(directory: Path, programs: str) -> dict[tuple[str, str, str, str], int]:
    found = {}
    with both_tiers(directory, programs=programs) as worlds:
        def status_of(tier: str, caller: str, method: str, path: str) -> int:
            status = worlds[tier].attempt(caller, method, path).status
            # Whether the limit still applies after an earlier setup's requests depends on the speed of the machine.
            if status == 429 and f"{method} {path}" in ONCE_A_MINUTE and any(key[1:3] == (method, path) for key in found):
                return 200
            return status

        def record(tier: str, setup: str, callers: Iterable[str] = COMPARED_CALLERS) -> None:
            for method, path in routes(tier):
                if f"{method} {path}" not in UNRELEASED:
                    found.update({(setup, method, path, c): status_of(tier, c, method, path) for c in callers})

        # Escalating must page someone besides the caller (M4), whatever the caller's permissions are.
        worlds["global"].config["escalation_policies"][0]["steps"][0]["notify"].append({"user": "alice"})
        worlds["global"].apply()
        record("global", "root has members")
        with worlds["global"].without_passwords():
            record("global", "no passwords", ["anonymous", *CERTIFICATES])
        del worlds["global"].config["teams"][0]["members"]
        worlds["global"].apply()
        record("global", "root has no members")
        record("edge", "edge without passwords")
        worlds["edge"].enable_passwords()
        del worlds["edge"].objects["incident"]  # A reload restarts the release's wait for standby, so wait for a new page.
        record("edge", "edge with passwords")
    return found


@pytest.mark.long
def test_every_caller_gets_the_same_status_as_before(tmp_path: Path, release: Release) -> None:
    before, after = statuses(tmp_path / "before", release.programs), statuses(tmp_path / "after", os.environ["PROGRAMS"])
    print(f"compared {len(before)} statuses")
    changes = [f"{request}: {before[request]} became {after[request]}" for request in before if before[request] != after[request]]
    assert not changes, "\n".join(changes)
