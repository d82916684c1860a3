#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/glibconfig.sh TARGET <glibconfig.h
# Converts GLib's configuration header for Linux on amd64 to that of TARGET.
set -euo pipefail

common='/G_VA_COPY_AS_ARRAY/d'
long_long='s/ long (gu?int64);/ long long \1;/; s/(val##U?L)\)/\1L)/; /G_GU?INT64_(MODIFIER|FORMAT) "/s/"l/"ll/'
windows='
    s/ long (gs?size|gu?intptr);/ long long \1;/; /G_G(S?SIZE|U?INTPTR)_(MODIFIER|FORMAT) /s/"l/"ll/
    /G_M..S?SIZE/s/LONG/INT64/; /POINTER/s/\(g(u?)long\)/(g\1int64)/; /GU?LONG_TO/s/64/32/; /SIZEOF_LONG/s/8/4/
    s/G_OS_UNIX/G_OS_WIN32\n#define G_PLATFORM_WIN32/; s/IMPL_POSIX/IMPL_WIN32/; s/"so"/"dll"/
    s/int GPid/void *GPid/; /G_PID_FORMAT/s/"i"/"p"/; /G_DIR_SEP/s,/,\\\\,; /G_SEARCHPATH_SEP/s/:/;/
    /HAVE_ALLOCA_H|define GLIB_USING_SYSTEM_PRINTF/d'

case $1 in
    windows*) sed -E -e "$common" -e "$long_long" -e "$windows" ;;
    macos*) sed -E -e "$common" -e "$long_long" ;;
    *) sed -E -e "$common" ;;
esac
