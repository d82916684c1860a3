# SPDX-License-Identifier: GPL-2.0-or-later
"""The preload library, as it is shipped and under the sanitizers, in programs with and without OpenSSL."""

import os
import random
import struct
import subprocess
import sys
from collections.abc import Callable
from functools import cache
from pathlib import Path

import pytest

from kafka_pcap.record import loggers
from tests.common.privileges import require
from tests.common.tls import CERTIFICATE
from tests.common.tshark import scratch_dir

HERE = Path(__file__).parent
LIBRARY = ("-shared", "-fPIC")
SHARED = ("-lssl", "-lcrypto")
STATIC = ("-l:libssl.a", "-l:libcrypto.a", "-lz", "-lzstd")
HIDDEN = ("-Wl,--exclude-libs,ALL",)  # As in Python wheels.
Run = Callable[..., tuple[str, str]]


@cache
def build(source: Path, *options: str) -> Path:
    output = scratch_dir() / source.stem
    subprocess.run(["gcc", "-o", output, source, *options], check=True)
    return output


def build_library(code: str, *options: str) -> Path:
    source = scratch_dir() / "library.c"
    source.write_text(code)
    return build(source, *LIBRARY, *options)


@pytest.fixture(scope="module", params=["shipped", pytest.param("sanitized", marks=pytest.mark.slow)])
def run(request) -> Run:
    """Runs a command that must succeed silently. Returns its output and the key log."""
    require("link OpenSSL statically")
    if request.param == "shipped":
        library, variables = loggers.preload_library(scratch_dir()), {}
    else:
        options = ("-g", "-O1", "-fsanitize=address,undefined", "-fno-sanitize-recover=all")
        library = build(loggers.SOURCE, *LIBRARY, *options)
        runtime = subprocess.check_output(["gcc", "-print-file-name=libasan.so"], text=True).strip()
        # The library is called before any constructor, so another one must start the runtime even earlier.
        starter = build_library("int unused;", *options, "-nostartfiles", "-Wl,-z,initfirst")
        variables = {"LD_PRELOAD": f"{runtime}:{starter}", "ASAN_OPTIONS": "detect_leaks=0"}

    def run(*command: str | Path) -> tuple[str, str]:
        key_log = scratch_dir() / "keys.log"
        key_log.touch()
        environment = loggers.environment({**os.environ, **variables}, key_log, library, None)
        del environment["SSLKEYLOGFILE"]
        result = subprocess.run(
            command, env=environment, cwd=key_log.parent, capture_output=True, text=True, timeout=120
        )
        assert (result.returncode, result.stderr) == (0, "")
        return result.stdout, key_log.read_text()

    return run


def logged(output: str, key_log: str) -> list[bool]:
    """Returns for each handshake whether its keys were logged."""
    return [f"CLIENT_TRAFFIC_SECRET_0 {client_random} " in key_log for client_random in output.split()]


@pytest.mark.parametrize(
    ("options", "is_logged"),
    [
        (SHARED, True),
        ((*SHARED, "-no-pie"), True),
        ((*SHARED, "-fsanitize=address"), True),
        (STATIC, True),
        ((*STATIC, "-s"), False),
        ((*SHARED, "-DOWN_ALLOCATOR"), False),
    ],
)
def test_programs(run: Run, options: tuple[str, ...], is_logged: bool) -> None:
    assert logged(*run(build(HERE / "handshake.c", *options), CERTIFICATE)) == [is_logged]


def test_libraries_that_come_and_go(run: Run) -> None:
    libraries = [build(HERE / "handshake.c", *LIBRARY, *options) for options in (SHARED, (*STATIC, *HIDDEN))]
    assert logged(*run(build(HERE / "load.c"), CERTIFICATE, *libraries, *libraries)) == [True] * 4


def test_library_can_set_its_allocator(run: Run) -> None:
    library = build(HERE / "handshake.c", *LIBRARY, *SHARED, "-DOWN_ALLOCATOR", "-Wl,-z,nodelete")
    assert logged(*run(build(HERE / "load.c"), CERTIFICATE, library)) == [False]


def test_binding_of_python_cryptography_does_not_prevent_logging(run: Run) -> None:
    """It imports the function that sets the allocator."""
    code = "int CRYPTO_set_mem_functions(); int Cryptography_%s(void) { return CRYPTO_set_mem_functions(); }"
    for name, is_logged in ("CRYPTO_set_mem_functions", True), ("other", False):
        binding = build_library(code % name, "-lcrypto")
        program = build(HERE / "handshake.c", "-Wl,--no-as-needed", str(binding), *SHARED)
        assert logged(*run(program, CERTIFICATE)) == [is_logged]


def test_contexts_of_an_unknown_libssl_are_left_alone(run: Run) -> None:
    """It shares libcrypto with the known one, but its structures might differ."""
    original = subprocess.check_output(["gcc", "-print-file-name=libssl.so"], text=True).strip()
    unknown = scratch_dir() / "libtls.so"
    content = Path(original).read_bytes().replace(b"libssl.so.", b"libtls.so\0")
    unknown.write_bytes(content.replace(b"set_keylog_callback", b"set_keylog_function"))
    variants = SHARED, (str(unknown), "-lcrypto", f"-Wl,-rpath,{unknown.parent}")
    libraries = [build(HERE / "handshake.c", *LIBRARY, *options) for options in variants]
    assert logged(*run(build(HERE / "load.c"), CERTIFICATE, *libraries)) == [True, False]


def test_forks_of_openssl_are_left_alone(run: Run) -> None:
    """BoringSSL has these functions, with other arguments."""
    names = "SSL_CTX_set_keylog_callback", "CRYPTO_get_ex_new_index", "CRYPTO_once"
    library = build_library("".join(f"void {name}(void) {{ __builtin_abort(); }}\n" for name in names))
    assert run(build(HERE / "load.c"), CERTIFICATE, library) == ("", "")


def test_malformed_section_headers(run: Run) -> None:
    """The loader ignores section headers and local symbols, so these libraries work."""
    original = build_library("void SSL_CTX_set_keylog_callback(void) {}").read_bytes()
    (sections,) = struct.unpack_from("=Q", original, 40)
    generator, folder = random.Random(1), scratch_dir()
    positions = [*range(40, 48), *range(58, 64), *range(sections - 1200, len(original))]
    for number in range(500):
        data = bytearray(original)
        for position in generator.sample(positions, 40):
            data[position] = generator.choice((0, 2, 11, 0x7F, 0xFF))
        (folder / f"{number}.so").write_bytes(data[: generator.choice((len(data), len(data), sections + 100))])
    assert run(build(HERE / "load.c"), CERTIFICATE, *folder.iterdir()) == ("", "")


@pytest.mark.parametrize(
    "command",
    [
        ["sh", "-c", "seq 1000 | sort -r | gzip | zcat | sha256sum; ls /proc/self/fd"],
        ["perl", "-MPOSIX", "-e", "print floor(2.5)"],
        [sys.executable, "-c", "import decimal, hashlib, os, sqlite3; print(os.open('.', 0), hashlib.md5().digest())"],
    ],
)
def test_programs_without_tls(run: Run, command: list[str]) -> None:
    assert run(*command) == (subprocess.check_output(command, text=True), "")


def test_unwritable_key_log(run: Run) -> None:
    program = build(HERE / "handshake.c", *SHARED)
    assert logged(*run("prlimit", "--fsize=0", program, CERTIFICATE)) == [False]
    script = 'mv keys.log moved; "$@" && test ! -e keys.log && mv moved keys.log'
    assert logged(*run("sh", "-c", script, "sh", program, CERTIFICATE)) == [False]
