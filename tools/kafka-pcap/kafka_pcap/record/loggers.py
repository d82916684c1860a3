# SPDX-License-Identifier: GPL-2.0-or-later
"""Provides the Java agent and the preload library, and the environment that makes an application log its TLS keys.

Run as a script, it puts the library into the Python environment, so that users need no compiler. The argument names a
prebuilt library. If that does not exist, the library is compiled.
"""

import hashlib
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from kafka_pcap.console import Error, log

KEY_LOG_VARIABLE = "KAFKA_PCAP_KEY_LOG"
SOURCE = Path(__file__).with_name("preload.c")
INSTALLED = Path(sys.prefix, "share", "kafka-pcap")
AGENT = "name.neykov:extract-tls-secrets:4.0.0"
AGENT_FILE = "extract-tls-secrets-4.0.0.jar"
AGENT_SHA256 = "61ed4b679700a5e32433fda1a15bf843efd86b53954f63f661d2f6295f28a208"
TIMEOUT = 90  # Seconds for Maven or the compiler.


def cache_folder() -> Path | None:
    """Returns the user's cache, or None if it cannot be created. Other users may control it, as with HOME=/tmp."""
    with suppress(OSError, RuntimeError):
        folder = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "kafka-pcap").absolute()
        folder.mkdir(parents=True, exist_ok=True)
        return folder
    return None


def _provide(path: Path, cache: Path | None, create: Callable[[Path], None]) -> Path:
    """Returns the installed file of that name, or else `path`: a copy from the cache, or what `create` writes there.

    Nothing is loaded from the cache itself, where it could be replaced while the application runs.
    """
    installed = INSTALLED / path.name
    if os.access(installed, os.R_OK):
        # LD_PRELOAD has no way to escape its separators.
        return shutil.copyfile(installed, path) if re.search("[ :]", str(installed)) else installed
    if cache:
        flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK
        with suppress(OSError), open(os.open(cache / path.name, flags), "rb") as cached:
            status = os.fstat(cached.fileno())
            if status.st_uid == os.geteuid() and not status.st_mode & 0o022:
                path.write_bytes(cached.read())
                return path
    create(path)
    if cache:
        with suppress(OSError), tempfile.NamedTemporaryFile(dir=cache) as draft:
            draft.write(path.read_bytes())
            draft.flush()
            os.replace(draft.name, cache / path.name)
    return path


def _run(command: list[str | Path], env: dict[str, str] | None = None, cwd: Path | None = None) -> bytes:
    """Returns the output of a command. Raises Error if it fails."""
    try:
        result = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT, env=env, cwd=cwd
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise Error(f"{command[0]}: {getattr(error, 'strerror', 'timed out')}") from error
    output = result.stdout + result.stderr
    if result.returncode != 0:
        text = re.sub(r"\x1b\[\d*m", "", output.decode(errors="replace"))  # Maven prints colors even in batch mode.
        raise Error(f"{command[0]} failed: " + text.strip().partition("\n")[0])
    return output


def _compile(path: Path) -> None:
    _run(["cc", "-std=c17", "-O2", "-shared", "-fPIC", "-U_FORTIFY_SOURCE", "-o", path, SOURCE])


def _library_name() -> str:
    if platform.libc_ver()[0] != "glibc":
        raise Error("it needs Linux with glibc")
    return f"preload-{platform.machine()}-{hashlib.sha256(SOURCE.read_bytes()).hexdigest()[:12]}.so"


def preload_library(folder: Path, cache: Path | None = None) -> Path:
    """Returns the library, which is compiled on first use. Raises Error or OSError if it is not available.

    Unless it is installed, it is put into `folder`, which other users must be unable to change.
    """
    path = _provide(folder / _library_name(), cache, _compile)
    # The loader would complain in every process, for example about a file system that is mounted with noexec.
    if complaint := _run(["/bin/sh", "-c", ":"], env={"LD_PRELOAD": str(path)}):
        raise Error(complaint.decode(errors="replace").strip())
    return path


def _download_agent(path: Path) -> None:
    if not shutil.which("mvn"):
        raise Error(f"Maven is needed to download {AGENT}")
    log("downloading the Java agent; --no-java-agent skips this")
    (path.parent / ".mvn").mkdir()  # Otherwise Maven takes options from that of a parent folder, such as /tmp/.mvn.
    goal = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy"
    _run(["mvn", "-q", "-B", goal, f"-Dartifact={AGENT}", f"-DoutputDirectory={path.parent}"], cwd=path.parent)


def java_agent(folder: Path, cache: Path | None = None) -> Path:
    """Like preload_library(), for the agent, which is downloaded on first use."""
    path = _provide(folder / AGENT_FILE, cache, _download_agent)
    if hashlib.sha256(path.read_bytes()).hexdigest() != AGENT_SHA256:
        path.unlink()
        if cache:
            (cache / AGENT_FILE).unlink(missing_ok=True)
        raise Error(f"{AGENT_FILE} had the wrong checksum and was deleted")
    return path


def environment(original: dict[str, str], key_log: Path, library: Path | None, agent: Path | None) -> dict[str, str]:
    """Returns `original` with the variables that direct TLS keys to `key_log`. Existing settings remain in effect."""
    variables = {**original, KEY_LOG_VARIABLE: str(key_log)}
    variables["SSLKEYLOGFILE"] = original.get("SSLKEYLOGFILE") or str(key_log)

    def append(name: str, value: str, separator: str = " ") -> None:
        variables[name] = separator.join(filter(None, (original.get(name), value)))

    if agent:
        append("JAVA_TOOL_OPTIONS", f'"-javaagent:{agent}={key_log}"')
    if library:
        append("LD_PRELOAD", str(library), ":")
        append("ASAN_OPTIONS", "verify_asan_link_order=0", ":")  # Or a program built with AddressSanitizer aborts.
    elif "--tls-keylog" not in original.get("NODE_OPTIONS", ""):
        append("NODE_OPTIONS", f'"--tls-keylog={key_log}"')
    return variables


if __name__ == "__main__":
    INSTALLED.mkdir(parents=True, exist_ok=True)
    try:
        target = INSTALLED / _library_name()
        target.unlink(missing_ok=True)  # Overwriting it would crash the applications that have loaded it.
        if Path(sys.argv[1]).exists():
            shutil.copyfile(sys.argv[1], target)
        else:
            _compile(target)
    except (Error, OSError) as failure:
        log(f"the preload library was not installed: {failure}")
