# SPDX-License-Identifier: GPL-2.0-or-later
"""Opens reports in headless Chromium."""

import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path

from playwright.sync_api import Page, sync_playwright

# Anything that a name could have turned into. The page's own links lead to its sections.
INJECTED = "img, iframe, object, form, [onerror], [onload], a:not([href^='#']), svg a"


@contextmanager
def chromium() -> Iterator[Callable[[bool], Page]]:
    """Provides a function that returns a window of 1440×900 whose time zone is not UTC.

    If its argument is false, the Content-Security-Policy is ignored, so that it cannot hide a failure to escape.
    Windows are reused, because opening one takes seconds.
    """
    program = shutil.which("chromium")
    assert program, "chromium is not on PATH; KAFKA_SLOW=1 ./test.sh installs it"
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program, args=["--disable-gpu", "--disable-quic"])
        size = {"width": 1440, "height": 900}
        yield cache(lambda policy: browser.new_page(viewport=size, timezone_id="Asia/Kolkata", bypass_csp=not policy))


class Report:
    """A report in a window, which no other may use before close()."""

    def __init__(self, page: Page, path: Path) -> None:
        self.page, self.source = page, path.read_text(encoding="utf-8")
        self.incidents = []  # Script errors, console messages, dialogs and requests for anything but the page.
        self._listeners = {
            **dict.fromkeys(("pageerror", "console", "dialog"), lambda incident: self.incidents.append(str(incident))),
            "request": lambda request: request.url == path.as_uri() or self.incidents.append(request.url),
        }
        for event, listener in self._listeners.items():
            page.on(event, listener)
        page.set_default_timeout(120_000)  # In milliseconds, for a busy machine.
        page.goto(path.as_uri())

    def close(self) -> None:
        while self._listeners:
            self.page.remove_listener(*self._listeners.popitem())
        self.page.mouse.move(0, 0)

    def wait_until(self, expression: str) -> None:
        """Playwright would call eval() for each retry of a bare expression, which the page's policy forbids."""
        self.page.wait_for_function(f"() => {expression}")

    def text(self, selector: str) -> str:
        return " ".join(" ".join(self.page.locator(selector).all_text_contents()).split())

    def rows(self, section: str) -> list[list[str]]:
        """Returns the text of the cells in the first table of a section."""
        cells = "rows => rows.map(row => [...row.cells].map(cell => cell.textContent.trim().replace(/\\s+/g, ' ')))"
        return self.page.locator(f"#{section} table").first.locator("tbody tr").evaluate_all(cells)

    def table(self, section: str) -> list[dict[str, str]]:
        """Returns the same by heading. A section that is absent has no rows."""
        headings = self.page.locator(f"#{section} th").all_text_contents()
        return [dict(zip(headings, row, strict=True)) for row in self.rows(section)]

    def traces(self, chart: str) -> dict[str, dict]:
        """Returns the named traces that Plotly has drawn. The name of a finding's subject is in <b>."""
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
