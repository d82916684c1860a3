#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks the installed plugins on Linux, macOS or Windows (Git Bash). TSHARK is the path of tshark, if not in PATH.
set -euo pipefail

cd "$(dirname "$0")/.."

# expect TEXT FILE OPTION...: fails unless tshark succeeds and prints TEXT.
expect() {
    local text=$1 output
    shift
    echo "tshark -r $*"
    output=$("${TSHARK:-tshark}" -r "$@")
    if [[ $output != *"$text"* ]]; then
        printf 'Expected "%s" in:\n%s\n' "$text" "$output" >&2
        exit 1
    fi
}

for codec in none gzip snappy lz4 zstd; do
    expect user1@example.com "captures/java-4.4-produce-fetch-$codec.pcapng" -q -z kafka,records,key=key-1
done
expect 'Fetch v18 Response' captures/java-4.4-produce-fetch-gzip.pcapng -V
expect '309 acknowledged records' captures/findings/lost-records.pcap.gz -q -z kafka,findings
expect acked-records-lost captures/findings/lost-records.pcap.gz -2 -T fields -e kafka.finding
expect 19.99 captures/payloads/shop.pcap.gz -o kafka.schema_path:captures/payloads/schemas -O kafka
expect '"valid":true' tests/cases/transactions-in-files/payments-0/00000000000000000000.log -q -z kafka,batches,format=json
echo Passed
