# SPDX-License-Identifier: GPL-2.0-or-later
"""The kinds of values that are compared, and when a difference is clear.

`change` takes a value of the same kind. It returns 0 if there is no clear difference, and otherwise its size, by which
the changes are ordered.

A Setting differs if one side has a value that the other is known to lack. A Rate must differ by a factor of
MIN_RATE_RATIO and by MIN_DEVIATIONS standard deviations, assuming that bursts arrive at random. A Level must differ by
a factor of its `min_ratio` and by more than its `noise`.
"""

import math
from dataclasses import dataclass

MIN_RATE_RATIO = 1.5
MIN_DEVIATIONS = 3  # Standard deviations of a Poisson process.


def _ratio(one: float, other: float) -> float:
    return max(one, other) / min(one, other) if min(one, other) > 0 else math.inf


def format_value(value: float | list[str], unit: str | None) -> str:
    if isinstance(value, list):
        return ", ".join(value)
    if unit == "percent":
        return f"{value:.0f} %"
    if unit == "seconds":
        return f"{format_value(value * 1000, None)} ms" if abs(value) < 1 else f"{format_value(value, None)} s"
    return f"{value:,.0f}" if abs(value) >= 10 else f"{value:.2g}"


@dataclass(frozen=True)
class Setting:
    """The values of one setting across the instances of a subject."""

    values: frozenset[str]
    is_partial: bool = False  # The value of an instance is unknown.
    unit = None

    @property
    def value(self) -> list[str]:
        return sorted(self.values)

    def change(self, other: "Value") -> float:
        assert isinstance(other, Setting)
        return float(any(a.values - b.values and not b.is_partial for a, b in ((self, other), (other, self))))


@dataclass(frozen=True)
class Rate:
    count: int
    duration: float  # In seconds.
    burst: float = 1  # How many events arrive together, on average.
    is_rare: bool = False  # A single event is a clear difference if the other capture has none.
    unit = "per second"

    @property
    def value(self) -> float:
        return self.count / self.duration

    def change(self, other: "Value") -> float:
        assert isinstance(other, Rate)
        if self.value == other.value or (ratio := _ratio(self.value, other.value)) < MIN_RATE_RATIO:
            return 0
        variance = (self.count + other.count) * max(self.burst, other.burst, 1) / (self.duration * other.duration)
        is_clear = abs(self.value - other.value) >= MIN_DEVIATIONS * math.sqrt(variance)
        return ratio if is_clear or (self.is_rare and ratio == math.inf) else 0


@dataclass(frozen=True)
class Level:
    """A size, a time or a lag."""

    value: float
    min_ratio: float
    noise: float = 0  # A difference must exceed the smaller noise of the two sides.
    unit: str | None = None

    def change(self, other: "Value") -> float:
        assert isinstance(other, Level)
        ratio = _ratio(self.value, other.value)
        return ratio if ratio >= self.min_ratio and abs(self.value - other.value) > min(self.noise, other.noise) else 0


Value = Setting | Rate | Level
