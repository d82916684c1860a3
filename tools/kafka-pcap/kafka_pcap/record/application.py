# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the user's command as if the shell had started it."""

import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Self

import psutil

from kafka_pcap.console import log

FORWARDED = ("SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2")
TIME_TO_FINISH = 20  # Seconds from a signal that follows the command's exit until KeyboardInterrupt is raised.


@contextmanager
def handling_signals(handler: Callable[[int, object], None]) -> Iterator[None]:
    """Handles the signals that would end this process. Those that are ignored, as with nohup, stay ignored."""
    numbers = [getattr(signal, name) for name in FORWARDED]
    previous = {n: signal.signal(n, handler) for n in numbers if signal.getsignal(n) != signal.SIG_IGN}
    try:
        yield
    finally:
        for number, action in previous.items():
            signal.signal(number, action)


@contextmanager
def leaving_sudo(variables: dict[str, str]) -> Iterator[None]:
    """Under sudo, becomes the invoking user, and updates `variables` and os.environ accordingly.

    Only processes that start within the block have root's privileges, and the user can still send them signals.
    """
    import pwd  # Windows lacks it.

    uid = int(variables.get("SUDO_UID") or 0)
    if os.geteuid() != 0 or uid == 0:
        yield
        return
    user = pwd.getpwuid(uid)
    log(f"running as {user.pw_name}, who invoked sudo; only dumpcap is privileged")
    for environment in variables, os.environ:
        environment.update(HOME=user.pw_dir, USER=user.pw_name, LOGNAME=user.pw_name)
    gid = int(variables.get("SUDO_GID") or user.pw_gid)
    os.initgroups(user.pw_name, gid)
    os.setgid(gid)
    os.setreuid(uid, 0)
    try:
        yield
    finally:
        os.setuid(uid)


def count_processes(name: str, value: str) -> int:
    """Returns how many running processes were started with the given environment variable."""
    return sum((process.info["environ"] or {}).get(name) == value for process in psutil.process_iter(["environ"]))


class Application:
    """The command, which shares this process's terminal and process group. As a context manager, it handles signals.

    Ctrl+C and other signals to the group reach it directly, and a second copy could abort its graceful shutdown. A
    sentinel process in the group tells them from signals to this process alone, which are forwarded.
    """

    def __init__(self) -> None:
        self._process: subprocess.Popen | None = None
        self._sentinel: subprocess.Popen | None = None
        self._early_signals: list[int] = []
        self._handlers = handling_signals(self._on_signal)

    def __enter__(self) -> Self:
        signal.signal(signal.SIGALRM, signal.default_int_handler)
        self._handlers.__enter__()
        return self

    def __exit__(self, *exception: object) -> None:
        signal.alarm(0)
        self._handlers.__exit__(*exception)

    def start(self, command: list[str], variables: dict[str, str], umask: int) -> None:
        """Raises OSError if the command cannot be executed."""
        self._start_sentinel()
        self._process = subprocess.Popen(command, env=variables, umask=umask, close_fds=False)
        for number in self._early_signals:
            self._process.send_signal(number)

    def _start_sentinel(self) -> None:
        """It ends by a signal, or when its input is closed."""
        command = ["/bin/sh", "-c", "ulimit -c 0; read line"]
        self._sentinel = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, env={})

    def _on_signal(self, number: int, _frame: object) -> None:
        if self._process is None:
            self._early_signals.append(number)
        elif self.status is not None:
            signal.alarm(signal.alarm(0) or TIME_TO_FINISH)
        else:
            sentinel = self._sentinel
            with suppress(subprocess.TimeoutExpired):
                sentinel.wait(0.1)
            if sentinel.returncode is not None:
                self._start_sentinel()
            if sentinel.returncode != -number:
                self._process.send_signal(number)

    @property
    def status(self) -> int | None:
        """The exit status as a shell reports it, or None while the command runs."""
        code = self._process.poll()
        return 128 - code if code is not None and code < 0 else code

    def wait(self) -> int:
        while self.status is None:  # Popen.wait() would hold a lock that the signal handler needs.
            time.sleep(0.1)
        return self.status
