"""Tells which parts of a file's name change from night to night."""
from __future__ import annotations

import re
from collections.abc import Sequence

# It finds the dates of a rehearsal, which are the first two nights of night_clock.h, and temporary names.
DATED = re.compile(r"2023|23042[56]|2[56]0423|1682[34]\d{5}|Tue|Wed|April|\btmp\.\w{6}|\*")
CALENDAR = (r"(mon|tues?|wed(nes)?|thu(rs)?|fri|sat(ur)?|sun)(day)?|jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|"
            r"(sep(tem)?|octo?|nov(em)?|dec(em)?)(ber)?|day|daily|(hour|night|week|month|year)(ly)?")
CHANGING = re.compile(rf"(?i)tmp\.\w{{6,}}|(?<![a-z\d])(?=[a-f]*\d)[a-f\d]{{7,}}(?![a-z])|\d+|(?<![a-z])({CALENDAR})(?![a-z])|[][*?\\]")


def pattern_of(path: str, kept: Sequence[str] = ()) -> str:
    """Returns the path with * for all that changes. The names of databases are `kept`, since they tell the files of one night apart."""
    parts = re.split("(" + "|".join(map(re.escape, sorted(kept, key=len, reverse=True))) + ")", path) if kept else [path]
    return re.sub(r"\*(?:[-_.:T ]{,2}\*)+", "*", "".join(part if part in kept else CHANGING.sub("*", part) for part in parts))


def is_of_another_night(name: str, pattern: str) -> bool:
    """Returns whether the name has a date, and is otherwise like the one from which the pattern was made."""
    return pattern_of(name) == pattern and len(re.findall(r"\d", name)) >= 6
