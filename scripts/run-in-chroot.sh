#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/run-in-chroot.sh [--restricted] SUITE [COMMAND]...
# Runs each COMMAND (default: ./install.sh, ./test.sh) in a root shell, on a clean copy of this tree in a minimal Debian
# chroot. SUITE is bookworm, trixie or forky. With --restricted, root has only Docker's default capabilities, and only
# /proc is mounted. Otherwise, the commands inherit KAFKA_STRICT.
# Requires root and mmdebstrap, and uses the host's Debian mirror. The chroot is created under TMPDIR (default:
# /var/tmp) and deleted on exit. If KAFKA_CHROOT_SHARE names a directory, the commands see it as /mnt.
# shellcheck disable=SC2016  # apt and the inner shell expand the single-quoted text
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

DOCKER_CAPABILITIES=+chown,+dac_override,+fowner,+fsetid,+kill,+setgid,+setuid,+setpcap,+net_bind_service,+net_raw
DOCKER_CAPABILITIES+=,+sys_chroot,+mknod,+audit_write,+setfcap

restriction=
if [ "${1:-}" = --restricted ]; then
    restriction="setpriv --bounding-set=-all,$DOCKER_CAPABILITIES"
    unset KAFKA_STRICT
    shift
fi
[ $# -gt 0 ] || fail "specify a suite: bookworm, trixie or forky"
suite=$1
shift
[ $# -gt 0 ] || set -- ./install.sh ./test.sh
[ "$(id -u)" = 0 ] || fail "creating a chroot requires root."

# copy_tree DIR: copies the working tree to DIR, including uncommitted files but not ignored ones.
copy_tree() {
    git -c safe.directory='*' ls-files -z --cached --others --exclude-standard |
        while IFS= read -r -d '' file; do [ ! -e "$file" ] || printf '%s\0' "$file"; done |
        tar --create --null --files-from=- --owner=0 --group=0 | tar --extract --directory "$1"
}

mirror=$(debian_mirror)
root=$(mktemp -d "${TMPDIR:-/var/tmp}/kafka-$suite-XXXXXX")
trap 'rm -rf "$root"' EXIT
chmod 755 "$root"

announce "Bootstrapping $suite from $mirror"
# The mirror may be an expired snapshot of the archive. The chroot is temporary, so dpkg can skip fsync.
mmdebstrap --quiet --variant=minbase --aptopt='Acquire::Check-Valid-Until "false"' --dpkgopt=force-unsafe-io "$suite" "$root" "$mirror"
cp /etc/resolv.conf "$root/etc/resolv.conf"
# pip must trust what the host trusts, such as a caching proxy.
if [ -f /etc/ssl/certs/ca-certificates.crt ]; then
    cp /etc/ssl/certs/ca-certificates.crt "$root/etc/host-certificates.crt"
    printf '[global]\ncert = /etc/host-certificates.crt\n' >"$root/etc/pip.conf"
fi
mkdir "$root/src"
copy_tree "$root/src"

for command in "$@"; do
    announce "$suite: $command"
    # A private mount namespace ensures that no mounts outlive the command.
    # kafka-pcap needs PyPI, so it is installed and tested only if the command sets KAFKA_SKIP_PCAP=0.
    unshare --mount bash -euc '
        if [ -z "$3" ]; then
            mount --bind "$1" "$1" # Otherwise unshare --mount fails inside.
            mount --rbind /dev "$1/dev"
        fi
        mount --rbind /proc "$1/proc"
        [ -z "${KAFKA_CHROOT_SHARE:-}" ] || mount --bind "$KAFKA_CHROOT_SHARE" "$1/mnt"
        exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 KAFKA_SKIP_PCAP=1 \
            KAFKA_STRICT="${KAFKA_STRICT:-}" $3 chroot "$1" sh -c "cd /src && $2"
    ' bash "$root" "$command" "$restriction" </dev/null
done
announce "$suite: done"
