# Runs the README's commands on Windows, macOS and arm64, and builds the image with Docker (CONTRIBUTING.md).
name: Platforms

on:
  push:
    branches: ['**']
  pull_request:
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: platforms-${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}

jobs:
  first-command:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: windows-2025, barnabas: bin/windows/barnabas.bat }
          - { os: macos-15, barnabas: bin/barnabas }
          - { os: ubuntu-24.04-arm, barnabas: bin/barnabas }
    name: first command on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - run: tests/move-a-record.sh --start ${{ matrix.barnabas }}
        shell: bash

  # These tests have not passed on those systems yet, so they only report. The last row imitates macOS on Linux.
  first-tier:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: windows-2025, test: dotnet test -p:Optimize=true }
          - { os: macos-15, test: ./test.sh --sdk }
          - { os: ubuntu-24.04-arm, test: ./test.sh --sdk }
          - { os: ubuntu-24.04, test: BARNABAS_PORTABLE=1 ./test.sh }
    name: first tier on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    continue-on-error: true
    timeout-minutes: 60
    env:
      BARNABAS_STRICT: 1
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - run: ${{ matrix.test }}

  # A release builds its image with buildah, which the storm tests.
  image:
    runs-on: ubuntu-24.04
    continue-on-error: ${{ github.ref_type == 'tag' }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: docker build --tag barnabas .
      - run: docker run --detach --name barnabas barnabas
      - run: tests/move-a-record.sh docker exec --interactive barnabas bin/barnabas
      - if: failure()
        run: docker logs barnabas
