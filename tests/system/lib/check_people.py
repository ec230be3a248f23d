#!/usr/bin/env python3
"""Decides from raw records whether the right people were paged, were left alone after an ack, and heard of the end once.

    check_people.py HISTORY PAGES [--known SECONDS]

The files are those of check_history.py. HISTORY has more rows, and its times are seconds since 1970, too:
  {"kind":"override","began":T,"ended":T,"node":N,"user":U,"lasts":SECONDS,"status":S}
        U takes over from PLANNED; of two none overlaps the other
When a step was taken the timelines of the global nodes say; whom it paged, and when, the receiver's records.
"""
import argparse
import collections
import os
import sys

sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

from check_history import ACK_GRACE_S, History, load, seconds, title_of

PLANNED = "ann"   # is on call when nobody has taken over
CLOCK_S = 0.5
UNREAD_S = 30     # a busy node may read so late what whoever sent it no longer waits for
FIRST = "step 1"  # of the policy, as a timeline names it: the one that pages whoever is on call


def user_of(page):
    return page["body"]["tocsin"]["target"].split("/")[0]


def incident_of(page):
    return page["body"]["tocsin"]["incident"]


def may_be_found(overrides, user, at, known):
    """Whether a step that was taken then could find this person: an override counts for certain once all nodes must have it."""
    certain = False
    for o in overrides:
        refused = 400 <= o["status"] < 500
        read = o["ended"] + (0 if o["status"] else UNREAD_S)
        if not refused and user == o["user"] and o["began"] - CLOCK_S <= at <= read + o["lasts"] + CLOCK_S:
            return True
        certain |= o["status"] == 200 and o["ended"] + known <= at <= o["began"] + o["lasts"] - CLOCK_S
    return user == PLANNED and not certain


def steps_taken(h):
    """incident -> when its first step was taken, by any node."""
    taken = collections.defaultdict(list)
    for state in h.states.values():
        for i in state["incidents"]:
            taken[i["id"]] += [seconds(e["at"]) for e in i["timeline"] if e["what"] == "step" and e["text"].endswith(FIRST)]
    return taken


def shift_faults(h, overrides, known):
    """Nobody is paged by a step that was taken while somebody else was on call. Of some steps a killed node has lost the time."""
    faults, judged, taken = [], 0, steps_taken(h)
    for p in h.pages:
        times = [t for t in taken[incident_of(p)] if t <= p["at"] + CLOCK_S]
        is_shift_change = p["body"]["tocsin"]["reason"].startswith("shift_change")
        if (p["body"]["tocsin"]["step"] != 0 and not is_shift_change) or not times:
            continue
        if is_shift_change:  # The person must have come on call between the step and the page.
            changes = [t for o in overrides for t in (o["began"], o["began"] + o["lasts"])]
            times = [t for t in changes if min(times) - known <= t <= p["at"]] + [p["at"]]
        judged += 1
        if not any(may_be_found(overrides, user_of(p), t, known) for t in times):
            faults.append(f"not on call: {user_of(p)} was paged for {title_of(p)}, {incident_of(p)}, at {p['at']:.1f}, "
                          f"by a step of {times[-1]:.1f}")
    return faults, judged


def ack_faults(h):
    """After an ack nobody is paged before the alert has ended."""
    faults, ends = [], collections.defaultdict(list)
    for post in h.posts:
        for alert, state in post["changes"]:
            if state == "resolved":
                ends[alert].append(post["began"])
    for a in h.acks:
        for p in h.pages if a["status"] == 200 else ():
            if (incident_of(p) == a["incident"] and p["at"] > a["ended"] + ACK_GRACE_S and
                    not any(a["began"] - ACK_GRACE_S <= t <= p["at"] for t in ends[title_of(p)])):
                faults.append(f"ack forgotten: {user_of(p)} was paged for {title_of(p)}, {a['incident']}, "
                              f"{p['at'] - a['ended']:.1f} s after the ack")
    return faults


def end_faults(h):
    """Who was paged for what is over has heard so: once, and again only with a reason."""
    faults, told, names = [], {}, {}
    for p in sorted([*h.pages, *h.ends], key=lambda p: p["at"]):
        key, end = (incident_of(p), user_of(p)), p["body"]["tocsin"].get("event") == "resolved"
        names[key] = title_of(p)
        if end and told.get(key) and not p["body"]["tocsin"]["possible_duplicate"]:
            faults.append(f"told twice: {key[1]} of the end of {names[key]}, {key[0]}, at {p['at']:.1f}, without a reason")
        told[key] = end
    over = [{i["id"] for i in s["incidents"] if i["state"] == "resolved"} for s in h.states.values()]
    final = set.intersection(*over) if over else set()
    faults += [f"never told: {user} of the end of {names[incident, user]}, {incident}"
               for (incident, user), heard in sorted(told.items()) if incident in final and not heard]
    return faults


def check(rows, pages, known=60.0):
    """(faults, facts)"""
    h = History(rows, pages)
    overrides = [r for r in rows if r["kind"] == "override"]
    shifts, judged = shift_faults(h, overrides, known)
    facts = {"first pages judged": judged, "overrides": sum(o["status"] == 200 for o in overrides),
             "pages to others than planned": sum(p["body"]["tocsin"]["step"] == 0 and user_of(p) != PLANNED for p in h.pages),
             "ends": len(h.ends), "ends with a reason": sum(bool(p["body"]["tocsin"]["possible_duplicate"]) for p in h.ends)}
    return shifts + ack_faults(h) + end_faults(h), facts


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("history")
    parser.add_argument("pages")
    parser.add_argument("--known", type=float, default=60.0, help="all global nodes have an override after so many seconds")
    args = parser.parse_args()
    faults, facts = check(load(args.history), load(args.pages), args.known)
    print(", ".join(f"{v} {k}" for k, v in facts.items()))
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
