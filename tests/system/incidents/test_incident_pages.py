"""`tocsinctl incidents pages`: all nodes are asked, as the last pages may not have come to each."""
import datetime
import os
import subprocess

from test_tocsinctl import Stub

PATH = "/api/v1/incidents"


def row(minutes, what, who, text):
    at = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=minutes)
    return {"at": at.strftime("%Y-%m-%dT%H:%M:%S.000Z"), "what": what, "who": who, "text": text}


def test_every_node_is_asked():
    nodes = {"g1": Stub(), "g2": Stub()}
    shared = row(12, "paged", "first", "step") | {"node": "g1"}
    timelines = {"g1": [shared, row(9, "paged", "pager", "step"), row(2, "acknowledged", "ann", "on it")],
                 "g2": [shared, row(5, "paged", "lead", "step"), row(1, "acknowledged", "ann", "on it")]}
    listed = {"incidents": [{"id": "a"}, {"id": "b"}], "globals": [{"name": name, "url": stub.url} for name, stub in nodes.items()]}
    for name, stub in nodes.items():
        stub.answers["GET", PATH + "?limit=10000"] = (200, listed | {"node": name})
        stub.answers["GET", PATH + "/a"] = (200, {"id": "a", "title": "DiskFull", "timeline": timelines[name]})
        stub.answers["GET", PATH + "/b"] = (200, {"id": "b", "title": "NodeDown", "timeline": [shared]})  # at the same moment

    def ask(name):
        r = subprocess.run([os.environ["TOCSINCTL"], "incidents", "pages", "--global.url", nodes[name].url], capture_output=True, text=True,
                           timeout=60, check=False, env={"PATH": os.environ["PATH"], "HOME": "/nonexistent"})
        return r.returncode, [line.split()[1:3] for line in r.stdout.splitlines()[1:]], r.stderr

    everybody = [["paged", "first"], ["paged", "first"], ["paged", "pager"], ["paged", "lead"], ["acknowledged", "ann"]]
    try:
        assert ask("g1") == (0, everybody, "")
        assert ask("g2") == (0, everybody, "")
        nodes["g2"].answers.clear()
        status, rows, told = ask("g1")
        assert (status, rows) == (1, [*everybody[:3], everybody[4]])
        assert "pages sent by global node g2 may be missing" in told
        nodes["g1"].answers["GET", PATH + "/a"] = nodes["g1"].answers["GET", PATH + "/b"] = (200, {"id": "a"})
        assert subprocess.run([os.environ["TOCSINCTL"], "incidents", "pages", "--global.url", nodes["g1"].url], capture_output=True,
                              text=True, timeout=60, check=False).stdout == "no pages were found, but the results may be incomplete\n"
    finally:
        for stub in nodes.values():
            stub.close()
