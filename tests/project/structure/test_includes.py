# SPDX-License-Identifier: GPL-2.0-or-later
"""Layering of plugin/: includes only point to lower layers, and there are no include cycles between modules."""

import re
from collections import Counter, deque
from collections.abc import Iterator

import pytest

from tests.common.tshark import REPO

PLUGIN = REPO / "plugin"
INTERFACE = "analyzer/analyzer.h"
LAYERS = [
    ("compat.h",),
    ("wire", "containers"),
    ("net",),
    ("model",),
    ("history",),
    ("payload",),
    ("analyzer/measure", "analyzer/redact"),
    ("analyzer/findings",),
    ("host", INTERFACE),
    ("view",),
    ("segment", "stream", "analyzer/report"),
    ("plugin.c", "wiretap.c", "analyzer"),
]
LAYER_LEVELS = {name: level for level, names in enumerate(LAYERS) for name in names}
MAX_MODULES = 20
INCLUDE = re.compile(r'^\s*#\s*include\s+(["<])([^">]+)[">]', re.MULTILINE)

# The layers below host/ must be testable without epan or wiretap; wire/ may use GLib, but nothing of Wireshark.
FORBIDDEN = {
    name: re.compile(r"<(epan|wiretap)|compat\.h") for names in LAYERS[1 : LAYER_LEVELS["host"]] for name in names
}
FORBIDDEN["wire"] = re.compile(r"<(epan|wsutil|wiretap|wireshark|gmodule)|compat\.h")


def includes() -> Iterator[tuple[str, str, bool]]:
    """Yields (file, included path, whether it is a plugin header) for every #include."""
    for path in sorted(PLUGIN.rglob("*.[ch]")):
        for bracket, included in INCLUDE.findall(path.read_text(encoding="utf-8")):
            yield path.relative_to(PLUGIN).as_posix(), included, bracket == '"'


LOCAL_INCLUDES = [(file, included) for file, included, is_local in includes() if is_local]


def layer(file: str) -> str:
    """Returns the top-level directory or file. The analyzer's subdirectories and its interface are layers too."""
    parts = file.split("/")
    is_analyzer_layer = parts[0] == "analyzer" and (len(parts) > 2 or file == INTERFACE)
    return "/".join(parts[:2]) if is_analyzer_layer else parts[0]


def module(file: str) -> str:
    return file.rsplit(".", 1)[0]


def fail_on(violations: list[str], rule: str) -> None:
    if violations:
        pytest.fail("\n".join([f"{rule}:", *violations]), pytrace=False)


def test_every_layer_has_a_level() -> None:
    unknown = {layer(path.relative_to(PLUGIN).as_posix()) for path in PLUGIN.rglob("*.[ch]")} - set(LAYER_LEVELS)
    assert not unknown, f"add these to LAYERS: {sorted(unknown)}"


def test_include_paths_are_relative_to_plugin() -> None:
    missing = [f"{file}: {name}" for file, name in LOCAL_INCLUDES if not (PLUGIN / name).is_file()]
    assert not missing, "no such file in plugin/:\n" + "\n".join(missing)


def test_includes_point_to_lower_layers() -> None:
    violations = [
        f"{file} includes {included}"
        for file, included in LOCAL_INCLUDES
        if layer(included) != layer(file) and LAYER_LEVELS.get(layer(included), 0) >= LAYER_LEVELS[layer(file)]
    ]
    fail_on(violations, "a layer may include only its own headers and those of strictly lower layers")


def test_dissector_reaches_analyzer_through_one_header() -> None:
    uses = [
        (file, included)
        for file, included in LOCAL_INCLUDES
        if included.startswith("analyzer/") and not file.startswith("analyzer/")
    ]
    assert uses
    fail_on([f"{file} includes {included}" for file, included in uses if included != INTERFACE], f"use {INTERFACE}")


def test_analyzer_interface_includes_nothing_else_of_it() -> None:
    assert [included for file, included in LOCAL_INCLUDES if file == INTERFACE] == ["compat.h"]


def test_lower_layers_do_not_depend_on_wireshark() -> None:
    violations = [
        f"{file} includes {included}"
        for file, included, is_local in includes()
        if layer(file) in FORBIDDEN and FORBIDDEN[layer(file)].match(included if is_local else f"<{included}")
    ]
    fail_on(violations, "forbidden dependency on Wireshark")


def find_cycle(start: str, uses: dict[str, set[str]]) -> list[str] | None:
    """Returns the shortest include cycle through `start`, or None."""
    predecessor: dict[str, str] = {}
    queue = deque([start])
    while queue:
        current = queue.popleft()
        for dependency in sorted(uses.get(current, ())):
            if dependency == start:
                cycle = [start]
                while current != start:
                    cycle.append(current)
                    current = predecessor[current]
                return [*cycle, start][::-1]
            if dependency not in predecessor:
                predecessor[dependency] = current
                queue.append(dependency)
    return None


def test_no_include_cycles() -> None:
    uses: dict[str, set[str]] = {}
    for file, included in LOCAL_INCLUDES:
        if module(file) != module(included):
            uses.setdefault(module(file), set()).add(module(included))
    cycles = [" → ".join(cycle) for name in uses if (cycle := find_cycle(name, uses))]
    fail_on(cycles, "include cycles")


def test_directories_stay_small() -> None:
    """A directory listing should be short enough to scan for the right module."""
    modules = {module(path.relative_to(PLUGIN).as_posix()) for path in PLUGIN.rglob("*.[ch]")}
    count = Counter(name.rpartition("/")[0] for name in modules)
    oversized = [f"{directory}: {number} modules" for directory, number in count.items() if number > MAX_MODULES]
    fail_on(oversized, "too many modules; move related ones into a subdirectory")
