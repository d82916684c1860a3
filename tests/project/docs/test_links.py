# SPDX-License-Identifier: GPL-2.0-or-later
"""Relative links and anchors in the repository's Markdown files resolve."""

import re
import subprocess
from collections import Counter
from pathlib import Path
from urllib.parse import unquote, urlsplit

import pytest

from tests.common.tshark import REPO

SOURCE_DIRS = [path for path in REPO.iterdir() if path.is_dir() and not path.name.startswith((".", "build"))]
PAGES = sorted([*REPO.glob("*.md"), *(page for directory in SOURCE_DIRS for page in directory.rglob("*.md"))])


def prose(page: Path) -> str:
    """Returns the page without its fenced code blocks."""
    return re.sub(r"^```.*?^```", "", page.read_text(encoding="utf-8"), flags=re.M | re.S)


def links(page: Path) -> list[str]:
    """Returns the targets of inline links and images."""
    return re.findall(r"\]\(([^)\s]+)[^)]*\)", re.sub(r"`[^`]*`", "", prose(page)))


def anchors(page: Path) -> set[str]:
    """Returns the anchors that GitHub generates. Repeated headings get the suffixes -1, -2 and so on."""
    headings = re.findall(r"^#+ (.*)", prose(page), re.M)
    slugs = Counter(re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings)
    return {f"{slug}-{index}" if index else slug for slug, count in slugs.items() for index in range(count)}


def dead_links(page: Path) -> list[str]:
    dead = []
    for link in links(page):
        url = urlsplit(link)
        if url.scheme or url.netloc:
            continue
        target = page.parent / unquote(url.path) if url.path else page
        if not target.exists() or (url.fragment and target.suffix == ".md" and url.fragment not in anchors(target)):
            dead.append(link)
    return dead


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(REPO)))
def test_links_resolve(page: Path) -> None:
    assert dead_links(page) == []


def test_links_resolve_in_a_release(tmp_path: Path) -> None:
    subprocess.run([REPO / "scripts/release/bundle-docs.sh", tmp_path], check=True)
    assert (tmp_path / "docs/README.md").exists()
    assert [(page.name, link) for page in tmp_path.rglob("*.md") for link in dead_links(page)] == []


def test_dead_links_are_detected(tmp_path: Path) -> None:
    page = tmp_path / "page.md"
    page.write_text(
        "# A `b.c`\n```\n# comment\n```\n"
        "[ok](#a-bc) [ok](page.md#a-bc) [ok](https://example.com/x) `[code](x)`\n"
        "![dead](missing.png) [`dead`](page.md#missing) [dead](#comment)\n"
    )
    assert dead_links(page) == ["missing.png", "page.md#missing", "#comment"]


def test_index_lists_every_page() -> None:
    index = REPO / "docs" / "README.md"
    assert {page.name for page in index.parent.glob("*.md")} - set(links(index)) == {index.name}
