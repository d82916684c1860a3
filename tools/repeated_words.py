# SPDX-License-Identifier: GPL-2.0-or-later
"""
Reports words that occur twice in a row: python3 -m tools.repeated_words FILE...

In source code, only comments and strings count. Exits with 1 if it finds any.
"""

import re
import sys
from pathlib import Path

from pygments.lexers import get_lexer_for_filename
from pygments.token import Comment, String

SOURCE_SUFFIXES = {".c", ".h", ".py", ".sh", ".js"}
# The words are separated by a space or a line break, which may continue a comment or a string. The first may be
# capitalized. Parts of paths and identifiers are not words, nor is code: "long long", "Type type = 1", Lua's "end".
REPEATED = re.compile(
    r"(?<![\w./$%\\-])(?!long |end\n)([A-Za-z][a-z]*)"
    r'(?: |\n *(?:[*#] )?| "\n *f?")'
    r"(?=[a-z])(?i:\1)(?![\w/(-]|\.\w| ?=)"
)


def prose(path: Path, text: str) -> str:
    """Returns `text` with everything but comments, strings and white space replaced by semicolons."""
    if path.suffix not in SOURCE_SUFFIXES:
        return re.sub(r"(?m)^    .*", ";", text) if path.suffix == ".md" else text
    # The strings in tests are data, such as a client named "client".
    kinds = Comment.Single, Comment.Multiline, String.Doc if path.parts[0] == "tests" else String
    return "".join(
        value if any(kind in each for each in kinds) else re.sub(r"\S", ";", value)
        for _, kind, value in get_lexer_for_filename(path.name).get_tokens_unprocessed(text)
    )


def main() -> int:
    status = 0
    for path in map(Path, sys.argv[1:]):
        text = path.read_text(encoding="utf-8")
        if not REPEATED.search(text):  # Most files need no tokenizing, which is slow.
            continue
        for match in REPEATED.finditer(prose(path, text)):
            line = match.string.count("\n", 0, match.start()) + 1
            print(f'{path}:{line}: "{match[1]}" is repeated')
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
