# SPDX-License-Identifier: GPL-2.0-or-later
"""The version checks and --remove of ./install.sh, on an imitated system. The extended tests use real ones."""

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.common.tshark import REPO, plugin_dir
from tests.project.installer.test_kafka_pcap_environment import MARKER, script

UTILITIES = "basename bash cat cksum dirname env find grep head id install mkdir readlink rm sed sort tr uname".split()


class System:
    """A copy of the scripts whose /usr and home directory are in `root`. apt-get only logs its arguments."""

    def __init__(self, folder: Path) -> None:
        self.tree, self.bin, self.root = folder / "source", folder / "bin", folder / "root"
        self.home, self.apt_log = self.root / "home/a user", folder / "apt.log"
        self.plugins = self.root / "usr/lib/wireshark/plugins"
        self.user_plugins = self.home / ".local/lib/wireshark/plugins"
        self.profile = self.root / "usr/share/wireshark/profiles/Kafka"
        self.user_profile = self.home / ".config/wireshark/profiles/Kafka"
        for name in "scripts", "packaging", "profile":
            shutil.copytree(REPO / name, self.tree / name)
        for name in "install.sh", "test.sh", "scripts/system.sh":
            (self.tree / name).write_text((REPO / name).read_text().replace("/usr/", f"{self.root}/usr/"))
        self.home.mkdir(parents=True)
        self.apt_log.touch()
        script(self.bin / "apt-get", f"echo $1 >>'{self.apt_log}'")
        script(self.bin / "dpkg-query", "exit 1")
        script(self.bin / "sudo", 'exec "$@"')
        script(
            self.bin / "tshark",
            f'echo "Global Plugins: ${{WIRESHARK_PLUGIN_DIR:-{self.plugins}}}/4.0"\n'
            f'echo "Global configuration: {self.profile.parents[1]}"',
        )
        for name in UTILITIES:
            (self.bin / name).symlink_to(shutil.which(name))

    def run(self, *command: str | Path, status: int = 0, **variables: str) -> str:
        environment = {"PATH": str(self.bin), "HOME": str(self.home), **variables}
        result = subprocess.run(["bash", *command], cwd=self.tree, env=environment, capture_output=True, text=True)
        assert result.returncode == status, result.stderr
        return result.stdout + result.stderr

    def install_profile(self, profile: Path) -> str:
        return self.run("packaging/install-profile.sh", "profile/Kafka", profile)

    def install(self) -> None:
        """Creates the files of an installation for all users and of one for the user."""
        for plugins in self.plugins, self.user_plugins:
            copy_plugins(plugins / "4.0")
        for profile in self.profile, self.user_profile:
            self.install_profile(profile)
        for prefix in self.root / "usr/local", self.home / ".local":
            script(prefix / MARKER, "")

    def remove(self, **variables: str) -> str:
        output = self.run("install.sh", "--remove", **variables)
        assert self.apt_log.read_text() == ""
        return output

    def files(self) -> set[Path]:
        return {path for path in self.root.rglob("*") if path.is_file()}


def copy_plugins(folder: Path) -> None:
    shutil.copytree(next(plugin_dir().iterdir()), folder, dirs_exist_ok=True)


@pytest.fixture
def system(tmp_path: Path) -> System:
    return System(tmp_path)


@pytest.mark.parametrize("has_wireshark", [True, False])
def test_everything_is_removed_but_the_parent_folders(system: System, has_wireshark: bool) -> None:
    system.install()
    copy_plugins(system.plugins / "4.2")
    (system.user_profile / "recent").write_text("# rewritten by Wireshark\n")
    if not has_wireshark:
        (system.bin / "tshark").unlink()
    system.remove()
    assert system.files() == set()
    assert system.user_plugins.is_dir() and system.profile.parent.is_dir()
    assert not (system.tree / "build").exists()


def test_files_of_others_with_the_same_names_are_kept(system: System) -> None:
    for plugins in system.plugins, system.user_plugins:
        script(plugins / "4.0/epan/kafka.so", "another plugin")
        script(plugins / "4.2/epan/kafka.so/notes", "a folder")
        copy_plugins(plugins / "4.0 backup")
    for profile in system.profile, system.user_profile:
        script(profile / "preferences", "the site's")
        assert "Kept the profile" in system.install_profile(profile)
        assert os.listdir(profile) == ["preferences"] and "site" in (profile / "preferences").read_text()
    for prefix in system.root / "usr/local", system.home / ".local":
        script(prefix / "lib/kafka-pcap/notes", "")
        script(prefix / "bin/kafka-pcap", "")
    before = system.files()
    assert system.remove().count("Kept ") == 6
    assert system.files() == before


@pytest.mark.parametrize("name", ["preferences", "dfilter_macros", ".hidden", "folder/recent"])
def test_a_modified_profile_is_kept(system: System, name: str) -> None:
    system.install_profile(system.profile)
    script(system.profile / name, "the site's")
    before = system.files()
    assert f"Kept the profile {system.profile}" in system.remove()
    assert system.files() == before


def test_an_unmodified_profile_is_upgraded(system: System) -> None:
    system.install_profile(system.profile)
    (system.tree / "profile/Kafka/preferences").write_text("# new\n")
    system.install_profile(system.profile)
    assert (system.profile / "preferences").read_text() == "# new\n"


def test_a_line_break_in_a_name_does_not_lead_elsewhere(system: System) -> None:
    victims = script(system.root / "victim/file", ""), script(system.tree / "victim/file", "")
    for victim in victims[0].parent, "victim":
        copy_plugins(system.user_plugins / f"x\n{victim}\ny")
    system.remove()
    assert all(victim.exists() for victim in victims)


def test_the_plugin_folder_of_a_developer_is_not_the_systems(system: System) -> None:
    copy_plugins(system.home / "build/plugins/4.0")
    before = system.files()
    system.install()
    system.remove(WIRESHARK_PLUGIN_DIR=str(system.home / "build/plugins"))
    assert system.files() == before


def test_a_packaged_plugin_keeps_its_profile_and_kafka_pcap(system: System) -> None:
    system.install()
    script(system.bin / "dpkg-query", f'case $2 in "{system.plugins}"/*) ;; *) exit 1; esac')
    expected = {path for path in system.files() if not path.is_relative_to(system.home)}
    assert "apt-get remove wireshark-kafka" in system.remove()
    assert system.files() == expected


@pytest.mark.parametrize("command", ["install.sh", "test.sh"])
@pytest.mark.parametrize("is_installed", [True, False])
def test_nothing_is_installed_for_an_old_wireshark(system: System, command: str, is_installed: bool) -> None:
    script(system.bin / "tshark", "echo 'TShark (Wireshark) 3.6.2 (Git v3.6.2 packaged as 3.6.2-2)'")
    if not is_installed:
        (system.bin / "tshark").unlink()
        script(system.bin / "apt-cache", r"printf 'tshark:\n  Installed: (none)\n  Candidate: 3.6.2-2\n'")
    output = system.run(command, status=1)
    assert "Wireshark 3.6 is too old" in output and "ppa:wireshark-dev/stable" in output
    assert "install" not in system.apt_log.read_text()
