# SPDX-License-Identifier: GPL-2.0-or-later
"""
Checks the value and byte range of every field of every message version against Kafka's serializers.

Set KAFKA_CONFORMANCE_CORPUS to test a corpus other than the committed one (see regenerate.sh).
"""

import itertools
import shutil
from collections import Counter
from pathlib import Path

import pytest

from tests.common.dissection import dissect
from tests.common.messages import metadata_request
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import Tshark
from tests.wire.conformance import expected, pdml
from tests.wire.conformance.compare import MAX_REPORTED, Comparison
from tests.wire.conformance.expected import Node

CAPTURES = expected.captures(expected.DIRECTORY)
NEWEST = "4.4.0"
# Distinct (API, version) pairs across Kafka 3.9.2, 4.0.0 and 4.4.0.
PAIRS = 368

# Maximum size in bytes of the count or presence byte that precedes a node's children.
MAX_PREFIX = {"array": 5, "struct": 1, expected.TAGS: 5, expected.TAG: 0}


@pytest.fixture(scope="session")
def newest_messages() -> dict[tuple[int, bool], str]:
    """Maps (API key, is request) to the current message name."""
    result: dict[tuple[int, bool], str] = {}
    for capture in CAPTURES:
        first = {pdu.request: pdu for pdu in expected.read(expected.path_for(capture))}
        for pdu in first.values():
            if pdu.release == NEWEST or (pdu.api, pdu.request) not in result:
                result[pdu.api, pdu.request] = pdu.message
    return result


def readable_copy(capture: Path, directory: Path) -> Path:
    """Copies a capture, because tshark's user may not have access to the corpus directory."""
    copy = Path(shutil.copy(capture, directory))
    copy.chmod(0o644)
    return copy


@pytest.mark.parametrize("capture", CAPTURES, ids=lambda path: path.name.removesuffix(".pcap.gz"))
def test_every_leaf_is_shown(
    tshark: Tshark, scratch: Path, newest_messages: dict[tuple[int, bool], str], capture: Path
) -> None:
    pdus = expected.read(expected.path_for(capture))
    items = pdml.kafka_items(tshark, readable_copy(capture, scratch))
    differences = []
    for pdu, found in itertools.zip_longest(pdus, items):
        if pdu is None or found is None or pdu.frame != found[0]:
            actual = f"frame {found[0]}" if found else "nothing"
            differences.append(f"expected {pdu or 'no more PDUs'}, got {actual}")
            break
        message = newest_messages[pdu.api, pdu.request]
        comparison = Comparison(pdu, found[1], message, pdu.release != NEWEST, tshark.version())
        differences += comparison.differences()
    if differences:
        more = len(differences) - MAX_REPORTED
        lines = differences[:MAX_REPORTED] + ([f"... and {more} more"] if more > 0 else [])
        pytest.fail(f"{len(differences)} differences in {capture.name}\n  " + "\n  ".join(lines), pytrace=False)


def _changes(node: Node) -> list[tuple[str, object]]:
    """Returns (attribute, different value) pairs with which to mutate a node."""
    changes: list[tuple[str, object]] = [("offset", node.offset + 1), ("length", node.length + 1)]
    if node.type in (expected.TAG, "records"):
        return changes
    if node.value is None:
        return [*changes, ("value", "" if node.type in ("string", "bytes") else 0)]
    if node.type == "struct":
        return [*changes, ("value", None)]
    if isinstance(node.value, bool):
        return [*changes, ("value", not node.value)]
    if isinstance(node.value, int):
        return [*changes, ("value", node.value ^ 1)]
    if node.type == "float64":
        return [*changes, ("value", "4045000000000000")]
    flipped = f"{int(node.value[-1:] or '0', 16) ^ 1:x}" if node.type != "string" else "?"
    return [*changes, ("value", node.value[:-1] + flipped if node.value else "00")]


def test_characters_forbidden_in_xml(tshark: Tshark, scratch: Path) -> None:
    """Random strings can contain these characters, and PDML does not escape them."""
    odd = "a\ufffeb\uffffc\U0010ffff"
    capture = Capture()
    Connection(capture).open().request(metadata_request(1, [odd]))
    (shown,) = dissect(tshark, capture, scratch).pdus
    assert shown.item.display_values("kafka.topic_name") == [odd]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["03-Metadata-4.4.0", "55-DescribeQuorum-4.4.0", "88-StreamsGroupHeartbeat-4.4.0"])
def test_comparison_detects_every_mutation(tshark: Tshark, scratch: Path, name: str) -> None:
    """Self-test: any change to an expected offset, length or value is reported as a difference."""
    capture = expected.CORPUS / f"{name}.pcap.gz"
    items = pdml.kafka_items(tshark, readable_copy(capture, scratch))
    for pdu, (_, item) in zip(expected.read(expected.path_for(capture)), items, strict=True):
        # Sample the nodes, because each mutation needs a full comparison.
        nodes = [inner for node in [*pdu.head, *pdu.body] for inner in node.walk()]
        for node in nodes[:: max(1, len(nodes) // 12)]:
            for attribute, other in _changes(node):
                original = getattr(node, attribute)
                setattr(node, attribute, other)
                found = list(Comparison(pdu, item, pdu.message, False, tshark.version()).differences())
                assert found, f"{pdu}: {node.name} {attribute} {original!r} -> {other!r}"
                setattr(node, attribute, original)


def test_corpus_has_every_version_of_every_message() -> None:
    found = Counter(
        (pdu.api, pdu.version, pdu.request) for capture in CAPTURES for pdu in expected.read(expected.path_for(capture))
    )
    assert len(found) == 2 * PAIRS
    assert min(found.values()) >= 3
    assert {key[:2] for key in found if key[2]} == {key[:2] for key in found if not key[2]}


def _gaps(first: int, last: int, nodes: list[Node]) -> list[tuple[int, int]]:
    """Returns the (offset, length) ranges in [first, last) that no node covers. Nodes must not overlap."""
    gaps = []
    pos = first
    for node in nodes:
        assert node.offset >= pos
        if node.offset > pos:
            gaps.append((pos, node.offset - pos))
        pos = node.end
    assert pos <= last
    if pos < last:
        gaps.append((pos, last - pos))
    return gaps


def _check_coverage(node: Node) -> None:
    """Asserts that a node's children cover all of its bytes except a prefix and an empty tag section."""
    gaps = _gaps(node.offset, node.end, node.children)
    if gaps and node.type == "struct" and gaps[-1][0] + gaps[-1][1] == node.end and node.value is not None:
        offset, length = gaps.pop()
        if length > 1:
            # A presence byte directly followed by an empty tag section.
            assert length == 2 and not node.children
    for offset, length in gaps:
        assert offset == node.offset and length <= MAX_PREFIX[node.type], node


@pytest.mark.parametrize("capture", CAPTURES, ids=lambda path: path.name.removesuffix(".pcap.gz"))
def test_expected_nodes_cover_every_byte(capture: Path) -> None:
    for pdu in expected.read(expected.path_for(capture)):
        nodes = [Node("Length", "int32", 0, 4, pdu.length - 4), *pdu.head, *pdu.body]
        # The header and the body may each end with an empty tag section.
        ends = {pdu.head[-1].end, pdu.length - 1}
        for offset, length in _gaps(0, pdu.length, nodes):
            assert (length == 1 and offset in ends) or (length == 2 and not pdu.body), pdu
        for node in nodes:
            for inner in node.walk():
                if inner.children:
                    _check_coverage(inner)
