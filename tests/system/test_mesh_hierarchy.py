"""Two global nodes and a site of three edges in one cluster: nodes are killed and stand still, links to the global tier are cut,
all at random and under load. Every incident is paged, an acked one never again, and a page comes twice only with a mark and for
a reason. TOCSIN_LONG=1: 100 faults of each kind. SEED=N picks the same ones again."""
import os

from kill_run import GLOBALS, KillRun
from seeds import choose_seed

FAULTS = 100 if os.environ.get("TOCSIN_LONG") == "1" else 2
SITE = "fra1"
SHORT_S, LONG_S = (0.2, 6), (32, 40)  # the second outlasts a lease, so that the other node pages
LONG_CUTS = max(1, FAULTS // 12)


def cut(run, number):
    links = [f"{SITE}>{node}" for node in GLOBALS]
    if number < LONG_CUTS:
        run.cut_links([f"{SITE}>{run.cluster.duty_holder(SITE) or GLOBALS[0]}"], run.random.uniform(*LONG_S))
    else:
        run.cut_links(run.random.choice([links, links[:1], links[1:]]), run.random.uniform(*SHORT_S))


def kill(run, _number):
    name = run.random.choice([*run.edges, *GLOBALS])
    run.record.wait_posts(run.record.posts + run.random.randint(1, 50), 20)
    run.kill(name)
    run.start_again(name)


def stand_still(run, _number):
    run.pause(run.random.choice([*run.edges, *GLOBALS]), run.random.uniform(*SHORT_S))


def test_kills_and_cuts_lose_and_repeat_nothing(tmp_path):
    with KillRun(tmp_path, os.environ["PROGRAMS"], choose_seed(), sites={SITE: ["e1", "e2", "e3"]}, mesh=True) as run:
        run.start()
        faults = [(f, i) for f in (kill, cut, stand_still) for i in range(FAULTS)]
        run.random.shuffle(faults)
        for number, (fault, i) in enumerate(faults):
            fault(run, i)
            if number % 3 == 2:
                run.ack_one()
        run.settle()
    found, facts = run.check()
    assert run.log_faults() == []
    assert found == []
    assert facts["pages"] > 0 and facts["acks"] > 0 and facts["cuts"] >= 2 * FAULTS
