# SPDX-License-Identifier: GPL-2.0-or-later
"""
Compares the output of a cross-compiled plugin under Wine or QEMU with that of the native build (KAFKA_PLUGIN_DIR).

scripts/check-release.sh prepares the emulators and runs this module. It prints the first difference in each output and
exits with status 1 if there is any. Files that the plugin writes must be identical byte for byte.
"""

import argparse
import re
import shutil
import subprocess
import sys
import zlib
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from random import Random

from tests.common.cases import CASES, case
from tests.common.fork_server import ForkServer
from tests.common.manifest import CAPTURES_DIR, capture, captures
from tests.common.mutations import CaptureMutator, random_capture, random_entries
from tests.common.records import GZIP, Record, compressed_batch, encode_records
from tests.common.tables import TABLES
from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.compare.outputs import first_difference, format_line

TIMEOUT = 600  # seconds per run
FORMATS = ("text", "csv", "json")
TABLE_OPTIONS = {"records": ",decode=yes,source=yes,followers=yes", "topics": ",decompress=yes"}
POISON_PILLS = "kafka.payload.unframed or kafka.payload.unknown_id or kafka.payload.mismatch"

# Windows needs its wide-character functions to open files in this directory.
WORK = scratch_dir() / "größe 日本"
OUTPUT = WORK / "output"


@dataclass(frozen=True)
class Run:
    name: str
    path: Path
    options: list[str]
    expected: bytes = b""  # must occur in the standard output, so that two empty results do not pass
    status: int = 0
    is_exact: bool = False  # the line endings of the standard output must match too
    is_random: bool = False  # only the size of the standard output must match, and both sides must contain `expected`


def all_outputs(name: str, path: Path, *options: str) -> Run:
    """Returns a run that prints the packet list and the trees, and writes every table in every format."""
    tables = [
        f"-zkafka,{table}{TABLE_OPTIONS.get(table, '')},format={fmt},output={OUTPUT}/{table}.{fmt}"
        for table in TABLES
        for fmt in FORMATS
    ]
    return Run(name, path, [*options, "-2", "-Y", "kafka", "-P", "-O", "kafka", *tables])


def capture_runs() -> Iterator[Run]:
    for sample in captures():
        yield all_outputs(f"captures/{sample.name}", sample.path, *sample.options)
    for pattern in ("captures/*/*.gz", "tests/cases/*.gz", "tests/analyzer/report/*/data/*.pcap.gz"):
        for path in sorted(REPO.glob(pattern)):
            yield all_outputs(str(path.relative_to(REPO)), path)
    for path in sorted(CASES.glob("staged/*.pcapng.xz")):
        name = str(path.relative_to(CASES)).removesuffix(".pcapng.xz")
        yield Run(name, case(name), ["-q", "-z", "kafka,findings,format=json"], is_exact=True)


def log_runs() -> Iterator[Run]:
    logs = WORK / "logs"
    for archive in CASES.glob("segments/*.tar.xz"):
        shutil.unpack_archive(archive, logs)
    for partition in {path.parent for path in CASES.rglob("*.log")}:
        shutil.copytree(partition, logs / partition.relative_to(CASES))
    for path in sorted([*logs.rglob("*.log"), *logs.rglob("*.checkpoint")]):
        if path.stat().st_size > 0:
            yield all_outputs(str(path.relative_to(WORK)), path)


def gzip_run() -> Run:
    """Returns batches with a deflate block that ends near the end of the first output buffer, at 64 KiB."""
    records = [Record(value=bytes(Random(0).choices(b"aaaabbcd", k=100_000)))]
    data, batches = encode_records(records), []
    for end in range(65536, 65540):
        for start in range(end - 312, end - 300):
            stream = zlib.compressobj(wbits=31, memLevel=9, strategy=zlib.Z_HUFFMAN_ONLY)
            blocks = [stream.compress(part) + stream.flush(zlib.Z_BLOCK) for part in (data[:start], data[start:end])]
            payload = b"".join([*blocks, stream.compress(data[end:]), stream.flush()])
            batches.append(bytes(compressed_batch(records, GZIP, payload, base_offset=len(batches))))
    path = WORK / "gzip.log"
    path.write_bytes(b"".join(batches))
    return Run("gzip-blocks", path, ["-q", "-zkafka,findings"], b"No findings (")


def extreme_runs() -> Iterator[Run]:
    """Yields inputs with extreme numbers, which expose a 32-bit long and the limits of the time functions."""
    for sample in map(capture, ("java-4.4-transactions", "java-4.4-admin", "java-4.4-classic-two-members")):
        path = CaptureMutator(sample.path, sample.options).mutate(Random(0)).write(WORK / f"{sample.name}.pcap")
        yield all_outputs(f"extreme/{sample.name}", path, *sample.options)
    yield all_outputs("extreme/records", random_capture(Random(0)).write(WORK / "random.pcap"))
    log = shutil.copytree(CASES / "transactions-in-files/payments-0", WORK / "payments-0") / f"{0:020}.log"
    log.write_bytes(log.read_bytes() + random_entries(Random(0), 150))
    yield all_outputs("extreme/log", log)


def option_runs() -> Iterator[Run]:
    """Yields runs of the features that use the command line, the file system or the C library."""
    shutil.copytree(CAPTURES_DIR / "payloads", WORK / "payloads")
    shop, lost = WORK / "payloads/shop.pcap.gz", CAPTURES_DIR / "findings/lost-records.pcap.gz"
    schemas = f"-okafka.schema_path:{WORK}/payloads/schemas"
    amount = '-ouat:kafka_fields:"amount","value.amount","number"'
    times = "from=1970-01-02T00:00:00Z,to=2200-01-01T00:00:00+02:00"
    yield all_outputs("options/schemas", shop, schemas)
    yield Run("options/one-pass", shop, ["-Ykafka"], b"Produce")
    yield Run("options/json", shop, [schemas, "-Ykafka", "-Tjson", "-Jkafka"], b"kafka.schema_id")
    yield Run("options/custom-field", shop, [schemas, amount, "-Tfields", "-ekafka.field.amount"], b".")
    yield Run("options/finding-filter", lost, ["-2", "-Ykafka.finding"], b"Kafka")
    yield Run("options/finding-field", lost, ["-2", "-Tfields", "-ekafka.finding.title"], b"records")
    yield Run("options/poison-pill-filter", case("poison-pills"), ["-2", "-Y", POISON_PILLS], b"Kafka")
    yield Run("options/poison-pill-tree", case("poison-pills"), ["-2", "-Okafka"], b"no schema ID, unlike")
    yield Run("options/statistics", lost, ["-q", "-zkafka,srt", "-zkafka,tree"], b"Produce")
    yield Run("options/csv", shop, ["-q", f"-zkafka,records,format=csv,{times}"], b"orders", is_exact=True)
    yield Run("options/existing-output", lost, ["-q", f"-zkafka,topics,output={shop}"], status=2)
    for name, path in (("export", shop), ("export-hostile-names", case("hostile-names"))):
        yield Run(f"options/{name}", path, ["-q", "--export-objects", f"kafka,{OUTPUT}"])


def redaction_runs() -> Iterator[Run]:
    """Yields the only runs in which the plugin compresses. Their binary output contains random serial numbers."""
    counters = b'"without_serials": 0, "without_header_names": 0, "unreadable": 0'
    for codec in ("gzip", "lz4", "snappy", "zstd"):
        path = capture(f"java-4.4-produce-fetch-{codec}").path
        yield Run(f"redaction/{codec}", path, ["-q", "-zkafka,redaction"], counters, is_exact=True, is_random=True)


class Native:
    def run(self, args: list[str]) -> tuple[int, bytes, bytes]:
        """Runs tshark and returns its exit status, standard output and standard error."""
        result = Tshark().run(args, timeout=TIMEOUT, check_stderr=False, check_status=False)
        return result.returncode, result.stdout, result.stderr.encode()

    def normalize(self, text: bytes) -> bytes:
        """Removes the expected differences from printed text."""
        return text

    def outputs(self, run: Run) -> dict[str, bytes]:
        OUTPUT.mkdir()
        OUTPUT.chmod(0o777)
        status, stdout, stderr = self.run(["-n", "-r", str(run.path), *run.options])
        files = {path.name: path.read_bytes() for path in OUTPUT.iterdir()}
        shutil.rmtree(OUTPUT)
        stdout = stdout if run.is_exact else self.normalize(stdout)
        if run.is_random and run.expected in stdout:
            stdout = b"%d bytes with %s" % (len(stdout), run.expected)
        return {"status": b"%d" % status, "stdout": stdout, "stderr": self.normalize(stderr), **files}


class Qemu(Native):
    """Debian's arm64 tshark in `root`. The fork server saves several seconds per run."""

    def __init__(self, root: Path, plugins: Path) -> None:
        tshark = Tshark(extra_env=(("WIRESHARK_PLUGIN_DIR", str(plugins)),))
        args = ["-L", root, "-E", f"LD_PRELOAD={root}/fork_server.so", root / "usr/bin/tshark"]
        self.server = ForkServer(tshark.command(args, "qemu-aarch64-static"), scratch_dir())
        assert self.server.is_ready, self.server.startup_stderr

    def run(self, args: list[str]) -> tuple[int, bytes, bytes]:
        process = self.server.run(args, TIMEOUT)
        return process.returncode, process.stdout, process.stderr


class Wine(Native):
    """tshark.exe in `root`. Wine's services must be running, or they would inherit the pipes and keep them open."""

    def __init__(self, root: Path, plugins: Path) -> None:
        settings = WORK / "settings"
        shutil.copytree(plugins, settings / "plugins")
        self.command = ["env", f"WIRESHARK_APPDATA={settings}", "wine", str(root / "tshark.exe")]

    def run(self, args: list[str]) -> tuple[int, bytes, bytes]:
        path = re.compile(re.escape(str(WORK)) + ".*")
        command = [path.sub(lambda match: "Z:" + match[0].replace("/", "\\"), arg) for arg in self.command + args]
        process = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT, check=False)
        return process.returncode, process.stdout, process.stderr

    def normalize(self, text: bytes) -> bytes:
        text = re.sub(rb"Z:(\\[^:\n]*)", lambda match: match[1].replace(b"\\", b"/"), text)
        return text.replace(b"\r\n", b"\n").replace(b"Coordinated Universal Time", b"UTC")


def differences(run: Run, native: dict[str, bytes], emulated: dict[str, bytes]) -> Iterator[str]:
    if int(native["status"]) != run.status or run.expected not in native["stdout"]:
        yield "unexpected native result" + format_line("-", native["stderr"])
    if unmatched := sorted(native.keys() ^ emulated.keys()):
        yield f"{len(unmatched)} files written on one side only, such as {unmatched[0]}"
    for name in native:
        if name in emulated and native[name] != emulated[name]:
            old, new = first_difference(native[name].split(b"\n"), emulated[name].split(b"\n"))
            yield name + format_line("-", old) + format_line("+", new)


def main() -> int:
    emulators = {"wine": Wine, "qemu": Qemu}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("emulator", choices=emulators)
    parser.add_argument("root", type=Path, help="directory of the emulated tshark")
    parser.add_argument("plugins", type=Path, help="plugin directory of the cross build")
    parser.add_argument("--only", default="", metavar="REGEX", help="select runs by name")
    args = parser.parse_args()
    WORK.mkdir()
    runs = [*option_runs(), gzip_run(), *redaction_runs(), *extreme_runs(), *capture_runs(), *log_runs()]
    runs = [run for run in runs if re.search(args.only, run.name)]
    if not runs:
        parser.error(f"no run matches {args.only}")
    emulator = emulators[args.emulator](args.root.resolve(), args.plugins.resolve())
    failed = lines = 0
    for run in runs:
        native = Native().outputs(run)
        lines += sum(text.count(b"\n") for text in native.values())
        found = list(differences(run, native, emulator.outputs(run)))
        failed += bool(found)
        for difference in found:
            print(f"{run.name}: {difference}", flush=True)
    print(f"{args.emulator}: {len(runs) - failed} of {len(runs)} runs match the native build ({lines:,} lines)")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
