# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the CPU time and peak memory of the plugin and the built-in Kafka dissector.

Prints a Markdown table. See README.md for the method.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import platform
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from bench.make_captures import PORT, cache_dir

PLUGINS = Path(__file__).resolve().parent.parent / "build" / "plugins"
NOBODY_UID = 65534
STAGED = "KAFKA_BENCH_STAGED"
CAPTURES = ("large", "small")
TOPICS = {"large": "events-lz4", "small": "payments"}
KEY = b"user-012345"
FIELDS = (
    "frame.number",
    "kafka.api_key",
    "kafka.correlation_id",
    "kafka.topic_name",
    "kafka.partition_id",
    "kafka.message_key",
)
NO_DECODING = "kafka.decode_payloads:FALSE"


@dataclass(frozen=True)
class Mode:
    """A way of running tshark, with the target plugin/built-in time ratio for each capture."""

    title: str
    targets: dict[str, float]
    use_total_time: bool = False  # compare total times, without subtracting the TCP baseline


MODES = {
    "first-pass": Mode("first pass", {"large": 0.33, "small": 0.40}),
    "list": Mode("packet list", {}),
    "topic": Mode("topic filter", {"large": 0.25, "small": 0.35}),
    "key": Mode("key filter", {"large": 0.50, "small": 0.50}),
    "fields": Mode("`-T fields`", {"large": 0.50, "small": 0.50}),
    "two-pass": Mode("`-2`", {"large": 0.25, "small": 0.35}),
    # The built-in dissector decodes no payloads, so only the first of these compares equal work.
    "verbose-raw": Mode("`-V`, payloads not decoded", {"large": 1.0, "small": 1.0}, use_total_time=True),
    "verbose": Mode("`-V`", {"large": 2.0}, use_total_time=True),
}


def mode_arguments(mode: str, capture: str) -> list[str]:
    match mode:
        case "first-pass":
            return ["-q", "-z", "io,phs"]
        case "list":
            return []
        case "topic":
            return ["-Y", f'kafka.topic_name == "{TOPICS[capture]}"']
        case "key":
            return ["-Y", f"kafka.message_key == {KEY.hex(':')}"]
        case "fields":
            return ["-T", "fields", *(argument for name in FIELDS for argument in ("-e", name))]
        case "two-pass":
            return ["-2", "-q", "-z", "io,phs"]
        case "verbose-raw":
            return ["-V", "-o", NO_DECODING]
        case "verbose":
            return ["-V"]
    raise ValueError(mode)


# The dissector for the Kafka port in each variant. "artemis" also uses a 4-byte length prefix but does not parse the
# payload, so it shows the memory used by TCP reassembly alone.
VARIANTS = {"tcp": "data", "reassembly": "artemis", "built-in": "kafka", "plugin": "kafka"}
TIMED = ("tcp", "built-in", "plugin")


@dataclass
class Cost:
    """Per-run measurements of one variant in one mode."""

    seconds: list[float] = field(default_factory=list)
    megabytes: list[float] = field(default_factory=list)

    def memory(self) -> float:
        return statistics.median(self.megabytes)


class Stage:
    """A staging directory that the unprivileged user can read, inside the chroot if there is one.

    When running as root, the captures and plugins are bind-mounted into it read-only, because the originals may be
    unreadable for that user or outside the chroot.
    """

    def __init__(self, root: Path, plugins: Path, captures: Path) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="kafka-bench-", dir=root / "tmp"))
        self.directory.chmod(0o755)
        self.plugins, self.captures = plugins, captures
        self.mounts: list[Path] = []
        self.home = self.directory / "home"  # writable home directory for tshark
        self.no_plugins = self.directory / "none"
        for directory in (self.home, self.no_plugins):
            directory.mkdir()
        self.home.chmod(0o777)
        if root != Path("/"):
            # valgrind and executable path lookup need /proc. The mount disappears with the mount namespace.
            subprocess.run(["mount", "--rbind", "/proc", str(root / "proc")], check=True)
        if os.geteuid() == 0:
            self.plugins = self.mount("plugins", plugins)
            self.captures = self.mount("captures", captures)

    def mount(self, name: str, source: Path) -> Path:
        target = self.directory / name
        target.mkdir()
        subprocess.run(["mount", "-o", "bind,ro", str(source), str(target)], check=True)
        self.mounts.append(target)
        return target

    def remove(self) -> None:
        # Use rmdir rather than rmtree, which would descend into a directory that is still mounted.
        for target in self.mounts:
            subprocess.run(["umount", str(target)], check=True)
            target.rmdir()
        shutil.rmtree(self.home)
        self.no_plugins.rmdir()
        self.directory.rmdir()


# Typical L1 and L2 cache geometry.
CACHES = ["--cache-sim=yes", "--I1=32768,8,64", "--D1=32768,8,64", "--LL=524288,8,64"]


class Counts(NamedTuple):
    """Callgrind event counts for one run. Misses are L1 cache misses."""

    instructions: int
    code_misses: int
    data_misses: int

    def cycles(self) -> float:
        """Estimates CPU cycles. README.md explains the weights."""
        return 0.35 * self.instructions + 15 * self.code_misses + 8 * self.data_misses


class Tshark:
    """Runs tshark, optionally in a chroot. Drops root privileges, since root ignores WIRESHARK_PLUGIN_DIR."""

    def __init__(self, command: str, root: Path, stage: Stage) -> None:
        self.command = command
        self.root = root
        self.stage = stage

    def chroot_path(self, path: Path) -> str:
        """Translates a host path to the corresponding path in the chroot."""
        return str(path) if self.root == Path("/") else "/" + str(path.relative_to(self.root))

    def command_line(self, variant: str, arguments: list[str]) -> list[str]:
        plugins = self.stage.plugins if variant == "plugin" else self.stage.no_plugins
        # fmt: off
        environment = ["env", "-i", "PATH=/usr/bin:/bin", "LC_ALL=C.UTF-8", f"HOME={self.chroot_path(self.stage.home)}",
                       f"WIRESHARK_PLUGIN_DIR={self.chroot_path(plugins)}"]
        # fmt: on
        enter: list[str] = []
        if self.root != Path("/"):
            enter = ["chroot", f"--userspec={NOBODY_UID}:{NOBODY_UID}", str(self.root)]
        elif os.geteuid() == 0:
            enter = ["setpriv", f"--reuid={NOBODY_UID}", f"--regid={NOBODY_UID}", "--clear-groups"]
        return [*enter, *environment, self.command, *arguments]

    def read_command(self, variant: str, capture: str, arguments: list[str]) -> list[str]:
        path = self.chroot_path(self.stage.captures / f"{capture}.pcapng")
        decode_as = f"tcp.port=={PORT},{VARIANTS[variant]}"
        if variant != "plugin" and NO_DECODING in arguments:  # tshark rejects unknown preferences
            arguments = [argument for argument in arguments if argument not in ("-o", NO_DECODING)]
        return self.command_line(variant, ["-n", "-r", path, "-d", decode_as, *arguments])

    def callgrind_command(self, variant: str, capture: str, arguments: list[str], packets: int) -> list[str]:
        """Returns a command that reads the first `packets` packets under callgrind."""
        command = self.read_command(variant, capture, ["-c", str(packets), *arguments])
        at = command.index(self.command)
        return [*command[:at], "valgrind", "--tool=callgrind", "--callgrind-out-file=/dev/null", *CACHES, *command[at:]]

    def count(self, command: list[str]) -> Counts:
        """Runs a callgrind command and returns its event counts."""
        result = subprocess.run(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, check=False)
        found = re.search(r"Collected\s*:((?:\s+\d+){9})", result.stderr.decode(errors="replace"))
        if result.returncode or found is None:
            raise SystemExit(f"{' '.join(command)}\nexited with status {result.returncode}: {result.stderr.decode()}")
        instructions, _, _, code, data_read, data_written, *_ = (int(number) for number in found[1].split())
        return Counts(instructions, code, data_read + data_written)

    def output(self, command: list[str]) -> str:
        result = subprocess.run(command, capture_output=True, check=False)
        if result.returncode or result.stderr:
            raise SystemExit(f"{' '.join(command)}\nexited with status {result.returncode}: {result.stderr.decode()}")
        return result.stdout.decode(errors="replace")

    def measure(self, runs: list[tuple[list[str], Cost]]) -> None:
        """Runs the commands concurrently and appends the CPU time and peak RSS of each to its Cost."""
        with contextlib.ExitStack() as stack:
            started = []
            for command, cost in runs:
                # The wrapper commands all exec tshark, so wait4 reports tshark's resource usage.
                errors = stack.enter_context(tempfile.TemporaryFile())
                process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=errors)
                stack.callback(kill_if_running, process)
                started.append((command, cost, errors, process))
            for command, cost, errors, process in started:
                _, status, usage = os.wait4(process.pid, 0)
                process.returncode = os.waitstatus_to_exitcode(status)
                errors.seek(0)
                text = errors.read()
                if process.returncode or text:
                    raise SystemExit(f"{' '.join(command)}\nexited with status {process.returncode}: {text.decode()}")
                cost.seconds.append(usage.ru_utime + usage.ru_stime)
                cost.megabytes.append(usage.ru_maxrss / 1024)


def kill_if_running(process: subprocess.Popen[bytes]) -> None:
    if process.returncode is None:
        process.kill()
        process.wait()


@dataclass
class DecodeStats:
    """Counts of what a dissector decoded in a capture."""

    pdus: int = 0
    malformed: int = 0
    keys: int = 0  # record keys
    topic: int = 0  # frames that match the topic filter
    key: int = 0  # frames that match the key filter


def decode_stats(tshark: Tshark, variant: str, capture: str) -> DecodeStats:
    names = ("kafka.len", "_ws.malformed", "kafka.topic_name", "kafka.message_key")
    arguments = ["-Y", "kafka", "-T", "fields", *(argument for name in names for argument in ("-e", name))]
    found = DecodeStats()
    for line in tshark.output(tshark.read_command(variant, capture, arguments)).splitlines():
        lengths, malformed, topics, keys = (cell.split(",") if cell else [] for cell in line.split("\t"))
        found.pdus += len(lengths)
        found.malformed += len(malformed)
        found.keys += len(keys)
        found.topic += TOPICS[capture] in topics
        found.key += KEY.hex() in keys
    return found


def check_decoding(tshark: Tshark, capture: str) -> list[str]:
    """Exits unless both dissectors decode the capture, since failing early would look fast. Returns warnings."""
    sides = ("built-in", "plugin")
    loaded = {side: "kafka.so" in tshark.output(tshark.command_line(side, ["-G", "plugins"])) for side in sides}
    if loaded != {"built-in": False, "plugin": True}:
        raise SystemExit(f"the plugin must be loaded for its own runs only; loaded: {loaded}")
    builtin, plugin = (decode_stats(tshark, side, capture) for side in sides)
    log(f"{capture}: built-in {builtin}; plugin {plugin}")
    if not (builtin.pdus and builtin.topic and builtin.key):
        raise SystemExit(f"{capture}: the built-in dissector cannot decode this capture")
    if plugin.malformed or plugin.pdus < builtin.pdus or plugin.topic < builtin.topic:
        raise SystemExit(f"{capture}: the plugin reports malformed packets or decodes less than the built-in")
    if plugin.keys < builtin.keys:
        return [f"{capture}: the plugin shows {plugin.keys} records of the {builtin.keys} that the built-in shows."]
    return []


def measure(tshark: Tshark, captures: list[str], modes: list[str], runs: int) -> dict[tuple[str, str, str], Cost]:
    """Measures all combinations. Timed variants share one CPU, so that system load affects them equally."""
    costs = {(c, m, v): Cost() for c in captures for m in modes for v in VARIANTS}
    processors = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {max(processors)})
    for capture in captures:
        for mode in modes:
            arguments = mode_arguments(mode, capture)
            timed = [(tshark.read_command(v, capture, arguments), costs[capture, mode, v]) for v in TIMED]
            for run in range(runs):
                tshark.measure(timed)
                log(f"{capture}: {mode}: run {run + 1} of {runs}")
            # Peak memory is reproducible, so one run is enough.
            tshark.measure(
                [(tshark.read_command("reassembly", capture, arguments), costs[capture, mode, "reassembly"])]
            )
    os.sched_setaffinity(0, processors)
    return costs


def count(tshark: Tshark, captures: list[str], modes: list[str], packets: int) -> str:
    """Returns a table of instruction and cache miss counts, which are independent of system load."""
    # fmt: off
    header = ["mode", "capture", "TCP, M", "built-in, M", "plugin, M", "ratio", "code misses, built-in", "plugin",
              "data misses, built-in", "plugin", "estimated time, ratio"]
    # fmt: on
    rows = [header, ["---"] * 2 + ["--:"] * (len(header) - 2)]
    for mode in modes:
        for capture in captures:
            arguments = mode_arguments(mode, capture)
            tcp, builtin, plugin = (
                tshark.count(tshark.callgrind_command(variant, capture, arguments, packets))
                for variant in ("tcp", "built-in", "plugin")
            )
            base = Counts(0, 0, 0) if MODES[mode].use_total_time else tcp
            plugin_net, builtin_net = (
                Counts(*(a - b for a, b in zip(side, base, strict=False))) for side in (plugin, builtin)
            )
            title = MODES[mode].title + (" (total)" if MODES[mode].use_total_time else "")
            millions = [f"{number / 1e6:.0f}" for number in (tcp.instructions, builtin_net[0], plugin_net[0])]
            misses = [f"{number / packets:.0f}" for i in (1, 2) for number in (builtin_net[i], plugin_net[i])]
            estimate = plugin_net.cycles() / builtin_net.cycles()
            rows.append(
                [title, capture, *millions, f"{plugin_net[0] / builtin_net[0]:.2f}", *misses, f"**{estimate:.2f}**"]
            )
            log(f"{capture}: {mode}: counted")
    return markdown(rows)


def row(capture: str, name: str, costs: dict[tuple[str, str, str], Cost]) -> list[str]:
    mode = MODES[name]
    tcp, reassembly, builtin, plugin = (costs[capture, name, variant] for variant in VARIANTS)
    # System load varies between runs, so compute the ratio within each run.
    bases = [0.0 if mode.use_total_time else seconds for seconds in tcp.seconds]
    builtin_net, plugin_net = ([a - b for a, b in zip(side.seconds, bases, strict=False)] for side in (builtin, plugin))
    ratio = statistics.median(a / b for a, b in zip(plugin_net, builtin_net, strict=False))
    total = statistics.median(a / b for a, b in zip(plugin.seconds, builtin.seconds, strict=False))
    return [
        mode.title + (" (total)" if mode.use_total_time else ""),
        capture,
        f"{statistics.median(tcp.seconds):.2f}",
        f"{statistics.median(builtin_net):.2f}",
        f"{statistics.median(plugin_net):.2f}",
        f"**{total:.2f}**",
        f"{ratio:.2f}",
        f"{mode.targets[capture]:.2f}" if capture in mode.targets else "–",
        f"{builtin.memory():.0f}",
        f"{plugin.memory():.0f}",
        f"{plugin.memory() / reassembly.memory():.2f}",
        f"{plugin.memory() / tcp.memory():.2f}",
    ]


def table(captures: list[str], modes: list[str], costs: dict[tuple[str, str, str], Cost]) -> str:
    # fmt: off
    header = ["mode", "capture", "TCP, s", "built-in, s", "plugin, s", "total", "ratio", "target", "built-in, MiB",
              "plugin, MiB", "memory vs. reassembly", "memory vs. TCP"]
    # fmt: on
    rows = [header, ["---"] * 2 + ["--:"] * (len(header) - 2)]
    rows += [row(capture, mode, costs) for mode in modes for capture in captures]
    return markdown(rows)


def markdown(rows: list[list[str]]) -> str:
    return "\n".join(f"| {' | '.join(cells)} |" for cells in rows)


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def cpu_model() -> str:
    found = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    return found[1] if found else platform.machine()


def enter_mount_namespace() -> None:
    """When running as root, re-executes this program in a private mount namespace."""
    if os.geteuid() == 0 and STAGED not in os.environ:
        os.environ[STAGED] = "yes"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, *sys.orig_argv[1:]])


def names(text: str, known: tuple[str, ...], parser: argparse.ArgumentParser) -> list[str]:
    chosen = text.split(",")
    if unknown := [name for name in chosen if name not in known]:
        parser.error(f"unknown: {', '.join(unknown)}; choose from {', '.join(known)}")
    return chosen


def report(arguments: argparse.Namespace, tshark: Tshark, captures: list[str], modes: list[str]) -> Iterator[str]:
    version = tshark.output(tshark.command_line("built-in", ["--version"])).splitlines()[0]
    if arguments.instructions:
        yield f"{version}; millions of instructions for the first {arguments.instructions} packets; misses per packet"
        yield from ("", count(tshark, captures, modes, arguments.instructions))
        return
    yield f"{version}; {cpu_model()}; {os.cpu_count()} processors; medians of {arguments.runs}"
    warnings = [warning for capture in captures for warning in check_decoding(tshark, capture)]
    costs = measure(tshark, captures, modes, arguments.runs)
    yield ""
    yield table(captures, modes, costs)
    yield from ("", *warnings)
    if arguments.json:
        raw = [{"capture": c, "mode": m, "variant": v, **vars(cost)} for (c, m, v), cost in costs.items()]
        arguments.json.write_text(json.dumps(raw, indent=1) + "\n")


def main() -> None:
    parser = argparse.ArgumentParser(description="Compares the plugin with the built-in dissector.")
    parser.add_argument("--tshark", default="tshark", help="the tshark to run (inside the chroot, if one is given)")
    parser.add_argument("--plugin-dir", type=Path, default=PLUGINS, help="WIRESHARK_PLUGIN_DIR (%(default)s)")
    parser.add_argument("--chroot", type=Path, default=Path("/"), help="chroot to run tshark in; requires root")
    parser.add_argument("--captures", default=",".join(CAPTURES), help="comma-separated captures (%(default)s)")
    parser.add_argument("--modes", default=",".join(MODES), help="comma-separated modes (%(default)s)")
    parser.add_argument("--runs", type=int, default=5, help="number of runs; the median is reported (%(default)s)")
    parser.add_argument(
        "--instructions", type=int, metavar="PACKETS", help="count instructions and cache misses with valgrind"
    )
    parser.add_argument("--json", type=Path, help="write the raw measurements to this file")
    arguments = parser.parse_args()
    captures = names(arguments.captures, CAPTURES, parser)
    modes = names(arguments.modes, tuple(MODES), parser)
    root, plugins, directory = arguments.chroot.resolve(), arguments.plugin_dir.resolve(), cache_dir()
    if missing := [str(directory / f"{c}.pcapng") for c in captures if not (directory / f"{c}.pcapng").exists()]:
        parser.error(f"missing {', '.join(missing)}; run python3 -m bench.make_captures")
    if not plugins.is_dir():
        parser.error(f"no plugins in {plugins}")
    enter_mount_namespace()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated by SIGTERM"))
    stage = Stage(root, plugins, directory)
    try:
        tshark = Tshark(arguments.tshark, root, stage)
        for line in report(arguments, tshark, captures, modes):
            print(line, flush=True)
    finally:
        stage.remove()


if __name__ == "__main__":
    main()
