# SPDX-License-Identifier: GPL-2.0-or-later
import pytest

from tests.common.manifest import captures
from tests.common.marks import sweeps
from tests.common.tshark import Tshark
from tests.view.captures.sample import View

PLAINTEXT = [capture for capture in captures() if not capture.tls]
# The default run has old and new brokers, each group protocol, errors, truncation and reordering.
QUICK_NAMES = """
    broker-0.8.2-oldproducer-none broker-0.10.2-sasl-v0-scram broker-0.11.0-java-txn hard-snaplen200 java-4.4-admin
    java-4.4-consumer-kip848 java-4.4-errors java-4.4-internal-topics java-4.4-share-group java-4.4-streams-kip1071
    java-4.4-telemetry java-4.4-transactions node-kafkajs-4.4 raw-4.4-pipelined zkcluster-3.9-two-brokers
    hard-reorder
""".split()
QUICK = [capture for capture in PLAINTEXT if capture.name in QUICK_NAMES]


@pytest.fixture(scope="session", params=sweeps(PLAINTEXT, QUICK), ids=lambda capture: capture.name)
def view(request: pytest.FixtureRequest, tshark: Tshark) -> View:
    """Each plaintext sample capture. Session scope makes pytest group the tests by capture."""
    return View(request.param, tshark)
