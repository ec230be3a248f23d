"""Tests that the build scripts and CMake reject old tools, and say how to install newer ones."""
import os
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
OLD = {"cc": '#define __VERSION__ "15.2.0"', "c++": '#define __VERSION__ "12.2.0"', "cmake": "cmake version 3.25.1",
       "python3": "Python 3.9.18", "node": "v18.20.4"}
REQUIRED = {"cc": '#define __VERSION__ "16.1.0"', "c++": '#define __VERSION__ "16.1.0"', "cmake": "cmake version 4.4.0",
            "python3": "Python 3.15.0", "node": "v26.0.0"}
CHECK_ALL = ["bash", "-euc", ". deploy/lib/toolchain.sh; require_tools gcc cmake python node; echo accepted"]


def write_stand_ins(directory: Path, outputs: dict[str, str]) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    for name, output in outputs.items():
        (directory / name).write_text(f"#!/bin/sh\necho {shlex.quote(output)}\n")
        (directory / name).chmod(0o755)


def clang(version: str) -> str:
    return f'#define __VERSION__ "Debian Clang {version}"\n#define __clang_version__ "{version} (1)"'


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """A copy of the build scripts without installed tools. Its bin directory has only the utilities that the check needs."""
    clone = tmp_path / "my clone"
    shutil.copytree(ROOT / "deploy/lib", clone / "deploy/lib")
    for path in ("CMakeLists.txt", "deploy/quickstart", "deploy/package", "deploy/archive", *ROOT.glob("deploy/*.cmake")):
        shutil.copy(ROOT / path, clone / (ROOT / path).relative_to(ROOT))
    (clone / "bin").mkdir()
    for name in ("bash", "dirname", "mkdir", "realpath", "sort", "touch"):
        (clone / "bin" / name).symlink_to(str(shutil.which(name)))
    return clone


def run(clone: Path, command: list[str], **variables: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, cwd=clone, env={"PATH": str(clone / "bin"), **variables}, capture_output=True, text=True, check=False)


def test_each_old_tool_is_named_with_both_versions(clone: Path) -> None:
    write_stand_ins(clone / "bin", OLD)
    done = run(clone, CHECK_ALL)
    *problems, command = done.stderr.splitlines()
    assert (done.returncode, done.stdout) == (1, "")
    assert problems[1:-1] == [
        "  C compiler (cc): found GCC 15.2.0, but GCC 16 or later is required",
        "  C++ compiler (c++): found GCC 12.2.0, but GCC 16 or later is required",
        "  cmake: found CMake 3.25.1, but CMake 4.4 or later is required",
        "  python3: found Python 3.9.18, but Python 3.15 or later is required",
        "  node: found Node.js 18.20.4, but Node.js 26 or later is required"]
    assert shlex.split(command)[:5] == ["micromamba", "create", "-y", "-p", f"{clone}/.cache/toolchain"]


def test_the_documents_require_the_same_versions(clone: Path) -> None:
    command = run(clone, CHECK_ALL).stderr.splitlines()[-1]
    packages = command.partition("--override-channels ")[2]
    assert f"python={(ROOT / '.python-version').read_text().strip()}" in packages.split()
    assert packages in (ROOT / "docs/operate/install.md").read_text()


@pytest.mark.parametrize(("script", "missing"), [
    ("quickstart", ["C compiler (cc)", "C++ compiler (c++)", "cmake", "python3"]),
    ("package", ["C compiler (cc)", "C++ compiler (c++)", "cmake"]),
    ("archive", ["C compiler (cc)", "C++ compiler (c++)", "cmake", "python3"]),
])
def test_a_script_first_asks_for_the_tools_that_it_needs(clone: Path, script: str, missing: list[str]) -> None:
    done = run(clone, [f"deploy/{script}"])
    assert (done.returncode, done.stdout) == (1, "")
    assert [line.strip().partition(":")[0] for line in done.stderr.splitlines() if "not found" in line] == missing


@pytest.mark.parametrize("changes", [{}, {"cmake": "cmake version 4.10.0-rc1", "python3": "Python 4.0.0a1"}, {"cc": clang("22.1.0")}])
def test_required_and_later_versions_are_accepted(clone: Path, changes: dict[str, str]) -> None:
    write_stand_ins(clone / "bin", REQUIRED | changes)
    assert run(clone, CHECK_ALL).stdout == "accepted\n"


def test_installed_tools_take_precedence_over_the_path(clone: Path) -> None:
    write_stand_ins(clone / "bin", OLD)
    write_stand_ins(clone / ".cache/toolchain/bin", REQUIRED)
    assert run(clone, CHECK_ALL).stdout == "accepted\n"


def test_cc_and_cxx_choose_the_compilers(clone: Path) -> None:
    write_stand_ins(clone / "bin", REQUIRED | {"clang": clang("19.1.7")})
    message = run(clone, CHECK_ALL, CC="clang -pipe", CXX="g++-17").stderr
    assert "(clang -pipe): found clang 19.1.7, but clang 22 or later is required" in message
    assert "(g++-17): not found" in message and message.endswith("  unset CC CXX\n")


def configure(clone: Path, cmake: str, *options: str) -> str:
    """Returns the message of a CMake run that fails."""
    done = run(clone, [cmake, "-G", "Ninja", "-B", "build", *options], PATH=os.environ["PATH"])
    assert done.returncode == 1
    return done.stderr


def test_cmake_rejects_gcc_12(clone: Path) -> None:
    compilers = [shutil.which("gcc-12"), shutil.which("g++-12")]
    if not all(compilers):  # The stand-ins report another version only to the check.
        compilers = [str(clone / "bin" / name) for name in ("cc", "c++")]
        for path in map(Path, filter(None, compilers)):
            path.write_text(f'#!/bin/sh\n[ "$1" != -dM ] || exec echo \'{OLD["c++"]}\'\nexec {path.name} "$@"\n')
            path.chmod(0o755)
    message = configure(clone, "cmake", f"-DCMAKE_C_COMPILER={compilers[0]}", f"-DCMAKE_CXX_COMPILER={compilers[1]}")
    assert message.count("found GCC 12.") == 2 and "GCC 16 or later is required" in message and "micromamba create" in message


def test_debians_cmake_is_rejected(clone: Path) -> None:
    if not os.path.exists("/usr/bin/cmake") or "version 3." not in run(clone, ["/usr/bin/cmake", "--version"]).stdout:
        pytest.skip("Debian's CMake 3 is not installed")
    assert "CMake 4.4 or higher is required" in configure(clone, "/usr/bin/cmake")
