#!/usr/bin/env bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Usage: scripts/release/bundle-docs.sh DIR
# Puts the guides into DIR, with the files that they link to and the captures of their examples.
set -euo pipefail

cd "$(dirname "$0")/../.."

mkdir -p "$1"
cp -r --parents -t "$1" docs README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE \
    bench/README.md tools/schema/README.md captures/MANIFEST.tsv schema/{configs,privacy}.tsv
grep -ohP '(?<=\]\(\.\./)plugin/[^)]+' docs/*.md | sort -u | xargs cp --parents -t "$1"
grep -ohP '(?<!view/)captures/[[:alnum:]][[:alnum:]._/-]*' README.md docs/*.md | sort -u | xargs cp -r --parents -t "$1"
