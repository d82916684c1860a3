# SPDX-License-Identifier: GPL-2.0-or-later
"""
Compares the tshark output of two plugin builds, to verify that a refactoring changed no behavior.

    python3 -m tests.compare.outputs --before OLD/build/plugins [--after build/plugins] [--all] [--tables] [CAPTURE]...

Merges the sample captures and compares the packet list, -V, PDML and all fields, as well as the plugin's registrations.
Then compares the -z kafka tables of each capture, with and without -2. Prints the first occurrence of each kind of
difference and exits with status 1 if there is any.

CAPTURE is the name of a sample capture, or a file or directory such as tests/cases. Only the tables of files and
directories are compared.

By default, large sample captures are skipped, only the packet list is compared in both single-pass and two-pass mode,
and all tables run together. --all lifts the first two restrictions and also runs each table alone.

With --without-analyzer, the second build must be one of the dissector alone (-DKAFKA_ANALYZER=OFF). Only the fields of
findings may be missing from it, and no tables are compared.
"""

import argparse
import json
import lzma
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest
from pathlib import Path
from typing import IO

from tests.common.manifest import captures
from tests.common.merge import MergedCapture, merge_captures
from tests.common.tables import TABLES, z_option
from tests.common.tshark import REPO, VALUE_SEPARATOR, Result, Tshark, scratch_dir

LARGE_CAPTURE = 25_000  # file size in bytes
ALWAYS_INCLUDED = {"sweep-4.4-broker"}  # covers every version of every API
MAX_KINDS = 25
WIDTH = 300
LOOKAHEAD = 200  # lines to search for a line that has shifted
GLOSSARIES = ("fields", "values", "defaultprefs", "decodes")
COLUMN = re.compile(rb'[{,]"(\w+)":')


@dataclass(frozen=True)
class Format:
    """A tshark output format. `end` terminates each packet; `label` extracts the key that groups differences."""

    name: str
    options: tuple[str, ...]
    end: bytes
    label: re.Pattern[bytes]
    quick: tuple[int, ...]  # pass counts to compare without --all
    lines: Callable[[bytes], list[bytes]] = bytes.splitlines


@dataclass
class DifferenceKind:
    """A group of similar differences."""

    first: str
    count: int = 0
    captures: set[str] = field(default_factory=set)


def formats(names: list[str]) -> list[Format]:
    def values(line: bytes) -> list[bytes]:
        cells = zip(names, line.split(b"\t"), strict=False)
        return [name.encode() + b": " + cell.replace(separator, b" | ") for name, cell in cells if cell]

    separator = VALUE_SEPARATOR.encode()
    label = re.compile(rb" *([^:]*)")
    fields = ["-T", "fields", "-E", "occurrence=a", "-E", f"aggregator={VALUE_SEPARATOR}"]
    fields += [word for name in names for word in ("-e", name)]
    return [
        Format("packet list", (), b"\n", re.compile(rb"[ \d.]*(.*)"), (1, 2)),
        Format("-V", ("-V",), b"\n\n", label, (1,)),
        Format("fields", tuple(fields), b"\n", label, (1,), values),
        Format("PDML", ("-T", "pdml"), b"</packet>\n", re.compile(rb'[^"]*"([^"]*)'), (2,)),
    ]


def split(stream: IO[bytes], end: bytes) -> Iterator[bytes]:
    rest = b""
    while block := stream.read(1 << 20):
        *complete, rest = (rest + block).split(end)
        yield from complete
    yield rest


def first_difference(before: list[bytes], after: list[bytes]) -> tuple[bytes | None, bytes | None]:
    """Returns the first pair of differing lines. For an insertion or deletion, the missing side is None."""
    for index, (old, new) in enumerate(zip_longest(before, after)):
        if old != new:
            if new in before[index : index + LOOKAHEAD]:
                return old, None
            return (None, new) if old in after[index : index + LOOKAHEAD] else (old, new)
    return None, None


def group_rows(result: Result) -> dict[str, list[bytes]]:
    """Separates the output of several tables. Rows do not name their table, so the first columns stand for it."""
    groups = {"stderr": [*result.stderr.encode().splitlines(), b"status %d" % result.returncode]}
    for line in result.stdout.splitlines():
        columns = b",".join(COLUMN.findall(line[:WIDTH])[:4]).decode()
        groups.setdefault(f"rows [{columns}]", []).append(line)
    return groups


def changed_cells(old: bytes | None, new: bytes | None) -> tuple[bytes, tuple[bytes | None, bytes | None]]:
    """Returns a label for the difference between two JSON rows, and the rows reduced to the cells that differ."""
    if old is None or new is None:
        return b"added" if old is None else b"removed", (old, new)
    try:
        rows = json.loads(old), json.loads(new)
    except ValueError:
        return b"changed", (old, new)
    names = [name for name in rows[0] | rows[1] if rows[0].get(name, ...) != rows[1].get(name, ...)]
    before, after = (json.dumps({name: row[name] for name in names if name in row}).encode() for row in rows)
    return ",".join(names).encode(), (before, after) if names else (old, new)


def find_captures(path: Path) -> Iterator[tuple[str, Path]]:
    """Yields the name and a readable copy of a capture, or of each capture below a directory."""
    scratch = scratch_dir()
    for file in sorted(path.rglob("*.pcap*")) if path.is_dir() else [path]:
        copy = scratch / "capture"
        copy.write_bytes(lzma.decompress(file.read_bytes()) if file.suffix == ".xz" else file.read_bytes())
        copy.chmod(0o644)
        yield str(file), copy


def format_line(sign: str, line: bytes | None) -> str:
    return "" if line is None else f"\n      {sign} {line.decode('utf-8', 'replace').strip()[:WIDTH]}"


class Comparison:
    def __init__(self, before: Path, after: Path, without_analyzer: bool = False) -> None:
        self.without_analyzer = without_analyzer
        self.sides = [Tshark(extra_env=(("WIRESHARK_PLUGIN_DIR", str(path.resolve())),)) for path in (before, after)]
        self.kinds: dict[tuple[str, bytes], DifferenceKind] = {}

    def add_difference(
        self, mode: str, label: bytes, capture: str, location: str, lines: tuple[bytes | None, bytes | None]
    ) -> None:
        pattern = re.sub(rb"\d+", b"#", label)
        text = location + format_line("-", lines[0]) + format_line("+", lines[1])
        kind = self.kinds.setdefault((mode, pattern), DifferenceKind(text))
        kind.count += 1
        kind.captures.add(capture)

    def compare_registrations(self) -> list[str]:
        """Compares the plugin's registrations; returns the field names common to both builds."""
        fields = []
        for glossary in GLOSSARIES:
            before, after = (
                [line for line in side.run(["-G", glossary]).stdout.splitlines() if b"kafka" in line]
                for side in self.sides
            )
            if self.without_analyzer:
                before = [line for line in before if b"\tkafka.finding" not in line]
            for old in sorted(set(before) - set(after)):
                self.add_difference(f"-G {glossary}", old, "", "", (old, None))
            for new in sorted(set(after) - set(before)):
                self.add_difference(f"-G {glossary}", new, "", "", (None, new))
            if glossary == "fields":
                names = [
                    {line.split(b"\t")[2] for line in lines if line.startswith(b"F\t")} for lines in (before, after)
                ]
                fields = sorted(name.decode() for name in names[0] & names[1] if name.startswith(b"kafka"))
        return fields

    def compare_packets(self, merged: MergedCapture, fmt: Format, passes: int) -> None:
        mode = f"{fmt.name}, {'one pass' if passes == 1 else 'two passes'}"
        args = ["-n", "-r", merged.path, *merged.options, *fmt.options, *(["-2"] if passes == 2 else [])]
        if self.without_analyzer:
            args += ["-o", "kafka.detect_findings:off"]
        running = [
            subprocess.Popen(side.command(args), stdout=subprocess.PIPE, stderr=subprocess.PIPE) for side in self.sides
        ]
        printed = zip_longest(*(split(process.stdout, fmt.end) for process in running), fillvalue=b"")
        for number, (before, after) in enumerate(printed, 1):
            if number == 1:  # the PDML header contains the current time
                before, after = (text.partition(b"<packet>")[2] or text for text in (before, after))
            if before == after:
                continue
            lines = first_difference(fmt.lines(before), fmt.lines(after))
            capture, frame = merged.origin(min(number, merged.frames))
            label = fmt.label.match(next(line for line in (*lines, b"") if line is not None))
            self.add_difference(mode, label[1] if label else b"", capture.name, f"{capture.name}, frame {frame}", lines)
        exits = [(process.stderr.read().strip(), process.wait()) for process in running]
        if exits[0] != exits[1] or exits[1][1] != 0:
            lines = tuple(b"status %d %s" % (status, errors[-WIDTH:]) for errors, status in exits)
            self.add_difference(mode, b"tshark exit", "", "tshark exit", lines)

    def compare_tables(self, name: str, path: Path, options: Sequence[str], tables: Sequence[str] = TABLES) -> None:
        """Runs the tables together, and records the first difference in each one."""
        args = ["-q", *options, *(word for table in tables for word in z_option(table))]
        for passes in ([], ["-2"]):
            results = [side.read(path, args + passes, check_stderr=False, check_status=False) for side in self.sides]
            if results[0] == results[1] and results[0].returncode in (0, 2):  # 2: the file is truncated
                continue
            if results[0] == results[1]:
                self.add_difference("tables", b"exit", name, name, (None, b"fail: " + results[1].stderr.encode()))
            before, after = map(group_rows, results)
            for group in before | after:
                old, new = before.get(group, []), after.get(group, [])
                if old != new:
                    label, lines = changed_cells(*first_difference(old, new))
                    location = f"{' '.join([name, *passes])} ({len(old)} lines before, {len(new)} after)"
                    self.add_difference(group, label, name, location, lines)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--before", type=Path, required=True, metavar="DIR", help="plugin directory of the old build")
    parser.add_argument(
        "--after",
        type=Path,
        default=REPO / "build" / "plugins",
        metavar="DIR",
        help="plugin directory of the new build",
    )
    parser.add_argument("--all", action="store_true", help="compare all captures and formats, with and without -2")
    scope = parser.add_mutually_exclusive_group()
    scope.add_argument("--tables", action="store_true", help="compare only the tables")
    scope.add_argument("--without-analyzer", action="store_true", help="the new build has only the dissector")
    parser.add_argument("names", nargs="*", metavar="CAPTURE", help="name of a sample capture, file or directory")
    args = parser.parse_args()
    for directory in (args.before, args.after):
        if not list(directory.glob("*/epan/kafka.so")):
            parser.error(f"no plugin in {directory}")
    samples = {capture.name for capture in captures()}
    args.paths = [Path(name) for name in args.names if name not in samples]
    if args.paths and args.without_analyzer:
        parser.error("--without-analyzer takes only sample captures")
    for path in args.paths:
        if not path.exists():
            parser.error(f"no such capture: {path}")
    return args


def main() -> int:
    args = parse_arguments()
    found = [capture for capture in captures() if not args.names or capture.name in args.names]
    if not args.all and not args.names:
        found = [
            capture
            for capture in found
            if capture.path.stat().st_size < LARGE_CAPTURE or capture.name in ALWAYS_INCLUDED
        ]
    # The fork server is next to the new plugin, unless the environment names another.
    os.environ.setdefault("KAFKA_FORK_SERVER", str(args.after.resolve().parent / "tests" / "fork_server.so"))
    comparison = Comparison(args.before, args.after, args.without_analyzer)
    merged = merge_captures(scratch_dir() / "merged.pcap", found)
    if found and not args.tables:
        names = comparison.compare_registrations()
        for fmt in formats(names):
            for passes in (1, 2) if args.all else fmt.quick:
                started = time.monotonic()
                comparison.compare_packets(merged, fmt, passes)
                print(f"{fmt.name}, passes: {passes} ({time.monotonic() - started:.0f} s)", file=sys.stderr)
    count = len(found)
    if not args.without_analyzer:
        for table in TABLES if found and args.all else ():
            comparison.compare_tables(f"merged, {table} alone", merged.path, merged.options, [table])
        for capture in found:
            comparison.compare_tables(capture.name, capture.path, capture.options)
        for path in args.paths:
            for name, copy in find_captures(path):
                comparison.compare_tables(name, copy, ())
                count += 1
    kinds = sorted(comparison.kinds.items(), key=lambda entry: entry[1].count, reverse=True)
    for (mode, _), kind in kinds[:MAX_KINDS]:
        extent = f"{kind.count} times in {len(kind.captures)} captures, first " if any(kind.captures) else ""
        print(f"{mode}: {extent}{kind.first}".replace(": \n", ":\n"))
    if len(kinds) > MAX_KINDS:
        print(f"… and {len(kinds) - MAX_KINDS} more kinds of difference")
    print(f"{count} captures: {'different' if kinds else 'identical'}")
    return 1 if kinds else 0


if __name__ == "__main__":
    sys.exit(main())
