# SPDX-License-Identifier: GPL-2.0-or-later
import pytest

from tests.common.manifest import SampleCapture, captures
from tests.common.tshark import Tshark
from tests.view.captures.sample import View

REORDERED = {"hard-reorder"}
PLAINTEXT = [capture for capture in captures() if not capture.tls]


@pytest.fixture(scope="session", params=PLAINTEXT, ids=lambda capture: capture.name)
def view(request: pytest.FixtureRequest, tshark: Tshark) -> View:
    """Each plaintext sample capture. Session scope makes pytest group the tests by capture."""
    capture: SampleCapture = request.param
    extra = ("-o", "tcp.reassemble_out_of_order:TRUE") if capture.name in REORDERED else ()
    return View(capture, tshark, extra)
