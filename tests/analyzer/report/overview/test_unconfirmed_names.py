# SPDX-License-Identifier: GPL-2.0-or-later
"""With contents=no, the names of messages that may be parts of records are omitted."""

import pytest

from tests.common import lookalikes, messages
from tests.common.lookalikes import BATCH, CAPTURES, MARKER, WARNING, exchange
from tests.common.pcap_writer import CLIENT, Capture, Connection
from tests.common.tables import pick, table_with_warnings, z_option


def overview(tshark, path, option: str, output_format: str = "json", options: tuple[str, ...] = ()) -> str:
    tables = [z_option(name + option, output_format) for name in ("findings", "summary", "timeline")]
    result = tshark.read(path, ["-q", *options, *(word for table in tables for word in table)], check_stderr=False)
    return result.text + "\n".join(result.warnings)


def names(path) -> tuple[set, set, list[str]]:
    rows, warnings = table_with_warnings(path, "summary,contents=no")
    return (
        {row["client_id"] for row in rows if row["section"] in ("producer", "consumer", "client")},
        {row["topic"] for row in rows if row["section"] == "topic"},
        [line.partition(": ")[2] for line in warnings if WARNING in line],
    )


@pytest.mark.parametrize("build", CAPTURES)
@pytest.mark.parametrize(("output_format", "options"), [("text", ()), ("json", ("-2",)), ("csv", ("-l",))])
def test_no_planted_name_is_shown(tshark, scratch, build, output_format, options):
    path = build().write(scratch / "a.pcap")
    shown = overview(tshark, path, "", output_format, options)
    assert MARKER in shown
    assert WARNING not in shown
    omitted = overview(tshark, path, ",contents=no", output_format, options)
    assert MARKER not in omitted
    assert WARNING in omitted
    assert r"\u0000" not in omitted


@pytest.mark.parametrize("name", ["producers", "consumers"])
def test_tables_for_the_report_omit_planted_names(scratch, name):
    paths = [build().write(scratch / f"{build.__name__}.pcap") for build in CAPTURES]
    assert MARKER in str([table_with_warnings(path, name) for path in paths])
    assert MARKER not in str([table_with_warnings(path, f"{name},contents=no") for path in paths])


def test_counts_are_kept_and_other_tables_have_the_names(tshark, scratch):
    path = lookalikes.confirmed_later().write(scratch / "a.pcap")
    rows, _ = table_with_warnings(path, "summary,contents=no")
    producers = [pick(row, "client_id", "topic", "produced") for row in rows if row["section"] == "producer"]
    assert producers == [(None, None, None), ("client", "orders", 1)]
    assert rows[0]["requests"] == 10
    assert names(path)[1:] == ({"orders", None}, [f"9 unconfirmed messages {WARNING}"])
    assert {row["group"] for row in rows} == {None}
    for specs in ("summary,contents=no", "summary"), ("summary", "summary,contents=no"):
        both = tshark.read(path, ["-q", *z_option(specs[0]), *z_option(specs[1])], check_stderr=False)
        assert both.text.count(f'"{MARKER}-client"') == 2  # as a producer and as a consumer
    rows, _ = table_with_warnings(path, "messages")
    assert [row["correlation_id"] for row in rows if not row["unconfirmed"]] == [500]


def test_a_response_confirms_its_request_and_the_following_ones(scratch):
    connection = Connection(Capture())
    connection.request(messages.produce_request(1, BATCH, acks=0, topic="earlier"))
    connection.request(messages.produce_request(2, BATCH * 40, topic="answered"))
    connection.request(messages.produce_request(3, BATCH, acks=0, topic="pipelined"))
    connection.response(messages.produce_response(2, "answered"))
    connection.request(messages.produce_request(4, BATCH, acks=0, topic="later"))
    connection.skip(CLIENT, 100)
    connection.request(messages.produce_request(6, BATCH, acks=0, topic="after-gap"))
    assert names(connection.capture.write(scratch / "a.pcap")) == (
        {"client"},
        {None, "answered", "pipelined", "later"},
        [f"2 unconfirmed messages {WARNING}"],
    )


@pytest.mark.parametrize("is_confirmed_first", [True, False])
def test_a_name_of_a_confirmed_message_is_shown(scratch, is_confirmed_first):
    capture = Capture()
    steps = [
        lambda: exchange(Connection(capture, 50001), 1),
        lambda: Connection(capture).request(messages.produce_request(1, BATCH, acks=0, topic="orders")),
    ]
    for step in steps if is_confirmed_first else reversed(steps):
        step()
    assert names(capture.write(scratch / "a.pcap")) == ({"client"}, {"orders"}, [])


def test_no_warning_if_the_output_lacks_nothing(scratch):
    capture = Capture()
    exchange(Connection(capture, 50001), 1)
    Connection(capture).request(messages.metadata_request(1, ["never-listed"]))
    assert names(capture.write(scratch / "a.pcap")) == ({"client"}, {"orders"}, [])


def test_a_connection_with_its_handshake_needs_no_response(scratch):
    connection = Connection(Capture()).open()
    for topic in "first", "second":
        connection.request(messages.produce_request(1, BATCH * 40, acks=0, topic=topic))
    assert names(connection.capture.write(scratch / "a.pcap")) == ({"client"}, {"first", "second"}, [])


@pytest.mark.parametrize(
    ("options", "count"), [("", 2), (",merge=no,topic=first", 1), (',merge=no,kafka.topic_name == "first"', 1)]
)
def test_hidden_names_select_the_same_findings(scratch, options, count):
    connection = Connection(Capture())
    corrupt = BATCH[:-2] + b"?" + BATCH[-1:]
    for number, topic in enumerate(["first", "second"] * 3):
        connection.request(messages.produce_request(number, corrupt, acks=0, topic=topic))
    path = connection.capture.write(scratch / "a.pcap")
    (shown,), (hidden,) = (table_with_warnings(path, f"findings,contents={each}{options}")[0] for each in ("yes", "no"))
    assert (shown["topic"], hidden["topic"], len(hidden["subjects"])) == ("first", None, count)
    assert (hidden["frames"], len(hidden["identity"])) == (shown["frames"], len(shown["identity"]))


def test_hidden_topics_are_measured_separately(scratch):
    connection = Connection(Capture())
    for number, topic in enumerate(["first", "second", "first"]):
        connection.request(messages.produce_request(number, BATCH, acks=0, topic=topic))
    rows, _ = table_with_warnings(connection.capture.write(scratch / "a.pcap"), "producers,contents=no")
    assert [pick(row, "topic", "requests") for row in rows] == [(None, 2), (None, 1)]
