# SPDX-License-Identifier: GPL-2.0-or-later
"""Fixtures shared by all tests."""

import gc
import os
import random
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.privileges import SKIP_PREFIX, require
from tests.common.tshark import Tshark, plugin_dir, scratch_dir

# Show the compared values when an assertion in these modules fails.
pytest.register_assert_rewrite("tests.common.dump_checks", "tests.analyzer.findings.sides")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    random.seed(item.nodeid)
    require("run programs without root")  # Wireshark would ignore the plugin under test.


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Adds a test that lacks a privilege to the list that ./test.sh prints at the end."""
    if report.skipped and isinstance(report.longrepr, tuple) and "KAFKA_SKIP_LOG" in os.environ:
        reason = report.longrepr[2].removeprefix("Skipped: ")
        if reason.startswith(SKIP_PREFIX):
            with open(os.environ["KAFKA_SKIP_LOG"], "a", encoding="utf-8") as log:
                log.write(f"{report.nodeid}\t{reason}\n")


@pytest.fixture(scope="session")
def tshark() -> Tshark:
    """tshark with the plugin."""
    program = Tshark()
    major, minor, _ = program.version()
    if not program.has_plugin():
        pytest.fail(f"no plugin for Wireshark {major}.{minor} in {plugin_dir()}")
    return program


@pytest.fixture(scope="session")
def builtin() -> Tshark:
    """tshark with the built-in Kafka dissector."""
    return Tshark(plugin=False)


@pytest.fixture
def scratch() -> Iterator[Path]:
    """A temporary directory that tshark can access."""
    yield scratch_dir()


# Parsed captures consist of millions of long-lived, acyclic objects. With the default thresholds, garbage collection
# takes longer than the tests themselves.
gc.set_threshold(1_000_000, 100, 100)
