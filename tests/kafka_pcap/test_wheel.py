# SPDX-License-Identifier: GPL-2.0-or-later
"""The wheel, with its manual page and completion. scripts/check-release.sh installs it."""

import re
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from kafka_pcap import __version__
from kafka_pcap.cli import COMMANDS
from tests.common.tshark import REPO
from tests.kafka_pcap.command import kafka_pcap

PROJECT = REPO / "tools/kafka-pcap"
DATA = f"kafka_pcap-{__version__}.data/data"


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Returns the folder with the extracted wheel."""
    folder = tmp_path_factory.mktemp("wheel")
    subprocess.run([sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", folder], cwd=PROJECT, check=True)
    with zipfile.ZipFile(folder / f"kafka_pcap-{__version__}-py3-none-any.whl") as archive:
        archive.extractall(folder)
    return folder


def test_it_has_every_source_file_and_the_license(wheel: Path) -> None:
    def files(folder: Path) -> set[Path]:
        return {path.relative_to(folder) for path in folder.rglob("*.*") if path.suffix != ".pyc"}

    assert files(wheel / "kafka_pcap") == files(PROJECT / "kafka_pcap")
    assert next(wheel.glob("*.dist-info/licenses/LICENSE")).read_bytes() == (REPO / "LICENSE").read_bytes()


def test_it_has_the_files_that_the_installer_links(wheel: Path) -> None:
    links = re.findall(r"\bshare/[\w/.-]+", (REPO / "packaging/install-kafka-pcap.sh").read_text())
    assert {wheel / DATA / link for link in links} == {path for path in (wheel / DATA).rglob("*") if path.is_file()}


def test_the_manual_page_has_every_command_and_option(wheel: Path) -> None:
    page = (wheel / DATA / "share/man/man1/kafka-pcap.1").read_text().replace("\\-", "-")
    sections = dict(re.findall(r"^\.SS .*kafka-pcap (\w+).*\n((?:(?!\.S[SH] ).*\n)*)", page, re.M))
    assert list(sections) == [name for name, *_ in COMMANDS]
    assert "\n.B top-producers\n" in page
    for name, section in sections.items():
        options = set(re.findall(r"--[\w-]+", kafka_pcap(name, "--help").stdout)) - {"--help"}
        assert set(re.findall(r"--[\w-]+", section)) == options


@pytest.mark.parametrize(
    "line, expected",
    [
        ("re", "record redact report"),
        ("findings --fa", "--fail"),
        ("findings --fail w", "warning"),
        ("findings captures/findings/l", "captures/findings/lost-records.pcap.gz"),
        ("compare a captures/deployment/a", "captures/deployment/after.pcap.xz"),
        ("summary --keylog LIC", "LICENSE"),
    ],
)
def test_bash_completion(wheel: Path, line: str, expected: str) -> None:
    script = '. "$0"; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _shtab_kafka_pcap; echo "${COMPREPLY[@]}"'
    completion = wheel / DATA / "share/bash-completion/completions/kafka-pcap"
    words = subprocess.check_output(
        ["bash", "-c", script, completion, "kafka-pcap", *line.split()], cwd=REPO, text=True
    )
    assert sorted(words.split()) == expected.split()
