"""What `cmake --install` installs, and that Debian's packages share out all of it."""
import fnmatch
import os
import re
import subprocess

import pytest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
DEBIAN = os.path.join(ROOT, "deploy/debian")
PROGRAMS = os.path.abspath(os.environ["PROGRAMS"])
PACKAGES = ["tocsin-edge", "tocsin-global", "tocsinctl"]


def read(name):
    with open(os.path.join(ROOT, name), encoding="utf-8") as f:
        return f.read()


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    """Put elsewhere than configured, by DESTDIR as packagers do. {path: its file}"""
    folder = str(tmp_path_factory.mktemp("installed"))
    subprocess.run(["cmake", "--install", PROGRAMS, "--prefix", "/opt/x"], check=True, capture_output=True,
                   env={**os.environ, "DESTDIR": folder})
    prefix = os.path.join(folder, "opt/x")
    found = [os.path.join(d, f) for d, _, files in os.walk(prefix) for f in files]
    return {os.path.relpath(f, prefix): f for f in found}


def test_units_start_the_programs_that_were_installed(installed):
    for name in ("tocsin-edge", "tocsin-global"):
        assert f"bin/{name}" in installed
        with open(installed[f"lib/systemd/system/{name}.service"], encoding="utf-8") as f:
            assert f"\nExecStart=/opt/x/bin/{name} " in f.read()


def test_each_file_is_in_one_package(installed):
    patterns = [line.split()[0].removeprefix("usr/") for p in PACKAGES for line in read(f"deploy/debian/{p}.install").splitlines()]
    for name in installed:
        assert len([p for p in patterns if fnmatch.fnmatch(name, p)]) == 1, name
    for pattern in patterns:
        assert fnmatch.filter(installed, pattern), pattern


def test_the_packages_need_what_the_build_needs():
    needs = set(re.search(r'BUILD_PACKAGES="(.*?)"', read("deploy/lib/packages.sh"), re.DOTALL)[1].split())
    stated = re.search(r"^Build-Depends: (.*?)\n\n", read("deploy/debian/control"), re.MULTILINE | re.DOTALL)[1]
    assert {n.split()[0].strip(",") for n in stated.split("\n")} - {"debhelper-compat"} == needs - {"binutils", "libc6-dev"}  # always there


def test_the_mail_and_trap_programs_find_their_modules_but_no_package_depends_on_python(installed):
    for name in ("tocsin-mail", "tocsin-trap"):
        assert f"usage: {name}" in subprocess.check_output([installed[f"sbin/{name}"], "--help"], text=True)
    assert "\nExecStart=/opt/x/sbin/tocsin-trap\n" in read(installed["lib/systemd/system/tocsin-trap.service"])
    assert not re.search(r"^(Depends|Recommends):.*python", read("deploy/debian/control"), re.MULTILINE)


def test_the_image_has_a_library_from_another_prefix_next_to_libc(tmp_path):
    (tmp_path / "library.c").write_text("int status(void) { return 0; }")
    (tmp_path / "main.c").write_text("int status(void); int main(void) { return status(); }")
    subprocess.run(["gcc", "-shared", "-fPIC", "library.c", "-o", "libother.so"], cwd=tmp_path, check=True)
    subprocess.run(["gcc", "main.c", "-L.", "-lother", "-o", "tocsinctl"], cwd=tmp_path, check=True)
    subprocess.run([os.path.join(ROOT, "deploy/lib/image_root"), "tocsin-edge", tmp_path / "image"], check=True,
                   env={**os.environ, "PROGRAM_FILE": str(tmp_path / "tocsinctl"), "LD_LIBRARY_PATH": str(tmp_path)})
    (libc,) = (tmp_path / "image").rglob("libc.so.6")
    assert list((tmp_path / "image").rglob("libother.so")) == [libc.with_name("libother.so")]


SCRIPTS = ["tocsin-takeover", "archive-files/install",
           *(f"debian/{n}" for n in sorted(os.listdir(DEBIAN)) if n.endswith(("inst", "rm")))]


@pytest.mark.parametrize("script", SCRIPTS)
def test_scripts_are_plain_shell(script):
    assert subprocess.run(["dash", "-n", os.path.join(ROOT, "deploy", script)], capture_output=True, check=True).stderr == b""


def test_examples_have_no_mistake(installed):
    check = [os.path.join(PROGRAMS, "tocsinctl"), "check-config"]
    examples = {n.partition("/examples/")[2]: f for n, f in installed.items() if "/examples/" in n}
    edge = ["--federation.config", examples["federation.yml"], examples["alertmanager.yml"]]
    for args in (edge, ["--global.config", examples["global.yml"]]):
        done = subprocess.run([*check, *args], capture_output=True, text=True, check=False)
        assert done.returncode == 0 and "warning" not in done.stdout, done.stdout + done.stderr
