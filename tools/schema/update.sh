#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# Regenerates messages/, records/, errors.tsv, removed.tsv and configs.tsv in schema/ from Kafka's jars.
#   tools/schema/update.sh           use the releases in schema/releases.tsv
#   tools/schema/update.sh 4.5.0     add a release, then regenerate
#   tools/schema/update.sh --check   change nothing; fail if the files are out of date
# Requires Python 3, JDK 11 or later, and Maven. Jars are cached in $KAFKA_JARS (default: build/kafka-jars).
set -eu

tools=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$tools/../.." && pwd)
export PYTHONPATH="$root"
schema=$root/schema
jars=${KAFKA_JARS:-$root/build/kafka-jars}
slf4j=1.7.36
export PYTHONDONTWRITEBYTECODE=1

# Downloads group:artifact:version unless it is cached.
fetch() {
    artifact=$(echo "$1" | cut -d: -f2)
    version=$(echo "$1" | cut -d: -f3)
    [ -f "$jars/$artifact-$version.jar" ] && return
    mvn --batch-mode --quiet -Dstyle.color=never dependency:copy "-Dartifact=$1" "-DoutputDirectory=$jars" >&2
}

# jars_of [merged | compared]: prints the jars of those releases (default: all), oldest first.
jars_of() {
    awk -F'\t' -v use="${1:-}" '!/^#/ && (use == "" || $2 == use) { print $1 }' "$work/releases.tsv" | sort -V |
        while read -r version; do echo "$jars/kafka-clients-$version.jar"; done
}

check=no
if [ "${1:-}" = --check ]; then
    check=yes
    shift
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$schema/releases.tsv" "$work"
for version in "$@"; do
    grep -q "^$version	" "$work/releases.tsv" || printf '%s\tmerged\n' "$version" >>"$work/releases.tsv"
done

mkdir -p "$jars"
fetch "org.slf4j:slf4j-api:$slf4j"
awk -F'\t' '!/^#/ { print $1 }' "$work/releases.tsv" | while read -r version; do
    fetch "org.apache.kafka:kafka-clients:$version" </dev/null
done

# The broker jars define the records of internal topics. The broker and Connect jars define most configs.
newest=$(jars_of merged | tail -n 1)
release=$(basename "$newest" .jar)
release=${release#kafka-clients-}
servers=$jars/servers-$release
if [ ! -d "$servers" ]; then
    cat >"$work/pom.xml" <<END
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>schema</groupId><artifactId>schema</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>$release</version>
    </dependency>
    <dependency>
      <groupId>org.apache.kafka</groupId><artifactId>connect-runtime</artifactId><version>$release</version>
    </dependency>
  </dependencies>
</project>
END
    mvn --batch-mode --quiet -Dstyle.color=never -f "$work/pom.xml" dependency:copy-dependencies \
        "-DoutputDirectory=$servers" >&2
fi
# Word splitting of the jar lists is intentional.
# shellcheck disable=SC2046
python3 -m tools.schema.extract --out "$work/messages" --known "$schema/differences.tsv" $(jars_of merged) \
    --check $(jars_of compared) --records-out "$work/records" --servers "$servers" --known-records "$schema/records"
# Kafka warns that no logger is configured, so show stderr only on failure.
if ! java -cp "$newest:$jars/slf4j-api-$slf4j.jar" "$tools/ErrorCodes.java" >"$work/errors.tsv" 2>"$work/java.log"; then
    cat "$work/java.log" >&2
    exit 1
fi
# shellcheck disable=SC2046
python3 -m tools.schema.removed $(jars_of) >"$work/removed.tsv"

# Collect the configs of brokers, Connect and clients, retaining those of earlier releases.
if ! java -cp "$servers/*" "$tools/Configs.java" >"$work/configs" 2>"$work/java.log"; then
    cat "$work/java.log" >&2
    exit 1
fi
{
    grep '^#' "$schema/configs.tsv"
    grep -v '^#' "$schema/configs.tsv" | LC_ALL=C sort -u - "$work/configs"
} >"$work/configs.tsv"

if [ $check = yes ]; then
    diff -r "$work/messages" "$schema/messages"
    diff -r "$work/records" "$schema/records"
    diff "$work/errors.tsv" "$schema/errors.tsv"
    diff "$work/configs.tsv" "$schema/configs.tsv"
    diff "$work/removed.tsv" "$schema/removed.tsv"
    echo "schema/ is up to date"
    exit
fi
rm -rf "$schema/messages" "$schema/records"
cp -R "$work/messages" "$work/records" "$schema"
cp "$work/errors.tsv" "$work/removed.tsv" "$work/configs.tsv" "$work/releases.tsv" "$schema"
# The compiler reports what must be added by hand, such as a filter name or the description of a new error code.
python3 -m tools.schema.compile --schema "$schema" --schema-out "$work/schema_data.c" --display-out "$work/display_data.c" \
    --errors-out "$work/errors_data.c" --removed-out "$work/removed_data.c"
