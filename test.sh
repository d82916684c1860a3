#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Installs the test dependencies, builds the plugin and runs the tests.
set -euo pipefail

cd "$(dirname "$0")"
. scripts/system.sh

usage() {
    cat <<'END'
Usage: ./test.sh [--quick | --sanitize] [CTEST_OPTION]...

Builds into build/ and runs the tests there. KAFKA_SWEEPS=1 adds the slow, exhaustive ones. Missing packages are
installed with apt-get, and the dependencies of kafka-pcap with pip, in build/venv/. KAFKA_SKIP_PCAP=1 skips
kafka-pcap, as do these two options:

  --quick      lint the changed files, and run the unit tests and a smoke suite without LTO, in build-quick/
  --sanitize   build with AddressSanitizer and UndefinedBehaviorSanitizer, in build-asan/
  -R REGEX     run only matching tests, for example -R pytest-stream-framing (see ctest --help)
  --help       show this help
END
}

dir=build
sanitize=OFF
lto=ON
selection=()
case ${1:-} in
    --help | -h) usage && exit ;;
    --quick)
        dir=build-quick
        lto=OFF
        selection=(-C quick -L '^(unit|smoke)$')
        shift
        ;;
    --sanitize)
        dir=build-asan
        sanitize=ON
        shift
        ;;
esac

check_system
install_packages "${BUILD_PACKAGES[@]}" "${TEST_PACKAGES[@]}"

# kafka-pcap's dependencies come from PyPI. CMake registers its test suite if this environment exists.
if [ $dir = build ] && [ "${KAFKA_SKIP_PCAP:-}" != 1 ]; then
    command -v chromium >/dev/null || install_packages chromium fonts-liberation # to open its reports
    install_packages libssl-dev iproute2 mount sudo tcpdump # for the tests of record and of the capture recipes
    create_venv
fi

step "Building"
configure_tests $dir -DKAFKA_SANITIZE=$sanitize -DKAFKA_LTO=$lto
build $dir
trap end_steps EXIT

if [ $dir = build-quick ]; then
    step "Checking the changed files"
    scripts/lint.sh --changed
    scripts/tidy.sh --changed $dir
fi

step "Testing"
[ "${KAFKA_SWEEPS:-}" = 1 ] || export PYTEST_ADDOPTS="-m 'not sweep' ${PYTEST_ADDOPTS:-}"
ctest --test-dir $dir --output-on-failure --no-tests=error -j "$(nproc)" "${selection[@]}" "$@"
