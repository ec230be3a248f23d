"""The checker must see what it is there to see: a sound history passes, each doctored one is objected to."""
import pytest
from check_people import check
from test_check_history import T, incident, page, post, rfc3339


def to(user, row, event="page"):
    row["body"]["tocsin"] |= {"target": f"{user}/push", "event": event}
    return row


def taken(at, row):
    row["timeline"].append({"at": rfc3339(T + at), "what": "step", "text": "policy default, round 1, step 1"})
    return row


def sound():
    """Bob takes over from 10 to 50. A is over, and one end is told again because of a kill; B is acknowledged."""
    rows = [post(0, ("A", "firing")), post(20, ("B", "firing")), post(30, ("A", "resolved")),
            {"kind": "override", "began": T + 10, "ended": T + 10.1, "node": "g1", "user": "bob", "lasts": 40, "status": 200},
            {"kind": "ack", "began": T + 22, "ended": T + 22.1, "incident": "ib", "status": 200, "effective": True},
            {"kind": "state", "node": "g1", "at": T + 60,
             "incidents": [taken(0.1, incident("ia", "A", "resolved", [(0.1, "opened"), (30.1, "resolved")], "resolved")),
                           taken(20.1, incident("ib", "B", "acknowledged", [(20.1, "opened")]))]}]
    pages = [to("ann", page(0.2, "ia", "A")), to("bob", page(20.2, "ib", "B")), to("ann", page(32, "ia", "A"), "resolved"),
             to("ann", page(40, "ia", "A", cause="restart"), "resolved")]
    return rows, pages


def test_a_sound_history_passes():
    faults, facts = check(*sound(), 5.0)
    assert faults == []
    assert (facts["first pages judged"], facts["overrides"], facts["ends"], facts["ends with a reason"]) == (2, 1, 2, 1)


def page_the_planned_one(rows, pages):
    to("ann", pages[1])


def page_who_has_not_taken_over_yet(rows, pages):
    to("bob", pages[0])


def page_the_wrong_person_for_a_shift_change(rows, pages):
    pages.append(to("dora", page(12, "ia", "A", step=1)))
    pages[-1]["body"]["tocsin"]["reason"] = "shift_change"


def page_after_the_ack(rows, pages):
    pages.append(to("dora", page(35, "ib", "B", step=1)))


def tell_no_end(rows, pages):
    del pages[2:]


def tell_it_twice(rows, pages):
    pages[3]["body"]["tocsin"]["possible_duplicate"] = ""


@pytest.mark.parametrize("doctor, fault", [(page_the_planned_one, "not on call"), (page_who_has_not_taken_over_yet, "not on call"),
                                           (page_the_wrong_person_for_a_shift_change, "not on call"),
                                           (page_after_the_ack, "ack forgotten"), (tell_no_end, "never told"),
                                           (tell_it_twice, "told twice")])
def test_it_sees(doctor, fault):
    rows, pages = sound()
    doctor(rows, pages)
    found = check(rows, pages, 5.0)[0]
    assert found and found[0].startswith(fault)
