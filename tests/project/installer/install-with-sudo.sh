#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests install.sh as a user with sudo. It adds a user, so run it only through scripts/run-in-chroot.sh.
set -euxo pipefail

apt-get install -q -y sudo procps # install.sh has already installed procps as a dependency
useradd --create-home tester
echo 'tester ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/tester
cp -a . /home/tester/copy # includes build/, whose CMake cache refers to the original
chown -R tester /home/tester/copy
cd /home/tester/copy

as_tester() {
    runuser -u tester -- sh -ec "umask 027; $1"
}

count_plugins() {
    find "$@" -name kafka.so -not -path '*/copy/*' | wc -l
}

as_tester 'sh install.sh; ./install.sh --remove >removal.txt; ./install.sh --user'
grep 'Remove them?' removal.txt
[ "$(grep -owE 'ninja-build|librhash0|procps' removal.txt | xargs)" = 'librhash0 ninja-build' ]
[ -z "$(find tools -user root)" ]
[ "$(count_plugins /home)/$(count_plugins /usr/lib)" = 1/0 ]
as_tester 'sudo ./install.sh'
[ "$(count_plugins /home)/$(count_plugins /usr/lib)" = 0/1 ]
as_tester 'sudo ./install.sh --remove; ./install.sh --user; sudo ./install.sh --remove'
[ "$(count_plugins /home /usr/lib)" = 0 ]
