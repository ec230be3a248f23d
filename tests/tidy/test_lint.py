"""Plants errors in a small repository. lint.py must report those in new code, and only those."""
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).resolve().parent
RELEASED = {
    "old.c": '#include "outer.h"\nint OldName;\n',
    "outer.h": '#include "inner.h"\n',
    "inner.h": "#define OLD_DOUBLE(x) x * 2\n#define DIVISOR 1\n",
    "old.cc": "int OldName;\n",
    "script": "#!/bin/sh\necho $1\n",
    ".gitignore": "compile_commands.json\n",
    ".clang-tidy": (HERE / "../../.clang-tidy").read_text(),
}
needs_clang_tidy = pytest.mark.skipif(not shutil.which("clang-tidy-14"), reason="clang-tidy-14 is not installed")


class Repository:
    def __init__(self, path):
        self.path = path

    def append(self, name, text):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        with (self.path / name).open("a") as f:
            f.write(text)

    def git(self, *args):
        return subprocess.check_output(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *args], cwd=self.path,
                                       text=True).strip()

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "change")
        return self.git("rev-parse", "HEAD")

    def lint(self, status, check="clang_changed", **environment):
        (self.path / "compile_commands.json").write_text(json.dumps(
            [{"directory": str(self.path), "file": str(file), "command": f"clang -I{self.path} -o file.o -c {file}"}
             for pattern in ("*.c", "*.cc") for file in self.path.rglob(pattern)]))
        out = subprocess.run([sys.executable, HERE / "lint.py", check, "--source", self.path, "--build", self.path], capture_output=True,
                             env=os.environ | {"XDG_CACHE_HOME": str(self.path.parent / "cache")} | environment, text=True, check=False)
        assert out.returncode == status, out
        return out.stdout + out.stderr


@pytest.fixture
def repository(tmp_path):
    r = Repository(tmp_path / "repository")
    for name, text in RELEASED.items():
        r.append(name, text)
    r.git("init")
    release = r.commit()
    r.append("CHANGELOG.md", f"| 1.0.0 | 2027-01-01 | `{release[:8]}` | 1.0.0 | 2 |\n")
    r.append("tests/tidy/lint_base.txt", release + "\n")
    return r


@needs_clang_tidy
def test_an_unchanged_file_is_only_checked_with_all_files(repository):
    assert "checked 0 files" in repository.lint(0)
    assert "old.c:2:5: error: invalid case style" in repository.lint(1, "clang")


@needs_clang_tidy
@pytest.mark.parametrize(("name", "text", "finding"), [
    ("tests/new.c", "long NewName = 1;\n", "new.c:1:6: error: invalid case style"),
    ("new.c", "int f(void) { int *p = 0; return *p; }\n", "NullDereference"),
    ("new.c", '#include "missing.h"\n', "file not found"),
    ("old.c", "int new_name;\n", "old.c:2:5: error: invalid case style"),
    ("inner.h", "#define NEW_DOUBLE(x) x * 2\n", "inner.h:3:25: error: macro replacement list should be enclosed"),
    ("unused.h", "int f(void);\n", "unused.h:1: no source file"),
    ("old.cc", "int NewName;\n", "old.cc:2:5: error: invalid case style"),
])
def test_an_error_is_reported_before_and_after_its_commit(repository, name, text, finding):
    repository.append(name, text)
    assert finding in repository.lint(1)
    for _ in range(10):
        repository.commit()
    assert finding in repository.lint(1)


@needs_clang_tidy
def test_old_lines_of_headers_and_cpp_files_are_left_alone(repository):
    repository.append("inner.h", "int f(void);\n")
    repository.append("old.cc", "int new_name;\n")
    assert "checked 2 files" in repository.lint(0)


@needs_clang_tidy
@pytest.mark.parametrize(("name", "old", "new"), [("outer.h", '#include "inner.h"', "#define DIVISOR 0"),
                                                  (".clang-tidy", "lower_case", "UPPER_CASE"), ("new.c", "NOLINT", "LINTED")])
def test_another_clone_uses_the_cache_until_an_input_changes(repository, tmp_path, name, old, new):
    repository.append("new.c", '#include "outer.h"\nint f(int a) { int b = DIVISOR; return a / b; }\nint NewName; /* NOLINT */\n')
    assert "1 files, 0 of them from its cache" in repository.lint(0)
    clone = Repository(shutil.copytree(repository.path, tmp_path / "clone"))
    assert "1 files, 1 of them from its cache" in clone.lint(0)
    (clone.path / name).write_text((clone.path / name).read_text().replace(old, new))
    assert "new.c:" in clone.lint(1)


def test_only_new_lines_of_shell_scripts_are_checked(repository):
    repository.append("script", 'echo "$2"\n')
    repository.lint(0, "shell")
    repository.append("script", "echo $3\n")
    repository.append("library.sh", "echo $1\n")
    assert [line.split(" ")[:2] for line in repository.lint(1, "shell").splitlines()] == [["library.sh:1:", "SC2086:"],
                                                                                          ["script:4:", "SC2086:"]]


def test_the_lint_base_must_be_a_release_in_this_clone(repository):
    base = repository.path / "tests/tidy/lint_base.txt"
    base.write_text(repository.commit())
    assert "is not a release" in repository.lint(1)
    base.write_text("0123abcd")
    repository.append("CHANGELOG.md", "| 1.1.0 | 2027-01-02 | `0123abcd` | 1.1.0 | 2 |\n")
    assert "has no commit 0123abcd" in repository.lint(1)


@pytest.mark.skipif("VERSION_CODENAME=bookworm" not in Path("/etc/os-release").read_text(), reason="only Debian 12 has clang-tidy-14")
def test_debian_12_requires_clang_tidy(repository, tmp_path):
    (tmp_path / "git").symlink_to(shutil.which("git"))
    assert "run apt-get install clang-tidy-14" in repository.lint(1, PATH=str(tmp_path))
