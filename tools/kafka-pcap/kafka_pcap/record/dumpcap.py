# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs dumpcap and reads its output."""

import os
import queue
import re
import select
import shutil
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import psutil

from kafka_pcap.console import Error
from kafka_pcap.packets import DNS_PORT
from kafka_pcap.plugin import INSTALL_FOLDER
from kafka_pcap.record.blocks import split_blocks

KERNEL_BUFFER = 64  # MiB
READ_SIZE = 1 << 16  # The capacity of a pipe.
MAX_BACKLOG = 4096  # Reads that may wait for the caller.
SYSTEM_FOLDERS = ("/usr/local/bin", "/usr/bin", "/usr/sbin", INSTALL_FOLDER)
WATCHDOG = 'read line; kill -KILL "$0"'  # Ends a process when its own input is closed.
PRIVILEGES = """dumpcap has no permission to capture. Either:
- run this command with sudo, which still runs the application as you: sudo "$(which kafka-pcap)" record ...
- on Debian or Ubuntu, run `sudo dpkg-reconfigure wireshark-common`, join the group wireshark and log in again
- on macOS, install Wireshark's ChmodBPF
A container also needs the capability NET_RAW."""


def default_interfaces() -> list[str]:
    if sys.platform == "linux":
        return ["any"]
    addresses = psutil.net_if_addrs()
    return [
        name
        for name, state in psutil.net_if_stats().items()
        if state.isup and any(address.family.name == "AF_INET" for address in addresses.get(name, ()))
    ]


def _only_root_writes(path: Path) -> bool:
    status = path.stat()
    return status.st_uid == 0 and not status.st_mode & 0o022


def _find_dumpcap() -> str:
    """Raises Error if there is none. Under sudo, the invoking user must not choose the program that runs as root."""
    if os.geteuid() != os.getuid():
        for folder in map(Path, SYSTEM_FOLDERS):
            path = Path(os.path.realpath(folder / "dumpcap"))
            if path.is_file() and all(map(_only_root_writes, (folder, path, *path.parents))):
                return str(path)
        raise Error(f"under sudo, dumpcap must be in {' or '.join(SYSTEM_FOLDERS)}, and only root may modify it")
    if found := shutil.which("dumpcap") or shutil.which("dumpcap", path=INSTALL_FOLDER):
        return found
    # Debian's can be run only by the group wireshark.
    raise Error(PRIVILEGES if shutil.which("dumpcap", mode=0) else "dumpcap was not found; install Wireshark's tshark")


class Dumpcap:
    """A capture of TCP ports, all ICMP and optionally DNS. The constructor returns once it runs, or raises Error."""

    def __init__(self, interfaces: list[str], ports: list[range], with_dns: bool = False) -> None:
        capture_filter = " or ".join([*(f"tcp portrange {span[0]}-{span[-1]}" for span in ports), "icmp", "icmp6"])
        if with_dns:
            capture_filter += f" or udp port {DNS_PORT}"
        command = [_find_dumpcap(), "-q", "-p", "-B", str(KERNEL_BUFFER), "-f", capture_filter, "-w", "-"]
        command += [word for name in interfaces for word in ("-i", name)]
        self.has_ended = False
        self._messages = ""
        self._reads: queue.Queue[bytes] = queue.Queue(MAX_BACKLOG)
        self._rest = b""
        # In its own session, it continues after Ctrl+C and captures the shutdown of the application.
        self._process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True
        )
        assert self._process.stdout and self._process.stderr
        self._stdout, self._stderr = self._process.stdout, self._process.stderr
        threading.Thread(target=self._read, daemon=True).start()
        for line in self._stderr:
            if line.startswith(b"File: "):
                # If this process is killed, dumpcap would notice it only when it writes the next packet.
                command = ["/bin/sh", "-c", WATCHDOG, str(self._process.pid)]
                self._watchdog = subprocess.Popen(
                    command, stdin=subprocess.PIPE, env={}, user=os.getuid(), start_new_session=True
                )
                return
            self._messages += line.decode(errors="replace")
        self._process.wait()
        raise Error(PRIVILEGES if re.search("permission|not permitted", self._messages, re.I) else self.failure)

    def _read(self) -> None:
        while data := os.read(self._stdout.fileno(), READ_SIZE):
            self._reads.put(data)
        self._reads.put(b"")

    def blocks(self, timeout: float) -> Iterator[bytes]:
        """Yields the pcapng blocks that have arrived, after waiting up to `timeout` seconds for the first."""
        with suppress(queue.Empty):
            for _ in range(max(1, self._reads.qsize())):
                data = self._reads.get(timeout=timeout)
                blocks, self._rest = split_blocks(self._rest + data)
                yield from blocks
                if not data:
                    self._messages += self._stderr.read().decode(errors="replace")
                    self._process.wait()
                    self.has_ended = True

    @property
    def is_idle(self) -> bool:
        """Whether dumpcap waits for packets, rather than for a CPU or the pipe. Only Linux shows the former."""
        is_asleep = True
        if sys.platform == "linux":
            with suppress(psutil.Error):
                is_asleep = psutil.Process(self._process.pid).status() == psutil.STATUS_SLEEPING
        return is_asleep and not select.select([self._stdout], [], [], 0)[0]

    def stop(self) -> None:
        """Asks dumpcap to end. blocks() yields the rest, until `has_ended`."""
        self._process.send_signal(signal.SIGINT)

    def kill(self) -> None:
        for process in self._process, self._watchdog:
            process.kill()
            process.wait()
        assert self._watchdog.stdin
        self._watchdog.stdin.close()

    @property
    def failure(self) -> str:
        """Why dumpcap ended."""
        lines = [line for line in self._messages.splitlines() if not line.startswith(("Capturing on", "Packets "))]
        return " ".join(" ".join(lines).split()) or f"dumpcap ended with status {self._process.returncode}"

    @property
    def dropped(self) -> int | None:
        """The number of packets that were dropped, or None unless dumpcap has reported it at its end."""
        counts = re.findall(r"received/dropped on interface .*: \d+/(\d+)", self._messages)
        return sum(map(int, counts)) if counts else None
