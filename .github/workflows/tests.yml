# On Debian, runs the first tier on every push, --all on main, and the parts of the storm every night (CONTRIBUTING.md).
name: Tests

on:
  push:
    branches: ['**']
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
    inputs:
      tier:
        description: What to run
        type: choice
        options: [quick, all, storm, native]
        default: storm
  workflow_call:
    inputs:
      tier:
        type: string
        required: true

permissions:
  contents: read

# A push replaces the run of the previous one, but not a storm.
concurrency:
  group: tests-${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}-${{ inputs.tier }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}

env:
  BARNABAS_STRICT: 1
  TIER: >-
    ${{ inputs.tier
    || (github.event_name == 'schedule' && 'storm')
    || (github.ref == 'refs/heads/main' && 'all')
    || 'quick' }}

jobs:
  # The storm has a job for each of its parts. Any other tier has one job.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          source tests/runner/storm.sh
          parts=$TIER
          if [ "$TIER" = storm ]; then parts=$(storm_parts); fi
          echo "parts=$(jq --raw-input --null-input --compact-output '[inputs]' <<<"$parts")" >>"$GITHUB_OUTPUT"

  test:
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.plan.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # test.sh installs Debian's packages. Some tests need root, to cut the network or to fill a disk.
    container:
      image: debian:12
      options: --privileged --init --shm-size 6g
    env:
      PART: ${{ matrix.part }}
      KAFKA_VERSIONS: 4.4.0 4.3.0 3.9.2
      BARNABAS_REFERENCE: /opt/kafka
    defaults:
      run:
        shell: bash
    steps:
      - name: Install what the checkout and the SDK need
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 libssl3 procps python3 unzip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          # With the commits of the earlier releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/cache@v6
        id: kafka
        if: env.TIER != 'quick'
        with:
          path: ${{ env.BARNABAS_REFERENCE }}
          key: kafka-${{ env.KAFKA_VERSIONS }}
      - uses: actions/cache@v6
        if: env.TIER != 'quick'
        with:
          path: ~/.cache/barnabas-tests
          # A cache cannot be changed, and the parts build different releases.
          key: releases-${{ matrix.part }}-${{ hashFiles('docs/reference/releases.md') }}
      - name: Download Apache Kafka
        if: env.TIER != 'quick' && steps.kafka.outputs.cache-hit != 'true'
        run: |
          mkdir -p "$BARNABAS_REFERENCE"
          for version in $KAFKA_VERSIONS; do
            curl --fail --silent --show-error --location --retry 5 --output /tmp/kafka.tgz \
              "https://archive.apache.org/dist/kafka/$version/kafka_2.13-$version.tgz"
            tar -xzf /tmp/kafka.tgz -C "$BARNABAS_REFERENCE"
          done
      # For Helm, Node.js and the servers of Kubernetes.
      - uses: mamba-org/setup-micromamba@v3
        if: env.TIER != 'quick'
        with:
          init-shell: none
      - name: Test
        run: |
          case $TIER in
            quick) ./test.sh --sdk ;;
            all) .ci/run ;;
            storm) .ci/run --storm="$PART" ;;
            native) apt-get install --yes gcc && tests/native.sh --install ;;
          esac
      # Also after a success, because the logs are the only record of a flaky test.
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: test-results-${{ matrix.part }}
          path: artifacts/test-results
