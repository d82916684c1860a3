#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/kafka-pcap-environment.sh install|remove PREFIX [PYTHON]
# Manages the virtual environment PREFIX/lib/kafka-pcap and the launcher PREFIX/bin/kafka-pcap for install.sh. If an
# installation fails, the last line says why, and an earlier one that still works is kept. Must also suit macOS.
set -euo pipefail
umask 022

cd "$(dirname "$0")/.."
environment=${2:?missing prefix}/lib/kafka-pcap
program=$environment/bin/kafka-pcap
launcher=$2/bin/kafka-pcap
python=${3:-python3}

owns_launcher() {
    [ "$(readlink "$launcher")" = "$program" ]
}

remove() {
    ! owns_launcher || rm "$launcher"
    rm -rf "$environment"
}

works() {
    "$program" --help >/dev/null 2>&1
}

give_up() {
    if works; then
        echo "$1; the version installed earlier remains" >&2
    else
        remove
        echo "$1" >&2
    fi
    exit 1
}

install() {
    local pip=("$environment/bin/python" -m pip --disable-pip-version-check)
    if [ -e "$launcher" ] && ! owns_launcher; then
        give_up "$launcher was installed in another way; remove it first"
    fi
    "$python" -c 'import sys; sys.exit(sys.version_info < (3, 11))' ||
        give_up "it needs Python 3.11 or later, and $python is $("$python" --version 2>&1)"
    # An upgrade of Python breaks the environment.
    "${pip[@]}" --version >/dev/null 2>&1 || "$python" -m venv --clear "$environment" ||
        give_up "Python could not create $environment; on Debian and Ubuntu, this needs the package python3-venv"
    "${pip[@]}" install --retries 1 ./tools/kafka-pcap ||
        give_up "pip could not install its dependencies; check the network connection to PyPI"
    "$program" --help >/dev/null || give_up "it does not start"
    "$environment/bin/python" -m kafka_pcap.record.loggers
    { mkdir -p "$(dirname "$launcher")" && ln -sf "$program" "$launcher"; } || give_up "$launcher could not be created"
}

case $1 in
    install | remove) "$1" ;;
    *) exit 2 ;;
esac
