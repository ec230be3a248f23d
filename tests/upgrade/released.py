"""Builds the programs of the released commits, unoptimized: FOLDER/COMMIT/source is the tree, and FOLDER/COMMIT/build has the programs.

usage: released.py FOLDER
Builds only the latest release, unless TOCSIN_LONG is 1.
Exits 77, which skips the tests, if the clone lacks a commit (a shallow clone).
"""

import os
import subprocess
import sys
from typing import NamedTuple

PROGRAMS = ["tocsin-edge", "tocsin-global", "tocsinctl"]
ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")


class Release(NamedTuple):
    commit: str
    needs_downgrade: bool  # whether it opens our databases only after `tocsinctl downgrade`

    @property
    def source(self) -> str:
        return os.path.join(os.environ["RELEASED"], self.commit, "source")

    @property
    def programs(self) -> str:
        return os.path.join(os.environ["RELEASED"], self.commit, "build")

    def precedes(self, commit: str) -> bool:
        commits = [release.commit for release in RELEASES]
        return commits.index(self.commit) < commits.index(commit)

    def is_built(self) -> bool:
        return all(os.path.exists(os.path.join(self.programs, name)) for name in PROGRAMS)


RELEASES = [Release("d703e0e", needs_downgrade=True), Release("bb1f43ce", needs_downgrade=False),
            Release("f9fec7c1", needs_downgrade=False), Release("dcfee7e4", needs_downgrade=False),
            Release("13c7daae", needs_downgrade=False)]
# The releases whose programs the tests run. test_stores.py opens the databases of all releases without their programs.
RUN = RELEASES if os.environ.get("TOCSIN_LONG") == "1" else RELEASES[-1:]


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
    # gcc 14 miscompiles an expression in the releases' simulation code, which then crashes.
    compilers = ["-DCMAKE_C_COMPILER=clang", "-DCMAKE_CXX_COMPILER=clang++"] if subprocess.getoutput("cc -dumpversion") == "14" else []
    subprocess.run(["cmake", "-S", release.source, "-B", release.programs, "-G", "Ninja", "-DCMAKE_BUILD_TYPE=Debug", "-DBUILD_TESTING=OFF",
                    "-DTOCSIN_WERROR=OFF", "-DCMAKE_C_FLAGS_DEBUG=-O0 -w", "-DCMAKE_CXX_FLAGS_DEBUG=-O0 -w", *compilers],
                   check=True, stdout=subprocess.DEVNULL)
    return subprocess.run(["cmake", "--build", release.programs, "--target", *PROGRAMS], check=False, stdout=subprocess.DEVNULL).returncode


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    os.environ["RELEASED"] = os.path.abspath(sys.argv[1])
    results = {build(release) for release in RUN}
    sys.exit(1 if results - {0, 77} else max(results))
