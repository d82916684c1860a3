#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: tests/project/installer/install-release.sh SERIES FILE...
# Installs, uses and removes each archive or Debian package. scripts/release/check-install.sh runs this in a disposable
# chroot, where /mnt contains the release files, QEMU, and Debian's tshark for arm64 in arm64/.
set -euo pipefail
shopt -s nullglob

. scripts/system.sh

series=$1
home=/home/user
user_path=$PATH

as_user() {
    setpriv --reuid=nobody --regid=nogroup --clear-groups env -i HOME=$home PATH="$user_path" LC_ALL=C.UTF-8 "$@"
}

# Makes the user's programs run as on an arm64 machine.
emulate_arm64() {
    local program
    mkdir -p /opt/arm64
    # Unpacking alone does not create the /lib of newer Debian releases.
    [ -e /mnt/arm64/lib ] || ln -s usr/lib /mnt/arm64/lib
    # Child processes are not emulated, so tshark must not start the extcap programs.
    rm -f /mnt/arm64/usr/{libexec,lib/*}/wireshark/extcap/*
    for program in tshark capinfos uname; do
        printf '#!/bin/sh\nexec /mnt/qemu-aarch64-static -L /mnt/arm64 %s "$@"\n' \
            "$(PATH=/mnt/arm64/usr/bin:/mnt/arm64/bin command -v $program)" >/opt/arm64/$program
        chmod +x /opt/arm64/$program
    done
    user_path=/opt/arm64:$PATH
}

# records FILE: prints the sorted keys, values and headers.
records() {
    as_user tshark -r "$1" -q -z kafka,records | sed 's/.*,"key":/"key":/; s/,"codec":.*//' | sort
}

# check_decoding SAMPLE: checks both plugins. The sample and the captures of all codecs contain the same records.
check_decoding() {
    local expected codec
    expected=$(records "$1")
    [[ $(wc -l <<<"$expected") = 80 && $expected = *user1@example.com* ]] || fail "wrong records in $1"
    for codec in gzip lz4 snappy zstd; do
        [ "$(records captures/java-4.4-produce-fetch-$codec.pcapng)" = "$expected" ] || fail "wrong $codec records"
    done
    as_user capinfos -t tests/cases/transactions-in-files/ledger-0/*.log | grep 'File type:.*Kafka'
}

# check_kafka_pcap PREFIX CAPTURES: checks the command, its manual page, its completion and the preload library.
check_kafka_pcap() {
    local output
    output=$(as_user "$1/bin/kafka-pcap" findings "$2/findings/lost-records.pcap.gz" 2>&1)
    [[ $output = "error: 309 acknowledged records"* ]] || fail "wrong findings: $output"
    ! command -v cc || fail "this check needs a system without a compiler"
    ls -L "$1"/{share/man/man1/kafka-pcap.1,share/bash-completion/completions/kafka-pcap} \
        "$1"/lib/kafka-pcap/share/kafka-pcap/preload-*.so
}

# unpack ARCHIVE: extracts the archive to /opt/archive.
unpack() {
    rm -rf /opt/archive
    mkdir /opt/archive
    tar --extract --file "$1" --strip-components=1 --directory /opt/archive
}

# expect_refusal REASON COMMAND...
expect_refusal() {
    local output
    ! output=$("${@:2}" 2>&1) || fail "the installer did not refuse: $output"
    grep -F "$1" <<<"$output" || fail "the installer gave the wrong reason: $output"
}

check_archive() {
    local other skip_pcap=0
    [[ $1 != *-arm64.tar.gz ]] || { emulate_arm64 && skip_pcap=1; } # Python is not emulated.
    unpack "$1"
    expect_refusal "as root" env PATH="$user_path" /opt/archive/install.sh
    as_user KAFKA_SKIP_PCAP=$skip_pcap /opt/archive/install.sh
    diff -r -x .checksums profile/Kafka $home/.config/wireshark/profiles/Kafka
    check_decoding /opt/archive/sample.pcapng
    [ $skip_pcap = 1 ] || check_kafka_pcap $home/.local /opt/archive/captures
    as_user /opt/archive/install.sh --remove
    for other in /mnt/*"-linux-${1##*-linux-}"; do
        [[ $other != *"-wireshark$series-"* ]] || continue
        unpack "$other"
        expect_refusal "is version $series" as_user /opt/archive/install.sh
    done
    user_path=$PATH
}

check_package() {
    local other
    for other in /mnt/*.deb; do
        [[ $other = *"+wireshark$series"_* ]] || expect_refusal libwireshark-data apt-get install --simulate "$other"
    done
    install -D /dev/null /usr/share/wireshark/profiles/Kafka/preferences
    expect_refusal "would overwrite" dpkg --unpack "$1"
    rm -r /usr/share/wireshark/profiles/Kafka
    DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends "$1" >/dev/null
    diff -r profile/Kafka /usr/share/wireshark/profiles/Kafka
    check_decoding captures/java-4.4-produce-fetch-none.pcapng
    /usr/lib/wireshark-kafka/install-kafka-pcap.sh >/dev/null
    check_kafka_pcap /usr/local /usr/share/doc/wireshark-kafka/captures
    [[ $(as_user /usr/lib/wireshark-kafka/install-kafka-pcap.sh 2>&1) = *"use sudo" ]] || fail "no advice to use sudo"
    dpkg --remove wireshark-kafka
}

install_packages tshark python3-venv >/dev/null
install -d -o nobody $home
for file in "${@:2}"; do
    announce "${file##*/}"
    case $file in
        *.deb) check_package "$file" ;;
        *) check_archive "$file" ;;
    esac
    leftovers=$(find /usr $home -iname 'kafka*' -o -name '_kafka*')
    [ -z "$leftovers" ] || fail "not removed: $leftovers"
done
