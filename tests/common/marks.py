# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared pytest marks."""

import pytest

# Runs a test with single-pass and with two-pass dissection; `passes` holds the tshark options.
PASSES = pytest.mark.parametrize("passes", [(), ("-2",)], ids=["one-pass", "two-pass"])
