# SPDX-License-Identifier: GPL-2.0-or-later
"""install.sh shows the progress of a long step. The build and the package database are stubs."""

import os
import pty
import re
import shutil
import subprocess
from contextlib import suppress
from pathlib import Path

from tests.common.privileges import require
from tests.common.tshark import REPO
from tests.project.installer.test_kafka_pcap_environment import script

PROGRESS = "[7/9] Building C object"
# Each call of sleep counts as a second. The build is silent for 20 of them, and fails after 35.
STUBS = {
    "apt-get": "exit 1",
    "dpkg-query": '[ "$1" = -W ] && echo installed',
    "tshark": "echo TShark 4.6.0",
    "sleep": "[ $(wc -l <ticks) -lt 35 ] || { touch finished; exec /bin/sleep 1; }; echo >>ticks\n"
    f"[ $(wc -l <ticks) != 20 ] || echo '{PROGRESS}' >>build/install.log",
    "cmake": '[ "$1" = --build ] || exit 0\n'
    "for i in $(seq 200); do [ -e finished ] || /bin/sleep 0.1; done; echo 'error: no space'; exit 1",
}


def install(tree: Path, stdout: int) -> subprocess.CompletedProcess[str]:
    shutil.copy(REPO / "install.sh", tree)
    shutil.copytree(REPO / "scripts", tree / "scripts")
    (tree / "ticks").touch()
    for name, text in STUBS.items():
        script(tree / "bin" / name, text)
    environment = {"PATH": f"{tree}/bin:{os.environ['PATH']}", "HOME": str(tree)}
    result = subprocess.run(
        [tree / "install.sh"], env=environment, stdout=stdout, stderr=subprocess.PIPE, text=True, check=False
    )
    failure = ["error: no space", "install.sh: the build failed; see the output above."]
    assert result.stderr.splitlines() == [PROGRESS, *failure, f"Full log: {tree}/build/install.log"]
    assert result.returncode == 1
    return result


def test_a_pipe_gets_a_line_every_15_seconds(tmp_path: Path) -> None:
    assert install(tmp_path, subprocess.PIPE).stdout.endswith(f"a minute or two\n  0:30  {PROGRESS}\n")


def test_a_terminal_gets_one_line_that_is_updated_and_then_erased(tmp_path: Path) -> None:
    require("open a terminal")
    reader, terminal = pty.openpty()
    install(tmp_path, terminal)
    os.close(terminal)
    output = b""
    with open(reader, "rb", buffering=0) as file, suppress(OSError):  # Linux reports the end as an error.
        while data := file.read(4096):
            output += data
    updates = re.split(r" *\r", output.decode().rpartition("\n")[2])
    assert updates == ["", *(f"  0:{second}  {PROGRESS}" for second in range(20, 36)), "", ""]
