# SPDX-License-Identifier: GPL-2.0-or-later
"""Records the benchmark captures: loopback traffic between a real client and a real broker.

Everything runs in a private network namespace, which avoids port conflicts and unrelated traffic. See README.md for the
workloads and prerequisites.
"""

from __future__ import annotations

import argparse
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

HERE = Path(__file__).resolve().parent
LOAD = HERE / "load"
PORT = 9092
LOADS = {"large": 48, "small": 250_000}  # large: MiB of records per codec; small: number of requests
# "large" uses 64 KiB segments, as captured on loopback or with segmentation offload. Reassembly in Wireshark 4.0 is
# quadratic in the segments per message and would otherwise dominate. "small" uses Ethernet-sized segments.
LINKS = {
    "large": ["mtu", "65536"],
    "small": ["mtu", "1500", "gso_max_size", "1514", "gso_max_segs", "1"],
}
CPUS = sorted(os.sched_getaffinity(0))
TOOLS = ("java", "mvn", "dumpcap", "unshare", "ip")


def cache_dir() -> Path:
    """Returns the cache directory for jars and captures, which is outside the repository."""
    if directory := os.environ.get("BENCH_DIR"):
        return Path(directory).absolute()
    cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    return Path(cache).absolute() / "kafka-wireshark-bench"


def fetch_jars(part: str, directory: Path) -> None:
    """Downloads the "client" or "broker" jars unless cached. The directory is renamed only once it is complete."""
    target = directory / "libs" / part
    if target.is_dir():
        return
    unfinished = target.with_name(part + ".part")
    shutil.rmtree(unfinished, ignore_errors=True)
    # fmt: off
    subprocess.run(
        ["mvn", "-q", "-B", "-f", str(LOAD / f"{part}-pom.xml"), "dependency:copy-dependencies",
         "-DincludeScope=runtime", f"-DoutputDirectory={unfinished}"],
        check=True,
    )
    # fmt: on
    unfinished.rename(target)


def wait_for_port(process: subprocess.Popen[bytes], seconds: float) -> None:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if process.poll() is not None:
            raise SystemExit(f"the broker exited with status {process.returncode}")
        try:
            socket.create_connection(("127.0.0.1", PORT), timeout=1).close()
            return
        except OSError:
            time.sleep(0.2)
    raise SystemExit("the broker did not open its port")


@contextmanager
def pinned_to_cpu(number: int) -> Iterator[None]:
    """Pins the processes started in this context to one CPU."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {number})
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


@contextmanager
def broker(libs: Path, scratch: Path) -> Iterator[None]:
    config = scratch / "broker.properties"
    config.write_text((LOAD / "broker.properties").read_text() + f"log.dirs={scratch / 'data'}\n")
    java = ["java", "-Xmx1g", "-cp", f"{libs}/*"]
    cluster = ["-t", "AAAAAAAAAAAAAAAAAAAAAQ", "-c", str(config)]
    with open(scratch / "broker.log", "wb") as log:
        output = {"stdout": log, "stderr": subprocess.STDOUT}
        subprocess.run([*java, "kafka.tools.StorageTool", "format", *cluster], check=True, **output)
        process = subprocess.Popen([*java, "kafka.Kafka", str(config)], **output)
        try:
            wait_for_port(process, 60)
            yield
        finally:
            process.terminate()
            process.wait()


@contextmanager
def capture(path: Path, scratch: Path) -> Iterator[None]:
    """Captures the broker's port to `path`. Exits if any packet was dropped."""
    report = scratch / "dumpcap.log"
    with open(report, "wb") as log:
        # -B sets the kernel buffer size in MiB, large enough to prevent drops.
        command = ["dumpcap", "-q", "-i", "lo", "-f", f"tcp port {PORT}", "-B", "512", "-w", str(path)]
        with pinned_to_cpu(CPUS[-1]):
            process = subprocess.Popen(command, stdout=log, stderr=subprocess.STDOUT)
        try:
            while not (path.exists() and path.stat().st_size):
                if process.poll() is not None:
                    raise SystemExit(report.read_text())
                time.sleep(0.1)
            time.sleep(1)  # dumpcap writes the file header shortly before it starts capturing
            yield
            time.sleep(2)  # let the kernel buffer drain
        finally:
            process.send_signal(signal.SIGINT)
            process.wait()
    dropped = re.search(r"received/dropped on interface .*: (\d+)/(\d+)", report.read_text())
    if not dropped or dropped[2] != "0":
        raise SystemExit(f"the capture is not complete:\n{report.read_text()}")
    print(f"{path.name}: {dropped[1]} packets, {path.stat().st_size / 1e6:.0f} MB", flush=True)


def record(name: str, amount: int, directory: Path) -> None:
    """Records one capture. Must run inside the network namespace."""
    subprocess.run(["ip", "link", "set", "lo", *LINKS[name], "up"], check=True)
    with tempfile.TemporaryDirectory(dir=directory) as scratch_name:
        scratch = Path(scratch_name)
        unfinished = scratch / f"{name}.pcapng"
        # Loopback delivers packets on the sender's CPU, so using several CPUs would reorder the capture.
        libs = directory / "libs"
        with pinned_to_cpu(CPUS[0]), broker(libs / "broker", scratch), capture(unfinished, scratch):
            # fmt: off
            subprocess.run(
                ["java", "-Xmx1g", "-cp", f"{libs / 'client'}/*", str(LOAD / "Load.java"),
                 f"127.0.0.1:{PORT}", name, str(amount)],
                check=True,
            )
            # fmt: on
        unfinished.chmod(0o644)
        unfinished.rename(directory / f"{name}.pcapng")


def record_in_namespace(name: str, amount: int, directory: Path) -> None:
    user = [] if os.geteuid() == 0 else ["--user", "--map-root-user"]
    inside = [sys.executable, "-m", "bench.make_captures", "--inside", f"--{name}", str(amount), name]
    subprocess.run(["unshare", *user, "--net", *inside], check=True, env={**os.environ, "BENCH_DIR": str(directory)})


def main() -> None:
    parser = argparse.ArgumentParser(description="Records the benchmark captures in $BENCH_DIR.")
    parser.add_argument("names", nargs="*", help="captures to record: large, small (default: the missing ones)")
    parser.add_argument("--large", type=int, default=LOADS["large"], help="MiB of records for each codec")
    parser.add_argument("--small", type=int, default=LOADS["small"], help="number of single-record requests")
    parser.add_argument("--inside", action="store_true", help=argparse.SUPPRESS)
    arguments = parser.parse_args()
    directory = cache_dir()
    if unknown := set(arguments.names) - LOADS.keys():
        parser.error(f"no such capture: {', '.join(sorted(unknown))}")
    if missing := [tool for tool in TOOLS if not shutil.which(tool)]:
        raise SystemExit(f"required tools not found: {', '.join(missing)}")
    amounts = {"large": arguments.large, "small": arguments.small}
    names = arguments.names or [name for name in LOADS if not (directory / f"{name}.pcapng").exists()]
    if arguments.inside:
        record(names[0], amounts[names[0]], directory)
        return
    for part in ("client", "broker"):
        fetch_jars(part, directory)
    for name in names:
        record_in_namespace(name, amounts[name], directory)
    print(f"captures are in {directory}")


if __name__ == "__main__":
    main()
