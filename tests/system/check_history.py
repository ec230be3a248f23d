#!/usr/bin/env python3
"""Decides from raw records whether alerts or pages were lost, or pages repeated.

    check_history.py HISTORY PAGES [--latency SECONDS]

HISTORY is what was done to the hierarchy, PAGES what its receiver accepted; both are lines of JSON. No counter or log of the
daemons is believed. Exit status 1 and a line for each fault; 0 if there is none.

HISTORY's rows, times in seconds since 1970:
  {"kind":"post","began":T,"ended":T,"edge":"site/node","changes":[[alertname,"firing"|"resolved"],…],"status":S}
        every attempt with its answer (0: none). One edge's posts follow each other; a change is repeated until it got 200,
        and never after that: what is lost then stays lost.
  {"kind":"kill","name":N,"tier":"edge"|"global","at":T}
  {"kind":"cut","name":N,"began":T,"ended":T}
        a link that was cut for that long, or a node that stood still
  {"kind":"ack","began":T,"ended":T,"incident":ID,"status":S,"effective":bool}
  {"kind":"state","node":N,"at":T,"incidents":[as GET /api/v1/incidents/{id} answers]}
        each global node's incidents in the end, when all was quiet
PAGES' rows: {"at":T,"path":P,"body":B,"status":S}, as the receiver answered them. What follows a page is for check_people.py.
"""
import argparse
import collections
import datetime
import json
import sys

ACK_GRACE_S = 3.0      # a page that was on its way when the ack was answered
IN_FLIGHT_S = 10.0     # a page accepted so long before a kill may be unknown to the node that sent it
LEASE_S = 30.0         # for this long after a kill, two nodes may have paging duty for one site
OF_ITSELF = "Tocsin"   # alerts that the hierarchy raises about itself


def load(path):
    with open(path, encoding="utf-8") as f:
        return [json.loads(line) for line in f if line.strip()]


def seconds(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def title_of(page):
    return page["body"]["groupLabels"].get("alertname", "")


def event_of(page):
    return page["body"]["tocsin"].get("event", "page")


def tuple_of(page):
    p = page["body"]["tocsin"]
    return (p["incident"], p["generation"], p["phase"], p["round"], p["step"], p["target"], p["reason"])


class History:
    def __init__(self, rows, pages):
        self.posts = [r for r in rows if r["kind"] == "post"]
        self.kills = [r for r in rows if r["kind"] == "kill"]
        self.cuts = [r for r in rows if r["kind"] == "cut"]
        self.acks = [r for r in rows if r["kind"] == "ack"]
        self.states = {r["node"]: r for r in rows if r["kind"] == "state"}
        accepted = sorted((p for p in pages if "tocsin" in p["body"] and 200 <= p["status"] < 300), key=lambda p: p["at"])
        self.pages = [p for p in accepted if event_of(p) == "page"]
        self.ends = [p for p in accepted if event_of(p) == "resolved"]

    def last_words(self):
        """(alert, edge) -> the change that was answered 200 last."""
        last = {}
        for p in self.posts:
            if p["status"] == 200:
                for alert, state in p["changes"]:
                    last[alert, p["edge"]] = state
        return last

    def spans(self):
        """alert -> [(from, to)]: times in which some edge had promised that it fires, and none had been told otherwise."""
        moments = collections.defaultdict(list)
        for p in self.posts:
            for alert, state in p["changes"]:
                if state == "firing" and p["status"] == 200:
                    moments[alert].append((p["ended"], p["edge"], True))
                if state == "resolved":
                    moments[alert].append((p["began"], p["edge"], False))
        end = max([s["at"] for s in self.states.values()], default=0)
        result = {}
        for alert, rows in moments.items():
            firing, result[alert], since = set(), [], None
            for at, edge, on in sorted(rows):
                (firing.add if on else firing.discard)(edge)
                if firing and since is None:
                    since = at
                elif not firing and since is not None:
                    result[alert].append((since, at))
                    since = None
            if since is not None:
                result[alert].append((since, end))
        return result


def state_faults(last_words, node, incidents):
    """What this node shows against what the edges promised."""
    faults, shown = [], {}
    for i in incidents:
        for m in i["members"] if i["state"] != "resolved" else []:
            if m["state"] != "resolved" and m["holds_open"]:
                shown.setdefault((m["labels"]["alertname"], f"{m['site']}/{m['node']}"), m["state"])
    for (alert, edge), state in sorted(last_words.items()):
        here = shown.get((alert, edge))
        if state == "firing" and here is None:
            faults.append(f"lost at {node}: {alert} of {edge} was answered 200 as firing and is not open")
        if state == "resolved" and here is not None:
            faults.append(f"lost at {node}: {alert} of {edge} was answered 200 as resolved and is {here}")
    # An edge may report a copy of an alert for as long as that alert fires at another edge of its site.
    fires = {(alert, edge.split("/")[0]) for (alert, edge), state in last_words.items() if state == "firing"}
    faults += [f"ghost at {node}: {alert} of {edge} never fired"
               for alert, edge in sorted(shown) if (alert, edge) not in last_words and not alert.startswith(OF_ITSELF)
               and (alert, edge.split("/")[0]) not in fires]
    return faults


def periods(incident, end):
    """[(from, to)] in which the incident was open here, by its timeline."""
    result, since = [], None
    for entry in incident["timeline"]:
        if entry["what"] in ("opened", "reopened"):
            since = seconds(entry["at"])
        elif entry["what"] in ("resolved", "superseded") and since is not None:
            result.append((since, seconds(entry["at"])))
            since = None
    return result + ([(since, end)] if since is not None else [])


def cut_off(h, node, begin, end):
    """How long of that time the node stood still, or one of its links was cut."""
    return sum(max(0, min(end, c["ended"]) - max(begin, c["began"])) for c in h.cuts if c["name"].split(">")[-1] == node)


def paging_faults(h, latency):
    """Whatever was open for the latency has been paged, and what fired for twice that, while the node could hear, was open."""
    faults, first_page = [], {}
    for p in h.pages:
        first_page.setdefault(p["body"]["tocsin"]["incident"], p["at"])
    for node, state in sorted(h.states.items()):
        by_title = collections.defaultdict(list)
        for i in state["incidents"]:
            by_title[i["title"]].append(i)
            faults += [f"lost page: {i['title']}, incident {i['id']}, was open for {end - begin:.1f} s at {node} unpaged"
                       for begin, end in periods(i, state["at"])
                       if end - begin >= latency and first_page.get(i["id"], end + 1) > end]
        for alert, spans in sorted(h.spans().items()):
            for begin, end in spans:
                overlaps = [min(end, b) - max(begin, a) for i in by_title[alert] for a, b in periods(i, state["at"])]
                if end - begin - cut_off(h, node, begin, end) >= 2 * latency and max(overlaps, default=0) < latency:
                    faults.append(f"lost incident: {alert} fired for {end - begin:.1f} s and {node} has no incident of that time")
    return faults


def explains(h, first, second):
    """Whether something happened for which a page may come a second time: the node was killed before it can have noted the
    first one, or was cut off before the other one can have heard of it."""
    return (any(first - 1 <= k["at"] <= min(first + IN_FLIGHT_S, second) for k in h.kills) or
            any(c["began"] <= second and c["ended"] >= first - 1 for c in h.cuts))


def node_of(page):
    return page["body"]["externalURL"]


def shared_duty(h, first, second):
    """Returns whether two nodes paged within a lease of a kill, after which a site's edges can each grant duty to another node (I5)."""
    return (second["body"]["tocsin"]["possible_duplicate"] == "dc_split" and node_of(first) != node_of(second) and
            any(second["at"] - LEASE_S <= k["at"] <= second["at"] for k in h.kills))


def is_about_other_alerts(first, second):
    """Returns whether the second page is a separate message for firings that the first did not name (M2, unnamed firings in a run)."""
    if first["body"]["tocsin"]["dedup_key"] == second["body"]["tocsin"]["dedup_key"]:
        return False
    named = [alert["labels"] for alert in first["body"]["alerts"]]
    return bool(second["body"]["alerts"]) and all(alert["labels"] not in named for alert in second["body"]["alerts"])


def repeat_faults(h):
    """A page comes twice only with a mark, and only for a reason."""
    faults, seen, repeated = [], collections.defaultdict(list), 0
    for p in h.pages:
        before = [earlier for earlier in seen[tuple_of(p)] if not is_about_other_alerts(earlier, p)]
        if before:
            repeated += 1
            cause = p["body"]["tocsin"]["possible_duplicate"]
            pair = f"{title_of(p)} {tuple_of(p)}, {p['at'] - before[-1]['at']:.1f} s apart, from {node_of(before[-1])} and {node_of(p)}"
            if not cause:
                faults.append(f"repeated without a mark: {pair}")
            elif not explains(h, before[-1]["at"], p["at"]) and not shared_duty(h, before[-1], p):
                faults.append(f"repeated ({cause}) though no node was killed or cut off: {pair}")
        seen[tuple_of(p)].append(p)
    return faults, repeated


def ack_faults(h):
    faults = []
    for a in h.acks:
        if a["status"] not in (200, 202):
            continue
        late = [p for p in h.pages if a["status"] == 200 and p["body"]["tocsin"]["incident"] == a["incident"] and
                p["at"] > a["ended"] + ACK_GRACE_S]
        faults += [f"ack forgotten: {title_of(p)} {tuple_of(p)} came {p['at'] - a['ended']:.1f} s after the ack" for p in late]
        for node, state in sorted(h.states.items()):
            faults += [f"ack forgotten: incident {i['id']} is {i['state']} at {node}" for i in state["incidents"]
                       if i["id"] == a["incident"] and i["state"] not in ("acknowledged", "resolved")]
    return faults


def page_of_nothing(h):
    began = {}
    for p in h.posts:
        for alert, state in p["changes"]:
            if state == "firing":
                began[alert] = min(p["began"], began.get(alert, p["began"]))
    return [f"a page for what had not fired: {title_of(p)} {tuple_of(p)}" for p in h.pages
            if not title_of(p).startswith(OF_ITSELF) and p["at"] < began.get(title_of(p), float("inf"))]


def check(rows, pages, latency=10.0):
    """(faults, facts)"""
    h = History(rows, pages)
    faults = []
    if not h.states:
        faults.append("the history has no state of any global node")
    last = h.last_words()
    for node, state in sorted(h.states.items()):
        faults += state_faults(last, node, state["incidents"])
    faults += paging_faults(h, latency)
    repeats, repeated = repeat_faults(h)
    faults += repeats + ack_faults(h) + page_of_nothing(h)
    facts = {"posts": len(h.posts), "answered 200": sum(p["status"] == 200 for p in h.posts),
             "changes": sum(len(p["changes"]) for p in h.posts if p["status"] == 200),
             "pages": len(h.pages), "marked repeats": repeated, "acks": sum(a["status"] == 200 for a in h.acks),
             "kills of edges": sum(k["tier"] == "edge" for k in h.kills),
             "kills of globals": sum(k["tier"] == "global" for k in h.kills), "cuts": len(h.cuts)}
    return faults, facts


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("history")
    parser.add_argument("pages")
    parser.add_argument("--latency", type=float, default=10.0, help="a page is due so many seconds after an incident opened")
    args = parser.parse_args()
    faults, facts = check(load(args.history), load(args.pages), args.latency)
    print(", ".join(f"{v} {k}" for k, v in facts.items()))
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
