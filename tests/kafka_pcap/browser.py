# SPDX-License-Identifier: GPL-2.0-or-later
"""Opens reports in headless Chromium."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright

# Anything that a name could have turned into. The page's own links lead to its sections.
INJECTED = "img, iframe, object, form, [onerror], [onload], a:not([href^='#']), svg a"


@contextmanager
def chromium() -> Iterator[Browser]:
    program = shutil.which("chromium")
    assert program, "chromium is not on PATH; ./test.sh installs it"
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=program, args=["--disable-gpu", "--disable-quic"])


class Report:
    """A report in a window of 1440×900 whose time zone is not UTC.

    With `policy` false, the Content-Security-Policy is ignored, so that it cannot hide a failure to escape.
    """

    def __init__(self, browser: Browser, path: Path, policy: bool = True) -> None:
        self.source = path.read_text(encoding="utf-8")
        self.page = browser.new_page(
            viewport={"width": 1440, "height": 900}, timezone_id="Asia/Kolkata", bypass_csp=not policy
        )
        self.incidents = []  # Script errors, console messages, dialogs and requests for anything but the page.
        for event in "pageerror", "console", "dialog":
            self.page.on(event, lambda incident: self.incidents.append(str(incident)))
        self.page.on("request", lambda request: request.url == path.as_uri() or self.incidents.append(request.url))
        self.page.goto(path.as_uri())

    def text(self, selector: str) -> str:
        return " ".join(" ".join(self.page.locator(selector).all_text_contents()).split())

    def rows(self, section: str) -> list[list[str]]:
        """Returns the text of the cells in the first table of a section."""
        cells = "rows => rows.map(row => [...row.cells].map(cell => cell.textContent.trim().replace(/\\s+/g, ' ')))"
        return self.page.locator(f"#{section} table").first.locator("tbody tr").evaluate_all(cells)

    def traces(self, chart: str) -> dict[str, dict]:
        """Returns the named traces that Plotly has drawn."""
        traces = self.page.locator(f"#chart-{chart}").evaluate("chart => chart.data")
        return {trace["name"]: trace for trace in traces if "name" in trace}

    def values(self, chart: str, name: str) -> list[float]:
        return [value for value in self.traces(chart)[name]["y"] if value is not None]

    def check(self) -> None:
        """Fails if anything went wrong or was injected, or if the page is wider than the window."""
        assert self.incidents == []
        assert self.page.locator(INJECTED).count() == 0
        assert self.page.locator("script").count() == 3
        assert self.page.locator("[id^=chart-]:not(:has(.main-svg))").count() == 0
        assert self.page.evaluate("document.documentElement.scrollWidth <= innerWidth")
        assert self.text("main").isprintable()
