# SPDX-License-Identifier: GPL-2.0-or-later
"""A virtual X display with a window manager, which the tests operate by keyboard, mouse and clipboard."""

import os
import struct
import subprocess
import time
from collections.abc import Callable
from typing import TypeVar

from tests.common.tshark import scratch_dir

WIDTH, HEIGHT = 1400, 1800  # pixels; so high that the packet list of a small capture needs no scrolling
TIMEOUT = 90 * float(os.environ.get("KAFKA_TIME_FACTOR", "1"))  # seconds
QUIET = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
T = TypeVar("T")


def poll(read: Callable[[], T], is_ready: Callable[[T], object] = bool, timeout: float = TIMEOUT) -> T:
    """Calls read() until its result is ready or the time is up, and returns the last result."""
    deadline = time.monotonic() + timeout
    while not is_ready(result := read()) and time.monotonic() < deadline:
        time.sleep(0.05)
    return result


def wait_for(what: str, read: Callable[[], T], is_ready: Callable[[T], object] = bool) -> T:
    """Like poll(), but fails the test if the time is up."""
    result = poll(read, is_ready)
    assert is_ready(result), f"timed out waiting for {what}; last seen: {result!r:.2000}"
    return result


class Desktop:
    def __init__(self) -> None:
        self.folder = scratch_dir()
        self.click_offset = 0
        reader, writer = os.pipe()
        # -ac admits Wireshark, which runs as another user under root. -fbdir exposes the screen as a file.
        options = ["-screen", "0", f"{WIDTH}x{HEIGHT}x24", "-dpi", "96", "-nolisten", "tcp", "-ac", "-noreset"]
        command = ["Xvfb", "-displayfd", str(writer), "-fbdir", str(self.folder), *options]
        self.server = subprocess.Popen(command, pass_fds=[writer], stderr=subprocess.DEVNULL)
        os.close(writer)
        with open(reader, encoding="ascii") as announcement:
            self.display = f":{int(announcement.readline())}"
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "DISPLAY": self.display, "LC_ALL": "C.UTF-8"}
        self.window_manager = subprocess.Popen(["openbox"], env=self.env, **QUIET)
        wait_for("the window manager", lambda: self.xdotool("get_num_desktops"))

    def close(self) -> None:
        self.window_manager.kill()
        self.window_manager.wait()
        self.server.terminate()
        self.server.wait()

    def _output(self, *command: object) -> str:
        words = [str(word) for word in command]
        result = subprocess.run(words, env=self.env, capture_output=True, timeout=TIMEOUT, check=False)
        return result.stdout.decode("utf-8", "replace")

    def xdotool(self, *arguments: object) -> str:
        """Returns the output, which is empty after an error, as when a window has just closed."""
        return self._output("xdotool", *arguments).strip()

    def press(self, *keys: str) -> None:
        if keys:
            self.xdotool("key", *keys)

    def click(self, window: str, x: int, y: int) -> None:
        """Clicks a little to the right of the point every other time, which rules out a double click."""
        self.click_offset = 7 - self.click_offset
        self.xdotool("mousemove", "--window", window, x + self.click_offset, y, "click", 1)

    def windows(self, title: str) -> list[str]:
        """Returns the IDs of the visible windows whose title matches a POSIX regular expression."""
        return self.xdotool("search", "--onlyvisible", "--name", title).split()

    def size(self, window: str) -> tuple[int, int]:
        geometry = dict(line.split("=") for line in self.xdotool("getwindowgeometry", "--shell", window).split())
        return int(geometry["WIDTH"]), int(geometry["HEIGHT"])

    def activate(self, window: str) -> None:
        """Raises the window, and waits until it has the keyboard focus."""

        def try_to_activate() -> bool:
            self.xdotool("windowactivate", window)
            return self.xdotool("getwindowfocus") == window

        wait_for("the keyboard focus", try_to_activate)

    def copy(self, action: Callable[[], None]) -> str:
        """Returns the text that `action` puts on the clipboard, or "" if it puts none there within two seconds."""
        clipboard = ["xclip", "-selection", "clipboard"]
        placeholder = "\N{OBJECT REPLACEMENT CHARACTER}"

        def paste() -> str:
            return self._output(*clipboard, "-o")

        subprocess.run(clipboard, input=placeholder.encode(), env=self.env, check=True, **QUIET)
        wait_for("an empty clipboard", paste, lambda text: text == placeholder)
        action()
        return poll(paste, lambda text: text != placeholder, timeout=2).removeprefix(placeholder)

    def pixels(self, x: int, rows: range) -> list[str]:
        """Returns the colors in a column of the screen, such as "a40000". The file is in the XWD format."""
        screen = (self.folder / "Xvfb_screen0").read_bytes()
        header = struct.unpack_from(">25I", screen)
        header_size, line_size, color_count = header[0], header[12], header[19]
        start = header_size + 12 * color_count + 4 * x
        return [f"{struct.unpack_from('<I', screen, start + y * line_size)[0] & 0xFFFFFF:06x}" for y in rows]
