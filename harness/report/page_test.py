"""Opens reports in headless Chromium, clicks, and reads them.

Each is opened at the width of a phone and of a desktop, in light and in dark mode.

    page_test.py COMMAND...

COMMAND with the arguments `report DIR` makes DIR/report/index.html from DIR/campaign.json, as `holdfast report DIR`
does.
"""

import copy
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

from chromium import Chromium

HERE = pathlib.Path(__file__).parent
EXAMPLE = json.loads((HERE / "example" / "campaign.json").read_text())
VIEWS = [(width, height, mode) for width, height in ((1440, 900), (390, 844)) for mode in ("light", "dark")]

# Returns the texts whose contrast with their background is too low for small letters (WCAG 2, level AA).
LOW_CONTRAST = """(() => {
    const parse = (color) => color.match(/[\\d.]+/g).map(Number);
    const light = (color) => {
        const [r, g, b] = parse(color).map((part) => part / 255)
            .map((part) => part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4);
        return 0.2126 * r + 0.7152 * g + 0.0722 * b;
    };
    const background = (element) => {
        for (; element; element = element.parentElement) {
            const color = getComputedStyle(element).backgroundColor;
            if (parse(color)[3] !== 0) return color;
        }
        return 'rgb(255, 255, 255)';
    };
    const low = [];
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    while (texts.nextNode()) {
        const element = texts.currentNode.parentElement;
        if (!texts.currentNode.data.trim() || !element.checkVisibility() || element.closest('script')) continue;
        const pair = [light(getComputedStyle(element).color), light(background(element))].sort((a, b) => b - a);
        const contrast = (pair[0] + 0.05) / (pair[1] + 0.05);
        if (contrast < 4.5) low.push(`${contrast.toFixed(1)}: ${texts.currentNode.data.slice(0, 40)}`);
    }
    return low;
})()"""

# Returns the charts on which nothing was drawn.
EMPTY_CHARTS = """[...document.querySelectorAll('canvas')].filter((canvas) => {
    const pixels = canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data;
    return new Set(new Uint32Array(pixels.buffer)).size < 10;
}).map((canvas) => canvas.getAttribute('aria-label'))"""

# Returns the parts of the page that are wider than the window and can't be scrolled into view.
TOO_WIDE = """[...document.body.querySelectorAll('*')].filter((element) =>
    element.checkVisibility() && !element.closest('.unseen, .skip') && !element.parentElement.closest('.wide') &&
    element.getBoundingClientRect().right > innerWidth + 0.5).map((element) => element.outerHTML.slice(0, 100))"""

# Makes `announced` a promise of the next text for screen readers. That text comes once the command is copied, and it
# goes again by itself.
EXPECT_ANNOUNCEMENT = """void (window.announced = new Promise((resolve) => {
    const status = document.querySelector('[role=status]');
    new MutationObserver(() => status.textContent && resolve(status.textContent)).observe(status, {childList: true});
}))"""


class ReportPage(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Chromium())
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="holdfast-report-")))

    def show(self, campaign=EXAMPLE, **view):
        """Makes the report of a campaign and opens it."""
        (self.folder / "campaign.json").write_text(json.dumps(campaign))
        subprocess.run([*sys.argv[1:], "report", self.folder], check=True, stdout=subprocess.DEVNULL)
        self.browser.open((self.folder / "report" / "index.html").as_uri(), **view)
        return self.browser

    def problems(self):
        """What the browser complained of, and what it asked for besides the page itself."""
        events = self.browser.events
        requests = [
            event["params"]["request"]["url"] for event in events if event["method"] == "Network.requestWillBeSent"
        ]
        complaints = [
            event["params"] for event in events if event["method"] in ("Log.entryAdded", "Runtime.exceptionThrown")
        ]
        return complaints + [url for url in requests if url != (self.folder / "report" / "index.html").as_uri()]

    def test_every_view_is_readable_and_complete(self):
        for width, height, mode in VIEWS:
            with self.subTest(width=width, mode=mode):
                page = self.show(width=width, height=height, mode=mode)
                self.assertEqual(page.evaluate("innerWidth"), width)
                self.assertEqual(self.problems(), [])
                self.assertEqual(page.evaluate(TOO_WIDE), [])
                self.assertEqual(page.evaluate(EMPTY_CHARTS), [])
                page.evaluate("document.querySelectorAll('details').forEach((details) => details.open = true)")
                self.assertEqual(page.evaluate(LOW_CONTRAST), [])
                self.assertEqual(page.evaluate(TOO_WIDE), [])

    def test_the_first_screen_has_the_verdict_and_a_new_cause_with_steps_and_command(self):
        cause = EXAMPLE["causes"][0]
        for width, height, mode in VIEWS:
            with self.subTest(width=width, mode=mode):
                page = self.show(width=width, height=height, mode=mode)
                visible = page.evaluate(
                    """[...document.querySelectorAll('h1, h4, li, code')].filter((element) =>
                    element.getBoundingClientRect().bottom <= innerHeight).map((element) => element.textContent)"""
                )
                for text in [EXAMPLE["headline"], cause["headline"], cause["replay"], *cause["steps"]]:
                    self.assertIn(text, visible)

    def test_the_command_is_copied_by_mouse_and_by_keyboard(self):
        page = self.show()
        page.call("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
        page.evaluate(EXPECT_ANNOUNCEMENT)
        page.click("[data-copy]")
        self.assertEqual(page.evaluate("announced"), "Copied.")
        self.assertEqual(page.evaluate("navigator.clipboard.readText()"), EXAMPLE["causes"][0]["replay"])
        page.evaluate("document.querySelectorAll('[data-copy]')[1].focus()")
        page.evaluate(EXPECT_ANNOUNCEMENT)
        page.press("Enter", 13, "\r")
        self.assertEqual(page.evaluate("announced"), "Copied.")
        self.assertEqual(page.evaluate("navigator.clipboard.readText()"), EXAMPLE["causes"][1]["replay"])

    def test_the_command_is_copied_where_the_browser_offers_no_clipboard_object(self):
        page = self.show()
        page.call("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
        page.evaluate("navigator.clipboard.writeText = undefined")
        page.evaluate(EXPECT_ANNOUNCEMENT)
        page.click("[data-copy]")
        self.assertEqual(page.evaluate("announced"), "Copied.")
        self.assertEqual(page.evaluate("navigator.clipboard.readText()"), EXAMPLE["causes"][0]["replay"])

    def test_causes_open_and_close_by_mouse_and_by_keyboard(self):
        is_open = "[...document.querySelectorAll('details.cause')].map((cause) => cause.open)"
        page = self.show()
        before = page.evaluate(is_open)
        page.click("details.cause > summary")
        self.assertEqual(page.evaluate(is_open), [not before[0], *before[1:]])
        page.press("Enter", 13, "\r")
        self.assertEqual(page.evaluate(is_open), before)
        page.click("[data-open-all]")
        self.assertEqual(set(page.evaluate(is_open)), {True})

    def test_the_keyboard_reaches_every_control_in_order_with_a_visible_focus(self):
        for mode in ("light", "dark"):
            page = self.show(mode=mode)
            wanted = page.evaluate(
                """(() => {
                window.controls = [...document.querySelectorAll('a, button, summary, [tabindex]')]
                    .filter((element) => element.checkVisibility());
                return controls.length;
            })()"""
            )
            for number in range(wanted):
                page.press("Tab", 9)
                self.assertEqual(page.evaluate("controls.indexOf(document.activeElement)"), number)
                outline = page.evaluate("getComputedStyle(document.activeElement).outline")
                self.assertIn("solid 3px", outline)

    def test_a_screen_reader_finds_names_headings_and_tables(self):
        page = self.show()
        nodes = [node for node in page.call("Accessibility.getFullAXTree")["nodes"] if not node.get("ignored")]
        for node in nodes:
            if node["role"]["value"] in (
                "button",
                "link",
                "image",
                "region",
                "navigation",
                "heading",
                "columnheader",
                "rowheader",
            ):
                self.assertNotEqual(node["name"]["value"].strip(), "", node)
        levels = page.evaluate(
            "[...document.querySelectorAll('h1, h2, h3, h4, h5')].map((title) => Number(title.tagName[1]))"
        )
        self.assertEqual(levels[0], 1)
        self.assertEqual(levels.count(1), 1)
        for level, following in zip(levels, levels[1:]):
            self.assertLessEqual(following, level + 1)
        self.assertEqual(page.evaluate("document.querySelectorAll('table:not(:has(thead th[scope=col]))').length"), 0)
        self.assertEqual(page.evaluate("document.querySelectorAll('tbody tr:not(:has(> th[scope=row]))').length"), 0)

    def test_all_text_and_tables_are_there_without_scripts(self):
        self.browser.call("Emulation.setScriptExecutionDisabled", value=True)
        try:
            page = self.show()
            text = page.evaluate("document.body.innerText")
            self.assertEqual(
                page.evaluate(
                    "document.querySelectorAll('canvas').length > 0 && "
                    "[...document.querySelectorAll('canvas')].some((canvas) => canvas.checkVisibility())"
                ),
                False,
            )
        finally:
            self.browser.call("Emulation.setScriptExecutionDisabled", value=False)
        for wanted in [
            EXAMPLE["headline"],
            *EXAMPLE["causes"][0]["steps"],
            EXAMPLE["coverage"]["probes_never_reached"][0],
        ]:
            self.assertIn(wanted, text)

    def test_hostile_text_is_shown_and_does_nothing(self):
        hostile = '</script><script>window.owned = 1</script><img src=x onerror="window.owned = 1">'

        def with_hostile_text(value):
            if isinstance(value, dict):
                return {key: with_hostile_text(part) for key, part in value.items()}
            if isinstance(value, list):
                return [with_hostile_text(part) for part in value]
            return hostile if isinstance(value, str) else value

        campaign = with_hostile_text(EXAMPLE)
        for name in ("format", "verdict"):
            campaign[name] = EXAMPLE[name]
        for part, original in zip(campaign["parts"], EXAMPLE["parts"]):
            part["seed"] = original["seed"]
        for cause, original in zip(campaign["causes"], EXAMPLE["causes"]):
            cause["state"] = original["state"]
        for width, height, mode in VIEWS:
            page = self.show(campaign, width=width, height=height, mode=mode)
            self.assertEqual(self.problems(), [])
            self.assertFalse(page.evaluate("'owned' in window"))
            self.assertEqual(page.evaluate("document.querySelectorAll('img').length"), 0)
            self.assertEqual(page.evaluate("document.querySelectorAll('script').length"), 2)
            self.assertEqual(page.evaluate("document.querySelector('h1').textContent"), hostile)
            self.assertEqual(page.evaluate(TOO_WIDE), [])

    def test_a_script_that_got_into_the_page_would_not_run(self):
        self.show()
        path = self.folder / "report" / "index.html"
        path.write_text(path.read_text().replace("<main>", "<main><script>window.owned = 1</script>"))
        self.browser.open(path.as_uri())
        self.assertFalse(self.browser.evaluate("'owned' in window"))

    def test_campaigns_of_every_size_fit(self):
        empty = {"format": EXAMPLE["format"], "schema_version": EXAMPLE["schema_version"], "finished": True}
        one = dict(copy.deepcopy(EXAMPLE), causes=EXAMPLE["causes"][:1], earlier=EXAMPLE["earlier"][:1])
        many = copy.deepcopy(EXAMPLE)
        many["causes"] = [
            dict(many["causes"][i % 3], id=f"cause-{i}", steps=[f'put "{"k" * 40 * i}" = "v17"'] * i) for i in range(40)
        ]
        many["earlier"] = [many["earlier"][i % len(many["earlier"])] for i in range(300)]
        for name, campaign, causes in (("empty", empty, 0), ("one", one, 1), ("many", many, 40)):
            for width, height, mode in VIEWS[::3]:
                with self.subTest(name, width=width):
                    page = self.show(campaign, width=width, height=height, mode=mode)
                    self.assertEqual(self.problems(), [])
                    self.assertEqual(page.evaluate(TOO_WIDE), [])
                    self.assertEqual(page.evaluate(EMPTY_CHARTS), [])
                    self.assertEqual(page.evaluate("document.querySelectorAll('.cause').length"), causes)
                    self.assertLess((self.folder / "report" / "index.html").stat().st_size, 5_000_000)

    def test_nothing_moves_by_itself(self):
        page = self.show(reduced_motion=True)
        self.assertEqual(page.evaluate("document.getAnimations().length"), 0)
        self.assertEqual(
            page.evaluate(
                """[...document.querySelectorAll('*')].filter((element) =>
            getComputedStyle(element).transitionDuration !== '0s').length"""
            ),
            0,
        )


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
