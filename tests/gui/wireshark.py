# SPDX-License-Identifier: GPL-2.0-or-later
"""Operates the real Wireshark with the Kafka profile, and reads what it shows."""

import itertools
import os
import re
import select
import shutil
import signal
import struct
import subprocess
import threading
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Self

from tests.common.gui import MENU
from tests.common.pcap_reader import frames
from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.gui.desktop import HEIGHT, TIMEOUT, WIDTH, Desktop, poll, wait_for

MAIN_TITLE = "main window"
PREFERENCES = f"""
gui.window_title: {MAIN_TITLE}
gui.ask_unsaved: FALSE
gui.layout_type: 1
gui.layout_content_1: PLIST
gui.layout_content_2: PDETAILS
gui.layout_content_3: NONE
gui.qt.font_name: DejaVu Sans Mono,7,-1,5,50,0,0,0,0,0
"""
LIST_HEIGHT = HEIGHT - 300
# Positions in the main window, which suit Wireshark 4.0 to 4.6.
STOP_BUTTON, RESTART_BUTTON, FILTER_BAR, FIRST_ROW = (54, 39), (88, 39), (300, 74), (900, 112)
RANGE_NOTE = re.compile(r"this window covers frames 1 to (\d+) and is not updated")
PCAP_HEADER = struct.pack("<IHHiIII", 0xA1B23C4D, 2, 4, 0, 0, 262144, 1)  # nanoseconds, Ethernet


def pcap_records(path: Path) -> list[bytes]:
    """Returns the packets of a capture as the records that follow PCAP_HEADER."""
    return [
        struct.pack("<IIII", *divmod(frame.time_ns, 10**9), len(frame.data), frame.wire_length) + frame.data
        for frame in frames(path)
    ]


def write_pcap(records: Sequence[bytes]) -> Path:
    """Returns a new file with these records."""
    path = scratch_dir() / "saved.pcap"
    path.write_bytes(PCAP_HEADER + b"".join(records))
    return path


def is_drawn(colors: list[str]) -> bool:
    """Returns whether the selection, whose color is at the top, has shrunk to one row."""
    return colors[0] not in colors[20:]


class Window:
    """A window from Tools → Kafka. It is resized, so that its buttons are at known positions."""

    WIDTH, HEIGHT = 1380, 400

    def __init__(self, desktop: Desktop, window: str) -> None:
        self.desktop = desktop
        self.id = window

        def resize() -> tuple[int, int]:
            desktop.xdotool("windowsize", window, self.WIDTH, self.HEIGHT, "windowmove", window, 0, HEIGHT - 500)
            return desktop.size(window)

        wait_for("the window's size", resize, lambda size: size == (self.WIDTH, self.HEIGHT))

    def click(self, x: int, y: int) -> None:
        """Negative coordinates count from the bottom right corner."""
        self.desktop.activate(self.id)
        self.desktop.click(self.id, x % self.WIDTH, y % self.HEIGHT)

    def _copy(self, x: int, y: int, *keys: str) -> str:
        def click_and_press() -> None:
            self.click(x, y)
            self.desktop.press(*keys)

        return self.desktop.copy(click_and_press)

    def text(self) -> str:
        """Returns the contents of Findings or Summary."""
        return wait_for("the window's text", lambda: self._copy(40, 20, "ctrl+a", "ctrl+c"))

    def show_first_finding(self) -> None:
        """Clicks "Show #1" in a window with one finding."""
        self.click(self.WIDTH // 2 - 100, -23)

    def last_frame(self) -> int:
        """Returns the frame up to which a table says that it reaches. Its notes and warnings precede its rows."""

        def find_note() -> re.Match[str] | None:
            lines = (self._copy(200, 40, "Home", *["Down"] * row, "ctrl+c") for row in range(6))
            return next(filter(None, map(RANGE_NOTE.search, lines)), None)

        return int(wait_for("the note about the frames", find_note)[1])

    def rows(self) -> list[list[str]]:
        """Returns the words in each row of a table that has been filled, through its Copy button."""
        text = wait_for("the table's text", lambda: self._copy(-230, -23))
        return [line.split() for line in text.splitlines() if re.match(r" *\d+ ", line)]

    def apply(self) -> None:
        self.click(-50, -53)

    def close(self) -> None:
        self.desktop.activate(self.id)
        self.desktop.press("alt+F4")
        wait_for("the window to close", lambda: self.id not in self.desktop.windows("Kafka"))


@dataclass(frozen=True)
class PacketList:
    """What the main window shows. The colors are those of the rows on the screen, one for each line of pixels."""

    rows: list[str]
    colors: list[str]
    expert_light: list[str]


class Wireshark:
    """A running Wireshark with its own configuration. Use it in a `with` statement."""

    def __init__(self, desktop: Desktop, arguments: Sequence[str | Path], folder: Path | None = None) -> None:
        self.desktop = desktop
        self.folder = folder or scratch_dir()
        self.id = ""  # of the main window
        self.log = self.folder / "log"
        self._configure()
        variables = {"DISPLAY": desktop.display, "XDG_CONFIG_HOME": self.folder, "TMPDIR": self.folder}
        variables["WIRESHARK_EXTCAP_DIR"] = self.folder / "no-extcap"  # Listing their interfaces takes seconds.
        launcher = Tshark(extra_env=tuple((name, str(value)) for name, value in variables.items()))
        command = launcher.command(["-C", "Kafka", *arguments], "wireshark")
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, cwd=self.folder, start_new_session=True)

    def _configure(self) -> None:
        config = self.folder / "wireshark"
        profile = shutil.copytree(REPO / "profile/Kafka", config / "profiles/Kafka")
        with (profile / "preferences").open("a") as preferences:
            preferences.write(PREFERENCES)
        with (profile / "recent").open("a") as recent:
            recent.write(f"gui.geometry_main_upper_pane: {LIST_HEIGHT}\ngui.geometry_main_lower_pane: 150\n")
        geometry = {"x": 0, "y": 0, "width": WIDTH, "height": HEIGHT - 30}
        (config / "recent_common").write_text("".join(f"gui.geometry_main_{k}: {v}\n" for k, v in geometry.items()))
        for path in [config, *config.rglob("*")]:
            path.chmod(0o777)

    def __enter__(self) -> Self:
        try:
            self.wait_until_ready()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        print(self.log.read_text())  # pytest shows it if the test fails.
        wait_for("the windows to disappear", lambda: not self.desktop.windows(f"Kafka|{MAIN_TITLE}"))

    def wait_until_ready(self) -> None:
        self.wait_for_title("pcap")

    def wait_for_title(self, pattern: str) -> None:
        (self.id,) = wait_for(f"the title {pattern}", lambda: self.windows(f"{pattern}.*{MAIN_TITLE}"))

    def windows(self, title: str) -> list[str]:
        assert self.process.poll() is None, f"Wireshark exited with {self.process.returncode}"
        return self.desktop.windows(title)

    def press(self, *keys: str) -> None:
        self.desktop.activate(self.id)
        self.desktop.press(*keys)

    def click(self, x: int, y: int) -> None:
        self.desktop.activate(self.id)
        self.desktop.click(self.id, x, y)

    def quit(self) -> None:
        self.press("ctrl+q")
        assert self.process.wait(TIMEOUT) == 0

    def type_filter(self, text: str) -> None:
        """Replaces the text in the filter bar, without applying it."""
        self.click(*FILTER_BAR)
        self.desktop.press("ctrl+a")
        self.desktop.xdotool("type", text + " ")  # The space closes the list of suggestions.

    def apply_filter(self, text: str) -> None:
        self.type_filter(text)
        self.desktop.press("Return")

    def rows(self) -> list[str]:
        """Returns the text of the packet list, which must have no row or several. Tabs separate the columns."""

        def select_and_copy() -> None:
            self.click(*FIRST_ROW)
            self.desktop.press("ctrl+a", "ctrl+c")

        return [row for row in self.desktop.copy(select_and_copy).splitlines() if "\t" in row]

    def wait_for_rows(self, count: int) -> list[str]:
        return wait_for(f"{count} rows", self.rows, lambda rows: len(rows) == count)

    def expert_light(self) -> list[str]:
        return self.desktop.pixels(17, range(HEIGHT - 32, HEIGHT - 10))

    def has_red_light(self) -> bool:
        return any(red > 180 and green < 120 for red, green, _ in map(bytes.fromhex, self.expert_light()))

    def colors(self) -> list[str]:
        """Samples the blank part of the first column, from the first row downward, with only that row selected."""

        def sample() -> list[str]:
            return self.desktop.pixels(40, range(FIRST_ROW[1] + 20, LIST_HEIGHT))

        def select_first_row() -> None:
            self.click(*FIRST_ROW)
            self.desktop.xdotool("mousemove", WIDTH, HEIGHT)  # The row under the pointer has another color.
            self.desktop.press("Home", "ctrl+c")

        wait_for("a single selected row", lambda: self.desktop.copy(select_first_row), lambda t: t.count("\n") <= 1)
        samples = itertools.pairwise(iter(sample, None))
        return wait_for("the drawing", lambda: next(samples), lambda pair: pair[0] == pair[1] and is_drawn(pair[0]))[0]

    def packet_list(self) -> PacketList:
        return PacketList(self.rows(), self.colors(), self.expert_light())

    def details(self, frame: int) -> str:
        """Selects a frame in the unfiltered list, and returns its whole tree."""

        def select_and_copy() -> None:
            self.click(*FIRST_ROW)
            self.desktop.press("Home", *["Down"] * (frame - 1))
            self.click(WIDTH // 2, HEIGHT - 100)
            self.desktop.press("ctrl+Right", "ctrl+alt+shift+a")

        return wait_for("the tree", lambda: self.desktop.copy(select_and_copy), lambda t: f"Frame {frame}:" in t)

    def open(self, table: str) -> Window:
        """Opens an item of Tools → Kafka."""
        title = f"Kafka {MENU[table]}"
        before = self.windows(title)

        def new_windows() -> list[str]:
            return [window for window in self.windows(title) if window not in before]

        def try_to_open() -> list[str]:
            """Keys can get lost while Wireshark reads the packets. Kafka is the last item before Lua."""
            self.press("alt+t", "Up", "Up", "Right", *["Down"] * list(MENU).index(table), "Return")
            if not poll(new_windows, timeout=10):
                self.desktop.press("Escape", "Escape", "Escape")
            return new_windows()

        return Window(self.desktop, wait_for(title, try_to_open)[0])

    def read(self, table: str, last_frame: int | None = None) -> str:
        """Returns the text of Findings or Summary. Opens the window again until it covers the frames."""

        def open_and_read() -> str:
            with closing(self.open(table)) as window:
                return window.text()

        def is_filled(text: str) -> bool:
            note = RANGE_NOTE.search(text)
            return note is not None and last_frame in (None, int(note[1]))

        return wait_for(f"the {table} window", open_and_read, is_filled)


class LiveCapture(Wireshark):
    """Wireshark, capturing from a pipe into which the test writes `records`, from pcap_records()."""

    def __init__(self, desktop: Desktop, records: Sequence[bytes], arguments: Sequence[str | Path] = ()) -> None:
        folder = scratch_dir()
        pipe_path = folder / "pipe"
        os.mkfifo(pipe_path)
        pipe_path.chmod(0o666)
        self.pipe = os.open(pipe_path, os.O_RDWR | os.O_NONBLOCK)  # It stays open when dumpcap restarts.
        self.records = records
        self.sent = 0
        super().__init__(desktop, ["-k", "-i", pipe_path, *arguments], folder)

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        os.close(self.pipe)

    def _write(self, data: bytes) -> None:
        rest = memoryview(data)
        while rest:
            assert select.select([], [self.pipe], [], TIMEOUT)[1], "dumpcap does not read the pipe"
            rest = rest[os.write(self.pipe, rest) :]

    def wait_until_ready(self) -> None:
        """Starts the file from its beginning, and waits until Wireshark captures."""
        self._write(PCAP_HEADER)
        self.sent = 0
        self.wait_for_title("^Capturing from")

    def send(self, last_frame: int | None = None) -> None:
        """Sends the packets up to this frame, or all that remain."""
        records = self.records[self.sent : last_frame]
        self._write(b"".join(records))
        self.sent += len(records)

    @contextmanager
    def sending(self, rate: float) -> Iterator[None]:
        """Meanwhile sends about `rate` packets per second, until they run out."""
        is_done = threading.Event()

        def send_steadily() -> None:
            while not is_done.wait(1 / rate):
                self.send(self.sent + 1)

        sender = threading.Thread(target=send_steadily, daemon=True)
        sender.start()
        try:
            yield
        finally:
            is_done.set()
            sender.join(TIMEOUT)

    def stop(self) -> None:
        """Uses the toolbar, because Wireshark 4.0 ignores Ctrl+E after a retap."""
        self.click(*STOP_BUTTON)
        wait_for("the capture to stop", lambda: not self.windows("^Capturing from"))

    def restart(self) -> None:
        self.click(*RESTART_BUTTON)
        wait_for("the next capture", lambda: self.log.read_text().count("Capture Start") > 1)
        self.wait_until_ready()
