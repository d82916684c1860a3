# SPDX-License-Identifier: GPL-2.0-or-later
"""packaging/install-kafka-pcap.sh, without a network. The extended tests install from PyPI."""

import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest

from tests.common.tshark import REPO

MARKER = "lib/kafka-pcap/.wireshark-kafka"  # The installer deletes only an environment that has this file.


@pytest.fixture
def prefix(tmp_path: Path) -> Path:
    path = tmp_path / "home directory" / ".local"
    (path / "bin").mkdir(parents=True)
    return path


def script(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)
    return path


def manage(prefix: Path, *python: Path, remove: bool = False) -> tuple[int, str]:
    """Returns the exit status and the last line of the diagnostics."""
    environment = {"PATH": os.environ["PATH"], "HOME": str(prefix.parent.parent)}
    environment |= {"PIP_NO_INDEX": "1", "PIP_CONFIG_FILE": os.devnull}
    command = [REPO / "packaging/install-kafka-pcap.sh", *["--remove"] * remove, prefix, *python]
    result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    return result.returncode, "".join(result.stderr.splitlines()[-1:])


@pytest.mark.slow
def test_a_failed_installation_says_why_and_leaves_nothing(prefix: Path) -> None:
    status, reason = manage(prefix, Path(sys.executable))
    assert status == 1
    assert "connection to PyPI" in reason or "python3-venv" in reason
    assert list(prefix.glob("*/*")) == []


def test_a_failed_upgrade_keeps_the_earlier_version_until_it_is_removed(prefix: Path, tmp_path: Path) -> None:
    launcher = prefix / "bin/kafka-pcap"
    launcher.symlink_to(script(prefix / "lib/kafka-pcap/bin/kafka-pcap", "true"))
    (prefix / MARKER).touch()
    old = f'exec {shlex.quote(sys.executable)} -c "import sys; sys.version_info = (3, 10, 4); $2"'
    python = script(tmp_path / "old/python3", f'[ "$1" = -c ] && {old}; echo Python 3.10.4')
    assert manage(prefix, python) == (
        1,
        f"it needs Python 3.11 or later, and {python} is Python 3.10.4; the version installed earlier remains",
    )
    assert launcher.exists()
    assert manage(prefix, remove=True) == (0, "")
    assert list(prefix.glob("*/*")) == []


def test_another_launcher_is_left_alone(prefix: Path) -> None:
    launcher = script(prefix / "bin/kafka-pcap", "echo pipx")
    assert manage(prefix) == (1, f"{launcher} was installed in another way; remove it first")
    assert manage(prefix, remove=True) == (0, "")
    assert "pipx" in launcher.read_text()


def test_another_folder_of_the_same_name_is_left_alone(prefix: Path) -> None:
    notes = script(prefix / "lib/kafka-pcap/notes", "")
    assert manage(prefix) == (1, f"{notes.parent} was not created by this installer; rename it first")
    assert manage(prefix, remove=True) == (0, "")
    assert list(notes.parent.iterdir()) == [notes]
