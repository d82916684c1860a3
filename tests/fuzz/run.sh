#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Runs each fuzz target for a fixed time, and fuzz_plugin for ten times as long: run.sh [SECONDS [BUILD_DIR]]
# Reproducible mode, with a fixed seed and run count and only the committed seeds: run.sh --runs COUNT [BUILD_DIR]
# Adds files to the seeds of fuzz_NAME in seeds/NAME.tar.gz, replacing those of the same name: run.sh --add NAME FILE...
#
# Without BUILD_DIR, configures and builds build-fuzz first. Fuzzing never modifies the seeds: they are extracted to
# BUILD_DIR/seeds, new inputs go to BUILD_DIR/corpus, and crashes to BUILD_DIR/crashes. Exits with a nonzero status if
# any target fails.
set -eu
export ASAN_OPTIONS=detect_stack_use_after_return=1${ASAN_OPTIONS:+:$ASAN_OPTIONS}

top=$(cd "$(dirname "$0")/../.." && pwd)
archives=$top/tests/fuzz/seeds

if [ "${1:-}" = --add ]; then
    if [ $# -lt 3 ] || [ ! -f "$top/tests/fuzz/fuzz_$2.c" ]; then
        echo "usage: run.sh --add NAME FILE..., where fuzz_NAME.c is a fuzz target" >&2
        exit 2
    fi
    archive=$archives/$2.tar.gz
    shift 2
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    mkdir "$work/seeds"
    [ ! -f "$archive" ] || tar -xzf "$archive" -C "$work/seeds"
    cp -- "$@" "$work/seeds"
    # The same files always give the same archive.
    tar -cf "$work/seeds.tar" -C "$work/seeds" --format=ustar --sort=name --mtime=@0 \
        --owner=0 --group=0 --numeric-owner --mode=a=rX,u+w .
    gzip -9n <"$work/seeds.tar" >"$archive"
    exit
fi

mode=
if [ "${1:-}" = --runs ]; then
    mode=$1
    shift
    : "${1:?--runs needs a count}"
fi
limit=${1:-10}
build=${2:-$top/build-fuzz}

if [ $# -lt 2 ]; then
    cmake -S "$top" -B "$build" -G Ninja -DCMAKE_C_COMPILER=clang -DCMAKE_BUILD_TYPE=RelWithDebInfo -DKAFKA_FUZZ=ON >/dev/null
    cmake --build "$build"
fi

# Runs one target. xargs invokes this script once per target, with FUZZ_ONE set to its source file.
fuzz() {
    target=$(basename "$1" .c)
    module=${target#fuzz_}
    seeds=$build/seeds/$module
    if [ "$module" = plugin ] && [ ! -x "$build/tests/$target" ]; then
        echo "$target: skipped, because it needs Wireshark 4.0"
        [ "${KAFKA_STRICT:-}" != 1 ]
        return
    fi
    rm -rf "$seeds"
    mkdir -p "$seeds" "$build/corpus/$module" "$build/crashes"
    [ ! -f "$archives/$module.tar.gz" ] || tar -xzmf "$archives/$module.tar.gz" --no-same-owner -C "$seeds"
    if [ "$mode" ]; then
        # Exclude what varies between runs: directory order, compared values (they include addresses) and the
        # thread that monitors RSS (its allocations trigger extra leak checks).
        inputs=$build/$target.inputs
        set -- -seed=1 -runs="$limit" -use_cmp=0 -rss_limit_mb=0 -malloc_limit_mb=2048
        find "$seeds" -type f | LC_ALL=C sort | paste -sd, | tr -d '\n' >"$inputs"
        [ ! -s "$inputs" ] || set -- "$@" -seed_inputs="@$inputs"
    else
        [ "$module" != plugin ] || limit=$((limit * 10))
        set -- -max_total_time="$limit" -rss_limit_mb=2048 "$build/corpus/$module" "$seeds"
    fi
    if [ "$module" = plugin ]; then
        # A run takes about 10 ms, so keep few inputs, and discard the tables. The reproducible mode only replays the
        # seeds, because Wireshark's hash tables make the coverage vary.
        set -- "$@" -max_len=2000 -entropic=0 -use_counters=0 -mutate_depth=1 -malloc_limit_mb=256 -close_fd_mask=3
        [ ! "$mode" ] || set -- "$@" -runs=0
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
