# SPDX-License-Identifier: GPL-2.0-or-later
"""Reruns the example commands and updates their output in the documentation and in expected_output.txt.

Run `python3 -m tests.project.docs.update_output` and review the diff. example_capture.py defines the generated inputs.
"""

from tests.project.docs.examples import EXPECTED_OUTPUT, INDENT, commands


def main() -> None:
    expected = {}
    # Work backward so that an edit does not shift the lines of the remaining commands.
    for command in reversed(commands()):
        output = command.run()
        if command.output is None:
            expected[command.text] = output
        elif not output:
            raise SystemExit(f"{command.page.name}: cannot show empty output: {command.text}")
        elif output != command.output:
            lines = command.page.read_text(encoding="utf-8").splitlines()
            start = command.output_start
            lines[start : start + len(command.output)] = [(INDENT + line).rstrip() for line in output]
            command.page.write_text("\n".join(lines) + "\n", encoding="utf-8")
    lines = [line for text, output in sorted(expected.items()) for line in (f"$ {text}", *output)]
    EXPECTED_OUTPUT.write_text("\n".join(lines) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main()
