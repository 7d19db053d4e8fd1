#!/usr/bin/env python3
"""Copies C++ sources and puts every small change that it can make to them behind a switch of switches.h.

usage: sites.py ROOT OUT FILE...

The copies keep their paths below ROOT and their line numbers. OUT/sites.json lists the sites in the order of their
numbers. A change negates a condition, ignores a status that is not ok, or leaves out a call. Probes, assertions and the
branches of planted bugs are not changed.
"""

import dataclasses
import json
import pathlib
import re
import sys
from typing import Iterator

COMMENT_OR_LITERAL = re.compile(r"//[^\n]*|/\*.*?\*/|\"(?:\\.|[^\"\\])*\"|(?<!\w)'(?:\\.|[^'\\])+'", re.S)
FAILED_STATUS = re.compile(r"![\w.>()-]+(?:\.|->)ok\(\)")
DECLARATION = re.compile(r"[\w:<>*& ]+[ *&]\w+ =\s")
PLANTED_BUG = re.compile(r"(?<![!\w.>)])[\w.>()-]*has\(Bug::")
CALL = re.compile(r"(?:\(\))?[\w:]*(?:\(\)|\[\]|\.\w+|->\w+)*\(\);")
STATEMENT_BEGIN = re.compile(r"(?:[;{}]|\belse\b|\))\s+(?=[\w(])")
UNCHANGED = re.compile(r"SUT_CHECK|static_assert|[\w.>-]*(?:Hit\w*|reserve|IgnoreError)\(")


@dataclasses.dataclass(frozen=True)
class Site:
    kind: str  # "negate", "ignore" or "drop"
    begin: int  # These are the offsets of the condition or the call.
    end: int


def blanked(source: str) -> str:
    """Returns the source with spaces in the place of comments and literals."""
    return COMMENT_OR_LITERAL.sub(lambda match: " " * len(match[0]), source)


def outermost(code: str, begin: int) -> Iterator[int]:
    """Yields the offsets from `begin` on that lie in no further brackets, up to the bracket that closes `begin`."""
    depth = 0
    for offset in range(begin, len(code)):
        depth -= code[offset] in ")]}"
        if depth <= 0:
            yield offset
        if depth < 0:
            return
        depth += code[offset] in "([{"


def statement_end(code: str, begin: int) -> int:
    return next((offset for offset in outermost(code, begin) if code[offset] in ";}"), len(code) - 1) + 1


def conditions(code: str) -> Iterator[tuple[int, int]]:
    """Yields where the condition of each `if` begins and ends, without a statement that comes before it."""
    for match in re.finditer(r"\bif \(", code):
        *inside, end = outermost(code, match.end())
        begin = max((offset + 1 for offset in inside if code[offset] == ";"), default=match.end())
        yield end - len(code[begin:end].lstrip()), end


def calls(code: str) -> Iterator[Site]:
    headers = {offset for match in re.finditer(r"\b(?:for|if) \(", code) for offset in outermost(code, match.end())}
    for match in STATEMENT_BEGIN.finditer(code):
        end = statement_end(code, match.end())
        outline = "".join(code[offset] for offset in outermost(code[:end], match.end()))
        if match.end() not in headers and CALL.fullmatch(outline) and not UNCHANGED.match(code, match.end()):
            yield Site("drop", match.end(), end)


def sites_of(source: str) -> list[Site]:
    code = blanked(source)
    sites = list(calls(code))
    spared = []
    for begin, end in conditions(code):
        condition, body = code[begin:end], code[end + 1:statement_end(code, end + 1)].lstrip()
        if PLANTED_BUG.match(condition):
            spared.append(range(begin, statement_end(code, end + 1)))
        if "Bug::" not in condition and not DECLARATION.match(condition) and not UNCHANGED.match(body):
            sites.append(Site("ignore" if FAILED_STATUS.fullmatch(condition) else "negate", begin, end))
    return sorted((site for site in sites if not any(site.begin in span for span in spared)), key=lambda site: site.begin)


def switched(source: str, sites: list[Site], first: int) -> str:
    """Returns the source with the switches of the sites, whose numbers begin with `first`."""
    insertions = []
    for number, site in enumerate(sites, first):
        if site.kind == "drop":
            insertions.append((site.begin, f"if (holdfast::mutants::IsOn({number})) {{}} else "))
        else:
            function = "Negated" if site.kind == "negate" else "Unchecked"
            insertions += [(site.begin, f"holdfast::mutants::{function}({number}, static_cast<bool>("), (site.end, "))")]
    for offset, text in sorted(insertions, reverse=True):
        source = source[:offset] + text + source[offset:]
    return source


def shown(source: str, site: Site) -> str:
    """Returns the changed code in one line. A condition comes with the statement before it, which tells what has failed."""
    begin = site.begin if site.kind == "drop" else source.rindex("if (", 0, site.begin) + len("if (")
    return " ".join(source[begin:site.end].split()).removeprefix("const ").removeprefix("absl::Status ")


def main(root: pathlib.Path, out: pathlib.Path, files: list[pathlib.Path]) -> None:
    listed: list[dict[str, object]] = []
    for file in files:
        source, name = file.read_text(), file.relative_to(root)
        sites = sites_of(source)
        (out / name).parent.mkdir(parents=True, exist_ok=True)
        (out / name).write_text(f'#include "scenarios/mutants/switches.h"\n#line 1 "{name}"\n' +
                                switched(source, sites, len(listed)))
        listed += [{"file": str(name), "line": source.count("\n", 0, site.begin) + 1, "kind": site.kind,
                    "code": shown(source, site)} for site in sites]
    (out / "sites.json").write_text(json.dumps(listed, indent=1))


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2]), [pathlib.Path(file) for file in sys.argv[3:]])
