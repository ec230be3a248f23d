"""Builds the programs of a release, unoptimized, in the cache that all clones share.

usage: released.py [VERSION]
The releases come from the table in CHANGELOG.md. The default is the latest one that has a commit, which the upgrade tests run.
Exits 77, which skips the tests, if the clone lacks a commit (a shallow clone).
"""

import fcntl
import functools
import os
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parent.parent))
from cache import cache_directory

PROGRAMS = ["tocsin-edge", "tocsin-global", "tocsinctl"]
ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")


@functools.cache
def builds_directory() -> Path:
    """Each compiler version has its own directory, because programs from another Debian release need other libraries."""
    return cache_directory("releases-gcc-" + subprocess.getoutput("gcc -dumpfullversion"))


class Release(NamedTuple):
    version: str
    commit: str  # Empty in the release's own tree, because a commit cannot contain its hash.
    database_format: int

    @property
    def source(self) -> str:
        return os.path.join(builds_directory(), self.commit, "source")

    @property
    def programs(self) -> str:
        return os.path.join(builds_directory(), self.commit, "build")

    def precedes(self, version: str) -> bool:
        return VERSIONS.index(self.version) < VERSIONS.index(version)

    def is_built(self) -> bool:
        return os.path.exists(os.path.join(self.programs, "complete"))

    def database_copy(self, data: Path) -> Path:
        """Returns the copy that the current code keeps when it converts a database of this release."""
        return data / f"tocsin.db.format-{self.database_format}"

    def roll_back(self, data: Path) -> None:
        """Prepares the data directory of a stopped node for this release, as docs/operate/upgrading.md describes."""
        self.database_copy(data).replace(data / "tocsin.db")
        (data / "tocsin.db-wal").unlink(missing_ok=True)


def read_table() -> list[Release]:
    """Returns the releases in the changelog's table, oldest first. An invalid row is an error, so that no release goes untested."""
    section = Path(ROOT, "CHANGELOG.md").read_text(encoding="utf-8").split("\n## Releases\n")[1].split("\n## ")[0]
    rows = [line for line in section.splitlines() if "|" in line][2:]
    releases = []
    for row in reversed(rows):
        match = re.fullmatch(r"\| ([\d.]+) \| [\d-]+ \| (?:`([0-9a-f]{7,40})`|-) \| [^|]+ \| (\d+) \|", row)
        if match is None:
            raise ValueError(f"CHANGELOG.md has an invalid row in its table of releases: {row}")
        if match[2] is None and row != rows[0]:
            raise ValueError(f"CHANGELOG.md lacks the commit of release {match[1]}; add it to the table")
        releases.append(Release(match[1], match[2] or "", int(match[3])))
    return releases


BY_VERSION = {release.version: release for release in read_table()}
VERSIONS = list(BY_VERSION)
RELEASES = [release for release in BY_VERSION.values() if release.commit]
# The tests run only the programs of this release. test_stores.py opens the databases of all releases without their programs.
PREVIOUS = RELEASES[-1]


def build(release: Release) -> int:
    if release.is_built():
        return 0
    known = subprocess.run(["git", "cat-file", "-e", release.commit + "^{commit}"], cwd=ROOT, capture_output=True, check=False)
    if known.returncode != 0:
        print(f"this clone has no commit {release.commit}, so the upgrade from it is not tested")
        return 77
    if not os.path.isdir(release.source):
        os.makedirs(release.source + ".new", exist_ok=True)
        archive = subprocess.run(["git", "archive", release.commit], cwd=ROOT, stdout=subprocess.PIPE, check=True)
        subprocess.run(["tar", "-x", "-C", release.source + ".new"], input=archive.stdout, check=True)
        os.rename(release.source + ".new", release.source)
    subprocess.run(["cmake", "-S", release.source, "-B", release.programs, "-G", "Ninja", "-DCMAKE_BUILD_TYPE=Debug", "-DBUILD_TESTING=OFF",
                    "-DTOCSIN_WERROR=OFF", "-DCMAKE_C_FLAGS_DEBUG=-O0 -w", "-DCMAKE_CXX_FLAGS_DEBUG=-O0 -w",
                    f"-DCMAKE_PROJECT_INCLUDE_BEFORE={os.path.abspath(ROOT)}/deploy/system_libraries.cmake",
                    "-DCMAKE_C_COMPILER_LAUNCHER=", "-DCMAKE_CXX_COMPILER_LAUNCHER="],
                   check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["cmake", "--build", release.programs, "--target", *PROGRAMS], check=True, stdout=subprocess.DEVNULL)
    Path(release.programs, "complete").touch()
    return 0


if __name__ == "__main__":
    if len(sys.argv) > 2:
        sys.exit(__doc__)
    fcntl.flock(os.open(builds_directory(), os.O_RDONLY), fcntl.LOCK_EX)  # Another clone may be building too.
    sys.exit(build(BY_VERSION[sys.argv[1]] if len(sys.argv) == 2 else PREVIOUS))
