# SPDX-License-Identifier: GPL-2.0-or-later
"""Regenerates tests/view/captures/golden/*.txt from the plugin's output. Review the diff before committing it."""

from tests.common.manifest import capture
from tests.common.tshark import Tshark
from tests.view.captures.golden import GOLDEN, GOLDEN_DIR, golden_path, render
from tests.view.captures.sample import View


def main() -> None:
    GOLDEN_DIR.mkdir(exist_ok=True)
    for old in GOLDEN_DIR.glob("*.txt"):
        old.unlink()
    for name in GOLDEN:
        text = render(View(capture(name), Tshark()).shown_two_pass)
        golden_path(name).write_text(text, encoding="utf-8")
        print(f"{name}: {len(text.split(chr(10) * 2))} messages")


if __name__ == "__main__":
    main()
