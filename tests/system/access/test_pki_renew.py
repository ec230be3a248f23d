"""tocsinctl pki renew, as a timer runs it."""

import os
import shutil
import subprocess
from typing import Any


def run(*args: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([os.environ["TOCSINCTL"], *args], capture_output=True, text=True, timeout=60, check=False)


def test_what_ends_soon_is_renewed_and_brought_to_its_node(tmp_path: Any) -> None:
    pki, log = ["--dir", str(tmp_path / "pki")], tmp_path / "log"

    def renew(command: str, *more: str) -> subprocess.CompletedProcess[str]:
        return run("pki", "renew", *more, *pki, "--push-command", command)

    run("pki", "init", *pki, "--crl-days", "10")
    run("pki", "issue", "site", "fra1/e1", *pki, "--days", "10", "--out", str(tmp_path / "edge"))
    run("pki", "issue", "global", "g1", *pki, "--days", "39", "--dns", "localhost", "--ip=::1")
    run("pki", "issue", "site", "fra1/e2", *pki)
    run("pki", "issue", "site", "ams1/e1", *pki, "--days", "5")
    run("pki", "revoke", "ams1/e1", *pki, "--crl-days", "10")
    run("pki", "issue", "user", "ann", *pki, "--days", "5")
    before = {name: (tmp_path / name).read_text() for name in ("edge.pem", "pki/global.g1.pem", "pki/site.fra1.edge.e2.pem", "pki/ca.crl")}

    r = renew("exit 3", "--all")
    assert r.returncode == 1
    assert "fra1/e1: the push command failed with status 3, so the node may still have its old files; the next run will try" in r.stderr
    assert [name for name, text in before.items() if (tmp_path / name).read_text() != text] == [
        "edge.pem",
        "pki/global.g1.pem",
        "pki/ca.crl",
    ]
    names = subprocess.run(
        ["openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", tmp_path / "pki/global.g1.pem"],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    assert "URI:spiffe://example.org/global/g1, DNS:localhost, IP Address:0:0:0:0:0:0:0:1" in names

    r = renew(
        f'openssl x509 -checkend 7000000 -noout -in "$TOCSIN_CERT" && cat "$TOCSIN_KEY" "$TOCSIN_CA" "$TOCSIN_CRL" >/dev/null && '
        f'echo "$1 $TOCSIN_SITE $TOCSIN_NODE" >>{log}',
        "--all",
    )
    assert r.returncode == 0, r.stderr
    assert sorted(log.read_text().splitlines()) == ["fra1/e1 fra1 e1", "fra1/e2 fra1 e2", "g1  g1"]  # e2 for the revocation list
    r = renew("exit 3", "--all")
    assert r.returncode == 0
    assert r.stdout == "nothing to renew: the node certificates and the revocation list are valid for more than 40 days\n"
    assert "more than 30 days" in renew("exit 3", "--all", "--days=35").stdout
    assert run("pki", "renew", "user/ann", *pki).returncode == 0
    (tmp_path / "edge.pem").unlink()
    r = run("pki", "renew", "fra1/e1", "fra1/e2", *pki)
    assert r.returncode == 1 and f"fra1/e1: cannot renew {tmp_path}/edge.pem, which expires 2" in r.stderr and "fra1/e2  " in r.stdout
    for args, mistake in (
        (["--all", "g1"], "specify either certificate names or --all"),
        ([], "specify either certificate names or --all"),
        (["ams1/e1"], "does not exist or has been revoked"),
        (["--all", "--days", "20"], "every run would renew all certificates"),
        (["--all", "--within", "x"], "expected a number of days"),
    ):
        r = run("pki", "renew", *args, *pki)
        assert r.returncode == 1 and mistake in r.stderr, (args, r)


def test_a_folder_may_be_named_from_anywhere_and_move(tmp_path: Any, monkeypatch: Any) -> None:
    for side in ("a", "b"):
        (tmp_path / side).mkdir()
        monkeypatch.chdir(tmp_path / side)
        run("pki", "init")
        run("pki", "issue", "site", "fra1/e1")
    other = (tmp_path / "b/pki/site.fra1.edge.e1.pem").read_text()
    r = run("pki", "renew", "fra1/e1", "--dir", "../a/pki")  # beside another one of the same name
    assert (r.returncode, r.stdout.split()[1]) == (0, "../a/pki/site.fra1.edge.e1.pem"), r
    assert (tmp_path / "b/pki/site.fra1.edge.e1.pem").read_text() == other
    shutil.move(tmp_path / "a/pki", tmp_path / "moved")
    for folder in ("../moved", str(tmp_path / "moved")):
        r = run("pki", "renew", "fra1/e1", "--dir", folder)
        lines = r.stdout.splitlines()
        assert r.returncode == 0 and len(lines) == 1, r  # once, whatever the folder was called before
        assert lines[0].startswith(f"fra1/e1  {folder}/site.fra1.edge.e1.pem  renewed, expires"), r
