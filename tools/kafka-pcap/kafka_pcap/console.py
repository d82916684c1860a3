# SPDX-License-Identifier: GPL-2.0-or-later
"""Messages for the user."""

import io
import sys
from contextlib import suppress


class Error(Exception):
    """A failure that the user can remedy, shown without a traceback."""


class Unreadable(Error):
    """No input has a readable packet."""


def printable(text: str) -> str:
    """Escapes control characters, because captures and their names are untrusted."""
    return text if text.isprintable() else "".join(c if c.isprintable() else ascii(c)[1:-1] for c in text)


def log(message: str) -> None:
    with suppress(OSError):  # The work continues if the terminal is gone.
        print(f"kafka-pcap: {printable(message)}", file=sys.stderr)


def use_utf8_output() -> None:
    """Makes the standard output the same on all platforms and in all locales."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(encoding="utf-8", newline="\n")


def plural(number: int, one: str, several: str) -> str:
    return f"{number:,} {one if number == 1 else several}"
