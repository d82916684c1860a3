#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Runs each fuzz target for a fixed time: run.sh [SECONDS [BUILD_DIR]]
# Reproducible mode, with a fixed seed and run count and only the committed corpus: run.sh --runs COUNT [BUILD_DIR]
#
# Without BUILD_DIR, configures and builds build-fuzz first. The committed corpus is never modified: new inputs go to
# BUILD_DIR/corpus and crashes to BUILD_DIR/crashes. Exits with a nonzero status if any target fails.
set -eu

mode=
if [ "${1:-}" = --runs ]; then
    mode=$1
    shift
    : "${1:?--runs needs a count}"
fi
limit=${1:-10}
top=$(cd "$(dirname "$0")/../.." && pwd)
build=${2:-$top/build-fuzz}

if [ $# -lt 2 ]; then
    cmake -S "$top" -B "$build" -G Ninja -DCMAKE_C_COMPILER=clang -DCMAKE_BUILD_TYPE=RelWithDebInfo -DKAFKA_FUZZ=ON >/dev/null
    cmake --build "$build"
fi

# Runs one target. xargs invokes this script once per target, with FUZZ_ONE set to its source file.
fuzz() {
    target=$(basename "$1" .c)
    module=${target#fuzz_}
    mkdir -p "$build/corpus/$module" "$build/crashes"
    committed=$top/tests/fuzz/corpus/$module
    [ "$module" != redact ] || committed=$top/tests/fuzz/corpus/record_set
    [ -d "$committed" ] || committed=
    if [ "$mode" ]; then
        # Exclude what varies between runs: directory order, compared values (they include addresses) and the
        # thread that monitors RSS (its allocations trigger extra leak checks).
        inputs=$build/$target.inputs
        set -- -seed=1 -runs="$limit" -use_cmp=0 -rss_limit_mb=0 -malloc_limit_mb=2048
        if [ "$committed" ]; then
            find "$committed" -type f | LC_ALL=C sort | paste -sd, | tr -d '\n' >"$inputs"
            set -- "$@" -seed_inputs="@$inputs"
        fi
    else
        set -- -max_total_time="$limit" -rss_limit_mb=2048 "$build/corpus/$module" ${committed:+"$committed"}
    fi
    status=0
    "$build/tests/$target" -timeout=30 -print_final_stats=1 \
        -artifact_prefix="$build/crashes/$target-" "$@" >"$build/$target.log" 2>&1 || status=$?
    runs=$(sed -n 's/^stat::number_of_executed_units: *//p' "$build/$target.log")
    speed=$(sed -n 's/^stat::average_exec_per_sec: *//p' "$build/$target.log")
    if [ $status -eq 0 ]; then
        echo "$target: ok, ${runs:-?} runs, ${speed:-?} runs/s"
    else
        grep -A 12 'ERROR\|runtime error' "$build/$target.log" || tail "$build/$target.log"
        echo "$target: FAILED, ${runs:-?} runs, ${speed:-?} runs/s"
    fi
    return $status
}

if [ "${FUZZ_ONE:-}" ]; then
    fuzz "$FUZZ_ONE"
else
    find "$top/tests/fuzz" -name 'fuzz_*.c' | sort |
        xargs -P "$(nproc)" -I '{}' env FUZZ_ONE='{}' "$0" ${mode:+"$mode"} "$limit" "$build"
fi
