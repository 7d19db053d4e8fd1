#!/usr/bin/env python3
"""The manual's links lead somewhere, its commands have the flags that it shows, and its examples run.

usage: guides_test.py HOLDFAST SUT_TOOLS [TEST...]. run_guide.py says how examples are marked.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import run_guide
from command_help import commands
from run_guide import FENCED

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "scenarios/backups"))
from verdicts import DISK, NETWORK, SANDBOX, need_abilities, need_system, status_of  # noqa: E402

HOLDFAST, SUT_TOOLS = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(2))
FOLDERS = ["bench", "docs", "faults", "harness", "reports", "scenarios", "sut"]
PAGES = sorted([*ROOT.glob("*.md"), *(page for folder in FOLDERS for page in (ROOT / folder).rglob("*.md"))])
SYSTEMS = {ROOT / "README.md": "postgres", ROOT / "docs/backups.md": "postgres", ROOT / "docs/try.md": "sqlite",
           ROOT / "docs/recipes.md": "sqlite"}
TUTORIAL = ROOT / "docs/cluster.md"
# The tutorial has fixed ports, and its servers must end with it even if it fails.
ISOLATED = ["unshare", "--map-root-user", "--net", "--pid", "--kill-child", "--mount-proc",
            "sh", "-ec", 'PATH=$PATH:/usr/sbin ip link set lo up; "$@"; exit', "sh"]
FLAGS = {command.words: {entry.name for entries in command.groups.values() for entry in entries}
         for command in commands(str(HOLDFAST))}


def anchors(page: pathlib.Path) -> set[str]:
    """Returns the anchors that GitHub gives to the headings."""
    headings = re.findall(r"^#+ (.*)", FENCED.sub("", page.read_text()), flags=re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(page: pathlib.Path) -> list[tuple[pathlib.Path, str]]:
    """Returns the file and the anchor of each link within the repository."""
    text = re.sub(r"`[^`\n]*`", "", FENCED.sub("", page.read_text()))
    targets = [target.partition("#") for target in re.findall(r"\]\((?!https?:)([^)\s]+)\)", text)]
    return [((page.parent / file).resolve() if file else page, anchor) for file, _, anchor in targets]


def broken_links(page: pathlib.Path) -> list[str]:
    return [f"{file}#{anchor}" for file, anchor in links(page)
            if not file.exists() or (anchor and anchor not in anchors(file))]


def unknown_words(text: str) -> list[str]:
    """Returns the commands and flags that `holdfast` lacks, of those that the text calls in code."""
    unknown = []
    calls = re.finditer(r"(?:^ *|`|[|$] )(?:(?:\./dev )?holdfast |\./dev (?=run))([a-z][^`#|\n]*)", text, flags=re.M)
    for call in calls:
        words = re.sub(r"'[^']*('|$)|\"[^\"]*(\"|$)", "", call[1]).split()
        command = tuple(words[:2]) if tuple(words[:2]) in FLAGS else tuple(words[:1])
        if command not in FLAGS:
            unknown.append(words[0])
            continue
        used = [word.partition("=")[0] for word in words if word.startswith("--")]
        unknown += [f"{' '.join(command)} {flag}" for flag in used if flag not in FLAGS[command]]
    return unknown


def failed_example(page: pathlib.Path, *launcher: str) -> str:
    """Runs the examples of a page in an empty home, and returns what is wrong, or an empty text."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        environment = {**os.environ, "PATH": f"{HOLDFAST.parent}:{SUT_TOOLS}:{os.environ['PATH']}", "HOME": folder}
        ended = subprocess.run([*launcher, sys.executable, run_guide.__file__, str(page)], cwd=folder, env=environment,
                               text=True, stderr=subprocess.PIPE, check=False)
    return f"exit status {ended.returncode}: {ended.stderr}" if ended.returncode else ""


class WithServers(unittest.TestCase):
    def test_the_guides_to_backups(self) -> None:
        need_abilities(str(HOLDFAST), SANDBOX, NETWORK, DISK, "holdfast try")
        for page, system in SYSTEMS.items():
            with self.subTest(page=page.name):
                need_system(str(HOLDFAST), system)
                if failure := failed_example(page):
                    self.fail(failure)

    def test_the_tutorial_of_the_cluster(self) -> None:
        need_abilities(str(HOLDFAST), SANDBOX, NETWORK)
        if failure := failed_example(TUTORIAL, *ISOLATED):
            self.fail(failure)


class GuidesTest(unittest.TestCase):
    maxDiff = None

    def test_links_lead_somewhere(self) -> None:
        self.assertEqual([(str(page), link) for page in PAGES for link in broken_links(page)], [])

    def test_the_readme_leads_to_every_page_of_the_manual(self) -> None:
        reached = [ROOT / "README.md"]
        for page in reached:
            reached += {file for file, _ in links(page) if file in PAGES and file not in reached}
        self.assertEqual([page for page in ROOT.glob("docs/**/*.md") if page not in reached], [])

    def test_commands_and_flags_exist(self) -> None:
        self.assertEqual([(str(page), word) for page in PAGES for word in unknown_words(page.read_text())], [])

    def test_examples_run(self) -> None:
        guides = [page for page in PAGES if "```sh test" in page.read_text() and page not in (*SYSTEMS, TUTORIAL)]
        self.assertIn(ROOT / "docs/getting-started.md", guides)
        for page in guides:
            with self.subTest(page=page.name):
                failure = failed_example(page)
                self.assertFalse(failure, failure)

    def test_mistakes_are_noticed(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            page = pathlib.Path(folder) / "page.md"
            page.write_text("# A `b`?\n[right](#a-b), [wrong](#c), [wrong](other.md)\n")
            self.assertEqual(len(broken_links(page)), 2)
        self.assertEqual(unknown_words("`holdfast walk`\n    ./dev run --seed=1 --sed=1"), ["walk", "run --sed"])

    def test_wrong_examples_are_noticed(self) -> None:
        page = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "page.md"
        printing = "echo a 12 of 15.18; echo b\n```\n```text "
        right = [printing + "output\na 12 of 17.6\n...\nb", printing + "sample\na 3 of", "true  # exit status 1 if slow",
                 "true\n```\n```sh installed\necho c\n```\n```text output\nc"]
        wrong = [*(printing + "output\n" + text for text in ("c", "b\na", "a 3", "a 1", "2 of")), printing + "sample\nc",
                 printing + "ouput\nb", "false\ntrue", "true  # exit status 1\ntrue", "(exit 2)  # exit status 1 if slow"]
        for block in right + wrong:
            page.write_text(f"```sh test\n{block}\n```\n")
            self.assertEqual(bool(failed_example(page)), block in wrong, block)


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(exit=False, verbosity=2).result))
