# SPDX-License-Identifier: GPL-2.0-or-later
"""Records scripts that talk to the broker of peers.py, with the real dumpcap and preload library."""

import contextlib
import hashlib
import os
import pty
import re
import runpy
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import textwrap
import time
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from kafka_pcap.console import Error
from kafka_pcap.record import loggers, trial
from kafka_pcap.record.application import leaving_sudo
from kafka_pcap.record.blocks import secrets_block
from kafka_pcap.record.dumpcap import Dumpcap
from kafka_pcap.record.output import PipeOutput
from tests.common.broker import wait_until
from tests.common.coverage import OUT_OF_ORDER
from tests.common.other_protocols import CONVERSATIONS
from tests.common.privileges import WITHOUT_CAPTURE_CAPABILITIES, require
from tests.common.sudo import OWN_NETWORK, USER, as_sudoer
from tests.common.tables import table
from tests.common.tshark import NOBODY_UID, REPO, plugin_dir, scratch_dir
from tests.kafka_pcap.record import icmp, peers
from tests.kafka_pcap.test_kills import has_ended

CACHE = scratch_dir()
# Disables the protocols that would take a TLS connection if the kernel happens to choose their port for it.
WITHOUT_EPHEMERAL_PORT_OWNERS = [f"--disable-protocol={name}" for name in ("cbsp", "irc", "pcp", "pmproxy")]


class Recorder:
    """One run of kafka-pcap record. Its standard error is collected in a file."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.folder, self.temporary = scratch_dir(), scratch_dir()
        self.capture = self.folder / "app.pcapng"
        self.program = [sys.executable, "-m", "kafka_pcap"]
        self.process: subprocess.Popen | None = None
        self.environment = {
            **os.environ,
            "PYTHONPATH": f"{os.environ['PYTHONPATH']}:{REPO}",
            "BROKER_PORT": str(port),
            "TMPDIR": str(self.temporary),
            "XDG_CACHE_HOME": str(CACHE),
        }
        self.environment.pop("SUDO_UID", None)

    def start(self, command: str | list, *options: str | Path, prefix: tuple = (), java: bool = False, **more) -> None:
        """A string is Python code that may use the names in peers.py. `prefix` is a command that runs kafka-pcap."""
        if isinstance(command, str):
            command = [sys.executable, "-c", f"from {peers.__name__} import *\n{textwrap.dedent(command)}"]
        record = [*self.program, "record", "-o", self.capture, f"--ports={self.port}"]
        if not java:
            record.append("--no-java-agent")
        defaults = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "start_new_session": True, "umask": 0o027}
        with (self.folder / "stderr").open("wb") as stderr:
            self.process = subprocess.Popen(
                [*prefix, *record, *options, "--", *command],
                cwd=self.folder,
                env=self.environment,
                stderr=stderr,
                **defaults | more,
            )

    @property
    def messages(self) -> str:
        return (self.folder / "stderr").read_text()

    def expect(self, text: str) -> None:
        """Waits for a message while the command runs."""
        wait_until(lambda: text in self.messages or self.process.poll() is not None, text, 120)
        assert self.process.poll() is None, self.messages

    def wait_for_pause(self) -> None:
        assert self.process.stdout.readline() == b"paused\n", self.messages

    def finish(self, status: int = 0) -> str:
        """Closes the standard input, and returns the standard output."""
        output, _ = self.process.communicate(timeout=300)
        assert self.process.returncode == status, self.messages
        assert "Traceback" not in self.messages
        assert not list(self.temporary.iterdir())
        return (output or b"").decode(errors="replace")

    def run(self, *arguments, status: int = 0, **options) -> str:
        self.start(*arguments, **options)
        return self.finish(status)

    def dumpcap(self) -> psutil.Process:
        return next(child for child in psutil.Process(self.process.pid).children() if child.name() == "dumpcap")

    def values(self) -> list[str]:
        """With several CPUs, the segments of a large message can be captured out of order."""
        options = [*OUT_OF_ORDER, *WITHOUT_EPHEMERAL_PORT_OWNERS]
        return [row["payload"] for row in table(self.capture, "records", options, check_stderr=False)]


@pytest.fixture
def recorder(installed) -> Iterator[Recorder]:
    require("capture packets")
    with peers.serve() as port:
        recorder = Recorder(port)
        yield recorder
        with contextlib.suppress(ProcessLookupError):
            if recorder.process:
                print(recorder.messages)  # pytest shows this if the test failed.
                os.killpg(recorder.process.pid, signal.SIGKILL)


def secrets(path: Path) -> set[bytes]:
    return set(re.findall(rb"_(?:RANDOM|SECRET(?:_0)?) [0-9a-f]{64} ([0-9a-f]+)", path.read_bytes()))


def test_only_kafka_connections_are_decrypted(recorder, tshark) -> None:
    output = recorder.run("""
        produce(connect(), "plain")
        for version in "TLSv1_2", "TLSv1_3":
            produce(connect(tls(version)), version, "again")
            get_http(connect(tls(version, key_log="https.log")))
        get_metadata(connect(tls()))
        with open("https.log") as source, open(os.environ["SSLKEYLOGFILE"], "a") as target:
            target.write(source.read())
        print("output", oct(os.umask(0)))
    """)
    assert output == "output 0o27\n"
    assert recorder.values() == ["plain", "TLSv1_2", "again", "TLSv1_3", "again"]
    assert recorder.capture.stat().st_mode & 0o777 == 0o600
    https_log = recorder.folder / "https.log"
    assert secrets(https_log) and not secrets(https_log) & secrets(recorder.capture)
    assert len(secrets(recorder.capture)) == 1 + 4 + 4
    for key_log, count in (https_log, 2), ("", 0):
        options = ["-o", f"tls.keylog_file:{key_log}", "-o", f"http.tls.port:{recorder.port}", "-Y", "http.request"]
        assert len(tshark.run(["-r", recorder.capture, *options]).text.splitlines()) == count
    for text in (
        "6 connections: 3 decrypted, 1 plaintext, 2 not decrypted (not Kafka)",
        "; 0 dropped",
        "other processes",
        f"record again with --ports {recorder.port},9092",
        "Measured in ",
        "5 records acknowledged",
    ):
        assert text in recorder.messages
    assert recorder.messages.count("credentials and records") == 1


@pytest.mark.slow
def test_only_the_first_bytes_show_that_a_connection_is_kafka(recorder) -> None:
    script = """
        kafka, web = connect(tls()), connect(tls())
        get_metadata(kafka)
        get_http(web)
        get_metadata(web)
        produce(connect(tls()), "x" * 300_000)
    """
    recorder.run(script)
    assert "3 connections: 2 decrypted, 1 not decrypted (not Kafka)" in recorder.messages
    assert len(secrets(recorder.capture)) == 2 * 4
    assert recorder.values() == ["x" * 300_000]


@pytest.mark.parametrize("name", CONVERSATIONS)
def test_other_protocols_are_not_taken_for_kafka(name: str) -> None:
    assert not any(trial.starts_with_request(payload) for _, payload in CONVERSATIONS[name]()[:2])


def test_ipv6_on_one_interface(recorder) -> None:
    require("use IPv6")
    with peers.serve("::1") as recorder.port:
        recorder.environment.update(BROKER_HOST="::1", BROKER_PORT=str(recorder.port))
        recorder.run("produce(connect(tls()), 'a')", "--interface=lo")
    assert recorder.values() == ["a"]


def test_failed_handshake_shows_its_encrypted_alert(recorder) -> None:
    recorder.run("with contextlib.suppress(ssl.SSLError): connect(tls(verify=True))")
    assert "1 connection: 1 failed in the TLS handshake" in recorder.messages
    assert re.search("unknown.ca", recorder.messages, re.I)
    assert b"CLIENT_TRAFFIC_SECRET" not in recorder.capture.read_bytes()


@pytest.mark.slow
def test_refused_connections_and_other_ports_are_named(recorder) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        broker_port, recorder.port = recorder.port, closed.getsockname()[1]
        script = f"""
            import time
            uncaptured = connect()
            time.sleep(3)
            socket.socket().connect_ex(("127.0.0.1", {recorder.port}))
            pause()
        """
        recorder.start(script)
        recorder.expect(f"to 127.0.0.1:{recorder.port}: refused")
        recorder.finish()
    assert "1 connection: 1 refused" in recorder.messages
    assert f"ports that are not captured: {broker_port}\n" in recorder.messages


def test_only_icmp_errors_about_the_ports_are_kept(recorder, tshark) -> None:
    require("create a private network")
    script = f"import {icmp.__name__} as icmp; icmp.send_unrelated(9092); icmp.send_errors(9092)"
    recorder.port = 9092
    recorder.run(script, "--no-preload", prefix=OWN_NETWORK)
    recorder.capture.chmod(0o644)
    assert icmp.captured(tshark.fields(recorder.capture, icmp.FIELDS)) == icmp.ERRORS
    assert f"wrote {len(icmp.ERRORS)} packets" in recorder.messages
    assert "connection from 10.0.0.1:1001 to 10.0.0.2:9092: unreachable (ICMP error)" in recorder.messages
    assert "2 connections: 2 unreachable (ICMP error)" in recorder.messages


@pytest.mark.parametrize("options", [[], ["--dns"], ["--dns", "-o", "-", "-i", "lo"]], ids=["default", "file", "pipe"])
def test_dns_is_captured_only_on_request(recorder, tshark, options: list[str]) -> None:
    require("create a private network")
    script = """
        import dns.message
        for family, address in (socket.AF_INET, "127.0.0.53"), (socket.AF_INET6, "::1"):
            server, client = (socket.socket(family, socket.SOCK_DGRAM) for _ in range(2))
            server.bind((address, 53))
            query = dns.message.make_query("lookup.example", "A")
            client.sendto(query.to_wire(), (address, 53))
            server.sendto(dns.message.make_response(query).to_wire(), server.recvfrom(512)[1])
            server.close()
            for port in 53, 54:  # Both cause an ICMP error.
                client.sendto(query.to_wire(), (address, port))
    """
    with (recorder.folder / "stdout").open("wb") as stdout:
        recorder.run(script, "--no-preload", *options, prefix=OWN_NETWORK, stdout=stdout)
    capture = Path(stdout.name) if "-" in options else recorder.capture
    capture.chmod(0o644)
    names = [row["dns.qry.name"] for row in tshark.fields(capture, ["dns.qry.name"])]
    assert names == [["lookup.example"]] * (8 if options else 0)
    for text in "this host's other lookups", "8 DNS packets":
        assert (text in recorder.messages) == bool(options)


@pytest.mark.slow
def test_missing_keys_are_reported_at_once_and_may_come_later(recorder) -> None:
    other = socket.create_connection(("127.0.0.1", recorder.port))
    recorder.environment["SSLKEYLOGFILE"] = str(recorder.folder / "own.log")
    script = """
        produce(connect(tls()), "never")
        produce(connect(tls(key_log="late.log")), "late")
        pause()
        os.rename("late.log", os.environ["SSLKEYLOGFILE"])
    """
    recorder.start(script, "--no-preload")
    recorder.expect("KeyLogWriter")
    other.close()
    recorder.finish()
    assert recorder.values() == ["late"]
    assert "3 connections: 1 decrypted, 1 not decrypted (no keys), 1 opened before the capture" in recorder.messages
    assert (recorder.folder / "own.log").exists()


def test_keys_from_elsewhere(recorder) -> None:
    script = """
        produce(connect(tls(key_log="k.log")), "a")
        os.truncate("k.log", os.path.getsize("k.log") - len("\\n"))
        os.utime("k.log", (0, 0))
    """
    recorder.run(script, "--keylog=k.log", "--no-preload")
    assert recorder.values() == ["a"]


LOG_BY_ID = """
    import time
    def log_sessions_by_id(path):
        with open(path) as source, open("by-id.log", "a") as target:
            for line in source.readlines()[1:]:
                print(f"RSA Session-ID:{os.urandom(32).hex()} Master-Key:{line.split()[2]}", file=target)
"""


@pytest.mark.slow
def test_sessions_logged_by_an_id_that_is_not_in_the_handshake(recorder) -> None:
    """That is what the Java agent does if the server issues TLS 1.2 session tickets."""
    script = """
    context = tls("TLSv1_2", key_log="by-random.log")
    first, second, web = connect(context), connect(context), connect(context)
    produce(first, "first")
    produce(second, "second")
    get_http(web)
    time.sleep(1)
    log_sessions_by_id("by-random.log")
    pause()
    """
    recorder.start(LOG_BY_ID + script, "--no-preload", "--keylog=by-id.log")
    # Before the connections close, because any new packet would also start a trial.
    wait_until(lambda: recorder.capture.exists() and len(secrets(recorder.capture)) >= 2, "keys", 60)
    recorder.finish()
    assert recorder.values() == ["first", "second"]
    assert len(secrets(recorder.capture)) == 2


@pytest.mark.slow
def test_resumed_connections_do_not_get_the_secret_of_another_session(recorder) -> None:
    """The right secret for one of them decrypts both. The delay makes them try different guesses at the same time."""
    script = """
    context = tls("TLSv1_2", key_log="kafka.log")
    first = connect(context)
    log_sessions_by_id("kafka.log")
    produce(first, "first")
    get_http(connect(tls("TLSv1_2", key_log="web.log")))
    time.sleep(2)
    log_sessions_by_id("web.log")
    for delay in 0.3, 0.5, 0.7:
        early = connect(context, first.session)
        time.sleep(delay)
        produce(early, "early")
        late = connect(context, first.session)
        produce(late, "late")
        assert early.session_reused and late.session_reused
    """
    recorder.run(LOG_BY_ID + script, "--no-preload", "--keylog=by-id.log")
    assert recorder.values() == ["first", *["early", "late"] * 3]
    assert secrets(recorder.capture) == secrets(recorder.folder / "kafka.log")


def test_live_output_waits_for_keys_without_stopping_other_connections(recorder) -> None:
    script = """
        slow = connect(tls())
        produce(connect(tls()), "first")
        pause("from the application")
        produce(slow, "second")
    """
    recorder.start(script, "-o", "-")
    command = ["tshark", "-l", "-r", "-", "-Y", "kafka.request_key", "-T", "fields", "-e", "kafka.message_value.text"]
    with subprocess.Popen(command, stdin=recorder.process.stdout, stdout=subprocess.PIPE, text=True) as reader:
        recorder.process.stdout.close()
        recorder.process.stdout = None
        assert reader.stdout.readline() == "first\n"
        recorder.finish()
        assert reader.stdout.read() == "second\n"
    assert reader.returncode == 0
    assert "from the application\n" in recorder.messages
    assert "2 connections: 2 decrypted" in recorder.messages


def test_live_output_starts_with_the_section_header(scratch) -> None:
    """Keys can be known before anything was flushed."""
    with (scratch / "live").open("wb") as file:
        output = PipeOutput(file.fileno())
        output.write(b"header", None)
        output.reserve("connection")
        output.write(b"packet", "connection")
        assert output.embed("connection", b"keys")
        output.flush()
    assert (scratch / "live").read_bytes() == b"header" + secrets_block(b"keys") + b"packet"


@pytest.mark.slow
def test_application_outlives_the_reader(recorder) -> None:
    recorder.start("pause(); produce(connect(tls()), 'a'); pause('later'); exit(7)", "-o", "-")
    recorder.expect("paused")
    recorder.process.stdout.close()
    recorder.process.stdout = None
    os.write(recorder.process.stdin.fileno(), b"\n")
    recorder.expect("the reader has closed the pipe")
    recorder.finish(7)


@pytest.mark.slow
def test_signal_ends_a_recording_whose_reader_has_stalled(recorder) -> None:
    recorder.start("produce(connect(), 'x' * 300_000); pause()", "-o", "-")
    recorder.expect("paused")
    recorder.process.terminate()
    recorder.process.wait(120)
    recorder.finish(128 + signal.SIGTERM)
    assert "incomplete" in recorder.messages


COUNT_SIGNALS = """
    import signal, time
    received = []
    for number in signal.SIGINT, signal.SIGTERM:
        signal.signal(number, lambda number, _: received.append(number))
    connection = connect(tls())
    print("paused", flush=True)
    while not received:
        time.sleep(0.01)
    time.sleep(1)
    produce(connection, f"shutdown after {sorted(received)}")
    exit(3)
"""


@pytest.mark.slow
@pytest.mark.parametrize(("send", "number"), [(os.kill, 2), (os.kill, 15), (os.killpg, 15)])
def test_signal_arrives_once_and_the_shutdown_is_captured(recorder, send, number) -> None:
    recorder.start(COUNT_SIGNALS)
    recorder.wait_for_pause()
    send(recorder.process.pid, number)
    recorder.finish(3)
    assert recorder.values() == [f"shutdown after [{number}]"]


@pytest.mark.slow
def test_two_signals_to_the_group(recorder) -> None:
    recorder.start(COUNT_SIGNALS)
    recorder.wait_for_pause()
    os.killpg(recorder.process.pid, 2)
    os.killpg(recorder.process.pid, 15)
    recorder.finish(3)
    assert recorder.values() == ["shutdown after [2, 15]"]


@pytest.mark.slow
def test_signal_reaches_a_command_that_left_the_group(recorder) -> None:
    recorder.start("os.setpgid(0, 0)\n" + textwrap.dedent(COUNT_SIGNALS))
    recorder.wait_for_pause()
    os.killpg(recorder.process.pid, 2)
    recorder.finish(3)


def test_terminal(recorder) -> None:
    require("open a terminal")
    terminal, device = pty.openpty()
    script = "assert input() == 'typed' and os.tcgetpgrp(0) == os.getpgrp()\n" + textwrap.dedent(COUNT_SIGNALS)
    recorder.start(script, prefix=("setsid", "--ctty"), stdin=device, start_new_session=False)
    os.write(terminal, b"typed\n")
    recorder.wait_for_pause()
    os.write(terminal, b"\x03")
    recorder.finish(3)
    assert recorder.values() == ["shutdown after [2]"]


def test_application_keeps_its_environment(recorder) -> None:
    recorder.environment = {name: value for name, value in recorder.environment.items() if name[:2] not in ("LC", "LA")}
    recorder.environment.update(LD_PRELOAD="libm.so.6", JAVA_TOOL_OPTIONS="-Xmx1g")
    agent = shutil.make_archive(str(recorder.folder / "an agent"), "zip", scratch_dir())
    script = 'echo "$LC_CTYPE|$LD_PRELOAD|$JAVA_TOOL_OPTIONS|$*"; kill -HUP $$; sleep 9 >&- & kill -USR1 $$'
    command = ["sh", "-c", script, "sh", "-o", "--"]
    output = recorder.run(command, "--java-agent", agent, java=True, prefix=("nohup",), status=138)
    assert re.fullmatch(rf'\|libm.so.6:\S+\|-Xmx1g "-javaagent:{agent}=\S+"\|-o --\n', output)
    assert "left 1 process in the background" in recorder.messages
    assert "no connection was opened" in recorder.messages


@pytest.mark.slow
def test_full_disk_leaves_a_readable_capture(recorder) -> None:
    script = """
        connection = connect(tls())
        produce(connection, *(str(number) for number in range(1000)))
        pause()
        print("finished")
    """
    recorder.run(["true"])  # Compiles the library, which exceeds the limit.
    recorder.capture.unlink()
    recorder.start(script, prefix=("prlimit", "--fsize=30000"))
    recorder.expect("the application continues")
    assert recorder.finish(1) == "paused\nfinished\n"
    values = recorder.values()
    assert len(values) > 50 and values == [str(number) for number in range(len(values))]


@pytest.mark.slow
def test_capture_is_readable_after_sigkill(recorder) -> None:
    recorder.start("get_http(connect(tls())); connection = connect(tls()); produce(connection, 'a'); pause()")
    wait_until(lambda: recorder.capture.exists() and secrets(recorder.capture), "keys")
    dumpcap = recorder.dumpcap()
    os.killpg(recorder.process.pid, signal.SIGKILL)
    assert recorder.values() == ["a"]
    (key_log,) = recorder.temporary.glob("*/keys.log")
    assert str(key_log) in recorder.messages
    assert (key_log.stat().st_mode & 0o777, key_log.parent.stat().st_mode & 0o777) == (0o600, 0o700)
    wait_until(lambda: has_ended(dumpcap), "dumpcap's exit")

    (recipe,) = re.findall(r"```sh\n(.*?)```", (REPO / "docs" / "tls.md").read_text(encoding="utf-8"), re.S)
    recipe = f"editcap --discard-all-secrets {recorder.capture} kafka.pcap\n{recipe}"
    subprocess.run(["sh", "-ec", recipe], cwd=key_log.parent, check=True, timeout=120)
    recorder.capture = key_log.with_name("kafka.pcapng")
    assert recorder.values() == ["a"]
    assert len(secrets(recorder.capture)) < len(secrets(key_log))


@pytest.mark.slow
def test_idle_dumpcap_ends_after_sigkill(recorder) -> None:
    recorder.start("pause()")
    recorder.wait_for_pause()
    dumpcap = recorder.dumpcap()
    os.killpg(recorder.process.pid, signal.SIGKILL)
    try:
        wait_until(lambda: has_ended(dumpcap), "dumpcap's exit", 20)
    finally:
        with contextlib.suppress(psutil.NoSuchProcess):
            dumpcap.kill()


@pytest.mark.slow
def test_loss_of_dumpcap_is_an_error(recorder) -> None:
    recorder.start("produce(connect(tls()), 'a'); pause()")
    recorder.wait_for_pause()
    recorder.dumpcap().kill()
    recorder.expect("the application continues")
    recorder.finish(1)
    assert "an unknown number dropped" in recorder.messages


@pytest.mark.slow
def test_backlog_of_dumpcap_is_awaited(recorder) -> None:
    recorder.start("pause(); produce(connect(tls()), 'last')")
    recorder.wait_for_pause()
    dumpcap = recorder.dumpcap()
    dumpcap.suspend()
    os.write(recorder.process.stdin.fileno(), b"\n")
    time.sleep(3)
    dumpcap.resume()
    recorder.finish()
    assert recorder.values() == ["last"]


@pytest.mark.slow
def test_exit_status_survives_a_failed_check(recorder) -> None:
    recorder.run("produce(connect(), 'a'); os.rename('app.pcapng', 'moved')")
    assert "the capture was not checked" in recorder.messages


@pytest.mark.slow
def test_dropped_packets_are_counted(recorder) -> None:
    script = """
        pause()
        connection = connect()
        for _ in range(200):
            connection.sendall((1 << 20).to_bytes(4) + bytes(1 << 20))
            connection.recv(1000)
        pause()
    """
    recorder.start(script)
    recorder.wait_for_pause()
    dumpcap = recorder.dumpcap()
    dumpcap.suspend()
    os.write(recorder.process.stdin.fileno(), b"\n")
    recorder.wait_for_pause()
    dumpcap.resume()
    recorder.finish()
    assert re.search(r"; [1-9][\d,]* dropped", recorder.messages)


def script_at(path: Path, text: str) -> Path:
    path.write_text(text)
    path.chmod(0o755)
    return path


def use_sudo(recorder: Recorder, defaults: str = "") -> tuple[Path, tuple[str, ...]]:
    """Returns a launcher of kafka-pcap, and the prefix for a user whose only sudo rule is for its command record."""
    require("create a private sudo rule")
    command = shlex.join(["env", f"PYTHONPATH={os.environ['PYTHONPATH']}", sys.executable, "-Bm", "kafka_pcap"])
    launcher = script_at(scratch_dir() / "kafka-pcap", f'#!/bin/sh\nexec {command} "$@"')
    recorder.environment.update(WIRESHARK_PLUGIN_DIR=str(plugin_copy()), HOME=str(scratch_dir()))
    recorder.environment.update(PATH=f"{os.defpath}:/usr/sbin:/sbin")  # Without the tshark that changes its user.
    return launcher, (*as_sudoer(f"{launcher} record *", defaults), "sudo", "-n")


def test_sudo_runs_the_application_as_the_user_with_the_original_environment(recorder) -> None:
    """The link makes SUDO_COMMAND look like that of a root shell."""
    launcher, sudo = use_sudo(recorder)
    (link := recorder.folder / "su x").symlink_to(launcher.parent)
    recorder.program = [link / launcher.name]
    recorder.environment.update(JAVA_TOOL_OPTIONS="-Xmx1g", MAIL="/own/mail")
    script = 'echo $JAVA_TOOL_OPTIONS $MAIL $USER; umask; grep -E "^(Uid|Gid|CapEff)" /proc/self/status'
    output = recorder.run(["sh", "-c", script], prefix=sudo, umask=0o007).split()
    ids = [str(NOBODY_UID)] * 4
    assert output[4:] == ["Uid:", *ids, "Gid:", *ids, "CapEff:", "0" * 16]
    assert output[:4] == ["-Xmx1g", "/own/mail", USER, "0027"]  # sudo adds 022 to the umask.
    assert recorder.capture.stat().st_uid == NOBODY_UID
    assert "; 0 dropped" in recorder.messages


@pytest.mark.parametrize("name", ["SUDO_UID=54321", "SUDO_UID=x", "SUDO_UID=-1", "SUDO_GID=x", "SUDO_GID=4294967296"])
def test_invalid_variable_of_sudo_is_an_error(monkeypatch, name: str) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    variable, value = name.split("=")
    with pytest.raises(Error, match=variable), leaving_sudo({"SUDO_UID": str(NOBODY_UID), variable: value}):
        pass


@pytest.mark.slow
def test_sudo_ignores_a_dumpcap_on_the_users_path(recorder) -> None:
    launcher, sudo = use_sudo(recorder, "!secure_path, ")
    script_at(recorder.folder / "dumpcap", "#!/bin/sh -p\nid >&2")
    recorder.program = [launcher]
    recorder.environment["PATH"] = f"{recorder.folder}:{recorder.environment['PATH']}"
    recorder.start(["sh", "-c", "echo paused; read line"], "--no-preload", prefix=sudo)
    recorder.wait_for_pause()
    processes = psutil.Process(recorder.process.pid).children(recursive=True)
    (dumpcap,) = (process for process in processes if process.name() == "dumpcap")
    assert {process.uids().effective for process in processes if process.name() != "sudo"} == {NOBODY_UID}
    dumpcap.parent().kill()
    wait_until(lambda: has_ended(dumpcap), "dumpcap's exit", 20)


def test_sudo_rejects_a_dumpcap_that_the_user_can_replace(scratch, monkeypatch) -> None:
    require("change a file's owner")
    monkeypatch.setattr(os, "getuid", lambda: NOBODY_UID)
    monkeypatch.setattr("kafka_pcap.record.dumpcap.SYSTEM_FOLDERS", (str(scratch),))
    program = script_at(scratch / "dumpcap", "#!/bin/sh\necho started >&2")
    for path in program, scratch:
        os.chown(path, NOBODY_UID, -1)
        with pytest.raises(Error, match="only root may modify it"):
            Dumpcap(["lo"], [range(9, 10)])
        os.chown(path, 0, -1)


def plugin_copy() -> Path:
    """The source tree may be in a directory that only root can access."""
    return shutil.copytree(plugin_dir(), scratch_dir() / "plugins")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "prefix", "message"),
    [
        ((), WITHOUT_CAPTURE_CAPABILITIES, "dpkg-reconfigure"),
        (("--interface=nonexistent0",), (), "nonexistent0"),
        (("--tshark=/nonexistent",), (), "was not found"),
        (("-o", "stderr"), (), "stderr exists"),
        (("-o", "missing/app.pcapng"), (), "No such file"),
    ],
)
def test_errors_precede_the_application(recorder, options, prefix, message) -> None:
    if prefix:
        require("drop capabilities")
    assert recorder.run(["echo", "started"], *options, prefix=prefix, status=1) == ""
    assert message in recorder.messages
    assert not recorder.capture.exists()


def test_altered_agent_is_not_loaded(scratch) -> None:
    (scratch / loggers.AGENT_FILE).write_bytes(b"PK")
    (scratch / loggers.AGENT_FILE).chmod(0o600)
    with pytest.raises(Error, match="checksum"):
        loggers.java_agent(scratch_dir(), scratch)
    assert not (scratch / loggers.AGENT_FILE).exists()


def test_replacing_the_cache_does_not_change_what_is_loaded(scratch, monkeypatch) -> None:
    require("change a file's owner")
    monkeypatch.setattr(loggers, "AGENT_SHA256", hashlib.sha256(b"agent").hexdigest())
    (scratch / loggers.AGENT_FILE).write_bytes(b"agent")
    (scratch / loggers.AGENT_FILE).chmod(0o600)
    loaded = [loggers.java_agent(scratch_dir(), scratch), loggers.preload_library(scratch_dir(), scratch)]
    before = [path.read_bytes() for path in loaded]
    for path in loaded:
        assert (scratch / path.name).read_bytes() == path.read_bytes()
        (scratch / path.name).write_bytes(b"replaced")
        os.chown(scratch / path.name, NOBODY_UID, -1)
    assert [path.read_bytes() for path in loaded] == before
    assert loggers.preload_library(scratch_dir(), scratch).read_bytes().startswith(b"\x7fELF")


@pytest.mark.slow
def test_missing_maven_is_a_warning(recorder) -> None:
    (recorder.folder / "dumpcap").symlink_to(shutil.which("dumpcap"))
    tshark = recorder.folder / "tshark"
    tshark.write_text(f'#!/bin/sh\nPATH={shlex.quote(os.environ["PATH"])} exec tshark "$@"')
    tshark.chmod(0o755)
    recorder.environment.update(PATH=str(recorder.folder), JAVA_HOME="/nonexistent")
    assert recorder.run(["/bin/echo", "started"], "--no-preload", java=True) == "started\n"
    assert "without --java-agent, Java clients cannot be decrypted: Maven is needed" in recorder.messages


def test_a_prebuilt_library_is_usable_from_a_path_with_a_space(scratch: Path, monkeypatch) -> None:
    prebuilt = loggers.preload_library(scratch_dir())
    monkeypatch.setattr(sys, "prefix", str(scratch / "home directory"))
    monkeypatch.setattr(sys, "argv", ["loggers", str(prebuilt)])
    monkeypatch.setenv("PATH", str(scratch))  # It has no compiler.
    module = runpy.run_path(loggers.__file__, run_name="__main__")
    assert module["preload_library"](scratch_dir()).read_bytes() == prebuilt.read_bytes()
