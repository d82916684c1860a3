# SPDX-License-Identifier: GPL-2.0-or-later
"""Formats values for the page. None, which is unknown, becomes a dash. Nothing here escapes HTML."""

import os
import re
from datetime import UTC, datetime, timedelta

from kafka_pcap.console import printable

UNKNOWN = "–"
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
LAST_TIME = datetime(9999, 1, 1, tzinfo=UTC).timestamp()


def clip(text: str, limit: int = 60) -> str:
    """Makes control and bidirectional characters visible, and shortens the middle: names often differ at the end."""
    text = printable(text)
    return text if len(text) <= limit else text[: limit - limit // 3 - 1] + "…" + text[-(limit // 3) :]


def sentence(text: str) -> str:
    """Shortens the long names in a sentence, so that they do not crowd out the rest."""
    return " ".join(clip(word, 80) for word in text.split(" "))


def number(value: int | None) -> str:
    return UNKNOWN if value is None else f"{value:,}"


def counted(value: int, noun: str) -> str:
    return f"{value:,} {noun}{'' if value == 1 else 's'}"


def size(value: float | None) -> str:
    """Formats bytes with three significant digits and a decimal prefix."""
    if value is None:
        return UNKNOWN
    for unit in "B", "kB", "MB", "GB":
        if value < 999.5:
            return f"{value:.3g} {unit}"
        value /= 1000
    return f"{value:,.2f} TB"


def duration(seconds: float | None) -> str:
    if seconds is None:
        return UNKNOWN
    if seconds < 0.9995:
        return f"{seconds * 1000:.3g} ms"
    if seconds < 600:
        return f"{seconds:.3g} s"
    return f"{seconds / 60:.3g} min" if seconds < 7200 else f"{seconds / 3600:,.1f} h"


def timestamp(time: float | None, precision: str = "milliseconds") -> str:
    """Formats a Unix time in UTC, as in 2026-12-25 00:55:48.336. `precision` is a timespec of datetime.isoformat."""
    if time is None:
        return UNKNOWN
    moment = EPOCH + timedelta(seconds=min(max(time, -LAST_TIME / 10), LAST_TIME))
    return moment.replace(tzinfo=None).isoformat(" ", precision)


def common_folder(files: list[str]) -> re.Pattern[str]:
    """Matches the folder that all captures share, which tells the reader nothing and often has the name of a user."""
    try:
        folder = os.path.commonpath([os.path.dirname(file) for file in files if os.path.isabs(file)])
    except ValueError:  # There are no files, or they are on different drives.
        folder = ""
    is_root = folder in (os.path.dirname(folder), "/dev/fd")
    return re.compile(r"""(?<![^\s"])""" + re.escape("" if is_root else os.path.join(folder, "")))
