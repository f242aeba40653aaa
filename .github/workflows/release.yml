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
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v4
        with:
          global-json-file: global.json
      - name: Install Wine and QEMU
        run: |
          sudo apt-get update
          sudo apt-get install --yes --no-install-recommends wine wine64 zip qemu-user-static libstdc++6-arm64-cross
      - run: packaging/release.sh "ghcr.io/$GITHUB_REPOSITORY_OWNER"
      - name: Test
        run: |
          ./test.sh
          BARNABAS_ARCHIVES=artifacts/release/archives ./test.sh --all Platforms Packages
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/release
          if-no-files-found: error

  publish:
    needs: build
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
