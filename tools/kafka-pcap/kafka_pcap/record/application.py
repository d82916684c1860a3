# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the user's command as if the shell had started it."""

import os
import signal
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from subprocess import PIPE
from types import FrameType
from typing import Self

import psutil

from kafka_pcap.console import Error, log

FORWARDED = ("SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2")
# Prints the number of each signal that it receives, and ends when its input is closed.
SENTINEL = 'for n; do trap "echo $n; woken=1" $n; done; echo 0; while woken=; read line || [ "$woken" ]; do :; done'
SENTINEL_DELAY = 0.3  # Seconds.


@contextmanager
def handling_signals(handler: Callable[[int, FrameType | None], None]) -> Iterator[None]:
    """Handles the signals that would end this process. Those that are ignored, as with nohup, stay ignored."""
    numbers = [getattr(signal, name) for name in FORWARDED]
    previous = {n: signal.signal(n, handler) for n in numbers if signal.getsignal(n) != signal.SIG_IGN}
    try:
        yield
    finally:
        for number, action in previous.items():
            signal.signal(number, action)


def _variables_before_sudo() -> dict[str, str]:
    """Returns the environment that sudo was given, or nothing. Even `sudo -E` removes PYTHONPATH and many others."""
    with suppress(psutil.Error):
        if (parent := psutil.Process().parent()) and parent.name() == "sudo":
            return parent.environ()
    return {}


def _sudo_id(variables: dict[str, str], name: str, default: int) -> int:
    """Returns the user or group ID in a variable. Raises Error if it is invalid."""
    with suppress(ValueError):
        if 0 <= (number := int(variables.get(name) or default)) < 2**32 - 1:
            return number
    raise Error(f"{name} is not a valid ID; correct or unset it")


@contextmanager
def leaving_sudo(variables: dict[str, str]) -> Iterator[None]:
    """Under sudo, becomes the invoking user, and restores that user's environment in `variables` and os.environ.

    Only processes that start within the block have root's privileges, and the user can still send them signals.
    Drops the privileges even in a root shell that sudo started. Such a shell could be recognized only by SUDO_COMMAND
    or the parent process, and the invoking user can forge both.
    Raises Error if the variables name no valid user and group.
    """
    import pwd  # Windows lacks it.

    if os.geteuid() != 0 or (uid := _sudo_id(variables, "SUDO_UID", 0)) == 0:
        yield
        return
    try:
        user = pwd.getpwuid(uid)
    except KeyError:
        raise Error(f"SUDO_UID is {uid}, but there is no such user; unset it to run the command as root") from None
    gid = _sudo_id(variables, "SUDO_GID", user.pw_gid)
    log(f"running as {user.pw_name}, who invoked sudo; only dumpcap is privileged")
    original = _variables_before_sudo()
    variables.pop("MAIL", None)  # It names root's mailbox.
    restored = {name: value for name, value in original.items() if name not in variables or name in ("PATH", "SHELL")}
    restored.update(HOME=original.get("HOME", user.pw_dir), USER=user.pw_name, LOGNAME=user.pw_name)
    os.initgroups(user.pw_name, gid)
    os.setgid(gid)
    os.setreuid(uid, 0)
    try:
        yield
    finally:
        os.setuid(uid)
    variables.update(restored)
    os.environ.update(restored)


def count_processes(name: str, value: str) -> int:
    """Returns how many running processes were started with the given environment variable."""
    return sum((process.info["environ"] or {}).get(name) == value for process in psutil.process_iter(["environ"]))


class Application:
    """The command, which shares this process's terminal and process group. As a context manager, it handles signals.

    Ctrl+C and other signals to the group reach it directly, and a second copy could abort its graceful shutdown. A
    sentinel process in the group distinguishes them from signals to this process alone, which are forwarded.

    After SIGINT or SIGTERM and the command's exit, the caller has one to two times `time_to_finish` seconds to call
    wait(). Otherwise it is interrupted by Error. 0 means no limit.
    """

    def __init__(self, time_to_finish: float) -> None:
        self._time_to_finish = time_to_finish
        self._process: subprocess.Popen[bytes] | None = None
        self._early_signals: list[int] = []
        self._group_signals: Counter[int] = Counter()
        self._has_time = True
        self._stack = ExitStack()

    def __enter__(self) -> Self:
        command = ["/bin/sh", "-c", SENTINEL, "sh", *(str(getattr(signal, name).value) for name in FORWARDED)]
        sentinel = self._stack.enter_context(subprocess.Popen(command, stdin=PIPE, stdout=PIPE, env={}))
        assert sentinel.stdout
        sentinel.stdout.readline()
        self._sentinel_output = sentinel.stdout.fileno()
        os.set_blocking(self._sentinel_output, False)
        signal.signal(signal.SIGALRM, self._on_timer)
        self._stack.enter_context(handling_signals(self._on_signal))
        return self

    def __exit__(self, *_exception: object) -> None:
        self._stack.close()
        signal.setitimer(signal.ITIMER_REAL, 0)

    def start(self, command: list[str], variables: dict[str, str], umask: int) -> None:
        """Raises OSError if the command cannot be executed."""
        self._process = subprocess.Popen(command, env=variables, umask=umask, close_fds=False)
        for number in self._early_signals:
            self._process.send_signal(number)

    def _was_sent_to_group(self, number: int) -> bool:
        deadline = time.monotonic() + SENTINEL_DELAY
        while not self._group_signals[number] and time.monotonic() < deadline:
            time.sleep(0.01)
            with suppress(BlockingIOError):
                self._group_signals.update(map(int, os.read(self._sentinel_output, 4096).split()))
        count = self._group_signals[number]
        self._group_signals[number] = max(count - 1, 0)
        return count > 0

    def _on_signal(self, number: int, _frame: object) -> None:
        if self._process is None:
            self._early_signals.append(number)
            return
        if number in (signal.SIGINT, signal.SIGTERM) and signal.getitimer(signal.ITIMER_REAL)[0] == 0:
            signal.setitimer(signal.ITIMER_REAL, self._time_to_finish, self._time_to_finish)
        was_sent_to_group = self._was_sent_to_group(number)
        with suppress(ProcessLookupError, PermissionError):
            if not was_sent_to_group:
                self._process.send_signal(number)
            elif self.status is None and (group := os.getpgid(self._process.pid)) != os.getpgrp():
                os.killpg(group, number)  # It has left the group, as timeout(1) does.

    def _on_timer(self, _number: int, _frame: object) -> None:
        if self._time_to_finish and not self._has_time:
            raise Error("the rest of the output was not read in time")
        self._has_time = self.status is None

    @property
    def status(self) -> int | None:
        """The exit status as a shell reports it, or None while the command runs."""
        assert self._process
        code = self._process.poll()
        return 128 - code if code is not None and code < 0 else code

    def remote_ports(self) -> set[int]:
        """Returns the TCP ports to which the command and its children are connecting or connected now."""
        assert self._process
        ports = set()
        with suppress(psutil.Error):
            process = psutil.Process(self._process.pid)
            processes = process, *process.children(recursive=True)
            sockets = [item for each in processes for item in each.net_connections("tcp")]
            listening = {item.laddr.port for item in sockets if item.status == psutil.CONN_LISTEN}
            ports = {item.raddr.port for item in sockets if item.raddr and item.laddr.port not in listening}
        return ports

    def wait(self) -> int:
        self._time_to_finish = 0
        while self.status is None:  # Popen.wait() would hold a lock that the signal handler needs.
            time.sleep(0.1)
        return self.status
