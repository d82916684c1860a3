# SPDX-License-Identifier: GPL-2.0-or-later
"""Adds the manual page and the shell completions to the wheel. All are generated from the argument parser."""

import argparse
import site
import tempfile
from pathlib import Path
from typing import Any

import shtab
from argparse_manpage.manpage import Manpage
from hatchling.builders.hooks.plugin.interface import BuildHookInterface

EXIT_STATUS = """\
0 on success, and 130 after Ctrl+C.
With \\fB\\-\\-fail\\fR, 20 for a finding of that severity or higher, and 21 if too little was read.
Any other status is an error.
\\fBrecord\\fR exits with the status of the application."""


def _complete_paths(parser: argparse.ArgumentParser) -> None:
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            for command in action.choices.values():
                _complete_paths(command)
        elif action.type is Path or action.metavar in ("FILE", "PATH") or action.nargs == argparse.REMAINDER:
            vars(action)["complete"] = shtab.DIRECTORY if action.metavar == "DIR" else shtab.FILE


def generate(parser: argparse.ArgumentParser, version: str, queries: dict[str, str]) -> dict[str, str]:
    """Returns the text of each file by its path in the installation prefix. `queries` describes the named queries."""
    _complete_paths(parser)
    files = {
        "share/bash-completion/completions/kafka-pcap": shtab.complete(parser, "bash"),
        "share/zsh/site-functions/_kafka-pcap": shtab.complete(parser, "zsh"),
    }
    page = Manpage(parser, format="single-commands-section")
    page.source, page.manual = f"kafka-pcap {version}", "User Commands"
    page.description = "analyze, record and redact captures of Kafka traffic"
    page.add_section("named queries", "=", "\n".join(f".TP\n.B {name}\n{text}" for name, text in queries.items()))
    page.add_section("exit status", "=", EXIT_STATUS)
    page.add_section("see also", "=", ".BR tshark (1),\n.BR wireshark (1)")
    return files | {"share/man/man1/kafka-pcap.1": str(page)}


class Hook(BuildHookInterface):  # type: ignore[type-arg]  # The parameters vary between versions of Hatchling.
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        site.addsitedir(self.root)
        from kafka_pcap.cli import create_parser
        from kafka_pcap.sql import QUERIES, summary

        self.folder = tempfile.TemporaryDirectory()  # Removed at exit.
        queries = {name: summary(name) for name in QUERIES}
        for target, text in generate(create_parser(), self.metadata.version, queries).items():
            path = Path(self.folder.name, Path(target).name)
            path.write_text(text, encoding="utf-8")
            build_data["shared_data"][str(path)] = target
