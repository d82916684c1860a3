#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/build.sh TARGET SERIES
# Cross-compiles both plugins, with their libraries linked statically, into
# $KAFKA_RELEASE_DIR/TARGET-SERIES/plugins/SERIES/. TARGET names a file in cmake/toolchains/; SERIES is 4.0, 4.4 or 4.6.
# Downloads and builds are cached in $KAFKA_RELEASE_DIR (default: build-release). Delete it to get newer libraries.
set -euo pipefail

cd "$(dirname "$0")/../.."
. scripts/system.sh
. scripts/release/debian.sh

[ $# = 2 ] || fail "usage: scripts/release/build.sh TARGET SERIES"
target=$1
series=$2
suite=$(suite_of "$series")
toolchain=$PWD/cmake/toolchains/$target.cmake
[ -f "$toolchain" ] || fail "unknown target $target: see cmake/toolchains/."

build_dir=$KAFKA_RELEASE_DIR/$target-$series
third_party=$KAFKA_RELEASE_DIR/libraries/$target
wireshark=$KAFKA_RELEASE_DIR/wireshark-$series
glib=$KAFKA_RELEASE_DIR/glib
lib=usr/lib/x86_64-linux-gnu
cmake_options=(--log-level=WARNING --no-warn-unused-cli --toolchain "$toolchain" -DCMAKE_BUILD_TYPE=Release)

download() {
    local name
    install_packages cmake ninja-build nasm binutils xz-utils python3-pip debian-archive-keyring
    cached zig-$ZIG_VERSION /usr/bin/python3 -m pip install --quiet --target . "ziglang==$ZIG_VERSION"
    cached "wireshark-$series" unpack_packages "$suite" '~n"^lib(wireshark|wiretap|wsutil)([0-9]+|-dev)$"'
    grep -q "VERSION_MINOR ${series#*.}$" "$wireshark/usr/include/wireshark/ws_version.h" ||
        fail "Debian $suite no longer has Wireshark $series."
    # Macros in newer GLib headers call functions that an older GLib lacks.
    cached glib unpack_packages bookworm libglib2.0-dev libglib2.0-0
    for name in c-ares jansson libzstd lz4 snappy xxhash zlib; do
        cached sources/$name unpack_source trixie $name
    done
    cached sources/libisal download_isal
}

# The ISA-L of bookworm does not support macOS on arm64. Before 2.32, the arm64 decoder loads 64 bits for a 32-bit flag,
# and can take any deflate block for the last one (https://github.com/intel/isa-l/issues/316).
download_isal() {
    unpack_source trixie libisal
    sed -i 's/\(bfinal,\t\t22,\)x/\1w/; s/w_bfinal/bfinal/' igzip/aarch64/igzip_decode_huffman_code_block_aarch64.S
}

# update FILE: writes standard input to FILE, unless that would only trigger a rebuild.
update() {
    cat >"$1.new"
    if cmp -s "$1.new" "$1"; then rm "$1.new"; else mv "$1.new" "$1"; fi
}

# All series share a target's libraries.
build_libraries() (
    exec 9>"$KAFKA_RELEASE_DIR/locks/libraries-$target"
    flock 9
    cd scripts/release/libraries
    configure "$third_party" "${cmake_options[@]}" -DSOURCES="$KAFKA_RELEASE_DIR/sources"
    build "$third_party"
    ../glibconfig.sh "$target" <"$glib/$lib/glib-2.0/include/glibconfig.h" | update "$third_party/include/glibconfig.h"
)

# import_library NAME FILE [FUNCTION...]: creates the import library of NAME.dll, which is assumed to export the same
# symbols as Debian's shared library FILE, plus each FUNCTION.
import_library() {
    local base=$build_dir/imports/$1
    mkdir -p "$build_dir/imports"
    {
        printf '%s\n' "LIBRARY \"$1.dll\"" EXPORTS "${@:3}"
        nm --dynamic --defined-only "$2" | awk '{ print $3, ($2 == "T" ? "" : "DATA") }'
    } | update "$base.def"
    [ "$base.lib" -nt "$base.def" ] || zig dlltool -m i386:x86-64 -d "$base.def" -l "$base.lib"
}

download
announce "Building for $target and Wireshark $series"
build_libraries
if [[ $target = windows-* ]]; then
    for name in libwireshark libwiretap libwsutil; do
        import_library $name "$wireshark/$lib/$name.so"
    done
    import_library glib-2.0-0 "$glib/$lib/libglib-2.0.so.0" g_win32_get_command_line
fi
configure "$build_dir" "${cmake_options[@]}" -DKAFKA_TESTS=OFF \
    -DKAFKA_WIRESHARK_ROOT="$wireshark" -DKAFKA_GLIB_ROOT="$glib" -DKAFKA_THIRD_PARTY_DIR="$third_party"
build "$build_dir"
