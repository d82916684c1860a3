# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared pytest marks."""

from collections.abc import Container, Iterable

import pytest

# Runs a test with single-pass and with two-pass dissection; `passes` holds the tshark options.
PASSES = pytest.mark.parametrize("passes", [(), ("-2",)], ids=["one-pass", "two-pass"])


def sweeps(values: Iterable, quick: Container) -> list:
    """Returns parameters of which only those in `quick` run outside the extended tests."""
    return [pytest.param(value, marks=() if value in quick else pytest.mark.sweep) for value in values]
