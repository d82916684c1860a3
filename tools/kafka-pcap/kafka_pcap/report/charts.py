# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds the figures for Plotly. All have the same time axis and margins, so that they line up."""

import html
from collections import defaultdict
from typing import Any

from kafka_pcap.report import text
from kafka_pcap.report.data import Row, Series

Figure = dict[str, Any]  # data and layout

# Red and amber are reserved for problems. The others are from the color-blind-safe palette of Okabe and Ito.
BLUE, SKY, GREEN, PURPLE, GRAY, INK = "#0072b2", "#56b4e9", "#009e73", "#a05195", "#8a94a3", "#1c2430"
RED, AMBER = "#c62828", "#d98200"
SEVERITY_COLORS = {"error": RED, "warning": AMBER, "note": "#5b6f8f"}
SHADES = {"note": "#eff2f8", "warning": "#fff4de", "error": "#fdebea"}  # In the order of painting.
DOTTED = {"width": 1.2, "dash": "dot"}
# The styles of lines. What is produced is usually fetched, and would be hidden by that if it were not wider.
LINES = {
    "produced": {"color": SKY, "width": 3.5},
    "fetched": {"color": "#00684a", "width": 1.3},
    "replicated": {"color": GRAY, **DOTTED},
    "Produce p50": {"color": SKY},
    "Produce p99": {"color": BLUE},
    "Produce max": {"color": BLUE, **DOTTED},
    "other p99": {"color": PURPLE},
    "other max": {"color": PURPLE, **DOTTED},
    "fetch lag": {"color": INK, "dash": "dot"},
}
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
PLOT_WIDTH = 690  # pixels, in a window of 1440


def _label(name: str, limit: int = 30) -> str:
    """Escapes untrusted text, because Plotly interprets tags and links. It must never be part of a hovertemplate."""
    return html.escape(text.clip(name, limit), quote=False)


def _date(time: float) -> str:
    """Plotly would show a number in the reader's time zone."""
    return text.timestamp(time, "microseconds")


def _bars(spans: list[tuple[float, float, float]], color: str, width: int) -> Figure:
    """Returns a trace of horizontal bars, each given by its lane, start and end."""
    return {
        "x": [value for _, start, end in spans for value in (_date(start), _date(end), None)],
        "y": [value for lane, _, _ in spans for value in (lane, lane, None)],
        "mode": "lines",
        "line": {"color": color, "width": width},
        "hoverinfo": "skip",
        "showlegend": False,
    }


def _legend_overflow(traces: list[Figure]) -> int:
    """Estimates the pixels that a legend takes from its chart by wrapping, which it does in columns of equal width."""
    widths = [45 + len(trace["name"]) * (8.5 if trace["name"].isupper() else 6) for trace in traces if "name" in trace]
    if sum(widths) <= PLOT_WIDTH:
        return 0
    return LANE_HEIGHT * ((len(widths) - 1) // max(1, int(PLOT_WIDTH / max(widths))))


class Charts:
    """The figures for a period that has a start. A method returns None if there is nothing to draw."""

    def __init__(self, period: Row, findings: list[Row]) -> None:
        self._start, self._width, self._buckets = period["start"], period["width"], period["buckets"]
        self._span = period["span"]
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

    def _figure(self, traces: list[Figure], y_axis: Figure, height: int = 84, **layout: Any) -> Figure | None:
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
            "height": height + 50 + _legend_overflow(traces),
            "margin": {"l": 184, "r": 24, "t": 28, "b": 22, "pad": 3},
            "font": {"family": FONT, "size": 12, "color": "#46505f"},
            "paper_bgcolor": "rgba(0,0,0,0)",
            "plot_bgcolor": "rgba(0,0,0,0)",
            "xaxis": x_axis,
            "yaxis": {"fixedrange": True, "zeroline": False, "gridcolor": "rgba(28,36,48,0.07)", **y_axis},
            "showlegend": True,
            "legend": {"orientation": "h", "x": 0, "y": 1, "yanchor": "bottom", "traceorder": "normal"},
            "minreducedheight": 10,
            "hovermode": "x unified",
            "hoverlabel": {"bgcolor": "white", "namelength": -1},
            "shapes": self._shading(),
        }
        return {"data": traces, "layout": common | layout}

    def _points(self, name: str, series: Series, scale: float = 1) -> Figure:
        """Returns a trace with a value at the middle of each interval, or None where there is no data."""
        buckets = range(self._buckets)
        return {
            "name": name,
            "x": [_date(self._start + (bucket + 0.5) * self._width) for bucket in buckets],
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

    def _lines(self, series: dict[str, Series], scale: float = 1) -> list[Figure]:
        """Returns the series that LINES names."""
        return [self._line(name, series[name], style, scale) for name, style in LINES.items() if name in series]

    def throughput(self, flows: dict[str, Series]) -> Figure | None:
        return self._figure(self._lines(flows, 1 / self._width), _axis(10, ticksuffix="B/s", **SI_PREFIXES))

    def latency(self, series: dict[str, Series]) -> Figure | None:
        return self._figure(self._lines(series), _axis(0.1, ticksuffix="s", **SI_PREFIXES))

    def errors(self, series: dict[tuple[str, str | None], Series]) -> Figure | None:
        # Healthy traffic has errors too.
        is_alarming = any(finding["severity"] != "note" for _, finding in self._findings)
        colors = iter((RED, AMBER, PURPLE) if is_alarming else (BLUE, SKY, PURPLE))
        traces = []
        for (kind, error), counts in series.items():
            name, color = (error, next(colors)) if error else (kind, INK if kind == "other" else GRAY)
            bar = {"type": "bar", "width": self._width * 900, "marker": {"color": color}}  # in milliseconds
            traces.append(self._points(_label(name, 34), counts) | bar)
        return self._figure(traces, _axis(5, tickformat=",d"), 64, barmode="stack")

    def lag(self, committed: dict[str, Series], fetched: dict[str, Series]) -> Figure | None:
        traces = [
            self._line(_label(name, 26), series, {"color": color}) | {"marker": {"size": 5}}
            for (name, series), color in zip(committed.items(), (PURPLE, BLUE, GREEN, GRAY), strict=False)
        ]
        traces += self._lines(fetched)
        return self._figure(traces, _axis(100, tickformat=",d"))

    def timeline(self, lanes: list[Row], events: list[Row]) -> Figure | None:
        """Returns lanes for the first findings, for brokers and groups, and for the events that concern neither."""
        labels, traces = self._finding_lanes()
        positions, active = {}, []
        for lane in lanes:
            positions[lane["kind"], lane["place"]] = len(labels)
            active += [(len(labels), *span) for span in self._runs(lane["active"])]
            labels.append(_label(lane["label"], 26))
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
