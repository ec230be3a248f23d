"""Chooses the seed of a test that injects random faults."""
import os
import random


def choose_seed() -> int:
    """Returns $SEED if it is set. Otherwise only the long tier draws a new seed, so that an old bug cannot fail an unrelated change."""
    if given := os.environ.get("SEED"):
        return int(given)
    return random.randrange(1 << 30) if os.environ.get("TOCSIN_LONG") == "1" else 1
