# SPDX-License-Identifier: GPL-2.0-or-later
"""
Finds out what the tests may do on this machine, by trying it.

The user ID is no guide: root lacks some privileges in a chroot or container, and other users may be allowed to capture.
./test.sh lists the tests that require() skips, and fails on them with KAFKA_STRICT=1.
"""

import functools
import subprocess
import sys
from collections.abc import Callable, Sequence

import pytest

from tests.common.sudo import OWN_NETWORK, as_sudoer
from tests.common.tshark import NOBODY_UID, Tshark, scratch_dir

SKIP_PREFIX = "cannot "
WITHOUT_CAPTURE_CAPABILITIES = ("setpriv", "--bounding-set=-net_raw,-net_admin")  # A command prefix.


def _python(code: str) -> list[str]:
    return [sys.executable, "-c", f"import os, socket; {code}"]


_BIND_IPV6 = _python("socket.socket(socket.AF_INET6).bind(('::1', 0))")

# For each privilege, a function that returns a command that succeeds only with it.
PROBES: dict[str, Callable[[], Sequence[str]]] = {
    "run programs without root": lambda: Tshark().command([], "true"),
    "run dumpcap without root": lambda: Tshark().command(["--version"], "dumpcap"),
    "capture packets": lambda: ["dumpcap", "-L", "-i", "lo"],
    "run the Wireshark GUI": lambda: ["which", "wireshark", "Xvfb", "openbox", "xdotool", "xclip"],
    "run sharkd": lambda: ["sh", "-c", "command -v sharkd"],
    "run tcpdump": lambda: ["tcpdump", "-L", "-i", "lo"],
    "link OpenSSL statically": lambda: ["gcc", "-shared", "-o", str(scratch_dir() / "empty.so"), "-l:libssl.a"],
    "drop capabilities": lambda: [*WITHOUT_CAPTURE_CAPABILITIES, "sh", "-c", "! dumpcap -L -i lo"],
    "change a file's owner": lambda: _python(
        f"path = {str(scratch_dir())!r}; os.chown(path, {NOBODY_UID}, -1); os.chown(path, 0, -1)"
    ),
    "create a private network": lambda: [*OWN_NETWORK, *_BIND_IPV6],
    "create a private sudo rule": lambda: [*as_sudoer(), "sudo", "-n", "true"],
    "open a terminal": lambda: _python("os.openpty()"),
    "use IPv6": lambda: _BIND_IPV6,
}


@functools.cache
def _probe(privilege: str) -> str | None:
    """Returns the probe's error message, or None if it succeeds."""
    try:
        result = subprocess.run(PROBES[privilege](), stdin=subprocess.DEVNULL, capture_output=True, text=True)
    except OSError as error:
        return str(error)
    if result.returncode == 0:
        return None
    lines = (line for line in result.stderr.splitlines() if line and not line.startswith(("Traceback", " ")))
    return next(lines, f"exit status {result.returncode}")


def require(*privileges: str) -> None:
    """Skips the current test unless it has all of `privileges`, which are keys of PROBES."""
    for privilege in privileges:
        if error := _probe(privilege):
            pytest.skip(f"{SKIP_PREFIX}{privilege} ({error})")
