# SPDX-License-Identifier: GPL-2.0-or-later
"""Every error code other than NONE gets an expert info and is named in the Info column."""

import re

from tests.common import expert_names as names
from tests.common.tshark import Packet, experts
from tests.view.captures.sample import View


def test_every_error_code_has_an_expert_info(view: View) -> None:
    failures = []
    for frame, pdus in view.shown.items():
        for shown in pdus:
            codes = [item for item in shown.item.walk() if item.name == "kafka.error" and int(item.show) != 0]
            found = [e for e in experts(Packet(frame, [shown.item])) if e.name.startswith(names.ERROR)]
            if sorted((c.pos, c.size) for c in codes) != sorted((e.pos, e.size) for e in found):
                failures.append((frame, [c.showname for c in codes], found))
    assert failures == []


def test_error_names_appear_in_info(view: View) -> None:
    infos = {frame: info for frame, _, info in view.columns}
    failures = []
    for frame, pdus in view.shown.items():
        for shown in pdus:
            codes = [item for item in shown.item.walk() if item.name == "kafka.error" and int(item.show) != 0]
            error_names = {m[0] for c in codes if (m := re.search(r"[A-Z][A-Z0-9_]{4,}", c.showname))}
            if error_names and not any(name in infos[frame] for name in error_names) and len(infos[frame]) < 600:
                failures.append((frame, error_names, infos[frame]))
    assert failures == []
