#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Compiles build/run/tshark.exe with MinGW. check-wine.sh runs this in a chroot, where /mnt contains wireshark/ (the
# sources, which are modified), conda/ (GLib, PCRE2 and the C runtime) and include/.
# shellcheck disable=SC2016  # CMake expands the single-quoted text
set -euo pipefail

# Only what the sample captures and the plugin use: all dissectors would take four times as long to compile.
DISSECTORS='frame|data|eth|ethertype|sll|null|raw|vlan|arp|gre|ip|ipv6|tcp|udp|sctp|exported_pdu|proxy|tls|tls-utils'
DISSECTORS+='|http|media|text-media|json|ber|gssapi|spnego|kerberos|kafka'
TAPS='credentials|expert|exportobject|follow|funnel|rtd|simple_stattable|srt|stats_tree|iousers|endpoints|flow'

. scripts/system.sh
cd /mnt
source=$PWD/wireshark
conda=$PWD/conda/Library
include=$PWD/include
mingw=/usr/x86_64-w64-mingw32
# This variant of MinGW uses the same C runtime as the official builds.
tools=x86_64-w64-mingw32ucrt

patch_sources() (
    cd "$source"
    # Wireshark 4.0 does not support cross-compiling. The last expression skips the slow tests of compiler flags.
    sed -i 's,$<TARGET_FILE:lemon>,${CMAKE_BINARY_DIR}/lemon,; /^ *lemon$/d' cmake/modules/UseLemon.cmake
    sed -i 's,^#include "config.h",&\n#include <wsutil/feature_list.h>,' capture/capture-wpcap.c
    sed -i -E '/^install\(EXPORT/,/\)/d; /set\(WIN_.*_LIBRARY/s/\.lib//; /find_package\( ?(MSVC_REDIST|PowerShell)/d
        s/^(\s*foreach\(THIS_FLAG) .*/\1)/' CMakeLists.txt

    # Select the dissectors and taps.
    sed -i '/dissectors-corba/d' epan/CMakeLists.txt
    sed -i '/^source_group(dissectors FILES/c\
        list(FILTER DISSECTOR_FILES INCLUDE REGEX "packet-(${KEPT_DISSECTORS})[.]c")\
        set(CORBA_IDL_DISSECTOR_SRC)\
        set(DISSECTOR_SUPPORT_SRC)' epan/dissectors/CMakeLists.txt
    sed -i '/^register_tap_files(tshark/i list(FILTER TSHARK_TAP_SRC INCLUDE REGEX "tap-(${KEPT_TAPS})[.]c")' \
        CMakeLists.txt

    # Tolerate the absence of the tables and lists that the omitted dissectors would create.
    sed -i '/fprintf(stderr, "\(OOPS\|Protocol being\)/s/fprintf/if (0) &/' epan/{packet,capture_dissectors}.c
    sed -i '/ws_warning("Deprecated ports pref check/s/ws_warning/if (0) &/' epan/prefs.c
    sed -i 's/i < postdissectors->len/postdissectors \&\& &/' epan/packet.c
    sed -i 's/g_hash_table_foreach_remove(prefixes/if (prefixes) &/' epan/proto.c
    sed -i 's/if *(!tree->root)/if (!tree || !tree->root)/' wsutil/wmem/wmem_tree.c
)

configure_wireshark() {
    local options name
    cp $mingw/include/{gcrypt,gpg-error,zlib,zconf}.h "$include"
    for name in VersionHelpers Ws2tcpip; do
        echo "#include <${name,,}.h>" >"$include/$name.h"
    done
    gcc -std=gnu11 -w -o lemon "$source/tools/lemon/lemon.c"
    mapfile -t options < <(grep -oP 'option\(\K(BUILD|ENABLE)_\w+' "$source/CMakeOptions.txt" |
        grep -vE '_(tshark|PLUGINS|ZLIB)$' | sed 's/.*/-D&=OFF/')
    MSYSTEM=MINGW64 PKG_CONFIG_LIBDIR=/nonexistent cmake -G Ninja -Wno-dev --log-level=WARNING "$source" \
        "${options[@]}" -DKEPT_DISSECTORS="$DISSECTORS" -DKEPT_TAPS="$TAPS" \
        -DCMAKE_SYSTEM_NAME=Windows -DCMAKE_SYSTEM_PROCESSOR=x86_64 -DCMAKE_BUILD_TYPE=None \
        -DCMAKE_C_COMPILER=$tools-gcc -DCMAKE_CXX_COMPILER=$tools-g++ -DCMAKE_RC_COMPILER=$tools-windres \
        -DCMAKE_C_FLAGS="-O0 -w -fpermissive -pipe -DCARES_STATICLIB -isystem $include" \
        -DCMAKE_PREFIX_PATH="$conda" -DHAVE_C99_VSNPRINTF_EXITCODE=0 \
        -D{GLIB2_MAIN,GMODULE2,GTHREAD2}_INCLUDE_DIR="$conda/include/glib-2.0" \
        -D{GLIB2_INTERNAL,GCRYPT,CARES,ZLIB}_INCLUDE_DIR="$include" \
        -DGLIB2_LIBRARY="$conda/lib/glib-2.0.lib" -DGMODULE2_LIBRARY="$conda/lib/gmodule-2.0.lib" \
        -DGTHREAD2_LIBRARY="$conda/lib/gthread-2.0.lib" \
        -DPCRE2_INCLUDE_DIR="$conda/include" -DPCRE2_LIBRARY="$conda/lib/pcre2-8.lib" \
        -DGCRYPT_LIBRARY=$mingw/lib/libgcrypt.dll.a -DGCRYPT_ERROR_LIBRARY=$mingw/lib/libgpg-error.dll.a \
        -DZLIB_LIBRARY=$mingw/lib/libz.dll.a -DCARES_LIBRARY="$PWD/libomitted.a"
}

# Defines each function named on standard input to return zero.
define_omitted() {
    sed 's/.*/void *&() { return 0; }/' | $tools-gcc -c -xc - -o omitted.o
    $tools-ar rcs libomitted.a omitted.o
}

install_packages gcc libc6-dev cmake ninja-build python3 flex g++-mingw-w64-ucrt64 lib{gcrypt,gpg-error,z}-mingw-w64-dev
patch_sources
mkdir build
cd build
define_omitted </dev/null
configure_wireshark
# The first link fails and lists the functions that belong to c-ares (name resolution) and the omitted dissectors.
ninja -k0 tshark >ninja.log || true
sed -n 's/.*undefined reference to `\(\w*\).*/\1/p' ninja.log | sort -u | define_omitted
ninja --quiet tshark
cp "$conda"/bin/{g{lib,module,thread}-2.0-0,intl-8,iconv,charset,pcre2-8,vcruntime140,ucrtbase}.dll \
    $mingw/bin/libg{crypt-20,pg-error-0}.dll $mingw/lib/zlib1.dll ${mingw}ucrt/lib/libwinpthread-1.dll run
