# SPDX-License-Identifier: GPL-2.0-or-later
name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash

jobs:
  actionlint:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
      - run: go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:bookworm
      options: --init --privileged # the chroots mount /proc and /dev
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
      # The sanitizers of GCC 12 and Clang 14 crash with more address randomization than this.
      - run: echo 28 >/proc/sys/vm/mmap_rnd_bits
      - run: .ci/run

  ubuntu:
    name: Ubuntu 24.04, Wireshark 4.2
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
      - run: ./install.sh
      - run: tshark --version | grep '^TShark (Wireshark) 4\.2\.'
      - run: .github/smoke-test.sh
      - run: kafka-pcap findings captures/findings/lost-records.pcap.gz
      - run: ./test.sh

  archives:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:bookworm
      options: --init --privileged
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$PWD"
      - run: scripts/release.sh
      - run: scripts/check-release.sh symbols install
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          if-no-files-found: error

  smoke-test:
    name: ${{ matrix.target }}, official Wireshark ${{ matrix.series }}
    needs: archives
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: windows-x64, series: "4.4", runner: windows-2025, file: Wireshark-4.4.12-x64.exe }
          - { target: windows-x64, series: "4.6", runner: windows-2025, file: Wireshark-4.6.9-x64.exe }
          - { target: macos-arm64, series: "4.4", runner: macos-15, file: Wireshark%204.4.12%20Arm%2064.dmg }
          - { target: macos-arm64, series: "4.6", runner: macos-15, file: Wireshark%204.6.9.dmg }
          - { target: macos-x86_64, series: "4.4", runner: macos-15-intel, file: Wireshark%204.4.12%20Intel%2064.dmg }
          - { target: macos-x86_64, series: "4.6", runner: macos-15-intel, file: Wireshark%204.6.9.dmg }
    env:
      BUILD: wireshark${{ matrix.series }}-${{ matrix.target }}
      FILE: ${{ matrix.file }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v7
        with:
          name: dist
          path: dist

      - name: Install Wireshark and the plugin (Windows)
        if: runner.os == 'Windows'
        shell: pwsh
        run: |
          Invoke-WebRequest "https://www.wireshark.org/download/win64/all-versions/$env:FILE" -OutFile setup.exe -MaximumRetryCount 3
          Start-Process ./setup.exe -ArgumentList /S -Wait
          Add-Content $env:GITHUB_ENV 'TSHARK=C:/Program Files/Wireshark/tshark.exe'
          Expand-Archive (Get-Item "dist/*-${env:BUILD}.zip").FullName -DestinationPath .
          & (Get-Item wireshark-kafka-*/install.cmd).FullName

      - name: Install Wireshark and the plugin (macOS)
        if: runner.os == 'macOS'
        run: |
          curl --fail --location --retry 3 --output wireshark.dmg "https://www.wireshark.org/download/osx/all-versions/$FILE"
          hdiutil attach -nobrowse -mountpoint "$RUNNER_TEMP/image" wireshark.dmg
          ditto "$RUNNER_TEMP/image/Wireshark.app" /Applications/Wireshark.app
          echo TSHARK=/Applications/Wireshark.app/Contents/MacOS/tshark >>"$GITHUB_ENV"
          tar -xf dist/*-"$BUILD".*
          sh wireshark-kafka-*/install.sh

      - run: .github/smoke-test.sh
