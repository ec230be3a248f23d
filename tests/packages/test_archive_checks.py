"""Tests that the archive build detects a file that would not load with glibc 2.34."""
import subprocess

import pytest
from archives import is_available, portability_problems


@pytest.mark.parametrize(("function", "flags", "problems"), [
    ("rand", ["-Wl,--disable-new-dtags,-rpath,/opt"], []),
    ("arc4random", [], ["program needs GLIBC_2.36 for arc4random"]),
    ("rand", ["-Wl,--enable-new-dtags,-rpath,/opt"], ["program has a RUNPATH, so it would not find all bundled libraries"]),
])
def test_the_problems_of_a_program_are_reported(tmp_path, function, flags, problems):
    subprocess.run(["gcc", "--sysroot=/", "-x", "c", "-", "-o", tmp_path / "program", *flags], text=True, check=True,
                   input=f"#include <stdlib.h>\nint main(void) {{ return {function}(); }}\n")
    assert portability_problems(tmp_path / "program") == problems


def test_versions_are_compared_as_numbers():
    assert all(map(is_available, ["GLIBC_2.2.5", "GLIBC_2.4", "GLIBC_2.34", "GCC_4.2.0", "GCC_11.0"]))
    assert not any(map(is_available, ["GLIBC_2.35", "GLIBC_3.0", "GLIBC_PRIVATE", "GLIBC_ABI_DT_RELR", "GCC_12.0.0"]))
