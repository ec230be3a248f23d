"""The maintenance windows that the tests of hubs create, and the alerts that each window must mute."""
from typing import NamedTuple

OWN = ["fra1", "none", "typo"]  # An alert without a listed value belongs to the hub.
AT_HUB = sorted(["ams1", "lon1", *OWN])


class Window(NamedTuple):
    matcher: str
    user: str
    muted: list[str]

    def __str__(self) -> str:
        return f"{self.user}:{self.matcher}"

    def spared(self, places: list[str]) -> list[str]:
        return sorted(set(places) - set(self.muted))


WINDOWS = [Window("site=fra1", "root", OWN), Window("site=ams1", "root", ["ams1"]), Window("site!=ams1", "root", ["lon1", "nyc1", *OWN]),
           Window("site=fra1", "frank", OWN)]
