# SPDX-License-Identifier: GPL-2.0-or-later
"""Fixtures for the tests in the real GUI."""

from collections.abc import Iterator
from contextlib import closing

import pytest

from tests.common.privileges import require
from tests.gui.desktop import Desktop


@pytest.fixture
def desktop() -> Iterator[Desktop]:
    require("run the Wireshark GUI", "run dumpcap without root")
    with closing(Desktop()) as result:
        yield result
