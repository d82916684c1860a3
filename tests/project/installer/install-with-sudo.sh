#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs install.sh and test.sh as a user with sudo. It adds a user, so run it only through scripts/run-in-chroot.sh.
set -euxo pipefail

export KAFKA_SKIP_PCAP=0
apt-get update -q
apt-get install -q -y sudo
useradd --create-home tester
echo 'tester ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/tester
cp -a . /home/tester/copy
chown -R tester /home/tester/copy
cd /home/tester/copy

as_tester() {
    runuser -u tester -- env PATH=/usr/local/bin:/usr/bin:/bin sh -ec "umask 027; $1"
}

count_plugins() {
    find "$@" -name kafka.so -not -path '*/copy/*' | wc -l
}

# Lists the packages, and the files outside the source tree that an installation could affect.
inventory() {
    dpkg-query -W
    find /usr /etc /home -name copy -prune -o -name .cache -prune -o -name __pycache__ -prune -o ! -type d -print | sort
}

as_tester 'sh install.sh; kafka-pcap --help; ./test.sh; ./install.sh --remove'

mkdir -p /usr/share/wireshark/profiles/Kafka
echo "# the site's" >/usr/share/wireshark/profiles/Kafka/preferences
before=$(inventory)
as_tester './install.sh --user'
[ "$(count_plugins /home)/$(count_plugins /usr/lib)" = 1/0 ]
as_tester 'sudo ./install.sh'
[ -z "$(find . -user root)" ]
[ "$(count_plugins /home)/$(count_plugins /usr/lib)" = 0/1 ]
as_tester 'sudo ./install.sh --remove; ./install.sh --user; sudo ./install.sh --remove'
[ "$(count_plugins /home /usr/lib)" = 0 ]
diff <(echo "$before") <(inventory)
grep "the site's" /usr/share/wireshark/profiles/Kafka/preferences
