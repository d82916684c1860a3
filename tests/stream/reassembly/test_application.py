# SPDX-License-Identifier: GPL-2.0-or-later
"""The tables match the log of a real producer and consumer on a lossy link. record.py describes the captures."""

import hashlib
import json
import lzma
from collections import Counter
from itertools import pairwise

import pytest

from tests.common.cases import CASES, case
from tests.common.marks import PASSES
from tests.common.splitter import connections
from tests.common.tables import pick, table_with_warnings
from tests.common.tshark import Tshark
from tests.stream.reassembly.oracle import PORT, compare, contents, describe

pytestmark = pytest.mark.parametrize("end", ["client", "broker"])


def test_messages(tshark: Tshark, end: str) -> None:
    path = case(f"lossy/application-at-{end}")
    received = [each.sides[each.server if end == "client" else each.client] for each in connections(path, [PORT])]
    filled_gaps = sum(a.frame > b.frame for flow in received for a, b in pairwise(flow.pieces))
    assert filled_gaps >= 10, "the recording has too little loss"
    missing, wrong = compare(tshark, path, contents(path), ())
    if missing or wrong:
        pytest.fail(describe(path.name, missing, wrong), pytrace=False)


@PASSES
def test_records(end: str, passes: tuple[str, ...]) -> None:
    logged: Counter[tuple] = Counter()
    for line in lzma.decompress((CASES / "lossy" / "application.jsonl.xz").read_bytes()).splitlines():
        api, partition, offset, key, digest = json.loads(line)
        # In one pass, a produced record is printed before the response gives it an offset.
        logged[api, "orders", partition, offset if passes or api == "Fetch" else None, key, digest] += 1
    rows, warnings = table_with_warnings(case(f"lossy/application-at-{end}"), "records", passes)
    shown = Counter(
        (
            *pick(row, "api", "topic", "partition", "offset", "key"),
            hashlib.sha256(row["payload"].encode()).hexdigest()[:12],
        )
        for row in rows
    )
    missing, extra = logged - shown, shown - logged
    assert not missing
    assert not extra
    assert not warnings
