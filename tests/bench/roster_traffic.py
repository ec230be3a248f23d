"""Checks that rosters add at most 5% to a day's idle traffic. The arguments are the path of bench_scale and the number of sites."""
import re
import subprocess
import sys

INCREASE_MAX = 0.05


def bytes_per_day(*options: str) -> int:
    output = subprocess.check_output([sys.argv[1], "--idle", *options, sys.argv[2], "3"], text=True)
    print(output)
    return int(re.findall(r"(\d+) bytes per day", output)[0])


def main() -> None:
    increase = bytes_per_day("--rosters") / bytes_per_day() - 1
    print(f"rosters add {increase:.2%}")
    assert 0 < increase <= INCREASE_MAX


if __name__ == "__main__":
    main()
