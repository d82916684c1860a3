# SPDX-License-Identifier: GPL-2.0-or-later
"""However the messages are transported, the redacted capture shows the same ones in the same frames."""

from collections import defaultdict
from functools import cache

import pytest

from tests.common.manifest import capture
from tests.common.tshark import Tshark, scratch_dir
from tests.kafka_pcap.redact.running import redact
from tests.stream.transport.replay import Replay, Traffic
from tests.stream.transport.scenarios import OUT_OF_ORDER, SCENARIOS

pytestmark = pytest.mark.usefixtures("installed")

FIELDS = ["frame.number", "kafka.correlation_id", "kafka.topic_name", "kafka.sasl_user", "kafka.batch_crc.status"]
TESTED = {name: scenario for name, scenario in SCENARIOS.items() if scenario.options in ((), OUT_OF_ORDER)}


@cache
def decode(options: tuple[str, ...]) -> list[dict[str, list]]:
    """Returns the packets of each scenario, before and after the redaction."""
    traffic = Traffic([capture("broker-0.10.2-sasl-v0-librdkafka"), capture("java-4.4-produce-fetch-lz4")])
    scenarios = {name: scenario for name, scenario in TESTED.items() if scenario.options == options}
    replay = Replay(traffic, scenarios, scratch_dir() / "carried.pcapng", options)
    results = []
    for path in replay.path, redact(replay.path)[0]:
        results.append(defaultdict(list))
        for row in Tshark().fields(path, FIELDS, [*options, "-Y", "kafka.correlation_id"], check_stderr=False):
            results[-1][replay.frame_origins[int(row["frame.number"][0])][0]].append(row)
    return results


@pytest.mark.sweep
@pytest.mark.parametrize("name", TESTED)
def test_scenario(name: str) -> None:
    original, redacted = (packets[name] for packets in decode(TESTED[name].options))
    assert original or TESTED[name].limitation
    if name == "IP fragments":  # They are overwritten.
        assert 0 < len(redacted) < len(original)
    else:
        assert redacted == original
