# SPDX-License-Identifier: GPL-2.0-or-later
"""During a live capture, a window shows what tshark prints for the same frames, and opening it changes nothing."""

import re
from contextlib import closing
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.gui import MENU, wireshark
from tests.common.tables import run_table
from tests.common.traffic import Client, Topic, Traffic
from tests.gui.desktop import Desktop, wait_for
from tests.gui.wireshark import RANGE_NOTE, LiveCapture, Window, pcap_records, write_pcap

pytestmark = pytest.mark.slow


def check_text(text: str, name: str, records: list[bytes]) -> None:
    """Compares Findings or Summary with tshark, which prints its warnings on standard error."""
    path = write_pcap(records[: int(RANGE_NOTE.search(text)[1])])
    printed = run_table(path, name, ["-2"], "text", check_stderr=False)
    shown = re.sub(r"(?m)^#\d+ ", "", text).replace("tshark -z kafka,summary,format=json", "format=json")
    # The number before a title moves its line breaks.
    assert " ".join(printed.text.split()) in " ".join(shown.split())
    assert re.findall("(?m)^Warning: (.*)", text) == [line.split(": ", 1)[1] for line in printed.warnings]


def check_table(window: Window, name: str, records: list[bytes]) -> int:
    """Compares a dialog with the same table in tshark, and returns its last frame."""
    last_frame = window.last_frame()
    printed = wireshark(last_frame).read(write_pcap(records[:last_frame]), ["-2", "-q", "-z", f"kafka,{name}"]).text
    _, *rows = [line.replace(" |", " ").split() for line in printed.splitlines() if " |" in line]
    assert rows and window.rows() == rows
    return last_frame


def test_looking_changes_nothing(desktop: Desktop) -> None:
    """The detectors need topic names that arrive only at the end of this capture."""
    records = pcap_records(case("live/topic-names-at-end"))
    with LiveCapture(desktop, records) as gui:
        for last_frame in (len(records) // 2, len(records)):
            gui.send(last_frame)
            gui.wait_for_rows(last_frame)
            gui.details(8)
            text = gui.read("findings", last_frame)
            check_text(text, "findings", records)
        assert "\n#35 " in text
        gui.stop()
        # The renewal knows all names from the start, which one more finding needs.
        assert "too late" not in wait_for("the renewal", lambda: gui.read("findings"), lambda text: "\n#36 " in text)


def test_packets_that_arrive_while_a_window_is_filled(desktop: Desktop, scratch: Path) -> None:
    """The first 30,000 packets make each retap long enough for more to arrive."""
    traffic = Traffic()
    producer = Client(traffic, "shop").on(Topic("orders"))
    for offset in range(25_000):
        producer.produce(traffic.batch(), offset)
    records = pcap_records(traffic.write(scratch / "producer.pcap"))
    with LiveCapture(desktop, records) as gui:
        gui.send(30_000)
        gui.read("findings", 30_000)
        with gui.sending(100):
            check_text(gui.read("summary"), "summary", records)
            window = gui.open("producers")
            first_range = check_table(window, "producers", records)
            window.apply()
            wait_for("a longer range", window.last_frame, lambda last_frame: last_frame > first_range)
            assert check_table(window, "producers", records) < len(records)


@pytest.mark.sweep
def test_message_whose_length_is_too_large(desktop: Desktop) -> None:
    """Frames 12 and 102 are requests that never reach their declared length."""
    records = pcap_records(case("live/wrong-length"))
    with LiveCapture(desktop, records) as gui:
        gui.send()
        check_text(gui.read("summary", len(records)), "summary", records)
        check_table(gui.open("records"), "records", records)


@pytest.mark.sweep
def test_every_window(desktop: Desktop) -> None:
    records = pcap_records(case("drills/broker-killed-below-min-isr"))
    start = len(records) * 3 // 4
    with LiveCapture(desktop, records) as gui:
        gui.send(start)
        gui.read("findings", start)
        with gui.sending(15):
            for name in list(MENU)[:2]:
                check_text(gui.read(name), name, records)
            for name in list(MENU)[2:]:
                with closing(gui.open(name)) as window:
                    check_table(window, name, records)
