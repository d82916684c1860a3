# SPDX-License-Identifier: GPL-2.0-or-later
"""For every message that the built-in dissector fully decodes, the plugin gives its fields the same values."""

import pytest

from tests.common.manifest import SampleCapture, captures
from tests.common.tshark import Tshark
from tests.view.compatibility.compare import (
    Comparison,
    Exemption,
    builtin_filters,
    exemptions,
    is_fully_decoded,
    message_name,
    pdus_of,
)

# These captures are repetitive or mostly use versions that the built-in dissector does not support.
EXCLUDED_PREFIXES = ("cluster-4.4", "connect-4.4", "hard-", "java-4.4")
MIN_FIELDS, MIN_MESSAGES = 135, 280


def series(program: Tshark) -> str:
    major, minor, _ = program.version()
    return f"{major}.{minor}"


def compare(tshark: Tshark, builtin: Tshark, samples: list[SampleCapture]) -> Comparison:
    result = Comparison()
    allowed = exemptions(series(builtin))
    filters = sorted(builtin_filters())
    for capture in samples:
        theirs, malformed = pdus_of(builtin, capture)
        ours, _ = pdus_of(tshark, capture)
        for frame, pdus in theirs.items():
            by_id = {(s.length, s.correlation_id, s.direction): s for s in ours.get(frame, [])}
            for shown in pdus:
                if not is_fully_decoded(shown, malformed):
                    continue
                counterpart = by_id.get((shown.length, shown.correlation_id, shown.direction))
                if counterpart is None or (counterpart.api_key, counterpart.api_version) != (
                    shown.api_key,
                    shown.api_version,
                ):
                    result.different.append(("PDU", message_name(shown), frame, capture.name, len(ours.get(frame, []))))
                    continue
                result.add(shown, counterpart, filters, allowed)
    return result


@pytest.fixture(scope="module")
def comparison(tshark: Tshark, builtin: Tshark) -> Comparison:
    return compare(tshark, builtin, [c for c in captures() if not c.tls and not c.name.startswith(EXCLUDED_PREFIXES)])


def test_one_capture(tshark: Tshark, builtin: Tshark) -> None:
    result = compare(tshark, builtin, [c for c in captures() if c.name == "broker-2.3-java-txn"])
    assert result.compared and not result.different


@pytest.mark.sweep
def test_same_values(comparison: Comparison) -> None:
    kinds = {(name, message) for name, message, *_ in comparison.different}
    shown = [next(d for d in comparison.different if d[:2] == kind) for kind in sorted(kinds)]
    lines = [f"{name} in {message}, frame {rest}" for name, message, *rest in shown]
    assert not lines, "\n".join([f"{len(comparison.different)} differences", *lines])


@pytest.mark.sweep
def test_coverage(comparison: Comparison) -> None:
    """Guards against a vacuous comparison. Run pytest with -rP to see the coverage."""
    uncovered = sorted(builtin_filters().keys() - comparison.compared.keys())
    print(f"{len(comparison.messages)} messages, {len(comparison.compared)} fields compared, never: {uncovered}")
    assert len(comparison.compared) >= MIN_FIELDS
    assert len(comparison.messages) >= MIN_MESSAGES


@pytest.mark.sweep
def test_documented_differences_are_real(comparison: Comparison, builtin: Tshark) -> None:
    """A row in docs/filters.md that no capture exercises is stale."""
    unused: list[Exemption] = [e for e in exemptions(series(builtin)) if not comparison.exempted[e]]
    assert unused == []
