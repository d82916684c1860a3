# SPDX-License-Identifier: GPL-2.0-or-later
"""Extracts the example commands and filters from the user documentation, and runs the commands.

Commands are in indented code blocks. A command that starts with "$ " is followed by its complete output. The output of
every other command is in expected_output.txt.
"""

import re
import shlex
import subprocess
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from tests.common.tshark import REPO, Tshark, scratch_dir
from tests.project.docs import example_capture

PAGES = [REPO / "README.md", *sorted((REPO / "docs").glob("*.md"))]
RECIPES = REPO / "docs" / "recipes.md"
EXPECTED_OUTPUT = Path(__file__).with_name("expected_output.txt")
INDENT = "    "

# These programs need a cluster, a live interface or a display. A pipeline is run only up to the first of them.
UNAVAILABLE = {"docker", "env/bin/python", "kafka-topics.sh", "kcat", "python3", "ssh", "sudo", "wireshark"}


@dataclass
class Command:
    """A pipeline that starts with tshark."""

    page: Path
    text: str
    output_start: int  # zero-based index of the line after the command
    output: list[str] | None  # the output shown on the page; None for a command without "$ "

    @property
    def stages(self) -> list[list[str]]:
        words = shlex.shlex(self.text, posix=True, punctuation_chars="|")
        words.whitespace_split = True
        words.commenters = ""
        stages: list[list[str]] = [[]]
        for word in words:
            if word == "|":
                stages.append([])
            else:
                stages[-1].append(word)
        ends = [index for index, stage in enumerate(stages) if stage[0] in UNAVAILABLE]
        return stages[: min(ends, default=len(stages))]

    def run(self) -> list[str]:
        """Returns the lines of standard output, followed by "name: contents" for each exported file."""
        inputs, exports = _input_dir(), scratch_dir()
        placeholders = {
            "captures/": f"{REPO}/captures/",
            "capture.pcapng": f"{inputs}/capture.pcapng",
            "orders-3/": f"{inputs}/orders-3/",
            "__consumer_offsets-0/": f"{inputs}/__consumer_offsets-0/",
            "DIRECTORY": str(exports / "objects"),
            "NAME[,FILTER]": 'kafka,topics,kafka.api_key == "Fetch"',
        }
        (program, *args), *later_stages = self.stages
        assert program == "tshark", self.text
        for placeholder, value in placeholders.items():
            args = [arg.replace(placeholder, value) for arg in args]
        output = Tshark().run(args).stdout
        for stage in later_stages:
            output = subprocess.run(stage, input=output, stdout=subprocess.PIPE, check=True, timeout=60).stdout
        files = [path for path in sorted(exports.rglob("*")) if path.is_file()]
        return output.decode().splitlines() + [f"{path.name}: {path.read_text(encoding='utf-8')}" for path in files]


@cache
def _input_dir() -> Path:
    directory = example_capture.write_segments(scratch_dir())
    example_capture.write(directory / "capture.pcapng")
    return directory


def _is_complete(text: str) -> bool:
    try:
        shlex.split(text)
    except ValueError:  # unterminated quote
        return False
    return not text.endswith(("\\", "|"))


def commands() -> list[Command]:
    found = []
    for page in PAGES:
        # A blank line is part of the output if more of it follows.
        text = re.sub(rf"\n\n(?={INDENT}[^$#])", f"\n{INDENT}\n", page.read_text(encoding="utf-8"))
        lines = enumerate(text.splitlines())
        output: list[str] | None = None
        for index, line in lines:
            code = line.removeprefix(INDENT)
            if not line.startswith(INDENT):
                output = None
            elif output is not None:
                output.append(code)
            elif "tshark " in code and not code.startswith("#"):
                text, last = code.removeprefix("$ "), index
                while not _is_complete(text):
                    last, continuation = next(lines)
                    text = text.removesuffix("\\") + " " + continuation.strip()
                output = [] if code.startswith("$ ") else None
                command = Command(page, text, last + 1, output)
                if command.stages:
                    found.append(command)
    return found


def expected_output() -> dict[str, list[str]]:
    """Maps each command in expected_output.txt to its output lines."""
    blocks = re.split(r"^\$ ", EXPECTED_OUTPUT.read_text(encoding="utf-8"), flags=re.M)[1:]
    return {text: output for text, *output in map(str.splitlines, blocks)}


def recipe(language: str) -> str:
    """Returns the only script in this language in docs/recipes.md."""
    (script,) = re.findall(rf"```{language}\n(.*?)```", RECIPES.read_text(encoding="utf-8"), re.S)
    return script


def filters() -> list[str]:
    """Returns the display filters in all tables whose second and last column is "Filter"."""
    text = "\n".join(page.read_text(encoding="utf-8") for page in PAGES)
    tables = re.findall(r"^\|[^|\n]+\| Filter \|\n((?:\|.*\n)+)", text, re.M)
    return [code for code in re.findall(r"`([^`]+)`", "".join(tables)) if code.startswith("kafka")]


def names(page: Path) -> set[str]:
    """Returns the Kafka field and preference names in the page's inline code."""
    quoted = re.findall(r"`([^`\n]+)`", page.read_text(encoding="utf-8"))
    return {name for text in quoted for name in re.findall(r"(?<![\w.])kafka\.[a-z][\w.]*\w(?![\w<*./-])", text)}
