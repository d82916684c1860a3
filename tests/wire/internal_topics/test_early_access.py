# SPDX-License-Identifier: GPL-2.0-or-later
"""
Early access releases used different layouts for some record versions, so the layout is inferred from the data.

The test vectors were serialized by Kafka 3.7.2 and 4.0.0.
"""

from pathlib import Path

from tests.common.internal_topics import OFFSETS, batch, dissect_records
from tests.common.messages import int16, int32, string
from tests.common.tshark import Tshark

TOPIC = "000102030405060708090a0b0c0d0e0f"
MEMBER = string("app") + string("member")
GROUPS = {
    5: "00000101046170700a2f31302e302e302e3102076f726465727301000493e008756e69666f726d0100",
    7: f"00000002{TOPIC}0300000000000000010000000100",
    8: f"000000000005000000040000000002{TOPIC}0300000000000000010001010000000100",
    11: "00000000000300",
}
SHARE = "000000070000000200000001000000000000002802000000000000002800000000000000290200010000"


def test_early_access(tshark: Tshark, scratch: Path) -> None:
    pairs = [(int16(kind) + (string("app") if kind == 11 else MEMBER), bytes.fromhex(v)) for kind, v in GROUPS.items()]
    share = int16(0) + string("app") + bytes.fromhex(TOPIC) + int32(1)
    sets = [(OFFSETS, batch(pairs)), ("__share_group_state", batch([(share, bytes.fromhex(SHARE))]))]
    dissection = dissect_records(tshark, scratch, *sets)
    assert dissection.kafka_experts == []
    records = [record for pdu in dissection.pdus for record in pdu.item.all("kafka.record")]
    subscribed, target, current, group, snapshot = records
    assert subscribed.display_values("kafka.subscribed_topic_names") == ["orders"]
    assert subscribed.display_values("kafka.server_assignor") == ["uniform"]
    assert target.display_values("kafka.partition_id") == current.display_values("kafka.partition_id") == ["0", "1"]
    assert current.display_values("kafka.member_epoch") == ["5"]
    assert group.display_values("kafka.group_epoch") == ["3"]
    assert snapshot.display_values("kafka.snapshot_epoch") == ["7"]
    assert snapshot.display_values("kafka.start_offset") == ["40"]
