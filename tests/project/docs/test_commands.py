# SPDX-License-Identifier: GPL-2.0-or-later
"""The tshark commands in README.md and docs/ produce the expected output."""

import pytest

from tests.project.docs.examples import Command, commands, expected_output

HINT = "run python3 -m tests.project.docs.update_output and review the diff"


@pytest.mark.parametrize("command", commands(), ids=lambda command: f"{command.page.stem}: {command.text}")
def test_command_output(command: Command) -> None:
    assert command.run() == (command.output or expected_output().get(command.text)), HINT


def test_no_stale_expected_output() -> None:
    assert set(expected_output()) <= {command.text for command in commands()}, HINT
