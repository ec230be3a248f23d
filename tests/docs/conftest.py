"""Makes the browser driver of the system tests importable."""

import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).parents[2] / directory) for directory in ("deploy/lib", "tests/system", "tests/system/lib")]
