# SPDX-License-Identifier: GPL-2.0-or-later
"""Renders the page. The template escapes every value, and the page's policy allows only its own two scripts."""

import base64
import hashlib
from collections import Counter
from functools import partial
from pathlib import Path
from typing import Any

import jinja2
from markupsafe import Markup
from plotly.offline import get_plotlyjs

from kafka_pcap.report import text
from kafka_pcap.report.charts import Charts, Figure
from kafka_pcap.report.data import Row, Tables

TEMPLATES = Path(__file__).with_name("templates")
MAX_TEXT = 1000  # characters


def _finalize(value: Any) -> Any:
    """Is applied to everything that the template prints, before it is escaped."""
    if value is None:
        return text.UNKNOWN
    return text.clip(value, MAX_TEXT) if isinstance(value, str) and not isinstance(value, Markup) else value


def _environment(files: list[str]) -> jinja2.Environment:
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(TEMPLATES),
        autoescape=True,
        finalize=_finalize,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    environment.filters["relative"] = partial(text.common_folder(files).sub, "")
    for function in text.clip, text.sentence, text.number, text.counted, text.size, text.duration, text.timestamp:
        environment.filters[function.__name__] = function
    environment.policies["json.dumps_kwargs"] = {"separators": (",", ":")}
    return environment


def _verdict(severities: Counter[str], is_readable: bool, is_checked: bool, is_complete: bool) -> tuple[str, str]:
    """Returns the style and the text of the headline. Only a capture that was examined completely is "healthy"."""
    counts = ", ".join(text.counted(count, severity) for severity, count in severities.items())
    headline = f"Findings: {counts}" if counts else "No findings"
    if severities["error"] or severities["warning"]:
        return next(iter(severities)), headline
    if not is_readable:
        return "unknown", "No Kafka messages could be read"
    if not counts and not is_checked:
        return "unknown", "No checks for findings could run"
    if not is_complete:
        return "unknown", f"{headline} in what could be read"
    return "note" if counts else "healthy", headline


def _figures(tables: Tables, period: Row, totals: Row, findings: list[Row], events: list[Row]) -> dict[str, Figure]:
    """Returns the charts that have something to show, in their order on the page."""
    if period["start"] is None:
        return {}
    charts = Charts(period, findings, tables.subjects())
    lag = charts.lag(tables.lag(), is_committed=True)
    figures = {
        "timeline": charts.timeline(tables.lanes(), events),
        "lag": lag
        if any("lag-growing" in (finding["kind"], *finding["effect_kinds"]) for finding in findings)
        else None,
        "errors": charts.errors(tables.errors()),
        "produced": charts.records(tables.records("produced"), is_fetched=False, is_partial=totals["lacks_produced"]),
        "consumed": charts.records(tables.records("consumed"), is_fetched=True, is_partial=totals["lacks_consumed"]),
        "durations": charts.durations(tables.durations()),
    }
    figures = {name: figure for name, figure in figures.items() if figure}
    figures |= {"lag": lag} if lag else {"fetch-lag": charts.lag(tables.fetch_lag(), is_committed=False)}
    return {name: figure for name, figure in figures.items() if figure}


def render(tables: Tables, problems: list[str], notes: list[str], unknowns: list[str]) -> str:
    """Returns the HTML document. Raises duckdb.Error.

    `problems` say what could not be read, so the capture is not called healthy. `notes` say how it was read. `unknowns`
    count the values that are unknown, as some are in any capture.
    """
    files, period, totals, windows = tables.files(), tables.period(), tables.totals(), tables.windows()
    findings, counts = tables.findings(), Counter(tables.finding_counts())
    events, event_count = tables.events()
    severities: Counter[str] = Counter()
    for (severity, _), count in counts.items():
        severities[severity] += count
    is_readable = totals["messages"] > 0
    is_checked = any(window["any_measured"] for window in windows.rows)
    is_complete = not problems and any(window["all_whole"] for window in windows.rows)
    scripts = [get_plotlyjs(), (TEMPLATES / "page.js").read_text(encoding="utf-8")]
    environment = _environment(files)
    environment.globals["no_client_id"] = "(unknown client ID)" if tables.unnamed_messages() else "(no client ID)"
    template = environment.get_template("page.html")
    return template.render(
        verdict=_verdict(severities, is_readable, is_checked, is_complete),
        is_readable=is_readable,
        files=files,
        period=period,
        totals=totals,
        windows=windows,
        findings=findings,
        omitted_findings=counts - Counter((finding["severity"], finding["kind"]) for finding in findings),
        events=events,
        event_count=event_count,
        figures=_figures(tables, period, totals, findings, events),
        brokers=tables.brokers(),
        subjects=tables.subjects(),
        producers=tables.clients_by_topic("producer"),
        consumers=tables.clients_by_topic("consumer"),
        groups=tables.groups(),
        paths=tables.paths(),
        slowest=tables.slowest(),
        clients=tables.clients(),
        topics=tables.topics(),
        failures=tables.failures(),
        problems=problems,
        notes=notes,
        unknowns=unknowns,
        scripts=[Markup(script) for script in scripts],
        script_hashes=[base64.b64encode(hashlib.sha256(script.encode()).digest()).decode() for script in scripts],
    )
