"""Opens the timeline of an explanation in headless Chromium, clicks through it, and reads it.

    timeline_test.py HOLDFAST PLAN

HOLDFAST is the command. The plan fails because of a planted bug: snapshot 4 lacks the row "a".
"""

import html
import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parents[1]))
from chromium import Chromium  # noqa: E402
from page_test import LOW_CONTRAST, TOO_WIDE, VIEWS  # noqa: E402

HOLDFAST, PLAN = sys.argv[1:3]
CHOSEN = "document.getElementById('chosen').textContent"
STATE = "document.getElementById('state').textContent"
DATA = re.compile(r'(<div id="data" hidden>)(.*?)(</div>)', re.DOTALL)
OPERATIONS = 20_000


class TimelinePage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Chromium())
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="holdfast-timeline-")))
        cls.page = cls.folder / "timeline.html"
        explained = subprocess.run(
            [HOLDFAST, "explain", PLAN, f"--out={cls.folder}", "--seconds=1"], check=True, capture_output=True, text=True
        )
        cls.text = explained.stdout

    def show(self, page=None, **view):
        self.browser.open((page or self.page).as_uri(), **view)
        return self.browser

    def problems(self):
        """What the browser complained of, and what it asked for besides the page itself."""
        return [
            event["params"]
            for event in self.browser.events
            if event["method"] in ("Log.entryAdded", "Runtime.exceptionThrown")
            or event["method"] == "Network.requestWillBeSent"
            and not event["params"]["request"]["url"].startswith("file:")
        ]

    def work_of_opening(self, page):
        """Returns how many blocks of its scripts the page runs while it opens, and how many elements it has then."""
        self.browser.call("Profiler.enable")
        self.browser.call("Profiler.startPreciseCoverage", callCount=True, detailed=True)
        try:
            self.assertIn("VIOLATION", self.show(page).evaluate(CHOSEN))
            scripts = self.browser.call("Profiler.takePreciseCoverage")["result"]
        finally:
            self.browser.call("Profiler.disable")
        blocks = sum(
            block["count"]
            for script in scripts
            if script["url"] == page.as_uri()
            for function in script["functions"]
            for block in function["ranges"]
        )
        return blocks, self.browser.evaluate("document.querySelectorAll('*').length")

    def test_every_view_is_readable_and_has_a_picture(self):
        for width, height, mode in VIEWS:
            with self.subTest(width=width, mode=mode):
                page = self.show(width=width, height=height, mode=mode)
                self.assertEqual(self.problems(), [])
                self.assertEqual(page.evaluate(TOO_WIDE), [])
                self.assertEqual(page.evaluate(LOW_CONTRAST), [])
                colours = page.evaluate(
                    """(() => {
                    const canvas = document.getElementById('canvas');
                    const pixels = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data;
                    return new Set(new Uint32Array(pixels.buffer)).size;
                })()"""
                )
                self.assertGreater(colours, 10)

    def test_it_begins_with_the_violation_and_shows_the_rows_at_that_moment(self):
        page = self.show()
        self.assertIn("VIOLATION", page.evaluate(CHOSEN))
        self.assertIn("v38", page.evaluate(STATE))

    def test_buttons_and_keys_step_through_the_evidence(self):
        page = self.show()
        page.click("#previous")
        before = page.evaluate(CHOSEN)
        self.assertNotIn("VIOLATION", before)
        page.click("#next")
        self.assertIn("VIOLATION", page.evaluate(CHOSEN))
        page.evaluate("document.getElementById('canvas').focus()")
        page.press("ArrowLeft", 37)
        self.assertEqual(page.evaluate(CHOSEN), before)

    def test_a_search_finds_probes_and_steps_through_them(self):
        page = self.show()
        page.evaluate(
            """(() => {
            const search = document.getElementById('search');
            search.value = 'snapshot.linked';
            search.dispatchEvent(new Event('input'));
        })()"""
        )
        self.assertEqual(page.evaluate("document.getElementById('matches').textContent"), "1 found")
        page.click("#next")
        self.assertIn("tablet.snapshot.linked", page.evaluate(CHOSEN))

    def test_zoom_changes_the_picture_and_all_brings_it_back(self):
        page = self.show()
        picture = "document.getElementById('canvas').toDataURL()"
        page.click("#all")
        whole = page.evaluate(picture)
        page.click("#decision")
        self.assertNotEqual(page.evaluate(picture), whole)
        page.click("#all")
        self.assertEqual(page.evaluate(picture), whole)

    def test_a_timeline_of_20000_operations_opens_with_little_work_for_each(self):
        text = self.page.read_text()
        data = json.loads(html.unescape(DATA.search(text)[2]))
        begin, end = data["begin"], data["end"]
        client = next(item[0] for item in data["items"] if item[1] == "call")
        for i in range(OPERATIONS):
            at = begin + (end - begin) * i // OPERATIONS
            data["items"].append([client, "call", at, at + 2_000, f'client 0, table 0: put "k{i}" = "v{i}": ok', False])
        large = self.folder / "large.html"
        large.write_text(DATA.sub(lambda found: found[1] + html.escape(json.dumps(data)) + found[3], text, count=1))
        blocks, elements = self.work_of_opening(large)
        self.assertGreater(blocks, OPERATIONS, "the blocks are not counted")
        self.assertLess(blocks, 200 * OPERATIONS, "each operation needs about 50 blocks")
        self.assertEqual(elements, self.work_of_opening(self.page)[1])

    def test_what_the_command_prints_is_on_the_page(self):
        page = self.show()
        text = page.evaluate("document.body.innerText")
        story = next(line for line in self.text.splitlines() if line.startswith("What happened: "))
        self.assertIn(story.removeprefix("What happened: "), text)
        self.assertIn("Without it the run passes.", text)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
