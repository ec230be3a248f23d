"""Builds the release archives from the checkout that contains this file. Run it through deploy/archive.
docs/decisions/release-archives.md explains the design."""
import hashlib
import os
import re
import shlex
import shutil
import sys
from pathlib import Path

from sysroot import Apt, Failure, Package, Sysroot, empty_directory, run

SOURCE = Path(__file__).resolve().parents[2]
# The libraries that the target system provides, and the newest symbol versions that RHEL 9 has for them.
SYSTEM_LIBRARIES = {"libc.so.6", "libm.so.6", "libresolv.so.2", "ld-linux-x86-64.so.2", "ld-linux-aarch64.so.1", "libgcc_s.so.1"}
NEWEST_VERSIONS = {"GLIBC": (2, 34), "GCC": (11, 0)}
# The shared versions of these libraries need glibc 2.36, either directly or through another library.
STATIC_LIBRARIES = ["libcrypt", "libevent", "libevent_openssl", "libevent_pthreads", "libre2"]
HEADER_LIBRARIES = ["uthash.h", "xxhash.h"]
# The source packages whose libraries may be distributed without source code. A library that is not listed is treated as copyleft.
SOURCE_NOT_REQUIRED = {
    "brotli", "cjose", "curl", "cyrus-sasl2", "gcc", "gcc-12", "jansson", "json-c", "krb5", "libevent", "libffi", "libssh2", "libyaml",
    "libzstd", "lz4", "nghttp2", "openldap", "openssl", "p11-kit", "postgresql-15", "re2", "sqlite3", "uthash", "wslay", "xxhash",
    "zlib",
}


def needed_libraries(elf: Path) -> list[str]:
    return re.findall(r"\(NEEDED\).*\[(.*)\]", run("readelf", "--dynamic", elf))


def is_available(version: str) -> bool:
    """A version without a number, such as GLIBC_PRIVATE or GLIBC_ABI_DT_RELR, is not portable."""
    match = re.fullmatch(r"(GLIBC|GCC)_([\d.]+)", version)
    return match is not None and tuple(map(int, match[2].split("."))) <= NEWEST_VERSIONS[match[1]]


def portability_problems(elf: Path) -> list[str]:
    """Returns the reasons why a program or library would not load on the oldest supported system."""
    text = run("readelf", "--wide", "--dynamic", "--dyn-syms", "--version-info", elf)
    problems = [f"{elf.name} has a RUNPATH, so it would not find all bundled libraries"] if "(RUNPATH)" in text else []
    for library, needs in re.findall(r"File: (\S+).*\n((?:.* Name: .*\n)+)", text):
        for version in re.findall(r"Name: (\S+)", needs):
            if library in SYSTEM_LIBRARIES and not is_available(version):
                symbols = sorted(re.findall(rf"(\w+)@{re.escape(version)} ", text))
                problems.append(f"{elf.name} needs {version}" + (f" for {', '.join(symbols)}" if symbols else ""))
    return problems


def compilers(root: Sysroot) -> tuple[list[str], list[str]]:
    """Returns the commands for C and C++. clang builds for another architecture, because conda-forge has no cross compiler of GCC 16."""
    if root.triplet.startswith(os.uname().machine):
        return shlex.split(os.environ.get("CC") or "cc"), shlex.split(os.environ.get("CXX") or "c++")
    return ["clang-22", f"--target={root.triplet}"], ["clang++-22", f"--target={root.triplet}"]


def compile_programs(root: Sysroot, stage: Path) -> None:
    c, cxx = compilers(root)
    # CMake would discard the other settings if the compiler of a build directory changed.
    identity = repr([(shutil.which(command[0]), run(*command, "--version")) for command in (c, cxx)])
    build = root.path.with_name(f"build-{hashlib.sha256(identity.encode()).hexdigest()[:8]}")
    libraries = root.path / "usr/lib" / root.triplet
    for name in STATIC_LIBRARIES:  # Without the symbolic link, CMake and the linker choose the static library.
        root.library(f"{name}.a").with_suffix(".so").unlink(missing_ok=True)
    settings = {
        "CMAKE_SYSTEM_NAME": "Linux", "CMAKE_SYSTEM_PROCESSOR": root.triplet.split("-")[0], "CMAKE_SYSROOT": root.path,
        "CMAKE_STRIP": shutil.which(f"{root.triplet}-strip"),
        "CMAKE_EXE_LINKER_FLAGS": f'"-Wl,-rpath-link,{libraries}:{root.path}/lib/{root.triplet}"',
        "CMAKE_FIND_ROOT_PATH_MODE_PROGRAM": "NEVER",
        **{f"CMAKE_FIND_ROOT_PATH_MODE_{kind}": "ONLY" for kind in ("LIBRARY", "INCLUDE", "PACKAGE")},
        "BUILD_TESTING": "OFF", "TOCSIN_WERROR": "OFF", "TOCSIN_ARCHIVE": "ON",
    }
    env = {"PKG_CONFIG_SYSROOT_DIR": str(root.path), "PKG_CONFIG_LIBDIR": str(libraries / "pkgconfig"), "PKG_CONFIG_PATH": "",
           "CC": shlex.join(c), "CXX": shlex.join(cxx)}
    run("cmake", "--preset", "release", "-B", build, *(f"-D{name}={value}" for name, value in settings.items()), cwd=SOURCE, env=env)
    run("cmake", "--build", build, "--parallel", os.environ.get("JOBS") or str(len(os.sched_getaffinity(0))), env=env)
    installed = empty_directory(root.path.with_name("installed"))
    run("cmake", "--install", build, "--prefix", "/usr/local", "--strip", env={"DESTDIR": str(installed)})
    (installed / "usr/local").rename(stage)


def bundle_libraries(root: Sysroot, stage: Path) -> dict[str, Package]:
    """Copies the shared libraries that the programs load, and returns the package of each one."""
    directory, pending = empty_directory(stage / "lib/tocsin"), list((stage / "bin").iterdir())
    bundled: dict[str, Package] = {}
    problems = []
    while pending:
        elf = pending.pop()
        problems += portability_problems(elf)
        for name in set(needed_libraries(elf)) - SYSTEM_LIBRARIES - bundled.keys():
            bundled[name] = root.owners[root.library(name)]
            pending.append(shutil.copyfile(root.library(name), directory / name))
    if problems:
        raise Failure("\n  ".join(["the programs would not run with glibc 2.34 (see docs/decisions/release-archives.md):", *problems]))
    return bundled


def embedded_libraries(root: Sysroot) -> dict[str, Package]:
    """Returns the package of each library that is compiled or linked into the programs."""
    paths = [root.path / "usr/include" / name for name in HEADER_LIBRARIES] + [root.library(f"{name}.a") for name in STATIC_LIBRARIES]
    libraries = {path.name: root.owners[path] for path in paths}
    _, cxx = compilers(root)
    for name in ("libstdc++.a", "libgcc.a"):  # GCC links its own runtime libraries, and clang links those in the sysroot.
        path = Path(run(*cxx, f"--sysroot={root.path}", f"-print-file-name={name}").strip()).resolve()
        if path in root.owners:
            libraries[name] = root.owners[path]
        else:
            version = run(*cxx, "-dumpversion").strip()
            libraries[name] = Package("gcc", version, "gcc", version)
    return libraries


def add_documents(root: Sysroot, stage: Path, libraries: dict[str, Package]) -> None:
    documents = stage / "share/doc/tocsin"
    shutil.copytree("/usr/share/common-licenses", documents / "licenses/common-licenses")
    for package in libraries.values():
        name = "gcc-12-base" if package.name == "gcc" else package.name  # All versions of GCC's runtime have the same license.
        shutil.copyfile(root.path / "usr/share/doc" / name / "copyright", documents / "licenses" / f"{package.name}.txt")
    rows = [("FILE", "PACKAGE", "VERSION", "SOURCE-PACKAGE"),
            *((file, p.name, p.version, f"{p.source}={p.source_version}") for file, p in sorted(libraries.items()))]
    (documents / "LIBRARIES").write_text("".join("{:23} {:19} {:33} {}\n".format(*row) for row in rows))
    for name in ("LICENSE", "CHANGELOG.md", "deploy/archive-files/NOTICE"):
        shutil.copy(SOURCE / name, documents)
    for name in ("LICENSE", "NOTICE", "LIBRARIES"):
        (stage / name).symlink_to(f"share/doc/tocsin/{name}")


def add_installer(stage: Path, build_version: str) -> None:
    shutil.copy(SOURCE / "deploy/archive-files/install", stage)
    (stage / "share/tocsin/version").write_text(build_version + "\n")
    for service in ("tocsin-edge", "tocsin-global"):
        shutil.copy(SOURCE / f"deploy/debian/{service}.default", stage / "share/tocsin")


def add_sources(apt: Apt, architecture: str, packages: set[Package], cache: Path, stage: Path) -> None:
    """Collects the sources that the LGPL requires. They include tocsin's, so that a user can link it with a modified libcrypt."""
    names = sorted({f"{package.source}={package.source_version}" for package in packages if package.source not in SOURCE_NOT_REQUIRED})
    command = ["source", "--only-source", "--download-only", *names]
    libraries = empty_directory(stage / "libraries")
    cache.mkdir(exist_ok=True)
    apt.get(architecture, *command, cwd=cache)
    for name in re.findall(r"^'\S+' (\S+)", apt.get(architecture, "--print-uris", *command, cwd=libraries), re.MULTILINE):
        shutil.copy(cache / name, libraries)
    run("git", "archive", "--prefix=tocsin/", "--output", stage / "tocsin.tar.gz", "HEAD", cwd=SOURCE)


def pack(stage: Path, suffix: str) -> Path:
    """The same files always result in the same archive."""
    archive, date = stage.with_name(stage.name + suffix), run("git", "log", "-1", "--format=@%ct", cwd=SOURCE).strip()
    run("tar", "--create", "--auto-compress", "--sort=name", f"--mtime={date}", "--owner=root:0", "--group=root:0",
        "--mode=u+w,go-w,a+rX,a-s", "--file", archive, stage.name, cwd=stage.parent)
    return archive


def build_archives(output: Path, architectures: list[str]) -> None:
    version = re.findall(r"project\(tocsin VERSION ([\d.]+)", (SOURCE / "CMakeLists.txt").read_text())[0]
    commit = run("git", "log", "-1", "--abbrev=8", "--date=format-local:%Y%m%d%H%M%S", "--format=%cd.%h", cwd=SOURCE, env={"TZ": "UTC"})
    names = run("bash", "-c", ". deploy/lib/packages.sh; echo $BUILD_PACKAGES libstdc++-12-dev", cwd=SOURCE).split()
    cache = output / "cache"
    staging, apt = empty_directory(cache / "staging"), Apt(cache / "apt", architectures)
    archives = []
    packages: set[Package] = set()
    for architecture in architectures:
        print(f"Building version {version} for {architecture}. The first build takes a few minutes.", flush=True)
        root = Sysroot(apt, cache / architecture, architecture, [name for name in names if name.endswith("-dev")])
        stage = staging / f"tocsin-{version}.linux-{architecture}"
        compile_programs(root, stage)
        libraries = bundle_libraries(root, stage) | embedded_libraries(root)
        add_documents(root, stage, libraries)
        add_installer(stage, f"{version}~{commit.strip()}")
        archives.append(pack(stage, ".tar.gz"))
        packages.update(libraries.values())
    print("Collecting the sources of the LGPL libraries.", flush=True)
    stage = staging / f"tocsin-{version}.sources"
    add_sources(apt, architectures[0], packages, cache / "sources", stage)
    archives.append(pack(stage, ".tar"))

    checksums = staging / "sha256sums.txt"
    checksums.write_text("".join(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n" for path in archives))
    for path in [*archives, checksums]:
        print(path.replace(output / path.name))
    shutil.rmtree(staging)


if __name__ == "__main__":
    try:
        build_archives(Path(sys.argv[1]).resolve(), sys.argv[2:])
    except (Failure, OSError) as error:
        sys.exit(f"cannot build the archives: {error}")
