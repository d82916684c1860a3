# SPDX-License-Identifier: GPL-2.0-or-later
import pytest

from tests.common.manifest import SampleCapture, captures
from tests.common.marks import sweeps
from tests.common.tshark import Tshark
from tests.view.captures.sample import View

REORDERED = {"hard-reorder"}
PLAINTEXT = [capture for capture in captures() if not capture.tls]
# These take longest and have no golden file.
SLOW = {"cluster-4.4-leader-change", "cluster-4.4-raft-election", "hard-loss2pct", "hard-mss1448"}
QUICK = [capture for capture in PLAINTEXT if capture.name not in SLOW]


@pytest.fixture(scope="session", params=sweeps(PLAINTEXT, QUICK), ids=lambda capture: capture.name)
def view(request: pytest.FixtureRequest, tshark: Tshark) -> View:
    """Each plaintext sample capture. Session scope makes pytest group the tests by capture."""
    capture: SampleCapture = request.param
    extra = ("-o", "tcp.reassemble_out_of_order:TRUE") if capture.name in REORDERED else ()
    return View(capture, tshark, extra)
