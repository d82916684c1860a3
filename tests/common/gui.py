# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the plugin's GUI code in tshark; see gui_stub.c."""

from tests.common.tshark import Tshark, plugin_dir

# Tools → Kafka: table → title. The first two are text windows.
MENU = {
    "summary": "Summary",
    "findings": "Findings",
    "timeline": "Timeline",
    "producers": "Producers",
    "consumers": "Consumers",
    "topics": "Topics",
    "groups": "Groups",
    "errors": "Errors",
    "latency": "Latency",
    "slow": "Slow Responses",
    "records": "Records",
    "connections": "Connections",
}


def wireshark(loaded_frames: int, *extra_libraries: str, pass_frames: int = 0, grows: bool = False) -> Tshark:
    libraries = tuple(plugin_dir().parent / "tests" / f"{library}.so" for library in ("gui_stub", *extra_libraries))
    variables = (
        ("CAPTURE_FRAMES", str(loaded_frames)),
        ("PASS_FRAMES", str(pass_frames)),
        ("CAPTURE_GROWS", str(int(grows))),
    )
    return Tshark(extra_env=variables, preload=libraries)
