# SPDX-License-Identifier: GPL-2.0-or-later
"""During a live capture, the packet list gives no premature verdict. After Stop, it equals that of the saved file."""

import re
from pathlib import Path

import pytest

from tests.common.bystanders import http_requests
from tests.common.cases import case
from tests.common.marks import sweeps
from tests.common.tshark import REPO
from tests.gui.desktop import Desktop, poll, wait_for
from tests.gui.wireshark import LiveCapture, PacketList, Wireshark, pcap_records, write_pcap

pytestmark = pytest.mark.slow

LOST = REPO / "captures/findings/lost-records.pcap.gz"
VERDICT = re.compile(r"unacknowledged|connection (closed|reset)|\t\[[a-z]+(-[a-z]+)+\]|see Tools")
ANSWERED_WITHOUT_ACKNOWLEDGMENT = {"live/wrong-length": {118}}  # frames; the response is malformed
NEEDS_RELOAD = "Warning: the packet list is out of date"


def saved_list(desktop: Desktop, records: list[bytes]) -> PacketList:
    """Reads the file twice, because the plugin keeps the names of topic IDs from a live capture or an earlier file."""
    with Wireshark(desktop, [write_pcap(records)]) as gui:
        gui.wait_for_rows(len(records))
        gui.press("ctrl+r")
        gui.read("findings", len(records))
        return gui.packet_list()


def frames_of(rows: list[str]) -> list[int]:
    return [int(row.split("\t")[0]) for row in rows]


def verdicts(rows: list[str]) -> set[int]:
    """Returns the frames whose rows have a finding or say what did not happen."""
    return set(frames_of([row for row in rows if VERDICT.search(row)]))


def lua(scratch: Path, code: str) -> list[str]:
    """Returns the arguments that load a script, in which `code` defines the postdissector probe.dissector."""
    script = scratch / "probe.lua"
    script.write_text(f'local probe = Proto("probe", "Probe")\n{code}\nregister_postdissector(probe)\n')
    return ["-X", f"lua_script:{script}"]


def log_first_passes(scratch: Path) -> list[str]:
    code = """
        function probe.dissector(_, packet)
            if not packet.visited then io.stderr:write("first pass\\n") end
        end"""
    return lua(scratch, code)


def first_passes(gui: Wireshark) -> int:
    """Returns how often a packet has been dissected as if for the first time."""
    return gui.log.read_text().count("first pass\n")


def test_write_has_no_verdict_until_its_response(desktop: Desktop) -> None:
    """Frame 12 is a Produce request, and frame 14 its response."""
    with LiveCapture(desktop, pcap_records(case("live/healthy-producer"))) as gui:
        gui.send(13)
        assert gui.wait_for_rows(13)[11].endswith("Produce v7 Request, orders [0 (1 record, 73 bytes)]")
        assert not re.search(r"(?i)\[Status: |No response|Response in Frame", gui.details(12))
        gui.send(14)
        gui.wait_for_rows(14)
        details = gui.details(12)
        assert "Response in Frame: 14" in details and "Status: acknowledged" in details


@pytest.mark.parametrize(
    ("name", "final_text"),
    sweeps(
        [
            ("live/topic-names-at-end", "\t[18 errors, "),
            ("live/broker-killed", "unacknowledged, 118 bytes)], connection reset by the broker"),
            ("live/healthy-producer", "Produce v7 Response"),
            ("live/wrong-length", "73 bytes)], wrong length"),
            ("drills/broker-killed-below-min-isr", "\t[broker-down] "),
            ("drills/tls-broker-frozen", "see Tools"),
        ],
        quick=1,
    ),
)
def test_list_after_stop_is_that_of_the_file(desktop: Desktop, name: str, final_text: str) -> None:
    records = pcap_records(case(name))
    expected = saved_list(desktop, records)
    assert final_text in "\n".join(expected.rows)
    with LiveCapture(desktop, records) as gui:
        for last_frame in (len(records) // 3, len(records) * 2 // 3, len(records)):
            gui.send(last_frame)
            assert verdicts(gui.wait_for_rows(last_frame)) <= ANSWERED_WITHOUT_ACKNOWLEDGMENT.get(name, set())
        gui.stop()
        shown = poll(gui.packet_list, lambda shown: shown == expected)
        assert shown.rows == expected.rows
        assert shown == expected


@pytest.mark.sweep
def test_colors_after_a_long_renewal(desktop: Desktop, scratch: Path) -> None:
    """A script makes the renewal take two seconds, during which Wireshark repaints its window."""
    records = pcap_records(LOST)
    expected = saved_list(desktop, records)
    delay = f"""
        local seen = {{}}
        function probe.dissector(_, packet)
            local start = os.clock()
            while seen[packet.number] and not packet.visited and os.clock() < start + {2 / len(records)} do end
            seen[packet.number] = true
        end"""
    with LiveCapture(desktop, records, lua(scratch, delay)) as gui:
        gui.send()
        gui.wait_for_rows(len(records))
        gui.stop()
        wait_for("the renewal", gui.has_red_light)
        assert poll(gui.packet_list, lambda shown: shown == expected) == expected


def test_active_filter_is_applied_again(desktop: Desktop) -> None:
    with LiveCapture(desktop, pcap_records(case("live/broker-killed"))) as gui:
        gui.apply_filter("kafka.no_response || frame.number in {1, 66}")
        gui.send()
        assert frames_of(gui.wait_for_rows(2)) == [1, 66]
        gui.type_filter("frame.number ==")  # This text is not in effect.
        gui.stop()
        assert frames_of(gui.wait_for_rows(8)) == [1, 20, 22, 24, 30, 38, 47, 66]


@pytest.mark.sweep
def test_window_keeps_its_buttons_after_stop(desktop: Desktop) -> None:
    records = pcap_records(LOST)
    with LiveCapture(desktop, records) as gui:
        gui.send()
        gui.wait_for_rows(len(records))
        window = gui.open("findings")
        gui.stop()
        wait_for("the renewal", gui.has_red_light)
        assert "OUT OF DATE" not in window.text()
        window.show_first_finding()
        assert frames_of(gui.wait_for_rows(8)) == [61, 64, 67, 70, 73, 76, 247, 264]


@pytest.mark.sweep
def test_capture_without_kafka_is_left_alone(desktop: Desktop, scratch: Path) -> None:
    records = pcap_records(http_requests(5).write(scratch / "http.pcap"))
    with LiveCapture(desktop, records, log_first_passes(scratch)) as gui:
        gui.send()
        gui.wait_for_rows(len(records))
        gui.stop()
        assert NEEDS_RELOAD not in gui.read("findings")
        assert first_passes(gui) == len(records)


@pytest.mark.sweep
def test_slow_renewal_is_skipped(desktop: Desktop, scratch: Path) -> None:
    """A script makes the first pass take six seconds."""
    records = pcap_records(LOST)
    delay = f"""
        function probe.dissector(_, packet)
            local start = os.clock()
            while not packet.visited and os.clock() < start + {6 / len(records)} do end
        end"""
    with LiveCapture(desktop, records, lua(scratch, delay)) as gui:
        gui.send()
        live_rows = gui.wait_for_rows(len(records))
        gui.stop()
        text = gui.read("findings")
        assert text.startswith(NEEDS_RELOAD) and "309 acknowledged records" in text
        assert gui.rows() == live_rows and gui.has_red_light()
        gui.press("ctrl+r")
        wait_for("the reload", gui.rows, lambda rows: "see Tools" in "".join(rows))
        assert NEEDS_RELOAD not in gui.read("findings")


@pytest.mark.sweep
def test_ring_buffer_renews_only_its_last_file(desktop: Desktop, scratch: Path) -> None:
    records = pcap_records(case("live/broker-killed"))[:19] * 3 + pcap_records(case("live/broker-killed"))[:17]
    ring = ["-b", "packets:19", "-b", "files:3", "-w", scratch / "ring.pcapng"]
    with LiveCapture(desktop, records, [*ring, *log_first_passes(scratch)]) as gui:
        for last_frame, row_count in [(30, 11), (50, 12), (None, 17)]:
            gui.send(last_frame)
            gui.wait_for_rows(row_count)
        assert first_passes(gui) == len(records)
        gui.stop()
        wait_for("the renewal", gui.rows, lambda rows: "unacknowledged" in "".join(rows))
        assert first_passes(gui) == len(records) + 17


@pytest.mark.sweep
def test_restart_close_and_quit(desktop: Desktop) -> None:
    records = pcap_records(LOST)
    with LiveCapture(desktop, records) as gui:
        gui.send(200)
        gui.wait_for_rows(200)
        window = gui.open("findings")
        gui.restart()
        gui.send()
        assert not verdicts(gui.wait_for_rows(len(records)))
        assert window.text().startswith("OUT OF DATE")
        gui.stop()
        wait_for("the renewal", gui.has_red_light)
        gui.press("ctrl+w")
        gui.wait_for_title("Network Analyzer")
        gui.quit()


@pytest.mark.sweep
def test_quit_during_a_capture(desktop: Desktop) -> None:
    with LiveCapture(desktop, pcap_records(LOST)) as gui, gui.sending(20):
        wait_for("packets", gui.rows)
        gui.open("producers").last_frame()
        gui.open("findings")
        gui.quit()
