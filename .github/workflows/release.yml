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
  BARNABAS_STRICT: 1
  DOTNET_CLI_TELEMETRY_OPTOUT: 1
  DOTNET_NOLOGO: 1

jobs:
  # First, so that a release without notes fails at once, and not after hours of tests.
  notes:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: packaging/release-notes.sh "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" >>"$GITHUB_STEP_SUMMARY"

  # Native code is compiled on the system that it is for. If that fails, or the result moves no record, the release lacks that archive.
  native:
    needs: notes
    continue-on-error: true
    strategy:
      fail-fast: false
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
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - if: runner.os == 'Windows'
        run: choco install zip --yes
      - run: packaging/archive.sh --native ${{ matrix.rid }}
      - run: |
          ${{ matrix.unpack }} artifacts/archives/*
          tests/move-a-record.sh --start ./barnabas-*-native/libs/barnabas*
      - uses: actions/upload-artifact@v7
        with:
          name: native-${{ matrix.rid }}
          path: artifacts/archives
          if-no-files-found: error

  # On the system on which the storm tests these steps.
  build:
    needs: native
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    container:
      image: debian:12
      options: --privileged --init --shm-size 6g
    env:
      # An overlay cannot lie on the container's own.
      STORAGE_DRIVER: vfs
    defaults:
      run:
        shell: bash
    steps:
      - name: Install what the checkout, the SDK, the release and its tests need
        run: |
          apt-get update
          apt-get install --yes --no-install-recommends ca-certificates curl git libicu72 libssl3 procps python3 unzip \
            buildah gcc libc6-dev zip wine wine64 qemu-user-static libstdc++6-arm64-cross
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install Helm
        run: |
          micromamba create --yes --prefix /opt/helm --override-channels --channel conda-forge kubernetes-helm=4
          ln -s /opt/helm/bin/helm /usr/local/bin
      - uses: actions/download-artifact@v8
        with:
          pattern: native-*
          merge-multiple: true
          path: artifacts/native
      - run: packaging/release.sh "ghcr.io/$GITHUB_REPOSITORY_OWNER"
      # With BARNABAS_ARCHIVES, the tests under Wine and QEMU need no --storm.
      - run: BARNABAS_ARCHIVES=artifacts/release/archives ./test.sh --all Platforms Packages
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error

  site:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      IsBarnabasRelease: true
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: dotnet run --project tools/Barnabas.Site
      - uses: actions/upload-pages-artifact@v5
        with:
          path: artifacts/site
          # The storm takes hours, and a failed job may be run again days later.
          retention-days: 14

  platforms:
    uses: ./.github/workflows/platforms.yml

  native-tests:
    uses: ./.github/workflows/tests.yml
    with:
      tier: native

  storm:
    needs: notes
    uses: ./.github/workflows/tests.yml
    with:
      tier: storm

  publish:
    needs: [build, site, platforms, native-tests, storm]
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
      # For NuGet's trusted publishing.
      id-token: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v6
        with:
          dotnet-version: 11.0.x
      - uses: actions/download-artifact@v8
        with:
          name: release
          path: artifacts/release
      # Helm and skopeo read Docker's logins.
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - uses: NuGet/login@v1
        id: nuget
        with:
          user: ${{ vars.NUGET_USER }}
      - run: packaging/push.sh https://api.nuget.org/v3/index.json
        env:
          NUGET_API_KEY: ${{ steps.nuget.outputs.NUGET_API_KEY }}
      - run: gh release create "$GITHUB_REF_NAME" artifacts/release/archives/* --verify-tag --notes-file artifacts/release/notes.md

  publish-site:
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.pages.outputs.page_url }}
    steps:
      - uses: actions/deploy-pages@v5
        id: pages
