# SPDX-License-Identifier: GPL-2.0-or-later
"""Fixtures shared by all tests."""

import gc
import random
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.common.tshark import Tshark, plugin_dir, scratch_dir

# Show the compared values when an assertion in these modules fails.
pytest.register_assert_rewrite("tests.common.dump_checks", "tests.report.findings.sides")


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    random.seed(item.nodeid)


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
