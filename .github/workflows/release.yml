# A tag publishes the release that version.txt names (CONTRIBUTING.md). Started by hand on a branch, it only builds and tests.
name: Release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

concurrency: release

env:
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  # Native code is compiled on the system that it is for.
  native:
    strategy:
      matrix:
        include:
          - { os: windows-2025, rid: win-x64, unpack: unzip -q }
          - { os: macos-15, rid: osx-arm64, unpack: tar -xzf }
          - { os: ubuntu-24.04-arm, rid: linux-arm64, unpack: tar -xzf }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    env:
      IsBarnabasRelease: true
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - if: runner.os == 'Windows'
        run: choco install zip --yes
      - run: packaging/archive.sh --native ${{ matrix.rid }}
      - run: |
          ${{ matrix.unpack }} artifacts/archives/*
          tests/move-a-record.sh --start ./barnabas-*-native/libs/barnabas*
      - uses: actions/upload-artifact@v4
        with:
          name: native-${{ matrix.rid }}
          path: artifacts/archives
          if-no-files-found: error

  build:
    needs: native
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      # With BARNABAS_ARCHIVES, the tests under Wine and QEMU need no --storm.
      - name: Install Wine and QEMU
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends wine wine64 zip qemu-user-static libstdc++6-arm64-cross
      - uses: actions/download-artifact@v4
        with:
          pattern: native-*
          merge-multiple: true
          path: artifacts/native
      - run: packaging/release.sh "ghcr.io/$GITHUB_REPOSITORY_OWNER"
      - name: Test
        run: |
          ./test.sh --sdk
          BARNABAS_ARCHIVES=artifacts/release/archives ./test.sh --all Platforms Packages
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error

  native-tests:
    uses: ./.github/workflows/tests.yml
    with:
      tier: native

  storm:
    uses: ./.github/workflows/tests.yml
    with:
      tier: storm

  publish:
    needs: [build, native-tests, storm]
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - uses: actions/download-artifact@v4
        with:
          name: release
          path: artifacts/release
      # Helm and skopeo read Docker's logins.
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - run: packaging/push.sh https://api.nuget.org/v3/index.json
        env:
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
      - run: gh release create "$GITHUB_REF_NAME" artifacts/release/archives/* --verify-tag --generate-notes
