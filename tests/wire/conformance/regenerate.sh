#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Generates the conformance corpus. Usage: regenerate.sh [SEED [DIRECTORY]]
#
# Without arguments, reproduces the committed corpus byte for byte. A different seed requires a different directory.
# Requires JDK 17 or later, and either Maven or the jars in $KAFKA_JARS/<release>/.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
committed_seed=20260
seed=${1:-$committed_seed}
directory=${2:-$here/corpus}
jars=${KAFKA_JARS:-${XDG_CACHE_HOME:-$HOME/.cache}/kafka-conformance/jars}
# Newest first: each release generates only the versions that no newer release encodes identically.
releases="4.4.0 4.0.0 3.9.2"

if [ "$seed" != "$committed_seed" ] && [ "$directory" = "$here/corpus" ]; then
    echo "regenerate.sh: the committed corpus has seed $committed_seed; specify another directory for seed $seed" >&2
    exit 2
fi
command -v javac >/dev/null || { echo "regenerate.sh: javac not found (JDK 17 or later is required)" >&2; exit 2; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$directory"
rm -f "$directory"/*.pcap.gz "$directory"/*.jsonl.gz

newer=
records=-Precords
for release in $releases; do
    lib=$jars/$release
    if [ ! -f "$lib/kafka-clients-$release.jar" ] ||
        { [ -n "$records" ] && [ ! -f "$lib/kafka-metadata-$release.jar" ]; }; then
        command -v mvn >/dev/null || { echo "regenerate.sh: mvn (Maven) is required to populate $lib" >&2; exit 2; }
        mvn -q -B -Dstyle.color=never -f "$here/generator/pom.xml" -Dkafka.version="$release" $records \
            org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies \
            -DoutputDirectory="$lib"
    fi
    # The message classes differ between releases, so compile the generator against each one.
    mkdir "$work/$release"
    javac -Xlint:cast,deprecation,fallthrough,rawtypes,unchecked -Werror --release 17 -encoding UTF-8 \
        -cp "$lib/*" -d "$work/$release" "$here"/generator/src/conformance/*.java
    # shellcheck disable=SC2086
    java -cp "$work/$release:$lib/*" conformance.Main "$release" "$seed" "$directory" $newer
    if [ -n "$records" ]; then
        # The newest release covers every record version that brokers still read.
        java -cp "$work/$release:$lib/*" conformance.Records "$release" "$seed" "$directory" \
            __cluster_metadata "$lib/kafka-metadata-$release.jar" \
            __consumer_offsets "$lib/kafka-group-coordinator-$release.jar" \
            __remote_log_metadata "$lib/kafka-storage-$release.jar" \
            __share_group_state "$lib/kafka-share-coordinator-$release.jar" \
            __transaction_state "$lib/kafka-transaction-coordinator-$release.jar"
    fi
    records=
    newer="$newer $lib/kafka-clients-$release.jar"
done
