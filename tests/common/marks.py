# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared pytest marks."""

from collections.abc import Container, Iterable

import pytest

# Runs a test with single-pass and with two-pass dissection; `passes` holds the tshark options.
PASSES = pytest.mark.parametrize("passes", [(), ("-2",)], ids=["one-pass", "two-pass"])


def sweeps(values: Iterable, quick: Container | int) -> list:
    """
    Returns parameters, most of which run only in the extended tests. A tuple holds several arguments.

    `quick` selects those that always run: either the values, or the number of leading ones.
    """
    values = list(values)
    kept = values[:quick] if isinstance(quick, int) else quick
    return [
        pytest.param(*(value if type(value) is tuple else [value]), marks=() if value in kept else pytest.mark.sweep)
        for value in values
    ]
