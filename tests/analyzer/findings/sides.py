# SPDX-License-Identifier: GPL-2.0-or-later
"""
Tests a detector on both sides of its thresholds and exemptions.

A test is a function that writes traffic. Its default arguments give an incident that is just bad enough to be reported,
and each case changes some of them.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path

import pytest

from tests.common.tables import table, text_of
from tests.common.traffic import Traffic


@dataclass(frozen=True)
class Case:
    is_found: bool
    arguments: dict
    columns: dict = field(default_factory=dict)
    text: str = ""
    remedy: str = ""
    other_kinds: tuple[str, ...] = ()

    def having(self, text: str = "", **columns) -> "Case":
        """Also expects a text in the finding, and values in other columns."""
        return replace(self, text=text, columns=columns)

    def advising(self, remedy: str) -> "Case":
        """Also expects a text in the remedy."""
        return replace(self, remedy=remedy)

    def beside(self, *kinds: str) -> "Case":
        """Also expects findings of other kinds."""
        return replace(self, other_kinds=kinds)

    def __str__(self) -> str:
        return " ".join(
            ["found" if self.is_found else "absent", *(f"{name}={value}" for name, value in self.arguments.items())]
        )


def found(**arguments) -> Case:
    return Case(True, arguments)


def absent(**arguments) -> Case:
    return Case(False, arguments)


def expect(kind: str, *cases: Case) -> Callable:
    """Turns a function that takes a Traffic and keyword arguments into a test with the given cases."""

    def decorate(play: Callable[..., None]) -> Callable:
        @pytest.mark.parametrize("case", cases, ids=str)
        def test(scratch: Path, case: Case) -> None:
            traffic = Traffic()
            play(traffic, **case.arguments)
            rows = table(traffic.write(scratch / "case.pcap"), "findings,merge=no", check_stderr=False)
            assert tuple(row["kind"] for row in rows if row["kind"] != kind) == case.other_kinds
            rows = [row for row in rows if row["kind"] == kind]
            assert len(rows) == case.is_found
            for row in rows:
                assert {column: row[column] for column in case.columns} == case.columns
                assert case.text in text_of(row)
                assert case.remedy in row["remedy"]

        return test

    return decorate
