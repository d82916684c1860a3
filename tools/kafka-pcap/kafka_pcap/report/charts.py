# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds the figures for Plotly. All have the same time axis and margins, so that they line up."""

import html
from collections import defaultdict
from collections.abc import Iterator
from statistics import median
from typing import Any

from kafka_pcap.report import text
from kafka_pcap.report.data import MAX_SUBJECTS, Lines, Row, Series

Figure = dict[str, Any]  # data and layout

# Red and amber are reserved for problems. The others are from the color-blind-safe palette of Okabe and Ito.
BLUE, SKY, GREEN, PURPLE, GRAY, INK = "#0072b2", "#56b4e9", "#009e73", "#a05195", "#8a94a3", "#1c2430"
RED, AMBER = "#c62828", "#d98200"
SEVERITY_COLORS = {"error": RED, "warning": AMBER, "note": "#5b6f8f"}
SHADES = {"note": "#eff2f8", "warning": "#fff4de", "error": "#fdebea"}  # In the order of painting.
PALETTE = (BLUE, PURPLE, GREEN, INK, SKY, "#8c6d31", "#6f63d2", "#00a6b8")
EVENTS = {  # In the order of painting.
    "rebalance": ("circle", PURPLE),
    "member-left": ("triangle-left", PURPLE),
    "broker-lost": ("x", RED),
    "broker-back": ("circle", GREEN),
    "leader-changed": ("diamond", BLUE),
    "isr-shrunk": ("triangle-down", AMBER),
    "isr-expanded": ("triangle-up", GREEN),
    "coordinator-moved": ("star", BLUE),
    "transaction-aborted": ("cross", AMBER),
    "admin-change": ("square", INK),
}
SI_PREFIXES = {"tickformat": "~s", "hoverformat": ".3~s"}
FONT = "-apple-system, Segoe UI, Roboto, Liberation Sans, sans-serif"
MAX_FINDING_LANES = 6
LANE_HEIGHT = 19  # pixels
MIN_LAG = 10  # offsets
FIRST_FETCH = 2  # intervals in which a consumer may catch up
DWARFS = 3  # A value that is this many times higher than others flattens them.


def _label(name: str, limit: int = 30) -> str:
    """Escapes untrusted text, because Plotly interprets tags and links. It must never be part of a hovertemplate."""
    return html.escape(text.clip(name, limit), quote=False)


def _date(time: float) -> str:
    """Plotly would show a number in the reader's time zone."""
    return text.timestamp(time, "microseconds")


def _bars(spans: list[tuple[int, float, float]], color: str, width: int) -> Figure:
    """Returns a trace of horizontal bars, each given by its lane, start and end."""
    return {
        "x": [value for _, start, end in spans for value in (_date(start), _date(end), None)],
        "y": [value for lane, _, _ in spans for value in (lane, lane, None)],
        "mode": "lines",
        "line": {"color": color, "width": width},
        "hoverinfo": "skip",
        "showlegend": False,
    }


def _reported_lags(finding: Row) -> Iterator[tuple[str, int, bool]]:
    """Yields each group's label and lag, and whether that is the finding itself and not a similar one or an effect."""
    counts = finding["count"], *finding["similar_counts"], *finding["effect_counts"]
    for index, (subject, count) in enumerate(
        zip(finding["subjects"] + finding["effect_subjects"], counts, strict=True)
    ):
        # An effect may have several subjects. The count is that of the first.
        parts = dict(part.partition("=")[::2] for part in reversed(subject.split("\t")))
        if parts["kind"] == "lag-growing" and count is not None:
            yield f"group {parts.get('group')}", count, index == 0


def _steady_peak(series: Series) -> float:
    """Returns the maximum after the first intervals with records."""
    return max([value for _, value in sorted(series.items()) if value][FIRST_FETCH:], default=0)


def _merge_equal(lines: dict[str, Series]) -> dict[str, Series]:
    """Gives equal series one line, because they would hide each other."""
    labels = defaultdict(list)
    for label, series in lines.items():
        labels[frozenset(series.items())].append(label)
    return {", ".join(_label(label) for label in same): lines[same[0]] for same in labels.values()}


class Charts:
    """The figures for a period that has a start. A method returns None if there is nothing to draw."""

    def __init__(self, period: Row, findings: list[Row], subjects: set[str]) -> None:
        self._start: float = period["start"]
        self._width: float = period["width"]
        self._buckets: int = period["buckets"]
        self._span, self._subjects = period["span"], subjects
        self._colors: dict[str, str] = {}  # by label
        self._findings = [
            (number, finding)
            for number, finding in enumerate(findings, 1)
            if None not in (finding["first_time"], finding["last_time"])
        ]

    def _shading(self) -> list[Figure]:
        return [
            {
                "type": "rect",
                "layer": "below",
                "x0": _date(finding["first_time"]),
                "x1": _date(finding["last_time"]),
                "yref": "paper",
                "y0": 0,
                "y1": 1,
                "fillcolor": shade,
                "line": {"color": shade, "width": 4},  # A finding may last only an instant.
            }
            for severity, shade in SHADES.items()
            for _, finding in self._findings
            if finding["severity"] == severity
        ]

    def _figure(self, traces: list[Figure], y_axis: Figure, height: int = 76, **layout: Any) -> Figure | None:
        if not traces:
            return None
        padding = self._span / 100
        x_axis = {
            "type": "date",
            "range": [_date(self._start - padding), _date(self._start + self._span + padding)],
            "tickformat": "%H:%M:%S.%L" if self._span < 10 else "%H:%M:%S" if self._span < 86400 else "%Y-%m-%d %Hh",
            "hoverformat": "%Y-%m-%d %H:%M:%S.%L UTC",
            "nticks": 8,
            "tickangle": 0,
            "gridcolor": "rgba(28,36,48,0.07)",
            "showline": True,
            "linecolor": "#c5ccd6",
        }
        common = {
            "height": height + 50,
            "margin": {"l": 184, "r": 24, "t": 28, "b": 22, "pad": 3, "autoexpand": False},
            "font": {"family": FONT, "size": 12, "color": "#46505f"},
            "paper_bgcolor": "rgba(0,0,0,0)",
            "plot_bgcolor": "rgba(0,0,0,0)",
            "xaxis": x_axis,
            "yaxis": {"fixedrange": True, "zeroline": False, "gridcolor": "rgba(28,36,48,0.07)", **y_axis},
            "showlegend": True,
            "legend": {
                "orientation": "h",
                "x": 0,
                "y": 1,
                "yanchor": "bottom",
                "traceorder": "normal",
                "maxheight": 400,
            },
            "hovermode": "x unified",
            "hoverlabel": {"bgcolor": "white", "namelength": -1},
            "shapes": self._shading(),
        }
        return {"data": traces, "layout": common | layout}

    def _middle(self, bucket: int) -> float:
        return self._start + (bucket + 0.5) * self._width

    def _points(self, name: str, series: Series, scale: float = 1) -> Figure:
        """Returns a trace with a value at the middle of each interval, or None where there is no data."""
        buckets = range(self._buckets)
        return {
            "name": name,
            "x": [_date(self._middle(bucket)) for bucket in buckets],
            "y": [series[bucket] * scale if bucket in series else None for bucket in buckets],
        }

    def _line(self, name: str, series: Series, style: Figure, scale: float = 1) -> Figure:
        """Returns a line that breaks at gaps. Only the points at a gap have markers, so that single ones show."""
        sizes = [0 if bucket - 1 in series and bucket + 1 in series else 4 for bucket in range(self._buckets)]
        return self._points(name, series, scale) | {
            "mode": "lines+markers",
            "cliponaxis": False,
            "line": {"width": 1.6} | style,
            "marker": {"size": sizes, "opacity": 1, "line": {"width": 0}},
        }

    def _color(self, label: str, traces: list[Figure]) -> str:
        """Returns a color that no trace has; if possible, the one that the label had in an earlier chart."""
        free = [color for color in PALETTE if all(color != trace["line"]["color"] for trace in traces)]
        if self._colors.get(label) not in free:
            self._colors[label] = min(free, key=list(self._colors.values()).count)
        return self._colors[label]

    def _lines(self, lines: Lines, scale: float = 1) -> list[Figure]:
        """Returns bold lines for the subjects, and thin ones for the others, hidden if they dwarf the subjects."""
        traces: list[Figure] = []
        for label, series in _merge_equal(lines.subjects).items():
            style = {"color": self._color(label.partition(", ")[0], traces), "width": 2.8}
            traces.append(self._line(f"<b>{label}</b>", series, style, scale))
        peak = max((max(series.values()) for series in lines.subjects.values()), default=0)
        for label, series in lines.others.items():
            if label == "failed":
                traces.append(self._line(label, series, {"color": RED, "width": 2.8}, scale))
                continue
            is_rest = label.startswith(("all ", "maximum of ")) or label[0].isdigit()
            style = {"color": GRAY if is_rest else self._color(_label(label), traces), "width": 1.4}
            visible = "legendonly" if median(series.values()) > DWARFS * peak > 0 else True
            traces.append(self._line(_label(label), series, style, scale) | {"visible": visible})
        return traces

    def _without_spike(self, traces: list[Figure], y_axis: Figure, floor: float = 0) -> Figure | None:
        """Returns a figure whose axis ignores a first fetch that dwarfs the rest, and notes its value."""
        visible = [trace for trace in traces if trace.get("visible", True) is True]
        points = [(y, x) for trace in visible for x, y in zip(trace["x"], trace["y"], strict=True) if y]
        steady = max([floor, *(_steady_peak(dict(enumerate(trace["y"]))) for trace in visible)])
        if not steady or max(points, default=(0,))[0] <= DWARFS * steady:
            return self._figure(traces, y_axis)
        peak, time = max(points)
        note = {"text": f"↑ {peak:,.0f}", "x": time, "y": 1, "yref": "paper", "xanchor": "left", "yanchor": "top"}
        note |= {"showarrow": False, "xshift": 4, "bgcolor": "rgba(255,255,255,0.8)"}
        clipped = [trace | {"cliponaxis": True} for trace in traces]
        return self._figure(clipped, y_axis | {"range": [0, 1.3 * steady]}, annotations=[note])

    def records(self, lines: Lines, is_fetched: bool, is_partial: bool) -> Figure | None:
        """If some records are unreadable, a line at zero would imply that there were none."""
        if is_partial and not any(any(series.values()) for series in (lines.subjects | lines.others).values()):
            return None
        draw = self._without_spike if is_fetched else self._figure
        return draw(self._lines(lines, 1 / self._width), _axis(1, tickformat="~s", hoverformat=",.4~r"))

    def durations(self, lines: Lines) -> Figure | None:
        return self._figure(self._lines(lines), _axis(0.5, ticksuffix="s", **SI_PREFIXES))

    def errors(self, series: dict[str, Series]) -> Figure | None:
        """Routine codes alone are not worth a chart."""
        if series.keys() <= {"routine"}:
            return None
        # Clients recover from many errors.
        is_alarming = any(finding["severity"] != "note" for _, finding in self._findings)
        colors = iter((RED, AMBER, PURPLE, INK) if is_alarming else (BLUE, SKY, PURPLE, INK))
        traces = []
        for name, counts in series.items():
            color = GRAY if name == "routine" else next(colors)
            bar = {"type": "bar", "width": self._width * 900, "marker": {"color": color}}  # in milliseconds
            traces.append(self._points(_label(name, 34), counts) | bar)
        return self._figure(traces, _axis(5, tickformat=",d"), 60, barmode="stack")

    def _lag_marks(self, lines: Lines) -> list[Figure]:
        """Returns markers for the lags that the first findings report, where their groups' lines reach them."""
        marks: list[Figure] = []
        for number, finding in self._findings:
            for label, lag, is_own in _reported_lags(finding):
                series = (lines.subjects | lines.others).get(label, {})
                times = [self._middle(bucket) for bucket, value in series.items() if value == lag]
                if times or is_own:
                    marks.append(
                        {
                            "x": [_date(max(times, default=finding["last_time"]))],
                            "y": [lag],
                            "text": [f"<b>#{number}: {lag:,}</b> "],
                            "mode": "markers+text",
                            "textposition": "bottom left" if len(marks) % 2 else "top left",
                            "textfont": {"color": INK},
                            "marker": {"color": SEVERITY_COLORS[finding["severity"]], "size": 10},
                            "cliponaxis": False,
                            "hoverinfo": "skip",
                            "showlegend": False,
                        }
                    )
        return marks[:MAX_SUBJECTS]

    def lag(self, lines: Lines, is_committed: bool) -> Figure | None:
        """A lag of a few offsets is not worth a chart."""
        marks = self._lag_marks(lines) if is_committed else []
        # Commits may be far apart.
        traces: list[Figure] = [trace | {"connectgaps": is_committed} for trace in self._lines(lines)]
        if not marks:  # No finding is about lag, so the worst group matters more than the subjects.
            traces = [trace | {"visible": True} for trace in traces]
        if not marks and all((value or 0) < MIN_LAG for trace in traces for value in trace["y"]):
            return None
        highest = max((mark["y"][0] for mark in marks), default=0)
        return self._without_spike(traces + marks, _axis(max(100, 1.3 * highest), tickformat=",d"), max(100, highest))

    def timeline(self, lanes: list[Row], events: list[Row]) -> Figure | None:
        """Returns lanes for the first findings, for brokers and groups, and for the events that concern neither."""
        labels, traces = self._finding_lanes()
        positions, active = {}, []
        marked = {(event["kind"], event["place"]) for event in events}
        for lane in lanes:
            if not (lane["active"] or lane["label"] in self._subjects or (lane["kind"], lane["place"]) in marked):
                continue
            positions[lane["kind"], lane["place"]] = len(labels)
            active += [(len(labels), *span) for span in self._runs(lane["active"])]
            label = _label(lane["label"], 26)
            labels.append(f"<b>{label}</b>" if lane["label"] in self._subjects else label)
        if any(event["kind"] is None for event in events):
            positions[None, None] = len(labels)
            labels.append("other events")
        if active:
            traces.append(_bars(active, "#b9c2cf", 5) | {"name": "responses seen", "showlegend": True})
        by_type = defaultdict(list)
        for event in events:
            by_type[event["event"]].append((positions[event["kind"], event["place"]], event))
        for name in EVENTS | by_type:
            if name in by_type:
                traces += _event_traces(name, by_type[name])
        y_axis = {"tickvals": list(range(len(labels))), "ticktext": labels, "range": [len(labels) - 0.4, -0.6]}
        return self._figure(traces, y_axis, LANE_HEIGHT * len(labels) + 4, hovermode="closest")

    def _finding_lanes(self) -> tuple[list[str], list[Figure]]:
        labels, traces = [], []
        for lane, (number, finding) in enumerate(self._findings[:MAX_FINDING_LANES]):
            color = SEVERITY_COLORS[finding["severity"]]
            name = _label(f"#{number} {finding['kind']}", 28)
            labels.append(f'<span style="color:{color}"><b>{name}</b></span>')
            ends = {"mode": "lines+markers", "marker": {"symbol": "square", "size": 9}}
            hover = {"hoverinfo": "x+text", "hovertext": name}
            traces.append(_bars([(lane, finding["first_time"], finding["last_time"])], color, 9) | ends | hover)
        return labels, traces

    def _runs(self, buckets: list[int]) -> list[tuple[float, float]]:
        """Returns the start and end of each run of consecutive intervals."""
        members = set(buckets)
        firsts = sorted(bucket for bucket in members if bucket - 1 not in members)
        ends = sorted(bucket + 1 for bucket in members if bucket + 1 not in members)
        return [
            (self._start + first * self._width, self._start + end * self._width)
            for first, end in zip(firsts, ends, strict=True)
        ]


def _describe(event: Row) -> str:
    lines = [event["subject"], text.sentence(event["description"] or event["event"])]
    if event["count"] > 1:
        lines.append(f"and {text.counted(event['count'] - 1, 'similar event')}")
    return "<br>".join(_label(line, 120) for line in lines if line)


def _event_traces(name: str, placed: list[tuple[int, Row]]) -> list[Figure]:
    """Returns the markers for the events of one type, and bars for the durations that end at them."""
    symbol, color = EVENTS.get(name, ("circle", INK))
    spans = [(lane, event["time"] - event["longest"], event["time"]) for lane, event in placed if event["longest"]]
    markers = {
        "name": _label(name.replace("-", " ").replace("isr", "ISR")),
        "x": [_date(event["time"]) for _, event in placed],
        "y": [lane for lane, _ in placed],
        "mode": "markers",
        "marker": {"symbol": symbol, "color": color, "size": 11, "line": {"color": "white", "width": 1}},
        "hoverinfo": "x+text",
        "hovertext": [_describe(event) for _, event in placed],
    }
    bars = _bars(spans, RED if name == "broker-back" else color, 5)
    return [bars | {"legendgroup": name}, markers | {"legendgroup": name}]


def _axis(minimum: float, **formats: str) -> Figure:
    """Returns an axis from zero that reaches `minimum` at least, so that trivial values do not look like a peak."""
    return {"nticks": 4, "rangemode": "tozero", "autorangeoptions": {"include": minimum}, **formats}
