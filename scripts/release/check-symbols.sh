#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Inspects the plugins in every archive in dist/. Each must have the right format, export exactly Wireshark's entry
# points, and need nothing but the operating system and what Debian's Wireshark of that series and GLib export.
set -euo pipefail
shopt -s nullglob
export LC_ALL=C

cd "$(dirname "$0")/../.."
. scripts/system.sh
. scripts/release/debian.sh

ENTRY_POINTS='plugin_describe plugin_register plugin_version plugin_want_major plugin_want_minor'
NEWEST_GLIBC=2.28
declare -A FORMATS=(
    [windows-x64]=COFF-x86-64 [macos-arm64]='Mach-O arm64' [macos-x86_64]='Mach-O 64-bit x86-64'
    [linux-amd64]=elf64-x86-64 [linux-arm64]=elf64-littleaarch64)
declare -A ALLOWED_LIBRARIES=(
    [windows]='(api-ms-win-crt-.*|kernel32|advapi32|libwireshark|libwiretap|libwsutil|glib-2\.0-0)\.dll'
    [macos]='/usr/lib/libSystem\.B\.dylib'
    [linux]='(libc|libm|libdl|libpthread|ld-linux-.*)\.so\.[0-9]')

# The inspect_ functions take a file. They set $exports, $libraries and $imports to one name per line, where $imports
# omits the symbols that are bound to a library of the operating system.
inspect_linux() {
    local glibc
    exports=$(llvm-nm --dynamic --defined-only --just-symbol-name "$1")
    libraries=$(llvm-objdump --private-headers "$1" | awk '$1 == "NEEDED" { print $2 }')
    imports=$(llvm-nm --dynamic "$1" | awk '$1 == "U" && !/@GLIBC_/ { print $2 }')
    glibc=$(llvm-nm --dynamic "$1" | sed -n 's/.*@GLIBC_//p' | sort --version-sort | tail -n 1)
    dpkg --compare-versions "$glibc" le $NEWEST_GLIBC || reject "needs glibc" "$glibc"
    # glibc 2.41 and later refuse to load a library that needs an executable stack.
    [[ $(llvm-readelf --segments "$1" | grep GNU_STACK) = *' RW  '* ]] || reject "has the wrong flags in" GNU_STACK
}

inspect_macos() {
    # The linker adds two symbols of its own.
    exports=$(llvm-objdump --macho --exports-trie "$1" |
        awk '/^0x/ && $2 != "__mh_dylib_header" && $2 != "___dso_handle" { print substr($2, 2) }')
    libraries=$(llvm-objdump --macho --private-headers "$1" |
        awk '$1 == "cmd" { command = $2 } $1 == "name" && command !~ /ID_DYLIB|DYLINKER/ { print $2 }')
    imports=$(llvm-nm -m --undefined-only "$1" | sed '/(from libSystem)/d; s/.* external _\([^ ]*\).*/\1/')
    [[ $target != *arm64 || $(llvm-objdump --macho --private-headers "$1") = *LC_CODE_SIGNATURE* ]] ||
        reject lacks "the code signature that arm64 requires"
}

inspect_windows() {
    exports=$(llvm-readobj --coff-exports "$1" | awk '$1 == "Name:" && $2 { print $2 }')
    libraries=$(llvm-readobj --coff-imports "$1" | awk '$1 == "Name:" { print tolower($2) }')
    # Debian's GLib has no g_win32_ functions. The wine check covers them.
    imports=$(llvm-readobj --coff-imports "$1" |
        awk '$1 == "Name:" { dll = $2 } $1 == "Symbol:" && dll ~ /^g?lib/ && $2 !~ /^g_win32_/ { print $2 }')
}

# reject PROBLEM LINES: reports a problem with the current plugin, unless LINES is empty.
reject() {
    [ -n "$2" ] || return 0
    echo "$archive: ${plugin##*/} $1 ${2//$'\n'/ }" >&2
    status=1
}

# check_plugin NAME LIBRARY...: checks an extracted plugin that may use GLib and the given Wireshark libraries.
check_plugin() {
    local lib=usr/lib/x86_64-linux-gnu system=${target%-*} suffix=so available
    [ "$system" != windows ] || suffix=dll
    plugin=$extracted/$name/plugins/$series/$1.$suffix
    available=$(cd "$KAFKA_RELEASE_DIR/wireshark-$series/$lib" &&
        llvm-nm --dynamic --defined-only --just-symbol-name "${@:2}" "$KAFKA_RELEASE_DIR/glib/$lib/libglib-2.0.so.0")
    reject "has the format" "$(llvm-readobj "$plugin" | sed -n 's/^Format: //p' | grep -vxF "${FORMATS[$target]}")"
    "inspect_$system" "$plugin"
    [ "$(sort <<<"$exports" | xargs)" = "$ENTRY_POINTS" ] || reject exports "${exports:-nothing}"
    reject "depends on" "$(grep -vxE "${ALLOWED_LIBRARIES[$system]}" <<<"$libraries")"
    [ -n "$imports" ] || reject imports nothing
    reject "has unresolved imports:" "$(comm -23 <(sort -u <<<"$imports") <(sort -u <<<"$available"))"
    echo "$name: checked ${plugin##*/} ($(wc -l <<<"$imports") imports)"
}

archives=(dist/*.zip dist/*.tar.gz)
[ ${#archives[@]} -gt 0 ] || fail "dist/ has no archives. Run scripts/release.sh first."
install_packages llvm unzip
extracted=$(mktemp -d)
trap 'rm -rf "$extracted"' EXIT
status=0
for archive in "${archives[@]}"; do
    [[ $archive =~ ^dist/(.*-wireshark([0-9.]+)-([^.]+))\. ]] || fail "unexpected file $archive"
    name=${BASH_REMATCH[1]} series=${BASH_REMATCH[2]} target=${BASH_REMATCH[3]}
    case $archive in
        *.zip) unzip -q "$archive" -d "$extracted" ;;
        *) tar --extract --file "$archive" --directory "$extracted" ;;
    esac
    check_plugin epan/kafka lib{wireshark,wiretap,wsutil}.so
    # capinfos and editcap load this plugin without libwireshark.
    check_plugin wiretap/kafka_segment lib{wiretap,wsutil}.so
done
[ "$status" = 0 ] || fail "see the problems above."
