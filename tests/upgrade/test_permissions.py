"""A configuration without an "access" section gives every caller the same status for every route as a release."""

import os
import re
from collections.abc import Iterable
from pathlib import Path

import pytest
from api_world import CALLERS, CERTIFICATES, TOKENS, both_tiers, routes
from released import Release

# 0.2.0 has neither sessions nor tokens, so one token stands for all credentials that it does not know.
OLD_CALLERS = [caller for caller in CALLERS if "session" not in caller and caller not in TOKENS[1:]]
# The routes that 0.2.0 does not have.
NEW = re.compile(r"/digests/|/session|/auth/|/audit|/openapi|/team-files|/simulate|/fail|/snooze|/shifts|/test-page|/GetStatus"
                 r"|/teams/|/team-tree|/incident-counts|/me$|/targets$|/node$|/report$|/postmortem$"
                 r"|/senders/|^edge \w+ /(v2|generic|webhooks)/"
                 r"|^global POST /api/v1/(incidents|ntfy|slack|telegram)$|^edge POST .*/acts$")
# The routes that were added in 0.4.0.
ADDED_IN_0_4 = {"DELETE /api/v1/edges/{site}/{edge}", "GET /v2/alerts", "POST /v2/alerts/{id}/details", "POST /integration/{key}/enqueue",
                "GET /api/v1/overrides", "POST /api/v1/overrides", "POST /api/v1/overrides/preview", "GET /api/v1/substitutes",
                "GET /api/v1/test-page", "POST /api/v1/test-page/confirm", "GET /api/v1/status"}
# The paths that were added in 0.5.0.
ADDED_IN_0_5 = re.compile(r"/api/v1/(edits|editors|standby|sms|full-names|postmortem|users(/\{name\}(/profile|/contact-code)?)?$)")
# The routes that were added in 0.7.0.
ADDED_IN_0_7 = {"GET /api/v1/incidents/{id}/related", "POST /api/v1/incidents/{id}/attach", "POST /api/v1/incidents/{id}/update"}
# The routes that were added in 0.8.0.
ADDED_IN_0_8 = {"POST /api/v1/incidents/{id}/takeback", "GET /api/v1/teams/{name}/people", "POST /api/v1/users", "GET /api/v1/locks",
                "POST /api/v1/locks", "PUT /api/v1/members/{team}/{user}", "DELETE /api/v1/members/{team}/{user}",
                "POST /api/v1/users/{name}/onboarding/code", "POST /api/v1/users/{name}/onboarding/confirm",
                "DELETE /api/v1/users/{name}/record", "GET /api/v1/users/{name}/access", "POST /api/v1/users/{name}/unlock",
                "GET /api/v1/users/{name}/offboarding", "POST /api/v1/users/{name}/offboarding", "POST /api/v1/users/{name}/password-link",
                "POST /api/tocsin/v1/password", "POST /api/tocsin/v1/password/link", "POST /api/tocsin/v1/password/forgot",
                "POST /api/tocsin/v1/session/code", "POST /api/tocsin/v1/session/code/token"}
# The routes that no release has, each as "METHOD PATH".
UNRELEASED: list[str] = []
# These routes accept one authorized request a minute.
ONCE_A_MINUTE = {"POST /api/v1/test-page", "POST /api/v1/standby/drill"}


def statuses(directory: Path, programs: str, release: Release) -> dict[tuple[str, str, str, str], int]:
    found = {}
    with both_tiers(directory, programs=programs, digests=False) as worlds:
        def status_of(tier: str, caller: str, method: str, path: str) -> int:
            status = worlds[tier].attempt(caller, method, path).status
            # Whether the limit still applies after an earlier setup's requests depends on the speed of the machine.
            if status == 429 and f"{method} {path}" in ONCE_A_MINUTE and any(key[1:3] == (method, path) for key in found):
                return 200
            return status

        def record(tier: str, setup: str, callers: Iterable[str] = OLD_CALLERS) -> None:
            for method, path in routes(tier):
                is_missing = release.precedes("0.4.0") and f"{method} {path}" in ADDED_IN_0_4
                is_missing |= release.precedes("0.4.1") and (path.endswith("/receivers/retest") or path.startswith("/api/v1/tests/"))
                is_missing |= release.precedes("0.5.0") and bool(ADDED_IN_0_5.match(path))
                is_missing |= release.precedes("0.7.0") and f"{method} {path}" in ADDED_IN_0_7
                is_missing |= release.precedes("0.8.0") and f"{method} {path}" in ADDED_IN_0_8
                is_missing |= f"{method} {path}" in UNRELEASED
                if not is_missing and (release.version != "0.2.0" or not NEW.search(f"{tier} {method} {path}")):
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
    if release.version == "0.1.0":
        pytest.skip("this release has no standby and no team members")
    before, after = statuses(tmp_path / "before", release.programs, release), statuses(tmp_path / "after", os.environ["PROGRAMS"], release)
    print(f"compared {len(before)} statuses")
    changes = [f"{request}: {before[request]} became {after[request]}" for request in before if before[request] != after[request]]
    assert not changes, "\n".join(changes)
