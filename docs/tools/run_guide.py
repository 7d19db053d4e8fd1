#!/usr/bin/env python3
"""Runs the examples of a page of the manual, in one shell and in the working directory.

Usage: run_guide.py [--installed] PAGE. The mark of a fenced block says what happens to it:

  sh test        Each line must succeed, or end as its comment "# exit status N" says. "# exit status N if ..." also allows 0.
                 Give each command its own line, since the shell overlooks a failure before "&&".
  sh installed   The same, but only with --installed. It installs the package or needs it; scenarios/nightly/packages_test.sh runs it.
  sh file=NAME   It is saved as this file.
  text output    Its lines must be in the output of the block before it, in this order. "..." is a gap. Dates may differ,
                 and so may numbers with a dot, such as versions.
  text sample    The same, but all numbers may differ, as counts do between platforms.
"""
import argparse
import os
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

FENCED = re.compile(r"^```(.*)\n((?:.*\n)*?)```$", flags=re.MULTILINE)
MAY_DIFFER = {"text output": re.compile(r"\d+(?:\.\d+)+|\d{4}-\d\d-\d\d"), "text sample": re.compile(r"\d+")}


def with_checks(block: str) -> str:
    def checked(line: re.Match[str]) -> str:
        return f"status=0; {line[1]}|| status=$?; [[ $status == [{line[2]}{'0' * bool(line[3])}] ]]"

    return re.sub(r"(?m)^(.*)# exit status (\d)( if .*)?$", checked, block)


def missing_line(expected: str, output: str, may_differ: re.Pattern[str]) -> str:
    def normal(text: str) -> str:
        # The brackets keep "1 mistake" from being found in "11 mistakes".
        return re.sub(r"\d+", r"<\g<0>>", may_differ.sub("0", text))

    rest = normal(output)
    for line in expected.splitlines():
        for part in filter(None, normal(line).split("...")):
            _, found, rest = rest.partition(part)
            if not found:
                return line
    return ""


def failure_of(text: str, marks: list[str], outputs: Path) -> str:
    """Returns what is wrong with the first example that fails, or an empty text."""
    blocks = FENCED.findall(text)
    script = ""
    for number, (mark, block) in enumerate(blocks):
        if mark.startswith("sh file="):
            script += f"printf %s {shlex.quote(block)} >{shlex.quote(mark.partition('=')[2])}\n"
        elif mark in marks:
            output = shlex.quote(f"{outputs}/{number}")
            script += f"exec >{output} 2>&1\nSECONDS=0\n{with_checks(block)}echo $SECONDS >{output}.seconds\n"
        elif " " in mark and mark not in (*MAY_DIFFER, "sh installed"):
            return f'the mark "{mark}" is unknown'
    subprocess.run(["bash", "-eo", "pipefail", "-c", script], env=os.environ | {"NO_COLOR": "1"}, stdin=subprocess.DEVNULL, check=False)
    printed: str | None = ""  # by the last block; None if that was left out
    for number, (mark, block) in enumerate(blocks):
        if mark in marks:
            printed, seconds = (outputs / str(number)).read_text(errors="replace"), outputs / f"{number}.seconds"
            if not seconds.exists():
                return f"this has failed:\n{block}{printed}"
            print(f"{int(seconds.read_text())} s: {block.splitlines()[0]}")
        elif mark == "sh installed":
            printed = None
        elif mark in MAY_DIFFER and printed is not None and (line := missing_line(block, printed, MAY_DIFFER[mark])):
            return f'the line "{line}" is not in:\n{printed}'
    return "" if script else "the page has no example"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--installed", action="store_true")
    parser.add_argument("page", type=Path)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as outputs:
        if failure := failure_of(options.page.read_text(), ["sh test", *["sh installed"] * options.installed], Path(outputs)):
            sys.exit(f"{options.page}: {failure}")


if __name__ == "__main__":
    main()
