# SPDX-License-Identifier: GPL-2.0-or-later
"""The thresholds of name-resolution, and the traffic that resembles it. recorded.tsv has the real incidents."""

import random
from pathlib import Path

import pytest

from tests.common.cases import case
from tests.common.pcap_writer import ACK, RST, SERVER
from tests.common.resolver import AAAA, NOERROR, NXDOMAIN, REFUSED, SERVFAIL, Resolver, message
from tests.common.routed import NAMES, RoutedTraffic
from tests.common.tables import table, text_of
from tests.common.tshark import Tshark, scratch_dir

NAME, ADDRESS = NAMES[2], "10.0.1.2"


class Scene(RoutedTraffic):
    """A client that writes to broker 1, and has been told about broker 2."""

    def __init__(self, names: dict[int, str] = NAMES) -> None:
        super().__init__()
        self.dns = Resolver(self)
        self.app = self.client()
        self.listed = names
        self.tick(0)

    def tick(self, milliseconds: int = 1000) -> None:
        self.wait(milliseconds)
        self.app.metadata(self.listed, [[node if node in self.listed else 1] for node in NAMES])
        self.app.produce(self.batch(), len(self.frames), 0)

    def repeat(self, count: int, answer: int | str | None, name: str = NAME, **options) -> None:
        for _ in range(count):
            self.dns.ask(name, answer, **options)
            self.tick()

    def reach(self, at: str = ADDRESS, **fields) -> None:
        self.client(at=at, **fields).produce(self.batch(), len(self.frames), 1)

    def refuse(self, count: int) -> None:
        for _ in range(count):
            tcp = self.connection(2)
            tcp.send_syn()
            tcp.flags(SERVER, RST | ACK)
            self.tick()

    def set_listed(self, is_listed: bool) -> None:
        self.listed = {node: name for node, name in NAMES.items() if is_listed or node != 2}
        self.tick()

    def path(self) -> Path:
        return self.write(scratch_dir() / "scene.pcap")

    def severities(self) -> list[str]:
        return [row["severity"] for row in findings(self.path()) if row["kind"] == "name-resolution"]


def findings(path: Path) -> list[dict]:
    return table(path, "findings", check_stderr=False)


@pytest.fixture
def scene() -> Scene:
    return Scene()


@pytest.mark.parametrize(
    "code, text, has_cause",
    [
        (NXDOMAIN, "NXDOMAIN", True),
        (NOERROR, "no address", True),
        (SERVFAIL, "SERVFAIL", False),
        (REFUSED, "REFUSED", False),
    ],
)
def test_negative_answer(scene: Scene, code: int, text: str, has_cause: bool) -> None:
    scene.repeat(1, code, NAME.upper())
    (row,) = findings(scene.path())
    assert (row["severity"], row["broker"], row["cause"] is not None) == ("error", 2, has_cause)
    assert f"got {text} from DNS server 10.0.0.53" in row["observed"]


@pytest.mark.parametrize("name", [f"{NAME}.cluster.local", f"{NAME}s", f"x{NAME}", "b2.kafka", "payroll.example"])
def test_only_the_exact_name_counts(scene: Scene, name: str) -> None:
    scene.repeat(30, NXDOMAIN, name)
    assert scene.severities() == []


@pytest.mark.parametrize("code, expected", [(NOERROR, []), (NXDOMAIN, ["error"])])
def test_only_aaaa_queries(scene: Scene, code: int, expected: list[str]) -> None:
    scene.repeat(30, code, kind=AAAA)
    assert scene.severities() == expected


def test_name_with_only_an_ipv6_address(scene: Scene) -> None:
    scene.dns.ask(NAME, "2001:db8::2", AAAA)
    scene.repeat(1, NOERROR)
    assert scene.severities() == []


def test_capture_ends_before_the_search_list(scene: Scene) -> None:
    scene.dns.ask(NAME, NXDOMAIN)
    assert scene.severities() == []


def test_address_from_another_source(scene: Scene) -> None:
    for _ in range(10):
        scene.repeat(1, NXDOMAIN)
        scene.reach()
    assert scene.severities() == []


def test_later_events_do_not_erase_failures(scene: Scene) -> None:
    scene.repeat(15, NXDOMAIN)
    scene.reach()
    scene.tick(60000)
    scene.set_listed(False)
    scene.set_listed(True)
    assert scene.severities() == ["warning"]


def test_isolated_failures(scene: Scene) -> None:
    for answer in ADDRESS, SERVFAIL, SERVFAIL:
        scene.repeat(1, answer)
        scene.tick(600000)
    assert scene.severities() == []


@pytest.mark.parametrize("own, other, expected", [(NXDOMAIN, "192.0.2.1", ["error"]), (ADDRESS, None, [])])
def test_other_name_starts_with_a_short_one(own: int | str, other: str | None, expected: list[str]) -> None:
    scene = Scene(NAMES | {2: "kafka"})
    scene.repeat(3, own, "kafka")
    scene.repeat(4, other, "kafka.apache.org")
    assert scene.severities() == expected


def test_only_the_empty_aaaa_answer_is_slow(scene: Scene) -> None:
    for _ in range(2):
        scene.dns.ask(NAME, ADDRESS)
        scene.dns.ask(NAME, NOERROR, AAAA, 4000)
        scene.reach()
    assert scene.severities() == ["warning"]


def test_local_resolver_whose_queries_are_not_captured(scene: Scene) -> None:
    Resolver(scene, bytes((127, 0, 0, 1)), bytes((127, 0, 0, 11))).send(message(1, NAME, answer=NXDOMAIN), True)
    scene.tick()
    assert [row["title"] for row in findings(scene.path())] == ["app could not resolve the name of broker 2"]


@pytest.mark.parametrize("late, expected", [(0, []), (5, []), (6, ["warning"])])
def test_name_is_missing_during_a_restart(scene: Scene, late: int, expected: list[str]) -> None:
    scene.reach()
    scene.repeat(2, NXDOMAIN)
    scene.set_listed(False)
    scene.repeat(60, NXDOMAIN)
    scene.set_listed(True)
    scene.repeat(late, NXDOMAIN)
    scene.repeat(1, ADDRESS)
    assert scene.severities() == expected


@pytest.mark.parametrize("count, expected", [(1, []), (2, []), (3, ["error"])])
def test_silence_needs_repeated_queries(scene: Scene, count: int, expected: list[str]) -> None:
    scene.repeat(count, None)
    assert scene.severities() == expected


def test_no_silence_in_a_capture_that_lost_packets(scene: Scene) -> None:
    scene.repeat(5, None)
    scene.app.tcp.skip(SERVER, 100)
    scene.tick()
    scene.tick()
    assert scene.severities() == []


def test_no_silence_if_the_client_connects(scene: Scene) -> None:
    scene.repeat(5, None)
    scene.reach()
    assert scene.severities() == []


@pytest.mark.parametrize("seed", range(4))
def test_capture_loses_only_dns_packets(scene: Scene, seed: int) -> None:
    generator = random.Random(seed)
    for _ in range(40):
        start = len(scene.frames)
        scene.dns.look_up(NAME, ADDRESS)
        scene.frames[start:] = [frame for frame in scene.frames[start:] if generator.random() > 0.3]
        scene.reach()
        scene.tick(4000)
    assert scene.severities() == []


@pytest.mark.parametrize(
    "count, delay, expected", [(9, 249, []), (9, 250, ["note"]), (1, 750, ["note"]), (2, 750, ["warning"])]
)
def test_the_search_list_multiplies_a_delay(scene: Scene, count: int, delay: int, expected: list[str]) -> None:
    for _ in range(count):
        scene.dns.look_up(NAME, ADDRESS, delay)
    assert scene.severities() == expected


@pytest.mark.parametrize("port, others, is_found", [(9093, 0, True), (9093, 2000, True), (443, 0, False)])
def test_name_in_a_later_client_hello(scratch: Path, port: int, others: int, is_found: bool) -> None:
    traffic = RoutedTraffic(scratch / "unused.keys", port)
    resolver = Resolver(traffic)
    resolver.look_up(NAME, ADDRESS, 1000)
    for number in range(others):
        resolver.ask(f"host-{number}.example", NXDOMAIN)
    traffic.client(at=ADDRESS, server_name=NAME).metadata(NAMES)
    assert (f"Resolving {NAME} took 4.0 s" in str(findings(traffic.write(scratch / "tls.pcap")))) == is_found


def restart(scene: Scene, has_dns: bool = True, refusals: int = 0) -> None:
    scene.repeat(has_dns, ADDRESS)
    scene.reach()
    scene.refuse(refusals)
    scene.set_listed(False)
    scene.set_listed(True)


@pytest.mark.parametrize("has_dns", [False, True])
def test_previous_address(scene: Scene, has_dns: bool) -> None:
    restart(scene, has_dns)
    scene.refuse(7)
    (row,) = findings(scene.path())
    claim = "kept trying the previous address of" if has_dns else "could not reconnect to"
    assert (row["severity"], row["title"]) == ("error", f"app {claim} broker 2")
    assert ("record --dns" in row["remedy"]) != has_dns


def test_local_cache_still_returns_the_address(scene: Scene) -> None:
    restart(scene)
    Resolver(scene, bytes((127, 0, 0, 1)), bytes((127, 0, 0, 53))).ask(NAME, ADDRESS)
    scene.refuse(7)
    assert "DNS still returned that address" in findings(scene.path())[0]["observed"]


def test_another_host_shows_the_new_address(scene: Scene) -> None:
    restart(scene)
    scene.reach("10.0.1.22", address="10.0.0.2")
    scene.refuse(7)
    assert "The broker responded at 10.0.1.22:9092" in text_of(findings(scene.path())[0])


@pytest.mark.parametrize("at, expected", [(ADDRESS, []), ("10.0.1.22", ["error"])])
def test_the_client_reaches_the_broker_later(scene: Scene, at: str, expected: list[str]) -> None:
    restart(scene)
    scene.refuse(7)
    scene.reach(at)
    assert scene.severities() == expected


def test_the_previous_address_does_not_hide_a_crash(scene: Scene) -> None:
    restart(scene, refusals=9)
    scene.refuse(7)
    assert [row["kind"] for row in findings(scene.path())] == ["name-resolution", "broker-down"]


@pytest.mark.parametrize(
    "lookups, expected",
    [
        ([(NAME, ADDRESS)], ["2"]),
        ([(f"{NAME}.cluster.local", ADDRESS)], ["2"]),
        ([(NAMES[3], ADDRESS), (NAME, ADDRESS), (NAME, ADDRESS)], []),
        ([(NAME, ADDRESS), (NAME, "10.0.1.22")], []),
        ([("bootstrap.example", ADDRESS)], []),
    ],
)
def test_identification(scene: Scene, tshark: Tshark, lookups: list[tuple[str, str]], expected: list[str]) -> None:
    for name, address in lookups:
        scene.repeat(1, address, name)
    scene.client(at=ADDRESS).metadata(NAMES)
    assert tshark.fields(scene.path(), ["kafka.broker"], ["-2"])[-1]["kafka.broker"] == expected


def test_dns_is_the_weakest_rule(scene: Scene, tshark: Tshark) -> None:
    scene.repeat(1, ADDRESS, NAMES[3])
    scene.wait(5000)
    scene.reach()
    assert tshark.fields(scene.path(), ["kafka.broker"], ["-2"])[-1]["kafka.broker"] == ["2"]


def test_malformed_dns_is_ignored_and_dissected_as_without_the_plugin(scene: Scene, tshark: Tshark) -> None:
    whole = message(1, NAME, answer=ADDRESS)
    for data in [*(whole[:size] for size in range(len(whole))), whole[:12] + b"\xc0\x0c\0\1\0\1"]:
        scene.dns.send(data, True)
        scene.tick()
    assert scene.severities() == []
    for path in scene.path(), case("names/dns-stopped"), case("names/healthy-aliases"):
        arguments = ["-r", path, "-Y", "udp", "-V"]
        text = tshark.run(arguments).stdout
        assert b"Domain Name System" in text and text == Tshark(plugin=False).run(arguments).stdout


@pytest.mark.parametrize("spec", ["findings", "summary", "timeline", "measurements"])
def test_other_names_never_appear(spec: str) -> None:
    path = case("names/dns-first-server-dead")
    assert b"payroll" in path.read_bytes()
    text = str(table(path, spec, check_stderr=False))
    assert "payroll" not in text and "shop.svc" not in text


def test_outage_before_the_first_metadata_without_dns(tshark: Tshark, scratch: Path) -> None:
    tshark.run(["-r", case("names/killed-by-name-midstream-ipv6"), "-Y", "!dns", "-w", scratch / "part.pcapng"])
    (row,) = findings(scratch / "part.pcapng")
    assert (row["broker"], row["count"]) == (None, 24) and "no longer listed broker 3" in row["observed"]


def test_an_unused_name_suggests_capturing_dns() -> None:
    assert "record --dns" in findings(case("drills/advertised-name-unresolved"))[0]["remedy"]
