#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: install-kafka-pcap.sh [--remove] [PREFIX [PYTHON]]
# Installs kafka-pcap in the virtual environment PREFIX/lib/kafka-pcap, from the wheel next to this script or else from
# the source tree. PREFIX defaults to /usr/local. If that fails, the last line says why, and an earlier installation
# that still works is kept. Must also suit macOS.
set -euo pipefail
umask 022
export PYTHONDONTWRITEBYTECODE=1 # Under sudo, the source tree would get files that its owner cannot delete.

action=install
[ "${1:-}" != --remove ] || { action=remove && shift; }
case ${1:-/} in
    /*) ;;
    *) echo "Usage: $0 [--remove] [PREFIX [PYTHON]]    (PREFIX is an absolute path; default: /usr/local)" >&2 && exit 2 ;;
esac
prefix=${1:-/usr/local}
python=${2:-${PYTHON:-python3}}
environment=$prefix/lib/kafka-pcap
marker=$environment/.wireshark-kafka # Shows that this script created the environment, and so may delete it.
program=$environment/bin/kafka-pcap
# These files of the environment get a symbolic link in PREFIX.
links=(bin/kafka-pcap share/man/man1/kafka-pcap.1 share/bash-completion/completions/kafka-pcap
    share/zsh/site-functions/_kafka-pcap)

cd "$(dirname "$0")"

owns() {
    [ "$(readlink "$prefix/$1")" = "$environment/$1" ]
}

exists() {
    [ -e "$1" ] || [ -L "$1" ]
}

remove() {
    local link
    [ -e "$marker" ] || return 0
    for link in "${links[@]}"; do
        ! owns "$link" || rm "$prefix/$link"
    done
    rm -rf "$environment"
    [ $action = install ] || echo "Removed kafka-pcap from $prefix"
}

create_environment() {
    rm -rf "$environment" && mkdir "$environment" && touch "$marker" && "$python" -m venv "$environment"
}

give_up() {
    if "$program" --help >/dev/null 2>&1; then
        echo "$1; the version installed earlier remains" >&2
    else
        remove
        echo "$1" >&2
    fi
    exit 1
}

install() {
    local pip=("$environment/bin/python" -m pip --disable-pip-version-check --no-cache-dir)
    local link sources=(./kafka_pcap-*.whl)
    [ -e "${sources[0]}" ] || sources=(../tools/kafka-pcap)
    if exists "$environment" && [ ! -e "$marker" ]; then
        echo "$environment was not created by this installer; rename it first" >&2 && exit 1
    fi
    if exists "$prefix/bin/kafka-pcap" && ! owns bin/kafka-pcap; then
        give_up "$prefix/bin/kafka-pcap was installed in another way; remove it first"
    fi
    if ! mkdir -p "$environment" || ! touch "$marker"; then
        echo "$prefix is not writable; use sudo" >&2 && exit 1
    fi
    "$python" -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null ||
        give_up "it needs Python 3.11 or later, and $python is $("$python" --version 2>/dev/null || echo missing)"
    # An upgrade of Python breaks the environment.
    "${pip[@]}" --version >/dev/null 2>&1 || create_environment ||
        give_up "Python could not create $environment; on Debian and Ubuntu, this needs the package python3-venv"
    "${pip[@]}" install --retries 1 --prefer-binary "${sources[0]}" ||
        give_up "pip could not install its dependencies; check the network connection to PyPI"
    # pip skips a wheel whose version is installed, even if it is another build.
    [ -d "${sources[0]}" ] || "${pip[@]}" install --force-reinstall --no-deps "${sources[0]}" || give_up "pip failed"
    "$program" --help >/dev/null || give_up "it does not start"
    "$environment/bin/python" -m kafka_pcap.record.loggers "$PWD/preload.so"
    for link in "${links[@]}"; do
        ! exists "$prefix/$link" || continue
        { mkdir -p "$(dirname "$prefix/$link")" && ln -s "$environment/$link" "$prefix/$link"; } ||
            give_up "$prefix/$link could not be created"
    done
}

$action
