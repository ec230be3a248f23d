"""Checks the man pages and the generated reference against the help of the programs."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../../docs/site"))

import limits_reference
import metrics_reference

PROGRAMS = os.environ["PROGRAMS"]
DOCS = os.path.join(os.path.dirname(__file__), "../../docs")
PAGES = os.path.join(DOCS, "man")


def flags_of_help(program):
    run = subprocess.run([os.path.join(PROGRAMS, program), "--help"], capture_output=True, text=True)
    assert run.returncode == 0
    return set(re.findall(r"^ +(?:-\w, +)?(--[a-z][a-z.-]*)", (run.stdout + run.stderr).replace("[no-]", ""), re.M))


def flags_of_manual(program):
    page = open(os.path.join(PAGES, program + ".1")).read()
    section = page[page.index(".SH FLAGS"):page.index(".SH SIGNALS")].replace("\\-", "-").replace("[no-]", "")
    return set(re.findall(r"^\\fB.*?(--[a-z][a-z.-]*)", section, re.M))


@pytest.mark.parametrize("program", ["tocsin-edge", "tocsin-global"])
def test_the_manual_has_the_flags_of_the_program_and_no_others(program):
    flags = flags_of_help(program)
    assert len(flags) > 10
    assert flags_of_manual(program) == flags


@pytest.mark.parametrize("page", sorted(os.listdir(PAGES)))
def test_the_manual_is_clean_roff(page):
    run = subprocess.run(["man", "--warnings", "-E", "UTF-8", "-l", "-Tutf8", os.path.join(PAGES, page)],
                         capture_output=True, text=True) if os.path.exists("/usr/bin/man") else None
    if run is None:
        pytest.skip("man is not installed")
    assert run.returncode == 0 and run.stderr == ""


def read(name):
    with open(os.path.join(DOCS, name), encoding="utf-8") as f:
        return f.read()


@pytest.mark.parametrize("page", sorted(os.listdir(PAGES)))
def test_the_documents_that_a_man_page_names_exist(page):
    paths = re.findall(r"docs/([\w/-]+\.md)", read(f"man/{page}").replace("\\-", "-"))
    assert paths and [path for path in paths if not os.path.exists(os.path.join(DOCS, path))] == []


def generate(*args):
    return subprocess.run([os.path.join(DOCS, "generate"), PROGRAMS, *args], capture_output=True, text=True, timeout=120)


def test_the_generated_files_are_up_to_date():
    run = generate("--check")
    assert run.returncode == 0, run.stderr


def test_check_reports_an_outdated_file_without_changing_it(tmp_path):
    assert generate("--output", tmp_path).returncode == 0
    (tmp_path / "man/tocsinctl.1").write_text("edited")
    run = generate("--output", tmp_path, "--check")
    assert (run.returncode, run.stderr) == (1, f"docs/man/tocsinctl.1 is out of date; run: docs/generate {os.path.normpath(PROGRAMS)}\n")
    assert (tmp_path / "man/tocsinctl.1").read_text() == "edited"


@pytest.mark.parametrize("program", ["tocsin-edge", "tocsin-global"])
def test_the_reference_has_every_flag(program):
    rows = re.findall(r"^\| `(?:-\w, )?(--[a-z.-]+)`", read(f"reference/{program}.md").replace("[no-]", ""), re.M)
    assert set(rows) == flags_of_help(program)


def test_the_tocsinctl_reference_has_the_whole_help_and_valid_links():
    def words(text):
        return set(re.findall(r"[a-z0-9]+", text.lower()))

    text = subprocess.run([os.path.join(PROGRAMS, "tocsinctl"), "--help-long"], capture_output=True, text=True).stdout
    reference = read("reference/tocsinctl.md")
    assert "Other commands:" not in text, "add the new command to a section in common/cli/lib/help.c"
    for command in text.split("\nusage: tocsinctl ")[1:]:
        name = re.split(r" [A-Z\[]", command)[0]
        section = reference.split(f"\n### tocsinctl {name}\n")[1].split("\n### ")[0]
        own = re.sub(r"^Options:$|^  -h, --help.*", "", command.split("\nCommon options")[0], flags=re.M)
        assert words(own) <= words(section), name
    anchors = [heading.lower().replace(" ", "-") for heading in re.findall(r"^##+ (.*)", reference, re.M)]
    assert len(anchors) == len(set(anchors)) and set(re.findall(r"\]\(#(.*?)\)", reference)) <= set(anchors)


def test_the_type_labels_and_help_of_a_metric_come_from_its_calls():
    metrics = metrics_reference.collect({"global/x.c": """#define NAME(rest) "tocsin_global_" rest
void write(struct metrics *m)
{
    metrics_family(m, NAME("pages_total"), "counter", "Number of pages, "
                   "by result.");
    metrics_u64(m, NAME("pages_total"), &(struct metric_label){"result", STR("sent")}, 1, 0);
    metrics_gauge(m, "tocsin_open", "Number of open incidents.", 0);
}
"""})
    assert metrics == {
        "tocsin_global_pages_total": metrics_reference.Metric("counter", {"result"}, "Number of pages, by result.", {"global"}),
        "tocsin_open": metrics_reference.Metric("gauge", set(), "Number of open incidents.", {"global"})}


def test_a_metric_without_help_is_an_error():
    with pytest.raises(SystemExit, match="edge/x.c: cannot find the help text of the metric tocsin_pages"):
        metrics_reference.collect({"edge/x.c": 'metrics_u64(m, "tocsin_pages", NULL, 0, 1);'})


def test_limits_come_from_the_code(tmp_path):
    def fill(template):
        return limits_reference.fill(template, Path(tmp_path), {"tocsin-edge": "  --retention=120h\n"}, {})

    (tmp_path / "edge").mkdir()
    (tmp_path / "edge/a.c").write_text("#define ROWS_MAX 2000 /* rows */\n#define BYTES_MAX (KIB(2) * 512)\n")
    (tmp_path / "edge/b.c").write_text("#define ROWS_MAX 3\n")
    assert fill("{count a.c:ROWS_MAX}; {size BYTES_MAX}; {time tocsin-edge:--retention}") == "2,000; 1 MiB; 5 days"
    for source, error in (("GONE_MAX", "unknown macro GONE_MAX"), ("ROWS_MAX", "several files"), ("tocsin-edge:--gone", "found 0")):
        with pytest.raises(SystemExit, match=error):
            fill(f"{{count {source}}}")
