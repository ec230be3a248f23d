"""The text of docs/get-started.md, and the comparison of its printed output with real output."""
import re
from pathlib import Path

TUTORIAL = (Path(__file__).parents[3] / "docs/get-started.md").read_text()
# The parts of the output that differ on every run.
VARIABLE = [(r"\d{4}-\d\d-\d\dT[\d:.]+Z", "TIME"), (r"\d+ [A-Z][a-z]{2} \d\d:\d\d", "TIME"), (r"\?i=\w+\.[\w-]+…?", "?i=LINK"),
            (r"\b[0-9a-f]{8,24}\b", "ID")]


def normalized(text):
    for pattern, name in VARIABLE:
        text = re.sub(pattern, name, text)
    return text.strip()
