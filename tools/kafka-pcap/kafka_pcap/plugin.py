# SPDX-License-Identifier: GPL-2.0-or-later
"""Finds tshark and asks the plugin for the columns of its tables."""

import functools
import json
import os
import re
import shutil
import struct
import subprocess
from dataclasses import dataclass
from pathlib import Path

from kafka_pcap import __version__
from kafka_pcap.console import Error, log
from kafka_pcap.problems import Problem
from kafka_pcap.rings import describe

# Each table with the options that make it complete.
TABLES = {"messages": "", "partitions": "", "batches": "", "topic_ids": "", "records": ",followers=yes,source=yes"}
# The tables that are stored for each window, without merging.
MEASUREMENTS = ("summary", "producers", "consumers", "slow", "measurements", "connections")
# The tables that need a whole window.
EXAMINATIONS = ("findings", "timeline", *MEASUREMENTS)
SQL_TYPES = {
    "integer": "BIGINT",
    "number": "DOUBLE",
    "time": "TIMESTAMPTZ",
    "boolean": "BOOLEAN",
    "string": "VARCHAR",
    "strings": "VARCHAR[]",
    "integers": "BIGINT[]",
    "json": "JSON",
}
EMPTY_PCAP = struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1)
MISSING = (
    "the Kafka plugin is missing from {tshark} or too old; run install.sh and check `tshark -G plugins` "
    "(as root, tshark ignores personal plugins and WIRESHARK_PLUGIN_DIR)"
)
STATUS_USAGE = 1
STATUS_FINDING, STATUS_UNREADABLE = 20, 21  # With the option fail=.
COMPLETE_STATUSES = 0, STATUS_FINDING, STATUS_UNREADABLE  # tshark has reached its end and printed the tables.
WITHOUT_FRAMES = "-o", "kafka.cite_frames:FALSE"  # For input whose frames are not numbered as in the files.
# The messages of tshark itself about a bad file. Its status does not tell them from others, such as a full disk.
TRUNCATED = "cut short"
BAD_CAPTURE = re.compile(r"damaged or corrupt|isn't a capture file|doesn't support|from a pipe")
TIMEOUT = 120  # Seconds.
# The installers for macOS and Windows do not extend PATH.
INSTALL_FOLDER = r"C:\Program Files\Wireshark" if os.name == "nt" else "/Applications/Wireshark.app/Contents/MacOS"


@dataclass(frozen=True)
class Column:
    name: str
    type: str  # a key of SQL_TYPES
    is_optional: bool = False  # Only an option adds it.


def find_tshark(name: str) -> str:
    path = shutil.which(name) or shutil.which(name, path=INSTALL_FOLDER)
    if path is None:
        raise Error(f"{name} was not found; install Wireshark's tshark, or give its path with --tshark")
    return path


def quote(value: object) -> str:
    """Returns a path or other text as the value of a table's option."""
    return '"' + re.sub(r'["\\]', r"\\\g<0>", str(value)) + '"'


def diagnostics(stderr: bytes) -> list[str]:
    """Returns tshark's own lines that concern the user. Those of the tables are also in kafka,warnings."""
    lines = stderr.decode(errors="replace").splitlines()
    return [line for line in lines if line.strip() and not line.startswith(("Running as user", "kafka,"))]


def check_presence(tshark: str, lines: list[str]) -> None:
    """Raises Error if the diagnostics show that tshark does not know a table or the internal preference."""
    if any("Invalid -z argument" in line or WITHOUT_FRAMES[1] in line for line in lines):
        raise Error(MISSING.format(tshark=tshark))


def tshark_problems(lines: list[str], status: int, files: list[Path]) -> list[Problem]:
    """Classifies the diagnostics of a run on `files`. The kind "tshark" is for those that are not about the input."""
    has_failed, source, found = status not in COMPLETE_STATUSES, describe(files), []
    for line in lines:
        text = re.sub(r'^The (standard input|file ".*")', "the file", line.removeprefix("tshark: "))
        if TRUNCATED in text:
            found.append(Problem("warning", "truncated-file", "truncated in its last packet", source=source))
        elif BAD_CAPTURE.search(text):
            found.append(Problem("error", "unreadable-file", text, source=source))
        else:
            found.append(Problem("error" if has_failed else "warning", "tshark", text))
    return found or [Problem("error", "tshark", f"tshark ended with status {status}")] * has_failed


def blames_input(lines: list[str]) -> bool:
    """Returns whether the diagnostics of a failed run name a bad file. Only then are its tables valid so far."""
    is_bad_file = any(TRUNCATED in line or BAD_CAPTURE.search(line) for line in lines)
    has_table_failed = any("-z " in line for line in lines)
    return is_bad_file and not has_table_failed


def ask(tshark: str, *arguments: str, capture: bytes = EMPTY_PCAP) -> str:
    """Runs tshark with a small capture as its input and returns its output. Raises Error if it fails."""
    command = [find_tshark(tshark), *arguments]
    try:
        # In its own session, because the caller decides whether Ctrl+C ends it.
        result = subprocess.run(command, input=capture, capture_output=True, start_new_session=True, timeout=TIMEOUT)
    except subprocess.TimeoutExpired as error:
        raise Error(f"{tshark} did not finish in {TIMEOUT} seconds") from error
    check_presence(tshark, diagnostics(result.stderr))
    if result.returncode != 0:
        raise Error(" ".join(diagnostics(result.stderr)[:3]) or f"{tshark} failed with status {result.returncode}")
    return result.stdout.decode(errors="replace")


@functools.cache
def check_version(tshark: str) -> None:
    """Warns once if the plugin has another version. Raises Error if tshark is missing or fails."""
    found = re.search(r"^kafka\.(?:so|dll)\s+(\S+)", ask(tshark, "-G", "plugins"), re.M)
    if found and found[1] != __version__:
        log(f"warning: the plugin is version {found[1]}, but kafka-pcap is {__version__}; install the same version")


@functools.cache
def columns(tshark: str, table: str, arguments: tuple[str, ...] = ()) -> list[Column]:
    """Returns a table's columns. Raises Error if tshark or the plugin is missing, or if `arguments` are invalid."""
    output = ask(tshark, *arguments, "-n", "-q", "-r", "-", "-z", f"kafka,{table},columns")
    lines = [line for line in output.splitlines() if line.startswith("{")]  # Lua scripts may print others.
    try:
        return [Column(**json.loads(line)) for line in lines]
    except ValueError as error:
        raise Error(f"tshark failed to list the columns of kafka,{table}") from error


@functools.cache
def installed_files(tshark: str) -> list[Path]:
    """Returns the files that determine how tshark decodes: the program, the plugin and the user's settings."""
    files = [Path(find_tshark(tshark))]
    for folder in re.findall(r"^\w+ (?:configuration|Plugins):\s*([^\r\n]+)", ask(tshark, "-G", "folders"), re.M):
        for pattern in "preferences", "decode_as_entries", "*_protos", "kafka_*", "epan/kafka.*", "*/epan/kafka.*":
            files += sorted(Path(folder).glob(pattern))
    return files
