# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the tcpdump recipes of the documentation as they are written, as an ordinary user with sudo."""

import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

from tests.common.broker import wait_until
from tests.common.privileges import require
from tests.common.sudo import USER, as_sudoer
from tests.common.tshark import NOBODY_UID, REPO, Tshark
from tests.kafka_pcap.record import icmp

PAGES = [REPO / "README.md", *sorted((REPO / "docs").glob("*.md"))]
# Each code block's umask, if any, and each command that runs tcpdump.
BLOCKS = [block for page in PAGES for block in re.findall(r"(?m)(?:^    .*\n\n?)+", page.read_text(encoding="utf-8"))]
RECIPES = [
    ("".join(re.findall(r"(?m)^    (umask .*\n)", block)), command)
    for block in BLOCKS
    for command in re.findall(r"(?m)^    ((?:.*\\\n)?.*tcpdump -i.*)", block)
]
LOCAL_FILES = sorted(
    {umask + line for umask, line in RECIPES if "kafka.pcap" in line and not re.match("ssh|kub", line)}
)
TRAFFIC = f"""
import socket, {icmp.__name__} as icmp
socket.socket().connect_ex(("127.0.0.1", 9092))
socket.socket().connect_ex(("127.0.0.1", 80))
icmp.send_errors(9092)
"""


def test_every_recipe_captures_icmp_and_keeps_its_file_private() -> None:
    assert len(LOCAL_FILES) >= 4
    for umask, command in RECIPES:
        assert re.search(r"'tcp port \d+( or udp port 53)? or icmp or icmp6'", command)
        assert umask.startswith("umask 077") or "kafka.pcap" not in command


@pytest.mark.parametrize("recipe", LOCAL_FILES, ids=range(len(LOCAL_FILES)))
def test_only_the_user_can_read_the_capture(recipe: str, scratch: Path, tshark: Tshark) -> None:
    require("create a private network", "create a private sudo rule", "run tcpdump")
    docker = "docker() { echo $$; }"  # The container is the shell itself.
    command = [*as_sudoer(), "bash", "-c", f"{docker}\n{recipe}"]
    environment = {"PATH": f"{os.defpath}:/usr/sbin:/sbin", "USER": USER}
    options = {"stdin": subprocess.DEVNULL, "stderr": subprocess.PIPE, "start_new_session": True, "umask": 0o022}
    with subprocess.Popen(command, cwd=scratch, env=environment, text=True, **options) as shell:
        try:
            output = ""
            while "listening on" not in output:
                line = shell.stderr.readline()
                assert line, f"tcpdump did not start: {output}"
                output += line
            processes = psutil.Process(shell.pid).children(recursive=True)
            (tcpdump,) = (process for process in processes if process.name() == "tcpdump")
            subprocess.run(["nsenter", "-t", str(shell.pid), "-n", sys.executable, "-c", TRAFFIC], cwd=REPO, check=True)

            def has_all_packets() -> bool:
                tcpdump.send_signal(signal.SIGUSR1)  # It prints its counts.
                line = next(line for line in shell.stderr if "captured" in line)
                return int(re.search(r"\d+", line)[0]) >= len(icmp.ERRORS) + 2

            wait_until(has_all_packets, "the packets", 30)
            os.killpg(shell.pid, signal.SIGINT)
            shell.communicate(timeout=60)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
    (capture,) = scratch.iterdir()
    assert (capture.stat().st_uid, capture.stat().st_mode & 0o777) == (NOBODY_UID, 0o600)
    rows = tshark.fields(capture, [*icmp.FIELDS, "tcp.port"])  # As the same user.
    assert icmp.captured(rows) == icmp.ERRORS
    assert len(rows) == len(icmp.ERRORS) + 2 and all("9092" in row["tcp.port"] for row in rows)
