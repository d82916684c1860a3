#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Installs the test dependencies, builds the plugin and runs the tests.
[ -n "${BASH_VERSION:-}" ] || exec bash "$0" "$@"
set -euo pipefail
umask 022 # Under root, the tests run programs as another user.

cd "$(dirname "$0")"
. scripts/system.sh

usage() {
    cat <<'END'
Usage: ./test.sh [--quick | --sanitize] [CTEST_OPTION]...

Builds into build/ and runs the tests there. Missing packages are installed with apt-get, and the dependencies of
kafka-pcap with pip, in build/venv/. Tests that this machine cannot run are skipped, and listed at the end.

  --quick      lint the changed files, and run the unit tests and a smoke suite without LTO, in build-quick/
  --sanitize   build with AddressSanitizer and UndefinedBehaviorSanitizer, in build-asan/
  -R REGEX     run only matching tests, for example -R pytest-stream-framing (see ctest --help)
  --help       show this help

  KAFKA_SLOW=1        add the slow tests, including those that install and run Chromium and the Wireshark GUI
  KAFKA_SWEEPS=1      add the slow tests and the repetitions on many inputs
  KAFKA_STRICT=1      fail on a compiler warning, or if this machine cannot run a test
  KAFKA_SKIP_PCAP=1   omit the tests of kafka-pcap, as --quick and --sanitize do
  PYTHON=PROGRAM      select the Python interpreter
END
}

dir=build
options=(-DKAFKA_ANALYZER=ON -DKAFKA_TESTS=ON -DKAFKA_SANITIZE=OFF -DKAFKA_LTO=ON)
selection=()
case ${1:-} in
    --help | -h) usage && exit ;;
    --quick)
        dir=build-quick
        options+=(-DKAFKA_LTO=OFF -DKAFKA_WARNINGS_AS_ERRORS=ON)
        selection=(-C quick -L '^(unit|smoke)$')
        shift
        ;;
    --sanitize)
        dir=build-asan
        options+=(-DKAFKA_SANITIZE=ON)
        shift
        ;;
esac

marks='not slow and not sweep'
[ "${KAFKA_SLOW:-}" != 1 ] || marks='not sweep'
[ "${KAFKA_SWEEPS:-}" != 1 ] || { marks='' && export KAFKA_SLOW=1; }

# skip TESTS REASON: adds a line to the list of skips. tests/conftest.py adds one for each test that lacks a privilege.
skip() {
    printf '%s\t%s\n' "$1" "$2" >>"$KAFKA_SKIP_LOG"
}

# Prints the times and the skips, grouped by reason. In strict mode, a skip is a failure.
finish() {
    return_build_dir $dir
    end_steps
    [ -s "$KAFKA_SKIP_LOG" ] || return 0
    announce "Skipped on this machine"
    awk -F '\t' '{ count[$2]++; name[$2] = $1 }
        END { for (reason in count) print (count[reason] > 1 ? count[reason] " tests" : name[reason]) ": " reason }' \
        "$KAFKA_SKIP_LOG" | sort -rn
    echo "Full list: $KAFKA_SKIP_LOG"
    [ "${KAFKA_STRICT:-}" != 1 ] || fail "KAFKA_STRICT=1 allows no skips."
}

# try_to_install PACKAGE...: installs packages if this system and user can. Without them, some tests are skipped.
try_to_install() {
    ! has_apt || (install_packages "$@") || true
}

# Creates build/venv, if possible. CMake registers the suites of kafka-pcap if it exists.
prepare_kafka_pcap() {
    try_to_install libssl-dev iproute2 mount sudo tcpdump # for the tests of record and of the capture recipes
    if ! (create_venv); then
        skip "the tests of kafka-pcap" "pip could not install their dependencies"
    elif [ "${KAFKA_SLOW:-}" = 1 ]; then
        command -v chromium >/dev/null || install_packages chromium fonts-liberation
        pip_install build/venv -r tests/kafka_pcap/browser/requirements.txt
    fi
}

# Selects an interpreter for the Python suites, or skips them.
prepare_python_suites() {
    local python
    python=$(find_python)
    if has_python "$python" 11 && command -v jq >/dev/null && command -v xxd >/dev/null; then
        [ $dir != build ] || [ "${KAFKA_SKIP_PCAP:-}" = 1 ] || prepare_kafka_pcap
        for python in "$python" "$PWD/build/venv/bin/python"; do
            if "$python" -c 'import pytest; assert pytest.version_tuple >= (7,)' 2>/dev/null; then
                options+=("-DKAFKA_TEST_PYTHON=$python")
                return
            fi
        done
    fi
    skip "the capture tests" "they need Python 3.11 or later, pytest 7 or later, jq and xxd"
    selection+=(-LE '^(python|smoke)$')
}

[ "$(uname -s)" = Linux ] || fail "the tests need Linux. To check an installed plugin, run .github/smoke-test.sh."
check_versions
create_build_dir $dir
export KAFKA_SKIP_LOG=$PWD/$dir/skipped.tsv
rm -f "$KAFKA_SKIP_LOG"
trap finish EXIT

step "Installing dependencies"
find_wireshark
if has_apt; then
    check_system
    install_packages "${BUILD_PACKAGES[@]}"
else
    check_dependencies
fi
try_to_install "${TEST_PACKAGES[@]}"
[ "${KAFKA_SLOW:-}" != 1 ] || [ $dir = build-asan ] || try_to_install "${GUI_PACKAGES[@]}"
pkg-config --exists cmocka || skip "the unit tests" "they need cmocka"
prepare_python_suites

step "Building"
configure_native $dir "${options[@]}"
build $dir

if [ $dir = build-quick ]; then
    step "Checking the changed files"
    scripts/lint.sh --changed
    scripts/tidy.sh --changed $dir
fi

step "Testing"
export PYTEST_ADDOPTS="-m '$marks' ${PYTEST_ADDOPTS:-}"
ctest --test-dir $dir --output-on-failure --no-tests=error -j "$(nproc)" "${selection[@]}" "$@"
