#!/usr/bin/env python3
"""Breaks a small tree on purpose: each check of tidy.py must notice."""
import os
import shutil
import subprocess
import sys
import tempfile

TIDY = os.path.join(os.path.dirname(os.path.abspath(__file__)), "tidy.py")

PATCH = """Says it late.

--- a/edge/core/x.c
+++ b/edge/core/x.c
@@ -1,5 +1,6 @@
 int x(void)
 {
     int b = 1;
+    if (BUG(late)) b = late;
     return b;
 }
"""


def expect(what, check, source, build, fragment):
    out = subprocess.run([sys.executable, TIDY, check, "--source", source, "--build", build],
                         capture_output=True, text=True)
    if out.returncode != 1 or fragment not in out.stdout:
        sys.exit(f"{what}: not noticed (exit {out.returncode}): {out.stdout}{out.stderr}")
    print(f"noticed: {what}")


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as f:
        f.write(text)


def archive(folder, name, source):
    path, obj = os.path.join(folder, name), os.path.join(folder, name + ".o")
    subprocess.run(["gcc", "-w", "-x", "c", "-c", "-o", obj, "-"], input=source, text=True, check=True)
    if os.path.exists(path):
        os.remove(path)
    subprocess.run(["ar", "rcs", path, obj], check=True)


def main():
    with tempfile.TemporaryDirectory() as tmp:
        tree, build = os.path.join(tmp, "tree"), os.path.join(tmp, "build")
        core = os.path.join(tree, "common/core")
        os.makedirs(build)
        for name in ["libbase.a", "libcore.a", "libedge_core.a", "libglobal_core.a"]:
            archive(build, name, "int %s;" % name.replace(".", "_"))
        write(os.path.join(build, "compile_commands.json"), "[]")
        for name in ["time", "getenv", "rand", "socket", "setlocale", "localtime", "pthread_create", "fopen",
                     "gzopen", "u16_strconv_from_locale", "curl_url"]:
            archive(build, "libcore.a", f"long {name}(void); long f(void) {{ return {name}(); }}")
            expect(f"the core calls {name}", "purity", tree, build, f"calls {name}")
        archive(build, "libcore.a", "long base_now(void); long f(void) { return base_now(); }")
        archive(build, "libbase.a", "long clock_gettime(void); long base_now(void) { return clock_gettime(); }")
        expect("base wraps a clock", "purity", tree, build, "calls clock_gettime")
        write(os.path.join(core, "x.c"), '#include "common/io/sys/loop.h"\n')
        expect("a file nobody builds", "unbuilt", tree, build, "nobody builds")
        write(os.path.join(core, "x.c"), "int x; /* TO" + "DO later */\n")
        expect("an unfinished mark", "words", tree, build, "x.c:1")
        write(os.path.join(core, "x.c"), 'const char x[] = {\n#embed "x.txt"\n};\n')
        expect("an embedded file that ccache would overlook", "embed", tree, build, "x.c:1: ccache would miss")
        write(os.path.join(core, "x.c"), '#define NAME(rest) "tocsin_global_" rest\nconst char *x = NAME("pages");\n')
        expect("a metric without a row", "metrics", tree, build, "x.c:2: tocsin_global_pages is not in")
        write(os.path.join(tree, "docs/reference/metrics.md"), "| `tocsin_global_pages` | |\n| `tocsin_gone` | |\n")
        expect("a metric that there is not", "metrics", tree, build, "metrics.md:2: there is no metric tocsin_gone")
        rules = os.path.join(tree, "deploy/monitoring/x.rules.yml")
        write(os.path.join(tree, "docs/reference/metrics.md"), "| `tocsin_global_pages` | |\n")
        write(rules, "- alert: TocsinX\n  expr: alertmanager_gone > 0\n  runbook_url: https://x/runbooks.md#tocsiny\n")
        expect("a rule on a metric that there is not", "metrics", tree, build, "x.rules.yml:2: there is no metric alertmanager_gone")
        write(os.path.join(tree, "docs/operate/runbooks.md"), "## TocsinY\n")
        expect("a link to another runbook", "runbooks", tree, build, "x.rules.yml:3: leads to another section than that of TocsinX")
        expect("a rule without a runbook", "runbooks", tree, build, "x.rules.yml:1: TocsinX has no section")
        expect("a runbook without a rule", "runbooks", tree, build, "runbooks.md:1: there is no rule TocsinY")
        write(os.path.join(core, "model/y.h"), '#include "common/core/api/z.h"\nstruct a {\n    struct b c;\n};\n')
        write(os.path.join(core, "api/z.h"), "\n")
        expect("a header that needs others", "headers", tree, build, "does not compile alone")
        exempt = os.path.join(tree, "tests/tidy/exempt.txt")
        write(exempt, "tests/old.py\n")
        write(os.path.join(tree, "tests/old.py"), "import os\n")
        write(os.path.join(tree, "tests/new.py"), "lazy import os\n\n\ndef f(x):\n    return os.fspath(x)\n")
        subprocess.run([sys.executable, TIDY, "scripts", "--source", tree, "--build", build], check=True)
        print("left alone: an old file, and a test with Python 3.15's syntax and without types")
        write(exempt, "")
        expect("a file that is not exempt", "scripts", tree, build, "tests/old.py:1:8: F401 ")
        write(os.path.join(tree, "deploy/new"), "#!/usr/bin/env python3\nx: int = 'a'\n")
        os.chmod(os.path.join(tree, "deploy/new"), 0o755)
        expect("a program with a wrong type", "scripts", tree, build, "deploy/new:2: error: Incompatible types")
        os.remove(os.path.join(tree, "deploy/new"))
        write(exempt, "tests/old.py\n")
        write(os.path.join(tree, "deploy/device_alerts/new.py"), "match 1:\n    case _:\n        pass\n")
        expect("a server script with new syntax", "scripts", tree, build, "Cannot use `match` statement on Python 3.9")
        plant = os.path.join(tree, "tests/sim/bugs/plant")
        write(os.path.join(tree, "tests/sim/bugs.h"), "#define BUG(name) 0\n")
        write(os.path.join(tree, "tests/sim/bugs/late.patch"), PATCH)
        shutil.copy(os.path.join(os.path.dirname(TIDY), "../sim/bugs/plant"), plant)
        expect("a planted bug whose file is gone", "bugs", tree, build, "late.patch changes edge/core/x.c, which is gone")
        write(os.path.join(tree, "edge/core/x.c"), "int x(int a)\n{\n    int b = 1;\n    return b;\n}\n")
        expect("a planted bug beside a changed line", "bugs", tree, build, "late.patch no longer fits")
        subprocess.run([plant, "--renew"], check=True)
        expect("a planted bug that does not compile", "bugs", tree, build, "edge/core/x.c:4:24: error: ")


if __name__ == "__main__":
    main()
