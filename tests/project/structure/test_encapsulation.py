# SPDX-License-Identifier: GPL-2.0-or-later
"""Module boundaries in plugin/ that the include graph alone does not enforce."""

import re
from pathlib import Path

from tests.common.tshark import REPO

PLUGIN = REPO / "plugin"
WIRESHARK_INTERNALS = (
    "PTREE_DATA",
    "PITEM_FINFO",
    "ref_type",
    "tcp_flow_t",
    "get_tcp_conversation_data",
    "prefs-int.h",
    "/proc/self",
    "dlsym",
)
COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
# A function definition or prototype. Relies on clang-format: only file-scope code starts in column 0.
FUNCTION = re.compile(
    r"^(?P<prefix>\w[\w\s*]*?)\b(?P<name>\w+)\([^;{}]*\)[\w\s]*(?P<end>[;{])",
    re.MULTILINE,
)


def external_functions(path: Path, end: str) -> set[str]:
    """Returns the non-static functions that a file defines (`end` is "{") or declares (";"). The file may be absent."""
    code = COMMENT.sub("", path.read_text(encoding="utf-8")) if path.exists() else ""
    return {
        match["name"]
        for match in FUNCTION.finditer(code)
        if match["end"] == end and not {"static", "typedef"} & set(match["prefix"].split())
    }


def test_wireshark_internals_are_confined_to_host() -> None:
    """Internals can change in any Wireshark release, and porting should affect only one directory."""
    uses = [
        f"{path.relative_to(PLUGIN).as_posix()}:{number}: {name}"
        for path in sorted(PLUGIN.rglob("*.[ch]"))
        for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1)
        for name in WIRESHARK_INTERNALS
        if name in line
    ]
    assert uses, "expected to find the uses in plugin/host/"
    violations = [use for use in uses if not use.startswith("host/")]
    assert not violations, "use a wrapper in plugin/host/ instead:\n" + "\n".join(violations)


def test_record_functions_are_declared_in_their_own_header() -> None:
    """A header that declares the functions of several modules would hide dependency cycles from test_includes.py."""
    modules = sorted({path.with_suffix("") for path in (PLUGIN / "view" / "record").rglob("*.[ch]")})
    assert modules
    violations = []
    for module in modules:
        source, header = module.with_suffix(".c"), module.with_suffix(".h")
        defined, declared = external_functions(source, "{"), external_functions(header, ";")
        assert defined or not source.exists(), f"no non-static functions found in {source.name}"
        violations += [f"{source.name}: {name}() is not declared in {header.name}" for name in defined - declared]
        violations += [f"{header.name}: {name}() is not defined in {source.name}" for name in declared - defined]
    assert not violations, "\n".join(sorted(violations))


def test_framing_and_tracking_read_through_cursors() -> None:
    """These layers see partial messages, in which a load without a bounds check reads past the captured bytes."""
    sources = sorted(path for layer in ("stream", "history", "view/pdu") for path in (PLUGIN / layer).rglob("*.[ch]"))
    assert sources
    violations = [path.name for path in sources if re.search(r"kafka_load\d", path.read_text(encoding="utf-8"))]
    assert not violations, "use kafka_read_*() or kafka_peek_*() instead"
