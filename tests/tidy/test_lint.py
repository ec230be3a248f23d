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
    "old.c": '#include "outer.h"\nint  OldName;\n',
    "used.c": "static int helper(void)\n{\n    return 1;\n}\nint (*pointer)(void) = helper;\n",
    "leak.c": "#include <stdlib.h>\nvoid f(void)\n{\n    char *p = 0;\n    (void)p;\n}\n",
    "outer.h": '#include "inner.h"\n',
    "inner.h": "#define OLD_DOUBLE(x) x * 2\n#define DIVISOR 1\n",
    "old.cc": "int OldName;\n",
    "script": "#!/bin/sh\necho $1\n",
    ".gitignore": "compile_commands.json\n",
    ".clang-tidy": (HERE / "../../.clang-tidy").read_text(),
    ".clang-format": (HERE / "../../.clang-format").read_text(),
}


class Repository:
    def __init__(self, path):
        self.path = path

    def append(self, name, text):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        with (self.path / name).open("a") as f:
            f.write(text)

    def replace(self, name, old, new):
        (self.path / name).write_text((self.path / name).read_text().replace(old, new))

    def git(self, *args):
        return subprocess.check_output(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *args], cwd=self.path,
                                       text=True).strip()

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "change")
        return self.git("rev-parse", "HEAD")

    def lint(self, status, check="clang", *options, **environment):
        (self.path / "compile_commands.json").write_text(json.dumps(
            [{"directory": str(self.path), "file": str(file), "command": f"clang-22 -Wall -Werror -I{self.path} -o file.o -c {file}"}
             for pattern in ("*.c", "*.cc") for file in self.path.rglob(pattern)]))
        out = subprocess.run([sys.executable, HERE / "lint.py", check, "--source", self.path, "--build", self.path, *options],
                             env=os.environ | {"XDG_CACHE_HOME": str(self.path.parent / "cache")} | environment,
                             capture_output=True, text=True, check=False)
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


@pytest.mark.parametrize("long", ["0", "1"])
def test_unchanged_files_and_lines_are_not_checked(repository, long):
    assert repository.lint(0, TOCSIN_LONG=long) == ""
    repository.append("inner.h", "int f(void);\n")
    repository.append("old.c", "int new_name;\n")
    repository.append("old.cc", "int new_name;\n")
    assert "checked 2 files" in repository.lint(0, TOCSIN_LONG=long)


@pytest.mark.parametrize(("name", "text", "finding"), [
    ("tests/new.c", "long NewName = 1;\n", "new.c:1:6: error: invalid case style"),
    ("new.c", "int f(void) { int *p = 0; return *p; }\n", "NullDereference"),
    ("new.c", '#include "missing.h"\n', "file not found"),
    ("old.c", "int NewName;\n", "old.c:3:5: error: invalid case style"),
    ("old.c", "static int unused;\n", "old.c:3:12: error: unused variable"),
    ("inner.h", "#define NEW_DOUBLE(x) x * 2\n", "inner.h:3:25: error: macro replacement list should be enclosed"),
    ("unused.h", "int f(void);\n", "unused.h:1: no source file"),
    ("old.cc", "int NewName;\n", "old.cc:2:5: error: invalid case style"),
])
def test_an_error_on_a_changed_line_is_reported(repository, name, text, finding):
    repository.append(name, text)
    output = repository.lint(1)
    assert finding in output
    assert "OldName" not in output and "inner.h:1:" not in output


def test_an_error_is_still_reported_after_its_commit(repository):
    repository.append("old.c", "int NewName;\n")
    repository.commit()
    repository.commit()
    assert "old.c:3:5: error: invalid case style" in repository.lint(1)


@pytest.mark.parametrize(("name", "old", "new", "finding"), [
    ("used.c", " = helper", "", "used.c:1:12: error: unused function"),
    ("used.c", "int (*pointer)(void) = helper;\n", "", "used.c:1:12: error: unused function"),
    ("leak.c", "= 0", "= malloc(1)", "leak.c:6:1: error: Potential leak"),
])
def test_an_error_that_a_change_causes_on_an_old_line_is_reported(repository, name, old, new, finding):
    repository.replace(name, old, new)
    assert finding in repository.lint(1)


def test_a_crash_of_clang_tidy_is_reported(repository, tmp_path):
    (tmp_path / "clang-tidy-22").write_text("#!/bin/sh\nexit 1\n")
    (tmp_path / "clang-tidy-22").chmod(0o755)
    repository.append("old.c", "int new_name;\n")
    assert "clang-tidy failed" in repository.lint(1, PATH=f"{tmp_path}:{os.environ['PATH']}")


@pytest.mark.parametrize(("name", "old", "new"), [("outer.h", '#include "inner.h"', "#define DIVISOR 0"),
                                                  (".clang-tidy", "lower_case", "UPPER_CASE"), ("new.c", "NOLINT", "LINTED")])
def test_another_clone_uses_the_cache_until_an_input_changes(repository, tmp_path, name, old, new):
    repository.append("new.c", '#include "outer.h"\nint f(int a) { int b = DIVISOR; return a / b; }\nint NewName; /* NOLINT */\n')
    assert "1 files, 0 of them from the cache" in repository.lint(0)
    clone = Repository(shutil.copytree(repository.path, tmp_path / "clone"))
    assert "1 files, 1 of them from the cache" in clone.lint(0)
    clone.replace(name, old, new)
    assert "new.c:" in clone.lint(1)


def test_only_new_lines_are_formatted(repository):
    repository.append("old.c", "int good;\n")
    repository.lint(0, "format")
    repository.append("old.c", "int  bad;\n")
    repository.append("new.h", "int good;\nint  bad;\n")
    assert [line.split(" ")[0] for line in repository.lint(1, "format").splitlines()] == ["new.h:2:", "old.c:4:"]
    repository.lint(0, "format", "--fix")
    assert (repository.path / "old.c").read_text() == RELEASED["old.c"] + "int good;\nint bad;\n"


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


@pytest.mark.parametrize(("check", "tool"), [("clang", "clang-tidy-22"), ("format", "clang-format-22")])
def test_a_missing_tool_is_an_error(repository, tmp_path, check, tool):
    (tmp_path / "git").symlink_to(shutil.which("git"))
    assert f"run apt-get install {tool}" in repository.lint(1, check, PATH=str(tmp_path))
