#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Regenerates data/ by decoding the captures listed in generate.py with Kafka's Java classes.
# Requires a JDK (17 or later) and Maven, or the jars in $KAFKA_JARS/<release>/.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
jars=${KAFKA_JARS:-${XDG_CACHE_HOME:-$HOME/.cache}/kafka-oracle/jars}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for release in 4.4.0 3.9.2; do
    lib=$jars/$release
    if [ ! -f "$lib/kafka-clients-$release.jar" ]; then
        mvn -q -B -Dstyle.color=never -f "$here/pom.xml" -Dkafka.version="$release" \
            org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies -DoutputDirectory="$lib" >&2
    fi
    mkdir "$work/$release"
    cp "$here/Oracle.java" "$work/$release/"
    # In Kafka 4.4 the record classes are in an internal package.
    if unzip -l "$lib/kafka-clients-$release.jar" | grep -q record/internal/MemoryRecords.class; then
        sed -i 's/common\.record\./common.record.internal./' "$work/$release/Oracle.java"
    fi
    javac -Xlint:cast,deprecation,fallthrough,rawtypes,unchecked -Werror --release 17 -encoding UTF-8 \
        -cp "$lib/*" -d "$work/$release" "$work/$release/Oracle.java"
    PYTHONPATH="$here/../../../.." python3 -m tests.analyzer.report.oracle.generate "$release" \
        java -XX:TieredStopAtLevel=1 -cp "$work/$release:$lib/*" Oracle
done
