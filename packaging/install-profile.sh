#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: install-profile.sh SOURCE PROFILE | --remove PROFILE
# Copies the Wireshark profile in the folder SOURCE to the folder PROFILE, or removes it. The copy gets a list of its
# checksums. A profile that does not match such a list is the user's work, and is neither replaced nor removed.
set -eu
umask 022
export LC_ALL=C

profile=$2

# Prints the checksums of the profile's files, except for "recent", which Wireshark rewrites whenever it exits.
checksums() (
    cd "$profile" && find . ! -type d ! -path ./recent ! -path ./.checksums -exec cksum {} + 2>&1 | sort
)

is_unmodified() {
    [ ! -L "$profile" ] && [ -f "$profile/.checksums" ] && [ "$(checksums)" = "$(cat "$profile/.checksums")" ]
}

if is_unmodified; then
    rm -r "$profile"
    [ "$1" != --remove ] || echo "Removed $profile"
elif [ -e "$profile" ] || [ -L "$profile" ]; then
    echo "Kept the profile $profile: it was modified, or installed in another way."
    if [ "$1" = --remove ]; then
        echo "Wireshark will report its filters as invalid if they use the plugin's fields."
    else
        echo "To get the plugin's profile, rename that one and install again."
    fi
    exit
fi

if [ "$1" != --remove ]; then
    mkdir -p "$profile"
    install -m 644 "$1"/* "$profile"
    checksums >"$profile/.checksums"
fi
