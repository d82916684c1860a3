# SPDX-License-Identifier: GPL-2.0-or-later
"""The plugin handles the "kafka" protocol wherever the built-in dissector would, and writes nothing to stderr."""

from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.dissection import dissect
from tests.common.manifest import capture
from tests.common.marks import PASSES
from tests.common.messages import heartbeat_request, heartbeat_response
from tests.common.pcap_writer import Capture, Connection
from tests.common.tshark import REPO, Tshark, plugin_dir

# A field that the built-in dissector does not have.
PLUGIN_FIELD = "kafka.header_version"
BUILTIN_PORT = capture("java-4.4-produce-fetch-none")
OTHER_PORT = capture("java-4.4-nonstd-port-19092")
TLS = capture("go-franz-4.4-tls13")
TLS_WITH_SECRETS = capture("go-franz-4.4-tls13-dsb")
TLS_WITHOUT_KEYS = capture("kcat-4.4-tls-nokeys")


def count_plugin_pdus(tshark: Tshark, path: Path, *options: str) -> int:
    """Returns the number of PDUs dissected by the plugin. Fails on any stderr output."""
    rows = tshark.fields(path, [PLUGIN_FIELD, "kafka.api_key"], options)
    assert sum(len(row["kafka.api_key"]) > 0 for row in rows) == sum(len(row[PLUGIN_FIELD]) > 0 for row in rows)
    return sum(len(row[PLUGIN_FIELD]) for row in rows)


def test_port_9092(tshark: Tshark) -> None:
    assert count_plugin_pdus(tshark, BUILTIN_PORT.path) == 50


@pytest.mark.parametrize("ports", ["19092", "9092,19092", "9092,39092,19000-19100"])
def test_ports_preference(tshark: Tshark, ports: str) -> None:
    assert count_plugin_pdus(tshark, OTHER_PORT.path, "-o", f"kafka.tcp.ports:{ports}") == 46


def test_ports_preference_without_9092(tshark: Tshark, builtin: Tshark) -> None:
    """The built-in dissector's registration decides whether 9092 remains a Kafka port; the plugin must match it."""
    rows = builtin.fields(BUILTIN_PORT.path, ["kafka.len"], ["-o", "kafka.tcp.ports:9999"])
    assert count_plugin_pdus(tshark, BUILTIN_PORT.path, "-o", "kafka.tcp.ports:9999") == sum(
        len(row["kafka.len"]) for row in rows
    )


@PASSES
def test_decode_as_tcp(tshark: Tshark, passes: tuple[str, ...]) -> None:
    assert count_plugin_pdus(tshark, OTHER_PORT.path, "-d", "tcp.port==19092,kafka", *passes) == 46


def test_decode_as_several_ports(tshark: Tshark) -> None:
    options = ["-d", "tcp.port==9092,kafka", "-d", "tcp.port==19092,kafka", "-d", "tls.port==9096,kafka"]
    assert count_plugin_pdus(tshark, OTHER_PORT.path, *options) == 46


def test_decode_as_overrides_port_9092(tshark: Tshark) -> None:
    rows = tshark.fields(BUILTIN_PORT.path, [PLUGIN_FIELD], ["-d", "tcp.port==9092,data"])
    assert not any(row[PLUGIN_FIELD] for row in rows)


def test_disabled(tshark: Tshark) -> None:
    rows = tshark.fields(BUILTIN_PORT.path, [PLUGIN_FIELD, "kafka.len"], ["--disable-protocol", "kafka"])
    assert not any(row[PLUGIN_FIELD] or row["kafka.len"] for row in rows)


@PASSES
@pytest.mark.parametrize("sample", [TLS, TLS_WITH_SECRETS], ids=["key log", "embedded secrets"])
def test_tls(tshark: Tshark, sample, passes: tuple[str, ...]) -> None:
    assert count_plugin_pdus(tshark, sample.path, *sample.options, *passes) == 53


def test_tls_key_log_matches_embedded_secrets(tshark: Tshark) -> None:
    names = ["frame.number", "kafka.len", "kafka.api_key", "kafka.correlation_id", "kafka.request_frame"]
    with_log = tshark.fields(TLS.path, names, TLS.options)
    assert with_log == tshark.fields(TLS_WITH_SECRETS.path, names, TLS_WITH_SECRETS.options)


@pytest.mark.parametrize("sample", [TLS, TLS_WITH_SECRETS], ids=["key log", "embedded secrets"])
def test_tls_on_a_kafka_port(tshark: Tshark, sample) -> None:
    """TLS is detected on a port configured for plain Kafka, and the decrypted data is dissected as Kafka."""
    keys = [option for option in sample.options if option.startswith("tls.keylog")]
    options = ["-o", "kafka.tcp.ports:9096", *(["-o", *keys] if keys else [])]
    assert count_plugin_pdus(tshark, sample.path, *options) == count_plugin_pdus(tshark, sample.path, *sample.options)


def test_tls_without_keys_stays_tls(tshark: Tshark) -> None:
    for options in ([], TLS_WITHOUT_KEYS.options, ["-o", "kafka.tcp.ports:9096"]):
        rows = tshark.fields(TLS_WITHOUT_KEYS.path, ["tls.record.content_type", "kafka.len"], options)
        assert sum(len(row["tls.record.content_type"]) > 0 for row in rows) > 5
        assert not any(row["kafka.len"] for row in rows)


def decode_as(path: Path, config: Path, *options: str) -> tuple[list[str], int]:
    """Opens a capture and returns the Decode As entries that Wireshark would save, and the number of Kafka packets."""
    output = config / "decode-as"
    library = plugin_dir().parent / "tests" / "decode_as.so"
    program = Tshark(extra_env=(("DECODE_AS", str(output)), ("XDG_CONFIG_HOME", str(config))), preload=(library,))
    result = program.read(path, options, check_stderr=False)
    assert set(result.stderr.splitlines()) <= {"resetting session."}
    lines = output.read_text(encoding="utf-8").splitlines()
    for table in ("tcp.port", "tls.port"):
        assert lines.count(f"offered\t{table}\tKafka") == 1
    return [line for line in lines if not line.startswith("offered")], result.text.count(" Kafka ")


def test_decode_as_list_has_kafka_once(tshark: Tshark) -> None:
    """A duplicate entry would cause a warning for every -d option."""
    result = tshark.run(["-d", "tcp.port==9092,nonsense"], check_stderr=False, check_status=False)
    names = [line.split()[0] for line in result.stderr.splitlines() if line.startswith("\t") and line.split()]
    assert names.count("kafka") == 1


SAVED = "decode_as_entry: tcp.port,19092,(none),Kafka"


@pytest.mark.parametrize(
    "options, rows",
    [
        ([], []),
        (["-o", "kafka.use_builtin:TRUE"], []),
        (["-M", "10"], []),  # resets the session, like opening a file in Wireshark
        (["-d", "tcp.port==19092,kafka"], [SAVED]),
        (["-d", "tcp.port==9092,http"], ["decode_as_entry: tcp.port,9092,Kafka,HTTP"]),
    ],
    ids=["nothing", "built-in", "session reset", "another port", "another protocol"],
)
def test_decode_as_lists_only_user_entries(scratch: Path, options: list[str], rows: list[str]) -> None:
    assert decode_as(BUILTIN_PORT.path, scratch, *options)[0] == rows


def test_decode_as_round_trip(scratch: Path) -> None:
    """Wireshark saves an entry under the dissector's description and looks it up among the Decode As choices."""
    directory = scratch / "wireshark"
    directory.mkdir(mode=0o755)
    (directory / "decode_as_entries").write_text(SAVED + "\n")
    assert decode_as(OTHER_PORT.path, scratch) == ([SAVED], 46)


# A postdissector that runs the dissector named "kafka" on payloads that the plugin has already dissected.
CALL_BUILTIN_LUA = """
local both = Proto("both", "Built-in Kafka dissector alongside the plugin")
local payload = Field.new("tcp.payload")
function both.dissector(buffer, pinfo, tree)
    if payload() then
        Dissector.get("kafka"):call(payload().range:tvb(), pinfo, tree)
    end
end
register_postdissector(both)
"""


def test_builtin_alongside_plugin(tshark: Tshark, scratch: Path) -> None:
    """The two dissectors must not share conversation data. Sharing it also used to crash on a profile switch."""
    script = scratch / "both.lua"
    script.write_text(CALL_BUILTIN_LUA)
    rows = tshark.fields(BUILTIN_PORT.path, ["kafka.api_key"], ["-2", "-X", f"lua_script:{script}"])
    assert sum(len(row["kafka.api_key"]) for row in rows) >= 50


def test_falls_back_to_the_builtin(tshark: Tshark, builtin: Tshark) -> None:
    """With kafka.use_builtin, the output is the same as without the plugin."""
    names = ["frame.number", "kafka.api_key", "kafka.correlation_id", PLUGIN_FIELD, "_ws.col.Info"]
    path = capture("broker-2.3-java-none").path
    port = ["-o", "kafka.tcp.ports:9113"]
    fallback = tshark.fields(path, names, [*port, "-o", "kafka.use_builtin:TRUE"])
    assert not any(row[PLUGIN_FIELD] for row in fallback)
    names.remove(PLUGIN_FIELD)
    fallback = tshark.fields(path, names, [*port, "-o", "kafka.use_builtin:TRUE"])
    assert fallback == builtin.fields(path, names, port)
    with_plugin = tshark.fields(path, [PLUGIN_FIELD], [*port, "-o", "kafka.use_builtin:FALSE"])
    assert any(row[PLUGIN_FIELD] for row in with_plugin)


def test_exported_pdus(tshark: Tshark, builtin: Tshark, scratch: Path) -> None:
    """PDUs exported from TLS have no TCP layer and are dispatched by dissector name."""
    exported = scratch / "exported.pcapng"
    tshark.run(["-r", TLS_WITH_SECRETS.path, *TLS_WITH_SECRETS.options, "-U", "OSI layer 7", "-w", exported])
    rows = tshark.fields(exported, ["frame.protocols"], ["-c", "400"])
    assert rows, "nothing was exported"
    assert any("kafka" in row["frame.protocols"][0] for row in rows)
    assert not any("_ws.malformed" in row["frame.protocols"][0] for row in rows)


def test_nothing_on_stderr_at_start(tshark: Tshark) -> None:
    for args in (["--version"], ["-G", "fields"], ["-G", "currentprefs"], ["-G", "plugins"], ["-G", "decodes"]):
        tshark.run(args)


def test_kafka_port_on_client_side(tshark: Tshark, scratch: Path) -> None:
    """A configured Kafka port matches either end of the connection."""
    pcap = Capture()
    connection = Connection(pcap, client_port=39092, server_port=40000).open()
    connection.request(heartbeat_request(1))
    connection.response(heartbeat_response(1))
    dissection = dissect(tshark, pcap, scratch, ["-o", "kafka.tcp.ports:39092"])
    assert [pdu.direction for pdu in dissection.pdus] == ["request", "response"]


@PASSES
@pytest.mark.parametrize("name", ["three-segments", "retransmission", "two-gaps"])
def test_chained_lua_dissector(tshark: Tshark, scratch: Path, name: str, passes: tuple[str, ...]) -> None:
    """The script in the migration guide wraps the plugin, which still reassembles and recovers from gaps."""
    guide = (REPO / "docs" / "filters.md").read_text(encoding="utf-8")
    script = scratch / "chained.lua"
    script.write_text(guide.partition("```lua\n")[2].partition("```")[0])
    path, names = case(f"framing/{name}"), ["kafka.correlation_id", "kafka.request_frame", "kafka.message_value"]
    options = [*passes, "-X", f"lua_script:{script}"]
    assert tshark.fields(path, names, options) == tshark.fields(path, names, passes)
    assert len(tshark.read(path, [*options, "-Y", "extras && kafka"]).text.splitlines()) >= 7
