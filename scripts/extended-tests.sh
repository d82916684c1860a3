#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Slow or randomized checks that complement .ci/run. Run them before a release.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

export KAFKA_SWEEPS=1 KAFKA_STRICT=1

CHECKS=(sweeps gui tidy windows schema conformance avro protobuf transport rejections record replay redact sanitizers
    fuzz container sudo bullseye trixie forky)

usage() {
    cat <<'END'
Usage: scripts/extended-tests.sh [CHECK]...

Runs the given checks (default: all) and stops at the first failure. Missing packages are installed with apt-get.

  sweeps        all tests, including those marked "sweep", which ./test.sh omits; needs root
  gui           live captures in the real Wireshark, on a virtual display
  tidy          clang-tidy, with the static analyzer at its full depth
  windows       cross-compile for Windows and Wireshark 4.4
  schema        regenerate the schema from Kafka's released jars and compare it with schema/
  conformance   the conformance suite on a new corpus (KAFKA_CONFORMANCE_SEED, default random)
  avro          the Avro decoder against fastavro on new schemas (KAFKA_AVRO_SEED, default random)
  protobuf      the Protobuf decoder against protoc on new schemas (KAFKA_PROTOBUF_SEED, default random)
  transport     the transport suite with more captures
  rejections    the marks on produced batches against the answers of a real broker
  record        kafka-pcap record and the recipes of docs/tls.md, with real clients and a real broker; needs root
  replay        the recipe that produces a capture's records, with a real broker; needs root
  redact        Kafka's classes read the batches of all sample and drill captures after kafka-pcap redact
  sanitizers    all tests under the sanitizers
  fuzz          every fuzz target with a random seed (KAFKA_FUZZ_SECONDS per target, default 120); the target for the
                whole plugin needs Wireshark 4.0, and gets ten times as long
  container     install, test and remove on a minimal Debian bookworm, with Docker's default capabilities; needs root
  sudo          install, test and remove on a minimal Debian trixie, as a user with sudo; needs root
  bullseye      install.sh installs nothing on a minimal Debian bullseye (Wireshark 3.4); needs root
  trixie        install and all tests on a minimal Debian trixie (Wireshark 4.4); needs root
  forky         install and all tests on a minimal Debian forky (Wireshark 4.6); needs root
END
}

# keeping_packages COMMAND: prints a command that also fails if COMMAND installs or removes a package.
keeping_packages() {
    echo "dpkg -l >/tmp/packages && $1 && dpkg -l | diff /tmp/packages -"
}

# Builds the plugin, and installs what kafka-pcap and Kafka need.
prepare_kafka_pcap() {
    install_java
    create_venv
    cmake --preset release
    cmake --build --preset release --target kafka
}

run_check() {
    case $1 in
        sweeps)
            ./test.sh
            ;;
        gui)
            ./test.sh -R '^pytest-gui$'
            ;;
        tidy)
            install_packages "${TEST_PACKAGES[@]}"
            cmake --preset release
            scripts/tidy.sh
            ;;
        windows)
            install_packages "${BOOTSTRAP_PACKAGES[@]}"
            scripts/release/build.sh windows-x64 4.4
            ;;
        schema)
            install_java
            tools/schema/update.sh --check
            ;;
        conformance)
            install_java
            local seed=${KAFKA_CONFORMANCE_SEED:-$((SRANDOM % 1000000000))}
            echo "To reproduce: KAFKA_CONFORMANCE_SEED=$seed scripts/extended-tests.sh conformance"
            tests/wire/conformance/regenerate.sh "$seed" "$corpus"
            KAFKA_CONFORMANCE_CORPUS=$corpus ./test.sh -R '^pytest-wire-conformance$'
            ;;
        avro)
            install_packages python3-pip
            local seed=${KAFKA_AVRO_SEED:-$SRANDOM}
            echo "To reproduce: KAFKA_AVRO_SEED=$seed scripts/extended-tests.sh avro"
            python3 -m pip install --quiet --target "$corpus/fastavro" 'fastavro[snappy,zstandard]'
            PYTHONPATH=$corpus/fastavro python3 -m tests.wire.avro.regenerate \
                --seed "$seed" --count 20000 --output "$corpus/avro.gz"
            KAFKA_AVRO_CORPUS=$corpus/avro.gz ./test.sh -R '^pytest-wire-avro$'
            ;;
        protobuf)
            install_packages python3-pip
            local seed=${KAFKA_PROTOBUF_SEED:-$SRANDOM}
            echo "To reproduce: KAFKA_PROTOBUF_SEED=$seed scripts/extended-tests.sh protobuf"
            python3 -m pip install --quiet --target "$corpus/protoc" grpcio-tools protobuf
            PYTHONPATH=$corpus/protoc python3 -m tests.wire.protobuf.regenerate \
                --seed "$seed" --count 2000 --output "$corpus/protobuf.gz"
            KAFKA_PROTOBUF_CORPUS=$corpus/protobuf.gz ./test.sh -R '^pytest-wire-protobuf$'
            ;;
        transport)
            KAFKA_TRANSPORT="more" ./test.sh -R '^pytest-stream-transport$'
            ;;
        rejections)
            install_java
            install_packages iproute2
            python3 -m tests.wire.rejections.record "$corpus/answers.tsv"
            KAFKA_BROKER_ANSWERS=$corpus/answers.tsv ./test.sh -R '^pytest-wire-rejections$'
            ;;
        record)
            prepare_kafka_pcap
            install_packages "${RECORD_PACKAGES[@]}"
            command -v npm >/dev/null || install_packages npm
            command -v go >/dev/null || install_packages golang-go
            build/venv/bin/python -m tests.kafka_pcap.record_clients.check quick
            build/venv/bin/python -m tests.kafka_pcap.record_clients.check download
            build/venv/bin/python -m tests.kafka_pcap.record_clients.check run
            ;;
        replay)
            prepare_kafka_pcap
            install_packages "${RECORD_PACKAGES[@]}" "${TEST_PACKAGES[@]}"
            build/venv/bin/python -m tests.project.docs.replay_recipe
            ;;
        redact)
            prepare_kafka_pcap
            build/venv/bin/python -m tests.kafka_pcap.redact.kafka_classes all
            ;;
        sanitizers)
            ./test.sh --sanitize
            ;;
        fuzz)
            install_packages "${FUZZ_PACKAGES[@]}"
            tests/fuzz/run.sh "${KAFKA_FUZZ_SECONDS:-120}"
            ;;
        container)
            install_packages "${BOOTSTRAP_PACKAGES[@]}"
            scripts/run-in-chroot.sh --restricted bookworm \
                "KAFKA_SKIP_PCAP=0 ./install.sh && /usr/local/bin/kafka-pcap --help" \
                "KAFKA_SKIP_PCAP=0 ./test.sh && grep -q 'cannot create a private network' build/skipped.tsv" \
                "$(keeping_packages "./install.sh --remove") && ! find /usr -iname '*kafka*' | grep ."
            ;;
        sudo)
            install_packages "${BOOTSTRAP_PACKAGES[@]}"
            KAFKA_STRICT=0 scripts/run-in-chroot.sh trixie tests/project/installer/install-with-sudo.sh
            ;;
        bullseye)
            install_packages "${BOOTSTRAP_PACKAGES[@]}"
            scripts/run-in-chroot.sh bullseye "$(keeping_packages "./install.sh 2>&1 | grep 'Wireshark 3.4 is too old'")"
            ;;
        trixie | forky)
            install_packages "${BOOTSTRAP_PACKAGES[@]}"
            scripts/run-in-chroot.sh "$1" ./install.sh "KAFKA_SKIP_PCAP=0 KAFKA_SWEEPS=1 ./test.sh"
            ;;
    esac
}

case ${1:-} in
    --help | -h) usage && exit ;;
    '') set -- "${CHECKS[@]}" ;;
esac
for check in "$@"; do
    [[ $check != *" "* && " ${CHECKS[*]} " == *" $check "* ]] || fail "unknown check '$check'; see --help."
done

check_system
install_packages "${BUILD_PACKAGES[@]}"
corpus=$(mktemp -d)
trap 'rm -rf "$corpus"; end_steps' EXIT
for check in "$@"; do
    step "$check"
    run_check "$check"
done
announce "Passed: $*"
