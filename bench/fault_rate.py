#!/usr/bin/python3
"""Measures how many faults strike a backup procedure and are judged in a minute, by each of several builds in turn.

Usage: fault_rate.py [--duration=TIME] [--jobs=N] pair|RECIPE HOLDFAST... The pair is that of the manual's page on backups.
Expiries and forks of the history are not counted. The time is that of the whole command.
"""
import argparse
import json
import subprocess
import sys
import tempfile
import time
from pathlib import Path

PAIR = ["--system=postgres",
        '--save=set -o pipefail; pg_dump --clean --if-exists postgres | gzip >"$HOLDFAST_BACKUP/dump.gz"',
        '--restore=set -o pipefail; gunzip <"$HOLDFAST_BACKUP/dump.gz" | psql -q -o /dev/null -v ON_ERROR_STOP=1 postgres']
EVENTS = ("after expiry", "after a failover", "work goes on after a restore", "server returns to older files")


def measure(holdfast: Path, flags: list[str]) -> tuple[float, str]:
    """Returns the faults in a minute, and a line with all figures."""
    with tempfile.TemporaryDirectory() as folder:
        begun = time.monotonic()
        done = subprocess.run([holdfast, "run", *flags, "--seed=1", "--no-minimize", "--repeat=0", "--out=out"], cwd=folder,
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        seconds = time.monotonic() - begun
        if done.returncode not in (0, 1):
            sys.exit(done.stdout)
        campaign = json.loads(Path(folder, "out", "campaign.json").read_text())
    faults = sum(row["struck"] for row in campaign["backups"]["situations"] if row["name"] not in EVENTS)
    restores = sum(count["times"] for count in campaign["counts"] if count["name"] == "restores chaos")
    rate = 60 * faults / seconds
    return rate, f"{campaign['build']['commit']}: {faults} faults and {restores:.0f} restores in {seconds:.0f} s, {rate:.1f} a minute"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--duration", default="3m")
    parser.add_argument("--jobs", default="2")
    parser.add_argument("procedure")
    parser.add_argument("holdfast", type=Path, nargs="+")
    options = parser.parse_args()
    procedure = PAIR if options.procedure == "pair" else [f"--recipe={options.procedure}"]
    rates = []
    for holdfast in options.holdfast:
        rate, line = measure(holdfast.resolve(), [*procedure, f"--duration={options.duration}", f"--jobs={options.jobs}"])
        rates.append(rate)
        print(f"{line}, {rate / rates[0]:.1f} times the first" if rates[0] else line, flush=True)


if __name__ == "__main__":
    main()
