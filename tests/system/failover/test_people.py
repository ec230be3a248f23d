"""Two global nodes page people while they are killed and cut off, under load: whoever is on call is paged, nobody after an ack, and
each hears of the end once, or again with the reason. TOCSIN_LONG=1: 200 faults instead of 10. SEED=N picks the same ones again."""
import os
import time

from people_run import PeopleRun
from seeds import choose_seed

FAULTS = 200 if os.environ.get("TOCSIN_LONG") == "1" else 10


def test_kills_and_cuts_page_the_right_people_once(tmp_path):
    with PeopleRun(tmp_path, os.environ["PROGRAMS"], choose_seed()) as run:
        run.start()
        began = time.monotonic()
        for number in range(FAULTS):
            run.fail_once()
            if number % 3 == 2:
                run.ack_one()
        print(f"{FAULTS} kills and cuts in {time.monotonic() - began:.0f} s", flush=True)
        run.settle()
    faults, facts = run.check()
    people_faults, people = run.check_people()
    assert run.log_faults() == []
    assert people_faults == []
    assert faults == []
    assert facts["pages"] > 0 and facts["acks"] > 0 and people["ends"] > 0 and people["pages to others than planned"] > 0
