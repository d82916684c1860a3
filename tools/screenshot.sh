#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Takes the screenshots in docs/ by running Wireshark on a virtual X display.
set -euo pipefail

cd "$(dirname "$0")/.."
. scripts/system.sh

all_names=(screenshot errors payloads segments records slow-responses findings graphs)
plugins=build/plugins

usage() {
    cat <<END
Usage: tools/screenshot.sh [--plugins DIR] [NAME]

Retakes docs/NAME.png, or all screenshots: ${all_names[*]}.
Missing packages are installed with apt-get. Layouts are tuned for Wireshark 4.0; inspect the results.

  --plugins DIR   the value of WIRESHARK_PLUGIN_DIR (default: $plugins)
  --help          show this help
END
}

name=
while [ $# -gt 0 ]; do
    case $1 in
        --help | -h) usage && exit ;;
        --plugins)
            [ $# -gt 1 ] || fail "$1 needs a value."
            plugins=$(cd "$OLDPWD" && realpath -m "$2")
            shift
            ;;
        *)
            [ -z "$name" ] || { usage >&2 && exit 2; }
            name=$1
            ;;
    esac
    shift
done

width=1440 height=900 list_height=364 tree_width=820 # pixels
list_scroll=1 tree_scroll=1                          # mouse wheel steps after selecting the frame and the tree line
archive=                                             # tar file that contains $capture
columns=                                             # replaces the profile's columns
schemas=                                             # value of kafka.schema_path
table=                                               # statistics dialog to show instead of the main window

# "open" and "select" are awk patterns for the tree lines to expand and select.
case $name in
    '')
        for name in "${all_names[@]}"; do tools/screenshot.sh --plugins "$plugins" "$name"; done
        exit
        ;;
    screenshot)
        capture=captures/java-4.4-produce-fetch-gzip.pcapng frame=75
        open='^Kafka|Topics [(]|  Topic: |Partitions [(]|  Partition: 0|Records [(]|offsets 0 to 12|Record: offset 1,'
        select='Value: '
        height=1000 list_height=180 tree_scroll=2
        columns='"No.", "%m", "Time", "%t", "Client", "%Cus:kafka.client_id:0:R", "Info", "%i"'
        ;;
    errors)
        capture=captures/java-4.4-fenced-producer.pcapng frame=70
        open='^Kafka|Topics [(]|Topic: |Partition|Error: INVALID'
        select='Error: INVALID_PRODUCER_EPOCH'
        list_scroll=3
        ;;
    payloads)
        capture=captures/payloads/shop.pcap.gz schemas=captures/payloads/schemas frame=30
        open='^Kafka|Topics [(]|Topic: |Partitions [(]|Partition: 0|Records [(]|Record batch|Record: offset 0,|Value: '
        open+='|Schema ID|items [(]|#0'
        select='amount: '
        height=800 list_height=130 tree_scroll=3
        ;;
    segments)
        archive=tests/cases/segments/java-4.4-single.tar.xz
        capture=java-4.4-single/__consumer_offsets-2/00000000000000000000.log frame=9
        open='^Kafka|Records [(]|Record batch|Record: offset 11,|Key: |Value: '
        select='Committed Offset'
        columns='"No.", "%m", "Time", "%t", "Source", "%us", "Info", "%i"'
        ;;
    records)
        capture=captures/payloads/shop.pcap.gz schemas=captures/payloads/schemas table=kafka,records
        height=300
        ;;
    slow-responses)
        capture=captures/raw-4.4-slow-responses.pcapng table=kafka,slow
        width=1150 height=460
        ;;
    findings)
        capture=captures/findings/lost-records.pcap.gz
        height=560
        ;;
    graphs)
        capture=captures/findings/lost-records.pcap.gz
        width=1100 height=640
        ;;
    *) usage >&2 && exit 2 ;;
esac
output=docs/$name.png

check_system
install_packages wireshark tshark xvfb xdotool imagemagick pngquant optipng fonts-dejavu-core
[ -d "$plugins" ] || fail "$plugins not found: build the plugin first (./test.sh) or pass --plugins."

scratch=$(mktemp -d)
processes=()
cleanup() {
    [ ${#processes[@]} -eq 0 ] || kill "${processes[@]}" 2>/dev/null || true
    wait
    rm -rf "$scratch"
}
trap cleanup EXIT

# Use the Kafka profile and a temporary home directory, so that personal settings do not affect the screenshot.
home=$scratch/home
config=$home/.config/wireshark
mkdir -p "$config/profiles"
cp -r profile/Kafka "$config/profiles/"
cat >>"$config/profiles/Kafka/preferences" <<'END'
gui.qt.font_name: DejaVu Sans Mono,10,-1,5,50,0,0,0,0,0
gui.layout_type: 2
gui.layout_content_1: PLIST
gui.layout_content_2: PDETAILS
gui.layout_content_3: PBYTES
END
[ -z "$columns" ] || echo "gui.column.format: $columns" >>"$config/profiles/Kafka/preferences"
cat >>"$config/profiles/Kafka/recent" <<END
gui.geometry_main_upper_pane: $list_height
gui.geometry_main_lower_pane: $tree_width
gui.time_precision: MSEC
END
cat >"$config/recent_common" <<END
gui.geometry_main_x: 0
gui.geometry_main_y: 0
gui.geometry_main_width: $width
gui.geometry_main_height: $height
gui.geometry_main_maximized: FALSE
END

cp -r "$plugins" "$scratch/plugins"
if [ -n "$archive" ]; then tar -xf "$archive" -C "$scratch" "$capture"; else cp --parents "$capture" "$scratch/"; fi
capture=$scratch/$capture
if [ -n "$schemas" ]; then
    cp -r "$schemas" "$scratch/schemas"
    echo "kafka.schema_path: $scratch/schemas" | tee "$config/preferences" >>"$config/profiles/Kafka/preferences"
fi

mkfifo "$scratch/display"
Xvfb -displayfd 3 -screen 0 "${width}x${height}x24" -dpi 96 -nolisten tcp 3>"$scratch/display" 2>"$scratch/xvfb.log" &
processes+=($!)
read -r -t 30 display <"$scratch/display" || fail "Xvfb did not start: $(cat "$scratch/xvfb.log")"
export DISPLAY=:$display

# Clear the environment, which could select a different display, locale or theme.
as_user=(env -i PATH="$PATH" HOME="$home" LC_ALL=C.UTF-8 TZ=UTC DISPLAY="$DISPLAY" WIRESHARK_PLUGIN_DIR="$scratch/plugins")
# For root, Wireshark ignores WIRESHARK_PLUGIN_DIR.
if [ "$(id -u)" = 0 ]; then
    chown -R 65534:65534 "$scratch"
    as_user=(setpriv --reuid=65534 --regid=65534 --clear-groups "${as_user[@]}")
fi

# Prints the keystrokes that expand and select the requested tree lines. Row numbers are computed from tshark -V output,
# counting only lines whose ancestors are all expanded. Right moves down if the line is already expanded, hence Home.
keys() {
    "${as_user[@]}" tshark -2 -r "$capture" -Y "frame.number == $frame" -V 2>"$scratch/tshark.log" |
        open=$open select=$select awk '
            function move(to) {
                for (; at < to; at++) print "Down"
                for (; at > to; at--) print "Up"
            }
            BEGIN { at = 1; print "Home" }
            /^$/ { next }
            {
                match($0, /^ */)
                depth = RLENGTH / 4
                while (opened > depth) opened--
                if (opened < depth) next
                row++
                if (!selected && $0 ~ ENVIRON["select"]) selected = row
                if ($0 ~ ENVIRON["open"]) { move(row); print "Right"; print "Home"; at = 1; opened++ }
            }
            END { if (!selected) exit 1; move(selected) }' || fail "frame $frame has no visible line that matches \"$select\"."
}

# Waits until the screen has been unchanged for two seconds and saves it as picture.png.
settle() {
    local same=0 tries before='' now
    for ((tries = 0; tries < 120 && same < 8; tries++)); do
        sleep 0.25
        import -window root "$scratch/picture.png"
        now=$(convert "$scratch/picture.png" rgb:- | cksum)
        if [ "$now" = "$before" ]; then same=$((same + 1)); else same=0; fi
        before=$now
    done
    [ $same -ge 8 ] || fail "timed out waiting for the screen to stop changing."
}

# Starts Wireshark with the arguments after $1, and sets $window to the window whose title matches $1.
start_wireshark() {
    "${as_user[@]}" wireshark -C Kafka -r "$capture" "${@:2}" >"$scratch/wireshark.log" 2>&1 &
    processes+=($!)
    window=$(timeout 120 xdotool search --sync --onlyvisible --limit 1 --name "$1") ||
        fail "Wireshark did not open the capture: $(cat "$scratch/wireshark.log")"
    settle
}

if [ "$name" = findings ]; then
    start_wireshark 'Kafka Findings' -z kafka,findings
    # Move the window below the packet list, and click its first button.
    xdotool windowmove "$window" 0 $((height - 270)) windowsize "$window" "$width" 270 windowraise "$window"
    settle
    xdotool mousemove $((width / 2 - 100)) $((height - 23)) click 1
elif [ "$name" = graphs ]; then
    start_wireshark "^$(basename "$capture")"
    xdotool windowfocus --sync "$window" key --delay 500 alt+s i
    window=$(timeout 60 xdotool search --sync --onlyvisible --limit 1 --name 'Wireshark.*I/O Graphs') ||
        fail "the I/O graphs did not open."
    xdotool windowmove "$window" 0 0 windowsize "$window" "$width" "$height" windowraise "$window"
elif [ -n "$table" ]; then
    start_wireshark 'Wireshark.*Kafka ' -z "$table"
    xdotool windowmove "$window" 0 0 windowsize "$window" "$width" "$height" windowraise "$window"
else
    keys=$(keys)
    mapfile -t keys <<<"$keys"
    start_wireshark "^$(basename "$capture")" -Y kafka -g "$frame"
    # Scroll the packet list (button 5), click the empty part of the tree to focus it, and send the keys. Long lines
    # scroll the tree to the right, so scroll back (button 6).
    xdotool windowfocus --sync "$window" \
        mousemove $((tree_width / 2)) $((list_height / 2 + 80)) click --repeat "$list_scroll" 5 \
        mousemove $((tree_width / 2)) $((height - 60)) click 1 \
        key --delay 50 "${keys[@]}" \
        click --repeat "$tree_scroll" 5 \
        click --repeat 50 --delay 20 6
fi
# Park the pointer where it highlights nothing.
xdotool mousemove "$width" "$height"
settle

pngquant --force --output "$scratch/small.png" 256 "$scratch/picture.png"
optipng -quiet -strip all "$scratch/small.png"
cat "$scratch/small.png" >"$output"
announce "$output: $(stat -c %s "$output") bytes"
