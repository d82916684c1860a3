# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs commands as an ordinary user who may use the real sudo. privileges.py checks whether that is possible."""

from tests.common.tshark import NOBODY_UID, scratch_dir

USER = "nobody"
OWN_NETWORK = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")  # A command prefix.


def as_sudoer(commands: str = "ALL", defaults: str = "") -> tuple[str, ...]:
    """Returns a command prefix. `commands` and `defaults` are in the syntax of sudoers, such as "!secure_path,".

    The rule and the loopback network exist only in the command's own namespaces, so nothing is left behind.
    """
    folder = scratch_dir()
    folder.chmod(0o755)
    (folder / "rule").write_text(f"Defaults {defaults}!fqdn, !syslog\n{USER} ALL=(root) NOPASSWD: {commands}\n")
    (folder / "rule").chmod(0o440)
    user = ("setpriv", f"--reuid={NOBODY_UID}", f"--regid={NOBODY_UID}", "--init-groups")
    rule = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/sudoers.d && exec "$@"', str(folder))
    return (*OWN_NETWORK, *rule, *user)
