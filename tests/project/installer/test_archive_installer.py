# SPDX-License-Identifier: GPL-2.0-or-later
"""packaging/install.sh, in an archive assembled from the native build."""

import os
import platform
import re
import shlex
import shutil
from pathlib import Path

import pytest

from tests.common.tshark import REPO, Result, Tshark, plugin_dir
from tests.project.installer.test_kafka_pcap_environment import MARKER, script

TARGET = {"x86_64": "linux-amd64", "aarch64": "linux-arm64"}.get(platform.machine())
pytestmark = pytest.mark.skipif(not TARGET, reason="there is no archive for this processor")


class Archive:
    """An extracted archive and a user with an empty home directory."""

    def __init__(self, directory: Path, series: str) -> None:
        self.series = series
        self.path = directory / "archive (1)"
        self.home = directory / "home directory"
        self.profile = self.home / ".config/wireshark/profiles/Kafka"
        self.environment = {"HOME": str(self.home), "XDG_CONFIG_HOME": str(self.home / ".config")}
        # The sanitizer runtime is also preloaded into the shell utilities, which leak.
        self.environment["ASAN_OPTIONS"] = "detect_leaks=0"
        self.environment["KAFKA_SKIP_PCAP"] = "1"
        shutil.copytree(plugin_dir(), self.path / "plugins")
        shutil.copytree(REPO / "profile", self.path / "profile")
        shutil.copy(REPO / "packaging/install-profile.sh", self.path / "profile")
        (self.path / "kafka-pcap").mkdir()
        shutil.copy(REPO / "packaging/install-kafka-pcap.sh", self.path / "kafka-pcap")
        self.set_global_plugins(directory / "no plugins")

    def set_global_plugins(self, folder: Path) -> None:
        """Gives the installer a tshark that loads these plugins instead of the system's."""
        command = shlex.join(["env", f"WIRESHARK_PLUGIN_DIR={folder}", os.environ.get("TSHARK", "tshark")])
        self.environment["TSHARK"] = str(script(self.path / "tshark", f'exec {command} "$@"'))

    def user(self) -> Tshark:
        return Tshark(plugin=False, extra_env=tuple(self.environment.items()))

    def install(self, *args: str, series: str = "", target: str = TARGET) -> Result:
        template = (REPO / "packaging/install.sh").read_text()
        script = self.path / "install.sh"
        script.write_text(template.replace("@SERIES@", series or self.series).replace("@TARGET@", target))
        return self.user().run([script, *args], program="sh", check_status=False, check_stderr=False)

    def assert_refused(self, result: Result, reason: str) -> None:
        assert result.returncode == 1
        assert reason in result.stderr
        assert self.installed_files() == []

    def installed_files(self) -> list[Path]:
        return [path for path in self.home.rglob("*") if path.is_file()]


@pytest.fixture
def archive(tshark: Tshark, scratch: Path) -> Archive:
    major, minor, _ = tshark.version()
    return Archive(scratch, f"{major}.{minor}")


def test_install_decode_and_remove(archive: Archive) -> None:
    assert archive.install().returncode == 0
    capture = REPO / "captures/java-4.4-produce-fetch-none.pcapng"
    assert '"payload":' in archive.user().read(capture, ["-C", "Kafka", "-q", "-z", "kafka,records"]).text
    assert archive.install("--remove").returncode == 0
    assert archive.installed_files() == []


@pytest.mark.slow
def test_the_plugin_stays_if_kafka_pcap_cannot_be_installed(archive: Archive) -> None:
    archive.environment |= {"KAFKA_SKIP_PCAP": "0", "PIP_NO_INDEX": "1"}
    result = archive.install()
    assert result.returncode == 0
    assert re.fullmatch(
        r"(ERROR.*\n)*kafka-pcap was not installed: .+\.\nThe plugin works without it\.\n", result.stderr
    )
    assert {path.name for path in archive.installed_files()} >= {"kafka.so", "kafka_segment.so"}
    assert not list(archive.home.rglob("kafka-pcap"))


def test_kafka_pcap_and_the_profile_are_removed_with_the_last_plugin(archive: Archive) -> None:
    script = 'mkdir -p "$HOME/.local/lib/kafka-pcap" "$HOME/$0" && touch "$HOME/$0/kafka.so" "$HOME/.local/$1"'
    archive.user().run(["-c", script, ".local/lib/wireshark/plugins/3.6/epan", MARKER], program="sh")
    assert archive.install().returncode == 0
    assert "plugins/3.6/epan/kafka.so" in archive.install("--remove").text
    assert archive.profile.exists()
    assert "Removed kafka-pcap" in archive.install("--remove", series="3.6").text
    assert not (archive.home / ".local/lib/kafka-pcap").exists()
    assert not archive.profile.exists()


def test_the_python_interpreter_can_be_selected(archive: Archive) -> None:
    archive.environment |= {"KAFKA_SKIP_PCAP": "0", "PIP_NO_INDEX": "1", "PYTHON": "python3.99"}
    assert "python3.99 is missing" in archive.install().stderr


@pytest.mark.slow
def test_the_smoke_test_of_the_hosted_runners(archive: Archive) -> None:
    assert archive.install().returncode == 0
    assert archive.user().run([REPO / ".github/smoke-test.sh"], program="bash").text.endswith("Passed\n")


def test_a_modified_profile_is_neither_replaced_nor_removed(archive: Archive) -> None:
    archive.profile.mkdir(parents=True)
    preferences = archive.profile / "preferences"
    preferences.write_text("# mine\n")
    assert archive.install().returncode == 0
    assert "Kept the profile" in archive.install("--remove").text
    assert archive.installed_files() == [preferences]
    assert preferences.read_text() == "# mine\n"


def test_the_plugin_of_another_project_is_neither_replaced_nor_removed(archive: Archive) -> None:
    plugin = archive.home / ".local/lib/wireshark/plugins" / archive.series / "epan/kafka.so"
    archive.user().run(["-c", 'mkdir -p "${0%/*}" && echo other >"$0"', plugin], program="sh")
    assert "another project's plugin" in archive.install().stderr
    assert archive.install("--remove").returncode == 0
    assert plugin.read_text() == "other\n"


def test_another_series_is_refused(archive: Archive) -> None:
    archive.assert_refused(archive.install(series="3.6"), f"is version {archive.series}")


def test_another_system_is_refused(archive: Archive) -> None:
    archive.assert_refused(archive.install(target="macos-arm64"), "this archive is for macos-arm64")


def test_missing_wireshark_is_reported(archive: Archive) -> None:
    archive.environment["TSHARK"] = "/nonexistent/tshark"
    archive.assert_refused(archive.install(), "Wireshark was not found")


def test_a_second_copy_is_refused(archive: Archive) -> None:
    archive.set_global_plugins(plugin_dir())
    archive.assert_refused(archive.install(), "already installed for all users")


def test_a_plugin_that_does_not_load_is_removed(archive: Archive) -> None:
    (archive.path / "plugins" / archive.series / "epan/kafka.so").write_bytes(b"not a library")
    archive.assert_refused(archive.install(), "could not load the plugin")
