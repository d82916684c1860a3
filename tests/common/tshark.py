# SPDX-License-Identifier: GPL-2.0-or-later
"""
Runs tshark with either the plugin or the built-in dissector.

Environment:
    TSHARK            tshark executable (default: tshark)
    KAFKA_PLUGIN_DIR  directory containing <X.Y>/epan/kafka.so (default: build/plugins)
    KAFKA_TSHARK_ENV  extra environment for tshark as shell-quoted NAME=VALUE words, e.g. for sanitizers:
                      "LD_PRELOAD=/usr/lib/gcc/x86_64-linux-gnu/12/libasan.so ASAN_OPTIONS=detect_leaks=0"
    KAFKA_TIME_FACTOR multiplier for all timeouts (default: 1)
    KAFKA_FORK_SERVER fork server library, see fork_server.c (default: the one in the build directory); an empty
                      value disables the fork server

Wireshark ignores WIRESHARK_PLUGIN_DIR when run as root, so in that case tshark runs as the user "nobody". Its input
files must be world-readable; `scratch_dir()` creates a suitable directory.
"""

import atexit
import functools
import itertools
import os
import re
import shlex
import shutil
import stat
import subprocess
import tempfile
import threading
import xml.parsers.expat
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from tests.common.fork_server import MAX_ARGUMENT_BYTES, ForkServer

REPO = Path(__file__).resolve().parents[2]
NOBODY_UID = 65534
VALUE_SEPARATOR = "\x1e"


def scratch_dir() -> Path:
    """Creates a world-readable and world-writable temporary directory that is removed at exit."""
    path = Path(tempfile.mkdtemp(prefix="kafka-test-"))
    path.chmod(stat.S_IRWXU | stat.S_IRWXG | stat.S_IRWXO)
    atexit.register(shutil.rmtree, path, ignore_errors=True)
    return path


@functools.cache
def _home() -> Path:
    home = scratch_dir()
    empty = home / "no-plugins"
    empty.mkdir()
    empty.chmod(0o755)
    return home


def plugin_dir() -> Path:
    return Path(os.environ.get("KAFKA_PLUGIN_DIR", REPO / "build" / "plugins")).resolve()


def fork_server_library() -> Path | None:
    path = os.environ.get("KAFKA_FORK_SERVER", plugin_dir().parent / "tests" / "fork_server.so")
    return Path(path).resolve() if path and Path(path).is_file() else None


@functools.lru_cache(maxsize=8)
def _fork_server(command: tuple[str, ...], _thread: int) -> ForkServer:
    """Returns a per-thread fork server, because a server runs only one child at a time."""
    return ForkServer(command, scratch_dir())


@dataclass(slots=True)
class Item:
    """A field or protocol of a PDML packet."""

    name: str
    show: str
    showname: str
    pos: int
    size: int
    value: str
    hidden: bool
    children: list["Item"] = field(default_factory=list)

    @property
    def text(self) -> str:
        """The label displayed in the tree."""
        return self.showname or self.show

    def walk(self) -> Iterator["Item"]:
        """Yields this item and its descendants in tree order."""
        stack = [self]
        while stack:
            item = stack.pop()
            yield item
            if item.children:
                stack += reversed(item.children)

    def all(self, name: str) -> list["Item"]:
        return [item for item in self.walk() if item.name == name]

    def display_values(self, name: str) -> list[str]:
        return [item.show for item in self.walk() if item.name == name]

    def first(self, name: str) -> "Item | None":
        return next((item for item in self.walk() if item.name == name), None)

    def number(self, name: str) -> int | None:
        item = self.first(name)
        return None if item is None else int(item.show, 0)


@dataclass(slots=True)
class Packet:
    number: int
    protos: list[Item]

    def named(self, name: str) -> list[Item]:
        """Returns all items with the given name, at any depth."""
        return [item for proto in self.protos for item in proto.walk() if item.name == name]

    @property
    def malformed(self) -> bool:
        """Whether a dissector threw an exception. Expert infos in the "Malformed" group do not count."""
        return any(proto.name in ("_ws.malformed", "_ws.short") for proto in self.protos)


@dataclass(frozen=True)
class Expert:
    """An expert info and the byte range of the item it is attached to."""

    frame: int
    name: str
    severity: str
    message: str
    pos: int
    size: int


SEVERITIES = {"1048576": "comment", "2097152": "chat", "4194304": "note", "6291456": "warning", "8388608": "error"}


def experts(packet: Packet) -> list[Expert]:
    """Returns all expert infos of a packet in tree order."""
    found: list[Expert] = []

    def visit(item: Item) -> None:
        for child in item.children:
            if child.name == "_ws.expert":
                severity = child.first("_ws.expert.severity")
                message = child.first("_ws.expert.message")
                names = [c.name for c in child.children if not c.name.startswith("_ws.expert")]
                found.append(
                    Expert(
                        frame=packet.number,
                        name=names[0] if names else "",
                        severity=SEVERITIES.get(severity.show if severity else "", "?"),
                        message=message.show if message else "",
                        pos=item.pos,
                        size=item.size,
                    )
                )
            visit(child)

    for proto in packet.protos:
        visit(proto)
    return found


def _leak_options(args: Sequence[str | Path]) -> str:
    """Returns the ASAN_OPTIONS suffix needed to ignore leaks that tshark also has without the plugin."""
    # These options leak strings from functions without symbols, which no suppression can match.
    if {"-U", "credentials", "--export-objects"} & set(args):
        return ":detect_leaks=0"
    statistics = {str(value) for option, value in itertools.pairwise(args) if option == "-z"}
    if any(not name.startswith("kafka,") or name.startswith(("kafka,srt", "kafka,tree")) for name in statistics):
        # leaks.supp covers tshark's built-in statistics, but matching it requires the slow, full stack unwinder.
        return ":fast_unwind_on_malloc=0"
    return ""


class TsharkError(AssertionError):
    """tshark failed, wrote to stderr or timed out."""


@dataclass(frozen=True)
class Result:
    stdout: bytes
    stderr: str
    returncode: int

    @property
    def warnings(self) -> list[str]:
        """The lines of stderr, except for the informational notes of the tables."""
        return [
            line for line in self.stderr.splitlines() if line.strip() and not re.match(r"kafka[, ]\w+: note: ", line)
        ]

    @property
    def text(self) -> str:
        return self.stdout.decode("utf-8", "replace")


@dataclass(frozen=True)
class Tshark:
    """
    A tshark configuration.

    plugin=False selects the built-in dissector by using an empty plugin directory. The `preload` libraries are loaded
    after the sanitizer runtime, which must come first.
    """

    plugin: bool = True
    extra_env: tuple[tuple[str, str], ...] = ()
    preload: tuple[Path, ...] = ()

    def command(
        self, args: Sequence[str | Path], program: str | None = None, preload: tuple[Path, ...] = ()
    ) -> list[str]:
        home = _home()
        variables = {
            "PATH": os.environ.get("PATH", "/usr/bin:/bin"),
            "HOME": str(home),
            "XDG_CONFIG_HOME": str(home / "config"),
            "XDG_RUNTIME_DIR": str(home),
            "TMPDIR": str(home),
            "LC_ALL": "C.UTF-8",
            "TZ": "UTC",
            "WIRESHARK_PLUGIN_DIR": str(plugin_dir() if self.plugin else home / "no-plugins"),
        }
        for assignment in shlex.split(os.environ.get("KAFKA_TSHARK_ENV", "")):
            name, _, value = assignment.partition("=")
            variables[name] = value
        variables.update(dict(self.extra_env))
        variables["LD_PRELOAD"] = ":".join(
            filter(None, [variables.get("LD_PRELOAD"), *map(str, self.preload + preload)])
        )
        if "ASAN_OPTIONS" in variables:
            variables["ASAN_OPTIONS"] += _leak_options(args)
        drop_privileges = []
        if os.getuid() == 0:
            drop_privileges = ["setpriv", f"--reuid={NOBODY_UID}", f"--regid={NOBODY_UID}", "--clear-groups"]
            # Retain CAP_DAC_OVERRIDE, because the source tree may be in a directory that only root can access.
            drop_privileges += ["--inh-caps=+dac_override", "--ambient-caps=+dac_override"]
        return [
            *drop_privileges,
            "env",
            "-i",
            *(f"{name}={value}" for name, value in variables.items()),
            program or os.environ.get("TSHARK", "tshark"),
            *map(str, args),
        ]

    def run(
        self,
        args: Sequence[str | Path],
        *,
        timeout: float = 120,
        check_stderr: bool = True,
        check_status: bool = True,
        program: str | None = None,
    ) -> Result:
        command_line = shlex.join(map(str, args))
        limit = timeout * float(os.environ.get("KAFKA_TIME_FACTOR", "1"))
        try:
            process = self._run(args, program, limit)
        except subprocess.TimeoutExpired as expired:
            raise TsharkError(f"tshark {command_line}: timed out after {limit:g} s") from expired
        result = Result(process.stdout, process.stderr.decode("utf-8", "replace"), process.returncode)
        if check_status and process.returncode != 0:
            raise TsharkError(f"tshark {command_line}: status {process.returncode}\n{result.stderr[-3000:]}")
        if check_stderr and result.warnings:
            raise TsharkError(f"tshark {command_line}: unexpected output on stderr:\n{result.stderr[-3000:]}")
        return result

    def _run(self, args: Sequence[str | Path], program: str | None, limit: float) -> subprocess.CompletedProcess[bytes]:
        library = fork_server_library()
        words = [str(arg) for arg in args]
        # -X and -C take effect during dissector registration, so they cannot use the fork server.
        if (
            library
            and not program
            and not {"-X", "-C"} & set(words)
            and sum(len(w.encode()) + 1 for w in words) <= MAX_ARGUMENT_BYTES
        ):
            server = _fork_server(tuple(self.command(args, preload=(library,))[: -len(words)]), threading.get_ident())
            if server.is_ready:
                return server.run(words, limit)
        return subprocess.run(self.command(args, program), capture_output=True, timeout=limit, cwd=_home(), check=False)

    def read(self, capture: Path, args: Sequence[str | Path], **kwargs) -> Result:
        """Reads a capture, without name resolution."""
        return self.run(["-n", "-r", capture, *args], **kwargs)

    def fields(
        self, capture: Path, names: Sequence[str], options: Sequence[str] = (), **kwargs
    ) -> list[dict[str, list[str]]]:
        """Returns one dict per packet that maps each field name to its values in tree order."""
        args = ["-T", "fields", "-E", "separator=/t", "-E", "occurrence=a", "-E", f"aggregator={VALUE_SEPARATOR}"]
        for name in names:
            args += ["-e", name]
        lines = self.read(capture, [*options, *args], **kwargs).text.split("\n")
        rows = []
        for line in lines[:-1]:
            cells = line.split("\t")
            rows.append({n: c.split(VALUE_SEPARATOR) if c else [] for n, c in zip(names, cells, strict=True)})
        return rows

    def columns(self, capture: Path, options: Sequence[str] = (), **kwargs) -> list[tuple[int, str, str]]:
        """Returns (frame number, Protocol, Info) for each displayed packet."""
        names = ["frame.number", "_ws.col.Protocol", "_ws.col.Info"]
        rows = self.fields(capture, names, options, **kwargs)
        # tshark 4.4 and later escape backslashes in columns.
        escaped, unescaped = ("\\\\", "\\") if self.version() >= (4, 4, 0) else ("", "")
        return [(int(r[names[0]][0]), *("".join(r[n]).replace(escaped, unescaped) for n in names[1:])) for r in rows]

    def pdml(self, capture: Path, options: Sequence[str] = (), **kwargs) -> Iterator[Packet]:
        """Yields the packets with their full trees."""
        yield from parse_pdml(self.read(capture, [*options, "-T", "pdml"], **kwargs).stdout)

    def kafka(self, capture: Path, options: Sequence[str] = (), **kwargs) -> Iterator[Packet]:
        """Yields only Kafka packets, with only the "frame" and "kafka" trees."""
        filters = ["-Y", "kafka", "-J", "frame kafka"]
        yield from self.pdml(capture, [*options, *filters], **kwargs)

    @functools.cache  # noqa: B019 (instances are few, small and immutable)
    def version(self) -> tuple[int, int, int]:
        first = self.run(["--version"]).text.split("\n", 1)[0]
        match = re.search(r"(\d+)\.(\d+)\.(\d+)", first)
        if match is None:
            raise TsharkError(f"no version in {first!r}")
        return tuple(int(part) for part in match.groups())

    def has_plugin(self) -> bool:
        major, minor, _ = self.version()
        return (plugin_dir() / f"{major}.{minor}" / "epan" / "kafka.so").is_file()


# Wireshark emits these characters unescaped although XML forbids them. Parse with unassigned code points instead.
_XML_SUBSTITUTES = {"\ufffe": "\U000d5ffe", "\uffff": "\U000d5fff"}


def parse_pdml(document: bytes) -> Iterator[Packet]:
    """Parses a PDML document packet by packet. This dominates the run time of many tests."""
    substituted = []
    for character, substitute in _XML_SUBSTITUTES.items():
        if character.encode() in document:
            document = document.replace(character.encode(), substitute.encode())
            substituted.append((character, substitute))
    packets: list[Packet] = []
    stack: list[Item] = []

    def on_start(tag: str, attributes: dict[str, str]) -> None:
        if tag == "packet":
            packets.append(Packet(0, []))
            stack.clear()
            return
        if tag not in ("proto", "field"):
            return
        get = attributes.get
        name, show, showname, size = get("name", ""), get("show", ""), get("showname", ""), int(get("size") or 0)
        for character, substitute in substituted:
            show, showname = (text.replace(substitute, character) for text in (show, showname))
        # Normalize Wireshark 4.6's True/False to 1/0. The size check excludes length-prefixed strings.
        if size <= 4 and show in ("True", "False"):
            show = "1" if show == "True" else "0"
        value = get("value") or get("unmaskedvalue", "")
        item = Item(name, show, showname, int(get("pos") or 0), size, value, get("hide") == "yes")
        if stack:
            stack[-1].children.append(item)
        elif packets:
            packets[-1].protos.append(item)
        if name in ("num", "frame.number"):
            packets[-1].number = int(show)
        stack.append(item)

    def on_end(tag: str) -> None:
        if tag in ("proto", "field"):
            stack.pop()

    parser = xml.parsers.expat.ParserCreate()
    parser.StartElementHandler = on_start
    parser.EndElementHandler = on_end
    step = 1 << 20
    for offset in range(0, max(len(document), 1), step):
        parser.Parse(document[offset : offset + step], offset + step >= len(document))
        # The last packet may still be incomplete.
        while len(packets) > 1:
            yield packets.pop(0)
    yield from packets
